import { hexToBytes } from "@noble/hashes/utils.js";
import { type ComponentChildren } from "preact";
import { addressBytes, foreign, type SmtError } from "../../../sdk/typescript/src/index.js";

/** A number with its digits in groups. */
export const grouped = (number: string | number | bigint) => String(number).replace(/\B(?=(\d{3})+$)/g, "\u202f");

export const size = (bytes: string) => `${grouped(Math.round(Number(bytes) / 1e9))} GB`;

export function duration(ms: number): string {
  const units: [number, string][] = [[86_400_000, "d"], [3_600_000, "h"], [60_000, "min"], [1000, "s"]];
  const [unit, name] = units.find(([unit]) => ms >= unit) ?? [1, "ms"];
  return `${Math.floor(ms / unit)} ${name}`;
}

export { foreign };

/** A memo, which may be any bytes. */
export const memo = (hex: string) =>
  foreign(new TextDecoder().decode(hexToBytes(hex)));

/** The second half of an object's address is the complement of the first. */
export const isObject = (address: string) => addressBytes(address).every((byte, index, all) => byte + all[index ^ 16]! === 255);

const short = (text: string) => (text.length > 20 ? `${text.slice(0, 14)}…${text.slice(-4)}` : text);

/** An id or address, cut for reading. The whole one is in its title, and is what gets copied from the page about it. */
export const Name = ({ of, to }: { of: string; to?: string }) =>
  to ? <a href={`#/${to}/${of}`} title={of}><code>{short(of)}</code></a> : <code title={of}>{short(of)}</code>;

export const Amount = ({ of }: { of: string | bigint }) => <data value={String(of)}>{grouped(of)}</data>;

/** Terms and what they are. */
export const Facts = ({ of }: { of: [string, ComponentChildren][] }) => (
  <dl>{of.filter(([, value]) => value !== undefined).map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>
);

const WORDS: Record<string, string> = {
  not_yet: "There is nothing yet. This page looks again.",
  behind: "This node has fallen behind its shard. This page tries again, and another node may know more.",
  disconnected: "The node does not answer. This page tries again.",
  no_answer: "The node does not answer. This page tries again.",
  shard_unavailable: "The shard does not answer. This page tries again.",
};

/** Says why something is not there. */
export const Trouble = ({ of, what }: { of?: SmtError; what: string }) =>
  of ? <p class={of.kind === "not_yet" ? "quiet" : "trouble"} role="status">{what}: {WORDS[of.kind] ?? foreign(of.message)}</p> : <p class="quiet" aria-busy="true">{what} …</p>;
