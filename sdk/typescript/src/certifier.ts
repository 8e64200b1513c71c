// Checks a shard's signed headers, and remembers its hand-overs, so that a closed committee is never believed again.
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

export class Certifier {
  readonly #connection: Endpoints;
  readonly #shard: number;
  readonly #word: string;
  readonly #succession: Succession;
  readonly #handOvers: Shelf;
  /** So many hand-overs of the shard are known to be in the journal. */
  #kept = 0;

  constructor(connection: Endpoints, network: Network, shard: number, journal: Journal) {
    this.#connection = connection;
    this.#shard = shard;
    this.#word = shardWord(shard, network.level);
    this.#succession = network.succession(shard);
    this.#handOvers = journal.shelf(network.hash, "hand-overs");
  }

  /** The header in a reply, if the shard's committee has certified it. */
  async header(reply: SignedHeader, options: WaitOptions = {}): Promise<Header> {
    const header = whole(reply.header, readHeader);
    await this.recall();
    if (!this.#succession.at(header.epoch).owns(header)) await this.fetch(options);
    const signatures = reply.signatures.map((signed) => ({
      replica: u32Field(signed, "replica"),
      signature: bytesOf(signed.ed25519, 64),
    }));
    this.#succession.certify(header, signatures);
    return header;
  }

  /** Learns the hand-overs that the endpoint shows. */
  async fetch(options: WaitOptions = {}): Promise<void> {
    const { hand_overs: shown } = await this.#connection.call(
      "smt_getHandOvers",
      { shard: this.#word },
      options,
    );
    need(shown.length <= HAND_OVERS_MAX, "there are too many hand-overs");
    this.#succession.follow(shown.map((hex: unknown) => whole(hex, readHandOver)));
  }

  /** Learns the hand-overs that any user of the journal has verified before. */
  async recall(): Promise<void> {
    for (;;) {
      const known = this.#succession.handOvers;
      const next = await this.#handOvers.get(`${this.#shard}-${known.length}`);
      if (next === undefined) return;
      verifying("store", "a hand-over in the journal is damaged", () =>
        this.#succession.follow([...known, whole(next, readHandOver)]),
      );
    }
  }

  /** Stores the hand-overs that have been verified. */
  async keep(): Promise<void> {
    for (const [number, { bytes }] of this.#succession.handOvers.entries()) {
      const name = `${this.#shard}-${number}`;
      if (number >= this.#kept && !(await this.#handOvers.get(name)))
        await this.#handOvers.add(name, bytesToHex(bytes));
      this.#kept = Math.max(this.#kept, number + 1);
    }
  }
}

/** Reads a record in hex that has nothing after its end. */
export function whole<T>(hex: unknown, read: (reader: Reader) => T): T {
  const reader = new Reader(bytesOf(hex));
  const record = read(reader);
  reader.end();
  return record;
}
