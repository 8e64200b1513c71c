// Keeps the light client that the page embeds together with its sources. With a module as argument,
// takes it and notes its sources.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const root = join(import.meta.dirname, "../..");
const noted = join(import.meta.dirname, "dist/light.sources");

/** One hash of all that the module is made of. */
export function sources() {
  const folders = ["trie/proof/src", "zk/verify/src", "zk/verify/keys", "zk/verify/wasm/src"];
  const inside = (folder) =>
    readdirSync(join(root, folder), { recursive: true }).map((name) => `${folder}/${name}`);
  const files = folders.flatMap(inside).filter((name) => /\.(rs|vk)$/.test(name));
  const hash = createHash("sha256");
  for (const file of files.sort()) hash.update(`${file}\n`).update(readFileSync(join(root, file)));
  return hash.digest("hex");
}

/** Whether the embedded module is of these sources. */
export const isCurrent = () => readFileSync(noted, "utf8").trim() === sources();

if (process.argv[1] === import.meta.filename) {
  writeFileSync(join(import.meta.dirname, "dist/light.wasm"), readFileSync(process.argv[2]));
  writeFileSync(noted, `${sources()}\n`);
}
