// Compresses a circuit's constraints for a release: node compress.mjs FROM TO. Called by node/package/share.

import { createReadStream, createWriteStream, renameSync } from "node:fs";
import { pipeline } from "node:stream/promises";
import { constants, createBrotliCompress } from "node:zlib";

const [from, to] = process.argv.slice(2);
// The same coefficients recur megabytes apart, so the largest window matters more than the quality.
const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 };
await pipeline(
  createReadStream(from, { highWaterMark: 1 << 24 }),
  createBrotliCompress({ params }),
  createWriteStream(`${to}.part`),
);
renameSync(`${to}.part`, to);
