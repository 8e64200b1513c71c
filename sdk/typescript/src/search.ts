// Finds out whether another device has already paid with an idempotency key. The wallet runs this
// search before it signs a payment whose idempotency key is not in its own journal.
//
// An idempotency key determines the payment's nonce, so the search looks for that nonce among the
// account's earlier payments. It walks backwards from the seq that the wallet would sign next. An
// endpoint must not be able to hide a payment, so the search passes a seq only with evidence: a
// receipt in the journal, a verified receipt from the endpoint, or a proof that the seq is void.
// The results are cached in the journal for later searches.
//
// The search ends at seq 0, or at a payment that is older than the period that the user has chosen.
// Age is measured in epochs, because the device's clock can be wrong and a gateway can backdate its
// batch.
//
// A receipt gives an upper bound on the epoch of its payment, and so of all lower seqs. A certified
// header gives a lower bound on the current epoch. A lying endpoint can only pick a later receipt
// or an older header. Both make a payment look younger, which only makes the search longer.
import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Certifier } from "./certifier.js";
import { distrust, type Endpoints, isKind } from "./distrust.js";
import { isOfEndpoint, SmtError } from "./error.js";
import { addressText, digest } from "./key.js";
import type { Network } from "./network.js";
import type { SignedPayment } from "./payment.js";
import { type Entry, type PaymentLog, type Run, VOID } from "./payment-log.js";
import { provenConsumer } from "./proof.js";
import { bytesOf, need } from "./reader.js";
import { readReceipt, signedPaymentOf } from "./receipt.js";
import { listField } from "./reply.js";
import type { Deadline } from "./wait.js";

/** How far back a wallet searches, unless it is told otherwise. */
export const IDEMPOTENCY_PERIOD_MS = 24 * 3_600_000;

/**
 * The maximum number of spans that a search passes, and that the journal caches. Each payment of
 * another device counts as one span.
 */
const SPANS_MAX = 10_000;
/** The maximum number of receipts in a reply. */
const PAGE_MAX = 64;
/**
 * The number of the journal's own payments from which a span justifies writing the cache. Rereading
 * fewer payments is cheaper than the write.
 */
const OWN_WORTH_STORING = 16;
/** How often endpoints have to answer `pruned` before the search fails. */
const PRUNED_TRIES = 6;
/** Stands for an unknown epoch. It is so high that it never counts as old. */
const UNKNOWN_EPOCH = Number.MAX_SAFE_INTEGER;

/**
 * A range of seqs whose outcomes are proven, from `first` up to but excluding `end`. It is either
 * one payment of another device, or any number of seqs that are void or paid from this journal.
 */
interface Span {
  first: number;
  end: number;
  /** An epoch by which all seqs below `first` had been consumed. */
  epoch: number;
  /** The nonce of the other device's payment, in hex. */
  nonce?: string;
}

/** A final payment and its verified receipt in hex. */
export interface Found {
  payment: SignedPayment;
  receipt: string;
}

/** Derives a payment's nonce from the payer's public key and the idempotency key. */
export const nonceOf = (publicKey: Uint8Array, key: string): Uint8Array =>
  digest("smt 2026-12-30 idempotency key", concatBytes(publicKey, utf8ToBytes(key))).slice(0, 8);

/** One search, for any number of nonces. */
export class Search {
  /** The highest epoch seen in a certified header, which is a lower bound on the current epoch. */
  #epoch = 0;
  /** The known spans, in descending order of seq. There can be gaps between them. */
  #spans: Span[] = [];
  #isWorthStoring = false;
  /** The position of the search: this seq and all higher seqs have been checked. */
  #reached = 0;
  /** The nonces that are not found yet, in hex. */
  #wanted = new Set<string | undefined>();
  /**
   * The fetched payments that have a wanted nonce, by seq. Each is added to `#found` once the
   * search reaches its seq.
   */
  readonly #fetched = new Map<number, Found>();
  readonly #found = new Map<string, Found>();

