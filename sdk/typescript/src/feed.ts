// Watches a getter's answer, and can find out whether that answer includes a given operation.
// `LiveAnswer` and `Pager` need this, for example to know when to drop an optimistic update.
//
// Each answer comes with the ordinal of the state that it was read from. But a node sends nothing
// while the answer stays the same. So silence after an operation can mean that the operation has
// not changed the answer, or that the new answer has yet to arrive. Two things resolve this:
//
// - Another watch of the same object gets a newer answer. An object's watches are updated together,
//   so our answer still holds at that ordinal.
// - The feed briefly opens a second subscription, the *probe*. Its first answer is at least as new
//   as every ordinal that the connection has seen.
//
// A plain read cannot replace the probe, because it might see a different state than the object's
// other watches do.
import { type SmtError } from "./error.js";
import { type Answer } from "./object.js";

/**
 * The delay before a probe. If an operation changes the answer, the new answer usually arrives
 * within this time, and no probe is needed.
 */
const GRACE_MS = 100;

/** A subscription to one getter's answer. @internal */
export class Feed<T> {
  readonly #answer: Answer<T>;
  readonly #show: (value: T, ordinal: bigint) => void;
  readonly #unsubscribe: () => void;
  /** The last answer, unless an error has followed it. */
  #last: { value: T; ordinal: bigint } | undefined;
  /** The ordinal that the answer should reach. Starting a probe resets it. */
  #wanted = 0n;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Unsubscribes the probe, if one is running. */
  #endProbe: (() => void) | undefined;

  /** Starts watching `answer`. `show` receives each value with its ordinal. */
  constructor(
    answer: Answer<T>,
    show: (value: T, ordinal: bigint) => void,
    failed: (error: SmtError) => void,
  ) {
    this.#answer = answer;
    this.#show = show;
    const interrupted = (error: SmtError) => {
      this.#last = undefined;
      failed(error);
    };
    const confirmed = (ordinal: bigint) => {
      if (this.#last && this.#last.ordinal < this.#wanted && this.#last.ordinal < ordinal)
        this.#receive(this.#last.value, ordinal);
    };
    // `versions` subscribes, and passes each answer with its ordinal. It calls `confirmed` with
    // later ordinals at which the last answer is known to be unchanged.
    this.#unsubscribe = answer.versions(
      (value, ordinal) => this.#receive(value, ordinal),
      interrupted,
      confirmed,
    );
  }

  /**
   * Makes sure that `show` gets an answer at `ordinal` or later, by scheduling a probe if the last
   * answer is older. The connection must already have seen that ordinal.
   */
  catchUp(ordinal: bigint): void {
    if (ordinal > this.#wanted) this.#wanted = ordinal;
    if (this.#last && this.#last.ordinal < this.#wanted && !this.#endProbe)
      this.#timer ??= setTimeout(() => this.#probe(), GRACE_MS);
    else this.#timer = void clearTimeout(this.#timer);
  }

  /** Ends the subscription and any probe. */
  stop(): void {
    this.#timer = this.#last = void clearTimeout(this.#timer);
    this.#endProbe?.();
    this.#unsubscribe();
  }

  #receive(value: T, ordinal: bigint): void {
    this.#last = { value, ordinal };
    this.catchUp(this.#wanted);
    this.#show(value, ordinal);
  }

  #probe(): void {
    this.#timer = undefined;
    this.#wanted = 0n;
    const end = () => (this.#endProbe = void this.#endProbe?.());
    const received = (value: T, ordinal: bigint) => {
      end();
      this.#receive(value, ordinal);
    };
    // Do not report the probe's errors, because the main subscription gets the same errors.
    this.#endProbe = this.#answer.versions(received, (error) => error.retryable || end());
  }
}
