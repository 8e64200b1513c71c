// Searches an object's operations, newest first, for the explorer's "Activity" card. The filter
// runs in the browser. Each search sends a limited number of requests, however busy the object is.
import { type Operation } from "../../../../sdk/typescript/src/index.js";

/** The largest possible ordinal. Pass it as `before` to start at the newest operation. */
export const NEWEST = 2n ** 64n - 1n;
export const PER_PAGE = 10;
/**
 * How many operations each successive request of a search asks for. The first request is small,
 * because it usually covers everything that is new since the previous search.
 */
const LIMITS = [PER_PAGE + 1, 100, 100, 100, 100, 100];

/**
 * A function that fetches up to `limit` operations with ordinals below `before`, newest first.
 * `next` is the value of `before` for the following request, or 0 if the node has nothing older.
 */
export type Fetch = (
  before: bigint,
  limit: number,
) => Promise<{ operations: Operation[]; next: bigint }>;

export interface Found {
  matches: Operation[];
  /** The ordinal of the newest operation that was examined, whether or not it matched. */
  newest?: bigint;
  /** The value of `before` for the next page. Absent if there are no older operations. */
  next?: bigint;
}

/**
 * Returns the newest `PER_PAGE` matching operations with ordinals below `before`. If the requests
 * in `LIMITS` run out first, the page is shorter and `next` continues from there, so no match is
 * ever skipped.
 *
 * To refresh a page, pass the previous result for the same arguments as `earlier`. The search then
 * stops when it reaches operations that `earlier` has covered, and reuses their matches.
 */
export async function search(
  fetch: Fetch,
  isMatch: (operation: Operation) => boolean,
  before: bigint,
  earlier?: Found,
): Promise<Found> {
  const found: Found = { matches: [], next: before };
  for (const limit of LIMITS) {
    const { operations, next } = await fetch(found.next!, limit);
    const unseen = operations.filter(({ ordinal }) => ordinal > (earlier?.newest ?? -1n));
    found.newest ??= operations[0]?.ordinal;
    found.matches.push(...unseen.filter(isMatch));
    found.next = next === 0n ? undefined : next;
    if (earlier && unseen.length < operations.length) {
      // Either nothing new has happened, or the replica that answered is lagging behind.
      if (found.newest! <= earlier.newest!) return earlier;
      return firstPage({
        ...found,
        matches: [...found.matches, ...earlier.matches],
        next: earlier.next,
      });
    }
    if (found.next === undefined || found.matches.length > PER_PAGE) break;
  }
  return firstPage(found);
}

/** Truncates the matches to one page, and sets `next` so that the next page has the remainder. */
function firstPage(found: Found): Found {
  const matches = found.matches.slice(0, PER_PAGE);
  return matches.length < found.matches.length
    ? { ...found, matches, next: matches.at(-1)!.ordinal }
    : found;
}
