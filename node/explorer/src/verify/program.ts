// Verifies which program an object runs, so that the object's view need not trust the node.
//
// A Merkle proof under a certified header yields the object's record in the registry, which has the
// program's hash. That hash authenticates the WebAssembly module, which contains the program's
// description.
//
// Each shard also has two built-in objects without a module: the registry, and a key-value *table*.
// Their addresses are computed here, and their descriptions are bundled with the page.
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
import { checkEntry, type CheckResult, shardIndex } from "./signed.js";

/** The verified program and owner of an object. A built-in object has only a description. */
export interface Program {
  /** The hash of the module, in hex. */
  program?: string;
  owner?: string;
  /** Whether the owner has given up the right to replace the program. */
  isSealed?: boolean;
  description: string;
}

/**
 * The addresses that `builtIns` has found, by level and shard. They are cached because finding one
 * takes, on average, as many hashes as the network has shards.
 */
const knownBuiltIns = new Map<string, Uint8Array[]>();

/**
 * Computes the addresses of a shard's table and registry, in a network of 3^level shards. It hashes
 * a counter, and takes the first two addresses that belong to the shard.
 *
 * The node is not asked, because it could pass off an object that it controls as the registry.
 */
function builtIns(level: number, shard: number): { table: Uint8Array; registry: Uint8Array } {
  const name = `${level} ${shard}`;
  const found = knownBuiltIns.get(name) ?? [];
  knownBuiltIns.set(name, found);
  for (let number = 0; found.length < 2; number++) {
    const half = digest(
      "smt 2026-12-22 built-in object",
      concatBytes(little(1, level), little(4, shard), little(4, number)),
    ).subarray(0, 16);
    // In an object's address, the second half is the bitwise complement of the first.
    const address = concatBytes(
      half,
      half.map((byte) => ~byte),
    );
    if (shardOf(address, level) === shard) found.push(address);
  }
  return { table: found[0]!, registry: found[1]! };
}

/**
 * Resolves the name of an object in a URL to its address. `name` is an address, or else `table` or
 * `registry` for a built-in object of the shard `shardName`, such as `0.2`. Throws if the address
 * or the shard is invalid.
 */
export function objectAddress(
  { level, address_prefix }: Network,
  name: string,
  shardName: string,
): string {
  if (name !== "table" && name !== "registry")
    return addressText(addressBytes(name, address_prefix), address_prefix);
  return addressText(builtIns(level, shardIndex(shardName, level))[name], address_prefix);
}

export const registryOf = ({ level, address_prefix }: Network, object: string) =>
  addressText(builtIns(level, shardOf(addressBytes(object), level)).registry, address_prefix);

/**
 * Fetches the module with the hash `program` from the shard of `object`, checks the hash, and
 * returns the description from the module's custom section. The module is never run.
 */
async function descriptionOf(program: string, object: string): Promise<string> {
  const module = bytesOf((await connection.call("smt_getProgram", { program, object })).module);
  need(programHash(module) === program, "the node has sent another module");
  const compiled = await WebAssembly.compile(Uint8Array.from(module)).catch(() => {
    throw new SmtError("unverifiable", "this browser cannot read its module");
  });
  return new TextDecoder().decode(WebAssembly.Module.customSections(compiled, "smt.object")[0]);
}

/**
 * Returns the verified program and owner of an object, with the header that proves them. `before`
 * is the previous result: if the program is unchanged, its module is not fetched again.
 *
 * A closed network keeps the state of objects private, including the registry's. There, this
 * succeeds only for built-in objects.
 */
export async function checkProgram(
  network: Network,
  object: string,
  before?: Program,
): Promise<CheckResult<Program>> {
  const address = addressBytes(object, network.address_prefix);
  const { table, registry } = builtIns(network.level, shardOf(address, network.level));
  if (equalBytes(address, table)) return { value: { description: JSON.stringify(TABLE) } };
  if (equalBytes(address, registry)) return { value: { description: JSON.stringify(REGISTRY) } };
  if (network.isClosed)
    throw new SmtError("unverifiable", "a closed network proves nothing about its registry");

  // Fetch and verify the object's record, which the registry stores under "object\0" and the
  // address. `state` is the certified header that proves it.
  const { value: entry, state } = await checkEntry(
    network,
    registry,
    bytesToHex(concatBytes(utf8ToBytes("object\0"), address)),
  );
  // The object may be newer than that header, so the error is marked as retryable (`true`).
  if (!entry.value)
    throw new SmtError("not_yet", "the newest signed state does not have this object", true);
  const record = new Reader(entry.value);
  const [program, owner] = [
    bytesToHex(record.take(32)),
    addressText(record.take(32), network.address_prefix),
  ];
  // A flag tells whether an upgrade is in progress. If not, the last upgrade's error follows, and
  // then the flag that the program is sealed.
  const isSealed = !record.flag() && (record.sized(Infinity), record.flag());
  const description =
    before?.program === program ? before.description : await descriptionOf(program, object);
  return { value: { program, owner, isSealed, description }, state };
}
