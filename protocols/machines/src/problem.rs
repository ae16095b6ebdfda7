//! The problem of every test: a request is the seed of an operation, and an indication is for the invariants.

use std::any::{Any, TypeId};
use std::cell::Cell;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use sim_core::checker::{End, Property};
use sim_core::gauge::{Gauge, Measure, Metric, Reading};
use sim_core::history::Entry;
use sim_core::id::{ClientId, Cluster, NodeId, OpId};
use sim_core::machine::{self, Act, Stage};
use sim_core::meaning::{self, About, Described, meanings, metrics};
use sim_core::problem::{Answer, Client, Problem, ProblemGauge, Promise};
use sim_core::progress::Probe;
use sim_core::rng::{ChaCha, Draw, Random as _};
use sim_core::time::Time;
use sim_core::traced::Traced;
use sim_core::workload::{GivenOperation, Retry, Workload};

use crate::Line;
use crate::cluster::history::Meaning;
use crate::duties::{self, Duty};
use crate::machine::draw;
use crate::system::Run;
use crate::{System, Uncompared, invariant};

/// What the kernel asks of a client. The seed decides all that the other fields leave open.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Asked {
    seed: u32,
    pub(crate) access: Access,
    pub(crate) host: Option<NodeId>,
}

/// Whether an operation of a ready workload changes the state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Access {
    Any,
    Read,
    Write,
}

impl Access {
    /// Each with its `do` in a scenario.
    const ALL: [(Self, &str); 3] =
        [(Self::Any, "request"), (Self::Read, "read"), (Self::Write, "write")];
}

impl From<u32> for Asked {
    fn from(seed: u32) -> Self {
        Self { seed, access: Access::Any, host: None }
    }
}

impl Debug for Asked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.seed.fmt(f)
    }
}

/// One operation of a client. What it draws here stays the same when other operations are shrunk away.
#[derive(Debug)]
pub struct Op {
    id: u64,
    client: usize,
    pub(crate) asked: Asked,
    random: Cell<Draw>,
}

impl Op {
    pub(crate) fn new(earlier: u64, client: usize, clients: usize, asked: Asked) -> Self {
        let id = earlier * clients as u64 + client as u64 + 1;
        Self { id, client, asked, random: Cell::new(draw(asked.seed.into())) }
    }

    /// A positive number that no other operation of the run has. It rises at each client.
    pub const fn id(&self) -> u64 {
        self.id
    }

    /// The number of its client, from 0.
    pub const fn client(&self) -> usize {
        self.client
    }

    /// Draws a number in `0..end`.
    #[track_caller]
    pub fn below(&self, end: u64) -> u64 {
        assert!(end > 0, "there is nothing to draw from");
        let mut random = self.random.get();
        let number = random.below(end);
        self.random.set(random);
        number
    }

    /// Draws one of these.
    #[track_caller]
    pub fn pick<T>(&self, choices: impl IntoIterator<Item = T>) -> T {
        let mut choices: Vec<T> = choices.into_iter().collect();
        choices.swap_remove(self.below(choices.len() as u64) as usize)
    }
}

trait Shared: Any + Debug + Send + Sync {}
impl<T: Any + Debug + Send + Sync> Shared for T {}

/// A value of the user's, with the name of its type. Its `Debug` text stands for it when runs are compared.
#[derive(Clone)]
pub struct Value(Arc<dyn Shared>, pub(crate) &'static str);

impl Value {
    pub(crate) fn of<T: Debug + Send + Sync + 'static>(value: T) -> Self {
        Self(Arc::new(value), std::any::type_name::<T>())
    }

    pub(crate) fn get<T: Any>(&self) -> Option<&T> {
        (&*self.0 as &dyn Any).downcast_ref()
    }

    pub(crate) fn kind(&self) -> TypeId {
        (&*self.0 as &dyn Any).type_id()
    }

    /// Whether one is a clone of the other.
    pub(crate) fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Hash for Value {
    fn hash<H: Hasher>(&self, state: &mut H) {
        format!("{self:?}").hash(state);
    }
}

#[derive(Clone, Hash)]
pub enum Note {
    Record(Value),
    Call(Value),
    /// The operation of a call, and its result.
    Return(Value, Value),
    /// A call has failed, and certainly had no effect.
    NoEffect(Value),
    /// A panic, or an error of a node.
    Failure(String),
    Ended,
    /// A host has not done its duty since this time, and why.
    Owes(Duty, NodeId, Time, Uncompared<String>),
    /// It has done that now.
    Fulfils(Duty, NodeId),
    /// An operation has ended, and given no service.
    Failed,
    /// A line of the story of a client that is a program, with the place of its operation in the history.
    Operation(String, Meaning, Uncompared<(usize, Stage)>),
    /// An assertion of a program is violated.
    Assertion(String),
    /// A property of a job has been checked, and is violated if there is a witness.
    Judged(&'static str, Option<String>),
}

impl Note {
    /// Only the runs of a file are measured. The saved cases of closures have no failed requests.
    pub(crate) fn of_end(has_succeeded: bool) -> Self {
        if has_succeeded || System::current().cluster.is_none() {
            Self::Ended
        } else {
            Self::Failed
        }
    }
}

impl Note {
    /// Its line in a story.
    fn line(&self) -> machine::Line {
        let act = match self {
            Self::Record(value) if let Some(line) = value.get::<Line>() => {
                let (act, process) = (Act::Prints(line.text.clone()), line.actor.0.clone());
                return machine::Line { act, process };
            }
            Self::Ended | Self::Failed => Act::StopsWaiting,
            Self::Owes(..) | Self::Fulfils(..) | Self::Judged(..) => Act::ReportsDuty,
            Self::Record(value) => Act::Other(format!("records {value:?}")),
            Self::Call(operation) => Act::Other(format!("calls {operation:?}")),
            Self::Return(operation, result) => {
                Act::Other(format!("{operation:?} returns {result:?}"))
            }
            Self::NoEffect(operation) => {
                Act::Other(format!("{operation:?} fails without an effect"))
            }
            Self::Failure(text) => Act::Fails(text.lines().next().unwrap_or_default().to_owned()),
            Self::Operation(words, _, Uncompared((number, stage))) => {
                Act::Operation(*number, *stage, words.clone())
            }
            Self::Assertion(words) => Act::Other(words.clone()),
        };
        act.into()
    }
}

impl Debug for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.line())
    }
}

