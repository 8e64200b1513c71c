// Decodes the keys of tables. sdk/object/src/table/order.rs documents their bytes.
import { type Plain } from "../../../sdk/typescript/src/index.js";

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
  const string = () => Uint8Array.from(untilZero(() => (bytes[at] === 1 ? take(2)[1]! - 1 : byte())));
  function integer(first: number): Plain {
    if (first < 0x64 || first > 0x9b) throw new Error("this is no key");
    const mask = first < 0x80 ? 0xff : 0;
    const short = (first ^ mask) & 31;
    const magnitude = short < 24 ? BigInt(short) : take(1 << (short & 3)).reduce((sum, digit) => (sum << 8n) | BigInt(digit ^ mask), 0n);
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
