// `Wallet`, with which applications make payments. This file decides what to sign, so that a retry
// never pays twice. `Sender` submits the payments and verifies their outcomes, and its `log` stores
// them in the journal.
//
// Terms in this file:
//
// - A *call* is one invocation of a wallet's method, such as `pay`.
// - A *request* is a payment that a call asks for. Its *terms* are the payee, amount and memo, and
//   its *key* is its idempotency key, if it has one.
// - An *entry* is a signed payment in the journal.
// - A *run* is a group of entries with consecutive seqs that are signed and stored together. The
//   parameter `last` is the journal's last run.
// - An entry is *open* until a call *reports* it, by noting in the journal that the application
//   gets its outcome.
// - A *claim* is a lock on an open entry without a key. It keeps a concurrent call with equal terms
//   from mistaking that entry for its own payment.
//
// For each request, the wallet first looks for an earlier payment in the journal. If the request
// has a key, it then searches the payments that other devices have made from the account. It signs
// a new payment only if it finds none. Then it submits the payment and reports the outcome.
//
// `connection.repeat` retries an attempt until the deadline. `distrust` rethrows an endpoint's
// error or a failed check as retryable, so that another endpoint can be tried. The arguments of
// `SmtError` are its kind, its message, whether it is retryable, details, and a payment's stage.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, isBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Connection } from "./connection.js";
import { distrust, isKind } from "./distrust.js";
import { badReply, signerError, SmtError } from "./error.js";
import { type Address, t } from "./form.js";
import type { HistoryEntry, IncomingOptions, IncomingPayment } from "./history.js";
import { Journal } from "./journal.js";
import { addressBytes, addressText, publicKeyOf, type Signer, signRecord } from "./key.js";
import { fetchReply, withReply } from "./outcome.js";
import {
  accountOf,
  isObject,
  memoBytesMax,
  memoTextOf,
  PAYMENT_CONTEXT,
  paymentRecord,
  readPayment,
  type Terms,
} from "./payment.js";
import { type Entry, type Keyed, type Reporter, type Run, runOf, VOID } from "./payment-log.js";
import { bindMethods } from "./reactive.js";
import { isHex, Reader } from "./reader.js";
import type { FinalPayment } from "./receipt.js";
import { findRegistry } from "./registry.js";
import { type Found, IDEMPOTENCY_PERIOD_MS, nonceOf } from "./search.js";
import { type Account, type Outcome, RUN_MAX, Sender, type Settled } from "./sender.js";
import type { Release } from "./shelf.js";
import { Deadline, type WaitOptions } from "./wait.js";

/**
 * The stages of a payment that you can wait for. At `final` the money has left the account, at
 * `snapshotted` the payment is in a snapshot of the payer's shard, and at `credited` the payee can
 * spend the money.
 */
export type Stage = "final" | "snapshotted" | "credited";

export interface WalletOptions {
  /**
   * A journal, or the path of its folder. The default is the connection's `Journal`, or else
   * `Journal.durable()`. All wallets with the same signing key need the same journal.
   */
  journal?: Journal | string;
}

/** The options of `Wallet.pay`. `timeout` is 30 seconds by default. */
export interface PayOptions extends WaitOptions {
  /** At most 64 bytes. Everybody can read it. */
  memo?: string | Uint8Array;
  /**
   * Identifies this purchase, in 1 to 255 bytes. Every call with the same idempotency key returns
   * the same payment, even on other devices. It is not secret: anyone who guesses it can check the
   * guess against the payment.
   */
  idempotencyKey?: string;
  /**
   * How far back to search for a payment that another device has made with the idempotency key, in
   * milliseconds. The default is 24 hours, and 0 turns the search off.
   */
  idempotencyPeriod?: number;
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
  idempotencyKey: string;
  memo?: string | Uint8Array;
}

/**
 * The options of `Wallet.payMany`. `timeout` applies to each group of 1,000 payments, and is 30
 * seconds by default.
 */
export type PayManyOptions = Pick<PayOptions, "idempotencyPeriod" | "timeout" | "signal">;

/** What has become of a payout: either `payment`, or the `error` that `pay` would have thrown. */
export type PayoutResult =
  { payment: Payment; error?: undefined } | { payment?: undefined; error: SmtError };

/** The options of buying gas or storage. */
export interface BuyOptions extends WaitOptions {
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
  idempotencyKey?: string;
  /** Whether an earlier call has signed this payment, perhaps on another device. */
  replayed: boolean;
}

/** A signed payment whose outcome no caller has received. It might already be final. */
export interface OpenPayment extends Pick<
  FinalPayment,
  "id" | "seq" | "payee" | "amount" | "memo" | "memoText"
> {
  idempotencyKey?: string;
}

/**
 * What `finishPayments` has found: either `payment` or `error`. After `outcome_unknown` the payment
 * is still open.
 */
