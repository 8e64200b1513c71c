// Exposes a getter's answer as observable state for a user interface.
import { type SmtError } from "./error.js";
import { Feed } from "./feed.js";
import { type Answer } from "./object.js";
import { Overlay } from "./overlay.js";
import { bindMethods } from "./reactive.js";
import { Store } from "./store.js";

/** The state of a watched answer, for rendering. */
export interface AnswerState<T> {
  /**
   * The answer with optimistic updates applied. It is undefined before the first answer, and after
   * an error that is not retryable.
   */
  value: T | undefined;
  /** The last error. The next answer clears it. */
  error: SmtError | undefined;
  isLoading: boolean;
}

const LOADING: AnswerState<never> = { value: undefined, error: undefined, isLoading: true };

/**
 * The answers that have listeners, by `Answer.key`. `optimistic` looks its target up here.
 * @internal
 */
export const watchedAnswers = new Map<
  string,
  { store: Store<AnswerState<any>>; overlay: Overlay<any> }
>();

/**
 * A getter's answer that stays up to date while it has listeners. All instances whose answers have
 * the same `key` share one subscription.
 */
export class LiveAnswer<T> {
  readonly #answer: Answer<T>;
  readonly #key: string;

  constructor(answer: Answer<T>) {
    bindMethods(this);
    this.#answer = answer;
    this.#key = answer.key;
  }

  /** The current state. It keeps its object identity until something changes. */
  get state(): AnswerState<T> {
    return watchedAnswers.get(this.#key)?.store.state ?? LOADING;
  }

  /** Calls `listener` after each change of `state`. Returns a function that unsubscribes. */
  subscribe(listener: (state: AnswerState<T>) => void): () => void {
    return (watchedAnswers.get(this.#key)?.store ?? createStore(this.#answer, this.#key)).subscribe(
      listener,
    );
  }
}

/**
 * Creates the shared state of an answer. While the store has listeners, a `Feed` receives answers
 * from the node, an `Overlay` applies the pending optimistic updates to them, and the store
 * publishes the result.
 */
function createStore<T>(answer: Answer<T>, key: string): Store<AnswerState<T>> {
  const store = new Store<AnswerState<T>>(LOADING, () => {
    const show = (error: SmtError | undefined) =>
      store.set({ value: overlay.value, error, isLoading: !overlay.hasValue && !error });
    // The overlay calls the first function when its updates change. It calls the second when a call
    // has succeeded, to request an answer at that call's ordinal or later.
    const overlay: Overlay<T> = new Overlay(
      () => show(store.state.error),
      (ordinal) => feed.catchUp(ordinal),
    );
    const received = (value: T, ordinal: bigint) => {
      // The overlay takes a range of ordinals, but a single answer is read at just one.
      overlay.receive({ value, from: ordinal, to: ordinal });
      show(undefined);
    };
    const feed = new Feed(answer, received, (error) => {
      if (!error.retryable) overlay.clear();
      show(error);
    });
    watchedAnswers.set(key, { store, overlay });
    return () => {
      watchedAnswers.delete(key);
      feed.stop();
      overlay.clear();
    };
  });
  return store;
}
