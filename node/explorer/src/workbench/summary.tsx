// What the ledger knows about an object, beside its state.
import { SmtError } from "../../../../sdk/typescript/src/index.js";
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
import { useBench, useLive } from "./bench.js";
import { methodName } from "./description.js";
import { Failure } from "./failure.js";
import { type Gas, GasLeft, GasNotice } from "./gas.js";
import { type FailedReply } from "./replies.js";

/** Reply of `smt_getObject`. */
export interface ObjectInfo {
  description: string;
  balance: string;
  scheduled: number;
  /** Its messages whose reply has not run yet. */
  pending: number;
  failed_replies?: FailedReply[];
  sealed: boolean;
  program?: string;
  owner?: string;
  upgrade?: string;
  upgrade_error?: string;
  schedule_error?: {
    method: number;
    failures: number;
    ordinal: string;
    error: unknown;
    next_us?: string;
  };
}

interface Quota {
  units: number;
  deposit: string;
  used_bytes: string;
  capacity_bytes: string;
}

function Storage() {
  const { reply } = useLive(({ connection, address }) =>
    connection.call<Quota>("smt_getQuota", { address }),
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
  const claim = (show: typeof ownerOf | typeof programOf) => (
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
        <Stat label="Owner">{claim(ownerOf)}</Stat>
        <Stat label="Program" note={info.program && seal}>
          {claim(programOf)}
        </Stat>
      </Stats>
    </>
  );
}
