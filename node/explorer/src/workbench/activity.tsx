// The "Activity" card of the workbench. The card lists the object's operations, newest first, in
// one of four views: all operations, failures, events or log lines.
import { Pause } from "lucide";
import { useEffect, useState } from "preact/hooks";
import { type Emitted, type Operation } from "../../../../sdk/typescript/src/index.js";
import { useAsked } from "../net.js";
import {
  Address,
  Ago,
  Amount,
  Badge,
  Card,
  type Column,
  Foreign,
  href,
  Icon,
  Money,
  Pager,
  Reported,
  Table,
  Trouble,
  useCursors,
} from "../ui.js";
import { announceChange, type Bench, operationFetcher, useBench, useLive } from "./bench.js";
import {
  answerOf,
  argumentsOf,
  Call,
  eventOf,
  Events,
  hasNoArgumentsOrAnswer,
  Log,
  nameOf,
} from "./call.js";
import { Failure } from "./failure.js";
import { type Found, NEWEST, search } from "./history.js";
import { textOf } from "./notation.js";
import { Switch } from "./switch.js";
import { Value } from "./value.js";

const POLL_MS = 1000;
const DEBOUNCE_MS = 250;
/** The maximum number of events or log lines in a row. The operation's own page shows them all. */
const LINES_MAX = 8;

/**
 * Polls for the object's newest operation, and makes the workbench's cards refresh when it changes.
 * Renders nothing. Polling has a fixed cost, whereas the cost of a subscription would grow with the
 * object's traffic.
 */
export function OperationPoller() {
  const bench = useBench();
  const poll = async (known?: bigint) => {
    const newest = (await operationFetcher(bench)(NEWEST, 1)).operations[0]?.ordinal ?? 0n;
    if (newest !== known) announceChange(bench);
    return newest;
  };
  // `useAsked` calls `poll` every `POLL_MS` with its previous result. It starts over when the page
  // gets the owner's key, which a closed network requires for reading operations.
  useAsked(poll, bench.owner?.address ?? "", POLL_MS);
  return null;
}

function Outcome({ of }: { of: Operation }) {
  const answer = answerOf(useBench(), of);
  if (of.error)
    return (
      <div>
        <Failure of={of.error} />
      </div>
    );
  return answer && answer.type !== "unit" ? (
    <>
      {" "}
      → <Value of={answer} />
    </>
  ) : null;
}

/** Labels for the causes of an operation, other than a signed call or a scheduled call. */
const ORIGINS = { payment: "payment", message: "message", reply: "reply", call: "nested call" };

/**
 * Renders what caused an operation: the schedule, or the caller's address. Unless the caller signed
 * the operation directly, a badge adds how it arrived and how much money came with it.
 */
function Cause({ of: { origin, caller, amount } }: { of: Operation }) {
  if (origin === "schedule") return <Badge>scheduled</Badge>;
  if (origin === "signed") return <Address of={caller} />;
  return (
    <>
      <Address of={caller} />
      <div>
        <Badge tone="info">
          {ORIGINS[origin]}
          {amount > 0n && (
            <>
              {" "}
              {origin === "payment" ? "of" : "with"} <Money of={amount} />
            </>
          )}
        </Badge>
      </div>
    </>
  );
}

const GAS_COLUMN: Column<Operation> = {
  name: "Gas",
  align: "right",
  cell: ({ gas }) => (gas ? <Amount of={gas} /> : null),
};

const OmittedCount = ({ all }: { all: unknown[] }) =>
  all.length > LINES_MAX ? <small class="quiet">and {all.length - LINES_MAX} more</small> : null;

/**
 * Returns the card's four views by name. In each, `isMatch` selects the operations to list,
 * `columns` renders them, and `emptyText` is shown if there are none. `filter` is the user's search
 * text in lower case.
 */
