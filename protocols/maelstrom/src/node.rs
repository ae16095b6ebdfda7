//! A program as a [`Protocol`]: each input is a line to it, and each of its lines an effect.

mod callers;

use std::collections::{BTreeSet, VecDeque};
use std::fmt::{self, Debug};

use serde_json::{Value, json};
use sim_core::checker::{Monitor, Violation};
use sim_core::id::{ClientId, Cluster, Incarnation, NodeId, OpId};
use sim_core::map::SortedMap;
use sim_core::problem::Promise;
use sim_core::protocol::{
    Assumptions, ConfigError, Context, Contract, Description, DiskMark, Premises, Protocol, Stored,
};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange, Time};

use self::callers::{Lane, NEVER, TURN};
use crate::config::{Clock, Config, Kind};
use crate::disk::{Disk, Record};
use crate::hosted::Hosted;
use crate::line::{Dest, Letter, Line, clipped, clocks, written};
use crate::process::Process;
use crate::run::{Purpose, RUN, Sent};
use crate::service::{AVAILABILITY, PROGRESS};
use crate::told::Told;
use crate::workload::{Reads, Workload, counts_twice, is_definite};
use crate::{exact, numbers, services};

/// The advice after a failure that Synod's own lines may have caused.
pub(crate) const WIRE: &str = "a node that was written for Maelstrom needs wire = \"maelstrom\"";

/// How long a program may take to answer `init` and `topology`, as in Maelstrom.
const SETUP: Duration = Duration::from_secs(10);

/// The invariant that stands for all that a program claims.
const CLAIMS: &str = "claims";

/// How often the lines of a program in real time are collected.
const POLL: Duration = Duration::from_millis(2);

/// How often a node is asked what it holds.
const READ: Duration = Duration::from_millis(250);

/// The same once clients ask no more, for the stable latency of the last messages.
const IDLE_READ: Duration = Duration::from_millis(50);

/// The delay to a service, and from it.
const SERVICE: DurationRange = DurationRange::from_millis(1, 3);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Timer {
    Wake,
    Poll,
    Read,
    Service,
    Setup,
    Turn,
}

/// What a program has to answer before it gets requests.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Init,
    /// It has answered `init`.
    Begun,
    Topology,
    /// It has answered all.
    Answered,
    Ready,
}

/// A message on its way between a node and a service.
struct Errand {
    service: &'static str,
    body: Value,
    is_answer: bool,
}

/// Time passes for a node that asks a service again and again.
const NEAREST: Duration = Duration::from_micros(50);

/// What a program did wrong, after "the program of n0".
type Done = Result<(), String>;

pub(crate) struct Node<W: Workload> {
    me: NodeId,
    process: Option<Process>,
    stage: Stage,
    /// The seed for the shim, until the first line on Maelstrom's wire has taken it.
    seed: Option<u64>,
    disk: Option<Disk>,
    /// Syncs that are under way, with their `msg_id`.
    syncs: VecDeque<(DiskMark, Value)>,
    errands: SortedMap<(Time, u64), Errand>,
    /// On Synod's wire: the requests that came before the nodes were ready.
    early: Vec<(OpId, W::Request)>,
    /// On Maelstrom's wire: the requests of each client, when they are looked at next, and who reads beside them.
    lanes: SortedMap<ClientId, Lane<W::Request>>,
    next_turn: Time,
    observer: Option<usize>,
    /// What it showed at the last read, and whether another one is open.
    held: BTreeSet<i64>,
    is_reading: bool,
    /// The number of the last errand or read.
    count: u64,
    /// A claim that does not hold.
    broken: Option<String>,
}

impl<W: Workload> Debug for Node<W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a program")
    }
}

impl<W: Workload> Drop for Node<W> {
    fn drop(&mut self) {
        if self.stage != Stage::Ready {
            RUN.with_borrow_mut(|run| run.starting = run.starting.saturating_sub(1));
        }
        self.release().into_iter().for_each(Process::finish);
    }
}

