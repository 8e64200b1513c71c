import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { decode, encode } from "./cbor.js";
import { type Connection, sleep } from "./connection.js";
import { SmtError } from "./error.js";
import { type Address, type Form } from "./form.js";
import { addressBytes, addressPrefix, type Key, little } from "./key.js";

/** The answer of a method that only reads: await it once, or watch it. */
export interface Answer<T> extends PromiseLike<T> {
  /** The answer after everything that was answered to anybody before. Costs as much as an operation. */
  confirmed(): Promise<T>;
  /**
   * Calls `show` with the answer now and whenever it changes, across lost connections. `failed` gets the program's errors and retryable
   * ones, after which the answer may come back, and whatever else prevents watching. Returns what ends it.
   */
  watch(show: (value: T) => void, failed?: (error: SmtError) => void): () => void;
}

/** An operation that has run, with its answer or error: `OperationRecord` of `docs/reference/rpc-types.md`. */
export interface Operation {
  id: string;
  ordinal: bigint;
  caller: Address;
  seq: bigint;
  method: number;
  /** CBOR, as is `answer`. */
  arguments: Uint8Array;
  /** Milliseconds since 1970. */
  time: number;
  answer?: Uint8Array;
  error?: SmtError;
}

/** `Proof` of `docs/reference/rpc-types.md`. Bytes are in hex. */
export interface ObjectProof {
  epoch: string;
  header: string;
  signatures: object[];
  /** The path from the signed header. */
  proof: string;
  /** The newest global proof with its path, if the node has one: a file for `smt-node light verify`. */
  light?: string;
}

interface Call {
  method: number;
  arguments: Uint8Array;
  /** Place in the order of calls. */
  number: number;
  done: (result: { answer: string; ordinal: string }) => void;
  failed: (error: unknown) => void;
}

const UNDER_WAY_MAX = 64;
/** Pause before a call is signed anew because of an upgrade. */
const UPGRADING_MS = 200;
const ARGUMENT_BYTES_MAX = 8_192;
/** A call gets no more than this, whatever it asks for. */
const FUEL_MAX = 1_000_000;

/**
 * The calls of one key to one object: each takes effect exactly once.
 *
 * A signed operation can run only at its seq, and at most once. So the same bytes are sent again, to whichever endpoint, until the answer is
 * definite. Three kinds of answers are:
 * - It ran, with an answer or an error. Errors of operations that ran name their ordinal.
 * - `seq_used`: another operation ran at this seq, so this one never will. Only now the call is signed anew. This happens when a second
 *   client uses the same key. `upgrading` is treated alike: the operation ran without effect, because its program is being replaced.
 * - The operation is malformed, or its object does not exist: it never ran.
 *
 * Two others are not:
 * - `seq_conflict`: another operation waits at this seq in one replica, but ours may wait in others, and win.
 * - `pruned`: this replica no longer knows whether ours ran. Others may know. If none does, the program that calls is told so.
 *
 * Two clients with one key can make the same call at the same seq. If both signed the same bytes, it would run once and answer both. So the
 * fuel, which is cut down to the most that a call can get, has a random part.
 *
 * Calls run in the order in which they were made, because their seqs rise. But when one loses its seq to another client, those sent after it
 * cannot be called back. Then nothing more is sent until they are settled. After that one call is under way at a time, as at the start, and
 * one more with each that succeeds. Who needs the order in this case too awaits each call before making the next.
 */
class Caller {
  readonly #connection: Connection;
  readonly #object: Address;
  readonly #key: Key;
  /** Seq of the next operation; unknown at first. */
  #next?: bigint;
  #calls = 0;
  #waiting: Call[] = [];
  #underWay = 0;
  #underWayMax = 1;
  #lost: Call[] = [];
  #sending = false;

  constructor(connection: Connection, object: Address, key: Key) {
    this.#connection = connection;
    this.#object = object;
    this.#key = key;
  }

  call(method: number, args: Uint8Array): Promise<{ answer: string; ordinal: string }> {
    return new Promise((done, failed) => {
      this.#waiting.push({ method, arguments: args, number: this.#calls++, done, failed });
      void this.#send();
    });
  }

