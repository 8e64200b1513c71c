// Committees, the snapshot headers that they certify, and hand-overs, by the steps of `docs/reference/formats.md`.
// Of a replica's two signatures only that by ed25519 is checked: a quorum of those binds an honest majority.
import { ed25519 } from "@noble/curves/ed25519.js";
import { bytesToNumberBE, equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes } from "@noble/hashes/utils.js";
import { element } from "./element.js";
import { digest, little } from "./key.js";
import { memoized } from "./memo.js";
import { need, type Reader } from "./reader.js";

export const REPLICAS_MAX = 27;
export const HAND_OVERS_MAX = 256;
/** A replica's two keys and their proofs of possession. */
export const RECORD_BYTES = 192;

/** The index of the shard in which an address lies. */
export const shardOf = (address: Uint8Array, level: number): number =>
  Number((bytesToNumberBE(address) * 3n ** BigInt(level)) >> 256n);

/** The name of the shard with this index, such as `0.2`. */
export const shardWord = (shard: number, level: number): string =>
  level === 0 ? "root" : [...shard.toString(3).padStart(level, "0")].join(".");

/** Checks a signature as the node does: by ZIP-215, and without keys of small order. Stricter rules would refuse payments that are final. */
export const isSigned = (signature: Uint8Array, message: Uint8Array, key: Uint8Array): boolean =>
  ed25519.verify(signature, message, key, { zip215: true }) &&
  !ed25519.Point.fromBytes(key, true).isSmallOrder();

const hasSigned = memoized(256, (signature, message, key) => isSigned(signature, message, key));

/** A snapshot header, in part. */
export interface Header {
  digest: Uint8Array;
  /** Network, level and index of the shard, as encoded. */
  home: Uint8Array;
  epoch: bigint;
  /** The time of its cut, in microseconds since 1970. */
  timeUs: bigint;
  stateRoot: Uint8Array;
  supply: bigint;
  /** Elements of the committee that signs this header, and of the one that signs the next. */
  committee: bigint;
  next: bigint;
}

/** A replica's ed25519 signature. */
export interface Signed {
  replica: number;
  signature: Uint8Array;
}

export interface HandOver {
  bytes: Uint8Array;
  header: Header;
  signatures: Signed[];
  members: Uint8Array[];
}

export function readHeader(reader: Reader): Header {
  const start = reader.at;
  const [home, epoch] = [reader.take(9), reader.u64()];
  reader.take(32);
  const [stateRoot, supply] = [reader.take(32), reader.u64()];
  reader.take(32 + 8);
  const timeUs = reader.u64();
  reader.take(9);
  const [committee, next] = [bytesToNumberBE(reader.take(32)), bytesToNumberBE(reader.take(32))];
  reader.take(2);
  const level = home[4]!;
  need(
    reader.take(32).every((byte) => byte === 0) && reader.number(4) === level,
    "a header is malformed",
  );
  reader.take(80 * level + 32);
  return {
    digest: digest("smt 2026-11-20 snapshot header", reader.since(start)),
    home,
    epoch,
    timeUs,
    stateRoot,
    supply,
    committee,
    next,
  };
}

/** The signatures that follow a header. */
export const readSignatures = (reader: Reader): Signed[] =>
  reader.list(REPLICAS_MAX, () => ({
    replica: reader.number(1),
    signature: reader.take(128).subarray(0, 64),
  }));

export function readHandOver(reader: Reader): HandOver {
  const start = reader.at;
  const header = readHeader(reader);
  const signatures = readSignatures(reader);
  const members = reader.list(REPLICAS_MAX, () => reader.take(RECORD_BYTES));
  return { bytes: reader.since(start), header, signatures, members };
}

/** The replicas that sign for a shard from epoch `since` on. */
export class Committee {
  readonly digest: Uint8Array;
  #element?: bigint;

  constructor(
    /** Network, level and index of the shard, as encoded. */
    readonly home: Uint8Array,
    readonly members: Uint8Array[],
    readonly since = 0n,
    /** The hand-over that has appointed it, unless the genesis has. */
    readonly appointment?: HandOver,
  ) {
    this.digest = digest(
      "smt 2026-11-20 committee",
      concatBytes(home, little(8, since), little(4, members.length), ...members),
    );
  }

