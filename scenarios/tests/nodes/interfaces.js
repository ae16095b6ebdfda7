// Unique ids from every clock and source of randomness, after every kind of timer. It launches its argument, if any.
'use strict';
const assert = require('assert');
const crypto = require('crypto');
const timers = require('timers/promises');
const sleep = require('util').promisify(setTimeout);

assert(__filename.endsWith('interfaces.js'), 'the link was not followed');

// Takes 50 ms.
async function wait() {
  for (let turn = 0; turn < 20; turn++) await timers.setImmediate();
  await sleep(10);
  await timers.scheduler.wait(10);
  await assert.rejects(timers.setTimeout(9000, 0, {signal: AbortSignal.timeout(10)}), {name: 'AbortError'});
  let ticks = 0;
  for await (const tick of timers.setInterval(10, 1)) if ((ticks += tick) === 2) break;
  const timer = setTimeout(assert.fail, 1).unref();
  assert(!timer.hasRef());
  clearTimeout(Number(timer));
}

async function answer(line) {
  const {src, dest, body, ...more} = JSON.parse(line);
  assert.deepEqual(Object.keys(more), ['id']);
  const start = process.hrtime();
  await wait();
  assert.equal(Math.round(process.hrtime(start)[1] / 1e7), 5);
  const id = [
    Date(), process.uptime(), crypto.randomInt(1e9), crypto.getRandomValues(new Uint32Array(2)),
    crypto.randomFillSync(Buffer.alloc(8)).toString('hex'),
  ].join();
  console.log(JSON.stringify({src: dest, dest: src, body: {type: `${body.type}_ok`, in_reply_to: body.msg_id, id}}));
}

if (process.argv[2]) require('child_process').spawn(process.execPath, [process.argv[2]], {stdio: 'inherit'});
else require('readline').createInterface({input: process.stdin}).on('line', answer);
