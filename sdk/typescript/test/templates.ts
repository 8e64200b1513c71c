// From `object new --template` to a page that is served. The examples' own tests cover what the
// applications do. `scripts/test templates` runs this.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { binary, command, dev, develop, env, skip, skipCompiler } from "./dev.js";

const root = resolve("out/templates");
const run = (cwd: string, program: string, ...args: string[]) =>
  promisify(execFile)(program, args, {
    cwd,
    env: {
      CARGO_NET_OFFLINE: "true",
      CARGO_TARGET_DIR: resolve("../../target"),
      ...env,
      PATH: `${dirname(resolve(binary!))}:${env.PATH}`,
    },
  });

test("each template starts a whole application", { skip: skip || skipCompiler }, async (t) => {
  // In one workspace, the SDK is compiled once.
  rmSync(root, { recursive: true, force: true });
  mkdirSync(root);
  writeFileSync(`${root}/Cargo.toml`, '[workspace]\nresolver = "3"\n');
  const network = await dev();
  t.after(network.stop);

  for (const template of ["chat", "arena", "queue", "cards", "passkey"]) {
    await t.test(template, { timeout: 200_000 }, async (t) => {
      const folder = `${root}/my-${template}`;
      await command("object", "new", folder, "--template", template);
      const installed = `${root}/my-chat/node_modules`;
      if (existsSync(installed)) symlinkSync(installed, `${folder}/node_modules`);
      const { url, stop } = await develop(folder, network.endpoints[0]!);
      t.after(stop);

      const script = /<script[^>]* src="(.*?)"/.exec(await (await fetch(url)).text())![1]!;
      assert.match(script, /dist\//);
      await run(folder, "npm", "run", "check");
      while (!(await fetch(new URL(script, url))).ok)
        await sleep(100, undefined, { signal: t.signal });
      // These are the tests that run the real module.
      assert.match(
        (await run(folder, "cargo", "test", "--release", "--lib", "--", "--ignored")).stdout,
        /ok\. [1-9]\d* passed/,
      );
    });
  }
});
