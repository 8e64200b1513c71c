// One payer's dealings with the endpoints: which seq is next, and what has become of a signed payment.
//
// A lying endpoint could call a payment void, so that the user pays again, or name a seq far ahead, so that a signed payment stays behind
// and can be used later. So a payment ends only with a receipt or a seq proof, and a seq that the journal does not explain needs an
// account proof. `smt-node wallet` and the other clients follow the same rules.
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

/** What has become of a payment, with proof. */
export type Outcome = FinalPayment | typeof VOID;

/** An account, according to an endpoint. */
export interface Account {
  balance: bigint;
  nextSeq: bigint;
}

/** The proven outcomes of some entries, and why the others have none. */
export interface Settled {
  outcomes: Map<Entry, Outcome>;
  cause?: unknown;
}

/** The sending of some entries, over any number of attempts. */
interface Delivery {
  /** By seq. It may include earlier entries for whose seqs the wanted ones are waiting. */
  entries: Entry[];
  wanted: Entry[];
  /** Those that are proven and stored. */
  outcomes: Map<Entry, Outcome>;
  /** Most payments in the next submission. */
  size: number;
}

/** Most payments that are signed and submitted together. A node holds 1,024 of one payer. */
export const RUN_MAX = 1000;
/** Most payments in a submission if one of them calls a method, because a request has at most 1 MiB. */
const CALLS_MAX = 400;
/** A submission that fails as a whole may be too long for the endpoint, so the next one has half as many payments, down to this number. */
const PART_MIN = 16;
/** An account proof allows a run until it is this old, plus two epochs. */
const PROOF_AGE_MS_MAX = 60_000;
/** Longest wait for that proof. A node waits as long for a cut that is executing. */
const PROOF_WAIT_MS_MAX = 2000;
/** With these errors an endpoint claims that the payment's seq is taken. */
const TAKEN = ["seq_used", "void", "seq_conflict", "pruned"];

export class Sender {
  readonly address: Address;
  readonly log: PaymentLog;
  /** The logs of the networks that this one continues. */
  readonly ancestors: PaymentLog[];
  readonly #connection: Endpoints;
  readonly #account: Uint8Array;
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

  /** The account at an endpoint that has applied the journal's finished payments. */
  async account(deadline: Deadline): Promise<Account> {
    const last = await this.log.last();
    const settled = (await this.log.unsettled(last))[0]?.payment.seq ?? seqAfter(last);
    return this.#connection.repeat(() => this.#ask(settled, deadline).catch(distrust), deadline);
  }

  /** Finishes the journal's last payment, and returns the account with a next seq that is proven to follow a consumed one. */
  async prepare(last: Run | undefined, deadline: Deadline): Promise<Account> {
    const unsettled = await this.log.unsettled(last);
    if (unsettled.length > 0) await this.#clear(unsettled, deadline);
    let proven = seqAfter(last);
    const attempt = async () => {
      const account = await this.#ask(proven, deadline);
      if (account.nextSeq === proven) return account;
      // A proof takes an epoch if the key has just been used elsewhere.
      const { nextSeq: shown } = await this.#proven(deadline);
      if (shown > proven) proven = shown;
      if (account.nextSeq === proven) return account;
      throw new SmtError(
        "unproven",
        `the endpoint names ${account.nextSeq} as the account's next seq, but ${proven} is proven`,
        true,
      );
    };
    const account = await this.#connection.repeat(() => attempt().catch(distrust), deadline);
    await this.#certifier.keep();
    return account;
  }

