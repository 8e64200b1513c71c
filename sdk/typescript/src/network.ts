// Parses a network's genesis file, and verifies it against the genesis hash. The resulting
// `Network` is the client's root of trust: it has the parameters for signing, and the first
// committees, from which all receipts and proofs are verified.
import { bytesToNumberBE, numberToBytesBE } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes, isBytes } from "@noble/hashes/utils.js";
import {
  Committee,
  LEVEL_MAX,
  RECORD_BYTES,
  REPLICAS_MAX,
  shardOf,
  Succession,
} from "./committee.js";
import { halves, poseidon } from "./element.js";
import { SmtError } from "./error.js";
import { isHistoryReceipt, readHistoryReceipt } from "./history-receipt.js";
import { digest, little, PREFIXES } from "./key.js";
import { bindMethods } from "./reactive.js";
import { bytesOf, contentOf, need, Reader, verifying } from "./reader.js";
import { type Ancestor, type FinalPayment, readReceipt } from "./receipt.js";

/** What payments and storage cost, in base units (the smallest unit of money). */
export interface Prices {
  /** The fee for each payment, in addition to its amount. */
  fee: bigint;
  /** The deposit for a unit of storage in an empty shard. */
  unitPrice: bigint;
  /** The maximum number of storage units in a shard. */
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

function readAncestor(reader: Reader): Ancestor {
  const [network, hash] = [reader.number(4), bytesToHex(reader.take(32))];
  const [fee, level] = [reader.u64(), reader.number(1)];
  // Each last header is an epoch, a digest and a time.
  const lastHeaders = reader.list(3 ** LEVEL_MAX, () => reader.take(48).subarray(8, 40));
  return { network, hash, fee, level, lastHeaders };
}

/** Network numbers from this value up are reserved for development networks. */
const DEVELOPMENT_NUMBER_MIN = 2 ** 31;
const VERIFYING_KEY_BYTES = 296;
const ANCESTORS_MAX = 1024;
const ACCOUNTS_MAX = 2 ** 22;
/**
 * The kind of network for each value of the genesis file's `purpose` byte. Both 0 and 2 have real
 * money, but only 2 has recursive proofs.
 */
const KINDS = ["value", "development", "value", "test"] as const;

/**
 * A network whose genesis has been verified, so none of its fields relies on trusting an endpoint.
 * Get it from `Connection.network` or `verifyGenesis`.
 */
export class Network {
  /** The genesis hash, in hex. */
  readonly hash: string;
  /** The network's number, which is part of every signed payment and call. */
  readonly network: number;
  /** `value` means a network with real money. */
  readonly kind: "value" | "development" | "test";
  readonly address_prefix: string;
  /** A network has `3 ** level` shards. */
  readonly level: number;
  /** Absent if payments and storage are free. */
  readonly prices?: Prices;
  /** Absent if the genesis gives money no name. Amounts in this library are always base units. */
  readonly currency?: Currency;
  /** The fee for each payment, in addition to its amount. */
  readonly fee: bigint;
  /**
   * Whether this is a development network with a number reserved for development. If so, nothing
   * that is signed for it can be valid on a test network or on a network with real money.
   */
  readonly isDevelopment: boolean;
  /** Whether only an object's owner sees its state, log and events. */
  readonly isClosed: boolean;
  /** The length of an epoch. */
  readonly epochMs: number;
  /** Whether the genesis names keys for recursive proofs. */
  readonly hasProofs: boolean;
  /**
   * The verifying key of the circuit `Step`, followed by that of `Join` if the network needs it.
   * Development networks have built-in keys instead.
   */
  readonly verifyingKey?: { bytes: Uint8Array; hash: Uint8Array };
  /** The networks that this one continues after restarts, newest first. */
  readonly ancestors: readonly Ancestor[] = [];
  /** For each shard, the public keys of each replica in its first committee. */
  readonly #members: Uint8Array[][];
  readonly #successions = new Map<number, Succession>();
  readonly #registries = new Map<number, Uint8Array>();

