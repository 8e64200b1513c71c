import { useState } from "preact/hooks";
import { type Payment, type Plain, SmtError } from "../../../../sdk/typescript/src/index.js";
import { unsigned } from "../../../../sdk/typescript/src/object.js";
import { callMemo, SENT_BYTES_MAX } from "../../../../sdk/typescript/src/payment.js";
import { hasValue } from "../money/key.js";
import { asError } from "../net.js";
import { Duration, foreign, grouped, href, Id, Money } from "../ui.js";
import { announceChange, mayInspect, requirePinForKeyFile, useBench } from "./bench.js";
import { useReplay } from "./changes.js";
import { type Method } from "./description.js";
import { Failure } from "./failure.js";
import { Form } from "./form.js";
import { typed } from "./notation.js";
import { pay, PaymentFailure } from "./pay.js";
import { Answer } from "./value.js";

interface Outcome {
  answer?: Uint8Array;
  error?: SmtError;
  /** Absent if the call has not run. */
  ordinal?: string;
  /** The payment that has carried the call. */
  paid?: Payment;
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
  const [last, setLast] = useState<Outcome & { busy?: true; ms?: number; hasMoney?: boolean }>({});
  const send = async (values: Plain[], amount: bigint): Promise<Outcome> => {
    const { connection, caller, address } = bench;
    requirePinForKeyFile(bench);
    const isUsersOwn = caller.source === "wallet" || caller.source === "file";
    if (isUsersOwn && !isProven) throw new SmtError("unproven", UNPROVEN);
    const call = unsigned(address, method.id, values);
    if (amount > 0n) {
      if (call.arguments.length > SENT_BYTES_MAX) throw new SmtError("invalid_value", `a call with money takes at most ${SENT_BYTES_MAX} bytes of arguments`);
      const paid = await pay(bench, amount, callMemo(method.id, call.arguments));
      return { answer: paid.answer, paid };
    }
    const { answer, ordinal } = await connection.calls().make(caller.signer, call);
    return { answer, ordinal: String(ordinal) };
  };
  const submit = async (values: Plain[], amount: bigint) => {
    const start = performance.now();
    setLast({ busy: true });
    const outcome = await send(values, amount).catch((error) => ({ error: asError(error), ordinal: asError(error).details.ordinal }));
    setLast({ ...outcome, ms: performance.now() - start, hasMoney: amount > 0n });
    announceChange(bench);
  };
  const mayPay = method.payable && !hasValue(bench.network);
  return (
    <Form name={method.name} fields={method.arguments} money={mayPay ? "optional" : undefined} action="Call" isPrimary busy={last.busy} submit={submit}>
      <output id={`answer-${method.name}`} class="answer">
        {last.busy && "…"}
        {last.error && (last.hasMoney ? <PaymentFailure of={last.error} /> : <Failure of={last.error} />)}
        {last.answer && <Answer label={foreign(method.name)} of={typed(method.returns, last.answer)} />}
      </output>
      {last.paid && <small class="cost quiet">The object has accepted {last.paid.replayed && "an earlier payment of "}<Money of={last.paid.amount} />: <Id of={last.paid.id} to="payment" /></small>}
      {method.payable && !mayPay && <small class="quiet">This method takes money, but this page pays no real money.</small>}
      {last.ordinal && mayInspect(bench) && <Cost ordinal={last.ordinal} ms={last.ms!} />}
    </Form>
  );
}
