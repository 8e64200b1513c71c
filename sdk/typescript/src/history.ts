// Implements `Connection.history`, which lists an account's payments without verifying them, and
// `Connection.incoming`, which streams verified payments to an account.
//
// Both page through `smt_getAccountHistory`. Here an *entry* is one item of that list, and a
// *cursor* is a hex string that gives an entry's position. Later entries have greater cursors.
//
// `connection.repeat` retries an attempt until the deadline. `distrust` rethrows an endpoint's
// error or a failed check as retryable, so that another endpoint can be tried. `addressBytes` and
// `bytesOf` throw on invalid input, and are sometimes called only for that.
import { distrust, type Endpoints, isKind } from "./distrust.js";
import { SmtError } from "./error.js";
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
  /** Whether this is an object's reply that returns money. */
  returned: boolean;
  /** Why the object has returned the money. */
  refusal?: Refusal;
  /** Whether this entry is not a payment, but the fees that the account collected in an epoch. */
  collected: boolean;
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
}

/** The options of `incoming`. `timeout` applies to each payment, and is unlimited by default. */
export interface IncomingOptions extends WaitOptions {
  /**
   * The cursor of the last payment that you have handled. By default the stream begins with the
   * oldest payment that the node has.
   */
  after?: string | null;
}

const PAGE_ENTRIES_MAX = 100;
const CURSOR_LENGTH_MAX = 256;
const POLL_MS = 500;
/**
 * How often to poll for the receipt of an object's payment before the endpoint counts as failed.
 * That receipt normally becomes available an epoch or two after the entry appears.
 */
const UNCERTIFIED_POLLS_MAX = 20;
/**
 * How many attempts in a row must report pruned history or an invalid cursor before the stream
 * fails. This is enough to try a few endpoints.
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

/**
 * Yields the payments to an account, oldest first, each with its receipt verified. At the end of
 * the list it keeps polling for new payments. @internal
 */
export async function* incoming(
  connection: Endpoints,
  address: Address,
  options: IncomingOptions = {},
): AsyncGenerator<IncomingPayment, void> {
  let after = options.after ?? "";
  if (!isCursor(after))
    throw new SmtError("invalid_value", "`after` must be the `cursor` of a payment");
  addressBytes(address);
  // `Infinity` is the timeout unless the options have one.
  const network = await connection.network(new Deadline(options, Infinity));
  addressBytes(address, network.address_prefix);
  const payee = address.toLowerCase();
  /**
   * The fetched entries that follow `after`. They are dropped after a failure, because the stream
   * would otherwise wait forever for the receipt of an entry that an endpoint made up.
   */
  let page: { entries: HistoryEntry[]; next: string } | undefined;
  /** The cursor of the last payment that was delivered, or else the one that the user passed. */
  let delivered = after;
  let refusals = 0;
  let uncertified = 0;

  /**
   * Fetches and verifies an entry's receipt. If the payer is an object, that is a history receipt,
   * and the result is undefined while no certified cut includes the payment.
   */
  async function prove(
    { id, counterparty }: HistoryEntry,
    deadline: Deadline,
  ): Promise<FinalPayment | undefined> {
    if (!isObject(addressBytes(counterparty)))
      return readReceipt(
        bytesOf((await connection.call("smt_getReceipt", { id }, deadline)).receipt),
        network,
      );
    try {
      const { receipt } = await connection.call("smt_getHistoryReceipt", { id, address }, deadline);
      return readHistoryReceipt(bytesOf(receipt), network, addressBytes(address));
    } catch (error) {
      if (isKind(error, "not_yet") && ++uncertified % UNCERTIFIED_POLLS_MAX > 0) return undefined;
      throw error;
    }
  }

  /**
   * Returns the next verified incoming payment, and moves `after` past it. Returns undefined if
   * there is none yet.
   */
  async function advance(deadline: Deadline): Promise<IncomingPayment | undefined> {
    for (;;) {
      if (!page) {
        const reply = await connection.call("smt_getAccountHistory", { address, after }, deadline);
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
      // Cancellations and revocations are listed as payments from the account itself.
      const at = entries.findIndex(
        ({ direction, returned, collected, counterparty }) =>
          direction === "in" && !returned && !collected && counterparty !== payee,
      );
      if (at < 0) {
        [after, page] = [next, undefined];
        if (entries.length === 0) return undefined;
        continue;
      }
      const { id, cursor } = entries[at]!;
      const paid = await prove(entries[at]!, deadline);
      if (!paid) return undefined;
      need(paid.id === id && paid.payee === payee, "the receipt is of another payment");
      need(
        !paid.answer && !paid.refusal && paid.payer !== payee,
        "the receipt is of a reply, of fees or of a cancellation",
      );
      [after, page, uncertified] = [cursor, { entries: entries.slice(at + 1), next }, 0];
      return { ...paid, cursor };
    }
  }

  /**
   * Rethrows the error of `advance` so that the attempt is retried, or throws a final error once
   * `REFUSALS_MAX` is reached. Returns if the stream should instead poll from an earlier cursor.
   */
  function failed(error: unknown): undefined {
    page = undefined;
    // A node refuses a cursor that lies in the future. An earlier endpoint may have named it to
    // hide payments, so go back to the last payment that was delivered.
    if (isKind(error, "invalid_params") && after !== delivered) {
      after = delivered;
      return;
    }
    refusals = isKind(error, "pruned", "invalid_params") ? refusals + 1 : 0;
    if (refusals < REFUSALS_MAX) return distrust(error);
    if (!isKind(error, "pruned"))
      throw new SmtError(
        "invalid_value",
        "the nodes do not accept `after` as the cursor of a payment",
      );
    const advice =
      "use a node that keeps its full history, " +
      "or begin again without `after` and skip the ids that you know";
    throw new SmtError(
      "pruned",
      `the nodes have deleted payments or receipts that this stream has not delivered; ${advice}`,
      false,
      error.details,
    );
  }

  for (let deadline = new Deadline(options, Infinity); ;) {
    const payment = await connection.repeat(() => advance(deadline).catch(failed), deadline);
    refusals = 0;
    if (payment) {
      delivered = after;
      yield payment;
      deadline = new Deadline(options, Infinity);
    } else {
      await connection.until(sleep(POLL_MS), deadline);
    }
  }
}

/** Parses and validates the entries in a reply of `smt_getAccountHistory` for this address. */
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
      memo,
      memoText: memoTextOf(memo),
      stage,
      returned,
      ...refused,
      collected,
      cursor,
    };
  });
}
