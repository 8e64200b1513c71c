// The page of one payment. It begins with a summary for ordinary users, and a link leads to the
// source of each figure.
//
// The payment's *terms*, such as its payer, payee and amount, have three sources. The page prefers
// the receipt, and then a recursive proof, because the browser verifies both. If it has neither, it
// shows what the node *reports* without proof. It warns if the reported terms differ from verified
// ones.
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { Download } from "lucide";
import { type ComponentChildren } from "preact";
import { shardOf, shardWord } from "../../../../sdk/typescript/src/committee.js";
import {
  addressBytes,
  addressText,
  type FinalPayment,
} from "../../../../sdk/typescript/src/index.js";
import { useReply } from "../net.js";
import { type Transaction } from "../rpc.js";
import {
  Address,
  Ago,
  Amount,
  Card,
  Columns,
  download,
  Duration,
  Facts,
  Foreign,
  grouped,
  href,
  Icon,
  Id,
  isObject,
  memo,
  Money,
  Notice,
  Page,
  Reported,
  Stat,
  Stats,
  Time,
  Trouble,
  useCurrency,
} from "../ui.js";
import {
  Claim,
  isFalse,
  ProofDates,
  Statement,
  Unproven,
  Unverified,
  useProvenPayment,
  useReceipt,
  type Verified,
} from "../verify.js";
import { callOf } from "./call.js";
import { endingOf, ENDINGS } from "./ending.js";
import { Outcome } from "./outcome.js";
import { Stages } from "./stages.js";
import { Summary } from "./summary.js";

const POLL_MS = 2000;

/** The fields of a payment that both its receipt and `smt_getTransaction` provide. */
type Terms = Transaction["payment"] & Pick<Transaction, "shard" | "payee_shard">;

/** Returns the terms in a verified receipt, formatted like the node's so that they compare. */
function verifiedTerms({
  value: { payer, payee, amount, seq, memo, requestId },
  network: { level },
}: Verified<FinalPayment>): Terms {
  const home = (address: string) => shardWord(shardOf(addressBytes(address), level), level);
  return {
    payer,
    payee,
    amount: String(amount),
    seq: String(seq),
    memo: bytesToHex(memo),
    request_id: requestId ?? null,
    shard: home(payer),
    payee_shard: home(payee),
  };
}

type Proof = NonNullable<ReturnType<typeof useProvenPayment>["reply"]>;

/**
 * Returns the terms that a recursive proof establishes: payer, payee and amount. The page uses them
 * if the node withholds the receipt.
 */
function provenTerms({
  value: {
    payment: { payer, payee, amount },
  },
  network,
}: Proof): Partial<Terms> {
  const text = (hex: string) => addressText(hexToBytes(hex), network.address_prefix);
  return { payer: text(payer), payee: text(payee), amount };
}

const reportedTerms = ({ payment, shard, payee_shard }: Transaction): Terms => ({
  ...payment,
  shard,
  payee_shard,
});

/**
 * Renders a warning about the payment, if one is due. With `verified` terms, the payment is known
 * to be final, so this warns only if the node contradicts them or calls the payment void. Without
 * them, it warns if the node reports the payment as expired, rejected, void or waiting.
 */
function Warning({ reported, verified }: { reported: Transaction; verified?: Partial<Terms> }) {
  const { stage, reason } = reported;
  if (verified) {
    const claimed = reportedTerms(reported);
    const wrong = Object.entries(verified).flatMap(([name, value]) =>
      claimed[name as keyof Terms] === value ? [] : name,
    );
    if (stage === "void") wrong.push("stage");
    return (
      wrong.length > 0 && (
        <Notice tone="bad">
          What the node reports of this payment is FALSE ({wrong.join(", ")}). This page shows the
          verified values.
        </Notice>
      )
    );
  }
  if (stage === "expired") {
    return (
      <Notice tone="bad">
        This node has given it up, but it may still be paid. The payer has to repeat it with the
        same request id, or cancel that id.
      </Notice>
    );
  }
  if (stage === "rejected" || stage === "void")
    return (
      <Notice tone="bad">
        The node reports it as {stage}
        {reason && (
          <>
            : <Foreign text={reason} />
          </>
        )}
        .
      </Notice>
    );
  return reason ? (
    <Notice tone="warn">
      The node reports that it is waiting: <Foreign text={reason} />.
    </Notice>
  ) : null;
}

function Timing({ id }: { id: string }) {
  const { time_us, final_us } =
    useReply<{ time_us?: string; final_us?: string }>("smt_getTiming", { id }, POLL_MS).reply ?? {};
  return (
    <>
      <Stat
        id="time-to-final"
        label="Time to final"
        note={final_us ? "From its arrival at its gateway" : "Known for recent final payments"}
      >
        {final_us ? (
          <>
            <Duration ms={Number(final_us) / 1000} /> <Reported />
          </>
        ) : (
          "–"
        )}
      </Stat>
      <Stat label="Made" note={time_us && <Time us={time_us} />}>
        {time_us ? (
          <>
            <Ago us={time_us} /> <Reported />
          </>
        ) : (
          "–"
        )}
      </Stat>
    </>
  );
}

const saveReceipt = ({ id, receipt }: FinalPayment) =>
  download(`${id.slice(0, 16)}.receipt`, hexToBytes(receipt));

