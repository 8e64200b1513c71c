import { GenesisDownload, type GenesisReply } from "../../../../sdk/typescript/src/download.js";
import { type Network, SmtError, verifyGenesis } from "../../../../sdk/typescript/src/index.js";
import { call, connection } from "../net.js";
import { Signal, useSignal } from "../signal.js";
import { pinChanges, pinned } from "./pin.js";

/** Bytes of a long genesis file. */
interface Progress {
  done: number;
  total: number;
}

const download = new GenesisDownload();
const progress = new Signal<Progress | undefined>(undefined);
let fetched: { network: Promise<Network>; pinChanges: number } | undefined;
/** The last network whose file came in parts. */
let large: Network | undefined;

async function fetchLarge(head: GenesisReply): Promise<Network> {
  const reply = await download.finish(head, (params) => {
    progress.set({ done: params.offset, total: Number(head.file_bytes) });
    return connection.call("smt_getGenesis", params);
  });
  if (reply.file === undefined)
    throw new SmtError("unverifiable", "the node does not send the genesis file");
  return verifyGenesis(reply);
}

/** `earlier` may still be fetching the same file. */
async function fetchNetwork(earlier?: Promise<Network>): Promise<Network> {
  const head = await call<GenesisReply>("smt_getGenesis");
  if (head.file !== undefined) return verifyGenesis(head);
  await earlier?.catch(() => undefined);
  if (!large || large.hash !== head.hash)
    large = await fetchLarge(head).finally(() => progress.set(undefined));
  return large;
}

/** How far the download of a long genesis file has come, while it runs. */
export const useGenesisProgress = () => useSignal(progress);

/** The network whose genesis file the endpoint sends. Its hash is computed from that file, and need not be the pinned one. */
export function offeredNetwork(): Promise<Network> {
  if (fetched?.pinChanges !== pinChanges()) {
    const attempt = (fetched = {
      network: fetchNetwork(fetched?.network),
      pinChanges: pinChanges(),
    });
    attempt.network.catch(() => fetched === attempt && (fetched = undefined));
  }
  return fetched.network;
}

/** The same, but it fails with `wrong_network` if another one is pinned. */
export async function acceptedNetwork(): Promise<Network> {
  const network = await offeredNetwork();
  if ((pinned() ?? network.hash) === network.hash) return network;
  throw new SmtError("wrong_network", "the node belongs to another network than the pinned one");
}
