import { SmtError } from "./error.js";

/** The part of `AbortSignal` that this library uses. Its own type would need the types of the DOM or of Node. */
export interface Signal {
  readonly aborted: boolean;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

/** The last parameter of every function that waits. */
export interface WaitOptions {
  /** Milliseconds until it fails with `timeout`; 30 seconds unless the function says otherwise. May be `Infinity`. */
  timeout?: number | undefined;
  /** Makes it fail with `cancelled`. */
  signal?: Signal | undefined;
}

export const PATIENCE_MS = 30_000;
/** `setTimeout` fires at once if it gets more. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export const sleep = (ms: number): Promise<void> => new Promise((wake) => setTimeout(wake, ms));

const timedOut = () => new SmtError("timeout", "the timeout has passed", true);
const cancelled = () => new SmtError("cancelled", "the caller has cancelled the wait");

/** One limit for several waits. Pass it on as their `WaitOptions`. */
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

  /** Throws `cancelled` or `timeout` if the wait is over. */
  check(): void {
    if (this.signal?.aborted) throw cancelled();
    if (this.leftMs === 0) throw timedOut();
  }

  /** The outcome of `work`, unless the wait is over before. The work itself goes on then. */
  race<T>(work: T | PromiseLike<T>): Promise<T> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let cancel = () => {};
    const raced = new Promise<T>((done, failed) => {
      Promise.resolve(work).then(done, failed);
      cancel = () => failed(cancelled());
      if (this.signal?.aborted) cancel();
      this.signal?.addEventListener("abort", cancel);
      // A timer can fire a millisecond before the clock agrees.
      const watch = () =>
        this.leftMs === 0
          ? failed(timedOut())
          : (timer = setTimeout(watch, Math.min(this.leftMs, TIMER_MS_MAX)));
      if (this.#end < Infinity) watch();
    });
    return raced.finally(() => {
      clearTimeout(timer);
      this.signal?.removeEventListener("abort", cancel);
    });
  }

  async sleep(ms: number): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    await this.race(new Promise((wake) => (timer = setTimeout(wake, ms)))).finally(() =>
      clearTimeout(timer),
    );
  }
}

/** A timeout covers all steps. Without one, each step has its own default. */
export const overall = (options: WaitOptions = {}): WaitOptions =>
  options.timeout === undefined ? options : new Deadline(options);

/** Lets callers that come while `work` is under way wait for the same run. */
export function shared<T>(work: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | undefined;
  return () => (running ??= work().finally(() => (running = undefined)));
}
