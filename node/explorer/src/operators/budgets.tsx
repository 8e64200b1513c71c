import { type Reply } from "../net.js";
import { type Activity, type ShardActivity } from "../overview/activity.js";
import { perSecond } from "../overview/figures.js";
import { ShardLink } from "../overview/triangle-page.js";
import { type NodeInfo } from "../rpc.js";
import { Card, type Column, grouped, Meter, Reported, size, Table, Trouble } from "../ui.js";

function budget(name: string, used: (shard: ShardActivity) => number | undefined, limit: number, format: (value: number) => string): Column<ShardActivity> {
  const cell = (shard: ShardActivity) => {
    const value = used(shard);
    if (value === undefined) return <span class="quiet">Hidden on a closed network</span>;
    return <>{format(Math.round(value))} <span class="quiet">of {format(limit)}</span><Meter label={name} used={value} limit={limit} /></>;
  };
  return { name, cell };
}

const columnsOf = (activity: Activity, { fuel_per_second, bytes_per_second, prices }: NodeInfo["limits"]): Column<ShardActivity>[] => [
  { name: "Shard", cell: ({ shard }) => <ShardLink word={shard} /> },
  budget("Fuel a second", ({ fuel }) => (fuel ? perSecond(fuel, activity) : undefined), Number(fuel_per_second), grouped),
  budget("Bytes a second", ({ bytes }) => (bytes ? perSecond(bytes, activity) : undefined), Number(bytes_per_second), size),
  ...(prices ? [budget("Storage units sold", ({ units }) => Number(units ?? 0), prices.units_max, grouped)] : []),
];

export const Budgets = ({ activity: { reply, error }, info }: { activity: Reply<Activity>; info: NodeInfo }) => (
  <Card title="Budgets" id="budgets" note="What the objects of a shard use together. At the limit, its heaviest users wait." actions={<Reported />} flush>
    {reply ? <Table label="Budgets" rows={reply.shards} columns={columnsOf(reply, info.limits)} empty="No shard has answered." /> : <Trouble of={error} what="Budgets" />}
  </Card>
);
