import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Unsigned } from "./calls.js";
import { decode, encode, type Plain } from "./cbor.js";
import { type Connection } from "./connection.js";
import { isKind } from "./distrust.js";
import { SmtError } from "./error.js";
import { type Address, type Form, t } from "./form.js";
import { readCost, type Simulation } from "./gas.js";
import { addressBytes, addressPrefix, publicKeyOf, type Signer } from "./key.js";
import { type LoginOptions } from "./login.js";
import { type Operation, readOperation, readOutcome } from "./operation.js";
import { type Bounds } from "./overlay.js";
import { callMemo, SENT_BYTES_MAX } from "./payment.js";
import { bindMethods } from "./reactive.js";
import { bytesField, textField, u64Field } from "./reply.js";
import { OUT_OF_DATE } from "./retry.js";
import { type Source, type Stream, streamOf } from "./stream.js";
import { shared, type WaitOptions } from "./wait.js";
import { Wallet } from "./wallet.js";

/** The answer of a method that only reads. Each `await` reads it anew. As a stream, it gives the answer now and whenever it changes. */
export interface Answer<T> extends Promise<T>, Stream<T> {
  /** The answer after everything that was answered to anybody before. Costs as much as an operation. */
  confirmed(options?: WaitOptions): Promise<T>;
  /** The same for the same connection, object, signer, method and arguments. */
  readonly key: string;
  /** Like `watch`, with the ordinal of each answer. `confirmed` gets ordinals at which the last one still holds. @internal */
  versions(
    show: (value: T, ordinal: bigint) => void,
    failed: (error: SmtError) => void,
    confirmed?: (ordinal: bigint) => void,
  ): () => void;
  /** Waits for a call to succeed, and tells which ordinals of this answer include it. @internal */
  boundsOf(call: Promise<unknown>): Promise<Bounds>;
}

/** The options of a payable method. With money, `timeout` is 30 seconds by default. */
export interface PayingOptions extends WaitOptions {
  /** The money that the call carries. Without it, or with 0, the call is an ordinary one. */
  pay?: bigint | undefined;
  /** As in `Wallet.pay`. A call without money cannot honour one, so it fails with `amount_zero`. */
  idempotencyKey?: string | undefined;
  /** As in `Wallet.pay`. */
  idempotencyPeriod?: number | undefined;
}

/** The options of an object's client. */
export interface ClientOptions {
  /** The signer's own gas pays for its calls. By default the object pays. Calls with different payers may overtake each other. */
  ownGas?: boolean | undefined;
}

/** What a client is made of. It has no such members, because their names would be lost to programs. @internal */
export interface Parts {
  connection: Connection;
  address: Address;
  signer: Signer | undefined;
  payer: Unsigned["payer"];
  key(): string;
}

/** An event with its declared type. */
export interface ObjectEvent<T> {
  value: T;
  /** Of the operation that has emitted it. The events of one operation share it. */
  ordinal: bigint;
  /** Of that operation. */
  caller: Address;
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

const ARGUMENT_BYTES_MAX = 64 << 10;
/** A call gets no more than this, whatever it asks for. */
const FUEL_MAX = 10_000_000;
/** After so many endpoints that are behind, one attempt at a read is confirmed: the ordinal that they lack may be false. */
const BEHIND_MAX = 2;

const PARTS = Symbol();
/** By the promise that `change` has returned. */
const succeeded = new WeakMap<Promise<unknown>, { object: Address; ordinal: bigint }>();

/** What generated clients extend. */
export class SharedObject {
  readonly #connection: Connection;
  readonly #address: Address;
  readonly #login: LoginOptions;

