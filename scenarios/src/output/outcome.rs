//! The sentences and the mark of an outcome, for every command, chart title and page.

pub(crate) mod template;

use records::outage::UNAVAILABLE;
use reports::stats::Observation;

use crate::base::numbers::{amount, and, capitalised, in_runs};
use crate::base::status::Status;
use crate::findings::experience::{Experience, Extent, Fact, Outage, Range, Unserved};
use crate::findings::loss::Loss;
use crate::findings::outage::Apart;
use crate::load::label::Labels;

/// Stands for any metric that is a share.
pub(super) const SHARE: &str = "share_ratio";

/// The mark of a conclusion, the worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Mark {
    Fail,
    Undecided,
    Caveat,
    /// Harm that the guarantees permit, or that the scenario expects.
    Permitted,
    Pass,
    /// The figures of a comparison.
    Figures,
}

impl Mark {
    /// That of runs which kept their guarantees.
    pub(crate) const fn of_pass(experience: &Experience) -> Self {
        if experience.harms.is_empty() { Self::Pass } else { Self::Permitted }
    }

    pub(crate) const fn of_status(status: Status) -> Self {
        match status {
            Status::Pass => Self::Pass,
            Status::Permitted => Self::Permitted,
            Status::Interrupted | Status::Undecided => Self::Undecided,
            _ => Self::Fail,
        }
    }

    pub(crate) const fn symbol(self) -> &'static str {
        match self {
            Self::Fail => "✗",
            Self::Undecided => "?",
            Self::Caveat => "!",
            Self::Permitted => "○",
            Self::Pass => "✓",
            Self::Figures => "→",
        }
    }
}

/// The outcome: its harms, what did not happen, and its figures.
pub(crate) fn sentences(
    experience: &Experience,
    is_service: bool,
    labels: &Labels<'_>,
) -> Vec<String> {
    let (minor, mut facts): (Vec<&Fact>, Vec<&Fact>) =
        experience.harms.iter().partition(|harm| harm.is_minor());
    // Beside other harm, the clients of a service still want to know whether their data is safe.
    let (spared, figures) =
        if facts.is_empty() { (usize::MAX, usize::MAX) } else { (usize::from(is_service), 1) };
    facts.extend(experience.spared.iter().take(spared));
    facts.extend(experience.figures.iter().take(figures));
    facts.extend(minor);
    facts.into_iter().map(|fact| sentence(fact, labels) + ".").collect()
}

/// The title of a chart of one configuration: its worst harm, and its first figure.
#[cfg(feature = "charts")]
pub(crate) fn title(experience: &Experience) -> Option<String> {
    let Experience { harms, spared, figures } = experience;
    let has_outage = matches!(figures[..], [Fact::Outage { .. }, ..]);
    let state = harms.iter().find(|harm| !harm.is_minor());
    let is_sure = |fact: &&Fact| matches!(fact, Fact::Absent { is_guaranteed: true, .. });
    let state = state.or(if has_outage { None } else { spared.first().filter(is_sure) });
    let parts = Vec::from_iter(
        state.into_iter().chain(figures.first()).map(|it| sentence(it, &Labels::of(&[]))),
    );
    (!parts.is_empty()).then(|| parts.join(". "))
}

/// What a side of a comparison has, if the fact is a harm.
pub(crate) fn noun(fact: &Fact) -> Option<String> {
    match fact {
        Fact::Harm { harm, .. } | Fact::Share { harm, .. } => Some(harm.name.to_owned()),
        Fact::Violation { property, .. } => Some(format!("violations of {property}")),
        Fact::Unserved { why: Unserved::LostQuorum { .. }, .. } => Some("no recovery".to_owned()),
        Fact::Unserved { why: Unserved::Failed { .. }, .. } => Some("failed operations".to_owned()),
        Fact::Unserved { .. } => Some("unanswered requests".to_owned()),
        _ => None,
    }
}

