import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { WebSocket } from "ws";
import { Connection, Key, Wallet } from "../../../sdk/typescript/src/index.js";
import { command, launchReplica, proxy } from "../../../sdk/typescript/test/dev.js";

export const folder = mkdtempSync(join(tmpdir(), "smt-explorer-"));
after(() => rmSync(folder, { recursive: true, force: true }));

/** Runs the replica of a key file. */
export function run(net: string, file: string, port = "0", bootnode: string[] = []) {
  const place = [
    "--genesis",
    join(net, "genesis.bin"),
    "--keys",
    join(net, "keys", file),
    "--state",
    join(net, file),
  ];
  return launchReplica([
    ...place,
    "--rpc",
    `127.0.0.1:${port}`,
    "--listen",
    "/ip4/127.0.0.1/tcp/0",
    ...bootnode,
  ]);
}

/** The same for a replica that has never run. */
export async function runFirst(net: string, file: string, bootnode: string[] = []) {
  await command("init", "--first-start", "--state", join(net, file));
  return run(net, file, "0", bootnode);
}

export const underPath = async (url: string) =>
  `${(await proxy(Number(new URL(url).port), "/some/path")).url.replace("ws", "http")}/`;

export async function call(url: string, method: string, params = {}) {
  const answer = await fetch(url, {
    method: "POST",
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
  });
  return (await answer.json()).result;
}

/** Makes a key with money from a development network's faucet. `pay` returns a payment's hash. */
export async function payer(url: string) {
  const key = Key.make();
  const withWallet = async <T>(use: (wallet: Wallet) => Promise<T>) => {
    const connection = new Connection(url, { WebSocket });
    return use(new Wallet(connection, key)).finally(() => connection.close());
  };
  await withWallet((wallet) => wallet.faucet());
  const pay = async (payee: string, amount: bigint, memo = "") =>
    (await withWallet((wallet) => wallet.pay(payee, amount, { memo, wait: "final" }))).id;
  return { address: key.address("smtdev"), pay };
}
