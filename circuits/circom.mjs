// The compiler, as a function, and the stamps that tell whether an instance has to be compiled again.

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

// modules: the node_modules folder. folder: all sources; circom2 sees nothing outside the folder it is started in.
// file, out: paths in it. level: O1 or O2. symbols: whether to write the signals' names, which only tests read.
// Throws with the compiler's words where it fails.
export function circom(modules, folder, file, level, out, { symbols = true } = {}) {
  mkdirSync(join(folder, out), { recursive: true });
  const options = [
    "--r1cs",
    "--wasm",
    ...(symbols ? ["--sym"] : []),
    `--${level}`,
    "--prime",
    "bn128",
    "-o",
    out,
  ];
  try {
    execFileSync(process.execPath, [join(modules, "circom2/cli.js"), file, ...options], {
      cwd: folder,
      stdio: "pipe",
    });
  } catch (error) {
    throw new Error(`${file}: circom fails\n${error.stdout}${error.stderr}`);
  }
}

// The SHA-256 hash of a text or of bytes, in hexadecimal.
export const sha = (data) => createHash("sha256").update(data).digest("hex");

// A hash of the compiler's version, of an instance's source in this folder, and of everything that the source includes.
export function stampOf(modules, folder, name) {
  const { version } = JSON.parse(readFileSync(join(modules, "circom2/package.json"), "utf8"));
  const main = readFileSync(join(folder, "main", `${name}.circom`), "utf8");
  const includes = (text) =>
    [...text.matchAll(/^include "(?:\.\.\/lib\/)?([^"/]+)";/gm)].map(([, file]) => file);
  const library = (file) => readFileSync(join(folder, "lib", file), "utf8");
  // Iteration over a set also visits what is added meanwhile.
  const files = new Set(includes(main));
  for (const file of files) for (const other of includes(library(file))) files.add(other);
  return sha(
    [version, main, ...[...files].sort().map((file) => file + sha(library(file)))].join("\n"),
  );
}

// The file in which compile.mjs keeps the stamp of an instance that it has compiled.
export const stampFile = (folder, name) => join(folder, "out", `${name}.stamp`);

// Whether compile.mjs has compiled this instance from sources with this stamp.
export const isCompiled = (folder, name, stamp) =>
  existsSync(stampFile(folder, name)) && readFileSync(stampFile(folder, name), "utf8") === stamp;
