// Views of the explorer that each need a network of their own.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { type Route } from "playwright-core";
import { Key } from "../../../sdk/typescript/src/index.js";
import { skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { command, launch, skip, start } from "../../../sdk/typescript/test/dev.js";
import { call, folder, ready, run, underPath } from "./nodes.js";
import { open, says } from "./tab.js";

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
  const [description, account] = [join(net, "net.toml"), Key.make().address("smt")];
  await command("genesis", "operator", "ada", "--address", "127.0.0.1:9400", "--seats", "3", "--out", net);
  const shape = `name = "net"\nkind = "value"\nshards = 1\nreplicas = 3\noperators = ["ada.operator"]`;
  writeFileSync(description, `${shape}\nfee_accounts = ["${account}"]\n[accounts]\n${account} = 1000\n`);
  await command("genesis", "build", description, "--out", net);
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
  const files = ["src/index.html", "dist/explorer.css", "dist/explorer.js", "dist/light.wasm"];
  const bytes = files.reduce((sum, file) => sum + gzipSync(readFileSync(file)).length, 0);
  assert.ok(bytes < 500_000, `${bytes} bytes compressed`);
});
