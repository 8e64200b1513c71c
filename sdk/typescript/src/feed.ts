// A watch that knows the ordinal of its answer, and can be asked for a newer one.
//
// A node sends nothing while an answer stays the same, so silence does not tell whether an operation is included. A new subscription does,
// because it begins with an answer that is at least as new as everything that the connection has seen. A read would not do: if the answer
// changed back afterwards, the old subscription might never say so.
import { type SmtError } from "./error.js";
import { type Answer } from "./object.js";

/** An operation that changes the answer usually shows within this time, which saves the new subscription. */
const GRACE_MS = 100;

/** @internal */
export class Feed<T> {
  readonly #subscribe: () => () => void;
  #unsubscribe: () => void;
  /** Of the present subscription's last answer. */
  #ordinal: bigint | undefined;
  #wanted = 0n;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(answer: Answer<T>, show: (value: T, ordinal: bigint) => void, failed: (error: SmtError) => void) {
    const received = (value: T, ordinal: bigint) => {
      this.#ordinal = ordinal;
      this.catchUp(this.#wanted);
      show(value, ordinal);
    };
    this.#subscribe = () => answer.versions(received, failed);
    this.#unsubscribe = this.#subscribe();
  }

  /** Makes sure that an answer comes which includes an ordinal that the connection has seen. */
  catchUp(ordinal: bigint): void {
    if (ordinal > this.#wanted) this.#wanted = ordinal;
    if (this.#ordinal !== undefined && this.#ordinal < this.#wanted) this.#timer ??= setTimeout(() => this.#restart(), GRACE_MS);
    else this.#timer = void clearTimeout(this.#timer);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = this.#ordinal = undefined;
    this.#unsubscribe();
  }

  #restart(): void {
    this.stop();
    this.#wanted = 0n;
    this.#unsubscribe = this.#subscribe();
  }
}
