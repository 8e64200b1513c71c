// The journal, in which wallets and connections store what they have signed before sending it.
//
// A journal consists of *shelves*. A shelf is a small key-value store with locks, kept in a folder,
// in IndexedDB or in memory. Each network has a shelf for each payer, one for calls, and one for
// hand-overs. This file chooses the storage and opens the shelves.
import { SmtError } from "./error.js";
import { bindMethods } from "./reactive.js";
import { memoryShelf, type Shelf } from "./shelf.js";
import { browserShelf } from "./shelf-browser.js";
import { defaultFolder, folderShelf, hasFolders, journalFolder } from "./shelf-folder.js";

const DATABASE = "smt-journal";
/** The version of the format, which each shelf stores under the name `version`. */
const VERSION = "1";

/**
 * The locks that this process holds or is trying to acquire. Wallets in the same process exclude
 * each other through this set, without asking the operating system or the browser.
 */
const locked = new Set<string>();
let memoryJournalCount = 0;

/**
 * The storage for signed payments, and also for signed calls if you pass it to a `Connection`.
 *
 * It holds no secrets. It has separate parts for each network and payer, so any number of wallets,
 * tabs and processes can share it. When the storage fails, the error's kind is `store`.
 */
export class Journal {
  /** Identifies the storage in error messages and in the names of locks. */
  readonly #location: string;
  readonly #open: (scope: string) => Shelf;
  readonly #shelves = new Map<string, Shelf>();

  private constructor(location: string, open: (scope: string) => Shelf) {
    bindMethods(this);
    this.#location = location;
    this.#open = open;
  }

  /**
   * Opens the default journal. In a browser that is in IndexedDB. In Node it is in the folder
   * `SMT_WALLET_DIR`, or else in `smt/wallet` in the user's data directory.
   */
  static durable(): Journal {
    if (globalThis.indexedDB) return Journal.inBrowser();
    if (hasFolders()) return Journal.inFolder(defaultFolder());
    throw new SmtError(
      "store",
      "there is neither IndexedDB nor a file system for the journal; " +
        "`Journal.inMemory()` does without",
    );
  }

  /**
   * Opens a journal in a folder on a local disk, for Node. A missing folder is created with mode
   * 0700.
   */
  static inFolder(folder: string): Journal {
    if (typeof folder !== "string" || folder === "")
      throw new SmtError("invalid_value", "a journal needs the path of a folder");
    if (!hasFolders())
      throw new SmtError("store", "a journal in a folder needs Node 20.16 or newer");
    const root = journalFolder(folder);
    return new Journal(root, (scope) => folderShelf(root, scope));
  }

  /** Opens a journal in the origin's IndexedDB database of this name, for browsers. */
  static inBrowser(database: string = DATABASE): Journal {
    return new Journal(`IndexedDB (${database})`, (scope) => browserShelf(database, scope));
  }

  /**
   * Creates a journal in memory, for tests. It forgets unfinished payments when the process exits,
   * so a later retry without an idempotency key pays again.
   */
  static inMemory(): Journal {
    return new Journal(`memory (${++memoryJournalCount})`, memoryShelf);
  }

  /** Stores a signed call durably, on behalf of a `Connection`. All arguments are in hex. */
  async putCall(genesis: string, id: string, operation: string): Promise<void> {
    await this.shelf(genesis, "calls").add(id, operation);
  }

  /** Removes a call whose caller has received its outcome. */
  removeCall(genesis: string, id: string): Promise<void> {
    return this.shelf(genesis, "calls").remove(id);
  }

  /** Returns the stored calls of a network, in any order. */
  listCalls(genesis: string): Promise<string[]> {
    return this.shelf(genesis, "calls").list();
  }

  /** Returns the shelf named `part` of the network with this genesis hash. @internal */
  shelf(genesis: string, part: string): Shelf {
    const scope = `${genesis}/${part}`;
    const shelf = this.#shelves.get(scope) ?? guarded(this.#open(scope), this.#location, scope);
    this.#shelves.set(scope, shelf);
    return shelf;
  }
}

/**
 * Wraps a shelf so that its failures become `store` errors, its format version is checked before it
 * is read or added to, and its locks also exclude callers within this process.
 */
function guarded(shelf: Shelf, location: string, scope: string): Shelf {
  const failed = (error: unknown): never => {
    throw new SmtError(
      "store",
      `the journal in ${location} has failed: ${(error as Error).message}`,
    );
  };
  let hasVersion = false;
  /** Throws if the shelf has a later format. An empty shelf has no version yet. */
  const checkVersion = async () => {
    const version = hasVersion ? VERSION : await shelf.get("version");
    if (version === VERSION) hasVersion = true;
    else if (version !== undefined)
      throw new Error(
        `it has version ${version}, but this library reads ${VERSION}: install a newer release`,
      );
  };
  /** Stores our version unless the shelf has one, and then checks it. */
  const ensureVersion = async () => {
    if (!hasVersion) await shelf.add("version", VERSION);
    await checkVersion();
  };
  return {
    get: (name) =>
      checkVersion()
        .then(() => shelf.get(name))
        .catch(failed),
    add: (name, text) =>
      ensureVersion()
        .then(() => shelf.add(name, text))
        .catch(failed),
    addAll: (names, text) =>
      ensureVersion()
        .then(() => shelf.addAll(names, text))
        .catch(failed),
    remove: (name) => shelf.remove(name).catch(failed),
    list: () =>
      checkVersion()
        .then(() => shelf.list())
        // Only calls are listed, and none of them equals the text of the entry `version`.
        .then((texts) => texts.filter((text) => text !== VERSION))
        .catch(failed),
    sync: () => shelf.sync().catch(failed),
    async tryLock(name) {
      const lock = `${location} ${scope} ${name}`;
      if (locked.has(lock)) return undefined;
      locked.add(lock);
      const release = await shelf.tryLock(name).catch((error) => {
        locked.delete(lock);
        return failed(error);
      });
      if (release) return () => release().finally(() => locked.delete(lock));
      locked.delete(lock);
      return undefined;
    },
  };
}
