// Verifies recursive proofs in the browser, with the light client (`zk/verify`) compiled to
// WebAssembly. The hooks in `verified.ts` call it.
//
// A *proof file* contains a recursive proof about a global cut. It may also contain a *path*: a
// Merkle path from that cut, through one shard's snapshot header, to an account or a payment.
import { type Network, SmtError } from "../../../../sdk/typescript/src/index.js";
import { bytesOf } from "../../../../sdk/typescript/src/reader.js";
import { GapError, lightClient } from "../../../../zk/verify/wasm/light.mjs";

/** The facts that a valid proof file proves. Numbers are decimal, and addresses are in hex. */
export interface ProvenFacts {
  /** The sum of all shards' epochs. */
  epochs: string;
  /** The time of the header in the path, or `oldest_us` without a path. It is 0 at genesis. */
  time_us: string;
  /** The time of the cut's oldest header. The proven totals of money are only this recent. */
  oldest_us: string;
  /** Whether the setup secrets of the verifying key are public, so anybody can forge proofs. */
  forgeable: boolean;
  supply: string;
  global_root: string;
  account?: { address: string; epoch: string; exists: boolean; balance: string; next_seq: string };
  payment?: { id: string; payer: string; payee: string; amount: string; epoch: string };
}

/**
 * The error for a file whose path has a header that is much newer than the cut's oldest header. It
 * does not prove that the node is dishonest, because a shard that has stopped causes it too.
 */
export class DatesApart extends SmtError {
  constructor(readonly dates: Pick<ProvenFacts, "time_us" | "oldest_us">) {
    super("dates_apart", "its shard's header is much newer than the proof's oldest header");
  }
}

/** The size of a proof without a path, for a network of any size. */
export const PROOF_BYTES = 326;

const CACHED_MAX = 8;
/**
 * The results for recently verified files, by genesis hash and file contents. Views poll more often
 * than proofs change, and a verification takes about 20 ms.
 */
const cache = new Map<string, ProvenFacts>();
let loaded: ReturnType<typeof lightClient> | undefined;

/**
 * Loads the light client from the server of this page, never from the RPC endpoint whose replies it
 * is to verify. A failure clears `loaded`, so that the next verification tries again.
 */
async function load(): ReturnType<typeof lightClient> {
  try {
    const answer = await fetch("light.wasm");
    if (!answer.ok) throw new Error(`status ${answer.status}`);
    return await lightClient(await answer.arrayBuffer());
  } catch (error) {
    loaded = undefined;
    throw new SmtError(
      "unverifiable",
      `this browser cannot load light.wasm (${(error as Error).message})`,
      true,
    );
  }
}

/**
 * Verifies a proof file with the verifying key from the network's genesis, and returns what the
 * file proves. A development network may use the light client's built-in key instead.
 *
 * `fetchFile` returns the file in hex, or `undefined` if the node has no proof yet. It is not
 * called on a network without recursive proofs.
 */
export async function checkProof(
  network: Network,
  fetchFile: () => Promise<string | undefined>,
): Promise<ProvenFacts> {
  // The word "development" in place of a key selects the built-in key.
  const key = network.verifyingKey ?? (network.kind === "development" && "development");
  if (!network.hasProofs || !key)
    throw new SmtError("no_proofs", "this network has no recursive proofs");
  const file = await fetchFile();
  // Here and in `load`, the last argument of `SmtError` marks the error as retryable.
  if (file === undefined) throw new SmtError("not_yet", "no recursive proof covers it yet", true);
  const verify = await (loaded ??= load());
  const name = network.hash + file;
  try {
    const facts: ProvenFacts =
      cache.get(name) ?? verify(bytesOf(file), network.hash, key, { epochMs: network.epochMs });
    if (facts.forgeable && network.kind !== "development")
      throw new Error("anybody can forge proofs under its key");
    if (cache.size >= CACHED_MAX) cache.clear();
    cache.set(name, facts);
    return facts;
  } catch (error) {
    // `GapError` is the light client's error for the case that `DatesApart` describes.
    if (error instanceof GapError) throw new DatesApart(error.dates);
    throw new SmtError("bad_proof", (error as Error).message);
  }
}
