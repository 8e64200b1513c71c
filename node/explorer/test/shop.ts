// A shop at an origin of its own, and a customer with a phone, for the tests of the wallet.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { resolve } from "node:path";
import { build } from "esbuild";
import { type BrowserContext, type Page } from "playwright-core";
import { browse } from "../../../sdk/typescript/test/browser.js";
import { command } from "../../../sdk/typescript/test/dev.js";
import { says, useBuiltFiles } from "./tab.js";

export const PASSPHRASE = "correct horse";

/** Returns the blocks of code in one language on a page of the book. */
export const blocksOf = (page: string, language: string) =>
  [...readFileSync(`../../docs/${page}`, "utf8").matchAll(/^```(\w*)\n(.*?)^```$/gms)]
    .filter(([, found]) => found === language)
    .map(([, , code]) => code!);

/**
 * Serves the page of "Let customers pay", with the client that `object client` generates. `values`
 * are the constants of its script. Tests can use its variables, and the library as `smt`.
 */
export async function serveShop(values: Record<string, string>, rpc: string[]) {
  const folder = resolve(`out/shop-${process.pid}`);
  mkdirSync(folder, { recursive: true });
  await command(
    "object",
    "client",
    values.MARKET!,
    "--language",
    "typescript",
    "--out",
    folder,
    "--library",
    "copy",
    "--yes",
    ...rpc,
  );
  const contents = `${blocksOf("apps/checkout.md", "ts")[0]}
    import * as smt from "./smt-client/index.js";
    Object.assign(window, { smt, connection, wallet, market });`;
  const { outputFiles } = await build({
    stdin: { contents, loader: "ts", resolveDir: folder },
    plugins: [
      {
        name: "library",
        // A change of the library then needs no new node.
        setup: ({ onResolve }) =>
          onResolve({ filter: /smt-client/ }, () => ({
            path: resolve("../../sdk/typescript/dist/smt-client.js"),
          })),
      },
    ],
    define: Object.fromEntries(
      Object.entries(values).map(([name, value]) => [name, JSON.stringify(value)]),
    ),
    bundle: true,
    format: "esm",
    write: false,
  });
  const page = `<!doctype html><title>Shop</title><button id=button>Buy</button><main></main>
    <script>var show = (text) => document.querySelector("main").textContent = text;</script>
    <script type=module src=/shop.js></script>`;
  const server = createServer(({ url }, response) =>
    url === "/shop.js"
      ? response.setHeader("content-type", "text/javascript").end(outputFiles[0]!.text)
      : response.setHeader("content-type", "text/html").end(page),
  ).unref();
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (name = "shop") => `http://${name}.localhost:${(server.address() as AddressInfo).port}`;
}

/** Lends a test a browser of a phone's size. Errors that its pages do not catch fail the test. */
export async function withPhone(use: (phone: BrowserContext) => Promise<void>) {
  await browse(async (browser) => {
    const phone = await browser.newContext({
      viewport: { width: 390, height: 844 },
      isMobile: true,
      hasTouch: true,
      ignoreHTTPSErrors: true,
    });
    const errors: string[] = [];
    phone.on("weberror", (error) => errors.push(error.error().message));
    phone.on("console", (message) => {
      if (
        /violates the following Content Security Policy directive: "(?!frame-anc)/.test(
          message.text(),
        )
      )
        errors.push(message.text());
    });
    phone.setDefaultTimeout(120_000);
    await useBuiltFiles(phone);
    await use(phone);
    assert.deepEqual(errors, []);
  });
}

export async function visit(phone: BrowserContext, url: string): Promise<Page> {
  const tab = await phone.newPage();
  await tab.goto(url);
  return tab;
}

/** Clicks the shop's button, and returns the wallet's window. `action` replaces what it does. */
export async function click(shop: Page, action?: string): Promise<Page> {
  await shop.evaluate(`show("")`);
  if (action)
    await shop.evaluate(`void (button.onclick = () => Promise.resolve(${action}).then(
      (result) => show("returns " + (result?.amount ?? result)), (error) => show("fails with " + error.kind)))`);
  const [popup] = await Promise.all([shop.waitForEvent("popup"), shop.click("#button")]);
  await popup.setViewportSize({ width: 390, height: 844 });
  return popup;
}

async function choosePassphrase(wallet: Page) {
  await wallet.fill("[name=passphrase]", PASSPHRASE);
  await wallet.fill("[name=again]", PASSPHRASE);
  await wallet.click("text=Open the wallet");
}

/** Makes a wallet, and returns its phrase. `look` is called in each view. */
export async function makeWallet(wallet: Page, look = async (_name: string) => {}) {
  await wallet.waitForSelector("text=Make a new wallet");
  await look("start");
  await wallet.click("text=Make a new wallet");
  await wallet.waitForSelector(".words");
  const words = await wallet.locator(".words li").allTextContents();
  await look("phrase");
  await wallet.click("text=I have written them down");
  for (const number of [5, 19]) await wallet.fill(`[name=word${number}]`, words[number - 1]!);
  await look("passphrase");
  await choosePassphrase(wallet);
  return words.join(" ");
}

export async function recoverWallet(wallet: Page, phrase: string) {
  await wallet.click("text=Enter a recovery phrase");
  await wallet.fill("[name=phrase]", phrase);
  await choosePassphrase(wallet);
}

export async function useFaucet(wallet: Page) {
  await wallet.click("text=Get money from the faucet");
  await wallet.waitForFunction(
    () => Number(document.querySelector<HTMLDataElement>("#balance data")?.value) > 0,
  );
}

export async function approve(wallet: Page, button = "button.primary") {
  await wallet.fill("[name=passphrase]", PASSPHRASE);
  await wallet.click(button);
}

export async function addAsset(wallet: Page, address: string, shown: string | RegExp) {
  await wallet.fill("[name=asset]", address);
  await wallet.click("button:text-is('Add')");
  await says(wallet, shown);
}
