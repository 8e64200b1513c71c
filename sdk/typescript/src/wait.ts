// Timeouts and abort signals, for every function of this library that waits.
import { SmtError } from "./error.js";

/**
 * The part of `AbortSignal` that this library uses. It is declared here so that users need the type
 * definitions of neither the DOM nor Node.
 */
export interface Signal {
  readonly aborted: boolean;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

/** The last parameter of every function that waits. */
export interface WaitOptions {
  /**
   * The milliseconds until the function fails with `timeout`. The default is 30 seconds, unless the
   * function documents another. `Infinity` is allowed.
   */
  timeout?: number | undefined;
  /** Aborting this signal makes the function fail with `aborted`. */
  signal?: Signal | undefined;
}

/** The default timeout. */
export const PATIENCE_MS = 30_000;
/** The longest delay that `setTimeout` supports. With a longer delay it fires immediately. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export const sleep = (ms: number): Promise<void> => new Promise((wake) => setTimeout(wake, ms));

const timedOut = () => new SmtError("timeout", "the timeout has passed", true);
const aborted = () => new SmtError("aborted", "the caller has aborted the wait");

/**
 * A time limit and an abort signal that several steps share. Pass it to each step as its
 * `WaitOptions`, and the step gets the remaining time as its timeout.
 */
export class Deadline implements WaitOptions {
  readonly signal: Signal | undefined;
  readonly #end: number;

  constructor({ timeout, signal }: WaitOptions = {}, defaultMs = PATIENCE_MS) {
    if (timeout !== undefined && !(typeof timeout === "number" && timeout >= 0)) {
      throw new SmtError(
        "invalid_value",
        "a timeout is a number of milliseconds, and not negative",
      );
    }
    this.signal = signal;
    this.#end = Date.now() + (timeout ?? defaultMs);
  }

  get leftMs(): number {
    return Math.max(this.#end - Date.now(), 0);
  }

  get timeout(): number {
    return this.leftMs;
  }

  /** Throws `aborted` if the signal is aborted, or `timeout` if the deadline has passed. */
  check(): void {
    if (this.signal?.aborted) throw aborted();
    if (this.leftMs === 0) throw timedOut();
  }

  /**
   * Waits for `work`, but fails early with `timeout` or `aborted`. That does not stop the work
   * itself.
   */
  race<T>(work: T | PromiseLike<T>): Promise<T> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let cancel = () => {};
    const raced = new Promise<T>((resolve, reject) => {
      Promise.resolve(work).then(resolve, reject);
      cancel = () => reject(aborted());
      if (this.signal?.aborted) cancel();
      this.signal?.addEventListener("abort", cancel);
      // Check the clock when the timer fires, because a timer can fire a millisecond early.
      const watch = () =>
        this.leftMs === 0
          ? reject(timedOut())
          : (timer = setTimeout(watch, Math.min(this.leftMs, TIMER_MS_MAX)));
      if (this.#end < Infinity) watch();
    });
    return raced.finally(() => {
      clearTimeout(timer);
      this.signal?.removeEventListener("abort", cancel);
    });
  }

  /** Sleeps for `ms`, but fails early with `timeout` or `aborted`. */
  async sleep(ms: number): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    await this.race(new Promise((wake) => (timer = setTimeout(wake, ms)))).finally(() =>
      clearTimeout(timer),
    );
  }
}

/**
 * Returns the options to pass to each step of a longer task. If the user has set a timeout, all
 * steps share it. Otherwise each step has its own default timeout.
 */
export const overall = (options: WaitOptions = {}): WaitOptions =>
  options.timeout === undefined ? options : new Deadline(options);

/** Wraps `work` so that callers share the pending promise while a call is in progress. */
export function shared<T>(work: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | undefined;
  return () => (running ??= work().finally(() => (running = undefined)));
}
