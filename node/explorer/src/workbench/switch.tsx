// A segmented control.
import { type ComponentChildren } from "preact";

interface SwitchProps<Id> {
  /** The control's name for screen readers. */
  label: string;
  /** The id and the label of each option. */
  of: [Id, ComponentChildren][];
  current: Id;
  choose: (id: Id) => void;
}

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
