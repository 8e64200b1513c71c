// Payments to objects and messages between them, on a network whose money has a name.
import assert from "node:assert/strict";
import { copyFileSync, rmSync } from "node:fs";
import { after, before, describe, test } from "node:test";
import { type Page } from "playwright-core";
import { shows, skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { command, launch, publish, skip, skipCompiler } from "../../../sdk/typescript/test/dev.js";
import { payer } from "./nodes.js";
import { open, openChecks, pinGenesis, says } from "./tab.js";

async function submit(tab: Page, name: string, values: Record<string, string> = {}) {
  for (const [field, value] of Object.entries(values))
    await tab.fill(`#input-${name}-${field}`, value);
  await tab.press(`#call-${name} button[type=submit]`, "Enter");
}

const neverSaysPaid = async (tab: Page) =>
  assert.doesNotMatch(await tab.innerText("main"), /Paid|can spend|has accepted|\naccepted/);

describe("money and messages", { skip: skipBrowser || skip || skipCompiler }, () => {
  let network: Awaited<ReturnType<typeof launch>>;
  let [url, relay, other] = ["", "", ""];
  const pageOf = (object: string) => `${url}#/object/${object}`;
  before(async () => {
    network = await launch("--shards", "3", "--epoch-ms", "500", "--currency", "GOLD:3");
    url = network.urls[0]!;
    const folder = "out/relay";
    rmSync(folder, { recursive: true, force: true });
    await command("object", "new", folder);
    copyFileSync("test/relay.rs", `${folder}/src/lib.rs`);
    const create = async () =>
      JSON.parse(await command("object", "publish", folder, "--json", "--rpc", url)).object;
    [relay, other] = [await create(), await create()];
  });
  after(() => network.node.kill());

  test("a payable method shows its answer or its refusal, and so do the payment's page and the history", () =>
    open(pageOf(relay), async (tab) => {
      await submit(tab, "buy", { item: "7", "-pay": "1.5" });
      await Promise.all([
        shows(tab, "call-buy", "GOLD (1\u00a0500 base units)"),
        shows(tab, "answer-buy", "ticket 7"),
      ]);
      await tab.click("#call-buy .cost a");
      await says(tab, /1.5\sGOLD.*Forbuy\(7\)Paid, and the object has accepted it/);
      await openChecks(tab);
      await says(tab, /Callbuy\(7\).*Resultaccepted.*Answerticket 7/);
      await tab.goBack();
      await tab.goBack();

      await submit(tab, "buy", { item: "8", "-pay": "2" });
      await shows(tab, "answer-buy", "wrong_price: item 8 has another price");
      await shows(tab, "operations", "message with 2\u00a0GOLD");
      await tab.click("#answer-buy a");
      await says(tab, "Refused. The object has sent the money back.");
      await neverSaysPaid(tab);
      await openChecks(tab);
      await says(tab, /Callbuy\(8\).*Resultrefused.*wrong_price.*2\sGOLD is back with the payer/);
      await neverSaysPaid(tab);
      await tab.click(".facts div:has(dt:text-is('From')) a");
      await says(
        tab,
        /returned.*\+2\sGOLD.*wrong_price.*−2\sGOLDrefusedbuy\(8\).*−1.5\sGOLDsnapshottedbuy\(7\)/,
      );
    }));

  test("the page and its form wait for the outcome, and only the right receipt decides it", async () => {
    let receipt: string | undefined;
    let lie = (message: string) => (
      (receipt ??= /"answer":"\w*","receipt":"(\w+)"/.exec(message)?.[1]),
      message
    );
    await open(
      url,
      async (tab) => {
        await pinGenesis(tab);
        const { pay } = await payer(url);
        await tab.goto(`${url}#/payment/${await pay(relay, 1000n, "tip")}`);
        await says(tab, "Paid, and the object has accepted it");
        const summary = `${url}#/payment/${await pay(relay, 1000n, "bribe")}`;
        await tab.goto(`${summary}/checks`);
        await says(tab, "only tips are welcome");
        await neverSaysPaid(tab);
        await tab.waitForSelector("#outcome .claim:has-text('refused') .good");

        // The node passes off the accepted payment's outcome as that of the refused one.
        assert.ok(receipt);
        lie = (message) =>
          message.replace(
            /"refusal":\{[^}]*\},"receipt":"\w+"/,
            `"answer":"f6","receipt":"${receipt}"`,
          );
        await tab.reload();
        await shows(tab, "outcome", "The outcome from this node is FALSE");
        await neverSaysPaid(tab);
        await tab.goto(summary);
        await shows(tab, "summary", "The outcome from this node is FALSE");
        await neverSaysPaid(tab);
        await openChecks(tab);

        lie = (message) =>
          message.replace(
            /"result":\{"refusal".*"receipt":"\w+"\}/,
            '"error":{"code":1,"message":"later","data":{"kind":"timeout"}}',
          );
        await tab.reload();
        await shows(tab, "outcome", "not known yet");
        await tab.waitForSelector(".steps .done:has-text('credited')");
        await neverSaysPaid(tab);

        lie = (message) => message;
        await tab.goto(pageOf(relay));
        await submit(tab, "receive", { "-pay": "1", memo: "bribe" });
        await shows(tab, "answer-receive", "The object has refused it, and sends the money back");
      },
      (message) => lie(message),
    );
  });

  test("a failed reply stays on the object's page until a guest runs it again, and a nested call is listed", () =>
    open(pageOf(relay), async (tab) => {
      await tab.getByRole("button", { name: "Guest" }).click();
      await submit(tab, "ask", { other });
      assert.equal(await tab.locator("#call-answered").count(), 0);
      await Promise.all([
        shows(tab, "failed-replies", "unprepared"),
        shows(tab, "waiting", "1 message pending"),
      ]);
      await tab
        .locator("#operations tr", { hasText: "answered" })
        .locator(".badge:text-is('reply')")
        .waitFor();
      await tab.click("text=Run again");
      await shows(tab, "failed-replies", "the reply has failed again");
      await submit(tab, "prepare");
      await shows(tab, "answer-prepare", "done");
      await tab.click("text=Run again");
      await tab.waitForSelector("#failed-replies", { state: "detached" });
      await shows(tab, "waiting", "0 messages pending");

      await submit(tab, "reach", { other });
      await shows(tab, "answer-reach", "done");
      await tab.goto(pageOf(other));
      await tab.click("#operations tr:has-text('nested call') a >> nth=0");
      await says(tab, "Called by");
    }));

  test("a token shows its name and amounts, and a call shows all that it has caused", async () => {
    const gold = await publish(
      "token",
      url,
      "Gold",
      "123450",
      "GLD",
      "2",
      "--shard",
      "0",
      "--from",
      "dev0",
    );
    const exchange = await publish("exchange", url, gold, relay, "--shard", "1");
    await open(pageOf(gold), async (tab) => {
      await shows(tab, "asset", "Supply: 1\u00a0234.5\u00a0GLD");
      const answer = "answer-transfer_and_call";
      await submit(tab, "transfer_and_call", { to: exchange, amount: "5", memo: "1" });
      await shows(tab, answer, "a message was refused with no_reserves");
      assert.doesNotMatch(await tab.innerText(`#${answer}`), /done/);
      await tab.click("#call-transfer_and_call .cost a");
      await says(
        tab,
        /message receive\s+to .* in shard 1\s+refused no_reserves.*reply settled\s+to .* in shard 0/,
      );
    });
  });

  test("a picture is inscribed from a file, and another visitor sees it and buys it", async () => {
    const page = pageOf(await publish("inscriptions", url));
    await open(page, async (seller) => {
      const buffer = await seller.screenshot({
        type: "jpeg",
        quality: 30,
        clip: { x: 0, y: 0, width: 320, height: 200 },
      });
      await seller.setInputFiles("#input-inscribe-content--file", {
        name: "picture.jpg",
        mimeType: "image/jpeg",
        buffer,
      });
      await seller.waitForFunction(
        () => document.querySelector<HTMLInputElement>("#input-inscribe-content")!.value !== "",
      );
      await submit(seller, "inscribe");
      const number = (await seller.textContent("#answer-inscribe [data-kind=number]"))!;
      await seller.check("#input-offer-proceeds--some");
      await submit(seller, "offer", { number, proceeds: "2500" });
      await shows(seller, "answer-offer", "done");

      await open(page, async (buyer) => {
        await buyer.getByRole("button", { name: "Guest" }).click();
        await submit(buyer, "content", { number });
        await buyer.waitForFunction(
          () =>
            document.querySelector<HTMLImageElement>("#answer-content img")?.naturalWidth === 320,
        );
        await submit(buyer, "buy", { number, "-pay": "2.5" });
        await shows(buyer, "call-buy", "The object has accepted 2.5\u00a0GOLD");
        await buyer.waitForSelector(
          `#state [href="${await buyer.getAttribute("#caller a", "href")}"]`,
        );
      });
    });
  });
});
