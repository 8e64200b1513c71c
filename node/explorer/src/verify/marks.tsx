// The components that label data as verified by this browser, or as merely *reported* by the node.
// No other file may render green.
//
// A value that has passed its check is still not green if it has a `doubt`. For example, the user
// may not have pinned the genesis hash.
//
// The attribute `data-claim` encloses everything that a component presents as checked. Tests use it
// to make sure that a dishonest node cannot alter such content.
import { ShieldCheck, ShieldQuestionMark } from "lucide";
import { type ComponentChildren } from "preact";
import { type SmtError } from "../../../../sdk/typescript/src/index.js";
import { foreign, href, Icon, Notice, Reported, Trouble, useNow } from "../ui.js";
import { type Doubt, isFalse, type Verified } from "./verified.js";

const DOUBTS: Record<Doubt, { label: string; tone: string; why: string }> = {
  unpinned: {
    label: "not pinned",
    tone: "info",
    why: "This rests on the genesis that the node has sent.",
  },
  outdated: {
    label: "outdated",
    tone: "warn",
    why: "By this computer's clock the signed state is not recent, so this may have changed.",
  },
  replaced: {
    label: "old keys",
    tone: "warn",
    why: "The committee that signed this has been replaced, and its keys may have leaked since.",
  },
};
const FORGEABLE = "The keys of a development network are public, so anybody could forge this.";

/** Returns the label, colour, icon and caveat (`why`, possibly empty) for a checked value. */
function useAppearance({ doubt, network }: Verified<unknown>) {
  // Re-render as time passes, because a value can become outdated without any new reply.
  useNow();
  // A development network usually has a new genesis at each start. So only the page's header points
  // out the missing pin there, instead of every value.
  if (doubt === "unpinned" && network.kind === "development")
    return { label: "checked", tone: "info", icon: ShieldQuestionMark, why: "" };
  if (doubt) return { ...DOUBTS[doubt], icon: ShieldQuestionMark };
  return {
    label: "verified",
    tone: "good",
    icon: ShieldCheck,
    why: network.kind === "development" ? FORGEABLE : "",
  };
}

interface Props<T> {
  of: Verified<T>;
  /** Renders the value. It must show nothing that the node merely reports. */
  show: (value: T) => ComponentChildren;
}

/** Renders a badge with the value's status, such as "verified", or with the output of `show`. */
export function Mark<T>({ of, show }: { of: Verified<T>; show?: Props<T>["show"] }) {
  const { label, tone, icon, why } = useAppearance(of);
  return (
    <span
      class={`mark ${tone}`}
      title={`This browser has checked it. ${why}`}
      data-claim={show && ""}
    >
      <Icon of={icon} />
      {show ? show(of.value) : label}
    </span>
  );
}

/**
 * Renders the verified value `of`, followed by its status badge. If `of` is absent, it renders
 * `otherwise` with the badge "reported", or nothing if that is absent too.
 */
export function Claim<T>({
  of,
  show,
  otherwise,
}: {
  of?: Verified<T>;
  show: Props<T>["show"];
  otherwise?: ComponentChildren;
}) {
  if (of)
    return (
      <span key="verified" class="claim" data-claim="">
        <span>{show(of.value)}</span> <Mark of={of} />
      </span>
    );
  return otherwise === undefined ? null : (
    <span key="reported" class="claim">
      <span>{otherwise}</span> <Reported />
    </span>
  );
}

/** Renders a sentence about a verified value in a coloured box, followed by any caveat. */
export function Statement<T>({ of, show }: Props<T>) {
  const { tone, icon, why } = useAppearance(of);
  return (
    <div class={`notice ${tone}`} data-claim="">
      <Icon of={icon} />
      <div>
        <p>{show(of.value)}</p>
        {why && (
          <p class="caveat">
            {why}{" "}
            {of.doubt === "unpinned" && (
              <>
                <a href={href("proof")}>Pin the genesis</a> to see it in green.
              </>
            )}
          </p>
        )}
      </div>
    </div>
  );
}

/**
 * Explains why a verified value is missing, given the error `of`. Without an error it renders a
 * loading indicator. `what` names the value at the start of a sentence, such as "The receipt".
 */
export function Unverified({ of, what }: { of?: SmtError; what: string }) {
  // `isFalse` means that the node has sent invalid data, rather than no data. `foreign` replaces
  // the invisible control characters in untrusted text.
  if (of && isFalse(of))
    return (
      <Notice tone="bad">
        {what} from this node is FALSE: {foreign(of.message)}.
      </Notice>
    );
  if (of?.is("no_proofs"))
    return (
      <p class="quiet">
        This network has no recursive proofs, because its genesis names no key for them.
      </p>
    );
  if (of?.is("wrong_network", "unverifiable")) {
    return (
      <Notice tone={of.is("wrong_network") ? "bad" : "neutral"}>
        {what} cannot be checked: {foreign(of.message)}.
      </Notice>
    );
  }
  // `Trouble` shows any other error, or the loading indicator.
  return <Trouble of={of} what={what} />;
}
