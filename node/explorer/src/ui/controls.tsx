// Small controls that all views of the explorer share: icons, copy buttons, form fields and tabs.
import { Check, Copy as CopyIcon, type IconNode, X } from "lucide";
import { type ComponentChildren, h } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { foreign } from "./format.js";

/** Renders an icon from the package `lucide`, hidden from screen readers. */
export const Icon = ({ of }: { of: IconNode }) =>
  useMemo(
    () => (
      <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
        {of.map(([tag, attributes]) => h(tag, attributes as object))}
      </svg>
    ),
    [of],
  );

/** Copies `text` to the clipboard. Throws if the browser refuses. */
async function writeClipboard(text: string) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  // The Clipboard API is missing if another machine serves the page over plain HTTP. In that case,
  // trigger a copy event and supply the text in its handler.
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", fill);
  if (!isCopied) throw new Error("the browser refuses to copy");
}

/**
 * Renders a button that copies `text`, and then briefly shows whether that worked. `what` completes
 * the button's tooltip and its label for screen readers, as in "Copy the command".
 */
export function Copy({ text, what = "" }: { text: string; what?: string }) {
  const [outcome, setOutcome] = useState<{ icon: IconNode; label: string }>();
  useEffect(() => {
    const timer = outcome && setTimeout(() => setOutcome(undefined), 1500);
    return () => clearTimeout(timer);
  }, [outcome]);
  const copy = () =>
    writeClipboard(text).then(
      () => setOutcome({ icon: Check, label: "Copied" }),
      () => setOutcome({ icon: X, label: "The browser refuses to copy" }),
    );
  const label = outcome?.label ?? `Copy ${what}`.trim();
  return (
    <button type="button" class="copy" title={label} aria-label={label} onClick={copy}>
      <Icon of={outcome?.icon ?? CopyIcon} />
    </button>
  );
}

export const Command = ({ text }: { text: string }) => (
  <div class="command">
    <pre>{foreign(text)}</pre>
    <Copy text={foreign(text)} what="the command" />
  </div>
);

export const Field = ({
  label,
  hint,
  error,
  children,
}: {
  label: ComponentChildren;
  hint?: ComponentChildren;
  error?: string;
  children: ComponentChildren;
}) => (
  <label class="field">
    <span>
      {label} {hint && <small>{hint}</small>}
    </span>
    {children}
    {error && (
      <small class="trouble" role="alert">
        {error}
      </small>
    )}
  </label>
);

/** Renders a row of tabs. Each links to its URL `to`, and `current` is the active tab's id. */
export const Tabs = ({
  label,
  current,
  of,
}: {
  label: string;
  current: string;
  of: { id: string; name: ComponentChildren; to: string }[];
}) => (
  <nav class="tabs" aria-label={label}>
    {of.map(({ id, name, to }) => (
      <a key={id} href={to} aria-current={id === current ? "page" : undefined}>
        {name}
      </a>
    ))}
  </nav>
);

/**
 * Tracks an action that the user starts, such as loading a file. Pass the action to `run`. `busy`
 * is true while it runs. If it throws, `run` catches the exception and `error` holds the message.
 */
export function useAction() {
  const [state, setState] = useState<{ busy: boolean; error?: string }>({ busy: false });
  const run = async (action: () => unknown) => {
    setState({ busy: true });
    try {
      await action();
      setState({ busy: false });
    } catch (error) {
      setState({
        busy: false,
        error: foreign(error instanceof Error ? error.message : String(error)),
      });
    }
  };
  return { ...state, run };
}
