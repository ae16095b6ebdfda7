// Draws an exported trace with Mermaid.
//
// Needs `npm ci` in this folder, Chromium, npm's registry, and a built `synod`, which SYNOD may name.
"use strict";
const { test } = require("node:test");
const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { mkdtempSync, readFileSync, rmSync, writeFileSync } = require("node:fs");
const { tmpdir } = require("node:os");
const { join, resolve } = require("node:path");
const { chromium } = require("playwright-core");

const synod = process.env.SYNOD ?? resolve(__dirname, "../../../target/debug/synod");
const VOTE = `horizon = "5s"
protocol = { kind = "voting", nodes = 3 }
network = { loss = "20%" }
workload = { options = ["<b>yes</b>; end", "no # %% of all"] }
`;

/** One file of the package: what it depends on is in it. */
function library(folder) {
  const said = execFileSync("npm", ["pack", "--silent", "mermaid@12"], { cwd: folder, stdio: "pipe", timeout: 300_000 });
  execFileSync("tar", ["-xzf", said.toString().trim(), "package/dist/mermaid.min.js"], { cwd: folder });
  return readFileSync(join(folder, "package/dist/mermaid.min.js"), "utf8");
}

test("Mermaid draws every exported diagram", async context => {
  const folder = mkdtempSync(join(tmpdir(), "synod-mermaid-"));
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
  context.after(async () => {
    await browser.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const mermaid = library(folder);
  const page = await browser.newPage();
  await page.setContent("<pre></pre>");
  await page.addScriptTag({ content: mermaid });
  writeFileSync(join(folder, "vote.toml"), VOTE);
  for (const scenario of ["vote.toml", "raft5-crash-partition"]) {
    const words = ["trace", scenario, "--seed", "1", "--to", "1s", "--export", "mermaid"];
    const diagram = execFileSync(synod, words, { cwd: folder, maxBuffer: 1 << 26 }).toString();
    const drawn = await page.evaluate(async text => {
      globalThis.mermaid.initialize({ startOnLoad: false });
      const { svg } = await globalThis.mermaid.render("drawn", text);
      document.querySelector("pre").innerHTML = svg;
      return { text: document.querySelector("svg").textContent, lines: document.querySelectorAll("svg .messageText").length };
    }, diagram);
    assert.match(drawn.text, /n0.*n1.*n2/s);
    assert.ok(drawn.lines > 5, `${drawn.lines} messages`);
    if (process.env.PICTURES) await page.locator("svg").screenshot({ path: join(process.env.PICTURES, `${scenario}.png`) });
  }
});
