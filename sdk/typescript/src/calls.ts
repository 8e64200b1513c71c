// Signs calls of shared objects (operations), and submits them until their outcome is known. Each
// `Connection` has one `Calls`, which all clients of objects on that connection share.
//
// A call with a request id is seq 0 of a `Lane` that is derived from the id, so it runs at most
// once however often it is signed. Only a verified verdict (`verdict.ts`) proves its outcome.
//
// A call without an id is signed only once, and every retry sends the same bytes. Its outcome is
// the endpoint's word. Such calls of one key to one object share a lane, so they run in the order
// in which they were made. A new lane begins in two cases:
//
// - A call has failed, and may or may not have used its seq. Later calls in its lane might wait
//   forever for that seq.
// - The lane has been idle for a minute. The shard forgets a lane whose calls have all expired.
//
// An endpoint can *turn away* a call instead of passing it to the log, for example if nobody pays
// for it, or if the caller is a guest and the call fails in a trial run. That would block the later
// calls in its lane, so a guest signs one call at a time. `docs/build/gas.md` explains guests.
//
// This file also tracks the highest ordinal seen for each object, so that reads never go back in
// time.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes, randomBytes } from "@noble/hashes/utils.js";
import { encode, type Plain } from "./cbor.js";
import { type Clocks } from "./clock.js";
import { shardOf } from "./committee.js";
import { type Connection } from "./connection.js";
import { distrust, unsettled } from "./distrust.js";
import { badReply, isOfEndpoint, outcomeUnknown, SmtError, TEXT_MAX } from "./error.js";
import { type Address } from "./form.js";
import { addressBytes, digest, little, publicKeyOf, type Signer, signRecord } from "./key.js";
import { type Link } from "./link.js";
import { type Network } from "./network.js";
import { bytesOf } from "./reader.js";
import { bytesField, u64Field } from "./reply.js";
import { checkedId, idBytes, idTimeMs, type Invocation, withInvocation } from "./request.js";
import { despiteRateLimit, FORGOTTEN } from "./retry.js";
import { argumentsDigest, type CallId, type RanCall, readVerdict } from "./verdict.js";
import { Deadline, PATIENCE_MS, type WaitOptions } from "./wait.js";
import { ARGUMENT_BYTES_MAX } from "./wallet-request.js";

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
  /** The request id, if the call has one. */
  id?: string | undefined;
}

/**
 * The fuel limit that calls request. A node grants no more, even if a call asks for more. @internal
 */
export const FUEL_MAX = 10_000_000;

/** Builds an unsigned call. Throws `invalid_value` if the arguments are too long. @internal */
export function unsignedCall(object: Address, method: number, values: Plain): Unsigned {
  const args = encode(values);
  if (args.length > ARGUMENT_BYTES_MAX) {
    throw new SmtError(
      "invalid_value",
      `the arguments have ${args.length} bytes; at most ${ARGUMENT_BYTES_MAX} are allowed`,
    );
  }
  return { object, method, arguments: args, fuel: FUEL_MAX };
}

/** A call that has succeeded. Its answer is CBOR. */
export interface Outcome {
  answer: Uint8Array;
  ordinal: bigint;
  /** Whether the object has sponsored the call at its rate for guests. */
  isGuest: boolean;
}

/** A verdict in hex, with the endpoint's text for a failure, which replicas do not sign. */
export interface Decision {
  verdict?: string;
  message?: unknown;
}

/** A call that is ready to be signed, once it has a place in a lane. */
interface Draft extends Invocation {
  unsigned: Unsigned;
  signer: Signer;
  decided?: ((decision: Decision) => void) | undefined;
}

interface SignedCall extends CallId {
  /** The hash of this attempt, in hex. */
  hash: string;
  /** The signed bytes, in hex. */
  operation: string;
}

