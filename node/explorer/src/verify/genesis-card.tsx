// The card on the Proof page in which the user pins a genesis hash (`pin.ts`). The explorer shows
// only data of the pinned network as verified.
import { Badge, Card, Facts, Field, hashOf, Id, Notice, useAction } from "../ui.js";
import { Unverified } from "./marks.js";
import { ownPin, pin, pinned } from "./pin.js";
import { useOfferedNetwork } from "./verified.js";

/**
 * Renders the node's genesis hash and the pinned hash for comparison. Unless they match, the user
 * can pin the node's hash or paste another. The user can remove their own pin, but not a default
 * pin that is set in the page's files.
 */
export function GenesisCard() {
  // This is the node's network, even if another one is pinned.
  const { reply: network, error: missing } = useOfferedNetwork();
  const { error, run } = useAction();
  const hash = pinned();
  const isOther = network !== undefined && hash !== network.hash;
  const submit = (event: Event) => {
    event.preventDefault();
    // `hashOf` normalises the text to lower-case hex, or returns `undefined` if it is no hash.
    const typed = hashOf(
      String(new FormData(event.currentTarget as HTMLFormElement).get("genesis")),
    );
    void run(() => {
      if (!typed) throw new Error("A genesis hash has 64 hex digits.");
      pin(typed);
    });
  };
  const badge = !hash ? (
    <Badge>not pinned</Badge>
  ) : isOther ? (
    <Badge tone="bad">another network</Badge>
  ) : (
    <Badge tone="info">pinned</Badge>
  );
  return (
    <Card title="Genesis" actions={badge}>
      <p>
        Every check begins at the genesis, and a node could make up its own. So nothing is green
        until you pin the hash that the network's founders have published. <code>smt-node dev</code>{" "}
        prints it when it starts.
      </p>
      <Facts
        of={[
          ["Hash of the node's genesis", network && <Id of={network.hash} full />],
          [
            ownPin() ? "Pinned by you" : "Pinned by this page's files",
            hash && <Id of={hash} full />,
          ],
        ]}
      />
      {!network && <Unverified of={missing} what="The genesis" />}
      <div class="row">
        {isOther && (
          <button class={hash ? "danger" : "primary"} onClick={() => run(() => pin(network.hash))}>
            I have compared it: pin it
          </button>
        )}
        {ownPin() && (
          <button onClick={() => run(() => pin(undefined))}>Forget the pinned hash</button>
        )}
      </div>
      {(!hash || isOther) && (
        <form class="one-field" onSubmit={submit}>
          <Field label="Or paste the published hash">
            <input
              name="genesis"
              required
              autocomplete="off"
              spellcheck={false}
              placeholder="64 hex digits"
            />
          </Field>
          <button>Pin</button>
        </form>
      )}
      {error && <Notice tone="bad">{error}</Notice>}
    </Card>
  );
}
