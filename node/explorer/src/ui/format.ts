import { hexToBytes } from "@noble/hashes/utils.js";
import { addressBytes, foreign } from "../../../../sdk/typescript/src/index.js";

export { foreign };

/** A whole number with its digits in groups. */
export const grouped = (number: string | number | bigint) =>
  String(number).replace(/\B(?=(\d{3}){1,26}$)/g, "\u00a0");

/** "1 shard", "3 shards". */
export const counted = (count: string | number | bigint, noun: string, plural = `${noun}s`) =>
  `${grouped(count)} ${String(count) === "1" ? noun : plural}`;

/** A measured number, with a decimal only where it matters. */
export const rate = (value: number) =>
  value < 10 ? String(Number(value.toFixed(1))) : grouped(Math.round(value));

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

/** A memo, which may be any bytes. */
export const memo = (hex: string) => foreign(new TextDecoder().decode(hexToBytes(hex)));

/** The second half of an object's address is the complement of the first. */
export function isObject(address: string): boolean {
  try {
    return addressBytes(address).every((byte, index, all) => byte + all[index ^ 16]! === 255);
  } catch {
    return false;
  }
}

/** The hash that somebody has typed or pasted, in lower case and without `0x`. */
export const hashOf = (text: string) =>
  /^(?:0x)?([0-9a-f]{64})$/.exec(text.trim().toLowerCase())?.[1];
