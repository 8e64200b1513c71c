// The card "Queues and errors" of the Operators page, which shows where payments are waiting in
// this node and why it has refused others.
import { useReply } from "../net.js";
import {
  Amount,
  Card,
  type Column,
  Facts,
  Foreign,
  rate,
  Reported,
  Table,
  Trouble,
} from "../ui.js";

interface Refused {
  kind: string;
  count: string;
}

/** Reply of `smt_getCounters`. Totals count from the start of the node's process. */
interface Counters {
  /** Received payments that the core thread has not answered yet. */
  waiting: string;
  /** Payments in the mempool. */
  pool: string;
  /** Payments in batches that are still in progress. */
  live_payments: string;
  contested_slots: string;
  payments_received: string;
  payments_refused: Refused[];
}

export function Queues() {
  const { reply, error } = useReply<Counters>("smt_getCounters", {}, 4000);
  if (!reply)
    return (
      <Card title="Queues and errors">
        <Trouble of={error} what="Counters" />
      </Card>
    );
  const columns: Column<Refused>[] = [
    {
      name: "Refused with",
      cell: ({ kind }) => (
        <code>
          <Foreign text={kind} />
        </code>
      ),
    },
    { name: "Payments", cell: ({ count }) => <Amount of={count} />, align: "right" },
    {
      name: "Share",
      cell: ({ count }) =>
        `${rate((100 * Number(count)) / Math.max(Number(reply.payments_received), 1))}\u00a0%`,
      align: "right",
    },
  ];
  return (
    <Card
      title="Queues and errors"
      id="queues"
      note="Payments at this node. Totals count from its start."
      actions={<Reported />}
    >
      <Facts
        of={[
          ["Waiting for a check", <Amount of={reply.waiting} />],
          ["Waiting for a batch", <Amount of={reply.pool} />],
          ["In unsettled batches", <Amount of={reply.live_payments} />],
          ["Contested slots", <Amount of={reply.contested_slots} />],
          ["Received", <Amount of={reply.payments_received} />],
          [
            "Refused",
            <Amount
              of={reply.payments_refused.reduce((sum, { count }) => sum + BigInt(count), 0n)}
            />,
          ],
        ]}
      />
      {reply.payments_refused.length > 0 && (
        <Table label="Refused payments" rows={reply.payments_refused} columns={columns} />
      )}
    </Card>
  );
}
