// The loop that settles a payer's requests. Each round does this:
//
// 1. It asks the endpoint about the request ids. A verified receipt settles its request.
// 2. It signs the unused ids from the reported seq, if the reported balance covers them, and
//    submits them.
// 3. After anything but a verified receipt, it pauses for a random time and starts over.
//
// The endpoint can lie about the seq, the balance and the ids. That can make us sign in vain, but
// never pay twice, because replicas accept only one payment for each id.
import { bytesToHex } from "@noble/hashes/utils.js";
import { distrust, type Endpoints, isKind, unsettled } from "./distrust.js";
import { badReply, signerError, SmtError } from "./error.js";
import type { Address } from "./form.js";
import { addressText, publicKeyOf, type Signer, signRecord } from "./key.js";
import type { Network } from "./network.js";
import {
  accountOf,
  MEMO_BYTES_MAX,
  PAYMENT_CONTEXT,
  paymentRecord,
  stateOf,
  type Terms,
} from "./payment.js";
import { bytesOf, need } from "./reader.js";
import { type FinalPayment, readReceipt } from "./receipt.js";
import { listField, u64Field } from "./reply.js";
import type { Invocation } from "./request.js";
import { despiteRateLimit } from "./retry.js";
import type { Deadline } from "./wait.js";

/** A payment, cancellation or revocation that the user has asked for. */
export interface PaymentRequest extends Invocation {
  id: string;
  terms: Terms;
  /** The newest signed attempt. Signing is deterministic, so it stays the same at the same seq. */
  attempt?: { seq: bigint; bytes: Uint8Array };
  /** The verified payment that has used the id, whatever its terms, or why we have given up. */
  outcome?: FinalPayment | SmtError;
}

/** What an endpoint reports about an account and some of its requests. */
interface Report {
  nextSeq: bigint;
  balance: bigint;
  /** The requests that need a signed attempt. */
  unused: PaymentRequest[];
}

/**
 * The maximum number of requests that are settled together. A node holds up to 1,024 pending
 * payments of one payer.
 */
export const PART_MAX = 1000;
/**
 * The maximum number of payments in a submission if any of them has the long memo of a method call.
 * A submission is limited to 1 MiB.
 */
const CALLS_MAX = 400;
/**
 * The lower limit on the size of submissions. The size is halved when a submission fails as a
 * whole, because it might have been too large for the endpoint.
 */
const SUBMISSION_MIN = 16;
/** We leave an endpoint after this many rounds in which it has caused new signatures in vain. */
const VAIN_ROUNDS_MAX = 3;
/** An honest endpoint answers with these errors if another device pays from the same account. */
const RIVALRY = ["seq_used", "seq_conflict", "void", "id_used"];

/** Settles the requests of one payer. */
export class Sender {
  readonly address: Address;
  readonly #connection: Endpoints;
  readonly #signer: Signer;
  readonly #publicKey: Uint8Array;
  /** The seq after the newest verified payment. An endpoint that reports a lower one is behind. */
  #provenSeq = 0n;

