// Checks a file with the light client's WebAssembly module: node verify.mjs MODULE FILE GENESIS-HASH [MAX-GAP-MS|Infinity]

import { readFileSync } from "node:fs";
import { lightClient } from "./light.mjs";

const [module, file, genesis, gap] = process.argv.slice(2);
try {
  const verify = await lightClient(readFileSync(module));
  console.log(
    JSON.stringify(
      verify(readFileSync(file), genesis, "development", {
        maxGapMs: gap === undefined ? undefined : Number(gap),
      }),
    ),
  );
  console.error("for a development network: anybody can forge such a file");
} catch (error) {
  console.error(`refused: ${error.message}`);
  process.exitCode = 1;
}
