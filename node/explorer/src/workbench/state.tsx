// The "State" card on the explorer's page for a shared object. It shows the fields that the
// object's program declares, by reading the stored key-value entries directly, without getters.
// entries.ts has their layout.
//
// The keys of entries are hex strings throughout this file.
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

/** The value of each field's head entry by field name, or `undefined` if it was never written. */
type Heads = Map<string, Uint8Array | undefined>;

const fetchEntries = async (bench: Bench, range: object) =>
  (await inspect<{ entries: Entry[] }>(bench, "smt_getObjectState", range)).entries;

/** Fetches the entry with exactly this key. If it exists, it is the first with that prefix. */
async function entryAt(bench: Bench, key: string): Promise<Entry | undefined> {
  const [first] = await fetchEntries(bench, { prefix: key, limit: 1 });
  return first?.key === key ? first : undefined;
}

async function readHeads(bench: Bench): Promise<Heads> {
  const heads: Heads = new Map();
  // Fetch the head entries one at a time, because a node limits the concurrent requests of a
  // connection.
  for (const field of bench.description.state) {
    const head = await entryAt(bench, headKey(field));
    heads.set(field.name, head && hexToBytes(head.value));
  }
  return heads;
}

interface Range {
  descending: boolean;
  /** The key at which the first page starts, inclusive, if the user has used "Go to key". */
  from?: string;
  /** The last key of the previous page. It takes precedence over `from`. */
  cursor?: string;
}

/** Fetches a page of rows. The result has more than `PER_PAGE` rows if another page follows. */
async function readRows(
  bench: Bench,
  collection: Collection,
  { descending, from, cursor }: Range,
): Promise<Entry[]> {
  // The keys of all rows begin with `prefix`. In a table they lie below `end`, where its indexes
  // begin.
  const { prefix, end } = collection;
  // The node's bound `after` is exclusive, so the row at `from` needs a request of its own.
  const first = from && !cursor ? await entryAt(bench, from) : undefined;
  const after = cursor ?? from ?? (descending ? end : prefix);
  const rest = await fetchEntries(bench, { prefix, after, descending, limit: PER_PAGE + 1 });
  // Drop duplicates, and entries that are not rows, such as the head entry and those of indexes.
  return rowsAmong(first ? [first, ...rest] : rest, collection);
}

/**
 * Renders one collection as a live, paginated table, with buttons to reverse the order and to jump
 * to a key. `note` is the caption. `showProofs` adds a column that verifies each row.
 */
function Rows({
  name,
  note,
  collection,
  showProofs,
}: {
  name: string;
  note: string;
  collection: Collection;
  showProofs: boolean;
}) {
  const { prefix, keyName, keyType, rowType, isKeyInRow, readKey, readRow, writeKey } = collection;
  // If new rows are appended at the end, start there so that the newest rows come first.
  const [descending, setDescending] = useState(collection.isAppended ?? false);
  // This is `undefined` while the "Go to key" form is closed, and gets `from` on submission.
  const [search, setSearch] = useState<{ from?: string }>();
  // `useCursors` tracks the current page, and returns to the first when its argument changes.
  // `back` and `towards(cursor)` are the pager's handlers, or `undefined` if there is no such page.
  const { cursor, page, back, towards } = useCursors<string>(`${descending} ${search?.from}`);
  const range = { descending, from: search?.from, cursor };
  const { reply, error } = useLive((bench) => readRows(bench, collection, range), [range]);
  const rows = (reply ?? [])
    .slice(0, PER_PAGE)
    .map(({ key, value }) => ({ key, hex: value, value: readRow(hexToBytes(value)) }));
  type Row = (typeof rows)[number];
  // The key needs no column of its own if it is among the row's fields.
  const keyColumns = isKeyInRow
    ? []
    : [valueColumn<Row>(keyName, ({ key }) => readKey(hexToBytes(key.slice(prefix.length))))];
  const columns = [...keyColumns, ...valueColumns<Row>(rowType, ({ value }) => value)];
  if (showProofs) columns.push(proofColumn<Row>(({ key, hex }) => ({ key, value: hex })));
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

/**
 * Renders a button for each collection in `fields`, and the rows of the selected collection. The
 * default is the collection with the most rows. `fields` must not be empty.
 */
function Collections({
  fields,
  heads,
  showProofs,
}: {
  fields: StateField[];
  heads: Heads;
  showProofs: boolean;
}) {
  const count = ({ name }: StateField) => rowCount(heads.get(name));
  const [chosen, choose] = useState<string>();
  const field =
    fields.find(({ name }) => name === chosen) ??
    fields.reduce((largest, candidate) =>
      count(candidate) > count(largest) ? candidate : largest,
    );
  // Fix the selection once it has rows, so that it does not jump when another collection grows.
  if (chosen === undefined && count(field) > 0) choose(field.name);
  return (
    <>
      <div class="toolbar">
        <Switch
          label="Collection"
          current={field.name}
          choose={choose}
          of={fields.map((candidate) => [
            candidate.name,
            <>
              <Foreign text={candidate.name} /> <small>{grouped(count(candidate))}</small>
            </>,
          ])}
        />
      </div>
      <Rows
        key={JSON.stringify(field)}
        name={field.name}
        note={fieldTypeName(field)}
        collection={collectionOf(field)}
        showProofs={showProofs}
      />
    </>
  );
}

/** Renders a table of the single-value fields. `showProofs` adds a column that verifies each. */
function SingleValues({
  fields,
  heads,
  showProofs,
}: {
  fields: StateField[];
  heads: Heads;
  showProofs: boolean;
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
        ...(showProofs ? [proofColumn(shown)] : []),
      ]}
    />
  );
}

/** Renders the card: the collections, and then the fields with a single value. */
export function State() {
  const {
    description: { state },
    network,
  } = useBench();
  const [showProofs, setShowProofs] = useState(false);
  const verifyButton = !network.isClosed && (
    <button
      type="button"
      id="verify"
      class="small"
      aria-pressed={showProofs}
      onClick={() => setShowProofs(!showProofs)}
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
          {verifyButton}
          <Reported />
        </>
      }
    >
      {(error || !heads) && <Trouble of={error} what="The state" />}
      {heads && collections.length > 0 && (
        <Collections fields={collections} heads={heads} showProofs={showProofs} />
      )}
      {heads && singles.length > 0 && (
        <SingleValues fields={singles} heads={heads} showProofs={showProofs} />
      )}
      {state.length === 0 && (
        <Rows name="Entries" note="All entries" collection={UNDECLARED} showProofs={showProofs} />
      )}
    </Card>
  );
}
