import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chromium, type Page } from "playwright-core";

const found = ["chromium", "chromium-browser", "google-chrome"].flatMap((name) => {
  try {
    return [execFileSync("which", [name], { encoding: "utf8" }).trim()];
  } catch {
    return [];
  }
});

export const skipBrowser = found.length === 0 && "there is no Chromium on the PATH";

/** Opens a page. Errors that it does not catch, and whatever its security policy refuses, fail the test. `alter` changes what the node says. */
export async function open(url: string, use: (tab: Page) => Promise<void>, alter?: (message: string) => string) {
  const browser = await chromium.launch({ executablePath: found[0]!, args: ["--no-sandbox"] });
  try {
    const tab = await browser.newPage();
    const errors: string[] = [];
    tab.on("pageerror", (error) => errors.push(error.message));
    tab.on("console", (message) => message.text().includes("Content Security Policy") && errors.push(message.text()));
    tab.setDefaultTimeout(20_000);
    if (alter) {
      await tab.route(/\/$/, async (route) => {
        if (route.request().method() !== "POST") return route.continue();
        // The tab may be closed meanwhile.
        await route.fetch().then(async (response) => route.fulfill({ response, body: alter(await response.text()) })).catch(() => undefined);
      });
      await tab.routeWebSocket(/./, (socket) => {
        const node = socket.connectToServer();
        node.onMessage((message) => socket.send(alter(String(message))));
      });
    }
    await tab.goto(url);
    await use(tab);
    assert.deepEqual(errors, []);
  } finally {
    await browser.close();
  }
}

/** Makes a key in the page of a node, with money from the faucet. */
export async function openWallet(tab: Page) {
  await tab.click("nav >> text=Wallet");
  await tab.click("text=Make a key");
  await tab.click("text=Get money from the faucet");
  await tab.waitForFunction(() => Number(document.querySelector<HTMLDataElement>("#balance data")?.value) > 0);
}

/** Opens a page in two tabs. Errors that they do not catch fail the test. */
export async function tabs(url: string, use: (ann: Page, bob: Page) => Promise<void>) {
  const browser = await chromium.launch({ executablePath: found[0]!, args: ["--no-sandbox"] });
  try {
    const context = await browser.newContext();
    const both = [await context.newPage(), await context.newPage()] as const;
    const errors: string[] = [];
    for (const tab of both) {
      tab.on("pageerror", (error) => errors.push(error.message));
      tab.setDefaultTimeout(20_000);
      await tab.goto(url);
      await shows(tab, "status", "connected");
    }
    await use(...both);
    assert.deepEqual(errors, []);
  } finally {
    await browser.close();
  }
}

/** Waits until the element with this id has the text. */
export const shows = (tab: Page, id: string, text: string) =>
  tab.waitForFunction(([id, text]) => document.getElementById(id!)?.textContent?.includes(text!), [id, text]);
