const net = require("node:net");
const readline = require("node:readline");

/** @type {(host: string, request: string) => Promise<string>} */
const ask = (host, request) =>
  new Promise((resolve, reject) => {
    let text = "";
    const socket = net.connect({ host, port: 7000, signal: AbortSignal.timeout(500) });
    socket.on("error", reject);
    socket.on("data", (data) => (text += data));
    socket.on("end", () => (text.endsWith("\n") ? resolve(text.trim()) : reject(new Error("no whole answer"))));
    socket.write(`${request}\n`);
  });

async function main() {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const { f, host, value } = JSON.parse(line);
    try {
      const text = await ask(host, f === "write" ? `set ${value}` : "get");
      console.log(JSON.stringify({ type: "ok", value: text === "none" ? null : Number(text) }));
    } catch (error) {
      console.log(JSON.stringify({ type: "info", error: String(error) }));
    }
  }
}

main();
