// Works out what a request would do, and does it. The approval shows a `Plan`, and `carryOut` signs
// nothing that is not in it. A plan is made once, so it cannot change while the user reads it.
import { bytesToHex } from "@noble/hashes/utils.js";
import { placeOf } from "../../../../sdk/typescript/src/calls.js";
import { shardOf, shardWord } from "../../../../sdk/typescript/src/committee.js";
import { readGas } from "../../../../sdk/typescript/src/gas.js";
import {
  addressBytes,
  type Key,
  type Network,
  type Payment,
  type Plain,
  signedId,
  type SmtError,
  t,
  Wallet,
  type WalletRequest,
} from "../../../../sdk/typescript/src/index.js";
import { FUEL_MAX } from "../../../../sdk/typescript/src/calls.js";
import { checkTerms, isObject } from "../../../../sdk/typescript/src/payment.js";
import { idTimeMs } from "../../../../sdk/typescript/src/request.js";
import {
  argumentsIn,
  badRequest,
  checkRequest,
  termsIn,
} from "../../../../sdk/typescript/src/wallet-request.js";
import { type WalletReply } from "../../../../sdk/typescript/src/web-wallet.js";
import { CALL_GAS, LEAST_GAS, priceOf } from "../gas.js";
import { signingConnection } from "../net.js";
import { isCallable, methodOf, structOf } from "../workbench/description.js";
import { textOf, typed } from "../workbench/notation.js";
import {
  type Asset,
  assetOf,
  describe,
  type Described,
  findAsset,
  TRANSFER,
  TRANSFER_AND_CALL,
} from "./asset.js";

export interface Plan {
  request: WalletRequest;
  call?: Described & {
    /** The method and all its arguments, as in `buy { number: 7 }`. */
    text: string;
    /** The object, if it is an asset. */
    asset?: Asset;
    /** What the call gives away: a number of the token's units, or an inscription's number. */
    gift?: { to: string; count: bigint };
    usesOwnGas: boolean;
  };
  /** The asset that the wallet offers to add to the user's list. */
  asset?: Asset;
}

/** The longest text of a call that is shown. A longer one is refused, so that none is cut off. */
const CALL_LENGTH_MAX = 200_000;

/** Returns the later of this device's time and the certified time of an address's shard. */
const nowMs = async (network: Network, address: string) =>
  idTimeMs(await signingConnection(network).newId(address));

/** Makes the plan for a request, or throws why it is refused. Neither depends on the account. */
export async function planOf(network: Network, request: WalletRequest): Promise<Plan> {
  checkRequest({ ...request, id: undefined }, network, 0);
  if (request.id) checkRequest(request, network, await nowMs(network, request.payee!));
  const call = request.method === undefined ? undefined : await callIn(network, request);
  const asset = request.asset ? await findAsset(network, request.asset) : call?.asset;
  return { request, call, asset };
}

async function callIn(network: Network, request: WalletRequest): Promise<Plan["call"]> {
  const [object, prefix] = [request.payee!, network.address_prefix];
  const described = await describe(network, object);
  const method = methodOf(described.description, request.method!);
  if (method?.kind !== "mutator" || !isCallable(method))
    throw badRequest("the object has no such mutator");
  if (request.amount && !method.payable) throw badRequest("the method takes no money");
  const given = typed(structOf(method.arguments), argumentsIn(request));
  if (!given.type) throw badRequest("the arguments do not fit the method");
  const text = `${method.name} ${textOf(given, prefix)}`;
  if (text.length > CALL_LENGTH_MAX) throw badRequest("the arguments are too long to show");

  const asset = await assetOf(network, object, described.description);
  const [to, count] = given.plain as [Plain, Plain];
  const gift =
    asset && [TRANSFER, TRANSFER_AND_CALL].includes(method.id)
      ? { to: t.address.read(to, prefix), count: t.u64.read(count, prefix) }
      : undefined;
  const usesOwnGas = Boolean(
    network.prices && !request.amount && (request.ownGas || method.caller_pays),
  );
  return { ...described, text, asset, gift, usesOwnGas };
}

/** Returns the money for which `payer` has to buy gas before the call, or 0 if it has enough. */
export async function gasToBuy(network: Network, { request, call }: Plan, payer: string) {
  if (!call?.usesOwnGas) return 0n;
  const shard = shardWord(shardOf(addressBytes(request.payee!), network.level), network.level);
  const reply = await signingConnection(network).insist("smt_getResources", {
    address: payer,
    shard,
  });
  return readGas(reply).balance < CALL_GAS ? priceOf(LEAST_GAS, network.fee) : 0n;
}

export interface Attempt {
  network: Network;
  plan: Plan;
  key: Key;
  /** The request's id, or the one that the wallet has made for it. */
  id: string;
  /** The result of `gasToBuy` that the user has seen. */
  gasMoney: bigint;
  /** Whether the user wants to cancel the payment instead of making it. */
  isUnwanted: boolean;
  /** Receives the proof of the outcome, as soon as there is one. */
  proven(reply: WalletReply): void;
}

/**
 * Pays or calls. Returns the payment, or nothing for a call without money. Throws as
 * `Wallet.pay` and `SharedObject.change` do.
 */
export function carryOut(attempt: Attempt): Promise<Payment | void> {
  const request = { ...attempt.plan.request, id: attempt.id };
  return request.amount ? pay(attempt, request) : call(attempt, request);
}

async function pay({ network, key, isUnwanted, proven }: Attempt, request: WalletRequest) {
  const wallet = new Wallet(signingConnection(network), key);
  const [id, terms] = [signedId(request), termsIn(request)];
  // For an id that is used, `cancel` signs nothing and returns the receipt.
  const used = isUnwanted
    ? await wallet.cancel(id)
    : await wallet
        .pay(request.payee!, terms.amount, { id, memo: terms.memo, wait: "final" })
        .catch((error: SmtError) =>
          error.is("cancelled") ? wallet.cancel(id) : Promise.reject(error),
        );
  proven({ receipt: used.receipt });
  checkTerms(used, terms);
  return wallet.reach(used, isObject(terms.payee) ? "credited" : "final");
}

async function call({ network, plan, key, gasMoney, proven }: Attempt, request: WalletRequest) {
  const [connection, id, object] = [signingConnection(network), signedId(request), request.payee!];
  // A call that has expired only gets its verdict, which needs no gas.
  if (gasMoney > 0n && (await nowMs(network, object)) < placeOf(id).expiresMs) {
    // Reuse the call's id, so that the purchase happens once. Replicas track the ids of payments
    // and of calls separately, so the call can still use it.
    const options = { id, near: object };
    await new Wallet(connection, key).buyGas(
      key.address(network.address_prefix),
      gasMoney,
      options,
    );
  }
  const unsigned = {
    object,
    method: request.method!,
    arguments: argumentsIn(request),
    fuel: FUEL_MAX,
    payer: plan.call!.usesOwnGas ? ("caller" as const) : undefined,
    id,
  };
  const publicKey = bytesToHex(key.publicKey);
  await connection.calls().make(key, unsigned, {}, (proof) => proven({ ...proof, publicKey }));
}
