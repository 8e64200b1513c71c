// `Shelf`, the storage interface under the journal, and its implementation in memory. The durable
// implementations are in `shelf-folder.ts` for Node and in `shelf-browser.ts` for browsers.

/** Releases a lock. Never fails. */
export type Release = () => Promise<void>;

/**
 * A key-value store that maps names to texts, and that several processes or tabs can share. A text
 * can be removed, but never overwritten. Names consist of lower-case letters, digits and `-`.
 */
export interface Shelf {
  get(name: string): Promise<string | undefined>;
  /**
   * Atomically stores the text unless the name exists, and returns whether it has stored it. In
   * both cases, the text under this name is durable afterwards.
   */
  add(name: string, text: string): Promise<boolean>;
  /**
   * Adds the same text under each of the names, with fewer syncs than separate calls of `add` would
   * need. After a crash, only some of the names might exist.
   */
  addAll(names: string[], text: string): Promise<void>;
  remove(name: string): Promise<void>;
  /** Returns all texts, in any order. */
  list(): Promise<string[]>;
  /** Makes the texts that `get` has returned durable, even if their writer died before syncing. */
  sync(): Promise<void>;
  /**
   * Tries to acquire a lock, which is released at the latest when this process or tab exits.
   * Returns undefined if another process or tab holds the lock or is trying to acquire it.
   */
  tryLock(name: string): Promise<Release | undefined>;
}

/**
 * Creates a shelf in memory. Its locks always succeed, because no other process can see it, and
 * `Journal` handles locking within a process.
 */
export function memoryShelf(): Shelf {
  const texts = new Map<string, string>();
  return {
    get: async (name) => texts.get(name),
    async add(name, text) {
      if (texts.has(name)) return false;
      texts.set(name, text);
      return true;
    },
    addAll: async (names, text) =>
      names.forEach((name) => texts.has(name) || texts.set(name, text)),
    remove: async (name) => void texts.delete(name),
    list: async () => [...texts.values()],
    sync: async () => {},
    tryLock: async () => async () => {},
  };
}
