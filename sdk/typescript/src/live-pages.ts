// Exposes a paginated getter as one observable list for a user interface. The React hook `usePages`
// builds on it, and other frameworks can use it directly.
import { type AnswerState } from "./live-answer.js";
import { Overlay } from "./overlay.js";
import { type PagedQuery, queryKey } from "./page.js";
import { type Listing, Pager, type PagesOptions } from "./pager.js";
import { bindMethods } from "./reactive.js";
import { Store } from "./store.js";

/** The state of a list, for rendering. `isLoading` is true while a new page is being loaded. */
export interface PagesState<T> extends AnswerState<T[]> {
  /**
   * All rows loaded so far, in the query's order and with optimistic updates. They stay after an
   * error.
   */
  value: T[];
  hasMore: boolean;
}

const FIRST_PAGE: PagesState<never> = {
  value: [],
  hasMore: false,
  error: undefined,
  isLoading: true,
};

/**
 * The lists that have listeners, each with its `queryKey`. `optimistic` looks its targets up here.
 * @internal
 */
export const watchedLists = new Map<Overlay<Listing<any>>, string>();

/**
 * A list that is loaded page by page and stays up to date. It starts loading when the first
 * listener subscribes, and drops its rows when the last listener unsubscribes.
 */
export class LivePages<T> {
  readonly #pager: Pager<T>;
  readonly #overlay: Overlay<Listing<T>>;
  readonly #store: Store<PagesState<T>>;
  /** The number of pages requested so far, including the first. */
  #loads = 1;

  constructor(query: PagedQuery<T>, options: PagesOptions<T> = {}) {
    bindMethods(this);
    // The overlay calls the first function when its updates change. It calls the second when a call
    // has succeeded, to request pages at that call's ordinal or later.
    this.#overlay = new Overlay(
      () => this.#publish(),
      (ordinal) => this.#pager.catchUp(ordinal),
    );
    this.#pager = new Pager(query, options, (version) => {
      // `version` is the new list. It is absent if only the pager's error may have changed.
      if (version) this.#overlay.receive(version);
      this.#publish();
    });
    // The store runs this function for its first listener, and the returned one after its last.
    this.#store = new Store<PagesState<T>>(FIRST_PAGE, () => {
      watchedLists.set(this.#overlay, queryKey(query));
      this.#pager.load();
      return () => this.#stop();
    });
  }

  /** The current state. It keeps its object identity until something changes. */
  get state(): PagesState<T> {
    return this.#store.state;
  }

  /** Calls `listener` after each change of `state`. Returns a function that unsubscribes. */
  subscribe(listener: (state: PagesState<T>) => void): () => void {
    return this.#store.subscribe(listener);
  }

  /**
   * Loads one more page, and moves the `focus` there. Does nothing at the end of the list, or while
   * a page is being loaded.
   */
  more(): void {
    // The list's own `loads` counts the requested pages that have arrived.
    if (!this.state.hasMore || this.#overlay.value?.loads !== this.#loads) return;
    this.#loads++;
    this.#pager.load();
    this.#publish();
  }

  /**
   * Sets the index of the row that the user is looking at. The pages around that row are kept up to
   * date, while distant pages keep the rows that they last had.
   */
  focus(row: number): void {
    this.#pager.focus(row);
  }

  #publish(): void {
    const [{ items = FIRST_PAGE.value, hasMore = false, loads = 0 } = {}, { error }] = [
      this.#overlay.value,
      this.#pager,
    ];
    this.#store.set({ value: items, hasMore, error, isLoading: loads < this.#loads && !error });
  }

  /** Ends the subscriptions and resets the list, after the last listener has unsubscribed. */
  #stop(): void {
    watchedLists.delete(this.#overlay);
    this.#pager.clear();
    this.#overlay.clear();
    this.#loads = 1;
    this.#publish();
  }
}
