// The bytes of a payment, as in `docs/reference/formats.md`.
import { concatBytes, randomBytes } from "@noble/hashes/utils.js";
import { digest, little } from "./key.js";
import type { Reader } from "./reader.js";

export const PAYMENT_CONTEXT = "smt 2026-11-20 payment";
export const MEMO_BYTES_MAX = 64;
/** The limit of the arguments of a call with money, and of its answer. */
export const SENT_BYTES_MAX = 1024;
/** A memo that is a call has this first byte, which begins no text, then the method and the arguments. */
const CALL = 0xff;
export const CALL_BYTES_MAX = 5 + SENT_BYTES_MAX;

/** What a payer chooses. */
export interface Terms {
  payee: Uint8Array;
  amount: bigint;
  memo: Uint8Array;
}

export interface SignedPayment extends Terms {
  id: Uint8Array;
  network: number;
  /** The payer's public key. */
  payerKey: Uint8Array;
  seq: bigint;
  nonce: Uint8Array;
  signature: Uint8Array;
  /** All of it, with the signature. */
  bytes: Uint8Array;
}

/** The 32 bytes of a public key's address. */
export const accountOf = (publicKey: Uint8Array): Uint8Array =>
  digest("smt 2026-11-20 account address", publicKey);

/** The second half of an object's address is the complement of the first. */
export const isObject = (address: Uint8Array): boolean =>
  address.every((byte, at) => byte + address[at ^ 16]! === 255);

/** The memo with which a payment calls a method. `args` is a CBOR array. */
export const callMemo = (method: number, args: Uint8Array): Uint8Array =>
  concatBytes(Uint8Array.of(CALL), little(4, method), args);

/** How long this memo may be in a payment to this payee. */
export const memoBytesMax = (payee: Uint8Array, memo: Uint8Array): number =>
  memo[0] === CALL && isObject(payee) ? CALL_BYTES_MAX : MEMO_BYTES_MAX;

/** A memo as text. Bytes that are no UTF-8 become U+FFFD. */
export const memoTextOf = (memo: Uint8Array): string =>
  new TextDecoder("utf-8", { ignoreBOM: true }).decode(memo);

/** A payment without its signature. By default the nonce is random, so that the receipt of an earlier equal payment never fits. */
export function paymentRecord(
  network: number,
  payerKey: Uint8Array,
  seq: bigint,
  terms: Terms,
  nonce: Uint8Array = randomBytes(8),
): Uint8Array {
  const { payee, amount, memo } = terms;
  return concatBytes(
    little(4, network),
    payerKey,
    little(8, seq),
    payee,
    little(8, amount),
    little(4, memo.length),
    memo,
    nonce,
  );
}

/** Reads a signed payment. Its signature is not checked. */
export function readPayment(reader: Reader): SignedPayment {
  const start = reader.at;
  const [network, payerKey, seq, payee, amount] = [
    reader.number(4),
    reader.take(32),
    reader.u64(),
    reader.take(32),
    reader.u64(),
  ];
  const memo = reader.sized(CALL_BYTES_MAX);
  const nonce = reader.take(8);
  const id = digest(PAYMENT_CONTEXT, reader.since(start));
  const signature = reader.take(64);
  return {
    id,
    network,
    payerKey,
    seq,
    payee,
    amount,
    memo,
    nonce,
    signature,
    bytes: reader.since(start),
  };
}
