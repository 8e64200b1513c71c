// The sources of all instances, as the compiler reads them.
//
// main/ has the instances that networks are proven with. instances.json has those for tests and benchmarks: by name, the file in
// lib/ to include, the main component, and its public inputs if it has any.

import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const home = dirname(fileURLToPath(import.meta.url));

// Adds copies of Step and Join that have test/stand-in.circom for their verifiers.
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

// Replaces lib/ and main/ in a build folder, with one file in main/ for every instance. Returns the sorted names of the instances.
// `faulty` has other texts for files of lib/, by their names.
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
