// Decodes a program's values and formats them for the explorer, much as Rust's `Debug` would.
//
// `typed` decodes CBOR into a `Plain`, in which a struct is just an array of its fields, and checks
// it against the type that the program declares. `tokens` then formats the value as a sequence of
// tokens, which value.tsx colours and truncates. Both the value and the type are untrusted, so the
// work is limited.
//
// Throughout this file, `prefix` is the prefix of the network's addresses, such as `smtdev`.
import { bytesToHex } from "@noble/hashes/utils.js";
import { decode, formOf, type Plain } from "../../../../sdk/typescript/src/index.js";
import {
  areUnnamed,
  type Named,
  type Scalar,
  shapeOf,
  type ShapeOf,
  type Type,
} from "./description.js";
import { type Picture, pictureOf } from "./picture.js";

export interface Token {
  /** A `sign` is punctuation, a `name` labels a field, and a `word` is a variant or a boolean. */
  kind: "sign" | "name" | "word" | "number" | "text" | "bytes" | "address";
  text: string;
  /** Set if the token stands for bytes that are an image file. */
  picture?: Picture;
}

/** A decoded value with its type. If `type` is absent, the value is shown as plain CBOR data. */
export interface Typed {
  type?: Type;
  plain: Plain;
}

/**
 * Decodes `bytes` with `read`, and attaches `type` if the value matches it. Otherwise returns the
 * value without a type, or the raw bytes if they cannot be decoded or are nested too deeply.
 *
 * It never throws, because mismatches are to be expected: the network does not enforce a program's
 * declared types, and an upgrade can change them.
 */
export function typed(type: Type | undefined, bytes: Uint8Array, read = decode): Typed {
  try {
    const plain = read(bytes);
    return type && fits(type, plain, { steps: STEPS_FREE + STEPS_PER_BYTE * bytes.length })
      ? { type, plain }
      : { plain: isWithinDepth(plain, DEPTH_MAX) ? plain : bytes };
  } catch {
    return { plain: bytes };
  }
}

const DEPTH_MAX = 40;
/**
 * The budget for checking a value's type: a fixed number of steps, plus some for each byte. A value
 * that exceeds it is shown without its type. The value's size alone would not limit the work, since
 * one byte can encode a struct with a thousand omitted optional fields.
 */
const [STEPS_FREE, STEPS_PER_BYTE] = [10_000, 8];
/** The length after which `textOf` stops. One byte can encode a variant with a very long name. */
const TEXT_LENGTH_MAX = 1_000_000;

/** The number of calls of `fits` that are still allowed for the value being checked. */
interface Budget {
  steps: number;
}

const isWithinDepth = (plain: Plain, depth: number): boolean =>
  !Array.isArray(plain) || (depth > 0 && plain.every((part) => isWithinDepth(part, depth - 1)));

/** Returns an enum value as `[index, ...fields]`. CBOR has a bare index if there are no fields. */
export const variantOf = (plain: Plain) =>
  (Array.isArray(plain) ? plain : [plain]) as [number, ...Plain[]];

/** Returns whether `plain` can be shown as a value of `type`, or false if the budget runs out. */
function fits(type: Type, plain: Plain, budget: Budget): boolean {
  if (--budget.steps < 0) return false;
  const shape = shapeOf(type);
  switch (shape.is) {
    case "scalar":
      return scalarFits(shape.type, plain);
    case "option":
      return plain === null || fits(shape.of, plain, budget);
    case "list":
      return Array.isArray(plain) && plain.every((item) => fits(shape.of, item, budget));
    case "struct":
      return fieldsFit(shape.fields, plain, budget);
    case "enum": {
      const [index, ...parts] = variantOf(plain);
      return (
        typeof index === "number" &&
        index in shape.variants &&
        fieldsFit(shape.variants[index]!.fields, parts, budget)
      );
    }
  }
}

/**
 * Returns whether `parts` matches the fields of a struct or variant. Missing fields count as
 * `None`, because an upgrade can append optional fields that older values lack.
 */
const fieldsFit = (fields: Named[], parts: Plain, budget: Budget) =>
  Array.isArray(parts) &&
  parts.length <= fields.length &&
  fields.every(({ type }, index) => fits(type, parts[index] ?? null, budget));

/**
 * Returns whether `plain` is a value of a type without parts, such as a number or string. For most
 * types, the test is whether the client library's decoder, from `formOf`, accepts it.
 */
function scalarFits(type: Scalar, plain: Plain): boolean {
  if (type === "unit") return plain === null;
  if (type === "address") return plain instanceof Uint8Array && plain.length === 32;
  try {
    formOf(type).read(plain, "");
    return true;
  } catch {
    return false;
  }
}

