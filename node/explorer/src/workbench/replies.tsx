// The "Failed replies" card on the explorer's page for a shared object.
//
// When an object sends a message, it can name one of its own methods to handle the reply. If that
// method fails, the reply stays pending, along with any money that it carries, until somebody
// retries it.
import { useState } from "preact/hooks";
import { type SmtError } from "../../../../sdk/typescript/src/index.js";
import { unsignedCall } from "../../../../sdk/typescript/src/calls.js";
import { asError } from "../net.js";
import { Address, Card, type Column, Foreign, href, Reported, Table } from "../ui.js";
import { announceChange, makeCall, requirePinForKeyFile, useBench } from "./bench.js";
import { methodName, RETRY } from "./description.js";
import { Failure } from "./failure.js";
import { GasAdvice } from "./gas.js";

/** A reply that the object has failed to handle, as listed by `smt_getObject`. */
export interface FailedReply {
  /** The number of the original message among the messages that the object has sent. */
  number: string;
  /** The recipient of the original message, and so the sender of the reply. */
  to: string;
  /** The id of the method that failed. */
  method: number;
  /** The machine-readable name of the error. */
  kind: string;
  /** The ordinal of the operation in which the method first ran. */
  ordinal: string;
}

/**
 * Renders a button that retries a reply, and the error if the retry fails. The button calls
 * `RETRY`, a method that the ledger adds to every object, with the key that the user has selected.
 */
function Retry({ number }: FailedReply) {
  const bench = useBench();
  const [last, setLast] = useState<{ busy?: true; error?: SmtError }>({});
  const send = async () => {
    requirePinForKeyFile(bench);
    await makeCall(bench, unsignedCall(bench.address, RETRY, [BigInt(number)]));
  };
  const run = async () => {
    setLast({ busy: true });
    setLast(
      await send().then(
        () => ({}),
        (error) => ({ error: asError(error) }),
      ),
    );
    announceChange(bench);
  };
  return (
    <>
      <button type="button" class="small" disabled={last.busy} onClick={run}>
        Run again
      </button>
      {last.error && (
        <div>
          <Failure of={last.error} />
          <GasAdvice of={last.error} />
        </div>
      )}
    </>
  );
}

const NOTE =
  "The method that takes each of these replies has failed. Anybody can run it again once the cause is gone.";

export function FailedReplies({ of }: { of: FailedReply[] }) {
  const { address, description } = useBench();
  const columns: Column<FailedReply>[] = [
    {
      name: "Method",
      cell: ({ method, ordinal }) => (
        <a href={href("object", address, ordinal)}>
          <code>
            <Foreign text={methodName(description, method)} />
          </code>
        </a>
      ),
    },
    { name: "Reply from", cell: ({ to }) => <Address of={to} /> },
    {
      name: "Error",
      wide: true,
      cell: ({ kind }) => (
        <span class="trouble">
          <Foreign text={kind} />
        </span>
      ),
    },
    { name: "Action", cell: (reply) => <Retry {...reply} /> },
  ];
  return (
    <Card id="failed-replies" title="Failed replies" note={NOTE} flush actions={<Reported />}>
      <Table label="Failed replies" rows={of} keyOf={({ number }) => number} columns={columns} />
    </Card>
  );
}
