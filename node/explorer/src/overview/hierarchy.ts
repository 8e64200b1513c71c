// Shards and triangles are named by words such as `0.2`. The whole network is `root`.
import type { Activity, ShardActivity } from "./activity.js";
import { perSecond } from "./figures.js";

/** The level is the endpoint's word, and each one triples the work. */
export const LEVELS_SHOWN_MAX = 5;

export const tritsOf = (word: string) => (word === "root" ? [] : word.split(".").map(Number));
export const isWord = (text: string) => /^(root|[012](\.[012])*)$/.test(text);
export const parentOf = (word: string) => tritsOf(word).slice(0, -1).join(".") || "root";

/** The triangles or shards of a level that lie inside a triangle. */
export function wordsAt(level: number, within = "root"): string[] {
  let words = [tritsOf(within)];
  const levels = Math.min(level - tritsOf(within).length, LEVELS_SHOWN_MAX);
  for (let done = 0; done < levels; done++) words = words.flatMap((trits) => [0, 1, 2].map((trit) => [...trits, trit]));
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
  return report.readiness === "ready" && report.connected.length === replicas && report.evidence === 0 ? "working" : "degraded";
}

/** A shard works only if it says so. `silent` are the shards that the newest global cut has no new header of. */
export function shardsOf(words: string[], replicas: number, activity?: Activity, silent: string[] = []): Shard[] {
  return words.map((word) => {
    const report = activity?.shards.find(({ shard }) => shard === word);
    const load = activity && report && perSecond(report.payments, activity) + perSecond(report.operations, activity);
    return { word, report, load, health: healthOf(report, silent.includes(word), replicas) };
  });
}
