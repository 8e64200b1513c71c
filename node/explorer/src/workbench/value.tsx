// Renders a program's values, such as arguments, answers and state, in the explorer.
//
// notation.ts formats them as tokens.
import { useContext, useMemo, useState } from "preact/hooks";
import { type Plain } from "../../../../sdk/typescript/src/index.js";
import { Address, type Column, foreign, NetworkContext, size, Table, useSlice } from "../ui.js";
import { fieldsOf, shapeOf, type Type } from "./description.js";
import { partOf, textOf, type Token, tokens, type Typed } from "./notation.js";
import { type Picture, urlOf } from "./picture.js";

/** Roughly how many characters of a value are shown until the user clicks "show all". */
const PREVIEW_CHARS = 200;
/** In a table cell, a value with more characters than this can wrap even within a word. */
const LONG_VALUE_CHARS = 24;
/** The maximum number of columns for a struct. A struct with more fields gets a single column. */
const COLUMNS_MAX = 24;

/** Estimates a token's displayed width in characters. Addresses are displayed abbreviated. */
const widthOf = ({ kind, text, picture }: Token) =>
  picture ? PREVIEW_CHARS / 4 : kind === "address" ? 16 : text.length;

/**
 * Returns the leading tokens that fill about `PREVIEW_CHARS`, and whether anything was left out.
 * The last token can be cut short, but never a number, an address or a picture. If the cut splits a
 * surrogate pair, the remaining half is dropped.
 */
function shorten(all: Iterable<Token>): { shown: Token[]; isCut: boolean } {
  const shown = [];
  let remaining = PREVIEW_CHARS;
  for (const token of all) {
    const { kind, text, picture } = token;
    if (remaining <= 0) return { shown, isCut: true };
    if (text.length > remaining && !picture && kind !== "number" && kind !== "address") {
      return {
        shown: [...shown, { kind, text: text.slice(0, remaining).replace(/\p{Cs}$/u, "") }],
        isCut: true,
      };
    }
    shown.push(token);
    remaining -= widthOf(token);
  }
  return { shown, isCut: false };
}

/** Groups tokens into runs that end after a comma, so that lines break between fields or items. */
function splitAtCommas(all: Token[]): Token[][] {
  const found: Token[][] = [[]];
  for (const token of all) {
    found.at(-1)!.push(token);
    if (token.kind === "sign" && token.text === ", ") found.push([]);
  }
  return found;
}

/**
 * Renders an image from a program's data, with a frame and a caption. These keep a malicious image
 * from passing for a part of the explorer's own interface.
 */
function Thumbnail({ of }: { of: Picture }) {
  const caption = `${of.format}, ${of.width}\u00a0×\u00a0${of.height}, ${size(of.bytes.length)}`;
  return (
    <span class="picture">
      <img src={useMemo(() => urlOf(of), [of.bytes])} alt="A picture" />
      <small>{caption}</small>
    </span>
  );
}

/**
 * Renders a value inline. If it is truncated or contains pictures, a button switches to its full
 * text. A value that is just a non-blank string is shown without quotes.
 */
export function Value({ of }: { of: Typed }) {
  const prefix = useContext(NetworkContext)?.address_prefix ?? "";
  const [isExpanded, setExpanded] = useState(false);
  const prose =
    of.type === "string" && (of.plain as string).trim() !== "" ? (of.plain as string) : undefined;
  const { shown, isCut } = shorten(prose ? [{ kind: "text", text: prose }] : tokens(of, prefix));
  const isLong = shown.reduce((sum, token) => sum + widthOf(token), 0) > LONG_VALUE_CHARS;
  const hasPicture = shown.some(({ picture }) => picture);
  const show = ({ kind, text, picture }: Token) =>
    picture ? (
      <Thumbnail of={picture} />
    ) : kind === "address" ? (
      <Address of={text} />
    ) : (
      <bdi data-kind={kind}>{foreign(text)}</bdi>
    );
  return (
    <span class={prose ? "foreign" : "value"} data-long={isLong || undefined}>
      {(isCut || hasPicture) && isExpanded ? (
        <bdi>{foreign(prose ?? textOf(of, prefix))}</bdi>
      ) : (
        splitAtCommas(shown).map((phrase) => <span class="phrase">{phrase.map(show)}</span>)
      )}
      {(isCut || hasPicture) && (
        <button type="button" class="inline" onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? "show less" : isCut ? "… show all" : "show bytes"}
        </button>
      )}
    </span>
  );
}

/** Returns a table column that shows `valueOf(row)`, or an empty cell if that is `undefined`. */
export function valueColumn<Row>(
  name: string,
  valueOf: (row: Row) => Typed | undefined,
): Column<Row> {
  const cell = (row: Row) => {
    const value = valueOf(row);
    return value && <Value of={value} />;
  };
  return { name: foreign(name), cell };
}

/**
 * Returns the table columns for values of `type`: one for each field of a struct, or else one for
 * the whole value. A value that does not match the struct's type is shown whole in the first
 * column.
 */
export function valueColumns<Row>(
  type: Type | undefined,
  valueOf: (row: Row) => Typed,
): Column<Row>[] {
  const fields = type && fieldsOf(type);
  if (!fields?.length || fields.length > COLUMNS_MAX) return [valueColumn("value", valueOf)];
  const part = (value: Typed, index: number) =>
    value.type ? partOf(fields, value.plain, index) : index === 0 ? value : undefined;
  return fields.map((field, index) => valueColumn(field.name, (row) => part(valueOf(row), index)));
}

export const ANSWER_ROWS = 5;

function StructTable({ label, type, items }: { label: string; type: Type; items: Plain[] }) {
  const { slice, pager } = useSlice(items, ANSWER_ROWS, "item");
  return (
    <>
      <Table
        label={label}
        rows={slice}
        columns={valueColumns<Plain>(type, (plain) => ({ type, plain }))}
      />
      {pager}
    </>
  );
}

/**
 * Renders a value, such as a method's answer, as a block. A struct gets a line for each field, and
 * a list of structs becomes a table, which `label` names for screen readers. `()` is shown as
 * "done", and anything else as by `Value`.
 */
export function Answer({ label, of }: { label: string; of: Typed }) {
  if (of.type === "unit") return <>done</>;
  if (!of.type || !Array.isArray(of.plain) || of.plain.length === 0) return <Value of={of} />;
  const [shape, fields] = [shapeOf(of.type), fieldsOf(of.type)];
  if (shape.is === "option") return <Answer label={label} of={{ ...of, type: shape.of }} />;
  if (fields)
    return (
      <FieldLines of={fields.map(({ name }, index) => [name, partOf(fields, of.plain, index)])} />
    );
  return shape.is === "list" && fieldsOf(shape.of) ? (
    <StructTable label={label} type={shape.of} items={of.plain} />
  ) : (
    <Value of={of} />
  );
}

const FieldLines = ({ of }: { of: [string, Typed][] }) => (
  <dl class="lines">
    {of.map(([name, value]) => (
      <>
        <dt>
          <bdi>{foreign(name)}</bdi>
        </dt>
        <dd>
          <Value of={value} />
        </dd>
      </>
    ))}
  </dl>
);
