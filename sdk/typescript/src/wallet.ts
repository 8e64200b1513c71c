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

/** Stages that a payment can be awaited at. It has left the account at `final`; its payee can spend it at `credited`. */
export type Stage = "final" | "snapshotted" | "credited";

export interface WalletOptions {
  /** A journal, or the path of its folder. By default `Journal.durable()`. All wallets of a key need the same one. */
  journal?: Journal | string;
}

/** `timeout` is 30 seconds by default. */
export interface PayOptions extends WaitOptions {
  /** At most 64 bytes. Everybody can read it. */
  memo?: string | Uint8Array;
  /** Names this purchase, in 1 to 255 bytes. Every call with it gives the same payment, also on other devices. Others can confirm a guess of it. */
  idempotencyKey?: string;
  /** How far back to search for a payment that another device has made with that key, in milliseconds. By default 24 hours; 0 turns the search off. */
  idempotencyPeriod?: number;
  /** By default `final` if the payee is a key. A payment to an object waits for the object's outcome, unless this is `final`. */
  wait?: Stage;
}

/** One payment of `payMany`. The fields are those of `pay`. */
export interface Payout {
  payee: Address;
  amount: bigint;
  idempotencyKey: string;
  memo?: string | Uint8Array;
}

/** `timeout` applies to each run of 1,000 payments, and is 30 seconds by default. */
export type PayManyOptions = Pick<PayOptions, "idempotencyPeriod" | "timeout" | "signal">;

/** What has become of a payout: either `payment`, or the `error` that `pay` would have thrown. */
export type PayoutResult =
  { payment: Payment; error?: undefined } | { payment?: undefined; error: SmtError };

/** The options of buying gas or storage. */
export interface BuyOptions extends WaitOptions {
  /** A key gets it in the shard of this address. By default that is the endpoint's shard. */
  near?: Address | undefined;
}

/** A payment of this wallet whose receipt has been verified. */
export interface Payment extends FinalPayment {
  /** The stage that was awaited. `final` is proven, and so is `credited` for an object; otherwise it is the endpoint's word. */
  stage: Stage;
  /** The history receipt of the object's reply in hex, which proves `answer`. */
  replyReceipt?: string;
  /** The signed payment, in hex. */
  bytes: string;
  idempotencyKey?: string;
  /** An earlier call has signed it, perhaps on another device. */
  replayed: boolean;
}

/** A signed payment whose outcome no caller has received. It may be paid already. */
export interface OpenPayment extends Pick<
  FinalPayment,
  "id" | "seq" | "payee" | "amount" | "memo" | "memoText"
> {
  idempotencyKey?: string;
}

/** What `finishPayments` has found: either `payment` or `error`. After `outcome_unknown` the payment is still open. */
export interface FinishedPayment {
  open: OpenPayment;
  payment?: Payment;
  error?: SmtError;
}

/** The terms of some payments, by their idempotency keys. A request without a key is alone. */
type Requests = Map<string | undefined, Terms>;

/**
 * An endpoint can name an old seq, which hides later payments from the search for keys. Then a run of one loses its seq, but the end of a
 * longer one would be paid. So a longer one needs `isCurrent`. That may rest on an old receipt, because a key determines its nonce. So the
 * run also needs a recent account proof whose next seq is not above the run's first. Until then, payments go one at a time.
 */
interface Footing {
  /** Whether a payment that this call has signed is final, and no seq has gone to another journal or become void since. */
  isCurrent: boolean;
}

/** What has become of the requests of one call. */
interface Progress {
  /** By their idempotency keys. */
  results: Map<string | undefined, Payment | SmtError>;
  /** Whether the call has signed a payment, or closed an open one. An error must not hide its results then. */
  owesResults: boolean;
}

/** What a caller gets for a payment. */
interface End {
  entry: Entry;
  result: Payment | SmtError;
  /** Absent if the payment must stay open. */
  outcome?: Outcome;
  /** Whether this call has closed it, so that it is no longer among the open payments. */
  isClosedHere?: boolean;
}

