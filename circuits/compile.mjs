// Compiles every instance (sources.mjs) and compares hash and constraints with hashes.json. Called by scripts/generate circuits.
//
//   node compile.mjs BUILD MODULES [--check | --write]
//
// BUILD: folder for what is compiled, kept between runs. MODULES: the node_modules folder with circom2 in it.
// hashes.json, per instance: constraints at O1 (the level in use), and SHA-256 of the .r1cs. Writing it approves other
// circuits, and so other keys. So are the packed constraints in vectors/ (pack.mjs).

import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { circom, isCompiled, sha, stampFile, stampOf } from "./circom.mjs";
import { PACKED, packed } from "./pack.mjs";
import { writeSources } from "./sources.mjs";

const home = dirname(fileURLToPath(import.meta.url));
const [build, modules, write] = process.argv.slice(2);
const version = JSON.parse(readFileSync(join(modules, "circom2/package.json"), "utf8")).version;

function constraints(file) {
  const bytes = readFileSync(file);
  let at = 12;
  while (bytes.readUInt32LE(at) !== 1) at += 12 + Number(bytes.readBigUInt64LE(at + 4));
  return bytes.readUInt32LE(at + 12 + 60);
}

const names = writeSources(build);
// For the tests alone, which compile parts of it.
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
  instances[name] = { constraints: constraints(file), r1cs: sha(readFileSync(file)) };
}
const stale = PACKED.filter(
  (name) => !packed(name, join(build, "out", `${name}.r1cs`), write === "--write"),
);
const text =
  JSON.stringify({ compiler: `circom2 ${version} --O1 --prime bn128`, instances }, null, 1) + "\n";
const file = join(home, "hashes.json");
if (write === "--write") {
  writeFileSync(file, text);
  process.stderr.write(`hashes.json: ${names.length} instances\n`);
} else {
  const kept = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { instances: {} };
  const differing = [];
  const show = (instance) =>
    instance ? `${instance.constraints} constraints, ${instance.r1cs}` : "none";
  if (kept.compiler !== JSON.parse(text).compiler) differing.push(`compiler: ${kept.compiler}`);
  for (const name of new Set([...names, ...Object.keys(kept.instances)])) {
    const [was, is] = [kept.instances[name], instances[name]];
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
