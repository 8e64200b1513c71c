// Runs cases.json with the client for TypeScript. sdk/typescript/test/cases.test.ts starts this.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { WebSocket } from "ws";
import { type Sample, Sampler } from "./Sampler.js";
import { Connection, Key, SmtError, Wallet } from "./smt-client/index.js";

const [address, ...endpoints] = process.argv.slice(2);
const connect = (endpoints: string[]) => new Connection(endpoints, { WebSocket: WebSocket as any });
const [connection, key, items] = [connect(endpoints), Key.make(), new Map<string, string>()];
const open = () => new Wallet(connection, key, { getItem: (name) => items.get(name) ?? null, setItem: (name, value) => items.set(name, value) });
const sampler = new Sampler(connection, address, key);
let [wallet, watched, operations, unfollow] = [open(), [] as unknown[], [] as unknown[], () => {}];

const together = <T>(length: number, work: (at: number) => Promise<T>) => Promise.all(Array.from({ length }, (_, at) => work(at)));

async function next(queue: unknown[]) {
  while (queue.length === 0) await sleep(10);
  if (queue[0] instanceof SmtError) throw queue.shift();
  return queue.shift();
}

const verbs: Record<string, (...values: any[]) => unknown> = {
  rpc: (method, params) => connection.insist(method, params),
  address: (secret) => Key.import(secret).address("smtdev"),
  echo: async (address) => {
    const sample: Sample = {
      unsigned: [255, 65535, 2 ** 32 - 1, 2n ** 64n - 1n], signed: [-128, -32768, -(2 ** 31), -(2n ** 63n)],
      floats: [1, Infinity], text: "\ufeffü🍵", address, colours: ["Green", null], isSet: true,
    };
    return isDeepStrictEqual(await sampler.echo(sample), sample);
  },
  note: (text, times) => sampler.note(text.repeat(times)).then(({ text, likes }) => [text, likes]),
  total: () => sampler.total(),
  "confirmed total": () => sampler.total().confirmed(),
  add: (by) => sampler.add(by),
  "add without key": () => new Sampler(connection, address).add(1),
  "add together": async (count) => {
    const other = connect([...endpoints].reverse());
    const totals = await together(count, (at) => new Sampler(at % 2 ? other : connection, address, key).add(1));
    other.close();
    return totals.sort((a, b) => a - b);
  },
  refuse: (word) => sampler.refuse(word),
  paid: (memo) => sampler.paid(memo).then(Number),
  watch: () => sampler.total().watch((total) => watched.push(total), (error) => watched.push(error)),
  watched: () => next(watched),
  follow: (from) => {
    unfollow();
    operations = [];
    const stream = sampler.operations(from === null ? undefined : BigInt(from));
    unfollow = stream.watch(({ answer, error }) => operations.push(error?.kind ?? Buffer.from(answer!).toString("hex")), (error) => operations.push(error));
  },
  operation: () => next(operations),
  "new wallet": () => (wallet = open()),
  faucet: (amount) => wallet.faucet(BigInt(amount)),
  balance: () => wallet.balance().then(Number),
  pay: async (payee, amount, memo, wait) => wallet.pay(payee === "self" ? await wallet.address() : address, BigInt(amount), { memo, wait }),
  "pay together": (count, amount, memo) => together(count, () => open().pay(address, BigInt(amount), { memo })),
};

for (const { name, steps } of JSON.parse(readFileSync("cases.json", "utf8"))) {
  for (const step of steps) {
    try {
      let found;
      while ((found = await verbs[step.do[0]](...step.do.slice(1))) !== step.gives && step.soon) await sleep(50);
      assert.ok(!step.fails && isDeepStrictEqual(found, step.gives ?? found), `${JSON.stringify(step)} gives ${JSON.stringify(found)}`);
    } catch (error) {
      if (!(error instanceof SmtError)) throw error;
      assert.equal(error.kind, step.fails, `${JSON.stringify(step)} fails: ${error}`);
    }
  }
  console.log(name);
}
connection.close();
