// Signs calls of shared objects (operations), and submits them until their outcome is known. Each
// `Connection` has one `Calls`, which all clients of objects on that connection share.
//
// A call is signed only once, and every retry sends the same bytes. So the call takes effect at
// most once, no matter what an endpoint answers.
//
// The calls of one key to one object share a lane, so they run in the order in which they were
// made. A new lane begins in two cases:
//
// - A call has failed, and may or may not have used its seq. Later calls in its lane might wait
//   forever for that seq.
// - The lane has been idle for a minute. The shard forgets a lane whose calls have all expired.
//
// An endpoint can *reject* a call instead of passing it to the log. It does so if nobody pays for
// the call, or if the caller is a guest and the call fails in a trial run. A rejection is final
// only if no earlier attempt can have been accepted, if one more endpoint confirms it for each
// attempt that got no reply, or once the call has expired. A rejected call
// would also block the later calls in its lane, so a guest signs one call at a time.
//
// This file also tracks the highest ordinal seen for each object, so that reads never go back in
// time.
//
// `new Deadline(options, ms)` ends after the user's timeout. If none is set, it ends after `ms`,
// which defaults to `PATIENCE_MS` (30 seconds). `Link.until` awaits a promise, but fails at the
// deadline or when the connection closes. `FORGOTTEN` lists the errors of an endpoint that no
// longer has a call's outcome.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { shardOf } from "./committee.js";
import { type Connection } from "./connection.js";
import { distrust } from "./distrust.js";
import { badReply, isOfEndpoint, SmtError } from "./error.js";
import { type Address } from "./form.js";
import {
  addressBytes,
  addressOf,
  addressText,
  digest,
  little,
  publicKeyOf,
  type Signer,
  signRecord,
} from "./key.js";
import { type Link } from "./link.js";
import { type Network } from "./network.js";
import { bytesField, u64Field } from "./reply.js";
import { FORGOTTEN } from "./retry.js";
import { headOf, TurnedAway } from "./turned-away.js";
import { Deadline, PATIENCE_MS, shared, type WaitOptions, sleep } from "./wait.js";

/**
 * Stores signed calls until their callers have received the outcome. `genesis` (the network's
 * genesis hash), `id` and `operation` (the signed bytes) are in hex.
 */
export interface CallJournal {
  /** Stores a call. The call must be durable when the promise resolves. */
  putCall(genesis: string, id: string, operation: string): Promise<void>;
  removeCall(genesis: string, id: string): Promise<void>;
  /** Returns the `operation` of each stored call. */
  listCalls(genesis: string): Promise<string[]>;
}

/** A signed call whose outcome no caller has received. */
export interface OpenCall {
  id: string;
  object: Address;
  caller: Address;
  method: number;
  /** The arguments, encoded as CBOR. */
  arguments: Uint8Array;
  /** The signed bytes in hex, for `smt_submitOperation`. */
  operation: string;
}

/** The outcome of an `OpenCall`: its answer in CBOR, or its error. */
export type FinishedCall =
  | { call: OpenCall; answer: Uint8Array; error?: undefined }
  | { call: OpenCall; answer?: undefined; error: SmtError };

/** A call before it is signed. */
export interface Unsigned {
  object: Address;
  method: number;
  arguments: Uint8Array;
  fuel: number;
  /**
   * If set, the signer's gas pays for the call. Otherwise the object pays, except for calls of the
   * registry, which the signer always pays for.
   */
  payer?: "caller" | undefined;
  /** Keeps the call out of the journal, so that it is not resent after a restart. */
  skipsJournal?: boolean;
}

/** A call that has succeeded. Its answer is CBOR. */
interface Outcome {
  answer: Uint8Array;
  ordinal: bigint;
  /** Whether the object has sponsored the call at its rate for guests. */
  isGuest: boolean;
}

/** What the attempts to submit a call have shown so far. */
interface Attempts {
  /** Whether some endpoint might have accepted the call. */
  isInDoubt: boolean;
  /** Whether the call was already in doubt before the last attempt. */
  wasInDoubt?: boolean;
  /** The number of attempts without a reply. Undefined if there is any other doubt. */
  silent?: number | undefined;
  /** The error with which an endpoint last rejected the call. */
  rejection?: SmtError;
  /** The last error that an endpoint has sent, and the URLs of the other endpoints. */
  report?: { error: SmtError; others: string[] };
}

