// Writes and parses wallet requests, as `docs/reference/wallet-requests.md` specifies them. The
// command line has the same rules in `node/wallet/src/request.rs`, and
// `sdk/cases/wallet-requests.json` keeps the two equal.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { encode } from "./cbor.js";
import { shardOf } from "./committee.js";
import { SmtError } from "./error.js";
import { type Address } from "./form.js";
import { addressBytes, addressPrefix, digest, little } from "./key.js";
import { type Network } from "./network.js";
import { callMemo, isObject, MEMO_BYTES_MAX, SENT_BYTES_MAX, type Terms } from "./payment.js";
import { checkedId, idAt, idBytes, idTimeMs } from "./request.js";

/** What a page, a link or a QR code asks a user's wallet to do. */
export interface WalletRequest {
  /** The network's genesis hash, in hex. */
  network: string;
  /** The account or object. Leave it out only to propose an `asset` and nothing else. */
  payee?: Address | undefined;
  /** The money, in base units. Without it and without a method, the user chooses the amount. */
  amount?: bigint | undefined;
  /** A public note to the payee, of at most 64 bytes. A call has none. */
  memo?: string | undefined;
  /** The number of the payee's method to call. */
  method?: number | undefined;
  /** The method's arguments, as a CBOR array. */
  arguments?: Uint8Array | undefined;
  /** Whether the user's own gas is to pay for a call without money. */
  ownGas?: boolean | undefined;
  /** A token or a collection of inscriptions that the wallet offers to add to the user's list. */
  asset?: Address | undefined;
  /** An id from `newId`. Without it, the request is a new payment each time. */
  id?: string | undefined;
}

const FIELDS = ["network", "amount", "memo", "method", "arguments", "gas", "asset", "id"];
/** The maximum size of the arguments of a call without money. */
export const ARGUMENT_BYTES_MAX = 64 << 10;
/** How far an id may be dated ahead. This allows for the sender's clock. */
const AHEAD_MS_MAX = 60_000;

/** Returns the error of a request that no wallet accepts. @internal */
export const badRequest = (why: string): SmtError =>
  new SmtError("bad_request", `the request is invalid: ${why}`);

function need(holds: unknown, otherwise: string): asserts holds {
  if (!holds) throw badRequest(otherwise);
}

/**
 * Returns the text of a request, which begins with `smt:`. For a link or a QR code, put a wallet's
 * URL and `#` in front of it. Throws `bad_request` if no wallet would accept it.
 */
export function requestText(request: WalletRequest): string {
  const { network, payee = "", amount, memo, method, ownGas, asset, id } = request;
  const fields = Object.entries({
    network,
    amount: amount || undefined,
    memo: memo || undefined,
    method,
    arguments: request.arguments && bytesToHex(request.arguments),
    gas: ownGas ? "own" : undefined,
    asset,
    id,
  }).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]]));
  const text = `smt:${payee}?${new URLSearchParams(fields)}`;
  parseRequest(text);
  return text;
}

/**
 * Parses a request, or a link that has one after its `#`. Throws `bad_request`, whose message never
 * quotes the text.
 */
