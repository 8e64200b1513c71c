// The explorer on a network of nine shards.
//
// `npm test` runs this file alone, after the others. The page of a triangle needs answers from
// three shards, and replicas that other tests have slowed down refuse reads.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { type Route } from "playwright-core";
import { skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { launch, skip } from "../../../sdk/typescript/test/dev.js";
import { call } from "./nodes.js";
import { open, says, useBuiltFiles } from "./tab.js";

test(
  "the first view needs three requests in a row, and a click goes into a triangle and a shard",
  { skip: skip || skipBrowser },
  async () => {
    // Beside a browser, 27 unoptimised replicas may not keep up with the default epoch.
    const {
      node,
      urls: [url],
    } = await launch("--shards", "9", "--epoch-ms", "8000");
    // On a busy machine, a node refuses reads whenever it has fallen behind.
    const globalCut = async () => {
      let cut;
      while (!(cut = await call(url!, "smt_getGlobalCut")))
        await new Promise((wake) => setTimeout(wake, 100));
      return cut;
    };
    await globalCut();
    await open("about:blank", async (tab) => {
      // The requests of a step go on when all of them are there, so none can depend on another.
      // Nothing else is answered, nor is the socket.
      const steps = [["/"], ["/explorer.css", "/explorer.js"], ["smt_nodeInfo", "smt_getActivity"]];
      const held = new Map<string, Route>();
      await tab.routeWebSocket(/./, () => {});
      await tab.route(/./, (route) => {
        held.set(
          route.request().postDataJSON()?.method ?? new URL(route.request().url()).pathname,
          route,
        );
        if (steps[0]?.every((name) => held.has(name)))
          steps.shift()!.forEach((name) => held.get(name)!.fallback());
      });
      await tab.goto(url!);
      await says(tab, /\d of 9 shards working/);
      assert.equal(await tab.locator(".cell").count(), 9);

      const other = await tab.context().browser()!.newPage();
      await useBuiltFiles(other);
      await tab.close();
      await other.goto(url!);
      await other.click('[aria-label="Triangle 1"]');
      await other.waitForSelector("h1:text-is('Triangle 1')");
      // Its money is its own, not the whole network's.
      const { supply } = (await globalCut()).parts[1];
      await other.waitForSelector(`#cut dd data[value="${supply}"]`);
      assert.deepEqual(await other.locator(".cell text").allTextContents(), ["1.0", "1.1", "1.2"]);
      await other.click('[aria-label^="Shard 1.2:"]');
      await says(other, "Signed by replicas");
    });
    node.kill();
    await once(node, "exit");
  },
);
