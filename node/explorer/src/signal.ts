import { useEffect, useState } from "preact/hooks";

/** A value that lives outside the components. */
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
    this.#listeners.forEach((tell) => tell(value));
  }

  /** Passes on the present value and each later one, until the returned function is called. */
  subscribe(tell: (value: T) => void): () => void {
    tell(this.#value);
    this.#listeners.add(tell);
    return () => void this.#listeners.delete(tell);
  }
}

/** A signal's value. The component renders again when it changes. */
export function useSignal<T>(signal: Signal<T>): T {
  const [, setSeen] = useState(signal.value);
  useEffect(() => signal.subscribe(setSeen), [signal]);
  return signal.value;
}
