// The envelope through which a browser's stored items are read. `docs/reference/stored-formats.md`
// lists them.
//
// An item states its version in the JSON field `version`, or in a first line such as
// `smt-assets 2`. One that states neither has version 1. Files follow the same rule.
import { SmtError } from "./error.js";

/** Throws an error of this `kind` if `what` has a later version than this release reads. */
export function checkVersion(what: string, found: number, kind = "newer_version"): void {
  if (found > 1)
    throw new SmtError(
      kind,
      `${what} has format version ${found}, but this release reads version 1: ` +
        "install a newer release",
    );
}

/** Returns the fields of a JSON object. Any other text has none. */
export function fieldsOf(text: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(text)) as Record<string, unknown>;
  } catch {
    return {};
  }
}

/** Returns the version that a stored text states. */
export const versionOf = (text: string): number =>
  Number(/^smt[- ]\S+ (\d+)\r?(\n|$)/.exec(text)?.[1] ?? fieldsOf(text).version ?? 1);

/**
 * Reads an item of `localStorage`. Returns `undefined` if it is absent, or if the browser blocks
 * storage. An item that cannot be read is never absent: this throws `newer_version`, or `damaged`
 * if the item lacks the `form` of version 1.
 */
export function readItem(name: string, form: Pick<RegExp, "test">): string | undefined {
  let text: string | null;
  try {
    text = localStorage.getItem(name);
  } catch {
    return undefined;
  }
  if (text === null) return undefined;
  const what = `this browser's item "${name}"`;
  checkVersion(what, versionOf(text));
  if (!form.test(text)) throw new SmtError("damaged", `${what} is damaged`);
  return text;
}
