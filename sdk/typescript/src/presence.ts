// Lets an application show its user as online in a shared object, together with a value such as a
// name or a pointer position.
//
// The client calls the object's `JOIN` method with a random session number and the value. That
// gives the session a lease of one minute. Calling `JOIN` again renews the lease and updates the
// value, and calling `LEAVE` ends the session.
//
// A client can disappear without leaving. So before it joins, it gives the node a *will*: a signed
// `LEAVE` call, which the node submits when the socket closes. Signed calls expire, so a timer
// renews the will along with the lease. A will belongs to one socket, so each new socket gets a new
// session.
import { bytesToHex } from "@noble/hashes/utils.js";
import { unsignedCall } from "./calls.js";
import { encode, type Plain } from "./cbor.js";
import { notify, signerError, SmtError } from "./error.js";
import { type Form } from "./form.js";
import { addressPrefix, type Signer } from "./key.js";
import { type Parts, partsOf, type SharedObject, signerOf } from "./object.js";
import { bindMethods } from "./reactive.js";
import { overall, type WaitOptions } from "./wait.js";

/** The options of `Presence.join`. `timeout` and `signal` apply only to the initial join. */
export interface JoinOptions extends WaitOptions {
  /**
   * Called after each update and renewal, with its error if it has failed. The session keeps
   * trying.
   */
  status?: ((error: SmtError | undefined) => void) | undefined;
}

/**
 * A user's presence. It lasts, across lost connections, until you leave or close the connection.
 */
export interface PresenceSession<T> {
  /**
   * Changes the value. You can call this as often as you like: only one call is in flight at a
   * time, the next call sends the newest value, and an unchanged value is not sent. If the object
   * refuses a value, the session continues with the last accepted value.
   */
  update(value: T): Promise<void>;
  /** Ends the session, and waits until the object has recorded that. */
  leave(options?: WaitOptions): Promise<void>;
}

/** The method numbers that are reserved for presence. */
const [JOIN, LEAVE] = [0xffff_ff01, 0xffff_ff02];
/** The interval between renewals, which is a third of the lease. */
const RENEWAL_MS = 20_000;
const RETRY_MS = 5_000;

const ignore = () => {};

/** The client for the part of an object's state that lists who is online, each with a `T`. */
export class Presence<T> {
  readonly #parts: Parts;
  readonly #form: Form<T>;

  constructor(object: SharedObject, form: Form<T>) {
    bindMethods(this);
    this.#parts = partsOf(object);
    this.#form = form;
  }

  /** A cache key, equal for the same connection, object and signer. */
  get key(): string {
    return this.#parts.key();
  }

  /** Joins as the client's signer with this value. Has the errors of `SharedObject.change`. */
  async join(value: T, options: JoinOptions = {}): Promise<PresenceSession<T>> {
    const write = (value: T) => this.#form.write(value, addressPrefix(this.#parts.address));
    const keeper = new SessionKeeper(this.#parts, write(value), options.status);
    // `overall` makes all steps share the user's timeout, if there is one.
    await keeper.start(overall(options));
    return {
      update: async (value) => keeper.update(write(value)),
      leave: (options) => keeper.leave(overall(options)),
    };
  }
}

/** Implements a `PresenceSession`: sends updates, renews the lease, and rejoins on new sockets. */
class SessionKeeper {
  readonly #parts: Parts;
  readonly #signer: Signer;
  readonly #status: JoinOptions["status"];
  /** The value to send: the user's newest value, or `#accepted` if the object has refused that. */
  #value: Plain;
  /** The last value that the object has accepted. */
  #accepted: Plain;
  /** The user's newest value in hex, to detect updates that change nothing. */
  #offered: string;
  /** The error with which the `#offered` value was refused, if it was. */
  #refusal: SmtError | undefined;
  /** The will that was last deposited. `generation` identifies its socket. */
  #will: { session: bigint; generation: number; signedAt: number } | undefined;
  /**
   * The session of an earlier socket. The client ends it explicitly, because that socket's node
   * might have crashed without submitting the will.
   */
  #abandoned: bigint | undefined;
  #lastJoin = Promise.resolve();
  /** Whether `#lastJoin` is still waiting for the call before it. */
  #isQueued = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #leaving: Promise<void> | undefined;

  constructor(parts: Parts, value: Plain, status: JoinOptions["status"]) {
    this.#parts = parts;
    this.#signer = signerOf(parts);
    this.#status = status;
    this.#value = this.#accepted = value;
    this.#offered = bytesToHex(encode(value));
  }

  get #link() {
    return this.#parts.connection.link();
  }

  /**
   * Joins for the first time. Then arranges to renew periodically and whenever a socket opens, or
   * immediately if the socket has already changed.
   */
  async start(options: WaitOptions): Promise<void> {
    try {
      await this.#join(options);
    } catch (error) {
      // The call might have run despite the error.
      this.leave({}).catch(ignore);
      throw error;
    }
    this.#link.observers.add(this.#renew);
    this.#renewIn(this.#will?.generation === this.#link.generation ? RENEWAL_MS : 0);
  }

