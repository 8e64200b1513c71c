// Types of the JSON-RPC replies that several views share, with only the fields that the explorer
// needs. `docs/reference/rpc-types.md` explains every field.
//
// 64-bit numbers are decimal strings. Shards and triangles are named by their trits, as in `0.2`.

/** Reply of `smt_nodeInfo`: the state of a node and the parameters of its network. */
export interface NodeInfo {
  network: number;
  /** `value` means that the network's money has real value. */
  kind: "development" | "test" | "value";
  /** Whether the network shows an object's state and log only to the object's owner. */
  closed: boolean;
  address_prefix: string;
  genesis_hash: string;
  version: string;
  shard: string;
  /** The node's index in its committee, or 255 for a follower. */
  replica: number;
  /** The network has 3^level shards. */
  level: number;
  committee_size: number;
  quorum: number;
  epoch: string;
  epoch_ms: number;
  readiness: string;
  readiness_reasons: string[];
  uptime_ms: string;
  payments: string;
  peers: number;
  disk_free_bytes?: string;
  limits: {
    fuel_per_second: string;
    bytes_per_second: string;
    prices?: { fee: string; units_max: number };
  };
  faucet?: { address: string; amount_default: string; amount_max: string };
  faucet_url?: string;
  /** The address of the shard's built-in key-value table. */
  object: string;
  registry: string;
}

/** An account that a development network funds at genesis. Its secret key is public. */
export interface DevelopmentAccount {
  name: string;
  address: string;
  secret: string;
}

/** The state of a shard or a smaller triangle within a triangle's summary. */
export interface Part {
  triangle: string;
  /** The round of this state. It is older than the summary's round if no update has arrived. */
  round: string;
  root: string;
  epoch: string;
  supply: string;
  /** Money that has been sent between the triangle's shards, but not credited yet. */
  in_flight: string;
  /** Money that has been credited, although the sender's header here predates the payment. */
  early: string;
  /**
   * The number of shards and triangles in this part that have sent no state for the round, or whose
   * clock is ahead.
   */
  open: number;
  /** The newest timestamp among the headers in this part. */
  time_us: string;
}

/** Reply of `smt_getGlobalCut`: the summary of the network, or of a triangle, in one round. */
export interface Cut extends Omit<Part, "triangle" | "time_us"> {
  end_us: string;
  parts: Part[];
}

/** Reply of `smt_getTransaction`: a payment and its progress. */
export interface Transaction {
  id: string;
  stage: string;
  shard: string;
  payee_shard: string;
  reason?: string;
  epoch?: string;
  credited_epoch?: string;
  payment: {
    payer: string;
    payee: string;
    amount: string;
    seq: string;
    memo: string;
    request_id: string | null;
  };
}

/** Reply of `smt_getAccount`: an account's live state. */
export interface Account {
  address: string;
  shard: string;
  balance: string;
  next_seq: string;
  /** Payments to the account that it cannot spend yet. */
  incoming: { id: string; payer: string; amount: string }[];
}

/** Reply of `smt_getAccountHistory`: one page of an account's payments. */
export interface History {
  entries: {
    id: string;
    direction: "in" | "out";
    counterparty: string;
    amount: string;
    fee?: string;
    stage: string;
    memo: string;
    /** Whether this is an object's reply that returns money to a payer. */
    returned?: boolean;
    refusal?: { kind: string; text: string };
    /** Whether this is the sum of the fees that the account has earned in `epoch`. */
    collected?: boolean;
    /** Whether this is a change that a restart of the network has made to the balance. */
    adjusted?: boolean;
    epoch?: string;
    /** The time of that epoch's cut, in RFC 3339. */
    time: string;
  }[];
  /** The cursor for the next page, which has older payments. */
  next?: string;
  /** The node's oldest epoch, if this page reaches it and there may be earlier payments. */
  first_epoch?: string;
}
