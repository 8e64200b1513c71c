// What the tests and the measurement of `payMany` share: a network, and each language's runner with
// an account of its own.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { addressText, Key, newId } from "../src/index.js";
import { publish } from "./dev.js";
import { ask, reply } from "./endpoint.js";
import { type Draw } from "./lies.js";
import { type Language, LANGUAGES, prepare, Runner } from "./runner.js";

export type Line = [payee: string, amount: number, memo: string, id: string];

/** A list with random payees, which lie in all shards, and amounts from 1 to 3. */
export const payouts = (count: number, name: string): Line[] =>
  Array.from({ length: count }, (_, at) => [
    addressText(randomBytes(32), "smtdev"),
    1 + (at % 3),
    name,
    newId(),
  ]);

export const FUNDS = 100_000;
export const SEED = Number(process.env.KILL_SEED ?? Date.now() % 100_000);

/** A funded key. */
export interface Employer {
  key: Key;
  address: string;
  /** Starts a process with this key and no writable disk, by default in the employer's language. */
  start(endpoints: string[], language?: Language): Promise<Runner>;
}

/** Makes an employer at a node of any network. */
type Employ = (language: Language, url: string) => Promise<Employer>;

/** Prepares the runners in `folder`. */
export async function employers(folder: string, url: string): Promise<Employ> {
  rmSync(folder, { recursive: true, force: true });
  const object = await publish("sampler", url);
  for (const language of LANGUAGES) await prepare(language, `${folder}/${language}`, object, url);
  return async (usual, url) => {
    const key = Key.make();
    const address = key.address("smtdev");
    await ask(url, "smt_faucet", { address, amount: String(FUNDS), timeout_ms: 60_000 });
    const start = async (endpoints: string[], language = usual) => {
      const runner = new Runner(language, `${folder}/${language}`, { hasNoDisk: true });
      await runner.get("connect", {
        endpoints,
        genesis: null,
        secret: key.export(),
        object,
        signer: "key",
      });
      return runner;
    };
    return { key, address, start };
  };
}

/** Checks that an account soon has this balance. */
export async function hasBalance(url: string, address: string, balance: number) {
  let found;
  // This replica may apply a payment a moment after the one that has answered.
  for (let left = 200; left > 0; left--, await sleep(50)) {
    found = Number((await reply(url, "smt_getAccount", { address })).result?.balance);
    if (found === balance) return;
  }
  assert.equal(found, balance);
}

/**
 * Checks that the results are the list's payments, and that the account has paid nothing else but
 * `extra`.
 */
export async function audit(
  url: string,
  { address }: Employer,
  lines: Line[],
  results: any[],
  extra = 0,
) {
  assert.deepEqual(
    results.map(
      ({ fails, payee, amount, memo, request_id }) => fails ?? [payee, amount, memo, request_id],
    ),
    lines,
  );
  await hasBalance(
    url,
    address,
    lines.reduce((left, [, amount]) => left - amount, FUNDS - extra),
  );
}

/**
 * Starts a process for `work` and kills it after about each of these times, unless it finishes
 * first. Growing times let the kills hit every part of the work. A last process is not killed.
 */
export async function underKills(
  draw: Draw,
  timesMs: number[],
  start: () => Promise<Runner>,
  work: (runner: Runner) => Promise<any[] | undefined>,
): Promise<{ results: any[]; kills: number }> {
  for (let kills = 0; ; kills++) {
    const [runner, ms] = [await start(), timesMs[kills]];
    await runner.get("balance");
    const working = work(runner);
    await (ms ? Promise.race([working, sleep(ms / 2 + draw(ms))]) : working);
    await runner.kill();
    const results = await working;
    if (results) return { results, kills };
  }
}

/**
 * Repeats a list for as long as a payout fails with one of the `expected` errors. Returns nothing if
 * the runner is killed.
 */
export async function payAll(
  runner: Runner,
  lines: Line[],
  expected = ["outcome_unknown"],
): Promise<any[] | undefined> {
  for (;;) {
    const { gives, fails, message } = await runner.do("pay many", lines);
    if (fails === "killed") return undefined;
    assert.equal(fails, undefined, message);
    if (gives.every(({ fails }: any) => !expected.includes(fails))) return gives;
  }
}
