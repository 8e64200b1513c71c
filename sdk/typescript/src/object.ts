// `SharedObject`, the client of one shared object. It calls mutators, reads and watches getters,
// and streams operations and events. The client that is generated for a program extends this class
// with a typed method for each method of the program.
//
// Most functions here take the same parameters: `method` is the method's number, `values` are its
// arguments, `form` encodes the arguments, and `returns` decodes the answer.
//
// Reads never go back in time. The connection records the highest ordinal that it has seen for each
// object, and accepts no answer from an older state. If an endpoint has reported an ordinal that is
// too high, all replicas seem to be behind. A confirmed read (see `Answer.confirmed`) repairs that,
// because its ordinal replaces the recorded ordinal.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Unsigned, unsignedCall } from "./calls.js";
import { decode } from "./cbor.js";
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
import { waitForMessages } from "./trace.js";
import { overall, shared, type WaitOptions } from "./wait.js";
import { Wallet } from "./wallet.js";
import { WebWallet } from "./web-wallet.js";

/**
 * The answer of a getter. Each `await` reads it again. As a stream, it yields the current answer
 * and then each change.
 */
export interface Answer<T> extends Promise<T>, Stream<T> {
  /**
   * Reads the answer from a state that includes every operation whose outcome any client has
   * received before. This costs as much as an operation.
   */
  confirmed(options?: WaitOptions): Promise<T>;
  /** A cache key, equal for the same connection, object, signer, method and arguments. */
  readonly key: string;
  /**
   * Watches the answer as `watch` does, but also passes the ordinal of each answer. `confirmed`
   * receives later ordinals at which the last answer is known to be unchanged. @internal
   */
  versions(
    show: (value: T, ordinal: bigint) => void,
    failed: (error: SmtError) => void,
    confirmed?: (ordinal: bigint) => void,
  ): () => void;
  /**
   * Waits for a call to succeed, and returns bounds on the ordinal from which this answer includes
   * the call. Optimistic updates use this. @internal
   */
  boundsOf(call: Promise<unknown>): Promise<Bounds>;
}

/** The options of a mutator. */
export interface CallOptions extends WaitOptions {
  /**
   * A request id from `Connection.newId`. However often you repeat the call with this id, it runs
   * at most once, within five minutes of the id's time. Its outcome is verified.
   */
  id?: string | undefined;
  /** Whether the signer's own gas pays for this call. By default the client's option decides. */
  ownGas?: boolean | undefined;
  /**
   * Whether to wait for all the payments and messages that the call causes, too. Their outcomes are
   * the endpoint's word. After either of these errors, the call itself has taken effect:
   *
   * - `message_refused`: a message was refused, or a reply method has failed. `details.refusal` has
   *   the kind.
   * - `messages_pending`: the time is over. Repeat the call only with its id.
   */
  waitForMessages?: boolean | undefined;
}

/**
 * The options of a method that accepts money. If the call carries money, it is a payment, and `id`
 * is the payment's request id, which does not expire.
 */
export interface PayingOptions extends CallOptions {
  /** The money that the call carries. Without it, or with 0, the call is an ordinary one. */
  pay?: bigint | undefined;
}

/** The options of an object's client. */
export interface ClientOptions {
  /**
   * Whether the signer's own gas pays for the calls. By default the object pays. Calls with
   * different payers can overtake each other.
   */
  ownGas?: boolean | undefined;
}

/**
 * The internals of a `SharedObject`, which other modules get from `partsOf`. They are not ordinary
 * properties, because their names could clash with the methods of a generated client. @internal
 */
export interface Parts {
  connection: Connection;
  address: Address;
  signer: Signer | undefined;
  payer: Unsigned["payer"];
  /** Returns a cache key that identifies the four fields above. */
  key(): string;
}

/** An event with its declared type. */
export interface ObjectEvent<T> {
  value: T;
  /** The ordinal of the operation that emitted the event. An operation can emit several events. */
  ordinal: bigint;
  /** The caller of that operation. */
  caller: Address;
}

/**
 * A proof of one value in an object's state. Bytes are in hex. See `Proof` in
 * `docs/reference/rpc-types.md`.
 */
export interface ObjectProof {
  epoch: string;
  header: string;
  signatures: object[];
  /** The Merkle path from the signed header to the value. */
  proof: string;
  /**
   * The newest global proof with its path, if the node has one: a file for `smt-node light verify`.
   */
  light?: string;
}

/**
 * After this many attempts at a read have found the endpoint behind, the next attempt is a
 * confirmed read, because the ordinal that the client requires might be false.
 */
const BEHIND_MAX = 2;

