// Builds dist/explorer.js and dist/explorer.css. With --check it only verifies that dist is what
// the sources give.
import { readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";
import { withNotices } from "../../sdk/typescript/notices.js";
import { isCurrent } from "./light.js";

process.chdir(import.meta.dirname);

const options = {
  bundle: true,
  minify: true,
  format: "esm",
  target: "es2022",
  tsconfig: "tsconfig.json",
  write: false,
  metafile: true,
  legalComments: "none",
};
const built = await build({
  entryPoints: ["src/app.tsx"],
  outdir: "dist",
  loader: { ".woff2": "dataurl" },
  absWorkingDir: import.meta.dirname,
  ...options,
});
const styles = built.outputFiles.find(({ path }) => path.endsWith(".css")).text;
const files = {
  "dist/explorer.js": withNotices(built),
  "dist/explorer.css": `${styles}/*! The licences of these styles and fonts are at the end of explorer.js. */\n`,
};

function fail(message) {
  console.error(message);
  process.exitCode = 1;
}

if (process.argv.includes("--check")) {
  if (!isCurrent())
    fail("dist/light.wasm is not of the sources here: run 'scripts/generate light-client --embed'");
  for (const [file, text] of Object.entries(files)) {
    if (readFileSync(file, "utf8") !== text)
      fail(`${file} is not what the sources give: run 'npm run build'`);
  }
} else {
  for (const [file, text] of Object.entries(files)) writeFileSync(file, text);
}
