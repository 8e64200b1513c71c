// The components with which the explorer's views show a status: badges, notices, usage bars, and
// placeholders for data that is empty, loading or unavailable.
import { CircleAlert, type IconNode, Inbox, Info, Server, TriangleAlert } from "lucide";
import { type ComponentChildren } from "preact";
import { type SmtError } from "../../../../sdk/typescript/src/index.js";
import { Icon } from "./controls.js";
import { foreign } from "./format.js";

/** The colour of a badge or notice. Green is missing because it is reserved for verified data. */
export type Tone = "neutral" | "info" | "warn" | "bad";

/** Renders a short status, such as "failed", as a coloured label. `title` is its tooltip. */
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

/** Renders the label for data that comes from the node and that the browser has not verified. */
export const Reported = () => (
  <span class="mark reported" title="The node reports this. This browser has not verified it.">
    <Icon of={Server} />
    reported
  </span>
);

const ICONS = { neutral: Info, info: Info, warn: TriangleAlert, bad: CircleAlert };

/** Renders a message in a box. Only the tone `bad` interrupts a screen reader. */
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

/** Renders the placeholder for an empty list. `children` should explain what would appear in it. */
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

/** Renders the placeholder for data that is loading. Only screen readers get the text `what`. */
export const Loading = ({ what = "Loading" }: { what?: string }) => (
  <div class="loading" aria-busy="true">
    <span class="unseen">{what} …</span>
    <i />
    <i />
    <i />
  </div>
);

/** Friendlier messages for temporary errors, by the kind of error. */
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

/**
 * Explains why a reply from the node is missing. Renders the error `of`, or a loading placeholder
 * if there is no error. `what` names the missing data, as in "The state".
 */
export function Trouble({ of, what }: { of?: SmtError; what: string }) {
  if (!of) return <Loading what={what} />;
  return (
    <Notice tone={of.kind === "not_yet" ? "neutral" : "warn"}>
      {what}: {EXPLANATIONS.get(of.kind) ?? foreign(of.message)}
    </Notice>
  );
}

/** Renders a bar that shows how much of a limit is used, in the warning colour from 90% on. */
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
