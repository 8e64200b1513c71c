// Money from its payer to the recursive proof, in the page and with the real prover.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { once } from "node:events";
import { test } from "node:test";
import { WebSocket } from "ws";
import { addressBytes, Connection, SharedObject } from "../../../sdk/typescript/src/index.js";
import { skipBrowser } from "../../../sdk/typescript/test/browser.js";
import {
  circuits,
  command,
  FIXTURES,
  launch,
  publish,
  skip,
  skipCompiler,
} from "../../../sdk/typescript/test/dev.js";
import { call, payer } from "./nodes.js";
import { nodeAt, sweep } from "./sweep.js";
import { open, pinGenesis } from "./tab.js";

/** Only steps that wait for the prover get so long, so that a page which is stuck fails soon. */
const FOR_A_PROOF = { timeout: 900_000 };

const skipProofs = !circuits && "SMT_CIRCUITS names no folder with circuits";

test(
  "what objects take, pay, refuse and keep is proven, with fees and deposits, across shards and a kill",
  { skip: skip || skipBrowser || skipCompiler || skipProofs },
  async () => {
    const state = mkdtempSync(join(tmpdir(), "smt-proven-"));
    const run = async () => {
      const { node, urls, about } = await launch(
        "--public-limits",
        "--circuits",
        circuits!,
        "--state",
        state,
      );
      return {
        urls,
        seed: about.keys[0].seed as string,
        kill: () => (node.kill("SIGKILL"), once(node, "exit")),
      };
    };
    let network = await run();
    const owner = ["--key-file", join(state, "owner")];
    writeFileSync(owner[1]!, network.seed, { mode: 0o600 });
    const connect = (url: string) =>
      new Connection(url, { WebSocket: WebSocket as unknown as typeof globalThis.WebSocket });
    await open(network.urls[0]!, async (tab) => {
      tab.setDefaultTimeout(120_000);
      await pinGenesis(tab);
      const { address: player, pay: send } = await payer(network.urls[0]!);
      // The first shard has the lowest third of all addresses, and the last one the highest.
      const far = addressBytes(player)[0]! < 128 ? -1 : 0;
      const elsewhere = network.urls.at(far)!;
      const cup = await publish("tournament", elsewhere, ...owner, "--yes");
      const pay = async (payee: string, amount: string, outcome: string) => {
        const id = await send(payee, BigInt(amount));
        await tab.goto(`${network.urls[0]}#/payment/${id}/checks`);
        await tab.locator("#outcome", { hasText: outcome }).waitFor();
      };

      // This program refuses the first amount, and runs out of fuel with the second. Its upgrade
      // counts ten steps.
      const trader = await publish("trader", elsewhere, ...owner, "--yes");
      let connection = connect(elsewhere);
      const failures: unknown[] = [];
      new SharedObject(connection, trader)
        .operations(0n)
        .watch(({ error }) => failures.push(error?.kind));
      // It pays half of each back first, so the other half has to cover the fee.
      const fee = BigInt((await connection.info()).limits!.prices!.fee);
      assert.equal(fee, 1000n);
      await pay(trader, "4101", "on_request");
      await pay(trader, "4103", "out_of_fuel");
      const earlier = new URL(tab.url()).hash;
      await tab.goto(`${network.urls[0]}#/account/${player}`);
      await tab.locator("tr", { hasText: /returned.*\+4\D103/ }).waitFor();
      assert.deepEqual(failures, ["on_request", "out_of_fuel"]);
      connection.close();
      await command(
        "object",
        "publish",
        `${FIXTURES}/trader`,
        "--upgrade",
        trader,
        "--yes",
        "--rpc",
        elsewhere,
        ...owner,
      );

      await command(
        "object",
        "call",
        cup,
        "announce",
        String(250n + fee),
        String(Date.now() + 10_000),
        "--rpc",
        elsewhere,
        ...owner,
      );
      await pay(cup, String(250n + fee), "Resultaccepted");
      await tab.locator(".steps .done", { hasText: "credited" }).waitFor();
      await tab.locator(".steps .done", { hasText: "proven" }).waitFor(FOR_A_PROOF);
      await tab
        .locator(".good", { hasText: "checked the proof: the payer has signed this payment" })
        .waitFor();

      // No change to the payment's proof gives a false green, nor does the proof of another
      // payment.
      const [url, routeOf] = [network.urls[0]!, (link: string) => link.split("#/")[1]!];
      const { fields, faults } = await sweep(tab.context().browser()!, {
        ask: nodeAt(url),
        pin: (await call(url, "smt_nodeInfo")).genesis_hash,
        views: [{ route: routeOf(tab.url()), green: [/^proven verified/m] }],
        others: [{ route: routeOf(earlier) }],
        methods: /Proof$/,
      });
      assert.deepEqual(faults, []);
      assert.ok(
        fields.has("smt_getPaymentProof.result.light") &&
          fields.has("smt_getPaymentProof about something else"),
      );

      await network.kill();
      network = await run();
      // The node has another port now, and a pin belongs to an origin.
      await tab.goto(network.urls[0]!);
      await pinGenesis(tab);
      await tab.goto(`${network.urls[0]}#/account/${player}`);
      await tab
        .locator("tr", { hasText: /by an object.*\+250.*proven.*first prize/ })
        .waitFor(FOR_A_PROOF);
      // Neither has any money left, and so neither has an account.
      for (const object of [cup, trader]) {
        await tab.goto(`${network.urls[0]}#/account/${object}`);
        await tab
          .locator("main", { hasText: object })
          .locator(".good", { hasText: /it did not exist/ })
          .waitFor(FOR_A_PROOF);
      }

      // Entries of an object under the same proof, once this replica has it.
      connection = connect(network.urls.at(far)!);
      let light: string | undefined;
      while (!({ light } = await new SharedObject(connection, trader).proofOf("steps\0")).light)
        await tab.waitForTimeout(200);
      const [file, { genesis_hash }] = [
        join(state, "entry"),
        await connection.call("smt_nodeInfo"),
      ];
      const verify = async (bytes?: Buffer) => {
        if (bytes) writeFileSync(file, bytes);
        const { object, key, value } = JSON.parse(
          await command(
            "light",
            "verify",
            file,
            "--genesis",
            genesis_hash,
            "--development",
            "--json",
          ),
        ).object;
        return [object, Buffer.from(key, "hex").toString(), value];
      };
      await command(
        "light",
        "fetch",
        "--object",
        trader,
        "--key",
        "nothing",
        "--out",
        file,
        "--rpc",
        network.urls.at(far)!,
      );
      assert.deepEqual(await verify(), [trader, "nothing", null]);
      assert.deepEqual(await verify(Buffer.from(light!, "hex")), [trader, "steps\0", "0a"]);
      const hex = (bytes: string | Uint8Array) => Buffer.from(bytes).toString("hex");
      const value = `${hex("steps\0")}01010000000a`;
      for (const [from, to] of [
        [value, `${hex("steps\0")}01010000000b`],
        [value, `${hex("steps\0")}00`],
        [hex("steps"), hex("stops")],
        [hex(addressBytes(trader)), hex(addressBytes(cup))],
      ]) {
        await assert.rejects(
          verify(Buffer.from(light!.replace(from!, to!), "hex")),
          ({ stdout, stderr }: any) => /proof_refused/.test(stdout + stderr),
        );
      }
      connection.close();
    });
    await network.kill();
    rmSync(state, { recursive: true });
  },
);