/** Returns the field at `index` of a decoded struct, with its type. A missing field is `None`. */
export const partOf = (fields: Named[], struct: Plain, index: number): Typed => ({
  type: fields[index]!.type,
  plain: (struct as Plain[])[index] ?? null,
});

/** Formats a value as one string, which is cut off with "…" once it exceeds `TEXT_LENGTH_MAX`. */
export function textOf(value: Typed, prefix: string): string {
  let whole = "";
  for (const { text } of tokens(value, prefix)) {
    if (whole.length > TEXT_LENGTH_MAX) return `${whole} …`;
    whole += text;
  }
  return whole;
}

const punctuation = (text: string): Token => ({ kind: "sign", text });

/**
 * Yields a value's tokens lazily, so that a caller who shows only the beginning can stop early.
 * `Some(x)` is written as just `x`.
 */
export function* tokens({ type, plain }: Typed, prefix: string): Generator<Token> {
  const shape = type && shapeOf(type);
  switch (shape?.is) {
    case undefined:
      return yield* Array.isArray(plain)
        ? enclosed("[", plain, "]", (item) => tokens({ plain: item }, prefix))
        : [untypedToken(plain)];
    case "scalar":
      return yield scalarToken(shape.type, plain, prefix);
    case "option":
      return yield* tokens(plain === null ? { plain } : { type: shape.of, plain }, prefix);
    case "list":
      return yield* listTokens(shape, plain as Plain[], prefix);
    case "struct":
      return yield* structTokens(shape.fields, plain, prefix);
    case "enum": {
      const [index, ...parts] = variantOf(plain);
      const { name, fields } = shape.variants[index]!;
      yield { kind: "word", text: areUnnamed(fields) ? name : `${name} ` };
      if (fields.length > 0) yield* structTokens(fields, parts, prefix);
    }
  }
}

function* enclosed<T>(
  open: string,
  items: T[],
  close: string,
  write: (item: T, index: number) => Iterable<Token>,
): Generator<Token> {
  yield punctuation(open);
  for (const [index, item] of items.entries()) {
    if (index > 0) yield punctuation(", ");
    yield* write(item, index);
  }
  yield punctuation(close);
}

/** Formats a list as `[a, b]`. A list of pairs with distinct keys is a map: `{key: value}`. */
function listTokens(
  { of, distinct }: ShapeOf<"list">,
  items: Plain[],
  prefix: string,
): Iterable<Token> {
  if (distinct !== "keys")
    return enclosed("[", items, "]", (plain) => tokens({ type: of, plain }, prefix));
  const { fields } = shapeOf(of) as ShapeOf<"struct">;
  return enclosed("{", items, "}", function* (pair) {
    yield* tokens(partOf(fields, pair, 0), prefix);
    yield punctuation(": ");
    yield* tokens(partOf(fields, pair, 1), prefix);
  });
}

function structTokens(fields: Named[], parts: Plain, prefix: string): Iterable<Token> {
  if (areUnnamed(fields))
    return enclosed("(", fields, ")", (_, index) => tokens(partOf(fields, parts, index), prefix));
  return enclosed("{ ", fields, " }", function* ({ name }, index) {
    yield { kind: "name", text: `${name}: ` };
    yield* tokens(partOf(fields, parts, index), prefix);
  });
}

/** Formats a value of a type without parts, after converting it with the client's decoder. */
function scalarToken(type: Scalar, plain: Plain, prefix: string): Token {
  if (type === "unit") return punctuation("()");
  const value = formOf(type).read(plain, prefix);
  if (type === "address") return { kind: "address", text: value };
  return untypedToken(type === "f32" ? shortestDecimal(value) : value);
}

/**
 * Rounds an `f32` to the fewest digits that still identify it, but leaves integers exact. An `f32`
 * is transmitted as an `f64`, so 0.1 would otherwise be shown as 0.10000000149011612.
 */
function shortestDecimal(single: number): number {
  const candidates = [6, 7, 8, 9].map((digits) => Number(single.toPrecision(digits)));
  return Number.isInteger(single)
    ? single
    : (candidates.find((short) => Math.fround(short) === single) ?? single);
}

/** Formats a value that is not an array, going only by its JavaScript type. `null` is `None`. */
function untypedToken(plain: Plain): Token {
  if (plain instanceof Uint8Array)
    return { kind: "bytes", text: `0x${bytesToHex(plain)}`, picture: pictureOf(plain) };
  if (typeof plain === "string") return { kind: "text", text: JSON.stringify(plain) };
  if (plain === null || typeof plain === "boolean")
    return { kind: "word", text: String(plain ?? "None") };
  return { kind: "number", text: String(plain) };
}
