//! Hands operations to a client that is a program, one line at a time, or to its commands, and takes their answers.

use std::collections::VecDeque;
use std::sync::Arc;

use serde_json::{Value as Json, json};
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::NodeId;
use sim_core::machine::Stage;
use sim_core::protocol::Context;
use sim_core::time::{Duration, Time};

use super::commands::CommandEnd;
use super::history::{Meaning, Operation};
use super::keys::Routing;
use super::last_round::LastRound;
use super::subscriber::Subscriber;
use super::workload::{Answer, Request};
use super::{Cluster, commands};
use crate::Uncompared;
use crate::duties::Duty;
use crate::operations::{Operations, calm_interval};
use crate::problem::{Asked, Note};
use crate::protocol::{ACKNOWLEDGED, Timer};
use crate::{Hosted, Op, Program, System};

/// Before the first fault, a client has so many timescales for an answer.
const LONGEST_WAIT: u64 = 5;

/// A host has so many timescales to get the writes that it lacks in the last round.
const LONGEST_LAG: u64 = 10;

/// The time from an answer to the next line. The step that has the answer is still going on.
const AT_ONCE: Duration = Duration::from_micros(1);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Purpose {
    Setup,
    Load,
    LastRound,
}

#[derive(Debug)]
struct Waiting {
    purpose: Purpose,
    id: u64,
    request: Request,
    /// `None` for the one to which the client keeps.
    host: Option<NodeId>,
}

/// How a client gets an operation.
pub(crate) enum Order {
    Line(String),
    Command(Program),
}

pub(crate) struct Driver {
    cluster: Arc<Cluster>,
    client: usize,
    /// Its host is the next at each failure.
    turn: usize,
    waiting: VecDeque<Waiting>,
    /// The operation that the program has, with its place in the history.
    open: Option<(Purpose, NodeId, usize)>,
    has_answered: bool,
    /// What the command of that operation has printed.
    output: String,
    subscriber: Subscriber,
    last_round: Option<LastRound>,
}

impl std::fmt::Debug for Driver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Driver")
    }
}

impl Driver {
    pub(crate) fn new(
        cluster: &Arc<Cluster>,
        client: usize,
        ctx: &mut Context<'_, Hosted>,
    ) -> Self {
        if client == 0 && cluster.client().setup {
            ctx.set_timer(Timer::Setup, calm_interval());
        }
        Self {
            cluster: Arc::clone(cluster),
            client,
            turn: client,
            waiting: VecDeque::new(),
            open: None,
            has_answered: false,
            output: String::new(),
            subscriber: Subscriber::default(),
            last_round: None,
        }
    }

    pub(crate) fn has_commands(&self) -> bool {
        self.cluster.has_commands()
    }

    /// Why no operation can be made yet.
    fn missing_setup(&self) -> Option<String> {
        let system = System::current();
        let history = &system.run().history;
        if !self.cluster.client().setup || history.is_set_up {
            return None;
        }
        let last = history.operations.iter().rfind(|it| it.end.is_some());
        Some(
            last.map_or("`setup` has no answer".to_owned(), |it| {
                format!("`setup` {}", it.outcome())
            }),
        )
    }

    /// Takes an operation of the load or of the calm phase. An error ends it at once.
    pub(crate) fn add(&mut self, op: &Op, is_calm: bool) -> Result<(), String> {
        if let Some(reason) = self.missing_setup() {
            return Err(reason);
        }
        let request = self.cluster.client().draw(op, is_calm);
        let is_drawn = self.cluster.keys.routing == Routing::Random;
        let named = op.asked.host.filter(|host| self.cluster.asked.contains(host));
        let host = named.or_else(|| is_drawn.then(|| op.pick(self.cluster.asked.iter().copied())));
        self.waiting.push_back(Waiting { purpose: Purpose::Load, id: op.id(), request, host });
        Ok(())
    }

    pub(crate) fn add_setup(&mut self) {
        let request = Request::Setup;
        self.waiting.push_back(Waiting { purpose: Purpose::Setup, id: 0, request, host: None });
    }

