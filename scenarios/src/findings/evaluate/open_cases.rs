//! A claim holds at a point only if it holds in each of its [open cases](crate::load::open::cases).

use records::aggregate::Aggregate;
use sim_core::outcome::Verdict;

use super::{Answer, ClaimResult, Debt, excess, of_point};
use crate::base::numbers::in_runs;
use crate::findings::samples::observations;
use crate::load::expect::Claim;
use crate::load::open::cases::OpenCase;
use crate::load::point::Point;

/// A case with its runs. It has none if they could not be made.
pub(crate) struct Tried {
    pub(crate) case: OpenCase,
    pub(crate) point: Point,
    pub(crate) aggregate: Aggregate,
}

/// Replaces what the runs of a point have `found` by what its worst case has.
pub(crate) fn corrected(mut found: ClaimResult, claim: &Claim, all: &[Tried]) -> ClaimResult {
    // A range, or a lower bound on a harm, describes the runs as they are written.
    let is_limit =
        matches!(claim, Claim::Metric { min, max, .. } if min.is_some() != max.is_some());
    if !is_limit && !claim.is_of_pass() && !matches!(claim, Claim::Property { holds: true, .. }) {
        return found;
    }

    for Tried { case, point, aggregate } in all {
        let words = case.words();
        let mut own = of_point(claim, 0, std::slice::from_ref(point), &[aggregate], &[]);
        let is_worse = match (own.answer, case.guessed) {
            _ if aggregate.runs == 0 => {
                own = ClaimResult::new(Answer::Open, format!("no run was made with {words}"));
                found.answer == Answer::Holds && is_limit
            }
            (Answer::Broken(_) | Answer::Open, Some(key)) => {
                own.note = format!(" with {words}, as among real models: {key}= gives yours");
                (own.answer, own.remedy) = (Answer::Open, None);
                found.answer == Answer::Holds && is_limit
            }
            (Answer::Holds, Some(_)) => false,
            // A fault may have no effect in some case, which then has nothing to say.
            (Answer::Open, None) if !is_limit || aggregate.bitten.contains(&0) => false,
            // Nor has a case without a failover anything to say about its length.
            (Answer::Open, None) if !has_values(claim, aggregate) => false,
            (answer, None) => {
                if claim.is_of_pass() && own.debt.is_none() && answer != Answer::Holds {
                    (own.debt, own.note) = (Some(Debt::Guarantee), failures(aggregate));
                }
                own.note = match own.note.split_once("; ").filter(|_| own.debt.is_some()) {
                    Some((harm, advice)) => format!("{harm} with {words}; {advice}"),
                    None => format!("{} with {words}", own.note),
                };
                // The first failure stays, since it needs the fewest further words.
                let is_nearer =
                    answer == Answer::Holds && excess(claim, &own) > excess(claim, &found);
                answer.status() > found.answer.status()
                    || is_nearer && found.answer == Answer::Holds
            }
        };
        if is_worse {
            found = ClaimResult { case: Some(words), ..own };
        }
    }
    found
}

fn has_values(claim: &Claim, aggregate: &Aggregate) -> bool {
    let Claim::Metric { metric, .. } = claim else { return true };
    !metric.name.starts_with("failover") || !observations(aggregate, metric.name).is_empty()
}

fn failures(aggregate: &Aggregate) -> String {
    let kinds = [
        (Verdict::Nondeterministic, "runs are not repeatable"),
        (Verdict::Panicked, "runs panic"),
        (Verdict::Unsafe, "safety is violated"),
    ];
    let worst = kinds.into_iter().find(|(verdict, _)| aggregate.count(*verdict) > 0);
    let (verdict, words) = worst.unwrap_or((Verdict::Stalled, "the service stalls"));
    format!("{words}{}", in_runs(aggregate.count(verdict), aggregate.runs))
}