  /**
   * Prepares a search. `log` has the payer's payments in the journal, and `last` is its newest run
   * (a group of payments signed together). `ancestors` are the payer's logs for the stopped
   * networks from which this network was restarted.
   */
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

  /**
   * Returns the payments below the seq `next` that have one of these nonces (in hex), by nonce. A
   * nonce that is missing from the result has not been used within the period. Throws
   * `outcome_unknown` if the search cannot be completed.
   */
  async find(next: bigint, nonces: string[], periodMs: number): Promise<Map<string, Found>> {
    this.#wanted = new Set(nonces);
    await this.#loadCache();
    let pruned = 0;
    const failed = (error: unknown) => {
      if (isKind(error, "pruned") && ++pruned >= PRUNED_TRIES)
        throw new SmtError("unsearched", this.#explain(error));
      // `unsearched` ends the search, unless an endpoint has sent it. `distrust` makes an
      // endpoint's error or a failed check retryable, so that `repeat` tries again.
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
        "nothing was signed, because another device may have paid with this idempotency key: " +
        "the search of the account's payments stopped " +
        `at seq ${seq} (${this.#explain(error)}). If you know that the key is unused, ` +
        "set `idempotencyPeriod` to 0, which turns the search off";
      throw new SmtError("outcome_unknown", message, true, { unsearched_seq: seq });
    } finally {
      if (this.#isWorthStoring)
        await this.#storeCache(this.#epochsIn(Math.max(periodMs, IDEMPOTENCY_PERIOD_MS)));
    }
  }

  /** Returns the reason why the search has stopped, with any advice that applies to it. */
  #explain({ kind, message, details }: SmtError): string {
    if (kind === "unsearched") return message;
    if (kind !== "pruned") return `${message}; try again, or use another node`;
    // A node that has pruned nothing lacks only the payments from before a restart.
    return this.network.ancestors.length > 0 && details.first_epoch === "0"
      ? "the node reports it as older than the network's restart, and only the old " +
          "network's archive has such payments"
      : `${message}; use a node with a longer history`;
  }

  /**
   * Returns an upper bound on the number of epochs that can pass in a period. Epochs can pass
   * faster than the configured epoch length suggests:
   *
   * - If the replicas' clocks differ, two epochs can pass per epoch length.
   * - While a shard's time is ahead of the real time, the epoch length is at most a second.
   * - A shard can cut early. That adds a few epochs at once, and then one every two seconds.
   */
  #epochsIn(periodMs: number): number {
    return Math.floor((5 * periodMs) / (2 * Math.min(this.network.epochMs, 1000))) + 8;
  }

