// A minimal observable state, through which `LiveAnswer` and `LivePages` notify user interfaces.
import { notify } from "./error.js";

/**
 * A state with listeners. The source of its updates, such as a subscription, runs only while there
 * are listeners. @internal
 */
export class Store<S extends object> {
  state: S;
  readonly #listeners = new Set<() => void>();
  readonly #start: () => () => void;
  #stop: (() => void) | undefined;

  /** Creates a store. `start` starts the source, and returns a function that stops it. */
  constructor(state: S, start: () => () => void) {
    this.state = state;
    this.#start = start;
  }

  /** Adds a listener, and starts the source if necessary. Returns a function that unsubscribes. */
  subscribe(listener: (state: S) => void): () => void {
    // `notify` calls the listener, and keeps its exceptions from interrupting the other listeners.
    const entry = () => notify(listener, this.state);
    this.#listeners.add(entry);
    this.#stop ??= this.#start();
    return () => {
      this.#listeners.delete(entry);
      // A UI framework removes its old listeners just before it adds new ones. Defer the check, so
      // that the source keeps running in between.
      queueMicrotask(() => {
        if (this.#listeners.size === 0) this.#stop = void this.#stop?.();
      });
    };
  }

  /** Replaces the state and notifies the listeners, unless all fields are unchanged. */
  set(state: S): void {
    if (
      (Object.keys(state) as (keyof S)[]).every((name) => Object.is(state[name], this.state[name]))
    )
      return;
    this.state = state;
    for (const listener of [...this.#listeners]) listener();
  }
}