  constructor(
    connection: Endpoints,
    readonly network: Network,
    signer: Signer,
  ) {
    this.#connection = connection;
    this.#signer = signer;
    this.#publicKey = publicKeyOf(signer);
    this.address = addressText(accountOf(this.#publicKey), network.address_prefix);
  }

  /** Fetches the balance, without proof, from an endpoint that has applied our payments. */
  balance(deadline: Deadline): Promise<bigint> {
    const attempt = async () => {
      const reply = await this.#connection
        .call("smt_getAccount", { address: this.address }, deadline)
        .catch((error) => {
          if (!isKind(error, "unknown_account")) throw error;
          return { balance: "0", next_seq: "0" };
        });
      return this.#readAccount(reply).balance;
    };
    return this.#connection.repeat(() => attempt().catch(distrust), deadline);
  }

  /**
   * Looks up all parts of a long list, and gives up its unused requests unless the account can
   * afford them all. `settle` checks only the part that it is given.
   */
  async checkFunds(parts: PaymentRequest[][], newDeadline: () => Deadline): Promise<void> {
    const reports: Report[] = [];
    for (const part of parts) {
      const deadline = newDeadline();
      reports.push(await this.#connection.repeat(() => this.#lookUp(part, deadline), deadline));
    }
    // Use the first balance, because another device may have paid a part of the list since.
    this.#requireFunds({ ...reports[0]!, unused: reports.flatMap(({ unused }) => unused) });
    this.#leaveAfterError(parts.flat());
  }

  /**
   * Runs rounds until each of up to `PART_MAX` requests has an `outcome`. If this throws, the error
   * applies to the requests that have none.
   */
  async settle(requests: PaymentRequest[], deadline: Deadline): Promise<void> {
    const hasCalls = requests.some(({ terms }) => terms.memo.length > MEMO_BYTES_MAX);
    let [size, vainRounds] = [hasCalls ? CALLS_MAX : PART_MAX, 0];
    const round = async () => {
      const before = openOf(requests).length;
      const report = await this.#lookUp(requests, deadline);
      this.#requireFunds(report);
      const due = openOf(report.unused).slice(0, size);
      if (due.length === 0) {
        if (openOf(requests).length < before) return;
        throw unsettled("pending", "the endpoint says that the id is used, but has no receipt yet");
      }
      const hasSignedAnew = await this.#sign(due, report.nextSeq, deadline);
      const replies = await this.#submit(due, deadline).catch((error) => {
        if (!isKind(error, "rate_limited")) size = Math.max(due.length >> 1, SUBMISSION_MIN);
        return [error];
      });
      this.#acceptAll(due, replies);
      // An id that passed the look-up can still be `too_old`, if other replicas have forgotten it.
      due.filter((_, at) => isKind(replies[at], "too_old")).forEach(noteTooOld);
      for (const [at, request] of due.entries())
        if (isKind(replies[at], "ended"))
          request.outcome = new SmtError("ended", replies[at].message);
      if (openOf(due).length === 0) return;
      if (hasSignedAnew && ++vainRounds % VAIN_ROUNDS_MAX === 0)
        throw badReply("it has caused too many signatures in vain");
      const error = replies.find((reply) => reply instanceof Error);
      // Devices that pay from one account collide least at one endpoint, so do not leave it at
      // once.
      if (isKind(error, ...RIVALRY)) throw unsettled(error.kind, error.message);
      distrust(error ?? unsettled("pending", "the endpoint has sent no receipt"));
    };
    while (openOf(requests).length > 0) await this.#connection.repeat(round, deadline);
    this.#leaveAfterError(requests);
  }

  /** Switches endpoints if a request has failed, because a liar could fail every later try too. */
  #leaveAfterError(requests: PaymentRequest[]): void {
    const error = requests.map(({ outcome }) => outcome).find((one) => one instanceof SmtError);
    if (error) this.#connection.leave(error);
  }

  /** Asks once about the open requests, and gives an outcome to those that are used or too old. */
  async #lookUp(requests: PaymentRequest[], deadline: Deadline): Promise<Report> {
    const open = openOf(requests);
    const params = { address: this.address, ids: open.map(({ id }) => id) };
    const reply = await this.#connection.call("smt_getRequests", params, deadline).catch(distrust);
    const found = listField(reply, "requests");
    if (found.length !== open.length) throw badReply("it has not one state for each id");
    this.#acceptAll(open, found);
    const unused: PaymentRequest[] = [];
    for (const [at, request] of open.entries()) {
      if (request.outcome) continue;
      const { state } = found[at];
      if (state === "too_old") noteTooOld(request);
      if (!request.outcome && (state === "unused" || state === "too_old")) unused.push(request);
    }
    return { ...this.#readAccount(reply, unused.length > 0), unused };
  }

  /** Parses an account's fields. If they `mustBeNew`, they must reflect our verified payments. */
  #readAccount(reply: unknown, mustBeNew = true): Omit<Report, "unused"> {
    const account = { balance: u64Field(reply, "balance"), nextSeq: u64Field(reply, "next_seq") };
    if (!mustBeNew || account.nextSeq >= this.#provenSeq) return account;
    throw new SmtError("behind", "the endpoint has not applied the account's last payment", true);
  }

