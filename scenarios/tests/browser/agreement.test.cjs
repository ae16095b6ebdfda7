// A page agrees with the terminal, and leaves nothing to a reader who was sent it without its folder.
"use strict";
const { test, before } = require("node:test");
const assert = require("node:assert/strict");
const { execFileSync, spawnSync } = require("node:child_process");
const { mkdirSync, readFileSync } = require("node:fs");
const { dirname, join } = require("node:path");
const { synod, folder, open, page_of_run } = require("./pages.cjs");

/** What a command says, and its page. */
function run(...words) {
  const said = spawnSync(synod, words, { cwd: folder, encoding: "utf8" }).stdout;
  return { said, file: join(folder, said.match(/^report +(.*)/m)[1]) };
}

/** The text of the file that a button of a figure saves. */
async function saved(page, figure, name) {
  const download = page.waitForEvent("download");
  await page.locator(figure).getByRole("button", { name }).click();
  return readFileSync(await (await download).path(), "utf8");
}

let missed;
before(() => {
  missed = run("raft", "crash=3", "for=2s", "rate=20/s", "outage<1s", "seeds=3");
});

test("nothing passes below a limit that all runs miss", async () => {
  const { page } = await open(missed.file);
  await page.$$eval("details", parts => parts.forEach(part => part.open = true));
  assert.match(await page.textContent(".answer"), /FAIL/);
  assert.doesNotMatch(await page.innerText("main") + await page.textContent("#run"), /0 of 3 failed|\bpass\b/);
});

test("the command of the worst run is in plain sight, and needs no folder", async () => {
  const { page } = await open(missed.file, { viewport: { width: 1280, height: 800 } });
  assert.ok((await page.locator(".next").boundingBox()).y < 500);
  const elsewhere = join(folder, "elsewhere");
  mkdirSync(elsewhere);
  const replay = (command, cwd) => execFileSync("sh", ["-c", command.replace(/^synod/, '"$0"'), synod], { cwd, encoding: "utf8", stdio: "pipe" });
  const [own, of_terminal] = [replay(await page.textContent(".next code"), elsewhere), replay(missed.said.match(/^next +(.*)/m)[1], folder)];
  assert.match(own, /FAIL/);
  assert.deepEqual(own.split("\n").slice(0, 3), of_terminal.split("\n").slice(0, 3));
});

test("the data of a timeline has the times of its run", async () => {
  const { page } = await open(missed.file);
  const data = await saved(page, "#fig-run", "Save data");
  assert.equal(data, readFileSync(join(dirname(missed.file), "figures/fig-run.csv"), "utf8"));
  assert.match(await saved(page, "#fig-run", "Save as SVG"), /^<svg/);

  const [, from, until] = data.match(/,([\d.]+),([\d.]+),down/), [, seed] = missed.said.match(/typical seed (\d+)/);
  const steps = execFileSync(synod, ["trace", dirname(missed.file), "--seed", seed, "--all"], { encoding: "utf8", stdio: "pipe", maxBuffer: 1e8 });
  assert.match(steps, new RegExp(`${(+from).toFixed(9)} .* # crash`));
  assert.equal((until - from).toFixed(9), "2.000000000");
  assert.doesNotMatch(data, /\.\d{10}/);
});

test("the page of a run holds all its requests, and its table covers the run", async () => {
  const { page } = await open(page_of_run("requests", "raft", "crash=leader", "--seed", "0"));
  const [, count] = (await page.textContent("main")).match(/of (\d+) requests were answered/);
  const data = await saved(page, "#fig-requests", "Save data");
  assert.equal(data.trim().split("\n").length - 1, +count);
  assert.doesNotMatch(data, /\.\d{10}/);
  assert.ok(+await page.locator("#fig-requests tbody tr:last-child td").first().textContent() > 8);
});

test("a comparison states the difference", async () => {
  const { page } = await open(run("compare", "raft", "pbft", "crash=leader", "seeds=10", "--no-extra-runs").file);
  assert.match(await page.textContent(".answer + .said"), /pbft is \d+ ms worse than raft, interval/);
});

test("a review says what is needed, and on a phone that its table goes on", async () => {
  const { file } = run("review", "etcd", "failures=region", "seeds=1");
  for (const width of [1000, 390]) {
    const { page } = await open(file, { viewport: { width, height: 800 } });
    assert.match(await page.textContent("main"), /2 of 4 voters remain, and 3 are needed; to change that, set layouts/);
    await page.locator(".more:has(+ .wide > .result)").first().waitFor({ state: width === 390 ? "visible" : "hidden" });
  }
});
