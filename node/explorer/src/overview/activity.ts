// Types and hooks for the network's recent activity, which the explorer's charts and lists show.
// The browser cannot verify any of it. `docs/reference/rpc-types.md` explains every field.
import { useReply } from "../net.js";

/** The traffic in one interval of a time series. It is unrelated to the `Step` circuit. */
export interface Step {
  time_us: string;
  payments: string;
  operations: string;
  /** The number of payments for which it is known how long they took to become final. */
  timed: string;
  final_mean_us?: string;
  final_max_us?: string;
}

export interface RecentPayment {
  id: string;
  payer: string;
  payee: string;
  amount: string;
  time_us: string;
  /** The time from the payment's arrival at its gateway until it was final. */
  final_us: string;
}

export interface RecentOperation {
  id: string;
  object: string;
  name?: string;
  method: number;
  method_name?: string;
  caller?: string;
  time_us: string;
  failed: boolean;
}

/** An object with its number of operations in the last five minutes. */
export interface BusyObject {
  object: string;
  name: string;
  owner?: string;
  program?: string;
  operations: string;
}

/** A shard's health and recent usage, according to one of its replicas. */
export interface ShardActivity {
  shard: string;
  epoch: string;
  readiness: string;
  /** The seat numbers of that replica and of the replicas to which it is connected. */
  connected: number[];
  payments: string;
  operations: string;
  /** `fuel` and `bytes` are absent on a closed network, which keeps objects' activity private. */
  fuel?: string;
  bytes?: string;
  /** The number of storage units in use, on a network with prices. */
  units?: string;
  /** The number of replicas with proven misbehaviour, each counted once per kind of offence. */
  evidence: number;
}

/** Reply of `smt_getActivity`. */
export interface Activity {
  time_us: string;
  step_ms: number;
  /** Intervals of `step_ms` each, oldest first. The last interval is not over yet. */
  series: Step[];
  payments: RecentPayment[];
  operations: RecentOperation[];
  objects: BusyObject[];
  shards: ShardActivity[];
  /** The shards that have not answered. The other fields leave out their activity. */
  silent: string[];
}

/** Reply of `smt_getProofStatus`, about the node's newest recursive proof. */
export interface ProofStatus {
  /** Why the node has no proof. Absent if it has one. */
  reason?: string;
  /** The sum of all shards' epochs in the proof. */
  epochs?: string;
  /** The time of the oldest header in the proof. */
  time_us?: string;
  /** The number of proofs that the node has accepted from provers since it started. */
  submitted: string;
  submitted_us?: string;
}

/**
 * Polls the activity of `shard`, or by default of all shards in the node's district (`districtOf`).
 */
export const useActivity = (shard?: string) =>
  useReply<Activity>("smt_getActivity", { shard }, 2000);

export const useProofStatus = () => useReply<ProofStatus>("smt_getProofStatus", {}, 10_000);
