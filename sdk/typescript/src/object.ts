import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { decode, encode } from "./cbor.js";
import { type Connection } from "./connection.js";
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
  /** Its number in its lane, or in the object's queue if nobody has signed it. */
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
  done: (result: { answer: string; ordinal: string }) => void;
  failed: (error: unknown) => void;
}

const UNDER_WAY_MAX = 64;
/** A call expires so long after it is signed. */
const CALL_MS = 120_000;
const ARGUMENT_BYTES_MAX = 8_192;
/** A call gets no more than this, whatever it asks for. */
const FUEL_MAX = 1_000_000;

/** Calls that run in the order of their seqs. Its number is random, so no other client with the same key uses it. */
interface Lane {
  number: Uint8Array;
  next: number;
  underWay: number;
  /** How far the shard's time is ahead of `Date.now()`. */
  aheadMs: number;
  /** When its last call was signed, by `Date.now()`. */
  signedAt: number;
}

/**
 * The calls of one key to one object. Each is signed once, whatever an endpoint answers, so it takes effect at most once.
 *
 * Calls run in the order in which they were made, because they share a lane. A new lane begins after a call that is not known to have run,
 * because those behind it may wait in vain, and after an idle minute, because the shard forgets a lane whose calls have all expired.
 */
class Caller {
  readonly #connection: Connection;
  readonly #object: Address;
  readonly #key: Key;
  readonly #waiting: Call[] = [];
  #lane?: Lane;
  #sending = false;

  constructor(connection: Connection, object: Address, key: Key) {
    this.#connection = connection;
    this.#object = object;
    this.#key = key;
  }

  call(method: number, args: Uint8Array): Promise<{ answer: string; ordinal: string }> {
    return new Promise((done, failed) => {
      this.#waiting.push({ method, arguments: args, done, failed });
      void this.#send();
    });
  }

  async #send(): Promise<void> {
    if (this.#sending) return;
    this.#sending = true;
    try {
      while (this.#waiting.length > 0) {
        const { network } = await this.#connection.network();
        if (this.#lane?.underWay === 0 && Date.now() > this.#lane.signedAt + CALL_MS / 2) this.#lane = undefined;
        const lane = (this.#lane ??= await this.#newLane());
        if (lane.underWay >= UNDER_WAY_MAX) break;
        void this.#run(this.#waiting.shift()!, network, lane);
      }
    } catch (error) {
      for (const call of this.#waiting.splice(0)) call.failed(error);
    } finally {
      this.#sending = false;
    }
  }

  async #newLane(): Promise<Lane> {
    const aheadMs = await this.#connection.aheadMs();
    return { number: crypto.getRandomValues(new Uint8Array(8)), next: 0, underWay: 0, aheadMs, signedAt: Date.now() };
  }

  async #run(call: Call, network: number, lane: Lane): Promise<void> {
    lane.underWay++;
    lane.signedAt = Date.now();
    try {
      const record = concatBytes(
        little(4, network),
        addressBytes(this.#object),
        this.#key.publicKey,
        lane.number,
        little(8, lane.next++),
        little(8, BigInt(lane.signedAt + lane.aheadMs + CALL_MS) * 1000n),
        little(8, FUEL_MAX),
        little(4, call.method),
        little(4, call.arguments.length),
        call.arguments,
      );
      call.done(await this.#submit(bytesToHex(this.#key.sign("smt 2026-12-22 operation", record))));
    } catch (error) {
      const hasRun = error instanceof SmtError && error.details.ordinal !== undefined;
      if (!hasRun && this.#lane === lane) this.#lane = undefined;
      call.failed(error);
    }
    lane.underWay--;
    void this.#send();
  }

  /** Sends the same bytes until they expire, and then for half a minute more: an expired operation is answered with its outcome. */
  async #submit(operation: string): Promise<{ answer: string; ordinal: string }> {
    // At `seq_conflict` ours may still win in other replicas.
    const submit = (patienceMs?: number) => this.#connection.submit("smt_submitOperation", { operation }, patienceMs, "seq_conflict");
    try {
      return await submit(CALL_MS).catch((error) => (error.retryable ? submit() : Promise.reject(error)));
    } catch (error) {
      const { kind, message, retryable, details } = error as SmtError;
      if (!retryable && (kind !== "outcome_unknown" || details.refusal !== undefined)) throw error;
      throw new SmtError("outcome_unknown", `no node has told whether the call has run: ${message}`, false, { operation });
    }
  }
}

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
   * Calls a method that may change the object. Takes effect at most once, however often connections and nodes fail meanwhile. If it cannot run
   * within two minutes, it fails as `operation_expired`, without effect, or as `outcome_unknown` if no node can tell. If no node can be reached
   * for half a minute before it is signed, it fails as `disconnected`, without effect.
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
