// Runs the Circom compiler for the build scripts and tests in this folder.
//
// An *instance* is a circuit with fixed parameters, whose source is main/NAME.circom. Its *stamp*
// is a hash of its sources, which tells whether it has to be recompiled.

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

// Compiles `file` to its constraints (.r1cs) and its witness generator (.wasm). If compilation
// fails, throws an error with the compiler's output.
//
// - modules: the node_modules folder that contains the compiler, circom2.
// - folder: the working directory. It must hold all sources, because circom2 cannot read outside
//   it.
// - file, out: the source file and the output folder, relative to `folder`.
// - level: the optimisation level, "O0", "O1" or "O2".
// - symbols: whether to also write the signals' names, which only tests read.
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

// Returns the SHA-256 hash of a string or of bytes, in hexadecimal.
export const sha = (data) => createHash("sha256").update(data).digest("hex");

// Returns an instance's stamp: a hash of the compiler's version, the instance's source in `folder`,
// and every file that the source includes, directly or indirectly.
export function stampOf(modules, folder, name) {
  const { version } = JSON.parse(readFileSync(join(modules, "circom2/package.json"), "utf8"));
  const main = readFileSync(join(folder, "main", `${name}.circom`), "utf8");
  const includes = (text) =>
    [...text.matchAll(/^include "(?:\.\.\/lib\/)?([^"/]+)";/gm)].map(([, file]) => file);
  const library = (file) => readFileSync(join(folder, "lib", file), "utf8");
  // Iterating over a Set also visits the elements added on the way, so this finds nested includes.
  const files = new Set(includes(main));
  for (const file of files) for (const other of includes(library(file))) files.add(other);
  return sha(
    [version, main, ...[...files].sort().map((file) => file + sha(library(file)))].join("\n"),
  );
}

// Returns the path at which compile.mjs stores the stamp of an instance that it has compiled.
export const stampFile = (folder, name) => join(folder, "out", `${name}.stamp`);

// Returns whether compile.mjs has compiled this instance from sources with this stamp.
export const isCompiled = (folder, name, stamp) =>
  existsSync(stampFile(folder, name)) && readFileSync(stampFile(folder, name), "utf8") === stamp;
