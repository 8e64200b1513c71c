// Builds and parses the explorer's links. The URL's fragment selects what the page shows. It has
// the form `#/VIEW/SUBJECT/…`, where the subject is an id or an address, as in `#/account/smt1…`.
import { useEffect, useState } from "preact/hooks";

/** Returns the link to a view, as in `href("account", address)`. Each part is percent-encoded. */
export const href = (...parts: (string | number | bigint)[]) =>
  `#/${parts.map((part) => encodeURIComponent(String(part))).join("/")}`;

/**
 * Returns whether `text` contains a viewing key, or at least its beginning. Such a key is secret,
 * and looks much like an address, so a user might paste it by mistake.
 */
export const hasViewingKey = (text: string) => /smt(dev|test)?view1\w{16}/i.test(text);

/** Percent-decodes one part of the fragment. Returns the part unchanged if it is malformed. */
function decodePart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/**
 * Splits the current fragment into its parts. The view and the subject are converted to lower case.
 * Later parts, such as a table's name, keep their case.
 */
function currentRoute(): string[] {
  const parts = location.hash
    .replace(/^#\/?/, "")
    .split("/")
    .map((part, index) => decodePart(index < 2 ? part.toLowerCase() : part));
  if (!parts.some(hasViewingKey)) return parts;
  // The requested view would display the viewing key and send it to the node. So remove the key
  // from the URL, and open the view `secret`, which shows a warning.
  history.replaceState(null, "", href("secret"));
  return ["secret"];
}

/** Returns the parts of the URL after `#/`, and re-renders the component when they change. */
export function useRoute(): string[] {
  const [, setHash] = useState(location.hash);
  useEffect(() => {
    const change = () => setHash(location.hash);
    addEventListener("hashchange", change);
    change();
    return () => removeEventListener("hashchange", change);
  }, []);
  return currentRoute();
}