  get element(): bigint {
    return (this.#element ??= element(this.digest, this.members));
  }

  get quorum(): number {
    const size = this.members.length;
    return size === 3 ? 2 : Math.floor((2 * size) / 3) + 1;
  }

  /** Checks that exactly a quorum has signed. `message` gives what the signature at a place in the list is over. */
  checkQuorum(signatures: Signed[], message: (place: number) => Uint8Array): void {
    need(signatures.length === this.quorum, "not a quorum has signed");
    signatures.forEach(({ replica, signature }, place) => {
      const record = this.members[replica];
      need(
        record && replica > (signatures[place - 1]?.replica ?? -1),
        "its signers are out of order",
      );
      need(
        hasSigned(signature, message(place), record.subarray(0, 32)),
        `replica ${replica} has not signed`,
      );
    });
  }

  /** Whether a header names this committee as its own. */
  owns({ home, epoch, committee }: Header): boolean {
    return equalBytes(home, this.home) && epoch >= this.since && committee === this.element;
  }

  /** Verifies a hand-over that closes this committee, and returns the next one. */
  successor(handOver: HandOver): Committee {
    const { header, signatures, members } = handOver;
    need(this.owns(header) && header.epoch > 0n, "a hand-over closes another committee");
    this.checkQuorum(signatures, () => header.digest);
    const size = this.members.length;
    need(members.length === size, "a hand-over changes the number of seats");
    const replaced = members.flatMap((record, seat) =>
      equalBytes(record, this.members[seat]!) ? [] : [seat],
    );
    const isByOthers = size > 3 || signatures.every(({ replica }) => replica !== replaced[0]);
    need(
      replaced.length === 1 && isByOthers,
      "a hand-over does not replace one seat by the others' will",
    );
    const isUnique = (at: number) =>
      new Set(members.map((record) => bytesToHex(record.subarray(at, at + 32)))).size === size;
    need(isUnique(0) && isUnique(32), "two seats share a key");
    const next = new Committee(this.home, members, header.epoch + 1n, handOver);
    need(next.element === header.next, "a hand-over has other members than its header names");
    return next;
  }
}

/** The committees of one shard that are known, from that of the genesis on. */
export class Succession {
  #committees: Committee[];

  constructor(first: Committee) {
    this.#committees = [first];
  }

  get newest(): Committee {
    return this.#committees.at(-1)!;
  }

  /** The hand-overs that have been verified, oldest first. */
  get handOvers(): HandOver[] {
    return this.#committees.flatMap(({ appointment }) => appointment ?? []);
  }

  /** Verifies hand-overs from the genesis on, remembers the new ones, and returns the committees that they lead through. */
  follow(handOvers: HandOver[]): Committee[] {
    const chain = this.#committees.slice(0, 1);
    let agrees = true;
    for (const handOver of handOvers) {
      const known: Committee | undefined = agrees ? this.#committees[chain.length] : undefined;
      const next =
        known && equalBytes(known.appointment!.bytes, handOver.bytes)
          ? known
          : chain.at(-1)!.successor(handOver);
      // Leaked keys could sign a second succession. The one that was seen first stays.
      if (known) agrees = equalBytes(known.digest, next.digest);
      else if (agrees) this.#committees.push(next);
      chain.push(next);
    }
    return chain;
  }

  /** The committee of an epoch, as far as is known. */
  at(epoch: bigint): Committee {
    return this.#committees.findLast(({ since }) => since <= epoch)!;
  }

  /** Checks that a header is certified. The keys of a closed committee may have leaked, so only its closing header counts. */
  certify(header: Header, signatures: Signed[]): void {
    const committee = this.at(header.epoch);
    const closing = this.#committees[this.#committees.indexOf(committee) + 1]?.appointment?.header;
    need(
      !closing || equalBytes(closing.digest, header.digest),
      "it is signed by a committee that has closed since",
    );
    need(committee.owns(header), "it is of another committee");
    committee.checkQuorum(signatures, () => header.digest);
  }
}