    /// Begins the next operation, unless the program has one.
    pub(crate) fn next_order(&mut self, ctx: &mut Context<'_, Hosted>) -> Option<Order> {
        if self.open.is_some() {
            return None;
        }
        let Waiting { purpose, id, mut request, mut host } = self.waiting.pop_front()?;
        if let Request::Swap(key, _, value) = request {
            request = match System::current().run().history.latest(key) {
                Some(expected) => Request::Swap(key, expected, value),
                None => Request::Write(key, value),
            };
        }
        self.subscriber.settle(&mut request, &mut host, &System::current().run().history.positions);
        let asked = &self.cluster.asked;
        let node = host.unwrap_or(asked[self.turn % asked.len()]);
        let host = self.cluster.hosts[node.index()].name.clone();

        let mut line = Json::Object(request.fields());
        (line["id"], line["host"]) = (json!(id), json!(host));

        let system = System::current();
        let number = system.run().history.operations.len();
        let stage = Uncompared((number, Stage::Asked(node)));
        ctx.indicate(Note::Operation(format!("asks {host}: {request}"), Meaning::Nothing, stage));

        let began = ctx.elapsed();
        let operation = Operation { number, client: self.client, host, request, began, end: None };
        self.open = Some((purpose, node, system.run().history.begin(operation)));
        if self.has_commands() {
            ctx.set_timer(Timer::Answer, system.timescale());
            if let Json::Array(pair) = line["value"].clone() {
                [line["expected"], line["value"]] = [pair[0].clone(), pair[1].clone()];
            }
            return Some(Order::Command(self.cluster.command(self.client, &line)));
        }
        ctx.set_timer(Timer::Answer, system.timescale() * LONGEST_WAIT);
        Some(Order::Line(format!("{line}\n")))
    }

    /// What is wrong with a client whose answer is overdue, unless a fault may explain that.
    pub(crate) fn silence(&self) -> Option<String> {
        let (system, (_, _, place)) = (System::current(), self.open?);
        let run = system.run();
        let request = &run.history.operations[place].request;
        let advice = if self.has_answered {
            "Give its calls a timeout, or raise `timescale`"
        } else {
            "An answer is one line of JSON on standard output, such as {\"type\":\"ok\"}, which must be flushed. If the \
             client still waits for a server, give its calls a timeout, and raise `start_up`"
        };
        let time = system.timescale() * LONGEST_WAIT;
        (!run.has_faults).then(|| {
            format!("has not answered `{request}` within {time}, before any fault. {advice}.")
        })
    }

    /// Takes a line of the program. Returns the result of an operation that [`Operations`] knows of.
    ///
    /// # Errors
    /// What is wrong with the line.
    pub(crate) fn take_answer(
        &mut self,
        line: &str,
        ctx: &mut Context<'_, Hosted>,
    ) -> Result<Option<Result<(), String>>, String> {
        if self.has_commands() {
            self.output += &format!("{line}\n");
            return Ok(None);
        }
        let Some(request) = self.open_request() else {
            let quote = String::from_iter(line.chars().take(200));
            return Err(format!(
                "printed {quote} without an operation to answer. Each gets one line; other JSON belongs on standard error"
            ));
        };
        Ok(self.conclude(request.answer(line)?, ctx))
    }

    /// The same for the end of a command.
    pub(crate) fn take_exit(
        &mut self,
        end: CommandEnd<'_>,
        ctx: &mut Context<'_, Hosted>,
    ) -> Result<Option<Result<(), String>>, String> {
        let request = self.open_request().expect("a command runs only for an operation");
        let output = std::mem::take(&mut self.output);
        if let Request::Run(_) = request {
            commands::judge(&request, end, ctx);
        }
        let answer = match end {
            CommandEnd::Success => request.answer_of_command(&output)?,
            CommandEnd::Unknown(how) | CommandEnd::Failure(how) => commands::failure(how),
        };
        Ok(self.conclude(answer, ctx))
    }

    fn open_request(&self) -> Option<Request> {
        let (_, _, place) = self.open?;
        Some(System::current().run().history.operations[place].request.clone())
    }

