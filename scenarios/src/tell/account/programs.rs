//! What real programs lost and printed on the way to a violation.
//!
//! A check may notice a failure long after its cause. So the account looks at the operations that show it, or at the
//! machine whose program has ended, and only otherwise at the end of the run.

use std::collections::BTreeSet;

use sim_core::id::NodeId;
use sim_core::machine::{Act, DiskLoss, FileCall};
use sim_core::time::Time;
use sim_core::trace::Step;

use super::label::with_plain_sets;
use super::prelude::{MOST, excerpt, listed, printed};
use crate::base::numbers::spoken;
use crate::tell::story::Cited;

/// Where the cause of a violation is sought.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Focus {
    /// From the beginning of the first cited operation to the end of the last.
    Operations {
        from: Time,
        to: Time,
    },
    /// The program of this node has ended.
    Node(NodeId),
    End,
}

impl Focus {
    pub(super) fn of(steps: &[Step], has_program_ended: bool) -> Self {
        let cited = Cited::of(steps);
        let mut own = steps.iter().filter(|step| cited.has(step));
        if let Some(first) = own.next() {
            return Self::Operations { from: first.at, to: own.next_back().unwrap_or(first).at };
        }
        // Programs also end in ways that fail nothing, as after an error of their disk.
        let fails = |step: &&Step| matches!(step.line().map(|line| &line.act), Some(Act::Fails(_)));
        let first = steps.iter().filter(|_| has_program_ended).find(fails);
        first.and_then(|step| step.node).map_or(Self::End, Self::Node)
    }
}

/// What faults have done to the disks.
pub(super) fn harm_to_disks(steps: &[Step], focus: Focus) -> Option<String> {
    let (mut parts, mut previous) = (Vec::new(), None);
    for step in steps {
        let (Some(line), Some(node)) = (step.line(), step.node) else { continue };
        let is_harm = match &line.act {
            Act::Loses(loss) => *loss != DiskLoss::Nothing,
            other => matches!(other, Act::File(_, FileCall::CannotSync { .. })),
        };
        let is_in_focus = match focus {
            Focus::Operations { from, to } => (from..=to).contains(&step.at),
            Focus::Node(ended) => node == ended,
            Focus::End => true,
        };
        if is_harm && is_in_focus && previous.replace((node, &line.act)) != Some((node, &line.act))
        {
            let what = with_plain_sets(&excerpt(&line.act.to_string()));
            parts.push(format!("At {}, {node} {what}.", spoken(step.at.as_millis_f64())));
        }
    }

    let first = match focus {
        Focus::Operations { .. } => 0,
        _ => parts.len().saturating_sub(MOST),
    };
    let told = &parts[first..parts.len().min(first + MOST)];
    (!told.is_empty()).then(|| told.join(" "))
}

/// The last lines of the program that has ended, or else the last line of each program that printed last.
pub(super) fn last_printed(steps: &[Step], focus: Focus) -> Option<String> {
    let (mut nodes, mut parts) = (BTreeSet::new(), Vec::new());
    for step in steps.iter().rev() {
        let (Some(line), Some(node)) = (printed(step, true), step.node) else { continue };
        let is_told = match focus {
            Focus::Operations { from, .. } => step.at <= from && nodes.insert(node),
            Focus::Node(ended) => node == ended,
            Focus::End => nodes.insert(node),
        };
        if is_told && parts.len() < MOST {
            let at = spoken(step.at.as_millis_f64());
            parts.insert(0, format!("{node} printed “{}” at {at}", excerpt(line)));
        }
    }
    let is_of_operations = matches!(focus, Focus::Operations { .. });
    listed(
        if is_of_operations { "Before these operations" } else { "Near the end" },
        "Then",
        &parts,
    )
}

#[cfg(test)]
mod tests {
    use sim_core::detail::Detail;
    use sim_core::machine::Stage;
    use sim_core::time::Duration;
    use sim_core::trace::StepKind;

    use super::*;

    fn at(seconds: u64) -> Time {
        Time::ZERO + Duration::from_secs(seconds)
    }

    fn step(seconds: u64, node: u32, act: Act) -> Step {
        let (kind, detail, node) =
            (StepKind::Landmark, Detail::Logged(act.into()), Some(NodeId(node)));
        Step { at: at(seconds), event: seconds, cause: 0, node, kind, ends: None, value: 0, detail }
    }

    fn loss(seconds: u64, node: u32) -> Step {
        step(seconds, node, Act::Loses(DiskLoss::Writes(format!("/f{seconds}"), None)))
    }

    fn prints(seconds: u64, node: u32) -> Step {
        let line = Act::Prints(format!("line {seconds}")).into();
        Step { kind: StepKind::Indicate, detail: Detail::Noted(None, line), ..loss(seconds, node) }
    }

    #[test]
    fn the_losses_that_follow_a_cited_write_are_told_and_not_the_last_ones() {
        let operation = |seconds, number| {
            step(seconds, 2, Act::Operation(number, Stage::Succeeded, String::new()))
        };
        let mut steps = vec![loss(1, 0), prints(2, 0), operation(3, 0)];
        steps.extend((4..9).map(|seconds| loss(seconds, 1)));
        steps.extend([prints(9, 0), operation(10, 1), loss(11, 0)]);
        let detail =
            Detail::Violation { property: "reads", witness: String::new(), cited: vec![0, 1] };
        steps.push(Step { kind: StepKind::Violation, detail, ..loss(12, 0) });

        let focus = Focus::of(&steps, false);
        assert_eq!(focus, Focus::Operations { from: at(3), to: at(10) });
        let expected =
            [4, 5, 6].map(|it| format!("At {it} s, n1 has lost unsynced writes to /f{it}."));
        assert_eq!(harm_to_disks(&steps, focus), Some(expected.join(" ")));
        assert_eq!(
            last_printed(&steps, focus).unwrap(),
            "Before these operations, n0 printed “line 2” at 2 s."
        );
    }

    #[test]
    fn of_a_program_that_ends_only_its_own_machine_is_told() {
        let mut steps = vec![prints(1, 0), loss(2, 0), prints(3, 1), loss(4, 1), prints(5, 0)];
        steps.push(step(6, 1, Act::Ends("it exited with status 1".to_owned())));
        steps.push(step(7, 0, Act::Fails("n0 died of SIGABRT".to_owned())));

        let focus = Focus::of(&steps, true);
        assert_eq!(
            harm_to_disks(&steps, focus).unwrap(),
            "At 2 s, n0 has lost unsynced writes to /f2."
        );
        assert_eq!(
            last_printed(&steps, focus).unwrap(),
            "Near the end, n0 printed “line 1” at 1 s. Then n0 printed “line 5” at 5 s."
        );
        assert_eq!(Focus::of(&steps, false), Focus::End);
    }
}