/** The client's state of a lane, whose calls run in the order of their seqs. */
interface Lane {
  /** Chosen at random, so that no other client with the same key uses this lane. */
  number: Uint8Array;
  /** The seq of the next call. */
  next: number;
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

const DOMAIN = "smt 2026-12-22 operation";
const IN_FLIGHT_MAX = 64;
/** The time from signing a call without an id until it expires. */
const CALL_LIFETIME_MS = 120_000;
/** The time from the making of an id until its call expires. */
const ID_LIFETIME_MS = 300_000;
/** The errors with which an endpoint turns a call away, besides a failed trial. */
const TURNED_AWAY = [
  ...["ended", "no_gas", "rate_used_up", "unknown_object", "expires_too_late"],
  ...["request_too_large", "bad_signature", "invalid_terms"],
];
/** The failures of a call that are not a refusal. The first two mean the same. */
const FAILURES = [
  ...["unknown_method", "no_such_method"],
  ...["invalid_arguments", "out_of_fuel", "panicked", "trapped"],
];
const FORGOTTEN_CALL =
  "the endpoint says that the call can no longer run, and that too few replicas remember whether " +
  "it has: read the object's state. If the id is fresh, this device's clock is behind: make ids " +
  "with `connection.newId`";
/**
 * How often a call is resent when an endpoint no longer has its outcome, in order to find an
 * endpoint with a longer history. This is enough to try a few endpoints.
 */
const HISTORY_RETRIES_MAX = 8;

/** Signs and submits the calls of one connection. @internal */
export class Calls {
  readonly #connection: Connection;
  readonly #link: Link;
  readonly #clocks: Clocks;
  readonly #queues = new Map<string, CallQueue>();
  /** For each object, the highest ordinal reported since the last move to `#unconfirmed`. */
  readonly #newest = new Map<Address, bigint>();
  /**
   * For each object, the highest ordinal that was reported before a confirmed read began. It is
   * dropped when that read returns. See `beginConfirmedRead`.
   */
  readonly #unconfirmed = new Map<Address, bigint>();

  constructor(connection: Connection, link: Link, clocks: Clocks) {
    this.#connection = connection;
    this.#link = link;
    this.#clocks = clocks;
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
   * For a call with an id, `decided` receives the verified verdict, whatever that says.
   */
  async make(
    signer: Signer,
    unsigned: Unsigned,
    options: WaitOptions = {},
    decided?: Draft["decided"],
  ): Promise<Outcome> {
    const draft: Draft = { unsigned, signer, decided, id: undefined, isSigned: false };
    try {
      if (unsigned.id === undefined) return await this.#makeInOrder(draft, options);
      draft.id = checkedId(unsigned.id);
      return await this.#makeWithId(draft, draft.id, new Deadline(options));
    } catch (error) {
      throw error instanceof SmtError ? withInvocation(error, draft) : error;
    }
  }

  /**
   * Signs a call in a lane of its own without sending it, so that a node can submit it later.
   * Returns the signed bytes in hex.
   */
  async signAlone(signer: Signer, unsigned: Unsigned, options: WaitOptions): Promise<string> {
    const deadline = new Deadline(options);
    const network = await this.#connection.network(deadline);
    const aheadMs = await this.#clocks.aheadMs(
      homeOf(unsigned, network),
      unsigned.object,
      deadline,
    );
    const draft = { unsigned, signer, id: undefined, isSigned: false };
    const place = {
      lane: randomBytes(8),
      seq: 0,
      expiresMs: Date.now() + aheadMs + CALL_LIFETIME_MS,
    };
    return (await this.#link.until(sign(draft, network, place), deadline)).operation;
  }

  /** Signs a call with a request id, and submits it until a verdict decides it. */
  async #makeWithId(draft: Draft, id: string, deadline: Deadline): Promise<Outcome> {
    const network = await this.#connection.network(deadline);
    deadline.check();
    const call = await this.#link.until(sign(draft, network, placeOf(id)), deadline);
    const decision = await this.#connection
      .repeat(() => this.#decide(call, network, deadline).catch(distrust), deadline)
      .catch((error) => {
        throw outcomeUnknown("the call may have run, so repeat it with the same id", error);
      });
    if (decision instanceof SmtError) {
      this.#connection.leave(decision);
      throw decision;
    }
    const { ran, ...proof } = decision;
    draft.decided?.(proof);
    if (ran) this.recordOrdinal(draft.unsigned.object, ran.ordinal);
    return provenOutcome(draft.unsigned, ran, proof.message);
  }

  /**
   * Submits a call with an id once, and asks for its verdict. Returns what that proves, with the
   * endpoint's text for a failure. Returns an error if the call has no verdict because it is turned
   * away or too old.
   */
  async #decide(
    call: SignedCall,
    network: Network,
    deadline: Deadline,
  ): Promise<(Decision & { ran: RanCall | undefined }) | SmtError> {
    const ask = (method: string) =>
      this.#connection.call(method, { operation: call.operation }, deadline);
    const failure = await ask("smt_submitOperation").then(
      () => undefined,
      (error: SmtError) => error,
    );
    try {
      const { verdict, message } = await despiteRateLimit(() => ask("smt_getVerdict"), deadline);
      return { ran: readVerdict(bytesOf(verdict), network, call), verdict, message };
    } catch (error) {
      if (!(error instanceof SmtError && isOfEndpoint(error))) throw error;
      if (failure && isTurnedAway(failure) && !isWorthWaiting(failure, deadline)) return failure;
      if (error.is("too_old")) return new SmtError("too_old", FORGOTTEN_CALL);
      if (!error.is("not_yet")) throw error;
      throw failure && !isConclusive(failure) ? failure : unsettled(error.kind, error.message);
    }
  }

