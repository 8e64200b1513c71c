// Converts what a user has entered in the explorer's forms into the arguments of a method call.
//
// A form holds its unvalidated input as a `Draft`.
//
// Input that cannot be sent as it was typed is rejected instead of being adjusted. The one
// exception is that a decimal fraction becomes the nearest float.
import { bytesToHex } from "@noble/hashes/utils.js";
import { encode, formOf, type Plain } from "../../../../sdk/typescript/src/index.js";
import {
  areUnnamed,
  isNewtype,
  isNumber,
  type Named,
  payloadOf,
  type Scalar,
  shapeOf,
  type ShapeOf,
  type Type,
  type Variant,
} from "./description.js";

/**
 * An unvalidated value in the JSON form of docs/reference/data-types.md. Numbers are kept as
 * strings, so that JavaScript does not round them. Where a list or struct is expected, the draft
 * can also be a string that contains its JSON.
 */
export type Draft = null | boolean | string | Draft[] | { [name: string]: Draft };

/** An error in a draft. `path` has the field names and list indexes that lead to the bad part. */
export class DraftError extends Error {
  constructor(
    readonly reason: string,
    readonly path: string[] = [],
  ) {
    super(path.length > 0 ? `${path.join(".")}: ${reason}` : reason);
  }
}

/** The maximum number of inputs for a fixed-length array. A larger array is entered as JSON. */
const INPUTS_MAX = 32;

/**
 * Returns the initial draft for a type: zero, `false`, empty, or an enum's first variant. Lists of
 * numbers and large arrays become JSON strings, so that the form shows a single text box for them.
 */
export function blank(type: Type): Draft {
  const shape = shapeOf(type);
  switch (shape.is) {
    case "scalar":
      if (type === "unit") return null;
      if (type === "bool") return false;
      return isNumber(type) ? "0" : "";
    case "option":
      return null;
    case "list":
      if (inputCount(type) > INPUTS_MAX) return "[]";
      if (isNumber(shape.of))
        return `[${Array(shape.length ?? 0)
          .fill(0)
          .join(", ")}]`;
      return Array.from({ length: shape.length ?? 0 }, () => blank(shape.of));
    case "struct":
      return structDraft(
        shape.fields,
        shape.fields.map((field) => blank(field.type)),
      );
    case "enum":
      return shape.variants[0] ? blankVariant(shape.variants[0]) : "";
  }
}

/** Returns the initial draft for a variant: `"Name"`, or `{ Name: payload }` if it has fields. */
export const blankVariant = (variant: Variant): Draft =>
  variant.fields.length === 0 ? variant.name : { [variant.name]: blank(payloadOf(variant)) };

/** Combines the drafts of fields into an array for a tuple, or into an object for a struct. */
export const structDraft = (fields: Named[], parts: Draft[]): Draft =>
  areUnnamed(fields)
    ? parts
    : Object.fromEntries(fields.map(({ name }, index) => [name, parts[index]!]));

/**
 * Estimates how many inputs a blank form needs for a type, to compare with `INPUTS_MAX`. A struct
 * or enum counts as one in addition to its fields. Only an enum's first variant counts, because a
 * blank form selects that variant.
 */
function inputCount(type: Type): number {
  const shape = shapeOf(type);
  const sum = (fields: Named[]) =>
    fields.reduce((count, field) => count + inputCount(field.type), 1);
  if (shape.is === "list" && shape.length) return shape.length * inputCount(shape.of);
  if (shape.is === "enum") return sum(shape.variants[0]?.fields ?? []);
  return shape.is === "struct" ? sum(shape.fields) : 1;
}

/**
 * Validates a draft against `type`, and returns its value. Throws a `DraftError` if it is invalid.
 * `prefix` is the prefix that the network's addresses must have, such as `smtdev`.
 */
