// The Evidence card of the Operators page. *Evidence* proves that a replica has misbehaved: it
// consists of conflicting records that the replica has signed.
//
// The card lists the evidence for the node's own shard. For other shards, it shows only whether
// they report any.
import { type Reply, useReply } from "../net.js";
import { type Activity } from "../overview/activity.js";
import { type NodeInfo } from "../rpc.js";
import {
  Badge,
  Card,
  type Column,
  Copy,
  counted,
  foreign,
  Id,
  Notice,
  Reported,
  size,
  Table,
  Trouble,
  useSlice,
} from "../ui.js";
import { ReplicaLink } from "./replicas.js";

/** One piece of evidence against a replica, from `smt_getEvidence`. */
interface EvidenceRecord {
  id: string;
  kind: string;
  shard: string;
  replica: number;
  /** The conflicting signed records, in hex. Empty if the network keeps them private. */
  record: string;
}

interface Props {
  activity: Reply<Activity>;
  info: NodeInfo;
}

const PAGE_ROWS = 10;

export const Offence = ({ kind }: { kind: string }) => (
  <Badge tone="bad">{foreign(kind.replaceAll("_", " "))}</Badge>
);

const COLUMNS: Column<EvidenceRecord>[] = [
  { name: "Replica", cell: ReplicaLink },
  { name: "Misbehaviour", cell: Offence },
  { name: "Id", cell: ({ id }) => <Id of={id} /> },
  {
    name: "Signed records",
    cell: ({ record }) =>
      record ? (
        <>
          {size(record.length / 2)}
          <Copy text={record} what="the records in hex" />
        </>
      ) : (
        "not public"
      ),
  },
];

function Records({ records }: { records: EvidenceRecord[] }) {
  const { slice, pager } = useSlice(records, PAGE_ROWS, "record");
  if (records.length === 0) return null;
  return (
    <>
      <Notice tone="bad">
        This node has {counted(records.length, "record")} of misbehaviour. Tell the other operators,
        and replace the keys of these seats.
      </Notice>
      <Table label="Evidence" rows={slice} columns={COLUMNS} />
      {pager}
    </>
  );
}

const shardsText = (shards: string[]) =>
  `${shards.length === 1 ? "shard" : "shards"} ${foreign(shards.join(", "))}`;

/**
 * Renders which other shards report evidence, which report none, and which have not answered. The
 * node asks one replica of each shard in its district (see `districtOf`), so this also counts the
 * shards beyond the district, about which nothing is known.
 */
function OtherShards({ activity: { reply, error }, info }: Props) {
  if (!reply || error)
    return (
      <Notice tone={error ? "warn" : "neutral"}>
        Nothing is known about the other shards at the moment.
      </Notice>
    );
  const others = reply.shards.filter(
    ({ shard }) => shard !== info.shard && !reply.silent.includes(shard),
  );
  const accusing = others.filter(({ evidence }) => evidence > 0);
  const clear = others.filter(({ evidence }) => evidence === 0).map(({ shard }) => shard);
  const silent = reply.silent.filter((shard) => shard !== info.shard);
  const unasked = 3 ** info.level - 1 - others.length - silent.length;
  return (
    <>
      {accusing.map(({ shard }) => (
        <Notice tone="bad">
          Shard {foreign(shard)} reports evidence. Open this view at one of its nodes to see the
          records.
        </Notice>
      ))}
      {silent.length > 0 && (
        <Notice tone="warn">
          No answer from {shardsText(silent)}: there may be evidence that this page cannot see.
        </Notice>
      )}
      {unasked > 0 && (
        <Notice tone="warn">This view does not cover {counted(unasked, "further shard")}.</Notice>
      )}
      {clear.length > 0 && (
        <Notice>
          No evidence is reported from {shardsText(clear)}. One replica answers for each shard.
        </Notice>
      )}
    </>
  );
}

/** Polls the node's evidence and renders the card. At level 0 there are no other shards. */
export function Evidence({ activity, info }: Props) {
  const { reply, error } = useReply<{ records: EvidenceRecord[] }>("smt_getEvidence", {}, 10_000);
  return (
    <Card
      title="Evidence"
      id="evidence"
      note="Records that conflict and have the same signer. An honest replica never signs such a pair."
      actions={<Reported />}
      flush
    >
      {info.level > 0 && <OtherShards activity={activity} info={info} />}
      {reply?.records.length === 0 && (
        <Notice>
          This node has no evidence against the replicas of its own shard, {foreign(info.shard)}.
        </Notice>
      )}
      {reply ? <Records records={reply.records} /> : <Trouble of={error} what="Evidence" />}
    </Card>
  );
}
