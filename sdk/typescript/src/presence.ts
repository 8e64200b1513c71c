// Keeps a user present in an object.
//
// A session belongs to one socket. Before it joins, its signed `leave` is deposited there as a will, which the node submits when the socket
// closes. A timer renews lease and will, and the next socket gets a new session.
import { bytesToHex } from "@noble/hashes/utils.js";
import { encode, type Plain } from "./cbor.js";
import { notify, signerError, SmtError } from "./error.js";
import { type Form } from "./form.js";
import { addressPrefix, type Signer } from "./key.js";
import { type Parts, partsOf, type SharedObject, signerOf, unsigned } from "./object.js";
import { bindMethods } from "./reactive.js";
import { overall, type WaitOptions } from "./wait.js";

/** `timeout` and `signal` apply to joining for the first time. */
export interface JoinOptions extends WaitOptions {
  /** Called after each update and renewal, with its error if it has failed. The session keeps trying. */
  status?: ((error: SmtError | undefined) => void) | undefined;
}

/** A user's presence. It lasts, across lost connections, until you leave or close the connection. */
export interface PresenceSession<T> {
  /**
   * Changes the value. Call it as often as you like: one call is under way at a time, the next takes the newest value, and an unchanged one
   * is not sent. After a refusal, the session goes on with the value before.
   */
  update(value: T): Promise<void>;
  /** Ends the session, and waits until the object knows. */
  leave(options?: WaitOptions): Promise<void>;
}

const [JOIN, LEAVE] = [0xffff_ff01, 0xffff_ff02];
/** A third of the lease. */
const RENEWAL_MS = 20_000;
const RETRY_MS = 5_000;

const ignore = () => {};

/** The presence field of an object. */
export class Presence<T> {
  readonly #parts: Parts;
  readonly #form: Form<T>;

  constructor(object: SharedObject, form: Form<T>) {
    bindMethods(this);
    this.#parts = partsOf(object);
    this.#form = form;
  }

  /** The same for the same connection, object and signer. */
  get key(): string {
    return this.#parts.key();
  }

  /** Makes the client's key present with this value. It fails as `SharedObject.change` does. */
  async join(value: T, options: JoinOptions = {}): Promise<PresenceSession<T>> {
    const write = (value: T) => this.#form.write(value, addressPrefix(this.#parts.address));
    const member = new Member(this.#parts, write(value), options.status);
    await member.start(overall(options));
    return {
      update: async (value) => member.update(write(value)),
      leave: (options) => member.leave(overall(options)),
    };
  }
}

class Member {
  readonly #parts: Parts;
  readonly #signer: Signer;
  readonly #status: JoinOptions["status"];
  /** The newest one, unless the object has refused it. */
  #value: Plain;
  #accepted: Plain;
  /** The newest value in hex, so that it is not sent twice. */
  #offered: string;
  /** Of that value. */
  #refusal: SmtError | undefined;
  #will: { session: bigint; generation: number; signedAt: number } | undefined;
  /** A session of an earlier socket. Its node may have died with the will. */
  #abandoned: bigint | undefined;
  /** The last round of joining, and whether it still waits for its turn. */
  #round = Promise.resolve();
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

  async start(options: WaitOptions): Promise<void> {
    try {
      await this.#join(options);
    } catch (error) {
      // It may have joined all the same.
      this.leave({}).catch(ignore);
      throw error;
    }
    this.#link.observers.add(this.#renew);
    this.#renewIn(this.#will?.generation === this.#link.generation ? RENEWAL_MS : 0);
  }

  update(value: Plain): Promise<void> {
    if (this.#leaving) throw new SmtError("closed", "the session has left: join again");
    const offered = bytesToHex(encode(value));
    if (offered === this.#offered)
      return this.#refusal ? Promise.reject(this.#refusal) : this.#round;
    [this.#value, this.#offered, this.#refusal] = [value, offered, undefined];
    return this.#queue();
  }

  leave(options: WaitOptions): Promise<void> {
    clearTimeout(this.#timer);
    this.#link.observers.delete(this.#renew);
    return (this.#leaving ??= this.#round.catch(ignore).then(async () => {
      try {
        await this.#endAbandoned(options);
        if (this.#will) await this.#call(LEAVE, [this.#will.session], options);
      } catch (error) {
        // Closing the connection has made the node submit the will.
        if (!this.#link.isClosed) throw error;
      } finally {
        this.#withdraw();
      }
    }));
  }

  readonly #renew = () => void this.#queue().catch(ignore);

  /**
   * In a hidden tab, browsers run an interval or a chain of timers only once a minute, which would lose the lease. This timer is set by the
   * reply to a call, so it is part of no chain.
   */
  #renewIn(ms: number): void {
    if (!this.#leaving && !this.#link.isClosed) this.#timer = setTimeout(this.#renew, ms);
  }

  #queue(): Promise<void> {
    if (this.#isQueued) return this.#round;
    this.#isQueued = true;
    return (this.#round = this.#round.catch(ignore).then(async () => {
      this.#isQueued = false;
      clearTimeout(this.#timer);
      if (this.#leaving) return;
      const value = this.#value;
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

  async #join(options: WaitOptions): Promise<void> {
    const value = this.#value;
    const once = async () =>
      this.#call(
        JOIN,
        [await this.#parts.connection.repeat(() => this.#deposit(options), options), value],
        options,
      );
    await once().catch((error) => {
      if (error?.kind !== "session_ended") throw error;
      this.#withdraw();
      return once();
    });
    await this.#endAbandoned(options);
  }

  /** Makes sure that the present socket has a recent will. Returns its session. */
  async #deposit(options: WaitOptions): Promise<bigint> {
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
      .signAlone(this.#signer, { ...unsigned(address, LEAVE, [session]), payer }, options);
    const operation = await signing.catch((error) => Promise.reject(signerError(error)));
    this.#link.expect(generation);
    await connection.call("smt_setWill", { name: String(session), operation });
    this.#will = { session, generation, signedAt };
    return session;
  }

  async #endAbandoned(options: WaitOptions): Promise<void> {
    if (this.#abandoned !== undefined)
      await this.#call(LEAVE, [this.#abandoned], options).catch(ignore);
    this.#abandoned = undefined;
  }

  /** A will that stays only ends a session that is over already. */
  #withdraw(): void {
    if (this.#will?.generation === this.#link.generation)
      this.#link.request("smt_setWill", { name: String(this.#will.session) }, ignore, ignore);
    this.#will = undefined;
  }

  async #call(method: number, values: Plain[], options: WaitOptions): Promise<void> {
    const { connection, address, payer } = this.#parts;
    await connection
      .calls()
      .make(
        this.#signer,
        { ...unsigned(address, method, values), payer, skipsJournal: true },
        options,
      );
  }
}