  /** Queues a new value. For an unchanged value, returns its refusal or the last call's result. */
  update(value: Plain): Promise<void> {
    if (this.#leaving) throw new SmtError("closed", "the session has left: join again");
    const offered = bytesToHex(encode(value));
    if (offered === this.#offered)
      return this.#refusal ? Promise.reject(this.#refusal) : this.#lastJoin;
    [this.#value, this.#offered, this.#refusal] = [value, offered, undefined];
    return this.#queueJoin();
  }

  /**
   * Stops renewing, waits for any pending `JOIN`, and then ends the session and withdraws its will.
   * Repeated calls return the same promise.
   */
  leave(options: WaitOptions): Promise<void> {
    clearTimeout(this.#timer);
    this.#link.observers.delete(this.#renew);
    return (this.#leaving ??= this.#lastJoin.catch(ignore).then(async () => {
      try {
        await this.#endAbandoned(options);
        if (this.#will) await this.#call(LEAVE, [this.#will.session], options);
      } catch (error) {
        // If the connection was closed, the node submits the will, so the session ends anyway.
        if (!this.#link.isClosed) throw error;
      } finally {
        this.#withdrawWill();
      }
    }));
  }

  readonly #renew = () => void this.#queueJoin().catch(ignore);

  /**
   * Schedules the next renewal.
   *
   * In a hidden tab, browsers run an interval or a chain of nested timers only once a minute, which
   * would let the lease expire. This timer is set when the reply to a call arrives, so it is not
   * throttled in that way.
   */
  #renewIn(ms: number): void {
    if (!this.#leaving && !this.#link.isClosed) this.#timer = setTimeout(this.#renew, ms);
  }

  /**
   * Queues a `JOIN` with the newest value behind the call in flight, unless one is already queued.
   * Afterwards it reverts a refused value, schedules the next renewal and reports the status.
   */
  #queueJoin(): Promise<void> {
    if (this.#isQueued) return this.#lastJoin;
    this.#isQueued = true;
    return (this.#lastJoin = this.#lastJoin.catch(ignore).then(async () => {
      this.#isQueued = false;
      clearTimeout(this.#timer);
      if (this.#leaving) return;
      const value = this.#value;
      // `signerError` turns any exception into an `SmtError`.
      const error = await this.#join({}).then(() => undefined, signerError);
      const isRefused = value !== this.#accepted && (error?.refused || error?.is("invalid_value"));
      if (isRefused && value === this.#value)
        [this.#value, this.#refusal] = [this.#accepted, error];
      if (!error) this.#accepted = value;
      this.#renewIn(error ? RETRY_MS : RENEWAL_MS);
      notify(this.#status, error);
      if (error) throw error;
    }));
  }

  /**
   * Deposits a will and calls `JOIN`. If the object has already ended the session, retries once
   * with a new session. Finally ends the session of an earlier socket.
   */
  async #join(options: WaitOptions): Promise<void> {
    const value = this.#value;
    const once = async () =>
      this.#call(
        JOIN,
        [await this.#parts.connection.repeat(() => this.#depositWill(options), options), value],
        options,
      );
    await once().catch((error) => {
      if (error?.kind !== "session_ended") throw error;
      this.#withdrawWill();
      return once();
    });
    await this.#endAbandoned(options);
  }

  /**
   * Makes sure that the current socket has a recently signed will, and returns its session number.
   * Begins a new session if the socket has no will yet.
   */
  async #depositWill(options: WaitOptions): Promise<bigint> {
    const [{ connection, address, payer }, { generation }, signedAt] = [
      this.#parts,
      this.#link,
      Date.now(),
    ];
    if (this.#will && this.#will.generation !== generation) {
      this.#abandoned ??= this.#will.session;
      this.#will = undefined;
    }
    if (this.#will && Math.abs(signedAt - this.#will.signedAt) < RENEWAL_MS)
      return this.#will.session;
    const session = this.#will?.session ?? crypto.getRandomValues(new BigUint64Array(1))[0]!;
    const signing = connection
      .calls()
      .signAlone(this.#signer, { ...unsignedCall(address, LEAVE, [session]), payer }, options);
    const operation = await signing.catch((error) => Promise.reject(signerError(error)));
    // This throws a retryable error if the socket has changed during the signing.
    this.#link.expect(generation);
    await connection.call("smt_setWill", { name: String(session), operation });
    this.#will = { session, generation, signedAt };
    return session;
  }

  /** Tries to end the session of an earlier socket. If that fails, its lease expires anyway. */
  async #endAbandoned(options: WaitOptions): Promise<void> {
    if (this.#abandoned !== undefined)
      await this.#call(LEAVE, [this.#abandoned], options).catch(ignore);
    this.#abandoned = undefined;
  }

  /**
   * Asks the node to drop the will, and forgets the session. Errors are ignored, because a will
   * that stays at the node can only end a session that is already over.
   */
  #withdrawWill(): void {
    if (this.#will?.generation === this.#link.generation)
      this.#link.request("smt_setWill", { name: String(this.#will.session) }, ignore, ignore);
    this.#will = undefined;
  }

  /** Calls a method of the object. */
  async #call(method: number, values: Plain[], options: WaitOptions): Promise<void> {
    const { connection, address, payer } = this.#parts;
    await connection
      .calls()
      .make(this.#signer, { ...unsignedCall(address, method, values), payer }, options);
  }
}
