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

/** By object and caller. They outlive the view, so that a look at an operation does not end a game. */
const sessions = new Map<string, PresenceSession<Plain>>();

const AS_IT_IS = { write: (value: Plain) => value, read: (value: Plain) => value };

/** Makes the caller present, if the object has a presence field. Some programs take calls only from such users. */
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
    const presence = new Presence(new SharedObject(connection, address, caller.signer), AS_IT_IS);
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
