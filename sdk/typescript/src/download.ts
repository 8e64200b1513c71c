// Downloads a large genesis file in parts, and resumes after a lost connection or a timeout.
import { concatBytes } from "@noble/hashes/utils.js";
import { bytesOf, verifying } from "./reader.js";

const PART_BYTES = 2 ** 20;
const FILE_BYTES_MAX = 512 * PART_BYTES;

export type GenesisReply = Record<string, unknown>;

/**
 * A download from one endpoint. Do not share it between endpoints: only the whole file can be
 * verified, so an honest endpoint would be blamed for another endpoint's false part.
 */
export class GenesisDownload {
  /** Identifies the file that the parts belong to, by its genesis hash and length. */
  #name = "";
  #parts: Uint8Array[] = [];

  /**
   * Completes a reply of `smt_getGenesis` by downloading its `file`, which is not verified here.
   * `ask` calls the same method to fetch one part. Returns the reply unchanged if it already has
   * the file, or states no acceptable length.
   */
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
      // `bytesOf` decodes hex, and throws unless it has this many bytes. `verifying` turns that
      // exception into an error with the given kind and message.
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
