// The form with which the explorer's page for a shared object asks for typed values, such as a
// method's arguments, and optionally for an amount of money. editor.tsx renders the inputs, and
// draft.ts validates their contents.
import { type ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { type Currency, type Plain } from "../../../../sdk/typescript/src/index.js";
import { counted, Field, foreign, parseMoney } from "../ui.js";
import { useBench } from "./bench.js";
import { type Named, shapeOf, structOf } from "./description.js";
import { blank, type Draft, DraftError, parse } from "./draft.js";
import { Fields } from "./editor.js";

interface FormProps {
  /** Determines the HTML ids: `call-NAME` for the form, and `input-NAME-FIELD` for its inputs. */
  name: string;
  /** The values to ask for. When they change, give the form a new `key` to reset its draft. */
  fields: Named[];
  /** Adds an input for money, with the id `input-NAME--pay`. An empty optional amount is 0. */
  money?: "required" | "optional";
  action: string;
  isPrimary?: boolean;
  /** Whether a request is in progress. The form ignores its buttons meanwhile. */
  busy?: boolean;
  /** Receives the validated value of each field, and the amount of money. */
  submit: (values: Plain[], amount: bigint) => void;
  /** Adds a "Preview" button, which calls this function instead of `submit`. */
  preview?: (values: Plain[], amount: bigint) => void;
  /** The outcome of the last `submit`. */
  children?: ComponentChildren;
}

/**
 * Returns the hint for the money input: the currency's name and, if the typed amount is valid, its
 * value in base units. The user needs that value because programs state their prices in base units.
 */
function unitHint(amount: string, currency?: Currency): string {
  if (!currency) return "base units";
  try {
    return `${currency.name} (${counted(parseMoney(amount, currency), "base unit")})`;
  } catch {
    return currency.name;
  }
}

/**
 * Renders a form with inputs for `fields`. If a field has a compound type, the user can switch to
 * editing all values as JSON. Invalid input is not submitted, and its error replaces `children`.
 */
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
  // The text of the JSON editor, or `undefined` while the separate inputs are shown.
  const [json, setJson] = useState<string>();
  const [amount, setAmount] = useState("");
  const [inputError, setInputError] = useState<Error>();
  const id = `input-${name}`;
  const validateThen = (onValid: FormProps["submit"]) => (event: Event) => {
    event.preventDefault();
    if (busy) return;
    try {
      onValid(
        parse(structOf(fields), json ?? draft, prefix) as Plain[],
        money === "required" || (money && amount.trim()) ? parseMoney(amount, currency) : 0n,
      );
      setInputError(undefined);
    } catch (error) {
      // `parse` throws a `DraftError` for a bad field, and `parseMoney` a `RangeError`.
      if (!(error instanceof DraftError || error instanceof RangeError)) throw error;
      setInputError(error);
    }
  };
  return (
    <form id={`call-${name}`} class="inputs" onSubmit={validateThen(submit)}>
      {json === undefined ? (
        <Fields
          id={id}
          fields={fields}
          draft={draft}
          change={setDraft}
          invalidId={
            inputError instanceof DraftError ? [id, ...inputError.path].join("-") : undefined
          }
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
        <Field label="Money to send" hint={unitHint(amount, currency)}>
          <input
            id={`${id}--pay`}
            inputMode="decimal"
            autocomplete="off"
            aria-invalid={inputError instanceof RangeError}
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
          <button type="button" aria-disabled={busy} onClick={validateThen(preview)}>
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
      {inputError ? (
        <output id={`answer-${name}`} class="answer trouble">
          {foreign(inputError.message)}
        </output>
      ) : (
        children
      )}
    </form>
  );
}
