// Opens report.html as people do: in Chromium, from a file, with no network.
//
// Needs `npm ci` in this folder, Chromium, and a built `synod`, which SYNOD may name.
"use strict";
const { test, before } = require("node:test");
const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { readdirSync, readFileSync, writeFileSync } = require("node:fs");
const { join, resolve } = require("node:path");
const { synod, folder, open, drawn, page_of_run, pixels } = require("./pages.cjs");

const STALE = `defaults = 7
title = "A <b>title</b> & \\"more\\""
horizon = "5s"
protocol = { kind = "raft-kv", nodes = 3, reads = "lease", check_quorum = true, clock_drift_bound = "10%" }
network = { latency = "1ms..5ms" }
workload = { rate = "100/s", until = "4s", keys = 1, reads = "50%", clients_at = "node" }
fault = [
  { at = "1s", kind = "clock-drift", target = "leader", ppm = -500000 },
  { at = "2s", kind = "partition", for = "1s", target = "leader" },
]
`;

/** The page of a sweep. */
function page_of(name, scenario, ...more) {
  const file = join(folder, `${name}.toml`), out = join(folder, name);
  writeFileSync(file, scenario);
  execFileSync(synod, ["sweep", file, "-o", out, "--no-fail", "-q", ...more], { stdio: "ignore" });
  const [sweep] = readdirSync(out).filter(entry => entry !== "latest");
  const [id] = readdirSync(join(out, sweep));
  return join(out, sweep, id, "report.html");
}

/** Chooses a run, and waits until it is unpacked and drawn. */
async function choose(page, place) {
  await page.$eval("#note", note => { note.textContent = "not shown yet"; });
  await page.selectOption("#run", String(place));
  await page.waitForFunction(() => document.querySelector("#note").textContent !== "not shown yet");
  await drawn(page);
}

/** Chooses the failure as it was; what was made small of it comes first. */
async function original(page) {
  assert.match(await page.locator("#run option").first().textContent(), /shrunk/);
  await choose(page, 1);
}

let stale;
before(() => {
  stale = page_of("stale", STALE, "--seeds", "0..20");
});

test("the page opens from a file, asks for nothing and shows the violation", async () => {
  const { page, wrong } = await open(stale);
  assert.match(await page.textContent(".answer"), /not linearizable in \d+ of 20 runs|of the reads were stale/);
  assert.match(await page.textContent("#story"), /must keep linearizability/);
  const tops = await page.$$eval("#story, figure", parts => parts.map(part => part.getBoundingClientRect().top));
  assert.ok(tops[0] < 500 && tops.every(top => top >= tops[0]), "the failure stands before the charts");
  await original(page);
  // The read came seconds before it was found wrong.
  const [from, to] = await page.$eval("#stage", stage => [+stage.dataset.from, +stage.dataset.to]);
  assert.ok(to > 2 && to < 3, `${from} to ${to} s`);
  assert.deepEqual(wrong, []);
});

test("every key and control does what the page says", async () => {
  const { page, wrong } = await open(stale);
  await original(page);
  // To scale, so that the spans below can be compared.
  await page.click("text=Next fault");
  await drawn(page);
  const view = () => page.$eval("#stage", stage => [+stage.dataset.from, +stage.dataset.to]);
  const detail = () => page.textContent("#detail");
  const press = async key => {
    const [before, told] = [await view(), await detail()];
    await page.focus("#stage");
    await page.keyboard.press(key);
    await drawn(page);
    return { before, after: await view(), changed: told !== await detail() };
  };
  const span = ([from, to]) => to - from;
  let step = await press("+");
  assert.ok(span(step.after) < span(step.before) * .6);
  step = await press("-");
  assert.ok(span(step.after) > span(step.before) * 1.8);
  step = await press("ArrowRight");
  assert.ok(step.after[0] > step.before[0]);
  step = await press("ArrowLeft");
  assert.ok(step.after[0] < step.before[0]);
  for (const key of ["n", "p", "[", "]"]) assert.ok((await press(key)).changed, key);
  await press("ArrowUp");
  assert.ok((await press("n")).changed, "the next event of another node");
  await press("c");
  assert.equal(await page.getAttribute("#stage", "data-alone"), "true");
  step = await press("f");
  assert.ok(step.after[0] <= 0 && step.after[1] >= 4);
  const whole = step.after;
  step = await press("x");
  assert.notDeepEqual(step.after, whole);
  await page.click("text=Whole run");
  await page.click("#viewer [data-key=v]");
  await drawn(page);
  assert.ok(span(await view()) < 3);
  // A click chooses the event that is nearest, and the wheel zooms with Ctrl.
  await page.click("#canvas", { position: { x: 300, y: 120 } });
  const before = await view();
  await page.keyboard.down("Control");
  await page.mouse.wheel(0, 200);
  await page.keyboard.up("Control");
  // The call returns before the page has the event.
  await page.waitForFunction(to => +document.querySelector("#stage").dataset.to !== to, before[1]);
  assert.ok(span(await view()) > span(before));
  assert.match(await detail(), /State of n\d/);
  await page.fill("#filter", "append -node:n0");
  await page.click("#events summary");
  await drawn(page);
  assert.ok(await page.locator("#rows tr").count() > 3);
  await page.locator("#rows button").first().click();
  const runs = await page.locator("#run option").count();
  assert.ok(runs >= 3, "a failure, the slowest run and a typical one");
  const note = await page.textContent("#note");
  await choose(page, runs - 1);
  assert.notEqual(await page.textContent("#note"), note);
  const paper = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const light = await paper();
  await page.click("#theme");
  assert.notEqual(await paper(), light);
  assert.deepEqual(wrong, []);
});

