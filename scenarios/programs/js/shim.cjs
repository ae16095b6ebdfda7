// Puts a Node.js program into Synod's virtual time. Node.js loads this file by itself.
// Timers, clocks, random numbers and the standard streams are Synod's.
'use strict';

function install() {
  const fs = require('fs');
  const crypto = require('crypto');
  const {PassThrough, Writable} = require('stream');
  const {StringDecoder} = require('string_decoder');

  const piece = Buffer.alloc(1 << 16), decoder = new StringDecoder();
  let unread = '', now = 0, wall = 0;
  function take() {
    while (!unread.includes('\n')) {
      const count = fs.readSync(0, piece);
      if (count === 0) process.exit(0);
      unread += decoder.write(piece.subarray(0, count));
    }
    const line = unread.slice(0, unread.indexOf('\n') + 1);
    unread = unread.slice(line.length);
    const message = JSON.parse(line);
    ({time: now, wall} = message);
    return {...message, line};
  }
  let message = take();

  // The real streams would make the pipes non-blocking.
  const output = (fd) => new Writable({write(bytes, _, done) { fs.writeFileSync(fd, bytes); done(); }});
  const streams = {stdin: new PassThrough(), stdout: output(1), stderr: output(2)};
  for (const [name, value] of Object.entries(streams)) Object.defineProperty(process, name, {value});

  const timers = new Set();
  const start = (repeats) => (call, millis, ...rest) => {
    const timer = {
      repeats,
      run: () => call(...rest),
      ref: () => timer,
      unref: () => timer,
      refresh() {
        timer.at = now + Math.max(Number(millis) || 0, 1) / 1000;
        timers.add(timer);
        return timer;
      },
    };
    return timer.refresh();
  };
  const clear = (timer) => { timers.delete(timer); };
  const next = () => [...timers].reduce((first, it) => (!first || it.at < first.at ? it : first), null);
  for (const home of [globalThis, require('timers')]) {
    Object.assign(home, {setTimeout: start(false), setInterval: start(true), clearTimeout: clear, clearInterval: clear});
  }
  require('timers/promises').setTimeout = (millis, value) => new Promise((done) => setTimeout(done, millis, value));

  Date.now = () => Math.floor(wall * 1000);
  globalThis.Date = new Proxy(Date, {
    construct: (real, given, target) => Reflect.construct(real, given.length ? given : [Date.now()], target),
  });
  performance.now = () => now * 1000;
  process.hrtime.bigint = () => BigInt(Math.round(now * 1e9));

  const {seed} = message.body;
  let draws = 0;
  crypto.randomBytes = (outputLength) => crypto.createHash('shake256', {outputLength}).update(`${seed} ${draws++}`).digest();
  crypto.randomUUID = () => crypto.randomBytes(16).toString('hex').replace(/(.{8})(.{4}).(...).(...)/, '$1-$2-4$3-8$4-');
  crypto.webcrypto.randomUUID = crypto.randomUUID;
  Math.random = () => crypto.randomBytes(6).readUIntBE(0, 6) / 2 ** 48;
  require('module').syncBuiltinESMExports();

  // Promises that are due run before this one.
  const calm = () => new Promise((done) => setImmediate(() => setImmediate(done)));
  async function serve() {
    for (; ; message = take()) {
      if (message.src !== 'synod' || message.body.type !== 'wake') streams.stdin.write(message.line);
      await calm();
      let timer;
      while ((timer = next()) && timer.at <= now + 2e-9) {
        if (timer.repeats) timer.refresh(); else clear(timer);
        timer.run();
        await calm();
      }
      fs.writeFileSync(1, `\n${JSON.stringify({dest: 'synod', body: {type: 'done', wake: timer?.at}})}\n`);
    }
  }
  // By then all modules are loaded.
  process.once('beforeExit', serve);
}

// Programs that this one starts keep the real time.
if (process.env.SYNOD_SHIM) {
  delete process.env.SYNOD_SHIM;
  install();
}
