// Loads the pages of a query, and keeps some of them up to date.
//
// Each page covers the cursors (after, until], and begins where the one before it ends. So each row belongs to exactly one page, whatever is
// inserted or removed. A page that outgrows its limit keeps its old rows until all the pieces that replace it are loaded.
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
  stuck,
} from "./page.js";

/** How a list is loaded. */
export interface PagesOptions<T> {
  /** The most rows that one page asks for; 100 by default. */
  size?: number | undefined;
  /** How many pages are watched: the first, the last, and those around the focus. 16 by default, and at least 3. */
  livePages?: number | undefined;
  /** Identifies a row. Pass it if rows can change their place in the order, so that one which moves to another page is shown once. */
  key?: ((row: T) => string | number | bigint) | undefined;
}

/** @internal */
export interface Listing<T> {
  items: T[];
  hasMore: boolean;
  /** How many calls of `load` it includes. */
  loads: number;
}

/** Something that watches a range. */
interface Watcher<T> {
  feed?: Feed<Page<T>> | undefined;
  error?: SmtError | undefined;
}

interface Loaded<T> extends Watcher<T> {
  after: Cursor | null;
  until: Cursor | null;
  items: T[];
  ordinal: bigint;
}

/** How long a row that has left its page is looked for in the others. */
const SEARCH_MS = 1_000;

/** @internal */
export class Pager<T> {
  readonly #query: PagedQuery<T>;
  readonly #options: PagesOptions<T> & { size: number; livePages: number };
  readonly #changed: (version?: Version<Listing<T>>) => void;
  readonly #pages: Loaded<T>[] = [];
  readonly #loader: Watcher<T> = {};
  /** With the option `key`: the page of each row. */
  readonly #homes = new Map<unknown, Loaded<T>>();
  #loads = 0;
  /** The highest ordinal of any page so far. */
  #newest = 0n;
  /** Index of a row. */
  #focus = 0;
  /** No version is reported until all live pages have reached this ordinal. */
  #search: { ordinal: bigint; timer: ReturnType<typeof setTimeout> } | undefined;

  /** `changed` gets no version if only `error` may have changed. */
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

  /** Appends a page, and moves the focus there. */
  load(): void {
    const after = this.#pages.at(-1)?.until ?? null;
    this.#watch(
      this.#loader,
      { after, until: null, limit: this.#options.size },
      ({ items, next }, ordinal) => {
        release(this.#loader);
        this.#focus = this.#pages.reduce((count, { items }) => count + items.length, 0);
        this.#pages.push({ after, until: next, items, ordinal });
        this.#track([], this.#pages.slice(-1));
        this.#loads++;
        this.#report();
      },
    );
  }

  focus(row: number): void {
    this.#focus = row;
    this.#arrange();
  }

  catchUp(ordinal: bigint): void {
    for (const { feed } of this.#pages) feed?.catchUp(ordinal);
  }

  /** Ends all watches and forgets all pages. */
  clear(): void {
    [this.#loader, ...this.#pages.splice(0)].forEach(release);
    this.#endSearch();
    this.#homes.clear();
    this.#loads = 0;
  }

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
      if (isSameCursor(next, range.after)) return failed(stuck());
      watcher.error = undefined;
      if (ordinal > this.#newest) this.#newest = ordinal;
      show({ items, next: isSameCursor(next, range.until) ? null : next }, ordinal);
    };
    release(watcher);
    watcher.feed = new Feed(this.#query(range), received, failed);
  }

  /** Watches the pages that should be live, and no others. */
  #arrange(): void {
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
    this.#pages.filter((_, at) => !isLive(at)).forEach(release);
    for (const page of this.#pages.filter(({ feed }, at) => isLive(at) && !feed)) {
      this.#watch(
        page,
        { after: page.after, until: page.until, limit: this.#options.size },
        ({ items, next }, ordinal) => {
          // Half a page leaves room to grow. The program may allow fewer rows than `size`.
          if (next !== null) this.#split(page, [], Math.ceil(items.length / 2) || 1);
          else this.#update(page, items, ordinal);
        },
      );
    }
  }

  #update(page: Loaded<T>, items: T[], ordinal: bigint): void {
    const at = this.#pages.indexOf(page);
    const following = this.#pages[at + 1];
    const before = page.items;
    this.#track(before, [Object.assign(page, { items, ordinal })]);
    // The emptied pages of a queue would otherwise take up all watches.
    if (following && items.length === 0 && before.length > 0) {
      [page, following].forEach(release);
      following.after = page.after;
      this.#pages.splice(at, 1);
    }
    this.#report();
  }

  /** Loads the next piece of a page that has grown. */
  #split(page: Loaded<T>, pieces: Loaded<T>[], limit: number): void {
    const after = pieces.at(-1)?.until ?? page.after;
    this.#watch(page, { after, until: page.until, limit }, ({ items, next }, ordinal) => {
      pieces.push({ after, until: next ?? page.until, items, ordinal });
      if (next !== null) return this.#split(page, pieces, this.#options.size);
      release(page);
      this.#pages.splice(this.#pages.indexOf(page), 1, ...pieces);
      this.#track(page.items, pieces);
      this.#report();
    });
  }

  /** Follows rows that move. `pages` have just replaced the rows `before`. */
  #track(before: T[], pages: Loaded<T>[]): void {
    const { key } = this.#options;
    if (!key) return;
    for (const row of before) this.#homes.delete(key(row));
    for (const page of pages) {
      for (const id of page.items.map((row) => key(row))) {
        const other = this.#homes.get(id) ?? page;
        const [older, newer] = other.ordinal > page.ordinal ? [page, other] : [other, page];
        if (older !== newer) older.items = older.items.filter((row) => key(row) !== id);
        this.#homes.set(id, newer);
      }
    }
    if (before.some((row) => !this.#homes.has(key(row)))) this.#startSearch(this.#newest);
  }

  /** A row that has left its page may be in another one, whose answer is still under way. */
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

  #report(): void {
    this.#arrange();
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

function release<T>(watcher: Watcher<T>): void {
  watcher.feed?.stop();
  watcher.feed = watcher.error = undefined;
}