  /** Signs a call without an id at the next seq of its queue's lane, and submits it. */
  async #makeInOrder(draft: Draft, options: WaitOptions): Promise<Outcome> {
    const { object, payer } = draft.unsigned;
    const name = `${object} ${bytesToHex(publicKeyOf(draft.signer))} ${payer}`;
    const queue = this.#queues.get(name) ?? { signed: Promise.resolve() };
    this.#queues.set(name, queue);
    const overall = new Deadline(options, Infinity);
    const deadlineOr = (defaultMs: number) =>
      options.timeout === undefined ? new Deadline(options, defaultMs) : overall;

    const signing = this.#signNext(draft, queue, queue.signed, deadlineOr(PATIENCE_MS), overall);
    queue.signed = Promise.allSettled([queue.signed, signing]).then(() => {});
    const { network, call, lane } = await signing;
    try {
      // An endpoint still reports the outcome of an expired call, so keep submitting the call for a
      // while after its expiry.
      const outcome = await this.#deliver(call, deadlineOr(CALL_LIFETIME_MS + PATIENCE_MS));
      this.recordOrdinal(object, outcome.ordinal);
      lane.mayBeGuest = outcome.isGuest && network.prices !== undefined;
      return outcome;
    } catch (error) {
      // An error has an ordinal only if the call has run. If it has none, the call's seq might stay
      // unused, so the next call begins a new lane, and measures the shard's time again.
      if (!this.recordOrdinal(object, error as SmtError) && queue.lane === lane) {
        queue.lane = undefined;
        this.#clocks.forget(homeOf(draft.unsigned, network));
      }
      throw error;
    } finally {
      lane.inFlight--;
      lane.freed?.();
    }
  }

  /**
   * Signs a call at the next seq of the queue's lane.
   *
   * `turn` resolves when the earlier calls in the queue are signed. `endpointDeadline` limits
   * fetching the genesis and the shard's time. `overall` limits the waits for the turn, for room in
   * the lane and for the signer.
   */
  async #signNext(
    draft: Draft,
    queue: CallQueue,
    turn: Promise<void>,
    endpointDeadline: Deadline,
    overall: Deadline,
  ) {
    const { unsigned } = draft;
    const network = await this.#connection.network(endpointDeadline);
    const shard = homeOf(unsigned, network);
    const aheadMs = await this.#clocks.aheadMs(shard, unsigned.object, endpointDeadline);
    await this.#link.until(turn, overall);
    const mayBeGuest = network.prices !== undefined && !callerPays(unsigned, network);
    const lane = await this.#laneWithRoom(queue, aheadMs, mayBeGuest, overall);
    overall.check();
    const signedAt = Date.now() + aheadMs;
    const place = { lane: lane.number, seq: lane.next, expiresMs: signedAt + CALL_LIFETIME_MS };
    const call = await this.#link.until(sign(draft, network, place), overall);
    lane.next++;
    lane.inFlight++;
    lane.signedAt = signedAt;
    return { network, call, lane };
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
        number: randomBytes(8),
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
   * Sends a call without an id until an endpoint reports an outcome or turns it away. Otherwise it
   * throws `outcome_unknown`. Every error that it throws is an `SmtError`.
   */
  async #deliver({ hash, operation }: SignedCall, deadline: Deadline): Promise<Outcome> {
    let historyRetriesLeft = this.#link.endpoints > 1 ? HISTORY_RETRIES_MAX : 0;
    let last: SmtError | undefined;
    const failed = (error: SmtError) => {
      last = error;
      // After `seq_conflict`, this call can still win its seq at other replicas. And if one replica
      // has deleted the outcome, another might still have it.
      const retryable = error.is("rate_used_up")
        ? isWorthWaiting(error, deadline)
        : error.retryable ||
          error.is("seq_conflict", "wrong_network") ||
          (error.is(...FORGOTTEN) && historyRetriesLeft-- > 0);
      throw error.copy({ retryable: retryable && !isConclusive(error) });
    };
    const attempt = async () => {
      last = undefined;
      const reply = await this.#connection
        .call("smt_submitOperation", { operation }, deadline)
        .catch(failed);
      if ((reply.id ?? hash) !== hash) throw badReply("it is about another call");
      const [answer, ordinal] = [bytesField(reply, "answer"), u64Field(reply, "ordinal")];
      return { answer, ordinal, isGuest: reply.guest === true };
    };
    return this.#connection.repeat(attempt, deadline).catch((error: SmtError) => {
      if (isConclusive(error)) throw error;
      // These errors are not retryable, because the user's retry would sign a second call.
      if (last && isTurnedAway(last)) throw last.copy({ retryable: false });
      const advice = "the call is signed and may have run, or may still run";
      throw outcomeUnknown(advice, error, { id: hash, operation }).copy({ retryable: false });
    });
  }
}