fn kind(config: &Config) -> Kind {
    config.problem.unwrap_or(Kind::Kv)
}

/// Whether an answer says that a write will never take effect. On Synod's wire, some are sent twice.
fn is_refusal(asked: &Value, answer: &Value, config: &Config) -> bool {
    answer["type"] == "error"
        && is_definite(answer)
        && (config.is_maelstrom() || counts_twice(asked))
}

impl<W: Workload> Node<W> {
    /// Handles an input. What the program does wrong ends the run with the verdict `panicked`.
    fn handle(
        &mut self,
        ctx: &mut Context<'_, Self>,
        work: impl FnOnce(&mut Self, &mut Context<'_, Self>) -> Done,
    ) {
        // A program has to wait for `sync_ok` by itself.
        ctx.wait_for(DiskMark::NONE);
        if let Err(what) = work(self, ctx).and_then(|()| self.go_on(ctx)) {
            let last = self.process.as_mut().map(Process::last_words).filter(|it| !it.is_empty());
            let last = last.map(|last| format!("; its last lines: {last}")).unwrap_or_default();
            drop(self.release());
            let may_help = ["has ended", "refused to", "has not answered `"];
            let helps =
                may_help.iter().any(|it| what.starts_with(it)) && ctx.config().wire.is_none();
            let advice = if helps { format!(" ({WIRE})") } else { String::new() };
            panic!("the program of {} {what}{last}{advice}", ctx.me());
        }
    }

    /// Gives up the process, and keeps its log.
    fn release(&mut self) -> Option<Process> {
        let mut process = self.process.take()?;
        let log = std::mem::take(&mut process.log);
        RUN.with_borrow_mut(|run| *run.logs.entry(self.me).or_default() += &log);
        Some(process)
    }

    fn process(&mut self) -> Result<&mut Process, String> {
        self.process.as_mut().ok_or_else(|| "has ended".to_owned())
    }

    fn start(&mut self, stored: &[Stored<Record>], ctx: &mut Context<'_, Self>) -> Done {
        let Config { disk, time, .. } = *ctx.config();
        self.process = Some(Process::start(ctx.config())?);
        let nodes: Vec<String> = ctx.cluster().nodes().map(|node| node.to_string()).collect();
        // JavaScript holds 53 bits.
        let seed = ctx.random().next_u64() >> 12;
        let mut init = json!({ "type": "init", "msg_id": 1, "node_id": ctx.me().to_string(), "node_ids": nodes });
        if ctx.config().is_maelstrom() {
            self.seed = Some(seed);
        } else {
            init["seed"] = json!(seed);
        }
        if disk {
            let (disk, values) = Disk::restore(stored)?;
            (init["folder"], init["disk"]) = (json!(disk.folder.to_string_lossy()), values.into());
            self.disk = Some(disk);
        }
        self.ask_to_set_up(init, ctx)?;
        while time == Clock::Real && self.stage == Stage::Init && self.errands.is_empty() {
            let line = self.process()?.line()?;
            self.hear(&line, ctx)?;
        }
        self.go_on(ctx)?;
        if self.stage != Stage::Ready {
            ctx.set_timer(Timer::Setup, SETUP);
        }
        if time == Clock::Real {
            ctx.repeat_timer(Timer::Poll, POLL);
        }
        if W::READS != Reads::Never {
            ctx.repeat_timer(
                Timer::Read,
                if W::READS == Reads::WhenIdle { IDLE_READ } else { READ },
            );
        }
        Ok(())
    }

    fn ask_to_set_up(&mut self, body: Value, ctx: &mut Context<'_, Self>) -> Done {
        if ctx.config().is_maelstrom() {
            return self.call(None, Purpose::Setup, body, ctx).map(drop);
        }
        self.exchange("synod", &exact::text(&body), ctx)
    }

    /// Takes the answer to `init` or `topology`.
    fn set_up(&mut self, body: &Value) -> Done {
        match (body["type"].as_str(), self.stage) {
            (Some("init_ok"), Stage::Init) => self.stage = Stage::Begun,
            (Some("topology_ok"), Stage::Topology) => self.stage = Stage::Answered,
            (Some("init_ok" | "topology_ok"), _) => {}
            _ => return Err("refused to begin".to_owned()),
        }
        Ok(())
    }

    /// Does what has waited for the input that was just handled: the next step of the set-up, and requests.
    fn go_on(&mut self, ctx: &mut Context<'_, Self>) -> Done {
        if self.stage == Stage::Begun && kind(ctx.config()) == Kind::Broadcast {
            self.stage = Stage::Topology;
            let topology = ctx.config().topology.neighbours(ctx.cluster());
            self.ask_to_set_up(
                json!({ "type": "topology", "msg_id": 2, "topology": topology }),
                ctx,
            )?;
        }
        if matches!(self.stage, Stage::Begun | Stage::Answered) {
            self.stage = Stage::Ready;
            RUN.with_borrow_mut(|run| {
                run.starting -= 1;
                if !run.is_open {
                    run.opened = ctx.elapsed();
                }
            });
        }
        if !self.early.is_empty() && self.is_open() {
            for (op, request) in std::mem::take(&mut self.early) {
                self.request(op, &request, ctx)?;
            }
        }
        if !self.early.is_empty() && self.next_turn == NEVER {
            self.next_turn = ctx.elapsed() + TURN;
            ctx.set_timer(Timer::Turn, TURN);
        }
        if self.lanes.is_empty() { Ok(()) } else { self.take_turns(ctx) }
    }

    /// Whether it may get requests: the first one of a run waits until all nodes are ready.
    fn is_open(&self) -> bool {
        self.stage == Stage::Ready
            && RUN.with_borrow_mut(|run| {
                run.is_open |= run.starting == 0;
                run.is_open
            })
    }

    /// Gives it a request on Synod's wire.
    fn request(&mut self, op: OpId, request: &W::Request, ctx: &mut Context<'_, Self>) -> Done {
        let mut body = W::ask(kind(ctx.config()), op, request);
        body["msg_id"] = json!(u64::from(op.sequence) + 1);
        // A write is sent again only after an error which says that it had no effect.
        let before = RUN.with_borrow(|run| run.sent.get(&op).map(|sent| sent.answer.clone()));
        if let Some(answer) = before.filter(|_| counts_twice(&body)) {
            let told = answer.as_ref().and_then(|it| W::understand(op, &body, it, &mut self.held));
            if told.is_some() || !answer.as_ref().is_some_and(is_definite) {
                ctx.answer(op, told.map_or(Told::GivenUp, Told::It));
                return Ok(());
            }
        }
        let text = body.to_string();
        RUN.with_borrow_mut(|run| run.sent.insert(op, Sent::of(body)));
        self.input(&format!("c{}", op.client.0), &text, ctx)
    }

    /// Gives it a line, and sees what it holds then.
    fn input(&mut self, src: &str, body: &str, ctx: &mut Context<'_, Self>) -> Done {
        // The end of a read that asked others starts no new one.
        let reads = W::READS == Reads::AfterEachLine
            && !self.is_reading
            && ctx.config().time == Clock::Virtual;
        self.exchange(src, body, ctx)?;
        // A node that holds all that was sent can learn nothing, so the periodic read is enough.
        let lacks = RUN.with_borrow(|run| self.held.len() < run.sent.len());
        if reads && lacks { self.read(ctx) } else { Ok(()) }
    }

    fn read(&mut self, ctx: &mut Context<'_, Self>) -> Done {
        if self.stage != Stage::Ready {
            return Ok(());
        }
        if W::READS == Reads::WhenIdle {
            let is_idle = RUN.with_borrow(|run| ctx.elapsed().since(run.last_request) >= READ);
            if is_idle && !self.is_reading && self.held.len() < numbers::count() {
                self.is_reading = true;
                let read = json!({ "type": "read" });
                self.observer = Some(self.call(self.observer, Purpose::Observation, read, ctx)?);
            }
            return Ok(());
        }
        (self.is_reading, self.count) = (true, self.count + 1);
        RUN.with_borrow_mut(|run| run.observed[0] = true);
        self.exchange("observer", &format!("{{\"type\":\"read\",\"msg_id\":{}}}", self.count), ctx)
    }

    /// Takes the answer to a read that no client of the scenario has made.
    fn observe(&mut self, body: &Value, ctx: &mut Context<'_, Self>) -> Done {
        RUN.with_borrow_mut(|run| run.observed[1] = true);
        let is_error = body["type"] == "error";
        let shown = match is_error {
            // A node that refuses to show what it has acknowledged does not hold it.
            true if W::READS == Reads::AfterEachLine => {
                W::shown(&json!({ "messages": [] }), &mut self.held)
            }
            true => return Ok(()),
            false => W::shown(body, &mut self.held),
        };
        self.is_reading &= is_error;
        let is_doubtful = shown.is_none() || ctx.config().is_maelstrom();
        if let Some(witness) = is_doubtful.then(|| Self::invalid(body, ctx)).flatten() {
            ctx.indicate(Told::Invalid(witness));
            return Ok(());
        }
        for it in shown.ok_or("gave no valid answer to `read`")? {
            ctx.indicate(Told::It(it));
        }
        Ok(())
    }

    /// Says so if an answer shows a value that nobody wrote, or whose write was refused.
    fn invalid(answer: &Value, ctx: &Context<'_, Self>) -> Option<String> {
        let (value, why) = RUN.with_borrow_mut(|run| {
            W::values(answer).into_iter().find_map(|value| {
                let op = value.as_i64().and_then(numbers::operation);
                let Some(sent) = op.and_then(|op| run.sent.get_mut(&op)) else {
                    return Some((value, "which no client wrote".to_owned()));
                };
                sent.is_seen = true;
                let error =
                    sent.answer.as_ref().filter(|it| is_refusal(&sent.body, it, ctx.config()))?;
                Some((value, format!("whose write was refused with error {}", error["code"])))
            })
        })?;
        Some(format!("{} showed {}, {why}", ctx.me(), clipped(&exact::text(value))))
    }

    /// Gives it a line, and does what it wants until it is done.
    fn exchange(&mut self, src: &str, body: &str, ctx: &mut Context<'_, Self>) -> Done {
        let (is_maelstrom, is_virtual) =
            (ctx.config().is_maelstrom(), ctx.config().time == Clock::Virtual);
        let mut fields = String::new();
        if is_virtual || !is_maelstrom {
            fields = clocks([ctx.elapsed(), ctx.wall_clock()]);
            fields.extend(self.seed.take().map(|seed| format!("\"seed\":{seed},")));
        }
        if is_maelstrom {
            let id = RUN.with_borrow_mut(|run| {
                run.lines += 1;
                run.lines
            });
            fields += &format!("\"id\":{id},");
        }
        self.process()?.tell(&written(&fields, src, ctx.me(), body));
        while ctx.config().time == Clock::Virtual {
            let line = self.process()?.line()?;
            if self.hear(&line, ctx)? {
                break;
            }
        }
        self.log(ctx)
    }

    fn log(&mut self, ctx: &mut Context<'_, Self>) -> Done {
        for line in self.process()?.take_logged() {
            RUN.with_borrow_mut(|run| run.spend(line.len()))?;
            ctx.log(line);
        }
        Ok(())
    }

    /// Does what one line says. Returns whether it is `done`.
    fn hear(&mut self, text: &str, ctx: &mut Context<'_, Self>) -> Result<bool, String> {
        RUN.with_borrow_mut(|run| run.spend(text.len()))?;
        let Line { src, dest, body } = Line::read(text)?;
        let wrong = |what: &str| format!("{what}: {}", clipped(text));
        let is_maelstrom = ctx.config().is_maelstrom();
        match dest {
            Dest::Synod => {
                return self
                    .serve(&body, ctx)
                    .map(|()| body["type"] == "done")
                    .map_err(|it| wrong(&it));
            }
            _ if is_maelstrom && src.is_none() => return Err(wrong("wrote a line without `src`")),
            Dest::Observer if !is_maelstrom => self.observe(&body, ctx).map_err(|it| wrong(&it))?,
            Dest::Client(client) if is_maelstrom => {
                self.answer_caller(client.0, body, ctx).map_err(|it| wrong(&it))?;
            }
            Dest::Client(client) => {
                let sequence = body["in_reply_to"].as_u64().and_then(|id| id.checked_sub(1));
                let sequence = sequence.and_then(|it| u32::try_from(it).ok());
                let sequence = sequence.ok_or_else(|| wrong("answered without `in_reply_to`"))?;
                self.answer(OpId { client, sequence }, body, ctx).map_err(|it| wrong(&it))?;
            }
            Dest::Node(to) if ctx.cluster().contains(to) => {
                let src = src.unwrap_or_else(|| ctx.me().to_string());
                let body = exact::body(text);
                RUN.with_borrow_mut(|run| run.messages += 1);
                ctx.send(to, Letter { src: src.into(), body: body.into() });
            }
            other => {
                let service =
                    services::NAMES.into_iter().find(|it| other == Dest::Other((*it).to_owned()));
                let service = service.ok_or_else(|| wrong("wrote to an unknown receiver"))?;
                self.dispatch(Errand { service, body, is_answer: false }, ctx);
            }
        }
        Ok(false)
    }

    /// Does what the program asks of Synod.
    fn serve(&mut self, body: &Value, ctx: &mut Context<'_, Self>) -> Done {
        let disk = self.disk.as_mut().ok_or("uses a disk, which needs disk = true in [protocol]");
        match body["type"].as_str().unwrap_or_default() {
            "done" => match exact::float(&body["wake"]) {
                Some(at) => {
                    let after =
                        ((at * 1e9).round() as u64).saturating_sub(ctx.elapsed().as_nanos());
                    ctx.set_timer(
                        Timer::Wake,
                        Duration::from_nanos(after.max(1)).min(Duration::LONGEST),
                    );
                }
                None => ctx.cancel_timer(Timer::Wake),
            },
            "hello" => self.process()?.starts_over = body["starts_over"] == true,
            "init_ok" | "topology_ok" | "error" => {
                self.process()?.starts_over |= body["starts_over"] == true;
                self.set_up(body)?;
            }
            "write" => disk?.write(body),
            "sync" => {
                let (records, bytes) = disk?.sync()?;
                RUN.with_borrow_mut(|run| run.spend(bytes))?;
                for record in records {
                    ctx.persist(record);
                }
                ctx.wait_for(DiskMark::NONE);
                self.syncs.push_back((ctx.written(), body["msg_id"].clone()));
            }
            "leader" => {
                let term = body["term"].as_u64().ok_or("leads without a `term`")?;
                ctx.announce(ProtocolEvent::Leader { term });
            }
            "claim" => self.claim(body, ctx.config())?,
            _ => return Err("told Synod something unknown".to_owned()),
        }
        Ok(())
    }

    fn claim(&mut self, body: &Value, config: &Config) -> Done {
        let name = body["name"].as_str().ok_or("made a claim without a `name`")?.to_owned();
        match (body["holds"].as_bool(), exact::float(&body["value"])) {
            (_, Some(value)) if config.metrics.contains(&name) => RUN.with_borrow_mut(|run| {
                run.metrics.entry(name).and_modify(|it| *it = it.max(value)).or_insert(value);
            }),
            (Some(holds), _) if config.marks.contains(&name) => {
                RUN.with_borrow_mut(|run| *run.marks.entry(name).or_default() += u64::from(holds));
            }
            (Some(holds), _) => self.broken = self.broken.take().or((!holds).then_some(name)),
            _ => {
                return Err(
                    "made a claim without `holds`, or with a `value` that `metrics` does not name"
                        .to_owned(),
                );
            }
        }
        Ok(())
    }

    fn answer(&mut self, op: OpId, body: Value, ctx: &mut Context<'_, Self>) -> Done {
        let is_error = body["type"] == "error";
        let mut invalid = (!is_error).then(|| Self::invalid(&body, ctx)).flatten();
        let told = RUN.with_borrow_mut(|run| {
            let sent = run.sent.get_mut(&op).ok_or("answered what nobody asked")?;
            if sent.is_seen && is_refusal(&sent.body, &body, ctx.config()) {
                let (me, code) = (ctx.me(), &body["code"]);
                invalid = Some(format!(
                    "{me} refused {op} with error {code}, but its value had been read"
                ));
            }
            let told = W::understand(op, &sent.body, &body, &mut self.held);
            if told.is_none() && is_error {
                ctx.log(format!("{op} gets {}", clipped(&exact::text(&body))));
            } else if told.is_none() && invalid.is_none() {
                return Err(format!("gave no valid answer to {}", sent.body));
            }
            sent.answer = (is_error || counts_twice(&sent.body)).then_some(body);
            Ok(told)
        })?;
        match (invalid, told) {
            (Some(witness), _) => ctx.answer(op, Told::Invalid(witness)),
            (None, Some(told)) => ctx.answer(op, Told::It(told)),
            _ if ctx.config().is_maelstrom() => ctx.answer(op, Told::GivenUp),
            _ if ctx.config().availability.is_some() => ctx.indicate(Told::Error(op)),
            _ => {}
        }
        Ok(())
    }

    fn dispatch(&mut self, errand: Errand, ctx: &mut Context<'_, Self>) {
        self.count += 1;
        let delay = RUN.with_borrow_mut(|run| {
            run.messages += 1;
            match &run.latency {
                Some(latency) => latency.sample(ctx.random().next_u64()).max(NEAREST),
                None => ctx.random().between(SERVICE),
            }
        });
        self.errands.insert((ctx.elapsed() + delay, self.count), errand);
        self.await_errand(ctx);
    }

    fn await_errand(&self, ctx: &mut Context<'_, Self>) {
        if let Some((due, _)) = self.errands.keys().next() {
            ctx.set_timer(
                Timer::Service,
                Duration::from_nanos(due.as_nanos().saturating_sub(ctx.elapsed().as_nanos())),
            );
        }
    }

    fn finish_errand(&mut self, ctx: &mut Context<'_, Self>) -> Done {
        let Some((_, Errand { service, body, is_answer })) = self.errands.pop_first() else {
            return Ok(());
        };
        self.await_errand(ctx);
        if is_answer {
            return self.input(service, &exact::text(&body), ctx);
        }
        let answer =
            RUN.with_borrow_mut(|run| run.services.answer(service, ctx.me(), &body, ctx.random()));
        ctx.log(format!(
            "{service} answers {} to {}",
            clipped(&exact::text(&answer)),
            clipped(&exact::text(&body))
        ));
        self.dispatch(Errand { service, body: answer, is_answer: true }, ctx);
        Ok(())
    }
}

impl<W: Workload> Protocol for Node<W> {
    const NAME: &'static str = "program";
    const SUMMARY: &'static str = "a program in any language that reads and writes lines of JSON";
    type Problem = Hosted<W>;
    type Config = Config;
    type Message = Letter;
    type Timer = Timer;
    type Record = Record;
    type Monitor = Claims;