/** The journal's entries for some of a call's requests. */
interface Chosen {
  entries: Entry[];
  replayed: boolean;
  /** Ends the call's claim on a payment without a key. */
  release?: Release;
  /** The error of a write that may have stored the entries. They must not be sent then. */
  cause?: unknown;
}

const KEY_BYTES_MAX = 255;
/** Most payments of one call that wait for a later stage or a reply at the same time. */
const WAITS_MAX = 64;
/** The stages of the node that satisfy each of ours. */
const REACHED: Record<Stage, string[]> = {
  final: [],
  snapshotted: ["snapshotted", "credited", "proven"],
  credited: ["credited", "proven"],
};

/** The end of the line of each payer's calls on a connection. A call waits for the one before, instead of sending its payment too. */
const lines = new WeakMap<Connection, Map<Address, Promise<unknown>>>();

/**
 * Payments of one key.
 *
 * A payment is in the journal before it leaves the process, and is only ever resent as the same bytes. It is paid once its receipt is
 * verified against the genesis, and void once a proof shows that something else has taken its seq. Nothing else that an endpoint says
 * ends it. Payments go in runs, which are signed, stored and submitted together, and an open run is finished before the next is signed.
 * A single payment is a run of one.
 *
 * A wallet needs the verified network: without the connection's option `genesis` it works only on development networks (`no_genesis`).
 */
export class Wallet {
  readonly #connection: Connection;
  readonly #signer: Signer;
  readonly #publicKey: Uint8Array;
  readonly #account: Uint8Array;
  readonly #journal: Journal;
  #sender?: Sender;

  /** `options` can also be just the journal, or the path of its folder. */
  constructor(
    connection: Connection,
    signer: Signer,
    options: WalletOptions | Journal | string = {},
  ) {
    bindMethods(this);
    const journal =
      typeof options === "string" || options instanceof Journal
        ? options
        : (options.journal ?? Journal.durable());
    this.#connection = connection;
    this.#signer = signer;
    this.#publicKey = publicKeyOf(signer);
    this.#account = accountOf(this.#publicKey);
    this.#journal = journal instanceof Journal ? journal : Journal.inFolder(journal);
  }

