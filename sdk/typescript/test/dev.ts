// The launcher, with programs and proxies, for the tests here and those of node/explorer. Paths
// start at either project's folder.
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { Address } from "../src/index.js";
import { binary, command, env, launch, objectEnv, start } from "./launcher.mjs";

export * from "./launcher.mjs";

export const skip = !binary && "SMT_NODE names no binary of smt-node";
export const python = process.env.CLIENT_PYTHON;
export const skipPython = !python && "CLIENT_PYTHON names no Python with the client's requirements";
export const EXAMPLES = "../../sdk/examples";
export const FIXTURES = "../../sdk/fixtures";

const compiler =
  binary &&
  spawnSync(
    env.RUSTC ?? "rustc",
    ["--print", "target-libdir", "--target", "wasm32-unknown-unknown"],
    { encoding: "utf8" },
  );
export const skipCompiler =
  !(compiler && compiler.status === 0 && existsSync(compiler.stdout.trim())) &&
  "there is no Rust for WebAssembly";

/**
 * Publishes the fixture of this name, or else the example, and returns the address of its object.
 */
export async function publish(
  program: string,
  endpoint: string,
  ...flags: string[]
): Promise<Address> {
  const parent = existsSync(`${FIXTURES}/${program}`) ? FIXTURES : EXAMPLES;
  return JSON.parse(
    await command(
      "object",
      "publish",
      `${parent}/${program}`,
      "--json",
      "--rpc",
      endpoint,
      ...flags,
    ),
  ).object;
}

/** Runs `smt-node object dev`. `said` gets what it prints. */
export async function develop(folder: string, endpoint: string) {
  const flags = ["--fresh", "--port", "0", "--rpc", endpoint];
  const node = start(["object", "dev", folder, ...flags], {
    env: objectEnv,
    stdio: ["ignore", "ignore", "pipe"],
  });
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

/**
 * Starts a network of three replicas. Its endpoints are behind proxies, whose connections can be
 * cut.
 */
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
    for (const [from, to] of [
      [client, node],
      [node, client],
    ] as const) {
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
  return {
    url: `ws://127.0.0.1:${(server.address() as { port: number }).port}${path}`,
    cut,
    close: () => (cut(), server.close()),
  };
}
