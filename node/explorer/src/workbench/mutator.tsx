import { useState } from "preact/hooks";
import { type Plain, SmtError } from "../../../../sdk/typescript/src/index.js";
import { unsigned } from "../../../../sdk/typescript/src/object.js";
import { asError } from "../net.js";
import { Duration, foreign, grouped, href } from "../ui.js";
import { announceChange, mayInspect, requirePinForKeyFile, useBench } from "./bench.js";
import { useReplay } from "./changes.js";
import { type Method } from "./description.js";
import { Failure } from "./failure.js";
import { Form } from "./form.js";
import { typed } from "./notation.js";
import { Answer } from "./value.js";

interface Outcome {
  answer?: Uint8Array;
  error?: SmtError;
  /** Absent if the call has not run. */
  ordinal?: string;
}

const UNPROVEN = "nothing was signed, because the node has not proven this object's methods. Just after an upgrade, try again in a few seconds. Otherwise check this computer's clock";

function Cost({ ordinal, ms }: { ordinal: string; ms: number }) {
  const { address } = useBench();
  const { reply } = useReplay(ordinal);
  return <small class="cost quiet"><Duration ms={ms} /> · {reply && `${grouped(reply.fuel)} fuel · `}<a href={href("object", address, ordinal)}>What it has changed</a></small>;
}

/** `isProven`: whether a signed state confirms the description. Otherwise a node could show `withdraw` under the name `like`. */
export function Mutator({ method, isProven }: { method: Method; isProven: boolean }) {
  const bench = useBench();
  const [last, setLast] = useState<Outcome & { busy?: true; ms?: number }>({});
  const send = async (values: Plain[]): Promise<Outcome> => {
    const { connection, caller, address } = bench;
    requirePinForKeyFile(bench);
    const isUsersOwn = caller.source === "wallet" || caller.source === "file";
    if (isUsersOwn && !isProven) throw new SmtError("unproven", UNPROVEN);
    const { answer, ordinal } = await connection.calls().make(caller.signer, unsigned(address, method.id, values));
    return { answer, ordinal: String(ordinal) };
  };
  const submit = async (values: Plain[]) => {
    const start = performance.now();
    setLast({ busy: true });
    const outcome = await send(values).catch((error) => ({ error: asError(error), ordinal: asError(error).details.ordinal }));
    setLast({ ...outcome, ms: performance.now() - start });
    announceChange(bench);
  };
  return (
    <Form name={method.name} fields={method.arguments} action="Call" isPrimary busy={last.busy} submit={submit}>
      <output id={`answer-${method.name}`} class="answer">
        {last.busy && "…"}
        {last.error && <Failure of={last.error} />}
        {last.answer && <Answer label={foreign(method.name)} of={typed(method.returns, last.answer)} />}
      </output>
      {last.ordinal && mayInspect(bench) && <Cost ordinal={last.ordinal} ms={last.ms!} />}
    </Form>
  );
}
