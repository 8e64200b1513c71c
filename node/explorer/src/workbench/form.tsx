import { type ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { type Plain } from "../../../../sdk/typescript/src/index.js";
import { Field, foreign } from "../ui.js";
import { useBench } from "./bench.js";
import { type Named, shapeOf, structOf } from "./description.js";
import { blank, type Draft, Mistake, parse } from "./draft.js";
import { Fields } from "./editor.js";

interface FormProps {
  /** The form has the id `call-NAME`, and its inputs have `input-NAME-FIELD`. */
  name: string;
  /** Give the form another key when these change. */
  fields: Named[];
  action: string;
  isPrimary?: boolean;
  busy?: boolean;
  submit: (values: Plain[]) => void;
  /** The outcome of the last `submit`. */
  children?: ComponentChildren;
}

/** Asks for typed values, with an input for each part or as JSON. */
export function Form({ name, fields, action, isPrimary, busy, submit, children }: FormProps) {
  const { prefix } = useBench();
  const [draft, setDraft] = useState<Draft>(() => blank(structOf(fields)));
  const [json, setJson] = useState<string>();
  const [mistake, setMistake] = useState<Mistake>();
  const id = `input-${name}`;
  const onSubmit = (event: Event) => {
    event.preventDefault();
    if (busy) return;
    try {
      submit(parse(structOf(fields), json ?? draft, prefix) as Plain[]);
      setMistake(undefined);
    } catch (error) {
      if (!(error instanceof Mistake)) throw error;
      setMistake(error);
    }
  };
  return (
    <form id={`call-${name}`} class="inputs" onSubmit={onSubmit}>
      {json === undefined
        ? <Fields id={id} fields={fields} draft={draft} change={setDraft} wrong={mistake && [id, ...mistake.path].join("-")} />
        : <Field label="Arguments" hint="JSON"><textarea id={id} rows={6} spellcheck={false} value={json} onInput={(event) => setJson(event.currentTarget.value)} /></Field>}
      <div class="row submit">
        <button type="submit" class={isPrimary ? "primary" : undefined} aria-disabled={busy}>{action}</button>
        {fields.some(({ type }) => shapeOf(type).is !== "scalar") && (
          <label class="check quiet">
            <input type="checkbox" checked={json !== undefined} onChange={(event) => setJson(event.currentTarget.checked ? JSON.stringify(draft, null, 2) : undefined)} />JSON
          </label>
        )}
      </div>
      {mistake ? <output id={`answer-${name}`} class="answer trouble">{foreign(mistake.message)}</output> : children}
    </form>
  );
}
