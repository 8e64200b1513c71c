// Encodes and decodes the arguments, answers and events of programs. They use a subset of CBOR (RFC
// 8949) that has no tags, maps or indefinite lengths, and only 64-bit floats.
import * as cborg from "cborg";

/** A number that is encoded as a float even if its value is an integer. */
export class Float {
  constructor(readonly value: number) {}
}

/** An untyped CBOR value. Integers that a `number` cannot hold exactly are decoded as `bigint`. */
export type Plain = null | boolean | number | bigint | string | Uint8Array | Float | Plain[];

/**
 * Converts a `Float` to a CBOR token. It normalises NaN, because programs accept only one bit
 * pattern for NaN, and a computed NaN can have another.
 */
const float = ({ value }: Float) =>
  new cborg.Token(cborg.Type.float, Number.isNaN(value) ? NaN : value);

export function encode(value: Plain): Uint8Array {
  // In Node cborg returns a `Buffer`, whose `slice` does not copy.
  return Uint8Array.from(cborg.encode(value, { float64: true, typeEncoders: { Object: float } }));
}

/** Decodes CBOR. Throws unless the bytes are exactly one value. */
export function decode(bytes: Uint8Array): Plain {
  return plain(
    cborg.decode(bytes, { allowIndefinite: false, allowUndefined: false, useMaps: true }),
  );
}

/** Returns a decoded value as `Plain`. Throws if it contains a map. */
function plain(value: unknown): Plain {
  if (value instanceof Map) throw new Error("programs use no maps");
  return Array.isArray(value) ? value.map(plain) : (value as Plain);
}
