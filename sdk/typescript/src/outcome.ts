// Finds out for the wallet whether an object has accepted or refused a payment. The object sends
// exactly one reply to each payment, and the history receipt of that reply proves the outcome. A
// reply is a credit from the object to the payer, so it is represented as a `FinalPayment` too.
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { distrust, type Endpoints } from "./distrust.js";
import { SmtError } from "./error.js";
import { readHistoryReceipt } from "./history-receipt.js";
import { addressBytes, digest } from "./key.js";
import type { Network } from "./network.js";
import { bytesOf, need } from "./reader.js";
import type { FinalPayment } from "./receipt.js";
import type { Deadline } from "./wait.js";

/**
 * How long the node waits for the outcome in one request. This is shorter than the connection's
 * time limit for a request.
 */
const WAIT_MS = 8_000;

/** Derives the id of the object's reply from the id of the payment. Both are in hex. */
export const replyId = (id: string): string =>
  bytesToHex(digest("smt 2026-12-22 object payment", hexToBytes(id)));

/** Waits for the verified reply to a payment. */
export function fetchReply(
  connection: Endpoints,
  network: Network,
  payment: FinalPayment,
  deadline: Deadline,
): Promise<FinalPayment> {
  const params = { id: payment.id, object: payment.payee, timeout_ms: WAIT_MS };
  // Use only the receipt. The other fields of the RPC result repeat its contents without proof.
  const attempt = async () => {
    const { receipt } = await connection.call("smt_getOutcome", params, deadline);
    // Refuse a header from a committee that has closed. Its keys may have leaked, and a forged
    // refusal would make the user pay again.
    return verifyReply(network, payment, receipt, { refuseClosed: true });
  };
  // `distrust` makes an endpoint's error or an invalid receipt retryable, so `repeat` tries again.
  return connection.repeat(() => attempt().catch(distrust), deadline);
}

/** Verifies that a receipt (in hex) proves the reply to this payment, and returns the reply. */
export function verifyReply(
  network: Network,
  { id, payer, payee }: Pick<FinalPayment, "id" | "payer" | "payee">,
  receipt: unknown,
  options?: { refuseClosed: boolean },
): FinalPayment {
  const reply = readHistoryReceipt(bytesOf(receipt), network, addressBytes(payee), options);
  const isOurs = reply.id === replyId(id) && reply.payer === payee && reply.payee === payer;
  need(isOurs && (reply.answer || reply.refusal), "the outcome is of another payment");
  return reply;
}

/**
 * Returns the payment with the answer from the object's reply. If the object has refused the
 * payment, returns a final error with `refused` set instead.
 */
export function withReply<T extends FinalPayment>(
  payment: T,
  { answer, refusal, receipt }: FinalPayment,
): T | SmtError {
  if (!refusal) return { ...payment, stage: "credited", answer, replyReceipt: receipt };
  const [{ kind, text }, { id }] = [refusal, payment];
  // After the message come `retryable`, the details, the payment's stage, and `refused`.
  return new SmtError(kind, text || kind, false, { id }, undefined, true).copy({ final: true });
}
