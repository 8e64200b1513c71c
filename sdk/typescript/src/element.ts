// The cryptography that circuits can check: the Poseidon hash over the scalar field of BN254, and
// EdDSA-Poseidon signatures on the curve BabyJubJub, both with circomlib's parameters. The client
// needs them for the genesis hash, and for the committees and signatures of snapshot headers.
import { grainGenConstants, poseidon as permutation } from "@noble/curves/abstract/poseidon.js";
import { babyjubjub } from "@noble/curves/misc.js";
import { bytesToNumberBE, bytesToNumberLE } from "@noble/curves/utils.js";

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

/** Hashes a list of field elements of any length but 0, in a chain that begins with the length. */
export function poseidonMany(inputs: bigint[]): bigint {
  let hash = BigInt(inputs.length);
  for (let at = 0; at < inputs.length; at += 11)
    hash = poseidon([hash, ...inputs.slice(at, at + 11)]);
  return hash;
}

/**
 * Returns the field element that identifies a committee: the hash of the committee's digest and its
 * members' BabyJubJub keys. `records` has the public keys of each member. Throws if a key is not a
 * point on the curve.
 */
export function element(digest: Uint8Array, records: Uint8Array[]): bigint {
  const keys = records.map((record) => unpack(record.subarray(32, 64)));
  return poseidonMany([...halves(digest), ...keys.flatMap(({ x, y }) => [x, y])]);
}

/**
 * Verifies a BabyJubJub signature (R, S) of a field element under the key A, as the circuits do:
 * S·B₈ = R + Poseidon(Rx, Ry, Ax, Ay, message)·(8·A), where S is reduced and 8·A is not 0.
 */
export function isJubSigned(signature: Uint8Array, message: bigint, key: Uint8Array): boolean {
  const { BASE, Fn } = babyjubjub.Point;
  try {
    const [r, a] = [unpack(signature.subarray(0, 32)), unpack(key)];
    const challenge = Fn.create(poseidon([r.x, r.y, a.x, a.y, message]));
    const left = BASE.multiplyUnsafe(bytesToNumberLE(signature.subarray(32)));
    return !a.isSmallOrder() && left.equals(r.add(a.clearCofactor().multiplyUnsafe(challenge)));
  } catch {
    // The library throws if a point is not canonical, or if S is not reduced.
    return false;
  }
}

/**
 * Decompresses a BabyJubJub point. In our format the top bit tells whether x is in the upper half
 * of the field. The library reads that bit as the parity of x, so the sign of x is corrected here.
 */
function unpack(packed: Uint8Array) {
  const { Point } = babyjubjub;
  const point = Point.fromBytes(packed);
  const [isUpper, wantsUpper] = [point.x > Point.Fp.ORDER / 2n, packed[31]! >= 128];
  return isUpper === wantsUpper ? point : point.negate();
}