export interface FinishedPayment {
  open: OpenPayment;
  payment?: Payment;
  error?: SmtError;
}

/**
 * The terms of a call's requests, by key. A request without a key is stored under `undefined`, and
 * is then the only request in the map.
 */
type Requests = Map<string | undefined, Terms>;

/**
 * Tracks whether it is safe to sign several payments at once.
 *
 * An endpoint can report an outdated next seq. That hides the account's later payments from the
 * search for keys, so the wallet might sign for a key that is already paid. For a single payment
 * this is harmless: its seq is already used, so it cannot be paid again. But the end of a longer
 * run could reach unused seqs, and would be paid a second time.
 *
 * So the wallet signs one payment at a time until both of these hold:
 *
 * - `isCurrent` is true.
 * - A recent Merkle proof of the account shows that the run's first seq was still unused.
 *
 * `isCurrent` alone is not enough. A key determines its payment's nonce, so the wallet can sign
 * exactly the payment that another device made long ago, and be given the old receipt.
 */
interface JournalFreshness {
  /**
   * Whether the journal appears to be up to date with the account. That is so if a payment that
   * this call signed is final, and no seq has since been used by another device or become void.
   */
  isCurrent: boolean;
}

/** What has become of the requests of one call. */
interface Progress {
  /** The results so far, by key. */
  results: Map<string | undefined, Payment | SmtError>;
  /**
   * Whether the call has signed a payment or reported an open entry. If so, `payMany` must return
   * its results even after an error, instead of throwing.
   */
  owesResults: boolean;
}

/** An entry, with the result that the application gets for it. */
interface EntryResult {
  entry: Entry;
  result: Payment | SmtError;
  /** Absent if the payment must stay open. */
  outcome?: Outcome;
  /** Whether this call was the first to report the entry. */
  isClosedHere?: boolean;
}

/** The journal's entries for some of a call's requests. */
interface Chosen {
  entries: Entry[];
  /** Whether an earlier call has signed the entries. */
  replayed: boolean;
  /** Releases the call's claim on an entry without a key. */
  release?: Release;
  /**
   * The error of a failed write to the journal. If it is set, the entries might or might not be
   * stored, so this call must not send them.
   */
  cause?: unknown;
}

const KEY_BYTES_MAX = 255;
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
 * A payment is stored in the journal before it is sent, and is only ever resent as the same bytes.
 * It counts as paid once its receipt is verified against the genesis, and as void once a proof
 * shows that something else has consumed its seq. No other answer of an endpoint is final.
 *
 * Payments are signed, stored and submitted in groups of one or more. The wallet finishes a pending
 * group before it signs the next.
 *
 * A wallet needs the verified genesis. Without the connection's option `genesis` it works only on
 * development networks, and otherwise fails with `no_genesis`.
 */
export class Wallet {
  readonly #connection: Connection;
  readonly #signer: Signer;
  readonly #publicKey: Uint8Array;
  readonly #account: Uint8Array;
  readonly #journal: Journal;
  #sender?: Sender;

