// Signs the calls of a connection and sends them. A call is signed once, whatever an endpoint answers, so it takes effect at most once.
//
// The calls of one key to one object run in the order in which they were made, because they share a lane. A new lane begins after a call that
// is not known to have run, because those behind it may wait in vain, and after an idle minute, because the shard forgets a lane whose calls
// have all expired.
//
// An endpoint can turn a call away, because nobody pays for it or because it has failed a guest's trial. That ends the call only if no other
// attempt may have been accepted, or once the call has expired. It would also strand the calls behind it, so a guest signs one at a time.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { shardOf } from "./committee.js";
import { type Connection } from "./connection.js";
import { distrust } from "./distrust.js";
import { badReply, SmtError } from "./error.js";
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
import { Deadline, PATIENCE_MS, shared, type WaitOptions } from "./wait.js";

/** Keeps signed calls until their callers have the outcome. `genesis`, `id` and `operation` (the signed bytes) are in hex. */
export interface CallJournal {
  /** The call is durable when this resolves. */
  putCall(genesis: string, id: string, operation: string): Promise<void>;
  removeCall(genesis: string, id: string): Promise<void>;
  /** The `operation` of each stored call. */
  listCalls(genesis: string): Promise<string[]>;
}

/** A signed call whose outcome no caller has received. */
export interface OpenCall {
  id: string;
  object: Address;
  caller: Address;
  method: number;
  /** CBOR. */
  arguments: Uint8Array;
  /** The signed bytes in hex, for `smt_submitOperation`. */
  operation: string;
}

/** The end of an open call: its answer in CBOR, or its error. */
export type FinishedCall =
  | { call: OpenCall; answer: Uint8Array; error?: undefined }
  | { call: OpenCall; answer?: undefined; error: SmtError };

/** A call before it is signed. */
export interface Unsigned {
  object: Address;
  method: number;
  arguments: Uint8Array;
  fuel: number;
  /** The signer's gas pays for it, as for every call of the registry. Otherwise the object pays. */
  payer?: "caller" | undefined;
  /** It must not be finished after a restart. */
  skipsJournal?: boolean;
}

/** A call that has succeeded. Its answer is CBOR. */
interface Outcome {
  answer: Uint8Array;
  ordinal: bigint;
  /** The object has paid for the caller as a guest. */
  isGuest: boolean;
}

/** What the attempts to submit a call have shown so far. */
interface Attempts {
  /** An endpoint may have accepted the call. */
  isInDoubt: boolean;
  /** Why an endpoint has last turned it away. */
  turnedAway?: SmtError;
}

/** Calls that run in the order of their seqs. Its number is random, so no other client with the same key uses it. */
interface Lane {
  number: Uint8Array;
  next: number;
  underWay: number;
  /** The object pays for it on a network with prices, and no result has shown that the caller is a member or the owner. */
  mayBeGuest: boolean;
  /** When its last call was signed, by the shard's time. */
  signedAt: number;
  /** Wakes the call that waits for room. */
  freed?: () => void;
}

/** The calls of one key to one object, with one payer. */
interface Line {
  /** Resolves when all calls so far are signed or have failed. */
  signed: Promise<void>;
  lane?: Lane | undefined;
}

/** What is known of a shard's time. */
interface Clock {
  /** Requests how far it is ahead of `Date.now()`. */
  measure: () => Promise<number>;
  /** The last result, and when it came. */
  last?: { aheadMs: number; at: number } | undefined;
}

const DOMAIN = "smt 2026-12-22 operation";
const UNDER_WAY_MAX = 64;
/** A call expires so long after it is signed. */
const CALL_MS = 120_000;
/**
 * How far a shard's time may be ahead of this device's: a day, which covers a clock that was set to the wrong time zone. A node that lies about
 * it could hold a call back for so long.
 */
const AHEAD_MS_MAX = 86_400_000;
/** How often a call is sent again to find an endpoint with a longer history. Enough for a few endpoints. */
const FORGOTTEN_MAX = 8;

