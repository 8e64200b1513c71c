// Stores the secret key of the explorer's wallet. The key lies unencrypted in `localStorage`, so it
// is meant only for development and test networks.
import { useEffect, useState } from "preact/hooks";
import { Key, type Network } from "../../../../sdk/typescript/src/index.js";
import { readStored } from "../net.js";

const STORAGE_KEY = "smt development key";

/**
 * Returns whether a signature made for this network could move real money.
 *
 * A signature covers the network's number, but not its kind. Numbers from 2^31 on are reserved for
 * development, and `isDevelopment` requires such a number. A "development" genesis with a lower
 * number counts as having value, because a real network could have the same number.
 */
export const hasValue = ({ isDevelopment, kind }: Network) => !isDevelopment && kind !== "test";

/** Returns the key that is stored in this browser, or `undefined` if it is missing or invalid. */
export function storedKey(): Key | undefined {
  try {
    return Key.import(readStored(STORAGE_KEY) ?? "");
  } catch {
    return undefined;
  }
}

/**
 * Returns the stored key, which all tabs share, and two functions that change it.
 *
 * `keep` stores a new key, but never overwrites one. If another tab has stored a different key
 * first, it sets `wasRefused`. `forget` deletes the key after the user has confirmed, unless
 * another tab has changed the stored key in the meantime.
 */
export function useKey() {
  const [key, setKey] = useState(storedKey);
  const [wasRefused, setRefused] = useState(false);
  const refresh = () => {
    const stored = storedKey();
    setKey((shown) => (shown?.export() === stored?.export() ? shown : stored));
  };
  useEffect(() => {
    addEventListener("storage", refresh);
    return () => removeEventListener("storage", refresh);
  }, []);
  const keep = (fresh: Key) => {
    if (!storedKey()) localStorage.setItem(STORAGE_KEY, fresh.export());
    setRefused(storedKey()?.export() !== fresh.export());
    refresh();
  };
  const forget = () => {
    const isSure = confirm("Delete this key? Without a copy of its secret, its money is lost.");
    if (isSure && storedKey()?.export() === key?.export()) localStorage.removeItem(STORAGE_KEY);
    setRefused(false);
    refresh();
  };
  return { key, wasRefused, keep, forget };
}
