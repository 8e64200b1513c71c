// Implements `Connection.history`, which lists an account's payments without verifying them, and
// `Connection.changes` and `incoming`, which stream them with verified receipts. All receipts come
// from the account's own shard, so no other shard can hold a stream up.
//
// All page through `smt_getAccountHistory`. Here an *entry* is one item of that list, and a
// *cursor* is a hex string that gives an entry's position. Later entries have greater cursors.
import { shardOf } from "./committee.js";
import { distrust, type Endpoints, isKind } from "./distrust.js";
import { badReply, SmtError } from "./error.js";
import type { Address } from "./form.js";
import { readHistoryReceipt } from "./history-receipt.js";
import { addressBytes, addressPrefix } from "./key.js";
import { CALL_BYTES_MAX, isObject, memoTextOf } from "./payment.js";
import { bytesOf, isHex, need } from "./reader.js";
import { type FinalPayment, readReceipt, type Refusal } from "./receipt.js";
import { textField, u64Field } from "./reply.js";
import { Deadline, sleep, type WaitOptions } from "./wait.js";

/**
 * A payment from or to an account, as reported by the endpoint without proof. Before you deliver
 * goods, rely on `incoming` or on a receipt instead.
 */
export interface HistoryEntry {
  /** The payment's id, in hex. */
  id: string;
  direction: "in" | "out";
  counterparty: Address;
  amount: bigint;
  /** The fee that the account has paid in addition to the amount. */
  fee: bigint;
  /** The payer's seq. */
  seq: bigint;
  memo: Uint8Array;
  /** The memo as text. Bytes that are not valid UTF-8 become U+FFFD. */
  memoText: string;
  /** How far the payment has progressed in this account's shard, such as `final`. */
  stage: string;
  /** The epoch in which this account's shard included the payment. */
  epoch?: bigint;
  /** The time of that epoch's cut. */
  time: Date;
  /** Whether this is an object's reply that returns money. */
  returned: boolean;
  /** Why the object has returned the money. */
  refusal?: Refusal;
  /** Whether this entry is not a payment, but the fees that the account collected in an epoch. */
  collected: boolean;
  /** Whether this entry is not a payment, but a restart's change of the balance. */
  adjusted: boolean;
  /** The number of the earlier network, if the entry is from before a restart. */
  network?: number;
  /** The entry's position in the list. You can pass it to `incoming` as `after`. */
  cursor: string;
}

/** A payment to an account, with its receipt verified. */
export interface IncomingPayment extends FinalPayment {
  /**
   * The position of this payment, which is valid at every node. Store it once you have handled the
   * payment, and pass it as `after` to resume.
   */
  cursor: string;
  /** The time of the cut that has changed the account's balance, according to the endpoint. */
  time: Date;
}

/** A change of an account's balance, with its receipt verified. */
export interface Change {
  /**
   * `paid` includes cancellations and revocations. `returned` is money that an object has sent
   * back, or has left when it was destroyed. `collected` is the fees of an epoch, and `adjusted` is
   * a restart's settlement of money that did not add up.
   */
  kind: "received" | "paid" | "returned" | "collected" | "adjusted";
  /** If the account has paid, this is negative and includes the fee. */
  amount: bigint;
  /** The payment, the reply or the fees. */
  payment: FinalPayment;
  /** The time of the cut that has made the change, according to the endpoint. */
  time: Date;
  /** Pass it as `after` to resume the stream after this change. */
  cursor: string;
}

/** The result of `changes` and `incoming`. */
export interface AccountStream<T> extends AsyncGenerator<T, void> {
  /**
   * The cursor from which to resume. It advances while the account is idle, and passes an item only
   * once you ask for the next. It is undefined before the stream has a position.
   */
  readonly cursor: string | undefined;
}

/**
 * The options of `changes` and `incoming`. `timeout` applies to each item, and is unlimited by
 * default.
 */