/** @internal */
export class Calls {
  readonly #connection: Connection;
  readonly #link: Link;
  readonly #journal: CallJournal | undefined;
  readonly #lines = new Map<string, Line>();
  /** Ids of the calls that this connection is sending. */
  readonly #sending = new Set<string>();
  /** By object, the highest ordinal that an endpoint has reported, apart from `#doubted`. */
  readonly #newest = new Map<Address, bigint>();
  /** By object, the highest one from before a confirmed read, which replaces it. */
  readonly #doubted = new Map<Address, bigint>();
  /** By the index of the shard. */
  readonly #clocks = new Map<number, Clock>();

  constructor(connection: Connection, link: Link, journal: CallJournal | undefined) {
    this.#connection = connection;
    this.#link = link;
    this.#journal = journal;
  }

  /** Later reads of an object must not be older than this ordinal: another replica may be behind. */
  newest(object: Address): bigint {
    const [newest, doubted] = [this.#newest.get(object) ?? 0n, this.#doubted.get(object) ?? 0n];
    return newest > doubted ? newest : doubted;
  }

  /** Notes the ordinal of an answer, or of an error that has one. Returns whether there was an ordinal. */
  saw(object: Address, seen: bigint | SmtError): boolean {
    if (seen instanceof SmtError)
      return (
        /^\d{1,19}$/.test(seen.details.ordinal ?? "") &&
        this.saw(object, BigInt(seen.details.ordinal!))
      );
    if (seen > (this.#newest.get(object) ?? 0n)) this.#newest.set(object, seen);
    return true;
  }

  /**
   * Call this before a confirmed read. Returns what notes its ordinal. Such a read includes every true ordinal that was seen before it, so
   * its own replaces them, and a false one is gone.
   */
  doubt(object: Address): (seen: bigint | SmtError) => void {
    if (!this.#doubted.get(object)) {
      this.#doubted.set(object, this.newest(object));
      this.#newest.delete(object);
    }
    const doubted = this.#doubted.get(object);
    return (seen) => {
      if (this.saw(object, seen) && this.#doubted.get(object) === doubted)
        this.#doubted.delete(object);
    };
  }

  /** Signs a call and sends it until it has an outcome. See `SharedObject.change` for the errors. */
  async make(signer: Signer, unsigned: Unsigned, options: WaitOptions = {}): Promise<Outcome> {
    const whole = new Deadline(options, Infinity);
    const name = `${unsigned.object} ${bytesToHex(publicKeyOf(signer))} ${unsigned.payer}`;
    const line = this.#lines.get(name) ?? { signed: Promise.resolve() };
    this.#lines.set(name, line);

    const turn = line.signed;
    const signing = this.#sign(signer, unsigned, line, turn, new Deadline(options), whole);
    line.signed = Promise.allSettled([turn, signing]).then(() => {});
    const { network, call, lane, clock } = await signing;
    try {
      // An expired call is answered with its outcome, so it is worth sending for a little longer.
      const deadline =
        options.timeout === undefined ? new Deadline(options, CALL_MS + PATIENCE_MS) : whole;
      const outcome = await this.#deliver(
        network,
        call,
        deadline,
        { isInDoubt: false },
        unsigned.skipsJournal,
      );
      lane.mayBeGuest = outcome.isGuest && network.prices !== undefined;
      return outcome;
    } catch (error) {
      const hasRun = this.saw(call.object, error as SmtError);
      if (!hasRun && line.lane === lane) line.lane = clock.last = undefined;
      throw error;
    } finally {
      lane.underWay--;
      lane.freed?.();
    }
  }

  /** Signs a call in a lane of its own, for somebody else to submit. Returns it in hex. */
  async signAlone(signer: Signer, unsigned: Unsigned, options: WaitOptions): Promise<string> {
    const [line, deadline] = [{ signed: Promise.resolve() }, new Deadline(options)];
    const { call } = await this.#sign(
      signer,
      { ...unsigned, skipsJournal: true },
      line,
      line.signed,
      deadline,
      deadline,
    );
    this.#sending.delete(call.id);
    return call.operation;
  }

  /** See `Connection.openCalls`. */
  async open(options?: WaitOptions): Promise<OpenCall[]> {
    if (!this.#journal) return [];
    const network = await this.#connection.network(options);
    // A call that ends while the journal is read is not open either.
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

  /** See `Connection.finishCalls`. */
  async finish(options?: WaitOptions): Promise<FinishedCall[]> {
    const deadline = new Deadline(options, CALL_MS + PATIENCE_MS);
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
        this.saw(call.object, error);
        // No endpoint has the history to tell, so the call would stay open for ever.
        if (error.is("outcome_unknown") && FORGOTTEN.includes(error.details.cause ?? ""))
          await this.#forget(network, call);
        return { call, error };
      }
    };
    return Promise.all(calls.map(finish));
  }

  /** Waits for the call's turn, signs it and stores it. `reach` limits the wait for an endpoint, `whole` all waits. */
  async #sign(
    signer: Signer,
    unsigned: Unsigned,
    line: Line,
    turn: Promise<void>,
    reach: Deadline,
    whole: Deadline,
  ) {
    const network = await this.#connection.network(reach);
    const object = addressBytes(unsigned.object, network.address_prefix);
    const shard = shardOf(object, network.level);
    const callerPays = unsigned.payer === "caller" || equalBytes(object, network.registry(shard));
    const clock = this.#clockOf(shard, unsigned.object);
    const aheadMs = await this.#aheadMs(clock, reach);
    await this.#link.until(turn, whole);
    const lane = await this.#laneWithRoom(
      line,
      aheadMs,
      network.prices !== undefined && !callerPays,
      whole,
    );
    whole.check();
    const signedAt = Date.now() + aheadMs;
    const record = concatBytes(
      little(4, network.network),
      object,
      publicKeyOf(signer),
      lane.number,
      little(8, lane.next),
      little(8, BigInt(signedAt + CALL_MS) * 1000n),
      little(8, unsigned.fuel),
      little(1, callerPays ? 1 : 0),
      little(4, unsigned.method),
      little(4, unsigned.arguments.length),
      unsigned.arguments,
    );
    const call = openCall(
      await this.#link.until(signRecord(signer, DOMAIN, record), whole),
      network,
    );
    this.#sending.add(call.id);
    try {
      if (!unsigned.skipsJournal)
        await this.#journal?.putCall(network.hash, call.id, call.operation);
    } catch (error) {
      this.#sending.delete(call.id);
      throw error;
    }
    lane.next++;
    lane.underWay++;
    lane.signedAt = signedAt;
    return { network, call, lane, clock };
  }

