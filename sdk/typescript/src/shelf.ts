// What a journal needs of its storage.

/** Gives a lock up. Never fails. */
export type Release = () => Promise<void>;

/** Texts under names, which never change once they are stored. Names consist of lower-case letters, digits and `-`. */
export interface Shelf {
  get(name: string): Promise<string | undefined>;
  /** Stores the text unless the name exists, atomically, and says whether it has. The name's text survives a power cut afterwards. */
  add(name: string, text: string): Promise<boolean>;
  /** Like `add` for each of the names, but with the syncs of one. A crash may leave only some. */
  addAll(names: string[], text: string): Promise<void>;
  remove(name: string): Promise<void>;
  /** All texts, in any order. */
  list(): Promise<string[]>;
  /** Makes what `get` has returned durable, even if its writer has died before it could. */
  sync(): Promise<void>;
  /** Takes a lock that ends with this process or tab, or returns nothing if another one has or wants it. */
  tryLock(name: string): Promise<Release | undefined>;
}

/** A shelf in this process's memory. */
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
