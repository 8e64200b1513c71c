import { bytesToHex } from "@noble/hashes/utils.js";
import { useState } from "preact/hooks";
import { type Payment, type Plain, SmtError } from "../../../../sdk/typescript/src/index.js";
import { readCost } from "../../../../sdk/typescript/src/gas.js";
import { unsigned } from "../../../../sdk/typescript/src/object.js";
import { readOutcome } from "../../../../sdk/typescript/src/operation.js";
import { callMemo, SENT_BYTES_MAX } from "../../../../sdk/typescript/src/payment.js";
import { hasValue } from "../money/key.js";
import { asError } from "../net.js";
import { Duration, foreign, grouped, href, Id, Money } from "../ui.js";
import { announceChange, makeCall, mayInspect, requirePinForKeyFile, useBench } from "./bench.js";
import { useReplay } from "./changes.js";
import { type Method } from "./description.js";
import { Failure } from "./failure.js";
import { Form } from "./form.js";
import { GasAdvice, Priced } from "./gas.js";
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
  /** The gas that it would cost, if it was only previewed. */
  estimate?: bigint;
}

const UNPROVEN =
  "nothing was signed, because the node has not proven this object's methods. Just after an upgrade, try again in a few seconds. Otherwise check this computer's clock";

function Cost({ ordinal, ms }: { ordinal: string; ms: number }) {
  const { address } = useBench();
  const { reply } = useReplay(ordinal);
  return (
    <small class="cost quiet">
      <Duration ms={ms} /> · {reply && `${grouped(reply.fuel)} fuel · `}
      <a href={href("object", address, ordinal)}>What it has changed</a>
    </small>
  );
}

/** `isProven`: whether a signed state confirms the description. Otherwise a node could show `withdraw` under the name `like`. */
export function Mutator({ method, isProven }: { method: Method; isProven: boolean }) {
  const bench = useBench();
  const [last, setLast] = useState<Outcome & { busy?: true; ms?: number; hasMoney?: boolean }>({});
  const send = async (values: Plain[], amount: bigint): Promise<Outcome> => {
    const { caller, address } = bench;
    requirePinForKeyFile(bench);
    const isUsersOwn = caller.source === "wallet" || caller.source === "file";
    if (isUsersOwn && !isProven) throw new SmtError("unproven", UNPROVEN);
    const call = unsigned(address, method.id, values);
    if (amount > 0n) {
      if (call.arguments.length > SENT_BYTES_MAX)
        throw new SmtError(
          "invalid_value",
          `a call with money takes at most ${SENT_BYTES_MAX} bytes of arguments`,
        );
      const paid = await pay(bench, amount, callMemo(method.id, call.arguments));
      return { answer: paid.answer, paid };
    }
    const { answer, ordinal } = await makeCall(bench, call);
    return { answer, ordinal: String(ordinal) };
  };
  const submit = async (values: Plain[], amount: bigint) => {
    const start = performance.now();
    setLast({ busy: true });
    const outcome = await send(values, amount).catch((error) => ({
      error: asError(error),
      ordinal: asError(error).details.ordinal,
    }));
    setLast({ ...outcome, ms: performance.now() - start, hasMoney: amount > 0n });
    announceChange(bench);
  };
  const simulate = async (values: Plain[], amount: bigint): Promise<Outcome> => {
    if (amount > 0n) throw new SmtError("invalid_value", "a call with money cannot be previewed");
    const params = {
      object: bench.address,
      method: method.id,
      arguments: bytesToHex(unsigned(bench.address, method.id, values).arguments),
    };
    const reply = await bench.connection.call("smt_simulate", params, {
      signer: bench.caller.signer,
      needsLogin: true,
    });
    return { ...readOutcome(reply), estimate: readCost(reply).gas };
  };
  const preview = async (values: Plain[], amount: bigint) => {
    setLast({ busy: true });
    setLast(await simulate(values, amount).catch((error) => ({ error: asError(error) })));
  };
  const mayPreview = bench.network.prices && !bench.network.isClosed;
  const mayPay = method.payable && !hasValue(bench.network);
  return (
    <Form
      name={method.name}
      fields={method.arguments}
      money={mayPay ? "optional" : undefined}
      action="Call"
      isPrimary
      busy={last.busy}
      submit={submit}
      preview={mayPreview ? preview : undefined}
    >
      <output id={`answer-${method.name}`} class="answer">
        {last.busy && "…"}
        {last.estimate !== undefined && (
          <div class="quiet">
            Preview: nothing has run. The call would {last.error ? "fail" : "answer"}:
          </div>
        )}
        {last.error &&
          (last.hasMoney ? (
            <PaymentFailure of={last.error} />
          ) : (
            <>
              <Failure of={last.error} />
              <GasAdvice of={last.error} />
            </>
          ))}
        {last.answer && (
          <Answer label={foreign(method.name)} of={typed(method.returns, last.answer)} />
        )}
      </output>
      {last.estimate !== undefined && (
        <small class="cost quiet">
          It would cost about <Priced gas={last.estimate} />.
        </small>
      )}
      {last.paid && (
        <small class="cost quiet">
          The object has accepted {last.paid.replayed && "an earlier payment of "}
          <Money of={last.paid.amount} />: <Id of={last.paid.id} to="payment" />
        </small>
      )}
      {method.payable && !mayPay && (
        <small class="quiet">This method takes money, but this page pays no real money.</small>
      )}
      {last.ordinal && mayInspect(bench) && <Cost ordinal={last.ordinal} ms={last.ms!} />}
    </Form>
  );
}
