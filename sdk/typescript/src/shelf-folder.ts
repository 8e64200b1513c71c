/// <reference types="node" />
// A shelf in a folder, for Node: one file for each name.
//
// A file is written and synced under a temporary name, and then linked to its own, which fails if that exists. Reading and linking
// do not wait for the disk, and Node's thread pool would make them ten times as slow, so they are synchronous.
//
// Node has no `flock`, so a lock is a listening socket: the system closes it when its process dies, and not when the process is only slow.
// A contender puts a socket of its own into `locks`, and then tries to connect to the others of that lock. If one accepts, it withdraws.
// Of two contenders at least one sees the other, so at most one wins. On Windows a named pipe does it, because only one can have a name.
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, randomBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Release, Shelf } from "./shelf.js";

// No imports of these, because the same module has to load in browsers.
const fs = () => process.getBuiltinModule("node:fs/promises");
const fsSync = () => process.getBuiltinModule("node:fs");
const net = () => process.getBuiltinModule("node:net");
const os = () => process.getBuiltinModule("node:os");
const path = () => process.getBuiltinModule("node:path");

/** Most names of one file. NTFS allows 1,024. */
const LINKS_MAX = 1000;

export const hasFolders = (): boolean => typeof globalThis.process?.getBuiltinModule === "function";

/** Where `smt-node wallet` keeps its data too. */
export function defaultFolder(): string {
  const { SMT_WALLET_DIR, XDG_DATA_HOME } = process.env;
  if (SMT_WALLET_DIR) return SMT_WALLET_DIR;
  return path().join(
    XDG_DATA_HOME || path().join(os().homedir(), ".local", "share"),
    "smt",
    "wallet",
  );
}

/** The absolute path of the journal in a folder. Those of the other languages have other formats, and can lie beside it. */
export const journalFolder = (folder: string): string => path().resolve(folder, "typescript");

const token = () => bytesToHex(randomBytes(8));
const codeOf = (error: unknown) => (error as { code?: string }).code;

/** The result of `work`, or nothing if it fails with this code. */
async function unless<T>(code: string, work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (codeOf(error) === code) return undefined;
    throw error;
  }
}

/** The shelf `scope` of the journal in `root`. Its folder is made by the first write or lock. */
export function folderShelf(root: string, scope: string): Shelf {
  const folder = path().join(root, scope);
  const locks = path().join(folder, "locks");
  const file = (name: string) => folder + path().sep + name;
  let isMade = false;
  const make = async () => {
    const made = await fs().mkdir(locks, { recursive: true, mode: 0o700 });
    if (made !== undefined || !isMade) await syncAncestors(folder);
    isMade = true;
  };
  const read = async (file: string) =>
    fsSync().statSync(file, { throwIfNoEntry: false })
      ? fsSync().readFileSync(file, "utf8")
      : undefined;
  const get = (name: string) => unless("ENOENT", read(file(name)));
  /** Gives one file all those names that are free, and returns their number. */
  const link = async (names: string[], text: string) => {
    await make();
    const temporary = file(`.${token()}`);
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
    remove: (name) => unless("ENOENT", fs().unlink(file(name))),
    async list() {
      const names = (await unless("ENOENT", fs().readdir(folder))) ?? [];
      const texts = [];
      for (const name of names)
        if (name !== "locks" && !name.startsWith(".")) texts.push(await get(name));
      return texts.filter((text) => text !== undefined);
    },
    sync: () => syncFolder(folder),
    async tryLock(name) {
      await make();
      if (process.platform !== "win32") return trySocketLock(locks, name);
      const place = bytesToHex(blake3(utf8ToBytes(await fs().realpath(locks))));
      return unless("EADDRINUSE", listen(`\\\\.\\pipe\\smt-${place}-${name}`));
    },
  };
}

/** Gives a file another name, unless that exists. */
function tryLink(file: string, name: string): boolean {
  try {
    fsSync().linkSync(file, name);
    return true;
  } catch (error) {
    if (codeOf(error) === "EEXIST") return false;
    throw error;
  }
}

/** Removes a file that does no harm if it stays. */
const discard = (file: string) =>
  fs()
    .unlink(file)
    .catch(() => undefined);

async function syncFolder(folder: string): Promise<void> {
  // Windows cannot open a folder, and journals its names itself.
  if (process.platform === "win32") return;
  const handle = await fs().open(folder, "r");
  await handle.sync().finally(() => handle.close());
}

/** Makes the path to a folder durable, as far as this user can have made it. Another process may have made it and died. */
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
    await unless("EACCES", syncFolder(above));
  }
}

async function trySocketLock(locks: string, name: string): Promise<Release | undefined> {
  const own = `${name}.${token()}`;
  const short = await shortPath(locks);
  try {
    // A socket refuses connections before it listens, so it gets its name afterwards.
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

/** Another path of a folder, until `end`: that of a socket may have only about 100 bytes. */
async function shortPath(folder: string): Promise<{ path: string; end: () => Promise<void> }> {
  if (process.platform === "linux") {
    const handle = await fs().open(folder, "r");
    return { path: `/proc/self/fd/${handle.fd}`, end: () => handle.close() };
  }
  const link = path().join(os().tmpdir(), `smt-${token()}`);
  await fs().symlink(folder, link);
  return { path: link, end: () => discard(link) };
}

/** Listens at a path without keeping the process alive. Returns what stops it. */
function listen(at: string): Promise<Release> {
  const server = net().createServer((socket) => socket.destroy());
  return new Promise((done, failed) => {
    server.on("error", failed);
    // `exclusive`: a worker of a cluster listens itself, and not through its primary.
    server.listen({ path: at, exclusive: true }, () =>
      done(() => new Promise((closed) => server.close(() => closed()))),
    );
    server.unref();
  });
}

function isListening(at: string): Promise<boolean> {
  return new Promise((done) => {
    const socket = net().connect(at, () => {
      socket.destroy();
      done(true);
    });
    // Any other error, such as a full backlog, may come from a living process.
    socket.on("error", (error) => done(!["ECONNREFUSED", "ENOENT"].includes(codeOf(error) ?? "")));
  });
}
