// The warnings above the views that show the network's recent activity. The node collects these
// statistics from the shards of its district (see `districtOf`), and lists those that do not answer
// as `silent`.
import { type Reply } from "../net.js";
import { counted, href, Notice, Time } from "../ui.js";
import { type Activity } from "./activity.js";
import { districtOf, isWord } from "./hierarchy.js";

/**
 * Renders a notice if the statistics are stale, cover only one district of a larger network, or
 * lack shards that have not answered.
 */
export function Incomplete({ activity: { reply, error } }: { activity: Reply<Activity> }) {
  if (reply && error)
    return (
      <Notice tone="warn">
        These figures are from <Time us={reply.time_us} />. The node has sent no newer ones.
      </Notice>
    );
  if (!reply) return null;
  // The district is `root` if it is the whole network. Its name derives from the node's reply, so
  // `isWord` checks that it is well formed.
  const district = districtOf(reply.shards[0]?.shard ?? reply.silent[0] ?? "root");
  return (
    <>
      {reply.shards.length + reply.silent.length > 1 && district !== "root" && isWord(district) && (
        <Notice>
          These figures cover the 27 shards around this node,{" "}
          <a href={href("triangle", district)}>triangle {district}</a>.
        </Notice>
      )}
      {reply.silent.length > 0 && (
        <Notice tone="warn">
          These figures leave out {counted(reply.silent.length, "shard")} that did not answer.{" "}
          <a href={href("replicas")}>See the replicas</a>
        </Notice>
      )}
    </>
  );
}

export function Misbehaviour({ activity }: { activity?: Activity }) {
  if (!activity?.shards.some(({ evidence }) => evidence > 0)) return null;
  return (
    <Notice tone="bad">
      A replica has signed conflicting records. <a href={href("operators")}>See the evidence</a>
    </Notice>
  );
}
