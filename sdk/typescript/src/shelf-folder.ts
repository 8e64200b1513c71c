/// <reference types="node" />
// The journal's storage in Node. It implements `Shelf`, a key-value store of strings with locks, as
// a folder with one file for each name.
//
// Adding a file must be atomic, and must never overwrite another. So the file is written and synced
// under a temporary name, and then hard-linked to its real name, which fails if that name exists.
// Reading and linking use synchronous calls, because they do not wait for the disk, and Node's
// thread pool would make them ten times as slow.
//
// Node has no `flock`, so a lock is a listening Unix socket. The operating system closes the socket
// when its process dies, but not when the process is merely slow. See `trySocketLock`. On Windows a
// lock is a named pipe, because only one process can listen on a pipe's name.
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, randomBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Release, Shelf } from "./shelf.js";

// These modules are not imported, because this file must also load in browsers.
const fs = () => process.getBuiltinModule("node:fs/promises");
const fsSync = () => process.getBuiltinModule("node:fs");
const net = () => process.getBuiltinModule("node:net");
const os = () => process.getBuiltinModule("node:os");
const path = () => process.getBuiltinModule("node:path");

/** The maximum number of hard links to one file. NTFS allows 1,024. */
const LINKS_MAX = 1000;

/** Returns whether this platform provides Node's built-in modules, and so a file system. */
export const hasFolders = (): boolean => typeof globalThis.process?.getBuiltinModule === "function";

/** Returns the default folder for the journal, in which `smt-node wallet` keeps its data too. */
export function defaultFolder(): string {
  const { SMT_WALLET_DIR, XDG_DATA_HOME } = process.env;
  if (SMT_WALLET_DIR) return SMT_WALLET_DIR;
  return path().join(
    XDG_DATA_HOME || path().join(os().homedir(), ".local", "share"),
    "smt",
    "wallet",
  );
}

/**
 * Returns the absolute path of this library's journal in a folder. It has its own subfolder,
 * because the clients in other languages can share the folder but use other formats.
 */
export const journalFolder = (folder: string): string => path().resolve(folder, "typescript");

const randomToken = () => bytesToHex(randomBytes(8));
const codeOf = (error: unknown) => (error as { code?: string }).code;

/** Returns the result of `work`, or undefined if it fails with this error code. */
async function ignoringCode<T>(code: string, work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (codeOf(error) === code) return undefined;
    throw error;
  }
}

/** Returns the shelf in the folder `root/scope`. The first write or lock creates the folder. */
export function folderShelf(root: string, scope: string): Shelf {
  const folder = path().join(root, scope);
  const locks = path().join(folder, "locks");
  const file = (name: string) => folder + path().sep + name;
  let isMade = false;
  /** Creates the shelf's folders if they are missing, and makes their path durable. */
  const ensureFolder = async () => {
    const made = await fs().mkdir(locks, { recursive: true, mode: 0o700 });
    if (made !== undefined || !isMade) await syncAncestors(folder);
    isMade = true;
  };
  const read = async (file: string) =>
    fsSync().statSync(file, { throwIfNoEntry: false })
      ? fsSync().readFileSync(file, "utf8")
      : undefined;
  const get = (name: string) => ignoringCode("ENOENT", read(file(name)));
  /**
   * Durably writes `text` to one file, and links that file to each of the names that does not exist
   * yet. Returns the number of links added.
   */
  const link = async (names: string[], text: string) => {
    await ensureFolder();
    const temporary = file(`.${randomToken()}`);
    try {
      const handle = await fs().open(temporary, "wx", 0o600);
      await handle
        .writeFile(text)
        .then(() => handle.sync())
        .finally(() => handle.close());
      const added = names.filter((name) => tryLink(temporary, file(name))).length;
      await syncFolder(folder);
      return added;
    } finally {
      await discard(temporary);
    }
  };

  return {
    get,
    add: async (name, text) => (await link([name], text)) > 0,
    async addAll(names, text) {
      for (let at = 0; at < names.length; at += LINKS_MAX)
        await link(names.slice(at, at + LINKS_MAX), text);
    },
    remove: (name) => ignoringCode("ENOENT", fs().unlink(file(name))),
    /** Returns the texts of all files, except for locks and temporary files. */
    async list() {
      const names = (await ignoringCode("ENOENT", fs().readdir(folder))) ?? [];
      const texts = [];
      for (const name of names)
        if (name !== "locks" && !name.startsWith(".")) texts.push(await get(name));
      return texts.filter((text) => text !== undefined);
    },
    sync: () => syncFolder(folder),
    /** Returns a function that releases the lock, or undefined if the lock is not available. */
    async tryLock(name) {
      await ensureFolder();
      if (process.platform !== "win32") return trySocketLock(locks, name);
      const place = bytesToHex(blake3(utf8ToBytes(await fs().realpath(locks))));
      return ignoringCode("EADDRINUSE", listen(`\\\\.\\pipe\\smt-${place}-${name}`));
    },
  };
}

