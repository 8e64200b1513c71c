import { type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after } from "node:test";
import { proxy, start } from "../../../sdk/typescript/test/dev.js";

export const folder = mkdtempSync(join(tmpdir(), "smt-explorer-"));
after(() => rmSync(folder, { recursive: true, force: true }));

/** The first JSON that a process of `smt-node` prints. */
export async function ready(node: ChildProcess) {
  const ended = once(node, "exit").then(([code]) => Promise.reject(new Error(`smt-node has ended with code ${code}`)));
  ended.catch(() => undefined);
  for await (const line of createInterface(node.stdout!)) if (line.includes("{")) return JSON.parse(line.slice(line.indexOf("{")));
  return ended;
}

/** Runs the replica of a key file. */
export async function run(net: string, file: string, port = "0", bootnode: string[] = []) {
  const place = ["--genesis", join(net, "genesis.bin"), "--keys", join(net, "keys", file), "--state", join(net, file)];
  const node = start(["run", ...place, "--rpc", `127.0.0.1:${port}`, "--listen", "/ip4/127.0.0.1/tcp/0", ...bootnode], { stdio: ["ignore", "pipe", "inherit"] });
  return { node, ...(await ready(node)) };
}

export const underPath = async (url: string) => `${(await proxy(Number(new URL(url).port), "/some/path")).url.replace("ws", "http")}/`;

export async function call(url: string, method: string, params = {}) {
  const answer = await fetch(url, { method: "POST", body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }) });
  return (await answer.json()).result;
}
