// Writes values much as Rust's `Debug` does, in tokens that a view can colour and shorten.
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
  kind: "sign" | "name" | "word" | "number" | "text" | "bytes" | "address";
  text: string;
  /** For bytes that are a picture. */
  picture?: Picture;
}

/** A value that has its type. Without one, it is shown as the CBOR that it is. */
export interface Typed {
  type?: Type;
  plain: Plain;
}

/** Never throws: the network does not check that a program keeps to its description, and an upgrade can change that. */
export function typed(type: Type | undefined, bytes: Uint8Array, read = decode): Typed {
  try {
    const plain = read(bytes);
    return type && fits(type, plain, { steps: STEPS_FREE + STEPS_PER_BYTE * bytes.length })
      ? { type, plain }
      : { plain: depthAllows(plain, DEPTH_MAX) ? plain : bytes };
  } catch {
    return { plain: bytes };
  }
}

const DEPTH_MAX = 40;
/** One byte can stand for a struct of a thousand omitted options. A value that takes more steps to check is shown without its type. */
const [STEPS_FREE, STEPS_PER_BYTE] = [10_000, 8];
/** One byte can also stand for a very long name. */
const TEXT_LENGTH_MAX = 1_000_000;

interface Budget {
  steps: number;
}

const depthAllows = (plain: Plain, depth: number): boolean =>
  !Array.isArray(plain) || (depth > 0 && plain.every((part) => depthAllows(part, depth - 1)));

/** The number of a variant, followed by its fields. */
export const variantOf = (plain: Plain) =>
  (Array.isArray(plain) ? plain : [plain]) as [number, ...Plain[]];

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
      const [place, ...parts] = variantOf(plain);
      return (
        typeof place === "number" &&
        place in shape.variants &&
        fieldsFit(shape.variants[place]!.fields, parts, budget)
      );
    }
  }
}

/** A value from before an upgrade lacks the options that were appended. */
const fieldsFit = (fields: Named[], parts: Plain, budget: Budget) =>
  Array.isArray(parts) &&
  parts.length <= fields.length &&
  fields.every(({ type }, place) => fits(type, parts[place] ?? null, budget));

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

/** One field of a struct. */
export const partOf = (fields: Named[], struct: Plain, place: number): Typed => ({
  type: fields[place]!.type,
  plain: (struct as Plain[])[place] ?? null,
});

export function textOf(value: Typed, prefix: string): string {
  let whole = "";
  for (const { text } of tokens(value, prefix)) {
    if (whole.length > TEXT_LENGTH_MAX) return `${whole} …`;
    whole += text;
  }
  return whole;
}

const sign = (text: string): Token => ({ kind: "sign", text });

export function* tokens({ type, plain }: Typed, prefix: string): Generator<Token> {
  const shape = type && shapeOf(type);
  switch (shape?.is) {
    case undefined:
      return yield* Array.isArray(plain)
        ? enclosed("[", plain, "]", (item) => tokens({ plain: item }, prefix))
        : [untyped(plain)];
    case "scalar":
      return yield scalar(shape.type, plain, prefix);
    case "option":
      return yield* tokens(plain === null ? { plain } : { type: shape.of, plain }, prefix);
    case "list":
      return yield* list(shape, plain as Plain[], prefix);
    case "struct":
      return yield* struct(shape.fields, plain, prefix);
    case "enum": {
      const [place, ...parts] = variantOf(plain);
      const { name, fields } = shape.variants[place]!;
      yield { kind: "word", text: areUnnamed(fields) ? name : `${name} ` };
      if (fields.length > 0) yield* struct(fields, parts, prefix);
    }
  }
}

function* enclosed<T>(
  open: string,
  items: T[],
  close: string,
  write: (item: T, place: number) => Iterable<Token>,
): Generator<Token> {
  yield sign(open);
  for (const [place, item] of items.entries()) {
    if (place > 0) yield sign(", ");
    yield* write(item, place);
  }
  yield sign(close);
}

function list({ of, distinct }: ShapeOf<"list">, items: Plain[], prefix: string): Iterable<Token> {
  if (distinct !== "keys")
    return enclosed("[", items, "]", (plain) => tokens({ type: of, plain }, prefix));
  const { fields } = shapeOf(of) as ShapeOf<"struct">;
  return enclosed("{", items, "}", function* (pair) {
    yield* tokens(partOf(fields, pair, 0), prefix);
    yield sign(": ");
    yield* tokens(partOf(fields, pair, 1), prefix);
  });
}

function struct(fields: Named[], parts: Plain, prefix: string): Iterable<Token> {
  if (areUnnamed(fields))
    return enclosed("(", fields, ")", (_, place) => tokens(partOf(fields, parts, place), prefix));
  return enclosed("{ ", fields, " }", function* ({ name }, place) {
    yield { kind: "name", text: `${name}: ` };
    yield* tokens(partOf(fields, parts, place), prefix);
  });
}

function scalar(type: Scalar, plain: Plain, prefix: string): Token {
  if (type === "unit") return sign("()");
  const value = formOf(type).read(plain, prefix);
  if (type === "address") return { kind: "address", text: value };
  return untyped(type === "f32" ? shortest(value) : value);
}

/** An `f32` travels as an `f64`, where 0.1 reads as 0.10000000149011612. */
function shortest(single: number): number {
  const candidates = [6, 7, 8, 9].map((digits) => Number(single.toPrecision(digits)));
  return Number.isInteger(single)
    ? single
    : (candidates.find((short) => Math.fround(short) === single) ?? single);
}

function untyped(plain: Plain): Token {
  if (plain instanceof Uint8Array)
    return { kind: "bytes", text: `0x${bytesToHex(plain)}`, picture: pictureOf(plain) };
  if (typeof plain === "string") return { kind: "text", text: JSON.stringify(plain) };
  if (plain === null || typeof plain === "boolean")
    return { kind: "word", text: String(plain ?? "None") };
  return { kind: "number", text: String(plain) };
}
