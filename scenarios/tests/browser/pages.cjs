// What the tests of pages share: a folder, a browser, and the ways to make a page and to look at it.
"use strict";
const { before, after } = require("node:test");
const { execFileSync } = require("node:child_process");
const { mkdtempSync, rmSync } = require("node:fs");
const { tmpdir } = require("node:os");
const { join, resolve } = require("node:path");
const { chromium } = require("playwright-core");

const synod = process.env.SYNOD ?? resolve(__dirname, "../../../target/debug/synod");
const folder = mkdtempSync(join(tmpdir(), "synod-page-"));
let browser;

before(async () => {
  browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
});
after(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Opens a page; whatever it asks the network for or complains of is an error. */
async function open(file, options = {}) {
  const context = await browser.newContext({ viewport: { width: 1000, height: 900 }, ...options });
  const page = await context.newPage(), wrong = [];
  page.on("console", message => wrong.push(message.text()));
  page.on("pageerror", error => wrong.push(error.message));
  page.on("request", request => request.url() === `file://${file}` || wrong.push(request.url()));
  await page.goto(`file://${file}`);
  await page.waitForFunction(() => document.querySelector("#stage")?.dataset.to ?? !document.querySelector("#stage"));
  return { page, wrong };
}

/** Waits until what was asked for is drawn: the page draws in the next frame. */
function drawn(page) {
  return page.evaluate(() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done))));
}

/** The page of one run. */
function page_of_run(name, ...words) {
  execFileSync(synod, ["trace", ...words, "--page", `${name}.html`], { cwd: folder, stdio: "ignore" });
  return join(folder, `${name}.html`);
}

/** How many pixels of the diagram have this colour of the page. */
function pixels(page, name) {
  return page.evaluate(name => {
    const canvas = document.querySelector("#canvas"), pen = canvas.getContext("2d");
    const { data } = pen.getImageData(0, 0, canvas.width, canvas.height);
    const wanted = getComputedStyle(document.documentElement).getPropertyValue(name).match(/\w\w/g).map(it => parseInt(it, 16));
    let count = 0;
    for (let at = 0; at < data.length; at += 4) count += data[at + 3] > 240 && wanted.every((it, i) => Math.abs(data[at + i] - it) < 4);
    return count;
  }, name);
}

module.exports = { synod, folder, open, drawn, page_of_run, pixels };