/** The client's state of a lane, whose calls run in the order of their seqs. */
interface Lane {
  /** Chosen at random, so that no other client with the same key uses this lane. */
  number: Uint8Array;
  /** The seq of the next call. */
  next: number;
  /** The seq of the last call that has gone to the signer. */
  offered?: number;
  /** The number of calls that are signed and still being submitted. */
  inFlight: number;
  /**
   * Whether the caller might be a guest. That is so if the network has prices, the object pays, and
   * the last result has not shown the caller to be a member or the owner.
   */
  mayBeGuest: boolean;
  /** When the lane's last call was signed, in milliseconds of the shard's time. */
  signedAt: number;
  /** Wakes the call that is waiting for `inFlight` to drop. */
  freed?: () => void;
}

/** The calls of one key to one object with one payer of gas. They are signed one by one. */
interface CallQueue {
  /** Resolves when all calls so far are signed or have failed. */
  signed: Promise<void>;
  lane?: Lane | undefined;
}

/** What is known of a shard's time. */
interface Clock {
  /** Asks the endpoint how many milliseconds the shard's time is ahead of `Date.now()`. */
  measure: () => Promise<number>;
  /** The last result of `measure`, and the local time at which it arrived. */
  last?: { aheadMs: number; at: number } | undefined;
}

const DOMAIN = "smt 2026-12-22 operation";
/** The maximum number of calls in flight in one lane. */
const IN_FLIGHT_MAX = 64;
/** The time from signing a call until it expires. */
const CALL_LIFETIME_MS = 120_000;
/** The time in which other endpoints must confirm a failure. */
const CONFIRM_MS = 4_000;
/** The pause after an endpoint that could not confirm a failure, and will be asked again. */
const CONFIRM_PAUSE_MS = 200;
/** How long to wait for one endpoint's confirmation before the next endpoint is asked. */
const ASIDE_MS = 1_500;
/** How long a request to confirm a conclusive failure stays open, while others are asked too. */
const PATIENT_MS = 10_000;
/**
 * The limit on how far a shard's time is ahead of this device's clock. A day covers a clock that is
 * set to the wrong time zone. There must be a limit because a call's expiry is computed from the
 * time that the endpoint reports. By reporting a later time, a lying endpoint can withhold a call
 * and submit it that much later.
 */
const AHEAD_MS_MAX = 86_400_000;
/**
 * How often a call is resent when an endpoint no longer has its outcome, in order to find an
 * endpoint with a longer history. This is enough to try a few endpoints.
 */
const HISTORY_RETRIES_MAX = 8;

/** Signs and submits the calls of one connection. @internal */
export class Calls {
  readonly #connection: Connection;
  readonly #link: Link;
  readonly #journal: CallJournal | undefined;
  readonly #queues = new Map<string, CallQueue>();
  readonly #turnedAway = new TurnedAway();
  /** Ids of the calls that this connection is sending. */
  readonly #sending = new Set<string>();
  /** For each object, the highest ordinal reported since the last move to `#unconfirmed`. */
  readonly #newest = new Map<Address, bigint>();
  /**
   * For each object, the highest ordinal that was reported before a confirmed read began. It is
   * dropped when that read returns. See `beginConfirmedRead`.
   */
  readonly #unconfirmed = new Map<Address, bigint>();
  /** The shards' clocks, by shard index. */
  readonly #clocks = new Map<number, Clock>();

  constructor(connection: Connection, link: Link, journal: CallJournal | undefined) {
    this.#connection = connection;
    this.#link = link;
    this.#journal = journal;
  }

  /**
   * Returns the highest ordinal seen for an object. Reads require a state that is at least this
   * new, because the replica that serves them might be behind.
   */
  newest(object: Address): bigint {
    const [newest, unconfirmed] = [
      this.#newest.get(object) ?? 0n,
      this.#unconfirmed.get(object) ?? 0n,
    ];
    return newest > unconfirmed ? newest : unconfirmed;
  }

