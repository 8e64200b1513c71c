// The shop of the examples, killed at some of its lines. `scripts/test shop` kills it at all of
// them.
import { execFile } from "node:child_process";
import { resolve } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { binary, env, EXAMPLES, python, skip, skipPython } from "./dev.js";

test("the shop survives a kill", { skip: skip || skipPython }, async (context) => {
  const options = {
    env: {
      ...env,
      SMT_NODE: binary,
      PYTHONPATH: `${resolve("../python")}:${resolve("../../node/tests")}`,
      PYTHONDONTWRITEBYTECODE: "1",
    },
  };
  const { stdout } = await promisify(execFile)(
    python!,
    [`${EXAMPLES}/shop/test_shop.py`, "40"],
    options,
  );
  context.diagnostic(stdout.trim());
});
