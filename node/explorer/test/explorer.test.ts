// The explorer in one network of nine processes. The last two tests kill some of them.
import assert from "node:assert/strict";
import { type ChildProcess } from "node:child_process";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { type Page } from "playwright-core";
import { addressBytes, addressText, Key } from "../../../sdk/typescript/src/index.js";
import { shows, skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { caughtUp, command, skip } from "../../../sdk/typescript/test/dev.js";
import { call, folder, run, runFirst, underPath, payer } from "./nodes.js";
import { open, openChecks, says } from "./tab.js";

interface Running {
  node: ChildProcess;
  rpc: string;
  peer: string;
  again: () => Promise<void>;
}

/** Nine processes in three shards, by their key files. */
async function network(): Promise<Map<string, Running>> {
  const net = join(folder, "net");
  await command("genesis", "--out", net, "--shards", "3", "--seed", "4", "--epoch-ms", "500");
  rmSync(join(net, "network.toml"));
  const running = new Map<string, Running>();
  for (const file of readdirSync(join(net, "keys"))
    .filter((file) => file.endsWith(".key"))
    .sort()) {
    const bootnode = [...running.values()].slice(0, 1).flatMap(({ peer }) => ["--bootnode", peer]);
    const replica: Running = {
      ...(await runFirst(net, file, bootnode)),
      again: async () => {
        const others = [...running.values()].filter(
          (other) => other !== replica && other.node.exitCode === null,
        );
        Object.assign(
          replica,
          await run(net, file, new URL(replica.rpc).port, ["--bootnode", others[0]!.peer]),
        );
      },
    };
    running.set(file, replica);
  }
  for (const { rpc } of running.values()) await caughtUp(rpc);
  return running;
}

let replicas: Map<string, Running>;
before(async () => {
  if (!skip && !skipBrowser) replicas = await network();
});

/** Shard of an address in a network of three: its third of all numbers. */
const shardOf = (address: string) =>
  Math.floor(((addressBytes(address)[0]! * 256 + addressBytes(address)[1]!) * 3) / 65536);
const go = (tab: Page, name: string) => tab.click(`nav >> text=${name}`);

const HOSTILE = `<img src=x onerror=alert(1)>\u202eno\u0007${"W".repeat(28)}`;

/** What others write is text: it turns nothing around, and does not widen the page of a phone. */
async function showsHarmlessly(tab: Page) {
  await tab.setViewportSize({ width: 390, height: 800 });
  await says(tab, "<img src=x onerror=alert(1)>\ufffdno\ufffd");
  assert.equal(await tab.locator("img").count(), 0);
  // Ids are never shown.
  assert.doesNotMatch((await tab.content()).replace(/ (id|for)="[^"]*"/g, ""), /[\u202e\u0007]/);
  assert.equal(await tab.evaluate(() => document.documentElement.scrollWidth), 390, tab.url());
}

test(
  "the page shows the way of a payment to another shard",
  { skip: skip || skipBrowser },
  async () => {
    const [first] = replicas.values();
    await open(first!.rpc, async (tab) => {
      await tab.waitForSelector('svg [aria-label^="Shard 2: working"]');
      await says(tab, "3 of 3 shards working");
      const { address: own, pay } = await payer(first!.rpc);

      const payees = Array.from({ length: 20 }, () => Key.make().address("smtdev"));
      const payee = payees.find((payee) => shardOf(payee) !== shardOf(own))!;
      await tab.goto(`${first!.rpc}#/payment/${await pay(payee, 250n, HOSTILE)}`);
      await says(tab, "Paid, and final.");
      await showsHarmlessly(tab);
      await openChecks(tab);
      await tab.waitForFunction(() =>
        [...document.querySelectorAll(".steps .done b")].some(
          (step) => step.textContent === "credited",
        ),
      );
      await says(tab, /has checked the receipt: replicas \d, \d of shard/);
      await showsHarmlessly(tab);

      await tab.click("dd a >> nth=0");
      await says(tab, "−250");
      await tab.fill("[type=search]", payee);
      await tab.press("[type=search]", "Enter");
      await says(tab, "+250");
      await showsHarmlessly(tab);
      await tab.fill("[type=search]", "nonsense");
      await tab.press("[type=search]", "Enter");
      await tab
        .locator("[role=search] [role=alert]", { hasText: "Nothing has this name" })
        .waitFor();
    });
  },
);

test(
  "a viewing key in the search or the URL is neither sent nor shown",
  { skip: skip || skipBrowser },
  async () => {
    const [first] = replicas.values();
    const secret = addressText(new Uint8Array(32).fill(7), "smtdevview");
    await open(await underPath(first!.rpc), async (tab) => {
      const seen: string[] = [];
      tab.on("request", (request) => seen.push(request.url(), request.postData() ?? ""));
      tab.on("websocket", (socket) =>
        socket.on("framesent", ({ payload }) => seen.push(String(payload))),
      );
      await tab.reload();
      const search = () =>
        tab.fill("[type=search]", secret).then(() => tab.press("[type=search]", "Enter"));
      const visit = (hash: string) => tab.evaluate((hash) => void (location.hash = hash), hash);
      for (const paste of [
        search,
        ...["/account/", "/object/", "/payment/", ""].map(
          (view) => () => visit(view + secret.toUpperCase()),
        ),
      ]) {
        await paste();
        await says(tab, "That was a viewing key");
        seen.push(await tab.content(), await tab.evaluate(() => location.href));
        await visit("/nowhere");
        await says(tab, "no such view");
      }
      assert.match(seen.join(), /smt_nodeInfo/);
      assert.ok(!seen.join().toLowerCase().includes(secret.slice(-20)));
    });
  },
);

test(
  "an object is found and used, behind a proxy and under a path",
  { skip: skip || skipBrowser },
  async () => {
    const [first] = replicas.values();
    const { object } = await call(first!.rpc, "smt_nodeInfo");
    await open(await underPath(first!.rpc), async (tab) => {
      await tab.fill("[type=search]", object);
      await tab.press("[type=search]", "Enter");
      await says(tab, "nobody: it is built in");
      await tab.fill("#input-put-key", "visits");
      await tab.fill("#input-put-value", "40");
      await tab.press("#call-put button", "Enter");
      await shows(tab, "answer-put", "done");
      await shows(tab, "operations", 'put("visits", "40")');
      await tab.click("#operations a");
      await says(tab, /Arguments.*visits/);
      await tab.locator("#changes").locator("td", { hasText: "40" }).waitFor();
      // By its id alone, at a node of another shard.
      const id = tab.url().split("/").at(-1)!;
      await tab.goto([...replicas.values()].at(-1)!.rpc);
      await tab.fill("[type=search]", id);
      await tab.press("[type=search]", "Enter");
      await says(tab, /Arguments.*visits/);
    });
  },
);

test(
  "hostile names, texts and values of a program do no harm",
  { skip: skip || skipBrowser },
  async () => {
    const [first] = replicas.values();
    const { object } = await call(first!.rpc, "smt_nodeInfo");
    const long = HOSTILE + "W".repeat(200);
    const spoil = (key: string, value: any): unknown =>
      key === "description"
        ? JSON.stringify(JSON.parse(value, spoil))
        : key === "name" || key === "text"
          ? value + long
          : value;
    await open(
      `${first!.rpc}#/object/${object}`,
      async (tab) => {
        await showsHarmlessly(tab);
        await tab.fill("[id^=input-put][id*=key]", "hostile");
        await tab.fill("[id^=input-put][id*=value]", long);
        await tab.click("[id^=call-put] button");
        await shows(tab, "operations", '("hostile", "<img');
        await tab.fill("[id^=input-get]", "hostile");
        await tab.click("[id^=call-get] button");
        await tab.locator("output", { hasText: "<img" }).waitFor();
        await showsHarmlessly(tab);
        await tab.click("#operations a");
        await tab.locator("td", { hasText: "<img" }).waitFor();
        await showsHarmlessly(tab);
      },
      (message) => JSON.stringify(JSON.parse(message, spoil)),
    );
  },
);

test("both pages have a strict security policy", { skip: skip || skipBrowser }, async () => {
  const [first] = replicas.values();
  for (const page of ["/", "/object.html"]) {
    assert.deepEqual(
      (await fetch(new URL(page, first!.rpc))).headers.get("content-security-policy")?.split("; "),
      [
        "default-src 'none'",
        "script-src 'self' 'wasm-unsafe-eval'",
        "style-src 'self'",
        "font-src data:",
        "img-src data:",
        // The user can choose another endpoint.
        "connect-src 'self' http: https: ws: wss:",
        "base-uri 'none'",
        "form-action 'none'",
        "frame-ancestors 'none'",
      ],
    );
  }
});

test(
  "a killed replica and a lost connection are seen, and the page goes on without a reload",
  { skip: skip || skipBrowser },
  async () => {
    const [first, second] = [...replicas.values()];
    await open(first!.rpc, async (tab) => {
      await go(tab, "Operators");
      await go(tab, "Replicas");
      await says(tab, "9 of 9 are ready");
      second!.node.kill("SIGKILL");
      await says(tab, "8 of 9 are ready");
      await says(tab, "does not answer");
      await go(tab, "Network");
      await tab.waitForSelector('[aria-label^="Shard 0: degraded, 2 of 3"] .replica.down');
      await tab.goBack();
      await second!.again();
      await says(tab, "9 of 9 are ready");

      await tab.evaluate(() => Object.assign(window, { same: true }));
      first!.node.kill("SIGKILL");
      await shows(tab, "status", "The connection is lost");
      await first!.again();
      await shows(tab, "status", "Replica 0/0");
      await says(tab, "9 of 9 are ready");
      assert.equal(await tab.evaluate(() => (window as unknown as { same?: boolean }).same), true);
    });
  },
);

test(
  "a replica that has lost its shard shows no old balance",
  { skip: skip || skipBrowser },
  async () => {
    const [first, ...others] = [...replicas.values()].slice(0, 3);
    const { faucet } = await call(first!.rpc, "smt_nodeInfo");
    await open(`${first!.rpc}#/account/${faucet.address}`, async (tab) => {
      await says(tab, "Balance");
      others.forEach(({ node }) => node.kill("SIGKILL"));
      tab.setDefaultTimeout(60_000);
      await says(tab, "This account: This node has fallen behind");
      assert.doesNotMatch(await tab.innerText("main"), /Balance/);
      await tab.goto([...replicas.values()].at(-1)!.rpc);
      await tab.waitForSelector('[aria-label^="Shard 0: stalled"]');
    });
  },
);
