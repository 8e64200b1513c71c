// Inputs for a value of any type.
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

interface Binding {
  /** Of the input. Those of a value's parts append their names, as in `input-play-move-card`. */
  id: string;
  draft: Draft;
  change: (draft: Draft) => void;
  /** The id of the input that has a mistake. */
  wrong?: string;
}

type Props = Binding & Named;

/** All arguments of a call have at most 64 KiB. This leaves room for the file's own header in CBOR. */
const FILE_BYTES_MAX = 65_532;

export function Editor(props: Props) {
  const shape = shapeOf(props.type);
  switch (shape.is) {
    case "scalar":
      if (props.type === "unit") return null;
      if (props.type === "bytes") return <BytesOrFile {...props} />;
      return props.type === "bool" ? (
        <Check {...props} isSet={props.draft === true} set={props.change} />
      ) : (
        <Text {...props} />
      );
    case "option":
      return <Optional {...props} of={shape.of} />;
    case "list":
      return typeof props.draft === "string" ? (
        <Text {...props} />
      ) : (
        <Items {...props} shape={shape} />
      );
    case "struct":
      return (
        <Group {...props}>
          <Fields {...props} fields={shape.fields} />
        </Group>
      );
    case "enum":
      return <Variants {...props} variants={shape.variants} />;
  }
}

export function Fields({
  id,
  draft,
  change,
  wrong,
  fields,
  labels,
}: Binding & { fields: Named[]; labels?: string[] }) {
  const parts = fields.map(({ name }) => (draft as Record<string, Draft>)[name]!);
  const set = (place: number) => (part: Draft) =>
    change(structDraft(fields, replaced(parts, place, part)));
  return (
    <>
      {fields.map(({ name, type }, place) => (
        <Editor
          id={`${id}-${name}`}
          name={labels?.[place] ?? name}
          type={type}
          draft={parts[place]!}
          change={set(place)}
          wrong={wrong}
        />
      ))}
    </>
  );
}

const replaced = (parts: Draft[], place: number, part: Draft) =>
  parts.map((old, at) => (at === place ? part : old));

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

const Check = ({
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

function submitOnEnter(event: KeyboardEvent) {
  if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  (event.currentTarget as HTMLTextAreaElement).form?.requestSubmit();
}

/** Otherwise a 5 that is typed before the 0 of a blank form would make 50. */
function selectZero({ currentTarget: input }: { currentTarget: HTMLInputElement }) {
  if (input.value === "0") input.select();
}

/** An `input` would drop the line breaks of what is pasted, and one for numbers would round. */
function Text({ id, name, type, draft, change, wrong }: Props) {
  const isBytes = type === "bytes" || (typeof type === "object" && "bytes" in type);
  const shared = {
    id,
    value: draft as string,
    autocomplete: "off",
    autocapitalize: "off",
    spellcheck: false,
    "aria-invalid": wrong === id || wrong?.startsWith(`${id}-`),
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
    // Otherwise the same file could not be chosen again.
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
      <Text {...props} />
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

function Optional({ of, ...props }: Props & { of: Type }) {
  const { id, draft, change } = props;
  return (
    <div>
      <Check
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

function Items({
  id,
  name,
  type,
  draft,
  change,
  wrong,
  shape,
}: Props & { shape: ShapeOf<"list"> }) {
  const items = draft as Draft[];
  const canResize = shape.length === undefined;
  const item = (draft: Draft, place: number) => {
    const binding = {
      id: `${id}-${place}`,
      draft,
      wrong,
      change: (part: Draft) => change(replaced(items, place, part)),
    };
    const remove = () => change(items.filter((_, at) => at !== place));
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
            <Editor {...binding} name={`${place}`} type={shape.of} />
          )}
        </div>
        {canResize && (
          <button
            type="button"
            class="copy"
            aria-label={`Remove item ${place} of ${foreign(name)}`}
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

function Variants({
  id,
  name,
  type,
  draft,
  change,
  wrong,
  variants,
}: Props & { variants: Variant[] }) {
  const [tag, payload] = variantParts(draft);
  const chosen = variants.find((variant) => variant.name === tag);
  const binding = {
    id: `${id}-${tag}`,
    draft: payload,
    wrong,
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
