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
import { announceChange, type Bench, fetchOf, useBench, useLive } from "./bench.js";
import { answerOf, argumentsOf, Call, eventOf, Events, isBare, Log, nameOf } from "./call.js";
import { Failure } from "./failure.js";
import { type Found, NEWEST, search } from "./history.js";
import { textOf } from "./notation.js";
import { Switch } from "./switch.js";
import { Value } from "./value.js";

const POLL_MS = 1000;
const TYPING_MS = 250;
/** Of one operation's events or log lines. Its own page has all. */
const LINES_MAX = 8;

/** Tells the other parts when there is a new operation. A subscription would cost as much as the object is busy. */
export function Pulse() {
  const bench = useBench();
  const look = async (known?: bigint) => {
    const newest = (await fetchOf(bench)(NEWEST, 1)).operations[0]?.ordinal ?? 0n;
    if (newest !== known) announceChange(bench);
    return newest;
  };
  useAsked(look, bench.owner?.address ?? "", POLL_MS);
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

const ORIGINS = { payment: "payment", message: "message", reply: "reply", call: "nested call" };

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

const GAS: Column<Operation> = {
  name: "Gas",
  align: "right",
  cell: ({ gas }) => (gas ? <Amount of={gas} /> : null),
};

const More = ({ than }: { than: unknown[] }) =>
  than.length > LINES_MAX ? <small class="quiet">and {than.length - LINES_MAX} more</small> : null;

/** For each view, which operations it lists and what it shows of them. */
function viewsOf(bench: Bench, filter: string) {
  const has = (text: string) => text.toLowerCase().includes(filter);
  const link = ({ id }: Operation) => href("object", bench.address, id);
  const name = (one: Operation) => nameOf(bench, one);
  const linked = (one: Operation) => (
    <a href={link(one)}>
      <code>
        <Foreign text={name(one)} />
      </code>
    </a>
  );
  const callText = (one: Operation) => {
    if (isBare(one)) return `${name(one)} ${one.caller}`;
    const outcome = one.error
      ? `${one.error.kind}: ${one.error.message}`
      : textOf(answerOf(bench, one)!, bench.prefix);
    return `${name(one)}${textOf(argumentsOf(bench, one), bench.prefix)} ${outcome} ${one.caller}`;
  };
  const eventText = (event: Emitted) =>
    `${event.name} ${textOf(eventOf(bench, event), bench.prefix)}`;
  const isCall = (one: Operation) => filter === "" || has(callText(one));
  const events = (one: Operation) =>
    one.events.filter((event) => has(name(one)) || has(eventText(event)));
  const lines = (one: Operation) => one.log.filter((line) => has(name(one)) || has(line));
  const calls: Column<Operation>[] = [
    {
      name: "Call",
      wide: true,
      cell: (one) => (
        <>
          {isBare(one) ? <span class="call">{linked(one)}</span> : <Call of={one} to={link(one)} />}
          <Outcome of={one} />
        </>
      ),
    },
    { name: "Caller", cell: (one) => <Cause of={one} /> },
    ...(bench.network.prices ? [GAS] : []),
  ];
  const beside = (title: string, cell: Column<Operation>["cell"]): Column<Operation>[] => [
    { name: title, wide: true, cell },
    { name: "Method", cell: linked },
  ];
  return {
    Operations: {
      isMatch: isCall,
      columns: calls,
      none: "No operations are here yet. Call a mutator to make one.",
    },
    Failures: {
      isMatch: (one: Operation) => one.error !== undefined && isCall(one),
      columns: calls,
      none: "No operation has failed.",
    },
    Events: {
      isMatch: (one: Operation) => events(one).length > 0,
      columns: beside("Events", (one) => (
        <>
          <Events of={events(one).slice(0, LINES_MAX)} />
          <More than={events(one)} />
        </>
      )),
      none: "The program has emitted no events.",
    },
    Logs: {
      isMatch: (one: Operation) => lines(one).length > 0,
      columns: beside("Log", (one) => (
        <>
          <Log lines={lines(one).slice(0, LINES_MAX)} />
          <More than={lines(one)} />
        </>
      )),
      none: "Lines that the program writes with log! appear here.",
    },
  };
}

type View = keyof ReturnType<typeof viewsOf>;

const TIME: Column<Operation> = {
  name: "Time",
  align: "right",
  cell: ({ time }) => (
    <span class="quiet">
      <Ago us={time * 1000} />
    </span>
  ),
};

/** A text, once the user has stopped typing. */
function useSettled(text: string): string {
  const [settled, settle] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => settle(text), TYPING_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

/** The object's operations, events and log lines, newest first. */
export function Activity() {
  const [view, setView] = useState<View>("Operations");
  const [text, setText] = useState("");
  const [top, setTop] = useState(NEWEST);
  const filter = useSettled(text.trim().toLowerCase());
  const views = viewsOf(useBench(), filter);
  const { isMatch, columns, none } = views[view];
  const { cursor = top, back, towards } = useCursors<bigint>(`${view} ${filter}`);
  const { reply, error } = useLive<Found>(
    (bench, earlier) => search(fetchOf(bench), isMatch, cursor, earlier),
    [view, filter, String(cursor)],
  );
  const togglePause = () => setTop(top === NEWEST ? (reply?.newest ?? 0n) + 1n : NEWEST);
  const empty = reply?.next
    ? "Nothing matches in this part of the history. Older searches further back."
    : filter || back
      ? "Nothing matches."
      : none;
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
          aria-pressed={top !== NEWEST}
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
          columns={[...columns, TIME]}
          empty={empty}
        />
      )}
      <Pager back={back} next={towards(reply?.next)} />
    </Card>
  );
}
