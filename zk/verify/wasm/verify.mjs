// Verifies a proof file with the light client's WebAssembly module, and prints the proven facts as
// JSON. It uses the built-in verifying keys, so it works only for development networks.
//
// Usage: node verify.mjs MODULE FILE GENESIS-HASH [MAX-GAP-MS|Infinity]
//
// The last argument is the option `maxGapMs`, which light.mjs explains.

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
