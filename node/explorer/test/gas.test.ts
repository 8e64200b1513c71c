// What the explorer shows about gas, on a development network with prices.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { type Page } from "playwright-core";
import { addressBytes, addressText, Key } from "../../../sdk/typescript/src/index.js";
import { shows, skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { command, launch, publish, skip } from "../../../sdk/typescript/test/dev.js";
import {
  CALL_GAS,
  callsFor,
  FEE_GAS,
  methodCosts,
  priceOf,
  purchaseMemo,
  readPurchase,
  type Sample,
  usualCost,
} from "../src/gas.js";
import { audit } from "./audit.js";
import { call, folder } from "./nodes.js";
import { open, openChecks, says } from "./tab.js";

test("prices are rounded up, and the calls that are left are rounded down", () => {
  assert.deepEqual(
    [0n, 1n, 2000n, 2001n].map((gas) => priceOf(gas, 1000n)),
    [0n, 1n, 1n, 2n],
  );
  assert.deepEqual(
    [-1n, 0n, 985n, 123_456n].map((more) => callsFor(CALL_GAS + more, 10n)),
    [0n, 1n, 99n, 12_000n],
  );
});

test("a method's cost leaves failures out, and the object's usual cost leaves out what others have paid", () => {
  const sample = (method: number, gas: bigint, more?: Partial<Sample>): Sample => ({
    ordinal: 1n,
    origin: "signed",
    method,
    gas,
    hasFailed: false,
    ...more,
  });
  const samples = [
    sample(1, 10n),
    sample(1, 20n),
    sample(1, 3n, { hasFailed: true }),
    sample(2, 500n, { payer: "caller" }),
    sample(3, 90n, { origin: "message" }),
  ];
  assert.deepEqual(methodCosts(samples).map(Object.values), [
    [2, 1, 500n],
    [3, 1, 90n],
    [1, 2, 15n],
  ]);
  assert.deepEqual([usualCost(samples), usualCost([sample(1, 0n)])], [11n, undefined]);
});

test("a memo is read as a purchase only if its address has a valid checksum", () => {
  const holder = Key.make().address("smtdev");
  const read = (memo: string) => readPurchase(memo, "smtdev");
  assert.deepEqual(read(purchaseMemo(addressText(addressBytes(holder), "smt"), "gas")), {
    goods: "gas",
    holder,
  });
  assert.deepEqual(
    [read(purchaseMemo(holder, 7)), read("gas")],
    [{ goods: "storage", holder }, { goods: "gas" }],
  );
  assert.deepEqual([`${"q".repeat(58)} gas`, `${purchaseMemo(holder, "gas")}oline`, ""].map(read), [
    undefined,
    undefined,
    undefined,
  ]);
});

async function press(tab: Page, form: string, button: string, values: Record<string, string> = {}) {
  for (const [field, value] of Object.entries(values))
    await tab.fill(`#input-${form}-${field}`, value);
  await tab.click(`#call-${form} .submit button:text-is('${button}')`);
}

describe("a network with prices", { skip: skip || skipBrowser }, () => {
  let network: Awaited<ReturnType<typeof launch>>;
  let [url, room] = ["", ""];
  const owner = ["--key-file", join(folder, "owner.key"), "--yes"];
  before(async () => {
    network = await launch("--shards", "1", "--epoch-ms", "500", "--public-limits");
    url = network.urls[0]!;
    // The first account owns the room of the sample traffic.
    writeFileSync(owner[1]!, network.about.keys[1].seed, { mode: 0o600 });
    room = JSON.parse(
      await command(
        "object",
        "publish",
        "dist/sample.wasm",
        "--gas-money",
        "0",
        ...owner,
        "--json",
        "--rpc",
        url,
      ),
    ).object;
  });
  after(() => network.node.kill());

  test("a guest previews a call of an empty object, buys it gas, and sees each cost and each refusal", () =>
    open(`${url}#/object/${room}`, async (tab) => {
      assert.equal((await call(url, "smt_nodeInfo")).limits.prices.gas_per_fee, String(FEE_GAS));
      await Promise.all([
        shows(tab, "gas-notice", "too little gas"),
        shows(tab, "gas-left", "Too little for a call"),
      ]);
      await tab.getByRole("button", { name: "Guest" }).click();
      await press(tab, "post", "Preview", { text: "hello" });
      await says(tab, /The call would answer:0It would cost about [\d\s]+ gas/);
      await press(tab, "set_topic", "Preview", { topic: "mine" });
      await shows(tab, "answer-set_topic", "would fail:not_owner");
      await press(tab, "post", "Call");
      await shows(tab, "answer-post", "no_gas: the object has too little gas");
      await audit(tab);

      await tab.click("#answer-post button");
      await tab.keyboard.type("5000\n");
      await shows(tab, "answer-buy-gas", "too_little");
      await press(tab, "buy-gas", "Buy gas", { "-pay": "500000" });
      await Promise.all([
        shows(tab, "answer-buy-gas", "has bought gas"),
        shows(tab, "gas-left", "500\u00a0000For about 10\u00a0000 simple calls"),
      ]);
      await says(
        tab,
        /simple callsEach member1\s000\s000 gas a secondAll guests together4\s000\s000 gas/,
      );
      assert.equal(await tab.locator("#gas-notice").count(), 0);

      // This is the room's first message, so neither the preview nor the unpaid call has run.
      await press(tab, "post", "Call");
      await says(tab, /fuel · What it has changed/);
      assert.equal(await tab.textContent("#answer-post"), "0");
      const [{ gas }] = (await call(url, "smt_getOperations", { object: room, from: "0" }))
        .operations;
      for (const card of ["operations", "costs"])
        await tab.waitForSelector(`#${card} tr:has-text('post') data[value="${gas}"]`);
      await tab.waitForSelector(`#gas data[value="${2_000_000_000n - BigInt(gas)}"]`);

      await press(tab, "set_topic", "Call");
      await Promise.all([
        shows(tab, "answer-set_topic", "not_owner"),
        shows(tab, "answer-set_topic", "has not run and has cost nothing"),
      ]);
      await command("object", "rates", room, "--guests", "1", ...owner, "--rpc", url);
      await press(tab, "post", "Call");
      await Promise.all([
        shows(tab, "answer-post", "rate_used_up"),
        shows(tab, "answer-post", "the next call in about"),
        shows(tab, "gas", "used up for now"),
      ]);
      await audit(tab);

      await tab.click("#operations tr:has-text('post') a >> nth=0");
      await tab.waitForSelector(`.facts div:has(dt:text-is('Gas')) data[value="${gas}"]`);
    }));

  test("a caller buys its own gas for a method that the object never pays for", async () => {
    const token = await publish("token", url, "Gold", "5", "--gas-money", "0", ...owner);
    await open(`${url}#/object/${token}`, async (tab) => {
      await tab.getByRole("button", { name: "Guest" }).click();
      await press(tab, "transfer", "Call", { to: room, amount: "1" });
      await shows(tab, "answer-transfer", "your key has too little gas");
      assert.equal(await tab.locator("#gas-notice").count(), 0);
      await tab.click("#answer-transfer button");
      await tab.keyboard.type("50000\n");
      await shows(tab, "answer-buy-own-gas", "has bought gas");
      await press(tab, "transfer", "Call");
      await shows(tab, "answer-transfer", "bad_amount");
      await audit(tab);
    });
  });

  test("a caller of the registry buys its own gas and pays with it, and its history names the purchase", () =>
    open(`${url}#/object/registry`, async (tab) => {
      await press(tab, "seal", "Call", { object: room });
      await shows(tab, "answer-seal", "your key has too little gas");
      await press(tab, "buy-gas", "Buy gas", { "-pay": "50000" });
      await shows(tab, "gas", "The caller has200\u00a0000\u00a0000 gas");
      await press(tab, "seal", "Call");
      await shows(tab, "answer-seal", "not_owner");
      await tab.click("#operations tr:has-text('seal') a >> nth=0");
      await says(tab, "paid by the caller");
      await tab.goBack();
      await tab.click("#caller a");
      await says(tab, /gas for smtdev1/);
      await tab.click("tr:has-text('gas for') a >> nth=0");
      await openChecks(tab);
      await shows(tab, "outcome", "Ordergas for");
    }));

  test("the pages show a child's sponsor, schedules that wait, and a change of budgets", async () => {
    const budgets = { number: 1, fuel_per_second: "123000000", bytes_per_second: "4000000" };
    const { object: sponsor, limits } = await call(url, "smt_nodeInfo");
    const alter = (message: string) => {
      const reply = JSON.parse(message);
      if (reply.result?.gas?.sponsor)
        Object.assign(reply.result.gas, { sponsor, waits_for_gas: true });
      if (reply.result?.seats)
        reply.result.seats[0].approves = [(reply.result.announced = { budgets })];
      return JSON.stringify(reply);
    };
    await open(
      `${url}#/object/${room}`,
      async (tab) => {
        await shows(tab, "gas-notice", "Scheduled calls are waiting for gas");
        await tab.waitForSelector(`#gas a[href$="${sponsor}"]`);
        await tab.click("nav >> text=Operators");
        await says(tab, /The next cut applies budgets of 123\s000\s000 fuel and 4\sMB a second/);
        assert.ok(
          (await tab.textContent("#seats .card-head"))!
            .replace(/\s/g, "")
            .includes(`budgetsof${limits.fuel_per_second}fuel`),
        );
        await audit(tab);
      },
      alter,
    );
  });

  test("the sample traffic buys the gas that it needs", () =>
    open(url, async (tab) => {
      await tab.click("text=Send sample traffic");
      await tab.click("a:text-is('a chat room')");
      await shows(tab, "costs", "post");
    }));
});
