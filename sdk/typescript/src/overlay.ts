// Lays optimistic updates over the versions of a value.
//
// An update must be applied to exactly those versions that lack its call. A version can arrive before the reply that tells the call's ordinal,
// so it waits until it is known, for each update, whether it includes the call.
import { notify } from "./error.js";

/** A value whose parts were read at the ordinals `from` to `to`. @internal */
export interface Version<T> {
  value: T;
  from: bigint;
  to: bigint;
}

/** The bounds of a call's ordinal, as far as they are known. @internal */
export interface Bounds {
  first?: bigint;
  last: bigint;
}

interface Update<T> {
  apply: (value: T) => T;
  first: bigint;
  last?: bigint;
  timer?: ReturnType<typeof setTimeout>;
}

/** Further versions replace the newest one that waits. */
const WAITING_MAX = 64;
/** An update ends so long after its call even if no version includes it: the getter may fail, or the ordinal may be false. */
const LINGER_MS = 30_000;

const includes = <T>({ from }: Version<T>, { last }: Update<T>) =>
  last !== undefined && from >= last;

/** @internal */
export class Overlay<T> {
  /** The newest version that can be shown, with the updates that it lacks. */
  value: T | undefined;
  #shown: Version<T> | undefined;
  #waiting: Version<T>[] = [];
  readonly #updates = new Set<Update<T>>();
  readonly #changed: () => void;
  readonly #catchUp: (ordinal: bigint) => void;

  /** `changed` reports what updates do to `value`. `catchUp` asks for a version that includes an ordinal. */
  constructor(changed: () => void, catchUp: (ordinal: bigint) => void) {
    this.#changed = changed;
    this.#catchUp = catchUp;
  }

  get hasValue(): boolean {
    return this.#shown !== undefined;
  }

  receive(version: Version<T>): void {
    this.#waiting.splice(WAITING_MAX - 1, 1, version);
    if (this.#advance()) this.#apply();
  }

  /** Adds the update of a call that has not been sent yet. `outcome` fails if the call does. */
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

  /** Returns whether another version is shown. */
  #advance(): boolean {
    const isDecided = (version: Version<T>) =>
      [...this.#updates].every((update) => version.to < update.first || includes(version, update));
    const next = this.#waiting.splice(0, this.#waiting.map(isDecided).lastIndexOf(true) + 1).at(-1);
    this.#shown = next ?? this.#shown;
    return next !== undefined;
  }

  #apply(): void {
    if (!this.#shown) return;
    let { value } = this.#shown;
    for (const update of this.#updates) {
      if (includes(this.#shown, update)) {
        clearTimeout(update.timer);
        this.#updates.delete(update);
      } else {
        notify((before) => (value = update.apply(before)), value);
      }
    }
    this.value = value;
  }
}
