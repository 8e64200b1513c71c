import { type Reply } from "../net.js";
import { counted, href, Notice, Time } from "../ui.js";
import { type Activity } from "./activity.js";

/** Warns if the figures are old, or lack some shards. */
export function Incomplete({ activity: { reply, error } }: { activity: Reply<Activity> }) {
  if (reply && error) return <Notice tone="warn">These figures are from <Time us={reply.time_us} />. The node has sent no newer ones.</Notice>;
  if (!reply?.silent.length) return null;
  return <Notice tone="warn">These figures leave out {counted(reply.silent.length, "shard")} that did not answer. <a href={href("replicas")}>See the replicas</a></Notice>;
}

export function Misbehaviour({ activity }: { activity?: Activity }) {
  if (!activity?.shards.some(({ evidence }) => evidence > 0)) return null;
  return <Notice tone="bad">A replica has signed conflicting records. <a href={href("operators")}>See the evidence</a></Notice>;
}
