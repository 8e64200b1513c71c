// Shows the live answer of a getter on the explorer's page for a shared object.
//
// A getter is paginated if it accepts a range `{ after, until, limit }` and returns
// `{ items, next }`. The user does not enter that range: "Previous" and "Next" buttons control it.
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

/** The minimum time between redraws. Some answers, as in games, change too fast to be read. */
const REDRAW_MS = 250;

/** Returns whether the browser tab is visible, and re-renders the component when that changes. */
function useIsVisible(): boolean {
  const [isVisible, setVisible] = useState(!document.hidden);
  useEffect(() => {
    const update = () => setVisible(!document.hidden);
    document.addEventListener("visibilitychange", update);
    return () => document.removeEventListener("visibilitychange", update);
  }, []);
  return isVisible;
}

/**
 * Subscribes to a getter with the arguments `values`, as the caller that the user has selected.
 * Returns the newest answer in CBOR, an error, or `undefined` until either arrives.
 *
 * The subscription is cancelled while the tab is hidden. All getters share one WebSocket.
 */
function useAnswer(method: number, values: Plain[]): Uint8Array | SmtError | undefined {
  const { connection, address, caller } = useBench();
  const request = {
    topic: "answer",
    address,
    method,
    arguments: bytesToHex(encode(values)),
    patches: true,
  };
  // Each outcome is stored with this key, so that it is never shown for other arguments or callers.
  const requestKey = JSON.stringify([request, caller.address]);
  const [known, setKnown] = useState<{ requestKey: string; outcome: Uint8Array | SmtError }>();
  const isVisible = useIsVisible();
  useEffect(() => {
    if (!isVisible) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let drawnAt = -Infinity;
    const showThrottled = (outcome: Uint8Array | SmtError) => {
      clearTimeout(timer);
      timer = setTimeout(
        () => {
          drawnAt = performance.now();
          setKnown({ requestKey, outcome });
        },
        Math.max(0, drawnAt + REDRAW_MS - performance.now()),
      );
    };
    const onEvent = (event: unknown) => {
      const outcome = readOutcome(event);
      showThrottled("error" in outcome ? outcome.error : outcome.answer);
    };
    // The second callback receives events, and the third errors. The connection applies the node's
    // patches, so each event has a whole answer.
    const stop = connection.subscribe(() => request, onEvent, showThrottled, {
      signer: caller.signer,
    });
    return () => {
      stop();
      clearTimeout(timer);
    };
  }, [connection, requestKey, isVisible]);
  return known?.requestKey === requestKey ? known.outcome : undefined;
}

/** Returns the index of a paginated getter's range argument, or -1 for any other getter. */
const rangeArgumentIndex = (method: Method) =>
  isPage(method.returns) ? method.arguments.findIndex(({ type }) => isPageRange(type)) : -1;

/**
 * Renders a getter's answer and keeps it up to date. `values` are the arguments that the user has
 * entered. For a paginated getter, the range of the current page is inserted among them.
 */
function LiveAnswer({ id, method, values }: { id: string; method: Method; values: Plain[] }) {
  // `useCursors` tracks the current page, and returns to the first when the arguments change.
  // `back` and `towards(cursor)` are the pager's handlers, or `undefined` if there is no such page.
  const { cursor = null, back, towards } = useCursors<Plain>(bytesToHex(encode(values)));
  const index = rangeArgumentIndex(method);
  const outcome = useAnswer(
    method.id,
    index < 0
      ? values
      : [...values.slice(0, index), [cursor, null, ANSWER_ROWS], ...values.slice(index)],
  );
  const answer = outcome instanceof Uint8Array ? typed(method.returns, outcome) : undefined;
  // Split a page into its two fields. Show the answer whole if the getter is not paginated, or if
  // the answer does not match the declared type, in which case `typed` leaves `type` unset.
  const [items = answer, next] =
    index >= 0 && answer?.type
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

/** Renders a getter's live answer. If the getter needs arguments, a form asks for them first. */
export function Getter({ method }: { method: Method }) {
  const [values, setValues] = useState<Plain[]>();
  const fields = method.arguments.filter((_, index) => index !== rangeArgumentIndex(method));
  if (fields.length === 0)
    return <LiveAnswer id={`getter-${method.name}`} method={method} values={[]} />;
  return (
    <Form name={method.name} fields={fields} action="Watch" submit={setValues}>
      {values && <LiveAnswer id={`answer-${method.name}`} method={method} values={values} />}
    </Form>
  );
}
