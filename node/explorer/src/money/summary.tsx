// The summary with which a payment's page begins: who has paid whom, how much and when, and one
// verdict. The verdict is the only thing here that is presented as verified.
import { useReply } from "../net.js";
import { type Transaction } from "../rpc.js";
import { Address, Card, Facts, href, isObject, Money, Notice, Time } from "../ui.js";
import {
  isFalse,
  Statement,
  Unverified,
  useOutcome,
  type useReceipt,
  type Verified,
} from "../verify.js";
import { Memo, useDescriptions } from "./call.js";
import { endingOf, ENDINGS } from "./ending.js";

interface Props {
  id: string;
  /** The terms, which come from the receipt if that is verified. */
  terms: Transaction["payment"];
  receipt: ReturnType<typeof useReceipt>;
  proof?: Verified<unknown>;
}

const POLL_MS = 2000;

/** Renders the verdict on a final payment to an object, which may still refuse it. */
function ObjectsVerdict({ id, terms: { payer, payee } }: Props) {
  const { reply, error } = useOutcome({ id, payer, payee });
  if (isFalse(error)) return <Unverified of={error} what="The outcome" />;
  if (!reply) return <Notice>Sent. It is not known yet whether the object keeps the money.</Notice>;
  // A verified refusal is not green, because that colour reads as success.
  if (reply.value.refusal)
    return <Notice tone="warn">Refused. The object has sent the money back.</Notice>;
  return <Statement of={reply} show={() => "Paid, and the object has accepted it."} />;
}

function Verdict(props: Props) {
  const { terms, receipt, proof } = props;
  const evidence = receipt.reply ?? proof;
  if (!evidence)
    return isFalse(receipt.error) || receipt.error?.is("wrong_network") ? (
      <Unverified of={receipt.error} what="The receipt" />
    ) : (
      <Notice tone="warn">Not confirmed. This page has no proof that it is paid.</Notice>
    );
  if (isObject(terms.payee)) return <ObjectsVerdict {...props} />;
  const ending = receipt.reply && endingOf(terms);
  return (
    <Statement<unknown>
      of={evidence}
      show={() => (ending ? ENDINGS[ending] : "Paid, and final.")}
    />
  );
}

export function Summary(props: Props) {
  const { payer, payee, amount, memo } = props.terms;
  const timing = useReply<{ time_us?: string }>("smt_getTiming", { id: props.id }, POLL_MS).reply;
  const objects = isObject(payee) ? [payee] : [];
  const description = useDescriptions(objects)(payee);
  return (
    <Card id="summary">
      <Facts
        of={[
          ["From", <Address of={payer} full />],
          ["To", <Address of={payee} full />],
          [
            "Amount",
            <b>
              <Money of={amount} />
            </b>,
          ],
          ["Date", timing?.time_us ? <Time us={timing.time_us} /> : "not known"],
          [
            "For",
            !!memo && (
              <Memo hex={memo} payee={payee} description={objects[0] ? description : undefined} />
            ),
          ],
        ]}
      />
      <Verdict {...props} />
      <a href={href("payment", props.id, "checks")}>How this was checked</a>
    </Card>
  );
}
