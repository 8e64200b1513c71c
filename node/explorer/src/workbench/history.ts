// Searches an object's operations, newest first. The work has a bound, however busy the object is.
import { type Operation } from "../../../../sdk/typescript/src/index.js";

/** As `before`, it asks for the newest operations. */
export const NEWEST = 2n ** 64n - 1n;
export const PER_PAGE = 10;
/** The limits of the requests of one search. Mostly the first one finds all that is new. */
const LIMITS = [PER_PAGE + 1, 100, 100, 100, 100, 100];

/** `smt_getOperations`. `next` is 0 if nothing older is kept. */
export type Fetch = (
  before: bigint,
  limit: number,
) => Promise<{ operations: Operation[]; next: bigint }>;

export interface Found {
  matches: Operation[];
  /** The ordinal of the newest operation that was looked at. */
  newest?: bigint;
  /** Where the next page begins. Absent if nothing is older. */
  next?: bigint;
}

/** A page of matches, without gaps. It does not look again at what an `earlier` search with the same arguments has covered. */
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
      // A replica that is behind has nothing to add.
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

function firstPage(found: Found): Found {
  const matches = found.matches.slice(0, PER_PAGE);
  return matches.length < found.matches.length
    ? { ...found, matches, next: matches.at(-1)!.ordinal }
    : found;
}
