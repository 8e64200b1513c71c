import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { ArrowDownUp, Search } from "lucide";
import { useState } from "preact/hooks";
import {
  Card,
  Foreign,
  foreign,
  grouped,
  Icon,
  Pager,
  Reported,
  Table,
  Trouble,
  useCursors,
} from "../ui.js";
import { type Bench, inspect, useBench, useLive } from "./bench.js";
import { fieldTypeName, type StateField } from "./description.js";
import {
  type Collection,
  collectionOf,
  type Entry,
  headKey,
  isSingle,
  rowCount,
  rowsAmong,
  UNDECLARED,
} from "./entries.js";
import { Form } from "./form.js";
import { typed } from "./notation.js";
import { proofColumn } from "./proofs.js";
import { Switch } from "./switch.js";
import { Answer, valueColumn, valueColumns } from "./value.js";

const PER_PAGE = 10;

/** The entry under each field's bare name, if it has one. */
type Heads = Map<string, Uint8Array | undefined>;

const entries = async (bench: Bench, range: object) =>
  (await inspect<{ entries: Entry[] }>(bench, "smt_getObjectState", range)).entries;

async function entryAt(bench: Bench, key: string): Promise<Entry | undefined> {
  const [first] = await entries(bench, { prefix: key, limit: 1 });
  return first?.key === key ? first : undefined;
}

async function readHeads(bench: Bench): Promise<Heads> {
  const heads: Heads = new Map();
  // One after the other, because a node limits the open requests of a connection.
  for (const field of bench.description.state) {
    const head = await entryAt(bench, headKey(field));
    heads.set(field.name, head && hexToBytes(head.value));
  }
  return heads;
}

interface Range {
  descending: boolean;
  /** The key of the first row. */
  from?: string;
  /** The last key of the page before. */
  cursor?: string;
}

/** The rows of a page, and one more if there is another page. */
async function readRows(
  bench: Bench,
  collection: Collection,
  { descending, from, cursor }: Range,
): Promise<Entry[]> {
  const { prefix, end } = collection;
  const first = from && !cursor ? await entryAt(bench, from) : undefined;
  const after = cursor ?? from ?? (descending ? end : prefix);
  const rest = await entries(bench, { prefix, after, descending, limit: PER_PAGE + 1 });
  return rowsAmong(first ? [first, ...rest] : rest, collection);
}

function Rows({
  name,
  note,
  collection,
  verifies,
}: {
  name: string;
  note: string;
  collection: Collection;
  verifies: boolean;
}) {
  const { prefix, keyName, keyType, rowType, isKeyInRow, readKey, readRow, writeKey } = collection;
  const [descending, setDescending] = useState(collection.isAppended ?? false);
  const [search, setSearch] = useState<{ from?: string }>();
  const { cursor, page, back, towards } = useCursors<string>(`${descending} ${search?.from}`);
  const range = { descending, from: search?.from, cursor };
  const { reply, error } = useLive((bench) => readRows(bench, collection, range), [range]);
  const rows = (reply ?? [])
    .slice(0, PER_PAGE)
    .map(({ key, value }) => ({ key, hex: value, value: readRow(hexToBytes(value)) }));
  type Row = (typeof rows)[number];
  const keyColumns = isKeyInRow
    ? []
    : [valueColumn<Row>(keyName, ({ key }) => readKey(hexToBytes(key.slice(prefix.length))))];
  const columns = [...keyColumns, ...valueColumns<Row>(rowType, ({ value }) => value)];
  if (verifies) columns.push(proofColumn<Row>(({ key, hex }) => ({ key, value: hex })));
  return (
    <>
      <div class="toolbar">
        <code class="quiet grows">
          <Foreign text={note} />
        </code>
        <button
          type="button"
          class="small"
          aria-pressed={search !== undefined}
          onClick={() => setSearch(search ? undefined : {})}
        >
          <Icon of={Search} />
          Go to key
        </button>
        <button type="button" class="small" onClick={() => setDescending(!descending)}>
          <Icon of={ArrowDownUp} />
          {descending ? "Descending" : "Ascending"}
        </button>
      </div>
      {search && (
        <div class="method">
          <Form
            name="go-to"
            fields={[{ name: keyName, type: keyType }]}
            action="Go"
            submit={([key]) => setSearch({ from: prefix + bytesToHex(writeKey(key!)) })}
          />
        </div>
      )}
      {(error || !reply) && <Trouble of={error} what="Its rows" />}
      {reply && (
        <Table
          label={foreign(name)}
          rows={rows}
          keyOf={({ key }) => key}
          columns={columns}
          empty={range.from || cursor ? "No rows follow." : "There are no rows yet."}
        />
      )}
      <Pager
        names={["Previous", "Next"]}
        back={back}
        next={towards(reply?.[PER_PAGE] && rows.at(-1)!.key)}
      >
        {page > 0 && `Page ${grouped(page + 1)}`}
      </Pager>
    </>
  );
}

