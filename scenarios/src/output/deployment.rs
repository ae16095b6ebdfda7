//! The set-up for a page: its question, its picture, and what the model leaves out.

use reports::plot::deployment::{Deployment, Period};
use sim_core::fault::{Fault, FaultKind, FaultSpec, When};
use sim_core::id::NodeId;
use sim_core::setup::{ClockSpec, Setup};
use sim_core::time::Duration;

use super::answer::listed;
use super::screen::{fault, stays};
use crate::base::lists::distinct;
use crate::base::numbers::{spoken, spoken_range};
use crate::load::identity::identity;
use crate::load::label::Labels;
use crate::load::point::Point;

/// The most faults on the time line.
const FAULTS: usize = 8;

/// `a`, `a and b`, or the first of many.
fn joined(names: &[String]) -> String {
    match names {
        [first @ .., last] if (1..4).contains(&first.len()) => {
            format!("{} and {last}", listed(first))
        }
        names => listed(names),
    }
}

/// The end of a question that names the faults of some points.
fn conditions(points: &[Point]) -> String {
    let setups = || points.iter().map(|point| point.simulation.setup());
    let name = |spec: &FaultSpec| match spec.fault.kind() {
        FaultKind::Corrupt => Some("Byzantine".to_owned()),
        FaultKind::Restart | FaultKind::Heal => None,
        kind => Some(kind.name().to_owned()),
    };
    let kinds = distinct(setups().flat_map(|setup| &setup.faults).filter_map(name));
    let is_lossy = setups().any(|setup| !setup.network.loss.is_never());
    let place = match setups().map(|setup| setup.network.regions.len()).min() {
        Some(count @ 2..) => format!(" in {count} regions"),
        _ => String::new(),
    };
    match (kinds.len(), is_lossy) {
        _ if points.is_empty() => String::new(),
        (0, false) => format!("{place} without faults"),
        (0, true) => format!("{place} under message loss"),
        (4.., _) => format!("{place} under many kinds of fault"),
        (_, false) => format!("{place} under {} faults", joined(&kinds)),
        (_, true) => format!("{place} under {} faults and message loss", joined(&kinds)),
    }
}

/// The question of a sweep that has no title.
pub(crate) fn question(points: &[Point]) -> String {
    if points.iter().all(|point| point.answers.is_some()) {
        return "What do the recorded agents decide, alone and together?".to_owned();
    }
    let protocols = distinct(points.iter().map(identity));
    let verb = if protocols.len() == 1 { "does" } else { "do" };
    format!("How {verb} {} behave{}?", joined(&protocols), conditions(points))
}

/// The question of a comparison.
pub(crate) fn comparing(sides: &[String], points: &[Point]) -> String {
    let protocols = distinct(points.iter().map(identity));
    let within = match &protocols[..] {
        [protocol] if !sides.iter().any(|side| side.contains(protocol)) => {
            format!(" for {protocol}")
        }
        _ => String::new(),
    };
    format!("How do {} compare{within}{}?", joined(sides), conditions(points))
}

fn period(spec: &FaultSpec, point: &Point) -> Period {
    let setup = point.simulation.setup();
    let (millis, horizon) = (Duration::as_millis_f64, setup.horizon.as_millis_f64());
    let (start, when) = match spec.when {
        When::At(at) => ([at.min, at.max].map(millis), format!("from {}", spoken_range(at))),
        When::Requested => ([0.0, horizon], "on a request".to_owned()),
        When::On { .. } => ([0.0, horizon], "on an event of the protocol".to_owned()),
    };
    let can_stay =
        matches!(spec.fault, Fault::Crash { .. } | Fault::Partition { .. } | Fault::OneWay { .. });
    let lasts = match spec.lasts {
        Some(lasts) => [lasts.min, lasts.max].map(millis),
        None if spec.fault.kind() == FaultKind::Corrupt || can_stay && stays(setup) => [horizon; 2],
        None if matches!(spec.fault.kind(), FaultKind::Restart | FaultKind::Heal) => [0.0; 2],
        None => [0.0, horizon],
    };
    let repeats = spec.every.is_some() || spec.rate.is_some();
    let last = if repeats { spec.until.map_or(horizon, millis) } else { start[1] };
    let certain = [start[1], (start[0] + lasts[0]).min(horizon)];
    let mut period = Period::default();
    period.label =
        format!("{}, {}{when}", fault(spec, point), if repeats { "repeatedly " } else { "" });
    period.possible = [start[0], (last + lasts[1]).min(horizon)];
    period.certain = (spec.chance == sim_core::rng::Ratio::ALWAYS && certain[0] <= certain[1])
        .then_some(certain);
    period.is_fault = true;
    period
}

