import { type Network, SmtError, verifyGenesis } from "../../../../sdk/typescript/src/index.js";
import { fetchGenesis } from "../../../../sdk/typescript/src/network.js";
import { call } from "../net.js";
import { pinChanges, pinned } from "./pin.js";

let fetched: { network: Promise<Network>; pinChanges: number } | undefined;

async function fetchNetwork(): Promise<Network> {
  const reply = await fetchGenesis((params) => call("smt_getGenesis", params));
  if (reply.file === undefined) throw new SmtError("unverifiable", "the node does not send the genesis file");
  return verifyGenesis(reply);
}

/** The network whose genesis file the endpoint sends. Its hash is computed from that file, and need not be the pinned one. */
export function offeredNetwork(): Promise<Network> {
  if (fetched?.pinChanges !== pinChanges()) {
    fetched = { network: fetchNetwork(), pinChanges: pinChanges() };
    fetched.network.catch(() => (fetched = undefined));
  }
  return fetched.network;
}

/** The same, but it fails with `wrong_network` if another one is pinned. */
export async function acceptedNetwork(): Promise<Network> {
  const network = await offeredNetwork();
  if ((pinned() ?? network.hash) === network.hash) return network;
  throw new SmtError("wrong_network", "the node belongs to another network than the pinned one");
}