  /**
   * Parses a genesis file and computes the genesis hash, which the caller must check.
   *
   * The hash has two inputs that are not read from the file: `root`, which commits to the shards'
   * initial state, and `keyHash`, the hash of the verifying keys (zeros if there are none).
   * @internal
   */
  constructor(file: Uint8Array, root: Uint8Array, keyHash: Uint8Array) {
    bindMethods(this);
    const content = contentOf(file, "gens");
    const reader = new Reader(content);
    this.network = reader.number(4);
    const purpose = reader.number(1);
    need(purpose < KINDS.length, "its purpose is unknown");
    // Purpose 2 always has verifying keys, and a test network (3) has them if a flag byte says so.
    // Another flag byte precedes the optional key of `Join`.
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
    this.isDevelopment = this.kind === "development" && this.network >= DEVELOPMENT_NUMBER_MIN;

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
    // Each account is an address and a balance. Only the balances are needed, for the supply.
    const balances = reader.list(ACCOUNTS_MAX, () => {
      reader.take(32);
      return reader.u64();
    });
    const skipAddresses = () => reader.list(REPLICAS_MAX * 3 ** LEVEL_MAX, () => reader.take(32));
    // Skip the faucets' accounts, the rules, and the limits on fuel, bytes and waiting messages.
    skipAddresses();
    reader.take(2 + 8 + 8 + 4);
    if (reader.number(1) === 1)
      this.prices = { fee: reader.u64(), unitPrice: reader.u64(), unitsMax: reader.number(4) };
    this.fee = this.prices?.fee ?? 0n;
    // Skip the accounts that collect fees.
    skipAddresses();
    // Optional sections follow in the order of their tags: 1 marks a closed network, 2 is the
    // currency, 3 is the shielded pool, and 4 describes a restart.
    const nextTag = () => (reader.isAtEnd ? undefined : reader.number(1));
    const first = nextTag();
    this.isClosed = first === 1;
    const second = this.isClosed ? nextTag() : first;
    if (second === 2) this.currency = readCurrency(reader);
    const third = second === 2 ? nextTag() : second;
    // Skip the pool's program and keys, because this library makes no private payments.
    if (third === 3) reader.take(32 + 576 + 32);
    const fourth = third === 3 ? nextTag() : third;
    need(fourth === undefined || fourth === 4, "it has more than it should");
    if (fourth === 4) {
      this.ancestors = reader.list(ANCESTORS_MAX, () => readAncestor(reader));
      // Each shard's start state has the root of its accounts, the sum of their balances, the root
      // of its objects, and its log's position. Only the sum is needed, for the total supply.
      for (const start of reader.list(shards, () => new Reader(reader.take(80).subarray(32))))
        balances.push(start.u64());
      // Skip the section about the pool.
      reader.take(45 * reader.number(1));
    }
    reader.end();

    const supply = balances.reduce((sum, balance) => sum + balance, 0n);
    // A digest does not fit into one field element, so `halves` splits it into two.
    const fileDigest = halves(digest("smt 2026-11-20 genesis file", content));
    const hash = poseidon([
      BigInt(this.network),
      ...fileDigest,
      bytesToNumberBE(root),
      supply,
      bytesToNumberBE(keyHash),
    ]);
    this.hash = bytesToHex(numberToBytesBE(hash, 32));
  }

  /**
   * Verifies a receipt (bytes or hex) offline, and returns the payment that it proves. Check the
   * payee, amount and memo yourself. Throws `bad_receipt` if the receipt is invalid.
   *
   * It also accepts the history receipt of a payment or reply that an object has sent. For a reply,
   * the result has `answer` or `refusal`.
   *
   * A call takes about 10 ms. Each new header, in a history receipt or a hand-over, adds about 50
   * ms, and the first adds half a second.
   */
  verifyReceipt(receipt: Uint8Array | string): FinalPayment {
    return verifying("bad_receipt", "the receipt proves nothing", () => {
      const bytes = isBytes(receipt) ? receipt : bytesOf(receipt);
      return isHistoryReceipt(bytes) ? readHistoryReceipt(bytes, this) : readReceipt(bytes, this);
    });
  }

  /** Returns the fee that a verified payment has cost, which a restart may have changed since. */
  feeOf(payment: FinalPayment): bigint {
    return (this.ancestors.find(({ network }) => network === payment.network) ?? this).fee;
  }

  /** Returns the address of the registry of the shard with this index. @internal */
  registry(shard: number): Uint8Array {
    const address = this.#registries.get(shard) ?? registryAddress(this.level, shard);
    this.#registries.set(shard, address);
    return address;
  }

  /**
   * Returns the known committees of the shard with this index. At first that is only the committee
   * of the genesis. Callers add to the result as they verify hand-overs. @internal
   */
  succession(shard: number): Succession {
    let succession = this.#successions.get(shard);
    if (!succession) {
      // `home` identifies the network and the shard that the committee serves.
      const home = concatBytes(little(4, this.network), little(1, this.level), little(4, shard));
      succession = new Succession(new Committee(home, this.#members[shard]!));
      this.#successions.set(shard, succession);
    }
    return succession;
  }
}

/**
 * Returns the network that a reply of `smt_getGenesis` describes. The genesis hash is computed from
 * the file in the reply. Throws `wrong_network` if the file is malformed, or if `expected` (hex) is
 * given and the hash differs.
 *
 * The first call takes about 100 ms, and later calls about a millisecond.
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

/**
 * Derives the address of a shard's registry.
 *
 * Candidate addresses come from hashing a counter. As in every object's address, the second half is
 * the complement of the first. The first two candidates that fall into the shard belong to its two
 * built-in objects, and the second of them is the registry.
 */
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