  /** Creates a wallet. `options` can also be just the journal, or the path of its folder. */
  constructor(
    connection: Connection,
    signer: Signer,
    options: WalletOptions | Journal | string = {},
  ) {
    bindMethods(this);
    const journal =
      typeof options === "string" || options instanceof Journal
        ? options
        : (options.journal ?? connection.paymentJournal());
    this.#connection = connection;
    this.#signer = signer;
    this.#publicKey = publicKeyOf(signer);
    this.#account = accountOf(this.#publicKey);
    this.#journal = journal instanceof Journal ? journal : Journal.inFolder(journal);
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
    return (await (await this.#getSender(deadline)).account(deadline)).balance;
  }

  /** Returns the fee that each payment costs in addition to its amount, from the genesis. */
  async fee(options?: WaitOptions): Promise<bigint> {
    return (await this.#getSender(options)).network.fee;
  }

  /**
   * Returns the largest amount that one payment can transfer now: the balance minus the fee. A
   * payment of more would block the wallet. So this waits for a proof of the balance, which takes
   * an epoch if the balance has just changed.
   */
  async payable(options?: WaitOptions): Promise<bigint> {
    const deadline = new Deadline(options);
    return (await this.#getSender(deadline)).payable(deadline);
  }

  /**
   * Pays the amount and the fee. Returns when the receipt is verified and the payment has reached
   * the stage `wait`.
   *
   * Without an idempotency key, each call makes a new payment, with one exception. If
   * `openPayments` has a payment without a key and with the same payee, amount and memo, and no
   * other call is sending it, this call resumes that payment and sets `replayed`.
   *
   * An error's kind tells you what has happened to the money:
   *
   * - `outcome_unknown`: the payment can still happen. Call again with the same values.
   * - `paid`: the payment is final, but has not reached `wait`.
   * - `void`: nothing was paid.
   * - Any other kind: this call has signed nothing that can be paid.
   *
   * With an idempotency key, the call never fails with `void`. It checks again whether another
   * device has paid with the key, and otherwise signs at the next seq. If it cannot complete that
   * search, it signs nothing and fails with `outcome_unknown`.
   *
   * A payment to an object returns with the object's verified `answer`. If the object refuses the
   * payment, the error has `refused` set, and the money is on its way back.
   */
  async pay(payee: Address, amount: bigint, options: PayOptions = {}): Promise<Payment> {
    checkOptions(options, "the third argument of `pay` has options, such as `{ memo }`");
    const [{ idempotencyKey: key, wait }, periodMs] = [options, periodOf(options)];
    const terms = termsOf(payee, amount, options.memo, key);
    if (wait !== undefined) checkStage(wait);
    const deadline = new Deadline(options);
    const sender = await this.#getSender(deadline);
    this.#checkPayee(payee, sender.network.address_prefix);

    const progress: Progress = { results: new Map(), owesResults: false };
    await this.#payRequests(sender, new Map([[key, terms]]), wait, periodMs, deadline, progress);
    const result = progress.results.get(key)!;
    if (result instanceof SmtError) throw result;
    return result;
  }

  /**
   * Makes many payments, much faster than `pay` would. Returns the payment or the error of each
   * payout, in the order of the list. Repeat the call until no error is retryable. As long as you
   * use the same journal, no idempotency key is paid twice.
   *
   * Up to 1,000 payments are signed, stored and submitted at once. A signed payment cannot be
   * withdrawn, so finish a list with the journal that began it. After that, wait two minutes before
   * you use the list's idempotency keys with another journal.
   *
   * The call throws only if it has signed nothing. It first checks that each payout is valid, and
   * that the account can afford all unpaid payouts. The error for an invalid payout has
   * `details.index`.
   */
  async payMany(payouts: readonly Payout[], options: PayManyOptions = {}): Promise<PayoutResult[]> {
    checkOptions(options, "the second argument of `payMany` has options, such as `{ timeout }`");
    const [periodMs, sender] = [periodOf(options), await this.#getSender(options)];
    const requests = [...this.#parsePayouts(payouts, sender.network.address_prefix)];
    const progress: Progress = { results: new Map(), owesResults: false };
    let cause: SmtError | undefined;
    try {
      // `#payRequests` checks only the requests that it is given, so check a longer list as a whole
      // first.
      if (requests.length > RUN_MAX)
        await this.#checkBeforeSigning(sender, new Map(requests), periodMs, new Deadline(options));
      for (let at = 0; at < requests.length; at += RUN_MAX) {
        await this.#payRequests(
          sender,
          new Map(requests.slice(at, at + RUN_MAX)),
          undefined,
          periodMs,
          new Deadline(options),
          progress,
        );
      }
    } catch (error) {
      if (!progress.owesResults) throw error;
      // Any exception that is not an `SmtError` is reported as the signer's failure.
      cause = signerError(error);
    }
    return requests.map(([key]) => payoutResultOf(progress.results.get(key) ?? cause!));
  }

  /**
   * Returns the payments whose outcome no caller has received, ordered by seq. They include
   * payments that are currently being sent.
   */
  async openPayments(options?: WaitOptions): Promise<OpenPayment[]> {
    const { log, network } = await this.#getSender(options);
    return (await log.open(await log.last())).map((entry) =>
      openPaymentOf(entry, network.address_prefix),
    );
  }

  /**
   * Resends the open payments until their outcomes are known, and returns them ordered by seq. Call
   * it when your application starts.
   *
   * A payment without an idempotency key is left out if a running call of `pay` is sending it,
   * because exactly one caller must receive it as a success.
   */
  async finishPayments(options?: WaitOptions): Promise<FinishedPayment[]> {
    const deadline = new Deadline(options);
    const sender = await this.#getSender(deadline);
    const { log, network } = sender;
    const claims: Release[] = [];
    try {
      const entries: Entry[] = [];
      if ((await log.open(await log.last())).length === 0) return [];
      await this.#withJournalLock(sender, deadline, async () => {
        for (const entry of await log.open(await log.last())) {
          const release = entry.key === undefined ? await log.claim(entry) : async () => {};
          if (!release) continue;
          claims.push(release);
          entries.push(entry);
        }
      });
      // Make the entries durable before sending them, since their writer may have died before
      // syncing.
      await log.sync();
      // Finish the entries with and without a stored outcome concurrently. If they ran in sequence,
      // an entry whose outcome or reply no node has any more would use up the time of the other
      // entries.
      const stored = await log.outcomes(entries);
      const groups = [false, true].map((isSettled) =>
        entries.filter((entry) => stored.has(entry) === isSettled),
      );
      const finish = async (group: Entry[]) =>
        this.#resultsOf(
          sender,
          group,
          // Submit the entries until their outcomes are proven, with no others ahead of them.
          await sender.settle(group, [], deadline),
          true,
          undefined,
          deadline,
        );
      const entryResults = (await Promise.all(groups.map(finish)))
        .flat()
        .sort((a, b) => Number(a.entry.payment.seq - b.entry.payment.seq));

      // Report only after all waits are over, so that no result is lost if the process is killed
      // while it waits.
      const reportedElsewhere = await report(sender, entryResults, "finishPayments");
      return entryResults
        .filter((entryResult) => !reportedElsewhere.has(entryResult))
        .map(({ entry, result }) => ({
          open: openPaymentOf(entry, network.address_prefix),
          ...payoutResultOf(result),
        }));
    } finally {
      await Promise.all(claims.map((release) => release()));
    }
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
      // `withReply` adds the object's answer to the payment, or returns its refusal as an error.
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
   * or `smt-node receipt verify`.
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
  async *incoming(options?: IncomingOptions): AsyncGenerator<IncomingPayment, void> {
    yield* this.#connection.incoming(await this.address(new Deadline(options, Infinity)), options);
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
   * payment to a registry, so it has the same errors as `pay`.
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
    return this.pay(registry, amount, { memo, timeout: deadline.leftMs, signal: deadline.signal });
  }

  /** Returns the wallet's `Sender`, which is created once the genesis has been verified. */
  async #getSender(options?: WaitOptions): Promise<Sender> {
    const network = await this.#connection.network(options);
    return (this.#sender ??= new Sender(this.#connection, network, this.#publicKey, this.#journal));
  }

  /** Throws if the payee belongs to another network, or is the payer itself. */
  #checkPayee(payee: Address, prefix: string): void {
    if (equalBytes(addressBytes(payee, prefix), this.#account))
      throw new SmtError("self_payment", "payer and payee are one account");
  }

  /** Validates the payouts and converts them to requests. An error names the payout's index. */
  #parsePayouts(payouts: readonly Payout[], prefix: string): Requests {
    if (!Array.isArray(payouts))
      throw new SmtError("invalid_value", "`payMany` takes an array of payouts");
    const requests: Requests = new Map();
    for (const [index, payout] of (payouts as (Payout | undefined)[]).entries()) {
      try {
        if (payout?.idempotencyKey === undefined)
          throw new SmtError("invalid_value", "it needs an `idempotencyKey`");
        const { payee, amount, memo, idempotencyKey: key } = payout;
        if (requests.has(key))
          throw new SmtError("invalid_value", "an earlier payout has the same idempotency key");
        requests.set(key, termsOf(payee, amount, memo, key));
        this.#checkPayee(payee, prefix);
      } catch (error) {
        throw error instanceof SmtError
          ? new SmtError(error.kind, `payout ${index}: ${error.message}`, false, {
              index: String(index),
            })
          : error;
      }
    }
    return requests;
  }

  /**
   * Pays up to `RUN_MAX` requests, and puts the result of each into `progress`. Each iteration
   * sends and reports the entries for some of the remaining requests.
   *
   * If this throws, the error applies to the requests that have no result yet. Nothing that can be
   * paid was signed for those requests.
   */
  async #payRequests(
    sender: Sender,
    requests: Requests,
    wait: Stage | undefined,
    periodMs: number,
    deadline: Deadline,
    progress: Progress,
  ): Promise<void> {
    const freshness: JournalFreshness = { isCurrent: false };
    for (const left = new Map(requests); left.size > 0;) {
      const { entries, replayed, release, settled } = await this.#send(
        sender,
        left,
        freshness,
        periodMs,
        deadline,
      );
      progress.owesResults ||= !replayed;
      freshness.isCurrent =
        (freshness.isCurrent || !replayed) &&
        entries.every((entry) => isPaid(settled.outcomes.get(entry)));
      try {
        const entryResults = await this.#resultsOf(
          sender,
          entries,
          settled,
          replayed,
          wait,
          deadline,
        );
        const reportedElsewhere = await report(sender, entryResults, "pay");
        for (const entryResult of entryResults) {
          let { entry, result, outcome } = entryResult;
          // A void payment does not finish a request with a key. The next iteration checks whether
          // another device has paid with the key at another seq, and otherwise signs again.
          if (outcome === VOID && entry.key !== undefined) continue;
          if (reportedElsewhere.has(entryResult)) {
            // This happens only in browsers without locks, where claims have no effect. If another
            // call of `pay` has reported this payment as its own, this call must still make a
            // payment.
            if ((await sender.log.reporter(entry)) === "pay") continue;
            if (outcome !== VOID && !(result instanceof SmtError && result.refused))
              result = paidError(outcome!, "`finishPayments` has returned it");
          }
          progress.owesResults ||= entryResult.isClosedHere ?? false;
          progress.results.set(entry.key, result);
          left.delete(entry.key);
        }
      } finally {
        await release?.();
      }
    }
  }