export interface IncomingOptions extends WaitOptions {
  /**
   * The cursor up to which you have handled everything. By default the stream begins at the
   * network's founding. With `"oldest"` it accepts the part that the endpoint has.
   */
  after?: string | null;
}

/** The word that begins a stream with the oldest entry that the endpoint has. */
const OLDEST = "oldest";
const PAGE_ENTRIES_MAX = 100;
const CURSOR_LENGTH_MAX = 256;
const POLL_MS = 500;
/**
 * How often to poll for the receipt of a credit before the endpoint counts as failed. That
 * receipt normally becomes available an epoch or two after the entry appears.
 */
const UNCERTIFIED_POLLS_MAX = 20;
/**
 * How many attempts in a row must refuse the cursor before the stream fails. This is enough to try
 * a few endpoints.
 */
const REFUSALS_MAX = 8;

const isCursor = (text: unknown): text is string => isHex(text) && text.length <= CURSOR_LENGTH_MAX;

/**
 * Yields an account's entries, newest first. The timeout restarts after each page that has entries.
 * @internal
 */
export async function* history(
  connection: Endpoints,
  address: Address,
  options?: WaitOptions,
): AsyncGenerator<HistoryEntry, void> {
  addressBytes(address);
  let before: string | undefined;
  let oldest: string | undefined;
  let deadline = new Deadline(options);
  do {
    const attempt = async () => {
      const reply = await connection.call("smt_getAccountHistory", { address, before }, deadline);
      try {
        const entries = readEntries(reply, address);
        // Cursors must descend, also across pages. "g" sorts after every hex string.
        need(
          entries.every(({ cursor }, at) => cursor < (entries[at - 1]?.cursor ?? oldest ?? "g")),
          "its entries are out of order",
        );
        need(
          reply.next === undefined || (isCursor(reply.next) && reply.next !== before),
          "its next page is malformed",
        );
        return { entries, next: reply.next as string | undefined };
      } catch (error) {
        return distrust(error);
      }
    };
    const { entries, next } = await connection.repeat(attempt, deadline);
    yield* entries;
    if (entries.length > 0) deadline = new Deadline(options);
    [before, oldest] = [next, entries.at(-1)?.cursor ?? oldest];
  } while (before !== undefined);
}

/** Returns the cursor after an account's newest entry. @internal */
export function newestCursor(connection: Endpoints, address: Address, options?: WaitOptions) {
  addressBytes(address);
  const deadline = new Deadline(options);
  return connection.repeat(async (): Promise<string> => {
    const params = { address, after: "now" };
    const { next } = await connection.call("smt_getAccountHistory", params, deadline);
    if (!isCursor(next)) throw badReply("its next page is malformed");
    return next;
  }, deadline);
}

/** The address of an account, or a function that finds it at the first read. */
type Account = Address | (() => Promise<Address>);

/** Streams all changes of an account's balance. @internal */
export const changes = (connection: Endpoints, account: Account, options?: IncomingOptions) =>
  withCursor(options, (position) =>
    follow(connection, account, position, (change) => change, options),
  );

/** Streams the payments that an account receives. @internal */
export function incoming(connection: Endpoints, account: Account, options?: IncomingOptions) {
  const convert = ({ payment, time, cursor }: Change): IncomingPayment => ({
    ...payment,
    time,
    cursor,
  });
  return withCursor(options, (at) => follow(connection, account, at, convert, options, "received"));
}

/** The value of `AccountStream.cursor`, which the stream's generator moves. */
interface Position {
  cursor?: string;
}

function withCursor<T>(
  options: IncomingOptions | undefined,
  start: (position: Position) => AsyncGenerator<T, void>,
): AccountStream<T> {
  const position = { cursor: (options?.after !== OLDEST && options?.after) || undefined };
  const get = () => position.cursor;
  return Object.defineProperty(start(position), "cursor", { get }) as AccountStream<T>;
}

/** Classifies money that `account` gets from `payer`. Fees are a credit from a key to itself. */
function kindOfArrival(account: Address, payer: Address, isReply: boolean): Change["kind"] {
  if (isReply) return "returned";
  return payer === account && !isObject(addressBytes(payer)) ? "collected" : "received";
}

