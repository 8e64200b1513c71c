// A payment's page, with an honest node and with one that lies.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Key } from "../../../sdk/typescript/src/index.js";
import { skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { command, launch, skip } from "../../../sdk/typescript/test/dev.js";
import { genesis } from "../../../sdk/typescript/test/genesis.js";
import { payer } from "./nodes.js";
import { open, openChecks, pinGenesis, says } from "./tab.js";

const options = { skip: skip || skipBrowser };
const payee = Key.make().address("smtdev");
let network: Awaited<ReturnType<typeof launch>> | undefined;
const url = () => network!.urls[0]!;

before(async () => {
  if (!options.skip) network = await launch("--shards", "1", "--epoch-ms", "200");
});
after(() => network?.node.kill());

const pay = async () => (await payer(url())).pay(payee, 250n, "tea");

test(
  "a development network says only once that nothing is pinned, and its lists name the payee",
  options,
  () =>
    open(url(), async (tab) => {
      await pay();
      await tab.click(`#newest-payments tr:has([href$="${payee}"]) a >> nth=0`);
      await says(
        tab,
        /^.*From.*To.*Amount250Date.*\d{4}.*ForteaPaid, and final.How this was checked$/,
      );
      assert.equal(await tab.locator("main .mark").count(), 0);
      await openChecks(tab);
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
        const summary = `${url()}#/payment/${await pay()}`;
        await tab.goto(`${summary}/checks`);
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
        lie = (message) => message.replace('"amount":"250"', '"amount":"999"');
        await tab.goto(summary);
        await tab.reload();
        await says(tab, /FALSE \(amount\).*Amount250/);
        lie = (message) => message.replace(/"receipt":"\w+"/, '"receipt":"00"');
        await tab.reload();
        await says(tab, "The receipt from this node is FALSE");
        assert.doesNotMatch(await tab.innerText("main"), /Paid/);
      },
      (message) => lie(message),
    );
  },
);

test("a cancellation says that it moves no money", options, async () => {
  const id = (await command("wallet", "new-id")).trim();
  const flags = ["--from", "dev0", "--json", "--rpc", url()];
  const cancelled = JSON.parse(await command("wallet", "cancel", id, ...flags));
  await open(`${url()}#/payment/${cancelled.id}`, async (tab) => {
    await says(tab, "A cancellation moves no money");
    await openChecks(tab);
    await says(tab, `Request id${id} checked`);
  });
});
