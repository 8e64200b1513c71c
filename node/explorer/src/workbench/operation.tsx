// The explorer's page for one operation of a shared object. It shows the call, its outcome and
// cost, and its changes to the object's state.
import { type Operation, type Sent, SmtError } from "../../../../sdk/typescript/src/index.js";
import { readOperation } from "../../../../sdk/typescript/src/operation.js";
import { useAsked } from "../net.js";
import {
  Address,
  Amount,
  Badge,
  Card,
  Facts,
  Foreign,
  href,
  Id,
  Money,
  Page,
  Reported,
  Time,
  Trouble,
} from "../ui.js";
import { type Bench, inspect, useBench } from "./bench.js";
import { answerOf, Events, hasNoArgumentsOrAnswer, Log, nameOf } from "./call.js";
import { Changes, useReplay } from "./changes.js";
import { methodOf, structOf } from "./description.js";
import { Failure } from "./failure.js";
import { GasWithPrice } from "./gas.js";
import { typed } from "./notation.js";
import { TraceView, useTrace } from "./trace.js";
import { Answer } from "./value.js";

const CALLER_LABELS = {
  signed: "Caller",
  payment: "Payment from",
  message: "Message from",
  reply: "Reply from",
  call: "Called by",
  schedule: "Scheduled by",
};

/**
 * Fetches an operation by its id or, if `id` is a decimal number, by its ordinal. Throws if the
 * object has no such operation.
 */
async function fetchOperation(bench: Bench, id: string): Promise<Operation> {
  if (!/^\d{1,20}$/.test(id))
    return readOperation(await inspect(bench, "smt_getOperation", { id }));
  const { operations } = await inspect<{ operations: unknown[] }>(bench, "smt_getOperations", {
    from: id,
    limit: 1,
  });
  // The node returns the object's first operation at or after the ordinal, so check for equality.
  const found = operations.map(readOperation).find(({ ordinal }) => ordinal === BigInt(id));
  if (!found)
    throw new SmtError("unknown_operation", `no operation of this object has the ordinal ${id}`);
  return found;
}

const sentLine = ({ to, amount, method, reply }: Sent) => (
  <div>
    {reply ? "a reply" : method === undefined ? "a payment" : "a message"}
    {amount > 0n && (
      <>
        {" "}
        with <Money of={amount} />
      </>
    )}{" "}
    to <Address of={to} />
  </div>
);

/** Renders an operation's details and state changes. The fuel and changes come from a replay. */
function Details({ of }: { of: Operation }) {
  const bench = useBench();
  const replay = useReplay(String(of.ordinal));
  const trace = useTrace(of.sent.length > 0 ? { ordinal: String(of.ordinal) } : undefined);
  const [method, answer] = [methodOf(bench.description, of.method), answerOf(bench, of)];
  // `Facts` leaves out the rows whose value is `false` or `undefined`. `typed` decodes CBOR with
  // the declared type, and `of.payer` is set only if the caller's own gas has paid.
  return (
    <>
      <Card title="Call" actions={<Reported />}>
        <Facts
          of={[
            [CALLER_LABELS[of.origin], <Address of={of.caller} />],
            ["Amount", of.amount > 0n && <Money of={of.amount} />],
            [
              "Arguments",
              !hasNoArgumentsOrAnswer(of) && (
                <Answer
                  label="Arguments"
                  of={typed(method && structOf(method.arguments), of.arguments)}
                />
              ),
            ],
            ["Answer", answer && <Answer label="Answer" of={answer} />],
            ["Error", of.error && <Failure of={of.error} />],
            ["Events", of.events.length > 0 && <Events of={of.events} />],
            ["Log", of.log.length > 0 && <Log lines={of.log} />],
            ["Sent", of.sent.length > 0 && of.sent.map(sentLine)],
            ["Fuel", replay.reply && <Amount of={replay.reply.fuel} />],
            [
              "Gas",
              of.gas ? (
                <>
                  <GasWithPrice gas={of.gas} />
                  {of.payer && ", paid by the caller"}
                </>
              ) : undefined,
            ],
            ["Time", <Time us={of.time * 1000} />],
            ["Ordinal", <Id of={String(of.ordinal)} />],
          ]}
        />
      </Card>
      {of.sent.some(({ reply }) => !reply) && (
        <Card id="trace" title="What it has caused" actions={<Reported />}>
          <TraceView of={trace.reply} error={trace.error} />
        </Card>
      )}
      <Changes of={replay} />
    </>
  );
}

export function OperationView({ id }: { id: string }) {
  const bench = useBench();
  const { reply, error } = useAsked(() => fetchOperation(bench, id), id);
  const title = reply ? (
    <>
      <Foreign text={nameOf(bench, reply)} /> {reply.error && <Badge tone="bad">failed</Badge>}
    </>
  ) : (
    "Operation"
  );
  const kind = (
    <a href={href("object", bench.address)}>
      Operation of <Foreign text={bench.description.name} />
    </a>
  );
  return (
    <Page kind={kind} title={title} subtitle={<Id of={reply?.id ?? id} full />}>
      {reply ? <Details of={reply} /> : <Trouble of={error} what="This operation" />}
    </Page>
  );
}
