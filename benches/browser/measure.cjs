// How long the space–time diagram of a report takes: until it is seen, and for each step of zooming.
//
// Needs `npm ci` in scenarios/tests/browser, Chromium, and a built `synod`, which SYNOD may name.
"use strict";
const { execFileSync } = require("node:child_process");
const { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const { tmpdir } = require("node:os");
const { join, resolve } = require("node:path");
const tests = resolve(__dirname, "../../scenarios/tests/browser/page.test.cjs");
const { chromium } = createRequire(tests)("playwright-core");

const synod = process.env.SYNOD ?? resolve(__dirname, "../../target/release/synod");
const folder = mkdtempSync(join(tmpdir(), "synod-measure-"));
const scenario = rate => `horizon = "20s"
protocol = { kind = "raft", nodes = 5 }
workload = { rate = "${rate}/s", until = "19s" }
sweep.seeds = "0..1"
`;

(async () => {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
  console.log("messages  page (MB)  first paint (ms)  zoom step, median and worst (ms)");
  for (const rate of [10, 100, 2200]) {
    const file = join(folder, `rate${rate}.toml`), out = join(folder, `out${rate}`);
    writeFileSync(file, scenario(rate));
    execFileSync(synod, ["sweep", file, "-o", out, "--no-fail", "-q"], { stdio: "ignore" });
    const [sweep] = readdirSync(out).filter(entry => entry !== "latest");
    const [id] = readdirSync(join(out, sweep));
    const report = join(out, sweep, id, "report.html");
    const page = await browser.newPage({ viewport: { width: 1200, height: 900 } });
    await page.goto(`file://${report}`, { waitUntil: "commit" });
    await page.waitForFunction(() => document.querySelector("#stage")?.dataset.painted, null, { polling: "raf", timeout: 60000 });
    const [paint, messages] = await page.$eval("#stage", stage => [+stage.dataset.painted, +stage.dataset.messages]);
    const steps = [];
    // The diagram of a run that passed is folded away, where it takes no keys.
    await page.$$eval("details", parts => parts.forEach(part => part.open = true));
    await page.focus("#stage");
    for (let i = 0; i < 40; i++) {
      await page.keyboard.press(i % 20 < 10 ? "+" : "-");
      await page.waitForTimeout(30);
      steps.push(await page.$eval("#stage", stage => +stage.dataset.took));
    }
    steps.sort((a, b) => a - b);
    if (steps[0] === steps[39]) throw new Error("the keys did not redraw the diagram");
    const size = (statSync(report).size / 1e6).toFixed(1);
    console.log([messages, size, Math.round(paint), `${steps[20].toFixed(1)} and ${steps[39].toFixed(1)}`].join("\t"));
    await page.close();
  }
  await browser.close();
  rmSync(folder, { recursive: true, force: true });
})();