  /**
   * Records the ordinal of an answer, or the ordinal in an error's details. Returns false if `seen`
   * is an error without an ordinal.
   */
  recordOrdinal(object: Address, seen: bigint | SmtError): boolean {
    if (seen instanceof SmtError)
      return (
        /^\d{1,19}$/.test(seen.details.ordinal ?? "") &&
        this.recordOrdinal(object, BigInt(seen.details.ordinal!))
      );
    if (seen > (this.#newest.get(object) ?? 0n)) this.#newest.set(object, seen);
    return true;
  }

  /**
   * Prepares for a confirmed read, which is a read that includes every operation completed before
   * it. Returns a function to call with the read's ordinal or error.
   *
   * An endpoint can report an ordinal that is too high, after which every honest replica would seem
   * to be behind. A confirmed read includes all genuine ordinals seen before it began. So the
   * returned function replaces those ordinals with that of the read, which discards a false
   * ordinal.
   */
  beginConfirmedRead(object: Address): (seen: bigint | SmtError) => void {
    if (!this.#unconfirmed.get(object)) {
      this.#unconfirmed.set(object, this.newest(object));
      this.#newest.delete(object);
    }
    const unconfirmed = this.#unconfirmed.get(object);
    return (seen) => {
      if (this.recordOrdinal(object, seen) && this.#unconfirmed.get(object) === unconfirmed)
        this.#unconfirmed.delete(object);
    };
  }

  /**
   * Signs a call and sends it until it has an outcome. See `SharedObject.change` for the errors.
   */
  async make(signer: Signer, unsigned: Unsigned, options: WaitOptions = {}): Promise<Outcome> {
    const overallDeadline = new Deadline(options, Infinity);
    const name = `${unsigned.object} ${bytesToHex(publicKeyOf(signer))} ${unsigned.payer}`;
    const queue = this.#queues.get(name) ?? { signed: Promise.resolve() };
    this.#queues.set(name, queue);

    const deadlineOr = (defaultMs: number) =>
      options.timeout === undefined ? new Deadline(options, defaultMs) : overallDeadline;
    // An endpoint still reports the outcome of an expired call, so keep submitting the call for a
    // while after its expiry.
    const outcomeDeadline = () => deadlineOr(CALL_LIFETIME_MS + PATIENCE_MS);

    // A repeat keeps its turn until it has an outcome, so that no later call overtakes it.
    const turn = queue.signed;
    const signOrRepeat = async () => {
      for (;;) {
        const deadline = deadlineOr(PATIENCE_MS);
        const done =
          (await this.#sign(signer, unsigned, queue, turn, deadline, overallDeadline, true)) ??
          (await this.#repeat(signer, unsigned, queue, outcomeDeadline()));
        if (done) return done;
      }
    };
    const signing = signOrRepeat();
    queue.signed = Promise.allSettled([turn, signing]).then(() => {});
    const done = await signing;
    if ("answer" in done) return done;
    const { network, call, lane, clock, before } = done;
    try {
      const outcome = await this.#deliver(
        network,
        call,
        outcomeDeadline(),
        { isInDoubt: false, silent: 0 },
        unsigned.skipsJournal,
      );
      lane.mayBeGuest = outcome.isGuest && network.prices !== undefined;
      return outcome;
    } catch (error) {
      // An error has an ordinal only if the call has run. If it has none, the call's seq might stay
      // unused, so the next call begins a new lane, and measures the shard's time again.
      const hasRun = this.recordOrdinal(call.object, error as SmtError);
      // But a rejected call leaves its seq to the next one, which thereby cancels it. That is
      // possible only if no later seq has gone to the signer.
      if (isRejection(error as SmtError) && lane.offered === before.next)
        Object.assign(lane, before);
      else if (!hasRun && queue.lane === lane) queue.lane = clock.last = undefined;
      if (!isRejection(error as SmtError)) throw error;
      throw this.#turnedAway.remember(call, error as SmtError, unsigned);
    } finally {
      lane.inFlight--;
      lane.freed?.();
    }
  }

  /**
   * Resubmits a turned-away call that equals `unsigned`, and returns its outcome. Returns nothing
   * if there is no such call, or if it can never run.
   */
  async #repeat(
    signer: Signer,
    unsigned: Unsigned,
    { lane }: CallQueue,
    deadline: Deadline,
  ): Promise<Outcome | undefined> {
    const network = await this.#connection.network(deadline);
    // The call may be in an older lane, where it could overtake the calls in flight.
    while (lane?.inFlight)
      await this.#link.until(new Promise<void>((wake) => (lane.freed = wake)), deadline);
    const call = this.#turnedAway.find(network.network, publicKeyOf(signer), unsigned);
    if (!call) return undefined;
    await this.#store(network, call, unsigned);
    this.#turnedAway.forget(call);
    // The call may use its seq now, so no lane can offer that seq to the next call.
    const head = headOf(call);
    const queue = [...this.#queues.values()].find(
      ({ lane }) => lane && lane.next === head.seq && equalBytes(lane.number, head.lane),
    );
    const paused = queue?.lane;
    if (queue) queue.lane = undefined;
    try {
      const attempts = { isInDoubt: false, silent: 0 };
      return await this.#deliver(network, call, deadline, attempts, unsigned.skipsJournal);
    } catch (thrown) {
      const error = thrown as SmtError;
      if (error.is("operation_expired", "seq_used")) return undefined;
      if (this.recordOrdinal(call.object, error) || error.is("outcome_unknown")) throw error;
      if (queue) queue.lane ??= paused;
      throw this.#turnedAway.remember(call, error, unsigned);
    }
  }

  /**
   * Signs a call in a lane of its own without sending it, so that a node can submit it later.
   * Returns the signed bytes in hex.
   */
  async signAlone(signer: Signer, unsigned: Unsigned, options: WaitOptions): Promise<string> {
    const [queue, deadline] = [{ signed: Promise.resolve() }, new Deadline(options)];
    const signed = await this.#sign(
      signer,
      { ...unsigned, skipsJournal: true },
      queue,
      queue.signed,
      deadline,
      deadline,
      false,
    );
    const { call } = signed!;
    this.#sending.delete(call.id);
    return call.operation;
  }

  /** Returns the journal's calls that this connection is not sending, oldest first. */
  async open(options?: WaitOptions): Promise<OpenCall[]> {
    if (!this.#journal) return [];
    const network = await this.#connection.network(options);
    // Copy the set first, to also exclude calls that finish while the journal is being read.
    const sending = new Set(this.#sending);
    const stored = (await this.#journal.listCalls(network.hash)).map((operation) =>
      hexToBytes(operation),
    );
    const expiry = (signed: Uint8Array) => new DataView(signed.buffer).getBigUint64(84, true);
    const seq = (signed: Uint8Array) => new DataView(signed.buffer).getBigUint64(76, true);
    stored.sort((one, other) => Number(expiry(one) - expiry(other) || seq(one) - seq(other)));
    return stored
      .map((signed) => openCall(signed, network))
      .filter(({ id }) => !sending.has(id) && !this.#sending.has(id));
  }

  /** Resends all calls that `open` returns, and returns the outcome of each. */
  async finish(options?: WaitOptions): Promise<FinishedCall[]> {
    const deadline = new Deadline(options, CALL_LIFETIME_MS + PATIENCE_MS);
    const calls = await this.open(options);
    const finish = async (call: OpenCall): Promise<FinishedCall> => {
      const network = await this.#connection.network();
      try {
        return {
          call,
          answer: (await this.#deliver(network, call, deadline, { isInDoubt: true })).answer,
        };
      } catch (thrown) {
        const error = thrown as SmtError;
        this.recordOrdinal(call.object, error);
        // No endpoint has enough history to know the outcome. Remove the call, or it would stay in
        // the journal forever.
        if (error.is("outcome_unknown") && FORGOTTEN.includes(error.details.cause ?? ""))
          await this.#removeFromJournal(network, call);
        return { call, error };
      }
    };
    return Promise.all(calls.map(finish));
  }

  /**
   * Signs a call at the next seq of the queue's lane, and stores it in the journal.
   *
   * `turn` resolves when the earlier calls in the queue are signed. `endpointDeadline` limits
   * fetching the genesis and the shard's time. `overallDeadline` limits the waits for the turn, for
   * room in the lane and for the signer. If `mayRepeat` is set and an equal call was turned away,
   * this signs nothing and returns nothing.
   */
  async #sign(
    signer: Signer,
    unsigned: Unsigned,
    queue: CallQueue,
    turn: Promise<void>,
    endpointDeadline: Deadline,
    overallDeadline: Deadline,
    mayRepeat: boolean,
  ) {
    const network = await this.#connection.network(endpointDeadline);
    const object = addressBytes(unsigned.object, network.address_prefix);
    const shard = shardOf(object, network.level);
    const callerPays = unsigned.payer === "caller" || equalBytes(object, network.registry(shard));
    const clock = this.#clockOf(shard, unsigned.object);
    const aheadMs = await this.#aheadMs(clock, endpointDeadline);
    await this.#link.until(turn, overallDeadline);
    const lane = await this.#laneWithRoom(
      queue,
      aheadMs,
      network.prices !== undefined && !callerPays,
      overallDeadline,
    );
    overallDeadline.check();
    if (mayRepeat && this.#turnedAway.find(network.network, publicKeyOf(signer), unsigned))
      return undefined;
    // All calls at a lane's first seq expire together. Otherwise the shard could run one of
    // them, forget the lane when that one expires, and then run another.
    const signedAt = lane.next ? Date.now() + aheadMs : lane.signedAt;
    const before = { next: lane.next, signedAt: lane.signedAt };
    lane.offered = lane.next;
    // Encode the operation. `little(n, value)` writes a little-endian integer of n bytes.
    const record = concatBytes(
      little(4, network.network),
      object,
      publicKeyOf(signer),
      lane.number,
      little(8, lane.next),
      little(8, BigInt(signedAt + CALL_LIFETIME_MS) * 1000n),
      little(8, unsigned.fuel),
      little(1, callerPays ? 1 : 0),
      little(4, unsigned.method),
      little(4, unsigned.arguments.length),
      unsigned.arguments,
    );
    const call = openCall(
      await this.#link.until(signRecord(signer, DOMAIN, record), overallDeadline),
      network,
    );
    await this.#store(network, call, unsigned);
    lane.next++;
    lane.inFlight++;
    lane.signedAt = signedAt;
    return { network, call, lane, clock, before };
  }

  /** Marks a call as being sent, and stores it in the journal. */
  async #store(network: Network, call: OpenCall, { skipsJournal }: Unsigned): Promise<void> {
    this.#sending.add(call.id);
    try {
      if (!skipsJournal) await this.#journal?.putCall(network.hash, call.id, call.operation);
    } catch (error) {
      this.#sending.delete(call.id);
      throw error;
    }
  }

  /**
   * Returns the queue's lane once it allows another call in flight. Begins a new lane if there is
   * none, or if the current lane has been idle for half of a call's lifetime.
   */
  async #laneWithRoom(
    queue: CallQueue,
    aheadMs: number,
    mayBeGuest: boolean,
    deadline: Deadline,
  ): Promise<Lane> {
    for (;;) {
      const now = Date.now() + aheadMs;
      if (queue.lane?.inFlight === 0 && now > queue.lane.signedAt + CALL_LIFETIME_MS / 2)
        queue.lane = undefined;
      const lane = (queue.lane ??= {
        number: crypto.getRandomValues(new Uint8Array(8)),
        next: 0,
        inFlight: 0,
        mayBeGuest,
        signedAt: now,
      });
      if (lane.inFlight < (lane.mayBeGuest ? 1 : IN_FLIGHT_MAX)) return lane;
      await this.#link.until(new Promise<void>((wake) => (lane.freed = wake)), deadline);
    }
  }

  /**
   * Returns how far the shard's time is ahead of this device's clock. Calls expire by the shard's
   * time, so this corrects for a wrong local clock.
   *
   * A measurement is reused only for a minute, because the difference changes: a shard whose time
   * is ahead of the real time advances it at half speed.
   */
  async #aheadMs(clock: Clock, deadline: Deadline): Promise<number> {
    if (clock.last && Math.abs(Date.now() - clock.last.at) <= CALL_LIFETIME_MS / 2)
      return clock.last.aheadMs;
    // `distrust` makes every error that the endpoint sends retryable, because none is proven.
    const aheadMs = await this.#connection.repeat(() => clock.measure().catch(distrust), deadline);
    if (aheadMs > AHEAD_MS_MAX) {
      const advice = "if it is right, use another node or tell the operators";
      throw new SmtError(
        "wrong_clock",
        `this device's clock is ${Math.floor(aheadMs / 3_600_000)} hours behind the shard's ` +
          `time; ${advice}`,
      );
    }
    clock.last = { aheadMs, at: Date.now() };
    return aheadMs;
  }

  /**
   * Returns a shard's clock, creating it on first use. `object` is any object in that shard, and
   * serves to route the request for the time.
   */
  #clockOf(shard: number, object: Address): Clock {
    const measure = async () =>
      Number(u64Field(await this.#connection.call("smt_getTime", { object }), "time_us") / 1000n) -
      Date.now();
    // `shared` lets concurrent callers share one pending request.
    const clock = this.#clocks.get(shard) ?? { measure: shared(measure) };
    this.#clocks.set(shard, clock);
    return clock;
  }

  /**
   * Submits a call until it has a definite outcome, and then removes it from the journal. Without a
   * definite outcome, it throws `outcome_unknown` and the call stays in the journal. Every error
   * that it throws is an `SmtError`.
   */
  async #deliver(
    network: Network,
    call: OpenCall,
    deadline: Deadline,
    attempts: Attempts,
    skipsJournal = false,
  ): Promise<Outcome> {
    this.#sending.add(call.id);
    try {
      const outcome = await this.#submit(call, deadline, attempts);
      if (!skipsJournal) await this.#removeFromJournal(network, call);
      return outcome;
    } catch (thrown) {
      const [last, { isInDoubt, wasInDoubt, rejection }] = [thrown as SmtError, attempts];
      const error = rejection && (!isInDoubt || last.is("operation_expired")) ? rejection : last;
      // The other endpoints get one chance to outweigh the silent ones.
      const isEarly = !!attempts.silent && isRejection(last) && !last.retryable;
      // The call is signed and might run. So replace every error that the caller would take to mean
      // "nothing was sent", even if that error came from an endpoint.
      if (
        error.retryable ||
        (wasInDoubt && !isEarly && !isConclusive(last)) ||
        error.is("cancelled", "closed", "unreachable", "wrong_network", ...FORGOTTEN)
      ) {
        throw outcomeUnknown(call, error.is("timeout") && rejection ? rejection : error);
      }
      let outcome: Outcome | SmtError;
      try {
        outcome = await this.#confirm(call, error, attempts, deadline);
      } catch (unknown) {
        if (!isEarly) throw unknown;
        attempts.silent = undefined;
        return await this.#deliver(network, call, deadline, attempts, skipsJournal);
      }
      await this.#removeFromJournal(network, call);
      if (outcome instanceof SmtError) throw outcome;
      this.recordOrdinal(call.object, outcome.ordinal);
      return outcome;
    } finally {
      this.#sending.delete(call.id);
    }
  }

  /**
   * Submits a failed call to the other endpoints in turn, until two agree on its outcome. Returns
   * `failure` if one confirms the last report, or if there is no other endpoint. Throws
   * `outcome_unknown` if no two agree. A success needs no second endpoint, unless it contradicts a
   * conclusive error.
   */
  async #confirm(
    call: OpenCall,
    failure: SmtError,
    { report, wasInDoubt, silent = 0 }: Attempts,
    deadline: Deadline,
  ): Promise<Outcome | SmtError> {
    if (!report?.others.length) return failure;
    const [seen, others] = [[verdict(report.error)], [...report.others]];
    // One fault cannot silence two other endpoints, so their silence is an outage. A conclusive
    // failure is still there after it, so keep asking until the deadline.
    const isPatient = others.length > 1 && isConclusive(report.error);
    let isDisputed = isConclusive(report.error);
    let isInDoubt = (wasInDoubt && !silent) || isDisputed;
    let isAlone = true;
    for await (const [url, outcome] of this.#askInTurn(call, others, isPatient, deadline)) {
      const at = seen.indexOf(verdict(outcome));
      isAlone &&= outcome instanceof SmtError && outcome.is("timeout", "unreachable");
      if (outcome instanceof SmtError) {
        if (isPatient && outcome.retryable) {
          others.push(url);
          await sleep(CONFIRM_PAUSE_MS);
          continue;
        }
        if (isDeclined(outcome)) continue;
        if (outcome.is("timeout")) {
          silent++;
          continue;
        }
        const { kind, message, details, refused } = outcome;
        isDisputed ||= isConclusive(outcome);
        // A rejection shows nothing once the call is in doubt. It also needs one more
        // confirmation for each endpoint that has received the call and stayed silent.
        const agreeing = seen.filter((earlier) => earlier === verdict(outcome)).length;
        if (at >= 0 && ((!isInDoubt && agreeing > silent) || isConclusive(outcome)))
          return at ? new SmtError(kind, message, false, details, undefined, refused) : failure;
      } else if (at >= 0 || !isDisputed) return outcome;
      seen.push(verdict(outcome));
      isInDoubt ||= !(outcome instanceof SmtError && isRejection(outcome));
    }
    throw outcomeUnknown(call, failure, isAlone);
  }

  /**
   * Takes one URL after another from `urls`, submits the call there, and yields each outcome with
   * its URL. If `isPatient`, a late request stays open beside the next, because all endpoints of a
   * busy shard are late.
   */
  async *#askInTurn(call: OpenCall, urls: string[], isPatient: boolean, deadline: Deadline) {
    const limit = isPatient ? deadline : new Deadline({}, CONFIRM_MS);
    const [params, ending] = [{ operation: call.operation }, new AbortController()];
    const ask = async (url: string, ms: number) => {
      const share = new Deadline({ signal: ending.signal }, Math.min(ms, limit.leftMs));
      const outcome = await deadline
        .race(this.#link.askAside(url, "smt_submitOperation", params, share))
        .then((reply) => readOutcome(reply, call.id))
        .catch((error) => (error instanceof SmtError ? error : badReply("it is malformed")));
      return [url, outcome] as const;
    };
    const asked = new Map<string, ReturnType<typeof ask>>();
    try {
      while (urls.length || asked.size) {
        if (this.#link.isClosed || deadline.signal?.aborted || !deadline.leftMs || !limit.leftMs)
          break;
        const url = urls.shift();
        const hurried = urls.length ? ASIDE_MS : CONFIRM_MS;
        if (url) asked.set(url, ask(url, isPatient ? PATIENT_MS : hurried));
        const turn = new Deadline({}, isPatient && urls.length ? ASIDE_MS : Infinity);
        const ended = await turn.race(Promise.race(asked.values())).catch(() => undefined);
        if (!ended) continue;
        asked.delete(ended[0]);
        yield ended;
      }
    } finally {
      ending.abort();
    }
  }

  /**
   * Sends a call's bytes until they get an answer or a final error, or the deadline passes. Records
   * in `attempts` whether an endpoint has rejected the call or might have accepted it.
   */
  #submit(
    { id, object, operation }: OpenCall,
    deadline: Deadline,
    attempts: Attempts,
  ): Promise<Outcome> {
    let historyRetriesLeft = this.#link.endpoints > 1 ? HISTORY_RETRIES_MAX : 0;
    // A wait for a used-up rate must leave time to confirm the failure.
    const reserveMs = this.#link.endpoints > 1 ? CONFIRM_MS : 0;
    const failed = (error: SmtError, wasInDoubt: boolean) => {
      // These errors mean that this attempt was not accepted, so it adds no doubt.
      if (isRejection(error) || error.is("behind", "rate_limited", "unreachable"))
        attempts.isInDoubt = wasInDoubt;
      else if (attempts.silent !== undefined && error.is("disconnected", "no_answer"))
        attempts.silent++;
      else attempts.silent = undefined;
      if (isRejection(error)) {
        const copy = (retryable: boolean) =>
          new SmtError(
            error.kind,
            error.message,
            retryable,
            error.details,
            undefined,
            error.refused,
          );
        // The user gets the rejection as not retryable, because the user's retry would sign a
        // second call based only on an endpoint's claim. Resending the same bytes is safe. Do so if
        // the others cannot end an earlier doubt, or if the rate recovers before the deadline.
        const canConfirm = (attempts.silent ?? Infinity) < this.#link.others().length;
        attempts.rejection = copy(false);
        throw copy(
          (wasInDoubt && !canConfirm) ||
            (error.is("rate_used_up") &&
              (Number(error.details.retry_after_ms) || 0) + reserveMs < deadline.leftMs),
        );
      }
      // After `seq_conflict`, this call can still win its seq at other replicas. And if one replica
      // has deleted the outcome, another might still have it.
      const shouldRetry =
        error.is("seq_conflict", "wrong_network") ||
        (error.is(...FORGOTTEN) && historyRetriesLeft-- > 0);
      throw shouldRetry ? new SmtError(error.kind, error.message, true, error.details) : error;
    };
    return this.#connection.repeat(async () => {
      const wasInDoubt = (attempts.wasInDoubt = attempts.isInDoubt);
      attempts.isInDoubt = true;
      const reply = await new Promise((resolve, reject) =>
        this.#link.request("smt_submitOperation", { operation }, resolve, (error) => {
          // Note the sender at once. If the link moved on first, a liar could confirm itself.
          if (isOfEndpoint(error)) attempts.report = { error, others: this.#link.others() };
          reject(error);
        }),
      ).catch((error) => failed(error, wasInDoubt));
      // If this reply turns out to be malformed, the call is in doubt.
      attempts.silent = undefined;
      const outcome = readOutcome(reply, id);
      this.recordOrdinal(object, outcome.ordinal);
      return outcome;
    }, deadline);
  }

  /**
   * Removes a finished call from the journal. Errors are ignored, so that the caller still gets the
   * outcome. The call then stays listed as open, but resending it has no further effect.
   */
  async #removeFromJournal(network: Network, { id }: OpenCall): Promise<void> {
    await this.#journal?.removeCall(network.hash, id).catch(() => {});
  }
}

