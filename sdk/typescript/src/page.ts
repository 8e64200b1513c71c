// Types and helpers for paginated getters. Such a getter, a *query*, returns an ordered list one
// page at a time, and the items of the list are its rows. Applications read a query once with
// `rows`, or keep it up to date with `LivePages`.
import { SmtError } from "./error.js";
import { type Answer } from "./object.js";

/** A position in a query. Only the program knows what its bytes mean. */
export type Cursor = Uint8Array;

/**
 * A request for at most `limit` rows that follow the cursor `after`, up to and including `until`. A
 * null `after` means the start of the list, and a null `until` means its end.
 */
export interface PageRange {
  after: Cursor | null;
  until: Cursor | null;
  limit: number;
}

/** Some rows of a query. `next` is the last row's cursor if the range has more rows, else null. */
export interface Page<T> {
  items: T[];
  next: Cursor | null;
}

/** A getter that returns a page, with all its arguments bound except the range. */
export type PagedQuery<T> = (range: PageRange) => Answer<Page<T>>;

/**
 * Yields all rows of a query, reading `size` rows at a time (default 100). Each page is read when
 * it is needed, so the pages can come from different states.
 */
export async function* rows<T>(
  query: PagedQuery<T>,
  { size }: { size?: number | undefined } = {},
): AsyncGenerator<T, void, undefined> {
  const limit = pageSize(size);
  let after: Cursor | null = null;
  do {
    const { items, next }: Page<T> = await query({ after, until: null, limit });
    if (isSameCursor(next, after)) throw noProgressError();
    yield* items;
    after = next;
  } while (after !== null);
}

/** Returns a cache key that identifies a query, regardless of the range. */
export const queryKey = (query: PagedQuery<unknown>): string =>
  query({ after: null, until: null, limit: 1 }).key;

/** Validates a page size that the user has given, or returns the default. @internal */
export function pageSize(size = 100): number {
  if (Number.isInteger(size) && size >= 1) return size;
  throw new SmtError("invalid_value", "the size of a page is a whole number, and at least 1");
}

/** Returns whether two cursors are equal and not null. @internal */
export const isSameCursor = (one: Cursor | null, other: Cursor | null): boolean =>
  one !== null && String(one) === String(other);

/**
 * Creates the error for a page whose `next` equals its `after`. Paging would never finish with such
 * a getter. @internal
 */
export const noProgressError = (): SmtError =>
  new SmtError(
    "unexpected_answer",
    "the page ends where it begins; does the getter use its range?",
  );
