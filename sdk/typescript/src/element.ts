import { bytesToHex } from "@noble/hashes/utils.js";

// The element of a committee, as in `docs/reference/formats.md`: Poseidon over the scalar field of BN254 with circomlib's
// parameters. A closing header names the next committee only by that. The constants are drawn as the Poseidon paper says,
// which takes less room than listing them.

const P = 21888242871839275222246405745257275088548364400416034343698204186575808495617n;
/** By the number of inputs, from one on. */
const PARTIAL_ROUNDS = [56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65];
const FULL_ROUNDS = 8;

const big = (bytes: Uint8Array) => BigInt(`0x${bytesToHex(bytes)}`);

function power(base: bigint, exponent: bigint): bigint {
  let result = 1n;
  for (; exponent > 0n; exponent >>= 1n, base = (base * base) % P) if (exponent & 1n) result = (result * base) % P;
  return result;
}

const inverse = (value: bigint) => power(value, P - 2n);

/** Numbers of 254 bits from the Grain shift register. */
function grain(width: number, partial: number): () => bigint {
  const seed: [number, number][] = [[1, 2], [0, 4], [254, 12], [width, 12], [FULL_ROUNDS, 10], [partial, 10], [2 ** 30 - 1, 30]];
  const bits = seed.flatMap(([value, length]) => [...value.toString(2).padStart(length, "0")].map(Number));
  let at = 0;
  const tap = (offset: number) => bits[(at + offset) % 80]!;
  const step = () => {
    const bit = (bits[at] = tap(62) ^ tap(51) ^ tap(38) ^ tap(23) ^ tap(13) ^ tap(0));
    at = (at + 1) % 80;
    return bit;
  };
  for (let skipped = 0; skipped < 160; skipped++) step();
  return () => {
    let text = "";
    while (text.length < 254) {
      const [isKept, bit] = [step(), step()];
      if (isKept) text += bit;
    }
    return BigInt(`0b${text}`);
  };
}

const drawn: { constants: bigint[]; matrix: bigint[][] }[] = [];

function draw(width: number, partial: number) {
  const next = grain(width, partial);
  const constants: bigint[] = [];
  while (constants.length < (FULL_ROUNDS + partial) * width) {
    const value = next();
    if (value < P) constants.push(value);
  }
  const [xs, ys] = [Array.from({ length: width }, next), Array.from({ length: width }, next)];
  return { constants, matrix: xs.map((x) => ys.map((y) => inverse((x + y) % P))) };
}

function poseidon(inputs: bigint[]): bigint {
  const [width, partial] = [inputs.length + 1, PARTIAL_ROUNDS[inputs.length - 1]!];
  const { constants, matrix } = (drawn[width] ??= draw(width, partial));
  let state = [0n, ...inputs];
  for (let round = 0; round < FULL_ROUNDS + partial; round++) {
    const isFull = round < FULL_ROUNDS / 2 || round >= FULL_ROUNDS / 2 + partial;
    const boxed = state.map((value, at) => (value + constants[round * width + at]!) ** (isFull || at === 0 ? 5n : 1n) % P);
    state = matrix.map((row) => row.reduce((sum, factor, at) => sum + factor * boxed[at]!, 0n) % P);
  }
  return state[0]!;
}

/** A square root by Tonelli and Shanks, if there is one. P − 1 is 2^28 times an odd number, and 5 is no square. */
function root(square: bigint): bigint {
  const odd = (P - 1n) >> 28n;
  let [result, rest, unit] = [power(square, (odd + 1n) / 2n), power(square, odd), power(5n, odd)];
  for (let order = 26n; order >= 0n; order--, unit = (unit * unit) % P) {
    if (power(rest, 1n << order) !== 1n) [result, rest] = [(result * unit) % P, (rest * unit * unit) % P];
  }
  return result;
}

/** x and y of a packed BabyJubJub key. Bytes that are no point give numbers that no committee has signed. */
function unpack(key: Uint8Array): bigint[] {
  const packed = big(key.slice().reverse());
  const y = packed % 2n ** 255n;
  const negated = P - ((y * y) % P);
  const x = root(((1n + negated) * inverse((168700n + 168696n * negated) % P)) % P);
  return [x > P / 2n === packed >= 2n ** 255n ? x : (P - x) % P, y];
}

/** The element of the committee with this digest and these records of replicas. */
export function element(digest: Uint8Array, records: Uint8Array[]): bigint {
  const inputs = [big(digest.subarray(0, 16)), big(digest.subarray(16)), ...records.flatMap((record) => unpack(record.subarray(32, 64)))];
  let hash = BigInt(inputs.length);
  for (let at = 0; at < inputs.length; at += 11) hash = poseidon([hash, ...inputs.slice(at, at + 11)]);
  return hash;
}
