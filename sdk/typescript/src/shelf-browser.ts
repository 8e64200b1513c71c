// A shelf in IndexedDB, whose transactions all tabs of an origin see at once. `localStorage` does not promise that, not even under a lock.
import type { Release, Shelf } from "./shelf.js";

const STORE = "texts";
const databases = new Map<string, Promise<IDBDatabase>>();

function open(name: string): Promise<IDBDatabase> {
  let database = databases.get(name);
  if (!database) {
    database = new Promise((done, failed) => {
      const request = indexedDB.open(name, 1);
      request.onupgradeneeded = () => request.result.createObjectStore(STORE);
      request.onerror = () => failed(request.error);
      request.onsuccess = () => {
        request.result.onclose = request.result.onversionchange = () => {
          databases.delete(name);
          request.result.close();
        };
        done(request.result);
      };
    });
    databases.set(name, database);
    database.catch(() => databases.delete(name));
  }
  return database;
}

/** The shelf `scope` in the database of this name. */
export function browserShelf(database: string, scope: string): Shelf {
  /** Makes one request, and returns its result when its transaction is on disk. */
  async function transact<T>(
    mode: IDBTransactionMode,
    ask: (store: IDBObjectStore) => IDBRequest<T>,
  ): Promise<T> {
    const transaction = (await open(database)).transaction(STORE, mode, { durability: "strict" });
    const request = ask(transaction.objectStore(STORE));
    return new Promise((done, failed) => {
      transaction.oncomplete = () => done(request.result);
      transaction.onabort = () =>
        failed(transaction.error ?? new Error("the transaction was aborted"));
    });
  }

  return {
    get: (name) => transact("readonly", (store) => store.get([scope, name])),
    async add(name, text) {
      try {
        await transact("readwrite", (store) => store.add(text, [scope, name]));
        return true;
      } catch (error) {
        if ((error as Error).name === "ConstraintError") return false;
        throw error;
      }
    },
    async addAll(names, text) {
      // A request that fails would abort the transaction.
      const skipTaken = (event: Event) =>
        (event.target as IDBRequest).error?.name === "ConstraintError" && event.preventDefault();
      const add = (store: IDBObjectStore, name: string) =>
        Object.assign(store.add(text, [scope, name]), { onerror: skipTaken });
      if (names.length > 0)
        await transact("readwrite", (store) => names.map((name) => add(store, name))[0]!);
    },
    remove: (name) => transact("readwrite", (store) => store.delete([scope, name])),
    // An array sorts after every text.
    list: () =>
      transact("readonly", (store) => store.getAll(IDBKeyRange.bound([scope], [scope, []]))),
    sync: async () => {},
    tryLock: (name) => tryWebLock(`${database} ${scope} ${name}`),
  };
}

/** Pages without TLS have no Web Locks. Each of their tabs gets every lock, which the payments' log tolerates. */
function tryWebLock(name: string): Promise<Release | undefined> {
  const locks = globalThis.navigator?.locks;
  if (!locks) return Promise.resolve(async () => {});
  return new Promise((done, failed) => {
    const ended: Promise<unknown> = locks
      .request(name, { ifAvailable: true }, (lock) => {
        if (!lock) return done(undefined);
        return new Promise<void>((release) =>
          done(async () => {
            release();
            await ended;
          }),
        );
      })
      .catch(failed);
  });
}
