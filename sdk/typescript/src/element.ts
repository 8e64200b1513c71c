// The Poseidon hash over the scalar field of BN254, with circomlib's parameters. The client needs
// it for the genesis hash, and for the hash by which a snapshot header identifies a committee.
import { grainGenConstants, poseidon as permutation } from "@noble/curves/abstract/poseidon.js";
import { babyjubjub } from "@noble/curves/misc.js";
import { bytesToNumberBE } from "@noble/curves/utils.js";

/** The number of partial rounds for 1, 2, … 12 inputs. */
const PARTIAL_ROUNDS = [56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65];
const permutations = new Map<number, (state: bigint[]) => bigint[]>();

/**
 * Hashes 1 to 12 field elements. The first call with each number of inputs takes about 100 ms,
 * because it generates the round constants.
 */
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

/** Splits a 32-byte digest into two field elements, because it does not fit into one. */
export const halves = (digest: Uint8Array): bigint[] => [
  bytesToNumberBE(digest.subarray(0, 16)),
  bytesToNumberBE(digest.subarray(16)),
];

/**
 * Decompresses a BabyJubJub public key to `[x, y]`. In our format the key's top bit tells whether x
 * is in the upper half of the field. The library reads that bit as the parity of x, so the sign of
 * x is corrected here.
 */
function unpack(key: Uint8Array): bigint[] {
  const { Point } = babyjubjub;
  const { x, y } = Point.fromBytes(key, true).toAffine();
  const [isUpper, wantsUpper] = [x > Point.Fp.ORDER / 2n, key[31]! >= 128];
  return [isUpper === wantsUpper ? x : Point.Fp.neg(x), y];
}

/**
 * Returns the field element that identifies a committee: a chained hash of the committee's digest
 * and its members' BabyJubJub keys. `records` has the public keys of each member. Throws if a key
 * is not a point on the curve.
 */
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
