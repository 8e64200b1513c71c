// The card on the payment page that shows whether an object has accepted or refused a payment.
//
// An object responds to a payment with a *reply*: a credit that carries its answer or refusal, and
// any money that it returns. The card shows a result only after verifying that reply's receipt.
import { type ComponentChildren } from "preact";
import { useContext } from "preact/hooks";
import { type FinalPayment } from "../../../../sdk/typescript/src/index.js";
import { Badge, Card, Facts, Foreign, Money, NetworkContext, Notice } from "../ui.js";
import { Claim, Unverified, useArrival, useOutcome, type Verified } from "../verify.js";
import { methodOf } from "../workbench/description.js";
import { typed } from "../workbench/notation.js";
import { Answer } from "../workbench/value.js";
import { callOf, Memo, purchaseOf, useDescriptions } from "./call.js";

/**
 * Renders the amount that the reply `of` returns to the payer. The reply's receipt proves only that
 * the money has left the object, so this fetches a second receipt for its arrival in the payer's
 * shard.
 */
function Returned({ of }: { of: Verified<FinalPayment> }) {
  const { reply: arrived } = useArrival(of.value);
  const show = ({ amount }: FinalPayment) => (
    <>
      <Money of={amount} /> {arrived ? "is back with the payer" : "was sent back to the payer"}
    </>
  );
  return <Claim of={arrived ?? of} show={show} />;
}

/**
 * Renders a value with the badge "reported", which means unverified. Calls and answers get this
 * badge even if their bytes are verified, because they are decoded with names and types that the
 * node supplies without proof.
 */
const reported = (value: ComponentChildren) => <Claim show={() => null} otherwise={value} />;

/**
 * Renders the call or purchase that the payment's `memo` (in hex) requests. Once the object's reply
 * is verified, it adds the result, the answer or the reason for refusal, and any refund.
 */
export function Outcome({
  id,
  payer,
  payee,
  memo,
}: {
  id: string;
  payer: string;
  payee: string;
  memo: string;
}) {
  const { reply, error } = useOutcome({ id, payer, payee });
  const description = useDescriptions([payee])(payee);
  const called = callOf(memo);
  const purchase = purchaseOf(memo, payee, useContext(NetworkContext));
  const { answer, refusal, amount = 0n } = reply?.value ?? {};
  // This is the method's return type in the object's interface. `typed` decodes the answer with it.
  const returns = called && methodOf(description, called.method)?.returns;
  return (
    <Card id="outcome" title="Outcome">
      <Facts
        of={[
          ["Call", called && reported(<Memo hex={memo} payee={payee} description={description} />)],
          ["Order", purchase && reported(purchase)],
          [
            "Result",
            reply && (
              <Claim
                of={reply}
                show={({ refusal }) =>
                  refusal ? <Badge tone="bad">refused</Badge> : <Badge tone="info">accepted</Badge>
                }
              />
            ),
          ],
          [
            "Answer",
            called && answer && reported(<Answer label="Answer" of={typed(returns, answer)} />),
          ],
          [
            "Reason",
            refusal && (
              <Claim
                of={reply}
                show={() => (
                  <Foreign
                    text={refusal.text ? `${refusal.kind}: ${refusal.text}` : refusal.kind}
                  />
                )}
              />
            ),
          ],
          ["Money", reply && amount > 0n && <Returned of={reply} />],
        ]}
      />
      {reply ? null : !error || error.retryable ? (
        <Notice>
          The outcome is not known yet. If the object refuses this payment, the money goes back to
          the payer.
        </Notice>
      ) : (
        <Unverified of={error} what="The outcome" />
      )}
    </Card>
  );
}
