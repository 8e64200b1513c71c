import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { copyFileSync, cpSync, mkdirSync, rmSync } from "node:fs";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { WebSocket } from "ws";
import { python, skipPython } from "./dev.js";
import { Counter, serve } from "./stand-in.js";

const TABLE = "smtdev1rhz7wmqew6laj2e2q8euvs8vszjg9282ker2egyh69njjwg5n7uqfvw94p";

test("a generated client compiles beside the files of dist, refuses wrong types, and works", async () => {
  const folder = "out/generated";
  rmSync(folder, { recursive: true, force: true });
  cpSync("../cases/generated", folder, { recursive: true });
  mkdirSync(`${folder}/smt-client`);
  for (const type of ["js", "d.ts"])
    copyFileSync(`dist/smt-client.${type}`, `${folder}/smt-client/index.${type}`);
  const strict = [
    "--strict",
    "--noUnusedLocals",
    "--noUncheckedIndexedAccess",
    "--verbatimModuleSyntax",
    "--exactOptionalPropertyTypes",
  ];
  const options = [
    "--ignoreConfig",
    "--target",
    "es2022",
    "--module",
    "nodenext",
    "--lib",
    "es2022,dom",
    "--types",
    "",
  ];
  execFileSync("node_modules/.bin/tsc", [...strict, ...options, `${folder}/use.ts`], {
    stdio: "inherit",
  });

  const server = await serve(new Counter().answer);
  const { use } = await import(pathToFileURL(`${folder}/use.js`).href);
  assert.deepEqual(await use(server.url, TABLE, WebSocket), [5, 5, 5]);
  server.close();
});

test(
  "a generated client for Python has no injected code, refuses wrong types, and works",
  { skip: skipPython },
  async () => {
    const server = await serve(new Counter().answer);
    await promisify(execFile)(python!, ["-B", "../cases/generated/use.py", server.url, TABLE], {
      env: { ...process.env, PYTHONPATH: "../python" },
    });
    server.close();
  },
);
