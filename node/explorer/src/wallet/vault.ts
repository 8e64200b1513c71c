// Keeps the wallet's recovery phrase in the browser, encrypted under the user's passphrase.
//
// The wallet is never left unlocked: each signature takes the passphrase. Phrases and keys are
// those of the command line (`node/wallet/src/phrase.rs`), with the account number 0.
import { numberToBytesBE } from "@noble/curves/utils.js";
import { hmac } from "@noble/hashes/hmac.js";
import { scryptAsync } from "@noble/hashes/scrypt.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { bytesToHex, concatBytes, hexToBytes, randomBytes } from "@noble/hashes/utils.js";
import { generateMnemonic, mnemonicToSeedSync, validateMnemonic } from "@scure/bip39";
import { wordlist } from "@scure/bip39/wordlists/english.js";
import { Key } from "../../../../sdk/typescript/src/index.js";
import { fieldsOf, readItem } from "../../../../sdk/typescript/src/stored.js";
import { Signal } from "../signal.js";

/** The stored wallet. Bytes are in hex. */
export interface Vault {
  version: 1;
  publicKey: string;
  salt: string;
  nonce: string;
  /** The phrase, encrypted with AES-256-GCM under a key from scrypt. */
  phrase: string;
}

const STORAGE_KEY = "smt wallet";
/** The path of SLIP-10: BIP-44's purpose, our coin type, and the account number. */
const PATH = [44, 0x736d74, 0];
const HARDENED = 2 ** 31;
/** The cost that OWASP recommends. It takes 128 MiB, and a second or two on a phone. */
const SCRYPT = { N: 2 ** 17, r: 8, p: 1, dkLen: 32 };
export const PASSPHRASE_LENGTH_MIN = 8;

const bytes = (hex: string) => Uint8Array.from(hexToBytes(hex));
const utf8 = (text: string) => new TextEncoder().encode(text);

function isVault(text: string): boolean {
  const { version, publicKey, salt, nonce, phrase } = fieldsOf(text);
  const fields = [version, publicKey, salt, nonce, phrase].join(" ");
  return /^1 [0-9a-f]{64} [0-9a-f]{32} [0-9a-f]{24} ([0-9a-f]{2})+$/.test(fields);
}

/** Reads the stored wallet. Throws if it is damaged or has a later version. */
function stored(): Vault | undefined {
  const text = readItem(STORAGE_KEY, { test: isVault });
  return text === undefined ? undefined : (JSON.parse(text) as Vault);
}

/** The stored wallet, which all tabs share. `loadVault` brings it up to date. */
export const vault = new Signal<Vault | undefined>(undefined);

export function loadVault(): void {
  if (stored()?.phrase !== vault.value?.phrase) vault.set(stored());
}

export const newPhrase = () => generateMnemonic(wordlist, 256);

/** Normalises a phrase that the user has typed. The error quotes none of its words. */
export function parsePhrase(text: string): string {
  const words = text.normalize("NFKD").toLowerCase().split(/\s+/).filter(Boolean);
  const unknown = words.findIndex((word) => !wordlist.includes(word));
  if (unknown >= 0) throw new Error(`Word ${unknown + 1} is mistyped.`);
  if (![12, 15, 18, 21, 24].includes(words.length))
    throw new Error(`A phrase has 12, 15, 18, 21 or 24 words, not ${words.length}.`);
  if (!validateMnemonic(words.join(" "), wordlist))
    throw new Error("A word is wrong, or two words are swapped.");
  return words.join(" ");
}

/** Derives the key of a phrase. Each step's result is a key followed by its chain code. */
export function keyOf(phrase: string): Key {
  let extended = hmac(sha512, utf8("ed25519 seed"), mnemonicToSeedSync(phrase));
  for (const index of PATH) {
    const [key, chainCode] = [extended.subarray(0, 32), extended.subarray(32)];
    const data = concatBytes(Uint8Array.of(0), key, numberToBytesBE(HARDENED + index, 4));
    extended = hmac(sha512, chainCode, data);
  }
  return Key.import(bytesToHex(extended.subarray(0, 32)));
}

/** Returns the arguments of WebCrypto's `encrypt` and `decrypt`, apart from the data. */
async function cipher({ publicKey, salt, nonce }: Omit<Vault, "phrase">, passphrase: string) {
  const secret = await scryptAsync(utf8(passphrase.normalize("NFKD")), bytes(salt), SCRYPT);
  const uses: KeyUsage[] = ["encrypt", "decrypt"];
  return [
    { name: "AES-GCM", iv: bytes(nonce), additionalData: bytes(publicKey) },
    await crypto.subtle.importKey("raw", Uint8Array.from(secret), "AES-GCM", false, uses),
  ] as const;
}

/** Stores a wallet. It never replaces another one, which a second tab may have made meanwhile. */
export async function createVault(phrase: string, passphrase: string): Promise<void> {
  const head = {
    version: 1 as const,
    publicKey: bytesToHex(keyOf(phrase).publicKey),
    salt: bytesToHex(randomBytes(16)),
    nonce: bytesToHex(randomBytes(12)),
  };
  const sealed = await crypto.subtle.encrypt(...(await cipher(head, passphrase)), utf8(phrase));
  if (stored()) throw new Error("Another tab has made a wallet meanwhile. Reload to see it.");
  const made = { ...head, phrase: bytesToHex(new Uint8Array(sealed)) };
  localStorage.setItem(STORAGE_KEY, JSON.stringify(made));
  // Browsers may otherwise delete the data of a site that is seldom visited.
  void navigator.storage?.persist?.();
  vault.set(made);
}

/** Decrypts the phrase. Throws if the passphrase is wrong. */
export async function phraseOf(of: Vault, passphrase: string): Promise<string> {
  const plain = await crypto.subtle
    .decrypt(...(await cipher(of, passphrase)), bytes(of.phrase))
    .catch(() => Promise.reject(new Error("The passphrase is wrong.")));
  return new TextDecoder().decode(plain);
}

/** Deletes the wallet from this browser, unless another tab has replaced it. */
export function deleteVault(of: Vault): void {
  if (stored()?.phrase === of.phrase) localStorage.removeItem(STORAGE_KEY);
  vault.set(stored());
}
