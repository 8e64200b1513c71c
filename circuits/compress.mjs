// Compresses a circuit's constraint file with Brotli for a release. Called by node/package/share.
//
//   node compress.mjs FROM TO

import { createReadStream, createWriteStream, renameSync } from "node:fs";
import { pipeline } from "node:stream/promises";
import { constants, createBrotliCompress } from "node:zlib";

const [from, to] = process.argv.slice(2);
// The same coefficients recur megabytes apart, so a large window helps more than a high quality.
const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 };
await pipeline(
  createReadStream(from, { highWaterMark: 1 << 24 }),
  createBrotliCompress({ params }),
  createWriteStream(`${to}.part`),
);
renameSync(`${to}.part`, to);
