//! The system under review, and its scenario in each layout.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;

use super::ReviewArgs;
use super::cases::{self, LayoutCase};
use super::layout::{Layout, REGIONS};
use super::request::{EXAMPLE, Request, phrase};
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::base::terminal::Terminal;
use crate::commands::{honoured, open_one};
use crate::load::open::{NO_FAILURE, Shard, outlasting};
use crate::load::own_keys::schemas;
use crate::load::point::Point;
use crate::load::regions::LAYOUT;
use crate::load::scenario::{self, Scenario};
use crate::load::written::{CommandDefault, Written};
use crate::load::{pace, places};
use crate::systems::deployment::{Deployment, MOST_IN_REVIEW, nodes};
use crate::systems::server_file::ServerFile;

const BY_LAYOUTS: &str = "layouts= gives the regions and the copies in each";

/// The settings that a review makes itself, and what to write instead.
const RESERVED: [(&str, &str); 6] = [
    (LAYOUT, BY_LAYOUTS),
    (key::REGIONS.path, BY_LAYOUTS),
    (key::ZONES.path, BY_LAYOUTS),
    (key::WITNESS.path, BY_LAYOUTS),
    ("fault", "failures= chooses among node, zone, region and cut"),
    ("expect", "its limits are rto, rpo and write"),
];

/// The settings that count the copies. A file may have them, and each layout must then agree.
const COPIES: [&str; 3] = [key::NODES.path, key::COPIES.path, key::PROTOCOL_MEMBERS.path];

/// Whether a path is one of those, or a system's flag that stands for one.
fn counts_copies(path: &str) -> bool {
    let flag =
        path.split_once('.').and_then(|(system, name)| crate::systems::find(system)?.flag(name));
    COPIES.contains(&path)
        || flag.is_some_and(|flag| COPIES.contains(&&*format!("protocol.{}", flag.sets)))
}

pub(super) struct System<'a> {
    reference: &'a str,
    edits: Edits,
    pub(super) written: Written,
    /// The number of copies that the command line gives a system with more machines than that.
    typed_copies: Option<u32>,
    /// The protocol or file by itself, since the user's words may need a layout.
    alone: Point,
}

/// A layout with all that makes its scenario.
pub(super) struct Design {
    pub(super) layout: Layout,
    pub(super) edits: Edits,
    /// In the order of the points.
    pub(super) cases: Vec<LayoutCase>,
    /// The defaults of a review that the user left as they are, in words.
    pub(super) assumed: Vec<String>,
    /// Whether its clients also read, so that its latency is not that of a write.
    pub(super) has_reads: bool,
    pub(super) shard: Option<Shard>,
}

/// The limits as entries of `[[expect]]`.
fn expectations(request: &Request, cases: &[LayoutCase]) -> Vec<Json> {
    const NAMES: [&str; 2] = ["rto", "rpo"];
    let (mut all, limits) = (Vec::new(), [request.rto, request.rpo]);
    for (name, limit) in NAMES.into_iter().zip(limits) {
        all.extend(limit.map(|limit| json!({ name: phrase("max", limit) })));
    }
    let of_latency =
        |it| json!({ "where": { "failure": NO_FAILURE }, "latency": phrase("p50", it) });
    all.extend(request.write.map(of_latency));

    for case in cases.iter().filter(|case| !case.failures.is_empty()) {
        let own = request.limits_under(case.failures[0]);
        for at in (0..NAMES.len()).filter(|at| own[*at] < limits[*at]) {
            let limit = own[at].map(|limit| phrase("max", limit));
            let entry = json!({ "where": { "failure": case.failure() }, NAMES[at]: limit });
            all.extend((!all.contains(&entry)).then_some(entry));
        }
    }
    all
}

