// Parses and verifies snapshot headers and hand-overs, and tracks each shard's committees. The
// verification of receipts and proofs builds on this. `docs/reference/formats.md` specifies the
// bytes and the checks.
//
// A replica signs a header twice: with ed25519, and with BabyJubJub for the circuits. Either quorum
// shows that the committee has agreed. We check both, as the node does, so that an endpoint cannot
// hand out a receipt that we accept and others refuse.
import { ed25519 } from "@noble/curves/ed25519.js";
import { bytesToNumberBE, bytesToNumberLE, equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { element, halves, isJubSigned, poseidon, poseidonMany } from "./element.js";
import { digest, little } from "./key.js";
import { memoized } from "./memo.js";
import { need, Reader } from "./reader.js";

export const REPLICAS_MAX = 27;
export const HAND_OVERS_MAX = 256;
/**
 * The size of a committee member's record: two public keys of 32 bytes, the ed25519 key first,
 * followed by their proofs of possession.
 */
export const RECORD_BYTES = 192;
/** The maximum number of levels in the hierarchy of triangles. */
export const LEVEL_MAX = 9;
const CERTIFIED_MAX = 64;

/** Returns the index of an address's shard, in a network of `3 ** level` shards. */
export const shardOf = (address: Uint8Array, level: number): number =>
  Number((bytesToNumberBE(address) * 3n ** BigInt(level)) >> 256n);

/** Returns the name of the shard with this index: its trits joined by dots, such as `0.2`. */
export const shardWord = (shard: number, level: number): string =>
  level === 0 ? "root" : [...shard.toString(3).padStart(level, "0")].join(".");

/**
 * Verifies a signature as the node does: by the rules of ZIP-215, but rejecting keys of small
 * order. Stricter rules would reject some payments that are final.
 */
export const isSigned = (signature: Uint8Array, message: Uint8Array, key: Uint8Array): boolean =>
  ed25519.verify(signature, message, key, { zip215: true }) &&
  !ed25519.Point.fromBytes(key, true).isSmallOrder();

/** A cached `isSigned`, because the receipts of one batch share their signatures. */
const hasSigned = memoized(256, (signature, message, key) => isSigned(signature, message, key));

/** The fields of a snapshot header that this client needs. */
export interface Header {
  digest: Uint8Array;
  /** The encoded network number, level and shard index, which identify the shard. */
  home: Uint8Array;
  epoch: bigint;
  /** The time of its cut, in microseconds since 1970. */
  timeUs: bigint;
  stateRoot: Uint8Array;
  supply: bigint;
  /** The `Committee.element` of the committee that signs this header. */
  committee: bigint;
  /** The `Committee.element` of the committee that signs the next header. */
  next: bigint;
  /** For each level, the encoded totals that the shard has exchanged with its two siblings. */
  levels: Uint8Array[];
}

/** A replica's ed25519 signature. */
export interface Signed {
  replica: number;
  signature: Uint8Array;
}

/** A replica's two signatures of a header. */
export interface HeaderSigned extends Signed {
  jub: Uint8Array;
}

/**
 * A parsed hand-over. `header` and `signatures` come from the closing committee, and `members` are
 * the records of the next committee.
 */
export interface HandOver {
  bytes: Uint8Array;
  header: Header;
  signatures: HeaderSigned[];
  members: Uint8Array[];
}

/** Parses a snapshot header and computes its digest. Skips the fields that `Header` lacks. */
export function readHeader(reader: Reader): Header {
  const start = reader.at;
  const [home, epoch] = [reader.take(9), reader.u64()];
  // Skip the previous header's digest.
  reader.take(32);
  const [stateRoot, supply] = [reader.take(32), reader.u64()];
  // Skip the vector clock and the Lamport stamp.
  reader.take(32 + 8);
  const timeUs = reader.u64();
  // Skip the rest of the dense time.
  reader.take(9);
  const [committee, next] = [bytesToNumberBE(reader.take(32)), bytesToNumberBE(reader.take(32))];
  // Skip the number of the rules.
  reader.take(2);
  const level = home[4]!;
  // A reserved field must be zero, and the list that follows must have one item for each level.
  need(
    reader.take(32).every((byte) => byte === 0) && reader.number(4) === level,
    "a header is malformed",
  );
  const levels = Array.from({ length: level }, () => reader.take(80));
  // Skip the digest of the epoch's changes to channels.
  reader.take(32);
  return {
    digest: digest("smt 2026-11-20 snapshot header", reader.since(start)),
    home,
    epoch,
    timeUs,
    stateRoot,
    supply,
    committee,
    next,
    levels,
  };
}

/** Returns a header's Poseidon digest, which the replicas sign with BabyJubJub. */
function poseidonDigest(header: Header): bigint {
  const { digest, epoch, timeUs, supply, committee, next, levels } = header;
  const home = new Reader(header.home);
  const [network, level, shard] = [4, 1, 4].map((bytes) => BigInt(home.number(bytes)));
  // Each of a level's two entries has the totals sent and received, and an epoch that is left out.
  // The deepest level comes first, and zeros stand for the levels that the network lacks.
  const flows = Array.from({ length: LEVEL_MAX }, (_, at) => levels.at(-1 - at)).flatMap((pair) =>
    [0, 16, 40, 56].map((at) => (pair ? bytesToNumberLE(pair.subarray(at, at + 16)) : 0n)),
  );
  return poseidon([
    bytesToNumberBE(utf8ToBytes("smt header")),
    (network! << 40n) | (level! << 32n) | shard!,
    ...[epoch, timeUs, supply, committee, next],
    ...halves(digest),
    poseidonMany(flows),
  ]);
}

/** Parses the signatures that follow a header. */
export const readSignatures = (reader: Reader): HeaderSigned[] =>
  reader.list(REPLICAS_MAX, () => ({
    replica: reader.number(1),
    signature: reader.take(64),
    jub: reader.take(64),
  }));

/** Parses a hand-over without verifying it. */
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
  /** Verified headers with their signatures, because many receipts and proofs share a header. */
  readonly #certified = new Set<string>();

  constructor(
    /** The encoded network number, level and shard index, which identify the shard. */
    readonly home: Uint8Array,
    /** The record with the public keys of each seat. */
    readonly members: Uint8Array[],
    readonly since = 0n,
    /** The hand-over that appointed this committee. Absent for the committee of the genesis. */
    readonly appointment?: HandOver,
  ) {
    this.digest = digest(
      "smt 2026-11-20 committee",
      concatBytes(home, little(8, since), little(4, members.length), ...members),
    );
  }

  /** The committee's Poseidon hash, a field element by which headers identify it. */
  get element(): bigint {
    return (this.#element ??= element(this.digest, this.members));
  }

  get quorum(): number {
    const size = this.members.length;
    return size === 3 ? 2 : Math.floor((2 * size) / 3) + 1;
  }

  /**
   * Throws unless `signatures` are valid signatures of exactly a quorum, in ascending order of the
   * replicas. `message(place)` returns the bytes that `signatures[place]` signs.
   */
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

  /** Throws unless exactly a quorum has signed the header with both of their keys. */
  checkHeader(header: Header, signatures: HeaderSigned[]): void {
    need(header.epoch > 0n, "no committee signs the header of the genesis");
    this.checkQuorum(signatures, () => header.digest);
    const parts = signatures.flatMap(({ signature, jub }) => [signature, jub]);
    const name = bytesToHex(concatBytes(header.digest, ...parts));
    if (this.#certified.has(name)) return;
    const message = poseidonDigest(header);
    for (const { replica, jub } of signatures) {
      const key = this.members[replica]!.subarray(32, 64);
      need(isJubSigned(jub, message, key), `replica ${replica} has not signed for the circuits`);
    }
    if (this.#certified.size >= CERTIFIED_MAX) this.#certified.clear();
    this.#certified.add(name);
  }

  /** Returns whether a header names this committee as its signer. Checks no signatures. */
  owns({ home, epoch, committee }: Header): boolean {
    return equalBytes(home, this.home) && epoch >= this.since && committee === this.element;
  }

  /** Verifies a hand-over that closes this committee, and returns the next committee. */
  successor(handOver: HandOver): Committee {
    const { header, signatures, members } = handOver;
    need(this.owns(header), "a hand-over closes another committee");
    this.checkHeader(header, signatures);
    const size = this.members.length;
    need(members.length === size, "a hand-over changes the number of seats");
    const replaced = members.flatMap((record, seat) =>
      equalBytes(record, this.members[seat]!) ? [] : [seat],
    );
    // In a triad, both signatures must come from the seats that keep their keys.
    const isApprovedByOthers =
      size > 3 || signatures.every(({ replica }) => replica !== replaced[0]);
    need(
      replaced.length === 1 && isApprovedByOthers,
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

/** The known committees of one shard in order, beginning with that of the genesis. */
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

  /**
   * Verifies a chain of hand-overs that starts at the genesis, and remembers the committees that
   * extend the known succession. Returns the committee of the genesis, followed by the committee
   * that each hand-over appoints.
   */
  follow(handOvers: HandOver[]): Committee[] {
    const chain = this.#committees.slice(0, 1);
    let agrees = true;
    for (const handOver of handOvers) {
      const known: Committee | undefined = agrees ? this.#committees[chain.length] : undefined;
      const next =
        known && equalBytes(known.appointment!.bytes, handOver.bytes)
          ? known
          : chain.at(-1)!.successor(handOver);
      // Leaked keys could sign a conflicting chain. Remember only the chain that was seen first.
      if (known) agrees = equalBytes(known.digest, next.digest);
      else if (agrees) this.#committees.push(next);
      chain.push(next);
    }
    return chain;
  }

  /** Returns the committee that serves in an epoch, according to the known hand-overs. */
  at(epoch: bigint): Committee {
    return this.#committees.findLast(({ since }) => since <= epoch)!;
  }

  /**
   * Throws unless a quorum of its epoch's committee has signed the header. The keys of a closed
   * committee might have leaked, so only the header in its hand-over is accepted from it.
   */
  certify(header: Header, signatures: HeaderSigned[]): void {
    const committee = this.at(header.epoch);
    const closing = this.#committees[this.#committees.indexOf(committee) + 1]?.appointment?.header;
    need(
      !closing || equalBytes(closing.digest, header.digest),
      "it is signed by a committee that has closed since",
    );
    need(committee.owns(header), "it is of another committee");
    committee.checkHeader(header, signatures);
  }
}
