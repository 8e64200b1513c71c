// Determines the health of the shards in a triangle, for the explorer's diagram of the network.
//
// The shards of the node's district (see `districtOf`) report their own health. For all other
// shards, the only sign is whether their headers reach the global cut in time.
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

/** A shard or triangle, and its health according to the global cut. */
type PartHealth = [word: string, health: Health];

/**
 * Rates the parts of `triangle` by its newest summary, in a network of 3^level shards.
 *
 * A part's `open` counts the shards and triangles in it that have sent no state for the round, or
 * whose clock is ahead. Only parts with `open` above 0 are examined recursively, at most
 * `levelsLeft` levels deep, so a healthy network needs a single request.
 */
async function healthFromCut(
  triangle: string,
  level: number,
  levelsLeft: number,
): Promise<PartHealth[]> {
  const { round, end_us, parts } = await call<Cut>("smt_getGlobalCut", { triangle });
  const depth = tritsOf(triangle).length + 1;
  const found: PartHealth[] = [];
  // Go through the words of the triangle's three parts, which are shards if `depth` reaches
  // `level`.
  for (const word of wordsAt(depth, triangle)) {
    const part = parts.find((part) => part.triangle === word);
    if (!part) continue;
    // A shard whose clock is ahead counts in `open` although it is running, so it is not stalled.
    const isAhead = Number(part.time_us) > Number(end_us);
    if (part.round !== round || (part.open > 0 && depth >= level && !isAhead))
      found.push([word, "stalled"]);
    else if (part.open === 0) found.push([word, "working"]);
    else if (levelsLeft <= 1 || depth >= level) found.push([word, "degraded"]);
    else found.push(...(await healthFromCut(word, level, levelsLeft - 1).catch(() => [])));
  }
  return found;
}

/**
 * Returns the health of each cell in the diagram of the triangle `within`. The cells are its
 * shards, or 27 smaller triangles if it has more than 27 shards. While the node does not answer,
 * their health is `unknown`.
 */
export function useShards(
  { level, committee_size, shard }: NodeInfo,
  activity: Reply<Activity>,
  within = "root",
): Shard[] {
  // Poll every four seconds. The diagram shows `DISTRICT_LEVELS` (three) levels, so look that deep.
  const { reply, error } = useAsked(
    () => healthFromCut(within, level, DISTRICT_LEVELS),
    within,
    4000,
  );
  const inCut = (cell: string) =>
    (error ? undefined : reply)?.find(([word]) => isIn(cell, word))?.[1] ?? "unknown";
  const words = wordsAt(level, within);
  if (!isIn(within, districtOf(shard))) return words.map((word) => ({ word, health: inCut(word) }));
  // Within the node's district, rate each shard by its own statistics, unless the global cut shows
  // it as stalled.
  return shardsOf(
    words,
    committee_size,
    activity.error ? undefined : activity.reply,
    words.filter((word) => inCut(word) === "stalled"),
  );
}