  /** Gives up all unused requests, unless the balance covers their amounts and fees. */
  #requireFunds({ balance, unused }: Report): void {
    const amount = unused.reduce((sum, { terms }) => sum + terms.amount, 0n);
    const fees = BigInt(unused.length) * this.network.fee;
    if (balance >= amount + fees) return;
    const needs =
      unused.length === 1
        ? `the payment needs ${amount} and a fee of`
        : `the ${unused.length} payments need ${amount} and fees of`;
    const message =
      `the account has ${balance}, ${needs} ${fees}; ` +
      "repeat with the same id when it has enough, or cancel the id";
    for (const request of unused) request.outcome = new SmtError("insufficient_funds", message);
  }

  /** Signs the requests at consecutive seqs. Returns whether any signature is new. */
  async #sign(requests: PaymentRequest[], firstSeq: bigint, deadline: Deadline): Promise<boolean> {
    let hasSignedAnew = false;
    for (const [at, request] of requests.entries()) {
      const { id, terms, attempt } = request;
      const seq = firstSeq + BigInt(at);
      if (attempt?.seq === seq) continue;
      deadline.check();
      const record = paymentRecord(this.network.network, this.#publicKey, seq, terms, id);
      const bytes = await signRecord(this.#signer, PAYMENT_CONTEXT, record).catch((error) =>
        Promise.reject(signerError(error)),
      );
      request.attempt = { seq, bytes };
      request.isSigned = hasSignedAnew = true;
    }
    return hasSignedAnew;
  }

  /** Submits the requests' attempts, and returns the endpoint's result or error for each. */
  async #submit(requests: PaymentRequest[], deadline: Deadline): Promise<any[]> {
    const payments = requests.map(({ attempt }) => bytesToHex(attempt!.bytes));
    const call = (method: string, params: object) =>
      despiteRateLimit(
        () => this.#connection.call(method, { ...params, wait: "final" }, deadline),
        deadline,
      );
    if (payments.length === 1)
      return [await call("smt_submitTransaction", { payment: payments[0] })];
    const outcomes = listField(await call("smt_submitTransactions", { payments }), "outcomes");
    return outcomes.map((one) => (one?.error ? SmtError.from(one.error) : one?.result));
  }

  /**
   * Settles each request whose reply has a valid receipt for its id. If any receipt is invalid,
   * this then throws `bad_reply`, which makes the connection leave the endpoint.
   */
  #acceptAll(requests: PaymentRequest[], replies: any[]): void {
    let forgery: Error | undefined;
    for (const [at, request] of requests.entries()) {
      try {
        if (replies[at]?.receipt !== undefined) this.#accept(request, replies[at].receipt);
      } catch (error) {
        forgery = error as Error;
      }
    }
    if (forgery) throw badReply(`a receipt proves nothing: ${forgery.message}`);
  }

  #accept(request: PaymentRequest, receipt: unknown): void {
    // Passing our own attempt saves verifying the payer's signature again.
    const used = readReceipt(bytesOf(receipt), this.network, request.attempt?.bytes);
    need(used.payer === this.address && used.requestId === request.id, "it is of another request");
    request.outcome = used;
    if (used.seq >= this.#provenSeq) this.#provenSeq = used.seq + 1n;
  }
}

/** Returns the requests that have no outcome yet. */
export const openOf = (requests: PaymentRequest[]): PaymentRequest[] =>
  requests.filter(({ outcome }) => !outcome);

/** Gives a request up, unless it is a revocation, which no id is too old for. */
function noteTooOld(request: PaymentRequest): void {
  if (stateOf(request.terms) === "revoked") return;
  request.outcome = new SmtError(
    "too_old",
    "the endpoint has forgotten the time of this id, so the id may have paid. Revoke it, and use " +
      "a new one only if the archive's export shows no other payment with it between your order " +
      "and the revocation, across restarts of the network too. If the id is fresh, this device's " +
      "clock is behind: make ids with `connection.newId`",
  );
}
