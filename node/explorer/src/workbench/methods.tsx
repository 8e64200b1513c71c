import { type ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Card, Empty, Foreign, foreign, Reported, useSlice } from "../ui.js";
import { useBench } from "./bench.js";
import { isCallable, type Method, typeName } from "./description.js";
import { Doc } from "./doc.js";
import { MethodsMark } from "./proofs.js";

/** Only the getters on the present page are watched, so this also bounds the subscriptions. */
const PER_PAGE = 12;
const FILTER_FROM = 7;

const TEXTS = {
  getter: { title: "Getters", note: "Answers update by themselves." },
  mutator: { title: "Mutators", note: "Their answers are the node's word." },
};

/** The methods of one kind. `body` shows what can be done with each. */
export function Methods({
  kind,
  body,
}: {
  kind: keyof typeof TEXTS;
  body: (method: Method) => ComponentChildren;
}) {
  const [filter, setFilter] = useState("");
  const all = useBench().description.methods.filter(
    (method) => method.kind === kind && isCallable(method),
  );
  const { slice, pager } = useSlice(
    all.filter(({ name }) => name.toLowerCase().includes(filter.trim().toLowerCase())),
    PER_PAGE,
    kind,
  );
  if (all.length === 0) return null;
  const finder = (all.length >= FILTER_FROM || filter !== "") && (
    <input
      class="small"
      size={14}
      aria-label={`Find a ${kind}`}
      placeholder={`Find a ${kind}`}
      value={filter}
      onInput={(event) => setFilter(event.currentTarget.value)}
    />
  );
  return (
    <Card
      id={`${kind}s`}
      {...TEXTS[kind]}
      flush
      actions={
        <>
          {finder}
          {kind === "mutator" ? <MethodsMark /> : <Reported />}
        </>
      }
    >
      {slice.map((method) => (
        // What was typed survives an upgrade, unless the arguments change.
        <div class="method" key={JSON.stringify([method.id, method.arguments, method.returns])}>
          <h3 class="typed">
            <Foreign text={method.name || `method ${method.id}`} />{" "}
            {method.returns !== "unit" && <small>→ {foreign(typeName(method.returns))}</small>}
          </h3>
          {method.text && (
            <p class="quiet">
              <Doc text={method.text} />
            </p>
          )}
          {body(method)}
        </div>
      ))}
      {slice.length === 0 && <Empty>No {kind} has this name.</Empty>}
      {pager}
    </Card>
  );
}
