import { ed25519 } from "@noble/curves/ed25519.js";
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, concatBytes, hexToBytes, isBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { bech32m } from "@scure/base";
import { SmtError } from "./error.js";
import { nativeSigner } from "./native.js";
import { bindMethods } from "./reactive.js";

/** H(domain, bytes) of `docs/reference/formats.md`. */
export const digest = (context: string, bytes: Uint8Array): Uint8Array =>
  blake3(bytes, { context: utf8ToBytes(context) });

/** An unsigned number, little endian. */
export const little = (bytes: number, value: bigint | number): Uint8Array =>
  Uint8Array.from({ length: bytes }, (_, at) => Number((BigInt(value) >> BigInt(8 * at)) & 255n));

/** Signs payments and calls. Implement it to keep the secret elsewhere, such as in a hardware wallet or a key service. */
export interface Signer {
  /** An ed25519 public key: 32 bytes. */
  readonly publicKey: Uint8Array;
  /**
   * The ed25519 signature (64 bytes) of the id (32 bytes) of a payment, call or login. The library verifies it before it stores or sends
   * anything. It also passes what the id is the hash of (`docs/reference/formats.md`), so that a signer can check what it signs.
   */
  sign(
    id: Uint8Array,
    signed?: { domain: string; record: Uint8Array },
  ): Uint8Array | Promise<Uint8Array>;
}

/** An ed25519 key in memory. Anyone who has its secret can pay and call in its name. It works on pages without TLS too, unlike `BrowserKey`. */
export class Key implements Signer {
  readonly #secret: Uint8Array;
  #sign?: (id: Uint8Array) => Uint8Array;
  readonly publicKey: Uint8Array;

  private constructor(secret: Uint8Array) {
    bindMethods(this);
    this.#secret = secret;
    this.publicKey = ed25519.getPublicKey(secret);
  }

  /** A new random key. */
  static make(): Key {
    return new Key(ed25519.utils.randomSecretKey());
  }

  /** `secret`: 64 hex digits, with or without `0x`. */
  static import(secret: string): Key {
    return new Key(hex32(secret, "a secret key"));
  }

  /** The secret, for `Key.import`. */
  export(): string {
    return bytesToHex(this.#secret);
  }

  /** `prefix`: `address_prefix` of the network. */
  address(prefix: string): string {
    return addressOf(this.publicKey, prefix);
  }

  sign(id: Uint8Array): Uint8Array {
    this.#sign ??= nativeSigner(this.#secret) ?? ((id) => ed25519.sign(id, this.#secret));
    return this.#sign(id);
  }
}

/** Reads 64 hex digits, with or without `0x`. The error does not repeat the text, which may be a secret. */
export function hex32(text: string, what: string): Uint8Array {
  if (typeof text !== "string" || !/^(0x)?[0-9a-f]{64}$/i.test(text))
    throw new SmtError("invalid_value", `${what} has 64 hex digits`);
  return hexToBytes(text.slice(-64));
}

/** The public key of a signer that the user has passed. Throws `invalid_value` if it is no signer. */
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

/** The record, followed by the signature of its id. Throws `bad_signature` unless a node would accept the signature. */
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

/** The address of the account that belongs to a public key. */
export const addressOf = (publicKey: Uint8Array, prefix: string): string =>
  addressText(digest("smt 2026-11-20 account address", publicKey), prefix);

/** What addresses begin with, in each kind of network. */
export const PREFIXES = { value: "smt", development: "smtdev", test: "smttest" };

/** The text form of an address of 32 bytes: bech32m. */
export const addressText = (address: Uint8Array, prefix: string): string =>
  bech32m.encode(prefix, bech32m.toWords(address));

/**
 * The 32 bytes of an address. Throws `bad_address` if it is mistyped, `wrong_prefix` if it belongs to another network.
 * Neither error repeats the text, which may be a secret in the wrong place.
 */
export function addressBytes(text: string, prefix?: string): Uint8Array {
  const decoded = typeof text === "string" ? bech32m.decodeUnsafe(text) : undefined;
  const bytes = decoded && bech32m.fromWordsUnsafe(decoded.words);
  if (!decoded || !bytes || bytes.length !== 32)
    throw new SmtError("bad_address", "this is no address: is it mistyped?");
  // A viewing key has 32 bytes too, and must never reach an endpoint.
  if (!Object.values(PREFIXES).includes(decoded.prefix)) {
    throw new SmtError(
      "bad_address",
      "this is no address, and may be a secret key: an address begins with smt1, smttest1 or smtdev1",
    );
  }
  if (prefix !== undefined && decoded.prefix !== prefix) {
    throw new SmtError(
      "wrong_prefix",
      `the address belongs to another network: this one's addresses begin with ${prefix}1`,
    );
  }
  return bytes;
}

/** What stands before the `1` of an address. */
export const addressPrefix = (text: string): string =>
  text.slice(0, Math.max(text.lastIndexOf("1"), 0)).toLowerCase();
