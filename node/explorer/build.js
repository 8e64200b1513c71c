// Builds the scripts and styles of the explorer and the wallet in dist. With --check it only verifies that dist is what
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
const files = {};
for (const [name, entry] of Object.entries({
  explorer: "src/app.tsx",
  wallet: "src/wallet/app.tsx",
})) {
  const built = await build({
    entryPoints: [entry],
    outdir: "dist",
    loader: { ".woff2": "dataurl" },
    absWorkingDir: import.meta.dirname,
    ...options,
  });
  const styles = built.outputFiles.find(({ path }) => path.endsWith(".css")).text;
  const notice = `/*! The licences of these styles and fonts are at the end of ${name}.js. */\n`;
  files[`dist/${name}.js`] = withNotices(built);
  files[`dist/${name}.css`] = styles + notice;
}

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