export function parse(type: Type, draft: Draft, prefix: string): Plain {
  const shape = shapeOf(type);
  switch (shape.is) {
    case "scalar":
      return parseScalar(shape.type, draft, prefix);
    case "option":
      return draft === null ? null : parse(shape.of, draft, prefix);
    case "list":
      return parseList(shape, typeof draft === "string" ? parseJson(draft) : draft, prefix);
    case "struct":
      return parseStruct(
        shape.fields,
        typeof draft === "string" ? parseJson(draft) : draft,
        prefix,
      );
    case "enum":
      return parseVariant(shape.variants, draft, prefix);
  }
}

function refuse(reason: string): never {
  throw new DraftError(reason);
}

/** Runs `read`, which parses the field or item `name`, and prepends `name` to an error's path. */
function withErrorPath(name: string, read: () => Plain): Plain {
  try {
    return read();
  } catch (error) {
    throw error instanceof DraftError ? new DraftError(error.reason, [name, ...error.path]) : error;
  }
}

const isObject = (draft: Draft): draft is Record<string, Draft> =>
  typeof draft === "object" && draft !== null && !Array.isArray(draft);

/**
 * Parses JSON into a draft, and avoids two ways in which `JSON.parse` loses input:
 * - It would round long numbers, so all numbers are put in quotes first.
 * - It would keep only the last of two equal keys. Each colon outside a string belongs to one key,
 *   so the text is rejected if it has more such colons than the result has keys.
 */
function parseJson(text: string): Draft {
  let keysLost = 0;
  const quoted = text.replace(/"(?:[^"\\]|\\.)*"|:|-?\d[\d.eE+-]*/g, (token) => {
    if (token === ":") keysLost++;
    return /^[":]/.test(token) ? token : `"${token}"`;
  });
  let draft: Draft;
  try {
    draft = JSON.parse(quoted, (_, part) => {
      if (isObject(part)) keysLost -= Object.keys(part).length;
      return part;
    });
  } catch {
    refuse("this is not valid JSON");
  }
  return keysLost === 0 ? draft : refuse("a key occurs twice");
}

/**
 * Parses a vector, array, set or map. Checks an array's length, and that a set's items or a map's
 * keys are distinct. A map can be entered as an object or as a list of pairs.
 */
function parseList({ of, length, distinct }: ShapeOf<"list">, draft: Draft, prefix: string): Plain {
  const drafts = distinct === "keys" && isObject(draft) ? Object.entries(draft) : draft;
  if (!Array.isArray(drafts)) refuse("enter a list in square brackets");
  if (length !== undefined && drafts.length !== length)
    refuse(`enter ${length} items, not ${drafts.length}`);
  const items = drafts.map((item, index) =>
    withErrorPath(`${index}`, () => parse(of, item, prefix)),
  );
  const identity = (item: Plain) =>
    bytesToHex(encode(distinct === "keys" ? (item as Plain[])[0]! : item));
  if (distinct && new Set(items.map(identity)).size < items.length)
    refuse(`two ${distinct} are equal`);
  return items;
}

/**
 * Parses a struct or tuple into the list of its fields' values. Unknown fields are rejected. A
 * field that is missing from a struct counts as `null`, so optional fields can be left out.
 */
function parseStruct(fields: Named[], draft: Draft, prefix: string): Plain {
  if (areUnnamed(fields)) {
    if (!Array.isArray(draft) || draft.length !== fields.length)
      refuse(`enter a list of ${fields.length} items`);
  } else if (!isObject(draft)) {
    refuse("enter the fields in curly brackets");
  }
  const given = new Map(Object.entries(draft));
  for (const name of given.keys())
    if (!fields.some((field) => field.name === name)) refuse(`there is no field ${name}`);
  return fields.map(({ name, type }) =>
    withErrorPath(name, () => parse(type, given.get(name) ?? null, prefix)),
  );
}

/** Splits an enum's draft into the variant's name and its payload, which is `null` if absent. */
export function variantParts(draft: Draft): [Draft, Draft] {
  const entries = isObject(draft) ? Object.entries(draft) : [];
  return entries.length === 1 ? entries[0]! : [draft, null];
}