  /**
   * Makes one attempt at the search. Walks down from the seq `next` until all nonces are found, no
   * seq is left, or the remaining seqs are at least `epochs` epochs old.
   */
  async #walk(next: number, epochs: number): Promise<void> {
    // All seqs below `#reached` were consumed by the epoch `settledBy`. `at` indexes `#spans`.
    let [settledBy, passed, hasEpoch, at] = [UNKNOWN_EPOCH, 0, false, 0];
    for (
      this.#reached = next;
      this.#wanted.size > 0 && this.#reached > 0 && settledBy + epochs > this.#epoch;
    ) {
      this.deadline.check();
      const span = this.#spans[at];
      const floor = span?.end ?? 0;
      if (span && span.first >= this.#reached) {
        // The search has already passed this span.
        at++;
      } else if (span && floor >= this.#reached && this.#wanted.has(span.nonce)) {
        // The next span is a wanted payment. The cache has only its nonce, so get the receipt.
        if (!this.#fetched.has(span.first))
          await this.#fetchSpans(Math.min(PAGE_MAX, this.#wanted.size, this.#reached));
        const found = this.#fetched.get(span.first);
        need(found, "it has no receipt");
        this.#wanted.delete(span.nonce);
        this.#found.set(span.nonce!, found);
      } else if (span && floor >= this.#reached) {
        // The next span has no wanted nonce, so pass it.
        if (passed++ >= SPANS_MAX)
          throw new SmtError(
            "unsearched",
            `other devices have made over ${SPANS_MAX} payments since`,
          );
        [this.#reached, settledBy] = [span.first, span.epoch];
      } else {
        // No span covers the next seq. Fill the gap from the journal, or else from the endpoint.
        const own = await this.#ownSpan(floor);
        if (own) this.#spans.splice(at, 0, own);
        // Update the current epoch before fetching receipts. The remaining seqs might then turn out
        // to be old enough to stop.
        else if (!hasEpoch) hasEpoch = await this.#learnEpoch();
        else
          this.#spans.splice(
            at,
            0,
            ...(await this.#fetchSpans(Math.min(PAGE_MAX, this.#reached - floor)).catch((error) =>
              this.#endAtRestart(error),
            )),
          );
      }
    }
  }

  /**
   * Handles a failure to fetch receipts. No node has the payments from before a restart of the
   * network. So if the error is `pruned` and this device has the next seq's receipt from before a
   * restart, returns a span down to seq 0, which ends the search. Otherwise rethrows the error. A
   * payment that was only signed does not count, because another device may have used its seq after
   * the restart.
   */
  async #endAtRestart(error: unknown): Promise<Span[]> {
    for (const old of isKind(error, "pruned") ? this.ancestors : []) {
      if (await old.isPaid(BigInt(this.#reached - 1)))
        return [{ first: 0, end: this.#reached, epoch: 0 }];
    }
    throw error;
  }

  /**
   * Returns the span of seqs directly below `#reached` for which the journal has receipts, going no
   * lower than `floor`. Returns undefined if there are none. Their nonces need no check, because
   * the wallet has already looked for the idempotency keys in the journal.
   */
  async #ownSpan(floor: number): Promise<Span | undefined> {
    const end = this.#reached;
    let [first, receipt] = [end, ""];
    for (let [run, outcomes] = [this.last, new Map<Entry, string>()]; first > floor; first--) {
      // Find the run that would contain the next lower seq. An outcome is a receipt or `VOID`.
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
      epoch: first === 0 ? UNKNOWN_EPOCH : Number(this.network.verifyReceipt(receipt).epoch),
    };
  }

  /** Raises `#epoch` to the epoch of a certified header from the endpoint. */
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

  /**
   * Fetches and verifies the receipts of up to `limit` seqs directly below `#reached`, and returns
   * a span for each. An endpoint that sends no receipt must prove that the first of these seqs is
   * void, so the result is never empty.
   */
  async #fetchSpans(limit: number): Promise<Span[]> {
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
      const payment = signedPaymentOf(bytes);
      spans.push({ first, end: first + 1, epoch: Number(epoch), nonce: bytesToHex(payment.nonce) });
      if (this.#wanted.has(spans.at(-1)!.nonce)) this.#fetched.set(first, { payment, receipt });
    }
    if (spans.length > 0) return spans;
    // Verify the header's signatures, and then the proof under it. `provenConsumer` returns the id
    // of the payment that has used the seq, or undefined if the slot is void.
    const header = await this.certifier.header(reply.void, this.deadline);
    need(
      !provenConsumer(bytesOf(reply.void.proof), header, this.account, BigInt(before - 1)),
      "it withholds a receipt",
    );
    return [{ first: before - 1, end: before, epoch: UNKNOWN_EPOCH }];
  }

  get #address(): string {
    return addressText(this.account, this.network.address_prefix);
  }

  /** Loads the epoch and the spans that earlier searches have stored in the journal. */
  async #loadCache(): Promise<void> {
    const text = await this.log.searched();
    try {
      if (text !== undefined) ({ epoch: this.#epoch, spans: this.#spans } = JSON.parse(text));
    } catch {
      // A damaged record only costs a longer search.
    }
  }

  /**
   * Stores the spans that a search over this number of epochs needs. Adjacent spans without a nonce
   * are merged.
   */
  async #storeCache(epochs: number): Promise<void> {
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
    await this.log.storeSearched(JSON.stringify({ epoch: this.#epoch, spans }));
  }
}
