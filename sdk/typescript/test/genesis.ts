// Replies of `smt_getGenesis` for stand-ins, and the worked example of docs/reference/formats.md.
import { readFileSync } from "node:fs";
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { verifyGenesis } from "../src/index.js";
import { little } from "../src/key.js";

const formats = readFileSync("../../docs/reference/formats.md", "utf8");

/** The hex in the worked example's row of this name. */
export const example = (name: string) =>
  new RegExp(`\\| ${name} \\| \`(\\w{64,})\``).exec(formats)![1]!;

const REPLICAS = [...formats.matchAll(/^  "[012]": "(\w{384})"/gm)].map(([, record]) => record!);

/**
 * The reply of a network without accounts, whose shards all have these replicas. `purpose`: 0
 * value, 1 development, 3 test.
 */
export function genesisOf({
  network = 2 ** 31 + 7,
  purpose = 1,
  level = 0,
  replicas = REPLICAS,
  hasPrices = false,
} = {}) {
  const committee = concatBytes(
    little(4, replicas.length),
    ...replicas.map((record) => hexToBytes(record)),
  );
  const committees = Array.from({ length: 3 ** level }, () => committee);
  const head = concatBytes(
    utf8ToBytes("gens\x01"),
    little(4, network),
    Uint8Array.from(purpose === 3 ? [purpose, 0, level] : [purpose, level]),
    little(4, 1000),
    little(4, committees.length),
  );
  const prices = hasPrices
    ? concatBytes(little(1, 1), little(8, 10), little(8, 1000), little(4, 100))
    : little(1, 0);
  const reply = {
    file: bytesToHex(
      concatBytes(head, ...committees, new Uint8Array(4 + 4 + 2 + 8 + 8 + 4), prices, little(4, 0)),
    ),
    root: "00".repeat(32),
  };
  return { ...reply, network, supply: "0", hash: verifyGenesis(reply).hash };
}

/** That of a development network. */
export const genesis = genesisOf();

/** What a node answers if the file of this reply is too long for one message. */
export function inParts({ file, ...reply }: typeof genesis, offset?: number) {
  return {
    ...reply,
    file_bytes: file.length / 2,
    part: offset === undefined ? undefined : file.slice(2 * offset, 2 * (offset + 2 ** 20)),
  };
}
