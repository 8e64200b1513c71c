// The only source of `Verified` values. Neither their constructor nor `useVerified` leaves this file.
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
  type Finding,
  type Parties,
} from "./signed.js";

/** A signed state stands for the present until it is older than both of these. */
const RECENT_MS = 60_000;
const RECENT_EPOCHS = 3;

const STATE_POLL_MS = 2000;
const PROGRAM_POLL_MS = 30_000;
const PROOF_POLL_MS = 5000;

/** Why something is not shown in green although its check has passed. */
export type Doubt = "unpinned" | "outdated" | "replaced";

/** A value that this browser has read from verified bytes. */
class Verified<T> {
  readonly #finding: Finding<T>;

  constructor(
    finding: Finding<T>,
    readonly network: Network,
  ) {
    this.#finding = finding;
  }

  get value(): T {
    return this.#finding.value;
  }

  get doubt(): Doubt | undefined {
    const { state, isOfReplaced } = this.#finding;
    if (isOfReplaced) return "replaced";
    const ageMs = state ? Math.abs(Date.now() - Number(state.timeUs / 1000n)) : 0;
    if (ageMs > Math.max(RECENT_MS, RECENT_EPOCHS * this.network.epochMs)) return "outdated";
    return pinned() === this.network.hash ? undefined : "unpinned";
  }
}

export type { Verified };

/** Whether the node has sent something that fails its check. */
export const isFalse = (error?: SmtError) =>
  error?.is("bad_proof", "bad_receipt", "bad_reply") ?? false;

/** Runs a check about a subject, once or every `everyMs`. */
function useVerified<T>(
  subject: unknown[],
  check: (network: Network, before?: T) => Promise<Finding<T>>,
  everyMs?: number,
): Reply<Verified<T>> {
  const ask = async (before?: Verified<T>) => {
    const network = await acceptedNetwork();
    try {
      return new Verified(await check(network, before?.value), network);
    } catch (error) {
      throw error instanceof SmtError ? error : new SmtError("bad_proof", "it is malformed");
    }
  };
  const { reply, error } = useAsked(ask, JSON.stringify([usePinChanges(), subject]), everyMs);
  return { reply: error && (isFalse(error) || !error.retryable) ? undefined : reply, error };
}

/** The endpoint's network, whatever is pinned. */
export const useOfferedNetwork = (): Reply<Network> =>
  useAsked(offeredNetwork, String(usePinChanges()));

/** The endpoint's network, unless another one is pinned. */
export const useNetwork = (): Reply<Network> => useAsked(acceptedNetwork, String(usePinChanges()));

/** A final payment. */
export const useReceipt = (id: string) => useVerified([id], (network) => checkReceipt(network, id));

/** The reply of an object to a payment, with its answer or refusal. */
export const useOutcome = (payment: Parties) =>
  useVerified([payment.id, payment.payer, payment.payee], (network) =>
    checkOutcome(network, payment),
  );

/** An object's credit in the history of its payee's shard. */
export const useArrival = (credit: Parties) =>
  useVerified([credit.id], (network) => checkArrival(network, credit));

/** An account in the newest signed state. */
export const useBalance = (address: string) =>
  useVerified([address], (network) => checkBalance(network, address), STATE_POLL_MS);

/** An entry of an object in the newest signed state. `key` is in hex. */
export const useEntry = (object: string, key: string) =>
  useVerified(
    [object, key],
    (network) => checkEntry(network, addressBytes(object, network.address_prefix), key),
    PROOF_POLL_MS,
  );

/** An object's program, owner and description in a recent signed state. It is checked less often while the node's `reported` hash agrees. */
export function useProgram(object: string, reported?: string) {
  let last: { finding: Finding<Program>; at: number } | undefined;
  return useVerified<Program>(
    [object, reported],
    async (network, before) => {
      if (
        !last ||
        last.finding.value.program !== reported ||
        Date.now() - last.at > PROGRAM_POLL_MS
      ) {
        last = { finding: await checkProgram(network, object, before), at: Date.now() };
      }
      return last.finding;
    },
    STATE_POLL_MS,
  );
}

/** A shard's header of an epoch, or its newest. */
export const useSnapshot = (shard: string, epoch?: string) =>
  useVerified(
    [shard, epoch],
    (network) => checkSnapshot(network, shard, epoch),
    epoch ? undefined : STATE_POLL_MS,
  );

/** The node's newest recursive proof. Such a proof may be of any age, so show its date with what it says. */
export const useGlobalProof = () =>
  useVerified(
    [],
    async (network) => {
      const value = await checkProof(network, async () => {
        const { bundle } = await connection.call<{ bundle: string }>("smt_getGlobalProof");
        // A longer one could have a path, whose date is that of one shard only.
        need(bundle.length === 2 * PROOF_BYTES, `it does not have ${PROOF_BYTES} bytes`);
        return bundle;
      });
      return { value };
    },
    PROOF_POLL_MS,
  );

export const useProvenAccount = (address: string) =>
  useVerified(
    [address],
    async (network) => {
      const { account, ...shown } = await checkProof(
        network,
        async () => (await connection.call("smt_getProof", { address })).light,
      );
      need(
        account?.address === bytesToHex(addressBytes(address, network.address_prefix)),
        "it is about something else",
      );
      return { value: { ...shown, account } };
    },
    PROOF_POLL_MS,
  );

export const useProvenPayment = (id: string) =>
  useVerified(
    [id],
    async (network) => {
      const { payment, ...shown } = await checkProof(
        network,
        async () => (await connection.call("smt_getPaymentProof", { id })).light,
      );
      need(payment?.id === id, "it is about something else");
      return { value: { ...shown, payment } };
    },
    PROOF_POLL_MS,
  );