impl<'a> System<'a> {
    pub(super) fn read(args: &'a ReviewArgs) -> Result<Self, Error> {
        let edits = args.laid.edits();
        let written = Written::read(&args.scenarios[0], &edits)?;

        // A server's file may have only a default, or a placeholder, for its number of copies.
        let has_file = written.has(ServerFile::KEY);
        let counts =
            Vec::from_iter(edits.set.iter().filter(|it| counts_copies(it.path())).cloned());
        let own = Edits {
            line: edits.line.clone(),
            ..Edits::of(counts.iter().filter(|_| has_file).cloned())
        };
        let mut points =
            scenario::probe(&args.scenarios[0], &own, Terminal::colours_errors())?.points;
        if args.scenarios.len() > 1 || !args.over.is_empty() || points.len() != 1 {
            let message = "a review takes one system, with one value of each setting";
            return Err(Error::usage(message, EXAMPLE));
        }
        let alone = points.swap_remove(0);
        let factor = counts.iter().rfind(|it| it.path() != COPIES[0]);
        let typed_copies = factor
            .filter(|_| alone.derived.system.is_some_and(|system| system.has_shards))
            .and_then(|it| it.value().trim_matches('"').parse().ok());
        let system = Self { reference: &args.scenarios[0], written, edits, typed_copies, alone };

        let entry = system.alone.entry;
        if !["log", "kv", "register"].contains(&entry.problem) {
            let message = format!("a review needs a log or a store, and {} is neither", entry.name);
            return Err(Error::usage(message, EXAMPLE));
        }

        let typed = COPIES
            .into_iter()
            .find(|it| system.written.is_typed(it))
            .or(counts.first().map(Edit::path))
            .filter(|_| !has_file && typed_copies.is_none());
        let reserved = RESERVED.into_iter().find(|(path, _)| system.written.has(path));
        if let Some((path, instead)) = typed.map(|path| (path, BY_LAYOUTS)).or(reserved) {
            let key = path.split_once('.').map_or(path, |(_, key)| key);
            return Err(Error::usage(format!("a review takes no `{key}`: {instead}"), EXAMPLE));
        }
        if let [one, .., other] = system.counts()[..] {
            let message = format!(
                "the file has {one} copies on {other} nodes, but a review has a copy on each node"
            );
            return Err(Error::usage(message, "leave the number of nodes out of the file"));
        }
        Ok(system)
    }

    /// The different numbers of copies or nodes that the system's file has, the lowest first.
    fn counts(&self) -> Vec<u32> {
        let count = |path: &str| self.alone.written::<u32>(path);
        let given = COPIES.into_iter().filter(|path| self.alone.is_given(path));
        let mut counts = Vec::from_iter(given.filter_map(count));
        for (path, value) in self.alone.flags() {
            counts.extend(value.parse::<u32>().ok().filter(|_| counts_copies(&path)));
        }
        counts.sort_unstable();
        counts.dedup();
        counts
    }

    fn copies(&self) -> Option<u32> {
        let of_file = self.counts().first().copied().or(self.alone.derived.server_file.copies);
        self.typed_copies.or(of_file)
    }

    /// The machines with data that its files have, if these are more than the copies.
    fn machines(&self) -> Option<u32> {
        let machines = self.alone.derived.server_file.machines?.min(MOST_IN_REVIEW);
        (machines > self.copies()?).then_some(machines)
    }

    fn has_racks(&self, request: &Request) -> bool {
        request.racks.unwrap_or(self.alone.derived.server_file.racks)
    }

    /// Whether each node has a part of a ring, so that one run has all placements of the copies.
    fn has_ring(&self) -> bool {
        self.alone.entry.problem == "register"
    }

    /// The layout with all machines that can have a copy, and with the zones that the system knows.
    fn completed(&self, layout: Layout, request: &Request) -> Result<Layout, Error> {
        let deployment = layout.deployment(self.alone.simulation.facts().controller.is_some());
        let (listed, has_racks) = (deployment.copies(), self.has_racks(request));
        if request.racks.is_some() && !self.alone.derived.system.is_some_and(|it| it.has_shards) {
            let message = "racks= is for Kafka and Cassandra, which place their copies";
            return Err(Error::usage(message, "the same command without it"));
        }

        if self.has_ring() && self.copies().is_some_and(|copies| copies < listed) {
            let names_zones = deployment.sites().len() > deployment.regions.len();
            if names_zones && !has_racks {
                let message = format!("{} names zones, which the ring takes as racks", layout.name);
                let next = "add racks=true if it has these, or else write only the regions";
                return Err(Error::usage(message, next));
            }
            return Ok(if has_racks { layout.with_named_zones() } else { layout });
        }

        let Some(machines) = self.machines().filter(|it| *it > listed && !has_racks) else {
            return Ok(layout);
        };
        match (&deployment.regions[..], &layout.parts[..]) {
            ([region], [_]) if region.sites() == [&region.name] => {
                Ok(Layout { parts: vec![format!("{}:{machines}", region.name)], ..layout })
            }
            _ => Err(Error::usage(
                format!(
                    "{} has {listed} machines with data, but the file has {machines} and no racks, so its copies \
                     may be on any of them",
                    layout.name
                ),
                format!("give layouts= with all {machines}, or add racks=true"),
            )),
        }
    }

