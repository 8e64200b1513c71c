// A network as its genesis file defines it, verified against the genesis hash.
import { bytesToNumberBE, numberToBytesBE } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes, isBytes } from "@noble/hashes/utils.js";
import { Committee, RECORD_BYTES, REPLICAS_MAX, shardOf, Succession } from "./committee.js";
import { halves, poseidon } from "./element.js";
import { SmtError } from "./error.js";
import { isHistoryReceipt, readHistoryReceipt } from "./history-receipt.js";
import { digest, little, PREFIXES } from "./key.js";
import { bindMethods } from "./reactive.js";
import { bytesOf, need, Reader, verifying } from "./reader.js";
import { type FinalPayment, readReceipt } from "./receipt.js";

/** What payments and storage cost, in base units. */
export interface Prices {
  /** Of each payment, beside its amount. */
  fee: bigint;
  /** The deposit for a unit of storage in an empty shard. */
  unitPrice: bigint;
  /** Units of storage in a shard. */
  unitsMax: number;
}

/** How to show money: one `name` is `10 ** decimals` base units. */
export interface Currency {
  name: string;
  decimals: number;
}

function readCurrency(reader: Reader): Currency {
  const [name, decimals] = [
    String.fromCharCode(...reader.list(12, () => reader.number(1))),
    reader.number(1),
  ];
  need(/^[A-Za-z]+$/.test(name) && decimals <= 18, "its currency is invalid");
  return { name, decimals };
}

const DEVELOPMENT_NUMBERS = 2 ** 31;
const VERIFYING_KEY_BYTES = 296;
const LEVEL_MAX = 9;
const ANCESTORS_MAX = 1024;
const ACCOUNTS_MAX = 2 ** 22;
/** By the genesis file's purpose. */
const KINDS = ["value", "development", "value", "test"] as const;

/** A network whose genesis has been verified: see `Connection.network` and `verifyGenesis`. Nothing in it is an endpoint's word. */
export class Network {
  /** The genesis hash, in hex. */
  readonly hash: string;
  /** The number that signatures name. */
  readonly network: number;
  readonly kind: "value" | "development" | "test";
  readonly address_prefix: string;
  /** A network has `3 ** level` shards. */
  readonly level: number;
  /** Absent if payments and storage are free. */
  readonly prices?: Prices;
  /** Absent if the genesis gives money no name. Amounts in this library are always base units. */
  readonly currency?: Currency;
  /** What each payment costs beside its amount. */
  readonly fee: bigint;
  /** Whether nothing that is signed for it can be valid in a test network or a network of value. */
  readonly isDevelopment: boolean;
  /** Whether only an object's owner sees its state, log and events. */
  readonly isClosed: boolean;
  /** The length of an epoch. */
  readonly epochMs: number;
  /** Whether the genesis names keys for recursive proofs. */
  readonly hasProofs: boolean;
  /** The key of the circuit Step, then that of Join if the network needs it. Development networks have built-in keys instead. */
  readonly verifyingKey?: { bytes: Uint8Array; hash: Uint8Array };
  /** The genesis hashes of the networks that this one continues, in hexadecimal. */
  readonly ancestors: string[] = [];
  readonly #members: Uint8Array[][];
  readonly #successions = new Map<number, Succession>();
  readonly #registries = new Map<number, Uint8Array>();