export function parseRequest(text: string): WalletRequest {
  // Refuse control characters. A browser drops tabs and line feeds from a link, so one request
  // could have two different memos, and be paid twice.
  const trimmed = text.replace(/^[\t\n\f\r ]+|(?<![\t\n\f\r ])[\t\n\f\r ]+$/g, "");
  need(!/[\0-\x1f]/.test(trimmed), "it has a control character");
  const [, payee, query] = /^(?:[^#]*#)??smt:([^?]*)\?(.*)$/s.exec(trimmed) ?? [];
  need(query !== undefined, "it does not have the form smt:ADDRESS?network=…");
  // The constructor would drop a second question mark, but ignores an empty field.
  const fields = new URLSearchParams(`&${query}`);
  fields.forEach((_, name) =>
    need(
      FIELDS.includes(name) && fields.getAll(name).length === 1,
      "a field is unknown or repeated",
    ),
  );
  const read = <T>(name: string, parse: (text: string) => T, given = fields.get(name)) => {
    try {
      return given === null ? undefined : parse(given);
    } catch {
      throw badRequest(`\`${name}\` is malformed`);
    }
  };
  const request = {
    network: read("network", (text) => matching(/^[0-9a-f]{64}$/i, text).toLowerCase())!,
    payee: read("payee", addressIn, payee || null),
    amount: read("amount", (text) => wholeNumber(text, 64)),
    memo: read("memo", String),
    method: read("method", (text) => Number(wholeNumber(text, 32))),
    arguments: read("arguments", hexToBytes),
    ownGas: read("gas", (text) => Boolean(matching(/^own$/, text))),
    asset: read("asset", addressIn),
    id: read("id", checkedId),
  };
  checkShape(request);
  return request;
}

function matching(pattern: RegExp, text: string): string {
  need(pattern.test(text), "it has the wrong form");
  return text;
}

function wholeNumber(text: string, bits: number): bigint {
  const number = BigInt(matching(/^(0|[1-9]\d{0,19})$/, text));
  need(number === BigInt.asUintN(bits, number), "it is too large");
  return number;
}

function addressIn(text: string): Address {
  addressBytes(text);
  return text.toLowerCase();
}

function checkShape(request: WalletRequest): void {
  const { network, payee, amount, memo = "", method, asset, id } = request;
  const hasTerms = amount || method !== undefined;
  need(network, "it names no network");
  need(method !== undefined || !request.arguments, "it has arguments, but no method");
  need(payee || (asset && !hasTerms), "it names no payee");
  need(hasTerms || !id, "it has an id, but neither amount nor method");
  need(!asset || isObject(addressBytes(asset)), "its asset is no object");
  need(utf8ToBytes(memo).length <= MEMO_BYTES_MAX, "its memo is too long");
  if (method === undefined) return;
  need(isObject(addressBytes(payee!)), "only an object has methods");
  need(!memo, "it has both a memo and a method");
  const bytesMax = amount ? SENT_BYTES_MAX : ARGUMENT_BYTES_MAX;
  need(argumentsIn(request).length <= bytesMax, "its arguments are too long");
}

/** Throws unless a wallet of `network` may show this request at the time `nowMs`. @internal */
export function checkRequest(request: WalletRequest, network: Network, nowMs: number): void {
  const { payee, asset, id } = request;
  const isOurs =
    [network, ...network.ancestors].some(({ hash }) => hash === request.network) &&
    [payee, asset].every((one) => !one || addressPrefix(one) === network.address_prefix);
  if (!isOurs) throw new SmtError("wrong_network", "the request is for another network");
  // A call whose id is in the future could be kept back, and run long after the user has forgotten
  // it.
  need(!id || idTimeMs(id) <= nowMs + AHEAD_MS_MAX, "its id is dated in the future");
  // Refuse a registry, because its calls can give away objects, storage and gas in ways that a
  // wallet cannot show in one line.
  const bytes = payee && addressBytes(payee);
  const isRegistry = bytes && equalBytes(bytes, network.registry(shardOf(bytes, network.level)));
  need(!isRegistry, "its payee is a registry");
}

/** @internal */
export const argumentsIn = (request: WalletRequest): Uint8Array => request.arguments ?? encode([]);

/** Returns a request's terms. A call is written as in a payment's memo. @internal */
export function termsIn(request: WalletRequest): Terms {
  const { payee, amount = 0n, memo = "", method } = request;
  return {
    payee: addressBytes(payee!),
    amount,
    memo: method === undefined ? utf8ToBytes(memo) : callMemo(method, argumentsIn(request)),
  };
}

/** Hashes `context` together with the payee, amount and memo. @internal */
export function termsDigest({ payee, amount, memo }: Terms, context: Uint8Array): Uint8Array {
  const bytes = concatBytes(context, payee, little(8, amount), memo);
  return digest("smt 2027-01-03 wallet request", bytes);
}

/**
 * Returns the request id that a wallet signs for a request with an `id`.
 *
 * Ids are public. If a wallet signed the sender's id, another site could ask for a tiny payment
 * under it first, and so block the real one. This id has the same time, but its other bits depend
 * on all terms.
 */
export function signedId(request: WalletRequest): string {
  const id = checkedId(request.id!);
  return idAt(idTimeMs(id), termsDigest(termsIn(request), idBytes(id)));
}
