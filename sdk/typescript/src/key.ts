import { getPublicKey, hashes, sign, utils } from "@noble/ed25519";
import { blake3 } from "@noble/hashes/blake3.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { SmtError } from "./error.js";

// Not the browser's own ed25519 and SHA-512: pages without TLS have none.
hashes.sha512 = sha512;

/** H(domain, bytes) of `docs/reference/formats.md`. */
export const digest = (context: string, bytes: Uint8Array): Uint8Array => blake3(bytes, { context: utf8ToBytes(context) });

/** An unsigned number, little endian. */
export const little = (bytes: number, value: bigint | number): Uint8Array =>
  Uint8Array.from({ length: bytes }, (_, at) => Number((BigInt(value) >> BigInt(8 * at)) & 255n));

/** An ed25519 key. Whoever has its secret can pay and call in its name. */
export class Key {
  readonly #secret: Uint8Array;
  readonly publicKey: Uint8Array;

  private constructor(secret: Uint8Array) {
    this.#secret = secret;
    this.publicKey = getPublicKey(secret);
  }

  static make(): Key {
    return new Key(utils.randomSecretKey());
  }

  /** `secret`: 64 hex digits, with or without `0x`. */
  static import(secret: string): Key {
    if (!/^(0x)?[0-9a-f]{64}$/i.test(secret)) throw new SmtError("invalid_value", "a secret key has 64 hex digits");
    return new Key(hexToBytes(secret.slice(-64)));
  }

  export(): string {
    return bytesToHex(this.#secret);
  }

  /** `prefix`: `address_prefix` of the network. */
  address(prefix: string): string {
    return addressText(digest("smt 2026-11-20 account address", this.publicKey), prefix);
  }

  /** The record, followed by the signature of its id. @internal */
  sign(context: string, record: Uint8Array): Uint8Array {
    return concatBytes(record, sign(digest(context, record), this.#secret));
  }
}

const LETTERS = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

/** Groups of bits of one width as groups of another; left-over bits are padded with zeros. */
function regroup(groups: Iterable<number>, from: number, to: number): number[] {
  const out = [];
  let [value, bits] = [0, 0];
  for (const group of groups) {
    value = ((value << from) | group) & 0xfff;
    for (bits += from; bits >= to; ) out.push((value >> (bits -= to)) & ((1 << to) - 1));
  }
  if (bits > 0) out.push((value << (to - bits)) & ((1 << to) - 1));
  return out;
}

/** Remainder of BIP-350. */
function checksum(prefix: string, groups: number[]): number {
  const codes = [...prefix].map((letter) => letter.charCodeAt(0));
  let sum = 1;
  for (const group of [...codes.map((code) => code >> 5), 0, ...codes.map((code) => code & 31), ...groups]) {
    const top = sum >>> 25;
    sum = ((sum & 0x1ffffff) << 5) ^ group;
    [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3].forEach((term, bit) => (sum ^= (top >> bit) & 1 ? term : 0));
  }
  return sum ^ 0x2bc830a3;
}

/** The text form of an address of 32 bytes: bech32m. */
export function addressText(address: Uint8Array, prefix: string): string {
  const groups = regroup(address, 8, 5);
  const sum = checksum(prefix, [...groups, 0, 0, 0, 0, 0, 0]);
  for (let shift = 25; shift >= 0; shift -= 5) groups.push((sum >> shift) & 31);
  return `${prefix}1${groups.map((group) => LETTERS[group]).join("")}`;
}

/** The 32 bytes of an address. Throws `bad_address` if it is mistyped, `wrong_prefix` if it belongs to another network. */
export function addressBytes(text: string, prefix = addressPrefix(text)): Uint8Array {
  const [bad, at] = [new SmtError("bad_address", `${JSON.stringify(text)} is no address: is it mistyped?`), text.lastIndexOf("1")];
  const groups = [...text.slice(at + 1).toLowerCase()].map((letter) => LETTERS.indexOf(letter));
  const mixed = text !== text.toLowerCase() && text !== text.toUpperCase();
  if (mixed || groups.includes(-1) || groups.length !== 58 || checksum(addressPrefix(text), groups) !== 0) throw bad;
  if (addressPrefix(text) !== prefix) throw new SmtError("wrong_prefix", `${text} belongs to another network: this one's addresses begin with ${prefix}1`);
  const bytes = Uint8Array.from(regroup(groups.slice(0, 52), 5, 8));
  if (bytes.length !== 33 || bytes[32] !== 0) throw bad;
  return bytes.slice(0, 32);
}

export const addressPrefix = (text: string): string => text.slice(0, Math.max(text.lastIndexOf("1"), 0)).toLowerCase();
