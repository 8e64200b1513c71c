// Renders form inputs for a value of any data type that a program can declare. The explorer's forms
// (form.tsx) use them for the arguments of an object's methods.
import { bytesToHex } from "@noble/hashes/utils.js";
import { Paperclip, Plus, X } from "lucide";
import { type ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { Field, foreign, grouped, Icon, useAction } from "../ui.js";
import {
  isNewtype,
  isNumber,
  type Named,
  payloadOf,
  shapeOf,
  type ShapeOf,
  type Type,
  typeName,
  type Variant,
} from "./description.js";
import { blank, blankVariant, type Draft, structDraft, variantParts } from "./draft.js";

/** Connects an input to the part of the draft that it edits. */
interface Binding {
  /** The input's HTML id. Each nested input appends its name, as in `input-play-move-card`. */
  id: string;
  draft: Draft;
  change: (draft: Draft) => void;
  /** The id of the input that failed validation, if any. */
  invalidId?: string;
}

type Props = Binding & Named;

/** The maximum size of a file argument: a call's limit of 64 KiB, less 4 bytes of CBOR headers. */
const FILE_BYTES_MAX = 65_532;

/**
 * Renders the inputs that suit the value's type, and recurses into the value's parts. A list whose
 * draft is a string is edited as JSON in one text box.
 */
export function Editor(props: Props) {
  const shape = shapeOf(props.type);
  switch (shape.is) {
    case "scalar":
      if (props.type === "unit") return null;
      if (props.type === "bytes") return <BytesOrFile {...props} />;
      return props.type === "bool" ? (
        <Checkbox {...props} isSet={props.draft === true} set={props.change} />
      ) : (
        <TextInput {...props} />
      );
    case "option":
      return <OptionEditor {...props} of={shape.of} />;
    case "list":
      return typeof props.draft === "string" ? (
        <TextInput {...props} />
      ) : (
        <ListEditor {...props} shape={shape} />
      );
    case "struct":
      return (
        <Group {...props}>
          <Fields {...props} fields={shape.fields} />
        </Group>
      );
    case "enum":
      return <EnumEditor {...props} variants={shape.variants} />;
  }
}

/** Renders an editor for each field of a struct or tuple. `labels` overrides the shown names. */
export function Fields({
  id,
  draft,
  change,
  invalidId,
  fields,
  labels,
}: Binding & { fields: Named[]; labels?: string[] }) {
  const parts = fields.map(({ name }) => (draft as Record<string, Draft>)[name]!);
  const set = (index: number) => (part: Draft) =>
    change(structDraft(fields, replaced(parts, index, part)));
  return (
    <>
      {fields.map(({ name, type }, index) => (
        <Editor
          id={`${id}-${name}`}
          name={labels?.[index] ?? name}
          type={type}
          draft={parts[index]!}
          change={set(index)}
          invalidId={invalidId}
        />
      ))}
    </>
  );
}

const replaced = (parts: Draft[], index: number, part: Draft) =>
  parts.map((old, at) => (at === index ? part : old));

const Label = ({ name, type }: Named) => (
  <span class="typed">
    <bdi>{foreign(name)}</bdi> <small>{foreign(typeName(type))}</small>
  </span>
);

const Group = ({ name, type, children }: Named & { children: ComponentChildren }) => (
  <fieldset>
    <legend>
      <Label name={name} type={type} />
    </legend>
    <div class="inputs nested">{children}</div>
  </fieldset>
);

const Checkbox = ({
  id,
  name,
  type,
  isSet,
  set,
}: Props & { isSet: boolean; set: (isSet: boolean) => void }) => (
  <label class="check">
    <input
      id={id}
      type="checkbox"
      checked={isSet}
      onChange={(event) => set(event.currentTarget.checked)}
    />
    <Label name={name} type={type} />
  </label>
);

/**
 * Makes Enter in a `textarea` submit the form. Shift+Enter still inserts a line break, and Enter
 * keeps its usual meaning while an input method is composing a character.
 */
function submitOnEnter(event: KeyboardEvent) {
  if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  (event.currentTarget as HTMLTextAreaElement).form?.requestSubmit();
}

/**
 * Selects the initial 0 of a number input on focus, so that typing replaces it. Without this,
 * typing 5 in front of the 0 would give 50.
 */
function selectZero({ currentTarget: input }: { currentTarget: HTMLInputElement }) {
  if (input.value === "0") input.select();
}

/**
 * Renders a text box for an address, a number, a string, hex bytes or JSON.
 *
 * An address input suggests the page's own keys, from the `datalist` in caller-choice.tsx. Numbers
 * do not use `type="number"`, which would round them. Everything else gets a `textarea`, because an
 * `input` would drop the line breaks of pasted text.
 */
function TextInput({ id, name, type, draft, change, invalidId }: Props) {
  const isBytes = type === "bytes" || (typeof type === "object" && "bytes" in type);
  const shared = {
    id,
    value: draft as string,
    autocomplete: "off",
    autocapitalize: "off",
    spellcheck: false,
    "aria-invalid": invalidId === id || invalidId?.startsWith(`${id}-`),
    onInput: (event: Event) => change((event.currentTarget as HTMLInputElement).value),
  } as const;
  return (
    <Field label={<Label name={name} type={type} />}>
      {type === "address" ? (
        <input {...shared} list="callers" placeholder="smt…" />
      ) : isNumber(type) ? (
        <input
          {...shared}
          class="number"
          onFocus={selectZero}
          inputMode={String(type).startsWith("u") ? "numeric" : "text"}
        />
      ) : (
        <textarea
          {...shared}
          rows={1}
          dir="auto"
          placeholder={isBytes ? "hex digits" : undefined}
          onKeyDown={submitOnEnter}
        />
      )}
    </Field>
  );
}

function BytesOrFile(props: Props) {
  const [picker, { error, run }] = [useRef<HTMLInputElement>(null), useAction()];
  const load = async () => {
    const file = picker.current!.files![0];
    // Reset the input, or choosing the same file again would fire no `change` event.
    picker.current!.value = "";
    if (!file) return;
    if (file.size > FILE_BYTES_MAX)
      throw new Error(
        `${file.name} has ${grouped(file.size)} bytes, but a call takes at most ${grouped(FILE_BYTES_MAX)}`,
      );
    props.change(bytesToHex(new Uint8Array(await file.arrayBuffer())));
  };
  return (
    <div class="with-file">
      <TextInput {...props} />
      <button
        type="button"
        aria-label={`Choose a file for ${foreign(props.name)}`}
        onClick={() => picker.current!.click()}
      >
        <Icon of={Paperclip} />
        File
      </button>
      <input ref={picker} id={`${props.id}--file`} type="file" hidden onChange={() => run(load)} />
      {error && (
        <small class="trouble" role="alert">
          {error}
        </small>
      )}
    </div>
  );
}

function OptionEditor({ of, ...props }: Props & { of: Type }) {
  const { id, draft, change } = props;
  return (
    <div>
      <Checkbox
        {...props}
        id={`${id}--some`}
        isSet={draft !== null}
        set={(isSet) => change(isSet ? blank(of) : null)}
      />
      {draft !== null && (
        <div class="inputs nested">
          <Editor {...props} name="Some" type={of} />
        </div>
      )}
    </div>
  );
}

/**
 * Renders an editor for each item of a list, with buttons to add and remove items unless the length
 * is fixed. A list with distinct keys is a map, so each of its items has a key and a value.
 */
function ListEditor({
  id,
  name,
  type,
  draft,
  change,
  invalidId,
  shape,
}: Props & { shape: ShapeOf<"list"> }) {
  const items = draft as Draft[];
  const canResize = shape.length === undefined;
  const item = (draft: Draft, index: number) => {
    const binding = {
      id: `${id}-${index}`,
      draft,
      invalidId,
      change: (part: Draft) => change(replaced(items, index, part)),
    };
    const remove = () => change(items.filter((_, at) => at !== index));
    return (
      <div class="item">
        <div class="inputs">
          {shape.distinct === "keys" ? (
            <Fields
              {...binding}
              fields={(shapeOf(shape.of) as ShapeOf<"struct">).fields}
              labels={["key", "value"]}
            />
          ) : (
            <Editor {...binding} name={`${index}`} type={shape.of} />
          )}
        </div>
        {canResize && (
          <button
            type="button"
            class="copy"
            aria-label={`Remove item ${index} of ${foreign(name)}`}
            onClick={remove}
          >
            <Icon of={X} />
          </button>
        )}
      </div>
    );
  };
  return (
    <Group name={name} type={type}>
      {items.map(item)}
      {canResize && (
        <div>
          <button
            id={`${id}--add`}
            type="button"
            class="small"
            onClick={() => change([...items, blank(shape.of)])}
          >
            <Icon of={Plus} />
            Add
          </button>
        </div>
      )}
    </Group>
  );
}

/**
 * Renders a drop-down list of an enum's variants, and editors for the selected variant's fields.
 * Selecting another variant discards what was entered in those fields.
 */
function EnumEditor({
  id,
  name,
  type,
  draft,
  change,
  invalidId,
  variants,
}: Props & { variants: Variant[] }) {
  // `tag` is the selected variant's name, and `payload` is the draft of its fields. A variant with
  // one unnamed field (`isNewtype`) has that field's draft as its payload.
  const [tag, payload] = variantParts(draft);
  const chosen = variants.find((variant) => variant.name === tag);
  const binding = {
    id: `${id}-${tag}`,
    draft: payload,
    invalidId,
    change: (part: Draft) => change({ [tag as string]: part }),
  };
  return (
    <div>
      <Field label={<Label name={name} type={type} />}>
        <select
          id={id}
          value={chosen?.name}
          onChange={(event) => change(blankVariant(variants[event.currentTarget.selectedIndex]!))}
        >
          {variants.map((variant) => (
            <option value={variant.name}>{foreign(variant.name)}</option>
          ))}
        </select>
      </Field>
      {chosen && chosen.fields.length > 0 && (
        <div class="inputs nested">
          {isNewtype(chosen) ? (
            <Editor {...binding} name="value" type={payloadOf(chosen)} />
          ) : (
            <Fields {...binding} fields={chosen.fields} />
          )}
        </div>
      )}
    </div>
  );
}