/** Renders the card with the results of verifying the receipt and the recursive proof. */
function Checks({
  receipt: { reply: receipt, error },
  proof,
}: {
  receipt: ReturnType<typeof useReceipt>;
  proof: ReturnType<typeof useProvenPayment>;
}) {
  const save = receipt && (
    <button class="small" onClick={() => saveReceipt(receipt.value)}>
      <Icon of={Download} />
      Download the receipt
    </button>
  );
  return (
    <Card title="Receipt and proof" actions={save}>
      {receipt ? (
        <Statement
          of={receipt}
          show={({ signers }) =>
            `This browser has checked the receipt: replicas ${signers.join(", ")} of shard ${verifiedTerms(receipt).shard} have signed that the payment is final.`
          }
        />
      ) : (
        <Unverified of={error} what="The receipt" />
      )}
      {proof.reply ? (
        <Statement
          of={proof.reply}
          show={(shown) => (
            <>
              This browser has checked the proof: the payer has signed this payment, and its shard
              has applied it in epoch {grouped(shown.payment.epoch)}. <ProofDates of={shown} />
            </>
          )}
        />
      ) : (
        <Unproven of={proof.error} what="payment" />
      )}
      {receipt && (
        <p class="quiet">
          <code>smt-node verify</code> checks the downloaded receipt without any node.
        </p>
      )}
    </Card>
  );
}

const Shard = ({ of }: { of: string }) => (
  <a href={href("shard", of)}>
    <Foreign text={of} />
  </a>
);

/**
 * Polls and verifies the payment with this id, and renders its summary. With `showsChecks`, it
 * renders all terms and stages instead, each marked as verified or reported.
 */
export function PaymentPage({ id, showsChecks }: { id: string; showsChecks: boolean }) {
  const { reply: reported, error } = useReply<Transaction>("smt_getTransaction", { id }, POLL_MS);
  const checked = useReceipt(id);
  const proof = useProvenPayment(id);
  const receipt = checked.reply;
  const currency = useCurrency();
  const proven = proof.reply && provenTerms(proof.reply);
  const terms = receipt
    ? verifiedTerms(receipt)
    : reported && { ...reportedTerms(reported), ...proven };
  const ending = terms && endingOf(terms);
  const head = { title: ending ?? "Payment", subtitle: <Id of={id} full /> };
  // Nothing is known of the payment. Warn if the node has sent an invalid receipt (`isFalse`).
  if (!terms)
    return (
      <Page {...head}>
        {isFalse(checked.error) ? (
          <Unverified of={checked.error} what="The receipt" />
        ) : (
          <Trouble of={error} what="This payment" />
        )}
      </Page>
    );
  const warning = reported && <Warning reported={reported} verified={receipt ? terms : proven} />;
  if (!showsChecks)
    return (
      <Page {...head}>
        {warning}
        <Summary id={id} terms={terms} receipt={checked} proof={proof.reply} />
      </Page>
    );
  const isToObject = isObject(terms.payee);
  // `callOf` decodes the memo if it encodes a call of a method.
  const called = isToObject && callOf(terms.memo);
  // A void or rejected payment does not reach the object, so there is no outcome to wait for.
  const isDropped =
    !receipt && !proven && (reported?.stage === "void" || reported?.stage === "rejected");
  // Adds the badge "verified" or "reported" to a term. The receipt verifies every term. For a term
  // that the recursive proof verifies too, pass that proof as `alsoIn`.
  const marked = (figure: ComponentChildren, alsoIn?: Proof) => (
    <Claim<unknown> of={receipt ?? alsoIn} show={() => figure} otherwise={figure} />
  );
  return (
    <Page {...head} kind={<a href={href("payment", id)}>Back to the summary</a>}>
      {warning}
      {ending && <Notice>{ENDINGS[ending]}</Notice>}
      <Stats>
        <Stat label="Amount" note={!currency && "In base units"}>
          {marked(<Money of={terms.amount} />, proof.reply)}
        </Stat>
        <Timing id={id} />
      </Stats>
      {isToObject && !isDropped && (
        <Outcome id={id} payer={terms.payer} payee={terms.payee} memo={terms.memo} />
      )}
      <Card title="Stages">
        <Stages
          id={id}
          isToObject={isToObject}
          reported={reported}
          receipt={receipt}
          proof={proof.reply}
        />
      </Card>
      <Columns>
        <Card title="Details">
          <Facts
            of={[
              ["From", marked(<Address of={terms.payer} />, proof.reply)],
              ["To", marked(<Address of={terms.payee} />, proof.reply)],
              [
                "Memo",
                marked(
                  called ? (
                    `a call of method ${called.method}`
                  ) : terms.memo ? (
                    <Foreign text={memo(terms.memo)} />
                  ) : (
                    <i class="quiet">none</i>
                  ),
                ),
              ],
              ["Payer's payment number", marked(<Amount of={terms.seq} />)],
              [
                "Request id",
                marked(
                  terms.request_id ? (
                    <code>
                      <Foreign text={terms.request_id} />
                    </code>
                  ) : (
                    <i class="quiet">none</i>
                  ),
                ),
              ],
              [
                "Shard",
                marked(
                  <>
                    <Shard of={terms.shard} />
                    {terms.payee_shard !== terms.shard && (
                      <>
                        {" "}
                        to <Shard of={terms.payee_shard} />
                      </>
                    )}
                  </>,
                ),
              ],
            ]}
          />
        </Card>
        <Checks receipt={checked} proof={proof} />
      </Columns>
    </Page>
  );
}
