// Helpers for parsing and checking untrusted bytes, such as receipts, proofs and genesis files.
// `docs/reference/formats.md` specifies their encoding.
import { bytesToNumberLE } from "@noble/curves/utils.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { SmtError } from "./error.js";
import { checkVersion } from "./stored.js";

/** Throws `bad_proof` unless the condition holds. */
export function need(holds: unknown, why: string): asserts holds {
  if (!holds) throw new SmtError("bad_proof", why);
}

/**
 * Runs `verify`. If that throws, throws an error of this `kind`, with `what` as the prefix of its
 * message.
 */
export function verifying<T>(kind: string, what: string, verify: () => T): T {
  try {
    return verify();
  } catch (error) {
    throw new SmtError(
      kind,
      `${what}: ${error instanceof SmtError ? error.message : "it is malformed"}`,
    );
  }
}

export const isHex = (text: unknown): text is string =>
  typeof text === "string" && text.length % 2 === 0 && !/[^0-9a-f]/i.test(text);

/** Decodes untrusted hex. Throws unless it is valid, and has `length` bytes if that is given. */
export function bytesOf(hex: unknown, length?: number): Uint8Array {
  need(isHex(hex), "it is not in hex");
  need(length === undefined || hex.length === 2 * length, "a field has the wrong length");
  return hexToBytes(hex);
}

/** Checks the mark and the version of a genesis, receipt or verdict, and returns what follows. */
export function contentOf(bytes: Uint8Array, mark: "gens" | "rcpt" | "hist" | "vrdt"): Uint8Array {
  const reader = new Reader(bytes);
  const [found, version] = [String.fromCharCode(...reader.take(4)), reader.number(1)];
  need(found === mark && version > 0, "its first bytes are wrong");
  checkVersion("it", version, "bad_proof");
  return bytes.subarray(reader.at);
}

/** Reads consecutive fields from a byte array. Integers are little-endian. */
export class Reader {
  /** The number of bytes read so far. */
  at = 0;

  constructor(private readonly bytes: Uint8Array) {}

  /** Reads the next `length` bytes without copying them. Throws if too few are left. */
  take(length: number): Uint8Array {
    this.at += length;
    need(this.at <= this.bytes.length, "it is cut short");
    return this.bytes.subarray(this.at - length, this.at);
  }

  /** Reads an unsigned integer of `length` bytes, which must be at most 4. */
  number(length: number): number {
    return this.take(length).reduceRight((high, low) => 256 * high + low, 0);
  }

  /** Reads a byte that must be 0 or 1. */
  flag(): boolean {
    const byte = this.number(1);
    need(byte <= 1, "a flag is malformed");
    return byte === 1;
  }

  u64(): bigint {
    return bytesToNumberLE(this.take(8));
  }

  /** Reads a length (u32) of at most `lengthMax`, and returns a copy of that many bytes. */
  sized(lengthMax: number): Uint8Array {
    const length = this.number(4);
    need(length <= lengthMax, "a field is too long");
    return Uint8Array.from(this.take(length));
  }

  /** Reads a count (u32) of at most `countMax`, and then calls `item` to read each item. */
  list<T>(countMax: number, item: () => T): T[] {
    const count = this.number(4);
    need(count <= countMax, "a list is too long");
    return Array.from({ length: count }, item);
  }

  /** Returns the bytes that have been read since the offset `start`. */
  since(start: number): Uint8Array {
    return this.bytes.subarray(start, this.at);
  }

  get isAtEnd(): boolean {
    return this.at === this.bytes.length;
  }

  /** Throws if any bytes are left. */
  end(): void {
    need(this.isAtEnd, "it has more than it should");
  }
}
