import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, isBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Connection } from "./connection.js";
import { distrust, isKind } from "./distrust.js";
import { badReply, SmtError } from "./error.js";
import { type Address, t } from "./form.js";
import type { HistoryEntry, IncomingOptions, IncomingPayment } from "./history.js";
import { Journal } from "./journal.js";
import { addressBytes, addressText, publicKeyOf, type Signer, signRecord } from "./key.js";
import { fetchReply, withReply } from "./outcome.js";
import { accountOf, isObject, memoBytesMax, memoTextOf, PAYMENT_CONTEXT, paymentRecord, readPayment, type Terms } from "./payment.js";
import { type Entry, VOID } from "./payment-log.js";
import { bindMethods } from "./reactive.js";
import { isHex, Reader } from "./reader.js";
import type { FinalPayment } from "./receipt.js";
import { findRegistry } from "./registry.js";
import { IDEMPOTENCY_PERIOD_MS, nonceOf } from "./search.js";
import { type Outcome, Sender } from "./sender.js";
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
export interface OpenPayment extends Pick<FinalPayment, "id" | "seq" | "payee" | "amount" | "memo" | "memoText"> {
  idempotencyKey?: string;
}

/** What `finishPayments` has found: either `payment` or `error`. After `outcome_unknown` the payment is still open. */
export interface FinishedPayment {
  open: OpenPayment;
  payment?: Payment;
  error?: SmtError;
}

/** The journal's entry for a call of `pay`. */
interface Chosen {
  entry: Entry;
  replayed: boolean;
  /** Ends the call's claim on a payment without a key. */
  release?: Release;
}

const KEY_BYTES_MAX = 255;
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
 * ends it. Payments go one after the other, so an open one is finished before the next is signed.
 *
 * A wallet needs the verified network: without the connection's option `genesis` it works only on development networks (`no_genesis`).
 */
export class Wallet {
  readonly #connection: Connection;
  readonly #signer: Signer;
  readonly #publicKey: Uint8Array;
  readonly #journal: Journal;
  #sender?: Sender;

