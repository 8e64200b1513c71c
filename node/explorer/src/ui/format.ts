// Text helpers for all views of the explorer. They format numbers, sizes, durations and memos, and
// recognise hashes and the addresses of objects.
import { hexToBytes } from "@noble/hashes/utils.js";
import { addressBytes, foreign } from "../../../../sdk/typescript/src/index.js";

// `foreign` sanitises untrusted text. It replaces invisible characters that could reorder or
// disguise the text around them.
export { foreign };

/** Formats an integer with a no-break space between groups of three digits, as in "1 234 567". */
export const grouped = (number: string | number | bigint) =>
  String(number).replace(/\B(?=(\d{3}){1,26}$)/g, "\u00a0");

/** Formats a count with the singular or plural of a noun, as in "1 shard" and "3 shards". */
export const counted = (count: string | number | bigint, noun: string, plural = `${noun}s`) =>
  `${grouped(count)} ${String(count) === "1" ? noun : plural}`;

/** Formats a measurement, rounded to one decimal place below 10 and to an integer otherwise. */
export const rate = (value: number) =>
  value < 10 ? String(Number(value.toFixed(1))) : grouped(Math.round(value));

/** Formats a number of bytes in the largest decimal unit that it reaches, as in "1.5 MB". */
export function size(bytes: string | number | bigint): string {
  const units: [number, string][] = [
    [1e12, "TB"],
    [1e9, "GB"],
    [1e6, "MB"],
    [1e3, "kB"],
  ];
  const [unit, name] = units.find(([unit]) => Number(bytes) >= unit) ?? [1, "B"];
  return `${rate(Number(bytes) / unit)}\u00a0${name}`;
}

/**
 * Formats a duration in the largest unit that it reaches, as in "2.5 s" or "3 h". Minutes, hours
 * and days are rounded down.
 */
export function duration(ms: number): string {
  const units: [number, string][] = [
    [86_400_000, "d"],
    [3_600_000, "h"],
    [60_000, "min"],
  ];
  const long = units.find(([unit]) => ms >= unit);
  if (long) return `${grouped(Math.floor(ms / long[0]))}\u00a0${long[1]}`;
  return ms >= 1000 ? `${rate(ms / 1000)}\u00a0s` : `${rate(ms)}\u00a0ms`;
}

/** Decodes a payment's memo as UTF-8 and sanitises it, because the payer can choose any bytes. */
export const memo = (hex: string) => foreign(new TextDecoder().decode(hexToBytes(hex)));

/**
 * Returns whether `address` is a valid address of a shared object. In such an address, the last 16
 * bytes are the bitwise complement of the first 16.
 */
export function isObject(address: string): boolean {
  try {
    return addressBytes(address).every((byte, index, all) => byte + all[index ^ 16]! === 255);
  } catch {
    return false;
  }
}

/**
 * Normalises a 32-byte hash that the user has entered to lower-case hex without `0x`. Returns
 * `undefined` if the text is not such a hash.
 */
export const hashOf = (text: string) =>
  /^(?:0x)?([0-9a-f]{64})$/.exec(text.trim().toLowerCase())?.[1];
