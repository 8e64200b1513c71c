// Applies optimistic updates to a watched value, for `LiveAnswer` and `LivePages`.
//
// A *version* is the value as the node has sent it, with the ordinals at which it was read. An
// *update* is a function that imitates the effect of a pending call. It must be applied to exactly
// those versions that do not include the call. Applied to any other version, it would show the
// effect twice.
//
// A version can arrive before the reply that gives the call's ordinal. So each version is held back
// until it is known, for every update, whether the version includes that update's call.
import { notify } from "./error.js";

/**
 * A value that was read at the ordinals `from` to `to`. The two differ for a list whose pages were
 * read from different states. @internal
 */
export interface Version<T> {
  value: T;
  from: bigint;
  to: bigint;
}

/** The lowest and the highest ordinal that a call can have. @internal */
export interface Bounds {
  first?: bigint;
  last: bigint;
}

interface Update<T> {
  apply: (value: T) => T;
  /** Versions before this ordinal do not include the call. */
  first: bigint;
  /** Versions from this ordinal on include the call. Unknown until the call has succeeded. */
  last?: bigint;
  timer?: ReturnType<typeof setTimeout>;
}

/** The maximum number of versions held back. A further version replaces the newest of them. */
const WAITING_MAX = 64;
/**
 * How long after its call has succeeded an update is dropped, even if no version includes the call.
 * Such a version might never come if the getter fails or the reported ordinal is false.
 */
const LINGER_MS = 30_000;

/** Returns whether a version is known to include an update's call. */
const includes = <T>({ from }: Version<T>, { last }: Update<T>) =>
  last !== undefined && from >= last;

/** The versions and the pending updates of one value. @internal */
export class Overlay<T> {
  /** The current version, with the updates applied whose calls it does not include. */
  value: T | undefined;
  /** The current version, without updates. */
  #shown: Version<T> | undefined;
  /** The versions that are held back, oldest first. */
  #waiting: Version<T>[] = [];
  readonly #updates = new Set<Update<T>>();
  readonly #changed: () => void;
  readonly #catchUp: (ordinal: bigint) => void;

  /**
   * Creates an empty overlay. It calls `changed` when an update is added, succeeds or is dropped.
   * It calls `catchUp` to request a version at the given ordinal or later.
   */
  constructor(changed: () => void, catchUp: (ordinal: bigint) => void) {
    this.#changed = changed;
    this.#catchUp = catchUp;
  }

  get hasValue(): boolean {
    return this.#shown !== undefined;
  }

  /** Accepts a new version, and updates `value` if possible. Does not call `changed`. */
  receive(version: Version<T>): void {
    this.#waiting.splice(WAITING_MAX - 1, 1, version);
    if (this.#advance()) this.#apply();
  }

  /**
   * Adds the update of a call that has not been sent yet, so that no version received so far can
   * include the call. `outcome` resolves when the call succeeds, and rejects when it fails.
   */
  add(apply: (value: T) => T, outcome: Promise<Bounds>): void {
    const update: Update<T> = {
      apply,
      first: ((this.#waiting.at(-1) ?? this.#shown)?.to ?? -1n) + 1n,
    };
    const withdraw = () => this.#updates.delete(update) && this.#refresh();
    const succeeded = (bounds: Bounds) => {
      if (!this.#updates.has(update)) return;
      Object.assign(update, bounds, { timer: setTimeout(withdraw, LINGER_MS) });
      this.#catchUp(bounds.last);
      this.#refresh();
    };
    outcome.then(succeeded, withdraw);
    this.#updates.add(update);
    this.#refresh();
  }

  /** Forgets all versions and updates. */
  clear(): void {
    for (const { timer } of this.#updates) clearTimeout(timer);
    this.#updates.clear();
    this.#waiting = [];
    this.#shown = this.value = undefined;
  }

  #refresh(): void {
    this.#advance();
    this.#apply();
    this.#changed();
  }

  /**
   * Moves on to the newest waiting version that clearly includes or clearly precedes each pending
   * call, and discards older versions. Returns whether there was such a version.
   */
  #advance(): boolean {
    const isDecided = (version: Version<T>) =>
      [...this.#updates].every((update) => version.to < update.first || includes(version, update));
    const next = this.#waiting.splice(0, this.#waiting.map(isDecided).lastIndexOf(true) + 1).at(-1);
    this.#shown = next ?? this.#shown;
    return next !== undefined;
  }

  /** Computes `value` from the current version, and drops the updates that the version includes. */
  #apply(): void {
    if (!this.#shown) return;
    let { value } = this.#shown;
    for (const update of this.#updates) {
      if (includes(this.#shown, update)) {
        clearTimeout(update.timer);
        this.#updates.delete(update);
      } else {
        // `notify` catches exceptions, so an update that throws is reported and skipped.
        notify((before) => (value = update.apply(before)), value);
      }
    }
    this.value = value;
  }
}