  /** Without a signer it can only read. With one, it logs in when a getter or a closed network asks who is reading. */
  constructor(
    connection: Connection,
    address: Address,
    signer?: Signer,
    { ownGas }: ClientOptions = {},
  ) {
    bindMethods(this);
    addressBytes(address);
    this.#connection = connection;
    this.#address = address.toLowerCase();
    this.#login = { signer };
    const payer = ownGas ? "caller" : undefined;
    const key = () =>
      `${connection.number} ${this.#address} ${signer ? bytesToHex(publicKeyOf(signer)) : ""}${payer ?? ""}`;
    Object.defineProperty(this, PARTS, {
      value: (): Parts => ({ connection, address: this.#address, signer, payer, key }),
    });
  }

  get objectAddress(): Address {
    return this.#address;
  }

  /**
   * Calls a method that may change the object. It takes effect at most once, however often connections and nodes fail meanwhile.
   *
   * `timeout`, `unreachable`, `cancelled` and `closed` mean that nothing was sent. Once the call is signed, it fails with `outcome_unknown`
   * instead. If it cannot run within two minutes, it fails with `operation_expired`, without effect. By default it waits 30 seconds for an
   * endpoint, and 150 seconds for the outcome. If nobody pays for it, it fails with `no_gas`, or with `rate_used_up` unless waiting helps.
   */
  change<A extends unknown[], T>(
    method: number,
    form: Form<A>,
    values: A,
    returns: Form<T>,
    options?: WaitOptions,
  ): Promise<T> {
    const make = async () => {
      const call = { ...this.#encode(method, form, values), payer: partsOf(this).payer };
      const { answer, ordinal } = await this.#connection
        .calls()
        .make(signerOf(partsOf(this)), call, options);
      succeeded.set(made, { object: this.#address, ordinal });
      return this.#decode(returns, answer);
    };
    const made = make();
    return made;
  }

  /**
   * Calls a payable method. With money the call is a payment of the signer, so it follows the rules of `Wallet.pay`, and its answer or refusal
   * is verified. It is stored in the connection's `Journal`, or else in the default one.
   */
  changePaying<A extends unknown[], T>(
    method: number,
    form: Form<A>,
    values: A,
    returns: Form<T>,
    options: PayingOptions = {},
  ): Promise<T> {
    const { pay = 0n, idempotencyKey, idempotencyPeriod, timeout, signal } = options;
    if (pay === 0n && idempotencyKey === undefined)
      return this.change(method, form, values, returns, options);
    const make = async () => {
      const args = this.#encode(method, form, values).arguments;
      if (args.length > SENT_BYTES_MAX) {
        throw new SmtError(
          "invalid_value",
          `the arguments have ${args.length} bytes; a call with money has at most ${SENT_BYTES_MAX}`,
        );
      }
      const wallet = new Wallet(
        this.#connection,
        signerOf(partsOf(this)),
        this.#connection.paymentJournal(),
      );
      const { id, answer } = await wallet.pay(this.#address, pay, {
        memo: callMemo(method, args),
        idempotencyKey,
        idempotencyPeriod,
        timeout,
        signal,
      });
      return this.#decode(returns, answer!, { id });
    };
    return make();
  }

  /** Tries a mutator of a generated client, as in `chat.simulate("post", "hello")`. See `simulateChange`. */
  async simulate<C extends Record<K, (...values: any[]) => Promise<unknown>>, K extends string>(
    this: C,
    name: K,
    ...values: Parameters<C[K]>
  ): Promise<Simulation<Awaited<ReturnType<C[K]>>>> {
    const refuse = (): never => {
      throw new SmtError(
        "invalid_value",
        "`simulate` takes the name of a mutator of the generated client",
      );
    };
    // The method runs on a stand-in that can do nothing but simulate.
    const { simulateChange } = this as unknown as SharedObject;
    const standIn = new Proxy(
      {},
      {
        get: (_, verb) =>
          verb === "change" || verb === "changePaying" ? simulateChange : refuse(),
      },
    );
    const method = name in SharedObject.prototype ? undefined : Object.getPrototypeOf(this)[name];
    return typeof method === "function" ? method.apply(standIn, values) : refuse();
  }

  /** Tries a call of `change` as the client's signer, which logs in for it. This changes nothing and costs nothing. */
  async simulateChange<A extends unknown[], T>(
    method: number,
    form: Form<A>,
    values: A,
    returns: Form<T>,
    options: WaitOptions = {},
  ): Promise<Simulation<T>> {
    if ((options as PayingOptions).pay)
      throw new SmtError("invalid_value", "a call with money cannot be simulated");
    const params = {
      object: this.#address,
      method,
      arguments: bytesToHex(this.#encode(method, form, values).arguments),
    };
    const tried = await this.#connection.repeat(async () => {
      const reply = await this.#connection.call("smt_simulate", params, {
        ...this.#login,
        needsLogin: true,
      });
      return { ...readOutcome(reply), ...readCost(reply) };
    }, options);
    return "error" in tried ? tried : { ...tried, answer: this.#decode(returns, tried.answer) };
  }

  /** Calls a method that only reads. `options` apply to reading it once. */
  ask<A extends unknown[], T>(
    method: number,
    form: Form<A>,
    values: A,
    returns: Form<T>,
    options?: WaitOptions,
  ): Answer<T> {
    const request = () => ({
      method,
      arguments: bytesToHex(this.#encode(method, form, values).arguments),
    });
    const read = async (isConfirmed = false, wait = options) =>
      this.#decode(returns, await this.#read(request(), isConfirmed, wait));
    const { key } = partsOf(this);
    return {
      ...streamOf(() => this.#answers(request(), returns), { newestOnly: true }),
      then: (done, failed) => read().then(done, failed),
      catch: (failed) => read().catch(failed),
      finally: (ended) => read().finally(ended),
      confirmed: (wait) => read(true, wait),
      get key() {
        try {
          return `${key()} ${method} ${request().arguments}`;
        } catch (error) {
          // Watching it reports the error.
          return String(error);
        }
      },
      versions: (show, failed, confirmed) => {
        try {
          return this.#answers(request(), returns)(show, failed, confirmed);
        } catch (error) {
          const timer = setTimeout(() => failed(error as SmtError));
          return () => clearTimeout(timer);
        }
      },
      boundsOf: (call) => this.#boundsOf(call, () => read(true)),
      [Symbol.toStringTag]: "Answer",
    };
  }

  /** Proves the value under a key of the object's state, or that there is none. The proof is not checked here. */
  async proofOf(key: Uint8Array | string, options?: WaitOptions): Promise<ObjectProof> {
    const params = {
      object: this.#address,
      key: bytesToHex(typeof key === "string" ? utf8ToBytes(key) : key),
    };
    return this.#connection.repeat(async () => {
      const reply = await this.#connection.call("smt_getObjectProof", params, this.#login);
      for (const name of ["epoch", "header", "proof"]) textField(reply, name);
      return reply;
    }, options);
  }

  /** The operations on this object in order, without omissions. `from`: the first ordinal wanted; without it, those from now on. */
  operations(from?: bigint): Stream<Operation> {
    return streamOf(() => this.#operations(from));
  }

  /**
   * The events of one name that this object emits in its operations, in order, without omissions. `from`: the first ordinal wanted; without it,
   * those from now on. An event of another type is reported as `unexpected_answer`, with `details.ordinal`.
   */
  events<T>(name: string, form: Form<T>, from?: bigint): Stream<ObjectEvent<T>> {
    return streamOf(() => {
      const operations = this.#operations(from);
      return (show, failed) => {
        const showEvents = ({ events, ordinal, caller }: Operation) => {
          // An object that this one calls can emit events of any name.
          for (const { bytes } of events.filter(
            (event) => event.name === name && event.object === this.#address,
          )) {
            this.#deliver(
              form,
              bytes,
              ordinal,
              (value) => show({ value, ordinal, caller }),
              failed,
            );
          }
        };
        return operations(showEvents, failed);
      };
    });
  }

  async #boundsOf(call: Promise<unknown>, confirm: () => Promise<unknown>): Promise<Bounds> {
    await call;
    const known = succeeded.get(call);
    if (known?.object !== this.#address) {
      // It has called another object, or is a promise of the user's own.
      await confirm();
      return { last: this.#connection.calls().newest(this.#address) };
    }
    // It may have used another connection.
    this.#connection.calls().saw(known.object, known.ordinal);
    return { first: known.ordinal, last: known.ordinal };
  }

  #read(
    request: object,
    isConfirmed: boolean,
    options: WaitOptions | undefined,
  ): Promise<Uint8Array> {
    let behind = 0;
    return this.#connection.repeat(() => {
      const isDoubted = behind === BEHIND_MAX;
      if (isDoubted) behind = 0;
      return this.#readOnce(request, isConfirmed || isDoubted).catch((error) => {
        if (isKind(error, ...OUT_OF_DATE)) behind++;
        throw error;
      });
    }, options);
  }

  async #readOnce(request: object, isConfirmed: boolean): Promise<Uint8Array> {
    const [calls, object] = [this.#connection.calls(), this.#address];
    const saw = isConfirmed
      ? calls.doubt(object)
      : (seen: bigint | SmtError) => calls.saw(object, seen);
    const age = isConfirmed ? { read: "confirmed" } : { after: String(calls.newest(object)) };
    const reply = await this.#connection
      .call("smt_readObject", { ...request, object, ...age }, this.#login)
      .catch((error) => {
        saw(error);
        throw error;
      });
    const answer = bytesField(reply, "answer");
    saw(u64Field(reply, "ordinal"));
    return answer;
  }

  #answers<T>(request: object, form: Form<T>): Answer<T>["versions"] {
    const [calls, address] = [this.#connection.calls(), this.#address];
    return (show, failed, confirmed) => {
      let last: string | Uint8Array | undefined;
      let oldest = 0n;
      // If this fails, the watch stays behind and tries again.
      const doubt = shared(() => this.#readOnce(request, true).catch(() => {}));
      const start = () => {
        oldest = calls.newest(address);
        return { topic: "answer", address, ...request, patches: true };
      };
      const check = (event: unknown) => {
        const [ordinal, outcome] = [u64Field(event, "ordinal"), readOutcome(event)];
        // Merely waiting for this replica's next event is not enough: if the answer has changed and changed back since, none comes.
        if (ordinal < oldest) {
          void doubt();
          throw new SmtError("behind", "this replica is behind what the connection has seen", true);
        }
        return { ordinal, outcome };
      };
      const event = (event: unknown) => {
        const { ordinal, outcome } = check(event);
        calls.saw(address, ordinal);
        const now =
          "error" in outcome ? `${outcome.error.kind}: ${outcome.error.message}` : outcome.answer;
        if (
          typeof now === "object" && typeof last === "object" ? equalBytes(now, last) : now === last
        )
          return;
        last = now;
        if ("error" in outcome) failed(outcome.error);
        else this.#deliver(form, outcome.answer, ordinal, (value) => show(value, ordinal), failed);
      };
      const interrupted = (error: SmtError) => {
        // The same answer is shown again when it is back.
        last = undefined;
        failed(error);
      };
      return this.#connection.follow({
        request: start,
        event,
        failed: interrupted,
        login: this.#login,
        check,
        confirmed,
      });
    };
  }

  #operations(from: bigint | undefined): Source<Operation> {
    if (from !== undefined) t.u64.write(from, "");
    let next = from;
    return (show, failed) => {
      const event = (event: unknown) => {
        const operation = readOperation(event);
        if (operation.ordinal < next!) return;
        next = operation.ordinal + 1n;
        this.#connection.calls().saw(this.#address, operation.ordinal);
        show(operation);
      };
      const start = () => ({ topic: "object", address: this.#address, from: String(next) });
      const follow = () => this.#connection.subscribe(start, event, failed, this.#login);
      if (next !== undefined) return follow();

      const stopping = new AbortController();
      const found = (end: bigint) => {
        next = end;
        if (!stopping.signal.aborted) stopping.signal.onabort = follow();
      };
      this.#end({ signal: stopping.signal, timeout: Infinity }).then(
        found,
        (error) => stopping.signal.aborted || failed(error),
      );
      return () => stopping.abort();
    };
  }

  /** The ordinal that comes next. A lost connection before the first event would otherwise leave a gap. */
  #end(options: WaitOptions): Promise<bigint> {
    const last = { object: this.#address, from: String(2n ** 64n - 1n), limit: 1 };
    return this.#connection.repeat(
      async () =>
        u64Field(await this.#connection.call("smt_getOperations", last, this.#login), "next"),
      options,
    );
  }

  #encode<A>(method: number, form: Form<A>, values: A): Unsigned {
    t.u32.write(method, "");
    return unsigned(this.#address, method, form.write(values, addressPrefix(this.#address)));
  }

  #decode<T>(form: Form<T>, bytes: Uint8Array, details = {}): T {
    try {
      return form.read(decode(bytes), addressPrefix(this.#address));
    } catch (error) {
      const message = `the value is of another type; is this client that of the program? ${(error as Error).message}`;
      throw new SmtError("unexpected_answer", message, false, details);
    }
  }

  /** Hands a value of a stream to `show`, or to `failed` if it has another type. */
  #deliver<T>(
    form: Form<T>,
    bytes: Uint8Array,
    ordinal: bigint,
    show: (value: T) => void,
    failed: (error: SmtError) => void,
  ): void {
    let value: T;
    try {
      value = this.#decode(form, bytes, { ordinal: String(ordinal) });
    } catch (error) {
      return failed(error as SmtError);
    }
    show(value);
  }
}

/** @internal */
export const partsOf = (object: SharedObject): Parts => Reflect.get(object, PARTS)();

/** @internal */
export function signerOf({ signer }: Parts): Signer {
  if (!signer) throw new SmtError("no_key", "changing an object needs a key or another signer");
  return signer;
}

/** Throws `invalid_value` if the arguments are too long. @internal */
export function unsigned(object: Address, method: number, values: Plain): Unsigned {
  const args = encode(values);
  if (args.length > ARGUMENT_BYTES_MAX) {
    throw new SmtError(
      "invalid_value",
      `the arguments have ${args.length} bytes; at most ${ARGUMENT_BYTES_MAX} are allowed`,
    );
  }
  return { object, method, arguments: args, fuel: FUEL_MAX };
}
