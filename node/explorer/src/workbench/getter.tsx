// Shows the live answer of a getter on the explorer's page for a shared object.
//
// A getter is paginated if it accepts a range `{ after, until, limit }` and returns
// `{ items, next }`. The user does not enter that range: "Previous" and "Next" buttons control it.
import { bytesToHex } from "@noble/hashes/utils.js";
import { useState } from "preact/hooks";
import { encode, type Plain, SmtError } from "../../../../sdk/typescript/src/index.js";
import { foreign, Pager, useCursors } from "../ui.js";
import { useAnswer } from "./answer.js";
import { isTokenAmount, Tokens } from "./asset.js";
import { useBench } from "./bench.js";
import { fieldsOf, isPage, isPageRange, type Method } from "./description.js";
import { Failure } from "./failure.js";
import { Form } from "./form.js";
import { partOf, typed } from "./notation.js";
import { Answer, ANSWER_ROWS } from "./value.js";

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
  const [index, bench] = [rangeArgumentIndex(method), useBench()];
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
      ) : answer?.type && isTokenAmount(bench, method) ? (
        <Tokens of={answer.plain} />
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
  const fields = method.arguments.filter((_, index) => index !== rangeArgumentIndex(method));
  if (fields.length === 0)
    return <LiveAnswer id={`getter-${method.name}`} method={method} values={[]} />;
  return (
    <Form name={method.name} fields={fields} action="Watch" submit={setValues}>
      {values && <LiveAnswer id={`answer-${method.name}`} method={method} values={values} />}
    </Form>
  );
}