  /** `root` and `keyHash`: the two inputs of the genesis hash that are not read from the file. @internal */
  constructor(file: Uint8Array, root: Uint8Array, keyHash: Uint8Array) {
    bindMethods(this);
    const reader = new Reader(file);
    this.network = reader.number(4);
    const purpose = reader.number(1);
    need(purpose < KINDS.length, "its purpose is unknown");
    if (purpose === 2 || (purpose === 3 && reader.number(1) === 1)) {
      const [step, join] = [
        reader.take(VERIFYING_KEY_BYTES),
        reader.take(reader.number(1) ? VERIFYING_KEY_BYTES : 0),
      ];
      this.verifyingKey = { bytes: concatBytes(step, join), hash: keyHash };
    }
    this.hasProofs = keyHash.some((byte) => byte !== 0);
    this.kind = KINDS[purpose]!;
    this.address_prefix = PREFIXES[this.kind];
    this.isDevelopment = this.kind === "development" && this.network >= DEVELOPMENT_NUMBERS;

    this.level = reader.number(1);
    need(this.level <= LEVEL_MAX, "it has too many shards");
    const shards = 3 ** this.level;
    this.epochMs = reader.number(4);
    this.#members = reader.list(shards, () =>
      reader.list(REPLICAS_MAX, () => reader.take(RECORD_BYTES)),
    );
    need(
      this.#members.length === shards && this.#members.every(({ length }) => length >= 3),
      "a shard has no committee",
    );
    const balances = reader.list(ACCOUNTS_MAX, () => {
      reader.take(32);
      return reader.u64();
    });
    const skipAddresses = () => reader.list(REPLICAS_MAX * 3 ** LEVEL_MAX, () => reader.take(32));
    skipAddresses();
    reader.take(2 + 8 + 8 + 4);
    if (reader.number(1) === 1)
      this.prices = { fee: reader.u64(), unitPrice: reader.u64(), unitsMax: reader.number(4) };
    this.fee = this.prices?.fee ?? 0n;
    skipAddresses();
    const nextTag = () => (reader.isAtEnd ? undefined : reader.number(1));
    const first = nextTag();
    this.isClosed = first === 1;
    const second = this.isClosed ? nextTag() : first;
    if (second === 2) this.currency = readCurrency(reader);
    const third = second === 2 ? nextTag() : second;
    // Only the wallet needs the program and the keys of the shielded pool.
    if (third === 3) reader.take(32 + 576 + 32);
    const fourth = third === 3 ? nextTag() : third;
    need(fourth === undefined || fourth === 4, "it has more than it should");
    if (fourth === 4) {
      this.ancestors = reader.list(ANCESTORS_MAX, () =>
        bytesToHex(reader.take(4 + 32).subarray(4)),
      );
      // Each shard's start state has the root of its accounts, their sum, the root of its objects, and its log's position.
      for (const start of reader.list(shards, () => new Reader(reader.take(80).subarray(32))))
        balances.push(start.u64());
      // The old shards' last headers, the hash of the report, and the origin of the pool follow.
      reader.list(shards, () => reader.take(41));
      reader.take(32);
      reader.take(45 * reader.number(1));
    }
    reader.end();

    const supply = balances.reduce((sum, balance) => sum + balance, 0n);
    const named = halves(digest("smt 2026-11-20 genesis file", file));
    const hash = poseidon([
      BigInt(this.network),
      ...named,
      bytesToNumberBE(root),
      supply,
      bytesToNumberBE(keyHash),
    ]);
    this.hash = bytesToHex(numberToBytesBE(hash, 32));
  }

  /**
   * Verifies a receipt (bytes or hex) without any node, and returns the payment that it proves. Check its payee, amount and memo yourself.
   * It also takes the history receipt of an object's payment, or of its reply, which has `answer` or `refusal`.
   * Throws `bad_receipt`. Cost: some 10 ms; with hand-overs some 100 ms once, and 20 ms for each new one.
   */
  verifyReceipt(receipt: Uint8Array | string): FinalPayment {
    return verifying("bad_receipt", "the receipt proves nothing", () => {
      const bytes = isBytes(receipt) ? receipt : bytesOf(receipt);
      return isHistoryReceipt(bytes) ? readHistoryReceipt(bytes, this) : readReceipt(bytes, this);
    });
  }

  /** The address of the registry of the shard with this index. @internal */
  registry(shard: number): Uint8Array {
    const address = this.#registries.get(shard) ?? registryAddress(this.level, shard);
    this.#registries.set(shard, address);
    return address;
  }

  /** The known committees of the shard with this index. @internal */
  succession(shard: number): Succession {
    let succession = this.#successions.get(shard);
    if (!succession) {
      const home = concatBytes(little(4, this.network), little(1, this.level), little(4, shard));
      succession = new Succession(new Committee(home, this.#members[shard]!));
      this.#successions.set(shard, succession);
    }
    return succession;
  }
}

/**
 * The network in a reply of `smt_getGenesis`. Its hash is computed from the file in the reply, and must be `expected` (hex) if that is
 * given. Throws `wrong_network`. Cost: some 100 ms at first, then a millisecond.
 */
export function verifyGenesis(reply: unknown, expected?: string): Network {
  const network = verifying("wrong_network", "the endpoint's genesis cannot be verified", () => {
    const { file, root, verifying_key_hash: keyHash } = reply as Record<string, unknown>;
    need(file !== undefined, "the reply does not contain the genesis file");
    return new Network(
      isBytes(file) ? file : bytesOf(file),
      bytesOf(root, 32),
      keyHash === undefined ? new Uint8Array(32) : bytesOf(keyHash, 32),
    );
  });
  if (expected === undefined || network.hash === expected.toLowerCase()) return network;
  throw new SmtError(
    "wrong_network",
    `the endpoint belongs to another network, whose genesis hash is ${network.hash}`,
  );
}

/** A shard's built-in objects have the first two candidates that lie in it. The second is the registry. */
function registryAddress(level: number, shard: number): Uint8Array {
  for (let [number, found] = [0, 0]; ; number++) {
    const half = digest(
      "smt 2026-12-22 built-in object",
      concatBytes(little(1, level), little(4, shard), little(4, number)),
    ).subarray(0, 16);
    const address = concatBytes(
      half,
      half.map((byte) => ~byte),
    );
    if (shardOf(address, level) === shard && ++found === 2) return address;
  }
}
