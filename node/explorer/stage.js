// A development network and a browser, for shots.js and cost.js.
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { chromium } from "playwright-core";
import { circuits, launch } from "../../sdk/typescript/test/launcher.mjs";

const { CHROMIUM = "/usr/bin/chromium" } = process.env;

/**
 * Runs `smt-node dev` with these flags while `use` runs. With SMT_CIRCUITS, the network is proven.
 */
export async function withNetwork(flags, use) {
  const proving =
    circuits && !flags.some((flag) => flag.startsWith("--circuits"))
      ? ["--circuits", circuits]
      : [];
  const { node, urls } = await launch(...proving, ...flags);
  await use(urls, node.pid).finally(() => node.kill());
}

/**
 * Runs a browser with one tab while `use` runs. The tab gets the files of dist instead of those
 * that the node has embedded.
 */
export async function withTab(use) {
  const browser = await chromium.launch({
    executablePath: CHROMIUM,
    args: ["--no-sandbox", "--font-render-hinting=none", "--disable-lcd-text"],
  });
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 } });
  await context.route(/\.(js|css|wasm)$/, (route) => {
    const path = join(import.meta.dirname, "dist", basename(route.request().url()));
    return existsSync(path) ? route.fulfill({ path }) : route.fallback();
  });
  context.on("weberror", (error) => console.error(error.error()));
  await use(await context.newPage()).finally(() => browser.close());
}

/**
 * Starts the sample traffic, and returns the links of a payment, an account, an object and an
 * operation.
 */
export async function startTraffic(tab, url) {
  await tab.goto(`${url}#/`);
  await tab.click("text=Send sample traffic");
  const link = (selector) => tab.locator(selector).first().getAttribute("href");
  return {
    operation: await link("#newest-operations a:has-text('post')"),
    object: await link("#busiest-objects a:has-text('Chat')"),
    payment: await link("#newest-payments a[href^='#/payment/']"),
    account: await link("#newest-payments a[href^='#/account/']"),
  };
}
