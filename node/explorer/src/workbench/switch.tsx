import { type ComponentChildren } from "preact";

interface SwitchProps<Id> {
  label: string;
  of: [Id, ComponentChildren][];
  current: Id;
  choose: (id: Id) => void;
}

/** Buttons of which one is pressed. */
export const Switch = <Id extends string>({ label, of, current, choose }: SwitchProps<Id>) => (
  <div class="switch" role="group" aria-label={label}>
    {of.map(([id, name]) => (
      <button
        key={id}
        type="button"
        class="small"
        aria-pressed={id === current}
        onClick={() => choose(id)}
      >
        {name}
      </button>
    ))}
  </div>
);
