// Verifies that a snapshot header from an endpoint is certified by its shard's committee. The
// wallet and the explorer do this before they check a proof against the header.
//
// The keys of a closed committee might have leaked. So verified hand-overs are stored in the
// journal, and the client still knows after a restart which committees have closed.
import { bytesToHex } from "@noble/hashes/utils.js";
import {
  HAND_OVERS_MAX,
  type Header,
  readHandOver,
  readHeader,
  shardWord,
  type Succession,
} from "./committee.js";
import type { Endpoints } from "./distrust.js";
import type { Journal } from "./journal.js";
import type { Network } from "./network.js";
import { bytesOf, need, Reader, verifying } from "./reader.js";
import { u32Field } from "./reply.js";
import type { Shelf } from "./shelf.js";
import type { WaitOptions } from "./wait.js";

/** The part of a reply that has a header and its signatures. */
export interface SignedHeader {
  header: string;
  signatures: { replica: number; ed25519: string }[];
}

/** Verifies the headers of one shard, and tracks the shard's hand-overs. */
export class Certifier {
  readonly #connection: Endpoints;
  readonly #shard: number;
  readonly #shardName: string;
  /** The shard's known committees, beginning with that of the genesis. */
  readonly #succession: Succession;
  /** The part of the journal that stores hand-overs, each under the name `SHARD-NUMBER`. */
  readonly #handOvers: Shelf;
  /** The number of the shard's hand-overs that are known to be in the journal. */
  #storedCount = 0;

  constructor(connection: Endpoints, network: Network, shard: number, journal: Journal) {
    this.#connection = connection;
    this.#shard = shard;
    this.#shardName = shardWord(shard, network.level);
    this.#succession = network.succession(shard);
    this.#handOvers = journal.shelf(network.hash, "hand-overs");
  }

  /**
   * Returns the header in a reply, and throws unless it is certified. If the header names an
   * unknown committee, this first fetches the shard's hand-overs.
   */
  async header(reply: SignedHeader, options: WaitOptions = {}): Promise<Header> {
    const header = whole(reply.header, readHeader);
    await this.recall();
    if (!this.#succession.at(header.epoch).owns(header)) await this.fetch(options);
    const signatures = reply.signatures.map((signed) => ({
      replica: u32Field(signed, "replica"),
      signature: bytesOf(signed.ed25519, 64),
    }));
    // This checks the quorum's signatures. From a closed committee it accepts only the last header.
    this.#succession.certify(header, signatures);
    return header;
  }

  /** Fetches the shard's hand-overs, verifies them, and adds the committees that are new. */
  async fetch(options: WaitOptions = {}): Promise<void> {
    const { hand_overs: shown } = await this.#connection.call(
      "smt_getHandOvers",
      { shard: this.#shardName },
      options,
    );
    need(shown.length <= HAND_OVERS_MAX, "there are too many hand-overs");
    this.#succession.follow(shown.map((hex: unknown) => whole(hex, readHandOver)));
  }

  /** Loads the hand-overs that this or another process has stored in the journal. */
  async recall(): Promise<void> {
    for (;;) {
      const known = this.#succession.handOvers;
      const next = await this.#handOvers.get(`${this.#shard}-${known.length}`);
      if (next === undefined) return;
      // `follow` verifies the chain of hand-overs, and adds the new committee. `verifying` turns
      // its failure into an error of the kind `store`.
      verifying("store", "a hand-over in the journal is damaged", () =>
        this.#succession.follow([...known, whole(next, readHandOver)]),
      );
    }
  }

  /** Stores the verified hand-overs that the journal does not have yet. */
  async keep(): Promise<void> {
    for (const [number, { bytes }] of this.#succession.handOvers.entries()) {
      const name = `${this.#shard}-${number}`;
      if (number >= this.#storedCount && !(await this.#handOvers.get(name)))
        await this.#handOvers.add(name, bytesToHex(bytes));
      this.#storedCount = Math.max(this.#storedCount, number + 1);
    }
  }
}

/** Parses a record in hex with `read`. Throws if any bytes are left over. */
export function whole<T>(hex: unknown, read: (reader: Reader) => T): T {
  const reader = new Reader(bytesOf(hex));
  const record = read(reader);
  reader.end();
  return record;
}
