// Builds the example applications in out/apps, checks their types, and runs their tests:
// `node apps/run.js [--full] [NAME…]`. With --full, which `scripts/bench apps` passes, the tests
// have their full sizes and their bounds on time.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { buildSync } from "esbuild";
import { binary, commandSync, env as inherited, start } from "../test/launcher.mjs";

const ALL = ["arena", "chat", "queue", "cards", "vote", "passkey"];
const { values, positionals } = parseArgs({
  options: { full: { type: "boolean" } },
  allowPositionals: true,
});
const names = positionals.length > 0 ? positionals : ALL;
if (!binary || names.some((name) => !ALL.includes(name))) {
  console.error(`usage: SMT_NODE=path/to/smt-node node apps/run.js [--full] [${ALL.join("|")}]…`);
  process.exit(2);
}
const env = { CARGO_TARGET_DIR: resolve("../../target"), ...inherited };
const run = (program, ...args) => execFileSync(program, args, { env, stdio: "inherit" });
const smt = (...args) => commandSync(args, { env, stdio: "inherit" });
const bundle = (entryPoints, outdir, options) =>
  buildSync({ entryPoints, outdir, bundle: true, format: "esm", ...options });

for (const name of names) {
  // The copy finds React among this package's modules, so it needs no installation of its own.
  const [source, copy] = [`../examples/${name}`, `./out/apps/${name}`];
  rmSync(copy, { recursive: true, force: true });
  cpSync(source, copy, {
    recursive: true,
    filter: (path) => !/\/(target|node_modules|generated)$/.test(path),
  });
  smt("object", "build", source, "--out", `${copy}/program.wasm`);
  smt("object", "client", source, "--library", "copy", "--out", `${copy}/web/generated`);
  if (name === "queue")
    smt(
      "object",
      "client",
      source,
      "--library",
      "copy",
      "--language",
      "python",
      "--out",
      `${copy}/generated`,
    );
  if (name === "vote") {
    // snarkjs and Circom belong to this example alone.
    run(
      "npm",
      "ci",
      "--prefix",
      copy,
      "--omit=dev",
      "--prefer-offline",
      "--ignore-scripts",
      "--no-audit",
      "--no-fund",
    );
    run("npm", "run", "--prefix", copy, "circuit");
  }
  run("node_modules/.bin/tsc", "--project", copy);
  bundle([`${copy}/web/main`], `${copy}/web/dist`, { minify: true });
}
if (names === ALL) run("node_modules/.bin/tsc", "--project", "apps");
bundle(["apps/payer.ts", ...names.map((name) => `apps/${name}.test.ts`)], "out/apps", {
  platform: "node",
  packages: "external",
});

const flags = values.full
  ? ["--test-concurrency=1", "--test-timeout=1800000"]
  : ["--test-concurrency=2", "--test-timeout=300000"];
const tests = [
  "--test",
  "--test-force-exit",
  ...flags,
  ...names.map((name) => `out/apps/${name}.test.js`),
];
const runner = start(
  tests,
  { env: { ...process.env, APPS_FULL: values.full ? "1" : "" }, stdio: "inherit" },
  process.execPath,
);
process.exit((await once(runner, "exit"))[0] ?? 1);
