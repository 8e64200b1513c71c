import { notify, SmtError } from "./error.js";
import { Deadline, type WaitOptions } from "./wait.js";

/** Values that keep coming, across lost connections. Follow them with callbacks or with `for await`. */
export interface Stream<T> extends AsyncIterable<T> {
  /**
   * Calls `show` with each value until you call the function that this returns.
   *
   * `failed` gets the errors; by default the console does. The stream goes on after a retryable error, after a program's refusal and after
   * `unexpected_answer`. Other errors, such as `closed`, end it.
   */
  watch(show: (value: T) => void, failed?: (error: SmtError) => void): () => void;
  /** The values for `for await`. `timeout` limits the wait for each one; there is none by default. Errors that are not retryable are thrown. */
  values(options?: WaitOptions): AsyncGenerator<T, void, undefined>;
}

/** Starts the delivery of values, and returns what stops it. When it is called again, it continues behind the last value. */
export type Source<T> = (show: (value: T) => void, failed: (error: SmtError) => void) => () => void;

/** A loop that has so many values waiting pauses its source until it has caught up. */
const WAITING_MAX = 1024;

/** `open` gives each reader a source of its own. With `newestOnly`, a slow loop skips values that a newer one has replaced. */
export function streamOf<T>(open: () => Source<T>, { newestOnly = false } = {}): Stream<T> {
  const values = (options: WaitOptions = {}) => iterate(open(), newestOnly, options);
  return {
    watch(show, failed) {
      let [isStopped, hasShown] = [false, false];
      // Closing the connection is a usual way to end a watch that works.
      const log = (error: SmtError) => (hasShown && error.is("closed")) || console.error(error);
      const stop = open()(
        (value) => {
          hasShown = true;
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
      const deadline = new Deadline(options, Infinity);
      if (waiting.length === 0) {
        stop ??= source(
          (value) => add({ value }),
          (error) => error.retryable || add(error),
        );
        await deadline.race(new Promise<void>((done) => (wake = done)));
      } else if (deadline.signal?.aborted) {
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
