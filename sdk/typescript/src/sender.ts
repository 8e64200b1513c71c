// The part of `Wallet` that talks to endpoints. It finds the payer's next seq, and submits signed
// payments until their outcomes are proven.
//
// It trusts no endpoint, because two lies could cost money:
//
// - An endpoint could claim that a payment is void, so that the user pays again. So an outcome
//   needs a receipt, or a *seq proof*, which is a Merkle proof of what has consumed the seq.
// - An endpoint could report a next seq that is far ahead, keep the payment signed for that seq,
//   and submit it much later. So a seq that does not directly follow the journal's last payment
//   needs an *account proof*, which is a Merkle proof of the account's state.
//
// `smt-node wallet` and the other client libraries follow the same rules.
//
// Here an *entry* is a signed payment in the journal, and a *run* is a group of entries with
// consecutive seqs that were signed together. The parameter `last` is the journal's last run.
//
// `connection.repeat` retries an attempt until the deadline. `distrust` rethrows an endpoint's
// error or a failed check as retryable, so that another endpoint can be tried.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { Certifier } from "./certifier.js";
import { shardOf } from "./committee.js";
import { distrust, type Endpoints, isKind } from "./distrust.js";
import { badReply, SmtError } from "./error.js";
import type { Address } from "./form.js";
import type { Journal } from "./journal.js";
import { addressText } from "./key.js";
import type { Network } from "./network.js";
import { fetchReply, verifyReply } from "./outcome.js";
import { accountOf, MEMO_BYTES_MAX, type SignedPayment } from "./payment.js";
import { type Entry, PaymentLog, type Run, VOID } from "./payment-log.js";
import { provenAccount, provenConsumer } from "./proof.js";
import { bytesOf, isHex, need, verifying } from "./reader.js";
import { type FinalPayment, readReceipt } from "./receipt.js";
import { listField, u64Field } from "./reply.js";
import { type Found, Search } from "./search.js";
import { Deadline } from "./wait.js";
import { LATE_MS } from "./watchdog.js";

/** The proven outcome of a payment: it is final, or its seq was consumed without it (`VOID`). */
export type Outcome = FinalPayment | typeof VOID;

/** An account, according to an endpoint. */
export interface Account {
  balance: bigint;
  nextSeq: bigint;
}

/** The proven outcomes of some entries. `cause` is the error that left the rest without one. */
export interface Settled {
  outcomes: Map<Entry, Outcome>;
  cause?: unknown;
}

/** The progress of submitting some entries, which is kept across attempts. */
interface Delivery {
  /** The entries to submit, ordered by seq: `wanted`, and earlier entries that could block them. */
  entries: Entry[];
  /** The entries whose outcomes the caller needs. */
  wanted: Entry[];
  /** The outcomes that are proven and stored in the journal. */
  outcomes: Map<Entry, Outcome>;
  /** The maximum number of payments in the next request. */
  size: number;
}

/**
 * The maximum number of payments that are signed and submitted together. A node holds up to 1,024
 * pending payments of one payer.
 */
export const RUN_MAX = 1000;
/**
 * The maximum number of payments in a request if any of them has the long memo of a method call. A
 * request is limited to 1 MiB.
 */
const CALLS_MAX = 400;
/**
 * The lower limit of `Delivery.size`. That size is halved when a request fails as a whole, because
 * the request might have been too large for the endpoint.
 */
const PART_MIN = 16;
/** The maximum age of the account proof in `isRecentlyUnused`, which adds two epochs to it. */
const PROOF_AGE_MS_MAX = 60_000;
/**
 * How long `isRecentlyUnused` waits for its proof. A node waits equally long for a cut that it is
 * executing.
 */
const PROOF_WAIT_MS_MAX = 2000;
/** With these errors an endpoint claims that the payment's seq is taken. */
const SEQ_TAKEN = ["seq_used", "void", "seq_conflict", "pruned"];

/** Submits the payments of one payer, and stores their outcomes in the journal. */
export class Sender {
  readonly address: Address;
  /** The payer's payments in the journal. */
  readonly log: PaymentLog;
  /** The payer's logs for the stopped networks from which this network was restarted. */
  readonly ancestors: PaymentLog[];
  readonly #connection: Endpoints;
  readonly #account: Uint8Array;
  /** Verifies the headers of the payer's shard, and fetches the hand-overs that this needs. */
  readonly #certifier: Certifier;