  /**
   * Finds or signs the entries for some of the requests, and submits them until their outcomes are
   * proven. A failure to submit is returned in `settled.cause`. The caller must call the result's
   * `release`, if it has one.
   */
  async #send(
    sender: Sender,
    requests: Requests,
    freshness: JournalFreshness,
    periodMs: number,
    deadline: Deadline,
  ): Promise<Chosen & { settled: Settled }> {
    const { log } = sender;
    const settle = async (chosen: Chosen) => {
      try {
        if (chosen.cause) throw chosen.cause;
        // An earlier call's entries may be blocked by pending entries with lower seqs, which are
        // then submitted too. They also need a sync, because their writer may have died before it.
        const ahead = chosen.replayed ? await log.unsettled(await log.last()) : [];
        if (chosen.replayed) await log.sync();
        return { ...chosen, settled: await sender.settle(chosen.entries, ahead, deadline) };
      } catch (cause) {
        return { ...chosen, settled: { outcomes: new Map(), cause } };
      }
    };
    // Keys that are in the journal need neither a signature nor a claim, so they skip the queue.
    const known =
      !requests.has(undefined) && (await this.#findEarlier(sender, await log.last(), requests));
    if (known) return settle(known);
    const choose = () => this.#findOrSign(sender, requests, freshness, periodMs, deadline);
    return this.#enqueue(sender, deadline, async () =>
      settle(await this.#withJournalLock(sender, deadline, choose)),
    );
  }

  /**
   * Runs the checks that precede signing, such as for sufficient funds, on any number of requests
   * with keys. It signs nothing, and removes the requests that the journal has from `requests`.
   */
  #checkBeforeSigning(
    sender: Sender,
    requests: Requests,
    periodMs: number,
    deadline: Deadline,
  ): Promise<void> {
    const check = async () => {
      const last = await sender.log.last();
      for (const { key } of (await this.#findEarlier(sender, last, requests))?.entries ?? [])
        requests.delete(key);
      if (requests.size > 0)
        await this.#plan(
          sender,
          last,
          // This finishes the pending payments, and returns the balance and the next seq.
          await sender.prepare(last, deadline),
          requests,
          periodMs,
          deadline,
        );
    };
    return this.#enqueue(sender, deadline, () => this.#withJournalLock(sender, deadline, check));
  }

  /** Runs `work` under the lock on the payer's journal, which other processes and tabs share. */
  #withJournalLock<T>({ log }: Sender, deadline: Deadline, work: () => Promise<T>): Promise<T> {
    return log.inTurn((pause) => this.#connection.until(pause, deadline), work);
  }

  /**
   * Runs `work` after the payer's earlier calls on this connection are done. Without this queue, a
   * call would find the previous call's payment pending in the journal, and submit it too.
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
   * Returns the journal's entries that some of the requests should resume, or undefined if there
   * are none.
   *
   * A request with a key matches the entry with that key, unless the entry is void. It is an error
   * if their terms differ. A request without a key matches an open entry that has no key and equal
   * terms, if that entry can be claimed.
   */
  async #findEarlier(
    { log }: Sender,
    last: Run | undefined,
    requests: Requests,
  ): Promise<Chosen | undefined> {
    const terms = requests.get(undefined);
    if (!terms) {
      const entries = await log.withKeys([...requests.keys()] as string[], last);
      for (const entry of entries) checkTerms(entry, requests);
      // Any other open entry with a requested key is void. Mark it as reported, because this call
      // replaces it.
      const live = new Set(entries.map(({ key }) => key));
      await log.report(
        (await log.open(last)).filter(({ key }) => requests.has(key) && !live.has(key)),
        "pay",
      );
      return entries.length > 0 ? { entries, replayed: true } : undefined;
    }
    for (const entry of await log.open(last)) {
      const release = entry.key === undefined && hasTerms(entry, terms) && (await log.claim(entry));
      if (release) return { entries: [entry], replayed: true, release };
    }
    return undefined;
  }

  /**
   * Works out which requests need a new payment, and throws unless the account can afford them.
   * Returns the `nonces` that are derived from the requests' keys, and in `found` the payments that
   * other devices have already made with these nonces.
   */
  async #plan(
    sender: Sender,
    last: Run | undefined,
    { balance, nextSeq }: Account,
    requests: Requests,
    periodMs: number,
    deadline: Deadline,
  ) {
    await checkAncestors(sender, requests, nextSeq);
    const nonces = new Map<string | undefined, Uint8Array>();
    for (const key of requests.keys())
      if (key !== undefined) nonces.set(key, nonceOf(this.#publicKey, key));
    const searched =
      nonces.size > 0 &&
      periodMs > 0 &&
      (await sender.search(
        last,
        nextSeq,
        [...nonces.values()].map(bytesToHex),
        periodMs,
        deadline,
      ));
    let [found, count, amount] = [[] as (Found & Keyed)[], 0n, 0n];
    for (const [key, terms] of requests) {
      const made = searched && searched.get(bytesToHex(nonces.get(key)!));
      if (made) found.push({ ...made, key });
      else [count, amount] = [count + 1n, amount + terms.amount];
    }
    for (const made of found) checkTerms(made, requests);
    const fees = count * sender.network.fee;
    if (balance >= amount + fees) return { nonces, found };
    const needs =
      count === 1n
        ? `the payment needs ${amount} and a fee of`
        : `the ${count} payments need ${amount} and fees of`;
    throw new SmtError("insufficient_funds", `the account has ${balance}, ${needs} ${fees}`);
  }

  /**
   * Returns the entries to send next. The caller holds the journal's lock.
   *
   * Earlier payments for the requests come first, from the journal or from another device. If there
   * are none, this signs and stores a new run. The run covers all requests if that is safe (see
   * `JournalFreshness`), and otherwise only the first request. If another writer adds a run in the
   * meantime, this starts over.
   */
  async #findOrSign(
    sender: Sender,
    requests: Requests,
    freshness: JournalFreshness,
    periodMs: number,
    deadline: Deadline,
  ): Promise<Chosen> {
    const { log, network } = sender;
    for (;;) {
      const last = await log.last();
      const earlier = await this.#findEarlier(sender, last, requests);
      if (earlier) return earlier;

      // Finish the pending payments of the last run, and get the balance and the next seq.
      const account = await sender.prepare(last, deadline);
      if ((await log.last())?.number !== last?.number) continue;
      const { nonces, found } = await this.#plan(
        sender,
        last,
        account,
        requests,
        periodMs,
        deadline,
      );
      const before = last?.entries.at(-1);
      freshness.isCurrent &&=
        before?.payment.seq === account.nextSeq - 1n &&
        isPaid((await log.outcomes([before])).get(before));
      // `adopt` stores the other devices' payments in this journal, with their receipts.
      if (found.length > 0) return { entries: await log.adopt(found), replayed: true };
      const canSignSeveral =
        freshness.isCurrent &&
        requests.size > 1 &&
        (await sender.isRecentlyUnused(account.nextSeq, deadline));
      const sign = async () => {
        const signed: Keyed[] = [];
        for (const [key, terms] of [...requests].slice(0, canSignSeveral ? RUN_MAX : 1)) {
          deadline.check();
          const record = paymentRecord(
            network.network,
            this.#publicKey,
            account.nextSeq + BigInt(signed.length),
            terms,
            nonces.get(key),
          );
          signed.push({
            payment: readPayment(
              new Reader(await signRecord(this.#signer, PAYMENT_CONTEXT, record)),
            ),
            key,
          });
        }
        return signed;
      };
      const signed = await this.#connection.until(sign(), deadline);
      // A run also records the numbers of the earlier runs that still have open entries.
      const run = runOf(last ? last.number + 1 : 0, signed, [
        ...new Set((await log.open(last)).map(({ number }) => number)),
      ]);

      const { entries } = run;
      const release = requests.has(undefined) ? await log.claim(entries[0]!) : undefined;
      let isStored = false;
      try {
        isStored = await log.append(last, run);
        if (isStored) return { entries, replayed: false, release };
      } catch (cause) {
        // The failed write might still have stored the run, and a later call would then send it.
        // Throwing means that nothing can be paid, so throw only if the run is certainly absent.
        const isCertainlyAbsent = await log.last().then(
          (found) => found?.number === last?.number,
          () => false,
        );
        if (isCertainlyAbsent) throw cause;
        return { entries, replayed: false, cause };
      } finally {
        if (!isStored) await release?.();
      }
    }
  }

  /**
   * Converts the entries' outcomes to results for the application, and waits until each final
   * payment has reached the stage `wait`. By default, only payments to objects wait beyond `final`.
   */
  async #resultsOf(
    sender: Sender,
    entries: Entry[],
    { outcomes, cause }: Settled,
    replayed: boolean,
    wait: Stage | undefined,
    deadline: Deadline,
  ): Promise<EntryResult[]> {
    const entryResults = entries.map((entry): EntryResult => {
      const outcome = outcomes.get(entry);
      return {
        entry,
        outcome,
        result: !outcome
          ? outcomeUnknownError(entry, cause)
          : outcome === VOID
            ? voidError(entry)
            : paymentOf(entry, outcome, replayed),
      };
    });
    // An object can still refuse a payment that is final, so wait for its reply by default.
    const stageOf = ({ entry }: EntryResult) =>
      wait ?? (isObject(entry.payment.payee) ? "credited" : "final");
    const waiting = entryResults.filter(
      (entryResult) =>
        !(entryResult.result instanceof SmtError) && stageOf(entryResult) !== "final",
    );
    const work = async () => {
      for (let entryResult; (entryResult = waiting.pop());) {
        try {
          entryResult.result = await this.#awaitStage(
            sender,
            entryResult.entry,
            entryResult.result as Payment,
            stageOf(entryResult),
            deadline,
          );
        } catch (error) {
          [entryResult.result, entryResult.outcome] = [
            outcomeUnknownError(entryResult.entry, error),
            undefined,
          ];
        }
      }
    };
    await Promise.all(Array.from({ length: Math.min(waiting.length, WAITS_MAX) }, work));
    return entryResults;
  }

  /**
   * Waits until a final payment has reached a later stage, and returns the payment.
   *
   * If the payee is an object, a refusal is returned as an error, and a failed wait throws, because
   * the entry must stay open until the reply is known. For any other payee, a failed wait returns
   * the error `paid`.
   */
  async #awaitStage(
    sender: Sender,
    entry: Entry,
    payment: Payment,
    wait: Stage,
    deadline: Deadline,
  ): Promise<Payment | SmtError> {
    if (isObject(entry.payment.payee))
      return withReply(payment, await sender.reply(entry, payment, deadline));
    return this.reach(payment, wait, deadline).catch(({ message }) =>
      paidError(payment, `waiting until it is ${wait} has failed: ${message}`),
    );
  }
}

