// Licences ask that their text goes with each copy of the code, and a bundle is such a copy. The
// explorer's build uses this too.
import { readFileSync } from "node:fs";

/**
 * The script of an esbuild result (with `metafile`), followed by the licence of each package in it.
 * Paths are read from the working directory.
 */
export function withNotices({ outputFiles: [{ text }], metafile }) {
  const folders = Object.keys(metafile.inputs).flatMap(
    (path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [],
  );
  const notices = [...new Set(folders)].sort().map((folder) => {
    const { name, version } = JSON.parse(readFileSync(`${folder}/package.json`, "utf8"));
    return `/*! ${name} ${version}\n\n${readFileSync(`${folder}/LICENSE`, "utf8").replaceAll("\r", "").trim()}\n*/\n`;
  });
  return `${text}/*! smt-node: MIT OR Apache-2.0. This file also contains the following packages. */\n${notices.join("")}`;
}
