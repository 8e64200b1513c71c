// A signing key that stays inside the browser. Web applications pass it as the `Signer` of a wallet
// or of an object's client.
import { SmtError } from "./error.js";
import { addressOf, type Signer } from "./key.js";
import { bindMethods } from "./reactive.js";
import { checkVersion } from "./stored.js";

const DATABASE = "smt keys";
const STORE = "keys";

/**
 * A key whose secret no script can read: a non-extractable WebCrypto key, kept in this origin's
 * IndexedDB.
 *
 * Scripts of the origin can still sign with it. It has no backup, so it is lost when the browser's
 * data for the site is cleared.
 */
export class BrowserKey implements Signer {
  readonly #secret: CryptoKey;

  private constructor(
    readonly publicKey: Uint8Array,
    secret: CryptoKey,
  ) {
    // Keep the methods working if a framework such as Vue wraps this object in a `Proxy`, which
    // lacks the private fields.
    bindMethods(this);
    this.#secret = secret;
  }

  /**
   * Returns the key that is stored under this name, and creates it if there is none. A key is never
   * overwritten, so tabs that call this concurrently get the same key.
   *
   * Throws `not_available` outside browsers, and on pages that are served neither with TLS nor from
   * localhost. Throws `newer_version` if a later release has converted the stored keys.
   */
  static async open(name = "default"): Promise<BrowserKey> {
    if (!globalThis.indexedDB || !globalThis.crypto?.subtle) {
      throw new SmtError(
        "not_available",
        "a BrowserKey needs a browser, and a page that is served with TLS or from localhost",
      );
    }
    try {
      const fresh = (await crypto.subtle.generateKey("Ed25519", false, [
        "sign",
        "verify",
      ])) as CryptoKeyPair;
      const { publicKey, privateKey } = await storeIfAbsent(name, fresh);
      return new BrowserKey(
        new Uint8Array(await crypto.subtle.exportKey("raw", publicKey)),
        privateKey,
      );
    } catch (error) {
      if (error instanceof SmtError) throw error;
      throw new SmtError(
        "not_available",
        `this browser cannot make or store an Ed25519 key: ${error}`,
      );
    }
  }

  /** Returns the address of this key's account. `prefix` is the network's `address_prefix`. */
  address(prefix: string): string {
    return addressOf(this.publicKey, prefix);
  }

  /** Signs the id of a payment, call or login. */
  async sign(id: Uint8Array): Promise<Uint8Array> {
    return new Uint8Array(await crypto.subtle.sign("Ed25519", this.#secret, Uint8Array.from(id)));
  }
}

/**
 * Stores `fresh` under `name`, unless a key with that name exists. Returns the key that has the
 * name afterwards, once the transaction is durable.
 */
async function storeIfAbsent(name: string, fresh: CryptoKeyPair): Promise<CryptoKeyPair> {
  const database = await new Promise<IDBDatabase>((resolve, reject) => {
    // Without a number, this creates version 1, or opens whichever version exists.
    const opening = indexedDB.open(DATABASE);
    opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
    opening.onsuccess = () => resolve(opening.result);
    opening.onerror = () => reject(opening.error);
  });
  return new Promise<CryptoKeyPair>((resolve, reject) => {
    checkVersion(`this browser's database "${DATABASE}"`, database.version);
    const transaction = database.transaction(STORE, "readwrite", { durability: "strict" });
    const store = transaction.objectStore(STORE);
    const stored = store.get(name);
    stored.onsuccess = () => {
      if (stored.result === undefined) store.add(fresh, name);
    };
    transaction.oncomplete = () => resolve(stored.result ?? fresh);
    transaction.onabort = () => reject(transaction.error);
  }).finally(() => database.close());
}
