// Searches an account's earlier seqs for the payments of idempotency keys, which another device may have made.
//
// The key determines the payment's nonce. The search walks back from the seq that would be signed, and passes a seq only if the journal has
// paid it, or with a verified receipt or seq proof. It ends at seq 0, or at a payment that is older than the period.
//
// Age is counted in epochs, because the device's clock may be wrong and a gateway can backdate its batch. A receipt names the last epoch
// that can have its payment, and with it all earlier seqs. A signed header names an epoch that has passed. A lie can only raise the first
// and lower the second, which makes the search longer.
import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Certifier } from "./certifier.js";
import { distrust, type Endpoints, isKind } from "./distrust.js";
import { isOfEndpoint, SmtError } from "./error.js";
import { addressText, digest } from "./key.js";
import type { Network } from "./network.js";
import { readPayment, type SignedPayment } from "./payment.js";
import { type Entry, type PaymentLog, type Run, VOID } from "./payment-log.js";
import { provenConsumer } from "./proof.js";
import { bytesOf, need, Reader } from "./reader.js";
import { readReceipt } from "./receipt.js";
import { listField } from "./reply.js";
import type { Deadline } from "./wait.js";

/** How far back a wallet searches, unless it is told otherwise. */
export const IDEMPOTENCY_PERIOD_MS = 24 * 3_600_000;

/** Most spans that a search passes, and that a journal keeps. Each payment of another device is one. */
const SPANS_MAX = 10_000;
/** Most receipts in a reply. */
const PAGE_MAX = 64;
/** Looking at fewer payments of the journal again is cheaper than storing that they were searched. */
const OWN_WORTH_STORING = 16;
/** How often endpoints have to answer `pruned` before the search fails. */
const PRUNED_TRIES = 6;
/** A receipt begins with the header of a batch, and the payment follows. */
const BATCH_HEADER_BYTES = 109;
/** Stands for an unknown epoch. */
const NEVER = Number.MAX_SAFE_INTEGER;

/** The seqs from `first` to before `end`: one payment of another device, or any number that are void or paid by this journal. */
interface Span {
  first: number;
  end: number;
  /** All seqs before the span were settled by this epoch. */
  epoch: number;
  /** The nonce of the other device's payment, in hex. */
  nonce?: string;
}

/** A final payment and its verified receipt in hex. */
export interface Found {
  payment: SignedPayment;
  receipt: string;
}

/** The nonce of the payment with an idempotency key. */
export const nonceOf = (publicKey: Uint8Array, key: string): Uint8Array =>
  digest("smt 2026-12-30 idempotency key", concatBytes(publicKey, utf8ToBytes(key))).slice(0, 8);

/** One search, for any number of nonces. */
export class Search {
  /** An epoch that has passed. */
  #epoch = 0;
  /** What is proven, in descending order. */
  #spans: Span[] = [];
  #isWorthStoring = false;
  /** All seqs from here on are passed. */
  #reached = 0;
  /** The nonces that are not found yet, in hex. */
  #wanted = new Set<string | undefined>();
  /** The payments with such nonces that were fetched, by seq. They count once the search reaches them. */
  readonly #fetched = new Map<number, Found>();
  readonly #found = new Map<string, Found>();

  /** `last` is the newest run of the journal. */
  constructor(
    private readonly connection: Endpoints,
    private readonly network: Network,
    private readonly certifier: Certifier,
    private readonly log: PaymentLog,
    private readonly last: Run | undefined,
    private readonly account: Uint8Array,
    private readonly deadline: Deadline,
    private readonly ancestors: PaymentLog[],
  ) {}

  /** The payments below the seq `next` that have one of these nonces (in hex), by nonce. The others are unused within the period. */
  async find(next: bigint, nonces: string[], periodMs: number): Promise<Map<string, Found>> {
    this.#wanted = new Set(nonces);
    await this.#recall();
    let pruned = 0;
    const failed = (error: unknown) => {
      if (isKind(error, "pruned") && ++pruned >= PRUNED_TRIES)
        throw new SmtError("unsearched", error.message);
      return isKind(error, "unsearched") && !isOfEndpoint(error)
        ? Promise.reject(error)
        : distrust(error);
    };
    this.#reached = Number(next);
    try {
      await this.connection.repeat(
        () => this.#walk(Number(next), this.#epochsIn(periodMs)).catch(failed),
        this.deadline,
      );
      return this.#found;
    } catch (error) {
      if (!(error instanceof SmtError) || error.is("closed", "cancelled", "store")) throw error;
      const seq = String(this.#reached - 1);
      const message =
        "nothing was signed, because another device may have paid with this idempotency key: the search of the account's payments stopped " +
        `at seq ${seq} (${error.message}). Try again, or use a node with a longer history. If you know that the key is unused, shorten ` +
        "`idempotencyPeriod`; 0 turns the search off";
      throw new SmtError("outcome_unknown", message, true, { unsearched_seq: seq });
    } finally {
      if (this.#isWorthStoring)
        await this.#keep(this.#epochsIn(Math.max(periodMs, IDEMPOTENCY_PERIOD_MS)));
    }
  }

  /**
   * The most epochs that can pass in a period. Unequal clocks allow two for each epoch's length, which is a second at most while a shard's
   * time is ahead. Early cuts add one in two seconds, after a few in a row.
   */
  #epochsIn(periodMs: number): number {
    return Math.floor((5 * periodMs) / (2 * Math.min(this.network.epochMs, 1000))) + 8;
  }

  /** Makes one attempt. */
  async #walk(next: number, epochs: number): Promise<void> {
    let [settledBy, passed, hasEpoch, at] = [NEVER, 0, false, 0];
    for (
      this.#reached = next;
      this.#wanted.size > 0 && this.#reached > 0 && settledBy + epochs > this.#epoch;
    ) {
      this.deadline.check();
      const span = this.#spans[at];
      const floor = span?.end ?? 0;
      if (span && span.first >= this.#reached) {
        at++;
      } else if (span && floor >= this.#reached && this.#wanted.has(span.nonce)) {
        if (!this.#fetched.has(span.first))
          await this.#fetch(Math.min(PAGE_MAX, this.#wanted.size, this.#reached));
        const found = this.#fetched.get(span.first);
        need(found, "it has no receipt");
        this.#wanted.delete(span.nonce);
        this.#found.set(span.nonce!, found);
      } else if (span && floor >= this.#reached) {
        if (passed++ >= SPANS_MAX)
          throw new SmtError(
            "unsearched",
            `other devices have made over ${SPANS_MAX} payments since`,
          );
        [this.#reached, settledBy] = [span.first, span.epoch];
      } else {
        const own = await this.#own(floor);
        if (own) this.#spans.splice(at, 0, own);
        // With a newer epoch, the last span may turn out to be old enough.
        else if (!hasEpoch) hasEpoch = await this.#learnEpoch();
        else
          this.#spans.splice(
            at,
            0,
            ...(await this.#fetch(Math.min(PAGE_MAX, this.#reached - floor)).catch((error) =>
              this.#end(error),
            )),
          );
      }
    }
  }