/// The nodes of the first point, and the faults of all.
pub(crate) fn picture(points: &[Point]) -> Deployment {
    let (setup, workload) = (points[0].simulation.setup(), points[0].simulation.workload());
    let setups = || points.iter().map(|point| point.simulation.setup());
    let mut picture = Deployment::default();
    "The set-up".clone_into(&mut picture.title);
    picture.horizon = setups().map(|setup| setup.horizon.as_millis_f64()).fold(0.0, f64::max);
    let mut regions: Vec<_> = setup.network.regions.iter().collect();
    regions.sort_by_key(|(_, nodes)| nodes.iter().min().map_or(u32::MAX, |node| node.0));
    let names = |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect();
    picture.regions = regions.iter().map(|(name, nodes)| ((*name).clone(), names(nodes))).collect();
    if regions.is_empty() {
        picture
            .regions
            .push(("one network".to_owned(), names(&Vec::from_iter((0..setup.nodes).map(NodeId)))));
    }
    let place = |name: &String| regions.iter().position(|(known, _)| *known == name);
    for (one, other, time) in setup.network.round_trips() {
        if let Some((one, other)) =
            place(&one).zip(place(&other)).filter(|(one, other)| one != other)
        {
            // A written round trip replaces that of the table.
            let ends = [one.min(other), one.max(other)];
            picture.round_trips.retain(|(known, _)| *known != ends);
            picture.round_trips.push((ends, time.as_millis_f64()));
        }
    }
    let always = |label: String, span: [f64; 2], is_fault: bool| {
        let mut period = Period::default();
        (period.label, period.possible, period.certain, period.is_fault) =
            (label, span, Some(span), is_fault);
        period
    };
    if let Some(rate) = workload.rate {
        let span =
            [workload.start, workload.until.unwrap_or(setup.horizon)].map(Duration::as_millis_f64);
        let label = format!(
            "a request every {} on average",
            spoken(rate.interval(points[0].client_batch()).as_millis_f64())
        );
        picture.periods.push(always(label, span, false));
    }
    let mut faults: Vec<Period> = Vec::new();
    for point in points {
        let setup = point.simulation.setup();
        let loss = setup.network.loss;
        let loss = (!loss.is_never())
            .then(|| always(format!("{loss} of the messages lost"), [0.0, picture.horizon], true));
        for period in setup.faults.iter().map(|spec| period(spec, point)).chain(loss) {
            if faults.len() <= FAULTS && faults.iter().all(|known| known.label != period.label) {
                faults.push(period);
            }
        }
    }
    let is_alike = |point: &Point| {
        let own = point.simulation.setup();
        (own.nodes, &own.network.regions, point.simulation.workload().rate)
            == (setup.nodes, &setup.network.regions, workload.rate)
    };
    if !points.iter().all(is_alike) {
        picture.note = format!("Nodes and load are those of {}.", Labels::of(points).get(0));
    }
    if setups().any(|own| (&own.faults, own.network.loss) != (&setup.faults, setup.network.loss)) {
        if setups().all(|own| own.faults.len() == 1 && own.network.loss.is_never()) {
            picture.title += ": each configuration has one of these faults";
        } else {
            picture.title += ": each configuration has some of these faults";
        }
    }
    if faults.len() > FAULTS {
        faults.truncate(FAULTS);
        picture.note += &format!(" Only the first {FAULTS} faults are drawn.");
    }
    picture.periods.extend(faults);
    picture
}

/// The caveat of each protocol that has one, as a sentence.
pub(super) fn of_protocols(points: &[Point]) -> impl Iterator<Item = String> {
    crate::load::expect::entries(points.iter()).into_iter().filter_map(|entry| {
        let caveat = crate::base::registry::caveat(entry)?;
        Some(format!("{}: {}.", entry.name, caveat.trim_end_matches('.')))
    })
}

/// What the runs of these points say nothing about.
pub(crate) fn omissions(points: &[Point]) -> Vec<String> {
    let all = |is: fn(&Setup) -> bool| points.iter().all(|point| is(point.simulation.setup()));
    let limits = [
        (
            true,
            "Times are simulated. They follow from the settings, and were not measured on hardware.",
        ),
        (
            all(|it| it.cost.receive == Duration::ZERO && it.cost.messages.is_empty()),
            "Handling a message takes no time.",
        ),
        (
            all(|it| {
                it.network.bandwidth.is_none()
                    && it.cost.bytes_per_second.is_none()
                    && it.network.links.iter().all(|link| link.bandwidth.is_none())
            }),
            "Bandwidth is unlimited.",
        ),
        (
            all(|it| {
                it.clock == ClockSpec::default()
                    && !it.faults.iter().any(|it| it.fault.kind().name().starts_with("clock"))
            }),
            "Clocks neither drift nor jump.",
        ),
        (
            !all(|it| it.faults.iter().all(|it| it.fault.kind() != FaultKind::Corrupt)),
            "Byzantine nodes use only the strategies that were set, and cannot break cryptography.",
        ),
        (true, "Only the faults above occur. The runs are a sample, and no proof."),
    ];
    let of_systems = points.iter().flat_map(|point| {
        let runs = crate::findings::real_system::runs(point, None);
        point.derived.system.map(|system| system.possible_differences(&runs)).unwrap_or_default()
    });
    distinct(
        limits
            .into_iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, text)| text.to_owned())
            .chain(of_protocols(points))
            .chain(of_systems),
    )
}
