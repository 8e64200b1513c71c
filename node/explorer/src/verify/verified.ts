// The hooks with which views get data that the browser has verified.
//
// Each hook fetches data from the node, checks it, and returns it as a `Verified` value, which a
// view needs in order to show anything in green. Neither that class's constructor nor `useVerified`
// is exported, so no other file can pass off unchecked data as verified.
//
// All checks start from the genesis file that the node sends, which the user can pin (`pin.ts`).
import { bytesToHex } from "@noble/hashes/utils.js";
import { addressBytes, type Network, SmtError } from "../../../../sdk/typescript/src/index.js";
import { need } from "../../../../sdk/typescript/src/reader.js";
import { connection, type Reply, useAsked } from "../net.js";
import { acceptedNetwork, offeredNetwork } from "./genesis.js";
import { checkProof, PROOF_BYTES } from "./light.js";
import { pinned, usePinChanges } from "./pin.js";
import { checkProgram, type Program } from "./program.js";
import {
  checkArrival,
  checkBalance,
  checkEntry,
  checkOutcome,
  checkReceipt,
  checkSnapshot,
  type CheckResult,
  type Parties,
} from "./signed.js";

/** A signed state is outdated once its age exceeds both `RECENT_MS` and `RECENT_EPOCHS` epochs. */
const RECENT_MS = 60_000;
const RECENT_EPOCHS = 3;

const STATE_POLL_MS = 2000;
const PROGRAM_POLL_MS = 30_000;
const PROOF_POLL_MS = 5000;

/**
 * Why a value is not shown in green although its check has passed. `unpinned`: its genesis is not
 * pinned. `outdated`: the time of its signed state is too far from this computer's clock.
 * `replaced`: the committee that signed it has been replaced, so its keys may have leaked.
 */
export type Doubt = "unpinned" | "outdated" | "replaced";

/** Returns whether the time of a signed state is too far from this computer's clock. */
export function isOutdated(state: CheckResult<unknown>["state"], { epochMs }: Network): boolean {
  const ageMs = state ? Math.abs(Date.now() - Number(state.timeUs / 1000n)) : 0;
  return ageMs > Math.max(RECENT_MS, RECENT_EPOCHS * epochMs);
}

class Verified<T> {
  readonly #result: CheckResult<T>;

  constructor(
    result: CheckResult<T>,
    readonly network: Network,
  ) {
    this.#result = result;
  }

  get value(): T {
    return this.#result.value;
  }

  /** Returns the reason not to show the value in green at this moment, if there is one. */
  get doubt(): Doubt | undefined {
    const { state, isOfReplaced } = this.#result;
    if (isOfReplaced) return "replaced";
    if (isOutdated(state, this.network)) return "outdated";
    return pinned() === this.network.hash ? undefined : "unpinned";
  }
}

export type { Verified };

/** Returns whether the error means that the node has sent invalid data, rather than no data. */
export const isFalse = (error?: SmtError) =>
  error?.is("bad_proof", "bad_receipt", "bad_reply") ?? false;

/**
 * Runs `check`, once or every `everyMs`, and returns its result as a `Verified` value. `check`
 * receives its own previous value. `subject` lists what is being checked, such as an address. The
 * hook starts over when the subject or the pin changes.
 *
 * The previous result survives a transient error, but not invalid data or a permanent error.
 */
function useVerified<T>(
  subject: unknown[],
  check: (network: Network, before?: T) => Promise<CheckResult<T>>,
  everyMs?: number,
): Reply<Verified<T>> {
  const ask = async (before?: Verified<T>) => {
    // This fails with `wrong_network` if another network than the node's is pinned.
    const network = await acceptedNetwork();
    try {
      return new Verified(await check(network, before?.value), network);
    } catch (error) {
      throw error instanceof SmtError ? error : new SmtError("bad_proof", "it is malformed");
    }
  };
  // `useAsked` runs `ask` and keeps its latest result and error, until the string changes.
  const { reply, error } = useAsked(ask, JSON.stringify([usePinChanges(), subject]), everyMs);
  return { reply: error && (isFalse(error) || !error.retryable) ? undefined : reply, error };
}

