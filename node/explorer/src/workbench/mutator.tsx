// The form for calling one mutator, on the explorer's page for a shared object.
import { bytesToHex } from "@noble/hashes/utils.js";
import { useState } from "preact/hooks";
import { type Payment, type Plain, SmtError } from "../../../../sdk/typescript/src/index.js";
import { readCost } from "../../../../sdk/typescript/src/gas.js";
import { unsignedCall } from "../../../../sdk/typescript/src/calls.js";
import { readOutcome } from "../../../../sdk/typescript/src/operation.js";
import { callMemo, SENT_BYTES_MAX } from "../../../../sdk/typescript/src/payment.js";
import { asError } from "../net.js";
import { Duration, foreign, grouped, href, Id, Money } from "../ui.js";
import {
  announceChange,
  makeCall,
  mayInspect,
  requirePinForKeyFile,
  hasValue,
  useBench,
} from "./bench.js";
import { useReplay } from "./changes.js";
import { type Method } from "./description.js";
import { Failure } from "./failure.js";
import { Form } from "./form.js";
import { GasAdvice, GasWithPrice } from "./gas.js";
import { typed } from "./notation.js";
import { pay, PaymentFailure } from "./pay.js";
import { TraceView, useTrace } from "./trace.js";
import { Answer } from "./value.js";

interface Outcome {
  answer?: Uint8Array;
  error?: SmtError;
  /** The operation's ordinal, if the node has reported it. Absent if the call has not run. */
  ordinal?: string;
  /** The payment that carried the call, if the user sent money with it. */
  paid?: Payment;
  /** The gas that the call would cost. It is set only for a preview. */
  estimate?: bigint;
}

const UNPROVEN =
  "nothing was signed, because the node has not proven this object's methods. Just after an upgrade, try again in a few seconds. Otherwise check this computer's clock";

/** Renders a finished call's latency `ms`, its fuel from a replay, and a link to its changes. */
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

/**
 * Renders a form that calls `method`, and the outcome of the last call. On an open network with
 * prices, the user can also preview the call. The user can attach money if the method accepts it,
 * unless the network's money has real value.
 *
 * `isProven` tells whether the names and types of the object's methods can be trusted, normally
 * because they were verified against a certified snapshot header. If not, the user's own keys sign
 * nothing. A call contains only the method's id, so without this rule a dishonest node could
 * present `withdraw` under the name `like`.
 */
export function Mutator({ method, isProven }: { method: Method; isProven: boolean }) {
  const bench = useBench();
  const [last, setLast] = useState<Outcome & { busy?: true; ms?: number; hasMoney?: boolean }>({});
  const payer = method.caller_pays ? "caller" : undefined;
  const cause = last.paid
    ? { id: last.paid.id }
    : last.ordinal
      ? { ordinal: last.ordinal }
      : undefined;
  const trace = useTrace(last.answer && cause).reply;
  /** Signs and sends the call. A call with money travels in the memo of a payment to the object. */
  const send = async (values: Plain[], amount: bigint): Promise<Outcome> => {
    const { caller, address } = bench;
    requirePinForKeyFile(bench);
    if (caller.source === "file" && !isProven) throw new SmtError("unproven", UNPROVEN);
    const call = unsignedCall(address, method.id, values);
    if (amount > 0n) {
      if (call.arguments.length > SENT_BYTES_MAX)
        throw new SmtError(
          "invalid_value",
          `a call with money takes at most ${SENT_BYTES_MAX} bytes of arguments`,
        );
      const paid = await pay(bench, amount, callMemo(method.id, call.arguments));
      return { answer: paid.answer, paid };
    }
    const { answer, ordinal } = await makeCall(bench, { ...call, payer });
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
  /** Asks the node for a dry run of the call, which changes nothing and estimates the gas. */
  const simulate = async (values: Plain[], amount: bigint): Promise<Outcome> => {
    if (amount > 0n) throw new SmtError("invalid_value", "a call with money cannot be previewed");
    const params = {
      object: bench.address,
      method: method.id,
      arguments: bytesToHex(unsignedCall(bench.address, method.id, values).arguments),
    };
    const reply = await bench.connection.call("smt_simulate", params, {
      signer: bench.caller.signer,
      // Log in without being asked, so that the dry run has this key as its caller.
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
  // `paid.replayed` means that the wallet completed an earlier, identical payment instead of
  // signing a new one. `mayInspect` tells whether the network lets this user see operations.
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
              <GasAdvice of={last.error} isOwnGas={method.caller_pays} />
            </>
          ))}
        {last.answer && !(trace?.refusal && method.returns === "unit") && (
          <Answer label={foreign(method.name)} of={typed(method.returns, last.answer)} />
        )}
        <TraceView of={trace} />
      </output>
      {last.estimate !== undefined && (
        <small class="cost quiet">
          It would cost about <GasWithPrice gas={last.estimate} />.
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
