// What the tests and the measurement of `payMany` share: a network, and each language's runner with
// an account of its own.
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { addressText, Key } from "../src/index.js";
import { publish } from "./dev.js";
import { ask } from "./endpoint.js";
import { type Language, LANGUAGES, prepare, Runner } from "./runner.js";

export type Line = [payee: string, amount: number, memo: string, key: string];

/** A list with random payees, which lie in all shards, and amounts from 1 to 3. */
export const payouts = (count: number, name: string): Line[] =>
  Array.from({ length: count }, (_, at) => [
    addressText(randomBytes(32), "smtdev"),
    1 + (at % 3),
    name,
    `${name} ${at}`,
  ]);

export const FUNDS = 100_000;

/** A funded key with a journal on disk. */
export interface Employer {
  key: Key;
  address: string;
  /** Starts a process with this key and journal, or with another journal. */
  start(endpoints: string[], journal?: string): Promise<Runner>;
}

/** Makes an employer at a node of any network. It awaits `unfunded` before the account exists. */
type Employ = (
  language: Language,
  url: string,
  unfunded?: (address: string) => Promise<unknown>,
) => Promise<Employer>;

/** Prepares the runners in `folder`. */
export async function employers(folder: string, url: string): Promise<Employ> {
  rmSync(folder, { recursive: true, force: true });
  const object = await publish("sampler", url);
  for (const language of LANGUAGES) await prepare(language, `${folder}/${language}`, object, url);
  return async (language, url, unfunded) => {
    const key = Key.make();
    const address = key.address("smtdev");
    await unfunded?.(address);
    await ask(url, "smt_faucet", { address, amount: String(FUNDS), timeout_ms: 60_000 });
    const start = async (endpoints: string[], journal = address) => {
      const runner = new Runner(language, `${folder}/${language}`);
      await runner.get("connect", {
        endpoints,
        genesis: null,
        secret: key.export(),
        object,
        folder: journal,
        calls: false,
        signer: "key",
      });
      return runner;
    };
    return { key, address, start };
  };
}
