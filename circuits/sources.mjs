// Assembles the Circom sources in a build folder, for the scripts and tests that compile them.
//
// An *instance* is a circuit with fixed parameters. The instances used in production have their
// files in main/. The files of those for tests and benchmarks are generated from instances.json. It
// maps each name to the file in lib/ to include, the main component, and any public inputs.

import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const home = dirname(fileURLToPath(import.meta.url));

// Adds copies of Step and Join in which a small stub, test/stand-in.circom, replaces the Groth16
// verifier. Tests use these copies because they compile in seconds.
function writeStandIns(lib) {
  cpSync(join(home, "test/stand-in.circom"), join(lib, "stand-in.circom"));
  for (const name of ["step", "join"]) {
    const text = readFileSync(join(lib, `${name}.circom`), "utf8");
    writeFileSync(
      join(lib, `${name}-stand-in.circom`),
      text.replace('include "proof.circom";', 'include "stand-in.circom";'),
    );
  }
}

// Recreates lib/ and main/ in the folder `build`, with one file in main/ for every instance.
// Returns the sorted names of the instances.
//
// `faulty` maps names of files in lib/ to replacement contents. test/planted.mjs uses it to inject
// bugs that the tests must detect.
export function writeSources(build, faulty = {}) {
  for (const folder of ["lib", "main"]) {
    rmSync(join(build, folder), { recursive: true, force: true });
    cpSync(join(home, folder), join(build, folder), { recursive: true });
  }
  for (const [file, text] of Object.entries(faulty)) writeFileSync(join(build, "lib", file), text);
  writeStandIns(join(build, "lib"));
  for (const [name, instance] of Object.entries(
    JSON.parse(readFileSync(join(home, "instances.json"), "utf8")),
  )) {
    const inputs = instance.public ? ` {public [${instance.public.join(", ")}]}` : "";
    const text = `pragma circom 2.1.6;\n\ninclude "../lib/${instance.lib}.circom";\n\ncomponent main${inputs} = ${instance.main};\n`;
    // "wx" fails if main/ has an instance of the same name.
    writeFileSync(join(build, "main", `${name}.circom`), text, { flag: "wx" });
  }
  return readdirSync(join(build, "main"))
    .map((file) => basename(file, ".circom"))
    .sort();
}
