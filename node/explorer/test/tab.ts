import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { type BrowserContext, type Page } from "playwright-core";
import { browse } from "../../../sdk/typescript/test/browser.js";

/**
 * Serves the files of `dist` instead of those that the node has embedded, so that a change of the
 * page needs no new node.
 */
export async function useBuiltFiles(where: Page | BrowserContext) {
  await where.route(/\.(js|css|wasm)$/, (route) => {
    const path = `dist/${basename(route.request().url())}`;
    return existsSync(path) ? route.fulfill({ path }) : route.fallback();
  });
}

/**
 * Opens a page. Errors that it does not catch, and whatever its security policy refuses, fail the
 * test. `alter` changes the node's messages.
 */
export async function open(
  url: string,
  use: (tab: Page) => Promise<void>,
  alter?: (message: string) => string,
) {
  await browse(async (browser) => {
    const tab = await browser.newPage();
    const errors: string[] = [];
    tab.on("pageerror", (error) => errors.push(error.message));
    tab.on(
      "console",
      (message) =>
        message.text().includes("Content Security Policy") && errors.push(message.text()),
    );
    tab.setDefaultTimeout(120_000);
    await useBuiltFiles(tab);
    if (alter) {
      await tab.route(/\/$/, async (route) => {
        if (route.request().method() !== "POST") return route.continue();
        // The tab may be closed meanwhile.
        await route
          .fetch()
          .then(async (response) => route.fulfill({ response, body: alter(await response.text()) }))
          .catch(() => undefined);
      });
      await tab.routeWebSocket(/./, (socket) => {
        const node = socket.connectToServer();
        node.onMessage((message) =>
          socket.send(typeof message === "string" ? alter(message) : message),
        );
      });
    }
    await tab.goto(url);
    await use(tab);
    assert.deepEqual(errors, []);
  });
}

/** Pins the node's genesis, without which nothing is green. */
export async function pinGenesis(tab: Page) {
  await tab.click("nav >> text=Proof");
  await tab.click("text=I have compared it: pin it");
  await tab.waitForSelector("text=Forget the pinned hash");
}

export const says = (tab: Page, text: string | RegExp) =>
  tab
    .locator("main", { hasText: text })
    .waitFor()
    .catch(async () => assert.fail(`expected ${text}, not: ${await tab.textContent("main")}`));

/** Opens the checks behind a payment's summary. */
export const openChecks = (tab: Page) => tab.click("text=How this was checked");
