// Reads tokens and collections of inscriptions, and keeps the user's list of them. No node can list
// what an account holds, because each object keeps its own records.
//
// An object's description and a token's decimals are verified. Its name and what an account holds
// are the answers of its getters, which are the endpoint's word.
import {
  addressBytes,
  type Network,
  type Page,
  type PageRange,
  type Plain,
  SharedObject,
  SmtError,
  t,
} from "../../../../sdk/typescript/src/index.js";
import { connection } from "../net.js";
import { Signal } from "../signal.js";
import { readAssets, writeAsset } from "../stored.js";
import { grouped, moneyText } from "../ui.js";
import { checkProgram } from "../verify/program.js";
import { checkEntry } from "../verify/signed.js";
import { isOutdated } from "../verify/verified.js";
import { type Description, type Method, typeName } from "../workbench/description.js";
import { headKey, isSingle } from "../workbench/entries.js";
import { typed } from "../workbench/notation.js";

/** An object's description, and what the wallet knows about its source. */
export interface Described {
  description: Description;
  /** Whether the object's owner has given up the right to replace its program. */
  isSealed?: boolean;
  /** Why the description may be wrong after all. */
  doubt?: "closed" | "outdated";
}

/** An object that has the interface of an asset. Anybody can give an object any name. */
export interface Asset {
  address: string;
  kind: keyof typeof INTERFACES;
  name: string;
  symbol: string;
  /** A token's decimals, if the wallet has verified them. Otherwise it counts smallest units. */
  decimals?: number;
}

/** The ids of the methods that the wallet calls. `smt_object::assets` defines them. */
const [METADATA, BALANCE, HOLDER, CONTENT, HELD_BY] = [1, 2, 2, 5, 6];
export const [TRANSFER, TRANSFER_AND_CALL] = [3, 4];

const COMMON = [
  "1 getter metadata() Metadata",
  "3 mutator transfer(Address,u64) ()",
  "4 mutator transfer_and_call(Address,u64,String,Option<u64>) ()",
];
const INTERFACES = {
  token: [...COMMON, "2 getter balance(Address) u64", "5 getter supply() u64"],
  inscriptions: [
    ...COMMON,
    "2 getter holder(u64) Address",
    "5 getter content(u64) Bytes",
    "6 getter held_by(Address,PageRange) Page<u64>",
  ],
};

const signature = ({ id, kind, name, arguments: given, returns }: Method) =>
  `${id} ${kind} ${name}(${given.map(({ type }) => typeName(type))}) ${typeName(returns)}`;

/** Fetches and verifies an object's description. It waits for a new object's first cut. */
export function describe(network: Network, object: string): Promise<Described> {
  return connection.repeat(async () => {
    const reported = await connection.call("smt_getObject", { object });
    if (network.isClosed && reported.program)
      return { description: JSON.parse(reported.description), doubt: "closed" };
    const { value, state } = await checkProgram(network, object);
    if (value.program !== reported.program)
      throw new SmtError("not_yet", "the signed state has another program than the node", true);
    return {
      description: JSON.parse(value.description),
      isSealed: value.isSealed ?? true,
      ...(isOutdated(state, network) && { doubt: "outdated" }),
    };
  });
}

/**
 * Fetches and verifies the decimals in a token's field `metadata`, because a getter's answer has no
 * proof. Returns `undefined` if they cannot be proven: the standard interface does not require that
 * field, and a closed network keeps it private. Throws if the endpoint withholds or forges a proof.
 */
async function storedDecimals(network: Network, token: string, { state: fields }: Description) {
  const field = fields.find(({ name }) => name === "metadata");
  if (network.isClosed || !field || !isSingle(field) || typeName(field.type) !== "Metadata")
    return undefined;
  const { value: entry, state } = await connection.repeat(() =>
    checkEntry(network, addressBytes(token, network.address_prefix), headKey(field)),
  );
  // An endpoint could otherwise replay a proof from before the decimals have changed.
  if (!entry.value || isOutdated(state, network)) return undefined;
  const { type, plain } = typed(field.type, entry.value);
  return type && (plain as Plain[])[2];
}

/** Returns the asset at `address`, or `undefined` if its description has no asset's interface. */
export async function assetOf(network: Network, address: string, description: Description) {
  const has = (wanted: string) => description.methods.map(signature).includes(wanted);
  const kind = (["token", "inscriptions"] as const).find((kind) => INTERFACES[kind].every(has));
  if (!kind) return undefined;
  const metadata = t.record({ name: t.string, symbol: t.string, decimals: t.u8 });
  const named = await new SharedObject(connection, address).ask(METADATA, t.tuple(), [], metadata);
  // The getter defines the decimals, so the field counts only if it agrees with the getter.
  const isVerified =
    kind === "token" && named.decimals === (await storedDecimals(network, address, description));
  return {
    ...named,
    decimals: isVerified ? named.decimals : undefined,
    address,
    kind,
  } satisfies Asset;
}

/** Fetches the asset at `address`. Throws if there is none. */
export async function findAsset(network: Network, address: string): Promise<Asset> {
  const asset = await assetOf(network, address, (await describe(network, address)).description);
  if (asset) return asset;
  throw new SmtError("no_asset", "the object is neither a token nor a collection of inscriptions");
}

/**
 * Formats a number of a token's smallest units. The word "tokens" keeps a symbol from passing for
 * the network's money, and a symbol such as `000 GLD` would pass for a part of the number.
 */
export const tokensText = ({ symbol, decimals }: Asset, units: bigint) =>
  decimals === undefined
    ? `${grouped(units)} of the token's smallest units`
    : moneyText(units, {
        decimals,
        name: /^[a-z]{1,12}$/i.test(symbol) ? `${symbol} tokens` : "tokens",
      });

export const tokensOf = ({ address }: Asset, holder: string): Promise<bigint> =>
  new SharedObject(connection, address).ask(BALANCE, t.tuple(t.address), [holder], t.u64);

/** Returns whether `holder` has so many of a token's units, or the inscription with this number. */
export async function holds(asset: Asset, holder: string, count: bigint): Promise<boolean> {
  if (asset.kind === "token") return (await tokensOf(asset, holder)) >= count;
  const collection = new SharedObject(connection, asset.address);
  return (await collection.ask(HOLDER, t.tuple(t.u64), [count], t.address)) === holder;
}

/** Fetches one page of the numbers of an account's inscriptions. */
export function inscriptionsOf(asset: Asset, holder: string, range: PageRange) {
  const cursor = t.option(t.bytes);
  return new SharedObject(connection, asset.address).ask(
    HELD_BY,
    t.tuple(t.address, t.record<PageRange>({ after: cursor, until: cursor, limit: t.u32 })),
    [holder, range],
    t.record<Page<bigint>>({ items: t.list(t.u64), next: cursor }),
  );
}

export const contentOf = ({ address }: Asset, number: bigint): Promise<Uint8Array> =>
  new SharedObject(connection, address).ask(CONTENT, t.tuple(t.u64), [number], t.bytes);

/** The addresses in the user's list, which all tabs share. */
export const assetList = new Signal<string[]>([]);

export function setListed(address: string, isListed: boolean): void {
  writeAsset(address, isListed);
  assetList.set(readAssets());
}
