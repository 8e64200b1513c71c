// Corrects this device's clock by the time of a shard, in two ways:
//
// - A request id that is dated too early is refused as too old. So `newId` dates it at the later of
//   the device's time and the time of a certified header. One endpoint cannot forge that time.
// - A call without an id expires by the shard's time, so `aheadMs` also corrects a device whose
//   clock is ahead. It has to believe the endpoint, because a header cannot prove that a clock is
//   ahead.
//
// A measurement is reused only for a minute, because the difference changes: a shard whose time is
// ahead of the real time advances it at half speed.
import { certifiedHeader, whole } from "./certifier.js";
import { readHeader, shardOf } from "./committee.js";
import { distrust, type Endpoints } from "./distrust.js";
import { SmtError } from "./error.js";
import type { Address } from "./form.js";
import { addressBytes } from "./key.js";
import type { Network } from "./network.js";
import { u64Field } from "./reply.js";
import { idAt } from "./request.js";
import { Deadline, shared } from "./wait.js";

const REUSE_MS = 60_000;
/** How long `newId` waits for a header before it relies on the device's clock alone. */
const HEADER_WAIT_MS = 2_000;
/**
 * The limit on how far a shard's reported time is ahead of this device's clock. A day covers a
 * clock that is set to the wrong time zone. There must be a limit because, by reporting a later
 * time, a lying endpoint can withhold a call and submit it that much later.
 */
const AHEAD_MS_MAX = 86_400_000;

/** What one connection knows of the shards' times. @internal */
export class Clocks {
  readonly #connection: Endpoints;
  /** For each shard, a function that returns how far its certified time is ahead, or 0. */
  readonly #certified = new Map<number, () => Promise<number>>();
  /** For each shard, a function that returns how far its reported time is ahead. */
  readonly #reported = new Map<number, () => Promise<number>>();

  constructor(connection: Endpoints) {
    this.#connection = connection;
  }

  /** Makes a request id for a payment from this address, or for a call of this object. */
  async newId(address: Address, deadline: Deadline): Promise<string> {
    const network = await this.#connection.network(deadline);
    const shard = shardOf(addressBytes(address, network.address_prefix), network.level);
    const measure = this.#certified.get(shard) ?? reused(() => this.#certify(network, address));
    this.#certified.set(shard, measure);
    const aheadMs = await this.#connection.until(measure(), deadline);
    return idAt(Date.now() + aheadMs);
  }

  /** Returns how far the time of an object's shard is ahead, according to the endpoint. */
  aheadMs(shard: number, object: Address, deadline: Deadline): Promise<number> {
    const measure = this.#reported.get(shard) ?? reused(() => this.#ask(object));
    this.#reported.set(shard, measure);
    return this.#connection.repeat(measure, deadline);
  }

  /** Makes the next call of `aheadMs` ask again. */
  forget(shard: number): void {
    this.#reported.delete(shard);
  }

  /** Returns how far the newest certified header of an address's shard is ahead, or else 0. */
  #certify(network: Network, address: Address): Promise<number> {
    const deadline = new Deadline({}, HEADER_WAIT_MS);
    const attempt = async () => {
      const reply = await this.#connection.call("smt_getProof", { address }, deadline);
      const aheadMs = Number(whole(reply.header, readHeader).timeUs / 1000n) - Date.now();
      // A header from the past has no effect, which saves verifying it.
      if (aheadMs <= 0) return 0;
      const shard = shardOf(addressBytes(address), network.level);
      await certifiedHeader(this.#connection, network, shard, reply, deadline);
      return aheadMs;
    };
    return this.#connection.repeat(() => attempt().catch(distrust), deadline).catch(() => 0);
  }

  /** Asks the endpoint once how far the time of an object's shard is ahead. */
  async #ask(object: Address): Promise<number> {
    const reply = await this.#connection.call("smt_getTime", { object }, {}).catch(distrust);
    const aheadMs = Number(u64Field(reply, "time_us") / 1000n) - Date.now();
    if (aheadMs <= AHEAD_MS_MAX) return aheadMs;
    throw new SmtError(
      "wrong_clock",
      `this device's clock is ${Math.floor(aheadMs / 3_600_000)} hours behind the shard's time; ` +
        "if it is right, use another node or tell the operators",
    );
  }
}

/** Wraps `measure` so that callers share a pending measurement, and reuse a recent result. */
function reused(measure: () => Promise<number>): () => Promise<number> {
  let last: { value: number; at: number } | undefined;
  return shared(async () => {
    if (!last || Math.abs(Date.now() - last.at) > REUSE_MS)
      last = { value: await measure(), at: Date.now() };
    return last.value;
  });
}