test("the page of a run leads with its cause, and labels its messages", async () => {
  const { page, wrong } = await open(page_of_run("liars", "pbft", "nodes=4", "byzantine=2", "--seed", "0"));
  const opening = await page.locator(".answer, .said").allTextContents();
  assert.match(opening.join(" "), /durability is violated.*n1 and n3 sent a false Reply .* to client 3/);
  assert.ok((await page.locator("#canvas").boundingBox()).y < 520, "the diagram begins on the first screen");
  const causes = await page.locator("#causes li").allTextContents();
  assert.equal(causes.filter(cause => /client 3: Reply .* false$/.test(cause)).length, 2);
  assert.equal(+await page.getAttribute("#stage", "data-labels"), causes.length);
  assert.ok(await pixels(page, "--synod-series-4") > 500, "lies have their own colour");
  assert.doesNotMatch(await page.innerText("main"), /\bn7\b|[{}]/);

  await page.locator("#causes button").last().click();
  assert.match(await page.textContent("#detail"), /client 3 receives a false message from n1: Reply/);
  assert.deepEqual(wrong, []);
});

test("the page of a stall labels the messages that are repeated", async () => {
  const { page, wrong } = await open(page_of_run("stall", "raft", "nodes=3", "cut=n0:n2", "pre_vote=true", "--seed", "0"));
  const causes = await page.locator("#causes li").allTextContents();
  assert.ok(causes.some(cause => /n0 → n2: Append .* lost$/.test(cause)), causes.join("\n"));
  assert.ok(causes.some(cause => /n2 → n1: PreVote/.test(cause)), causes.join("\n"));
  assert.equal(+await page.getAttribute("#stage", "data-labels"), causes.length);
  assert.deepEqual(wrong, []);
});

test("an election can be stepped and played", async () => {
  const { page, wrong } = await open(page_of_run("election", "raft", "crash=leader", "--seed", "0"));
  const now = () => page.getAttribute("#stage", "data-now");
  assert.equal(await pixels(page, "--synod-series-4"), 0, "nobody lies");

  const seen = [], times = [];
  do {
    await page.getByRole("button", { name: "Step", exact: true }).click();
    await drawn(page);
    times.push(await now());
    seen.push(await page.textContent("#detail"));
  } while (times.at(-1) && times.length < 60);
  assert.match(seen.join(" "), /crash.*Candidate.*RequestVote.*Vote.*Leader/s);
  assert.ok(times.slice(0, -1).every((time, i) => i === 0 || +time >= +times[i - 1]));

  await page.click("#play");
  await page.waitForFunction(() => +document.querySelector("#stage").dataset.now > 3.007);
  await page.click("#play");
  await drawn(page);
  const paused = await now();
  await drawn(page);
  assert.equal(await now(), paused);
  assert.deepEqual(wrong, []);
});

test("the output of a program stands beside its lanes", async () => {
  const { page, wrong } = await open(page_of_run("store", resolve(__dirname, "../../../protocols/maelstrom/examples/store.toml")));
  assert.match(await page.textContent("#lines"), /n0: recovered 0 keys.*n0: recovered \d+ keys/);
  const [lanes, output] = [await page.locator("#stage").boundingBox(), await page.locator("#output").boundingBox()];
  assert.ok(output.x >= lanes.x + lanes.width && output.y < lanes.y + 50);
  assert.deepEqual(wrong, []);
});

