import { useEffect, useState } from "preact/hooks";

/** The link to a view, such as `href("account", address)`. A part may be any text. */
export const href = (...parts: (string | number | bigint)[]) =>
  `#/${parts.map((part) => encodeURIComponent(String(part))).join("/")}`;

/** Whether a text contains the viewing key of a private account, or a large part of one. It looks much like an address. */
export const hasViewingKey = (text: string) => /smt(dev|test)?view1\w{16}/i.test(text);

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** A view's name and its subject (an id or an address) may come in capitals. Later parts, such as a table's name, keep their case. */
function read(): string[] {
  const parts = location.hash
    .replace(/^#\/?/, "")
    .split("/")
    .map((part, index) => decoded(index < 2 ? part.toLowerCase() : part));
  if (!parts.some(hasViewingKey)) return parts;
  // A view would show its subject, and send it to the node.
  history.replaceState(null, "", href("secret"));
  return ["secret"];
}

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
