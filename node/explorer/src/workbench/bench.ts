// What all parts of the workbench share.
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

export interface Bench {
  address: string;
  /** Of the network's addresses. */
  prefix: string;
  network: Network;
  /** The registry of the object's shard. */
  registry: string;
  isInNodesShard: boolean;
  description: Description;
  connection: Connection;
  /** Signs calls and payments, and logs in for getters. */
  caller: Caller;
  /** Absent unless this page can sign as the owner. On a closed network, nobody else may inspect the object. */
  owner?: Caller;
  /** Whether the faucet gives a caller the money that it lacks. */
  mayTopUp: boolean;
  /** Fires `change` when the object has run an operation. */
  changes: EventTarget;
}

export const BenchContext = createContext<Bench | undefined>(undefined);

export const useBench = () => useContext(BenchContext)!;

export const announceChange = ({ changes }: Bench) => changes.dispatchEvent(new Event("change"));

export const isRegistry = ({ address, registry }: Bench) => address === registry;

export const mayInspect = ({ network, owner }: Bench) => !network.isClosed || owner !== undefined;

/** A signature names only the network's number. A node could make up a genesis with that of a real network, and prove anything under it. */
export function requirePinForKeyFile({ caller, network }: Bench): void {
  if (caller.source !== "file" || network.isDevelopment || pinned() === network.hash) return;
  throw new SmtError(
    "unpinned",
    "nothing was signed. Before you use a key file on this network, open Proof and pin the genesis",
  );
}

/** The library waits for a used-up rate if that takes less than the timeout. A user should rather see the error than wait for minutes. */
const PAID_CALL_MS = 20_000;

/** Signs a call as the caller, and waits for its outcome. */
export const makeCall = ({ connection, caller, network }: Bench, call: Unsigned) =>
  connection.calls().make(caller.signer, call, network.prices && { timeout: PAID_CALL_MS });

/** Calls a method of the node about the object, logged in as its owner where that is needed. */
export const inspect = <T>(
  { connection, address, owner }: Bench,
  method: string,
  params: object = {},
) => connection.call<T>(method, { object: address, ...params }, { signer: owner?.signer });

export const fetchOf =
  (bench: Bench): Fetch =>
  async (before, limit) => {
    const { operations, next } = await inspect<{ operations: unknown[]; next: string }>(
      bench,
      "smt_getOperations",
      { before: String(before), limit },
    );
    return { operations: operations.map(readOperation), next: BigInt(next) };
  };

/** An upgrade changes the state without an operation of this one. */
export const REFRESH_MS = 5000;

/** What `ask` finds out about the object, kept up to date. It starts anew with other `inputs`. */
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