/**
 * Validates a request, and returns its terms. A payment that nodes would reject as malformed must
 * never be signed, because it would get no proven outcome and so would stay open.
 */
function termsOf(
  payee: Address,
  amount: bigint,
  given: PayOptions["memo"] = "",
  key?: string,
): Terms {
  const address = addressBytes(payee);
  // Encoding checks that `amount` is a valid u64. The empty address prefix is not used.
  t.u64.write(amount, "");
  if (amount === 0n) throw new SmtError("amount_zero", "the amount is 0");
  if (typeof given !== "string" && !isBytes(given))
    throw new SmtError("invalid_value", "a memo is a text or a Uint8Array");
  const memo = typeof given === "string" ? utf8ToBytes(given) : Uint8Array.from(given);
  const bytesMax = memoBytesMax(address, memo);
  if (memo.length > bytesMax)
    throw new SmtError("memo_too_long", `a memo has at most ${bytesMax} bytes, not ${memo.length}`);
  // Reject lone surrogates, because keys that differ only in them have the same UTF-8 bytes.
  const isKey =
    typeof key === "string" &&
    key !== "" &&
    utf8ToBytes(key).length <= KEY_BYTES_MAX &&
    !/\p{Surrogate}/u.test(key);
  if (key !== undefined && !isKey)
    throw new SmtError(
      "invalid_value",
      `an idempotency key is a text of 1 to ${KEY_BYTES_MAX} bytes`,
    );
  return { payee: address, amount, memo };
}

