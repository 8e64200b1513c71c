// The page's wallet and its check of receipts, when the user reloads, has two tabs, or has a node
// that lies.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { type Page } from "playwright-core";
import { Key } from "../../../sdk/typescript/src/index.js";
import { browse, skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { launch, skip } from "../../../sdk/typescript/test/dev.js";
import { genesis } from "../../../sdk/typescript/test/genesis.js";
import { call } from "./nodes.js";
import { open, openWallet, pinGenesis, says, useBuiltFiles } from "./tab.js";

const options = { skip: skip || skipBrowser };
const payee = Key.make().address("smtdev");
let network: Awaited<ReturnType<typeof launch>> | undefined;
const url = () => network!.urls[0]!;

before(async () => {
  if (!options.skip) network = await launch("--shards", "1", "--epoch-ms", "200");
});
after(() => network?.node.kill());

async function pay(tab: Page) {
  await tab.fill("[name=payee]", payee);
  await tab.fill("[name=amount]", "250");
  await tab.fill("[name=memo]", "tea");
  await tab.click("form button:text-is('Pay')");
}

test(
  "a payment that a reload has interrupted is finished and shown, and the next equal one is a second payment",
  options,
  async () => {
    let hasReceipts = false;
    await open(
      url(),
      async (tab) => {
        await openWallet(tab);
        const address = await tab.textContent("#address");
        await pay(tab);
        await says(tab, "−250");
        await tab.reload();
        await says(tab, /250 to .* for tea: still open/);
        hasReceipts = true;
        await says(tab, /250 to .* for tea: it has gone through/);
        await pay(tab);
        await says(tab, "Paid, and irrevocable");
        assert.equal((await call(url(), "smt_getAccount", { address })).next_seq, "2");
      },
      (message) => (hasReceipts ? message : message.replace(/"receipt":"\w+"/, '"receipt":"00"')),
    );
  },
);

test("after a reload, paying again continues a payment that is still open", options, async () => {
  let hasReceipts = false;
  await open(
    url(),
    async (tab) => {
      await openWallet(tab);
      const address = await tab.textContent("#address");
      await pay(tab);
      await says(tab, "−250");
      await tab.reload();
      await says(tab, "still open");
      await pay(tab);
      await says(tab, "Waiting for a quorum");
      hasReceipts = true;
      await says(tab, "Paid, and irrevocable");
      assert.equal((await call(url(), "smt_getAccount", { address })).next_seq, "1");
    },
    (message) => (hasReceipts ? message : message.replace(/"receipt":"\w+"/, '"receipt":"00"')),
  );
});

test("an open payment can be cancelled, and its cancellation has a page", options, async () => {
  let isWithheld = true;
  await open(
    url(),
    async (tab) => {
      await openWallet(tab);
      const address = await tab.textContent("#address");
      await pay(tab);
      await tab.waitForFunction(() => Object.keys(localStorage).join().includes("open payment"));
      await tab.reload();
      await tab.click("#unfinished button:text-is('Cancel')");
      await says(tab, "keeps trying to cancel it");
      // The wish outlasts a reload, or the page would send the payment again.
      await tab.reload();
      await says(tab, "keeps trying to cancel it");
      isWithheld = false;
      await says(tab, /250 to .* for tea: it is cancelled/);
      await says(tab, "cancellation");
      await tab.click("#unfinished a[href*=payment]");
      await says(tab, "A cancellation moves no money");
      await says(tab, /Request id[0-9a-f-]{36} checked/);
      assert.equal((await call(url(), "smt_getAccount", { address })).next_seq, "1");
    },
    (message) => (isWithheld ? message.replace('"state":"unused"', '"state":"pending"') : message),
  );
});

test(
  "a development network says only once that nothing is pinned, and its lists name the payee",
  options,
  () =>
    open(url(), async (tab) => {
      await openWallet(tab);
      await pay(tab);
      await says(tab, "−250");
      await tab.goto(`${url()}/#/`);
      await tab.click(`#newest-payments tr:has([href$="${payee}"]) a >> nth=0`);
      await tab.waitForSelector(".mark:text-is('checked')");
      assert.deepEqual((await tab.innerText("body")).match(/pinned|pin the genesis/gi), ["pinned"]);
      assert.equal(await tab.locator(".good").count(), 0);
    }),
);

test(
  "a foreign genesis raises an alarm, and so does a report that contradicts the receipt",
  options,
  async () => {
    let lie = (message: string) => message;
    await open(
      url(),
      async (tab) => {
        await pinGenesis(tab);
        await openWallet(tab);
        await pay(tab);
        await tab.click("text=See its way");
        await says(tab, "has checked the receipt");
        for (const [from, to, alert] of [
          [/"file":"\w+"/, `"file":"${genesis.file}"`, "The receipt cannot be checked"],
          [/"memo":"746561"/, '"memo":"746562"', "FALSE"],
          [/"seq":"0"/, '"seq":"1"', "FALSE"],
          [/"request_id":"0/, '"request_id":"1', "FALSE"],
        ] as const) {
          lie = (message) => message.replace(from, to).replace(/"stage":"\w+"/, '"stage":"proven"');
          await tab.reload();
          await tab.locator("main [role=alert]", { hasText: alert }).waitFor();
          assert.equal(await tab.locator(".steps .done:has-text('proven')").count(), 0);
          if (alert === "FALSE")
            await says(tab, "Memotea verifiedPayer's payment number0 verified");
          else assert.equal(await tab.locator(".good").count(), 0);
        }
      },
      (message) => lie(message),
    );
  },
);

test(
  "a tab never replaces the key of another, and deletes it only after a question",
  options,
  async () => {
    await browse(async (browser) => {
      const context = await browser.newContext();
      await useBuiltFiles(context);
      const [ann, bob] = [await context.newPage(), await context.newPage()];
      // This tab does not hear of the other's key in time.
      await bob.addInitScript(
        "addEventListener('storage', (event) => event.stopImmediatePropagation())",
      );
      for (const tab of [ann, bob]) await tab.goto(`${url()}#/wallet`);
      await bob.waitForSelector("text=Make a key");
      await ann.click("text=Make a key");
      const address = await ann.textContent("#address");
      await bob.waitForFunction(() => localStorage.length > 0);
      await bob.click("text=Make a key");
      await says(bob, "Another tab has stored a key already");
      await bob.click("text=The secret key");
      // Playwright answers the question with no.
      await bob.click("text=Delete it from this browser");
      await ann.reload();
      assert.deepEqual(
        [await ann.textContent("#address"), await bob.textContent("#address")],
        [address, address],
      );
    });
  },
);