  /** Whether the endpoint proves that `seq` was unused a short time ago, by this device's clock. It makes one attempt. */
  async isRecentlyUnused(seq: bigint, { signal, leftMs }: Deadline): Promise<boolean> {
    const shown = await this.#proven(
      new Deadline({ signal, timeout: Math.min(leftMs, PROOF_WAIT_MS_MAX) }),
    ).catch(() => undefined);
    return (
      shown !== undefined &&
      shown.nextSeq <= seq &&
      Date.now() - shown.timeMs <= PROOF_AGE_MS_MAX + 2 * this.network.epochMs
    );
  }

  /** The payments with these nonces that other devices have made below the seq `next`. Throws `outcome_unknown` if the search is incomplete. */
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
   * Sends the entries' bytes until their outcomes are proven, and stores these. Those of `ahead` are sent along if they have lower seqs.
   * An entry without an outcome stays open.
   */
  async settle(entries: Entry[], ahead: Entry[], deadline: Deadline): Promise<Settled> {
    const delivery = deliveryOf(entries, ahead);
    try {
      if (!(await this.#recall(delivery)))
        await this.#connection.repeat(
          () => this.#attempt(delivery, deadline).catch(distrust),
          deadline,
        );
      return { outcomes: delivery.outcomes };
    } catch (cause) {
      return { outcomes: delivery.outcomes, cause };
    }
  }

  /** Waits for the object's reply to an entry's final payment, and stores it. */
  async reply(entry: Entry, payment: FinalPayment, deadline: Deadline): Promise<FinalPayment> {
    const stored = await this.log.reply(entry);
    if (stored)
      return verifying(
        "store",
        `the reply to entry ${entry.number} of the journal is damaged`,
        () => verifyReply(this.network, payment, stored),
      );
    const reply = await fetchReply(this.#connection, this.network, payment, deadline);
    await this.log.keepReply(entry, reply.receipt);
    return reply;
  }

  /** Gets earlier payments out of the way. If nodes have deleted their outcomes they stay open, but need not block the account for ever. */
  async #clear(entries: Entry[], deadline: Deadline): Promise<void> {
    const delivery = deliveryOf(entries.slice(-1), entries);
    const { id, seq } = entries.at(-1)!.payment;
    const passed = async (error: unknown) => {
      if (isKind(error, "pruned") && (await this.#proven(deadline)).nextSeq > seq) return undefined;
      throw error;
    };
    await this.log.sync();
    try {
      await this.#connection.repeat(
        () => this.#attempt(delivery, deadline).catch(passed).catch(distrust),
        deadline,
      );
    } catch (error) {
      if (!(error instanceof SmtError)) throw error;
      const advice =
        "A signed payment cannot be withdrawn: if the account cannot afford that one, pay in what is missing";
      const message = `nothing was signed, because the earlier payment ${bytesToHex(id)} is not finished: ${error.message}. ${advice}`;
      throw new SmtError(error.kind, message, error.retryable, { earlier_id: bytesToHex(id) });
    }
  }

  /** Submits the payments without an outcome once. Unless all wanted ones have one then, it throws why one has not. */
  async #attempt(delivery: Delivery, deadline: Deadline): Promise<void> {
    // Another process may have a better endpoint.
    if (await this.#recall(delivery)) return;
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
      // A reply without a receipt costs more requests, which end at the first failure. Newer payments are likelier to have a proof.
      for (let [place, isDoubted] = [part.length - 1, false]; place >= 0; place--) {
        const [entry, reply] = [part[place]!, replies[place]];
        const needsProof =
          reply instanceof SmtError ? reply.is(...TAKEN) : reply?.receipt === undefined;
        if (needsProof && isDoubted) continue;
        try {
          proven.set(entry, await this.#outcome(entry.payment, reply, deadline));
        } catch (error) {
          errors.set(entry, error);
          if (needsProof) isDoubted = true;
          else isStuck = true;
        }
      }
      await this.#certifier.keep();
      await this.log.conclude(
        new Map(
          [...proven].map(([entry, outcome]) => [entry, outcome === VOID ? VOID : outcome.receipt]),
        ),
      );
      proven.forEach((outcome, entry) => outcomes.set(entry, outcome));
    }
    if (!isDone(delivery))
      throw errors.get([...wanted, ...pending].find((entry) => errors.has(entry))!);
  }

  /** Makes one call, and returns the endpoint's result or error for each payment. */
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

  /** The outcome that follows from the endpoint's result or error for a payment, if it can prove one. */
  async #outcome(payment: SignedPayment, reply: any, deadline: Deadline): Promise<Outcome> {
    if (reply instanceof SmtError || reply.stage === VOID) {
      const error =
        reply instanceof SmtError
          ? reply
          : SmtError.from({ message: "the payment is void", data: { kind: VOID } });
      const outcome =
        error.is(...TAKEN) && (await this.#judge(payment, error.details.used_by, deadline));
      if (outcome) return outcome;
      throw error;
    }
    return reply.receipt === undefined
      ? this.#fetchReceipt(payment, deadline)
      : this.#verify(payment, reply.receipt);
  }

  /** The outcome of a payment whose seq is said to be taken, perhaps by `usedBy`, if the endpoint can prove one. */
  async #judge(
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
        const consumer = provenConsumer(
          bytesOf(reply.proof),
          await this.#certifier.header(reply, deadline),
          this.#account,
          payment.seq,
        );
        // If it is this payment, its receipt will follow.
        return consumer && equalBytes(consumer, payment.id) ? undefined : VOID;
      } catch {
        // Without a proof the endpoint's claim is only the cause of a failed attempt.
      }
    }
    return undefined;
  }

  async #fetchReceipt(payment: SignedPayment, deadline: Deadline): Promise<FinalPayment> {
    return this.#verify(
      payment,
      (await this.#connection.call("smt_getReceipt", { id: bytesToHex(payment.id) }, deadline))
        .receipt,
    );
  }

  #verify({ id, bytes }: SignedPayment, receipt: string): FinalPayment {
    const paid = verifying("bad_receipt", "the receipt proves nothing", () =>
      readReceipt(bytesOf(receipt), this.network, bytes),
    );
    need(paid.id === bytesToHex(id), "the receipt is of another payment");
    return paid;
  }

  /** Learns the outcomes that the journal has. Returns whether all wanted ones are known. */
  async #recall(delivery: Delivery): Promise<boolean> {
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

  /** One attempt to read the account from an endpoint that has applied all seqs below `settled`. */
  async #ask(settled: bigint, deadline: Deadline): Promise<Account> {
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

  /** The account's next seq in a certified state, and the time of that state. */
  async #proven(deadline: Deadline): Promise<{ nextSeq: bigint; timeMs: number }> {
    const reply = await this.#connection.call("smt_getProof", { address: this.address }, deadline);
    const header = await this.#certifier.header(reply, deadline);
    const { nextSeq } = provenAccount(
      bytesOf(reply.proof),
      header,
      this.#account,
      this.network.level,
    );
    return { nextSeq, timeMs: Number(header.timeUs / 1000n) };
  }
}

const seqAfter = (run: Run | undefined): bigint =>
  run ? run.entries.at(-1)!.payment.seq + 1n : 0n;

const isDone = ({ wanted, outcomes }: Delivery): boolean =>
  wanted.every((entry) => outcomes.has(entry));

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
