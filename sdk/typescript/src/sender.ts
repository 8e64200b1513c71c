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
import { SmtError } from "./error.js";
import type { Address } from "./form.js";
import type { Journal } from "./journal.js";
import { addressText } from "./key.js";
import type { Network } from "./network.js";
import { fetchReply, verifyReply } from "./outcome.js";
import { accountOf, type SignedPayment } from "./payment.js";
import { type Entry, PaymentLog, VOID } from "./payment-log.js";
import { provenAccount, provenConsumer } from "./proof.js";
import { bytesOf, isHex, need, verifying } from "./reader.js";
import type { FinalPayment } from "./receipt.js";
import { u64Field } from "./reply.js";
import { type Found, Search } from "./search.js";
import type { Deadline } from "./wait.js";

/** What has become of a payment, with proof. */
export type Outcome = FinalPayment | typeof VOID;

/** An account, according to an endpoint. */
export interface Account {
  balance: bigint;
  nextSeq: bigint;
}

/** With these errors an endpoint claims that the payment's seq is taken. */
const TAKEN = ["seq_used", "void", "seq_conflict", "pruned"];

export class Sender {
  readonly address: Address;
  readonly log: PaymentLog;
  readonly #connection: Endpoints;
  readonly #account: Uint8Array;
  readonly #certifier: Certifier;

