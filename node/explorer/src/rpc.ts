// Replies of the public interface, as far as this page reads them. `docs/reference/rpc-types.md` explains them.

export interface NodeInfo {
  network: number;
  kind: "development" | "test" | "value";
  closed: boolean;
  address_prefix: string;
  genesis_hash: string;
  version: string;
  shard: string;
  replica: number;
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
  object: string;
  registry: string;
}

export interface DevelopmentAccount {
  name: string;
  address: string;
  secret: string;
}

export interface Part {
  triangle: string;
  round: string;
  root: string;
  epoch: string;
  supply: string;
  in_flight: string;
  early: string;
  open: number;
  /** Its newest stamp. */
  time_us: string;
}

export interface Cut extends Omit<Part, "triangle" | "time_us"> {
  end_us: string;
  parts: Part[];
}

export interface Transaction {
  id: string;
  stage: string;
  shard: string;
  payee_shard: string;
  reason?: string;
  epoch?: string;
  credited_epoch?: string;
  payment: { payer: string; payee: string; amount: string; seq: string; memo: string };
}

export interface Account {
  address: string;
  shard: string;
  balance: string;
  next_seq: string;
  incoming: { id: string; payer: string; amount: string }[];
}

export interface History {
  entries: {
    id: string;
    direction: "in" | "out";
    counterparty: string;
    amount: string;
    fee?: string;
    stage: string;
    memo: string;
    returned?: boolean;
    refusal?: { kind: string; text: string };
    collected?: boolean;
    epoch?: string;
  }[];
  next?: string;
  first_epoch?: string;
}
