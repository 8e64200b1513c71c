// The Peers card of the Operators page, which shows the node's connections to other nodes.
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

/** A peer in the reply of `smt_getPeers`. Only a peer with a seat has `shard` and `replica`. */
interface Peer {
  peer_id: string;
  connected: boolean;
  /** The number of messages that are queued for sending to the peer. */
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

/** Returns a sort key that puts disconnected peers first, and then orders by shard and seat. */
const sortKey = ({ connected, shard, replica }: Peer) =>
  `${Number(connected)} ${shard} ${String(replica).padStart(3, "0")}`;

export function Peers() {
  const { reply, error } = useReply<{ peers: Peer[] }>("smt_getPeers", {}, 4000);
  const peers = reply?.peers.toSorted((one, other) => sortKey(one).localeCompare(sortKey(other)));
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
