// The outcome of a payment to an object. The object sends exactly one reply, and the history receipt of that reply is the proof.
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { distrust, type Endpoints } from "./distrust.js";
import { SmtError } from "./error.js";
import { readHistoryReceipt } from "./history-receipt.js";
import { addressBytes, digest } from "./key.js";
import type { Network } from "./network.js";
import { bytesOf, need } from "./reader.js";
import type { FinalPayment } from "./receipt.js";
import type { Deadline } from "./wait.js";

/** The node waits so long in one request. It is less than the time after which a connection gives up on a request. */
const WAIT_MS = 8_000;

/** The id of the reply to a payment, both in hex. */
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
  // The reply's other fields repeat what the receipt has, without proof.
  const attempt = async () =>
    verifyReply(
      network,
      payment,
      (await connection.call("smt_getOutcome", params, deadline)).receipt,
    );
  return connection.repeat(() => attempt().catch(distrust), deadline);
}

/** Throws unless the receipt (in hex) is that of the object's reply to this payment. */
export function verifyReply(
  network: Network,
  { id, payer, payee }: Pick<FinalPayment, "id" | "payer" | "payee">,
  receipt: unknown,
): FinalPayment {
  const reply = readHistoryReceipt(bytesOf(receipt), network, addressBytes(payee));
  const isOurs = reply.id === replyId(id) && reply.payer === payee && reply.payee === payer;
  need(isOurs && (reply.answer || reply.refusal), "the outcome is of another payment");
  return reply;
}

/** The payment with the object's answer, or the refusal as an error. */
export function withReply<T extends FinalPayment & { idempotencyKey?: string }>(
  payment: T,
  { answer, refusal, receipt }: FinalPayment,
): T | SmtError {
  if (!refusal) return { ...payment, stage: "credited", answer, replyReceipt: receipt };
  const { id, idempotencyKey: key } = payment;
  return new SmtError(
    refusal.kind,
    refusal.text || refusal.kind,
    false,
    { id, ...(key !== undefined && { idempotency_key: key }) },
    undefined,
    true,
  );
}