  /** `options` can also be just the journal, or the path of its folder. */
  constructor(connection: Connection, signer: Signer, options: WalletOptions | Journal | string = {}) {
    bindMethods(this);
    const journal = typeof options === "string" || options instanceof Journal ? options : (options.journal ?? Journal.durable());
    this.#connection = connection;
    this.#signer = signer;
    this.#publicKey = publicKeyOf(signer);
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
    const { memo, key, periodMs, wait } = checked(payee, amount, options);
    const deadline = new Deadline(options);
    const sender = await this.#open(deadline);
    const terms = { payee: addressBytes(payee, sender.network.address_prefix), amount, memo };
    if (equalBytes(terms.payee, accountOf(this.#publicKey))) throw new SmtError("self_payment", "payer and payee are one account");

    for (;;) {
      const { chosen, outcome } = await this.#send(sender, terms, key, periodMs, deadline);
      const { entry, replayed, release } = chosen;
      try {
        const result = outcome === VOID ? voided(entry) : await this.#await(sender, entry, paymentOf(entry, outcome, replayed), wait, deadline);
        const isFirst = await sender.log.report(entry, "pay").catch((error) => Promise.reject(unknown(entry, error)));
        // Another device may have paid with this key at another seq, so a void payment does not end the call.
        if (outcome === VOID && key !== undefined) continue;
        if (!isFirst && key === undefined) {
          // Only where tabs have no locks. If an equal call has taken this payment for its own, this call is still owed one.
          if ((await sender.log.reporter(entry)) === "pay") continue;
          if (outcome !== VOID && !(result instanceof SmtError && result.refused)) throw paid(outcome, "`finishPayments` has returned it");
        }
        if (result instanceof SmtError) throw result;
        return result;
      } finally {
        await release?.();
      }
    }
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
      // At once, so that one whose outcome no node knows any more does not use up the time of the others.
      const finish = async (entry: Entry) => {
        const outcome = await sender.settle(entry, deadline).catch((error) => Promise.reject(unknown(entry, error)));
        return outcome === VOID ? voided(entry) : this.#await(sender, entry, paymentOf(entry, outcome, true), usualStage(outcome.payee), deadline);
      };
      const outcomes = await Promise.allSettled(entries.map(finish));

      // Nothing is noted as reported before all are known, so that a kill during the wait loses none.
      const finished: FinishedPayment[] = [];
      for (const [at, entry] of entries.entries()) {
        const [open, outcome] = [openOf(entry, network.address_prefix), outcomes[at]!];
        if (outcome.status === "rejected") {
          finished.push({ open, error: outcome.reason });
          continue;
        }
        const isFirst = await log.report(entry, "finishPayments").catch((error) => unknown(entry, error));
        if (isFirst instanceof SmtError) finished.push({ open, error: isFirst });
        else if (!isFirst && entry.key === undefined) continue;
        else finished.push(outcome.value instanceof SmtError ? { open, error: outcome.value } : { open, payment: outcome.value });
      }
      return finished;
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
      const result = withReply(payment, await fetchReply(this.#connection, await this.#connection.network(deadline), payment, deadline));
      if (result instanceof SmtError) throw result;
      return result;
    }
    // The answer to the same bytes is the stage that they have reached.
    const attempt = async () => {
      const { id, stage } = await this.#connection.call("smt_submitTransaction", { payment: payment.bytes, wait }, deadline);
      if (id !== payment.id || !REACHED[wait].includes(stage)) throw badReply(`it does not say that the payment is ${wait}`);
    };
    await this.#connection.repeat(() => attempt().catch(distrust), deadline);
    return { ...payment, stage: wait };
  }

  /** Fetches and verifies the receipt of any final payment. Returns it in hex, for `verifyReceipt` or `smt-node receipt verify`. */
  async receipt(id: string, options?: WaitOptions): Promise<string> {
    if (!isHex(id) || id.length !== 64) throw new SmtError("invalid_value", "the id of a payment has 64 hex digits");
    const deadline = new Deadline(options);
    const { network } = await this.#open(deadline);
    const attempt = async () => {
      const paid = network.verifyReceipt((await this.#connection.call("smt_getReceipt", { id }, deadline)).receipt);
      if (paid.id !== id.toLowerCase()) throw badReply("the receipt is of another payment");
      return paid.receipt;
    };
    return this.#connection.repeat(() => attempt().catch((error) => (isKind(error, "bad_receipt") ? distrust(error) : Promise.reject(error))), deadline);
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
    await this.#connection.call("smt_faucet", { address: await this.address(deadline), amount: amount?.toString() }, deadline);
  }

  /** Buys gas for `amount`, for an object or a key. It is a payment to a registry, and fails as `pay` does. */
  buyGas(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment> {
    return this.#buy(holder, amount, " gas", options);
  }

  /** Like `buyGas`, but buys as many units of storage as the amount pays for. The rest comes back. */
  buyStorage(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment> {
    return this.#buy(holder, amount, "", options);
  }

  async #buy(holder: Address, amount: bigint, goods: string, options: BuyOptions = {}): Promise<Payment> {
    const deadline = new Deadline(options);
    const { address_prefix } = await this.#connection.network(deadline);
    const bytes = addressBytes(holder, address_prefix);
    const near = options.near === undefined ? undefined : addressBytes(options.near, address_prefix);
    const registry = await findRegistry(this.#connection, deadline, isObject(bytes) ? bytes : near);
    const memo = addressText(bytes, address_prefix).slice(address_prefix.length + 1) + goods;
    return this.pay(registry, amount, { memo, timeout: deadline.leftMs, signal: deadline.signal });
  }

  async #open(options?: WaitOptions): Promise<Sender> {
    const network = await this.#connection.network(options);
    return (this.#sender ??= new Sender(this.#connection, network, this.#publicKey, this.#journal));
  }

  /** Finds or signs the payment of a call, and gets its outcome. The caller ends the claim. */
  async #send(sender: Sender, terms: Terms, key: string | undefined, periodMs: number, deadline: Deadline): Promise<{ chosen: Chosen; outcome: Outcome }> {
    const settle = async (chosen: Chosen) => {
      try {
        if (chosen.replayed) await sender.log.sync();
        return { chosen, outcome: await sender.settle(chosen.entry, deadline) };
      } catch (error) {
        await chosen.release?.();
        throw unknown(chosen.entry, error);
      }
    };
    const known = key !== undefined && (await this.#earlier(sender, await sender.log.last(), terms, key));
    if (known) return settle(known);
    return this.#inLine(sender, deadline, async () => settle(await this.#inTurn(sender, deadline, () => this.#choose(sender, terms, key, periodMs, deadline))));
  }

  #inTurn<T>({ log }: Sender, deadline: Deadline, work: () => Promise<T>): Promise<T> {
    return log.inTurn((pause) => this.#connection.until(pause, deadline), work);
  }

  async #inLine<T>({ address }: Sender, deadline: Deadline, work: () => Promise<T>): Promise<T> {
    const payers = lines.get(this.#connection) ?? new Map<Address, Promise<unknown>>();
    lines.set(this.#connection, payers);
    const before = payers.get(address) ?? Promise.resolve();
    const done = this.#connection.until(before, deadline).then(work);
    const end = Promise.allSettled([before, done]).then(() => void (payers.get(address) === end && payers.delete(address)));
    payers.set(address, end);
    return done;
  }

  /** The earlier payment that a call continues, if there is one. */
  async #earlier({ log }: Sender, last: Entry | undefined, terms: Terms, key: string | undefined): Promise<Chosen | undefined> {
    if (key !== undefined) {
      const entry = await log.withKey(key, last);
      if (entry && !hasTerms(entry, terms)) throw mismatch(entry);
      if (entry) return { entry, replayed: true };
      // What is still open under this key is void, and this call replaces it.
      for (const open of await log.open(last)) if (open.key === key) await log.report(open, "pay");
      return undefined;
    }
    for (const entry of await log.open(last)) {
      const release = entry.key === undefined && hasTerms(entry, terms) && (await log.claim(entry));
      if (release) return { entry, replayed: true, release };
    }
    return undefined;
  }

  /** Continues an earlier payment, or signs and stores a new one. */
  async #choose(sender: Sender, terms: Terms, key: string | undefined, periodMs: number, deadline: Deadline): Promise<Chosen> {
    const { log, network } = sender;
    for (;;) {
      const last = await log.last();
      const earlier = await this.#earlier(sender, last, terms, key);
      if (earlier) return earlier;

      const { balance, nextSeq } = await sender.prepare(last, deadline);
      if ((await log.last())?.number !== last?.number) continue;
      const nonce = key === undefined ? undefined : nonceOf(this.#publicKey, key);
      const found = nonce && periodMs > 0 && (await sender.search(last, nextSeq, nonce, periodMs, deadline));
      if (found) {
        if (!hasTerms(found, terms)) throw mismatch({ ...found, key });
        return { entry: await log.adopt(found.payment, key!, found.receipt), replayed: true };
      }
      if (balance < terms.amount + network.fee) {
        throw new SmtError("insufficient_funds", `the account has ${balance}, the payment needs ${terms.amount} and a fee of ${network.fee}`);
      }
      const record = paymentRecord(network.network, this.#publicKey, nextSeq, terms, nonce);
      deadline.check();
      const payment = readPayment(new Reader(await this.#connection.until(signRecord(this.#signer, PAYMENT_CONTEXT, record), deadline)));
      const open = (await log.open(last)).map(({ number }) => number);
      const entry = { number: last ? last.number + 1 : 0, payment, key, open };

      const release = key === undefined ? await log.claim(entry) : undefined;
      let isStored = false;
      try {
        isStored = await log.append(last, entry);
        if (isStored) return { entry, replayed: false, release };
      } catch (error) {
        // A write that has failed may have stored it, and a later call would send it then.
        const isAbsent = await log.last().then((found) => found?.number === last?.number, () => false);
        throw isAbsent ? error : unknown(entry, error);
      } finally {
        if (!isStored) await release?.();
      }
    }
  }

  /** The payment once it has reached `wait`, the error `paid`, or an object's refusal. It throws if the payment must stay open. */
  async #await(sender: Sender, entry: Entry, payment: Payment, wait: Stage, deadline: Deadline): Promise<Payment | SmtError> {
    if (wait !== "final" && isObject(entry.payment.payee)) {
      return withReply(payment, await sender.reply(entry, payment, deadline).catch((error) => Promise.reject(unknown(entry, error))));
    }
    return this.reach(payment, wait, deadline).catch(({ message }) => paid(payment, `waiting until it is ${wait} has failed: ${message}`));
  }
}

/** Refuses what a node would refuse for its form, because a signed payment stays open until a proof ends it. */
function checked(payee: Address, amount: bigint, options: PayOptions): { memo: Uint8Array; key?: string; periodMs: number; wait: Stage } {
  if (typeof options !== "object" || options === null || isBytes(options)) {
    throw new SmtError("invalid_value", "the third argument of `pay` has options, such as `{ memo }`");
  }
  const { memo: given = "", idempotencyKey: key, idempotencyPeriod: periodMs = IDEMPOTENCY_PERIOD_MS, wait = usualStage(payee) } = options;
  t.u64.write(amount, "");
  if (amount === 0n) throw new SmtError("amount_zero", "the amount is 0");
  if (typeof given !== "string" && !isBytes(given)) throw new SmtError("invalid_value", "a memo is a text or a Uint8Array");
  const memo = typeof given === "string" ? utf8ToBytes(given) : Uint8Array.from(given);
  const bytesMax = memoBytesMax(addressBytes(payee), memo);
  if (memo.length > bytesMax) throw new SmtError("memo_too_long", `a memo has at most ${bytesMax} bytes, not ${memo.length}`);
  // Keys that differ only in lone surrogates would have the same bytes.
  const isKey = typeof key === "string" && key !== "" && utf8ToBytes(key).length <= KEY_BYTES_MAX && !/\p{Surrogate}/u.test(key);
  if (key !== undefined && !isKey) throw new SmtError("invalid_value", `an idempotency key is a text of 1 to ${KEY_BYTES_MAX} bytes`);
  if (typeof periodMs !== "number" || !(periodMs >= 0)) throw new SmtError("invalid_value", "an idempotency period is a number of milliseconds, and not negative");
  checkStage(wait);
  return { memo, key, periodMs, wait };
}

/** An object may still refuse a payment that is final. */
const usualStage = (payee: Address): Stage => (isObject(addressBytes(payee)) ? "credited" : "final");

function checkStage(wait: Stage): void {
  if (!Object.hasOwn(REACHED, wait)) throw new SmtError("invalid_value", 'the stage to wait for is "final", "snapshotted" or "credited"');
}

const hasTerms = ({ payment }: Pick<Entry, "payment">, { payee, amount, memo }: Terms) =>
  equalBytes(payment.payee, payee) && payment.amount === amount && equalBytes(payment.memo, memo);

const keyOf = ({ key }: Entry) => (key === undefined ? {} : { idempotencyKey: key });

const detailsOf = ({ payment, key }: Pick<Entry, "payment" | "key">) => ({ id: bytesToHex(payment.id), ...(key !== undefined && { idempotency_key: key }) });

const paymentOf = (entry: Entry, proven: FinalPayment, replayed: boolean): Payment =>
  ({ ...proven, stage: "final", bytes: bytesToHex(entry.payment.bytes), ...keyOf(entry), replayed });

function openOf(entry: Entry, prefix: string): OpenPayment {
  const { id, seq, payee, amount, memo } = entry.payment;
  return { id: bytesToHex(id), seq, payee: addressText(payee, prefix), amount, memo, memoText: memoTextOf(memo), ...keyOf(entry) };
}

function unknown(entry: Entry, cause: unknown): SmtError {
  const same = entry.key === undefined ? "the same values" : "the same idempotency key";
  const message = `the payment may still happen, so call \`pay\` again with ${same}, or \`finishPayments\`: ${(cause as Error).message}`;
  return new SmtError("outcome_unknown", message, true, detailsOf(entry));
}

const mismatch = (entry: Pick<Entry, "payment" | "key">) =>
  new SmtError("idempotency_mismatch", "this idempotency key belongs to a payment with another payee, amount or memo", false, detailsOf(entry));

function voided(entry: Entry): SmtError {
  const advice = entry.key === undefined ? "" : "; to pay, call `pay` again with the same idempotency key";
  return new SmtError("void", `nothing was paid, because the key has signed something else at seq ${entry.payment.seq}${advice}`, false, detailsOf(entry));
}

const paid = ({ id }: FinalPayment, why: string) => new SmtError("paid", `the payment is final, so do not repeat it; ${why}`, false, { id }, "final");
