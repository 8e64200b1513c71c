import { bytesToHex } from "@noble/hashes/utils.js";
import { useEffect, useState } from "preact/hooks";
import { encode, type Plain, SmtError } from "../../../../sdk/typescript/src/index.js";
import { readOutcome } from "../../../../sdk/typescript/src/operation.js";
import { foreign, Pager, useCursors } from "../ui.js";
import { useBench } from "./bench.js";
import { fieldsOf, isPage, isPageRange, type Method } from "./description.js";
import { Failure } from "./failure.js";
import { Form } from "./form.js";
import { partOf, typed } from "./notation.js";
import { Answer, ANSWER_ROWS } from "./value.js";

/** A game changes its answers more often than anybody can read them. */
const REDRAW_MS = 250;

function useIsVisible(): boolean {
  const [isVisible, setVisible] = useState(!document.hidden);
  useEffect(() => {
    const look = () => setVisible(!document.hidden);
    document.addEventListener("visibilitychange", look);
    return () => document.removeEventListener("visibilitychange", look);
  }, []);
  return isVisible;
}

/** A getter's newest answer for the present caller. All getters share the workbench's socket. */
function useAnswer(method: number, values: Plain[]): Uint8Array | SmtError | undefined {
  const { connection, address, caller } = useBench();
  const request = {
    topic: "answer",
    address,
    method,
    arguments: bytesToHex(encode(values)),
    patches: true,
  };
  const question = JSON.stringify([request, caller.address]);
  const [known, setKnown] = useState<{ question: string; outcome: Uint8Array | SmtError }>();
  const isVisible = useIsVisible();
  useEffect(() => {
    if (!isVisible) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let drawnAt = -Infinity;
    const show = (outcome: Uint8Array | SmtError) => {
      clearTimeout(timer);
      timer = setTimeout(
        () => {
          drawnAt = performance.now();
          setKnown({ question, outcome });
        },
        Math.max(0, drawnAt + REDRAW_MS - performance.now()),
      );
    };
    const onEvent = (event: unknown) => {
      const outcome = readOutcome(event);
      show("error" in outcome ? outcome.error : outcome.answer);
    };
    const stop = connection.subscribe(() => request, onEvent, show, { signer: caller.signer });
    return () => {
      stop();
      clearTimeout(timer);
    };
  }, [connection, question, isVisible]);
  return known?.question === question ? known.outcome : undefined;
}

/** The place of the argument that the buttons for pages fill in, or -1. */
const rangePlace = (method: Method) =>
  isPage(method.returns) ? method.arguments.findIndex(({ type }) => isPageRange(type)) : -1;

function Watch({ id, method, values }: { id: string; method: Method; values: Plain[] }) {
  const { cursor = null, back, towards } = useCursors<Plain>(bytesToHex(encode(values)));
  const place = rangePlace(method);
  const outcome = useAnswer(
    method.id,
    place < 0
      ? values
      : [...values.slice(0, place), [cursor, null, ANSWER_ROWS], ...values.slice(place)],
  );
  const answer = outcome instanceof Uint8Array ? typed(method.returns, outcome) : undefined;
  const [items = answer, next] =
    place >= 0 && answer?.type
      ? [0, 1].map((at) => partOf(fieldsOf(method.returns)!, answer.plain, at))
      : [];
  return (
    <output id={id} class="answer" aria-live="off">
      {outcome instanceof SmtError ? (
        <Failure of={outcome} />
      ) : items ? (
        <Answer label={foreign(method.name)} of={items} />
      ) : (
        "…"
      )}
      <Pager names={["Previous", "Next"]} back={back} next={towards(next?.plain ?? undefined)} />
    </output>
  );
}

export function Getter({ method }: { method: Method }) {
  const [values, setValues] = useState<Plain[]>();
  const fields = method.arguments.filter((_, place) => place !== rangePlace(method));
  if (fields.length === 0)
    return <Watch id={`getter-${method.name}`} method={method} values={[]} />;
  return (
    <Form name={method.name} fields={fields} action="Watch" submit={setValues}>
      {values && <Watch id={`answer-${method.name}`} method={method} values={values} />}
    </Form>
  );
}
