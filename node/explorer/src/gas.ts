// Helpers for showing and buying gas, used by the views of objects and payments.
//
// The first half estimates what an object's calls cost, and how long its gas will last. The second
// half writes and parses the memos of purchases: gas and storage are bought by paying the registry,
// with a memo that states what to buy and for whom. `docs/build/gas.md` explains gas, members and
// guests.
import { addressBytes, addressText, type Operation } from "../../../sdk/typescript/src/index.js";
import { PREFIXES } from "../../../sdk/typescript/src/key.js";

/** The amount of gas that the fee of one payment buys. This fixes the price of gas. */
export const FEE_GAS = 2_000_000n;
/** The maximum cost of a call. A node accepts a call only if its payer has this much gas. */
export const CALL_GAS = 64_000_000n;
/** The minimum gas balance after a purchase. The registry refuses a smaller purchase. */
export const LEAST_GAS = 2n * CALL_GAS;
/** The approximate cost of a chat message. Estimates use it when they have no past calls. */
export const SIMPLE_CALL_GAS = 190_000n;

interface GasInfo {
  /** The address that owns this gas. An object created by an object uses its creator's gas. */
  sponsor: string;
  balance: string;
  /** The part of the balance that guests' calls cannot use. */
  kept: string;
  /** The maximum gas per second for each member. */
  member_rate: string;
  /** The maximum gas per second for all guests together. */
  guests_rate: string;
  /** The maximum that a guest's call may cost at the moment. */
  guests_allowance: string;
  /** Whether scheduled calls are waiting for more gas. */
  waits_for_gas: boolean;
}

/** Reply of `smt_getResources`. */
export interface Resources {
  gas: GasInfo;
  storage: { units: number; deposit: string; used_bytes: string; capacity_bytes: string };
}

/** Returns the price of `gas` in base units of money, rounded up. `fee` is the payment fee. */
export const priceOf = (gas: bigint, fee: bigint) => (gas * fee + FEE_GAS - 1n) / FEE_GAS;

/**
 * Estimates how many calls of `cost` gas each can be made before `balance` falls below `CALL_GAS`.
 * The result is rounded down to two significant digits, because future calls will not cost exactly
 * the same.
 */
export function callsFor(balance: bigint, cost: bigint): bigint {
  const calls = balance < CALL_GAS ? 0n : (balance - CALL_GAS) / cost + 1n;
  const step = 10n ** BigInt(Math.max(0, String(calls).length - 2));
  return calls - (calls % step);
}

/**
 * A recent operation of an object, as input for the estimates. `payer` is set if the caller has
 * paid with its own gas. `origin` is the operation's cause: for example `signed` for a client's
 * call, `schedule` for a scheduled call, or `call` for a nested call from another object.
 */
export type Sample = Pick<Operation, "ordinal" | "origin" | "method" | "gas" | "payer"> & {
  hasFailed: boolean;
};

const meanOf = (samples: Sample[]) =>
  samples.reduce((sum, { gas }) => sum + gas!, 0n) / BigInt(samples.length);

/**
 * Returns the mean gas of the calls that the object itself has paid for, if there are any. Only
 * signed and scheduled calls count, because a message is prepaid by its sender, and a nested call
 * is paid for by its caller.
 */
export function usualCost(samples: Sample[]): bigint | undefined {
  const paid = samples.filter(
    ({ origin, payer, gas }) => gas && !payer && (origin === "signed" || origin === "schedule"),
  );
  return paid.length > 0 ? meanOf(paid) : undefined;
}

/**
 * Returns the number and the mean gas of each method's successful calls, the most expensive method
 * first. It skips nested calls, and operations with the method id 0, which name no method.
 */
export function methodCosts(samples: Sample[]): { method: number; calls: number; gas: bigint }[] {
  const runs = samples.filter(
    ({ origin, method, gas, hasFailed }) => gas && !hasFailed && origin !== "call" && method !== 0,
  );
  const costOf = (method: number) => {
    const own = runs.filter((sample) => sample.method === method);
    return { method, calls: own.length, gas: meanOf(own) };
  };
  return [...new Set(runs.map(({ method }) => method))]
    .map(costOf)
    .sort((one, other) => Number(other.gas - one.gas));
}

/**
 * Returns the memo that buys gas or storage for the address `holder`. For storage, `goods` is the
 * total number of units that the quota should have afterwards. The memo contains the address
 * without its prefix, such as `smtdev1`.
 */
export const purchaseMemo = (holder: string, goods: "gas" | number) =>
  `${holder.slice(holder.indexOf("1") + 1)} ${goods}`;

/**
 * Parses the memo of a payment to the registry, or returns `undefined` if it is not a purchase.
 * `holder` is the address that receives the goods, written with the network's address `prefix`. If
 * `holder` is absent, the payer receives them.
 */
export function readPurchase(
  memo: string,
  prefix: string,
): { goods: "gas" | "storage"; holder?: string } | undefined {
  if (memo === "gas" || memo === "storage") return { goods: memo };
  const [, address, wanted] = /^(\w{58})(?: (gas|\d+))?$/.exec(memo) ?? [];
  // The memo omits the address's prefix, but the address's checksum depends on it. The registry
  // accepts the checksum for the prefix of any kind of network, so try them all.
  for (const other of address ? Object.values(PREFIXES) : []) {
    try {
      return {
        goods: wanted === "gas" ? "gas" : "storage",
        holder: addressText(addressBytes(`${other}1${address}`), prefix),
      };
    } catch {
      continue;
    }
  }
  return undefined;
}