/** Parses an enum value into its variant's index, or into `[index, ...fields]` if it has fields. */
function parseVariant(variants: Variant[], draft: Draft, prefix: string): Plain {
  const [name, payload] = variantParts(draft);
  const index = variants.findIndex((one) => one.name === name);
  const chosen =
    variants[index] ?? refuse(`choose one of ${variants.map((one) => one.name).join(", ")}`);
  if (chosen.fields.length === 0)
    return payload === null ? index : refuse(`${chosen.name} has no fields`);
  const value = withErrorPath(chosen.name, () => parse(payloadOf(chosen), payload, prefix));
  // If the variant has one unnamed field, `value` is that field. For any other, it is a list.
  return isNewtype(chosen) ? [index, value] : [index, ...(value as Plain[])];
}

/**
 * Parses a value without parts, such as a number or an address. `formOf` returns the client
 * library's codec for the type, which makes further checks. Its errors become `DraftError`s.
 */
function parseScalar(type: Scalar, draft: Draft, prefix: string): Plain {
  try {
    return formOf(type).write(scalarValue(type, draft), prefix);
  } catch (error) {
    refuse((error as Error).message);
  }
}

/**
 * Converts a scalar's draft to the JavaScript value that the client library's codec expects. A
 * `type` that is an object stands for a byte array of fixed length.
 */
function scalarValue(type: Scalar, draft: Draft): unknown {
  if (type === "unit") return draft === null ? undefined : refuse("enter null");
  if (type === "bool") return draft;
  if (type === "bytes" || typeof type === "object") return parseBytes(draft);
  if (typeof draft !== "string") refuse(isNumber(type) ? "enter a number" : "enter a text");
  // Encoding as UTF-8 would silently replace an unpaired surrogate with U+FFFD.
  if (/\p{Cs}/u.test(draft)) refuse("the text contains half of a surrogate pair");
  if (type === "string" || type === "char") return draft;
  if (type === "address") return draft.trim();
  return type === "f32" || type === "f64"
    ? toFloat(type, draft.trim())
    : toInteger(type, draft.trim());
}

/**
 * Validates bytes that were entered as a list of numbers or in hex. Returns the numbers, or the hex
 * digits without `0x`. The client library accepts both.
 */
function parseBytes(draft: Draft): unknown {
  if (Array.isArray(draft)) return draft.map((byte) => scalarValue("u8", byte));
  const digits =
    typeof draft === "string" ? /^(?:0x)?((?:[0-9a-f]{2})*)$/i.exec(draft.trim()) : null;
  return digits?.[1] ?? refuse("enter two hex digits for each byte");
}

/** Parses an integer within the range of `type`, such as `i8`. Types over 32 bits give a bigint. */
function toInteger(type: string, text: string): number | bigint {
  const bits = BigInt(type.slice(1));
  const min = type.startsWith("i") ? -(1n << (bits - 1n)) : 0n;
  const max = min + (1n << bits) - 1n;
  if (!/^-?\d+$/.test(text) || BigInt(text) < min || BigInt(text) > max)
    refuse(`enter a whole number from ${min} to ${max}`);
  return bits > 32n ? BigInt(text) : Number(BigInt(text));
}

/**
 * Parses a float. A number with a decimal point or an exponent becomes the nearest float, as in
 * Rust, but must not overflow, or underflow to zero. A plain integer must be exactly representable.
 */
function toFloat(type: "f32" | "f64", text: string): number {
  if (/^(NaN|-?Infinity)$/.test(text)) return Number(text);
  const digits =
    /^-?(\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.exec(text)?.[1] ??
    refuse("enter a number such as 1.5 or 2e-3");
  const value = type === "f32" ? Math.fround(Number(text)) : Number(text);
  if (!Number.isFinite(value) || (value === 0 && /[1-9]/.test(digits)))
    refuse(`this is outside the range of ${type}`);
  if (/^-?\d+$/.test(text) && BigInt(text) !== BigInt(value))
    refuse(`${type} would round this to ${BigInt(value)}`);
  return value;
}
