// Measures what an open page costs a network in one process, on Linux: SMT_NODE=path/to/smt-node node cost.js [SHARDS] [SECONDS]
// One page is lost in the noise of the whole process. So it shows the endpoint's threads with one page, and all threads with many.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { chromium } from "playwright-core";

const MANY = 16;
const [shards = "3", seconds = "10"] = process.argv.slice(2);
const { SMT_NODE, ...env } = process.env;
const node = spawn(SMT_NODE, ["dev", "--json", "--shards", shards, "--rpc-port", "0"], { env, stdio: ["ignore", "pipe", "inherit"] });
const [line] = await once(createInterface(node.stdout), "line");
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });

/** CPU time so far in nanoseconds: of the endpoint's threads, and of the process with the threads that have ended. */
function used() {
  const read = (file) => readFileSync(`/proc/${node.pid}/${file}`, "utf8");
  const own = readdirSync(`/proc/${node.pid}/task`).filter((task) => read(`task/${task}/comm`) === "rpc\n");
  const [user, system] = read("stat").split(" ").slice(13);
  return [own.reduce((sum, task) => sum + parseInt(read(`task/${task}/schedstat`)), 0), (Number(user) + Number(system)) * 1e7];
}

/** The same in per cent of a core, while some pages are open. */
async function measure(pages, view) {
  const context = await browser.newContext({ reducedMotion: "reduce" });
  for (let count = 0; count < pages; count++) await (await context.newPage()).goto(`${JSON.parse(line).rpc[0].url}#/${view}`);
  await sleep(2000);
  const before = used();
  await sleep(1000 * seconds);
  const shares = used().map((time, at) => (time - before[at]) / 1e7 / seconds);
  await context.close();
  return shares;
}

try {
  for (const view of ["", "replicas"]) {
    const [before, one, many, after] = [await measure(0), await measure(1, view), await measure(MANY, view), await measure(0)];
    const each = (found, at, pages) => ((found[at] - (before[at] + after[at]) / 2) / pages).toFixed(2);
    console.log(`#/${view}: endpoint ${each(one, 0, 1)} % for one page; process ${each(many, 1, MANY)} % for each of ${MANY}`);
    console.log(`  without a page, before and after: endpoint ${before[0].toFixed(2)}, ${after[0].toFixed(2)} %; process ${before[1].toFixed(1)}, ${after[1].toFixed(1)} %`);
  }
} finally {
  await browser.close();
  node.kill();
}
