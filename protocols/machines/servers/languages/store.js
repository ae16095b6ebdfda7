// The server of store.go, with its files on the threads of libuv. The variable BUG leaves out a sync.

const fs = require("node:fs/promises");
const net = require("node:net");

async function sync(path) {
  const file = await fs.open(path);
  await file.sync();
  await file.close();
}

async function answer(line) {
  console.log(line.trim(), Math.random(), process.hrtime.bigint(), process.memoryUsage().heapUsed);
  if (line.startsWith("set ")) {
    await fs.writeFile("value.new", line.slice(4));
    await sync("value.new");
    await fs.rename("value.new", "value");
    if (!process.env.BUG) await sync(".");
  }
  return fs.readFile("value").catch(() => "none\n");
}

// Requests are handled one after the other.
let last = sync(".");
net.createServer((socket) => {
  let line = "";
  socket.on("error", () => socket.destroy());
  socket.on("data", (part) => {
    line += part;
    if (line.endsWith("\n")) last = last.then(async () => socket.end(await answer(line)));
  });
}).listen(7000);
