import { call, type Reply, useAsked } from "../net.js";
import { type Cut, type NodeInfo } from "../rpc.js";
import { type Activity } from "./activity.js";
import { LEVELS_SHOWN_MAX, type Shard, shardsOf, tritsOf, wordsAt } from "./hierarchy.js";

/** The silent shards in a triangle. Only triangles with silent parts are requested, so a healthy network takes one call. */
async function silentIn(triangle: string, level: number): Promise<string[]> {
  const { parts } = await call<Cut>("smt_getGlobalCut", { triangle });
  const depth = tritsOf(triangle).length + 1;
  const open = wordsAt(depth, triangle).filter((word) => parts.some((part) => part.triangle === word && part.open > 0));
  if (depth >= level) return open;
  const found: string[] = [];
  for (const word of open) found.push(...(await silentIn(word, level).catch(() => [])));
  return found;
}

/** The shards of a triangle with their health. While the node does not answer, that is unknown. */
export function useShards({ level, committee_size }: NodeInfo, activity: Reply<Activity>, within = "root"): Shard[] {
  const silent = useAsked(() => silentIn(within, Math.min(level, LEVELS_SHOWN_MAX)), within, 4000);
  return shardsOf(wordsAt(level, within), committee_size, activity.error ? undefined : activity.reply, silent.error ? [] : silent.reply);
}
