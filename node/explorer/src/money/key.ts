import { useEffect, useState } from "preact/hooks";
import { Key, type Network } from "../../../../sdk/typescript/src/index.js";
import { kept } from "../net.js";

const PLACE = "smt development key";

/** A signature names only the network's number, so a development genesis with a low one is treated as having value. */
export const hasValue = ({ isDevelopment, kind }: Network) => !isDevelopment && kind !== "test";

export function storedKey(): Key | undefined {
  try {
    return Key.import(kept(PLACE) ?? "");
  } catch {
    return undefined;
  }
}

/** The key of this browser, which all tabs share. A stored key is never replaced, and is deleted only after a question. */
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
    if (!storedKey()) localStorage.setItem(PLACE, fresh.export());
    setRefused(storedKey()?.export() !== fresh.export());
    refresh();
  };
  const forget = () => {
    const isSure = confirm("Delete this key? Without a copy of its secret, its money is lost.");
    if (isSure && storedKey()?.export() === key?.export()) localStorage.removeItem(PLACE);
    setRefused(false);
    refresh();
  };
  return { key, wasRefused, keep, forget };
}
