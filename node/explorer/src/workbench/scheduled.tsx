// The "Next scheduled calls" card on the explorer's page for a shared object. It lists the calls of
// its own methods that the object has scheduled for later.
import { hexToBytes } from "@noble/hashes/utils.js";
import {
  Ago,
  Badge,
  Card,
  type Column,
  counted,
  Duration,
  Reported,
  Table,
  Trouble,
  useSlice,
} from "../ui.js";
import { inspect, useLive } from "./bench.js";
import { Call } from "./call.js";

interface ScheduledCall {
  id: string;
  method: number;
  /** The arguments as hex-encoded CBOR. */
  arguments: string;
  /** When the call runs next, in microseconds since 1970. */
  due_us: string;
  /** The call's period in microseconds, if it repeats. */
  every_us?: string;
  /** How many times in a row the call has failed. */
  failures: number;
}

const COLUMNS: Column<ScheduledCall>[] = [
  {
    name: "Call",
    wide: true,
    cell: (call) => (
      <>
        <Call of={{ ...call, arguments: hexToBytes(call.arguments) }} />{" "}
        {call.failures > 0 && <Badge tone="bad">{counted(call.failures, "failure")}</Badge>}
      </>
    ),
  },
  { name: "Next run", cell: ({ due_us }) => <Ago us={due_us} /> },
  {
    name: "After that",
    cell: ({ every_us }) =>
      every_us ? (
        <>
          repeats every <Duration ms={Number(every_us) / 1000} />
        </>
      ) : (
        "does not repeat"
      ),
  },
];

const NOTE =
  "A program can cancel or postpone a call. Presence postpones its sweep until the next session expires.";

export function Scheduled() {
  // `inspect` calls an RPC method about the page's object, and `useLive` keeps the result current.
  const { reply, error } = useLive((bench) =>
    inspect<{ calls: ScheduledCall[] }>(bench, "smt_getScheduledCalls"),
  );
  const { slice, pager } = useSlice(reply?.calls ?? [], 5, "call");
  return (
    <Card id="scheduled" title="Next scheduled calls" note={NOTE} flush actions={<Reported />}>
      {reply ? (
        <Table
          label="Scheduled calls"
          rows={slice}
          keyOf={({ id }) => id}
          columns={COLUMNS}
          empty="No call is scheduled."
        />
      ) : (
        <Trouble of={error} what="Its scheduled calls" />
      )}
      {pager}
    </Card>
  );
}