    fn contract(config: &Config, cluster: Cluster) -> Contract {
        let mut promise = W::promise(kind(config));
        match kind(config) {
            Kind::Kv | Kind::GCounter | Kind::PnCounter | Kind::Kafka => promise.push(PROGRESS),
            Kind::TxnListAppend | Kind::TxnRwRegister => {
                promise.extend([config.isolation.property(), PROGRESS]);
            }
            _ if config.is_maelstrom() => promise.push(PROGRESS),
            _ => {}
        }
        promise.extend(config.availability.as_ref().map(|_| AVAILABILITY));
        let safety = Assumptions::CRASH_RECOVERY;
        Contract {
            promise: Promise(promise),
            safety,
            liveness: Assumptions { faulty: cluster.minority(), ..safety },
        }
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.errors(cluster)
    }

    fn describe(config: &Config, _: Cluster) -> Description<Self> {
        let mut description = Description::default();
        description.premises = Premises { no_restarts: !config.disk, ..Premises::default() };
        description
    }

    fn boot(stored: &[Stored<Record>], ctx: &mut Context<'_, Self>) -> Self {
        RUN.with_borrow_mut(|run| run.starting += 1);
        let mut node = Self {
            me: ctx.me(),
            process: None,
            stage: Stage::Init,
            seed: None,
            disk: None,
            syncs: VecDeque::new(),
            errands: SortedMap::new(),
            early: Vec::new(),
            lanes: SortedMap::new(),
            next_turn: NEVER,
            observer: None,
            held: BTreeSet::new(),
            is_reading: false,
            count: 0,
            broken: None,
        };
        node.handle(ctx, |node, ctx| node.start(stored, ctx));
        node
    }

