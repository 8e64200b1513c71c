import { useEffect, useState } from "preact/hooks";

/** The link to a view, such as `href("account", address)`. A part may be any text. */
export const href = (...parts: (string | number | bigint)[]) => `#/${parts.map((part) => encodeURIComponent(String(part))).join("/")}`;

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** A view's name and its subject (an id or an address) may come in capitals. Later parts, such as a table's name, keep their case. */
const read = () => location.hash.replace(/^#\/?/, "").split("/").map((part, index) => decoded(index < 2 ? part.toLowerCase() : part));

/** The parts of the URL after `#/`. */
export function useRoute(): string[] {
  const [, setHash] = useState(location.hash);
  useEffect(() => {
    const change = () => setHash(location.hash);
    addEventListener("hashchange", change);
    change();
    return () => removeEventListener("hashchange", change);
  }, []);
  return read();
}
