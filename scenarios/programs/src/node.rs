//! A program as a [`Protocol`]: each input is a line to it, and each of its lines an effect.

use std::collections::{BTreeSet, VecDeque};
use std::fmt::{self, Debug};
use std::marker::PhantomData;

use serde_json::{Value, json};
use sim_core::checker::{Monitor, Violation};
use sim_core::id::{ClientId, Cluster, Incarnation, NodeId, OpId};
use sim_core::map::SortedMap;
use sim_core::problem::Promise;
use sim_core::protocol::{
    Assumptions, ConfigError, Context, Contract, DiskMark, Premises, Protocol, Stored,
};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange, Time};

use crate::config::{Clock, Config, Kind, Topology};
use crate::disk::{Disk, Record};
use crate::hosted::{Hosted, PROGRESS, Told};
use crate::line::{Dest, Letter, Line, clipped, written};
use crate::process::Process;
use crate::run::{RUN, Sent};
use crate::services;
use crate::workload::{Reads, Workload, counts_twice, is_definite};

/// The invariant that stands for all that a program claims.
const CLAIMS: &str = "claims";

/// How often the lines of a program in real time are collected.
const POLL: Duration = Duration::from_millis(2);

/// How often a node is asked what it holds.
const READ: Duration = Duration::from_millis(250);

/// The delay to a service, and from it.
const SERVICE: DurationRange = DurationRange::from_millis(1, 3);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Timer {
    Wake,
    Poll,
    Read,
    Service,
}

/// A message on its way between a node and a service.
struct Errand {
    service: &'static str,
    body: Value,
    is_answer: bool,
}

/// What a program did wrong, after "the program of n0".
type Done = Result<(), String>;

pub(crate) struct Node<W> {
    process: Option<Process>,
    disk: Option<Disk>,
    /// Syncs that are under way, with their `msg_id`.
    syncs: VecDeque<(DiskMark, Value)>,
    errands: SortedMap<(Time, u64), Errand>,
    /// What it showed at the last read, and whether another one is open.
    held: BTreeSet<i64>,
    is_reading: bool,
    has_begun: bool,
    /// The number of the last errand or read.
    count: u64,
    /// A claim that does not hold.
    broken: Option<String>,
    workload: PhantomData<fn() -> W>,
}

impl<W> Debug for Node<W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a program")
    }
}

impl<W> Drop for Node<W> {
    fn drop(&mut self) {
        self.process.take().into_iter().for_each(Process::finish);
    }
}

fn kind(config: &Config) -> Kind {
    config.problem.unwrap_or(Kind::Kv)
}