  async #laneWithRoom(
    line: Line,
    aheadMs: number,
    mayBeGuest: boolean,
    deadline: Deadline,
  ): Promise<Lane> {
    for (;;) {
      const now = Date.now() + aheadMs;
      if (line.lane?.underWay === 0 && now > line.lane.signedAt + CALL_MS / 2)
        line.lane = undefined;
      const lane = (line.lane ??= {
        number: crypto.getRandomValues(new Uint8Array(8)),
        next: 0,
        underWay: 0,
        mayBeGuest,
        signedAt: now,
      });
      if (lane.underWay < (lane.mayBeGuest ? 1 : UNDER_WAY_MAX)) return lane;
      await this.#link.until(new Promise<void>((wake) => (lane.freed = wake)), deadline);
    }
  }

  /** Calls expire by the shard's time, so this device's clock may be wrong. The difference changes, because a shard that is ahead runs at half speed. */
  async #aheadMs(clock: Clock, deadline: Deadline): Promise<number> {
    if (clock.last && Math.abs(Date.now() - clock.last.at) <= CALL_MS / 2)
      return clock.last.aheadMs;
    const aheadMs = await this.#connection.repeat(() => clock.measure().catch(distrust), deadline);
    if (aheadMs > AHEAD_MS_MAX) {
      const advice = "if it is right, use another node or tell the operators";
      throw new SmtError(
        "wrong_clock",
        `this device's clock is ${Math.floor(aheadMs / 3_600_000)} hours behind the shard's time; ${advice}`,
      );
    }
    clock.last = { aheadMs, at: Date.now() };
    return aheadMs;
  }

  /** `object` is any object of that shard. */
  #clockOf(shard: number, object: Address): Clock {
    const measure = async () =>
      Number(u64Field(await this.#connection.call("smt_getTime", { object }), "time_us") / 1000n) -
      Date.now();
    const clock = this.#clocks.get(shard) ?? { measure: shared(measure) };
    this.#clocks.set(shard, clock);
    return clock;
  }

  /** Sends the same bytes until they have an outcome, and then removes them from the journal. Throws only `SmtError`. */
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
      if (!skipsJournal) await this.#forget(network, call);
      return outcome;
    } catch (thrown) {
      const [last, { isInDoubt, turnedAway }] = [thrown as SmtError, attempts];
      const error = turnedAway && (!isInDoubt || last.is("operation_expired")) ? turnedAway : last;
      // From here on, no error may read as "nothing was sent", even if an endpoint has chosen its word.
      if (
        error.retryable ||
        error.is("cancelled", "closed", "unreachable", "wrong_network", ...FORGOTTEN)
      ) {
        const cause = error.is("timeout") && turnedAway ? turnedAway : error;
        const details = { id: call.id, operation: call.operation, cause: cause.kind };
        throw new SmtError(
          "outcome_unknown",
          `the call is signed and may have run, or may still run: ${cause.message}`,
          false,
          details,
        );
      }
      await this.#forget(network, call);
      throw error;
    } finally {
      this.#sending.delete(call.id);
    }
  }

  #submit(
    { id, object, operation }: OpenCall,
    deadline: Deadline,
    attempts: Attempts,
  ): Promise<Outcome> {
    let forgotten = this.#link.endpoints > 1 ? FORGOTTEN_MAX : 0;
    const failed = (error: SmtError, wasInDoubt: boolean) => {
      if (isTurnedAway(error) || error.is("rate_limited", "unreachable"))
        attempts.isInDoubt = wasInDoubt;
      if (isTurnedAway(error)) {
        const copy = (retryable: boolean) =>
          new SmtError(
            error.kind,
            error.message,
            retryable,
            error.details,
            undefined,
            error.refused,
          );
        // Its caller must not repeat it blindly, because that would sign a second call on an endpoint's word.
        attempts.turnedAway = copy(false);
        throw copy(
          wasInDoubt ||
            (error.is("rate_used_up") &&
              !(Number(error.details.retry_after_ms) >= deadline.leftMs)),
        );
      }
      // At `seq_conflict` ours may still win in other replicas. Others may know what one replica has forgotten.
      const isOpen =
        error.is("seq_conflict", "wrong_network") || (error.is(...FORGOTTEN) && forgotten-- > 0);
      throw isOpen ? new SmtError(error.kind, error.message, true, error.details) : error;
    };
    return this.#connection.repeat(async () => {
      const wasInDoubt = attempts.isInDoubt;
      attempts.isInDoubt = true;
      const reply = await this.#connection
        .call("smt_submitOperation", { operation })
        .catch((error) => failed(error, wasInDoubt));
      if ((reply.id ?? id) !== id) throw badReply("it is about another call");
      const outcome = {
        answer: bytesField(reply, "answer"),
        ordinal: u64Field(reply, "ordinal"),
        isGuest: reply.guest === true,
      };
      this.saw(object, outcome.ordinal);
      return outcome;
    }, deadline);
  }

  /** The caller gets the outcome even if this fails. The call is then listed as open, and finishing it has no further effect. */
  async #forget(network: Network, { id }: OpenCall): Promise<void> {
    await this.#journal?.removeCall(network.hash, id).catch(() => {});
  }
}

/** Whether the endpoint has not accepted a call because nobody pays for it, or because it has failed a guest's trial. */
const isTurnedAway = (error: SmtError): boolean =>
  (error.is("no_gas", "rate_used_up") || "tried" in error.details) && !("ordinal" in error.details);

/** Reads a signed operation: "Operation" in `docs/reference/formats.md`. */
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