/// A fact, without a full stop.
pub(crate) fn sentence(fact: &Fact, labels: &Labels<'_>) -> String {
    match *fact {
        Fact::Harm { harm, extent, ref sizes } => {
            let mut words = harm.present.to_owned();
            let mut bound = if matches!(extent, Extent::Several { .. }) { "up to " } else { "" };
            for (metric, size) in sizes {
                let bound = if size.censored { "" } else { std::mem::take(&mut bound) };
                words = words.replacen("{}", &format!("{bound}{}", value(metric, *size)), 1);
            }
            // A size that no run has measured is left out.
            let mut words = words.replace(" ({})", "");
            let is_single = matches!(extent, Extent::One { .. })
                && sizes.first().is_some_and(|(_, size)| size.value == 1.0 && !size.censored);
            if let Some(single) = harm.single.filter(|_| is_single) {
                single.clone_into(&mut words);
            }
            let is_median = !sizes.is_empty() && matches!(extent, Extent::One { hits: 2.., .. });
            capitalised(&words) + &spread(extent, labels) + if is_median { " (median)" } else { "" }
        }
        Fact::Share { harm, size, point, is_one_of_several } => {
            let bound = if is_one_of_several { "up to " } else { "" };
            let size = format!("{bound}{}", amount(SHARE, size));
            capitalised(&harm.present.replace("{}", &size)) + &labels.at(point)
        }
        Fact::Violation { property: "no panic", extent } => {
            format!("A program failed{}", spread(extent, labels))
        }
        Fact::Violation { property: "never", extent } => {
            format!("A program printed a line that `never` forbids{}", spread(extent, labels))
        }
        Fact::Violation { property, extent } => {
            format!("The property {property} was violated{}", spread(extent, labels))
        }
        Fact::Unserved { why, point } => unserved(why) + &labels.at(point),
        Fact::Absent { sentence, checked, runs, is_guaranteed } => {
            let some = (checked < runs)
                .then(|| format!(" in the {checked} of {runs} runs in which that was checked"));
            let luck = if is_guaranteed { "" } else { ", though that is not guaranteed" };
            format!("{sentence}{}{luck}", some.unwrap_or_default())
        }
        Fact::Unchecked { sentence } => sentence.to_owned(),
        Fact::Weaker { property, point } => {
            format!("The property {property} is not guaranteed{}", labels.at(point))
        }
        Fact::Outage { outage: Outage::None, apart: None, long_pause: Some(pause), .. } => {
            let pause = crate::base::numbers::spoken(pause);
            format!("No outage was seen, but clients ask only every {pause}")
        }
        Fact::Outage { outage: Outage::None, apart: None, .. } => "No outage".to_owned(),
        Fact::Outage {
            outage: Outage::None,
            apart: Some((ref apart, point)),
            is_of_writes,
            ..
        } => {
            let who = capitalised(&of_apart(apart, is_of_writes));
            format!("{who}{}; the others had no outage", labels.at(point))
        }
        Fact::Outage {
            outage, failed, failed_kinds, is_of_writes, has_queues, ref apart, ..
        } => {
            let mut words = match failed_share(failed, failed_kinds) {
                Some(share) if has_queues => format!("{share} failed or had to wait"),
                Some(share) => format!("{share} failed"),
                None => format!("No {}", if is_of_writes { "writes" } else { "answers" }),
            };
            words += &match outage {
                Outage::Endless { point } => format!(" until the run ended{}", labels.at(point)),
                outage => format!(" for {}", length(outage, labels)),
            };
            if let Some((apart, point)) = apart {
                words += &format!("; {}{}", of_apart(apart, is_of_writes), labels.at(*point));
            }
            words
        }
        Fact::Errors { failed, all } => {
            let share = amount(SHARE, failed as f64 / all as f64);
            format!("In all, {failed} of {all} operations failed ({share})")
        }
        Fact::Figure { figure: (metric, sentence), range } => {
            sentence.replace("{}", &values(metric, range))
        }
    }
}

/// The recovery point, for a cell of a table.
pub(crate) fn loss(loss: Loss) -> String {
    match loss {
        Loss::None => "no loss".to_owned(),
        Loss::Lag(_) => "last writes lost".to_owned(),
        Loss::Span { millis, .. } => format!("last {} lost", crate::base::numbers::spoken(millis)),
        Loss::All => "all data lost".to_owned(),
    }
}

