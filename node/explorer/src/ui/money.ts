// Formats and parses amounts of money for the explorer's views.
//
// The ledger counts money in integer base units. A network's genesis can also define a currency,
// with a name and a number of decimals: with two decimals, 150 base units are "1.5 GOLD". The
// conversions work on strings of digits, so they never round.
import { type Currency } from "../../../../sdk/typescript/src/index.js";
import { grouped } from "./format.js";

const AMOUNT_MAX = 2n ** 64n - 1n;

/** Formats base units as in "1 234.5 GOLD", or as a plain integer if there is no currency. */
export function moneyText(units: string | bigint, currency?: Currency): string {
  if (!currency) return grouped(units);
  const digits = String(units).padStart(currency.decimals + 1, "0");
  const point = digits.length - currency.decimals;
  const fraction = digits.slice(point).replace(/0+$/, "");
  return `${grouped(digits.slice(0, point))}${fraction && `.${fraction}`}\u00a0${currency.name}`;
}

/**
 * Converts an amount that the user has typed to base units. Throws a `RangeError` if the amount is
 * malformed, is zero, has more decimals than the currency, or does not fit in 64 bits.
 */
export function parseMoney(text: string, currency?: Currency): bigint {
  const decimals = currency?.decimals ?? 0;
  const [, whole, fraction = ""] = /^(\d{1,20})(?:\.(\d+))?$/.exec(text.trim()) ?? [];
  const units =
    whole && fraction.length <= decimals ? BigInt(whole + fraction.padEnd(decimals, "0")) : 0n;
  if (units > AMOUNT_MAX)
    throw new RangeError(`the amount can be at most ${moneyText(AMOUNT_MAX, currency)}`);
  if (units > 0n) return units;
  throw new RangeError(
    decimals === 0
      ? "the amount must be a whole number above 0"
      : `the amount must be a number above 0, such as 2.5, with at most ${decimals} digits after the point`,
  );
}
