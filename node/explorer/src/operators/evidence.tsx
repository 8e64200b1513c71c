import { useState } from "preact/hooks";
import { type Reply, useReply } from "../net.js";
import { type Activity } from "../overview/activity.js";
import { Badge, Card, type Column, Copy, counted, foreign, Id, Notice, Pager, Reported, size, Table, Trouble } from "../ui.js";
import { ReplicaLink } from "./replicas.js";

interface EvidenceRecord {
  id: string;
  kind: string;
  shard: string;
  replica: number;
  record: string;
}

const PAGE_ROWS = 10;

export const Offence = ({ kind }: { kind: string }) => <Badge tone="bad">{foreign(kind.replaceAll("_", " "))}</Badge>;

const COLUMNS: Column<EvidenceRecord>[] = [
  { name: "Replica", cell: ReplicaLink },
  { name: "Misbehaviour", cell: Offence },
  { name: "Id", cell: ({ id }) => <Id of={id} /> },
  { name: "Signed records", cell: ({ record }) => (record ? <>{size(record.length / 2)}<Copy text={record} what="the records in hex" /></> : "not public") },
];

function Records({ records }: { records: EvidenceRecord[] }) {
  const [first, setFirst] = useState(0);
  const turn = (to: number) => (to >= 0 && to < records.length ? () => setFirst(to) : undefined);
  if (records.length === 0) return <Notice>This node has no evidence against any replica.</Notice>;
  return (
    <>
      <Notice tone="bad">This node has {counted(records.length, "record")} of misbehaviour. Tell the other operators, and replace the keys of these seats.</Notice>
      <Table label="Evidence" rows={records.slice(first, first + PAGE_ROWS)} columns={COLUMNS} />
      <Pager back={turn(first - PAGE_ROWS)} next={turn(first + PAGE_ROWS)} />
    </>
  );
}

export function Evidence({ activity, shard }: { activity: Reply<Activity>; shard: string }) {
  const { reply, error } = useReply<{ records: EvidenceRecord[] }>("smt_getEvidence", {}, 10_000);
  const elsewhere = activity.reply?.shards.filter((other) => other.evidence > 0 && other.shard !== shard) ?? [];
  return (
    <Card title="Evidence" id="evidence" note="Records that conflict and have the same signer. An honest replica never signs such a pair." actions={<Reported />} flush>
      {elsewhere.map((other) => <Notice tone="bad">Shard {foreign(other.shard)} reports evidence. Open this view at one of its nodes to see the records.</Notice>)}
      {reply ? <Records records={reply.records} /> : <Trouble of={error} what="Evidence" />}
    </Card>
  );
}
