// Finds the keys with which the explorer's page for a shared object can sign calls, and tracks
// which key the user has selected.
import { useMemo, useState } from "preact/hooks";
import { addressOf, BrowserKey, Key, type Signer } from "../../../../sdk/typescript/src/index.js";
import { connection, useAsked } from "../net.js";
import { type NodeInfo } from "../rpc.js";
import { developed, devSigner, devStatus } from "./dev.js";

/** A key with which the page can sign, and the name under which the user sees it. */
export interface Caller {
  name: string;
  /**
   * Where the key comes from:
   * - `guest`: it was generated for this browser tab.
   * - `object dev`: the local server of `smt-node object dev` holds it and signs on request.
   * - `development`: it is one of the publicly known accounts of a development network.
   * - `file`: the user has opened a key file.
   */
  source: "guest" | "object dev" | "development" | "file";
  signer: Signer;
  address: string;
}

/** A caller whose address has not been derived yet. */
type AvailableKey = Omit<Caller, "address">;

/**
 * Loads or creates this tab's own key, so that two tabs act as two users. If the browser cannot
 * store keys, returns a temporary key that lasts until the page is reloaded.
 */
async function openGuest(): Promise<AvailableKey> {
  const open = async () =>
    BrowserKey.open((sessionStorage["smt guest"] ??= `guest ${crypto.randomUUID()}`));
  return { name: "Guest", source: "guest", signer: await open().catch(Key.make) };
}

/** Returns the owner's key if `smt-node object dev` serves this object and signs as its owner. */
async function devServerKeys(object: string): Promise<AvailableKey[]> {
  const key = object === developed && (await devStatus()).owner_key;
  return key ? [{ name: "object dev", source: "object dev", signer: devSigner(key) }] : [];
}

const DEVELOPMENT_KEYS_MAX = 100;

/** Fetches the publicly known keys of a development network. Returns none on other networks. */
async function developmentKeys({ address_prefix }: NodeInfo): Promise<AvailableKey[]> {
  if (address_prefix !== "smtdev") return [];
  // `insist` calls the RPC method, and retries after temporary errors.
  const { accounts } = await connection.insist<{ accounts: { name: string; secret: string }[] }>(
    "smt_getDevelopmentAccounts",
  );
  return accounts
    .slice(0, DEVELOPMENT_KEYS_MAX)
    .map(({ name, secret }) => ({ name, source: "development", signer: Key.import(secret) }));
}

// These three variables live outside the components, so that the caller stays the same when the
// user navigates to another view and back.
let guest: Promise<AvailableKey> | undefined;
let fromFiles: AvailableKey[] = [];
/** The address of the selected caller, by the object's address. */
const choices = new Map<string, string>();

/** Collects the keys from all sources except key files. A source that fails is skipped. */
async function findKeys(object: string, node: NodeInfo): Promise<AvailableKey[]> {
  const sources = await Promise.allSettled([
    (guest ??= openGuest()),
    developmentKeys(node),
    devServerKeys(object),
  ]);
  return sources.flatMap((source) => (source.status === "fulfilled" ? source.value : []));
}

export interface Callers {
  all: Caller[];
  current: Caller;
  /** The key of the object's owner, if it is among the available keys. */
  owner?: Caller;
  choose(address: string): void;
  /** Adds and selects a key from a file. The key is kept until the page is closed or reloaded. */
  add(name: string, key: Key): void;
}

/**
 * Returns the keys that can call `object`, or `undefined` while they are loading. A key that comes
 * from several sources is listed once.
 */
export function useCallers(
  object: string,
  ownerAddress: string | undefined,
  node: NodeInfo,
): Callers | undefined {
  // Look for the keys once for each object.
  const { reply: found } = useAsked(() => findKeys(object, node), object);
  const [choice, setChoice] = useState({ address: choices.get(object) });
  return useMemo(() => {
    if (!found) return undefined;
    const keys = [...fromFiles, ...found].map((key) => ({
      ...key,
      address: addressOf(key.signer.publicKey, node.address_prefix),
    }));
    const callerAt = (address?: string) => keys.find((caller) => caller.address === address);
    const owner = callerAt(ownerAddress);
    // Default to a key that controls no real money: the owner if it is a development account, or
    // else the tab's own key. Any other key signs calls only after the user has selected it.
    const defaultCaller =
      owner?.source === "development" ? owner : keys.find(({ source }) => source === "guest")!;
    const choose = (address: string) => {
      choices.set(object, address);
      setChoice({ address });
    };
    const add = (name: string, signer: Key) => {
      fromFiles = [...fromFiles, { name, source: "file", signer }];
      choose(signer.address(node.address_prefix));
    };
    return {
      all: keys.filter((caller) => caller === callerAt(caller.address)),
      current: callerAt(choice.address) ?? defaultCaller,
      owner,
      choose,
      add,
    };
  }, [found, choice, ownerAddress]);
}
