// Views of the explorer that each need a network of their own.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Key } from "../../../sdk/typescript/src/index.js";
import { skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { command, skip } from "../../../sdk/typescript/test/dev.js";
import { folder, runFirst } from "./nodes.js";
import { open, says } from "./tab.js";

test(
  "on a network of value the explorer asks for no secrets, and the node serves no wallet",
  { skip: skip || skipBrowser },
  async () => {
    const net = join(folder, "value");
    const [description, account] = [join(net, "net.toml"), Key.make().address("smt")];
    await command(
      "genesis",
      "operator",
      "ada",
      "--address",
      "127.0.0.1:9400",
      "--seats",
      "3",
      "--out",
      net,
    );
    const shape = `name = "net"\nkind = "value"\nshards = 1\nreplicas = 3\noperators = ["ada.operator"]`;
    writeFileSync(
      description,
      `${shape}\nfee_accounts = ["${account}"]\n[accounts]\n${account} = 1000\n`,
    );
    await command("genesis", "build", description, "--out", net);
    rmSync(join(net, "network.toml"));
    const { node, rpc } = await runFirst(net, readdirSync(join(net, "keys"))[0]!);
    await open(`${rpc}#/wallet`, async (tab) => {
      await says(tab, "get that address from the network's founders");
      assert.equal(await tab.locator("main :is(input, textarea)").count(), 0);
      const answer = await tab.goto(`http://wallet.localhost:${new URL(rpc).port}`);
      assert.equal(answer!.status(), 403);
    });
    node.kill();
    await once(node, "exit");
  },
);
