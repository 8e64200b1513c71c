// `Wallet`, with which applications make payments. It validates each request, has `Sender` settle
// it, and compares the payment that has used the request id with what the user has asked for.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, hexToBytes, isBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Connection } from "./connection.js";
import { distrust, isKind } from "./distrust.js";
import { badReply, outcomeUnknown, signerError, SmtError } from "./error.js";
import { type Address, t } from "./form.js";
import {
  type AccountStream,
  type HistoryEntry,
  incoming,
  type IncomingOptions,
  type IncomingPayment,
} from "./history.js";
import { addressBytes, addressText, publicKeyOf, type Signer } from "./key.js";
import { fetchReply, withReply } from "./outcome.js";
import {
  accountOf,
  checkTerms,
  endingTerms,
  isObject,
  memoBytesMax,
  type RequestState,
  stateOf,
  type Terms,
} from "./payment.js";
import { bindMethods } from "./reactive.js";
import { isHex } from "./reader.js";
import { type FinalPayment, signedPaymentOf } from "./receipt.js";
import { findRegistry } from "./registry.js";
import { checkedId, withInvocation } from "./request.js";
import { openOf, PART_MAX, type PaymentRequest, Sender } from "./sender.js";
import { Deadline, type WaitOptions } from "./wait.js";

/**
 * The stages of a payment that you can wait for. At `final` the money has left the account, at
 * `snapshotted` the payment is in a snapshot of the payer's shard, and at `credited` the payee can
 * spend the money.
 */
export type Stage = "final" | "snapshotted" | "credited";

/** The options of `Wallet.pay`. `timeout` is 30 seconds by default. */
export interface PayOptions extends WaitOptions {
  /** At most 64 bytes. Everybody can read it. */
  memo?: string | Uint8Array;
  /**
   * The request id, from `newId`. It pays at most once from this account, on any device. Without
   * it, each call makes a new payment.
   */
  id?: string | undefined;
  /**
   * The stage to wait for. For a payment to an ordinary account, the default is `final`. A payment
   * to an object waits for the object's reply, unless you pass `final`.
   */
  wait?: Stage;
}

/** One payment of `payMany`. The fields are those of `pay`. */
export interface Payout {
  payee: Address;
  amount: bigint;
  id: string;
  memo?: string | Uint8Array;
}

/** What has become of a payout: either `payment`, or the `error` that `pay` would have thrown. */
export type PayoutResult =
  { payment: Payment; error?: undefined } | { payment?: undefined; error: SmtError };

/** The options of buying gas or storage. */
export interface BuyOptions extends WaitOptions {
  /** As in `pay`. Set `near` too, because another shard's registry would be another payee. */
  id?: string | undefined;
  /**
   * If the holder is not an object, it gets the gas or storage in the shard of this address. The
   * default is the endpoint's shard.
   */
  near?: Address | undefined;
}

/** A payment of this wallet whose receipt has been verified. */
export interface Payment extends FinalPayment {
  /**
   * The stage that was awaited. `final` is proven, and so is `credited` if the payee is an object.
   * Any other stage is reported by the endpoint without proof.
   */
  stage: Stage;
  /** The history receipt of the object's reply in hex, which proves `answer`. */
  replyReceipt?: string;
  /** The signed payment, in hex. */
  bytes: string;
  requestId: string;
  /** Whether this call has signed nothing, because the request id was already used. */
  replayed: boolean;
}

/** The verified payment that has used a request id, and what it has done to that id. */
export interface Settlement extends Payment {
  state: RequestState;
}

/** The maximum number of one call's payments that wait concurrently for a stage or a reply. */
const WAITS_MAX = 64;
/**
 * For each `Stage`, the stages in a node's reply that satisfy it. `final` needs none, because the
 * receipt proves it.
 */
const REACHED: Record<Stage, string[]> = {
  final: [],
  snapshotted: ["snapshotted", "credited", "proven"],
  credited: ["credited", "proven"],
};

/** For each connection and payer, a promise that resolves when all queued calls are done. */
const queueTails = new WeakMap<Connection, Map<Address, Promise<unknown>>>();

