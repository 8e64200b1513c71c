import { CircleAlert, type IconNode, Inbox, Info, Server, TriangleAlert } from "lucide";
import { type ComponentChildren } from "preact";
import { type SmtError } from "../../../../sdk/typescript/src/index.js";
import { Icon } from "./controls.js";
import { foreign } from "./format.js";

/** None of these is green, which is reserved for what this browser has verified. */
export type Tone = "neutral" | "info" | "warn" | "bad";

export const Badge = ({
  tone = "neutral",
  title,
  children,
}: {
  tone?: Tone;
  title?: string;
  children: ComponentChildren;
}) => (
  <span class={`badge ${tone}`} title={title}>
    {children}
  </span>
);

/** Marks a figure, or a card of figures, as the endpoint's word. */
export const Reported = () => (
  <span class="mark reported" title="The node reports this. This browser has not verified it.">
    <Icon of={Server} />
    reported
  </span>
);

const ICONS = { neutral: Info, info: Info, warn: TriangleAlert, bad: CircleAlert };

/** A message in a box. Only a bad one interrupts a screen reader. */
export const Notice = ({
  tone = "neutral",
  children,
}: {
  tone?: Tone;
  children: ComponentChildren;
}) => (
  <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
    <Icon of={ICONS[tone]} />
    <div>{children}</div>
  </div>
);

/** In place of a list without entries. Say what would fill it. */
export const Empty = ({
  icon = Inbox,
  children,
}: {
  icon?: IconNode;
  children: ComponentChildren;
}) => (
  <div class="empty">
    <Icon of={icon} />
    <div>{children}</div>
  </div>
);

export const Loading = ({ what = "Loading" }: { what?: string }) => (
  <div class="loading" aria-busy="true">
    <span class="unseen">{what} …</span>
    <i />
    <i />
    <i />
  </div>
);

const EXPLANATIONS = new Map([
  ["not_yet", "There is nothing yet. This page keeps looking."],
  [
    "behind",
    "This node has fallen behind its shard. This page retries, and another node may know more.",
  ],
  ["disconnected", "The node does not answer. This page retries."],
  ["no_answer", "The node does not answer. This page retries."],
  ["shard_unavailable", "The shard does not answer. This page retries."],
]);

/** In place of a reply: why it is missing, or that it is still loading. */
export function Trouble({ of, what }: { of?: SmtError; what: string }) {
  if (!of) return <Loading what={what} />;
  return (
    <Notice tone={of.kind === "not_yet" ? "neutral" : "warn"}>
      {what}: {EXPLANATIONS.get(of.kind) ?? foreign(of.message)}
    </Notice>
  );
}

/** How much of a limit is used. */
export function Meter({ label, used, limit }: { label: string; used: number; limit: number }) {
  const percent = limit > 0 ? Math.min(100, Math.max(0, Math.ceil((100 * used) / limit))) : 0;
  return (
    <span
      class={percent < 90 ? "meter info" : "meter warn"}
      role="meter"
      aria-label={label}
      aria-valuenow={percent}
    >
      <i style={{ width: `${percent}%` }} />
    </span>
  );
}