  async address(options?: WaitOptions): Promise<Address> {
    return (await this.#open(options)).address;
  }

  /** What can be spent now, according to the endpoint. It reflects this wallet's finished payments. */
  async balance(options?: WaitOptions): Promise<bigint> {
    const deadline = new Deadline(options);
    return (await (await this.#open(deadline)).account(deadline)).balance;
  }

  /** What each payment costs beside its amount, according to the genesis. */
  async fee(options?: WaitOptions): Promise<bigint> {
    return (await this.#open(options)).network.fee;
  }

  /** The most that one payment can carry now: the balance less the fee. */
  async payable(options?: WaitOptions): Promise<bigint> {
    const deadline = new Deadline(options);
    const most = (await this.balance(deadline)) - (await this.fee(deadline));
    return most > 0n ? most : 0n;
  }

  /**
   * Pays the amount and the fee, and returns when the receipt is verified and the payment has reached `wait`.
   *
   * Without an idempotency key each call is a new payment, unless an open one without a key has equal terms and nobody is sending it:
   * that one is continued, with `replayed`.
   *
   * After the error `outcome_unknown` the payment may still happen: call again with the same values. After `paid` it is final, but has
   * not reached `wait`. After `void` nothing was paid. After any other error this call has signed nothing that can be paid.
   *
   * With an idempotency key there is no `void`: the call searches for the key again, and signs at the next seq. If that search is
   * incomplete, it signs nothing and fails with `outcome_unknown`.
   *
   * A payment to an object returns with the object's verified `answer`. If the object refuses it, the error has `refused` set, and the money
   * is on its way back.
   */
  async pay(payee: Address, amount: bigint, options: PayOptions = {}): Promise<Payment> {
    checkOptions(options, "the third argument of `pay` has options, such as `{ memo }`");
    const [{ idempotencyKey: key, wait }, periodMs] = [options, periodOf(options)];
    const terms = termsOf(payee, amount, options.memo, key);
    if (wait !== undefined) checkStage(wait);
    const deadline = new Deadline(options);
    const sender = await this.#open(deadline);
    this.#checkPayee(payee, sender.network.address_prefix);

    const progress: Progress = { results: new Map(), owesResults: false };
    await this.#run(sender, new Map([[key, terms]]), wait, periodMs, deadline, progress);
    const result = progress.results.get(key)!;
    if (result instanceof SmtError) throw result;
    return result;
  }

  /**
   * Makes many payments, much faster than `pay` would, and returns the payment or the error of each, in the order of the list. Repeat the
   * call until no error is retryable: with one journal, no idempotency key is paid twice.
   *
   * It signs, stores and submits up to 1,000 payments at once. A signed payment cannot be withdrawn, so finish a list with the journal
   * that began it. Use its keys with another journal only two minutes after that.
   *
   * It throws only if it has signed nothing. It first checks each payout, and that the account can afford all that are unpaid. For an
   * invalid one, the details have its `index`.
   */
  async payMany(payouts: readonly Payout[], options: PayManyOptions = {}): Promise<PayoutResult[]> {
    checkOptions(options, "the second argument of `payMany` has options, such as `{ timeout }`");
    const [periodMs, sender] = [periodOf(options), await this.#open(options)];
    const requests = [...this.#requests(payouts, sender.network.address_prefix)];
    const progress: Progress = { results: new Map(), owesResults: false };
    let cause: SmtError | undefined;
    try {
      // A run checks only its own payments.
      if (requests.length > RUN_MAX)
        await this.#check(sender, new Map(requests), periodMs, new Deadline(options));
      for (let at = 0; at < requests.length; at += RUN_MAX) {
        await this.#run(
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
      cause = signerError(error);
    }
    return requests.map(([key]) => eitherOf(progress.results.get(key) ?? cause!));
  }

  /** The payments whose outcome no caller has received, by seq. Those that a call is sending now are among them. */
  async openPayments(options?: WaitOptions): Promise<OpenPayment[]> {
    const { log, network } = await this.#open(options);
    return (await log.open(await log.last())).map((entry) => openOf(entry, network.address_prefix));
  }

  /**
   * Drives the open payments to their end, and returns them by seq. Call it when your application starts. A payment without a key is left
   * out if a living call of `pay` is sending it, because exactly one caller gets it as its success.
   */
  async finishPayments(options?: WaitOptions): Promise<FinishedPayment[]> {
    const deadline = new Deadline(options);
    const sender = await this.#open(deadline);
    const { log, network } = sender;
    const claims: Release[] = [];
    try {
      const entries: Entry[] = [];
      if ((await log.open(await log.last())).length === 0) return [];
      await this.#inTurn(sender, deadline, async () => {
        for (const entry of await log.open(await log.last())) {
          const release = entry.key === undefined ? await log.claim(entry) : async () => {};
          if (!release) continue;
          claims.push(release);
          entries.push(entry);
        }
      });
      await log.sync();
      // At once, so that one whose outcome or reply no node knows any more does not use up the time of the others.
      const stored = await log.outcomes(entries);
      const groups = [false, true].map((isSettled) =>
        entries.filter((entry) => stored.has(entry) === isSettled),
      );
      const finish = async (group: Entry[]) =>
        this.#ends(
          sender,
          group,
          await sender.settle(group, [], deadline),
          true,
          undefined,
          deadline,
        );
      const ends = (await Promise.all(groups.map(finish)))
        .flat()
        .sort((a, b) => Number(a.entry.payment.seq - b.entry.payment.seq));

      // Nothing is noted as reported before all are known, so that a kill during the wait loses none.
      const taken = await report(sender, ends, "finishPayments");
      return ends
        .filter((end) => !taken.has(end))
        .map(({ entry, result }) => ({
          open: openOf(entry, network.address_prefix),
          ...eitherOf(result),
        }));
    } finally {
      await Promise.all(claims.map((release) => release()));
    }
  }

  /** Waits until the endpoint says that a payment has reached a stage. For a payment to an object, it waits for the outcome as `pay` does. */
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
    // The answer to the same bytes is the stage that they have reached.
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

  /** Fetches and verifies the receipt of any final payment. Returns it in hex, for `verifyReceipt` or `smt-node receipt verify`. */
  async receipt(id: string, options?: WaitOptions): Promise<string> {
    if (!isHex(id) || id.length !== 64)
      throw new SmtError("invalid_value", "the id of a payment has 64 hex digits");
    const deadline = new Deadline(options);
    const { network } = await this.#open(deadline);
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

  /** `Connection.history` of this wallet's address. */
  async *history(options?: WaitOptions): AsyncGenerator<HistoryEntry, void> {
    yield* this.#connection.history(await this.address(options), options);
  }

  /** `Connection.incoming` of this wallet's address. */
  async *incoming(options?: IncomingOptions): AsyncGenerator<IncomingPayment, void> {
    yield* this.#connection.incoming(await this.address(new Deadline(options, Infinity)), options);
  }

  /** Takes money from the faucet of a development or test network. It is tried once. */
  async faucet(amount?: bigint, options?: WaitOptions): Promise<void> {
    if (amount !== undefined) t.u64.write(amount, "");
    const deadline = new Deadline(options);
    await this.#connection.call(
      "smt_faucet",
      { address: await this.address(deadline), amount: amount?.toString() },
      deadline,
    );
  }

  /** Buys gas for `amount`, for an object or a key. It is a payment to a registry, and fails as `pay` does. */
  buyGas(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment> {
    return this.#buy(holder, amount, " gas", options);
  }

  /** Like `buyGas`, but buys as many units of storage as the amount pays for. The rest comes back. */
  buyStorage(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment> {
    return this.#buy(holder, amount, "", options);
  }

  async #buy(
    holder: Address,
    amount: bigint,
    goods: string,
    options: BuyOptions = {},
  ): Promise<Payment> {
    const deadline = new Deadline(options);
    const { address_prefix } = await this.#connection.network(deadline);
    const bytes = addressBytes(holder, address_prefix);
    const near =
      options.near === undefined ? undefined : addressBytes(options.near, address_prefix);
    const registry = await findRegistry(this.#connection, deadline, isObject(bytes) ? bytes : near);
    const memo = addressText(bytes, address_prefix).slice(address_prefix.length + 1) + goods;
    return this.pay(registry, amount, { memo, timeout: deadline.leftMs, signal: deadline.signal });
  }

  async #open(options?: WaitOptions): Promise<Sender> {
    const network = await this.#connection.network(options);
    return (this.#sender ??= new Sender(this.#connection, network, this.#publicKey, this.#journal));
  }

  /** Refuses a payee of another network, and the payer itself. */
  #checkPayee(payee: Address, prefix: string): void {
    if (equalBytes(addressBytes(payee, prefix), this.#account))
      throw new SmtError("self_payment", "payer and payee are one account");
  }

  /** Checks the form of each payout. */
  #requests(payouts: readonly Payout[], prefix: string): Requests {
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

  /** Gets a result for each request. An error concerns those that have none, and for which nothing was signed that can be paid. */
  async #run(
    sender: Sender,
    requests: Requests,
    wait: Stage | undefined,
    periodMs: number,
    deadline: Deadline,
    progress: Progress,
  ): Promise<void> {
    const footing: Footing = { isCurrent: false };
    for (const left = new Map(requests); left.size > 0;) {
      const { entries, replayed, release, settled } = await this.#send(
        sender,
        left,
        footing,
        periodMs,
        deadline,
      );
      progress.owesResults ||= !replayed;
      footing.isCurrent =
        (footing.isCurrent || !replayed) &&
        entries.every((entry) => isPaid(settled.outcomes.get(entry)));
      try {
        const ends = await this.#ends(sender, entries, settled, replayed, wait, deadline);
        const taken = await report(sender, ends, "pay");
        for (const end of ends) {
          let { entry, result, outcome } = end;
          // Another device may have paid with this key at another seq, so a void payment does not end the request.
          if (outcome === VOID && entry.key !== undefined) continue;
          if (taken.has(end)) {
            // Only where tabs have no locks. If an equal call has taken this payment for its own, this call is still owed one.
            if ((await sender.log.reporter(entry)) === "pay") continue;
            if (outcome !== VOID && !(result instanceof SmtError && result.refused))
              result = paid(outcome!, "`finishPayments` has returned it");
          }
          progress.owesResults ||= end.isClosedHere ?? false;
          progress.results.set(entry.key, result);
          left.delete(entry.key);
        }
      } finally {
        await release?.();
      }
    }
  }

  /** Finds the payments of some requests, or else signs some, and gets their outcomes. The caller ends the claim. */
  async #send(
    sender: Sender,
    requests: Requests,
    footing: Footing,
    periodMs: number,
    deadline: Deadline,
  ): Promise<Chosen & { settled: Settled }> {
    const { log } = sender;
    const settle = async (chosen: Chosen) => {
      try {
        if (chosen.cause) throw chosen.cause;
        const ahead = chosen.replayed ? await log.unsettled(await log.last()) : [];
        if (chosen.replayed) await log.sync();
        return { ...chosen, settled: await sender.settle(chosen.entries, ahead, deadline) };
      } catch (cause) {
        return { ...chosen, settled: { outcomes: new Map(), cause } };
      }
    };
    const known =
      !requests.has(undefined) && (await this.#earlier(sender, await log.last(), requests));
    if (known) return settle(known);
    const choose = () => this.#choose(sender, requests, footing, periodMs, deadline);
    return this.#inLine(sender, deadline, async () =>
      settle(await this.#inTurn(sender, deadline, choose)),
    );
  }

  /** Fails as a run would before it signs, but for any number of requests with keys. It signs nothing. */
  #check(sender: Sender, requests: Requests, periodMs: number, deadline: Deadline): Promise<void> {
    const check = async () => {
      const last = await sender.log.last();
      for (const { key } of (await this.#earlier(sender, last, requests))?.entries ?? [])
        requests.delete(key);
      if (requests.size > 0)
        await this.#plan(
          sender,
          last,
          await sender.prepare(last, deadline),
          requests,
          periodMs,
          deadline,
        );
    };
    return this.#inLine(sender, deadline, () => this.#inTurn(sender, deadline, check));
  }

  #inTurn<T>({ log }: Sender, deadline: Deadline, work: () => Promise<T>): Promise<T> {
    return log.inTurn((pause) => this.#connection.until(pause, deadline), work);
  }

  async #inLine<T>({ address }: Sender, deadline: Deadline, work: () => Promise<T>): Promise<T> {
    const payers = lines.get(this.#connection) ?? new Map<Address, Promise<unknown>>();
    lines.set(this.#connection, payers);
    const before = payers.get(address) ?? Promise.resolve();
    const done = this.#connection.until(before, deadline).then(work);
    const end = Promise.allSettled([before, done]).then(
      () => void (payers.get(address) === end && payers.delete(address)),
    );
    payers.set(address, end);
    return done;
  }

  /** The earlier payments that some of the requests continue, if there are any. */
  async #earlier(
    { log }: Sender,
    last: Run | undefined,
    requests: Requests,
  ): Promise<Chosen | undefined> {
    const terms = requests.get(undefined);
    if (!terms) {
      const entries = await log.withKeys([...requests.keys()] as string[], last);
      for (const entry of entries) checkTerms(entry, requests);
      // What else is open under these keys is void, and this call replaces it.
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

  /** Returns the nonces of the requests' keys, and the payments that other devices have made with them. The account must afford all others. */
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

  /** Continues the earlier payments of some requests, or else signs and stores a new one for the first, or for each if a run is safe. */
  async #choose(
    sender: Sender,
    requests: Requests,
    footing: Footing,
    periodMs: number,
    deadline: Deadline,
  ): Promise<Chosen> {
    const { log, network } = sender;
    for (;;) {
      const last = await log.last();
      const earlier = await this.#earlier(sender, last, requests);
      if (earlier) return earlier;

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
      footing.isCurrent &&=
        before?.payment.seq === account.nextSeq - 1n &&
        isPaid((await log.outcomes([before])).get(before));
      if (found.length > 0) return { entries: await log.adopt(found), replayed: true };
      const isRun =
        footing.isCurrent &&
        requests.size > 1 &&
        (await sender.isRecentlyUnused(account.nextSeq, deadline));
      const sign = async () => {
        const signed: Keyed[] = [];
        for (const [key, terms] of [...requests].slice(0, isRun ? RUN_MAX : 1)) {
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
        // A write that has failed may have stored them, and a later call would send them then.
        if (
          await log.last().then(
            (found) => found?.number === last?.number,
            () => false,
          )
        )
          throw cause;
        return { entries, replayed: false, cause };
      } finally {
        if (!isStored) await release?.();
      }
    }
  }

  /** What the caller gets for each entry once it has reached `wait`, or else its usual stage. */
  async #ends(
    sender: Sender,
    entries: Entry[],
    { outcomes, cause }: Settled,
    replayed: boolean,
    wait: Stage | undefined,
    deadline: Deadline,
  ): Promise<End[]> {
    const ends = entries.map((entry): End => {
      const outcome = outcomes.get(entry);
      return {
        entry,
        outcome,
        result: !outcome
          ? unknown(entry, cause)
          : outcome === VOID
            ? voided(entry)
            : paymentOf(entry, outcome, replayed),
      };
    });
    // An object may still refuse a payment that is final.
    const stageOf = ({ entry }: End) =>
      wait ?? (isObject(entry.payment.payee) ? "credited" : "final");
    const waiting = ends.filter(
      (end) => !(end.result instanceof SmtError) && stageOf(end) !== "final",
    );
    const work = async () => {
      for (let end; (end = waiting.pop());) {
        try {
          end.result = await this.#await(
            sender,
            end.entry,
            end.result as Payment,
            stageOf(end),
            deadline,
          );
        } catch (error) {
          [end.result, end.outcome] = [unknown(end.entry, error), undefined];
        }
      }
    };
    await Promise.all(Array.from({ length: Math.min(waiting.length, WAITS_MAX) }, work));
    return ends;
  }

  /** The payment once it has reached a stage after `final`, the error `paid`, or an object's refusal. It throws if the payment must stay open. */
  async #await(
    sender: Sender,
    entry: Entry,
    payment: Payment,
    wait: Stage,
    deadline: Deadline,
  ): Promise<Payment | SmtError> {
    if (isObject(entry.payment.payee))
      return withReply(payment, await sender.reply(entry, payment, deadline));
    return this.reach(payment, wait, deadline).catch(({ message }) =>
      paid(payment, `waiting until it is ${wait} has failed: ${message}`),
    );
  }
}

/** Refuses what a node would refuse for its form, because a signed payment stays open until a proof ends it. */
function termsOf(
  payee: Address,
  amount: bigint,
  given: PayOptions["memo"] = "",
  key?: string,
): Terms {
  const address = addressBytes(payee);
  t.u64.write(amount, "");
  if (amount === 0n) throw new SmtError("amount_zero", "the amount is 0");
  if (typeof given !== "string" && !isBytes(given))
    throw new SmtError("invalid_value", "a memo is a text or a Uint8Array");
  const memo = typeof given === "string" ? utf8ToBytes(given) : Uint8Array.from(given);
  const bytesMax = memoBytesMax(address, memo);
  if (memo.length > bytesMax)
    throw new SmtError("memo_too_long", `a memo has at most ${bytesMax} bytes, not ${memo.length}`);
  // Keys that differ only in lone surrogates would have the same bytes.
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

/** Closes the payments that have an outcome. Returns those without a key that another caller has received. */
async function report({ log }: Sender, ends: End[], by: Reporter): Promise<Set<End>> {
  const closing = ends.filter(({ outcome }) => outcome);
  try {
    const firsts = await log.report(
      closing.map(({ entry }) => entry),
      by,
    );
    for (const end of closing) end.isClosedHere = firsts.has(end.entry);
    return new Set(closing.filter(({ entry }) => entry.key === undefined && !firsts.has(entry)));
  } catch (error) {
    for (const end of closing) [end.result, end.outcome] = [unknown(end.entry, error), undefined];
    return new Set();
  }
}

function checkOptions(options: object, advice: string): void {
  if (typeof options !== "object" || options === null || isBytes(options))
    throw new SmtError("invalid_value", advice);
}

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

const eitherOf = (result: Payment | SmtError): PayoutResult =>
  result instanceof SmtError ? { error: result } : { payment: result };

function checkStage(wait: Stage): void {
  if (!Object.hasOwn(REACHED, wait))
    throw new SmtError(
      "invalid_value",
      'the stage to wait for is "final", "snapshotted" or "credited"',
    );
}

/** Refuses a request that was signed before a restart of the network, unless its seq was still free then. */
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
      if (outcomes.get(entry) === VOID || nextSeq <= seq || (await log.isPaid(seq))) continue;
      if (terms) await old.report([entry], "pay");
      const advice = terms
        ? "Repeating the request makes a second payment"
        : `Use another idempotency key than "${entry.key}" for another payment`;
      const message =
        `this request was signed as payment ${id} before the network's restart, and its seq ${seq} is used. So it may be paid. The ` +
        `restart's report and the old network's archive show whether it is. ${advice}; nothing was signed`;
      throw new SmtError("signed_before_restart", message);
    }
  }
}

const hasTerms = ({ payment }: Keyed, { payee, amount, memo }: Terms) =>
  equalBytes(payment.payee, payee) && payment.amount === amount && equalBytes(payment.memo, memo);

const keyOf = ({ key }: Entry) => (key === undefined ? {} : { idempotencyKey: key });

const detailsOf = ({ payment, key }: Keyed) => ({
  id: bytesToHex(payment.id),
  ...(key !== undefined && { idempotency_key: key }),
});

const paymentOf = (entry: Entry, proven: FinalPayment, replayed: boolean): Payment => ({
  ...proven,
  stage: "final",
  bytes: bytesToHex(entry.payment.bytes),
  ...keyOf(entry),
  replayed,
});

function openOf(entry: Entry, prefix: string): OpenPayment {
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

function unknown(entry: Entry, cause: unknown): SmtError {
  const same = entry.key === undefined ? "the same values" : "the same idempotency key";
  const message = `the payment may still happen, so call \`pay\` again with ${same}, or \`finishPayments\`: ${(cause as Error).message}`;
  return new SmtError("outcome_unknown", message, true, detailsOf(entry));
}

function checkTerms(entry: Keyed, requests: Requests): void {
  if (hasTerms(entry, requests.get(entry.key)!)) return;
  throw new SmtError(
    "idempotency_mismatch",
    "this idempotency key belongs to a payment with another payee, amount or memo",
    false,
    detailsOf(entry),
  );
}

function voided(entry: Entry): SmtError {
  const advice =
    entry.key === undefined ? "" : "; to pay, call `pay` again with the same idempotency key";
  return new SmtError(
    "void",
    `nothing was paid, because the key has signed something else at seq ${entry.payment.seq}${advice}`,
    false,
    detailsOf(entry),
  );
}

const paid = ({ id }: FinalPayment, why: string) =>
  new SmtError("paid", `the payment is final, so do not repeat it; ${why}`, false, { id }, "final");
