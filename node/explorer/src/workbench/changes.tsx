// The "Changes" card on the explorer's page for an operation. An object's state consists of
// key-value entries, and the card lists those that the operation added, changed or removed.
import { hexToBytes } from "@noble/hashes/utils.js";
import { type Reply, useAsked } from "../net.js";
import {
  Badge,
  Card,
  type Column,
  counted,
  Empty,
  Foreign,
  Reported,
  Table,
  Trouble,
  useSlice,
} from "../ui.js";
import { inspect, useBench } from "./bench.js";
import { type EntryInfo, describeEntry } from "./entries.js";
import { Answer, Value } from "./value.js";

/**
 * An entry that the operation read or wrote, in hex. `before` or `after` is absent if the entry did
 * not exist at that time.
 */
interface TouchedEntry {
  key: string;
  before?: string;
  after?: string;
}

interface Replayed {
  fuel: string;
  touched: TouchedEntry[];
}

/**
 * Asks the node to replay an operation, to obtain its fuel and the entries that it touched. A node
 * can replay only the operations of the last few minutes, and answers `pruned` for older ones.
 */
export function useReplay(ordinal: string): Reply<Replayed> {
  const bench = useBench();
  // `inspect` calls an RPC method about the page's object, and `useAsked` runs it for each ordinal.
  return useAsked(() => inspect<Replayed>(bench, "smt_replayOperation", { ordinal }), ordinal);
}

const renderValue = (label: string, { read }: EntryInfo, hex?: string) =>
  hex === undefined ? (
    <span class="quiet">nothing</span>
  ) : (
    <Answer label={label} of={read(hexToBytes(hex))} />
  );

/** Renders an entry's name as in `count` or `jobs[7]`, or its raw key if it belongs to no field. */
function EntryName({ of: { name, key } }: { of: EntryInfo }) {
  if (name === "") return <Value of={key!} />;
  return (
    <>
      <code>
        <Foreign text={name} />
      </code>
      {key && (
        <>
          [<Value of={key} />]
        </>
      )}
    </>
  );
}

const COLUMNS: Column<TouchedEntry & { info: EntryInfo }>[] = [
  { name: "Entry", wide: true, cell: ({ info }) => <EntryName of={info} /> },
  {
    name: "Change",
    cell: ({ before, after }) =>
      before === undefined ? (
        <Badge tone="info">added</Badge>
      ) : after === undefined ? (
        <Badge tone="warn">removed</Badge>
      ) : (
        <Badge>changed</Badge>
      ),
  },
  { name: "Before", wide: true, cell: ({ info, before }) => renderValue("Before", info, before) },
  { name: "After", wide: true, cell: ({ info, after }) => renderValue("After", info, after) },
];

/** Renders the card from the result of `useReplay`. Unchanged entries are only counted. */
export function Changes({ of: { reply, error } }: { of: Reply<Replayed> }) {
  const { description } = useBench();
  const changed = reply?.touched.filter(({ before, after }) => before !== after) ?? [];
  const { slice, pager } = useSlice(changed, 25, "change");
  const rows = slice.map((touched) => ({
    ...touched,
    info: describeEntry(hexToBytes(touched.key), description),
  }));
  const read = (reply?.touched.length ?? 0) - changed.length;
  return (
    <Card
      id="changes"
      title="Changes"
      flush
      actions={<Reported />}
      note={read > 0 && `It has read ${counted(read, "entry", "entries")} without a change.`}
    >
      {reply ? (
        <Table
          label="Changes"
          rows={rows}
          keyOf={({ key }) => key}
          columns={COLUMNS}
          empty="It has changed nothing."
        />
      ) : error?.kind === "pruned" ? (
        <Empty>
          This operation is too old: a node can show changes and fuel only for some minutes.
        </Empty>
      ) : (
        <Trouble of={error} what="Its changes" />
      )}
      {pager}
    </Card>
  );
}
