// Signing keys and addresses, and the helpers for hashing and encoding that the rest of the library
// uses to build signed records.
import { ed25519 } from "@noble/curves/ed25519.js";
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, concatBytes, hexToBytes, isBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { bech32m } from "@scure/base";
import { SmtError } from "./error.js";
import { nativeSigner } from "./native.js";
import { bindMethods } from "./reactive.js";

/**
 * Hashes bytes with BLAKE3 in the domain `context`. This is H(domain, bytes) in
 * `docs/reference/formats.md`.
 */
export const digest = (context: string, bytes: Uint8Array): Uint8Array =>
  blake3(bytes, { context: utf8ToBytes(context) });

/** Encodes an unsigned integer in this number of bytes, little-endian. */
export const little = (bytes: number, value: bigint | number): Uint8Array =>
  Uint8Array.from({ length: bytes }, (_, at) => Number((BigInt(value) >> BigInt(8 * at)) & 255n));

/**
 * Signs payments and calls. Implement it to keep the secret elsewhere, such as in a hardware wallet
 * or a key service.
 */
export interface Signer {
  /** An ed25519 public key: 32 bytes. */
  readonly publicKey: Uint8Array;
  /**
   * Returns the ed25519 signature (64 bytes) of the id (32 bytes) of a payment, call or login. The
   * library verifies the signature before it sends anything.
   *
   * The id is the hash of `signed.record` in `signed.domain` (see `docs/reference/formats.md`), so
   * a signer can check what it signs.
   */
  sign(
    id: Uint8Array,
    signed?: { domain: string; record: Uint8Array },
  ): Uint8Array | Promise<Uint8Array>;
}

/**
 * An ed25519 key in memory. Anyone who has its secret can pay and call in its name. It works on
 * pages without TLS too, unlike `BrowserKey`.
 */
export class Key implements Signer {
  readonly #secret: Uint8Array;
  #sign?: (id: Uint8Array) => Uint8Array;
  readonly publicKey: Uint8Array;

  private constructor(secret: Uint8Array) {
    bindMethods(this);
    this.#secret = secret;
    this.publicKey = ed25519.getPublicKey(secret);
  }

  /** Generates a random key. */
  static make(): Key {
    return new Key(ed25519.utils.randomSecretKey());
  }

  /** Creates a key from its secret: 64 hex digits, with or without `0x`. */
  static import(secret: string): Key {
    return new Key(hex32(secret, "a secret key"));
  }

  /** Returns the secret in hex, for `Key.import`. */
  export(): string {
    return bytesToHex(this.#secret);
  }

  /** Returns the address of this key's account. `prefix` is the network's `address_prefix`. */
  address(prefix: string): string {
    return addressOf(this.publicKey, prefix);
  }

  sign(id: Uint8Array): Uint8Array {
    this.#sign ??= nativeSigner(this.#secret) ?? ((id) => ed25519.sign(id, this.#secret));
    return this.#sign(id);
  }
}

/**
 * Parses 64 hex digits, with or without `0x`. The error calls the value `what` and does not quote
 * the text, which might be a secret.
 */
export function hex32(text: string, what: string): Uint8Array {
  if (typeof text !== "string" || !/^(0x)?[0-9a-f]{64}$/i.test(text))
    throw new SmtError("invalid_value", `${what} has 64 hex digits`);
  return hexToBytes(text.slice(-64));
}

/**
 * Returns a copy of the public key of a signer that the user has passed. Throws `invalid_value` if
 * the argument does not implement `Signer`.
 */
export function publicKeyOf(signer: Signer): Uint8Array {
  if (
    isBytes(signer?.publicKey) &&
    signer.publicKey.length === 32 &&
    typeof signer.sign === "function"
  )
    return Uint8Array.from(signer.publicKey);
  throw new SmtError(
    "invalid_value",
    "a signer has a `publicKey` of 32 bytes and a function `sign`, as a `Key` has",
  );
}

/**
 * Signs a record's id, which is its hash in the domain `context`, and returns the record followed
 * by the signature. The signature of any signer other than our own `Key` is verified first, and
 * causes `bad_signature` if it is invalid.
 */
export async function signRecord(
  signer: Signer,
  context: string,
  record: Uint8Array,
): Promise<Uint8Array> {
  const [id, publicKey] = [digest(context, record), publicKeyOf(signer)];
  const signature = await signer.sign(id.slice(), { domain: context, record: record.slice() });
  const isValid = () =>
    isBytes(signature) &&
    signature.length === 64 &&
    ed25519.verify(signature, id, publicKey, { zip215: false });
  if (!(signer instanceof Key) && !isValid())
    throw new SmtError(
      "bad_signature",
      "the signer's signature does not fit its public key; nothing was sent",
    );
  return concatBytes(record, signature);
}

/** Returns the address of the account that belongs to a public key. */
export const addressOf = (publicKey: Uint8Array, prefix: string): string =>
  addressText(digest("smt 2026-11-20 account address", publicKey), prefix);

/** The address prefix of each kind of network. `value` is a network with real money. */
export const PREFIXES = { value: "smt", development: "smtdev", test: "smttest" };

/** Encodes the 32 bytes of an address as bech32m. */
export const addressText = (address: Uint8Array, prefix: string): string =>
  bech32m.encode(prefix, bech32m.toWords(address));

/**
 * Decodes an address to its 32 bytes. Throws `bad_address` if it is mistyped, or if `prefix` is
 * given and the address has another. The error does not quote the text, which might be a secret
 * that was passed by mistake.
 */
export function addressBytes(text: string, prefix?: string): Uint8Array {
  const decoded = typeof text === "string" ? bech32m.decodeUnsafe(text) : undefined;
  const bytes = decoded && bech32m.fromWordsUnsafe(decoded.words);
  if (!decoded || !bytes || bytes.length !== 32)
    throw new SmtError("bad_address", "this is no address: is it mistyped?");
  // A viewing key, which reveals private payments, is also 32 bytes in bech32m. It must never be
  // sent to an endpoint as an address.
  if (!Object.values(PREFIXES).includes(decoded.prefix)) {
    throw new SmtError(
      "bad_address",
      "this is no address, and may be a secret key: " +
        "an address begins with smt1, smttest1 or smtdev1",
    );
  }
  if (prefix !== undefined && decoded.prefix !== prefix) {
    throw new SmtError(
      "bad_address",
      `the address belongs to another network: this one's addresses begin with ${prefix}1`,
    );
  }
  return bytes;
}

/** Returns an address's prefix, which is the part before bech32m's separator `1`. */
export const addressPrefix = (text: string): string =>
  text.slice(0, Math.max(text.lastIndexOf("1"), 0)).toLowerCase();
