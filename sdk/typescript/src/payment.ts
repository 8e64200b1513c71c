// The bytes of a payment, as in `docs/reference/formats.md`.
import { concatBytes, randomBytes } from "@noble/hashes/utils.js";
import { digest, little } from "./key.js";
import { need, type Reader } from "./reader.js";

export const PAYMENT_CONTEXT = "smt 2026-11-20 payment";
export const MEMO_BYTES_MAX = 64;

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
  signature: Uint8Array;
  /** All of it, with the signature. */
  bytes: Uint8Array;
}

/** The 32 bytes of a public key's address. */
export const accountOf = (publicKey: Uint8Array): Uint8Array => digest("smt 2026-11-20 account address", publicKey);

/** A memo as text. Bytes that are no UTF-8 become U+FFFD. */
export const memoTextOf = (memo: Uint8Array): string => new TextDecoder("utf-8", { ignoreBOM: true }).decode(memo);

/** A payment without its signature. The nonce is random, so that the receipt of an earlier payment with equal terms never fits. */
export function paymentRecord(network: number, payerKey: Uint8Array, seq: bigint, terms: Terms, nonce = randomBytes(8)): Uint8Array {
  const { payee, amount, memo } = terms;
  return concatBytes(little(4, network), payerKey, little(8, seq), payee, little(8, amount), little(4, memo.length), memo, nonce);
}

/** Reads a signed payment. Its signature is not checked. */
export function readPayment(reader: Reader): SignedPayment {
  const start = reader.at;
  const [network, payerKey, seq, payee, amount] = [reader.number(4), reader.take(32), reader.u64(), reader.take(32), reader.u64()];
  const length = reader.number(4);
  need(length <= MEMO_BYTES_MAX, "the memo is too long");
  const memo = Uint8Array.from(reader.take(length));
  reader.take(8);
  const id = digest(PAYMENT_CONTEXT, reader.since(start));
  const signature = reader.take(64);
  return { id, network, payerKey, seq, payee, amount, memo, signature, bytes: reader.since(start) };
}
