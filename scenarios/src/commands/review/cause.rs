//! Why a cell is bad, how often, and which setting governs that. All of it follows from the worst run.

use records::outage::UNAVAILABLE;
use sim_core::outcome::{Measure, Outcome};

use super::cases::LayoutCase;
use super::grid::{Cell, Loss, Outage};
use crate::base::key;
use crate::base::numbers::spoken;
use crate::base::status::Status;
use crate::findings::loss::{FAILOVER, LOST_WRITES};
use crate::load::expect::Stat;
use crate::load::point::Point;
use crate::study::further::SPLIT_VOTES;
use crate::study::result::{GroupResult, PointResult};

/// An outage is that of a slow path if it is so many times the usual one.
const SLOW: f64 = 3.0;

#[derive(Clone, PartialEq, Eq)]
pub(super) struct Cause {
    /// The runs that took this path, among those that could; `None` if it follows from the settings alone.
    pub(super) runs: Option<[u64; 2]>,
    /// What happens, as a clause.
    pub(super) what: String,
    /// The same in a few words, for a slide.
    pub(super) short: String,
    /// The argument that changes it, under the system's own name.
    pub(super) setting: &'static str,
    /// The label of the case in which it is worst.
    pub(super) case: String,
}

impl Cause {
    fn new(what: impl Into<String>, short: impl Into<String>, setting: &'static str) -> Self {
        Self { runs: None, what: what.into(), short: short.into(), setting, case: String::new() }
    }

    /// A sentence without its full stop.
    pub(super) fn sentence(&self) -> String {
        let often = match self.runs {
            Some([hits, runs]) if hits < runs => format!("in {hits} of {runs} runs, "),
            Some(_) => "in every run, ".to_owned(),
            None => String::new(),
        };
        format!("{often}{}; to change that, set {}", self.what, self.setting)
    }

    #[cfg(feature = "charts")]
    pub(super) fn on_slide(&self) -> String {
        let often = match self.runs {
            Some([hits, runs]) if hits < runs => format!(" in {hits} of {runs} runs"),
            _ => String::new(),
        };
        // The layouts are what a slide shows anyway.
        match self.setting {
            setting if setting.starts_with("layouts") => format!("{}{often}", self.short),
            setting => format!("{}{often} · set by {setting}", self.short),
        }
    }
}

