// The top of the explorer's page for a shared object.
import { SmtError } from "../../../../sdk/typescript/src/index.js";
import { type Resources } from "../gas.js";
import { type Reply } from "../net.js";
import {
  Address,
  Ago,
  counted,
  Foreign,
  href,
  Id,
  Meter,
  Money,
  Notice,
  Reported,
  size,
  Stat,
  Stats,
} from "../ui.js";
import { Claim, isFalse, Unverified, type Verified } from "../verify.js";
import { type Program } from "../verify/program.js";
import { AssetTile } from "./asset.js";
import { type Bench, useBench, useLive } from "./bench.js";
import { methodName } from "./description.js";
import { Failure } from "./failure.js";
import { type Gas, GasLeft, GasNotice } from "./gas.js";
import { type FailedReply } from "./replies.js";

/** Reply of `smt_getObject`. */
export interface ObjectInfo {
  /** The fields, methods and events that the program declares, as JSON text. */
  description: string;
  asset?: Bench["asset"];
  balance: string;
  /** The number of scheduled calls. */
  scheduled: number;
  /** The number of messages that the object has sent and whose replies it has yet to handle. */
  pending: number;
  failed_replies?: FailedReply[];
  /** Whether the object's program can never be replaced. */
  sealed: boolean;
  /** The program's hash. Built-in objects have neither this nor an owner. */
  program?: string;
  owner?: string;
  /** The hash of the program to which the object is being upgraded. */
  upgrade?: string;
  upgrade_error?: string;
  /** The scheduled call that failed most recently. */
  schedule_error?: {
    method: number;
    failures: number;
    ordinal: string;
    error: unknown;
    next_us?: string;
  };
}

function Storage() {
  const { reply } = useLive(({ connection, address }) =>
    connection.call<Resources>("smt_getResources", { address }).then(({ storage }) => storage),
  );
  const note = reply && (
    <>
      <Meter
        label="Storage in use"
        used={Number(reply.used_bytes)}
        limit={Number(reply.capacity_bytes)}
      />
      {reply.units > 0 && (
        <>
          {counted(reply.units, "unit")}, deposit <Money of={reply.deposit} />
        </>
      )}
    </>
  );
  return (
    <Stat
      id="storage"
      label={
        <>
          Storage <Reported />
        </>
      }
      note={note}
    >
      {reply ? (
        <>
          {size(reply.used_bytes)} <small>of {size(reply.capacity_bytes)}</small>
        </>
      ) : (
        "…"
      )}
    </Stat>
  );
}

function ScheduleError({
  of: { method, failures, ordinal, error, next_us },
}: {
  of: NonNullable<ObjectInfo["schedule_error"]>;
}) {
  const { address, description } = useBench();
  return (
    <Notice tone="warn">
      The scheduled call of{" "}
      <a href={href("object", address, ordinal)}>
        <Foreign text={methodName(description, method)} />
      </a>{" "}
      has failed {counted(failures, "time")}.
      {next_us && (
        <>
          {" "}
          Next attempt: <Ago us={next_us} />.
        </>
      )}
      <div>
        <Failure of={SmtError.from(error)} />
      </div>
    </Notice>
  );
}

const ownerOf = ({ owner }: Program) => (owner ? <Address of={owner} /> : "nobody: it is built in");
const programOf = ({ program }: Program) =>
  program ? <Id of={program} to="program" /> : "part of the node";

/**
 * Renders the notices and tiles. `info` is what the node reports about the object. `proven` is the
 * result of verifying the object's owner and program in the browser. If the node's proof was
 * invalid (`isFalse`), an alert comes first.
 */
export function Summary({
  info,
  proven,
  gas,
}: {
  info: ObjectInfo;
  proven: Reply<Verified<Program>>;
  gas: Gas;
}) {
  const { address } = useBench();
  // Renders the verified value if there is one, and otherwise the node's, labelled accordingly.
  const verifiedOrReported = (show: typeof ownerOf | typeof programOf) => (
    <span class="identity">
      <Claim of={proven.reply} show={show} otherwise={show(info)} />
    </span>
  );
  const seal = info.sealed ? "Reported as sealed: nobody can replace it" : "Reported as upgradable";
  return (
    <>
      {isFalse(proven.error) && (
        <Unverified of={proven.error} what="The proof of this object's program" />
      )}
      {info.upgrade && (
        <Notice tone="info">
          The object is being upgraded to <Id of={info.upgrade} to="program" />
        </Notice>
      )}
      {info.upgrade_error && (
        <Notice tone="warn">
          The last upgrade has failed: <Foreign text={info.upgrade_error} />
        </Notice>
      )}
      {info.schedule_error && <ScheduleError of={info.schedule_error} />}
      <GasNotice of={gas} />
      <Stats>
        {info.asset && <AssetTile />}
        <Stat
          id="object-balance"
          label={
            <>
              Balance <Reported />
            </>
          }
          note="See its payments"
          to={href("account", address)}
        >
          <Money of={info.balance} />
        </Stat>
        <GasLeft of={gas} />
        {info.program && <Storage />}
        <Stat
          id="waiting"
          label={
            <>
              Scheduled <Reported />
            </>
          }
          note={`${counted(info.pending, "message")} pending`}
        >
          {counted(info.scheduled, "call")}
        </Stat>
        <Stat label="Owner">{verifiedOrReported(ownerOf)}</Stat>
        <Stat label="Program" note={info.program && seal}>
          {verifiedOrReported(programOf)}
        </Stat>
      </Stats>
    </>
  );
}
