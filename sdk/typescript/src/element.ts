// Poseidon over the scalar field of BN254 with circomlib's parameters. Headers name committees by it, and it is the genesis hash.
import { grainGenConstants, poseidon as permutation } from "@noble/curves/abstract/poseidon.js";
import { babyjubjub } from "@noble/curves/misc.js";
import { bytesToNumberBE } from "@noble/curves/utils.js";

/** By the number of inputs, from one on. */
const PARTIAL_ROUNDS = [56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65];
const permutations = new Map<number, (state: bigint[]) => bigint[]>();

/** The hash of 1 to 12 elements. The first one of each length takes some 100 ms, to draw the constants. */
export function poseidon(inputs: bigint[]): bigint {
  let permute = permutations.get(inputs.length);
  if (!permute) {
    const roundsPartial = PARTIAL_ROUNDS[inputs.length - 1]!;
    const shape = {
      Fp: babyjubjub.Point.Fp,
      t: inputs.length + 1,
      roundsFull: 8,
      roundsPartial,
      sboxPower: 5,
    };
    permute = permutation({ ...shape, ...grainGenConstants(shape) });
    permutations.set(inputs.length, permute);
  }
  return permute([0n, ...inputs])[0]!;
}

/** A digest as two elements. */
export const halves = (digest: Uint8Array): bigint[] => [
  bytesToNumberBE(digest.subarray(0, 16)),
  bytesToNumberBE(digest.subarray(16)),
];

/** x and y of a packed BabyJubJub key. Its top bit says whether x is in the upper half, where the library expects x's parity. */
function unpack(key: Uint8Array): bigint[] {
  const { Point } = babyjubjub;
  const { x, y } = Point.fromBytes(key, true).toAffine();
  const [isUpper, wantsUpper] = [x > Point.Fp.ORDER / 2n, key[31]! >= 128];
  return [isUpper === wantsUpper ? x : Point.Fp.neg(x), y];
}

/** The element of the committee with this digest and these records of replicas. Throws if a key is no point. */
export function element(digest: Uint8Array, records: Uint8Array[]): bigint {
  const inputs = [
    ...halves(digest),
    ...records.flatMap((record) => unpack(record.subarray(32, 64))),
  ];
  let hash = BigInt(inputs.length);
  for (let at = 0; at < inputs.length; at += 11)
    hash = poseidon([hash, ...inputs.slice(at, at + 11)]);
  return hash;
}
