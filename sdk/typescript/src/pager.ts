// Loads the pages of a query (`page.ts`) for `LivePages`, and joins their rows into one list. To
// limit the number of subscriptions, only some pages are *live*, which means watched for changes:
// the first, the last, and those near the row that the user is looking at.
//
// A *cursor* is a position in the query's order. Each page covers the cursors (after, until], and
// begins where the previous page ends. So each row belongs to exactly one page, no matter which
// rows are inserted or removed.
//
// A page that outgrows its limit is split. It keeps its old rows until all the pieces that replace
// it are loaded.
import { SmtError } from "./error.js";
import { Feed } from "./feed.js";
import { type Version } from "./overlay.js";
import {
  type Cursor,
  isSameCursor,
  type Page,
  type PagedQuery,
  type PageRange,
  pageSize,
  noProgressError,
} from "./page.js";

/** How a list is loaded. */
export interface PagesOptions<T> {
  /** The maximum number of rows that one page requests. The default is 100. */
  size?: number | undefined;
  /**
   * How many pages are kept up to date: the first, the last, and those around the row given to
   * `focus`. The default is 16, and the minimum is 3.
   */
  livePages?: number | undefined;
  /**
   * Returns a row's identity. Pass it if rows can change their position in the order, so that a row
   * that moves to another page is shown only once.
   */
  key?: ((row: T) => string | number | bigint) | undefined;
}

/** The rows of all loaded pages. @internal */
export interface Listing<T> {
  items: T[];
  hasMore: boolean;
  /** The number of calls of `Pager.load` whose pages are included. */
  loads: number;
}

interface Watcher<T> {
  feed?: Feed<Page<T>> | undefined;
  error?: SmtError | undefined;
}

/** A page with its range, its rows, and the ordinal of the state that they were read from. */
interface LoadedPage<T> extends Watcher<T> {
  after: Cursor | null;
  until: Cursor | null;
  items: T[];
  ordinal: bigint;
}

/** How long to wait for a row that has left its page to appear in another page. */
const SEARCH_MS = 1_000;

/** The loaded pages of one query. @internal */
export class Pager<T> {
  readonly #query: PagedQuery<T>;
  readonly #options: PagesOptions<T> & { size: number; livePages: number };
  readonly #changed: (version?: Version<Listing<T>>) => void;
  readonly #pages: LoadedPage<T>[] = [];
  /** Fetches the page that `load` is about to append. */
  readonly #loader: Watcher<T> = {};
  /** The page that contains each row, by the row's key. Empty without the option `key`. */
  readonly #pageOfRow = new Map<unknown, LoadedPage<T>>();
  #loads = 0;
  /** The highest ordinal of any page so far. */
  #newest = 0n;
  /** The index of the row that the user is looking at. */
  #focus = 0;
  /**
   * Set while a row is missing. The list is not reported until all live pages have reached this
   * ordinal, or the timer fires. See `#startSearch`.
   */
  #search: { ordinal: bigint; timer: ReturnType<typeof setTimeout> } | undefined;

  /**
   * Creates a pager without pages. `changed` receives each new version of the list. It is called
   * without an argument if only `error` might have changed.
   */
  constructor(
    query: PagedQuery<T>,
    { size, livePages = 16, key }: PagesOptions<T>,
    changed: (version?: Version<Listing<T>>) => void,
  ) {
    if (!(livePages >= 3)) throw new SmtError("invalid_value", "`livePages` is at least 3");
    this.#query = query;
    this.#options = { size: pageSize(size), livePages, key };
    this.#changed = changed;
  }

  get error(): SmtError | undefined {
    return this.#loader.error ?? this.#pages.find(({ error }) => error)?.error;
  }

