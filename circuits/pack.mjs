// Constraints that the wallet and tests of the node read without npm: vectors/NAME.r1cs.br, the instance's .r1cs in Brotli.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { sha } from "./circom.mjs";

export const PACKED = ["comb-2", "g1-points-2", "transfer-16", "twist-lines-2"];

const vectors = join(dirname(fileURLToPath(import.meta.url)), "vectors");

// Whether the committed constraints of an instance are those of the file; `write` makes them so. Other compressors may give other
// bytes for the same constraints, so only what is inside counts.
export function packed(name, file, write) {
  const [kept, constraints] = [join(vectors, `${name}.r1cs.br`), readFileSync(file)];
  if (existsSync(kept) && sha(brotliDecompressSync(readFileSync(kept))) === sha(constraints))
    return true;
  if (!write) return false;
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: 11,
    [constants.BROTLI_PARAM_LGWIN]: 24,
    [constants.BROTLI_PARAM_SIZE_HINT]: constraints.length,
  };
  writeFileSync(kept, brotliCompressSync(constraints, { params }));
  return true;
}
