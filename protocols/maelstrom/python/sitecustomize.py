"""Puts a Python program into Synod's virtual time. Python imports this file by itself.

Clocks, `sleep`, standard input, `select`, asyncio, threads, locks and random numbers are Synod's. One thread runs at
a time, until it waits. When all wait, the program is done with a line.
"""
import os


def install(handed_over):
    import _thread
    import asyncio
    import builtins
    import collections
    import concurrent.futures.thread
    import datetime
    import gc
    import io
    import json
    import queue
    import random
    import select
    import selectors
    import sys
    import threading
    import time
    import uuid

    ENDED = 86  # the exit code of a copy whose run has ended
    stdin, stdout = open(0, "rb", closefd=False), sys.stdout
    inbox, waiting = collections.deque(), []
    now = wall = 0.0
    is_launching = True

    def tell(body):
        stdout.write('\n{"dest":"synod","body":{%s}}\n' % body)
        sys.stderr.flush()
        stdout.flush()

    def take(line):
        nonlocal now, wall
        if not line.startswith(b'{"time":'):
            os._exit(ENDED if line else 0)
        head, _, rest = line.partition(b',"src":')
        fields = head.split(b",")
        now, wall = float(fields[0][8:]), float(fields[1][7:])
        if not (rest.startswith(b'"synod"') and rest.endswith(b'{"type":"wake"}}\n')):
            # On Maelstrom's wire, all before `id` is for the shim alone.
            inbox.append(b'{%s,"src":%s' % (fields[-1], rest) if len(fields) > 2 else line)

    # Each run has a copy of this process, since an interpreter takes long to start.
    first = handed_over
    while not handed_over and (first := stdin.readline()) and (copy := os.fork()):
        if os.WEXITSTATUS(os.waitpid(copy, 0)[1]) != ENDED:
            os._exit(1)
        tell('"type":"done"')
    take(first)
    init = json.loads(first)
    random.seed(init["seed"] if "seed" in init else init["body"]["seed"])
    tell('"type":"hello","starts_over":%s' % ("false" if handed_over else "true"))
    # If this program only launches the node, that one takes over the first line.
    if len(first) < 1 << 15:
        os.environ["SYNOD_SHIM"] = pipes() + first.decode()

    def pass_on():
        """Lets the thread go on that has waited longest, of those that can."""
        nonlocal is_launching
        while True:
            for place, (is_ready, until, gate) in enumerate(waiting):
                if is_ready() or until is not None and until <= now + 2e-9:
                    del waiting[place]
                    return gate.release()
            if is_launching:
                is_launching = False
                os.environ.pop("SYNOD_SHIM", None)
            wake = min((until for _, until, _ in waiting if until is not None), default=None)
            tell('"type":"done"' + ("" if wake is None else ',"wake":%.9f' % wake))
            take(stdin.readline())

    def enter(is_ready, timeout=None):
        gate = _thread.allocate_lock()
        gate.acquire()
        waiting.append((is_ready, None if timeout is None else now + timeout, gate))
        return gate

    def wait(is_ready, timeout=None):
        gate = enter(is_ready, timeout)
        pass_on()
        gate.acquire()
        return bool(is_ready())

    class Lock:
        held = False

        def acquire(self, blocking=True, timeout=-1):
            if self.held and not (blocking and wait(lambda: not self.held, None if timeout < 0 else timeout)):
                return False
            self.held = True
            return True

        def release(self, *_):
            self.held = False

        def locked(self):
            return self.held

        __enter__, __exit__, _at_fork_reinit = acquire, release, release

    def start(thread):
        gate = enter(lambda: True)

        def run():
            gate.acquire()
            threading._active[_thread.get_ident()] = thread
            try:
                thread.run()
            except Exception:
                sys.excepthook(*sys.exc_info())
            finally:
                alive.discard(thread)
                pass_on()

        alive.add(thread)
        thread._ident = _thread.start_new_thread(run, ())

    def shut_down():
        if not hasattr(sys, "last_value") and any(not thread.daemon for thread in alive):
            wait(lambda: all(thread.daemon for thread in alive))

    alive = set()
    threading.Lock = threading._allocate_lock = Lock
    threading.RLock, threading._shutdown, queue.SimpleQueue = threading._PyRLock, shut_down, queue._PySimpleQueue
    threading.Thread.start, threading.Thread.is_alive = start, lambda thread: thread in alive
    threading.Thread.join = lambda thread, timeout=None: wait(lambda: thread not in alive, timeout)

    class Input(io.BufferedIOBase):
        """Hands out at most one line at a time, so that no buffer above it hides a line from `select`."""

        name, mode = "<stdin>", "rb"

        def read1(self, size=-1):
            while not inbox:
                wait(lambda: inbox)
            line = inbox.popleft()
            if size is not None and 0 <= size < len(line):
                inbox.appendleft(line[size:])
                return line[:size]
            return line

        def read(self, size=-1):
            data = b""
            while size is None or len(data) != size:
                data += self.read1(-1 if size is None else size - len(data))
            return data

        def peek(self, _=0):
            inbox.appendleft(self.read1())
            return inbox[0]

        def readable(self):
            return True

        def fileno(self):
            return 0

        def close(self):
            pass

        readline, raw = read1, property(lambda self: self)

    def is_input(file):
        return (file.fileno() if hasattr(file, "fileno") else file) in (0, "/dev/stdin")

    def open_file(file, mode="r", *more, **named):
        if not (isinstance(file, (int, str)) and is_input(file)):
            return real_open(file, mode, *more, **named)
        return Input() if "b" in mode else io.TextIOWrapper(Input(), "utf-8")

    real_open, real_read = io.open, os.read
    sys.stdin = sys.__stdin__ = open_file(0)
    builtins.open = io.open = open_file
    os.read = lambda fd, size: Input().read1(size) if fd == 0 else real_read(fd, size)

    real_select, polls = select.select, 0

    def select_input(read, write, error, timeout=None):
        nonlocal polls
        ours = [it for it in read if is_input(it)]
        if not ours:
            return real_select(read, write, error, timeout)
        # Time goes by for a program that polls: at each tenth call, in steps from 1 to 16 ms.
        polls = 0 if inbox or timeout else polls + 1
        if timeout == 0 and polls % 10 == 9:
            timeout = 0.001 * 2 ** min(polls // 10, 4)
        return ours if inbox or wait(lambda: inbox, timeout) else [], [], []

    def sleep(seconds):
        wait(lambda: False, seconds)

    class Selector(selectors.SelectSelector):
        def _select(self, read, write, _, timeout=None):
            return select_input(read, write, [], timeout)

    select.select, selectors.DefaultSelector, selectors.SelectSelector = select_input, Selector, Selector

    time.sleep = sleep
    time.monotonic = time.perf_counter = time.process_time = threading._time = queue.time = lambda: now
    time.monotonic_ns = time.perf_counter_ns = time.process_time_ns = lambda: round(now * 1e9)
    time.time, time.time_ns = lambda: wall, lambda: round(wall * 1e6) * 1000
    time.clock_gettime = lambda clock: wall if clock == time.CLOCK_REALTIME else now
    time.clock_gettime_ns = lambda clock: time.time_ns() if clock == time.CLOCK_REALTIME else time.monotonic_ns()

    def of_seconds(real):
        return lambda seconds=None: real(wall if seconds is None else seconds)

    real_strftime, real_asctime = time.strftime, time.asctime
    time.gmtime, time.localtime, time.ctime = map(of_seconds, (time.gmtime, time.localtime, time.ctime))
    time.strftime = lambda form, when=None: real_strftime(form, when or time.localtime())
    time.asctime = lambda when=None: real_asctime(when or time.localtime())
    # The class is changed in place: extensions in C would not know a subclass.
    gc.get_referents(datetime.datetime.__dict__)[0].update(
        now=classmethod(lambda cls, tz=None: cls.fromtimestamp(wall, tz)),
        utcnow=classmethod(lambda cls: cls.fromtimestamp(wall, datetime.timezone.utc).replace(tzinfo=None)),
    )

    entropy, real_seed, real_uuid1, real_kill = random.Random(random.random()), random.Random.seed, uuid.uuid1, os.kill

    def urandom(size, *_):
        return entropy.getrandbits(8 * size).to_bytes(size, "little") if size else b""

    def seed(generator, a=None, version=2):
        real_seed(generator, entropy.getrandbits(128) if a is None else a, version)

    os.urandom = os.getrandom = random._urandom = urandom
    random.Random.seed = seed
    random.seed = random._inst.seed
    # No process has such a number, so that no signal can reach a stranger.
    own = init.get("seed") or init["body"].get("seed", 0)
    pid, real_pid = (1 << 22) + 1 + own % (1 << 30), os.getpid()
    real_getpid = os.getpid
    os.getpid = lambda: pid if real_getpid() == real_pid else real_getpid()
    os.kill = lambda process, signal: real_kill(real_pid if process == pid else process, signal)
    uuid._node = own % (1 << 48) | 1 << 40
    uuid.uuid1 = lambda node=None, clock_seq=None: real_uuid1(uuid.getnode() if node is None else node, clock_seq)

    class Pipe(asyncio.Transport):
        """Standard input, or a file that takes all that is written at once."""

        def __init__(self, file, protocol):
            super().__init__({"pipe": file})
            self.file, self.protocol, self.is_closed, self.is_paused = file, protocol, False, False
            protocol.connection_made(self)

        def write(self, data):
            rest = memoryview(data)
            while rest:
                rest = rest[os.write(self.file.fileno(), rest):]

        def close(self):
            if not self.is_closed:
                self.is_closed = True
                asyncio.get_event_loop().call_soon(self.protocol.connection_lost, None)

        def is_closing(self):
            return self.is_closed

        def is_reading(self):
            return not (self.is_paused or self.is_closed)

        def pause_reading(self):
            self.is_paused = True

        def resume_reading(self):
            self.is_paused = False

        def get_write_buffer_size(self):
            return 0

        def set_write_buffer_limits(self, high=None, low=None):
            pass

        abort = write_eof = close

    class Loop(asyncio.BaseEventLoop):
        def __init__(self):
            super().__init__()
            self._selector, self._clock_resolution = self, 1e-8
            self.readers, self.stream, self.on_input, self.writers = collections.deque(), None, None, {}

        def streams(self):
            return self.stream and self.stream.is_reading()

        def select(self, timeout):
            wait(lambda: self._ready or self.writers or inbox and (self.readers or self.streams() or self.on_input), timeout)
            while inbox and self.readers:
                if not (reader := self.readers.popleft()).done():
                    reader.set_result(inbox.popleft().decode())
            while inbox and self.streams():
                self.stream.protocol.data_received(inbox.popleft())
            for call in [*self.writers.values(), *([self.on_input] if inbox and self.on_input else [])]:
                self.call_soon(*call)

        def run_in_executor(self, executor, call, *arguments):
            if call != sys.stdin.readline:
                return super().run_in_executor(executor, call, *arguments)
            self.readers.append(self.create_future())
            return self.readers[-1]

        async def connect_read_pipe(self, protocol_factory, pipe):
            self.stream = Pipe(pipe, protocol_factory())
            return self.stream, self.stream.protocol

        async def connect_write_pipe(self, protocol_factory, pipe):
            transport = Pipe(pipe, protocol_factory())
            return transport, transport.protocol

        def add_reader(self, fd, *call):
            if not is_input(fd):
                raise NotImplementedError('in virtual time only standard input can be watched; write time = "real"')
            self.on_input = call

        def remove_reader(self, _):
            had, self.on_input = self.on_input, None
            return had is not None

        def add_writer(self, fd, *call):
            self.writers[fd] = call

        def remove_writer(self, fd):
            return self.writers.pop(fd, None) is not None

        def _process_events(self, *_):
            pass

        # Synod sends no signal that could be handled.
        _write_to_self = add_signal_handler = remove_signal_handler = _process_events

    asyncio.new_event_loop = asyncio.events.new_event_loop = asyncio.SelectorEventLoop = Loop
    asyncio.unix_events._UnixDefaultEventLoopPolicy._loop_factory = Loop


def pipes():
    """Identifies standard input and output."""
    return "%d %d " % (os.fstat(0).st_ino, os.fstat(1).st_ino)


# Programs that a node starts keep the real time, unless they get its pipes before it has waited for a line.
if (given := os.environ.pop("SYNOD_SHIM", None)) == "1":
    install(None)
elif given and given.startswith(pipes()):
    install(given[len(pipes()):].encode())