  constructor(
    connection: Endpoints,
    readonly network: Network,
    publicKey: Uint8Array,
    journal: Journal,
  ) {
    this.#connection = connection;
    this.#account = accountOf(publicKey);
    this.address = addressText(this.#account, network.address_prefix);
    this.#certifier = new Certifier(
      connection,
      network,
      shardOf(this.#account, network.level),
      journal,
    );
    this.log = new PaymentLog(journal.shelf(network.hash, bytesToHex(this.#account)));
    this.ancestors = network.ancestors.map(
      (hash) => new PaymentLog(journal.shelf(hash, bytesToHex(this.#account))),
    );
  }

  /** Fetches the account from an endpoint that has applied the journal's finished payments. */
  async account(deadline: Deadline): Promise<Account> {
    const settled = await this.#usedSeqs();
    return this.#connection.repeat(
      () => this.#fetchAccount(settled, deadline).catch(distrust),
      deadline,
    );
  }

  /**
   * Returns the reported balance minus the fee, once a proof shows that the account had that much
   * after the journal's finished payments.
   */
  async payable(deadline: Deadline): Promise<bigint> {
    const settled = await this.#usedSeqs();
    let lowest = 1n << 64n;
    let since = Date.now();
    const attempt = async () => {
      // Keep the lowest report, because proofs never catch up with a growing balance.
      const { balance } = await this.#fetchAccount(settled, deadline);
      if (balance < lowest) lowest = balance;
      if (lowest <= this.network.fee) return 0n;
      const proven = await this.#fetchProvenAccount(deadline);
      if (proven.balance >= lowest && proven.nextSeq >= settled) return lowest - this.network.fee;
      // An honest endpoint's proof lags by an epoch, and only `unproven` makes us leave it.
      const isLate = Date.now() - since > this.network.epochMs + LATE_MS;
      if (isLate) since = Date.now();
      throw new SmtError(
        isLate ? "unproven" : "not_yet",
        `no proof confirms the balance of ${lowest}`,
        true,
      );
    };
    return this.#connection.repeat(() => attempt().catch(distrust), deadline);
  }

  /**
   * Prepares for signing. Finishes the pending payments of the last run, and returns the account
   * once the journal or an account proof confirms that all seqs below its `nextSeq` are consumed.
   */
  async prepare(last: Run | undefined, deadline: Deadline): Promise<Account> {
    const unsettled = await this.log.unsettled(last);
    if (unsettled.length > 0) await this.#finishEarlier(unsettled, deadline);
    let proven = seqAfter(last);
    const attempt = async () => {
      const account = await this.#fetchAccount(proven, deadline);
      if (account.nextSeq === proven) return account;
      // The key has paid from another device, or the endpoint is lying. A proof of a very recent
      // payment takes an epoch to appear, so a mismatch is retryable.
      const { nextSeq: shown } = await this.#fetchProvenAccount(deadline);
      if (shown > proven) proven = shown;
      if (account.nextSeq === proven) return account;
      throw new SmtError(
        "unproven",
        `the endpoint names ${account.nextSeq} as the account's next seq, but ${proven} is proven`,
        true,
      );
    };
    const account = await this.#connection.repeat(() => attempt().catch(distrust), deadline);
    // Store any newly verified hand-overs in the journal.
    await this.#certifier.keep();
    return account;
  }

  /**
   * Returns whether the endpoint proves that `seq` was still unused a short time ago, by this
   * device's clock. The wallet requires this before it signs several payments at once. There is
   * only one attempt, and any failure gives false.
   */
  async isRecentlyUnused(seq: bigint, { signal, leftMs }: Deadline): Promise<boolean> {
    const shown = await this.#fetchProvenAccount(
      new Deadline({ signal, timeout: Math.min(leftMs, PROOF_WAIT_MS_MAX) }),
    ).catch(() => undefined);
    return (
      shown !== undefined &&
      shown.nextSeq <= seq &&
      Date.now() - shown.timeMs <= PROOF_AGE_MS_MAX + 2 * this.network.epochMs
    );
  }

  /**
   * Searches below the seq `next` for payments that other devices have made with these nonces,
   * which are derived from idempotency keys. Returns the payments by nonce. Throws
   * `outcome_unknown` if the search cannot cover the last `periodMs`.
   */
  search(
    last: Run | undefined,
    next: bigint,
    nonces: string[],
    periodMs: number,
    deadline: Deadline,
  ): Promise<Map<string, Found>> {
    const search = new Search(
      this.#connection,
      this.network,
      this.#certifier,
      this.log,
      last,
      this.#account,
      deadline,
      this.ancestors,
    );
    return search.find(next, nonces, periodMs);
  }

  /**
   * Submits the entries until their outcomes are proven, and stores the outcomes. `ahead` are other
   * pending entries, which are submitted too if they have lower seqs.
   *
   * A failure is returned as `cause` and not thrown. Entries without an outcome stay pending in the
   * journal.
   */
  async settle(entries: Entry[], ahead: Entry[], deadline: Deadline): Promise<Settled> {
    const delivery = deliveryOf(entries, ahead);
    try {
      if (!(await this.#loadOutcomes(delivery)))
        await this.#connection.repeat(
          () => this.#attempt(delivery, deadline).catch(distrust),
          deadline,
        );
      return { outcomes: delivery.outcomes };
    } catch (cause) {
      return { outcomes: delivery.outcomes, cause };
    }
  }

  /**
   * Returns an object's verified reply to a final payment. Unless the journal has the reply, this
   * waits for it and stores it.
   */
  async reply(entry: Entry, payment: FinalPayment, deadline: Deadline): Promise<FinalPayment> {
    const stored = await this.log.reply(entry);
    if (stored)
      return verifying(
        "store",
        `the reply to entry ${entry.number} of the journal is damaged`,
        () => verifyReply(this.network, payment, stored),
      );
    const reply = await fetchReply(this.#connection, this.network, payment, deadline);
    await this.log.storeReply(entry, reply.receipt);
    return reply;
  }

  /**
   * Submits pending entries until the seq of the last entry is consumed, so that a new payment can
   * follow.
   *
   * If the nodes have pruned that entry's outcome, an account proof with a higher next seq is
   * enough. The entry then stays without an outcome, but does not block the account forever.
   */
  async #finishEarlier(entries: Entry[], deadline: Deadline): Promise<void> {
    const delivery = deliveryOf(entries.slice(-1), entries);
    const { id, seq } = entries.at(-1)!.payment;
    const ignoreIfConsumed = async (error: unknown) => {
      if (isKind(error, "pruned") && (await this.#fetchProvenAccount(deadline)).nextSeq > seq)
        return undefined;
      throw error;
    };
    // Make the entries durable before sending them, since their writer may have died before
    // syncing.
    await this.log.sync();
    try {
      await this.#connection.repeat(
        () => this.#attempt(delivery, deadline).catch(ignoreIfConsumed).catch(distrust),
        deadline,
      );
    } catch (error) {
      if (!(error instanceof SmtError)) throw error;
      const advice =
        "A signed payment cannot be withdrawn: if the account cannot afford that one, " +
        "pay in what is missing";
      const message =
        `nothing was signed, because the earlier payment ${bytesToHex(id)} is not finished: ` +
        `${error.message}. ${advice}`;
      throw new SmtError(error.kind, message, error.retryable, { earlier_id: bytesToHex(id) });
    }
  }

  /**
   * Makes one attempt to submit the entries that have no outcome, in parts of `delivery.size`, and
   * stores the outcomes that it can prove. If a wanted entry still has no outcome afterwards,
   * throws the error of that entry, or else of another pending entry.
   */
  async #attempt(delivery: Delivery, deadline: Deadline): Promise<void> {
    // Another process that shares the journal might have obtained the outcomes meanwhile.
    if (await this.#loadOutcomes(delivery)) return;
    const { entries, wanted, outcomes, size } = delivery;
    const [pending, errors] = [
      entries.filter((entry) => !outcomes.has(entry)),
      new Map<Entry, unknown>(),
    ];
    for (let [at, isStuck] = [0, false]; at < pending.length && !isStuck; at += size) {
      const part = pending.slice(at, at + size);
      const [replies, proven] = [
        await this.#submit(part, delivery, deadline),
        new Map<Entry, Outcome>(),
      ];
      // A reply without a receipt needs further requests for a proof, so stop making them after the
      // first failure. Begin with the newest payment, whose proof is most likely to be available.
      // Any other failure (`isStuck`) keeps the later parts from being submitted.
      for (let [place, hasProofFailed] = [part.length - 1, false]; place >= 0; place--) {
        const [entry, reply] = [part[place]!, replies[place]];
        const needsProof =
          reply instanceof SmtError ? reply.is(...SEQ_TAKEN) : reply?.receipt === undefined;
        if (needsProof && hasProofFailed) continue;
        try {
          proven.set(entry, await this.#outcome(entry.payment, reply, deadline));
        } catch (error) {
          errors.set(entry, error);
          if (needsProof) hasProofFailed = true;
          else isStuck = true;
        }
      }
      // Store any newly verified hand-overs in the journal.
      await this.#certifier.keep();
      await this.log.storeOutcomes(
        new Map(
          [...proven].map(([entry, outcome]) => [entry, outcome === VOID ? VOID : outcome.receipt]),
        ),
      );
      proven.forEach((outcome, entry) => outcomes.set(entry, outcome));
    }
    if (!isDone(delivery))
      throw errors.get([...wanted, ...pending].find((entry) => errors.has(entry))!);
  }

  /**
   * Submits payments in one request, and returns the endpoint's result or error for each. If the
   * whole request fails, every payment gets that error, and later requests may be smaller.
   */
  async #submit(part: Entry[], delivery: Delivery, deadline: Deadline): Promise<any[]> {
    const payments = part.map(({ payment }) => bytesToHex(payment.bytes));
    try {
      if (part.length === 1)
        return [
          await this.#connection.call(
            "smt_submitTransaction",
            { payment: payments[0], wait: "final" },
            deadline,
          ),
        ];
      const outcomes = listField(
        await this.#connection.call(
          "smt_submitTransactions",
          { payments, wait: "final" },
          deadline,
        ),
        "outcomes",
      );
      if (outcomes.length !== part.length)
        throw badReply("it has not one outcome for each payment");
      return outcomes.map((outcome: any) =>
        outcome?.error ? SmtError.from(outcome.error) : outcome?.result,
      );
    } catch (error) {
      if (!(error instanceof SmtError)) throw error;
      if (part.length > 1 && !error.is("rate_limited"))
        delivery.size = Math.max(part.length >> 1, PART_MIN);
      return part.map(() => error);
    }
  }

  /**
   * Turns the endpoint's result or error for a payment into a proven outcome, fetching a receipt or
   * seq proof if necessary. Throws if the endpoint proves no outcome.
   */
  async #outcome(payment: SignedPayment, reply: any, deadline: Deadline): Promise<Outcome> {
    if (reply instanceof SmtError || reply.stage === VOID) {
      const error =
        reply instanceof SmtError
          ? reply
          : SmtError.from({ message: "the payment is void", data: { kind: VOID } });
      const outcome =
        error.is(...SEQ_TAKEN) &&
        (await this.#resolveTakenSeq(payment, error.details.used_by, deadline));
      if (outcome) return outcome;
      throw error;
    }
    return reply.receipt === undefined
      ? this.#fetchReceipt(payment, deadline)
      : this.#verify(payment, reply.receipt);
  }

  /**
   * Checks an endpoint's claim that a payment's seq is taken. `usedBy` is the id of the payment
   * that supposedly took it, if the endpoint has named one.
   *
   * Returns the final payment if it has a receipt after all, `VOID` if a seq proof shows that the
   * seq was consumed without it, and otherwise undefined.
   */
  async #resolveTakenSeq(
    payment: SignedPayment,
    usedBy: unknown,
    deadline: Deadline,
  ): Promise<Outcome | undefined> {
    const paid = await this.#fetchReceipt(payment, deadline).catch(() => undefined);
    if (paid) return paid;
    for (const id of [
      bytesToHex(payment.id),
      ...(isHex(usedBy) && usedBy.length === 64 ? [usedBy] : []),
    ]) {
      try {
        const reply = await this.#connection.call("smt_getSeqProof", { id }, deadline);
        // This is the id of the payment that has used the seq, or undefined if the slot is void.
        const consumer = provenConsumer(
          bytesOf(reply.proof),
          await this.#certifier.header(reply, deadline),
          this.#account,
          payment.seq,
        );
        // If this very payment has consumed the seq, a later attempt will get its receipt.
        return consumer && equalBytes(consumer, payment.id) ? undefined : VOID;
      } catch {
        // Without a valid proof the claim decides nothing, and the caller treats it as a failed
        // attempt.
      }
    }
    return undefined;
  }

  /** Fetches and verifies the receipt of a payment. */
  async #fetchReceipt(payment: SignedPayment, deadline: Deadline): Promise<FinalPayment> {
    return this.#verify(
      payment,
      (await this.#connection.call("smt_getReceipt", { id: bytesToHex(payment.id) }, deadline))
        .receipt,
    );
  }

  /** Verifies that a receipt (in hex) proves exactly this payment, and returns what it proves. */
  #verify({ id, bytes }: SignedPayment, receipt: string): FinalPayment {
    // Passing our own `bytes` saves verifying the payer's signature again.
    const paid = verifying("bad_receipt", "the receipt proves nothing", () =>
      readReceipt(bytesOf(receipt), this.network, bytes),
    );
    need(paid.id === bytesToHex(id), "the receipt is of another payment");
    return paid;
  }

  /**
   * Adds the outcomes that the journal has to `delivery`, verifying their receipts again. Returns
   * whether all wanted entries have an outcome now.
   */
  async #loadOutcomes(delivery: Delivery): Promise<boolean> {
    const { entries, outcomes } = delivery;
    for (const [entry, stored] of await this.log.outcomes(
      entries.filter((entry) => !outcomes.has(entry)),
    )) {
      const verify = () => this.#verify(entry.payment, stored);
      outcomes.set(
        entry,
        stored === VOID
          ? VOID
          : verifying(
              "store",
              `the outcome of entry ${entry.number} of the journal is damaged`,
              verify,
            ),
      );
    }
    return isDone(delivery);
  }

  /**
   * Makes one attempt to read the account, without proof. An unknown account counts as empty.
   * Throws `behind` unless the endpoint has applied all seqs below `settled`.
   */
  async #fetchAccount(settled: bigint, deadline: Deadline): Promise<Account> {
    const reply = await this.#connection
      .call("smt_getAccount", { address: this.address }, deadline)
      .catch((error) => {
        if (!isKind(error, "unknown_account")) throw error;
        return { balance: "0", next_seq: "0" };
      });
    const account = { balance: u64Field(reply, "balance"), nextSeq: u64Field(reply, "next_seq") };
    if (account.nextSeq >= settled) return account;
    const hint = this.network.isDevelopment
      ? "; if this network has been started afresh with the same genesis, use a new journal"
      : "";
    throw new SmtError(
      "behind",
      `the endpoint has not applied the account's last payment yet${hint}`,
      true,
    );
  }

