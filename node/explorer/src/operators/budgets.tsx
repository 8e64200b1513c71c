// The Budgets card of the Operators page. It compares the fuel and bytes that each shard uses with
// the shard's budget. On a network with prices, it also shows how much storage has been sold.
import { connection, type Reply, useAsked } from "../net.js";
import { type Activity, type ShardActivity } from "../overview/activity.js";
import { perSecond } from "../overview/figures.js";
import { ShardLink } from "../overview/triangle-page.js";
import { type NodeInfo } from "../rpc.js";
import {
  Card,
  type Column,
  grouped,
  Meter,
  Reported,
  size,
  Table,
  Trouble,
  useSlice,
} from "../ui.js";
import { partnerSeat } from "./replicas.js";

const PER_PAGE = 27;
const REFRESH_MS = 15_000;

/** A shard's recent usage, and its limits if they are known. */
type Row = ShardActivity & { limits?: NodeInfo["limits"] };

/**
 * Returns `shards` with each shard's limits added. Operators can change their shard's budgets, so
 * the limits in this node's `info` hold only for its own shard. Those of every other shard are
 * polled from one of that shard's replicas.
 */
function useRows(shards: ShardActivity[], info: NodeInfo): Row[] {
  const others = shards.map(({ shard }) => shard).filter((shard) => shard !== info.shard);
  // `partnerSeat` is the seat of the replica to which this node is connected in each other shard.
  const ask = (shard: string) =>
    connection.call<NodeInfo>("smt_getReplica", { shard, replica: partnerSeat(info) }).then(
      ({ limits }) => limits,
      () => undefined,
    );
  const { reply } = useAsked(() => Promise.all(others.map(ask)), others.join(), REFRESH_MS);
  return shards.map((row) => ({
    ...row,
    limits: row.shard === info.shard ? info.limits : reply?.[others.indexOf(row.shard)],
  }));
}

/**
 * Returns a table column that shows the usage of one resource, with a meter if the limit is known.
 * `used` returns `undefined` on a closed network, which keeps the activity of objects private.
 */
function budgetColumn(
  name: string,
  used: (row: Row) => number | undefined,
  limitOf: (row: Row) => string | number | undefined,
  format: (value: number) => string,
): Column<Row> {
  const cell = (row: Row) => {
    const [value, limit] = [used(row), Number(limitOf(row))];
    if (value === undefined) return <span class="quiet">Hidden on a closed network</span>;
    return (
      <>
        {format(Math.round(value))}{" "}
        {limit > 0 && (
          <>
            <span class="quiet">of {format(limit)}</span>
            <Meter label={name} used={value} limit={limit} />
          </>
        )}
      </>
    );
  };
  return { name, cell };
}

const columnsOf = (activity: Activity, { prices }: NodeInfo["limits"]): Column<Row>[] => [
  { name: "Shard", cell: ({ shard }) => <ShardLink word={shard} /> },
  budgetColumn(
    "Fuel a second",
    ({ fuel }) => (fuel ? perSecond(fuel, activity) : undefined),
    ({ limits }) => limits?.fuel_per_second,
    grouped,
  ),
  budgetColumn(
    "Bytes a second",
    ({ bytes }) => (bytes ? perSecond(bytes, activity) : undefined),
    ({ limits }) => limits?.bytes_per_second,
    size,
  ),
  ...(prices
    ? [
        budgetColumn(
          "Storage units sold",
          ({ units }) => Number(units ?? 0),
          () => prices.units_max,
          grouped,
        ),
      ]
    : []),
];

export function Budgets({
  activity: { reply, error },
  info,
}: {
  activity: Reply<Activity>;
  info: NodeInfo;
}) {
  const { slice, pager } = useSlice(reply?.shards ?? [], PER_PAGE, "shard");
  const rows = useRows(slice, info);
  return (
    <Card
      title="Budgets"
      id="budgets"
      note="What the objects of a shard use together. At the limit, its heaviest users wait."
      actions={<Reported />}
      flush
    >
      {reply ? (
        <Table
          label="Budgets"
          rows={rows}
          columns={columnsOf(reply, info.limits)}
          empty="No shard has answered."
        />
      ) : (
        <Trouble of={error} what="Budgets" />
      )}
      {pager}
    </Card>
  );
}
