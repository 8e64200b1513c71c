import { SmtError } from "./error.js";
import { bindMethods } from "./reactive.js";
import { memoryShelf, type Shelf } from "./shelf.js";
import { browserShelf } from "./shelf-browser.js";
import { defaultFolder, folderShelf, hasFolders, journalFolder } from "./shelf-folder.js";

const DATABASE = "smt-journal";

/** The locks that this process has or is trying to get, so that its own wallets need not ask the system. */
const locked = new Set<string>();
let memories = 0;

/**
 * Where signed payments are kept, and calls if a `Connection` is given one. It holds no secrets, and has separate parts for each network
 * and payer, so any number of wallets, tabs and processes can share it. When its storage fails, the error is `store`.
 */
export class Journal {
  readonly #place: string;
  readonly #open: (scope: string) => Shelf;
  readonly #shelves = new Map<string, Shelf>();

  private constructor(place: string, open: (scope: string) => Shelf) {
    bindMethods(this);
    this.#place = place;
    this.#open = open;
  }

  /** The default: IndexedDB in a browser. In Node the folder `SMT_WALLET_DIR`, or else `smt/wallet` in the user's data directory. */
  static durable(): Journal {
    if (globalThis.indexedDB) return Journal.inBrowser();
    if (hasFolders()) return Journal.inFolder(defaultFolder());
    throw new SmtError(
      "store",
      "there is neither IndexedDB nor a file system for the journal; `Journal.inMemory()` does without",
    );
  }

  /** In Node, in a folder on a local disk. It is made with mode 0700 if it does not exist. */
  static inFolder(folder: string): Journal {
    if (typeof folder !== "string" || folder === "")
      throw new SmtError("invalid_value", "a journal needs the path of a folder");
    if (!hasFolders())
      throw new SmtError("store", "a journal in a folder needs Node 20.16 or newer");
    const root = journalFolder(folder);
    return new Journal(root, (scope) => folderShelf(root, scope));
  }

  /** In a browser, in the origin's IndexedDB database of this name. */
  static inBrowser(database: string = DATABASE): Journal {
    return new Journal(`IndexedDB (${database})`, (scope) => browserShelf(database, scope));
  }

  /** For tests. It forgets open payments when the process ends, so a retry without an idempotency key then pays again. */
  static inMemory(): Journal {
    return new Journal(`memory (${++memories})`, memoryShelf);
  }

  /** Stores a signed call durably. All three are in hex. A `Connection` calls this and the next two. */
  async putCall(genesis: string, id: string, operation: string): Promise<void> {
    await this.shelf(genesis, "calls").add(id, operation);
  }

  /** Forgets a call whose caller has its outcome. */
  removeCall(genesis: string, id: string): Promise<void> {
    return this.shelf(genesis, "calls").remove(id);
  }

  /** The stored calls of a network, in any order. */
  listCalls(genesis: string): Promise<string[]> {
    return this.shelf(genesis, "calls").list();
  }

  /** One part of what is kept about a network. @internal */
  shelf(genesis: string, part: string): Shelf {
    const scope = `${genesis}/${part}`;
    const shelf = this.#shelves.get(scope) ?? guarded(this.#open(scope), this.#place, scope);
    this.#shelves.set(scope, shelf);
    return shelf;
  }
}

/** The shelf with errors of this library, and with locks that also hold within this process. */
function guarded(shelf: Shelf, place: string, scope: string): Shelf {
  const failed = (error: unknown): never => {
    throw new SmtError("store", `the journal in ${place} has failed: ${(error as Error).message}`);
  };
  let isKnown = false;
  /** Only later versions of the journal state their number. */
  const known = async () => {
    const version = isKnown ? undefined : await shelf.get("version");
    if (version !== undefined)
      throw new Error(`it has version ${version}, but this library reads 1: upgrade it`);
    isKnown = true;
  };
  return {
    get: (name) =>
      known()
        .then(() => shelf.get(name))
        .catch(failed),
    add: (name, text) =>
      known()
        .then(() => shelf.add(name, text))
        .catch(failed),
    addAll: (names, text) =>
      known()
        .then(() => shelf.addAll(names, text))
        .catch(failed),
    remove: (name) => shelf.remove(name).catch(failed),
    list: () =>
      known()
        .then(() => shelf.list())
        .catch(failed),
    sync: () => shelf.sync().catch(failed),
    async tryLock(name) {
      const lock = `${place} ${scope} ${name}`;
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
