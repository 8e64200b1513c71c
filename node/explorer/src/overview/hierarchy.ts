// Shards and triangles are named by words such as `0.2`. The whole network is `root`.
import type { Activity, ShardActivity } from "./activity.js";
import { perSecond } from "./figures.js";

/** A node reports on its district, the 27 shards around it. A drawing has as many cells, each a shard or a whole triangle. */
export const DISTRICT_LEVELS = 3;

export const tritsOf = (word: string) => (word === "root" ? [] : word.split(".").map(Number));
export const isWord = (text: string) => /^(root|[012](\.[012])*)$/.test(text);
export const parentOf = (word: string) => tritsOf(word).slice(0, -1).join(".") || "root";
export const districtOf = (shard: string) =>
  tritsOf(shard).slice(0, -DISTRICT_LEVELS).join(".") || "root";
export const isIn = (word: string, triangle: string) =>
  triangle === "root" || word.startsWith(triangle);
export const kindOf = (word: string, level: number) =>
  tritsOf(word).length < level ? "triangle" : "shard";

/** The triangles or shards of a level that lie inside a triangle, but at most three levels below it. */
export function wordsAt(level: number, within = "root"): string[] {
  let words = [tritsOf(within)];
  const levels = Math.min(level - tritsOf(within).length, DISTRICT_LEVELS);
  for (let done = 0; done < levels; done++)
    words = words.flatMap((trits) => [0, 1, 2].map((trit) => [...trits, trit]));
  return words.map((trits) => trits.join(".") || "root");
}

export type Health = "working" | "degraded" | "stalled" | "unknown";

export interface Shard {
  word: string;
  health: Health;
  report?: ShardActivity;
  /** Payments and operations a second. */
  load?: number;
}

function healthOf(report: ShardActivity | undefined, isSilent: boolean, replicas: number): Health {
  if (isSilent) return "stalled";
  if (!report) return "unknown";
  if (["no_quorum", "forked"].includes(report.readiness)) return "stalled";
  return report.readiness === "ready" &&
    report.connected.length === replicas &&
    report.evidence === 0
    ? "working"
    : "degraded";
}

/** A shard works only if it says so. `silent` are the shards that the newest global cut has no new header of. */
export function shardsOf(
  words: string[],
  replicas: number,
  activity?: Activity,
  silent: string[] = [],
): Shard[] {
  return words.map((word) => {
    const report = activity?.shards.find(({ shard }) => shard === word);
    const load =
      activity &&
      report &&
      perSecond(report.payments, activity) + perSecond(report.operations, activity);
    return { word, report, load, health: healthOf(report, silent.includes(word), replicas) };
  });
}
