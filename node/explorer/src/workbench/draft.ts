// Turns what was typed into arguments. A value is sent exactly as it was typed, or it is refused.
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
 * A value in the JSON form of docs/reference/data-types.md, not checked yet. Numbers are texts, so that none is rounded on its way.
 * A text in place of a list or a struct is its JSON.
 */
export type Draft = null | boolean | string | Draft[] | { [name: string]: Draft };

/** Says which part of a draft is wrong. */
export class Mistake extends Error {
  constructor(
    readonly reason: string,
    readonly path: string[] = [],
  ) {
    super(path.length > 0 ? `${path.join(".")}: ${reason}` : reason);
  }
}

/** An array that would need more inputs is typed as JSON. */
const INPUTS_MAX = 32;

/** What a form starts with. */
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

export const blankVariant = (variant: Variant): Draft =>
  variant.fields.length === 0 ? variant.name : { [variant.name]: blank(payloadOf(variant)) };

export const structDraft = (fields: Named[], parts: Draft[]): Draft =>
  areUnnamed(fields)
    ? parts
    : Object.fromEntries(fields.map(({ name }, place) => [name, parts[place]!]));

function inputCount(type: Type): number {
  const shape = shapeOf(type);
  const sum = (fields: Named[]) =>
    fields.reduce((count, field) => count + inputCount(field.type), 1);
  if (shape.is === "list" && shape.length) return shape.length * inputCount(shape.of);
  if (shape.is === "enum") return sum(shape.variants[0]?.fields ?? []);
  return shape.is === "struct" ? sum(shape.fields) : 1;
}

/** The value of a draft, ready for CBOR. Throws a `Mistake`. `prefix`: that of the network's addresses. */
export function parse(type: Type, draft: Draft, prefix: string): Plain {
  const shape = shapeOf(type);
  switch (shape.is) {
    case "scalar":
      return scalar(shape.type, draft, prefix);
    case "option":
      return draft === null ? null : parse(shape.of, draft, prefix);
    case "list":
      return list(shape, typeof draft === "string" ? parseJson(draft) : draft, prefix);
    case "struct":
      return struct(shape.fields, typeof draft === "string" ? parseJson(draft) : draft, prefix);
    case "enum":
      return variant(shape.variants, draft, prefix);
  }
}

function refuse(reason: string): never {
  throw new Mistake(reason);
}

function within(name: string, read: () => Plain): Plain {
  try {
    return read();
  } catch (error) {
    throw error instanceof Mistake ? new Mistake(error.reason, [name, ...error.path]) : error;
  }
}

const isObject = (draft: Draft): draft is Record<string, Draft> =>
  typeof draft === "object" && draft !== null && !Array.isArray(draft);

/** Unlike `JSON.parse`, it keeps all digits of a number, and does not drop the first of two equal keys. */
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

function list({ of, length, distinct }: ShapeOf<"list">, draft: Draft, prefix: string): Plain {
  const drafts = distinct === "keys" && isObject(draft) ? Object.entries(draft) : draft;
  if (!Array.isArray(drafts)) refuse("enter a list in square brackets");
  if (length !== undefined && drafts.length !== length)
    refuse(`enter ${length} items, not ${drafts.length}`);
  const items = drafts.map((item, place) => within(`${place}`, () => parse(of, item, prefix)));
  const identity = (item: Plain) =>
    bytesToHex(encode(distinct === "keys" ? (item as Plain[])[0]! : item));
  if (distinct && new Set(items.map(identity)).size < items.length)
    refuse(`two ${distinct} are equal`);
  return items;
}

function struct(fields: Named[], draft: Draft, prefix: string): Plain {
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
    within(name, () => parse(type, given.get(name) ?? null, prefix)),
  );
}

/** The name of a variant, and what follows it. */
export function variantParts(draft: Draft): [Draft, Draft] {
  const entries = isObject(draft) ? Object.entries(draft) : [];
  return entries.length === 1 ? entries[0]! : [draft, null];
}

function variant(variants: Variant[], draft: Draft, prefix: string): Plain {
  const [name, payload] = variantParts(draft);
  const place = variants.findIndex((one) => one.name === name);
  const chosen =
    variants[place] ?? refuse(`choose one of ${variants.map((one) => one.name).join(", ")}`);
  if (chosen.fields.length === 0)
    return payload === null ? place : refuse(`${chosen.name} has no fields`);
  const value = within(chosen.name, () => parse(payloadOf(chosen), payload, prefix));
  return isNewtype(chosen) ? [place, value] : [place, ...(value as Plain[])];
}

function scalar(type: Scalar, draft: Draft, prefix: string): Plain {
  try {
    return formOf(type).write(scalarValue(type, draft), prefix);
  } catch (error) {
    refuse((error as Error).message);
  }
}

function scalarValue(type: Scalar, draft: Draft): unknown {
  if (type === "unit") return draft === null ? undefined : refuse("enter null");
  if (type === "bool") return draft;
  if (type === "bytes" || typeof type === "object") return bytes(draft);
  if (typeof draft !== "string") refuse(isNumber(type) ? "enter a number" : "enter a text");
  // UTF-8 would turn it into U+FFFD.
  if (/\p{Cs}/u.test(draft)) refuse("the text contains half of a surrogate pair");
  if (type === "string" || type === "char") return draft;
  if (type === "address") return draft.trim();
  return type === "f32" || type === "f64" ? float(type, draft.trim()) : integer(type, draft.trim());
}

function bytes(draft: Draft): unknown {
  if (Array.isArray(draft)) return draft.map((byte) => scalarValue("u8", byte));
  const digits =
    typeof draft === "string" ? /^(?:0x)?((?:[0-9a-f]{2})*)$/i.exec(draft.trim()) : null;
  return digits?.[1] ?? refuse("enter two hex digits for each byte");
}

function integer(type: string, text: string): number | bigint {
  const bits = BigInt(type.slice(1));
  const min = type.startsWith("i") ? -(1n << (bits - 1n)) : 0n;
  const max = min + (1n << bits) - 1n;
  if (!/^-?\d+$/.test(text) || BigInt(text) < min || BigInt(text) > max)
    refuse(`enter a whole number from ${min} to ${max}`);
  return bits > 32n ? BigInt(text) : Number(BigInt(text));
}

/** A fraction becomes the nearest float, as in Rust. A whole number has to fit exactly. */
function float(type: "f32" | "f64", text: string): number {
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
