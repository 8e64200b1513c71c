// The names and forms of the items that the explorer and the web wallet keep in `localStorage`,
// apart from the vault. Each reader throws if its item is damaged or has a later version.
import { readItem } from "../../../sdk/typescript/src/stored.js";

export const PIN = "smt genesis";
export const ASSETS = "smt assets";

/** Reads the pinned genesis hash. */
export const readPin = (): string | undefined => readItem(PIN, /^[0-9a-f]{64}$/);

/** Pins a genesis hash, or removes the pin. */
export function writePin(hash: string | undefined): void {
  // A pin that cannot be read is neither replaced nor removed.
  readPin();
  if (hash) localStorage.setItem(PIN, hash);
  else localStorage.removeItem(PIN);
}

/** Reads the addresses of the assets that the wallet lists. */
export const readAssets = (): string[] => readItem(ASSETS, /^[0-9a-z ]*$/i)?.match(/\w+/g) ?? [];

/** Adds an asset to the end of the list, or takes it off. */
export function writeAsset(address: string, isListed: boolean): void {
  const others = readAssets().filter((listed) => listed !== address);
  localStorage.setItem(ASSETS, [...others, ...(isListed ? [address] : [])].join(" "));
}

const handOversName = (genesis: string, shard: number): string =>
  `smt hand-overs ${genesis} ${shard}`;

/** Reads a shard's hand-overs in hex, oldest first. */
export const readHandOvers = (genesis: string, shard: number): string[] =>
  readItem(handOversName(genesis, shard), /^[0-9a-f ]+$/)?.split(" ") ?? [];

/** Stores a shard's hand-overs, if there are more than before. */
export function writeHandOvers(genesis: string, shard: number, all: string[]): void {
  if (all.length <= readHandOvers(genesis, shard).length) return;
  try {
    localStorage.setItem(handOversName(genesis, shard), all.join(" "));
  } catch {
    // If the browser blocks storage, the hand-overs last as long as the page.
  }
}
