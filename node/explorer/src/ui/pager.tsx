// Pagination for the explorer's tables.
import { type ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { counted, grouped } from "./format.js";

interface PagerProps {
  /** Goes to the previous page. Absent on the first page. */
  back?: () => void;
  /** Goes to the next page. Absent on the last page. */
  next?: () => void;
  names?: [back: string, next: string];
  children?: ComponentChildren;
}

/** Renders a table's footer, with `children` as a caption and buttons to change the page. */
export function Pager({ back, next, names = ["Newer", "Older"], children }: PagerProps) {
  if (!back && !next && !children) return null;
  return (
    <div class="pager">
      <span class="quiet">{children}</span>
      {(back || next) &&
        [back, next].map((turn, at) => (
          <button type="button" class="small" disabled={!turn} onClick={turn}>
            {names[at]}
          </button>
        ))}
    </div>
  );
}

/**
 * Splits `all` into pages of `size` items. Returns the current page as `slice`, and its footer as
 * `pager`, which is `false` if one page is enough. `noun` names an item in the footer's caption.
 */
export function useSlice<T>(all: T[], size: number, noun: string) {
  const [requestedStart, setStart] = useState(0);
  // Show the first page if the list has shrunk so much that the requested page is gone.
  const start = requestedStart < all.length ? requestedStart : 0;
  const end = Math.min(start + size, all.length);
  const pager = all.length > size && (
    <Pager
      names={["Previous", "Next"]}
      back={start > 0 ? () => setStart(start - size) : undefined}
      next={end < all.length ? () => setStart(end) : undefined}
    >
      {grouped(start + 1)} to {grouped(end)} of {counted(all.length, noun)}
    </Pager>
  );
  return { slice: all.slice(start, end), pager };
}

/**
 * Tracks the position in a list that is paginated by cursors. It keeps a stack of the cursors of
 * visited pages, so that the user can go back. `query` identifies the list, and changing it resets
 * the position to the first page.
 */
export function useCursors<Cursor>(query: string) {
  const [visited, setVisited] = useState({ query, cursors: [] as Cursor[] });
  const cursors = visited.query === query ? visited.cursors : [];
  if (visited.query !== query) setVisited({ query, cursors });
  return {
    /** The cursor with which to fetch the current page, or `undefined` on the first page. */
    cursor: cursors.at(-1),
    /** The number of the current page, counted from 0. */
    page: cursors.length,
    back:
      cursors.length > 0 ? () => setVisited({ query, cursors: cursors.slice(0, -1) }) : undefined,
    /** Returns the `next` handler for `Pager`, given the cursor of the next page, if any. */
    towards: (next: Cursor | undefined) =>
      next === undefined ? undefined : () => setVisited({ query, cursors: [...cursors, next] }),
  };
}
