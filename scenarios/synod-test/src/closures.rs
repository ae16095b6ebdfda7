//! Tests whose nodes, clients and invariants are closures.

use std::fmt::Debug;
use std::hash::Hash;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use machines::invariant::{Invariant, Mode};
use machines::read_back::{self, Reader};
use machines::{Hosted, Node, Op, Program, System, TaskResult, linearizable, logs};
use sim_core::machine::Act;

use crate::test::Test;

impl Default for Test {
    fn default() -> Self {
        Self::new()
    }
}

impl Test {
    /// A test of async code, so far without nodes.
    pub fn new() -> Self {
        let mut test = Self::protocol::<Hosted>();
        test.system = Some(System::default());
        test
    }

    fn system(&mut self) -> &mut System {
        self.system
            .as_mut()
            .expect("closures need `Test::new()`; a `Protocol` has its problem and its monitor")
    }

    /// Adds nodes. All nodes are numbered from 0 in the order of these calls, and are the hosts `n0`, `n1` and so on.
    ///
    /// `main` gets that number, and starts again after each crash or kill. If it returns `Ok`, its tasks run on. An error
    /// restarts it if an injected error has reached it since it started, and otherwise fails the test.
    pub fn nodes(
        mut self,
        count: usize,
        main: impl AsyncFn(usize) -> TaskResult + Send + Sync + 'static,
    ) -> Self {
        let main = Arc::new(main);
        for main in std::iter::repeat_n(main, count) {
            self.system().nodes.push(Node::Closure(Arc::new(move |id| {
                let main = Arc::clone(&main);
                Box::pin(async move { main(id).await })
            })));
        }
        self
    }

    /// Adds one node that is also the host `name`.
    pub fn node(
        self,
        name: &str,
        main: impl AsyncFn(usize) -> TaskResult + Send + Sync + 'static,
    ) -> Self {
        self.name_next(name).nodes(1, main)
    }

    /// Adds nodes that execute a program, as a new process at each start. They are numbered with all other
    /// [nodes](Self::nodes), and `program` gets that number.
    ///
    /// The binary needs no change, and may be written in any language. Invariants see its output as records of type
    /// [`Line`](crate::Line). This needs ptrace, on Linux for x86-64; elsewhere the test fails.
    pub fn programs(mut self, count: usize, mut program: impl FnMut(usize) -> Program) -> Self {
        let nodes = &mut self.system().nodes;
        for _ in 0..count {
            nodes.push(Node::Program(program(nodes.len())));
        }
        self
    }

    /// Adds one such node that is also the host `name`.
    pub fn program(self, name: &str, program: Program) -> Self {
        self.name_next(name).programs(1, |_| program.clone())
    }

    fn name_next(mut self, name: &str) -> Self {
        let system = self.system();
        assert!(system.names.iter().all(|it| it.0 != name), "two nodes are called `{name}`");
        system.names.push((name.to_owned(), system.nodes.len()));
        self
    }

    /// Adds clients, which never crash. The search decides when each calls `operation`; a call waits for the one before.
    ///
    /// An error ends only that operation. In each run, each client has its own clone of the closure and its variables.
    pub fn clients(
        mut self,
        count: usize,
        operation: impl AsyncFnMut(Op) -> TaskResult + Clone + Send + 'static,
    ) -> Self {
        for operation in std::iter::repeat_n(operation, count).map(Mutex::new) {
            self.system().clients.push(Box::new(move || {
                let own = Rc::new(tokio::sync::Mutex::new(machines::lock(&operation).clone()));
                Box::new(move |op| {
                    let own = Rc::clone(&own);
                    Box::pin(async move {
                        let mut operation = own.lock().await;
                        logs::tell(|| Act::Begins(op.id()));
                        (*operation)(op).await
                    })
                })
            }));
        }
        self
    }

