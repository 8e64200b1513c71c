import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { after } from "node:test";
import { type Browser, chromium, type Page } from "playwright-core";

const found = ["chromium", "chromium-browser", "google-chrome"].flatMap((name) => {
  try {
    return [execFileSync("which", [name], { encoding: "utf8" }).trim()];
  } catch {
    return [];
  }
});

export const skipBrowser = found.length === 0 && "there is no Chromium on the PATH";

let launched: Browser | undefined;
after(() => launched?.close());

/**
 * Lends a test the browser, without pages or stored data. The tests of a file share one, because
 * Chromium is slow to start.
 */
export async function browse(use: (browser: Browser) => Promise<void>) {
  const browser = (launched ??= await chromium.launch({
    executablePath: found[0]!,
    args: ["--no-sandbox"],
  }));
  await use(browser).finally(() =>
    Promise.all(browser.contexts().map((context) => context.close())),
  );
}

/** Opens a page in two tabs. Errors that they do not catch fail the test. */
export async function tabs(url: string, use: (ann: Page, bob: Page) => Promise<void>) {
  await browse(async (browser) => {
    const context = await browser.newContext();
    const both = [await context.newPage(), await context.newPage()] as const;
    const errors: string[] = [];
    for (const tab of both) {
      tab.on("pageerror", (error) => errors.push(error.message));
      tab.setDefaultTimeout(20_000);
      await tab.goto(url);
      await tab.waitForSelector("#status:has-text('connected'), #offline[hidden]", {
        state: "attached",
      });
    }
    await use(...both);
    assert.deepEqual(errors, []);
  });
}

/** Waits until the element with this id has the text. */
export const shows = (tab: Page, id: string, text: string) =>
  tab.waitForFunction(
    ([id, text]) => document.getElementById(id!)?.textContent?.includes(text!),
    [id, text],
  );
