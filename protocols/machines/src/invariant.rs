//! Closures over the records of a run, as checkers.

use std::any::type_name;
use std::fmt::Debug;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use sim_core::checker::{Checker, Class, Property, Witness};
use sim_core::history::{Entry, Event};
use sim_core::obligations::Obligations;
use sim_core::time::Time;

use crate::problem::{Asked, Note};
use crate::system::Seen;

/// The property that no task panics, and no node returns an error.
pub(crate) const NO_PANIC: &str = "no panic";
/// The records that a witness quotes.
const QUOTED: usize = 8;

/// When an invariant must hold.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// After each record.
    Always,
    /// In the end.
    Eventually,
    /// After some record of some run.
    Sometimes,
    /// It is about calls.
    Linearizable,
    /// It is about what is read back after the last fault.
    ReadBack,
}

type Check = Box<dyn Checker<Asked, Note>>;
pub(crate) type Predicate = Box<dyn Fn(&Note) -> bool + Send + Sync>;

/// A property that a test adds.
pub struct Invariant {
    pub(crate) name: &'static str,
    pub(crate) mode: Mode,
    /// The type that it is about.
    pub(crate) subject: &'static str,
    /// Makes the checker of a run, which sets the flag once it has had something to check; for `sometimes`, once it holds.
    pub(crate) checker: Box<dyn Fn(Arc<AtomicBool>) -> Check + Send + Sync>,
    pub(crate) is_reached: Arc<AtomicBool>,
    /// Whether a note says that a write has succeeded, if this invariant knows of writes.
    pub(crate) is_acknowledgement: Option<Predicate>,
}

impl Invariant {
    /// One over the records of type `T`.
    pub fn of<T: Clone + Debug + Send + 'static>(
        name: &'static str,
        mode: Mode,
        holds: impl Fn(&[T]) -> bool + Send + Sync + 'static,
    ) -> Self {
        let holds = Arc::new(holds);
        let checker = move |is_reached| -> Check {
            Box::new(Records {
                mode,
                holds: Arc::clone(&holds),
                is_reached,
                seen: Vec::new(),
                false_since: None,
            })
        };
        Self {
            name,
            mode,
            subject: type_name::<T>(),
            checker: Box::new(checker),
            is_reached: Arc::default(),
            is_acknowledgement: None,
        }
    }

    /// A safety property of a file. The outcome of a run says whether it was checked.
    pub(crate) fn new(
        name: &'static str,
        checker: impl Fn() -> Check + Send + Sync + 'static,
    ) -> Self {
        let (mode, checker, is_reached) =
            (Mode::Always, Box::new(move |_| checker()), Arc::default());
        Self { name, mode, subject: "", checker, is_reached, is_acknowledgement: None }
    }

    /// One whose verdicts come as [`Note::Judged`].
    pub(crate) fn judged(name: &'static str) -> Self {
        Self::new(name, move || Box::new(Reporter(name)))
    }

    pub(crate) fn property(&self) -> Property<Asked, Note> {
        let class = match self.mode {
            Mode::Eventually | Mode::ReadBack => Class::Liveness,
            Mode::Always | Mode::Sometimes | Mode::Linearizable => Class::Safety,
        };
        Property { name: self.name, class, checker: (self.checker)(Arc::clone(&self.is_reached)) }
    }

    /// Why it has not passed, after a search that has seen this.
    pub(crate) fn unchecked(&self, seen: &Seen) -> Option<String> {
        let (Self { name, subject, .. }, recorded) = (self, &seen.recorded);
        match self.mode {
            _ if self.is_reached.load(Relaxed) => None,
            Mode::Linearizable if !seen.returned.contains(subject) => {
                Some(format!("`{name}` was never checked: no `call` of a `{subject}` returned"))
            }
            Mode::Linearizable => Some(format!(
                "`{name}` was never checked: no call observed a write that had succeeded{}",
                match &seen.first_error {
                    Some(error) => format!("; the first error of an operation: {error}"),
                    None => ". Let the clients read what they write, or raise `runs`".to_owned(),
                }
            )),
            Mode::ReadBack if recorded.contains(subject) => Some(format!(
                "`{name}` was never checked: it needs clients, and a calm phase after the last fault"
            )),
            _ if recorded.contains(subject) => Some(format!("`{name}` never happened")),
            _ => Some(format!(
                "`{name}` was never checked: no `{subject}` was recorded; the recorded types are {recorded:?}"
            )),
        }
    }
}

pub(crate) const fn note(entry: &Entry<Asked, Note>) -> Option<&Note> {
    if let Event::Indicated { indication, .. } = &entry.event { Some(indication) } else { None }
}

struct Records<T, F> {
    mode: Mode,
    holds: Arc<F>,
    is_reached: Arc<AtomicBool>,
    seen: Vec<T>,
    /// As of the last record.
    false_since: Option<Time>,
}

impl<T: Debug, F: Fn(&[T]) -> bool> Records<T, F> {
    fn quote(&self) -> Witness {
        match self.seen.len() {
            0 => format!("no `{}` was recorded", type_name::<T>()),
            1..=QUOTED => format!("the records are {:?}", self.seen),
            count => format!("the last of {count} records are {:?}", &self.seen[count - QUOTED..]),
        }
    }

    fn owed_since(&self) -> Option<Time> {
        if self.seen.is_empty() && !(self.holds)(&[]) { Some(Time::ZERO) } else { self.false_since }
    }
}

impl<T: Clone + Debug + Send + 'static, F: Fn(&[T]) -> bool + Send + Sync> Checker<Asked, Note>
    for Records<T, F>
{
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        let Note::Record(value) = note(entry)? else { return None };
        let value = value.get::<T>()?;
        if self.mode == Mode::Sometimes && self.is_reached.load(Relaxed) {
            return None;
        }
        let since = if self.mode == Mode::Eventually { self.owed_since() } else { None };
        self.seen.push(value.clone());
        let holds = (self.holds)(&self.seen);
        self.is_reached.fetch_or(holds || self.mode != Mode::Sometimes, Relaxed);
        self.false_since = (!holds).then_some(since.unwrap_or(entry.at));
        (self.mode == Mode::Always && !holds).then(|| self.quote())
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        if self.mode != Mode::Eventually {
            return false;
        }
        match self.owed_since() {
            Some(since) => obligations.missing(since, || {
                format!(
                    "it has been false since {:.4} s (a larger `timescale` waits longer); {}",
                    since.as_millis_f64() / 1e3,
                    self.quote()
                )
            }),
            None => obligations.fulfilled(1),
        }
        true
    }
}

struct Reporter(&'static str);

impl Checker<Asked, Note> for Reporter {
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        match note(entry)? {
            Note::Judged(property, violation) if *property == self.0 => violation.clone(),
            _ => None,
        }
    }

    fn is_tested_by(&self, entry: &Entry<Asked, Note>) -> bool {
        matches!(note(entry), Some(Note::Judged(property, _)) if *property == self.0)
    }
}

struct NoPanic;

impl Checker<Asked, Note> for NoPanic {
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        if let Note::Failure(text) = note(entry)? { Some(text.clone()) } else { None }
    }
}

pub(crate) fn no_panic() -> Property<Asked, Note> {
    Property { name: NO_PANIC, class: Class::Safety, checker: Box::new(NoPanic) }
}