/**
 * Makes payments from the account of one signing key.
 *
 * Give each payment a request id, store that with your order, and repeat `pay` until you get an
 * answer. The wallet itself stores nothing, so any number of processes and devices can share a key.
 *
 * A wallet needs the verified genesis. Without the connection's option `genesis` it works only on
 * development networks, and otherwise fails with `no_genesis`.
 */
export class Wallet {
  readonly #connection: Connection;
  readonly #signer: Signer;
  readonly #account: Uint8Array;
  #sender?: Sender;

  constructor(connection: Connection, signer: Signer) {
    bindMethods(this);
    this.#connection = connection;
    this.#signer = signer;
    this.#account = accountOf(publicKeyOf(signer));
  }

  async address(options?: WaitOptions): Promise<Address> {
    return (await this.#getSender(options)).address;
  }

  /**
   * Returns the balance, as reported by the endpoint without proof. It reflects this wallet's
   * finished payments.
   */
  async balance(options?: WaitOptions): Promise<bigint> {
    const deadline = new Deadline(options);
    return (await this.#getSender(deadline)).balance(deadline);
  }

  /** Returns the fee that each payment costs in addition to its amount, from the genesis. */
  async fee(options?: WaitOptions): Promise<bigint> {
    return (await this.#getSender(options)).network.fee;
  }

  /** Returns the largest amount that one payment can transfer now: the balance minus the fee. */
  async payable(options?: WaitOptions): Promise<bigint> {
    const deadline = new Deadline(options);
    const [balance, fee] = [await this.balance(deadline), await this.fee(deadline)];
    return balance > fee ? balance - fee : 0n;
  }

  /**
   * Pays the amount and the fee, unless the request id has already paid them. Returns when the
   * receipt is verified and the payment has reached the stage `wait`.
   *
   * An error that is not `final` settles nothing. Repeat the call with the same id, which is in
   * `details.request_id`, or `cancel` it. The kinds include:
   *
   * - `cancelled` and `id_mismatch`, both final: the id is cancelled, or has paid other terms.
   * - `outcome_unknown`: there was no answer in time.
   * - `paid`: the payment has happened, but has not reached `wait`.
   * - `too_old` and `revoked`: only the archive shows whether the id has paid.
   *
   * A payment to an object returns with the object's verified `answer`. If the object refuses the
   * payment, the error is final and has `refused` set, and the money is on its way back.
   */
  async pay(payee: Address, amount: bigint, options: PayOptions = {}): Promise<Payment> {
    checkOptions(options, "the third argument of `pay` has options, such as `{ memo }`");
    if (options.wait !== undefined) checkStage(options.wait);
    const deadline = new Deadline(options);
    let id: string | undefined;
    let request: PaymentRequest;
    try {
      if (options.id !== undefined) id = checkedId(options.id);
      const { network, address } = await this.#getSender(deadline);
      const terms = this.#termsOf({ payee, amount, memo: options.memo }, network.address_prefix);
      id ??= await this.#connection.newId(address, deadline);
      request = { id, terms, isSigned: false };
    } catch (error) {
      throw withInvocation(signerError(error), { id, isSigned: false });
    }
    const [result] = await this.#payAll([request], options.wait, () => deadline);
    if (result!.error) throw result!.error;
    return result!.payment;
  }

  /**
   * Makes many payments, much faster than `pay` would. Returns the payment or the error of each
   * payout, in the order of the list. Repeat the call until every error is `final`. `timeout`
   * applies to each 1,000 payouts.
   *
   * If the account cannot afford all unpaid payouts, none of them is signed. The call throws only
   * before it has signed anything, such as for an invalid payout, whose error has `details.index`.
   */
  async payMany(payouts: readonly Payout[], options: WaitOptions = {}): Promise<PayoutResult[]> {
    checkOptions(options, "the second argument of `payMany` has options, such as `{ timeout }`");
    const { network } = await this.#getSender(options);
    const requests = this.#parsePayouts(payouts, network.address_prefix);
    return this.#payAll(requests, undefined, () => new Deadline(options));
  }

  /**
   * Makes sure that a request id pays nothing from now on, which costs a fee. The result's `state`
   * tells which came first: `cancelled` proves that the id has never paid, whereas `paid` comes
   * with the payment. Repeat the call until it returns.
   */
  cancel(id: string, options?: WaitOptions): Promise<Settlement> {
    return this.#end(id, "cancelled", options);
  }

  /**
   * Works like `cancel`, but also for an id that is `too_old`. The state `revoked` proves only that
   * the id will not pay later. Whether it has paid before shows in the archive's export, between your
   * order and the revocation.
   */
  revoke(id: string, options?: WaitOptions): Promise<Settlement> {
    return this.#end(id, "revoked", options);
  }

  /**
   * Waits until the endpoint reports that a payment has reached a stage. For a payment to an
   * object, it waits for the object's verified reply, as `pay` does.
   */
  async reach(payment: Payment, wait: Stage, options?: WaitOptions): Promise<Payment> {
    checkStage(wait);
    if (wait === "final") return payment;
    const deadline = new Deadline(options);
    if (isObject(addressBytes(payment.payee))) {
      const result = withReply(
        payment,
        await fetchReply(
          this.#connection,
          await this.#connection.network(deadline),
          payment,
          deadline,
        ),
      );
      if (result instanceof SmtError) throw result;
      return result;
    }
    // Resubmitting the same bytes is harmless, and returns the stage that the payment has reached.
    const attempt = async () => {
      const { id, stage } = await this.#connection.call(
        "smt_submitTransaction",
        { payment: payment.bytes, wait },
        deadline,
      );
      if (id !== payment.id || !REACHED[wait].includes(stage))
        throw badReply(`it does not say that the payment is ${wait}`);
    };
    await this.#connection.repeat(() => attempt().catch(distrust), deadline);
    return { ...payment, stage: wait };
  }

  /**
   * Fetches and verifies the receipt of any final payment. Returns it in hex, for `verifyReceipt`
   * or `smt-node verify`.
   */
  async receipt(id: string, options?: WaitOptions): Promise<string> {
    if (!isHex(id) || id.length !== 64)
      throw new SmtError("invalid_value", "the id of a payment has 64 hex digits");
    const deadline = new Deadline(options);
    const { network } = await this.#getSender(deadline);
    const attempt = async () => {
      const paid = network.verifyReceipt(
        (await this.#connection.call("smt_getReceipt", { id }, deadline)).receipt,
      );
      if (paid.id !== id.toLowerCase()) throw badReply("the receipt is of another payment");
      return paid.receipt;
    };
    return this.#connection.repeat(
      () =>
        attempt().catch((error) =>
          isKind(error, "bad_receipt") ? distrust(error) : Promise.reject(error),
        ),
      deadline,
    );
  }

  /** Yields this account's payments, newest first and unverified. See `Connection.history`. */
  async *history(options?: WaitOptions): AsyncGenerator<HistoryEntry, void> {
    yield* this.#connection.history(await this.address(options), options);
  }

  /** Yields the verified payments to this account, oldest first. See `Connection.incoming`. */
  incoming(options?: IncomingOptions): AccountStream<IncomingPayment> {
    return incoming(this.#connection, () => this.address(new Deadline(options, Infinity)), options);
  }

  /** Requests money from the faucet of a development or test network. Does not retry. */
  async faucet(amount?: bigint, options?: WaitOptions): Promise<void> {
    // Encoding checks that `amount` is a valid u64. The empty address prefix is not used.
    if (amount !== undefined) t.u64.write(amount, "");
    const deadline = new Deadline(options);
    await this.#connection.call(
      "smt_faucet",
      { address: await this.address(deadline), amount: amount?.toString() },
      deadline,
    );
  }

  /**
   * Spends `amount` on gas for `holder`, which is an object or an ordinary account. This is a
   * payment to a registry, so it has the same errors as `pay`. The shard is one of that payment's
   * terms, so give `near` with an `id`.
   */
  buyGas(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment> {
    return this.#buy(holder, amount, " gas", options);
  }

  /** Buys as many units of storage as `amount` pays for, like `buyGas`. The rest is refunded. */
  buyStorage(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment> {
    return this.#buy(holder, amount, "", options);
  }

  /**
   * Pays a registry for gas or storage. The memo tells the registry what to do: it is the holder's
   * address without the prefix, followed by " gas" for gas or by nothing for storage.
   */
  async #buy(
    holder: Address,
    amount: bigint,
    memoSuffix: string,
    options: BuyOptions = {},
  ): Promise<Payment> {
    const deadline = new Deadline(options);
    const { address_prefix } = await this.#connection.network(deadline);
    const bytes = addressBytes(holder, address_prefix);
    const near =
      options.near === undefined ? undefined : addressBytes(options.near, address_prefix);
    const registry = await findRegistry(this.#connection, deadline, isObject(bytes) ? bytes : near);
    const memo = addressText(bytes, address_prefix).slice(address_prefix.length + 1) + memoSuffix;
    const { timeout, signal } = deadline;
    return this.pay(registry, amount, { memo, id: options.id, timeout, signal });
  }

  /** Returns the wallet's `Sender`, which is created once the genesis has been verified. */
  async #getSender(options?: WaitOptions): Promise<Sender> {
    const network = await this.#connection.network(options);
    return (this.#sender ??= new Sender(this.#connection, network, this.#signer));
  }

  /** Validates a payment's terms. Its errors are final, because no node would accept them. */
  #termsOf({ payee, amount, memo: given = "" }: Omit<Payout, "id">, prefix: string): Terms {
    try {
      const address = addressBytes(payee, prefix);
      if (equalBytes(address, this.#account))
        throw new SmtError("invalid_terms", "payer and payee are one account");
      // Encoding checks that `amount` is a valid u64.
      t.u64.write(amount, prefix);
      if (amount === 0n) throw new SmtError("invalid_terms", "the amount is 0");
      if (typeof given !== "string" && !isBytes(given))
        throw new SmtError("invalid_value", "a memo is a text or a Uint8Array");
      const memo = typeof given === "string" ? utf8ToBytes(given) : Uint8Array.from(given);
      const bytesMax = memoBytesMax(address, memo);
      if (memo.length <= bytesMax) return { payee: address, amount, memo };
      throw new SmtError(
        "invalid_terms",
        `a memo has at most ${bytesMax} bytes, not ${memo.length}`,
      );
    } catch (error) {
      throw (error as SmtError).copy({ final: true });
    }
  }

  /** Validates the payouts and converts them to requests. An error names the payout's index. */
  #parsePayouts(payouts: readonly Payout[], prefix: string): PaymentRequest[] {
    if (!Array.isArray(payouts))
      throw new SmtError("invalid_value", "`payMany` takes an array of payouts");
    const ids = new Set<string>();
    return Array.from(payouts, (payout, index) => {
      try {
        const id = checkedId(payout?.id);
        if (ids.has(id)) throw new SmtError("invalid_value", "an earlier payout has the same id");
        ids.add(id);
        return { id, terms: this.#termsOf(payout, prefix), isSigned: false };
      } catch (error) {
        const { kind, message, final } = error as SmtError;
        const details = { index: String(index) };
        throw new SmtError(kind, `payout ${index}: ${message}`, false, details).copy({ final });
      }
    });
  }

  /** Pays the requests in parts, each with a deadline of its own, and returns their results. */
  async #payAll(
    requests: PaymentRequest[],
    wait: Stage | undefined,
    newDeadline: () => Deadline,
  ): Promise<PayoutResult[]> {
    const sender = await this.#getSender();
    const parts = Array.from({ length: Math.ceil(requests.length / PART_MAX) }, (_, at) =>
      requests.slice(at * PART_MAX, (at + 1) * PART_MAX),
    );
    const results: PayoutResult[] = [];
    // A failure applies to all open requests, so that later parts do not wait for it again.
    const giveUp = (error: unknown) => giveUpOpen(requests, error);
    if (parts.length > 1) await sender.checkFunds(parts, newDeadline).catch(giveUp);
    for (const part of parts) {
      const deadline = newDeadline();
      if (openOf(part).length > 0)
        await this.#enqueue(sender, deadline, () => sender.settle(part, deadline)).catch(giveUp);
      const finish = (request: PaymentRequest): Promise<PayoutResult> =>
        this.#finish(request, wait, deadline).then(
          (payment) => ({ payment }),
          (error) => ({ error: withInvocation(error, request) }),
        );
      for (let at = 0; at < part.length; at += WAITS_MAX)
        results.push(...(await Promise.all(part.slice(at, at + WAITS_MAX).map(finish))));
    }
    return results;
  }

  /**
   * Runs `work` after the payer's earlier payments on this connection are done. Without this queue,
   * concurrent calls would sign at the same seq, and all but one would have to sign again.
   */
  async #enqueue<T>({ address }: Sender, deadline: Deadline, work: () => Promise<T>): Promise<T> {
    const payers = queueTails.get(this.#connection) ?? new Map<Address, Promise<unknown>>();
    queueTails.set(this.#connection, payers);
    const before = payers.get(address) ?? Promise.resolve();
    const done = this.#connection.until(before, deadline).then(work);
    const end = Promise.allSettled([before, done]).then(
      () => void (payers.get(address) === end && payers.delete(address)),
    );
    payers.set(address, end);
    return done;
  }

  /**
   * Returns the payment of a request that has an outcome, once it has reached the stage `wait`.
   * Throws if something else has used the id.
   */
  async #finish(
    request: PaymentRequest,
    wait: Stage | undefined,
    deadline: Deadline,
  ): Promise<Payment> {
    const payment = paymentOf(request);
    checkTerms(payment, request.terms);
    // An object can still refuse a payment that is final, so wait for its reply by default.
    const isToObject = isObject(request.terms.payee);
    const stage = wait ?? (isToObject ? "credited" : "final");
    return this.reach(payment, stage, deadline).catch((error: SmtError) => {
      const details = { id: payment.id };
      if (error.final) throw error;
      if (isToObject)
        throw outcomeUnknown("repeat with the same id to get the object's reply", error, details);
      const message = `the payment is final, but waiting until it is ${stage} has failed`;
      throw new SmtError("paid", `${message}: ${error.message}`, false, details, "final");
    });
  }

  /** Cancels or revokes an id. This skips the queue, where a payment with that id may be stuck. */
  async #end(
    id: string,
    state: "cancelled" | "revoked",
    options?: WaitOptions,
  ): Promise<Settlement> {
    const deadline = new Deadline(options);
    const terms = endingTerms(this.#account, state);
    const request: PaymentRequest = { id: checkedId(id), terms, isSigned: false };
    await this.#getSender(deadline)
      .then((sender) => sender.settle([request], deadline))
      .catch((error) => giveUpOpen([request], error));
    if (request.outcome instanceof SmtError) throw withInvocation(request.outcome, request);
    const payment = paymentOf(request);
    return { ...payment, state: stateOf(payment) };
  }
}

/**
 * Makes an error the outcome of the requests that have none. After a timeout or a signature it
 * becomes `outcome_unknown`, because a payment may be on its way.
 */
function giveUpOpen(requests: PaymentRequest[], thrown: unknown): void {
  const error = signerError(thrown);
  const advice = "the payment may still happen, so repeat with the same id, or cancel the id";
  for (const request of openOf(requests))
    request.outcome =
      request.isSigned || error.is("timeout") ? outcomeUnknown(advice, error) : error;
}

/** Returns the payment that has used a request's id, or throws the request's error. */
function paymentOf({ id, outcome, isSigned }: PaymentRequest): Payment {
  if (outcome instanceof SmtError) throw outcome;
  const bytes = bytesToHex(signedPaymentOf(hexToBytes(outcome!.receipt)).bytes);
  return { ...outcome!, requestId: id, stage: "final", bytes, replayed: !isSigned };
}

/** Throws if the options are not an object, for example if a memo was passed in their place. */
function checkOptions(options: object, advice: string): void {
  if (typeof options !== "object" || options === null || isBytes(options))
    throw new SmtError("invalid_value", advice);
}

/** Throws unless `wait` is a `Stage`, since callers in JavaScript can pass any value. */
function checkStage(wait: Stage): void {
  if (!Object.hasOwn(REACHED, wait))
    throw new SmtError(
      "invalid_value",
      'the stage to wait for is "final", "snapshotted" or "credited"',
    );
}
