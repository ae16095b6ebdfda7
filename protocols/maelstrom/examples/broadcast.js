// Tells each value to all other nodes until they confirm it. With BUG=1 it tells them once.
const node = require('synod-node');
const known = new Set();

node.on('broadcast', (request) => {
  const {message} = request;
  if (!known.has(message)) {
    known.add(message);
    for (const peer of node.peers) node.ask(peer, {type: 'broadcast', message}, process.env.BUG ? 0 : 500);
  }
  node.reply(request);
});
node.on('read', (request) => node.reply(request, {messages: [...known]}));