    /// The copies of a layout that has more machines; `None` if each has one, or a ring places them.
    fn shard(&self, layout: &Layout, request: &Request) -> Result<Option<Shard>, Error> {
        let deployment = layout.deployment(self.alone.simulation.facts().controller.is_some());
        let listed = deployment.copies();
        let Some(copies) = self.copies().filter(|copies| *copies != listed) else {
            return Ok(None);
        };

        if copies < listed && self.alone.derived.system.is_some_and(|it| it.has_shards) {
            let machines = nodes(deployment.machines().filter(|it| it.has_data));
            let shard =
                Shard { machines, copies: copies as usize, has_racks: self.has_racks(request) };
            return Ok((!self.has_ring()).then_some(shard));
        }

        let message =
            format!("{} has {listed} copies, but the configuration has {copies}", layout.name);
        let other = if self.typed_copies.is_some() {
            "change the replication factor".to_owned()
        } else if self.written.has(ServerFile::KEY) {
            format!("add nodes={listed} if the same data is really on {listed} nodes")
        } else {
            "change the file".to_owned()
        };
        Err(Error::usage(message, format!("give layouts= with that many copies, or {other}")))
    }

    pub(super) fn usual_layouts(&self) -> Vec<Layout> {
        if let Some(nodes @ 1..=MOST_IN_REVIEW) = self.machines().or(self.copies()) {
            return (1..=nodes.min(3)).map(|regions| Layout::spread(nodes, regions)).collect();
        }

        let named = |name: &str, layout| Layout { name: name.to_owned(), ..layout };
        if self.alone.simulation.contract().safety.byzantine == 0 {
            let witness = Layout::read("east:2,west:2,third:witness").expect("a valid layout");
            return vec![
                named("3 zones", Layout::spread(3, 1)),
                named("2 regions", Layout::spread(4, 2)),
                named("2 regions + witness", witness),
            ];
        }

        // These tolerate one faulty node of four, or of more, so each node needs a region of its own.
        let nodes = self.alone.fewest_nodes_for_one_fault().unwrap_or(0).max(4);
        let regions = nodes.min(REGIONS.len() as u32);
        vec![
            named("3 zones", Layout::spread(nodes, 1)),
            named("2 regions", Layout::spread(nodes, 2)),
            named(&format!("{regions} regions"), Layout::spread(nodes, regions)),
        ]
    }

    /// Lets a cut outlast the limits and the system's timeouts, unless the user has given its length. A cut that ends
    /// before anybody acts would hide what a failover loses.
    pub(super) fn with_default_cut(
        &self,
        request: &Request,
        layout: &Layout,
    ) -> Result<Request, Error> {
        let mut request = request.clone();
        if request.names_cut || !request.failures.iter().any(|it| it.is_cut()) {
            return Ok(request);
        }

        let calm = Request { failures: Vec::new(), ..request.clone() };
        let (_, scenario) = self.design(layout.clone(), &calm, None)?;
        let point = &scenario.points[0];
        for (_, timeout) in pace::timeouts(point) {
            request.cut = request.cut.max(timeout.max.saturating_add(timeout.max));
        }
        for limit in [request.rto, request.rpo].into_iter().flatten() {
            request.cut = request.cut.max(outlasting(limit));
        }
        Ok(request)
    }

