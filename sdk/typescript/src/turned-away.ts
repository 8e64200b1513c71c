// Remembers calls that were turned away, so that repeating one never makes a second call.
//
// Such a call stays valid until it expires, and a faulty endpoint can run it once the obstacle is
// gone. So an equal call resubmits the old bytes, and is signed only if those can never run.
import { equalBytes } from "@noble/curves/utils.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import type { OpenCall, Unsigned } from "./calls.js";
import { SmtError } from "./error.js";

/** How many calls are remembered. */
const CALLS_MAX = 256;
/** How long after its expiry a call is remembered. */
const MEMORY_MS = 86_400_000;

/** Parses the fields of a signed call that `OpenCall` lacks. @internal */
export function headOf({ operation }: OpenCall) {
  const bytes = hexToBytes(operation.slice(0, 2 * 101));
  const view = new DataView(bytes.buffer);
  return {
    network: view.getUint32(0, true),
    key: bytes.subarray(36, 68),
    lane: bytes.subarray(68, 76),
    seq: Number(view.getBigUint64(76, true)),
    expiresUs: Number(view.getBigUint64(84, true)),
    callerPays: bytes[100] === 1,
  };
}

/** The newest calls of one connection that were turned away. @internal */
export class TurnedAway {
  #calls: OpenCall[] = [];

  /** Adds a call, and returns its error with the call's id and expiry. */
  remember(call: OpenCall, error: SmtError, { payer }: Unsigned): SmtError {
    this.forget(call);
    this.#calls = [...this.#calls, call].slice(-CALLS_MAX);
    const { expiresUs, callerPays } = headOf(call);
    const advice =
      payer === "caller" && !callerPays
        ? "; your own gas can pay only once the earlier, equal call has expired, so repeat this " +
          "one in two minutes"
        : "";
    const details = { ...error.details, id: call.id, expires_us: String(expiresUs) };
    const message = error.message + advice;
    return new SmtError(error.kind, message, false, details, undefined, error.refused);
  }

  /** Returns the oldest call with the same network, key, object, method and arguments. */
  find(network: number, key: Uint8Array, unsigned: Unsigned): OpenCall | undefined {
    return this.#calls.find((call) => {
      if (call.method !== unsigned.method || !equalBytes(call.arguments, unsigned.arguments))
        return false;
      const head = headOf(call);
      return (
        call.object === unsigned.object.toLowerCase() &&
        head.network === network &&
        equalBytes(head.key, key) &&
        Date.now() < head.expiresUs / 1000 + MEMORY_MS
      );
    });
  }

  /** Removes a call that is about to be resubmitted. */
  forget({ id }: OpenCall): void {
    this.#calls = this.#calls.filter((call) => call.id !== id);
  }
}
