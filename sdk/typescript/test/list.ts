// A sorted list behind a stand-in endpoint, whose changes and replies arrive late and out of order.
import assert from "node:assert/strict";
import { type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { WebSocket } from "ws";
import {
  Connection,
  decode,
  encode,
  Key,
  type Page,
  type PageRange,
  Presence,
  SharedObject,
  t,
} from "../src/index.js";
import { genesis, nodeInfo, type Notify, refuse, serve } from "./stand-in.js";

const OBJECT = "smtdev1rhz7wmqew6laj2e2q8euvs8vszjg9282ker2egyh69njjwg5n7uqfvw94p";
const cursor = t.option(t.bytes);

export class Numbers extends SharedObject {
  readonly online = new Presence(this, t.list(t.string));
  /** Refuses while there are fewer than `least`. */
  count = (least = 0) => this.ask(1, t.tuple(t.u32), [least], t.u32);
  page = (range: PageRange) =>
    this.ask(
      2,
      t.tuple(t.record<PageRange>({ after: cursor, until: cursor, limit: t.u32 })),
      [range],
      t.record<Page<number>>({ items: t.list(t.i32), next: cursor }),
    );
  /** Refuses 13. */
  insert = (number: number) => this.change(3, t.tuple(t.i32), [number], t.unit);
}

export class List {
  /** Milliseconds until the watches run again, and until a call that has run is answered. */
  delays = { watch: () => 0, reply: () => 0 };
  /** Milliseconds until a subscription starts. */
  startDelay = () => 0;
  subscribed = 0;
  /** The calls of presence: the value of each join, and undefined for each leave. */
  readonly presence: unknown[] = [];
  readonly wills = new Map<string, string>();
  readonly #watches = new Map<Notify, () => object | false>();
  #ordinal = 1;

  constructor(public rows: number[]) {}

  get watches(): number {
    for (const notify of this.#watches.keys()) if (!notify.isActive()) this.#watches.delete(notify);
    return this.#watches.size;
  }

  /** One operation. */
  set(rows: number[]): void {
    this.rows = [...new Set(rows)].sort((one, other) => one - other);
    this.#ordinal++;
    setTimeout(() => this.#change(), this.delays.watch());
  }

  /** Sends all answers that have changed. */
  #change(): void {
    const changed =
      this.watches > 0
        ? [...this.#watches]
            .map(([notify, run]) => [notify, run()] as const)
            .filter(([, event]) => event)
        : [];
    changed.forEach(([notify, event], at) =>
      notify(event as object, undefined, at < changed.length - 1),
    );
  }

  answer = async (method: string, params: any, notify: Notify): Promise<unknown> => {
    if (method === "smt_nodeInfo" || method === "smt_getTime") return nodeInfo();
    if (method === "smt_getGenesis") return genesis;
    if (method === "smt_readObject")
      return { ...this.#get(params), ordinal: String(this.#ordinal) };
    if (method === "smt_subscribe") return this.#watch(params, notify);
    if (method === "smt_submitOperation")
      return this.#operate(Buffer.from(params.operation, "hex"));
    if (params.operation) this.wills.set(params.name, params.operation);
    else this.wills.delete(params.name);
    return { wills: this.wills.size };
  };

  async #operate(signed: Buffer) {
    const [first, value] = decode(signed.subarray(109, -64)) as [number, unknown];
    if (signed.readUInt32LE(101) !== 3) this.presence.push(value);
    else if (first !== 13) this.set([...this.rows, first]);
    const ordinal = String(this.#ordinal);
    if (this.delays.reply() > 0) await sleep(this.delays.reply());
    if (first === 13 || String(value) === "13")
      throw refuse("refused", false, { refusal: "unlucky", ordinal });
    return { answer: "f6", ordinal };
  }

  async #watch(params: object, notify: Notify): Promise<void> {
    const delay = this.startDelay();
    if (delay > 0) await sleep(delay);
    let last: string;
    const run = () => {
      const outcome = this.#get(params);
      return (
        last !== (last = JSON.stringify(outcome)) && { ...outcome, ordinal: String(this.#ordinal) }
      );
    };
    this.subscribed++;
    this.#change();
    this.#watches.set(notify, run);
    notify(run() as object);
  }

  #get(params: any): object {
    const [{ rows }, [argument]] = [this, decode(hexToBytes(params.arguments)) as any[]];
    if (params.method === 1)
      return rows.length < argument
        ? { error: refuse("refused", false, { refusal: "too_few" }) }
        : { answer: bytesToHex(encode(rows.length)) };
    const [after, until, limit] = argument;
    const behind = (row: unknown, low = 0, high = rows.length): number => {
      const middle = (low + high) >> 1;
      return low === high
        ? low
        : rows[middle]! <= (row as number)
          ? behind(row, middle + 1, high)
          : behind(row, low, middle);
    };
    const [from, to] = [
      after ? behind(decode(after)) : 0,
      until ? behind(decode(until)) : rows.length,
    ];
    const items = rows.slice(from, Math.min(from + limit, to));
    return {
      answer: bytesToHex(encode([items, from + limit < to ? encode(items.at(-1)!) : null])),
    };
  }
}

/** A list with the rows 0, `step`, … and its client. */
export async function listOf(context: TestContext, length: number, step = 1) {
  const list = new List(Array.from({ length }, (_, at) => at * step));
  const server = await serve(list.answer);
  const connection = new Connection(server.url, { WebSocket });
  context.after(() => (connection.close(), server.close()));
  return { list, server, connection, client: new Numbers(connection, OBJECT, Key.make()) };
}

/** Waits until `read` gives this. */
export async function soon(read: () => unknown, wanted: unknown): Promise<void> {
  for (const end = performance.now() + 10_000; ; await sleep(1)) {
    try {
      return assert.deepEqual(read(), wanted);
    } catch (error) {
      if (performance.now() > end) throw error;
    }
  }
}
