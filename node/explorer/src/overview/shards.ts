import { call, type Reply, useAsked } from "../net.js";
import { type Cut, type NodeInfo } from "../rpc.js";
import { type Activity } from "./activity.js";
import {
  DISTRICT_LEVELS,
  districtOf,
  type Health,
  isIn,
  type Shard,
  shardsOf,
  tritsOf,
  wordsAt,
} from "./hierarchy.js";

type Finding = [word: string, health: Health];

/** What the newest cut says of a triangle, `levels` deep. Only triangles with silent parts are requested, so a healthy network takes one call. */
async function findingsIn(triangle: string, level: number, levels: number): Promise<Finding[]> {
  const { round, end_us, parts } = await call<Cut>("smt_getGlobalCut", { triangle });
  const depth = tritsOf(triangle).length + 1;
  const found: Finding[] = [];
  for (const word of wordsAt(depth, triangle)) {
    const part = parts.find((part) => part.triangle === word);
    if (!part) continue;
    // A shard whose time is ahead is open although it works.
    const isAhead = Number(part.time_us) > Number(end_us);
    if (part.round !== round || (part.open > 0 && depth >= level && !isAhead))
      found.push([word, "stalled"]);
    else if (part.open === 0) found.push([word, "working"]);
    else if (levels <= 1 || depth >= level) found.push([word, "degraded"]);
    else found.push(...(await findingsIn(word, level, levels - 1).catch(() => [])));
  }
  return found;
}

/**
 * The cells of a triangle with their health. Shards of the node's district report it themselves; of all else, only the cut tells.
 * While the node does not answer, it is unknown.
 */
export function useShards(
  { level, committee_size, shard }: NodeInfo,
  activity: Reply<Activity>,
  within = "root",
): Shard[] {
  const { reply, error } = useAsked(() => findingsIn(within, level, DISTRICT_LEVELS), within, 4000);
  const inCut = (cell: string) =>
    (error ? undefined : reply)?.find(([word]) => isIn(cell, word))?.[1] ?? "unknown";
  const words = wordsAt(level, within);
  if (!isIn(within, districtOf(shard))) return words.map((word) => ({ word, health: inCut(word) }));
  return shardsOf(
    words,
    committee_size,
    activity.error ? undefined : activity.reply,
    words.filter((word) => inCut(word) === "stalled"),
  );
}
