// A visitor's tour of one development network. The first test leaves the payments and the object
// that the others look at.
import assert from "node:assert/strict";
import { type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { get } from "node:http";
import { after, before, test } from "node:test";
import { type Page } from "playwright-core";
import { shows, skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { launch, skip } from "../../../sdk/typescript/test/dev.js";
import { audit } from "./audit.js";
import { call } from "./nodes.js";
import { open, openChecks, pinGenesis, says } from "./tab.js";

const options = { skip: skip || skipBrowser };
let node: ChildProcess | undefined;
let url = "";
before(async () => {
  if (!options.skip)
    ({
      node,
      urls: [url = ""],
    } = await launch("--shards", "3"));
});
after(() => node?.kill() && once(node, "exit"));

async function samples() {
  const { payments, operations, objects } = await call(url, "smt_getActivity");
  return {
    payment: payments[0],
    operation: operations[0],
    room: objects.find(({ name }: { name: string }) => name === "Chat"),
  };
}

/** Changes the results of the node's replies. */
const changing = (change: (result: any) => void) => (message: string) => {
  const reply = JSON.parse(message);
  if (reply.result) change(reply.result);
  return JSON.stringify(reply);
};

async function visit(tab: Page, route: string, title: string) {
  await tab.goto(`${url}#/${route}`);
  await tab.locator("h1", { hasText: new RegExp(`^${title}$`) }).waitFor();
}

test(
  "on a new network, three clicks reach a payment's time, its payer, an object's table and a call as its owner",
  options,
  async () => {
    await open(url, async (tab) => {
      tab.setDefaultTimeout(60_000);
      await says(tab, "Payments appear here");
      await audit(tab);
      // The first click of all four journeys.
      await tab.click("text=Send sample traffic");
      await tab.waitForSelector("#newest-operations a:has-text('post')");

      await tab.click("#newest-payments td a >> nth=0");
      await tab.waitForSelector("h1:text-is('Payment')");
      await openChecks(tab);
      await tab.locator(".stat", { hasText: /Time to final.*\d\sm?s/ }).waitFor();
      await tab.goBack();
      await tab.waitForSelector("#summary");
      const { payment } = await call(url, "smt_getTransaction", {
        id: tab.url().split("/").at(-1),
      });
      await tab.click("dt:text-is('From') + dd a");
      await says(tab, new RegExp(`${payment.payer}.*Balance`));

      await tab.goto(`${url}#/`);
      await tab.mouse.move(0, 0);
      await tab.click("#busiest-objects a:has-text('Chat')");
      await tab.waitForSelector("#state td:has-text('Ada')");
      // The program refuses this call unless its owner makes it.
      await tab.click("#call-set_topic button");
      await shows(tab, "answer-set_topic", "done");

      await tab.goto(`${url}#/`);
      await tab.click("text=Stop sample traffic");
      await tab.waitForSelector("text=Send sample traffic");
    });
  },
);

test("every view is accessible and cuts nothing off", options, async (context) => {
  const { payment, operation, room } = await samples();
  const views = {
    "": "Development network",
    payments: "Payments",
    objects: "Objects",
    operators: "Operators",
    triangle: "Global cut",
    replicas: "Operators",
    "shard/0": "Shard 0",
    wallet: "Wallet",
    proof: "Proof",
    nowhere: "Nothing is here",
    [`payment/${payment.id}`]: "Payment",
    [`payment/${payment.id}/checks`]: "Payment",
    [`account/${payment.payer}`]: "Account",
    [`object/${room.object}`]: "Chat",
    [`program/${room.program}`]: "Program",
    [`object/${operation.object}/${operation.id}`]: `.*${operation.method_name}.*`,
  };
  await open(url, async (tab) => {
    await pinGenesis(tab);
    for (const [route, title] of Object.entries(views))
      await context.test(`#/${route.slice(0, 20)}`, () =>
        visit(tab, route, title).then(() => audit(tab)),
      );
    await visit(tab, "operators", "Operators");
    // Each of the three shards reports its own two budgets.
    await tab.locator("#budgets .meter").nth(5).waitFor();
  });
});

test(
  "search finds names, replicas, hashes and ordinals, and its error goes with the view",
  options,
  async () => {
    const { payment, operation, room } = await samples();
    const { object, registry } = await call(url, "smt_nodeInfo");
    const places = {
      table: `object/${object}`,
      registry: `object/${registry}`,
      dev0: `account/${room.owner}`,
      CHAT: `object/${room.object}`,
      "0/1": "shard/0",
      root: "triangle/root",
      [room.program]: `program/${room.program}`,
      [` 0x${payment.id} `]: `payment/${payment.id}`,
    };
    await open(url, async (tab) => {
      const search = (text: string) =>
        tab.fill("[role=search] input", text).then(() => tab.keyboard.press("Enter"));
      for (const [text, route] of Object.entries(places)) {
        await search(text);
        await tab.waitForURL(({ hash }) => hash === `#/${route}`);
      }
      await tab.context().grantPermissions(["clipboard-read", "clipboard-write"]);
      await openChecks(tab);
      // The page replaces the button once it has verified the receipt.
      await tab.click("dt:text-is('From') + dd [data-claim] .copy");
      await tab.waitForFunction(() => document.querySelector("[aria-label=Copied]"));
      assert.equal(await tab.evaluate(() => navigator.clipboard.readText()), payment.payer);

      await search(`#${operation.ordinal}`);
      await tab.waitForURL(({ hash }) => hash.endsWith(operation.id));
      await search("1");
      await tab.waitForSelector(".results a");
      assert.deepEqual(await tab.locator(".results a").allTextContents(), [
        "Shard 1",
        "Epoch 1 of shard 0",
      ]);
      await search("0/3");
      await tab.waitForSelector("[role=search] [role=alert]");
      await tab.click(".brand");
      await tab.waitForSelector("[role=search] [role=alert]", { state: "detached" });
    });
  },
);

test(
  "a troubled test network shows evidence first, unknown shards as unknown, and huge amounts whole",
  options,
  async () => {
    const [most, name] = [String(2n ** 64n - 1n), `<img src=x>\u202e${"W".repeat(300)}`];
    const troubled = changing((result) => {
      if (result.uptime_ms) result.kind = "test";
      if (result.records)
        result.records = [
          { id: "ab".repeat(32), kind: "two_headers", shard: "0", replica: 2, record: "00ff" },
        ];
      if (result.seats) result.seats[2].operator = name;
      if (result.parts) result.parts.forEach((part: { open: number }) => (part.open = 0));
      if (!result.series) return;
      Object.assign(result, {
        shards: [{ ...result.shards[0], shard: "0", evidence: 1 }],
        silent: ["1", "2"],
      });
      for (const row of [...result.payments, ...result.operations, ...result.objects])
        Object.assign(row, { amount: most, name, method_name: name });
    });
    await open(
      url,
      async (tab) => {
        await tab.waitForSelector(`data[value="${most}"]`);
        assert.deepEqual(
          await tab.$$eval(".cell", (cells) => cells.map((cell) => cell.dataset.health)),
          ["degraded", "unknown", "unknown"],
        );
        await says(tab, /smt-node join http:\S+ --genesis-hash [0-9a-f]{64}/);
        await says(tab, "Get a wallet and money");
        assert.doesNotMatch(await tab.innerText("main"), /sample traffic|Funded accounts|\u202e/);
        await audit(tab);
        await tab.click("text=See the evidence");
        await tab.waitForSelector("#evidence tr:has-text('0/2'):has-text('two headers')");
        assert.deepEqual(await tab.locator("h2").allTextContents(), [
          "Evidence",
          "Seats of shard 0",
          "Peers",
          "Budgets",
          "Provers",
          "Queues and errors",
        ]);
        await audit(tab);
      },
      troubled,
    );
  },
);

test("the node sends all files of the page in at most 600 KB", options, async (context) => {
  let bytes = 0;
  // The wallet is another page, at another origin.
  const files = readdirSync("dist").filter((file) => /^(?!wallet).*\.(js|css|wasm)$/.test(file));
  for (const file of ["", ...files]) {
    const [response] = await once(
      get(new URL(file, url), { headers: { "accept-encoding": "gzip" } }),
      "response",
    );
    assert.equal(response.statusCode, 200, file);
    bytes += Buffer.concat(await response.toArray()).length;
  }
  context.diagnostic(`${bytes} bytes`);
  assert.ok(bytes <= 600_000, `${bytes} bytes`);
});
