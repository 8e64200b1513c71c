import { type SmtError } from "./error.js";
import { Feed } from "./feed.js";
import { type Answer } from "./object.js";
import { Overlay } from "./overlay.js";
import { bindMethods } from "./reactive.js";
import { Store } from "./store.js";

/** What a user interface shows of an answer. */
export interface AnswerState<T> {
  /** With optimistic updates. Undefined before the first answer, and after an error that is not retryable. */
  value: T | undefined;
  /** It is gone with the next answer. */
  error: SmtError | undefined;
  isLoading: boolean;
}

const LOADING: AnswerState<never> = { value: undefined, error: undefined, isLoading: true };

/** The answers that have listeners, by key. @internal */
export const watchedAnswers = new Map<
  string,
  { store: Store<AnswerState<any>>; overlay: Overlay<any> }
>();

/** An answer as the state of a user interface. It is watched while it has listeners, and all answers with the same key share one watch. */
export class LiveAnswer<T> {
  readonly #answer: Answer<T>;
  readonly #key: string;

  constructor(answer: Answer<T>) {
    bindMethods(this);
    this.#answer = answer;
    this.#key = answer.key;
  }

  /** The same object until something changes. */
  get state(): AnswerState<T> {
    return watchedAnswers.get(this.#key)?.store.state ?? LOADING;
  }

  /** Calls `listener` after each change of `state`. Returns what ends that. */
  subscribe(listener: (state: AnswerState<T>) => void): () => void {
    return (watchedAnswers.get(this.#key)?.store ?? storeOf(this.#answer, this.#key)).subscribe(
      listener,
    );
  }
}

function storeOf<T>(answer: Answer<T>, key: string): Store<AnswerState<T>> {
  const store = new Store<AnswerState<T>>(LOADING, () => {
    const show = (error: SmtError | undefined) =>
      store.set({ value: overlay.value, error, isLoading: !overlay.hasValue && !error });
    const overlay: Overlay<T> = new Overlay(
      () => show(store.state.error),
      (ordinal) => feed.catchUp(ordinal),
    );
    const received = (value: T, ordinal: bigint) => {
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
