import { SmtError } from "./error.js";

/** A network, as `smt_getGenesis` describes it. */
export interface Network {
  hash: string;
  network: number;
  address_prefix: string;
  level: number;
  isDevelopment: boolean;
}

/** The network in a reply of `smt_getGenesis`. It compares only the hash that the reply names; the file is not verified yet. */
export function verifyGenesis(reply: unknown, expected?: string): Network {
  const { hash, network, address_prefix, level } = reply as Network;
  if (expected !== undefined && hash !== expected) throw new SmtError("wrong_network", "the endpoint belongs to another network");
  return { hash, network, address_prefix, level, isDevelopment: network >= 2 ** 31 && address_prefix === "smtdev" };
}
