// Maintains vectors/NAME.r1cs.br, the Brotli-compressed constraints of a few circuits. These files
// are committed so that the wallet and the node's tests can use them without installing the
// compiler from npm. Used by compile.mjs.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { sha } from "./circom.mjs";

// The circuits whose constraints are committed.
export const PACKED = ["comb-2", "g1-points-2", "transfer-16", "twist-lines-2"];

const vectors = join(dirname(fileURLToPath(import.meta.url)), "vectors");

// Returns whether the committed constraints of the circuit `name` equal the compiled ones in
// `file`. If `write` is set, replaces a missing or outdated copy and returns true.
//
// Compares the decompressed contents, because another version of the compressor could produce
// different bytes for the same constraints.
export function checkOrWritePacked(name, file, write) {
  const [committed, constraints] = [join(vectors, `${name}.r1cs.br`), readFileSync(file)];
  if (
    existsSync(committed) &&
    sha(brotliDecompressSync(readFileSync(committed))) === sha(constraints)
  )
    return true;
  if (!write) return false;
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: 11,
    [constants.BROTLI_PARAM_LGWIN]: 24,
    [constants.BROTLI_PARAM_SIZE_HINT]: constraints.length,
  };
  writeFileSync(committed, brotliCompressSync(constraints, { params }));
  return true;
}
