// Fetches a long genesis file in parts, and continues after a lost connection or a timeout.
import { concatBytes } from "@noble/hashes/utils.js";
import { bytesOf, verifying } from "./reader.js";

const PART_BYTES = 2 ** 20;
const FILE_BYTES_MAX = 512 * PART_BYTES;

export type GenesisReply = Record<string, unknown>;

/** Only a whole file can be verified, so use one of these for each endpoint. Otherwise an honest one would be blamed for a liar's part. */
export class GenesisDownload {
  /** The hash and length that the parts belong to. */
  #name = "";
  #parts: Uint8Array[] = [];

  /** A reply of `smt_getGenesis` with its unverified file. `ask` calls that method. */
  async finish(
    reply: GenesisReply,
    ask: (params: { offset: number }) => Promise<GenesisReply>,
  ): Promise<GenesisReply> {
    const length = reply.file_bytes;
    if (reply.file !== undefined || typeof length !== "number" || length > FILE_BYTES_MAX)
      return reply;
    const name = JSON.stringify([reply.hash, length]);
    if (name !== this.#name) [this.#name, this.#parts] = [name, []];
    const parts = this.#parts;
    for (let offset = parts.length * PART_BYTES; offset < length; offset += PART_BYTES) {
      const { part } = await ask({ offset });
      const read = () => bytesOf(part, Math.min(PART_BYTES, length - offset));
      parts[offset / PART_BYTES] = verifying(
        "wrong_network",
        "the endpoint's genesis is incomplete",
        read,
      );
    }
    this.#parts = [];
    return { ...reply, file: concatBytes(...parts) };
  }
}
