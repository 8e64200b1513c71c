// The table of replicas and their health, on the Operators page and on a shard's page.
//
// The browser talks to one node only, which forwards `smt_getReplica` to the replica in question.
// So the table is limited to the replicas that this node can reach.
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

/**
 * Returns the seat number of the node's partners in other shards, which equals its own. A follower
 * has no seat, and reports a number beyond the committee, so it uses seat 0.
 */
export const partnerSeat = ({ replica, committee_size }: NodeInfo) =>
  replica < committee_size ? replica : 0;

/**
 * Lists the replicas of `shards` that the node can query. In a network of up to 27 replicas, it can
 * query them all. In a larger network, it can query its own committee and its partner in each other
 * shard.
 */
function reachable(info: NodeInfo, shards: string[]): Replica[] {
  const all = shards.flatMap((shard) =>
    Array.from({ length: Math.min(info.committee_size, 255) }, (_, replica) => ({
      shard,
      replica,
    })),
  );
  const isSmall = 3 ** info.level * info.committee_size <= 27;
  return all.filter(
    ({ shard, replica }) => isSmall || shard === info.shard || replica === partnerSeat(info),
  );
}

/** Polls the status of the `wanted` replicas. Returns `undefined` until the first poll ends. */
function useReplicas(wanted: Replica[]): Replica[] | undefined {
  const ask = (seat: Replica) =>
    connection.call<NodeInfo>("smt_getReplica", seat).then(
      (info) => ({ ...seat, info }),
      () => seat,
    );
  // The interval grows with the list, so that the average stays within five calls a second.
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
  // An `impaired` replica runs, but has a full disk, a wrong clock or a shard without progress.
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

/**
 * Returns the table's columns. "Behind" is the number of epochs by which a replica trails the most
 * advanced replica of its shard among `replicas`.
 */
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

/** Renders the status of the replicas of `shard`, or by default of the node's whole district. */
export function Replicas({ info, shard }: { info: NodeInfo; shard?: string }) {
  // `wordsAt` lists the names of the shards in a triangle, or just `shard` itself. A network of up
  // to `DISTRICT_LEVELS` levels is a single district.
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
