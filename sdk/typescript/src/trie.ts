// Verifies that a key is present in or absent from a Merkle sum trie. See "Account proof" in
// `docs/reference/formats.md`.
//
// A key is read as a path of trits. An inner node *skips* the trits that all keys below it share,
// and the next trit selects one of its three children. A proof has one *level* for each inner node
// on the key's path, from the root down, followed by the node at which the path ends.
//
// An inner node is hashed as two BLAKE3 blocks: children 0 and 1, and then child 2 and a *tail* of
// metadata. If the path goes to child 2, the proof saves space by replacing both siblings with the
// *midstate*, which is BLAKE3's chaining value after the first block.
//
// Step 5 of the specification, which checks the shape of the nodes, is omitted. A committee has
// signed the root, and the hashes bind every node to that root.
import { bytesToNumberBE, equalBytes } from "@noble/curves/utils.js";
import { blake3 } from "@noble/hashes/blake3.js";
import { concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { little } from "./key.js";
import { need, Reader } from "./reader.js";

/** The length of a key's path. */
const TRITS = 162;
const SKIP_MAX = 105;
const VALUE_BYTES_MAX = 1024;
/** The size of a leaf's field for the value. A longer value is represented by its digest. */
const FIELD_BYTES = 64;
/** The flags of a level that has a midstate instead of siblings. */
const MIDSTATE = 128;
const EMPTY = /* @__PURE__ */ new Uint8Array(32);

/** The trusted root against which a proof is verified. */
export interface TrieRoot {
  hash: Uint8Array;
  sum: bigint;
  /** The number of leading trits that all keys of the trie share. */
  depth: number;
}

/**
 * Verifies a proof for `key`, and returns the key's value, or undefined if the key is proven
 * absent. Throws if the proof is invalid.
 */
export function provenValue(
  proof: Uint8Array,
  root: TrieRoot,
  key: Uint8Array,
): Uint8Array | undefined {
  const reader = new Reader(proof);
  const path = pathOf(key);
  let depth = reader.number(1);
  const rootDepth = depth;
  const levels = Array.from({ length: reader.number(1) }, () => {
    const [skip, flags, sum] = [reader.number(1), reader.number(1), reader.u64()];
    const child = path[depth + skip];
    need(
      skip <= SKIP_MAX && child !== undefined && (child === 2 ? flags === MIDSTATE : flags < 4),
      "a level of its path is malformed",
    );
    const others = child === 2 ? [reader.take(32)] : readChildren(reader, flags, 2);
    const tail = innerTail(depth, skip, sum, packTrits(path.slice(depth, depth + skip)));
    depth += skip + 1;
    return { child, others, sum, tail };
  });
  const end = readEnd(reader, key, path, depth);
  reader.end();

  const hash = levels.reduceRight((below, { child, others, tail }) => {
    if (child === 2) return finishHash(others[0]!, concatBytes(below, tail));
    return blake3(concatBytes(...others.toSpliced(child, 0, below), tail));
  }, end.hash);
  need(
    rootDepth === (equalBytes(hash, EMPTY) ? 0 : root.depth),
    "its path begins at another depth",
  );
  need(
    equalBytes(hash, root.hash) && (levels[0] ?? end).sum === root.sum,
    "its path leads to another root",
  );
  return end.value;
}

/**
 * Parses the node at `depth` at which the path ends. Returns its hash and sum, and the key's value
 * if the key is present. A tag gives the kind of node:
 *
 * - 0: an empty subtree.
 * - 1: the key's own leaf. All other kinds prove that the key is absent.
 * - 2: the leaf of another key.
 * - 3: an inner node whose skipped trits differ from the key's path.
 */
function readEnd(
  reader: Reader,
  key: Uint8Array,
  path: number[],
  depth: number,
): { hash: Uint8Array; sum: bigint; value?: Uint8Array } {
  const tag = reader.number(1);
  if (tag === 0) return { hash: EMPTY, sum: 0n };
  if (tag === 1) {
    const [sum, length] = [reader.u64(), reader.number(2)];
    need(length <= VALUE_BYTES_MAX, "a value is too long");
    const value = reader.take(length);
    const field =
      length <= FIELD_BYTES
        ? value
        : blake3(value, { key: utf8ToBytes("smt-trie leaf value BLAKE3 key 1") });
    return { hash: leafHash(key, field, depth, sum, length), sum, value };
  }
  if (tag === 2) {
    const [other, sum, length] = [reader.take(32), reader.u64(), reader.number(2)];
    need(!equalBytes(other, key), "it shows the key itself as another one");
    return {
      hash: leafHash(other, reader.take(length <= FIELD_BYTES ? length : 32), depth, sum, length),
      sum,
    };
  }
  need(tag === 3, "the end of its path is malformed");
  const skip = reader.number(1);
  const [skipped, flags, sum] = [reader.take(Math.ceil(skip / 5)), reader.number(1), reader.u64()];
  need(skip <= SKIP_MAX && depth + skip < TRITS && flags < 8, "the end of its path is malformed");
  need(
    !equalBytes(skipped, packTrits(path.slice(depth, depth + skip))),
    "its path ends before the key's",
  );
  return {
    hash: blake3(
      concatBytes(...readChildren(reader, flags, 3), innerTail(depth, skip, sum, skipped)),
    ),
    sum,
  };
}

/** Returns a key's path: the key as a fraction of 2^256 in base 3, most significant trit first. */
function pathOf(key: Uint8Array): number[] {
  const scaled = (bytesToNumberBE(key) * 3n ** BigInt(TRITS)) >> 256n;
  return [...scaled.toString(3).padStart(TRITS, "0")].map(Number);
}

/** Packs five trits into each byte, and pads the last byte with zero trits. */
const packTrits = (trits: number[]) =>
  Uint8Array.from({ length: Math.ceil(trits.length / 5) }, (_, at) =>
    parseInt(
      trits
        .slice(5 * at, 5 * at + 5)
        .join("")
        .padEnd(5, "0"),
      3,
    ),
  );

/** Reads `count` child hashes. A child whose bit in `flags` is 0 is empty, and takes no bytes. */
const readChildren = (reader: Reader, flags: number, count: number) =>
  Array.from({ length: count }, (_, bit) => ((flags >> bit) & 1 ? reader.take(32) : EMPTY));

const padded = (bytes: Uint8Array, length: number) =>
  concatBytes(bytes, new Uint8Array(length - bytes.length));

/** Encodes the tail of an inner node: the 32 bytes that follow the hashes of its children. */
const innerTail = (depth: number, skip: number, sum: bigint, skipped: Uint8Array) =>
  concatBytes(Uint8Array.of(1, depth, skip), little(8, sum), padded(skipped, 21));

/** Hashes a leaf. `field` is the value or its digest, and `length` is the value's full length. */
const leafHash = (key: Uint8Array, field: Uint8Array, depth: number, sum: bigint, length: number) =>
  blake3(
    padded(
      concatBytes(
        key,
        padded(field, FIELD_BYTES),
        Uint8Array.of(2, depth, 0),
        little(8, sum),
        little(2, length),
      ),
      128,
    ),
  );

const BLAKE3_IV = [0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a];
const BLAKE3_PERMUTATION = [2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8];
/** The four columns and the four diagonals of the state. */
const BLAKE3_QUARTERS = [
  [0, 4, 8, 12],
  [1, 5, 9, 13],
  [2, 6, 10, 14],
  [3, 7, 11, 15],
  [0, 5, 10, 15],
  [1, 6, 11, 12],
  [2, 7, 8, 13],
  [3, 4, 9, 14],
] as const;
/** BLAKE3's flags for the last block of a short input. */
const CHUNK_END_AND_ROOT = 10;

/**
 * Computes the BLAKE3 hash of two blocks from the midstate and the second block. This implements
 * BLAKE3's compression function, because `@noble/hashes` does not export it.
 */
function finishHash(midstate: Uint8Array, block: Uint8Array): Uint8Array {
  const words = (bytes: Uint8Array) => {
    const reader = new Reader(bytes);
    return Array.from({ length: bytes.length / 4 }, () => reader.number(4));
  };
  const state = Uint32Array.from([
    ...words(midstate),
    ...BLAKE3_IV,
    0,
    0,
    block.length,
    CHUNK_END_AND_ROOT,
  ]);
  const mix = (sum: number, addend: number, word: number, rotated: number, bits: number) => {
    state[sum] = state[sum]! + state[addend]! + word;
    const mixed = state[rotated]! ^ state[sum];
    state[rotated] = (mixed >>> bits) | (mixed << (32 - bits));
  };
  let message = words(block);
  for (let round = 0; round < 7; round++) {
    for (const [at, [a, b, c, d]] of BLAKE3_QUARTERS.entries()) {
      mix(a, b, message[2 * at]!, d, 16);
      mix(c, d, 0, b, 12);
      mix(a, b, message[2 * at + 1]!, d, 8);
      mix(c, d, 0, b, 7);
    }
    message = BLAKE3_PERMUTATION.map((from) => message[from]!);
  }
  return concatBytes(
    ...Array.from({ length: 8 }, (_, at) => little(4, (state[at]! ^ state[at + 8]!) >>> 0)),
  );
}