test("the pictures of the manual can be made", () => {
  execFileSync(process.execPath, [join(__dirname, "screenshots.cjs"), folder], { stdio: "ignore" });
  for (const name of ["report.png", "viewer.png"]) assert.ok(readFileSync(join(folder, name)).length > 20000, name);
});

const REGIONS = `protocol = ["raft", "multi-paxos"]
nodes = 3
regions = ["frankfurt", "washington", "tokyo"]
`;

test("a chart tells values and runs, hides a protocol, shows a region alone and is copied", async () => {
  const file = page_of("regions", REGIONS, "--seeds", "0..6");
  for (const width of [1000, 420]) {
    const permissions = ["clipboard-read", "clipboard-write"];
    const { page, wrong } = await open(file, { viewport: { width, height: 900 }, permissions });
    await page.getByText("What else was measured?").click();
    const figure = text => page.locator("figure", { hasText: text }).first();
    const lines = of => of.locator("svg:visible").evaluate(svg => new Set([...svg.querySelectorAll("[stroke*=series]")]
      .filter(line => line.style.opacity !== "0").map(line => line.getAttribute("stroke"))).size);
    const [cdf, availability, regions] = [figure("How long do operations"), figure("How available"), page.locator("#fig-regions")];
    assert.deepEqual([await lines(cdf), await lines(availability)], [2, 3]);
    await cdf.getByRole("button", { name: "raft" }).click();
    await page.locator("#regions").getByRole("button", { name: "tokyo" }).press("Enter");
    assert.deepEqual([await lines(cdf), await lines(availability)], [1, 1]);

    await regions.locator(".chart").press("ArrowRight");
    const value = await regions.locator(".value").textContent();
    assert.match(value, /^tokyo · \d/);
    await regions.locator(".ring").scrollIntoViewIfNeeded();
    const ring = await regions.locator(".ring").boundingBox();
    await regions.locator(".chart").press("ArrowRight");
    await page.mouse.click(ring.x + ring.width / 2, ring.y + ring.height / 2);
    assert.equal(await regions.locator(".value").textContent(), value);
    assert.equal(await regions.locator(".runs li", { hasText: "seed" }).count(), 6);

    await regions.getByRole("button", { name: "Copy as picture" }).click();
    await regions.getByText("Copied.").waitFor();
    const copied = await page.evaluate(async () =>
      (await createImageBitmap(await (await navigator.clipboard.read())[0].getType("image/png"))).width);
    assert.equal(copied, width === 420 ? 776 : 1920);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    assert.deepEqual(wrong, []);
  }
});

test("what people write stays text", async () => {
  const { page } = await open(stale);
  assert.equal(await page.textContent("h1"), 'A <b>title</b> & "more"');
  assert.equal(await page.locator("b").count(), 0);
});

test("a phone needs no scrolling sideways, and paper shows the charts", async () => {
  const { page } = await open(stale, { viewport: { width: 390, height: 800 } });
  const [inner, content] = await page.evaluate(() => [innerWidth, document.documentElement.scrollWidth]);
  assert.ok(content <= inner, `${content} > ${inner}`);
  await page.emulateMedia({ media: "print" });
  assert.ok(!await page.isVisible("#run") && await page.isVisible("#canvas") && await page.isVisible("figure svg"));
});

test("the store of the tutorial prints on two pages", async () => {
  const [, scenario] = readFileSync(resolve(__dirname, "../../../docs/tutorial.md"), "utf8").match(/```toml title="store.*\n([^`]*)```/);
  const { page, wrong } = await open(page_of("readme", scenario));
  const pdf = await page.pdf({ format: "A4", margin: { top: "1cm", right: "1cm", bottom: "1cm", left: "1cm" } });
  assert.equal(pdf.toString("latin1").match(/\/Type\s*\/Page\b/g).length, 2);
  // A diagram that was folded is drawn once it is opened.
  await page.getByText("event by event").click();
  await page.waitForFunction(() => document.querySelector("#canvas").width > 300);
  assert.deepEqual(wrong, []);
});

test("axe finds nothing to object to, in the light and in the dark", async () => {
  const axe = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");
  for (const colorScheme of ["light", "dark"]) {
    const { page } = await open(stale, { colorScheme, bypassCSP: true });
    await page.evaluate(() => document.querySelectorAll("details").forEach(part => part.open = true));
    await page.addScriptTag({ content: axe });
    const { violations, passes } = await page.evaluate(() => globalThis.axe.run());
    assert.ok(passes.length > 20);
    assert.deepEqual(violations.map(it => [it.id, it.nodes[0].html]), [], colorScheme);
  }
});
