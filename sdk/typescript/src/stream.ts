// Turns a subscription into a `Stream`, which applications consume with callbacks or with
// `for await`.
import { notify, SmtError } from "./error.js";
import { Deadline, type WaitOptions } from "./wait.js";

/**
 * A sequence of values that continues across lost connections. Consume it with callbacks or with
 * `for await`.
 */
export interface Stream<T> extends AsyncIterable<T> {
  /**
   * Calls `show` with each value. Returns a function that stops watching.
   *
   * `failed` receives the errors, which by default are logged to the console. The stream continues
   * after a retryable error, a program's refusal or `unexpected_answer`. Other errors, such as
   * `closed`, end it.
   */
  watch(show: (value: T) => void, failed?: (error: SmtError) => void): () => void;
  /**
   * Yields the values for `for await`. `timeout` limits the wait for each value, and is unlimited
   * by default. Errors that are not retryable are thrown.
   */
  values(options?: WaitOptions): AsyncGenerator<T, void, undefined>;
}

/**
 * Starts delivering values, and returns a function that stops the delivery. When a source is called
 * again, it resumes after the last value that it has delivered.
 */
export type Source<T> = (show: (value: T) => void, failed: (error: SmtError) => void) => () => void;

/** The number of buffered values at which a source is paused until its consumer has caught up. */
const WAITING_MAX = 1024;

/**
 * Creates a stream. `open` creates a separate source for each consumer. With `newestOnly`, a slow
 * `for await` loop gets only the newest value, and skips older values.
 */
export function streamOf<T>(open: () => Source<T>, { newestOnly = false } = {}): Stream<T> {
  const values = (options: WaitOptions = {}) => iterate(open(), newestOnly, options);
  return {
    watch(show, failed) {
      let [isStopped, hasShown] = [false, false];
      // Do not log `closed` once a value has arrived, because closing the connection is a normal
      // way to end a watch.
      const log = (error: SmtError) => (hasShown && error.is("closed")) || console.error(error);
      const stop = open()(
        (value) => {
          hasShown = true;
          // `notify` calls the user's function, and keeps its exceptions out of the library.
          if (!isStopped) notify(show, value);
        },
        (error) => isStopped || notify(failed ?? log, error),
      );
      return () => {
        isStopped = true;
        stop();
      };
    },
    values,
    [Symbol.asyncIterator]: () => values(),
  };
}

/**
 * Yields the values of a source through a buffer. Stops the source when the buffer is full, and
 * restarts it when the buffer is empty. Ignores retryable errors, and throws all others.
 */
async function* iterate<T>(
  source: Source<T>,
  newestOnly: boolean,
  options: WaitOptions,
): AsyncGenerator<T, void, undefined> {
  const waiting: ({ value: T } | SmtError)[] = [];
  let stop: (() => void) | undefined;
  let wake = () => {};
  const add = (item: { value: T } | SmtError) => {
    if (newestOnly) waiting.length = 0;
    if (waiting.push(item) >= WAITING_MAX) {
      stop?.();
      stop = undefined;
    }
    wake();
  };
  try {
    for (;;) {
      // Each value gets its own timeout, which is unlimited unless the options have one.
      const deadline = new Deadline(options, Infinity);
      if (waiting.length === 0) {
        stop ??= source(
          (value) => add({ value }),
          (error) => error.retryable || add(error),
        );
        await deadline.race(new Promise<void>((done) => (wake = done)));
      } else if (deadline.signal?.aborted) {
        // This throws `aborted`, although values are still buffered.
        deadline.check();
      }
      const next = waiting.shift()!;
      if (next instanceof SmtError) throw next;
      yield next.value;
    }
  } finally {
    stop?.();
  }
}
