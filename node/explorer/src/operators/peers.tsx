import { useReply } from "../net.js";
import {
  Amount,
  Badge,
  Card,
  type Column,
  duration,
  Foreign,
  Id,
  Reported,
  Table,
  Trouble,
} from "../ui.js";
import { ReplicaLink } from "./replicas.js";

interface Peer {
  peer_id: string;
  connected: boolean;
  waiting: number;
  multiaddr?: string;
  shard?: string;
  replica?: number;
  round_trip_us?: string;
  wire_version?: number;
}

const COLUMNS: Column<Peer>[] = [
  {
    name: "Replica",
    cell: ({ shard, replica }) =>
      shard && replica !== undefined ? <ReplicaLink shard={shard} replica={replica} /> : "no seat",
  },
  {
    name: "State",
    cell: ({ connected }) =>
      connected ? <Badge tone="info">connected</Badge> : <Badge tone="bad">disconnected</Badge>,
  },
  { name: "Peer id", cell: ({ peer_id }) => <Id of={peer_id} /> },
  {
    name: "Address",
    cell: ({ multiaddr }) =>
      multiaddr && (
        <code>
          <Foreign text={multiaddr.replace(/\/p2p\/\w+$/, "")} />
        </code>
      ),
    wide: true,
  },
  {
    name: "Round trip",
    cell: ({ round_trip_us }) => round_trip_us && duration(Number(round_trip_us) / 1000),
    align: "right",
  },
  { name: "Queued", cell: ({ waiting }) => <Amount of={waiting} />, align: "right" },
  { name: "Wire version", cell: ({ wire_version }) => wire_version, align: "right" },
];

/** Disconnected peers come first. */
const rank = ({ connected, shard, replica }: Peer) =>
  `${Number(connected)} ${shard} ${String(replica).padStart(3, "0")}`;

export function Peers() {
  const { reply, error } = useReply<{ peers: Peer[] }>("smt_getPeers", {}, 4000);
  const peers = reply?.peers.toSorted((one, other) => rank(one).localeCompare(rank(other)));
  const note = peers?.length
    ? `${peers.filter(({ connected }) => connected).length} of ${peers.length} are connected.`
    : undefined;
  return (
    <Card title="Peers" id="peers" note={note} actions={<Reported />} flush>
      {peers ? (
        <Table label="Peers" rows={peers} columns={COLUMNS} empty="This node knows no peers." />
      ) : (
        <Trouble of={error} what="Peers" />
      )}
    </Card>
  );
}