pub struct Tested;

impl Client<Self> for Tested {
    fn next(&mut self, rng: &mut ChaCha) -> Asked {
        Asked::from(rng.below(1 << 20) as u32)
    }
}

/// The kernel measures these itself, except for the lost writes, which a cluster adds after its last round.
pub(crate) const MEASURED: &[Described] = &[
    Described::AVAILABILITY,
    Described::USUAL_LATENCY,
    Described::LOST_WRITES,
    Described::LOST_SPAN,
    Described::OUTAGE_SHARE,
];

impl Gauge<Asked, Note> for Tested {
    fn observe(&mut self, _: &Entry<Asked, Note>) {}

    fn conclude(&mut self, _: &End) -> Reading {
        Reading { measures: vec![Measure::None; MEASURED.len()], points: Vec::new() }
    }
}

impl Problem for Tested {
    const NAME: &'static str = "test";
    const SUMMARY: &'static str = "the invariants of a test";
    // No contract guarantees it, which tells the kernel that clients are owed no answer.
    const PROPERTIES: &'static [&'static str] = &["termination"];
    const METRICS: &'static [Metric] = &metrics::<{ MEASURED.len() }>(MEASURED);
    const MEANINGS: &'static [meaning::Meaning] = &meanings::<{ MEASURED.len() }>(MEASURED);
    const ABOUT: About = About { answers: "", metrics: &["unavailable_ms"], is_service: true };
    type Request = Asked;
    type Indication = Note;
    type Load = ();

    fn workload(_: Cluster) -> Workload {
        // The runs of a file measure outages, which are only as exact as the time between two operations.
        let each_timescale = if System::current().cluster.is_some() { 20.0 } else { 5.0 };
        let seconds = System::current().timescale().as_millis_f64() / 1e3;
        let rate = format!("{:.3}/s", each_timescale / seconds);
        let usual = Workload::open(1, rate.parse().expect("the timescale is bounded"));
        Workload {
            retry: Retry::Never,
            start: System::current().start_up.unwrap_or(usual.start),
            ..usual
        }
    }

    fn client((): &(), _: Cluster, _: ClientId) -> Box<dyn Client<Self>> {
        Box::new(Self)
    }

    fn given(operation: &GivenOperation) -> Result<Option<Asked>, String> {
        let Some((access, _)) = Access::ALL.into_iter().find(|it| it.1 == operation.action) else {
            return Err(operation.unknown_action(&Access::ALL.map(|(_, name)| name)));
        };
        Ok(Some(Asked { seed: operation.value.unwrap_or(0) as u32, access, host: operation.node }))
    }

    fn as_given(_: OpId, asked: &Asked) -> GivenOperation {
        GivenOperation {
            action: Access::ALL[asked.access as usize].1.to_owned(),
            node: asked.host,
            value: Some(asked.seed.into()),
            ..GivenOperation::default()
        }
    }

    fn traced(note: &Note) -> Traced {
        Traced::Line(note.line())
    }

    fn answer(note: &Note) -> Answer {
        if matches!(note, Note::Failed) { Answer::Refused } else { Answer::Done }
    }

    fn gauge((): &(), _: Cluster) -> Option<ProblemGauge<Self>> {
        Some(Box::new(Self))
    }

    fn properties(_: Cluster, _: &Promise) -> Vec<Property<Asked, Note>> {
        // The kernel asks once for each run, before its first boot.
        let system = System::current();
        *system.run() = Run { probe: Probe::attached(), ..Run::default() };
        system.work.begin_run();
        system
            .invariants
            .iter()
            .map(invariant::Invariant::property)
            .chain([invariant::no_panic(), duties::recovery(system.must_recover)])
            .collect()
    }
}
