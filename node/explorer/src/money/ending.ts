// Recognises the payments of 0 to oneself, with which a payer cancels or revokes a request id.

/** The two kinds, each with its explanation for the user. */
export const ENDINGS = {
  Cancellation:
    "A cancellation moves no money. Once it is final, no other payment of this account has had " +
    "its request id, or ever will.",
  Revocation:
    "A revocation moves no money. Once it is final, no later payment of this account can have " +
    "its request id. An earlier one may have had it.",
};

/** Returns the kind of a payment that ends a request id, or undefined for any other payment. */
export function endingOf(payment: Record<"payer" | "payee" | "amount" | "memo", string>) {
  if (payment.payer !== payment.payee || payment.amount !== "0") return undefined;
  return payment.memo === "" ? "Cancellation" : "Revocation";
}
