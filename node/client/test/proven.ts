// Money from the wallet to the recursive proof, in the page and with the real prover.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { addressBytes } from "../src/index.js";
import { open, openWallet, skipBrowser } from "./browser.js";
import { circuits, command, publish, skip, skipCompiler, start } from "./dev.js";

const skipProofs = !circuits && "SMT_CIRCUITS names no folder with circuits";

test("a fee and the prize that an object pays are proven, across shards and a kill", { skip: skip || skipBrowser || skipCompiler || skipProofs }, async () => {
  const state = mkdtempSync(join(tmpdir(), "smt-proven-"));
  const run = async () => {
    const node = start(["dev", "--json", "--circuits", circuits!, "--state", state, "--rpc-port", "0"], { stdio: ["ignore", "pipe", "inherit"] });
    const [line] = await once(createInterface(node.stdout!), "line");
    const urls: string[] = JSON.parse(line).rpc.map(({ url }: { url: string }) => url);
    return { urls, kill: () => (node.kill("SIGKILL"), once(node, "exit")) };
  };
  let network = await run();
  await open(network.urls[0]!, async (tab) => {
    tab.setDefaultTimeout(240_000);
    await openWallet(tab);
    const player = (await tab.textContent("#address"))!;
    // The first shard has the lowest third of all addresses, and the last one the highest.
    const elsewhere = network.urls.at(addressBytes(player)[0]! < 128 ? -1 : 0)!;
    const cup = await publish("tournament", elsewhere);
    await tab.fill("[name=payee]", cup);
    await tab.fill("[name=amount]", "250");
    await command("object", "call", cup, "announce", "250", String(Date.now() + 10_000), "--rpc", elsewhere);
    await tab.click("form button:text-is('Pay')");
    await tab.click("text=See its way");
    await tab.locator(".steps .done", { hasText: "credited" }).waitFor();
    await tab.locator(".steps .done", { hasText: "proven" }).waitFor();
    await tab.locator(".good", { hasText: "checked the proof: the payer has signed this payment" }).waitFor();

    await network.kill();
    network = await run();
    await tab.goto(`${network.urls[0]}#/account/${player}`);
    await tab.locator("tr", { hasText: /by an object.*\+250.*proven.*first prize/ }).waitFor();
    await tab.goto(`${network.urls[0]}#/account/${cup}`);
    await tab.locator(".good", { hasText: /it had 0/ }).waitFor();
  });
  await network.kill();
  rmSync(state, { recursive: true });
});
