// The keys of tables. sdk/object/src/table/order.rs documents their bytes.
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { encode, type Plain } from "../../../../sdk/typescript/src/index.js";
import { type Named, type Scalar, shapeOf, type Type } from "./description.js";
import { variantOf } from "./notation.js";

/** The key that these bytes begin with, as if it had been CBOR. Throws if there is none. */
export function decodeKey(bytes: Uint8Array): Plain {
  let at = 0;
  function take(length: number): Uint8Array {
    if (at + length > bytes.length) throw new Error("the key is cut off");
    return bytes.slice(at, (at += length));
  }
  const byte = () => take(1)[0]!;
  function untilZero<T>(read: () => T): T[] {
    const items = [];
    while (bytes[at] !== 0) items.push(read());
    at++;
    return items;
  }
  const string = () =>
    Uint8Array.from(untilZero(() => (bytes[at] === 1 ? take(2)[1]! - 1 : byte())));
  function integer(first: number): Plain {
    if (first < 0x64 || first > 0x9b) throw new Error("this is no key");
    const mask = first < 0x80 ? 0xff : 0;
    const short = (first ^ mask) & 31;
    const magnitude =
      short < 24
        ? BigInt(short)
        : take(1 << (short & 3)).reduce((sum, digit) => (sum << 8n) | BigInt(digit ^ mask), 0n);
    const number = mask ? ~magnitude : magnitude;
    return Number.isSafeInteger(Number(number)) ? Number(number) : number;
  }
  function value(): Plain {
    const first = byte();
    if (first === 1) return null;
    if (first === 2 || first === 3) return first === 3;
    if (first === 4) return string();
    if (first === 5) return new TextDecoder().decode(string());
    if (first === 6) return take(byte());
    if (first === 0x63 || first === 0x9c) return take(16);
    if (first !== 7 && first !== 8) return integer(first);
    const parts = untilZero(value);
    return first === 8 && parts.length === 1 ? parts[0]! : parts;
  }
  return value();
}

/** The bytes of a key. `plain` must have this type. */
export function encodeKey(type: Type, plain: Plain): number[] {
  const shape = shapeOf(type);
  const all = (fields: Named[], parts: Plain[]) =>
    fields.flatMap((field, place) => encodeKey(field.type, parts[place]!));
  switch (shape.is) {
    case "scalar":
      return encodeScalar(shape.type, plain);
    case "option":
      return encodeKey(plain === null ? "unit" : shape.of, plain);
    case "list":
      return [7, ...(plain as Plain[]).flatMap((item) => encodeKey(shape.of, item)), 0];
    case "struct":
      return [7, ...all(shape.fields, plain as Plain[]), 0];
    case "enum": {
      const [place, ...parts] = variantOf(plain);
      return [8, ...encodeScalar("u32", place), ...all(shape.variants[place]!.fields, parts), 0];
    }
  }
}

function encodeScalar(type: Scalar, plain: Plain): number[] {
  const escaped = (bytes: Uint8Array) =>
    [...bytes].flatMap((byte) => (byte < 2 ? [1, byte + 1] : [byte]));
  if (plain === null) return [1];
  if (typeof plain === "boolean") return [plain ? 3 : 2];
  if (typeof plain === "string") return [5, ...escaped(utf8ToBytes(plain)), 0];
  if (plain instanceof Uint8Array) {
    if (type === "bytes") return [4, ...escaped(plain), 0];
    if (type === "u128" || type === "i128")
      return [type === "i128" && plain[0]! >= 0x80 ? 0x63 : 0x9c, ...plain];
    return [6, plain.length, ...plain];
  }
  const [first, ...digits] = encode(plain);
  const mask = Number(plain) < 0 ? 0xff : 0;
  return [0x80 | (first! & 31), ...digits].map((byte) => byte ^ mask);
}
