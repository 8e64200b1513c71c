import { type ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { counted, grouped } from "./format.js";

interface PagerProps {
  /** Absent on the first page. */
  back?: () => void;
  /** Absent on the last page. */
  next?: () => void;
  names?: [back: string, next: string];
  children?: ComponentChildren;
}

/** The foot of a table that has pages. */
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

/** One page of a list that is here as a whole, and the buttons that turn it. */
export function useSlice<T>(all: T[], size: number, noun: string) {
  const [wanted, setStart] = useState(0);
  const start = wanted < all.length ? wanted : 0;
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

/** The way through pages that are found by cursors. It returns to the first page when `query` changes. */
export function useCursors<Cursor>(query: string) {
  const [kept, keep] = useState({ query, cursors: [] as Cursor[] });
  const cursors = kept.query === query ? kept.cursors : [];
  if (kept.query !== query) keep({ query, cursors });
  return {
    cursor: cursors.at(-1),
    page: cursors.length,
    back: cursors.length > 0 ? () => keep({ query, cursors: cursors.slice(0, -1) }) : undefined,
    towards: (next: Cursor | undefined) =>
      next === undefined ? undefined : () => keep({ query, cursors: [...cursors, next] }),
  };
}
