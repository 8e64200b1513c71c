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
/** On a touch screen, `:hover` stays where the last tap was. */
const IN_USE = matchMedia("(hover: hover)").matches
  ? "table:hover, :focus-visible"
  : ":focus-visible";

interface Props {
  activity: Reply<Activity>;
  /** Few rows and columns, and a link to more. */
  brief?: boolean;
  closed?: boolean;
}

interface ListProps<Row> extends Props {
  id: string;
  title: string;
  more: string;
  rows?: Row[];
  columns: (Column<Row> & { detail?: true })[];
  empty: ComponentChildren;
}

/** A live table. It pauses under the pointer and the keyboard's focus, because a row that moves cannot be clicked. */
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

/** A stranger chooses the name, and must not fill everybody's start page with it. */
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
