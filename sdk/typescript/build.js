// Builds the client in two forms:
//   dist  one module with its dependencies, the hooks, and their types. The node embeds them, so
//         they are committed. --check only verifies them.
//   lib   the npm package's modules, with source maps and types. `npm pack` builds them with
//         --package.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { build } from "esbuild";
import { withNotices } from "./notices.js";

process.chdir(import.meta.dirname);

const tsc = (...flags) =>
  execFileSync("node_modules/.bin/tsc", flags, { stdio: ["ignore", "inherit", "inherit"] });

function buildPackage() {
  rmSync("lib", { recursive: true, force: true });
  tsc(
    "-p",
    "src",
    "--noEmit",
    "false",
    "--declaration",
    "--declarationMap",
    "--sourceMap",
    "--rootDir",
    "src",
    "--outDir",
    "lib",
  );
  for (const name of ["LICENSE-APACHE", "LICENSE-MIT"]) copyFileSync(`../../${name}`, name);
}

async function script() {
  const options = {
    bundle: true,
    minify: true,
    // Node prints the line of an uncaught error.
    lineLimit: 200,
    format: "esm",
    target: "es2022",
    write: false,
    metafile: true,
    legalComments: "none",
  };
  return withNotices(
    await build({ entryPoints: ["src/index.ts"], absWorkingDir: import.meta.dirname, ...options }),
  );
}

const compiled = (file) =>
  readFileSync(`lib/${file}`, "utf8").replace(/^\/\/# sourceMappingURL.*\n?/m, "");

/** The declarations of `lib` that `index.ts` needs, in one file. Only what it names is exported. */
function types() {
  const read = (name) => compiled(`${name}.d.ts`);
  const needed = new Set(["index"]);
  for (const name of needed)
    for (const [, other] of read(name).matchAll(/ from "\.\/(.*)\.js";/g)) needed.add(other);
  needed.delete("index");
  const declared = [...needed].sort().map((name) =>
    read(name)
      .replace(/^(import .*|export \{\};)\n/gm, "")
      .replace(/^export /gm, ""),
  );
  return declared.join("") + read("index").replace(/ from ".*";/g, ";");
}

buildPackage();
if (!process.argv.includes("--package")) {
  const made = { "dist/smt-client.js": await script(), "dist/smt-client.d.ts": types() };
  for (const file of ["react.js", "react.d.ts"]) made[`dist/${file}`] = compiled(file);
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
  // Users may have neither the types of the DOM nor those of Node.
  tsc(
    "--ignoreConfig",
    "--noEmit",
    "--strict",
    "--module",
    "nodenext",
    "--lib",
    "es2022",
    "--types",
    "",
    "lib/react.d.ts",
    "dist/smt-client.d.ts",
  );
}