    fn on_request(&mut self, op: OpId, request: W::Request, ctx: &mut Context<'_, Self>) {
        self.handle(ctx, |node, ctx| {
            if ctx.config().is_maelstrom() {
                node.queue(op, request, ctx);
            } else if node.early.iter().all(|it| it.0 != op) {
                node.early.push((op, request));
            }
            Ok(())
        });
    }

    fn on_message(&mut self, _: NodeId, letter: Letter, ctx: &mut Context<'_, Self>) {
        self.handle(ctx, |node, ctx| node.input(&letter.src, &letter.body, ctx));
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        self.handle(ctx, |node, ctx| match timer {
            Timer::Wake => node.input("synod", "{\"type\":\"wake\"}", ctx),
            Timer::Read => node.read(ctx),
            Timer::Setup if node.stage == Stage::Ready => Ok(()),
            Timer::Setup => {
                let asked = if node.stage == Stage::Init { "init" } else { "topology" };
                Err(format!("has not answered `{asked}` with `{asked}_ok` within {SETUP}"))
            }
            Timer::Turn => {
                node.next_turn = NEVER;
                Ok(())
            }
            Timer::Service => node.finish_errand(ctx),
            Timer::Poll => {
                RUN.with_borrow_mut(|run| run.keep_pace(ctx.elapsed()));
                node.process()?
                    .lines_so_far()?
                    .iter()
                    .try_for_each(|line| node.hear(line, ctx).map(drop))?;
                node.log(ctx)
            }
        });
    }

    fn on_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_, Self>) {
        while let Some((_, id)) = self.syncs.pop_front_if(|(needed, _)| *needed <= mark) {
            let body = json!({ "type": "sync_ok", "in_reply_to": id });
            self.handle(ctx, |node, ctx| node.input("synod", &body.to_string(), ctx));
        }
    }

    fn monitor(_: &Config, _: Cluster) -> Claims {
        Claims
    }
}

pub(crate) struct Claims;

impl<W: Workload> Monitor<Node<W>> for Claims {
    const INVARIANTS: &'static [&'static str] = &[CLAIMS];

    fn observe(&mut self, node: NodeId, _: Incarnation, state: &Node<W>) -> Option<Violation> {
        let witness = format!("`{}` does not hold at {node}", clipped(state.broken.as_ref()?));
        Some(Violation { property: CLAIMS, witness })
    }
}