/** Returns the lane, seq and expiry that all attempts at the call with this request id share. */
export const placeOf = (id: string) => ({
  lane: digest("smt 2027-01-03 request lane", idBytes(id)).subarray(0, 8),
  seq: 0,
  expiresMs: idTimeMs(id) + ID_LIFETIME_MS,
});

/**
 * Verifies the verdict on a call that somebody else has signed with the public key `caller`.
 * Returns the call's outcome, or throws its final error.
 */
export function outcomeOf(
  network: Network,
  call: Unsigned & { id: string },
  caller: Uint8Array,
  { verdict, message }: Decision,
): Outcome {
  const { lane, expiresMs } = placeOf(call.id);
  const [object, expiresUs] = [addressBytes(call.object), BigInt(expiresMs) * 1000n];
  const ran = readVerdict(bytesOf(verdict), network, { object, caller, lane, expiresUs });
  return provenOutcome(call, ran, message);
}

const homeOf = ({ object }: Unsigned, { address_prefix, level }: Network): number =>
  shardOf(addressBytes(object, address_prefix), level);

const callerPays = (unsigned: Unsigned, network: Network): boolean =>
  unsigned.payer === "caller" ||
  equalBytes(addressBytes(unsigned.object), network.registry(homeOf(unsigned, network)));

/** Signs a call at a place in a lane. See "Operation" in `docs/reference/formats.md`. */
async function sign(
  draft: Draft,
  network: Network,
  { lane, seq, expiresMs }: { lane: Uint8Array; seq: number; expiresMs: number },
): Promise<SignedCall> {
  const { unsigned, signer } = draft;
  const object = addressBytes(unsigned.object, network.address_prefix);
  const [caller, expiresUs] = [publicKeyOf(signer), BigInt(expiresMs) * 1000n];
  // `little(n, value)` writes a little-endian integer of n bytes.
  const record = concatBytes(
    little(4, network.network),
    object,
    caller,
    lane,
    little(8, seq),
    little(8, expiresUs),
    little(8, unsigned.fuel),
    little(1, callerPays(unsigned, network) ? 1 : 0),
    little(4, unsigned.method),
    little(4, unsigned.arguments.length),
    unsigned.arguments,
  );
  const operation = bytesToHex(await signRecord(signer, DOMAIN, record));
  draft.isSigned = true;
  return { object, caller, lane, expiresUs, hash: bytesToHex(digest(DOMAIN, record)), operation };
}

/**
 * Returns the outcome of a call according to a verified verdict, or throws its final error.
 * `message` is the endpoint's text for a failure, which replicas do not sign.
 */
function provenOutcome(unsigned: Unsigned, ran: RanCall | undefined, message: unknown): Outcome {
  if (!ran) {
    const text = "the call has expired without running; to call after all, make a new id";
    throw new SmtError("expired", text).copy({ final: true });
  }
  const { ordinal, method, answer, failure = "" } = ran;
  const details = { ordinal: String(ordinal) };
  if (
    method !== unsigned.method ||
    !equalBytes(ran.arguments, argumentsDigest(unsigned.arguments))
  ) {
    const text = "this id has run another method or other arguments; each call needs its own id";
    throw new SmtError("id_mismatch", text, false, details).copy({ final: true });
  }
  if (answer) return { answer, ordinal, isGuest: false };
  const text = typeof message === "string" ? message.slice(0, TEXT_MAX) : failure;
  const isRefusal = !FAILURES.includes(failure);
  throw new SmtError(failure, text, false, details, undefined, isRefusal).copy({ final: true });
}

/**
 * Returns whether the endpoint has turned a call away. `tried` marks a guest's call that has failed
 * its trial run. An error with an ordinal belongs to a call that is in the log.
 */
const isTurnedAway = (error: SmtError): boolean =>
  !("ordinal" in error.details) &&
  (error.is(...TURNED_AWAY) ||
    ("tried" in error.details && (error.refused || error.is(...FAILURES))));

/** Returns whether the error reports a used-up rate that recovers before the deadline. */
const isWorthWaiting = (error: SmtError, deadline: Deadline): boolean =>
  error.is("rate_used_up") && (Number(error.details.retry_after_ms) || 0) < deadline.leftMs;

/** Returns whether an error reports that the call has run or can never run. */
const isConclusive = (error: SmtError): boolean =>
  "ordinal" in error.details || error.is("operation_expired", "seq_used");
