// Encodes and decodes the keys of a program's tables, so that the explorer can show a row's key and
// jump to a given key. Unlike CBOR, this encoding sorts in the same order as the values.
//
// sdk/object/src/table/order.rs specifies it. The first byte tells the kind of value:
// - 1, 2, 3: `None` or `()`, `false`, `true`.
// - 4, 5: bytes, text. The content follows, then 0. In the content, the bytes 0 and 1 are escaped
//   as `1 1` and `1 2`.
// - 6: an address or a fixed-length byte array. A length byte and the content follow.
// - 7: a tuple, struct or list. Its parts follow, then 0.
// - 8: an enum value. The variant's index and its fields follow, then 0.
// - 0x80 to 0x9b: a non-negative integer, encoded as its CBOR with the top bit set.
// - 0x64 to 0x7f: a negative integer n, encoded like -1 - n but with all bits inverted.
// - 0x63, 0x9c: an integer below or above CBOR's range. 16 big-endian bytes follow.
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { encode, type Plain } from "../../../../sdk/typescript/src/index.js";
import { type Named, type Scalar, shapeOf, type Type } from "./description.js";
import { variantOf } from "./notation.js";

/**
 * Decodes the key at the start of `bytes`, and ignores the rest. The result has the same form as
 * decoded CBOR, so it can be displayed like any other value. Throws if the key is malformed.
 */
export function decodeKey(bytes: Uint8Array): Plain {
  let offset = 0;
  function take(length: number): Uint8Array {
    if (offset + length > bytes.length) throw new Error("the key is cut off");
    return bytes.slice(offset, (offset += length));
  }
  const byte = () => take(1)[0]!;
  /** Reads items with `read` up to the terminating zero byte, and skips that byte. */
  function untilZero<T>(read: () => T): T[] {
    const items = [];
    while (bytes[offset] !== 0) items.push(read());
    offset++;
    return items;
  }
  /** Reads and unescapes the content of a byte string or text. */
  const string = () =>
    Uint8Array.from(untilZero(() => (bytes[offset] === 1 ? take(2)[1]! - 1 : byte())));
  /** Reads the rest of an integer whose first byte is `first`. */
  function integer(first: number): Plain {
    if (first < 0x64 || first > 0x9b) throw new Error("this is no key");
    const mask = first < 0x80 ? 0xff : 0;
    // As in CBOR, the low five bits are the value itself if they are below 24. The values 24 to 27
    // mean that it follows in 1, 2, 4 or 8 bytes.
    const lowBits = (first ^ mask) & 31;
    const magnitude =
      lowBits < 24
        ? BigInt(lowBits)
        : take(1 << (lowBits & 3)).reduce((sum, digit) => (sum << 8n) | BigInt(digit ^ mask), 0n);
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
    // In CBOR, a variant without fields is its bare index and not a list.
    return first === 8 && parts.length === 1 ? parts[0]! : parts;
  }
  return value();
}

/** Encodes a key. `plain` must be a valid value of `type`, in the form of decoded CBOR. */
export function encodeKey(type: Type, plain: Plain): number[] {
  const shape = shapeOf(type);
  const encodeFields = (fields: Named[], parts: Plain[]) =>
    fields.flatMap((field, index) => encodeKey(field.type, parts[index]!));
  switch (shape.is) {
    case "scalar":
      return encodeScalar(shape.type, plain);
    case "option":
      return encodeKey(plain === null ? "unit" : shape.of, plain);
    case "list":
      return [7, ...(plain as Plain[]).flatMap((item) => encodeKey(shape.of, item)), 0];
    case "struct":
      return [7, ...encodeFields(shape.fields, plain as Plain[]), 0];
    case "enum": {
      // `variantOf` returns the variant's index and its fields, even if CBOR has only the index.
      const [index, ...parts] = variantOf(plain);
      return [
        8,
        ...encodeScalar("u32", index),
        ...encodeFields(shape.variants[index]!.fields, parts),
        0,
      ];
    }
  }
}

/**
 * Encodes a value without parts, as listed at the top of this file. A 128-bit integer that is
 * outside CBOR's range is passed in as 16 bytes.
 */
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
  // Only integers remain. CBOR already stores a negative n as -1 - n.
  const [first, ...digits] = encode(plain);
  const mask = Number(plain) < 0 ? 0xff : 0;
  return [0x80 | (first! & 31), ...digits].map((byte) => byte ^ mask);
}
