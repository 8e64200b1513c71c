// The context and helpers that all components of the workbench share. The workbench is the
// explorer's page for one shared object, where a user inspects the object and calls its methods.
//
// To inspect an object means to read its state and operations directly, without a getter. On an
// open network anybody may do that. On a closed network only the object's owner may.
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { type Unsigned } from "../../../../sdk/typescript/src/calls.js";
import { type Connection, type Network, SmtError } from "../../../../sdk/typescript/src/index.js";
import { readOperation } from "../../../../sdk/typescript/src/operation.js";
import { type Reply, useAsked } from "../net.js";
import { pinned } from "../verify/pin.js";
import { type Caller } from "./callers.js";
import { type Description } from "./description.js";
import { type Fetch } from "./history.js";

/** The workbench's context: the object that it shows, the network, and the keys that sign. */
export interface Bench {
  address: string;
  /** The prefix of the network's addresses, such as `smtdev`. */
  prefix: string;
  network: Network;
  /** The address of the registry in the object's shard. */
  registry: string;
  /** Whether the object is in the shard of the node to which the page is connected. */
  isInNodesShard: boolean;
  /** The fields, methods and events that the object's program declares. */
  description: Description;
  /** The standard interface that the description has, if any. */
  asset?: "token" | "inscriptions";
  connection: Connection;
  /** The currently selected key. It signs calls, payments, and the logins for getters. */
  caller: Caller;
  /** The key of the object's owner, if this page can sign with it. */
  owner?: Caller;
  /** Whether to request money from the faucet when the caller cannot afford a payment. */
  mayTopUp: boolean;
  /** Fires `change` when the object has run an operation. */
  changes: EventTarget;
}

export const BenchContext = createContext<Bench | undefined>(undefined);

export const useBench = () => useContext(BenchContext)!;

/** Signals that the object may have changed, so that all components refresh their data at once. */
export const announceChange = ({ changes }: Bench) => changes.dispatchEvent(new Event("change"));

/**
 * Returns whether a signature made for this network could move real money.
 *
 * A signature covers the network's number, but not its kind. Numbers from 2^31 on are reserved for
 * development, and `isDevelopment` requires such a number. A "development" genesis with a lower
 * number counts as having value, because a real network could have the same number.
 */
export const hasValue = ({ isDevelopment, kind }: Network) => !isDevelopment && kind !== "test";

export const isRegistry = ({ address, registry }: Bench) => address === registry;

export const mayInspect = ({ network, owner }: Bench) => !network.isClosed || owner !== undefined;

/**
 * Throws if the caller's key comes from a key file and the network is not pinned, which means that
 * its genesis hash is not the one that this browser is set to trust. Development networks are
 * exempt. Call this before signing.
 *
 * A signature covers the network's number, but not its genesis hash. A malicious node could invent
 * a genesis with the number of a real network, and prove anything under it. The user could then be
 * misled into signing something that is valid on the real network.
 */
export function requirePinForKeyFile({ caller, network }: Bench): void {
  if (caller.source !== "file" || network.isDevelopment || pinned() === network.hash) return;
  throw new SmtError(
    "unpinned",
    "nothing was signed. Before you use a key file on this network, open Proof and pin the genesis",
  );
}

/**
 * The timeout for calls on a network that charges gas. If the caller has exhausted its gas rate,
 * the client library waits for the rate to recover, provided that this fits within the timeout. A
 * short timeout shows the user the error instead of a wait of several minutes.
 */
const PAID_CALL_MS = 20_000;

/** Signs a call as the caller, and waits for its outcome. */
export const makeCall = ({ connection, caller, network }: Bench, call: Unsigned) =>
  connection.calls().make(caller.signer, call, network.prices && { timeout: PAID_CALL_MS });

/** Calls an RPC method about the object, logged in as its owner if the network requires that. */
export const inspect = <T>(
  { connection, address, owner }: Bench,
  method: string,
  params: object = {},
) => connection.call<T>(method, { object: address, ...params }, { signer: owner?.signer });

/**
 * Returns a function that fetches up to `limit` of the object's operations with ordinals below
 * `before`, newest first. Its result `next` is the value of `before` for the following page.
 */
export const operationFetcher =
  (bench: Bench): Fetch =>
  async (before, limit) => {
    const { operations, next } = await inspect<{ operations: unknown[]; next: string }>(
      bench,
      "smt_getOperations",
      { before: String(before), limit },
    );
    return { operations: operations.map(readOperation), next: BigInt(next) };
  };

/**
 * How often data is refreshed without a `change` event. That is necessary because an upgrade
 * changes the object's state without appearing among the object's operations.
 */
export const REFRESH_MS = 5000;

/**
 * Fetches data about the object with `ask`, and returns the latest result or error. It calls `ask`
 * again, with the previous result, every `REFRESH_MS` and after each `announceChange`. The result
 * is discarded when `inputs` or the owner's key changes.
 */
export function useLive<T>(
  ask: (bench: Bench, before?: T) => Promise<T>,
  inputs: unknown[] = [],
): Reply<T> {
  const bench = useBench();
  return useAsked<T>(
    (before) => ask(bench, before),
    JSON.stringify([bench.owner?.address, inputs]),
    REFRESH_MS,
    bench.changes,
  );
}
