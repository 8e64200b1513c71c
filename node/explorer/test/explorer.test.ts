import assert from "node:assert/strict";
import { type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { gzipSync } from "node:zlib";
import { type Page, type Route } from "playwright-core";
import { addressBytes, Key } from "../src/index.js";
import { open, openWallet, shows, skipBrowser } from "./browser.js";
import { caughtUp, command, launch, proxy, skip, start } from "./dev.js";

const folder = mkdtempSync(join(tmpdir(), "smt-explorer-"));
after(() => rmSync(folder, { recursive: true, force: true }));

/** The first JSON that a process of `smt-node` prints. */
async function ready(node: ChildProcess) {
  const ended = once(node, "exit").then(([code]) => Promise.reject(new Error(`smt-node has ended with code ${code}`)));
  ended.catch(() => undefined);
  for await (const line of createInterface(node.stdout!)) if (line.includes("{")) return JSON.parse(line.slice(line.indexOf("{")));
  return ended;
}

interface Running {
  node: ChildProcess;
  rpc: string;
  peer: string;
  again: () => Promise<void>;
}

/** Runs the replica of a key file. */
async function run(net: string, file: string, port = "0", bootnode: string[] = []) {
  const place = ["--genesis", join(net, "genesis.bin"), "--keys", join(net, "keys", file), "--state", join(net, file)];
  const node = start(["run", ...place, "--rpc", `127.0.0.1:${port}`, "--listen", "/ip4/127.0.0.1/tcp/0", ...bootnode], { stdio: ["ignore", "pipe", "inherit"] });
  return { node, ...(await ready(node)) };
}

/** Nine processes in three shards, by their key files. */
async function network(): Promise<Map<string, Running>> {
  const net = join(folder, "net");
  await command("genesis", "--out", net, "--shards", "3", "--seed", "4", "--epoch-ms", "500");
  rmSync(join(net, "network.toml"));
  const running = new Map<string, Running>();
  for (const file of readdirSync(join(net, "keys")).filter((file) => file.endsWith(".key")).sort()) {
    const bootnode = [...running.values()].slice(0, 1).flatMap(({ peer }) => ["--bootnode", peer]);
    const replica: Running = { ...(await run(net, file, "0", bootnode)), again: async () => {
      const others = [...running.values()].filter((other) => other !== replica && other.node.exitCode === null);
      Object.assign(replica, await run(net, file, new URL(replica.rpc).port, ["--bootnode", others[0]!.peer]));
    } };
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
const shardOf = (address: string) => Math.floor((addressBytes(address)[0]! * 256 + addressBytes(address)[1]!) * 3 / 65536);
const go = (tab: Page, name: string) => tab.click(`nav >> text=${name}`);
const says = (tab: Page, text: string | RegExp) => tab.locator("main", { hasText: text }).waitFor();
const underPath = async (url: string) => `${(await proxy(Number(new URL(url).port), "/some/path")).url.replace("ws", "http")}/`;

async function call(url: string, method: string, params = {}) {
  const answer = await fetch(url, { method: "POST", body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }) });
  return (await answer.json()).result;
}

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

test("a key is made, gets money and pays another shard, and the page shows the way", { skip: skip || skipBrowser }, async () => {
  const [first] = replicas.values();
  await open(first!.rpc, async (tab) => {
    await tab.waitForSelector('svg [aria-label^="Shard 2: in epoch"]');
    await says(tab, "nobody");
    await openWallet(tab);
    const own = (await tab.textContent("#address"))!;

    const payees = Array.from({ length: 20 }, () => Key.make().address("smtdev"));
    const payee = payees.find((payee) => shardOf(payee) !== shardOf(own))!;
    await tab.fill("[name=payee]", payee);
    await tab.fill("[name=amount]", "250");
    await tab.fill("[name=memo]", HOSTILE);
    await tab.click("form button:text-is('Pay')");
    await tab.click("text=See its way");
    await tab.waitForFunction(() => [...document.querySelectorAll(".steps .done b")].some((step) => step.textContent === "credited"));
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
    await tab.locator("[role=search] [role=alert]", { hasText: "Nothing has this name" }).waitFor();
  });
});

test("an object is found and used, behind a proxy and under a path", { skip: skip || skipBrowser }, async () => {
  const [first] = replicas.values();
  const { object } = await call(first!.rpc, "smt_nodeInfo");
  await open(await underPath(first!.rpc), async (tab) => {
    await tab.fill("[type=search]", object);
    await tab.press("[type=search]", "Enter");
    await says(tab, "nobody: it is built in");
    await tab.click("text=Use it");
    await shows(tab, "status", "connected");
    await tab.fill("#input-put-key", "visits");
    await tab.fill("#input-put-value", "40");
    await tab.press("#call-put button", "Enter");
    await shows(tab, "answer-put", "done");
    await shows(tab, "operations", 'put("visits", "40")');
    await tab.click("#operations a");
    await says(tab, /Arguments.*visits/);
    await tab.locator("table", { hasText: "Changes" }).locator("td", { hasText: "40" }).waitFor();
    // By its id alone, at a node of another shard.
    const id = tab.url().split("/").at(-1)!;
    await tab.goto([...replicas.values()].at(-1)!.rpc);
    await tab.fill("[type=search]", id);
    await tab.press("[type=search]", "Enter");
    await says(tab, /Arguments.*visits/);
  });
});

test("hostile names, texts and values of a program do no harm in either page", { skip: skip || skipBrowser }, async () => {
  const [first] = replicas.values();
  const { object } = await call(first!.rpc, "smt_nodeInfo");
  const long = HOSTILE + "W".repeat(200);
  const spoil = (key: string, value: any): unknown =>
    key === "description" ? JSON.stringify(JSON.parse(value, spoil)) : key === "name" || key === "text" ? value + long : value;
  await open(`${first!.rpc}#/object/${object}`, async (tab) => {
    await showsHarmlessly(tab);
    await tab.click("text=Use it");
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
  }, (message) => JSON.stringify(JSON.parse(message, spoil)));
});

test("both pages have a strict security policy", { skip: skip || skipBrowser }, async () => {
  const [first] = replicas.values();
  for (const page of ["/", "/object.html"]) {
    assert.deepEqual((await fetch(new URL(page, first!.rpc))).headers.get("content-security-policy")?.split("; "), [
      "default-src 'none'", "script-src 'self' 'wasm-unsafe-eval'", "style-src 'self'", "connect-src 'self'", "img-src data:",
      "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
    ]);
  }
});

test("a killed replica and a lost connection are seen, and the page goes on without a reload", { skip: skip || skipBrowser }, async () => {
  const [first, second] = [...replicas.values()];
  await open(first!.rpc, async (tab) => {
    await go(tab, "Replicas");
    await says(tab, "9 of 9 are ready");
    second!.node.kill("SIGKILL");
    await says(tab, "8 of 9 are ready");
    await says(tab, "does not answer");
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
});

test("a replica that has lost its shard shows no old balance", { skip: skip || skipBrowser }, async () => {
  const [first, ...others] = [...replicas.values()].slice(0, 3);
  const { faucet } = await call(first!.rpc, "smt_nodeInfo");
  await open(`${first!.rpc}#/account/${faucet.address}`, async (tab) => {
    await says(tab, "Balance");
    others.forEach(({ node }) => node.kill("SIGKILL"));
    tab.setDefaultTimeout(60_000);
    await says(tab, "This account: This node has fallen behind");
    assert.doesNotMatch(await tab.innerText("main"), /Balance/);
  });
});

test("the page checks the newest proof, and a false one turns it red", { skip: skip || skipBrowser }, async () => {
  // The network of the committed proof.
  const state = join(folder, "proven");
  mkdirSync(state);
  writeFileSync(join(state, "dev-network.json"), JSON.stringify({ shards: 3, replicas: 3, seed: 7, epoch_ms: 1000 }));
  const node = start(["dev", "--json", "--seed", "7", "--state", state, "--rpc-port", "0"], { stdio: ["ignore", "pipe", "inherit"] });
  const { rpc } = await ready(node);
  const bundle = readFileSync("../tests/vectors/genesis.bundle").toString("hex");
  const headers = await Promise.all(["0", "1", "2"].map(async (shard) => (await call(rpc[0].url, "smt_getSnapshot", { shard, epoch: "0" })).header));
  assert.deepEqual(await call(rpc[0].url, "smt_submitGlobalProof", { bundle, headers }), { newest: true });
  await open(await underPath(rpc[0].url), async (tab) => {
    await tab.click("text=Proof 0 checked");
    await says(tab, /Checked in \d+ ms/);
    await says(tab, "genesis (old: it may have changed since)");
    await tab.click("text=I have compared it: pin it");
    await tab.click("text=Proof 0 checked");
    await says(tab, "Forget the pinned hash");
  });
  await open(rpc[0].url, async (tab) => {
    await tab.locator("[role=alert]", { hasText: "FALSE" }).waitFor();
    assert.equal(await tab.getAttribute("html", "class"), "false");
  }, (message) => message.replace(bundle, `${bundle.slice(0, -2)}00`));
  node.kill();
  await once(node, "exit");
});

test("the first view needs three requests in a row, and a click goes into a triangle and a shard", { skip: skip || skipBrowser }, async () => {
  const { node, urls: [url] } = await launch("--shards", "9");
  while (!(await call(url!, "smt_getGlobalCut"))) await new Promise((wake) => setTimeout(wake, 100));
  await open("about:blank", async (tab) => {
    // The requests of a step go on when all of them are there, so none can depend on another. Nothing else is answered, nor is the socket.
    const steps = [["/"], ["/explorer.css", "/explorer.js"], ["smt_nodeInfo", "smt_getGlobalCut"]];
    const held = new Map<string, Route>();
    await tab.routeWebSocket(/./, () => {});
    await tab.route(/./, (route) => {
      held.set(route.request().postDataJSON()?.method ?? new URL(route.request().url()).pathname, route);
      if (steps[0]?.every((name) => held.has(name))) steps.shift()!.forEach((name) => held.get(name)!.continue());
    });
    await tab.goto(url!);
    await says(tab, /Round\d/);
    assert.equal(await tab.locator(".cell").count(), 9);

    const other = await tab.context().browser()!.newPage({ reducedMotion: "reduce" });
    await tab.close();
    await other.goto(url!);
    await other.click('[aria-label="Triangle 1"]');
    await says(other, "triangle 1");
    assert.deepEqual(await other.locator(".cell text").allTextContents(), ["1.0", "1.1", "1.2"]);
    await other.click('[aria-label^="Shard 1.2: in epoch"]');
    await says(other, "Signed by replicas");
  });
  node.kill();
  await once(node, "exit");
});

test("on a network of value the page asks for no secrets", { skip: skip || skipBrowser }, async () => {
  const net = join(folder, "value");
  await command("genesis", "--out", net, "--shards", "1", "--account", `${Key.make().address("smt")}=1`);
  rmSync(join(net, "network.toml"));
  const { node, rpc } = await run(net, readdirSync(join(net, "keys"))[0]!);
  await open(`${rpc}#/wallet`, async (tab) => {
    await says(tab, "This is a network of value");
    assert.equal(await tab.locator("main :is(input, textarea, button)").count(), 0);
  });
  node.kill();
  await once(node, "exit");
});

test("the page is small once a proxy compresses it", () => {
  const files = ["page/explorer/index.html", "page/explorer/explorer.css", "dist/explorer.js", "dist/light.wasm"];
  const bytes = files.reduce((sum, file) => sum + gzipSync(readFileSync(file)).length, 0);
  assert.ok(bytes < 500_000, `${bytes} bytes compressed`);
});