/**
 * Marks the entries that have an outcome as reported. Returns the results of the entries without a
 * key that another call had already reported. If the journal fails, the results that were to be
 * reported become `outcome_unknown`.
 */
async function report(
  { log }: Sender,
  entryResults: EntryResult[],
  by: Reporter,
): Promise<Set<EntryResult>> {
  const closing = entryResults.filter(({ outcome }) => outcome);
  try {
    const firsts = await log.report(
      closing.map(({ entry }) => entry),
      by,
    );
    for (const entryResult of closing) entryResult.isClosedHere = firsts.has(entryResult.entry);
    return new Set(closing.filter(({ entry }) => entry.key === undefined && !firsts.has(entry)));
  } catch (error) {
    for (const entryResult of closing)
      [entryResult.result, entryResult.outcome] = [
        outcomeUnknownError(entryResult.entry, error),
        undefined,
      ];
    return new Set();
  }
}

/** Throws if the options are not an object, for example if a memo was passed in their place. */
function checkOptions(options: object, advice: string): void {
  if (typeof options !== "object" || options === null || isBytes(options))
    throw new SmtError("invalid_value", advice);
}

/** Returns the validated idempotency period in milliseconds, or its default. */
function periodOf({ idempotencyPeriod: periodMs = IDEMPOTENCY_PERIOD_MS }: PayManyOptions): number {
  if (typeof periodMs !== "number" || !(periodMs >= 0))
    throw new SmtError(
      "invalid_value",
      "an idempotency period is a number of milliseconds, and not negative",
    );
  return periodMs;
}

