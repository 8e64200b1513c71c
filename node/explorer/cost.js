// Measures what an open page costs the network and the browser, on Linux: SMT_NODE=path/to/smt-node node cost.js [SHARDS] [SECONDS]
// VIEWS=network,object limits the views. Each is measured under the sample traffic of another browser, and idle.
// One page is lost in the noise of a whole network in one process, so the network's figure is that of the threads of all its endpoints.
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { startTraffic, withNetwork, withTab } from "./stage.js";

const [shards = "3", seconds = "20"] = process.argv.slice(2);
const views = (process.env.VIEWS ?? "network,operators,replicas,account,object").split(",");
const sum = (numbers) => numbers.reduce((all, one) => all + one, 0);

/** CPU seconds so far. */
function usedByEndpoints(pid) {
  const read = (task, file) => readFileSync(`/proc/${pid}/task/${task}/${file}`, "utf8");
  return sum(readdirSync(`/proc/${pid}/task`).filter((task) => read(task, "comm") === "rpc\n").map((task) => parseInt(read(task, "schedstat")))) / 1e9;
}

/** Per cent of a core while a tab shows a URL: of the endpoints, the browser's renderers, and all its processes. */
async function measure(tab, pid, url) {
  const browser = await tab.context().browser().newBrowserCDPSession();
  const used = async () => {
    const { processInfo } = await browser.send("SystemInfo.getProcessInfo");
    const timeOf = (processes) => sum(processes.map(({ cpuTime }) => cpuTime));
    return [usedByEndpoints(pid), timeOf(processInfo.filter(({ type }) => type === "renderer")), timeOf(processInfo)];
  };
  await tab.goto(url);
  await sleep(6000);
  const before = await used();
  await sleep(1000 * seconds);
  const [endpoints, renderers, all] = (await used()).map((time, at) => ((100 * (time - before[at])) / seconds).toFixed(2));
  return `endpoints ${endpoints} %, page ${renderers} %, whole browser ${all} %`;
}

await withNetwork(["--shards", shards], ([url], pid) => withTab(async (tab) => {
  const links = { network: "#/" };
  const report = async (state) => {
    console.log(`${state}, no page: ${await measure(tab, pid, "about:blank")}`);
    for (const view of views) console.log(`${state}, ${view}: ${await measure(tab, pid, url + (links[view] ?? `#/${view}`))}`);
  };
  await withTab(async (sender) => {
    // The traffic must not end after its two minutes.
    await sender.addInitScript(() => {
      const start = setTimeout;
      window.setTimeout = (run, ms, ...rest) => (ms === 120_000 ? 0 : start(run, ms, ...rest));
    });
    Object.assign(links, await startTraffic(sender, url));
    // The node caches what the start page requests, so a second such page would hide the cost of the first.
    await sender.goto(`${url}#/nowhere`);
    await report("under load");
  });
  await report("idle");
}));
