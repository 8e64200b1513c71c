// Reads the canonical bytes of `docs/reference/formats.md`, for everything that this client verifies.
import { bytesToNumberLE } from "@noble/curves/utils.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { SmtError } from "./error.js";

/** Throws `bad_proof` unless the condition holds. */
export function need(holds: unknown, why: string): asserts holds {
  if (!holds) throw new SmtError("bad_proof", why);
}

/** Runs a verification, and gives its failure another kind and a first half. */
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

/** The bytes of a foreign value that should be hex, of this many bytes if `length` is given. */
export function bytesOf(hex: unknown, length?: number): Uint8Array {
  need(isHex(hex), "it is not in hex");
  need(length === undefined || hex.length === 2 * length, "a field has the wrong length");
  return hexToBytes(hex);
}

/** Takes fields from the front of some bytes. Integers are little endian. */
export class Reader {
  /** How many bytes have been taken. */
  at = 0;

  constructor(private readonly bytes: Uint8Array) {}

  take(length: number): Uint8Array {
    this.at += length;
    need(this.at <= this.bytes.length, "it is cut short");
    return this.bytes.subarray(this.at - length, this.at);
  }

  /** An integer of at most 4 bytes. */
  number(length: number): number {
    return this.take(length).reduceRight((high, low) => 256 * high + low, 0);
  }

  u64(): bigint {
    return bytesToNumberLE(this.take(8));
  }

  /** A length (u32) of at most `lengthMax`, and a copy of that many bytes. */
  sized(lengthMax: number): Uint8Array {
    const length = this.number(4);
    need(length <= lengthMax, "a field is too long");
    return Uint8Array.from(this.take(length));
  }

  /** A count (u32) of at most `countMax`, and that many items. */
  list<T>(countMax: number, item: () => T): T[] {
    const count = this.number(4);
    need(count <= countMax, "a list is too long");
    return Array.from({ length: count }, item);
  }

  /** The bytes that have been taken from `start` on. */
  since(start: number): Uint8Array {
    return this.bytes.subarray(start, this.at);
  }

  get isAtEnd(): boolean {
    return this.at === this.bytes.length;
  }

  end(): void {
    need(this.isAtEnd, "it has more than it should");
  }
}
