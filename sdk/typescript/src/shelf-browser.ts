// The journal's storage in browsers. It implements `Shelf`, a key-value store of strings with
// locks, on IndexedDB and Web Locks.
//
// All tabs of an origin see an IndexedDB transaction as soon as it commits. `localStorage` does not
// guarantee that, not even under a lock.
import type { Release, Shelf } from "./shelf.js";

const STORE = "texts";
const databases = new Map<string, Promise<IDBDatabase>>();

/**
 * Returns the cached connection to a database, opening it if necessary. A connection that fails or
 * closes leaves the cache, so that the next call opens the database again.
 */
function open(name: string): Promise<IDBDatabase> {
  let database = databases.get(name);
  if (!database) {
    database = new Promise((resolve, reject) => {
      const request = indexedDB.open(name, 1);
      request.onupgradeneeded = () => request.result.createObjectStore(STORE);
      request.onerror = () => reject(request.error);
      request.onsuccess = () => {
        request.result.onclose = request.result.onversionchange = () => {
          databases.delete(name);
          request.result.close();
        };
        resolve(request.result);
      };
    });
    databases.set(name, database);
    database.catch(() => databases.delete(name));
  }
  return database;
}

/**
 * Returns a shelf in this database. All shelves share one object store, with `[scope, name]` as the
 * key.
 */
export function browserShelf(database: string, scope: string): Shelf {
  /** Makes one request, and returns its result when its transaction is on disk. */
  async function transact<T>(
    mode: IDBTransactionMode,
    makeRequest: (store: IDBObjectStore) => IDBRequest<T>,
  ): Promise<T> {
    const transaction = (await open(database)).transaction(STORE, mode, { durability: "strict" });
    const request = makeRequest(transaction.objectStore(STORE));
    return new Promise((resolve, reject) => {
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = () =>
        reject(transaction.error ?? new Error("the transaction was aborted"));
    });
  }

  return {
    get: (name) => transact("readonly", (store) => store.get([scope, name])),
    /** Stores the text unless the name exists. Returns whether it has stored the text. */
    async add(name, text) {
      try {
        await transact("readwrite", (store) => store.add(text, [scope, name]));
        return true;
      } catch (error) {
        if ((error as Error).name === "ConstraintError") return false;
        throw error;
      }
    },
    /** Stores the text under each of the names that does not exist yet, in one transaction. */
    async addAll(names, text) {
      // Suppress the error for a name that exists, because it would abort the whole transaction.
      const skipTaken = (event: Event) =>
        (event.target as IDBRequest).error?.name === "ConstraintError" && event.preventDefault();
      const add = (store: IDBObjectStore, name: string) =>
        Object.assign(store.add(text, [scope, name]), { onerror: skipTaken });
      if (names.length > 0)
        await transact("readwrite", (store) => names.map((name) => add(store, name))[0]!);
    },
    remove: (name) => transact("readwrite", (store) => store.delete([scope, name])),
    // IndexedDB sorts arrays after all strings, so this range covers every name in the scope.
    list: () =>
      transact("readonly", (store) => store.getAll(IDBKeyRange.bound([scope], [scope, []]))),
    sync: async () => {},
    tryLock: (name) => tryWebLock(`${database} ${scope} ${name}`),
  };
}

/**
 * Tries to acquire a Web Lock without waiting. Returns a function that releases the lock, or
 * undefined if the lock is held.
 *
 * Pages without TLS have no Web Locks, so there every attempt succeeds. That is safe, because the
 * journal relies on the atomic `add`, and not on locks, to avoid paying twice.
 */
function tryWebLock(name: string): Promise<Release | undefined> {
  const locks = globalThis.navigator?.locks;
  if (!locks) return Promise.resolve(async () => {});
  return new Promise((resolve, reject) => {
    const ended: Promise<unknown> = locks
      .request(name, { ifAvailable: true }, (lock) => {
        if (!lock) return resolve(undefined);
        // The browser holds the lock until this promise resolves.
        return new Promise<void>((release) =>
          resolve(async () => {
            release();
            await ended;
          }),
        );
      })
      .catch(reject);
  });
}
