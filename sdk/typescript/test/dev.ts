// Starts networks and compiles programs, for the tests here and those of node/explorer. Paths start at either project's folder.
import { type ChildProcess, type SpawnOptions, execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import type { Address } from "../src/index.js";

export const binary = process.env.SMT_NODE;
export const skip = !binary && "SMT_NODE names no binary of smt-node";
/** smt-node refuses variables with its prefix that it does not know. With the circuits, each network would start a prover. */
export const { SMT_NODE: _, SMT_CIRCUITS: circuits, ...env } = process.env;
export const python = process.env.CLIENT_PYTHON;
export const skipPython = !python && "CLIENT_PYTHON names no Python with the client's requirements";
export const EXAMPLES = "../../sdk/examples";
export const FIXTURES = "../../sdk/fixtures";

const compiler = binary && spawnSync(env.RUSTC ?? "rustc", ["--print", "target-libdir", "--target", "wasm32-unknown-unknown"], { encoding: "utf8" });
export const skipCompiler = !(compiler && compiler.status === 0 && existsSync(compiler.stdout.trim())) && "there is no Rust for WebAssembly";
/** For `smt-node object`: keys of this test alone, and the workspace's target folder, so that cargo compiles each program once. */
const objectEnv = { CARGO_NET_OFFLINE: "true", CARGO_TARGET_DIR: resolve("../../target"), ...env, SMT_WALLET_DIR: resolve(`out/wallet-${process.pid}`) };

/** Runs `smt-node` and returns what it prints. The proxies below work meanwhile. */
export const command = async (...args: string[]) => (await promisify(execFile)(binary!, args, { env: objectEnv })).stdout;

/** Publishes the fixture of this name, or else the example, and returns the address of its object. */
export async function publish(program: string, endpoint: string, ...flags: string[]): Promise<Address> {
  const parent = existsSync(`${FIXTURES}/${program}`) ? FIXTURES : EXAMPLES;
  return JSON.parse(await command("object", "publish", `${parent}/${program}`, "--json", "--rpc", endpoint, ...flags)).object;
}

const started: ChildProcess[] = [];
process.on("exit", () => started.forEach((node) => node.kill("SIGKILL")));
// A test that takes too long gets this signal, and would end without the event above.
process.on("SIGTERM", () => process.exit(1));

/** Starts `smt-node` or another program, which does not outlive the tests. */
export function start(args: string[], options: SpawnOptions, program = binary!): ChildProcess {
  const node = spawn(program, args, { env, ...options });
  started.push(node);
  return node;
}

/** Runs `smt-node object dev`. `said` gets what it prints. */
export async function develop(folder: string, endpoint: string) {
  const flags = ["--fresh", "--port", "0", "--rpc", endpoint];
  const node = start(["object", "dev", folder, ...flags], { env: objectEnv, stdio: ["ignore", "ignore", "pipe"] });
  const said: string[] = [];
  const url = await new Promise<string>((found, failed) => {
    node.on("exit", () => failed(new Error(`smt-node object dev has ended:\n${said.join("\n")}`)));
    createInterface(node.stderr!).on("line", (line) => {
      said.push(line);
      const url = line.match(/http:\S+/);
      if (url) found(url[0]);
    });
  });
  // The command notes the object's address in the program's folder, which tests must leave clean.
  rmSync(`${folder}/target/smt-object.json`);
  if (readdirSync(`${folder}/target`).length === 0) rmdirSync(`${folder}/target`);
  return { url, said, stop: () => (node.kill(), once(node, "exit")) };
}

/** Numbers below a limit, the same ones for equal seeds. */
export function random(seed: number): (below: number) => number {
  return (below) => {
    // Mulberry32.
    let mixed = (seed = (seed + 0x6d2b79f5) | 0);
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

/** Waits until the node at this endpoint has caught up with its shard. Until then it refuses reads. */
export async function caughtUp(url: string) {
  while (!(await fetch(new URL("readyz", url.replace("ws", "http")))).ok) await new Promise((wake) => setTimeout(wake, 100));
}

/** Runs `smt-node dev`, and waits until it is ready. */
export async function launch(...flags: string[]) {
  const node = start(["dev", "--json", "--rpc-port", "0", ...flags], { stdio: ["ignore", "pipe", "inherit"] });
  const failed = once(node, "exit").then(([code]) => Promise.reject(new Error(`smt-node dev has ended with code ${code}`)));
  failed.catch(() => undefined);
  const [line] = await Promise.race([once(createInterface(node.stdout!), "line"), failed]);
  return { node, urls: JSON.parse(line).rpc.map(({ url }: { url: string }) => url) as string[] };
}

/** Starts a network of three replicas. Its endpoints are behind proxies, whose connections can be cut. */
export async function dev() {
  const { node, urls } = await launch("--shards", "1");
  const proxies = await Promise.all(urls.map((url) => proxy(Number(new URL(url).port))));
  return {
    endpoints: proxies.map(({ url }) => url),
    cut: (which: number) => proxies[which % proxies.length]!.cut(),
    stop: async () => {
      proxies.forEach(({ close }) => close());
      node.kill();
      await once(node, "exit");
    },
  };
}

/** With a `path`, it serves the node under that path, and nothing outside it. */
export async function proxy(port: number, path = "") {
  const sockets = new Set<Socket>();
  const server = createServer((client) => {
    const node = connect(port, "127.0.0.1");
    for (const [from, to] of [[client, node], [node, client]] as const) {
      sockets.add(from);
      from.on("error", () => {}).on("close", () => (sockets.delete(from), to.destroy()));
      if (from === node || !path) from.pipe(to);
    }
    if (!path) return;
    client.setEncoding("latin1").on("data", (text: string) => {
      const asked = /^(?:GET|POST) (\S+)/.exec(text)?.[1];
      if (asked && !asked.startsWith(`${path}/`)) client.destroy();
      else node.write(asked ? text.replace(path, "") : text, "latin1");
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const cut = () => sockets.forEach((socket) => socket.destroy());
  return { url: `ws://127.0.0.1:${(server.address() as { port: number }).port}${path}`, cut, close: () => (cut(), server.close()) };
}
