// All three clients run sdk/cases/cases.json at the same time, each with an object of its own in one network of three shards.
//
// A step has a verb with values (`do`), and what it `gives` or how it `fails`; with `soon`, the runner repeats it until then. A runner prints
// the name of each case that it has passed. It reaches the network through a proxy with TLS, which the cases steer with the methods `test_…`.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import { resolve } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { WebSocket, WebSocketServer } from "ws";
import { binary, command, env, launch, publish, python, skip, skipCompiler, skipPython, start } from "./dev.js";
import { refuse } from "./stand-in.js";

const FOLDER = resolve("out/cases");
const TLS = resolve("../../node/tests/vectors/tls");

/** What happens to the node's next reply to the method `on`. For `smt_subscription`, that is the next watched answer. */
interface Fault {
  on: string;
  /** The connection ends instead. */
  cut?: boolean;
  /** The network is killed instead, once all clients are so far, and started again. */
  restart?: boolean;
  /** This error comes instead. */
  refuse?: string;
  retryable?: boolean;
  /** These fields change. Null removes one. */
  change?: object;
}

const running = new Set<string>();
const meetings = new Map<string, Set<string>>();
let network: Awaited<ReturnType<typeof launch>>;
let restarts = 0;

const boot = async () => (network = await launch("--shards", "3", "--state", `${FOLDER}/state`));

/** Whether all clients have come to this place. */
function meet(language: string, place: string): boolean {
  meetings.set(place, (meetings.get(place) ?? new Set<string>()).add(language));
  return [...running].every((other) => meetings.get(place)!.has(other));
}

async function restart(language: string) {
  if (!meet(language, `restart ${restarts}`)) return;
  restarts++;
  network.node.kill("SIGKILL");
  await once(network.node, "exit");
  await boot();
}

function change(value: any, changes: object) {
  for (const [name, to] of Object.entries(changes)) {
    if (to === null) delete value[name];
    else if (typeof to === "object") change(value[name], to);
    else value[name] = to;
  }
}

/** The path of a URL is the number of a replica. */
async function proxy(language: string) {
  const faults: Fault[] = [];
  let [read, changed] = [{ arguments: "", after: "", read: "" }, Infinity];
  const steer: Record<string, (params: any) => object> = {
    test_fault: (fault) => ({ result: faults.push(fault) }),
    test_meet: ({ at }) => (meet(language, at) ? { result: true } : { error: refuse("not_yet", true, { retry_after_ms: "100" }) }),
    test_arguments: () => ({ result: read.arguments }),
    test_readMode: () => ({ result: read.read }),
    test_readWasAfter: () => ({ result: Number(read.after) >= changed }),
  };
  const server = createServer({ cert: readFileSync(`${TLS}/server.pem`), key: readFileSync(`${TLS}/server.key`) });
  new WebSocketServer({ server }).on("connection", (client, { url }) => {
    const [node, methods] = [new WebSocket(network.urls[Number(url!.slice(1))]!), new Map<number, string>()];
    const ended = new Set<string>();
    const opened = new Promise((open) => node.on("open", open));
    for (const socket of [client, node]) socket.on("error", () => {}).on("close", () => (client.terminate(), node.terminate()));
    client.on("message", (data) => {
      const { id, method, params } = JSON.parse(String(data));
      if (steer[method]) return client.send(JSON.stringify({ id, ...steer[method](params) }));
      if (method === "smt_readObject") read = params;
      methods.set(id, method);
      void opened.then(() => node.send(data));
    });
    node.on("message", (data) => {
      let reply = JSON.parse(String(data));
      if (ended.has(reply.params?.subscription)) return;
      const method = reply.params?.topic === "answer" ? reply.method : methods.get(reply.id);
      if (method === "smt_submitOperation") changed = Number(reply.result?.ordinal);
      const fault = faults[0]?.on === method && !reply.error?.data.retryable ? faults.shift() : undefined;
      if (fault?.cut) return client.terminate();
      if (fault?.restart) return restart(language);
      if (fault?.refuse) reply = { id: reply.id, error: refuse(fault.refuse, fault.retryable, { ordinal: reply.error?.data.details?.ordinal }) };
      if (fault?.change) change(reply.result ?? reply.params, fault.change);
      if (reply.params?.closed) ended.add(reply.params.subscription);
      client.send(JSON.stringify(reply));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `https://127.0.0.1:${(server.address() as { port: number }).port}`, faults };
}

test("the common cases", { skip: skip || skipCompiler, concurrency: true }, async (context) => {
  rmSync(FOLDER, { recursive: true, force: true });
  await boot();
  const runners = { typescript: [process.execPath, "run.js"], python: [python!, "run.py"], rust: [resolve(binary!, "../examples/cases")] };
  const objects: Record<string, string> = {};
  for (const language in runners) {
    objects[language] = await publish("sampler", network.urls[0]!);
    cpSync("../cases", `${FOLDER}/${language}`, { recursive: true });
    await command("object", "client", objects[language], "--language", language, "--out", `${FOLDER}/${language}`, "--rpc", network.urls[0]!);
  }
  const [made, kept] = [`${FOLDER}/rust`, "../cases"].map((folder) => readFileSync(`${folder}/sampler_client.rs`, "utf8"));
  assert.equal(kept, made, "copy out/cases/rust/sampler_client.rs to sdk/cases, and build again");
  const options = ["--ignoreConfig", "--strict", "--skipLibCheck", "--target", "es2022", "--module", "nodenext", "--types", "node"];
  execFileSync("node_modules/.bin/tsc", [...options, `${FOLDER}/typescript/run.ts`], { stdio: "inherit" });

  const names: string[] = JSON.parse(readFileSync("../cases/cases.json", "utf8")).map(({ name }: any) => name);
  const trust = { ...env, SSL_CERT_FILE: `${TLS}/ca.pem`, NODE_EXTRA_CA_CERTS: `${TLS}/ca.pem` };
  const run = async (language: string, [program, ...script]: string[]) => {
    running.add(language);
    const { url, faults } = await proxy(language);
    // One that is dead, one of the object's shard, and one of each other shard.
    const endpoints = ["ws://127.0.0.1:1", `${url}/1`, `${url}/5`, `${url}/6`];
    const runner = start([...script, objects[language]!, ...endpoints], { cwd: `${FOLDER}/${language}`, env: trust, timeout: 120_000 }, program);
    const [printed, errors, [code]] = await Promise.all([text(runner.stdout!), text(runner.stderr!), once(runner, "exit")]);
    running.delete(language);
    const failed = names.find((name) => !printed.includes(name));
    assert.ok(code === 0 && !failed, `${failed}: ${errors}`);
    assert.deepEqual([faults, restarts], [[], 2], "every fault has happened");
  };
  await Promise.all(Object.entries(runners).map(([language, runner]) => context.test(language, { skip: language === "python" && skipPython }, () => run(language, runner))));
});