  async #send(): Promise<void> {
    if (this.#sending) return;
    this.#sending = true;
    try {
      const ready = () => this.#waiting.length > 0 && this.#underWay < this.#underWayMax;
      while (ready()) {
        const { network } = await this.#connection.network();
        this.#next ??= await this.#askSeq();
        if (ready()) void this.#run(this.#waiting.shift()!, network, this.#next++);
      }
    } catch (error) {
      for (const call of this.#waiting.splice(0)) call.failed(error);
    } finally {
      this.#sending = false;
    }
  }

  async #askSeq(): Promise<bigint> {
    const caller = bytesToHex(this.#key.publicKey);
    return BigInt((await this.#connection.insist("smt_getCaller", { object: this.#object, caller })).next_seq);
  }

  async #run(call: Call, network: number, seq: bigint): Promise<void> {
    this.#underWay++;
    const record = concatBytes(
      little(4, network),
      addressBytes(this.#object),
      this.#key.publicKey,
      little(8, seq),
      little(8, FUEL_MAX + crypto.getRandomValues(new Uint32Array(1))[0]!),
      little(4, call.method),
      little(4, call.arguments.length),
      call.arguments,
    );
    const operation = bytesToHex(this.#key.sign("smt 2026-12-22 operation", record));
    try {
      call.done(await this.#connection.submit("smt_submitOperation", { operation }, Infinity, "seq_conflict"));
      if (this.#lost.length === 0) this.#underWayMax = Math.min(this.#underWayMax + 1, UNDER_WAY_MAX);
    } catch (error) {
      if (error instanceof SmtError && isLost(error)) {
        if (hasRun(error)) await sleep(UPGRADING_MS);
        this.#lost.push(call);
        this.#underWayMax = 1;
        const next = BigInt(error.details.next_seq ?? 0);
        if (this.#next !== undefined && this.#next < next) this.#next = next;
      } else {
        // What never ran has left its seq free.
        if (!(error instanceof SmtError && hasRun(error))) this.#next = undefined;
        call.failed(error);
      }
    }
    if (--this.#underWay === 0) {
      this.#waiting.unshift(...this.#lost.splice(0).sort((a, b) => a.number - b.number));
    }
    void this.#send();
  }
}

const hasRun = (error: SmtError) => error.details.ordinal !== undefined;

/** The operation has no effect, and the call needs another one. A program's own word may be the same; then there is a `refusal`. */
const isLost = (error: SmtError) =>
  hasRun(error) ? error.kind === "upgrading" && error.details.refusal === undefined : error.kind === "seq_used";

/** What all clients of one object have in common on one connection. */
class Shared {
  /** Ordinal of the newest answer. Later reads must not be older: another replica may be behind. */
  newest = 0n;
  readonly callers = new Map<string, Caller>();

  saw(ordinal: string | undefined): void {
    if (ordinal !== undefined && BigInt(ordinal) > this.newest) this.newest = BigInt(ordinal);
  }
}

const objects = new WeakMap<Connection, Map<Address, Shared>>();

/** What generated clients extend. */
export class SharedObject {
  readonly #connection: Connection;
  readonly #address: Address;
  readonly #key: Key | undefined;
  readonly #shared: Shared;

  /** Without a key it can only read. */
  constructor(connection: Connection, address: Address, key?: Key) {
    addressBytes(address);
    const all = objects.get(connection) ?? new Map<Address, Shared>();
    objects.set(connection, all);
    const shared = all.get(address) ?? new Shared();
    all.set(address, shared);
    [this.#connection, this.#address, this.#key, this.#shared] = [connection, address, key, shared];
  }

  /**
   * Calls a method that may change the object. Takes effect exactly once, however often connections and nodes fail meanwhile: once sent, it
   * waits for a definite answer. If no node can be reached for half a minute before that, it fails as `disconnected`, without effect.
   */
  async change<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>): Promise<T> {
    const args = this.#encode(form, values);
    if (!this.#key) throw new SmtError("no_key", "changing an object needs a key");
    const name = bytesToHex(this.#key.publicKey);
    const caller = this.#shared.callers.get(name) ?? new Caller(this.#connection, this.#address, this.#key);
    this.#shared.callers.set(name, caller);
    return this.#answer(returns, caller.call(method, args));
  }

  /** Calls a method that only reads. */
  ask<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>): Answer<T> {
    const request = () => ({ method, arguments: bytesToHex(this.#encode(form, values)) });
    const read = async (read?: "confirmed") => {
      const after = String(this.#shared.newest);
      return this.#answer(returns, this.#connection.insist("smt_readObject", { ...request(), object: this.#address, after, read }));
    };
    return {
      then: (done, failed) => read().then(done, failed),
      confirmed: () => read("confirmed"),
      watch: (show, failed = console.error) => this.#watch(request(), returns, show, failed),
    };
  }

  /** Proves the value under a key of the object's state, or that there is none. The proof is not checked here. */
  proofOf(key: Uint8Array | string): Promise<ObjectProof> {
    const bytes = typeof key === "string" ? new TextEncoder().encode(key) : key;
    return this.#connection.insist("smt_getObjectProof", { object: this.#address, key: bytesToHex(bytes) });
  }

  /**
   * The operations on this object in order, without omissions, across lost connections. `from`: the first ordinal wanted; without it, those
   * from now on.
   */
  operations(from?: bigint): Pick<Answer<Operation>, "watch"> {
    return {
      watch: (show, failed = console.error) => {
        let stop: (() => void) | undefined = () => {};
        const follow = (next: bigint) => {
          const event = (event: any) => {
            next = BigInt(event.ordinal) + 1n;
            this.#shared.saw(event.ordinal);
            show(operation(event));
          };
          const request = () => ({ topic: "object", address: this.#address, from: String(next) });
          if (stop) stop = this.#connection.subscribe(request, event, failed);
        };
        if (from !== undefined) follow(from);
        else this.#end().then(follow).catch(failed);
        return () => {
          stop?.();
          stop = undefined;
        };
      },
    };
  }

  /** The ordinal that comes next. A lost connection before the first event would otherwise leave a gap. */
  async #end(): Promise<bigint> {
    const last = { object: this.#address, from: String(2n ** 64n - 1n), limit: 1 };
    return BigInt((await this.#connection.insist("smt_getOperations", last)).next);
  }

  #watch<T>(request: object, form: Form<T>, show: (value: T) => void, failed: (error: SmtError) => void): () => void {
    let last: string | undefined;
    let [first, newest] = [true, 0n];
    const start = () => {
      [first, newest] = [true, this.#shared.newest];
      return { topic: "answer", address: this.#address, ...request };
    };
    const event = ({ ordinal, answer, error }: { ordinal: string; answer?: string; error?: any }) => {
      // This replica is behind what was seen before. Merely waiting for its next event is not enough: if the answer has changed and changed
      // back since, none comes.
      if (first && BigInt(ordinal) < newest) return "again";
      first = false;
      this.#shared.saw(ordinal);
      const now = answer ?? `${SmtError.from(error).kind}: ${error.message}`;
      if (now === last) return;
      last = now;
      if (answer === undefined) return failed(SmtError.from(error));
      let value: T;
      try {
        value = this.#decode(form, answer);
      } catch (error) {
        return failed(error as SmtError);
      }
      show(value);
    };
    // The same answer is shown again when it is back.
    return this.#connection.subscribe(start, event, (error) => ((last = undefined), failed(error)));
  }

  async #answer<T>(form: Form<T>, result: Promise<{ answer: string; ordinal: string }>): Promise<T> {
    try {
      const { answer, ordinal } = await result;
      this.#shared.saw(ordinal);
      return this.#decode(form, answer);
    } catch (error) {
      if (error instanceof SmtError) this.#shared.saw(error.details.ordinal);
      throw error;
    }
  }

  #encode<A>(form: Form<A>, values: A): Uint8Array {
    const args = encode(form.write(values, addressPrefix(this.#address)));
    if (args.length > ARGUMENT_BYTES_MAX) {
      throw new SmtError("invalid_value", `the arguments have ${args.length} bytes; at most ${ARGUMENT_BYTES_MAX} are allowed`);
    }
    return args;
  }

  #decode<T>(form: Form<T>, answer: string): T {
    try {
      return form.read(decode(hexToBytes(answer)), addressPrefix(this.#address));
    } catch (error) {
      throw new SmtError("unexpected_answer", `the answer is of another type; is this client that of the program? ${(error as Error).message}`);
    }
  }
}

function operation({ id, ordinal, caller, seq, method, time_us, answer, error, ...rest }: any): Operation {
  return {
    id,
    ordinal: BigInt(ordinal),
    caller,
    seq: BigInt(seq),
    method,
    arguments: hexToBytes(rest.arguments),
    time: Number(time_us) / 1000,
    ...(error ? { error: SmtError.from(error) } : { answer: hexToBytes(answer) }),
  };
}
