// Compiles every *instance*, a circuit with fixed parameters, and checks that its constraints have
// not changed. Called by `scripts/generate circuits`.
//
//   node compile.mjs BUILD MODULES [--check [NAME…] | --write]
//
// - BUILD: the output folder. It is kept between runs, and an instance is recompiled only if its
//   *stamp*, a hash of its sources, has changed.
// - MODULES: the node_modules folder that contains the compiler, circom2.
//
// For each instance, hashes.json records the number of constraints and the SHA-256 hash of the
// .r1cs file, at the optimisation level in use, O1. For a few instances, vectors/ also has a
// compressed copy of that file (pack.mjs).
//
// --check, the default, fails if hashes.json or a copy is out of date. --write updates them. Use it
// only for an intended change, because a changed circuit needs new keys. With names, --check
// compiles and compares only those instances.

import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { circom, isCompiled, sha, stampFile, stampOf } from "./circom.mjs";
import { PACKED, checkOrWritePacked } from "./pack.mjs";
import { writeSources } from "./sources.mjs";

const home = dirname(fileURLToPath(import.meta.url));
const [build, modules, mode, ...chosen] = process.argv.slice(2);
const version = JSON.parse(readFileSync(join(modules, "circom2/package.json"), "utf8")).version;

// Returns the number of constraints in an .r1cs file.
//
// After a preamble of 12 bytes, the file consists of sections. Each begins with a 4-byte type and
// an 8-byte length. The count is at offset 60 in the body of the header section, which has type 1.
function countConstraints(file) {
  const bytes = readFileSync(file);
  let at = 12;
  while (bytes.readUInt32LE(at) !== 1) at += 12 + Number(bytes.readBigUInt64LE(at + 4));
  return bytes.readUInt32LE(at + 12 + 60);
}

const all = writeSources(build);
const names = chosen.length > 0 ? chosen : all;
// Only the tests use circomlib. They compile some of its templates to compare them with ours.
cpSync(join(modules, "circomlib/circuits"), join(build, "circomlib"), { recursive: true });
const instances = {};
for (const [i, name] of names.entries()) {
  const stamp = stampOf(modules, build, name);
  if (!isCompiled(build, name, stamp)) {
    process.stderr.write(`compiling ${i + 1}/${names.length} ${name}\n`);
    circom(modules, build, `main/${name}.circom`, "O1", "out");
    writeFileSync(stampFile(build, name), stamp);
  }
  const file = join(build, "out", `${name}.r1cs`);
  instances[name] = { constraints: countConstraints(file), r1cs: sha(readFileSync(file)) };
}
const stale = PACKED.filter((name) => names.includes(name)).filter(
  (name) => !checkOrWritePacked(name, join(build, "out", `${name}.r1cs`), mode === "--write"),
);
const text =
  JSON.stringify({ compiler: `circom2 ${version} --O1 --prime bn128`, instances }, null, 1) + "\n";
const file = join(home, "hashes.json");
if (mode === "--write") {
  writeFileSync(file, text);
  process.stderr.write(`hashes.json: ${names.length} instances\n`);
} else {
  const committed = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { instances: {} };
  const differing = [];
  const show = (instance) =>
    instance ? `${instance.constraints} constraints, ${instance.r1cs}` : "none";
  if (committed.compiler !== JSON.parse(text).compiler)
    differing.push(`compiler: ${committed.compiler}`);
  const removed = Object.keys(committed.instances).filter((name) => !all.includes(name));
  for (const name of [...names, ...removed]) {
    const [was, is] = [committed.instances[name], instances[name]];
    if (JSON.stringify(was) !== JSON.stringify(is)) {
      differing.push(`${name}: ${show(is)}; committed: ${show(was)}`);
    }
  }
  for (const name of stale)
    differing.push(`vectors/${name}.r1cs.br: other constraints than compiled`);
  for (const line of differing) process.stderr.write(`differs: ${line}\n`);
  if (differing.length > 0) process.exit(1);
  process.stderr.write(`${names.length} instances are what hashes.json says\n`);
}