fn neighbours(topology: Topology, cluster: Cluster) -> Value {
    let side = (cluster.n - 1).isqrt() + 1;
    let is_near = |NodeId(one), NodeId(other)| match topology {
        Topology::Total => true,
        Topology::Line => u32::abs_diff(one, other) == 1,
        Topology::Grid => {
            (one / side).abs_diff(other / side) + (one % side).abs_diff(other % side) == 1
        }
    };
    let of = |node| {
        cluster
            .others(node)
            .filter(|it| is_near(node, *it))
            .map(|it| it.to_string())
            .collect::<Value>()
    };
    cluster.nodes().map(|node| (node.to_string(), of(node))).collect()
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
        if let Err(what) = work(self, ctx) {
            let last =
                self.process.take().map(|mut it| it.last_words()).filter(|it| !it.is_empty());
            let last = last.map(|last| format!("; its last lines: {last}")).unwrap_or_default();
            panic!("the program of {} {what}{last}", ctx.me());
        }
    }

    fn process(&mut self) -> Result<&mut Process, String> {
        self.process.as_mut().ok_or_else(|| "has ended".to_owned())
    }

    fn start(&mut self, stored: &[Stored<Record>], ctx: &mut Context<'_, Self>) -> Done {
        let Config { disk, time, topology, .. } = *ctx.config();
        self.process = Some(Process::start(ctx.config())?);
        let nodes: Vec<String> = ctx.cluster().nodes().map(|node| node.to_string()).collect();
        // JavaScript holds 53 bits.
        let seed = ctx.random().next_u64() >> 12;
        let mut init = json!({ "type": "init", "msg_id": 1, "node_id": ctx.me().to_string(), "node_ids": nodes, "seed": seed });
        if disk {
            let (disk, values) = Disk::restore(stored)?;
            (init["folder"], init["disk"]) = (json!(disk.folder.to_string_lossy()), values.into());
            self.disk = Some(disk);
        }
        self.exchange("synod", &init.to_string(), ctx)?;
        while time == Clock::Real && !self.has_begun && self.errands.is_empty() {
            let line = self.process()?.line()?;
            self.hear(&line, ctx)?;
        }
        if kind(ctx.config()) == Kind::Broadcast {
            let body = json!({ "type": "topology", "msg_id": 2, "topology": neighbours(topology, ctx.cluster()) });
            self.exchange("synod", &body.to_string(), ctx)?;
        }
        if time == Clock::Real {
            ctx.repeat_timer(Timer::Poll, POLL);
        }
        if W::READS != Reads::Never {
            ctx.repeat_timer(Timer::Read, READ);
        }
        Ok(())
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
        (self.is_reading, self.count) = (true, self.count + 1);
        self.exchange("observer", &format!("{{\"type\":\"read\",\"msg_id\":{}}}", self.count), ctx)
    }

    /// Gives it a line, and does what it wants until it is done.
    fn exchange(&mut self, src: &str, body: &str, ctx: &mut Context<'_, Self>) -> Done {
        self.process()?.tell(&written(src, ctx.me(), [ctx.elapsed(), ctx.wall_clock()], body));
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
        match dest {
            Dest::Synod => {
                return self
                    .serve(&body, ctx)
                    .map(|()| body["type"] == "done")
                    .map_err(|it| wrong(&it));
            }
            Dest::Observer if body["type"] == "error" => {}
            Dest::Observer => {
                let new = W::shown(&body, &mut self.held)
                    .ok_or_else(|| wrong("gave no valid answer to `read`"))?;
                new.into_iter().for_each(|it| ctx.indicate(Told(Some(it))));
                self.is_reading = false;
            }
            Dest::Client(client) => self.answer(client, body, ctx).map_err(|it| wrong(&it))?,
            Dest::Node(to) if ctx.cluster().contains(to) => {
                let src = src.unwrap_or_else(|| ctx.me().to_string());
                ctx.send(to, Letter { src: src.into(), body: body.to_string().into() });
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
            "done" => match body["wake"].as_f64() {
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
            "init_ok" => {
                self.has_begun = true;
                self.process()?.starts_over |= body["starts_over"] == true;
            }
            "topology_ok" => {}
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
            "error" => return Err("refused to begin".to_owned()),
            _ => return Err("told Synod something unknown".to_owned()),
        }
        Ok(())
    }

    fn claim(&mut self, body: &Value, config: &Config) -> Done {
        let name = body["name"].as_str().ok_or("made a claim without a `name`")?.to_owned();
        match (body["holds"].as_bool(), body["value"].as_f64()) {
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

    fn answer(&mut self, client: ClientId, body: Value, ctx: &mut Context<'_, Self>) -> Done {
        let sequence =
            body["in_reply_to"].as_u64().and_then(|id| u32::try_from(id.checked_sub(1)?).ok());
        let op = OpId { client, sequence: sequence.ok_or("answered without `in_reply_to`")? };
        RUN.with_borrow_mut(|run| {
            let sent = run.sent.get_mut(&op).ok_or("answered what nobody asked")?;
            match W::understand(op, &sent.body, &body, &mut self.held) {
                Some(answer) => ctx.answer(op, Told(Some(answer))),
                None if body["type"] == "error" => {
                    ctx.log(format!("{op} gets {}", clipped(&body.to_string())));
                }
                None => return Err(format!("gave no valid answer to {}", sent.body)),
            }
            sent.answer = Some(body);
            Ok(())
        })
    }

    fn dispatch(&mut self, errand: Errand, ctx: &mut Context<'_, Self>) {
        self.count += 1;
        self.errands.insert((ctx.elapsed() + ctx.random().between(SERVICE), self.count), errand);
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
            return self.input(service, &body.to_string(), ctx);
        }
        let answer =
            RUN.with_borrow_mut(|run| run.services.answer(service, ctx.me(), &body, ctx.random()));
        ctx.log(format!(
            "{service} answers {} to {}",
            clipped(&answer.to_string()),
            clipped(&body.to_string())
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
            Kind::Kv | Kind::GCounter | Kind::PnCounter => promise.push(PROGRESS),
            Kind::TxnListAppend | Kind::TxnRwRegister => {
                promise.extend([config.isolation.property(), PROGRESS]);
            }
            _ => {}
        }
        let safety = Assumptions::CRASH_RECOVERY;
        Contract {
            promise: Promise(promise),
            safety,
            liveness: Assumptions { faulty: cluster.minority(), ..safety },
        }
    }

    fn premises(config: &Config) -> Premises {
        Premises { no_restarts: !config.disk, ..Premises::default() }
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.errors(cluster)
    }

    fn boot(stored: &[Stored<Record>], ctx: &mut Context<'_, Self>) -> Self {
        let mut node = Self {
            process: None,
            disk: None,
            syncs: VecDeque::new(),
            errands: SortedMap::new(),
            held: BTreeSet::new(),
            is_reading: false,
            has_begun: false,
            count: 0,
            broken: None,
            workload: PhantomData,
        };
        node.handle(ctx, |node, ctx| node.start(stored, ctx));
        node
    }

    fn on_request(&mut self, op: OpId, request: W::Request, ctx: &mut Context<'_, Self>) {
        self.handle(ctx, |node, ctx| {
            let mut body = W::ask(kind(ctx.config()), op, &request);
            body["msg_id"] = json!(u64::from(op.sequence) + 1);
            // A write is sent again only after an error which says that it had no effect.
            let before = RUN.with_borrow(|run| run.sent.get(&op).map(|sent| sent.answer.clone()));
            if let Some(answer) = before.filter(|_| counts_twice(&body)) {
                let told =
                    answer.as_ref().and_then(|it| W::understand(op, &body, it, &mut node.held));
                if told.is_some() || !answer.as_ref().is_some_and(is_definite) {
                    ctx.answer(op, Told(told));
                    return Ok(());
                }
            }
            let text = body.to_string();
            RUN.with_borrow_mut(|run| run.sent.insert(op, Sent { body, answer: None }));
            node.input(&format!("c{}", op.client.0), &text, ctx)
        });
    }

    fn on_message(&mut self, _: NodeId, letter: Letter, ctx: &mut Context<'_, Self>) {
        self.handle(ctx, |node, ctx| node.input(&letter.src, &letter.body, ctx));
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        self.handle(ctx, |node, ctx| match timer {
            Timer::Wake => node.input("synod", "{\"type\":\"wake\"}", ctx),
            Timer::Read => node.read(ctx),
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

impl<W> Monitor<Node<W>> for Claims {
    const INVARIANTS: &'static [&'static str] = &[CLAIMS];

    fn observe(&mut self, node: NodeId, _: Incarnation, state: &Node<W>) -> Option<Violation> {
        let witness = format!("`{}` does not hold at {node}", clipped(state.broken.as_ref()?));
        Some(Violation { property: CLAIMS, witness })
    }
}