/** Returns the node's network, even if another network is pinned. */
export const useOfferedNetwork = (): Reply<Network> =>
  useAsked(offeredNetwork, String(usePinChanges()));

/** Returns the node's network, or the error `wrong_network` if another network is pinned. */
export const useNetwork = (): Reply<Network> => useAsked(acceptedNetwork, String(usePinChanges()));

export const useReceipt = (id: string) => useVerified([id], (network) => checkReceipt(network, id));

/** Verifies an object's reply to a payment, which contains the object's answer or refusal. */
export const useOutcome = (payment: Parties) =>
  useVerified([payment.id, payment.payer, payment.payee], (network) =>
    checkOutcome(network, payment),
  );

/** Verifies that a credit from an object, such as a refund, has reached its payee's shard. */
export const useArrival = (credit: Parties) =>
  useVerified([credit.id], (network) => checkArrival(network, credit));

export const useBalance = (address: string) =>
  useVerified([address], (network) => checkBalance(network, address), STATE_POLL_MS);

export const useEntry = (object: string, key: string) =>
  useVerified(
    [object, key],
    (network) => checkEntry(network, addressBytes(object, network.address_prefix), key),
    PROOF_POLL_MS,
  );

/**
 * Polls and verifies an object's program, owner and interface description.
 *
 * `reported` is the program hash that the node reports without proof. While the verified hash
 * equals it, the check runs only every `PROGRAM_POLL_MS`. While they differ, as they do just after
 * an upgrade, the check runs at every poll.
 */
export function useProgram(object: string, reported?: string) {
  // This persists between polls, because polling keeps using the closure with which it began.
  let last: { result: CheckResult<Program>; at: number } | undefined;
  return useVerified<Program>(
    [object, reported],
    async (network, before) => {
      if (
        !last ||
        last.result.value.program !== reported ||
        Date.now() - last.at > PROGRAM_POLL_MS
      ) {
        last = { result: await checkProgram(network, object, before), at: Date.now() };
      }
      return last.result;
    },
    STATE_POLL_MS,
  );
}

/** Verifies a shard's snapshot header for `epoch`, or polls its newest header without `epoch`. */
export const useSnapshot = (shard: string, epoch?: string) =>
  useVerified(
    [shard, epoch],
    (network) => checkSnapshot(network, shard, epoch),
    epoch ? undefined : STATE_POLL_MS,
  );

/**
 * Polls and verifies the node's newest recursive proof. A recursive proof is never marked as
 * outdated, however old it is, so callers should show its date beside its values.
 */
export const useGlobalProof = () =>
  useVerified(
    [],
    async (network) => {
      const value = await checkProof(network, async () => {
        const { bundle } = await connection.call<{ bundle: string }>("smt_getGlobalProof");
        // A longer file could include a Merkle path into one shard. The result would then have that
        // shard's date instead of the date of the whole proof.
        need(bundle.length === 2 * PROOF_BYTES, `it does not have ${PROOF_BYTES} bytes`);
        return bundle;
      });
      return { value };
    },
    PROOF_POLL_MS,
  );

/**
 * Polls and verifies an account's state under a recursive proof. The field `light` of the node's
 * reply has that proof and the Merkle path to the account, in the light client's format.
 */
export const useProvenAccount = (address: string) =>
  useVerified(
    [address],
    async (network) => {
      const { account, ...facts } = await checkProof(
        network,
        async () => (await connection.call("smt_getProof", { address })).light,
      );
      need(
        account?.address === bytesToHex(addressBytes(address, network.address_prefix)),
        "it is about something else",
      );
      return { value: { ...facts, account } };
    },
    PROOF_POLL_MS,
  );

export const useProvenPayment = (id: string) =>
  useVerified(
    [id],
    async (network) => {
      const { payment, ...facts } = await checkProof(
        network,
        async () => (await connection.call("smt_getPaymentProof", { id })).light,
      );
      need(payment?.id === id, "it is about something else");
      return { value: { ...facts, payment } };
    },
    PROOF_POLL_MS,
  );
