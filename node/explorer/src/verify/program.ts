// The program that an object really runs: its committee vouches for the hash, the hash for the module, and the module has the description.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import TABLE from "../../../../consensus/ledger/src/objects/key_value.json";
import REGISTRY from "../../../../consensus/ledger/src/objects/registry.json";
import { shardOf } from "../../../../sdk/typescript/src/committee.js";
import {
  addressBytes,
  addressText,
  type Network,
  programHash,
  SmtError,
} from "../../../../sdk/typescript/src/index.js";
import { digest, little } from "../../../../sdk/typescript/src/key.js";
import { bytesOf, need, Reader } from "../../../../sdk/typescript/src/reader.js";
import { connection } from "../net.js";
import { checkEntry, type Finding, shardIndex } from "./signed.js";

/** A built-in object has neither hash nor owner. */
export interface Program {
  program?: string;
  owner?: string;
  /** As JSON text. */
  description: string;
}

/** By level and shard. Finding an address takes as many hashes as the network has shards, on average. */
const knownBuiltIns = new Map<string, Uint8Array[]>();

/** The addresses of a shard's table and registry. An endpoint that could name the registry would name an object of its own. */
function builtIns(level: number, shard: number): { table: Uint8Array; registry: Uint8Array } {
  const name = `${level} ${shard}`;
  const found = knownBuiltIns.get(name) ?? [];
  knownBuiltIns.set(name, found);
  for (let number = 0; found.length < 2; number++) {
    const half = digest(
      "smt 2026-12-22 built-in object",
      concatBytes(little(1, level), little(4, shard), little(4, number)),
    ).subarray(0, 16);
    const address = concatBytes(
      half,
      half.map((byte) => ~byte),
    );
    if (shardOf(address, level) === shard) found.push(address);
  }
  return { table: found[0]!, registry: found[1]! };
}

/** The address that a link means: its own, or that of the `table` or `registry` of the shard with this word. Throws if it is none. */
export function objectAddress(
  { level, address_prefix }: Network,
  name: string,
  word: string,
): string {
  if (name !== "table" && name !== "registry")
    return addressText(addressBytes(name, address_prefix), address_prefix);
  return addressText(builtIns(level, shardIndex(word, level))[name], address_prefix);
}

/** The registry of an object's shard. */
export const registryOf = ({ level, address_prefix }: Network, object: string) =>
  addressText(builtIns(level, shardOf(addressBytes(object), level)).registry, address_prefix);

async function descriptionOf(program: string, object: string): Promise<string> {
  const module = bytesOf((await connection.call("smt_getProgram", { program, object })).module);
  need(programHash(module) === program, "the node has sent another module");
  const compiled = await WebAssembly.compile(Uint8Array.from(module)).catch(() => {
    throw new SmtError("unverifiable", "this browser cannot read its module");
  });
  return new TextDecoder().decode(WebAssembly.Module.customSections(compiled, "smt.object")[0]);
}

/** `before` is what the last check has found. It saves fetching the same module again. */
export async function checkProgram(
  network: Network,
  object: string,
  before?: Program,
): Promise<Finding<Program>> {
  const address = addressBytes(object, network.address_prefix);
  const { table, registry } = builtIns(network.level, shardOf(address, network.level));
  if (equalBytes(address, table)) return { value: { description: JSON.stringify(TABLE) } };
  if (equalBytes(address, registry)) return { value: { description: JSON.stringify(REGISTRY) } };
  if (network.isClosed)
    throw new SmtError("unverifiable", "a closed network proves nothing about its registry");

  const { value: entry, state } = await checkEntry(
    network,
    registry,
    bytesToHex(concatBytes(utf8ToBytes("object\0"), address)),
  );
  if (!entry.value)
    throw new SmtError("not_yet", "the newest signed state does not have this object", true);
  const record = new Reader(entry.value);
  const [program, owner] = [
    bytesToHex(record.take(32)),
    addressText(record.take(32), network.address_prefix),
  ];
  const description =
    before?.program === program ? before.description : await descriptionOf(program, object);
  return { value: { program, owner, description }, state };
}
