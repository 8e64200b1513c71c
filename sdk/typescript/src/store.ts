import { notify } from "./error.js";

/** A state with listeners. Its source runs while it has any. @internal */
export class Store<S extends object> {
  state: S;
  readonly #listeners = new Set<() => void>();
  readonly #start: () => () => void;
  #stop: (() => void) | undefined;

  /** `start` starts the source, and returns what stops it. */
  constructor(state: S, start: () => () => void) {
    this.state = state;
    this.#start = start;
  }

  subscribe(listener: (state: S) => void): () => void {
    const entry = () => notify(listener, this.state);
    this.#listeners.add(entry);
    this.#stop ??= this.#start();
    return () => {
      this.#listeners.delete(entry);
      // A framework removes the old listeners before it adds the new ones. The source outlasts that.
      queueMicrotask(() => {
        if (this.#listeners.size === 0) this.#stop = void this.#stop?.();
      });
    };
  }

  /** The state stays the same object unless a field differs. */
  set(state: S): void {
    if (
      (Object.keys(state) as (keyof S)[]).every((name) => Object.is(state[name], this.state[name]))
    )
      return;
    this.state = state;
    for (const listener of [...this.#listeners]) listener();
  }
}