    /// Ends the open operation.
    fn conclude(
        &mut self,
        mut answer: Answer,
        ctx: &mut Context<'_, Hosted>,
    ) -> Option<Result<(), String>> {
        let (system, request) = (System::current(), self.open_request().expect("it has one"));
        let (purpose, node, place) = self.open.take().expect("it has one");
        self.has_answered = true;
        ctx.cancel_timer(Timer::Answer);
        ctx.set_timer(Timer::Feed, AT_ONCE);

        let result = match &answer {
            Answer::Ok(_) => Ok(()),
            Answer::Fail(error) | Answer::Info(error) => {
                self.turn += 1;
                Err(format!("`{request}` at {}: {error}", system.label(node)))
            }
        };
        // The server has done its work, but the key has not changed.
        let is_declined = answer == Answer::Ok(json!(false));
        if let (Request::Swap(..), Answer::Ok(_)) = (&request, &answer) {
            answer = match is_declined {
                true => Answer::Fail("the key has another value".to_owned()),
                false => Answer::Ok(Json::Null),
            };
        }
        let mut meaning = match (&result, &request) {
            (Err(_), _) | (_, Request::Setup | Request::Run(_)) => Meaning::Nothing,
            _ if is_declined => Meaning::Nothing,
            (_, Request::Publish(..)) => Meaning::Acknowledged,
            _ if request.written().is_empty() => Meaning::Found,
            _ => Meaning::Acknowledged,
        };
        let has_moved =
            self.subscriber.take(&request, &answer, node, &mut system.run().history.positions);
        let task = self.last_round.as_ref().and_then(|round| round.tasks.front()?.request.as_ref());
        let lacking = self.subscriber.lacks().filter(|_| task == Some(&Request::Poll));
        match (purpose, &result) {
            (Purpose::LastRound, Ok(())) if let Some(position) = lacking => {
                self.poll_again(node, position, has_moved, ctx);
            }
            (Purpose::Setup, Ok(())) => system.run().history.is_set_up = true,
            (Purpose::Setup, Err(_)) => ctx.set_timer(Timer::Setup, calm_interval()),
            (Purpose::LastRound, Ok(())) => self.advance(place, &mut answer, &mut meaning, ctx),
            (Purpose::LastRound, Err(error)) => self.repeat(error, ctx),
            (Purpose::Load, Ok(())) => self.note_backlog(ctx),
            (Purpose::Load, Err(_)) => {}
        }

        let now = ctx.elapsed();
        let stage = match answer {
            Answer::Ok(_) => Stage::Succeeded,
            Answer::Fail(_) => Stage::Failed,
            Answer::Info(_) => Stage::Unknown,
        };
        system.run().history.end(place, answer, now);
        let outcome = system.run().history.operations[place].outcome();
        ctx.indicate(Note::Operation(
            format!("{request} {outcome}"),
            meaning,
            Uncompared((place, stage)),
        ));
        if meaning == Meaning::Acknowledged && now >= Time::ZERO + self.cluster.keys.start_up {
            ctx.announce(ACKNOWLEDGED);
        }
        if result.is_ok() && request.only_reads() && system.tells_of_reads {
            ctx.announce(CoverageMark::LOCAL_READ.reached());
        }
        (purpose != Purpose::Setup).then_some(result)
    }

    /// Plans the last round, once the faults have ended at `since`.
    pub(crate) fn plan_last_round(&mut self, since: Time, ctx: &mut Context<'_, Hosted>) {
        if self.client != 0 {
            return;
        }
        let system = System::current();
        let start = (since + system.timescale()).max(Time::ZERO + system.end_of_load);
        self.last_round = Some(LastRound::new(&self.cluster, start));

        Duty::Finish.owe(ctx.me(), start, "the last round has not begun".to_owned(), ctx);
        ctx.set_timer(Timer::LastRound, start.since(ctx.elapsed()));
    }

    /// Adds the next operation of the last round.
    pub(crate) fn continue_last_round(
        &mut self,
        operations: &mut Operations,
        ctx: &mut Context<'_, Hosted>,
    ) {
        if let Some(reason) = self.missing_setup() {
            return self.repeat(&reason, ctx);
        }
        let round = self.last_round.as_ref().expect("it has set this timer");
        let Some(task) = round.tasks.front().cloned() else {
            System::current().run().history.is_last_round_over = true;
            return Duty::Finish.fulfil(ctx.me(), ctx);
        };

        let seed = Digest::of(&(ctx.seed(), round.tasks.len()));
        let op = operations.add(None, Asked::from(seed as u32), ctx);
        let request = task.request.unwrap_or_else(|| self.cluster.client().write(&op));
        let at = task
            .host
            .map(|host| format!(" at {}", System::current().label(host)))
            .unwrap_or_default();
        let why = format!(
            "c0 still waits for `{request}`{at}. If its calls have no timeout, give them one"
        );
        Duty::Finish.owe(ctx.me(), round.since, why, ctx);
        self.waiting.push_back(Waiting {
            purpose: Purpose::LastRound,
            id: op.id(),
            request,
            host: task.host,
        });
    }