const isPaid = (outcome?: FinalPayment | string): boolean =>
  outcome !== undefined && outcome !== VOID;

const payoutResultOf = (result: Payment | SmtError): PayoutResult =>
  result instanceof SmtError ? { error: result } : { payment: result };

/** Throws unless `wait` is a `Stage`, since callers in JavaScript can pass any value. */
function checkStage(wait: Stage): void {
  if (!Object.hasOwn(REACHED, wait))
    throw new SmtError(
      "invalid_value",
      'the stage to wait for is "final", "snapshotted" or "credited"',
    );
}

/**
 * Throws `signed_before_restart` if a request might have been paid before the network was restarted
 * with a new genesis. `ancestors` are the payer's logs for the earlier networks.
 *
 * A matching entry there is certainly unpaid if it is void, if its seq is still unused, or if this
 * journal has paid that seq on the new network. Any other match causes the error. A match without a
 * key is marked as reported, so it causes the error only once.
 */
async function checkAncestors(
  { log, ancestors }: Sender,
  requests: Requests,
  nextSeq: bigint,
): Promise<void> {
  for (const old of ancestors) {
    const [last, terms] = [await old.last(), requests.get(undefined)];
    const entries = terms
      ? (await old.open(last)).filter((entry) => entry.key === undefined && hasTerms(entry, terms))
      : await old.withKeys([...requests.keys()] as string[], last);
    const outcomes = await old.outcomes(entries);
    for (const entry of entries) {
      const { seq, id } = entry.payment;
      const isCertainlyUnpaid =
        outcomes.get(entry) === VOID || nextSeq <= seq || (await log.isPaid(seq));
      if (isCertainlyUnpaid) continue;
      if (terms) await old.report([entry], "pay");
      const advice = terms
        ? "Repeating the request makes a second payment"
        : `Use another idempotency key than "${entry.key}" for another payment`;
      const known =
        outcomes.get(entry) !== undefined
          ? "It was paid on the old network, and this wallet has its receipt. If it was " +
            "among the last payments, the restart's report shows whether it counts"
          : "So it may be paid. The restart's report and the old network's archive " +
            "show whether it is";
      const message =
        `this request was signed as payment ${bytesToHex(id)} before the network's restart, ` +
        `and its seq ${seq} is used. ${known}. ${advice}; nothing was signed`;
      throw new SmtError("signed_before_restart", message);
    }
  }
}

