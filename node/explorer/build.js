// Builds dist/explorer.js. With --check it only verifies that dist is what the sources give.
import { readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";
import { withNotices } from "../../sdk/typescript/notices.js";
import { isCurrent } from "./light.js";

process.chdir(import.meta.dirname);

const options = { bundle: true, minify: true, format: "esm", target: "es2022", tsconfig: "tsconfig.json", write: false, metafile: true, legalComments: "none" };
const text = withNotices(await build({ entryPoints: ["src/app.tsx"], absWorkingDir: import.meta.dirname, ...options }));

function fail(message) {
  console.error(message);
  process.exitCode = 1;
}

if (process.argv.includes("--check")) {
  if (!isCurrent()) fail("dist/light.wasm is not of the sources here: run 'scripts/wasm --embed'");
  if (readFileSync("dist/explorer.js", "utf8") !== text) fail("dist/explorer.js is not what the sources give: run 'npm run build'");
} else {
  writeFileSync("dist/explorer.js", text);
}
