// The logic behind the search box. `find` tells from the form of the text what it could be, such as
// a hash, an address or a number, queries the node if necessary, and returns links to views.
import { addressBytes, SmtError } from "../../../../sdk/typescript/src/index.js";
import { call } from "../net.js";
import { type Activity } from "../overview/activity.js";
import { isWord, tritsOf } from "../overview/hierarchy.js";
import { type DevelopmentAccount, type NodeInfo } from "../rpc.js";
import { hashOf, hasViewingKey, href, isObject } from "../ui.js";

export interface Match {
  name: string;
  to: string;
}

/**
 * Calls an RPC method, and treats an error reply as "not found" by returning `undefined`. Throws if
 * the node does not reply at all, because the item might still exist.
 */
const lookUp = <T>(method: string, params: object = {}) =>
  call<T>(method, params).catch((error) =>
    error instanceof SmtError && !error.is("disconnected", "no_answer")
      ? undefined
      : Promise.reject(error),
  );

/** Fetches the 20 busiest objects. Other objects cannot be found by their program's name. */
const listedObjects = async () => (await lookUp<Activity>("smt_getActivity"))?.objects ?? [];

/**
 * Returns the link to the payment, operation or program with this id or hash. All three look alike,
 * so they are looked up in parallel, and the first success wins.
 */
function byHash(id: string): Promise<string> {
  return Promise.any([
    call("smt_getTransaction", { id }).then(() => href("payment", id)),
    call<{ object: string }>("smt_getOperation", { id }).then(({ object }) =>
      href("object", object, id),
    ),
    listedObjects()
      .then(
        (objects) =>
          objects.some(({ program }) => program === id) || call("smt_getProgram", { program: id }),
      )
      .then(() => href("program", id)),
    // If nothing is found, open the payment view, which reports the unknown id and keeps polling.
  ]).catch(() => href("payment", id));
}

/**
 * Matches the name of a shard (`0.2` in a network of nine shards), a triangle (`0`) or a replica
 * (`0.2/1`). A replica has no view of its own, so it leads to its shard.
 */
function byPlace(text: string, { level, committee_size }: NodeInfo): Match[] {
  const [, place = "", replica] = /^([^/]+)(?:\/(\d+))?$/.exec(text) ?? [];
  // `isWord` accepts trits that are joined by dots, and `root` for the whole network.
  if (!isWord(place)) return [];
  const depth = tritsOf(place).length;
  if (depth === level && Number(replica ?? 0) < committee_size)
    return [{ name: `Shard ${place}`, to: href("shard", place) }];
  return depth < level && !replica
    ? [{ name: `Triangle ${place}`, to: href("triangle", place) }]
    : [];
}

/**
 * Finds the operation with this ordinal. Each shard numbers its operations separately, so several
 * may match. The node returns the operation from the first shard that has the ordinal.
 */
async function byOrdinal(ordinal: bigint): Promise<Match[]> {
  const operation = await lookUp<{ id: string; object: string }>("smt_getOperation", {
    ordinal: String(ordinal),
  });
  return operation
    ? [{ name: `Operation ${ordinal}`, to: href("object", operation.object, operation.id) }]
    : [];
}

/** Matches an epoch of the node's own shard, if the node has that epoch's snapshot header. */
async function byEpoch(epoch: bigint, { shard }: NodeInfo): Promise<Match[]> {
  const snapshot = await lookUp("smt_getSnapshot", { shard, epoch: String(epoch) });
  return snapshot
    ? [{ name: `Epoch ${epoch} of shard ${shard}`, to: href("shard", shard, epoch) }]
    : [];
}

/**
 * Finds a built-in object, a funded account of a development network, or the busy objects whose
 * program has this name. Programs are tried last, because anybody can give a program any name.
 */
async function byName(name: string, info: NodeInfo): Promise<Match[]> {
  // `info.object` is the address of the shard's built-in key-value table.
  const builtIn = name === "table" ? info.object : name === "registry" ? info.registry : undefined;
  if (builtIn) return [{ name, to: href("object", builtIn) }];
  const [funded, objects] = await Promise.all([
    lookUp<{ accounts: DevelopmentAccount[] }>("smt_getDevelopmentAccounts"),
    listedObjects(),
  ]);
  const account = funded?.accounts.find((account) => account.name === name);
  if (account) return [{ name, to: href("account", account.address) }];
  return objects
    .filter((object) => object.name.toLowerCase() === name)
    .map(({ name, object }) => ({
      name: `${name} …${object.slice(-6)}`,
      to: href("object", object),
    }));
}

/**
 * Returns everything that the search text could refer to. Throws if the text is a mistyped address,
 * or if a lookup by name or number gets no reply.
 */
export async function find(typed: string, info: NodeInfo): Promise<Match[]> {
  // Remove all spaces, because a number that is copied from the page has them between its digits.
  const text = typed.toLowerCase().replace(/\s/g, "");
  // A viewing key reveals an account's private payments, so it must not be sent to the node. The
  // view `secret` only shows a warning.
  if (hasViewingKey(text)) return [{ name: "", to: href("secret") }];
  // `hashOf` recognises 64 hex digits. It does not hash anything.
  const hash = hashOf(text);
  if (hash)
    return [{ name: text, to: hash === info.genesis_hash ? href("proof") : await byHash(hash) }];
  if (/^smt(dev|test)?1/.test(text)) {
    // Called only to validate the address.
    addressBytes(text, info.address_prefix);
    return [{ name: text, to: href(isObject(text) ? "object" : "account", text) }];
  }
  const places = byPlace(text, info);
  // `#42` is always an ordinal. A bare number could also be an epoch, a shard or a triangle.
  if (/^#\d{1,19}$/.test(text)) return byOrdinal(BigInt(text.slice(1)));
  if (/^\d{1,19}$/.test(text))
    return (
      await Promise.all([places, byOrdinal(BigInt(text)), byEpoch(BigInt(text), info)])
    ).flat();
  return places.length > 0 ? places : byName(text, info);
}