/** Creates the hard link `name` to a file. Returns false if the name exists. */
function tryLink(file: string, name: string): boolean {
  try {
    fsSync().linkSync(file, name);
    return true;
  } catch (error) {
    if (codeOf(error) === "EEXIST") return false;
    throw error;
  }
}

/** Removes a file and ignores errors. Use it for files that do no harm if they remain. */
const discard = (file: string) =>
  fs()
    .unlink(file)
    .catch(() => undefined);

/** Makes the names of the files in a folder durable. */
async function syncFolder(folder: string): Promise<void> {
  // Windows cannot open a folder, and its file system journals changes of names by itself.
  if (process.platform === "win32") return;
  const handle = await fs().open(folder, "r");
  await handle.sync().finally(() => handle.close());
}

/**
 * Makes the path to a folder durable, by syncing its ancestors. That is needed even if the folder
 * exists, because another process might have created it and died before syncing. Stops at the first
 * ancestor that is not writable, since this user cannot have created anything there.
 */
async function syncAncestors(folder: string): Promise<void> {
  for (
    let above = path().dirname(folder);
    above !== folder;
    [folder, above] = [above, path().dirname(above)]
  ) {
    const isWritable = await fs()
      .access(above, fs().constants.W_OK)
      .then(
        () => true,
        () => false,
      );
    if (!isWritable) return;
    await ignoringCode("EACCES", syncFolder(above));
  }
}

/**
 * Tries to acquire the lock `name`. Returns a function that releases it, or undefined if another
 * process holds the lock or is trying to acquire it.
 *
 * Each contender puts a listening socket into the folder `locks`, and then connects to the other
 * sockets of that lock. If any of them accepts, the contender withdraws. Of two contenders at least
 * one sees the other, so at most one wins. A socket that refuses is stale, and is removed.
 */
async function trySocketLock(locks: string, name: string): Promise<Release | undefined> {
  const own = `${name}.${randomToken()}`;
  const short = await shortPath(locks);
  try {
    // Listen under a hidden name first. A socket refuses connections until it listens, so another
    // contender could otherwise remove it as stale.
    const stop = await listen(`${short.path}/.${own}`);
    const release = async () => {
      await discard(`${locks}/${own}`);
      await stop();
    };
    let isWon = false;
    try {
      await fs().rename(`${locks}/.${own}`, `${locks}/${own}`);
      for (const other of await fs().readdir(locks)) {
        if (other === own || !other.startsWith(`${name}.`)) continue;
        if (await isListening(`${short.path}/${other}`)) return undefined;
        await discard(`${locks}/${other}`);
      }
      isWon = true;
      return release;
    } finally {
      if (!isWon) await release();
    }
  } finally {
    await short.end();
  }
}

/**
 * Returns a short alias for a folder's path, which is valid until `end` is called. The path of a
 * Unix socket is limited to about 100 bytes.
 */
async function shortPath(folder: string): Promise<{ path: string; end: () => Promise<void> }> {
  if (process.platform === "linux") {
    const handle = await fs().open(folder, "r");
    return { path: `/proc/self/fd/${handle.fd}`, end: () => handle.close() };
  }
  const link = path().join(os().tmpdir(), `smt-${randomToken()}`);
  await fs().symlink(folder, link);
  return { path: link, end: () => discard(link) };
}

/** Listens at a path without keeping the process alive. Returns a function that stops listening. */
function listen(at: string): Promise<Release> {
  const server = net().createServer((socket) => socket.destroy());
  return new Promise((resolve, reject) => {
    server.on("error", reject);
    // With `exclusive`, a cluster worker owns the socket itself, instead of the primary process.
    server.listen({ path: at, exclusive: true }, () =>
      resolve(() => new Promise((closed) => server.close(() => closed()))),
    );
    server.unref();
  });
}

/** Returns false only if it is certain that no process listens at this path. */
function isListening(at: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = net().connect(at, () => {
      socket.destroy();
      resolve(true);
    });
    // Any other error, such as a full backlog, can come from a process that is still running.
    socket.on("error", (error) =>
      resolve(!["ECONNREFUSED", "ENOENT"].includes(codeOf(error) ?? "")),
    );
  });
}
