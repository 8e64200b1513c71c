import { type ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { type Currency, type Plain } from "../../../../sdk/typescript/src/index.js";
import { counted, Field, foreign, parseMoney } from "../ui.js";
import { useBench } from "./bench.js";
import { type Named, shapeOf, structOf } from "./description.js";
import { blank, type Draft, Mistake, parse } from "./draft.js";
import { Fields } from "./editor.js";

interface FormProps {
  /** The form has the id `call-NAME`, and its inputs have `input-NAME-FIELD`. */
  name: string;
  /** Give the form another key when these change. */
  fields: Named[];
  /** Also asks for an amount, in the input `input-NAME--pay`. An optional one is 0 if it is left empty. */
  money?: "required" | "optional";
  action: string;
  isPrimary?: boolean;
  busy?: boolean;
  submit: (values: Plain[], amount: bigint) => void;
  /** Adds a button that passes the same values here. */
  preview?: (values: Plain[], amount: bigint) => void;
  /** The outcome of the last `submit`. */
  children?: ComponentChildren;
}

/** A program states its prices in base units, so the user has to see what the typed amount is in those. */
function unitOf(amount: string, currency?: Currency): string {
  if (!currency) return "base units";
  try {
    return `${currency.name} (${counted(parseMoney(amount, currency), "base unit")})`;
  } catch {
    return currency.name;
  }
}

/** Asks for typed values, with an input for each part or as JSON. */
export function Form({
  name,
  fields,
  money,
  action,
  isPrimary,
  busy,
  submit,
  preview,
  children,
}: FormProps) {
  const {
    prefix,
    network: { currency },
  } = useBench();
  const [draft, setDraft] = useState<Draft>(() => blank(structOf(fields)));
  const [json, setJson] = useState<string>();
  const [amount, setAmount] = useState("");
  const [mistake, setMistake] = useState<Error>();
  const id = `input-${name}`;
  const handle = (use: FormProps["submit"]) => (event: Event) => {
    event.preventDefault();
    if (busy) return;
    try {
      use(
        parse(structOf(fields), json ?? draft, prefix) as Plain[],
        money === "required" || (money && amount.trim()) ? parseMoney(amount, currency) : 0n,
      );
      setMistake(undefined);
    } catch (error) {
      if (!(error instanceof Mistake || error instanceof RangeError)) throw error;
      setMistake(error);
    }
  };
  return (
    <form id={`call-${name}`} class="inputs" onSubmit={handle(submit)}>
      {json === undefined ? (
        <Fields
          id={id}
          fields={fields}
          draft={draft}
          change={setDraft}
          wrong={mistake instanceof Mistake ? [id, ...mistake.path].join("-") : undefined}
        />
      ) : (
        <Field label="Arguments" hint="JSON">
          <textarea
            id={id}
            rows={6}
            spellcheck={false}
            value={json}
            onInput={(event) => setJson(event.currentTarget.value)}
          />
        </Field>
      )}
      {money && (
        <Field label="Money to send" hint={unitOf(amount, currency)}>
          <input
            id={`${id}--pay`}
            inputMode="decimal"
            autocomplete="off"
            aria-invalid={mistake instanceof RangeError}
            value={amount}
            onInput={(event) => setAmount(event.currentTarget.value)}
          />
        </Field>
      )}
      <div class="row submit">
        <button type="submit" class={isPrimary ? "primary" : undefined} aria-disabled={busy}>
          {action}
        </button>
        {preview && (
          <button type="button" aria-disabled={busy} onClick={handle(preview)}>
            Preview
          </button>
        )}
        {fields.some(({ type }) => shapeOf(type).is !== "scalar") && (
          <label class="check quiet">
            <input
              type="checkbox"
              checked={json !== undefined}
              onChange={(event) =>
                setJson(event.currentTarget.checked ? JSON.stringify(draft, null, 2) : undefined)
              }
            />
            JSON
          </label>
        )}
      </div>
      {mistake ? (
        <output id={`answer-${name}`} class="answer trouble">
          {foreign(mistake.message)}
        </output>
      ) : (
        children
      )}
    </form>
  );
}
