// The part of CBOR (RFC 8949) that programs speak: no tags, no maps, no indefinite lengths, and floats of 64 bits.
import * as cborg from "cborg";

/** A number that is written as a float even if it is whole. */
export class Float {
  constructor(readonly value: number) {}
}

/** Whole numbers that a `number` cannot hold exactly are read as `bigint`. */
export type Plain = null | boolean | number | bigint | string | Uint8Array | Float | Plain[];

/** Programs take one pattern of "not a number", and computed ones can have others. */
const float = ({ value }: Float) =>
  new cborg.Token(cborg.Type.float, Number.isNaN(value) ? NaN : value);

export function encode(value: Plain): Uint8Array {
  // In Node cborg returns a `Buffer`, whose `slice` does not copy.
  return Uint8Array.from(cborg.encode(value, { float64: true, typeEncoders: { Object: float } }));
}

/** Throws on anything else than one value. */
export function decode(bytes: Uint8Array): Plain {
  return plain(
    cborg.decode(bytes, { allowIndefinite: false, allowUndefined: false, useMaps: true }),
  );
}

function plain(value: unknown): Plain {
  if (value instanceof Map) throw new Error("programs use no maps");
  return Array.isArray(value) ? value.map(plain) : (value as Plain);
}
