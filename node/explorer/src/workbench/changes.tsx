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
import { type Place, placeOf } from "./entries.js";
import { Answer, Value } from "./value.js";

interface Touched {
  key: string;
  before?: string;
  after?: string;
}

interface Replayed {
  fuel: string;
  touched: Touched[];
}

/** The node runs an operation again to find its fuel and its changes. It can do so for some minutes. */
export function useReplay(ordinal: string): Reply<Replayed> {
  const bench = useBench();
  return useAsked(() => inspect<Replayed>(bench, "smt_replayOperation", { ordinal }), ordinal);
}

const side = (label: string, { read }: Place, hex?: string) =>
  hex === undefined ? (
    <span class="quiet">nothing</span>
  ) : (
    <Answer label={label} of={read(hexToBytes(hex))} />
  );

function Entry({ of: { name, key } }: { of: Place }) {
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

const COLUMNS: Column<Touched & { place: Place }>[] = [
  { name: "Entry", wide: true, cell: ({ place }) => <Entry of={place} /> },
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
  { name: "Before", wide: true, cell: ({ place, before }) => side("Before", place, before) },
  { name: "After", wide: true, cell: ({ place, after }) => side("After", place, after) },
];

export function Changes({ of: { reply, error } }: { of: Reply<Replayed> }) {
  const { description } = useBench();
  const changed = reply?.touched.filter(({ before, after }) => before !== after) ?? [];
  const { slice, pager } = useSlice(changed, 25, "change");
  const rows = slice.map((touched) => ({
    ...touched,
    place: placeOf(hexToBytes(touched.key), description),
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
