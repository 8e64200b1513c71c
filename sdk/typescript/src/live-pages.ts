import { type AnswerState } from "./live-answer.js";
import { Overlay } from "./overlay.js";
import { type PagedQuery, queryKey } from "./page.js";
import { type Listing, Pager, type PagesOptions } from "./pager.js";
import { bindMethods } from "./reactive.js";
import { Store } from "./store.js";

/** What a user interface shows of a list. `isLoading` is true while the first or a further page is awaited. */
export interface PagesState<T> extends AnswerState<T[]> {
  /** All rows loaded so far, in the query's order and with optimistic updates. They stay after an error. */
  value: T[];
  hasMore: boolean;
}

const FIRST_PAGE: PagesState<never> = {
  value: [],
  hasMore: false,
  error: undefined,
  isLoading: true,
};

/** The lists that have listeners, each with the key of its query. @internal */
export const watchedLists = new Map<Overlay<Listing<any>>, string>();

/** A list that is loaded page by page and stays up to date. It starts with its first listener, and forgets its rows with the last. */
export class LivePages<T> {
  readonly #pager: Pager<T>;
  readonly #overlay: Overlay<Listing<T>>;
  readonly #store: Store<PagesState<T>>;
  /** How many loads have been asked for. */
  #loads = 1;

  constructor(query: PagedQuery<T>, options: PagesOptions<T> = {}) {
    bindMethods(this);
    this.#overlay = new Overlay(
      () => this.#show(),
      (ordinal) => this.#pager.catchUp(ordinal),
    );
    this.#pager = new Pager(query, options, (version) => {
      if (version) this.#overlay.receive(version);
      this.#show();
    });
    this.#store = new Store<PagesState<T>>(FIRST_PAGE, () => {
      watchedLists.set(this.#overlay, queryKey(query));
      this.#pager.load();
      return () => this.#stop();
    });
  }

  /** The same object until something changes. */
  get state(): PagesState<T> {
    return this.#store.state;
  }

  /** Calls `listener` after each change of `state`. Returns what ends that. */
  subscribe(listener: (state: PagesState<T>) => void): () => void {
    return this.#store.subscribe(listener);
  }

  /** Loads one more page, and moves the focus there. Does nothing at the end of the list, or while a page is awaited. */
  more(): void {
    if (!this.state.hasMore || this.#overlay.value?.loads !== this.#loads) return;
    this.#loads++;
    this.#pager.load();
    this.#show();
  }

  /** Names the index of a row that the user sees. The pages around it are watched; distant ones keep the rows that they had. */
  focus(row: number): void {
    this.#pager.focus(row);
  }

  #show(): void {
    const [{ items = FIRST_PAGE.value, hasMore = false, loads = 0 } = {}, { error }] = [
      this.#overlay.value,
      this.#pager,
    ];
    this.#store.set({ value: items, hasMore, error, isLoading: loads < this.#loads && !error });
  }

  #stop(): void {
    watchedLists.delete(this.#overlay);
    this.#pager.clear();
    this.#overlay.clear();
    this.#loads = 1;
    this.#show();
  }
}
