// The progress indicator on the payment page. It lists a payment's stages from `received` to
// `proven`, and shows which of them the payment has reached.
import "./money.css";
import { Check } from "lucide";
import { useEffect, useState } from "preact/hooks";
import { connection } from "../net.js";
import { type Transaction } from "../rpc.js";
import { Icon } from "../ui.js";
import { Claim, type Verified } from "../verify.js";

const MEANINGS = {
  received: "A replica has it.",
  certified: "A quorum has voted for it.",
  final: "A quorum has applied it, so it is irrevocable.",
  snapshotted: "It is in a signed state of its shard.",
  credited: "The payee can spend it.",
  proven: "A recursive proof covers it.",
};
/**
 * The explanations for a payment to an object. The object may refuse the payment and return the
 * money, so these texts do not promise that the payee keeps it.
 */
const TO_OBJECT = {
  ...MEANINGS,
  final: "A quorum has applied it, so the payer cannot take it back.",
  credited: "It has reached the object's shard.",
};
const STAGES = Object.keys(MEANINGS);

/**
 * Returns a function that tells whether the payment has reached a stage, according to the node. It
 * combines the polled status `reported` with a subscription, which also delivers the events from
 * the payee's shard.
 */
function useReported(id: string, reported?: Transaction): (stage: string) => boolean {
  const [eventStageIndex, setEventStageIndex] = useState(-1);
  useEffect(() => {
    const onEvent = ({ stage }: { stage: string }) =>
      stage !== "proven" && setEventStageIndex((known) => Math.max(known, STAGES.indexOf(stage)));
    // The arguments supply the subscription's parameters, handle its events, and ignore its errors.
    return connection.subscribe(
      () => ({ topic: "transaction", id }),
      onEvent,
      () => undefined,
    );
  }, [id]);
  // Count a reported `proven` only as `snapshotted`. It does not imply `credited`, which can happen
  // later, and `proven` itself is shown only once the browser has verified the proof.
  const polledStage = reported?.credited_epoch
    ? "credited"
    : reported?.stage === "proven"
      ? "snapshotted"
      : reported?.stage;
  return (stage) =>
    STAGES.indexOf(stage) <= Math.max(eventStageIndex, STAGES.indexOf(polledStage ?? ""));
}

interface Props {
  id: string;
  isToObject: boolean;
  /** The payment's status according to the node, unverified. */
  reported?: Transaction;
  receipt?: Verified<unknown>;
  proof?: Verified<unknown>;
}

/**
 * Renders the list of stages. A stage that has been reached is marked as verified if the receipt or
 * the recursive proof implies it, and otherwise as reported by the node.
 */
export function Stages({ id, isToObject, reported, receipt, proof }: Props) {
  const isReported = useReported(id, reported);
  const evidence: Record<string, Verified<unknown> | undefined> = {
    received: receipt,
    certified: receipt,
    final: receipt,
    snapshotted: proof,
    proven: proof,
  };
  return (
    <ol class="steps" aria-label="Stages">
      {Object.entries(isToObject ? TO_OBJECT : MEANINGS).map(([stage, meaning]) => {
        const isDone = evidence[stage] !== undefined || isReported(stage);
        const name = <b>{stage}</b>;
        return (
          <li key={stage} class={isDone ? "done" : ""}>
            <span class="knot">
              {isDone ? <Icon of={Check} /> : <span class="unseen">not yet</span>}
            </span>
            {isDone ? <Claim of={evidence[stage]} show={() => name} otherwise={name} /> : name}
            <small class="quiet">{meaning}</small>
          </li>
        );
      })}
    </ol>
  );
}
