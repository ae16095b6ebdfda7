//! The values of a protocol and its problem, as a trace keeps them.

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use super::machine::{Line, Segment};

/// A message, a timer, a request or an indication.
#[derive(Clone, PartialEq, Debug)]
pub enum Traced {
    /// A message or a timer, as `Debug` writes it.
    Text(String),
    /// A message of a machine that belongs to a connection.
    Segment(Segment),
    /// A request or an indication.
    Value(Value),
    /// An indication that is a line of the story of a machine.
    Line(Line),
}

/// A request or an indication. It is empty if the [sink](crate::trace::StepSink::reads) did not want it.
#[derive(Clone, Default)]
pub struct Value {
    /// As `Debug` writes it.
    pub text: String,
    data: Option<Arc<dyn Any + Send + Sync>>,
}

impl Value {
    /// Keeps a value of a problem.
    pub fn of<T: fmt::Debug + Any + Send + Sync>(value: T) -> Self {
        Self { text: format!("{value:?}"), data: Some(Arc::new(value)) }
    }

    /// Returns the value itself, if it has this type.
    pub fn get<T: Any>(&self) -> Option<&T> {
        self.data.as_ref()?.downcast_ref()
    }
}

impl PartialEq for Value {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