/// The first of these names that the system has as a flag, or else the last, which is a key of its model.
fn setting(point: &Point, names: &[&'static str]) -> &'static str {
    let is_flag = |name: &&str| point.derived.system.is_some_and(|it| it.flag(name).is_some());
    names.iter().copied().find(is_flag).unwrap_or(names[names.len() - 1])
}

/// The causes of a cell, that of a missed limit first. A cell that has no harm and no slow path has none.
pub(super) fn of(cell: &Cell<'_>, group: &GroupResult<'_>) -> Vec<Cause> {
    let mut all = Vec::from_iter(of_outage(cell, group));
    let is_loss_worse = !cell.is_late() && (cell.loses_too_much() || cell.misleads_too_long());
    // Beside an outage that fails the cell, a loss that no limit forbids would only distract.
    let is_beside = cell.is_late() && !cell.loses_too_much() && !cell.misleads_too_long();
    if cell.loss == Loss::All {
        return Vec::from_iter(of_loss(cell.loss, cell.lossy));
    }
    if let Some(cause) = of_loss(cell.loss, cell.lossy).filter(|_| !is_beside) {
        all.insert(if is_loss_worse { 0 } else { all.len() }, cause);
    }
    all
}

fn of_outage(cell: &Cell<'_>, group: &GroupResult<'_>) -> Option<Cause> {
    let (point, case) = (cell.result.point, cell.case.choices());
    let longest = match cell.outage {
        Outage::Never(lost) => {
            let runs = Some([lost.runs, cell.result.runs()]);
            return Some(Cause { runs, case, ..without_quorum(point, cell.shortfall.as_deref()?) });
        }
        Outage::None(millis) | Outage::Of(millis) | Outage::Unfinished(millis) => millis,
    };

    let usual = cell.result.figure(UNAVAILABLE, Stat::P50).value().unwrap_or(longest);
    let is_slow = matches!(cell.outage, Outage::Of(_)) && longest > SLOW * usual;
    let bound = match cell.limits[0] {
        Some(limit) if cell.is_late() => limit,
        _ if is_slow => SLOW * usual,
        _ if cell.waits_for_heal => 0.9 * longest,
        _ => return None,
    };
    if cell.is_overloaded || cell.status > Status::Stalled && !cell.owes_writes {
        return None;
    }

    // Where the worst case always takes that long, chance has no part in it. Otherwise all cases with an outage count.
    let is_certain = cell.result.runs_above(UNAVAILABLE, bound) == cell.result.runs();
    let is_among = |it: &&PointResult<'_>| {
        it.number == cell.result.number || !is_certain && !matches!(it.outage(), Outage::None(_))
    };
    let cases = || group.points.iter().filter(is_among);
    let hits = cases().map(|it| it.runs_above(UNAVAILABLE, bound)).sum();
    let runs = Some([hits, cases().map(PointResult::runs).sum()]);

    let worst = records::guard::shielded(|| point.simulation.run(cell.seed)).ok()?;
    // Of a stall, only a split vote is a known cause.
    if cell.status == Status::Stalled && !has_split(&worst) {
        return None;
    }
    Some(Cause { runs, case, ..of_run(&worst, cell, longest) })
}

fn without_quorum(point: &Point, shortfall: &str) -> Cause {
    if shortfall.contains("eligible") && point.get(key::LAG_BYTES).is_some() {
        let names = ["maximum_lag_on_failover", "max_promotion_lag"];
        let what = "every replica is too far behind to be promoted";
        return Cause::new(what, "replicas too far behind", setting(point, &names));
    }

    let has_own_voters = point.derived.server_file.voters.is_some();
    let names: &[&str] = if shortfall.contains("for a write") {
        &["min.insync.replicas", "min-replicas-to-write", "synchronous_mode_strict", "min_in_sync"]
    } else if point.entry.problem == "register" {
        &["consistency", "write_quorum"]
    } else if shortfall.contains("voters") && has_own_voters {
        &["layouts and server_file.voters"]
    } else if !shortfall.contains("eligible") {
        &["layouts"]
    } else if point.get(key::MAX_IN_SYNC).is_some() {
        &["synchronous_node_count", "max_in_sync"]
    } else {
        &["layouts"]
    };
    // A slide has room for what remains, but not for what would be needed.
    let short = shortfall.split_once(", ").map_or(shortfall, |(remaining, _)| remaining);
    Cause::new(shortfall, short, setting(point, names))
}

fn has_split(run: &Outcome) -> bool {
    run.marks.iter().any(|it| SPLIT_VOTES.contains(&it.name) && it.count > 0)
}

/// What took the time in the run with the `longest` outage.
fn of_run(worst: &Outcome, cell: &Cell<'_>, longest: f64) -> Cause {
    const ELECTION: [&str; 3] = ["election-timeout", "raft_multiplier", "election_timeout"];
    const SESSION: [&str; 4] =
        ["ttl", "down-after-milliseconds", "broker.session.timeout.ms", "session"];
    let point = cell.result.point;
    let has_controller = point.simulation.facts().controller.is_some();

    let has_split = has_split(worst);
    let failover = match worst.measures().find(|(metric, _)| metric.name == FAILOVER) {
        Some((_, Measure::Value(millis))) => Some(millis),
        _ => None,
    };

    // No election explains an outage that lasts until the cut ends, if a primary was ready long before.
    let needs_backups = point.get(key::MIN_IN_SYNC).is_some_and(|copies| copies > 1);
    if cell.waits_for_heal
        && needs_backups
        && failover.is_some_and(|millis| 2.0 * millis <= longest)
    {
        return without_quorum(point, "the new primary has too few copies for a write");
    }
    if has_split && has_controller {
        let what = "the vote splits, and Sentinel waits twice its failover timeout";
        return Cause::new(
            what,
            "split vote",
            setting(point, &["failover-timeout", "failover_timeout"]),
        );
    }
    if cell.waits_for_heal && failover.is_none_or(|millis| 2.0 * millis > longest) {
        let what = "no side of the cut has enough nodes to take writes";
        return Cause::new(what, "no side has a quorum", "layouts");
    }
    if has_split {
        let what = "the vote splits, and the election takes a further round";
        return Cause::new(what, "split vote", setting(point, &ELECTION));
    }

    let of_client = ["request.timeout.ms", "socket_timeout", "timeout"];
    match failover {
        Some(millis) if 2.0 * millis < longest => Cause::new(
            format!(
                "a new leader is ready after {}, but clients wait for the old one",
                spoken(millis)
            ),
            "clients wait for the old leader",
            setting(point, &of_client),
        ),
        Some(millis) => {
            let names: &[&str] = match point.get(key::VIEW_CHANGE_TIMEOUT) {
                _ if has_controller => &SESSION,
                None => &ELECTION,
                Some(_) => &["timeout_propose", "view_change_timeout"],
            };
            let what = format!(
                "it takes up to {} to notice the loss and replace the leader",
                spoken(millis)
            );
            Cause::new(what, "slow failover", setting(point, names))
        }
        None if has_controller
            && point.number(key::ACKS) != Some(1)
            && !cell.case.hit.contains(&cell.case.leader) =>
        {
            let what = "the primary waits for a lost backup until that is dropped";
            Cause::new(what, "waits for a backup", setting(point, &SESSION))
        }
        None => {
            let what = "clients wait for a node that does not answer";
            Cause::new(what, "clients wait for a lost node", setting(point, &of_client))
        }
    }
}

fn of_loss(loss: Loss, (case, result): (&LayoutCase, &PointResult<'_>)) -> Option<Cause> {
    let point = result.point;
    let cause = match loss {
        Loss::None => return None,
        Loss::All => {
            Cause::new("all copies of some data fail together", "no copy elsewhere", "layouts")
        }
        Loss::Span { writes, .. } if case.failures.iter().any(|it| it.is_cut()) => {
            let names = ["min-replicas-to-write", "synchronous_mode", "acks"];
            let what = format!(
                "a primary that is cut off goes on acknowledging writes, and up to {writes} are lost"
            );
            let runs = Some([result.hits(LOST_WRITES), result.runs()]);
            Cause { runs, ..Cause::new(what, "two primaries", setting(point, &names)) }
        }
        Loss::Span { .. } | Loss::Lag(_) => {
            let is_asynchronous = point.number(key::ACKS).is_some_and(|copies| copies <= 1);
            let names: &[&str] = match point.entry.problem {
                "register" => &["consistency", "write_quorum"],
                _ if is_asynchronous => &["synchronous_mode", "acks", "lag"],
                _ if point.get(key::MAX_IN_SYNC).is_some() => {
                    &["synchronous_node_count", "max_in_sync"]
                }
                _ => &["layouts"],
            };
            let what = format!(
                "each write is acknowledged before a surviving node has it, so those of the last {} can be lost",
                spoken(loss.millis())
            );
            Cause::new(what, "copied too late", setting(point, names))
        }
    };
    Some(Cause { case: case.choices(), ..cause })
}
