// The "Call as" card on the explorer's page for a shared object. Here the user selects the caller:
// the key that signs the page's calls and payments.
import { KeyRound } from "lucide";
import { useRef } from "preact/hooks";
import { Key } from "../../../../sdk/typescript/src/index.js";
import { checkVersion, versionOf } from "../../../../sdk/typescript/src/stored.js";
import { Address, Card, foreign, Icon, useAction } from "../ui.js";
import { type Caller, type Callers } from "./callers.js";
import { Switch } from "./switch.js";

const KEY_FILE_BYTES_MAX = 1024;

const EXPLANATIONS: Record<Caller["source"], string> = {
  guest: "A key of this tab alone. Open a second tab to be a second user.",
  "object dev": "smt-node object dev signs for this page, and keeps the key.",
  development: "A development account. Everybody knows its key.",
  file: "The page forgets this key when you reload it.",
};

/**
 * Renders the card. Development accounts go into a drop-down list. The owner and all other keys get
 * a button each. A further button loads a key from a file.
 *
 * `hasOwner` tells whether the object has an owner at all, whereas `owner` is set only if the page
 * can sign as that owner. The `datalist` supplies suggestions to the address inputs in editor.tsx.
 */
export function CallerChoice({
  callers: { all, current, owner, choose, add },
  hasOwner,
}: {
  callers: Callers;
  hasOwner: boolean;
}) {
  const picker = useRef<HTMLInputElement>(null);
  const { run, error } = useAction();
  const accounts = all.filter((caller) => caller.source === "development" && caller !== owner);
  const main = all.filter((caller) => !accounts.includes(caller));
  const loadKeyFile = async () => {
    const file = picker.current!.files?.[0];
    if (!file) return;
    const secret = await file.slice(0, KEY_FILE_BYTES_MAX).text();
    // Reset the input, or choosing the same file again would fire no `change` event.
    picker.current!.value = "";
    checkVersion(file.name, versionOf(secret));
    add(file.name, Key.import(secret.trim()));
  };
  return (
    <Card
      id="caller-choice"
      title="Call as"
      actions={
        <span id="caller">
          <Address of={current.address} />
        </span>
      }
    >
      <div class="row">
        <Switch
          label="Caller"
          current={current.address}
          choose={choose}
          of={main.map((caller) => [
            caller.address,
            caller === owner ? "Owner" : foreign(caller.name),
          ])}
        />
        {accounts.length > 0 && (
          <select
            class="small"
            aria-label="Development account"
            value={accounts.includes(current) ? current.address : ""}
            onChange={(event) => choose(event.currentTarget.value)}
          >
            <option value="" disabled>
              Account …
            </option>
            {accounts.map(({ name, address }) => (
              <option key={address} value={address}>
                {foreign(name)}
              </option>
            ))}
          </select>
        )}
        <button type="button" class="small" onClick={() => picker.current!.click()}>
          <Icon of={KeyRound} />
          Key file …
        </button>
        <input ref={picker} id="key-file" type="file" hidden onChange={() => run(loadKeyFile)} />
      </div>
      {error && (
        <small class="trouble" role="alert">
          This is no key file: {error}.
        </small>
      )}
      <small class="quiet">
        {EXPLANATIONS[current.source]}
        {hasOwner && !owner && (
          <>
            {" "}
            To call as the owner, open its key file, such as your wallet's <code>objects.key</code>.
            Do that only if you trust the server of this page.
          </>
        )}
      </small>
      <datalist id="callers">
        {all.map(({ name, address }) => (
          <option key={address} value={address}>
            {foreign(name)}
          </option>
        ))}
      </datalist>
    </Card>
  );
}
