// Builds dist: the whole client as one module, and its types. With --check it only verifies that dist is what the sources give.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";

process.chdir(import.meta.dirname);

async function script(source) {
  const options = { bundle: true, minify: true, format: "esm", target: "es2022", write: false };
  const { outputFiles } = await build({ entryPoints: [source], ...options });
  return outputFiles[0].text;
}

/** The declarations of all sources in one file, of which only what `index.ts` names is exported. */
function types() {
  const out = mkdtempSync(join(tmpdir(), "smt-client-"));
  try {
    const flags = ["--noEmit", "false", "--declaration", "--emitDeclarationOnly", "--rootDir", "src", "--outDir", out];
    execFileSync("node_modules/.bin/tsc", ["-p", "src", ...flags], { stdio: ["ignore", "inherit", "inherit"] });
    const read = (name) => readFileSync(join(out, name), "utf8");
    const modules = readdirSync(out).filter((name) => name !== "index.d.ts").sort();
    const declared = modules.map((name) => read(name).replace(/^(import .*|export \{\};)\n/gm, "").replace(/^export /gm, ""));
    return declared.join("") + read("index.d.ts").replace(/ from ".*";/g, ";");
  } finally {
    rmSync(out, { recursive: true });
  }
}

const made = {
  "dist/smt-client.js": await script("src/index.ts"),
  "dist/smt-client.d.ts": types(),
};
if (process.argv.includes("--check")) {
  const old = Object.keys(made).filter((path) => readFileSync(path, "utf8") !== made[path]);
  if (old.length > 0) {
    console.error(`${old.join(" and ")} is not what the sources give: run 'npm run build'`);
    process.exit(1);
  }
} else {
  mkdirSync("dist", { recursive: true });
  for (const [path, text] of Object.entries(made)) writeFileSync(path, text);
}
