import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { useEffect, useMemo, useState } from "preact/hooks";
import { type FinalPayment } from "../../../sdk/typescript/src/index.js";
import { keyOf, type Shown } from "./light.js";
import { connection, pinned, useNetwork, useReply } from "./net.js";
import { Evidence } from "./proof.js";
import { type NodeInfo, type Transaction } from "./rpc.js";
import { Amount, duration, Facts, foreign, grouped, memo, Name, Trouble } from "./text.js";

/** The way of a payment, and what each step means. */
const STEPS: [string, string][] = [
  ["received", "a replica has it"],
  ["certified", "a quorum has voted for it"],
  ["final", "a quorum has applied it: irrevocable"],
  ["snapshotted", "it is in a signed state of its shard"],
  ["credited", "the payee can spend it"],
  ["proven", "the newest proof covers it"],
];

/** Events of a payment that is older than this page come together. */
const HEARD_MS = 50;

interface Event {
  stage: string;
  reason?: string;
  epoch?: string;
  credited_epoch?: string;
}

/** Steps with the time at which this page has heard of them. */
function useSteps(id: string): Map<string, Event & { at: number }> {
  const [steps, setSteps] = useState(new Map<string, Event & { at: number }>());
  useEffect(() => {
    setSteps(new Map());
    const hear = (event: Event) => setSteps((known) => (known.has(event.stage) ? known : new Map(known).set(event.stage, { ...event, at: Date.now() })));
    return connection.subscribe(() => ({ topic: "transaction", id }), hear, () => undefined);
  }, [id]);
  return steps;
}

function download(id: string, receipt: string): void {
  const url = URL.createObjectURL(new Blob([hexToBytes(receipt) as Uint8Array<ArrayBuffer>]));
  Object.assign(document.createElement("a"), { href: url, download: `${id.slice(0, 16)}.receipt` }).click();
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}

/** The receipt, checked in this page against the verified genesis. Every field that the page shows has to agree with it. */
function Receipt({ id, of: { payment, shard }, info }: { id: string; of: Transaction; info: NodeInfo }) {
  const { reply: { receipt } = {}, error } = useReply<{ receipt: string }>("smt_getReceipt", { id });
  const { reply: network, error: unknown } = useNetwork(info);
  const { found, refused } = useMemo((): { found?: FinalPayment; refused?: string } => {
    if (!receipt || !network) return {};
    try {
      return { found: network.verifyReceipt(receipt) };
    } catch (error) {
      return { refused: (error as Error).message };
    }
  }, [receipt, network]);
  if (unknown?.kind === "wrong_network") return <p class="trouble" role="alert">The receipt cannot be checked: {unknown.message}.</p>;
  if (refused) return <p class="trouble" role="alert">The node's receipt of this payment is FALSE: {refused}.</p>;
  if (!found) return <Trouble of={error ?? unknown} what="The receipt" />;
  const proven = [found.id, found.payer, found.payee, String(found.amount), bytesToHex(found.memo), String(found.seq)];
  const shown = [id, payment.payer, payment.payee, payment.amount, payment.memo, payment.seq];
  if (proven.some((field, at) => field !== shown[at])) {
    return (
      <p class="trouble" role="alert">
        What the node says above is FALSE. Its receipt proves payment <Name of={found.id} />, number {String(found.seq)} of <Name of={found.payer} />:{" "}
        <Amount of={found.amount} /> to <Name of={found.payee} />, with {found.memoText ? <>the memo <bdi>{foreign(found.memoText)}</bdi></> : "no memo"}.
      </p>
    );
  }
  return (
    <p>
      <span class="good">This browser has checked the receipt: replicas {found.signers.join(", ")} of shard {shard} have signed that the payment is final.</span>{" "}
      {!pinned() && <>Their keys are from the genesis that this node names: <a href="#/proof">compare and pin it</a>. </>}
      <button onClick={() => download(id, found.receipt)}>Download it</button> <code>smt-node receipt verify</code> checks it without any node.
    </p>
  );
}

/** `proven` is called when this browser has checked the proof. */
function Proof({ id, payment, info, proven }: { id: string; payment: Transaction["payment"]; info: NodeInfo; proven: () => void }) {
  const found = useReply<{ light: string }>("smt_getPaymentProof", { id }, 5000);
  const shows = ({ payment: paid }: Shown) =>
    paid?.id === id && paid.amount === payment.amount && paid.payer === keyOf(payment.payer) && paid.payee === keyOf(payment.payee) &&
    <>the payer has signed this payment, and its shard has applied it in epoch {grouped(paid.epoch)}</>;
  return <Evidence of={found} info={info} what="payment" shows={shows} then={proven} />;
}

export function PaymentPage({ id, info }: { id: string; info: NodeInfo }) {
  const { reply: payment, error } = useReply<Transaction>("smt_getTransaction", { id }, 2000);
  const steps = useSteps(id);
  const [proven, setProven] = useState(false);
  if (!payment) return <main><h1>Payment</h1><p><code>{id}</code></p><Trouble of={error} what="This payment" /></main>;
  const { payer, payee, amount, seq, memo: text } = payment.payment;
  const ended = ["rejected", "void"].map((stage) => steps.get(stage)).find((event) => event);
  const first = Math.min(...[...steps.values()].map(({ at }) => at));
  const reported = STEPS.findLastIndex(([stage]) => steps.has(stage) || payment.stage === stage);
  // The last step takes a proof that this browser has checked.
  const reached = proven ? STEPS.length - 1 : Math.min(reported, STEPS.length - 2);
  return (
    <main>
      <h1>Payment</h1>
      <p><code>{id}</code></p>
      <ol class="steps" aria-label="How far it has come">
        {STEPS.map(([stage, meaning], place) => (
          <li key={stage} class={place <= reached && !(stage === "credited" && !steps.has(stage)) ? "done" : ""}>
            <b>{stage}</b> {meaning}
            {steps.has(stage) && steps.get(stage)!.at > first + HEARD_MS && <span class="quiet"> after {duration(steps.get(stage)!.at - first)}</span>}
          </li>
        ))}
      </ol>
      {ended && <p class="trouble" role="alert">It is {ended.stage}: {ended.reason}. It will not be applied.</p>}
      {steps.has("expired") && reached < 2 && (
        <p class="trouble" role="alert">This node has given it up, but it may still be paid. The payer has to send the same payment again, and no other with its number.</p>
      )}
      <Facts
        of={[
          ["From", <Name of={payer} to="account" />],
          ["To", <Name of={payee} to="account" />],
          ["Amount", <Amount of={amount} />],
          ["Memo", text ? <bdi>{memo(text)}</bdi> : undefined],
          ["Payer's payment number", seq],
          ["Shards", payment.shard === payment.payee_shard ? payment.shard : `${payment.shard} to ${payment.payee_shard}`],
          ["Why it waits", payment.reason && foreign(payment.reason)],
        ]}
      />
      {reached >= 2 && (
        <section>
          <h2>Evidence</h2>
          <Receipt id={id} of={payment} info={info} />
          <Proof id={id} payment={payment.payment} info={info} proven={() => setProven(true)} />
        </section>
      )}
    </main>
  );
}
