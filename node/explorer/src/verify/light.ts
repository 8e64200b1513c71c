// Recursive proofs, checked by the light client's WebAssembly.
import { type Network, SmtError } from "../../../../sdk/typescript/src/index.js";
import { bytesOf } from "../../../../sdk/typescript/src/reader.js";
import { GapError, lightClient } from "../../../../zk/verify/wasm/light.mjs";

/** What a proof file shows. Numbers are decimal, and addresses are in hex. */
export interface Shown {
  /** The sum of all shards' epochs. */
  epochs: string;
  /** The time of the header in the file's path, or else of its oldest header. It is 0 at genesis. */
  time_us: string;
  /** The time of the proof's oldest header. The sums of money are only as recent as this. */
  oldest_us: string;
  /** Whether the secrets of its key are public. */
  forgeable: boolean;
  supply: string;
  global_root: string;
  account?: { address: string; epoch: string; exists: boolean; balance: string; next_seq: string };
  payment?: { id: string; payer: string; payee: string; amount: string; epoch: string };
}

/** The file's dates are too far apart. A shard that has stopped causes this too, so it does not show that the node lies. */
export class DatesApart extends SmtError {
  constructor(readonly dates: Pick<Shown, "time_us" | "oldest_us">) {
    super("dates_apart", "its shard's header is much newer than the proof's oldest header");
  }
}

/** The size of a proof without a path, for a network of any size. */
export const PROOF_BYTES = 326;

const REMEMBERED_MAX = 8;
/** By genesis hash and file. Views ask more often than proofs change, and a check takes some 20 ms. */
const remembered = new Map<string, Shown>();
let loaded: ReturnType<typeof lightClient> | undefined;

/** The module comes from where the page does, never from the endpoint. */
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

/** Checks the proof file that `fetchFile` returns in hex, under the key that the network's genesis names. */
export async function checkProof(
  network: Network,
  fetchFile: () => Promise<string | undefined>,
): Promise<Shown> {
  const key = network.verifyingKey ?? (network.kind === "development" && "development");
  if (!network.hasProofs || !key)
    throw new SmtError("no_proofs", "this network has no recursive proofs");
  const file = await fetchFile();
  if (file === undefined) throw new SmtError("not_yet", "no recursive proof covers it yet", true);
  const verify = await (loaded ??= load());
  const name = network.hash + file;
  try {
    const shown: Shown =
      remembered.get(name) ??
      verify(bytesOf(file), network.hash, key, { epochMs: network.epochMs });
    if (shown.forgeable && network.kind !== "development")
      throw new Error("anybody can forge proofs under its key");
    if (remembered.size >= REMEMBERED_MAX) remembered.clear();
    remembered.set(name, shown);
    return shown;
  } catch (error) {
    if (error instanceof GapError) throw new DatesApart(error.dates);
    throw new SmtError("bad_proof", (error as Error).message);
  }
}
