// A watch that knows the ordinal of its answer, and can be asked for a newer one.
//
// A node sends nothing while an answer stays the same, so silence does not tell whether an operation is included. A change of another watch
// of the object does. So does a second subscription, because it begins with an answer that is at least as new as everything that the
// connection has seen, and that belongs to the same state as the other watches. A read would belong to a state of its own.
import { type SmtError } from "./error.js";
import { type Answer } from "./object.js";

/** An operation that changes the answer usually shows within this time, which saves the second subscription. */
const GRACE_MS = 100;

/** @internal */
export class Feed<T> {
  readonly #answer: Answer<T>;
  readonly #show: (value: T, ordinal: bigint) => void;
  readonly #unsubscribe: () => void;
  /** The last answer, unless an error has followed it. */
  #last: { value: T; ordinal: bigint } | undefined;
  #wanted = 0n;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Ends the second subscription. */
  #endProbe: (() => void) | undefined;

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
    this.#unsubscribe = answer.versions(
      (value, ordinal) => this.#receive(value, ordinal),
      interrupted,
      confirmed,
    );
  }

  /** Makes sure that an answer comes which includes an ordinal that the connection has seen. */
  catchUp(ordinal: bigint): void {
    if (ordinal > this.#wanted) this.#wanted = ordinal;
    if (this.#last && this.#last.ordinal < this.#wanted && !this.#endProbe)
      this.#timer ??= setTimeout(() => this.#probe(), GRACE_MS);
    else this.#timer = void clearTimeout(this.#timer);
  }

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
    // The first subscription reports the same errors.
    this.#endProbe = this.#answer.versions(received, (error) => error.retryable || end());
  }
}
