// Decodes and renders the memos of payments, for the payment page and for lists of payments.
//
// A memo is usually text. In a payment to an object, it can instead encode a method call. In a
// payment to the registry, it can order gas or storage.
import { hexToBytes } from "@noble/hashes/utils.js";
import { useContext } from "preact/hooks";
import { type Network } from "../../../../sdk/typescript/src/index.js";
import { readPurchase } from "../gas.js";
import { call, useAsked } from "../net.js";
import { Address, Foreign, isObject, memo, NetworkContext } from "../ui.js";
import { registryOf } from "../verify/program.js";
import { CallText } from "../workbench/call.js";
import { type Description } from "../workbench/description.js";

/**
 * Decodes a memo, given in hex, as a call: the byte 0xff, the method's id in four little-endian
 * bytes, and then the arguments. Returns `undefined` for any other memo.
 */
export function callOf(hex: string) {
  if (!/^ff([0-9a-f]{2}){4,}$/.test(hex)) return undefined;
  const bytes = hexToBytes(hex);
  return { method: new DataView(bytes.buffer).getUint32(1, true), arguments: bytes.subarray(5) };
}

const UNDESCRIBED: Description = { name: "", text: "", state: [], methods: [] };

/**
 * Fetches the current descriptions of `objects`, unverified, and returns a function that looks one
 * up by address. A description is empty while it is loading or if its request has failed, for
 * example because the object was removed.
 */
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

/**
 * Renders what a payment with the memo `hex` buys, such as "gas for the payer". Returns `undefined`
 * unless the network has prices, the payee is a registry, and the memo is an order.
 */
export function purchaseOf(hex: string, payee: string, network?: Network) {
  const purchase =
    network?.prices && isObject(payee)
      ? readPurchase(memo(hex), network.address_prefix)
      : undefined;
  // `registryOf` returns the address of the registry in the payee's shard.
  if (!purchase || registryOf(network!, payee) !== payee) return undefined;
  return (
    <>
      {purchase.goods} for {purchase.holder ? <Address of={purchase.holder} /> : "the payer"}
    </>
  );
}

/** Renders a memo as a call, a purchase or text. Pass `description` if the payee is an object. */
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