/**
 * Returns whether the endpoint has rejected a call, because nobody pays for it or because a guest's
 * call has failed its trial run (`tried`). An error with an ordinal is no rejection, because that
 * call is in the log.
 */
const isRejection = (error: SmtError): boolean =>
  (error.is("no_gas", "rate_used_up") || "tried" in error.details) && !("ordinal" in error.details);

/**
 * Returns whether an error reports that the call has run or can never run. Any other error, such as
 * a follower's `unknown_object`, does not rule out that an earlier attempt has succeeded.
 */
const isConclusive = (error: SmtError): boolean =>
  "ordinal" in error.details || error.is("operation_expired", "seq_used");

/**
 * Returns whether an endpoint has neither taken nor judged a call. A full mempool (`held`) does not
 * show that, because it may have evicted the call after passing it on.
 */
const isDeclined = (error: SmtError): boolean =>
  error.is("behind", "overloaded", "rate_limited", "unreachable") && !("held" in error.details);

/** Returns the parts of an outcome on which two endpoints must agree. */
const verdict = (of: Outcome | SmtError): string =>
  of instanceof SmtError
    ? JSON.stringify([of.kind, of.refused, of.details.ordinal, isRejection(of) || !of.retryable])
    : `${of.ordinal} ${bytesToHex(of.answer)}`;

