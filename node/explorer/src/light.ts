import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { useEffect, useState } from "preact/hooks";
import { lightClient } from "../../../zk/verify/wasm/light.mjs";
import { addressBytes } from "../../../sdk/typescript/src/index.js";
import { home } from "./net.js";
import { type GlobalProof } from "./rpc.js";

/** What a proof shows. Amounts and numbers are texts. */
export interface Shown {
  number: string;
  epoch: string;
  /** The time of the header in the file's path, or else of its oldest header; null if the file has no header. */
  time_us: string | null;
  supply: string;
  global_root: string;
  account?: { address: string; epoch: string; exists: boolean; balance: string; next_seq: string };
  payment?: { id: string; payer: string; payee: string; amount: string; epoch: string };
}

export interface Checked {
  shown?: Shown;
  /** Why it shows nothing. */
  refused?: string;
  /** Why this browser cannot check it. */
  unable?: string;
  ms: number;
}

let loaded: Promise<(file: Uint8Array, genesis: string) => Shown> | undefined;

async function load(): Promise<(file: Uint8Array, genesis: string) => Shown> {
  const answer = await fetch(new URL("light.wasm", home));
  if (!answer.ok) throw new Error(`light.wasm: ${answer.status}`);
  return lightClient(await answer.arrayBuffer());
}

/** An address as proofs have it. */
export const keyOf = (address: string) => bytesToHex(addressBytes(address));

/** A proof with the headers that date it, as a file. */
export const dated = ({ bundle, headers }: GlobalProof) => `${bundle}04${headers.join("")}`;

/** Checks a proof file in this page. */
export async function check(file: string, genesis: string): Promise<Checked> {
  const verify = await (loaded ??= load().catch((error) => {
    loaded = undefined;
    throw error;
  }));
  const begin = performance.now();
  try {
    const shown = verify(hexToBytes(file), genesis);
    return { shown, ms: performance.now() - begin };
  } catch (error) {
    return { refused: (error as Error).message, ms: performance.now() - begin };
  }
}

/** The same for a component; nothing while there is no file. */
export function useCheck(file: string | undefined, genesis: string | undefined): Checked | undefined {
  const [checked, setChecked] = useState<Checked>();
  useEffect(() => {
    let over = false;
    setChecked(undefined);
    if (file && genesis) {
      const unable = (error: Error): Checked => ({ unable: error.message, ms: 0 });
      void check(file, genesis).catch(unable).then((found) => over || setChecked(found));
    }
    return () => void (over = true);
  }, [file, genesis]);
  return checked;
}
