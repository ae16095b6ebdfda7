//! The history of a stream: writes and deletions that get a position, subscriptions and polls.

use protocols::histories::stream::{Operation, Step};
use sim_core::linearizability::CallOutcome;

use super::Wrong;
use super::events::Exchange;

impl Exchange {
    fn name(&self) -> &str {
        self.request.field("f").name().unwrap_or_default()
    }

    pub(crate) fn is_of_subscriber(&self) -> bool {
        ["subscribe", "poll"].contains(&self.name())
    }
}

pub(crate) fn read(exchanges: &[Exchange]) -> Result<Vec<Operation>, Wrong> {
    let mut history = Vec::new();
    for exchange @ Exchange { process, lines, invoked, outcome, request, response, .. } in exchanges
    {
        let answer = matches!(outcome, CallOutcome::Ok { .. }).then(|| response.field("value"));
        let step =
            Step::read(exchange.name(), request.field("key"), request.field("value"), answer)
                .map_err(|expected| (lines.1.unwrap_or(lines.0), expected.to_owned()))?;
        history.push(Operation {
            client: process.clone(),
            invoked: *invoked,
            outcome: outcome.clone(),
            step,
        });
    }
    Ok(history)
}

/// What was asked, and what a success has shown.
pub(crate) fn words(exchange: &Exchange, step: &Step) -> String {
    let has_succeeded = matches!(exchange.outcome, CallOutcome::Ok { .. });
    match step {
        Step::Publish(change, Some(position)) => format!("{change} → position {position}"),
        Step::Publish(change, None) => change.to_string(),
        Step::Subscribe(from) => format!("subscribe from {from}"),
        Step::Poll(_) if has_succeeded => format!("poll → {}", exchange.response.field("value")),
        Step::Poll(_) => "poll".to_owned(),
    }
}
