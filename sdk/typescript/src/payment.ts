// Encodes and parses payments, for the wallet and for the verification of receipts.
// `docs/reference/formats.md` specifies the bytes.
import { equalBytes } from "@noble/curves/utils.js";
import { concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { SmtError } from "./error.js";
import { addressBytes, digest, little } from "./key.js";
import type { Reader } from "./reader.js";
import { idBytes, idText } from "./request.js";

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

/**
 * What has used a request id:
 *
 * - `paid`: a payment of money.
 * - `cancelled`: a payment of 0 to oneself. No other payment has had the id, or ever will.
 * - `revoked`: the same with the memo `revoke`. It is accepted even for an id that is used or too
 *   old, so it proves only that no later payment will have the id.
 */
export type RequestState = "paid" | "cancelled" | "revoked";

/** A parsed payment with its signature. */
export interface SignedPayment extends Terms {
  id: Uint8Array;
  network: number;
  /** The payer's public key. */
  payerKey: Uint8Array;
  seq: bigint;
  /** Absent for the nil id. */
  requestId: string | undefined;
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

/** Returns the terms of a cancellation or a revocation by this account. */
export const endingTerms = (account: Uint8Array, state: "cancelled" | "revoked"): Terms => ({
  payee: account,
  amount: 0n,
  memo: utf8ToBytes(state === "revoked" ? "revoke" : ""),
});

/** Returns what a valid signed payment does to its request id. */
export const stateOf = ({ amount, memo }: Pick<Terms, "amount" | "memo">): RequestState =>
  amount > 0n ? "paid" : memo.length === 0 ? "cancelled" : "revoked";

/** Throws unless the payment that has used an id has these terms. */
export function checkTerms(
  used: Omit<Terms, "payee"> & { id: string; payee: string },
  { payee, amount, memo }: Terms,
): void {
  const [state, details] = [stateOf(used), { id: used.id }];
  if (state === "revoked") {
    const message =
      "this id is revoked, but it may have paid before. Search the archive's export since your " +
      "order, across restarts too, and pay under a new id only if no other payment has it";
    throw new SmtError("revoked", message, false, details);
  }
  if (state === "cancelled") {
    const message = "this id is cancelled and has paid nothing; to pay after all, make a new id";
    throw new SmtError("cancelled", message, false, details).copy({ final: true });
  }
  const isSame =
    equalBytes(addressBytes(used.payee), payee) &&
    used.amount === amount &&
    equalBytes(used.memo, memo);
  if (isSame) return;
  const message = "this id has paid another payee, amount or memo; each payment needs its own id";
  throw new SmtError("id_mismatch", message, false, details).copy({ final: true });
}

/** Encodes a payment without its signature. */
export function paymentRecord(
  network: number,
  payerKey: Uint8Array,
  seq: bigint,
  terms: Terms,
  requestId: string,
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
    idBytes(requestId),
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
  const request = reader.take(16);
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
    requestId: request.some((byte) => byte !== 0) ? idText(request) : undefined,
    signature,
    bytes: reader.since(start),
  };
}
