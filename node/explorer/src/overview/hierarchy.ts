// Helpers for the names of shards and triangles, and for rating a shard's health.
//
// The name of a shard or triangle is called a *word*: its trits joined by dots. For example, `0.2`
// is part 2 of triangle `0`. The word of the whole network is `root`. A word's *level* is its
// number of trits, and a network's level is that of its shards.
import type { Activity, ShardActivity } from "./activity.js";
import { perSecond } from "./figures.js";

/**
 * The number of levels that a district of 27 shards spans. A node reports the activity of its own
 * district only. The diagram of the network also shows at most this many levels at once.
 */
export const DISTRICT_LEVELS = 3;

export const tritsOf = (word: string) => (word === "root" ? [] : word.split(".").map(Number));
export const isWord = (text: string) => /^(root|[012](\.[012])*)$/.test(text);
export const parentOf = (word: string) => tritsOf(word).slice(0, -1).join(".") || "root";
/** Returns the word of a shard's district, which is `root` in a network of up to 27 shards. */
export const districtOf = (shard: string) =>
  tritsOf(shard).slice(0, -DISTRICT_LEVELS).join(".") || "root";
/** Returns whether `word` is `triangle` itself or lies inside it. */
export const isIn = (word: string, triangle: string) =>
  triangle === "root" || word.startsWith(triangle);
/** Returns what `word` names, "triangle" or "shard", in a network of this `level`. */
export const kindOf = (word: string, level: number) =>
  tritsOf(word).length < level ? "triangle" : "shard";

/**
 * Returns all words of `level` inside the triangle `within`. For example, `wordsAt(2, "1")` gives
 * `1.0`, `1.1` and `1.2`. If `level` is more than three levels below `within`, it returns the 27
 * triangles that are three levels below instead.
 */
export function wordsAt(level: number, within = "root"): string[] {
  let words = [tritsOf(within)];
  const levels = Math.min(level - tritsOf(within).length, DISTRICT_LEVELS);
  for (let done = 0; done < levels; done++)
    words = words.flatMap((trits) => [0, 1, 2].map((trit) => [...trits, trit]));
  return words.map((trits) => trits.join(".") || "root");
}

export type Health = "working" | "degraded" | "stalled" | "unknown";

/** The status of a shard, or of a whole triangle where the shards are too many to show. */
export interface Shard {
  word: string;
  health: Health;
  /** The statistics from one of the shard's replicas, if it has answered. */
  report?: ShardActivity;
  /** Payments and operations a second. */
  load?: number;
}

/**
 * Rates a shard's health from the statistics of one of its replicas. The shard is `working` only if
 * that replica is ready, sees all `replicas` of the committee connected, and has no evidence of
 * misbehaviour. `isSilent` means that the newest global cut has no new header from the shard.
 */
function healthOf(report: ShardActivity | undefined, isSilent: boolean, replicas: number): Health {
  if (isSilent) return "stalled";
  if (!report) return "unknown";
  // A `forked` shard has stopped making cuts, because two payments were reported for one slot.
  if (["no_quorum", "forked"].includes(report.readiness)) return "stalled";
  return report.readiness === "ready" &&
    report.connected.length === replicas &&
    report.evidence === 0
    ? "working"
    : "degraded";
}

/**
 * Returns the health and load of each shard in `words`. A shard that is missing from `activity`
 * never counts as working. `replicas` is the size of a committee, and `silent` lists the shards
 * from which the newest global cut has no new header.
 */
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
