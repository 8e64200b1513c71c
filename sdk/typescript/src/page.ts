import { SmtError } from "./error.js";
import { type Answer } from "./object.js";

/** A position in a query. Only the program knows what its bytes mean. */
export type Cursor = Uint8Array;

/** Asks for up to `limit` rows behind the cursor `after`, up to and including `until`. Null stands for an end of the query. */
export interface PageRange {
  after: Cursor | null;
  until: Cursor | null;
  limit: number;
}

/** Rows of a query. `next` is the cursor of the last one, if more follow within the range. */
export interface Page<T> {
  items: T[];
  next: Cursor | null;
}

/** A getter that returns a page, with all its arguments but the range. */
export type PagedQuery<T> = (range: PageRange) => Answer<Page<T>>;

/** All rows of a query, read `size` at a time (default 100). Each page is read when it is needed, so together they are no snapshot. */
export async function* rows<T>(
  query: PagedQuery<T>,
  { size }: { size?: number | undefined } = {},
): AsyncGenerator<T, void, undefined> {
  const limit = pageSize(size);
  let after: Cursor | null = null;
  do {
    const { items, next }: Page<T> = await query({ after, until: null, limit });
    if (isSameCursor(next, after)) throw stuck();
    yield* items;
    after = next;
  } while (after !== null);
}

/** The same for queries that differ in nothing but the range. */
export const queryKey = (query: PagedQuery<unknown>): string =>
  query({ after: null, until: null, limit: 1 }).key;

/** @internal */
export function pageSize(size = 100): number {
  if (Number.isInteger(size) && size >= 1) return size;
  throw new SmtError("invalid_value", "the size of a page is a whole number, and at least 1");
}

/** @internal */
export const isSameCursor = (one: Cursor | null, other: Cursor | null): boolean =>
  one !== null && String(one) === String(other);

/** @internal */
export const stuck = (): SmtError =>
  new SmtError(
    "unexpected_answer",
    "the page ends where it begins; does the getter use its range?",
  );
