// Decides when a connection leaves an endpoint that is late, without waiting for a timeout.
//
// All three libraries follow the rule in "Use several endpoints" of docs/build/clients.md. Waits
// are counted in ticks, so that an endpoint is not blamed for time in which the client did not run.

/** The interval between calls of `Watchdog.tick`. */
export const TICK_MS = 250;
/** How long an endpoint may take to accept a socket or to answer, and how overdue a cut may be. */
export const LATE_MS = 2_000;
/** The interval between probes, which request `smt_nodeInfo` to learn the endpoint's epoch. */
const PROBE_MS = 1_000;
/** If this many switches have not helped, the network is slow, and more would only add load. */
const SWITCHES_MAX = 2;
/** The count of switches starts over when nothing has been late for this long. */
const CALM_MS = 20_000;
/** A request with a longer `timeout_ms` is never late, because its caller has chosen to wait. */
const WAIT_MS_MAX = 10_000;
/** The number of bytes that a slow link uploads in one tick. */
const TICK_BYTES = 8_192;
/** The most ticks that are allowed for an upload. */
const UPLOAD_TICKS_MAX = 32;

/** Limits how often one connection leaves an endpoint for one cause. */
class Allowance {
  #count = 0;
  #lateAt = -Infinity;

  /** Records that the endpoint is late, and returns whether to leave it. */
  take(): boolean {
    if (Date.now() - this.#lateAt > CALM_MS) this.#count = 0;
    this.#lateAt = Date.now();
    return this.#count++ < SWITCHES_MAX;
  }
}

/**
 * A connection's allowances. There are two, so that the late answers of a busy shard do not use up
 * the switches that get a client away from a hung replica.
 */
export class Switches {
  /** For an endpoint whose socket, probe or cut is late. */
  readonly stalled = new Allowance();
  /** For an endpoint whose answer to any other request is late. */
  readonly slow = new Allowance();
}

/** Watches one socket. Its times are milliseconds since the socket's creation, counted in ticks. */
export class Watchdog {
  readonly #switches: Switches;
  #now = 0;
  #probedAt = 0;
  /** When a slow link would finish its upload. Later requests, such as probes, wait behind it. */
  #uploadedAt = 0;
  #wasUsed = false;
  #epoch: unknown;
  #epochMs = 1_000;
  /** A lower bound on the time for which the endpoint has stayed in `#epoch`. */
  #epochAgeMs = 0;

  constructor(switches: Switches) {
    this.#switches = switches;
  }

  /** Records a request, and returns the time after which its reply is late. */
  sent(method: string, params: any, bytes: number): number {
    const ticks = Math.min(Math.floor(bytes / TICK_BYTES), UPLOAD_TICKS_MAX);
    this.#uploadedAt = Math.max(this.#uploadedAt, this.#now + ticks * TICK_MS);
    this.#wasUsed ||= method !== "smt_nodeInfo";
    if (params?.timeout_ms > WAIT_MS_MAX) return Infinity;
    const needsCuts =
      ["snapshotted", "credited"].includes(params?.wait) ||
      ["smt_getOutcome", "smt_getEpochs"].includes(method);
    return this.#uploadedAt + LATE_MS + (needsCuts ? 2 * this.#epochMs : 0);
  }

  /** Records the result of the handshake or of a probe. A malformed one is ignored. */
  observe({ epoch, epoch_ms }: { epoch?: unknown; epoch_ms?: unknown }): void {
    if (typeof epoch_ms !== "number") return;
    this.#epochAgeMs = epoch === this.#epoch ? this.#epochAgeMs + PROBE_MS : 0;
    this.#epoch = epoch;
    this.#epochMs = epoch_ms;
  }

  /**
   * Advances the time by one tick, and returns what to do with the socket. `pending` has the method
   * of each unanswered request, and the time that `sent` gave it.
   */
  tick(
    pending: { method: string; due: number }[],
    hasSubscriptions: boolean,
  ): "leave" | "probe" | "wait" {
    this.#now += TICK_MS;
    const awaits = (name: string) => pending.some(({ method }) => method === name);
    // A request to the faucet cannot be repeated elsewhere, so it keeps its socket.
    if (!(pending.length > 0 || hasSubscriptions || this.#wasUsed) || awaits("smt_faucet"))
      return "wait";
    const late = pending.filter(({ due }) => this.#now > due).map(({ method }) => method);
    const isStalled = late.includes("smt_nodeInfo") || this.#epochAgeMs >= this.#epochMs + LATE_MS;
    const allowance = isStalled ? this.#switches.stalled : this.#switches.slow;
    if ((isStalled || late.length > 0) && allowance.take()) return "leave";
    if (awaits("smt_nodeInfo") || this.#now < this.#probedAt + PROBE_MS) return "wait";
    this.#probedAt = this.#now;
    this.#wasUsed = false;
    return "probe";
  }
}
