// A second engine for programs: V8, with the host functions of consensus/ledger/src/objects/host.rs
// on a Map. It has no fuel and no limits.
import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { decode } from "../src/index.js";
import { little } from "../src/key.js";

/** Keys and values in hex: their order is that of the bytes. */
export type State = Map<string, string>;

export interface Context {
  caller: Uint8Array;
  owner: Uint8Array;
  object: Uint8Array;
  seed: Uint8Array;
  time_ms: bigint;
  ordinal: bigint;
}

export interface Outcome {
  /** Hex, if the call has succeeded. */
  answer?: string;
  /** Kind and text, if it has failed. */
  error?: string[];
  /** What the call leaves behind. */
  state: State;
}

class Panicked extends Error {}

export function call(
  module: WebAssembly.Module,
  before: State,
  context: Context,
  method: number,
  args: Uint8Array,
): Outcome {
  const state = new Map(before);
  let answer = new Uint8Array();
  const memory = () => new Uint8Array((instance.exports.memory as WebAssembly.Memory).buffer);
  const get = (at: number, length: number) => memory().slice(at, at + length);
  const hex = (at: number, length: number) => bytesToHex(get(at, length));
  const text = (at: number, length: number) => new TextDecoder().decode(get(at, length));
  const put = (to: number, bytes: Uint8Array, room = bytes.length) => {
    memory().set(bytes.subarray(0, room), to);
    if (bytes.length > room) args = bytes;
    return bytes.length;
  };
  const search =
    (choose: (keys: string[], from: string) => string | undefined) =>
    (key: number, length: number, prefix: number, to: number, room: number) => {
      const start = hex(key, prefix);
      const found = choose(
        [...state.keys()].filter((key) => key.startsWith(start)).sort(),
        hex(key, length),
      );
      return found === undefined
        ? -1
        : put(
            to,
            concatBytes(little(4, found.length / 2), hexToBytes(found + state.get(found))),
            room,
          );
    };
  const smt = {
    caller: (to: number) => void put(to, context.caller),
    owner: (to: number) => void put(to, context.owner),
    object: (to: number) => void put(to, context.object),
    seed: (to: number) => void put(to, context.seed),
    time: () => context.time_ms,
    ordinal: () => context.ordinal,
    arguments: (to: number) => void put(to, args),
    answer: (at: number, length: number) => void (answer = get(at, length)),
    read: (key: number, length: number, to: number, room: number) => {
      const value = state.get(hex(key, length));
      return value === undefined ? -1 : put(to, hexToBytes(value), room);
    },
    next: search((keys, from) => keys.find((key) => key > from)),
    previous: search((keys, from) => keys.filter((key) => key < from || from === "").at(-1)),
    write: (key: number, length: number, at: number, bytes: number) =>
      void state.set(hex(key, length), hex(at, bytes)),
    remove: (key: number, length: number) => void state.delete(hex(key, length)),
    emit: () => {},
    log: () => {},
    panicked: (at: number, length: number) => {
      throw new Panicked(text(at, length));
    },
    fuel: () => 10_000_000n,
  };
  const instance = new WebAssembly.Instance(module, { smt });
  try {
    const refused = (instance.exports.call as (method: number, length: number) => number)(
      method,
      args.length,
    );
    if (refused === 0) return { answer: bytesToHex(answer), state };
    const [kind, text] = decode(answer) as [string, string];
    const error =
      kind === "unknown_method"
        ? ["no_such_method", `the program has no method ${method}`]
        : [kind, text];
    return { error, state: before };
  } catch (error) {
    if (!(error instanceof Panicked)) throw error;
    return { error: ["panicked", error.message.replaceAll("\n", " ")], state: before };
  }
}