const hasTerms = ({ payment }: Keyed, { payee, amount, memo }: Terms) =>
  equalBytes(payment.payee, payee) && payment.amount === amount && equalBytes(payment.memo, memo);

const keyOf = ({ key }: Entry) => (key === undefined ? {} : { idempotencyKey: key });

/** Returns the details that identify a payment in an error. */
const detailsOf = ({ payment, key }: Keyed) => ({
  id: bytesToHex(payment.id),
  ...(key !== undefined && { idempotency_key: key }),
});

/** Builds the application's result for an entry whose receipt is verified. */
const paymentOf = (entry: Entry, proven: FinalPayment, replayed: boolean): Payment => ({
  ...proven,
  stage: "final",
  bytes: bytesToHex(entry.payment.bytes),
  ...keyOf(entry),
  replayed,
});

/** Converts an entry to the public type for an open payment. */
function openPaymentOf(entry: Entry, prefix: string): OpenPayment {
  const { id, seq, payee, amount, memo } = entry.payment;
  return {
    id: bytesToHex(id),
    seq,
    payee: addressText(payee, prefix),
    amount,
    memo,
    memoText: memoTextOf(memo),
    ...keyOf(entry),
  };
}

/** Creates the error for an entry that stays open because of `cause`. */
function outcomeUnknownError(entry: Entry, cause: unknown): SmtError {
  const same = entry.key === undefined ? "the same values" : "the same idempotency key";
  const message =
    `the payment may still happen, so call \`pay\` again with ${same}, or \`finishPayments\`: ` +
    `${(cause as Error).message}`;
  return new SmtError("outcome_unknown", message, true, detailsOf(entry));
}

/** Throws if an earlier payment has other terms than the request with the same key. */
function checkTerms(entry: Keyed, requests: Requests): void {
  if (hasTerms(entry, requests.get(entry.key)!)) return;
  throw new SmtError(
    "idempotency_mismatch",
    "this idempotency key belongs to a payment with another payee, amount or memo",
    false,
    detailsOf(entry),
  );
}

/** Creates the error for an entry whose seq was consumed without it. */
function voidError(entry: Entry): SmtError {
  const advice =
    entry.key === undefined ? "" : "; to pay, call `pay` again with the same idempotency key";
  return new SmtError(
    "void",
    "nothing was paid, " +
      `because the key has signed something else at seq ${entry.payment.seq}${advice}`,
    false,
    detailsOf(entry),
  );
}

/** Creates the error for a payment that is final, although the call cannot return it. */
const paidError = ({ id }: FinalPayment, why: string) =>
  new SmtError("paid", `the payment is final, so do not repeat it; ${why}`, false, { id }, "final");
