// The live tables of the newest payments, the newest operations and the busiest objects.
import { type ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { type Reply } from "../net.js";
import {
  Address,
  Ago,
  Amount,
  Badge,
  Card,
  type Column,
  Duration,
  Foreign,
  href,
  Id,
  Money,
  Reported,
  Table,
  Trouble,
} from "../ui.js";
import {
  type Activity,
  type BusyObject,
  type RecentOperation,
  type RecentPayment,
} from "./activity.js";

const BRIEF_ROWS = 6;
const CLOSED =
  "A closed network does not list its objects and operations. Search for an object's address.";
/**
 * A CSS selector that matches while the user points at a table or has the keyboard focus in it.
 * Touch screens use only the focus, because there `:hover` stays on the last element tapped.
 */
const IN_USE = matchMedia("(hover: hover)").matches
  ? "table:hover, :focus-visible"
  : ":focus-visible";

interface Props {
  activity: Reply<Activity>;
  /** Whether to show only a few rows and columns, with a link to the full list. */
  brief?: boolean;
  /** Whether the network keeps its objects and operations private. */
  closed?: boolean;
}

interface ListProps<Row> extends Props {
  id: string;
  title: string;
  /** The name of the view that has the full list. */
  more: string;
  rows?: Row[];
  /** A brief list omits the columns that are marked `detail`. */
  columns: (Column<Row> & { detail?: true })[];
  empty: ComponentChildren;
}

/**
 * Renders a card with a live table. The table keeps its old rows while the user points at it or has
 * the keyboard focus in it, because a moving row is hard to click.
 */
function List<Row>({ id, title, more, activity, brief, rows, columns, empty }: ListProps<Row>) {
  const [frame, shown] = [useRef<HTMLDivElement>(null), useRef(rows)];
  const isPaused = Boolean(frame.current?.querySelector(IN_USE));
  if (!isPaused) shown.current = rows?.slice(0, brief ? BRIEF_ROWS : 100);
  return (
    <Card
      id={id}
      title={title}
      flush
      actions={
        <>
          {isPaused && <Badge>paused</Badge>}
          {brief && <a href={href(more)}>See more</a>}
          <Reported />
        </>
      }
    >
      {shown.current ? (
        <div ref={frame} class={brief ? "brief" : undefined}>
          <Table
            label={title}
            rows={shown.current}
            columns={columns.filter(({ detail }) => !(brief && detail))}
            empty={empty}
          />
        </div>
      ) : (
        <Trouble of={activity.error} what={title} />
      )}
    </Card>
  );
}

const PAYMENT_COLUMNS: ListProps<RecentPayment>["columns"] = [
  { name: "Payment", cell: ({ id }) => <Id of={id} to="payment" /> },
  { name: "From", cell: ({ payer }) => <Address of={payer} /> },
  { name: "To", cell: ({ payee }) => <Address of={payee} /> },
  { name: "Amount", cell: ({ amount }) => <Money of={amount} />, align: "right" },
  {
    name: "Final in",
    cell: ({ final_us }) => <Duration ms={Number(final_us) / 1000} />,
    align: "right",
    detail: true,
  },
  {
    name: "When",
    cell: ({ time_us }) => (
      <span class="quiet">
        <Ago us={time_us} />
      </span>
    ),
    align: "right",
  },
];

export const NewestPayments = (props: Props) => (
  <List
    {...props}
    id="newest-payments"
    title="Newest payments"
    more="payments"
    rows={props.activity.reply?.payments}
    columns={PAYMENT_COLUMNS}
    empty="Payments appear here as soon as they are final."
  />
);

/**
 * Renders the name of a program or a method, shortened to 24 characters. Anybody can publish a
 * program, and must not be able to fill every visitor's start page with a long name.
 */
const Name = ({ text }: { text: string }) => (
  <Foreign text={text.replace(/\s+/g, " ").replace(/^(.{23}).{2,}$/u, "$1…")} />
);

const ObjectName = ({ object, name }: { object: string; name?: string }) =>
  name?.trim() ? (
    <a href={href("object", object)}>
      <Name text={name} />
    </a>
  ) : (
    <Address of={object} />
  );

const Method = ({ object, id, method, method_name, failed }: RecentOperation) => (
  <>
    <a href={href("object", object, id)}>
      <code>
        <Name text={method_name?.trim() || `method ${method}`} />
      </code>
    </a>{" "}
    {failed && <Badge tone="bad">failed</Badge>}
  </>
);

const OPERATION_COLUMNS: ListProps<RecentOperation>["columns"] = [
  { name: "Method", cell: Method },
  { name: "Object", cell: ObjectName },
  {
    name: "Operation",
    cell: ({ object, id }) => <Id of={id} to={`object/${object}`} />,
    detail: true,
  },
  { name: "Caller", cell: ({ caller }) => caller && <Address of={caller} /> },
  {
    name: "When",
    cell: ({ time_us }) => (
      <span class="quiet">
        <Ago us={time_us} />
      </span>
    ),
    align: "right",
  },
];

export function NewestOperations(props: Props) {
  const empty = props.closed ? CLOSED : "Calls that change an object appear here.";
  return (
    <List
      {...props}
      id="newest-operations"
      title="Newest operations"
      more="objects"
      rows={props.activity.reply?.operations}
      columns={OPERATION_COLUMNS}
      empty={empty}
    />
  );
}

export const OBJECT_COLUMNS: ListProps<BusyObject>["columns"] = [
  {
    name: "Object",
    cell: (row) => (
      <>
        <ObjectName {...row} /> {!row.owner && <Badge>built in</Badge>}
      </>
    ),
  },
  { name: "Address", cell: ({ object }) => <Address of={object} /> },
  { name: "Owner", cell: ({ owner }) => owner && <Address of={owner} />, detail: true },
  {
    name: "Program",
    cell: ({ program }) => program && <Id of={program} to="program" />,
    detail: true,
  },
  { name: "Calls in 5 min", cell: ({ operations }) => <Amount of={operations} />, align: "right" },
];

export function BusiestObjects(props: Props) {
  const empty = props.closed ? CLOSED : "No shard has listed its objects.";
  return (
    <List
      {...props}
      id="busiest-objects"
      title="Busiest objects"
      more="objects"
      rows={props.activity.reply?.objects}
      columns={OBJECT_COLUMNS}
      empty={empty}
    />
  );
}
