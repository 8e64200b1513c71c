// The Seats card of the Operators page. It shows the committee of the node's shard, and the changes
// to the shard that its operators are approving.
import { useReply } from "../net.js";
import { type NodeInfo } from "../rpc.js";
import {
  Amount,
  Badge,
  Card,
  type Column,
  Foreign,
  foreign,
  grouped,
  Id,
  Notice,
  Reported,
  size,
  Table,
  Trouble,
} from "../ui.js";
import { Offence } from "./evidence.js";

interface Budgets {
  fuel_per_second: string;
  bytes_per_second: string;
}

/**
 * A change that needs the approval of a quorum of operators. It is a new `key` for the seat
 * `replica`, new `rules`, new `budgets`, or the `end` for a restart's plan.
 */
interface Change {
  replica?: number;
  key?: string;
  rules?: number;
  budgets?: Budgets;
  end?: string;
}

interface Seat {
  replica: number;
  operator?: string;
  key: string;
  /** The first epoch in which the seat had its current key. */
  since: string;
  /** Whether the seat has signed a report recently. Absent if this node is a follower. */
  signs?: boolean;
  /** The time since this node last received a report from the seat. */
  silent_ms?: string;
  approves: Change[];
  /** The kinds of misbehaviour that this node can prove against the seat. */
  evidence: string[];
}

/** Reply of `smt_getSeats`. */
interface Committee {
  rules: number;
  /** The newest rules that this node's software supports. */
  rules_known: number;
  budgets: Budgets;
  seats: Seat[];
  /** The nodes that are waiting to take over a seat with their own key. */
  candidates: { replica: number; key: string }[];
  /** The approved change that the next cut will apply. */
  announced?: Change;
}

const budgetsText = ({ fuel_per_second, bytes_per_second }: Budgets) =>
  `budgets of ${grouped(foreign(fuel_per_second))} fuel and ${size(bytes_per_second)} a second`;

function ChangeText({ of: { replica, key, rules, budgets, end } }: { of: Change }) {
  if (end)
    return (
      <>
        the end for restart <Id of={end} />
      </>
    );
  if (key)
    return (
      <>
        key <Id of={key} /> for seat {replica}
      </>
    );
  return <>{budgets ? budgetsText(budgets) : `rules ${rules}`}</>;
}

function Signing({ of: { signs, silent_ms } }: { of: Seat }) {
  if (signs === undefined) return <span class="quiet">unknown here</span>;
  if (signs) return <>yes</>;
  return (
    <Badge tone="bad">
      {silent_ms ? `silent for ${Math.round(Number(silent_ms) / 1000)} s` : "no signature seen"}
    </Badge>
  );
}

const columnsOf = (info: NodeInfo): Column<Seat>[] => [
  {
    name: "Seat",
    cell: ({ replica, evidence }) => (
      <div class="row">
        {replica}
        {replica === info.replica && <Badge tone="info">this node</Badge>}
        {evidence.map((kind) => (
          <Offence kind={kind} />
        ))}
      </div>
    ),
  },
  {
    name: "Operator",
    cell: ({ operator }) =>
      operator ? <Foreign text={operator} /> : <span class="quiet">not named</span>,
  },
  { name: "Key", cell: ({ key }) => <Id of={key} /> },
  {
    name: "Approves",
    cell: ({ approves }) =>
      approves.length > 0 ? (
        approves.map((change) => (
          <div>
            <ChangeText of={change} />
          </div>
        ))
      ) : (
        <span class="quiet">no change</span>
      ),
  },
  { name: "Since epoch", cell: ({ since }) => <Amount of={since} />, align: "right" },
  { name: "Signs", cell: (seat) => <Signing of={seat} />, align: "right" },
];

export function Seats({ info }: { info: NodeInfo }) {
  const { reply, error } = useReply<Committee>("smt_getSeats", {}, 4000);
  const title = `Seats of shard ${foreign(info.shard)}`;
  if (!reply)
    return (
      <Card title={title}>
        <Trouble of={error} what="Seats" />
      </Card>
    );
  const note =
    `${info.quorum} of ${info.committee_size} must sign. The shard has ${budgetsText(reply.budgets)}. ` +
    `It runs rules ${reply.rules}, and this node knows rules up to ${reply.rules_known}.`;
  return (
    <Card title={title} id="seats" note={note} actions={<Reported />} flush>
      {reply.announced && (
        <Notice tone="info">
          The next cut applies <ChangeText of={reply.announced} />.
        </Notice>
      )}
      {reply.candidates.map((candidate) => (
        <Notice>
          A candidate offers <ChangeText of={candidate} />. Anybody can be a candidate, so confirm
          the key with its operator.
        </Notice>
      ))}
      <Table label="Seats" rows={reply.seats} columns={columnsOf(info)} />
    </Card>
  );
}
