// The diagram of a run: it keeps its reader's place, and tells what the terminal tells.
"use strict";
const { test, before } = require("node:test");
const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { readFileSync, writeFileSync } = require("node:fs");
const { join } = require("node:path");
const { synod, folder, open, drawn, page_of_run } = require("./pages.cjs");

const CRASH = ["raft", "crash=leader", "--seed", "0"];
let liars, crash;
before(() => {
  liars = page_of_run("liars", "pbft", "nodes=4", "byzantine=2", "--seed", "0");
  crash = page_of_run("crash", ...CRASH);
});

/** Presses a button; returns the line of the current step. */
async function press(page, name) {
  await page.getByRole("button", { name, exact: true }).click();
  await drawn(page);
  return page.textContent("#current");
}

/** The lines of all steps from here on. */
async function walk(page) {
  const lines = [];
  do lines.push(await press(page, "Step"));
  while (await page.getAttribute("#stage", "data-now") && lines.length < 100);
  return lines;
}

/** The texts that the diagram writes when a key is pressed. */
async function written(page, key) {
  await page.evaluate(() => {
    const pen = document.querySelector("#canvas").getContext("2d");
    window.texts = [];
    pen.fillText = (...all) => { texts.push(all[0]); CanvasRenderingContext2D.prototype.fillText.apply(pen, all); };
  });
  await page.press("#stage", key);
  await drawn(page);
  return (await page.evaluate(() => texts)).join("\n");
}

const is_on_screen = part => {
  const { top, bottom } = part.getBoundingClientRect();
  return top > -1 && bottom < innerHeight + 1;
};

test("stepping goes on from the chosen message, also after a zoom", async () => {
  const { page, wrong } = await open(liars);
  await page.locator("#causes button").nth(4).click();
  const chosen = await page.textContent("#current");
  const earlier = await press(page, "Back");
  assert.ok(parseFloat(earlier) <= parseFloat(chosen) && parseFloat(earlier) > parseFloat(chosen) - .005, earlier);
  for (const name of ["Zoom in", "Zoom in", "Zoom in"]) assert.equal(await press(page, name), earlier);
  const { from, now, to } = await page.$eval("#stage", stage => ({ ...stage.dataset }));
  assert.ok(+from < +now && +now < +to, "the zoom keeps the place in view");
  assert.equal(await press(page, "Step"), chosen);
  assert.equal(await page.locator("#causes button").nth(4).getAttribute("aria-current"), "true");
  assert.equal(await page.locator("#causes [aria-current=true]").count(), 1);
  assert.deepEqual(wrong, []);
});

test("the current step is on the screen of a laptop and of a phone", async () => {
  for (const width of [1280, 390]) {
    const { page } = await open(liars, { viewport: { width, height: 800 } });
    await press(page, "Step");
    assert.ok(await page.$eval("#current", is_on_screen), `after a step at ${width}`);
    await page.locator("#causes button").last().click();
    assert.ok(await page.$eval("#current", is_on_screen), `after a choice in the list at ${width}`);
  }
});

test("steps call only false messages false, and the last names the property", async () => {
  const { page } = await open(liars);
  const lines = await walk(page);
  assert.match(lines.at(-1), /✗ durability is violated/);
  assert.match(await page.textContent("#detail"), /✗ durability/);
  const lies = lines.filter(line => line.includes("a false message"));
  assert.ok(lies.length === 4 && lies.every(line => line.includes("Reply")), lies.join("\n"));
  assert.doesNotMatch(lines.join("\n"), /alters|lies/);
});

test("the view of a failover reaches the terminal's line that answers resume", async () => {
  const said = execFileSync(synod, ["trace", ...CRASH], { encoding: "utf8", stdio: "pipe" });
  const [, time, line] = said.match(/([\d.]+) +(answers resume after .*)/);
  const { page, wrong } = await open(crash);
  assert.ok(+await page.getAttribute("#stage", "data-to") > +time);
  assert.ok((await page.textContent("#story")).includes(line));

  const lines = await walk(page);
  assert.ok(lines.at(-1).endsWith(line) && Math.abs(parseFloat(lines.at(-1)) - time) < 1e-4, lines.at(-1));
  assert.match(await written(page, "v"), /^ none$.*^answers$/ms);
  assert.match(await page.textContent("#detail"), /Leader.*State of n\d/);
  assert.deepEqual(wrong, []);
});

