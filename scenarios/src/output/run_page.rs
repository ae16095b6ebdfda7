//! The page of one run: its verdict and its account, its messages, and its requests. It stands alone.

use anstream::adapter::strip_str;
use reports::page::{View, Writer};
use reports::plot::requests::{Outcome as Drawn, Requests};
use sim_core::outcome::Outcome;
use sim_core::service::{RequestOutcome, ServiceRecord};
use sim_core::time::Time;

use super::screen::{self, Block, Screen};
use crate::base::error::Error;
use crate::base::registry;
use crate::load::permit;
use crate::load::point::Point;
use crate::tell::account::Account;
use crate::tell::export::space_time::{MOST_STEPS, Run};
use crate::tell::reproduce::Explained;
use crate::tell::story::Teller;

/// So few requests show no pattern, and the diagram has each of them.
const FEW_REQUESTS: usize = 12;

/// The page. `unmet` are the limits that the run has missed, and `command` or the text of its `scenario` gives it
/// again.
pub(crate) fn html(
    point: &Point,
    outcome: &Outcome,
    explained: &Explained,
    unmet: &[String],
    command: &str,
    scenario: &str,
) -> Result<String, Error> {
    let account = Account::of(point, outcome, &explained.trace.steps);
    let mut opening = screen::story::opening(point, outcome, &account);
    opening.fail_for(unmet);
    let subject = screen::of_run(point, outcome.seed);
    let mut page = Writer::new(&subject);
    write_sentences(&opening, &mut page);

    let answers = super::views::answers(point, outcome, &explained.service);
    let run = Run { point, outcome, trace: &explained.trace, answers };
    let document = run.with_account(&Account { sentences: Vec::new(), ..account }, MOST_STEPS);
    page.viewer(&[View { name: subject.clone(), note: String::new(), document }]);

    if let Some(violation) =
        outcome.first_violation().filter(|_| point.simulation.programs().is_some())
    {
        let teller = Teller {
            nodes: point.simulation.setup().nodes,
            names: &point.names(),
            is_of_machines: true,
            has_job: point.has_job(),
            how_to_see_all: Some("synod trace --all"),
        };
        let story = teller.lines(&explained.trace.steps, violation.at).join("\n");
        page.fold("The story, with the calls on files and the bytes that were read", |page| {
            page.file(&story);
        });
    }

    let requests = requests(point, outcome, &explained.service);
    if requests.requests.len() > FEW_REQUESTS {
        page.picture(|frame| requests.picture(&subject, frame))?;
    }

    let mut assumed = Screen::default();
    assumed.assume([point].into_iter());
    for block in assumed.blocks(true) {
        if let Block::Assumed(all) = block {
            page.heading("What was assumed?");
            page.list(&all);
        }
    }
    page.heading("How can it be reproduced?");
    page.command(command);
    page.fold("The scenario as a file", |page| {
        let (program, seed) = (registry::program(), outcome.seed);
        if permit::has_commands(point) {
            page.sentence("", "The variables and the files of the programs are left out.");
            return page.file(&permit::without_surroundings(scenario));
        }
        page.sentence(
            "",
            &format!("Save this as run.toml, and run: {program} trace run.toml --seed {seed}"),
        );
        page.file(scenario);
    });
    Ok(page.finish())
}

fn write_sentences(opening: &Screen, page: &mut Writer) {
    for (place, block) in opening.blocks(true).iter().enumerate() {
        match block {
            Block::Sentence(mark, text) if place == 0 => page.verdict(mark, text),
            // A stamp has the colours of the terminal.
            Block::Sentence(mark, text) => page.sentence(mark, &strip_str(text).to_string()),
            _ => {}
        }
    }
}

/// The requests of a run, for their picture.
pub(crate) fn requests(point: &Point, outcome: &Outcome, service: &ServiceRecord) -> Requests {
    let seconds = |time: Time| time.as_nanos() as f64 / 1e9;
    let mut requests = Requests::default();
    for wait in &service.waits {
        let drawn = match wait.outcome {
            RequestOutcome::Answered => Drawn::Answered,
            RequestOutcome::Refused => Drawn::Refused,
            RequestOutcome::Lost => Drawn::Lost,
            _ => Drawn::Unknown,
        };
        requests.requests.push(([wait.from, wait.to].map(seconds), drawn));
    }
    for strike in outcome.strikes.iter().filter(|it| it.has_target()) {
        let times = [strike.at, strike.ended.unwrap_or(outcome.ended)].map(seconds);
        requests.faults.push((times, Run::fault_name(point, &strike.injected)));
    }
    let violation = outcome.first_violation();
    requests.violation = violation.map(|it| (seconds(it.at), it.property.to_owned()));
    requests
}