/**
 * Yields an account's changes, or `only` those of one kind, oldest first and each with its receipt
 * verified. At the end of the list it keeps polling.
 */
async function* follow<T>(
  connection: Endpoints,
  account: Account,
  position: Position,
  convert: (change: Change) => T,
  options: IncomingOptions = {},
  only?: Change["kind"],
): AsyncGenerator<T, void> {
  const acceptsPart = options.after === OLDEST;
  let after = acceptsPart ? "" : (options.after ?? "");
  if (!isCursor(after))
    throw new SmtError("invalid_value", '`after` must be a cursor, or "oldest"');
  const given = typeof account === "function" ? await account() : account;
  addressBytes(given);
  // `Infinity` is the timeout unless the options have one.
  const network = await connection.network(new Deadline(options, Infinity));
  const own = addressBytes(given, network.address_prefix);
  const address = given.toLowerCase() as Address;
  /**
   * The fetched entries that follow `after`. They are dropped after a failure, because the stream
   * would otherwise wait forever for the receipt of an entry that an endpoint made up.
   */
  let page: { entries: HistoryEntry[]; next: string } | undefined;
  /** The cursor of the last change that was delivered, or else the one that the user passed. */
  let delivered = after;
  let refusals = 0;
  let uncertified = 0;

  /** Returns the kind of change that an entry claims to be. */
  function kindOf({ adjusted, direction, counterparty, returned }: HistoryEntry): Change["kind"] {
    if (adjusted) return "adjusted";
    return direction === "out" ? "paid" : kindOfArrival(address, counterparty, returned);
  }

  /** Fetches and verifies a credit's receipt. Returns undefined while no certified cut has it. */
  async function credit({ id, cursor }: HistoryEntry, deadline: Deadline) {
    try {
      const params = { id, address, cursor };
      const { receipt } = await connection.call("smt_getHistoryReceipt", params, deadline);
      return readHistoryReceipt(bytesOf(receipt), network, own);
    } catch (error) {
      if (isKind(error, "not_yet") && ++uncertified % UNCERTIFIED_POLLS_MAX > 0) return undefined;
      throw error;
    }
  }

  /** Verifies an entry, of which only the cursor and the time are used. See `credit`. */
  async function prove(entry: HistoryEntry, deadline: Deadline): Promise<Change | undefined> {
    const [{ id, time, cursor }, kind] = [entry, kindOf(entry)];
    const payer = kind === "paid" || kind === "adjusted" ? address : entry.counterparty;
    const from = addressBytes(payer);
    const isSignedHere =
      shardOf(from, network.level) === shardOf(own, network.level) &&
      !isObject(from) &&
      kind !== "collected" &&
      entry.network === undefined;
    const payment = isSignedHere
      ? readReceipt(
          bytesOf((await connection.call("smt_getReceipt", { id }, deadline)).receipt),
          network,
        )
      : await credit(entry, deadline);
    if (!payment) return undefined;
    const isReply = Boolean(payment.answer || payment.refusal);
    const hasArrived =
      payment.payee === address &&
      payment.amount > 0n &&
      kind === kindOfArrival(address, payer, isReply);
    const isMatch = payment.adjustment ? kind === "adjusted" : kind === "paid" || hasArrived;
    need(
      payment.id === id && payment.payer === payer && isMatch,
      "the receipt does not match its entry",
    );
    const fee = isReply ? 0n : network.feeOf(payment);
    const amount = payment.adjustment ?? (kind === "paid" ? -payment.amount - fee : payment.amount);
    return { kind, amount, payment, time, cursor };
  }

  /**
   * Returns the next verified change, and moves `after` past it. Returns undefined if there is none
   * yet.
   */
  async function advance(deadline: Deadline): Promise<Change | undefined> {
    for (;;) {
      position.cursor = after || undefined;
      if (!page) {
        const params = { address, after: after || (acceptsPart ? OLDEST : "") };
        const reply = await connection.call("smt_getAccountHistory", params, deadline);
        const entries = readEntries(reply, address);
        need(
          entries.every(({ cursor }, at) => cursor > (entries[at - 1]?.cursor ?? after)),
          "its entries are out of order",
        );
        need(
          isCursor(reply.next) && reply.next >= (entries.at(-1)?.cursor ?? after),
          "its next page is malformed",
        );
        page = { entries, next: reply.next };
      }
      const { entries, next } = page;
      const at = entries.findIndex((entry) => !only || kindOf(entry) === only);
      if (at < 0) {
        [after, page] = [next, undefined];
        if (entries.length === 0) return undefined;
        continue;
      }
      const change = await prove(entries[at]!, deadline);
      if (!change) return undefined;
      [after, page, uncertified] = [change.cursor, { entries: entries.slice(at + 1), next }, 0];
      return change;
    }
  }

  /**
   * Rethrows the error of `advance` so that the attempt is retried, or throws a final error once
   * `REFUSALS_MAX` is reached. Returns if the stream should instead poll from an earlier cursor.
   */
  function failed(error: unknown): undefined {
    page = undefined;
    refusals = isKind(error, "pruned", "undone", "invalid_params") ? refusals + 1 : 0;
    if (refusals < REFUSALS_MAX) return distrust(error);
    // An earlier endpoint may have named a false cursor to hide payments. Going back to the last
    // delivery is safe, because the user has booked nothing since.
    if (!isKind(error, "pruned") && after !== delivered) {
      after = delivered;
      return;
    }
    const { kind, message, details } = error as SmtError;
    const advice = '. Use a node with an archive, or pass "oldest" as `after` to accept a part';
    throw new SmtError(kind, kind === "pruned" ? message + advice : message, false, details);
  }

  for (let deadline = new Deadline(options, Infinity); ;) {
    const change = await connection.repeat(() => advance(deadline).catch(failed), deadline);
    refusals = 0;
    if (change) {
      delivered = after;
      yield convert(change);
      deadline = new Deadline(options, Infinity);
    } else {
      await connection.until(sleep(POLL_MS), deadline);
    }
  }
}

