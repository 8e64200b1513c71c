import { useContext, useMemo, useState } from "preact/hooks";
import { type Plain } from "../../../../sdk/typescript/src/index.js";
import { Address, type Column, foreign, NetworkContext, size, Table, useSlice } from "../ui.js";
import { fieldsOf, shapeOf, type Type } from "./description.js";
import { partOf, textOf, type Token, tokens, type Typed } from "./notation.js";
import { type Picture, urlOf } from "./picture.js";

/** About so many characters of a value are shown until the user asks for all. */
const SHORT = 200;
/** A longer value wraps within its column. */
const LONG = 24;
/** A wider struct is shown as one value. */
const COLUMNS_MAX = 24;

const widthOf = ({ kind, text, picture }: Token) =>
  picture ? SHORT / 4 : kind === "address" ? 16 : text.length;

/** Cuts texts and bytes, but never a number, an address or a picture. */
function shorten(all: Iterable<Token>): { shown: Token[]; isCut: boolean } {
  const shown = [];
  let left = SHORT;
  for (const token of all) {
    const { kind, text, picture } = token;
    if (left <= 0) return { shown, isCut: true };
    if (text.length > left && !picture && kind !== "number" && kind !== "address") {
      return {
        shown: [...shown, { kind, text: text.slice(0, left).replace(/\p{Cs}$/u, "") }],
        isCut: true,
      };
    }
    shown.push(token);
    left -= widthOf(token);
  }
  return { shown, isCut: false };
}

/** Splits after each comma, so that lines break between fields. */
function phrases(all: Token[]): Token[][] {
  const found: Token[][] = [[]];
  for (const token of all) {
    found.at(-1)!.push(token);
    if (token.kind === "sign" && token.text === ", ") found.push([]);
  }
  return found;
}

/** The frame and the caption show that the picture is a value, however much it may look like a part of this page. */
function Thumbnail({ of }: { of: Picture }) {
  const caption = `${of.format}, ${of.width}\u00a0×\u00a0${of.height}, ${size(of.bytes.length)}`;
  return (
    <span class="picture">
      <img src={useMemo(() => urlOf(of), [of.bytes])} alt="A picture" />
      <small>{caption}</small>
    </span>
  );
}

/** A value within a line. A text that stands alone has no quotes. */
export function Value({ of }: { of: Typed }) {
  const prefix = useContext(NetworkContext)?.address_prefix ?? "";
  const [isWhole, setWhole] = useState(false);
  const prose =
    of.type === "string" && (of.plain as string).trim() !== "" ? (of.plain as string) : undefined;
  const { shown, isCut } = shorten(prose ? [{ kind: "text", text: prose }] : tokens(of, prefix));
  const isLong = shown.reduce((sum, token) => sum + widthOf(token), 0) > LONG;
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
      {(isCut || hasPicture) && isWhole ? (
        <bdi>{foreign(prose ?? textOf(of, prefix))}</bdi>
      ) : (
        phrases(shown).map((phrase) => <span class="phrase">{phrase.map(show)}</span>)
      )}
      {(isCut || hasPicture) && (
        <button type="button" class="inline" onClick={() => setWhole(!isWhole)}>
          {isWhole ? "show less" : isCut ? "… show all" : "show bytes"}
        </button>
      )}
    </span>
  );
}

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

/** A column for each field of a struct, or else one for the whole value. A row of another type stands in the first column. */
export function valueColumns<Row>(
  type: Type | undefined,
  valueOf: (row: Row) => Typed,
): Column<Row>[] {
  const fields = type && fieldsOf(type);
  if (!fields?.length || fields.length > COLUMNS_MAX) return [valueColumn("value", valueOf)];
  const part = (value: Typed, place: number) =>
    value.type ? partOf(fields, value.plain, place) : place === 0 ? value : undefined;
  return fields.map((field, place) => valueColumn(field.name, (row) => part(valueOf(row), place)));
}

export const ANSWER_ROWS = 5;

function Items({ label, type, items }: { label: string; type: Type; items: Plain[] }) {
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

/** A value with room of its own: a list of structs is a table, and a struct has a line for each field. */
export function Answer({ label, of }: { label: string; of: Typed }) {
  if (of.type === "unit") return <>done</>;
  if (!of.type || !Array.isArray(of.plain) || of.plain.length === 0) return <Value of={of} />;
  const [shape, fields] = [shapeOf(of.type), fieldsOf(of.type)];
  if (shape.is === "option") return <Answer label={label} of={{ ...of, type: shape.of }} />;
  if (fields)
    return <Lines of={fields.map(({ name }, place) => [name, partOf(fields, of.plain, place)])} />;
  return shape.is === "list" && fieldsOf(shape.of) ? (
    <Items label={label} type={shape.of} items={of.plain} />
  ) : (
    <Value of={of} />
  );
}

const Lines = ({ of }: { of: [string, Typed][] }) => (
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
