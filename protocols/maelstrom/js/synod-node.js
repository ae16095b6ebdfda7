// A node for Synod: handlers, requests to other nodes, a disk and claims.
// Synod puts this file on the path of the programs that it starts. Timers, `Date` and `Math.random` are simulated.
'use strict';
const handlers = new Map(), waiting = new Map();
let numbers = 0;

// After `init` it has `id`, `ids` and `peers`; with a disk also `disk`, the values that were synced, and `folder`.
const node = module.exports = {
  // A handler gets the body, with the sender as `src`.
  on: (type, handler) => handlers.set(type, handler),
  send: (dest, body) => console.log(JSON.stringify({src: node.id, dest, body})),
  // Answers a request; by default with its type and `_ok`.
  reply: (request, body) => node.send(request.src, {type: `${request.type}_ok`, ...body, in_reply_to: request.msg_id}),
  // Sends a request, and `again` after so many milliseconds until it is answered.
  ask: (dest, body, again) => new Promise((answered) => {
    const request = {...body, msg_id: ++numbers};
    const timer = again && setInterval(node.send, again, dest, request);
    waiting.set(request.msg_id, (answer) => { clearInterval(timer); answered(answer); });
    node.send(dest, request);
  }),
  // Adds a value to the disk. A crash loses it, unless a sync has ended since.
  write: (value, replace) => node.send('synod', {type: 'write', value, replace}),
  sync: () => node.ask('synod', {type: 'sync'}),
  // States an invariant or a coverage mark with a boolean, or a metric with a number.
  claim: (name, it) => node.send('synod', {type: 'claim', name, [typeof it === 'number' ? 'value' : 'holds']: it}),
};

require('readline').createInterface({input: process.stdin}).on('line', (line) => {
  const message = JSON.parse(line), body = {...message.body, src: message.src};
  if ('in_reply_to' in body) {
    waiting.get(body.in_reply_to)?.(body);
    return waiting.delete(body.in_reply_to);
  }
  if (body.type === 'init') {
    const {node_id: id, node_ids: ids, disk = [], folder} = body;
    Object.assign(node, {id, ids, disk, folder, peers: ids.filter((other) => other !== id)});
  }
  const isSetup = ['init', 'topology'].includes(body.type) && !node.ids.includes(body.src);
  if (isSetup) node.reply(body);
  if (!isSetup || handlers.has(body.type)) handlers.get(body.type)(body);
});
