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
/** An object may refuse the money, so no stage says who has it in the end. */
const TO_OBJECT = {
  ...MEANINGS,
  final: "A quorum has applied it, so the payer cannot revoke it.",
  credited: "It has reached the object's shard.",
};
const STAGES = Object.keys(MEANINGS);

/** The stages that the node reports as reached. Its subscription also hears from the payee's shard. */
function useReported(id: string, reported?: Transaction): (stage: string) => boolean {
  const [heard, setHeard] = useState(-1);
  useEffect(() => {
    const hear = ({ stage }: { stage: string }) =>
      stage !== "proven" && setHeard((known) => Math.max(known, STAGES.indexOf(stage)));
    return connection.subscribe(
      () => ({ topic: "transaction", id }),
      hear,
      () => undefined,
    );
  }, [id]);
  // A payment can be proven before it is credited, and the last stage is never taken on the node's word.
  const told = reported?.credited_epoch
    ? "credited"
    : reported?.stage === "proven"
      ? "snapshotted"
      : reported?.stage;
  return (stage) => STAGES.indexOf(stage) <= Math.max(heard, STAGES.indexOf(told ?? ""));
}

interface Props {
  id: string;
  isToObject: boolean;
  reported?: Transaction;
  receipt?: Verified<unknown>;
  proof?: Verified<unknown>;
}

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