  /** Returns the seq below which the journal shows all seqs to be consumed. */
  async #usedSeqs(): Promise<bigint> {
    const last = await this.log.last();
    // `unsettled` lists the entries whose seqs may still be unused.
    return (await this.log.unsettled(last))[0]?.payment.seq ?? seqAfter(last);
  }

  /** Fetches and verifies an account proof. Returns the account, and the time of its header. */
  async #fetchProvenAccount(deadline: Deadline): Promise<Account & { timeMs: number }> {
    const reply = await this.#connection.call("smt_getProof", { address: this.address }, deadline);
    const header = await this.#certifier.header(reply, deadline);
    const account = provenAccount(bytesOf(reply.proof), header, this.#account, this.network.level);
    return { ...account, timeMs: Number(header.timeUs / 1000n) };
  }
}

const seqAfter = (run: Run | undefined): bigint =>
  run ? run.entries.at(-1)!.payment.seq + 1n : 0n;

const isDone = ({ wanted, outcomes }: Delivery): boolean =>
  wanted.every((entry) => outcomes.has(entry));

/**
 * Creates the delivery of `entries`. It includes the entries of `ahead` that come before the last
 * wanted seq, because a payer's seqs are consumed in order.
 */
function deliveryOf(entries: Entry[], ahead: Entry[]): Delivery {
  const bySeq = (a: Entry, b: Entry) => Number(a.payment.seq - b.payment.seq);
  const [wanted, seqs] = [
    [...entries].sort(bySeq),
    new Set(entries.map(({ payment }) => payment.seq)),
  ];
  const before = ahead.filter(
    ({ payment: { seq } }) => seq < wanted.at(-1)!.payment.seq && !seqs.has(seq),
  );
  const all = [...before, ...wanted].sort(bySeq);
  return {
    entries: all,
    wanted,
    outcomes: new Map(),
    size: all.some(({ payment }) => payment.memo.length > MEMO_BYTES_MAX) ? CALLS_MAX : RUN_MAX,
  };
}