test("redirects and stored results are not told as answers", async () => {
  const { page } = await open(crash);
  await page.click("#events summary");
  await drawn(page);
  assert.match(await page.textContent("#rows"), /repeats a stored result/);
  // The clients look for the leader when the load begins.
  await page.click("text=Whole run");
  await page.click("#canvas", { position: { x: 84 + 872 * 1.02 / 9.7, y: 120 } });
  for (let i = 0; i < 6; i++) await press(page, "Zoom in");
  await page.locator("#rows", { hasText: "redirects" }).waitFor();
  assert.doesNotMatch(await page.textContent("#rows"), /answers \S+ Redirect|answers Delivered/);
});

test("a fault begins only where it does", async () => {
  const { page } = await open(crash);
  assert.match(await press(page, "Step"), /fault: crash/);
  assert.doesNotMatch(await page.textContent("#detail"), /GST/);
  await page.locator("#causes button").first().click();
  await press(page, "Zoom in");
  await press(page, "Zoom in");
  assert.match(await written(page, "+"), /crash n0, since 3\.0/);
});

test("the focus, the wheel and the filter do what readers expect", async () => {
  const { page } = await open(liars);
  await page.click("#events summary");
  const row = page.locator("#rows button").nth(3), words = await row.textContent();
  await row.press("Enter");
  await drawn(page);
  assert.equal(await page.evaluate(() => document.activeElement.textContent), words);
  await page.locator("#causes button").last().click();
  await page.locator("#detail button").first().press("Enter");
  assert.ok(await page.evaluate(() => document.activeElement.closest("#detail")));

  await page.click("#canvas", { position: { x: 300, y: 200 } });
  const top = await page.evaluate(() => scrollY);
  await page.mouse.wheel(0, 200);
  await page.waitForFunction(top => scrollY > top, top);

  await page.fill("#filter", "nonesuch");
  await page.getByText("No message in view matches.").waitFor();
});

// The power fails right after the first write is acknowledged.
const POWER_FAILURE = `format = 10
scenario = "cluster.toml"
seeds = "2..3"

[set]
"protocol.loses_all" = true
"workload.clients" = 1

[[fault]]
kind = "crash"
target = ["n0"]
on = "learned"
nth = 1
restart_after = "1ms"
`;

test("real programs show their operations, output and lost writes, and packets on request", async () => {
  execFileSync(synod, ["init"], { cwd: folder, stdio: "ignore" });
  const server = join(folder, "server.py");
  writeFileSync(server, readFileSync(server, "utf8").replace(/# Remove this line.*\n.*/, ""));
  writeFileSync(join(folder, "case.toml"), POWER_FAILURE);
  const { page, wrong } = await open(page_of_run("real", "case.toml"));

  const cited = await page.locator("#causes .cited").allTextContents();
  assert.match(cited.join("\n"), /write k0 = \d+ succeeds.*read k0 returns null/s);
  const lines = (await walk(page)).join("\n");
  assert.match(lines, /asks store: write.*crash.*has lost unsynced.*prints: starts with null.*✗ linearizability/s);
  const texts = await written(page, "v");
  for (const text of [/succeeds/, /returns null/, /has lost unsynced/, /starts with null/]) assert.match(texts, text);
  assert.doesNotMatch(lines + await page.textContent("#detail"), /TCP/);
  assert.equal(await page.getAttribute("#stage", "data-labels"), "0", "no arrows");
  const story = page.locator("details", { hasText: "The story, with the calls on files" });
  assert.equal(await story.getAttribute("open"), null, "bytes only on request");
  assert.match(await story.textContent(), /\*c\d+ +asks store: write.*store writes to .*crash/s);

  await page.check("#packets");
  await drawn(page);
  assert.ok(await page.getAttribute("#stage", "data-labels") > 0);
  assert.match(await page.textContent("#causes"), /store → c0/);
  assert.deepEqual(wrong, []);
});