/// The share that failed, or its range; `None` if everything did.
fn failed_share(shares: [f64; 2], kinds: Option<[f64; 2]>) -> Option<String> {
    // Where writes are rare, their total outage would be a small share of the requests.
    if let Some([reads, writes]) = kinds.map(|shares| shares.map(|share| (share * 100.0).round())) {
        return Some(format!("{writes} % of the writes and {reads} % of the reads"));
    }

    // Whole per cent, as the picture has them: the requests of one outage are few.
    let [lowest, highest] = shares.map(|share| (share * 100.0).round().max(1.0));
    match lowest {
        100.0.. => None,
        _ if lowest == highest => Some(format!("{lowest} % of the requests")),
        _ => Some(format!("{lowest} % to {highest} % of the requests")),
    }
}

fn of_apart(apart: &Apart, is_of_writes: bool) -> String {
    let who = match &apart.regions[..] {
        [] => "clients that were cut off".to_owned(),
        regions => format!("clients in {}", and(regions)),
    };
    let who = if apart.is_rare { format!("in the worst run, {who}") } else { who };
    match apart.outage {
        Observation { censored: true, .. } => format!("{who} waited until the run ended"),
        outage if is_of_writes => {
            format!("{who} got no write through for {}", value(UNAVAILABLE, outage))
        }
        outage => format!("{who} were not served for {}", value(UNAVAILABLE, outage)),
    }
}

fn spread(extent: Extent, labels: &Labels<'_>) -> String {
    match extent {
        Extent::One { hits, runs, point } => in_runs(hits, runs) + &labels.at(point),
        Extent::Several { hits, runs, points, all } if points == all => in_runs(hits, runs),
        Extent::Several { hits, runs, points, all } => {
            format!("{}, in {points} of {all} configurations", in_runs(hits, runs))
        }
    }
}

fn unserved(why: Unserved) -> String {
    match why {
        Unserved::CutOff => "Clients that are cut off got no answer".to_owned(),
        Unserved::LostQuorum { lost, runs, failed, failed_kinds, nodes } => {
            let some = failed_share([failed; 2], failed_kinds).filter(|_| lost.is_usual);
            let some = some.map(|share| format!(" for {share}")).unwrap_or_default();
            let runs = if lost.runs < runs { in_runs(lost.runs, runs) } else { String::new() };
            let remains = match lost.nodes {
                [_, 0] => "no node may take over".to_owned(),
                [_, 1] => "the one node that it depends on is lost".to_owned(),
                [left, size] => {
                    format!("{left} of {size} {nodes} remain{}", if left == 1 { "s" } else { "" })
                }
            };
            format!("The service never recovers{some}{runs}: {remains}")
        }
        Unserved::Overloaded { rate, refuses } => {
            let rate = rate.map(|rate| format!(" at {rate}")).unwrap_or_default();
            let fate = if refuses { "were refused" } else { "piled up" };
            format!("Overloaded{rate}: requests {fate}")
        }
        Unserved::Silent { hits, runs } => {
            format!("No request was answered{}", in_runs(hits, runs))
        }
        Unserved::Failed { share } => {
            format!("{} of the operations failed without any fault", amount(SHARE, share))
        }
        Unserved::Unanswered { share } => {
            let share = share.map_or("Some".to_owned(), |share| amount(SHARE, share));
            format!("{share} of the requests got no answer")
        }
    }
}

/// The length of an outage, to follow "for".
fn length(outage: Outage, labels: &Labels<'_>) -> String {
    match outage {
        Outage::None => "0 s (no outage)".to_owned(),
        Outage::Rare { longest, hits, runs } => {
            let (longest, runs) = (value(UNAVAILABLE, longest), in_runs(hits, runs));
            format!("up to {longest}{runs} (the others had no outage)")
        }
        Outage::Usual(range) => values(UNAVAILABLE, range),
        Outage::Endless { point } => format!("the rest of the run{}", labels.at(point)),
    }
}

fn value(metric: &str, seen: Observation) -> String {
    format!("{}{}", if seen.censored { "more than " } else { "" }, amount(metric, seen.value))
}

/// A range with its worst run. Ends that round to the same figure are written once.
fn values(metric: &str, range: Range) -> String {
    let highest = value(metric, range.highest);
    let worst = range.worst.map(|it| value(metric, it)).filter(|worst| *worst != highest);
    let worst = worst.map(|worst| format!(" (worst {worst})")).unwrap_or_default();
    match range.lowest.map(|it| value(metric, it)) {
        None => format!("up to {highest}{worst}"),
        Some(lowest) if lowest == highest => format!("{highest}{worst}"),
        Some(lowest) => format!("{lowest} to {highest}{worst}"),
    }
}
