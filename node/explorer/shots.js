// Takes screenshots of the views in both sizes and themes:
//   SMT_NODE=path/to/smt-node node shots.js [--book] [FLAGS of smt-node dev]
// They go to out/shots, and VIEWS=network,object limits them. With --book it renews the pictures of
// README and the book instead.
import { startTraffic, withNetwork, withTab } from "./stage.js";

process.chdir(import.meta.dirname);
const flags = process.argv.slice(2);

async function show(tab, link) {
  await tab.evaluate((link) => (location.hash = link), link);
  await tab.mouse.move(0, 0);
  await tab.waitForTimeout(2500);
  await tab.waitForFunction(() => !document.querySelector("[aria-busy=true]"));
}

async function shootAll(tab, views) {
  for (const [name, link] of Object.entries(views)) {
    if (process.env.VIEWS && !process.env.VIEWS.split(",").includes(name)) continue;
    await show(tab, link);
    for (const [size, width] of [
      ["phone", 390],
      ["desktop", 1280],
    ]) {
      await tab.setViewportSize({ width, height: 800 });
      for (const colorScheme of ["light", "dark"]) {
        await tab.emulateMedia({ colorScheme });
        await tab.waitForTimeout(200);
        await tab.screenshot({
          path: `out/shots/${name}-${size}-${colorScheme}.png`,
          fullPage: true,
        });
      }
    }
  }
}

async function forReview(tab, url) {
  await shootAll(tab, { empty: "#/" });
  const links = await startTraffic(tab, url);
  const shard = await tab.locator(".cell").first().getAttribute("href");
  const sections = ["payments", "objects", "triangle", "operators", "replicas", "proof"].map(
    (name) => [name, `#/${name}`],
  );
  await shootAll(tab, {
    ...links,
    shard,
    ...Object.fromEntries(sections),
    wallet: "#/wallet",
    network: "#/",
  });
}

async function forBook(tab, url) {
  await tab.emulateMedia({ colorScheme: "dark" });
  const { payment } = await startTraffic(tab, url);
  // The charts need some history.
  await tab.waitForTimeout(80_000);
  for (const [name, link, height] of [
    ["network", "#/", 1150],
    ["payment", `${payment}/checks`, 800],
  ]) {
    await tab.setViewportSize({ width: 1280, height });
    await show(tab, link);
    await tab.screenshot({ path: `../../docs/pictures/${name}.jpg`, quality: 90 });
  }
}

await withNetwork(
  flags.filter((flag) => flag !== "--book"),
  ([url]) =>
    withTab(async (tab) => {
      await tab.goto(`${url}#/proof`);
      await tab.click("text=I have compared it: pin it");
      await tab.waitForSelector("text=Forget the pinned hash");
      await (flags.includes("--book") ? forBook : forReview)(tab, url);
    }),
);
