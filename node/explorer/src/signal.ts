// Observable values, for state that several components share or that must outlive a view, such as
// the status of the connection.
import { useEffect, useState } from "preact/hooks";

/** A value that notifies its subscribers whenever it is set. */
export class Signal<T> {
  readonly #listeners = new Set<(value: T) => void>();
  #value: T;

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    this.#value = value;
    this.#listeners.forEach((listener) => listener(value));
  }

  /** Calls `listener` with the current and each later value. Returns a function to unsubscribe. */
  subscribe(listener: (value: T) => void): () => void {
    listener(this.#value);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/** Returns a signal's value, and re-renders the calling component when the value changes. */
export function useSignal<T>(signal: Signal<T>): T {
  const [, setSeen] = useState(signal.value);
  useEffect(() => signal.subscribe(setSeen), [signal]);
  return signal.value;
}