function Collections({
  fields,
  heads,
  verifies,
}: {
  fields: StateField[];
  heads: Heads;
  verifies: boolean;
}) {
  const count = ({ name }: StateField) => rowCount(heads.get(name));
  const [chosen, choose] = useState<string>();
  const field =
    fields.find(({ name }) => name === chosen) ??
    fields.reduce((most, one) => (count(one) > count(most) ? one : most));
  // Once it shows rows, only the user changes the collection.
  if (chosen === undefined && count(field) > 0) choose(field.name);
  return (
    <>
      <div class="toolbar">
        <Switch
          label="Collection"
          current={field.name}
          choose={choose}
          of={fields.map((one) => [
            one.name,
            <>
              <Foreign text={one.name} /> <small>{grouped(count(one))}</small>
            </>,
          ])}
        />
      </div>
      <Rows
        key={JSON.stringify(field)}
        name={field.name}
        note={fieldTypeName(field)}
        collection={collectionOf(field)}
        verifies={verifies}
      />
    </>
  );
}

function Singles({
  fields,
  heads,
  verifies,
}: {
  fields: StateField[];
  heads: Heads;
  verifies: boolean;
}) {
  const value = ({ name, type }: StateField) => {
    const bytes = heads.get(name);
    return bytes ? (
      <Answer label={foreign(name)} of={typed(type, bytes)} />
    ) : (
      <span class="quiet">not written yet</span>
    );
  };
  const shown = (field: StateField) => {
    const bytes = heads.get(field.name);
    return { key: headKey(field), value: bytes && bytesToHex(bytes) };
  };
  return (
    <Table
      label="Single values"
      rows={fields}
      columns={[
        {
          name: "Single fields",
          cell: (field) => (
            <span class="typed">
              <Foreign text={field.name} /> <small>{foreign(fieldTypeName(field))}</small>
            </span>
          ),
        },
        { name: "Value", cell: value, wide: true },
        ...(verifies ? [proofColumn(shown)] : []),
      ]}
    />
  );
}

/** The object's fields, read from its entries and not through getters. */
export function State() {
  const {
    description: { state },
    network,
  } = useBench();
  const [verifies, setVerifies] = useState(false);
  const verify = !network.isClosed && (
    <button
      type="button"
      id="verify"
      class="small"
      aria-pressed={verifies}
      onClick={() => setVerifies(!verifies)}
    >
      Verify entries
    </button>
  );
  const { reply: heads, error } = useLive(readHeads, [state]);
  const [singles, collections] = [
    state.filter(isSingle),
    state.filter((field) => !isSingle(field)),
  ];
  return (
    <Card
      id="state"
      title="State"
      flush
      actions={
        <>
          {verify}
          <Reported />
        </>
      }
    >
      {(error || !heads) && <Trouble of={error} what="The state" />}
      {heads && collections.length > 0 && (
        <Collections fields={collections} heads={heads} verifies={verifies} />
      )}
      {heads && singles.length > 0 && (
        <Singles fields={singles} heads={heads} verifies={verifies} />
      )}
      {state.length === 0 && (
        <Rows name="Entries" note="All entries" collection={UNDECLARED} verifies={verifies} />
      )}
    </Card>
  );
}