    /// The last round waits behind what is left of the load. While that is served, the program owes nothing.
    fn note_backlog(&mut self, ctx: &mut Context<'_, Hosted>) {
        let is_behind = self.waiting.iter().any(|it| it.purpose == Purpose::LastRound);
        if let Some(round) = self.last_round.as_mut().filter(|_| is_behind) {
            round.since = ctx.elapsed();
            let why = "the last round waits for the rest of the load; lower `rate`".to_owned();
            Duty::Finish.owe(ctx.me(), round.since, why, ctx);
        }
    }

    /// Handles a subscription of the last round that has not reached a position yet.
    fn poll_again(
        &mut self,
        host: NodeId,
        position: i64,
        has_moved: bool,
        ctx: &mut Context<'_, Hosted>,
    ) {
        let round = self.last_round.as_mut().expect("it has begun");
        if has_moved {
            round.since = ctx.elapsed();
        }
        let host = System::current().label(host);
        let why = format!("a subscription at {host} never gets position {position}");
        Duty::Finish.owe(ctx.me(), round.since, why, ctx);
        ctx.set_timer(Timer::LastRound, if has_moved { AT_ONCE } else { calm_interval() });
    }

    /// Handles a failure in the last round.
    fn repeat(&mut self, error: &str, ctx: &mut Context<'_, Hosted>) {
        let (system, round) = (System::current(), self.last_round.as_mut().expect("it has begun"));
        let mut why = format!("an operation still fails: {error}");
        if let Some(host) = round.tasks.front().and_then(|task| task.host) {
            let sound = system.run().sound.clone();
            // Without any sound node, this is not known yet, or the service is gone.
            if !sound.contains(host) && self.cluster.asked.iter().any(|it| sound.contains(*it)) {
                round.tasks.retain(|task| task.host != Some(host));
            } else if self.cluster.asked.len() > 1 && !error.starts_with("`setup`") {
                why += " (if that host is a follower or a standby, set all_serve = false)";
            }
        }
        Duty::Finish.owe(ctx.me(), round.since, why, ctx);
        ctx.set_timer(Timer::LastRound, calm_interval());
    }

    /// Handles a success in the last round. A read that comes too early is left out of the history, and repeated.
    fn advance(
        &mut self,
        place: usize,
        answer: &mut Answer,
        meaning: &mut Meaning,
        ctx: &mut Context<'_, Hosted>,
    ) {
        let (system, round) = (System::current(), self.last_round.as_mut().expect("it has begun"));
        let (Answer::Ok(value), now) = (&*answer, ctx.elapsed()) else {
            unreachable!("it has succeeded")
        };
        round.since = now;
        Duty::Finish.owe(ctx.me(), now, "the last round has not ended".to_owned(), ctx);
        ctx.set_timer(Timer::LastRound, AT_ONCE);

        let history = &mut system.run().history;
        let Operation { request, .. } = &history.operations[place];
        if *request == Request::Dequeue && !value.is_null() {
            return;
        }
        if *meaning == Meaning::Found && self.cluster.client().workload.is_read_back() {
            let missed = history.missed_by(place, value, self.cluster.client());
            if !missed.is_empty()
                && now < *round.lags_since.get_or_insert(now) + system.timescale() * LONGEST_LAG
            {
                *answer = Answer::Fail(format!(
                    "it lacks {} acknowledged writes, so Synod asks again",
                    missed.len()
                ));
                *meaning = Meaning::Nothing;
                return ctx.set_timer(Timer::LastRound, system.timescale() * 2);
            }
            history.read_back(missed, place);
            *meaning = Meaning::ReadBack;
        }
        round.tasks.pop_front();
    }
}
