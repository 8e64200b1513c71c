// The "Presence" card on the explorer's page for a shared object.
//
// A program can have a presence field, which tracks the users who are online and holds a value for
// each. Some programs accept calls only from those users. The card lets the caller join that field.
// Joining opens a session, which the client library renews until the user leaves or closes the tab.
import { useState } from "preact/hooks";
import {
  type Plain,
  Presence,
  type PresenceSession,
  SharedObject,
  type SmtError,
} from "../../../../sdk/typescript/src/index.js";
import { Badge, Card, Foreign, foreign, useAction } from "../ui.js";
import { announceChange, requirePinForKeyFile, useBench } from "./bench.js";
import { Form } from "./form.js";

/**
 * The open sessions, by the addresses of object and caller. They live outside the component, so
 * that a player stays in a game while visiting another view of the explorer.
 */
const sessions = new Map<string, PresenceSession<Plain>>();

/** A codec that converts nothing, because the form's values are already fit for CBOR encoding. */
const IDENTITY_CODEC = { write: (value: Plain) => value, read: (value: Plain) => value };

/**
 * Renders the card, in which the caller can join, update its value and leave. Renders nothing if
 * the object has no presence field.
 */
export function Join() {
  const bench = useBench();
  const { connection, address, caller, description } = bench;
  const { run, busy, error } = useAction();
  const [renewalError, setRenewalError] = useState<SmtError>();
  const field = description.state.find(({ kind }) => kind === "presence");
  if (!field) return null;
  const key = `${address} ${caller.address}`;
  const session = sessions.get(key);
  const join = async (value: Plain) => {
    requirePinForKeyFile(bench);
    const presence = new Presence(
      new SharedObject(connection, address, caller.signer),
      IDENTITY_CODEC,
    );
    if (session) await session.update(value);
    else sessions.set(key, await presence.join(value, { status: setRenewalError }));
    announceChange(bench);
  };
  const leave = async () => {
    sessions.delete(key);
    await session?.leave();
    announceChange(bench);
  };
  const actions = session && (
    <>
      <Badge tone="info">joined</Badge>
      <button type="button" class="small" onClick={() => run(leave)}>
        Leave
      </button>
    </>
  );
  const note = (
    <>
      Keeps the caller in{" "}
      <code>
        <Foreign text={field.name} />
      </code>{" "}
      until you leave or close this tab.
    </>
  );
  return (
    <Card id="presence" title="Presence" actions={actions} note={note}>
      <Form
        key={JSON.stringify(field)}
        name="be-present"
        fields={[{ name: "value", type: field.type }]}
        action={session ? "Update" : "Join"}
        busy={busy}
        submit={([value]) => run(() => join(value!))}
      >
        <output class="answer trouble">
          {error ?? (session && renewalError && foreign(renewalError.message))}
        </output>
      </Form>
    </Card>
  );
}
