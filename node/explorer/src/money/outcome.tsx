// What has become of a payment to an object. Only the verified receipt of the object's reply decides it.
import { type ComponentChildren } from "preact";
import { useContext } from "preact/hooks";
import { type FinalPayment } from "../../../../sdk/typescript/src/index.js";
import { Badge, Card, Facts, Foreign, Money, NetworkContext, Notice } from "../ui.js";
import { Claim, Unverified, useArrival, useOutcome, type Verified } from "../verify.js";
import { methodOf } from "../workbench/description.js";
import { typed } from "../workbench/notation.js";
import { Answer } from "../workbench/value.js";
import { callOf, Memo, purchaseOf, useDescriptions } from "./call.js";

/** The money in a reply. It has left the object, and a second receipt proves that it has reached the payer's shard. */
function Returned({ of }: { of: Verified<FinalPayment> }) {
  const { reply: arrived } = useArrival(of.value);
  const show = ({ amount }: FinalPayment) => (
    <>
      <Money of={amount} /> {arrived ? "is back with the payer" : "was sent back to the payer"}
    </>
  );
  return <Claim of={arrived ?? of} show={show} />;
}

/** The bytes of a call and its answer are verified, but their names and types are the node's word. */
const reported = (value: ComponentChildren) => <Claim show={() => null} otherwise={value} />;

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
