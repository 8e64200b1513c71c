// The only components that show green. Each has `data-claim` around all that it vouches for, which is what the tests compare.
import { ShieldCheck, ShieldQuestionMark } from "lucide";
import { type ComponentChildren } from "preact";
import { type SmtError } from "../../../../sdk/typescript/src/index.js";
import { foreign, href, Icon, Notice, Reported, Trouble, useNow } from "../ui.js";
import { type Doubt, isFalse, type Verified } from "./verified.js";

const DOUBTS: Record<Doubt, { word: string; tone: string; why: string }> = {
  unpinned: {
    word: "not pinned",
    tone: "info",
    why: "This rests on the genesis that the node has sent.",
  },
  outdated: {
    word: "outdated",
    tone: "warn",
    why: "By this computer's clock the signed state is not recent, so this may have changed.",
  },
  replaced: {
    word: "old keys",
    tone: "warn",
    why: "The committee that signed this has been replaced, and its keys may have leaked since.",
  },
};
const FORGEABLE = "The keys of a development network are public, so anybody could forge this.";

function useLook({ doubt, network }: Verified<unknown>) {
  // A state becomes outdated without any new answer.
  useNow();
  // Developers see a new genesis at each start, so for them only the header says that it is not pinned.
  if (doubt === "unpinned" && network.kind === "development")
    return { word: "checked", tone: "info", icon: ShieldQuestionMark, why: "" };
  if (doubt) return { ...DOUBTS[doubt], icon: ShieldQuestionMark };
  return {
    word: "verified",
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

/** A pill that says "verified", or what `show` returns. */
export function Mark<T>({ of, show }: { of: Verified<T>; show?: Props<T>["show"] }) {
  const { word, tone, icon, why } = useLook(of);
  return (
    <span
      class={`mark ${tone}`}
      title={`This browser has checked it. ${why}`}
      data-claim={show && ""}
    >
      <Icon of={icon} />
      {show ? show(of.value) : word}
    </span>
  );
}

/** A figure with its mark. Without a verified value it is `otherwise`, marked as reported. */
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

/** A sentence in a box, with what limits it. */
export function Statement<T>({ of, show }: Props<T>) {
  const { tone, icon, why } = useLook(of);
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

/** In place of a verified value: why there is none. `what` begins a sentence, such as "The receipt". */
export function Unverified({ of, what }: { of?: SmtError; what: string }) {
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
  return <Trouble of={of} what={what} />;
}