    /// With a `terminal`, it also prints the notes on the user's settings.
    pub(super) fn design(
        &self,
        layout: Layout,
        request: &Request,
        terminal: Option<&Terminal>,
    ) -> Result<(Design, Scenario), Error> {
        let layout = self.completed(layout, request)?;
        let deployment = layout.deployment(self.alone.simulation.facts().controller.is_some());
        let shard = self.shard(&layout, request)?;

        let mut design = Design {
            layout: layout.clone(),
            edits: self.edits.clone(),
            cases: Vec::new(),
            assumed: Vec::new(),
            has_reads: false,
            shard,
        };
        self.place(&mut design, &deployment, request);
        self.assume(&mut design, &deployment);
        let healthy = open_one(self.reference, &design.edits, Terminal::colours_errors())?;

        let point = &healthy.points[0];
        design.has_reads = point.get(key::READS).is_some_and(|share| !share.is_never());
        if design.has_reads && request.write.is_some() {
            let message = "the latency of a write cannot be measured among reads";
            return Err(Error::usage(message, "the same command with reads=0%"));
        }

        let impossible =
            request.failures.iter().find(|it| it.level(&point.derived.deployment).is_none());
        if let Some(failure) = impossible.filter(|_| request.names_failures) {
            let message =
                format!("{} has nothing on the other side of a {}", layout.name, failure.word());
            return Err(Error::usage(message, "choose other failures=, or leave that layout out"));
        }
        design.cases = cases::of(request, point, &self.written, design.shard.as_ref());
        design.cases.retain(|case| case.counts || !request.is_for_test);
        design.edits.add(key::POINT.path, &design.cases.iter().map(LayoutCase::point).collect());

        let expected = expectations(request, &design.cases);
        if !expected.is_empty() {
            design.edits.add("append.expect", &expected.into());
        }

        let mut scenario = open_one(self.reference, &design.edits, Terminal::colours_errors())?;
        assert_eq!(scenario.points.len(), design.cases.len(), "each case is one point");
        if let Some(terminal) = terminal {
            crate::commands::announce(&scenario, terminal);
            honoured::REVIEW.note_others(&healthy, terminal);
        }
        scenario.name = layout.name;
        Ok((design, scenario))
    }

    fn place(&self, design: &mut Design, layout: &Deployment, request: &Request) {
        design.edits.add(LAYOUT, &json!(design.layout.parts));
        if let Some(racks) = request.racks.filter(|_| self.written.has(ServerFile::KEY)) {
            design.edits.add(key::RACKS.path, &json!(racks));
        }
        if let Some(copies) = self.copies().filter(|copies| *copies < layout.copies()) {
            if let Some(others) = design.shard.as_ref().map(|shard| shard.others(layout, &[])) {
                design.edits.add(key::WITHOUT_DATA.path, &json!(others));
                let first =
                    layout.machines().map(|it| it.node).filter(|it| !others.contains(it)).min();
                assert!(first == Some(NodeId(0)), "the first leader has a copy");
            }
            let place =
                if self.has_racks(request) { "spread over the zones" } else { "in any zones" };
            design
                .assumed
                .push(format!("{copies} copies on {} machines, {place}", layout.copies()));
        } else {
            for key in ["copies", "members"] {
                if schemas(self.alone.entry).contains_key(key) && self.typed_copies.is_none() {
                    design.edits.add(&format!("protocol.{key}"), &json!(layout.size()));
                }
            }
            design.assumed.push("a copy on each node".to_owned());
        }

        if layout.regions.len() == 1 {
            design.edits.set.retain(|argument| argument.path() != key::ROUND_TRIP.path);
        }
    }

    fn assume(&self, design: &mut Design, layout: &Deployment) {
        let with_clients =
            Vec::from_iter(layout.regions.iter().filter_map(cases::home).map(|(_, site)| site));
        let default = CommandDefault::new;
        let mut defaults =
            vec![
                default(key::LATENCY.path, json!("1ms"), "round trips of 2 ms within a region"),
                default(key::SYNC.path, json!("2ms"), "fsync 2 ms"),
                default(key::CLIENTS.path, json!(with_clients.len()), "one client a region"),
                default(key::CLIENT_PLACEMENT.path, json!(with_clients), ""),
                // In a closed loop, no backlog grows during an outage.
                default(key::THINK.path, json!("100ms"), "100 ms between a client's writes")
                    .unless(&[key::RATE.path, key::OPERATIONS.path, key::THINKING.path]),
            ];
        let are_known = layout.regions.iter().all(|it| places::find(&it.name).is_some());
        if layout.regions.len() > 1 && !are_known {
            defaults
                .insert(1, default(key::ROUND_TRIP.path, json!("60ms"), "60 ms between regions"));
        }
        if self.alone.entry.problem != "log" {
            defaults
                .push(default(key::READS.path, json!("0%"), "").unless(&[key::OPERATIONS.path]));
        }

        design.assumed.extend(self.written.complete(&mut design.edits, defaults));
    }
}
