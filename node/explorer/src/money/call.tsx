// A payment to an object can be a call. Its memo then holds the method and the arguments.
import { hexToBytes } from "@noble/hashes/utils.js";
import { useContext } from "preact/hooks";
import { type Network } from "../../../../sdk/typescript/src/index.js";
import { readPurchase } from "../gas.js";
import { call, useAsked } from "../net.js";
import { Address, Foreign, isObject, memo, NetworkContext } from "../ui.js";
import { registryOf } from "../verify/program.js";
import { CallText } from "../workbench/call.js";
import { type Description } from "../workbench/description.js";

/** The call in the memo of a payment to an object, if it has one. */
export function callOf(hex: string) {
  if (!/^ff([0-9a-f]{2}){4,}$/.test(hex)) return undefined;
  const bytes = hexToBytes(hex);
  return { method: new DataView(bytes.buffer).getUint32(1, true), arguments: bytes.subarray(5) };
}

const UNDESCRIBED: Description = { name: "", text: "", state: [], methods: [] };

/** The present descriptions of some objects, as the node reports them. An object that is gone has no methods. */
export function useDescriptions(objects: string[]): (object: string) => Description {
  const distinct = [...new Set(objects)].sort();
  const describe = async (object: string): Promise<Description> =>
    JSON.parse((await call<{ description: string }>("smt_getObject", { object })).description);
  const { reply } = useAsked(
    () => Promise.all(distinct.map((object) => describe(object).catch(() => UNDESCRIBED))),
    distinct.join(),
  );
  return (object) => reply?.[distinct.indexOf(object)] ?? UNDESCRIBED;
}

/** What a payment asks for, if its payee is a registry. */
export function purchaseOf(hex: string, payee: string, network?: Network) {
  const purchase =
    network?.prices && isObject(payee)
      ? readPurchase(memo(hex), network.address_prefix)
      : undefined;
  if (!purchase || registryOf(network!, payee) !== payee) return undefined;
  return (
    <>
      {purchase.goods} for {purchase.holder ? <Address of={purchase.holder} /> : "the payer"}
    </>
  );
}

/** A memo as text, as a purchase or as a call. `description` is that of the payee, if that is an object. */
export function Memo({
  hex,
  payee,
  description,
}: {
  hex: string;
  payee: string;
  description?: Description;
}) {
  const [called, network] = [callOf(hex), useContext(NetworkContext)];
  if (!description || !called)
    return purchaseOf(hex, payee, network) ?? <Foreign text={memo(hex)} />;
  return network ? <CallText of={called} description={description} /> : <i class="quiet">a call</i>;
}
