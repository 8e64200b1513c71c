// Starts smt-node for all tests and tools in TypeScript and JavaScript. SMT_NODE names the program.
// It is plain JavaScript, so that Node runs it without a build. launcher.d.mts has its types and
// their documentation.
import { execFile, execFileSync, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

// smt-node refuses variables with its prefix that it does not know. With the circuits, each network
// would start a prover. PYTHONPATH would hide that a generated client lacks its library.
const { SMT_NODE: binary, SMT_CIRCUITS: circuits, PYTHONPATH: _, ...env } = process.env;
export { binary, circuits, env };

export const objectEnv = {
  CARGO_NET_OFFLINE: "true",
  CARGO_TARGET_DIR: resolve("../../target"),
  ...env,
  SMT_WALLET_DIR: resolve(`out/wallet-${process.pid}`),
};

export const command = async (...args) =>
  (await promisify(execFile)(binary, args, { env: objectEnv })).stdout;

export const commandSync = (args, options) =>
  execFileSync(binary, args, { env, encoding: "utf8", ...options });

const started = [];
process.on("exit", () => started.forEach((node) => node.kill("SIGKILL")));
// A test that takes too long gets this signal, and would end without the event above.
process.on("SIGTERM", () => process.exit(1));

export function start(args, options, program = binary) {
  if (!program) throw new Error("set SMT_NODE to the path of smt-node");
  const node = spawn(program, args, { env, ...options });
  started.push(node);
  return node;
}

/** Starts a command that prints a line of JSON once it serves, and waits for that line. */
async function serve(args, errors) {
  const node = start(args, { stdio: ["ignore", "pipe", errors] });
  const ended = once(node, "exit").then(([code]) =>
    Promise.reject(new Error(`smt-node ${args.join(" ")} has ended with code ${code}`)),
  );
  ended.catch(() => undefined);
  const [line] = await Promise.race([once(createInterface(node.stdout), "line"), ended]);
  return { node, about: JSON.parse(line.replace(/^ready /, "")) };
}

export async function launch(...flags) {
  const { node, about } = await serve(["dev", "--json", "--rpc-port", "0", ...flags], "inherit");
  return { node, about, urls: about.rpc.map(({ url }) => url) };
}

export async function launchReplica(flags, errors = "inherit") {
  const { node, about } = await serve(["run", ...flags], errors);
  return { node, rpc: about.rpc, peer: about.peer };
}

export async function caughtUp(url) {
  while (!(await fetch(new URL("readyz", url.replace("ws", "http")))).ok)
    await new Promise((wake) => setTimeout(wake, 100));
}

// As in node/tests/harness/src/ports.rs, which explains the locks.
const [PORT_FIRST, PORT_BLOCK, PORT_END] = [10_000, 64, 32_768];
const listens = (socket) =>
  once(socket, "listening").then(
    () => true,
    () => false,
  );

export async function reservePorts(count) {
  for (let first = PORT_FIRST; first + PORT_BLOCK <= PORT_END; first += PORT_BLOCK) {
    const lock = createSocket("udp4").unref();
    let isFree = await listens(lock.bind(first, "127.0.0.1"));
    for (let port = first; isFree && port < first + count; port++) {
      const server = createServer().listen(port, "127.0.0.1");
      isFree = await listens(server);
      await new Promise((closed) => server.close(closed));
    }
    if (isFree) return first;
    lock.close();
  }
  throw new Error("there are no free ports");
}