function viewsOf(bench: Bench, filter: string) {
  const matchesFilter = (text: string) => text.toLowerCase().includes(filter);
  const link = ({ id }: Operation) => href("object", bench.address, id);
  const name = (operation: Operation) => nameOf(bench, operation);
  const methodLink = (operation: Operation) => (
    <a href={link(operation)}>
      <code>
        <Foreign text={name(operation)} />
      </code>
    </a>
  );
  // Returns the text that the filter searches: the method, arguments, outcome and caller.
  const callText = (operation: Operation) => {
    // A nested call, or a reply that no method handles, has no recorded arguments or answer.
    if (hasNoArgumentsOrAnswer(operation)) return `${name(operation)} ${operation.caller}`;
    const outcome = operation.error
      ? `${operation.error.kind}: ${operation.error.message}`
      : textOf(answerOf(bench, operation)!, bench.prefix);
    return `${name(operation)}${textOf(argumentsOf(bench, operation), bench.prefix)} ${outcome} ${operation.caller}`;
  };
  const eventText = (event: Emitted) =>
    `${event.name} ${textOf(eventOf(bench, event), bench.prefix)}`;
  const callMatches = (operation: Operation) => filter === "" || matchesFilter(callText(operation));
  const events = (operation: Operation) =>
    operation.events.filter(
      (event) => matchesFilter(name(operation)) || matchesFilter(eventText(event)),
    );
  const lines = (operation: Operation) =>
    operation.log.filter((line) => matchesFilter(name(operation)) || matchesFilter(line));
  const calls: Column<Operation>[] = [
    {
      name: "Call",
      wide: true,
      cell: (operation) => (
        <>
          {hasNoArgumentsOrAnswer(operation) ? (
            <span class="call">{methodLink(operation)}</span>
          ) : (
            <Call of={operation} to={link(operation)} />
          )}
          <Outcome of={operation} />
        </>
      ),
    },
    { name: "Caller", cell: (operation) => <Cause of={operation} /> },
    ...(bench.network.prices ? [GAS_COLUMN] : []),
  ];
  const withMethodColumn = (
    title: string,
    cell: Column<Operation>["cell"],
  ): Column<Operation>[] => [
    { name: title, wide: true, cell },
    { name: "Method", cell: methodLink },
  ];
  return {
    Operations: {
      isMatch: callMatches,
      columns: calls,
      emptyText: "No operations are here yet. Call a mutator to make one.",
    },
    Failures: {
      isMatch: (operation: Operation) => operation.error !== undefined && callMatches(operation),
      columns: calls,
      emptyText: "No operation has failed.",
    },
    Events: {
      isMatch: (operation: Operation) => events(operation).length > 0,
      columns: withMethodColumn("Events", (operation) => (
        <>
          <Events of={events(operation).slice(0, LINES_MAX)} />
          <OmittedCount all={events(operation)} />
        </>
      )),
      emptyText: "The program has emitted no events.",
    },
    Logs: {
      isMatch: (operation: Operation) => lines(operation).length > 0,
      columns: withMethodColumn("Log", (operation) => (
        <>
          <Log lines={lines(operation).slice(0, LINES_MAX)} />
          <OmittedCount all={lines(operation)} />
        </>
      )),
      emptyText: "Lines that the program writes with log! appear here.",
    },
  };
}

type View = keyof ReturnType<typeof viewsOf>;

const TIME_COLUMN: Column<Operation> = {
  name: "Time",
  align: "right",
  cell: ({ time }) => (
    <span class="quiet">
      <Ago us={time * 1000} />
    </span>
  ),
};

/** Returns the last value of `text` that has stayed unchanged for `DEBOUNCE_MS`. */
function useDebounced(text: string): string {
  const [settled, settle] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => settle(text), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

/** Renders the card: a choice of view, a filter, a pause button and one page of operations. */
export function Activity() {
  const [view, setView] = useState<View>("Operations");
  const [text, setText] = useState("");
  // The first page lists operations with ordinals below this cursor. Pausing sets it just above the
  // newest known ordinal, which keeps later operations out of the list.
  const [firstCursor, setFirstCursor] = useState(NEWEST);
  const filter = useDebounced(text.trim().toLowerCase());
  const views = viewsOf(useBench(), filter);
  const { isMatch, columns, emptyText } = views[view];
  // `useCursors` tracks the current page, and returns to the first when its argument changes.
  // `back` and `towards(cursor)` are the pager's handlers, or `undefined` if there is no such page.
  const { cursor = firstCursor, back, towards } = useCursors<bigint>(`${view} ${filter}`);
  // `search` finds one page of matches below `cursor`. `useLive` repeats it whenever the object may
  // have changed, and passes in the previous result so that only new operations are examined.
  const { reply, error } = useLive<Found>(
    (bench, earlier) => search(operationFetcher(bench), isMatch, cursor, earlier),
    [view, filter, String(cursor)],
  );
  const togglePause = () =>
    setFirstCursor(firstCursor === NEWEST ? (reply?.newest ?? 0n) + 1n : NEWEST);
  // A search examines a limited number of operations, so even an empty page can have a next page.
  const empty = reply?.next
    ? "Nothing matches in this part of the history. Older searches further back."
    : filter || back
      ? "Nothing matches."
      : emptyText;
  return (
    <Card id="operations" title="Activity" flush actions={<Reported />}>
      <div class="toolbar">
        <Switch
          label="Activity"
          current={view}
          choose={setView}
          of={(Object.keys(views) as View[]).map((name) => [name, name])}
        />
        <input
          class="small grows"
          aria-label="Filter the activity"
          placeholder="Filter"
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <button
          type="button"
          class="small"
          disabled={!reply || back !== undefined}
          aria-pressed={firstCursor !== NEWEST}
          onClick={togglePause}
        >
          <Icon of={Pause} />
          Pause
        </button>
      </div>
      {(error || !reply) && <Trouble of={error} what="Its operations" />}
      {reply && (
        <Table
          label={view}
          rows={reply.matches}
          keyOf={({ id }) => id}
          columns={[...columns, TIME_COLUMN]}
          empty={empty}
        />
      )}
      <Pager back={back} next={towards(reply?.next)} />
    </Card>
  );
}