    /// After each [record](crate::record) of type `T`, `holds` must be true of all such records of the run, in their order.
    pub fn always<T: Clone + Debug + Send + 'static>(
        self,
        name: &'static str,
        holds: impl Fn(&[T]) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.check(Invariant::of(name, Mode::Always, holds))
    }

    /// Once the faults have ended, `holds` must not stay false. It has at least ten times the [timescale](Self::timescale).
    pub fn eventually<T: Clone + Debug + Send + 'static>(
        self,
        name: &'static str,
        holds: impl Fn(&[T]) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.check(Invariant::of(name, Mode::Eventually, holds))
    }

    /// `holds` must be true after some record of some run.
    pub fn sometimes<T: Clone + Debug + Send + 'static>(
        self,
        name: &'static str,
        holds: impl Fn(&[T]) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.check(Invariant::of(name, Mode::Sometimes, holds))
    }

    /// The [calls](crate::call) with operations of type `O` must be linearizable. `apply` is the sequential model: it
    /// changes the state, and returns the right result.
    ///
    /// The test also fails if no call of the whole search observes a write that has succeeded.
    pub fn linearizable<S, O, R>(
        self,
        initial: S,
        apply: impl Fn(&mut S, &O) -> R + Send + Sync + 'static,
    ) -> Self
    where
        S: Clone + Eq + Hash + Send + Sync + 'static,
        O: Clone + Debug + Send + 'static,
        R: Clone + Debug + PartialEq + Send + 'static,
    {
        self.linearizable_by_key(|_| (), initial, apply)
    }

    /// The same for a store whose keys are independent. `initial` and `apply` are the model of one key, and `key` gives that
    /// of an operation. Each key is checked alone, which is much quicker than a model of the whole store.
    pub fn linearizable_by_key<K, S, O, R>(
        self,
        key: impl Fn(&O) -> K + Send + Sync + 'static,
        initial: S,
        apply: impl Fn(&mut S, &O) -> R + Send + Sync + 'static,
    ) -> Self
    where
        K: Clone + Ord + Send + 'static,
        S: Clone + Eq + Hash + Send + Sync + 'static,
        O: Clone + Debug + Send + 'static,
        R: Clone + Debug + PartialEq + Send + 'static,
    {
        self.check(linearizable::invariant(key, initial, apply))
    }

    /// Each [record](crate::record) of type `W` is an acknowledged write, and each node must have it after the last fault.
    ///
    /// The first client calls `read` with the number of a node, and with the writes that it has not found there yet. `read`
    /// returns those that the node has; others in its result are ignored. It is called again while it fails or misses some,
    /// for at least ten times the [timescale](Self::timescale). So no later write may replace an earlier one.
    pub fn no_lost_writes<W: Clone + Debug + Ord + Send + Sync + 'static>(
        mut self,
        read: impl AsyncFn(usize, Vec<W>) -> TaskResult<Vec<W>> + Send + Sync + 'static,
    ) -> Self {
        let earlier = self.system().reader.replace(Reader::new(read));
        assert!(earlier.is_none(), "a test has one `no_lost_writes`; use an enum for its writes");
        self.check(read_back::invariant::<W>())
    }

    /// After the last fault, each client must succeed again, and each node must run and serve the clients that ask it.
    /// That finds a server which never comes back, and a client which waits for ever.
    ///
    /// Clients make operations in that calm phase until one returns `Ok`, for at least ten times the
    /// [timescale](Self::timescale). That is the default of a test with clients and a calm phase. With this method, a test
    /// that lacks either fails.
    pub const fn recovers(mut self) -> Self {
        self.recovers = Some(true);
        self
    }

    /// Accepts a service that does not [come back](Self::recovers). A client that never succeeds again is then a warning.
    pub const fn without_recovery(mut self) -> Self {
        self.recovers = Some(false);
        self
    }

    fn check(mut self, invariant: Invariant) -> Self {
        self.system().invariants.push(invariant);
        self
    }

    /// Says about how long the longest timeout of the code is, by default 1 s. Runs and faults last a few times as long.
    pub fn timescale(mut self, longest: Duration) -> Self {
        let allowed = Duration::from_millis(10)..=Duration::from_secs(3_600);
        assert!(
            allowed.contains(&longest),
            "the timescale is {longest:?}, but must be from 10 ms to an hour"
        );
        self.system().timescale = Some(machines::span(longest));
        self
    }

    /// Lets the nodes set themselves up for so long, before the first operation and the first drawn fault.
    ///
    /// A cluster that takes seconds to form would otherwise meet most faults before it has any data. Only the last runs of
    /// the search have faults in this time.
    pub fn start_up(mut self, time: Duration) -> Self {
        assert!(
            time <= Duration::from_secs(3_600),
            "the start-up is {time:?}, but must be at most an hour"
        );
        self.system().start_up = Some(machines::span(time));
        self
    }

    /// Gives each node a runtime with so many worker threads, as `#[tokio::main]` does. The seed then decides the order
    /// of the tasks that it spawns. By default, a node runs its tasks on one thread, in the order in which they were woken.
    pub fn workers(mut self, count: usize) -> Self {
        assert!(
            (1..=64).contains(&count),
            "there are {count} workers, but there must be from 1 to 64"
        );
        self.system().workers = Some(count);
        self
    }

    /// Sets the date at which each run starts, in seconds since 1970. The default is 10⁹, in September 2001, when most
    /// certificates were not yet valid.
    pub fn unix_time(mut self, seconds: u32) -> Self {
        self.system().date = Some(Duration::from_secs(seconds.into()));
        self
    }

    /// Lets a call that cannot be simulated fail with an error, as on a machine that lacks the feature. Otherwise it fails
    /// the test, with a message that has its name. Those uses of the call that are simulated still work.
    pub fn decline(mut self, call: &str) -> Self {
        self.system().declined.insert(call.to_owned());
        self
    }

    /// Makes a new or renamed file durable only once its directory is synced. That is `file_system=posix`, the default.
    pub fn strict_directories(self) -> Self {
        self.set("file_system=posix")
    }

    /// Runs all nodes on one thread and leaves libc alone, as on platforms other than Linux. Only tokio's clock and what
    /// this crate exports are then simulated: std gets the real clock, disk and network.
    pub fn without_interception(mut self) -> Self {
        self.system().is_portable = true;
        self
    }

    /// Sets the real time for which tasks may run without all of them waiting, by default 20 s.
    pub const fn blocked_after(mut self, limit: Duration) -> Self {
        self.blocked_after = limit;
        self
    }
}
