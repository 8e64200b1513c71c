import assert from "node:assert/strict";
import { once } from "node:events";
import { openSync, rmSync } from "node:fs";
import { test } from "node:test";
import { WebSocket } from "ws";
import { Connection, decode, Key, newId, type Operation, SharedObject, t } from "../src/index.js";
import {
  binary,
  caughtUp,
  command,
  launchReplica,
  publish,
  random,
  reservePorts,
  skip,
  skipCompiler,
} from "./dev.js";

const SECONDS = Number(process.env.KILL_SECONDS ?? 12);
const SEED = Number(process.env.KILL_SEED ?? Date.now() % 100_000);
const FOLDER = "out/killed";
/** Calls that each client has under way. One of them has a request id. */
const CALLS = 8;

class Counter extends SharedObject {
  total = () => this.ask(1, t.tuple(), [], t.i32);
  add = (by: number, id?: string) => this.change(2, t.tuple(t.i32), [by], t.i32, { id });
}

const sleep = (ms: number) => new Promise((wake) => setTimeout(wake, ms));

async function until(what: string, done: () => boolean) {
  for (const end = Date.now() + 20_000; !done(); await sleep(20))
    assert.ok(Date.now() < end, `not within 20 seconds: ${what}`);
}

/** Makes a call with an id, and repeats it. Both must have the same verified answer. */
async function addTwice(counter: Counter): Promise<number> {
  const id = newId();
  const answer = await counter.add(1, id);
  assert.equal(await counter.add(1, id), answer);
  return answer;
}

/** A network of three processes. */
async function network() {
  rmSync(FOLDER, { recursive: true, force: true });
  const port = await reservePorts(6);
  await command(
    "genesis",
    "--out",
    FOLDER,
    "--shards",
    "1",
    "--seed",
    "1",
    "--base-port",
    String(port),
  );
  const run = async (which: number) => {
    const files = [
      "--genesis",
      `${FOLDER}/genesis.bin`,
      "--address-book",
      `${FOLDER}/network.toml`,
      "--keys",
      `${FOLDER}/keys/root-${which}.key`,
    ];
    const log = openSync(`${FOLDER}/${which}.log`, "a");
    return (await launchReplica([...files, "--state", `${FOLDER}/state-${which}`], log)).node;
  };
  for (const which of [0, 1, 2])
    await command("init", "--first-start", "--state", `${FOLDER}/state-${which}`);
  const nodes = await Promise.all([0, 1, 2].map(run));
  return {
    endpoints: nodes.map((_, which) => `ws://127.0.0.1:${port + 2 * which + 1}`),
    kill: async (which: number) => {
      nodes[which]!.kill("SIGKILL");
      await once(nodes[which]!, "exit");
    },
    restart: async (which: number) => void (nodes[which] = await run(which)),
  };
}

const options = { skip: skip || skipCompiler, timeout: 1000 * SECONDS + 90_000 };
test(
  "calls take effect exactly once and in order while replicas are killed",
  options,
  async (context) => {
    context.diagnostic(
      `logs are in ${FOLDER}; to repeat: KILL_SEED=${SEED} KILL_SECONDS=${SECONDS} SMT_NODE=${binary} node --test --test-force-exit out/killed.test.js`,
    );
    const { endpoints, kill, restart } = await network();
    await caughtUp(endpoints[0]!);
    const address = await publish("counter", endpoints[0]!);

    const connect = (...endpoints: string[]) =>
      new Connection(endpoints, { WebSocket: WebSocket as unknown as typeof globalThis.WebSocket });
    // At each replica one client that knows no other, and one that does.
    const alone = endpoints.map((endpoint) => connect(endpoint));
    const free = endpoints.map((_, first) =>
      connect(...endpoints.slice(first), ...endpoints.slice(0, first)),
    );
    const clients = [...alone, ...free].map((connection) => {
      const [counter, operations, totals] = [
        new Counter(connection, address, Key.make()),
        [] as Operation[],
        [] as number[],
      ];
      const stops = [
        counter.operations(0n).watch((operation) => operations.push(operation), assert.fail),
        counter.total().watch((total) => totals.push(total), assert.fail),
      ];
      return { counter, operations, totals, stops };
    });

    let ends = false;
    const answers: number[] = [];
    const calling = clients.flatMap(({ counter }) =>
      Array.from({ length: CALLS }, async (_, at) => {
        while (!ends) answers.push(await (at === 0 ? addTwice(counter) : counter.add(1)));
      }),
    );
    let finished = false;
    const called = Promise.all(calling).then(() => (finished = true));
    called.catch(() => undefined);

    const draw = random(SEED);
    const end = Date.now() + 1000 * SECONDS;
    let kills = 0;
    while (Date.now() < end) {
      // At first, replica 0 orders the operations. Sometimes all are killed at once.
      const killed = kills === 0 ? [0] : draw(5) === 0 ? [0, 1, 2] : [draw(3)];
      await sleep(draw(1000));
      await Promise.all(killed.map(kill));
      kills++;
      await sleep(draw(1500));
      await Promise.all(killed.map(restart));
      const before = answers.length;
      await until(
        `100 answers after kill ${kills}, of ${killed}`,
        () => answers.length > before + 100,
      );
    }
    ends = true;
    await until("the answers to all calls", () => finished);
    await called;
    context.diagnostic(`${kills} kills, ${answers.length} calls`);

    // Each call has added 1, so the answers are the numbers from 1 to the total.
    const numbers = answers.map((_, at) => at + 1);
    assert.deepEqual(
      answers.toSorted((a, b) => a - b),
      numbers,
    );
    for (const { counter, operations, totals } of clients) {
      assert.equal(await counter.total(), answers.length);
      await until("all operations at all subscribers", () => operations.length >= answers.length);
      assert.deepEqual(
        operations.map(({ answer }) => decode(answer!)),
        numbers,
      );
      assert.ok(
        operations.every(({ ordinal }, at) => at === 0 || ordinal > operations[at - 1]!.ordinal),
      );
      await until("the last total at all who watch it", () => totals.at(-1) === answers.length);
      assert.deepEqual(
        totals,
        [...new Set(totals)].sort((a, b) => a - b),
      );
    }
    const states = await Promise.all(
      alone.map(
        async (connection) =>
          (await connection.insist("smt_getObjectState", { object: address })).entries,
      ),
    );
    assert.deepEqual(states, [states[0], states[0], states[0]]);
    clients.flatMap(({ stops }) => stops).forEach((stop) => stop());
    [...alone, ...free].forEach((connection) => connection.close());
  },
);
