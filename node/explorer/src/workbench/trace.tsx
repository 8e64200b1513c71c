// Shows all that a call has caused, across objects and shards: its payments and messages, their
// replies, and whatever those have sent in turn.
import { type SmtError } from "../../../../sdk/typescript/src/index.js";
import { useDescriptions } from "../money/call.js";
import { useAsked } from "../net.js";
import { Address, Badge, Foreign, href, isObject, Money, Trouble } from "../ui.js";
import { inspect, useBench } from "./bench.js";
import { methodName } from "./description.js";

interface Refusal {
  kind: string;
  text: string;
}

interface Step {
  id: string;
  parent?: string;
  reply: boolean;
  to: string;
  shard: string;
  amount: string;
  method?: number;
  done: boolean;
  refusal?: Refusal;
  ordinal?: string;
}

/** Reply of `smt_getTrace`. */
export interface Trace {
  progress: "pending" | "complete" | "too_long";
  refusal?: Refusal;
  steps: Step[];
}

/** Names a call by its ordinal, or by the id of the payment that has carried it. */
export type Cause = { ordinal: string } | { id: string };

/** Returns the trace of a call of the object, and refreshes it for as long as it is pending. */
export function useTrace(cause?: Cause) {
  const bench = useBench();
  const ask = async (before?: Trace) =>
    !cause || (before && before.progress !== "pending")
      ? before
      : inspect<Trace>({ ...bench, owner: bench.owner ?? bench.caller }, "smt_getTrace", cause);
  return useAsked<Trace | undefined>(ask, JSON.stringify([cause]), 1000);
}

const reason = ({ kind, text }: Refusal) => <Foreign text={text ? `${kind}: ${text}` : kind} />;

/** Renders the payments, messages and replies of a trace as nested lists, each under its cause. */
function Steps({ of }: { of: Step[] }) {
  const describe = useDescriptions(of.map(({ to }) => to).filter(isObject));
  const line = ({ reply, to, shard, amount, method, done, refusal, ordinal }: Step) => {
    const what = reply ? "reply" : method === undefined ? "payment" : "message";
    return (
      <>
        {ordinal ? <a href={href("object", to, ordinal)}>{what}</a> : what}{" "}
        {method !== undefined && (
          <code>
            <Foreign text={methodName(describe(to), method)} />
          </code>
        )}{" "}
        {amount !== "0" && (
          <>
            with <Money of={amount} />
          </>
        )}{" "}
        to <Address of={to} /> <span class="quiet">in shard {shard}</span>{" "}
        {!done && <Badge tone="neutral">pending</Badge>}
        {refusal && (
          <span class="trouble">
            <Badge tone="bad">{reply ? "failed" : "refused"}</Badge> {reason(refusal)}
          </span>
        )}
      </>
    );
  };
  // A step lists only later steps as its children, so a hostile node cannot cause a cycle.
  const children = (parent: string | undefined, rest: Step[]) => {
    const items = rest.map(
      (step, at) =>
        step.parent === parent &&
        of.find(({ id }) => id === step.id) === step && (
          <li key={step.id}>
            {line(step)}
            {children(step.id, rest.slice(at + 1))}
          </li>
        ),
    );
    return items.some(Boolean) && <ul class="trace">{items}</ul>;
  };
  return <>{children(undefined, of)}</>;
}

/** Renders a trace as a tree. A refusal comes first, because the call's answer does not show it. */
export function TraceView({ of, error }: { of?: Trace; error?: SmtError }) {
  if (!of) return error ? <Trouble of={error} what="What it has caused" /> : null;
  return (
    <>
      {of.refusal && (
        <div class="trouble">
          The call has run, but a message was refused with {reason(of.refusal)}
        </div>
      )}
      <Steps of={of.steps} />
      {of.progress === "pending" && of.steps.length === 0 && (
        <div class="quiet">Waiting for its messages …</div>
      )}
      {of.progress === "too_long" && <div class="quiet">There is more: follow the last links.</div>}
    </>
  );
}