  constructor(connection: Endpoints, readonly network: Network, publicKey: Uint8Array, journal: Journal) {
    this.#connection = connection;
    this.#account = accountOf(publicKey);
    this.address = addressText(this.#account, network.address_prefix);
    this.#certifier = new Certifier(connection, network, shardOf(this.#account, network.level), journal);
    this.log = new PaymentLog(journal.shelf(network.hash, bytesToHex(this.#account)));
  }

  /** The account at an endpoint that has applied the journal's finished payments. */
  async account(deadline: Deadline): Promise<Account> {
    const last = await this.log.last();
    const settled = last ? last.payment.seq + ((await this.log.outcome(last)) ? 1n : 0n) : 0n;
    return this.#connection.repeat(() => this.#ask(settled, deadline).catch(distrust), deadline);
  }

  /** Finishes the journal's last payment, and returns the account with a next seq that is proven to follow a consumed one. */
  async prepare(last: Entry | undefined, deadline: Deadline): Promise<Account> {
    if (last && !(await this.log.outcome(last))) await this.#clear(last, deadline);
    let proven = last ? last.payment.seq + 1n : 0n;
    const attempt = async () => {
      const account = await this.#ask(proven, deadline);
      if (account.nextSeq === proven) return account;
      // A proof takes an epoch if the key has just been used elsewhere.
      const shown = await this.#provenNextSeq(deadline);
      if (shown > proven) proven = shown;
      if (account.nextSeq === proven) return account;
      throw new SmtError("unproven", `the endpoint names ${account.nextSeq} as the account's next seq, but ${proven} is proven`, true);
    };
    const account = await this.#connection.repeat(() => attempt().catch(distrust), deadline);
    await this.#certifier.keep();
    return account;
  }

  /** The payment with this nonce that another device has made below the seq `next`. Throws `outcome_unknown` if the search is incomplete. */
  search(last: Entry | undefined, next: bigint, nonce: Uint8Array, periodMs: number, deadline: Deadline): Promise<Found | undefined> {
    return new Search(this.#connection, this.network, this.#certifier, this.log, last, this.#account, deadline).find(next, nonce, periodMs);
  }

  /** Sends an entry's bytes until its outcome is proven, and stores that. Any error leaves it open. */
  async settle(entry: Entry, deadline: Deadline): Promise<Outcome> {
    const outcome = (await this.#stored(entry)) ?? (await this.#connection.repeat(() => this.#submit(entry, deadline).catch(distrust), deadline));
    await this.#store(entry, outcome);
    return outcome;
  }

  /** Waits for the object's reply to an entry's final payment, and stores it. */
  async reply(entry: Entry, payment: FinalPayment, deadline: Deadline): Promise<FinalPayment> {
    const stored = await this.log.reply(entry);
    if (stored) return verifying("store", `the reply to entry ${entry.number} of the journal is damaged`, () => verifyReply(this.network, payment, stored));
    const reply = await fetchReply(this.#connection, this.network, payment, deadline);
    await this.log.keepReply(entry, reply.receipt);
    return reply;
  }

  /** Gets an earlier payment out of the way. If nodes have deleted its outcome it stays open, but need not block the account for ever. */
  async #clear(entry: Entry, deadline: Deadline): Promise<void> {
    const { id, seq } = entry.payment;
    const passed = async (error: unknown) => {
      if (isKind(error, "pruned") && (await this.#provenNextSeq(deadline)) > seq) return undefined;
      throw error;
    };
    await this.log.sync();
    try {
      const outcome = await this.#connection.repeat(() => this.#submit(entry, deadline).catch(passed).catch(distrust), deadline);
      if (outcome) await this.#store(entry, outcome);
    } catch (error) {
      if (!(error instanceof SmtError)) throw error;
      const advice = "A signed payment cannot be withdrawn: if the account cannot afford that one, pay in what is missing";
      const message = `nothing was signed, because the earlier payment ${bytesToHex(id)} is not finished: ${error.message}. ${advice}`;
      throw new SmtError(error.kind, message, error.retryable, { earlier_id: bytesToHex(id) });
    }
  }

  /** One attempt to get an outcome. */
  async #submit(entry: Entry, deadline: Deadline): Promise<Outcome> {
    // Another process may have a better endpoint.
    const stored = await this.#stored(entry);
    if (stored) return stored;
    const { payment } = entry;
    let reply;
    try {
      reply = await this.#connection.call("smt_submitTransaction", { payment: bytesToHex(payment.bytes), wait: "final" }, deadline);
      if (reply.stage === VOID) throw SmtError.from({ message: "the payment is void", data: { kind: VOID } });
    } catch (error) {
      const outcome = isKind(error, ...TAKEN) && (await this.#judge(payment, error.details.used_by, deadline));
      if (outcome) return outcome;
      throw error;
    }
    return reply.receipt === undefined ? this.#fetchReceipt(payment, deadline) : this.#verify(payment, reply.receipt);
  }

  /** The outcome of a payment whose seq is said to be taken, perhaps by `usedBy`, if the endpoint can prove one. */
  async #judge(payment: SignedPayment, usedBy: unknown, deadline: Deadline): Promise<Outcome | undefined> {
    const paid = await this.#fetchReceipt(payment, deadline).catch(() => undefined);
    if (paid) return paid;
    for (const id of [bytesToHex(payment.id), ...(isHex(usedBy) && usedBy.length === 64 ? [usedBy] : [])]) {
      try {
        const reply = await this.#connection.call("smt_getSeqProof", { id }, deadline);
        const consumer = provenConsumer(bytesOf(reply.proof), await this.#certifier.header(reply, deadline), this.#account, payment.seq);
        // If it is this payment, its receipt will follow.
        return consumer && equalBytes(consumer, payment.id) ? undefined : VOID;
      } catch {
        // Without a proof the endpoint's claim is only the cause of a failed attempt.
      }
    }
    return undefined;
  }

  async #fetchReceipt(payment: SignedPayment, deadline: Deadline): Promise<FinalPayment> {
    return this.#verify(payment, (await this.#connection.call("smt_getReceipt", { id: bytesToHex(payment.id) }, deadline)).receipt);
  }

  #verify({ id }: SignedPayment, receipt: string): FinalPayment {
    const paid = this.network.verifyReceipt(receipt);
    need(paid.id === bytesToHex(id), "the receipt is of another payment");
    return paid;
  }

  async #stored(entry: Entry): Promise<Outcome | undefined> {
    const outcome = await this.log.outcome(entry);
    if (outcome === undefined || outcome === VOID) return outcome;
    return verifying("store", `the outcome of entry ${entry.number} of the journal is damaged`, () => this.#verify(entry.payment, outcome));
  }

  async #store(entry: Entry, outcome: Outcome): Promise<void> {
    await this.#certifier.keep();
    if (!(await this.log.outcome(entry))) await this.log.conclude(entry, outcome === VOID ? VOID : outcome.receipt);
  }

  /** One attempt to read the account from an endpoint that has applied all seqs below `settled`. */
  async #ask(settled: bigint, deadline: Deadline): Promise<Account> {
    const reply = await this.#connection.call("smt_getAccount", { address: this.address }, deadline).catch((error) => {
      if (!isKind(error, "unknown_account")) throw error;
      return { balance: "0", next_seq: "0" };
    });
    const account = { balance: u64Field(reply, "balance"), nextSeq: u64Field(reply, "next_seq") };
    if (account.nextSeq >= settled) return account;
    const hint = this.network.isDevelopment ? "; if this network has been started afresh with the same genesis, use a new journal" : "";
    throw new SmtError("behind", `the endpoint has not applied the account's last payment yet${hint}`, true);
  }

  async #provenNextSeq(deadline: Deadline): Promise<bigint> {
    const reply = await this.#connection.call("smt_getProof", { address: this.address }, deadline);
    return provenAccount(bytesOf(reply.proof), await this.#certifier.header(reply, deadline), this.#account, this.network.level).nextSeq;
  }
}
