// The arithmetic of gas, and the memos of payments to the registry. `docs/build/gas.md` explains both.
import { addressBytes, addressText, type Operation } from "../../../sdk/typescript/src/index.js";
import { PREFIXES } from "../../../sdk/typescript/src/key.js";

/** The gas that costs as much as the fee of a payment. */
export const FEE_GAS = 2_000_000n;
/** A call is accepted only while its payer has this much. */
export const CALL_GAS = 64_000_000n;
/** A purchase must leave at least this much. */
export const LEAST_GAS = 2n * CALL_GAS;
/** About what a chat message costs. */
export const SIMPLE_CALL_GAS = 190_000n;

/** Reply of `smt_getGas`. */
export interface GasInfo {
  sponsor: string;
  balance: string;
  kept: string;
  member_rate: string;
  guests_rate: string;
  guests_allowance: string;
  waits_for_gas: boolean;
}

/** In base units, rounded up. */
export const priceOf = (gas: bigint, fee: bigint) => (gas * fee + FEE_GAS - 1n) / FEE_GAS;

/** How many calls of one cost a balance pays for. From 100 on it keeps two digits, because the next calls will cost something else. */
export function callsFor(balance: bigint, cost: bigint): bigint {
  const calls = balance < CALL_GAS ? 0n : (balance - CALL_GAS) / cost + 1n;
  const step = 10n ** BigInt(Math.max(0, String(calls).length - 2));
  return calls - (calls % step);
}

export type Sample = Pick<Operation, "ordinal" | "origin" | "method" | "gas" | "payer"> & {
  hasFailed: boolean;
};

const meanOf = (samples: Sample[]) =>
  samples.reduce((sum, { gas }) => sum + gas!, 0n) / BigInt(samples.length);

/** The mean gas of the calls that the object has paid for. A message brings its own gas, and a nested call is paid by its caller. */
export function usualCost(samples: Sample[]): bigint | undefined {
  const paid = samples.filter(
    ({ origin, payer, gas }) => gas && !payer && (origin === "signed" || origin === "schedule"),
  );
  return paid.length > 0 ? meanOf(paid) : undefined;
}

/** The mean gas of each method's successful calls, the dearest method first. */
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

/** The memo that buys gas, or storage until the quota has so many units. */
export const purchaseMemo = (holder: string, goods: "gas" | number) =>
  `${holder.slice(holder.indexOf("1") + 1)} ${goods}`;

/** What a memo asks the registry for. Without a holder, it buys for the payer. The registry takes the checksum of any prefix. */
export function readPurchase(
  memo: string,
  prefix: string,
): { goods: "gas" | "storage"; holder?: string } | undefined {
  if (memo === "gas" || memo === "storage") return { goods: memo };
  const [, address, wanted] = /^(\w{58})(?: (gas|\d+))?$/.exec(memo) ?? [];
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
