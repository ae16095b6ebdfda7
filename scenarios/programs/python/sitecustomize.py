"""Puts a Python program into Synod's virtual time. Python imports this file by itself.

Clocks, `sleep`, standard input, `select`, asyncio, threads, locks and random numbers are Synod's. One thread runs at
a time, until it waits. When all wait, the program is done with a line.
"""
import os


def install():
    import _thread
    import asyncio
    import collections
    import concurrent.futures.thread
    import json
    import queue
    import random
    import select
    import sys
    import threading
    import time

    ENDED = 86  # the exit code of a copy whose run has ended
    stdin, stdout = sys.stdin.buffer, sys.stdout
    inbox, waiting = collections.deque(), []
    now = wall = 0.0

    def tell(body):
        stdout.write('\n{"dest":"synod","body":{%s}}\n' % body)
        sys.stderr.flush()
        stdout.flush()

    def take(line):
        nonlocal now, wall
        message = json.loads(line) if line else os._exit(0)
        kind = message["body"].get("type") if message["src"] == "synod" else None
        if kind == "end":
            os._exit(ENDED)
        now, wall = message["time"], message["wall"]
        if kind != "wake":
            inbox.append(line.decode())
        return message["body"]

    # Each run has a copy of this process, since an interpreter takes long to start.
    while (first := stdin.readline()) and (copy := os.fork()):
        if os.WEXITSTATUS(os.waitpid(copy, 0)[1]) != ENDED:
            os._exit(1)
        tell('"type":"done"')
    random.seed(take(first)["seed"])
    tell('"type":"init_ok","starts_over":true')

    def pass_on():
        """Lets the thread go on that has waited longest, of those that can."""
        while True:
            for place, (is_ready, until, gate) in enumerate(waiting):
                if is_ready() or until is not None and until <= now + 2e-9:
                    del waiting[place]
                    return gate.release()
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
        _thread.start_new_thread(run, ())

    def shut_down():
        if not hasattr(sys, "last_value") and any(not thread.daemon for thread in alive):
            wait(lambda: all(thread.daemon for thread in alive))

    alive = set()
    threading.Lock = threading._allocate_lock = Lock
    threading.RLock, threading._shutdown, queue.SimpleQueue = threading._PyRLock, shut_down, queue._PySimpleQueue
    threading.Thread.start, threading.Thread.is_alive = start, lambda thread: thread in alive
    threading.Thread.join = lambda thread, timeout=None: wait(lambda: thread not in alive, timeout)

    class Input:
        encoding, errors = "utf-8", "strict"

        def __init__(self, convert):
            self.convert = convert

        def readline(self, *_):
            if not inbox:
                wait(lambda: inbox)
            return self.convert(inbox.popleft())

        def __iter__(self):
            return self

        def fileno(self):
            return 0

        __next__ = readline

    sys.stdin = Input(str)
    sys.stdin.buffer = Input(str.encode)

    real_select, polls = select.select, 0

    def select_input(read, write, error, timeout=None):
        nonlocal polls
        ours = [it for it in read if it in (sys.stdin, sys.stdin.buffer, 0)]
        if not ours:
            return real_select(read, write, error, timeout)
        # Time goes by for a program that polls: at each tenth call, in steps from 1 to 16 ms.
        polls = 0 if inbox or timeout else polls + 1
        if timeout == 0 and polls % 10 == 9:
            timeout = 0.001 * 2 ** min(polls // 10, 4)
        return ours if inbox or wait(lambda: inbox, timeout) else [], [], []

    def sleep(seconds):
        wait(lambda: False, seconds)

    select.select, time.sleep = select_input, sleep
    time.monotonic = time.perf_counter = threading._time = queue.time = lambda: now
    time.monotonic_ns = time.perf_counter_ns = lambda: round(now * 1e9)
    time.time, time.time_ns = lambda: wall, lambda: round(wall * 1e6) * 1000
    os.urandom = random._urandom = random.Random(random.random()).randbytes

    class Loop(asyncio.BaseEventLoop):
        def __init__(self):
            super().__init__()
            self._selector, self._clock_resolution = self, 1e-8
            self.readers, self.stream = collections.deque(), None

        def select(self, timeout):
            wait(lambda: self._ready or inbox and (self.readers or self.stream), timeout)
            while inbox and self.readers:
                if not (reader := self.readers.popleft()).done():
                    reader.set_result(inbox.popleft())
            while inbox and self.stream:
                self.stream.data_received(inbox.popleft().encode())

        def run_in_executor(self, executor, call, *arguments):
            if call != sys.stdin.readline:
                return super().run_in_executor(executor, call, *arguments)
            self.readers.append(self.create_future())
            return self.readers[-1]

        async def connect_read_pipe(self, make_protocol, _):
            self.stream = make_protocol()
            return None, self.stream

        def _process_events(self, _=None):
            pass

        _write_to_self = _process_events

    asyncio.new_event_loop = asyncio.events.new_event_loop = Loop
    asyncio.unix_events._UnixDefaultEventLoopPolicy._loop_factory = Loop


# Programs that this one starts keep the real time.
if os.environ.pop("SYNOD_SHIM", None):
    install()
