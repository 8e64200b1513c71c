// What the network has done lately. All of it is the endpoint's word; `docs/reference/rpc-types.md` explains the fields.
import { useReply } from "../net.js";

export interface Step {
  time_us: string;
  payments: string;
  operations: string;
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

export interface BusyObject {
  object: string;
  name: string;
  owner?: string;
  program?: string;
  operations: string;
}

export interface ShardActivity {
  shard: string;
  epoch: string;
  readiness: string;
  connected: number[];
  payments: string;
  operations: string;
  /** A closed network reports neither. */
  fuel?: string;
  bytes?: string;
  units?: string;
  evidence: number;
}

export interface Activity {
  time_us: string;
  step_ms: number;
  series: Step[];
  payments: RecentPayment[];
  operations: RecentOperation[];
  objects: BusyObject[];
  shards: ShardActivity[];
  silent: string[];
}

export interface ProofStatus {
  reason?: string;
  epochs?: string;
  time_us?: string;
  submitted: string;
  submitted_us?: string;
}

/** Of one shard, or of the whole network. */
export const useActivity = (shard?: string) =>
  useReply<Activity>("smt_getActivity", { shard }, 2000);

export const useProofStatus = () => useReply<ProofStatus>("smt_getProofStatus", {}, 10_000);
