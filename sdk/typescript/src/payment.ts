// Encodes and parses payments, for the wallet and for the verification of receipts.
// `docs/reference/formats.md` specifies the bytes.
import { concatBytes, randomBytes } from "@noble/hashes/utils.js";
import { digest, little } from "./key.js";
import type { Reader } from "./reader.js";

/** The hash domain of a payment's id. */
export const PAYMENT_CONTEXT = "smt 2026-11-20 payment";
export const MEMO_BYTES_MAX = 64;
/** The maximum size of the arguments of a call that carries money, and of its answer. */
export const SENT_BYTES_MAX = 1024;
/**
 * The first byte of a memo that calls a method of the payee. The method's number and the arguments
 * follow. No UTF-8 text begins with this byte.
 */
const CALL = 0xff;
export const CALL_BYTES_MAX = 5 + SENT_BYTES_MAX;

/** The fields of a payment that the user chooses. */
export interface Terms {
  payee: Uint8Array;
  amount: bigint;
  memo: Uint8Array;
}

/** A parsed payment with its signature. */
export interface SignedPayment extends Terms {
  id: Uint8Array;
  network: number;
  /** The payer's public key. */
  payerKey: Uint8Array;
  seq: bigint;
  nonce: Uint8Array;
  signature: Uint8Array;
  /** The whole encoded payment, including the signature. */
  bytes: Uint8Array;
}

/** Returns the address of a public key's account, as 32 bytes. */
export const accountOf = (publicKey: Uint8Array): Uint8Array =>
  digest("smt 2026-11-20 account address", publicKey);

/** Returns whether an address is an object's: its second half is the complement of the first. */
export const isObject = (address: Uint8Array): boolean =>
  address.every((byte, at) => byte + address[at ^ 16]! === 255);

/** Builds the memo with which a payment calls a method. `args` is a CBOR array. */
export const callMemo = (method: number, args: Uint8Array): Uint8Array =>
  concatBytes(Uint8Array.of(CALL), little(4, method), args);

/** Returns the size limit for this memo, which is higher if the memo calls an object's method. */
export const memoBytesMax = (payee: Uint8Array, memo: Uint8Array): number =>
  memo[0] === CALL && isObject(payee) ? CALL_BYTES_MAX : MEMO_BYTES_MAX;

/** Decodes a memo as UTF-8. Invalid bytes become U+FFFD. */
export const memoTextOf = (memo: Uint8Array): string =>
  new TextDecoder("utf-8", { ignoreBOM: true }).decode(memo);

/**
 * Encodes a payment without its signature. By default the nonce is random, so that an endpoint
 * cannot pass off the receipt of an earlier, otherwise identical payment as this payment's.
 */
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
