// Measures what an open page costs the network and the browser, on Linux:
//   SMT_NODE=path/to/smt-node node cost.js [SHARDS]
// VIEWS=network,object limits the views. Each is measured under the sample traffic of another
// browser, and idle. Subtract the line "no page". The whole network's figure is noisy, so that of
// its endpoints' threads is shown too.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { startTraffic, withNetwork, withTab } from "./stage.js";

/** Less than the half minute after which a page without input slows down. */
const SECONDS = 20;
const [shards = "3"] = process.argv.slice(2);
const views = (process.env.VIEWS ?? "network,operators,replicas,account,object").split(",");
const sum = (numbers) => numbers.reduce((all, one) => all + one, 0);

/** CPU seconds so far: of the endpoints' threads, and of the whole process. */
function usedByNetwork(pid) {
  const read = (file) =>
    existsSync(`/proc/${pid}/${file}`) ? readFileSync(`/proc/${pid}/${file}`, "utf8") : "0";
  const all = sum(read("stat").split(" ").slice(13, 15).map(Number)) / 100;
  // The endpoints' threads come and go, so their time is what the other threads leave.
  const others = readdirSync(`/proc/${pid}/task`).filter(
    (task) => read(`task/${task}/comm`) !== "rpc\n",
  );
  return [all - sum(others.map((task) => parseInt(read(`task/${task}/schedstat`)))) / 1e9, all];
}

/** Per cent of a core. The page's share is that of the browser's renderers. */
async function measure(tab, pid) {
  const browser = await tab.context().browser().newBrowserCDPSession();
  const used = async () => {
    const { processInfo } = await browser.send("SystemInfo.getProcessInfo");
    const timeOf = (processes) => sum(processes.map(({ cpuTime }) => cpuTime));
    return [
      ...usedByNetwork(pid),
      timeOf(processInfo.filter(({ type }) => type === "renderer")),
      timeOf(processInfo),
    ];
  };
  const before = await used();
  await sleep(1000 * SECONDS);
  const [endpoints, network, renderers, all] = (await used()).map((time, at) =>
    ((100 * (time - before[at])) / SECONDS).toFixed(2),
  );
  return `endpoints ${endpoints} %, whole network ${network} %; page ${renderers} %, whole browser ${all} %`;
}

await withNetwork(["--shards", shards], ([url], pid) =>
  withTab(async (tab) => {
    const links = { network: "#/" };
    const report = async (state) => {
      await tab.goto("about:blank");
      console.log(`${state}, no page: ${await measure(tab, pid)}`);
      for (const view of views) {
        await tab.goto(url + (links[view] ?? `#/${view}`));
        for (const pace of ["in use", "left open"]) {
          await sleep(8000);
          console.log(`${state}, ${view}, ${pace}: ${await measure(tab, pid)}`);
        }
      }
    };
    await withTab(async (sender) => {
      // The traffic must not end after its two minutes.
      await sender.addInitScript(() => {
        const start = setTimeout;
        window.setTimeout = (run, ms, ...rest) => (ms === 120_000 ? 0 : start(run, ms, ...rest));
      });
      Object.assign(links, await startTraffic(sender, url));
      // The node caches what the start page requests, so a second such page would hide the cost of
      // the first.
      await sender.goto(`${url}#/nowhere`);
      await report("under load");
    });
    await report("idle");
  }),
);
