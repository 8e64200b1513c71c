// Amounts in the name and decimals that the genesis gives money. They are converted as text, so nothing is ever rounded.
import { type Currency } from "../../../../sdk/typescript/src/index.js";
import { grouped } from "./format.js";

const AMOUNT_MAX = 2n ** 64n - 1n;

/** Base units as "1 234.5 GOLD". Without a currency they stay a whole number. */
export function moneyText(units: string | bigint, currency?: Currency): string {
  if (!currency) return grouped(units);
  const digits = String(units).padStart(currency.decimals + 1, "0");
  const point = digits.length - currency.decimals;
  const fraction = digits.slice(point).replace(/0+$/, "");
  return `${grouped(digits.slice(0, point))}${fraction && `.${fraction}`}\u00a0${currency.name}`;
}

/** The base units of an amount that the user has typed. It throws a `RangeError` unless the text is exactly an amount that can be paid. */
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