  /** No node has the payments from before a restart, so the search ends at the newest one that this device has signed. */
  async #end(error: unknown): Promise<Span[]> {
    for (const old of isKind(error, "pruned") ? this.ancestors : []) {
      if (await old.at(BigInt(this.#reached - 1)))
        return [{ first: 0, end: this.#reached, epoch: 0 }];
    }
    throw error;
  }

  /** The span of the journal's own payments that come next, down to `floor`. The journal knows their keys. */
  async #own(floor: number): Promise<Span | undefined> {
    const end = this.#reached;
    let [first, receipt] = [end, ""];
    for (let [run, outcomes] = [this.last, new Map<Entry, string>()]; first > floor; first--) {
      const holder = await this.log.runAt(BigInt(first - 1), run);
      if (!holder) break;
      if (holder !== run || first === end)
        [run, outcomes] = [holder, await this.log.outcomes(holder.entries)];
      const outcome = outcomes.get(
        holder.entries[first - 1 - Number(holder.entries[0]!.payment.seq)]!,
      );
      if (outcome === undefined || outcome === VOID) break;
      receipt = outcome;
    }
    if (first === end) return undefined;
    this.#isWorthStoring ||= end - first >= OWN_WORTH_STORING;
    return {
      first,
      end,
      epoch: first === 0 ? NEVER : Number(this.network.verifyReceipt(receipt).epoch),
    };
  }

  async #learnEpoch(): Promise<true> {
    const reply = await this.connection.call(
      "smt_getProof",
      { address: this.#address },
      this.deadline,
    );
    this.#epoch = Math.max(
      this.#epoch,
      Number((await this.certifier.header(reply, this.deadline)).epoch),
    );
    return (this.#isWorthStoring = true);
  }

  /** The spans of the seqs that come next: at least one, and at most `limit`. */
  async #fetch(limit: number): Promise<Span[]> {
    const [before, spans] = [this.#reached, [] as Span[]];
    const reply = await this.connection.call(
      "smt_getPayerReceipts",
      { address: this.#address, before: String(before), limit },
      this.deadline,
    );
    for (const hex of listField(reply, "receipts").slice(0, limit)) {
      const [bytes, first] = [bytesOf(hex), before - 1 - spans.length];
      const { payer, seq, epoch, receipt } = readReceipt(bytes, this.network);
      need(payer === this.#address && seq === BigInt(first), "the receipt is of another seq");
      const payment = readPayment(new Reader(bytes.subarray(BATCH_HEADER_BYTES)));
      spans.push({ first, end: first + 1, epoch: Number(epoch), nonce: bytesToHex(payment.nonce) });
      if (this.#wanted.has(spans.at(-1)!.nonce)) this.#fetched.set(first, { payment, receipt });
    }
    if (spans.length > 0) return spans;
    const header = await this.certifier.header(reply.void, this.deadline);
    need(
      !provenConsumer(bytesOf(reply.void.proof), header, this.account, BigInt(before - 1)),
      "it withholds a receipt",
    );
    return [{ first: before - 1, end: before, epoch: NEVER }];
  }

  get #address(): string {
    return addressText(this.account, this.network.address_prefix);
  }

  async #recall(): Promise<void> {
    const text = await this.log.searched();
    try {
      if (text !== undefined) ({ epoch: this.#epoch, spans: this.#spans } = JSON.parse(text));
    } catch {
      // A damaged record only costs a longer search.
    }
  }

  /** Stores the spans that a search of so many epochs reaches. Neighbours without a nonce are joined. */
  async #keep(epochs: number): Promise<void> {
    const spans: Span[] = [];
    for (const span of this.#spans) {
      const above = spans.at(-1);
      const joins =
        above?.first === span.end && above.nonce === undefined && span.nonce === undefined;
      spans.push(
        joins
          ? { ...spans.pop()!, first: span.first, epoch: Math.min(span.epoch, above.epoch) }
          : span,
      );
      if (spans.at(-1)!.epoch + epochs <= this.#epoch || spans.length >= SPANS_MAX) break;
    }
    await this.log.keepSearched(JSON.stringify({ epoch: this.#epoch, spans }));
  }
}
