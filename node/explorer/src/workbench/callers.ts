// The keys in whose name this page can call.
import { useMemo, useState } from "preact/hooks";
import { addressOf, BrowserKey, Key, type Signer } from "../../../../sdk/typescript/src/index.js";
import { storedKey } from "../money/key.js";
import { connection, useAsked } from "../net.js";
import { type NodeInfo } from "../rpc.js";
import { developed, devSigner, devStatus } from "./dev.js";

export interface Caller {
  name: string;
  source: "guest" | "object dev" | "development" | "wallet" | "file";
  signer: Signer;
  address: string;
}

type Held = Omit<Caller, "address">;

/** A key for this tab, so that two tabs are two users. Where the browser cannot store one, it lasts until the page is reloaded. */
async function openGuest(): Promise<Held> {
  const open = async () =>
    BrowserKey.open((sessionStorage["smt guest"] ??= `guest ${crypto.randomUUID()}`));
  return { name: "Guest", source: "guest", signer: await open().catch(Key.make) };
}

function walletKeys(): Held[] {
  const signer = storedKey();
  return signer ? [{ name: "Your wallet", source: "wallet", signer }] : [];
}

async function serverKeys(object: string): Promise<Held[]> {
  const key = object === developed && (await devStatus()).owner_key;
  return key ? [{ name: "object dev", source: "object dev", signer: devSigner(key) }] : [];
}

const DEVELOPMENT_KEYS_MAX = 100;

async function developmentKeys({ address_prefix }: NodeInfo): Promise<Held[]> {
  if (address_prefix !== "smtdev") return [];
  const { accounts } = await connection.insist<{ accounts: { name: string; secret: string }[] }>(
    "smt_getDevelopmentAccounts",
  );
  return accounts
    .slice(0, DEVELOPMENT_KEYS_MAX)
    .map(({ name, secret }) => ({ name, source: "development", signer: Key.import(secret) }));
}

// These outlive a view, so that the caller stays the same on the way to an operation and back.
let guest: Promise<Held> | undefined;
let fromFiles: Held[] = [];
const choices = new Map<string, string>();

async function findKeys(object: string, node: NodeInfo): Promise<Held[]> {
  const sources = await Promise.allSettled([
    (guest ??= openGuest()),
    walletKeys(),
    developmentKeys(node),
    serverKeys(object),
  ]);
  return sources.flatMap((source) => (source.status === "fulfilled" ? source.value : []));
}

export interface Callers {
  all: Caller[];
  current: Caller;
  owner?: Caller;
  choose(address: string): void;
  /** Keeps a key until the page is closed, and chooses it. */
  add(name: string, key: Key): void;
}

export function useCallers(
  object: string,
  ownerAddress: string | undefined,
  node: NodeInfo,
): Callers | undefined {
  const { reply: found } = useAsked(() => findKeys(object, node), object);
  const [choice, setChoice] = useState({ address: choices.get(object) });
  return useMemo(() => {
    if (!found) return undefined;
    const keys = [...fromFiles, ...found].map((held) => ({
      ...held,
      address: addressOf(held.signer.publicKey, node.address_prefix),
    }));
    const at = (address?: string) => keys.find((caller) => caller.address === address);
    const owner = at(ownerAddress);
    // A key that may be worth something signs calls only after the user has chosen it.
    const usual =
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
      all: keys.filter((caller) => caller === at(caller.address)),
      current: at(choice.address) ?? usual,
      owner,
      choose,
      add,
    };
  }, [found, choice, ownerAddress]);
}
