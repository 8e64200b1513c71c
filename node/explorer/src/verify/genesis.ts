// Downloads the genesis file from the node and parses it into a `Network`, which has the keys that
// all other verification in the explorer starts from.
//
// A dishonest node could invent a genesis. So the user can pin the genesis hash that they trust
// (`pin.ts`), and `acceptedNetwork` then rejects any other network.
//
// A small file arrives in one reply. A large file is downloaded in parts.
import { GenesisDownload, type GenesisReply } from "../../../../sdk/typescript/src/download.js";
import { type Network, SmtError, verifyGenesis } from "../../../../sdk/typescript/src/index.js";
import { call, connection } from "../net.js";
import { Signal, useSignal } from "../signal.js";
import { pinChanges, pinned } from "./pin.js";

interface Progress {
  done: number;
  total: number;
}

const download = new GenesisDownload();
const progress = new Signal<Progress | undefined>(undefined);
/** The latest request for the network, and how often the pin had changed when it began. */
let fetched: { network: Promise<Network>; pinChanges: number } | undefined;
/** The network of the last large file, cached so that the file is not downloaded again. */
let large: Network | undefined;

/**
 * Downloads a large genesis file in parts and verifies it. `head` is the node's first reply, which
 * has the file's hash and size.
 */
async function fetchLarge(head: GenesisReply): Promise<Network> {
  // `finish` runs the callback for each part, and returns `head` with the whole `file` added. It
  // downloads nothing if `head` states no acceptable size.
  const reply = await download.finish(head, (params) => {
    progress.set({ done: params.offset, total: Number(head.file_bytes) });
    return connection.call("smt_getGenesis", params);
  });
  if (reply.file === undefined)
    throw new SmtError("unverifiable", "the node does not send the genesis file");
  return verifyGenesis(reply);
}

/**
 * Fetches and verifies the node's genesis file. `earlier` is the previous request, which may still
 * be downloading the same large file. This waits for that download, and reuses its result.
 */
async function fetchNetwork(earlier?: Promise<Network>): Promise<Network> {
  const head = await call<GenesisReply>("smt_getGenesis");
  if (head.file !== undefined) return verifyGenesis(head);
  await earlier?.catch(() => undefined);
  if (!large || large.hash !== head.hash)
    large = await fetchLarge(head).finally(() => progress.set(undefined));
  return large;
}

export const useGenesisProgress = () => useSignal(progress);

/**
 * Returns the network whose genesis file the node sends. Its hash is computed from that file, but
 * is not compared with the pinned hash. The result is cached until the pin changes. A failure is
 * not cached, so the next call tries again.
 */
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

/** Returns the node's network, or fails with `wrong_network` if another network is pinned. */
export async function acceptedNetwork(): Promise<Network> {
  const network = await offeredNetwork();
  if ((pinned() ?? network.hash) === network.hash) return network;
  throw new SmtError("wrong_network", "the node belongs to another network than the pinned one");
}