  /** Loads and appends the next page, and moves the focus to its first row. */
  load(): void {
    const after = this.#pages.at(-1)?.until ?? null;
    this.#watch(
      this.#loader,
      { after, until: null, limit: this.#options.size },
      ({ items, next }, ordinal) => {
        stopWatching(this.#loader);
        this.#focus = this.#pages.reduce((count, { items }) => count + items.length, 0);
        this.#pages.push({ after, until: next, items, ordinal });
        this.#trackMovedRows([], this.#pages.slice(-1));
        this.#loads++;
        this.#report();
      },
    );
  }

  focus(row: number): void {
    this.#focus = row;
    this.#updateWatches();
  }

  /** Asks every live page for an answer at this ordinal or later. */
  catchUp(ordinal: bigint): void {
    for (const { feed } of this.#pages) feed?.catchUp(ordinal);
  }

  /** Ends all watches and forgets all pages. */
  clear(): void {
    [this.#loader, ...this.#pages.splice(0)].forEach(stopWatching);
    this.#endSearch();
    this.#pageOfRow.clear();
    this.#loads = 0;
  }

  /**
   * Subscribes `watcher` to a range, replacing its previous subscription. `show` receives each
   * answer, in which `next` is null if the answer covers the whole range.
   */
  #watch(
    watcher: Watcher<T>,
    range: PageRange,
    show: (page: Page<T>, ordinal: bigint) => void,
  ): void {
    const failed = (error: SmtError) => {
      watcher.error = error;
      this.#changed();
    };
    const received = ({ items, next }: Page<T>, ordinal: bigint) => {
      if (isSameCursor(next, range.after)) return failed(noProgressError());
      watcher.error = undefined;
      if (ordinal > this.#newest) this.#newest = ordinal;
      show({ items, next: isSameCursor(next, range.until) ? null : next }, ordinal);
    };
    stopWatching(watcher);
    watcher.feed = new Feed(this.#query(range), received, failed);
  }

  #updateWatches(): void {
    // Besides the first and the last page, a window of `width` pages is live. It begins at `first`,
    // and is centred on the focused page as far as the ends of the list allow.
    const [last, width] = [
      this.#pages.length - 1,
      Math.min(this.#options.livePages - 2, this.#pages.length),
    ];
    let count = 0;
    const focused = this.#pages.findIndex(
      ({ items }, at) => (count += items.length) > this.#focus || at === last,
    );
    const first = Math.max(Math.min(focused - Math.floor(width / 2), last - width), 1);
    const isLive = (at: number) => at === 0 || at === last || (first <= at && at < first + width);
    this.#pages.filter((_, at) => !isLive(at)).forEach(stopWatching);
    for (const page of this.#pages.filter(({ feed }, at) => isLive(at) && !feed)) {
      this.#watch(
        page,
        { after: page.after, until: page.until, limit: this.#options.size },
        ({ items, next }, ordinal) => {
          // If the range no longer fits into one answer, split it in half to leave room for growth.
          // Halve the rows received and not `size`, because the program can have a lower limit.
          if (next !== null) this.#split(page, [], Math.ceil(items.length / 2) || 1);
          else this.#update(page, items, ordinal);
        },
      );
    }
  }

  #update(page: LoadedPage<T>, items: T[], ordinal: bigint): void {
    const at = this.#pages.indexOf(page);
    const following = this.#pages[at + 1];
    const before = page.items;
    this.#trackMovedRows(before, [Object.assign(page, { items, ordinal })]);
    // Merge a page that has become empty into the next page. In a list that is consumed like a
    // queue, empty pages would otherwise use up all subscriptions.
    if (following && items.length === 0 && before.length > 0) {
      [page, following].forEach(stopWatching);
      following.after = page.after;
      this.#pages.splice(at, 1);
    }
    this.#report();
  }

  /**
   * Splits a page that has outgrown its limit. Each call loads one more piece of at most `limit`
   * rows into `pieces`. Once the pieces cover the page's range, they replace the page.
   */
  #split(page: LoadedPage<T>, pieces: LoadedPage<T>[], limit: number): void {
    const after = pieces.at(-1)?.until ?? page.after;
    this.#watch(page, { after, until: page.until, limit }, ({ items, next }, ordinal) => {
      pieces.push({ after, until: next ?? page.until, items, ordinal });
      if (next !== null) return this.#split(page, pieces, this.#options.size);
      stopWatching(page);
      this.#pages.splice(this.#pages.indexOf(page), 1, ...pieces);
      this.#trackMovedRows(page.items, pieces);
      this.#report();
    });
  }

  /**
   * Handles rows that have moved between pages, after the rows of `pages` have replaced the rows
   * `before`. A row that is now in two pages stays only in the page with the newer answer. If a row
   * is now in no page, a search begins.
   */
  #trackMovedRows(before: T[], pages: LoadedPage<T>[]): void {
    const { key } = this.#options;
    if (!key) return;
    for (const row of before) this.#pageOfRow.delete(key(row));
    for (const page of pages) {
      for (const id of page.items.map((row) => key(row))) {
        const other = this.#pageOfRow.get(id) ?? page;
        const [older, newer] = other.ordinal > page.ordinal ? [page, other] : [other, page];
        if (older !== newer) older.items = older.items.filter((row) => key(row) !== id);
        this.#pageOfRow.set(id, newer);
      }
    }
    if (before.some((row) => !this.#pageOfRow.has(key(row)))) this.#startSearch(this.#newest);
  }

  /**
   * Holds back the list until all live pages have reached `ordinal`, for at most `SEARCH_MS`. A row
   * that has left its page might have moved to a page whose new answer has yet to arrive, and
   * should not disappear in the meantime.
   */
  #startSearch(ordinal: bigint): void {
    this.catchUp(ordinal);
    const giveUp = () => {
      this.#endSearch();
      this.#report();
    };
    this.#search = { ordinal, timer: this.#search?.timer ?? setTimeout(giveUp, SEARCH_MS) };
  }

  #endSearch(): void {
    clearTimeout(this.#search?.timer);
    this.#search = undefined;
  }

  /**
   * Passes the joined rows to `changed`, unless a search is holding the list back. The version's
   * `from` is the lowest ordinal of the working live pages, and `to` is the highest ordinal seen.
   */
  #report(): void {
    this.#updateWatches();
    const to = this.#newest;
    const from = this.#pages.reduce(
      (from, { feed, error, ordinal }) => (feed && !error && ordinal < from ? ordinal : from),
      to,
    );
    if (this.#search && from < this.#search.ordinal) return this.#changed();
    this.#endSearch();
    const items = ([] as T[]).concat(...this.#pages.map(({ items }) => items));
    this.#changed({
      value: { items, hasMore: this.#pages.at(-1)!.until !== null, loads: this.#loads },
      from,
      to,
    });
  }
}

function stopWatching<T>(watcher: Watcher<T>): void {
  watcher.feed?.stop();
  watcher.feed = watcher.error = undefined;
}