function readOutcome(reply: any, id: string): Outcome {
  if ((reply.id ?? id) !== id) throw badReply("it is about another call");
  return {
    answer: bytesField(reply, "answer"),
    ordinal: u64Field(reply, "ordinal"),
    isGuest: reply.guest === true,
  };
}

const outcomeUnknown = ({ id, operation }: OpenCall, cause: SmtError, isAlone = false): SmtError =>
  new SmtError(
    "outcome_unknown",
    isAlone
      ? "one endpoint has refused the call, but no other could be reached to confirm it, " +
          `so it may have run or may still run: ${cause.message}`
      : `the call is signed and may have run, or may still run: ${cause.message}`,
    false,
    { id, operation, cause: cause.kind },
  );

/** Parses a signed operation. See "Operation" in `docs/reference/formats.md` for the layout. */
function openCall(signed: Uint8Array, { address_prefix }: Network): OpenCall {
  return {
    id: bytesToHex(digest(DOMAIN, signed.subarray(0, -64))),
    object: addressText(signed.subarray(4, 36), address_prefix),
    caller: addressOf(signed.subarray(36, 68), address_prefix),
    method: new DataView(signed.buffer, signed.byteOffset).getUint32(101, true),
    arguments: signed.slice(109, -64),
    operation: bytesToHex(signed),
  };
}
