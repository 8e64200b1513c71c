import { connection, useAsked } from "../net.js";
import { DISTRICT_LEVELS, districtOf, wordsAt } from "../overview/hierarchy.js";
import { type NodeInfo } from "../rpc.js";
import {
  Amount,
  Badge,
  Card,
  type Column,
  duration,
  Foreign,
  foreign,
  href,
  Loading,
  Reported,
  size,
  Table,
} from "../ui.js";

interface Replica {
  shard: string;
  replica: number;
  info?: NodeInfo;
}

/** The index of the replicas that a node knows in other shards. Followers have an index that no replica has. */
export const indexOf = ({ replica, committee_size }: NodeInfo) =>
  replica < committee_size ? replica : 0;

/** The replicas of these shards that a node can query. In networks of more than 27 it knows those of its shard and of its index. */
function reachable(info: NodeInfo, shards: string[]): Replica[] {
  const all = shards.flatMap((shard) =>
    Array.from({ length: Math.min(info.committee_size, 255) }, (_, replica) => ({
      shard,
      replica,
    })),
  );
  const isSmall = 3 ** info.level * info.committee_size <= 27;
  return all.filter(
    ({ shard, replica }) => isSmall || shard === info.shard || replica === indexOf(info),
  );
}

function useReplicas(wanted: Replica[]): Replica[] | undefined {
  const ask = (seat: Replica) =>
    connection.call<NodeInfo>("smt_getReplica", seat).then(
      (info) => ({ ...seat, info }),
      () => seat,
    );
  // Five calls a second at most.
  return useAsked(
    () => Promise.all(wanted.map(ask)),
    JSON.stringify(wanted),
    Math.max(2000, 200 * wanted.length),
  ).reply;
}

export const ReplicaLink = ({ shard, replica }: { shard: string; replica: number }) => (
  <a href={href("shard", shard)}>{foreign(`${shard}/${replica}`)}</a>
);

function Readiness({ info }: Replica) {
  if (!info) return <Badge tone="bad">does not answer</Badge>;
  const tone =
    info.readiness === "ready"
      ? "info"
      : ["catching_up", "impaired"].includes(info.readiness)
        ? "warn"
        : "bad";
  return (
    <>
      <Badge tone={tone}>{foreign(info.readiness.replace("_", " "))}</Badge>
      {info.readiness_reasons.map((reason) => (
        <div class="quiet">
          <Foreign text={reason} />
        </div>
      ))}
    </>
  );
}

function columnsOf(replicas: Replica[]): Column<Replica>[] {
  const newest = (shard: string) =>
    Math.max(
      ...replicas
        .filter((other) => other.shard === shard)
        .map(({ info }) => Number(info?.epoch ?? 0)),
    );
  return [
    { name: "Replica", cell: ReplicaLink },
    { name: "State", cell: Readiness },
    { name: "Epoch", cell: ({ info }) => info && <Amount of={info.epoch} />, align: "right" },
    {
      name: "Behind",
      cell: ({ shard, info }) => info && <Amount of={newest(shard) - Number(info.epoch)} />,
      align: "right",
    },
    { name: "Peers", cell: ({ info }) => info?.peers, align: "right" },
    {
      name: "Free disk",
      cell: ({ info }) => info?.disk_free_bytes && size(info.disk_free_bytes),
      align: "right",
    },
    {
      name: "Uptime",
      cell: ({ info }) => info && duration(Number(info.uptime_ms)),
      align: "right",
    },
    {
      name: "Version",
      cell: ({ info }) => info && <Foreign text={info.version} />,
      align: "right",
    },
  ];
}

/** What the replicas of one shard, or of the node's district, report about themselves. */
export function Replicas({ info, shard }: { info: NodeInfo; shard?: string }) {
  const shards = wordsAt(info.level, shard ?? districtOf(info.shard));
  const replicas = useReplicas(reachable(info, shards));
  if (!replicas)
    return (
      <Card title="Replicas">
        <Loading />
      </Card>
    );
  const ready = replicas.filter(({ info }) => info?.readiness === "ready").length;
  const limit =
    replicas.length < shards.length * info.committee_size
      ? " This node reaches only the replicas of its own shard, and one in each other shard."
      : "";
  return (
    <Card
      title={
        shard || info.level <= DISTRICT_LEVELS
          ? "Replicas"
          : `Replicas of triangle ${foreign(districtOf(info.shard))}`
      }
      note={`${ready} of ${replicas.length} are ready.${limit}`}
      actions={<Reported />}
      flush
    >
      <Table label="Replicas" rows={replicas} columns={columnsOf(replicas)} />
    </Card>
  );
}
