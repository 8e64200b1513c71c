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

/** The reply, unless the node knows no such thing. A node that does not answer has not said that, so this throws. */
const lookUp = <T>(method: string, params: object = {}) =>
  call<T>(method, params).catch((error) =>
    error instanceof SmtError && !error.is("disconnected", "no_answer")
      ? undefined
      : Promise.reject(error),
  );

const listedObjects = async () => (await lookUp<Activity>("smt_getActivity"))?.objects ?? [];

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
    // The view of a payment explains that the node does not know it, and waits for it.
  ]).catch(() => href("payment", id));
}

/** A shard (`0.2`), a triangle (`0`), or a replica (`0.2/1`). */
function byPlace(text: string, { level, committee_size }: NodeInfo): Match[] {
  const [, word = "", replica] = /^([^/]+)(?:\/(\d+))?$/.exec(text) ?? [];
  if (!isWord(word)) return [];
  const depth = tritsOf(word).length;
  if (depth === level && Number(replica ?? 0) < committee_size)
    return [{ name: `Shard ${word}`, to: href("shard", word) }];
  return depth < level && !replica
    ? [{ name: `Triangle ${word}`, to: href("triangle", word) }]
    : [];
}

/** Each shard counts for itself. The node answers with the first shard that has the ordinal. */
async function byOrdinal(ordinal: bigint): Promise<Match[]> {
  const operation = await lookUp<{ id: string; object: string }>("smt_getOperationAt", {
    ordinal: String(ordinal),
  });
  return operation
    ? [{ name: `Operation ${ordinal}`, to: href("object", operation.object, operation.id) }]
    : [];
}

async function byEpoch(epoch: bigint, { shard }: NodeInfo): Promise<Match[]> {
  const snapshot = await lookUp("smt_getSnapshot", { shard, epoch: String(epoch) });
  return snapshot
    ? [{ name: `Epoch ${epoch} of shard ${shard}`, to: href("shard", shard, epoch) }]
    : [];
}

/** Anybody can give a program any name, so built-in objects and development accounts come first. */
async function byName(name: string, info: NodeInfo): Promise<Match[]> {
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

/** All that a text may stand for. Throws what is wrong with a mistyped address. */
export async function find(typed: string, info: NodeInfo): Promise<Match[]> {
  // The page shows numbers in groups, and they may be pasted like that.
  const text = typed.toLowerCase().replace(/\s/g, "");
  if (hasViewingKey(text)) return [{ name: "", to: href("secret") }];
  const hash = hashOf(text);
  if (hash)
    return [{ name: text, to: hash === info.genesis_hash ? href("proof") : await byHash(hash) }];
  if (/^smt(dev|test)?1/.test(text)) {
    addressBytes(text, info.address_prefix);
    return [{ name: text, to: href(isObject(text) ? "object" : "account", text) }];
  }
  const places = byPlace(text, info);
  if (/^#\d{1,19}$/.test(text)) return byOrdinal(BigInt(text.slice(1)));
  if (/^\d{1,19}$/.test(text))
    return (
      await Promise.all([places, byOrdinal(BigInt(text)), byEpoch(BigInt(text), info)])
    ).flat();
  return places.length > 0 ? places : byName(text, info);
}
