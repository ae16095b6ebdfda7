// Puts a Node.js program into Synod's virtual time. Node.js loads this file by itself.
// Timers, clocks, random numbers and the standard streams are Synod's.
'use strict';

const fs = require('fs');

// Identifies standard input and output. Without `bigint`, the result stays in a buffer that `realpathSync` reads, and
// Node.js then follows no link to a script.
const pipes = () => [0, 1].map((fd) => `${fs.fstatSync(fd, {bigint: true}).ino} `).join('');

function install(handedOver) {
  const crypto = require('crypto');
  const {PassThrough, Writable} = require('stream');
  const {StringDecoder} = require('string_decoder');
  const {promisify} = require('util');

  const piece = Buffer.alloc(1 << 16), decoder = new StringDecoder();
  let unread = handedOver, now = 0, wall = 0;
  const tell = (body) => fs.writeFileSync(1, `\n${JSON.stringify({dest: 'synod', body})}\n`);
  function take() {
    while (!unread.includes('\n')) {
      const count = fs.readSync(0, piece);
      if (count === 0) process.exit(0);
      unread += decoder.write(piece.subarray(0, count));
    }
    const whole = unread.slice(0, unread.indexOf('\n') + 1);
    unread = unread.slice(whole.length);
    const message = JSON.parse(whole);
    ({time: now, wall} = message);
    // On Maelstrom's wire, all before `id` is for the shim alone.
    return {...message, whole, line: 'id' in message ? `{${whole.slice(whole.indexOf('"id":'))}` : whole};
  }
  let message = take();
  tell({type: 'hello'});
  // If this program only launches the node, that one takes over the first line.
  if (message.whole.length < 1 << 15) process.env.SYNOD_SHIM = pipes() + message.whole;

  // The real streams would make the pipes non-blocking.
  const output = (fd) => new Writable({write(bytes, _, done) { fs.writeFileSync(fd, bytes); done(); }});
  Object.entries({stdin: new PassThrough(), stdout: output(1), stderr: output(2)}).forEach(([name, stream], fd) => {
    Object.defineProperty(process, name, {value: Object.assign(stream, {fd, ref: () => stream, unref: () => stream})});
  });

  const timers = new Set();
  let numbers = 0;
  const start = (repeats) => (call, millis, ...rest) => {
    let isHeld = true;
    const timer = {
      repeats,
      number: ++numbers,
      run: () => call.apply(timer, rest),
      ref() { isHeld = true; return timer; },
      unref() { isHeld = false; return timer; },
      hasRef: () => isHeld,
      close() { clear(timer); return timer; },
      [Symbol.toPrimitive]: () => timer.number,
      refresh() {
        timer.at = now + Math.max(Number(millis) || 0, 1) / 1000;
        timers.add(timer);
        return timer;
      },
    };
    return timer.refresh();
  };
  const clear = (timer) => {
    timers.delete(typeof timer === 'object' ? timer : [...timers].find((it) => it.number === Number(timer)));
  };
  const next = () => [...timers].reduce((first, it) => (!first || it.at < first.at ? it : first), null);
  const [once, repeatedly] = [start(false), start(true)];
  for (const home of [globalThis, require('timers')]) {
    Object.assign(home, {setTimeout: once, setInterval: repeatedly, clearTimeout: clear, clearInterval: clear});
  }

  const sleep = (millis, value, {signal} = {}) => new Promise((done, fail) => {
    const abort = () => {
      clear(timer);
      const error = new Error('The operation was aborted', {cause: signal.reason});
      fail(Object.assign(error, {name: 'AbortError', code: 'ABORT_ERR'}));
    };
    const timer = once(() => { signal?.removeEventListener('abort', abort); done(value); }, millis);
    if (signal?.aborted) abort(); else signal?.addEventListener('abort', abort, {once: true});
  });
  const promises = require('timers/promises');
  once[promisify.custom] = promises.setTimeout = sleep;
  promises.setInterval = async function* (millis, value, options) {
    for (let due = now * 1000 + millis; ; due += millis) yield await sleep(due - now * 1000, value, options);
  };
  if (promises.scheduler) promises.scheduler.wait = (millis, options) => sleep(millis, undefined, options);
  AbortSignal.timeout = (millis) => {
    const controller = new AbortController();
    once(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), millis);
    return controller.signal;
  };

  Date.now = () => Math.floor(wall * 1000);
  globalThis.Date = new Proxy(Date, {
    construct: (real, given, target) => Reflect.construct(real, given.length ? given : [Date.now()], target),
    apply: (Real) => new Real(Date.now()).toString(),
  });
  performance.now = () => now * 1000;
  Object.defineProperty(performance, 'timeOrigin', {value: (wall - now) * 1000});
  process.uptime = () => now;
  process.hrtime = ([seconds, nanos] = [0, 0]) => {
    const passed = Math.round(now * 1e9) - seconds * 1e9 - nanos;
    return [Math.floor(passed / 1e9), passed % 1e9];
  };
  process.hrtime.bigint = () => BigInt(Math.round(now * 1e9));

  const seed = message.seed ?? message.body.seed;
  let draws = 0;
  const bytes = (outputLength) => crypto.createHash('shake256', {outputLength}).update(`${seed} ${draws++}`).digest();
  const fill = (target, offset = 0, size = undefined) => {
    const unit = target.BYTES_PER_ELEMENT ?? 1;
    const all = new Uint8Array(target.buffer ?? target, target.byteOffset, target.byteLength);
    all.set(bytes(size === undefined ? all.length - offset * unit : size * unit), offset * unit);
    return target;
  };
  // Returns the result, or passes it to a callback.
  const either = (draw) => (...given) => {
    const then = typeof given.at(-1) === 'function' && given.pop();
    return then ? process.nextTick(then, null, draw(...given)) : draw(...given);
  };
  Math.random = () => bytes(6).readUIntBE(0, 6) / 2 ** 48;
  crypto.randomBytes = either(bytes);
  crypto.randomFillSync = fill;
  crypto.randomFill = either(fill);
  crypto.randomInt = either((...ends) => {
    const [least, limit] = ends.length > 1 ? ends : [0, ...ends];
    return least + Math.floor(Math.random() * (limit - least));
  });
  crypto.randomUUID = () => bytes(16).toString('hex').replace(/(.{8})(.{4}).(...).(...)/, '$1-$2-4$3-8$4-');
  crypto.webcrypto.randomUUID = crypto.randomUUID;
  // `crypto.getRandomValues` calls this one.
  crypto.webcrypto.getRandomValues = (target) => fill(target);
  require('module').syncBuiltinESMExports();

  // Promises that are due and chains of `setImmediate` run first. A chain that never ends goes on at the next line.
  async function calm() {
    let turns = 0;
    do await new Promise((done) => setImmediate(() => setImmediate(done)));
    while (++turns < 100 && process.getActiveResourcesInfo?.().includes('Immediate'));
  }
  async function serve() {
    delete process.env.SYNOD_SHIM;
    for (; ; message = take()) {
      if (message.src !== 'synod' || message.body.type !== 'wake') process.stdin.write(message.line);
      await calm();
      let timer;
      while ((timer = next()) && timer.at <= now + 2e-9) {
        if (timer.repeats) timer.refresh(); else clear(timer);
        timer.run();
        await calm();
      }
      tell({type: 'done', wake: timer?.at});
    }
  }
  // By then all modules are loaded.
  process.once('beforeExit', serve);
}

// Programs that a node starts keep the real time, unless they get its pipes before it has waited for a line.
const given = process.env.SYNOD_SHIM;
if (given && require('worker_threads').isMainThread) {
  delete process.env.SYNOD_SHIM;
  if (given === '1') install('');
  else if (given.startsWith(pipes())) install(given.slice(pipes().length));
}
