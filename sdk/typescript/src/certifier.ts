// Verifies that a snapshot header from an endpoint is certified by its shard's committee.
import { HAND_OVERS_MAX, type Header, readHandOver, readHeader, shardWord } from "./committee.js";
import type { Endpoints } from "./distrust.js";
import type { Network } from "./network.js";
import { bytesOf, need, Reader } from "./reader.js";
import { u32Field } from "./reply.js";
import type { WaitOptions } from "./wait.js";

/** The part of a reply that has a header and its signatures. */
export interface SignedHeader {
  header: string;
  signatures: { replica: number; ed25519: string; jub: string }[];
}

/**
 * Returns the header in a reply, and throws unless the committee of this shard has certified it. If
 * the header names an unknown committee, this first fetches the shard's hand-overs.
 */
export async function certifiedHeader(
  connection: Endpoints,
  network: Network,
  shard: number,
  reply: SignedHeader,
  options: WaitOptions = {},
): Promise<Header> {
  const [header, succession] = [whole(reply.header, readHeader), network.succession(shard)];
  if (!succession.at(header.epoch).owns(header))
    await fetchHandOvers(connection, network, shard, options);
  const signatures = reply.signatures.map((signed) => ({
    replica: u32Field(signed, "replica"),
    signature: bytesOf(signed.ed25519, 64),
    jub: bytesOf(signed.jub, 64),
  }));
  succession.certify(header, signatures);
  return header;
}

/** Fetches a shard's hand-overs, verifies them, and adds the new committees to `network`. */
export async function fetchHandOvers(
  connection: Endpoints,
  network: Network,
  shard: number,
  options: WaitOptions = {},
): Promise<void> {
  const params = { shard: shardWord(shard, network.level) };
  const { hand_overs: shown } = await connection.call("smt_getHandOvers", params, options);
  need(shown.length <= HAND_OVERS_MAX, "there are too many hand-overs");
  network.succession(shard).follow(shown.map((hex: unknown) => whole(hex, readHandOver)));
}

/** Parses a record in hex with `read`. Throws if any bytes are left over. */
export function whole<T>(hex: unknown, read: (reader: Reader) => T): T {
  const reader = new Reader(bytesOf(hex));
  const record = read(reader);
  reader.end();
  return record;
}