function readEntries({ entries }: { entries: any[] }, address: Address): HistoryEntry[] {
  need(Array.isArray(entries) && entries.length <= PAGE_ENTRIES_MAX, "its entries are malformed");
  return entries.map((entry) => {
    const {
      id,
      direction,
      counterparty,
      stage,
      cursor,
      returned = false,
      collected = false,
    } = entry;
    const memo = bytesOf(entry.memo);
    const time = new Date(textField(entry, "time"));
    need(!Number.isNaN(time.getTime()), "an entry has no time");
    bytesOf(id, 32);
    addressBytes(counterparty, addressPrefix(address));
    const areFlagsValid = typeof returned === "boolean" && typeof collected === "boolean";
    const areLabelsValid =
      (direction === "in" || direction === "out") &&
      typeof stage === "string" &&
      /^[a-z_]{1,32}$/.test(stage);
    need(
      areFlagsValid && areLabelsValid && isCursor(cursor) && memo.length <= CALL_BYTES_MAX,
      "an entry is malformed",
    );
    const optional = (name: string) =>
      entry[name] === undefined ? undefined : u64Field(entry, name);
    const numbers = {
      amount: u64Field(entry, "amount"),
      fee: optional("fee") ?? 0n,
      seq: u64Field(entry, "seq"),
      epoch: optional("epoch"),
    };
    const refused = entry.refusal !== undefined && {
      refusal: { kind: textField(entry.refusal, "kind"), text: textField(entry.refusal, "text") },
    };
    return {
      id,
      direction,
      counterparty,
      ...numbers,
      time,
      memo,
      memoText: memoTextOf(memo),
      stage,
      returned,
      ...refused,
      collected,
      adjusted: entry.adjusted === true,
      ...(Number.isInteger(entry.network) && { network: entry.network }),
      cursor,
    };
  });
}
