// The "Getters" and "Mutators" cards on the explorer's page for a shared object. Each lists methods
// that the object's program declares.
import { type ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Card, Empty, Foreign, foreign, Reported, useSlice } from "../ui.js";
import { useBench } from "./bench.js";
import { isCallable, type Method, typeName } from "./description.js";
import { Doc } from "./doc.js";
import { MethodsMark } from "./proofs.js";

/** The number of methods per page. It also limits subscriptions, as only shown getters have one. */
const PER_PAGE = 12;
/** The minimum number of methods for which a card offers a search box. */
const FILTER_FROM = 7;

const TEXTS = {
  getter: { title: "Getters", note: "Answers update by themselves." },
  mutator: { title: "Mutators", note: "Their answers are the node's word." },
};

/**
 * Renders a searchable, paginated card with the object's getters or mutators, or nothing if it has
 * none. Each method appears with its name, return type and doc comment, followed by the form or
 * answer that `body` renders for it.
 */
export function Methods({
  kind,
  body,
}: {
  kind: keyof typeof TEXTS;
  body: (method: Method) => ComponentChildren;
}) {
  const [filter, setFilter] = useState("");
  // `isCallable` leaves out the upgrade method and the methods that the SDK reserves.
  const all = useBench().description.methods.filter(
    (method) => method.kind === kind && isCallable(method),
  );
  const { slice, pager } = useSlice(
    all.filter(({ name }) => name.toLowerCase().includes(filter.trim().toLowerCase())),
    PER_PAGE,
    kind,
  );
  if (all.length === 0) return null;
  const filterInput = (all.length >= FILTER_FROM || filter !== "") && (
    <input
      class="small"
      size={14}
      aria-label={`Find a ${kind}`}
      placeholder={`Find a ${kind}`}
      value={filter}
      onInput={(event) => setFilter(event.currentTarget.value)}
    />
  );
  // `MethodsMark` tells whether the browser has verified the methods' names and types. `Reported`
  // labels the getters' answers as unverified.
  return (
    <Card
      id={`${kind}s`}
      {...TEXTS[kind]}
      flush
      actions={
        <>
          {filterInput}
          {kind === "mutator" ? <MethodsMark /> : <Reported />}
        </>
      }
    >
      {slice.map((method) => (
        // This key preserves the user's input across an upgrade, unless the signature changes.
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
