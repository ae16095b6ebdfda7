// Makes the manual's screenshots of the report and the run viewer: node scenarios/tests/browser/screenshots.cjs [FOLDER]
//
// Needs `npm ci` in this folder, Chromium, and a built `synod`, which SYNOD may name.
"use strict";
const { execFileSync } = require("node:child_process");
const { mkdtempSync, rmSync } = require("node:fs");
const { tmpdir } = require("node:os");
const { join, resolve } = require("node:path");
const { chromium } = require("playwright-core");

const root = resolve(__dirname, "../../..");
const synod = process.env.SYNOD ?? join(root, "target/debug/synod");
const gallery = process.argv[2] ?? join(root, "reports/gallery");

async function main() {
  const folder = mkdtempSync(join(tmpdir(), "synod-screenshots-"));
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
  const page = await browser.newPage({ viewport: { width: 1000, height: 760 } });
  const open_report = (...words) => {
    execFileSync(synod, [...words, "--no-fail"], { cwd: folder, stdio: "ignore" });
    return page.goto(`file://${folder}/results/latest/report.html`);
  };

  try {
    await open_report("raft", "crash=leader");
    await page.screenshot({ path: join(gallery, "report.png") });

    // The command of the README.
    execFileSync(synod, ["trace", "pbft", "nodes=4", "byzantine=2", "--open"], { cwd: folder, stdio: "ignore" });
    await page.goto(`file://${folder}/results/pbft-seed-0.html`);
    await page.waitForFunction("document.querySelector('#stage').dataset.labels");
    const legend = await page.locator(".stage + .note").boundingBox();
    const clip = { x: 0, y: 0, width: 1000, height: legend.y + legend.height + 8 };
    await page.screenshot({ path: join(gallery, "viewer.png"), fullPage: true, clip });
  } finally {
    await browser.close();
    rmSync(folder, { recursive: true });
  }
}

main();