const PARTS = Symbol();
/** The object and ordinal of each successful call, by the promise that `change` returned. */
const succeeded = new WeakMap<Promise<unknown>, { object: Address; ordinal: bigint }>();

/** The client of one shared object, and the base class of generated clients. */
export class SharedObject {
  readonly #connection: Connection;
  readonly #address: Address;
  readonly #login: LoginOptions;
  readonly #wallet: WebWallet | undefined;

  /**
   * Creates a client. Without a signer it can only read. With a signer it can also call mutators,
   * and it logs in when a getter or the network requires the reader's identity.
   *
   * With a `WebWallet`, the user approves each call of a mutator. A wallet never logs in.
   */
  constructor(
    connection: Connection,
    address: Address,
    caller?: Signer | WebWallet,
    { ownGas }: ClientOptions = {},
  ) {
    bindMethods(this);
    // Decoding throws if the address is invalid.
    addressBytes(address);
    this.#connection = connection;
    this.#address = address.toLowerCase();
    const [wallet, signer] = caller instanceof WebWallet ? [caller] : [undefined, caller];
    this.#wallet = wallet;
    this.#login = { signer };
    const payer = ownGas ? "caller" : undefined;
    const key = () =>
      `${connection.number} ${this.#address} ` +
      `${signer ? bytesToHex(publicKeyOf(signer)) : ""}${payer ?? ""}`;
    Object.defineProperty(this, PARTS, {
      value: (): Parts => ({ connection, address: this.#address, signer, payer, key }),
    });
  }

  get objectAddress(): Address {
    return this.#address;
  }

  /**
   * Calls a mutator. The call takes effect at most once, however often connections and nodes fail
   * meanwhile.
   *
   * With the option `id`, the answer is verified, and so are the errors that are `final`: a refusal
   * or failure of the program, `expired`, and `id_mismatch`. After any other error, repeat the call
   * with the same id. Calls with ids can overtake other calls, and wait 30 seconds by default.
   *
   * Without an id, the outcome is the endpoint's word, and repeating the call makes a new one. By
   * default it waits 30 seconds for an endpoint, and 150 seconds for the outcome. Errors include:
   *
   * - `timeout`, `unreachable`, `aborted` and `closed`: nothing was sent.
   * - `outcome_unknown`, which replaces those four errors once the call is signed.
   * - `operation_expired`: the call could not run within two minutes, and has had no effect.
   * - `no_gas`: nobody pays for the call.
   * - `rate_used_up`: the sponsor's rate is exhausted, and does not recover before the timeout.
   */
  change<A extends unknown[], T>(
    method: number,
    form: Form<A>,
    values: A,
    returns: Form<T>,
    options?: CallOptions,
  ): Promise<T> {
    const make = async () => {
      const payer = options?.ownGas ? "caller" : partsOf(this).payer;
      const call: Unsigned = { ...this.#encode(method, form, values), payer, id: options?.id };
      const wait = overall(options);
      const { answer, ordinal } = await (this.#wallet?.call(call, options) ??
        this.#connection.calls().make(signerOf(partsOf(this)), call, options));
      succeeded.set(made, { object: this.#address, ordinal });
      if (options?.waitForMessages) await this.#waitForMessages({ ordinal: `${ordinal}` }, wait);
      return this.#decode(returns, answer);
    };
    const made = make();
    return made;
  }

  /**
   * Calls a mutator that accepts money. Without money this is the same as `change`.
   *
   * With money, the call is a payment from the signer. So it follows the rules of `Wallet.pay`, and
   * the object's answer or refusal is verified.
   */
  changePaying<A extends unknown[], T>(
    method: number,
    form: Form<A>,
    values: A,
    returns: Form<T>,
    options: PayingOptions = {},
  ): Promise<T> {
    const { pay = 0n, id, timeout, signal } = options;
    if (pay === 0n) return this.change(method, form, values, returns, options);
    const make = async () => {
      if (typeof pay !== "bigint") throw new SmtError("invalid_value", "`pay` is a bigint");
      const args = this.#encode(method, form, values).arguments;
      if (args.length > SENT_BYTES_MAX) {
        throw new SmtError(
          "invalid_value",
          `the arguments have ${args.length} bytes; ` +
            `a call with money has at most ${SENT_BYTES_MAX}`,
        );
      }
      const [payee, memo, wait] = [this.#address, callMemo(method, args), overall(options)];
      const ownWallet = () => new Wallet(this.#connection, signerOf(partsOf(this)));
      const paid = await (this.#wallet
        ? this.#wallet.propose({ payee, amount: pay, method, arguments: args, id }, options)
        : ownWallet().pay(payee, pay, { memo, id, timeout, signal }));
      if (options.waitForMessages) await this.#waitForMessages({ id: paid.id }, wait);
      return this.#decode(returns, paid.answer!, { id: paid.id });
    };
    return make();
  }

  /**
   * Simulates a mutator of a generated client by name, as in `chat.simulate("post", "hello")`. See
   * `simulateChange`.
   */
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
    // A generated mutator only calls `this.change` or `this.changePaying`. Run it on a proxy that
    // redirects both to `simulateChange`, and throws on any other access.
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

  /**
   * Returns what `change` would answer and cost if it ran now. The client's signer logs in to act
   * as the caller. A simulation changes nothing and is free.
   */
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
    const simulated = await this.#connection.repeat(async () => {
      const reply = await this.#connection.call("smt_simulate", params, {
        ...this.#login,
        needsLogin: true,
      });
      return { ...readOutcome(reply), ...readCost(reply) };
    }, options);
    return "error" in simulated
      ? simulated
      : { ...simulated, answer: this.#decode(returns, simulated.answer) };
  }

  /**
   * Returns the `Answer` of a getter. Nothing is requested until you await or watch it. `options`
   * apply to each `await`, but not to watching.
   */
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
          // The arguments are invalid. Do not throw here, because watching reports the same error.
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

  /**
   * Fetches a proof of the value under a key of the object's state, or of the key's absence. The
   * proof is not verified here.
   */
  async proofOf(key: Uint8Array | string, options?: WaitOptions): Promise<ObjectProof> {
    const params = {
      object: this.#address,
      key: bytesToHex(typeof key === "string" ? utf8ToBytes(key) : key),
    };
    return this.#connection.repeat(async () => {
      const reply = await this.#connection.call("smt_getObjectProof", params, this.#login);
      // `textField` throws if a field is missing, which makes `repeat` try again.
      for (const name of ["epoch", "header", "proof"]) textField(reply, name);
      return reply;
    }, options);
  }

  /**
   * Streams the operations on this object, in order and without gaps. The stream begins at the
   * ordinal `from`, or by default with the next operation.
   */
  operations(from?: bigint): Stream<Operation> {
    return streamOf(() => this.#operations(from));
  }

  /**
   * Streams this object's events with the given name, in order and without gaps. The stream begins
   * at the ordinal `from`, or by default with the next operation. An event that `form` cannot
   * decode is reported as `unexpected_answer`, with `details.ordinal`.
   */
  events<T>(name: string, form: Form<T>, from?: bigint): Stream<ObjectEvent<T>> {
    return streamOf(() => {
      const operations = this.#operations(from);
      return (show, failed) => {
        const showEvents = ({ events, ordinal, caller }: Operation) => {
          // An operation also lists the events of the objects that this object has called. Those
          // objects can use any event name, so check the emitter too.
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

  /**
   * Waits for `call` to succeed, and returns bounds on its ordinal. `confirm` makes a confirmed
   * read of this object.
   */
  async #boundsOf(call: Promise<unknown>, confirm: () => Promise<unknown>): Promise<Bounds> {
    await call;
    const known = succeeded.get(call);
    if (known?.object !== this.#address) {
      // The call went to another object, or the promise did not come from `change`, so the exact
      // ordinal is unknown. A confirmed read includes the call, and so gives an upper bound.
      await confirm();
      return { last: this.#connection.calls().newest(this.#address) };
    }
    // Record the ordinal here too, because the call might have used another connection.
    this.#connection.calls().recordOrdinal(known.object, known.ordinal);
    return { first: known.ordinal, last: known.ordinal };
  }

  #waitForMessages(call: Record<string, string>, options: WaitOptions): Promise<void> {
    return waitForMessages(
      this.#connection,
      { ...call, object: this.#address },
      this.#login,
      options,
    );
  }

  /** Reads a getter's answer in CBOR, with retries. See `BEHIND_MAX` for replicas that lag. */
  #read(
    request: object,
    isConfirmed: boolean,
    options: WaitOptions | undefined,
  ): Promise<Uint8Array> {
    let behind = 0;
    return this.#connection.repeat(() => {
      const shouldConfirm = behind === BEHIND_MAX;
      if (shouldConfirm) behind = 0;
      return this.#readOnce(request, isConfirmed || shouldConfirm).catch((error) => {
        if (isKind(error, ...OUT_OF_DATE)) behind++;
        throw error;
      });
    }, options);
  }

  /**
   * Makes one attempt to read a getter's answer in CBOR, and records the reply's ordinal. An
   * ordinary read asks for a state that is at least as new as the highest ordinal seen.
   */
  async #readOnce(request: object, isConfirmed: boolean): Promise<Uint8Array> {
    const [calls, object] = [this.#connection.calls(), this.#address];
    // The ordinal of a confirmed read replaces the recorded one, whereas any other can only raise
    // it. An error can carry an ordinal too.
    const recordOrdinal = isConfirmed
      ? calls.beginConfirmedRead(object)
      : (seen: bigint | SmtError) => calls.recordOrdinal(object, seen);
    const age = isConfirmed ? { read: "confirmed" } : { after: String(calls.newest(object)) };
    const reply = await this.#connection
      .call("smt_readObject", { ...request, object, ...age }, this.#login)
      .catch((error) => {
        recordOrdinal(error);
        throw error;
      });
    const answer = bytesField(reply, "answer");
    recordOrdinal(u64Field(reply, "ordinal"));
    return answer;
  }

  /**
   * Returns a function that subscribes to a getter's answer. The subscription skips repeated
   * answers, and restarts if an answer is older than what the connection had seen at its start.
   */
  #answers<T>(request: object, form: Form<T>): Answer<T>["versions"] {
    const [calls, address] = [this.#connection.calls(), this.#address];
    return (show, failed, confirmed) => {
      let last: string | Uint8Array | undefined;
      let oldest = 0n;
      // A confirmed read corrects the recorded ordinal, in case that is false. Its errors can be
      // ignored, because the next stale answer triggers another read. `shared` keeps at most one
      // such read in flight.
      const recheckOrdinal = shared(() => this.#readOnce(request, true).catch(() => {}));
      const start = () => {
        oldest = calls.newest(address);
        return { topic: "answer", address, ...request, patches: true };
      };
      const check = (event: unknown) => {
        const [ordinal, outcome] = [u64Field(event, "ordinal"), readOutcome(event)];
        // Throwing restarts the subscription. Waiting for the replica to catch up is not enough: if
        // the answer has changed and then changed back, the replica sends no further event.
        if (ordinal < oldest) {
          void recheckOrdinal();
          throw new SmtError("behind", "this replica is behind what the connection has seen", true);
        }
        return { ordinal, outcome };
      };
      const event = (event: unknown) => {
        const { ordinal, outcome } = check(event);
        calls.recordOrdinal(address, ordinal);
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
        // Deliver the next answer even if it is unchanged, to signal that the error is over.
        last = undefined;
        failed(error);
      };
      // `follow` subscribes, and calls `start` again for each restart. It calls `check` as soon as
      // an answer arrives, and `event` once the object's other watched answers are ready too.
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

  /**
   * Returns a function that subscribes to this object's operations, beginning at the ordinal `from`
   * or else at the current end of the log. Each resubscription resumes after the last operation
   * that was delivered.
   */
  #operations(from: bigint | undefined): Source<Operation> {
    // Encoding checks that `from` is a valid u64.
    if (from !== undefined) t.u64.write(from, "");
    let next = from;
    return (show, failed) => {
      const event = (event: unknown) => {
        const operation = readOperation(event);
        if (operation.ordinal < next!) return;
        next = operation.ordinal + 1n;
        this.#connection.calls().recordOrdinal(this.#address, operation.ordinal);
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
      this.#nextOrdinal({ signal: stopping.signal, timeout: Infinity }).then(
        found,
        (error) => stopping.signal.aborted || failed(error),
      );
      return () => stopping.abort();
    };
  }

  /**
   * Fetches the next ordinal of the log, by asking for operations beyond its end. A stream needs
   * this fixed starting point, or a connection lost before the first event would leave a gap.
   */
  #nextOrdinal(options: WaitOptions): Promise<bigint> {
    const last = { object: this.#address, from: String(2n ** 64n - 1n), limit: 1 };
    return this.#connection.repeat(
      async () =>
        u64Field(await this.#connection.call("smt_getOperations", last, this.#login), "next"),
      options,
    );
  }

  #encode<A>(method: number, form: Form<A>, values: A): Unsigned {
    // Encoding checks that `method` is a valid u32. The empty address prefix is not used.
    t.u32.write(method, "");
    return unsignedCall(this.#address, method, form.write(values, addressPrefix(this.#address)));
  }

  #decode<T>(form: Form<T>, bytes: Uint8Array, details = {}): T {
    try {
      return form.read(decode(bytes), addressPrefix(this.#address));
    } catch (error) {
      const message =
        "the value is of another type; " +
        `is this client that of the program? ${(error as Error).message}`;
      throw new SmtError("unexpected_answer", message, false, details);
    }
  }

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

/** Returns the internals of an object's client. @internal */
export const partsOf = (object: SharedObject): Parts => Reflect.get(object, PARTS)();

/** Returns a client's signer. Throws `no_key` if it has none. @internal */
export function signerOf({ signer }: Parts): Signer {
  if (!signer) throw new SmtError("no_key", "changing an object needs a key or another signer");
  return signer;
}
