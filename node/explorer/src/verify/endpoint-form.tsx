import { useEffect, useState } from "preact/hooks";
import { endpoint, endpointOf } from "../net.js";
import { Card, Command, Field, Notice, useAction } from "../ui.js";

/** Whether the page's security policy has refused a connection. That of a node allows only the node itself. */
function useIsBlocked(): boolean {
  const [isBlocked, setBlocked] = useState(false);
  useEffect(() => {
    const note = () => setBlocked(true);
    document.addEventListener("securitypolicyviolation", note);
    return () => document.removeEventListener("securitypolicyviolation", note);
  }, []);
  return isBlocked;
}

export function EndpointForm() {
  const { error, run } = useAction();
  const isBlocked = useIsBlocked();
  const submit = (event: Event) => {
    event.preventDefault();
    const chosen = endpointOf(String(new FormData(event.currentTarget as HTMLFormElement).get("endpoint")).trim());
    void run(() => {
      if (!chosen) throw new Error("An endpoint is a URL that begins with http:// or https:// and has no password.");
      location.search = String(new URLSearchParams({ endpoint: chosen }));
    });
  };
  return (
    <Card title="Endpoint">
      <p>A node that serves this page could also change it. To rule that out, export the page and serve it yourself.</p>
      <Command text="smt-node explorer site" />
      <p>Your copy works with any node whose <code>allowed_origins</code> admit it.</p>
      <form class="one-field" onSubmit={submit}>
        <Field label="URL of a node"><input name="endpoint" required inputMode="url" spellcheck={false} defaultValue={endpoint} /></Field>
        <button>Connect</button>
        {error && <Notice tone="bad">{error}</Notice>}
        {isBlocked && <Notice tone="warn">The server of this page allows no other endpoint. Use your own copy, or <a href="./">go back</a>.</Notice>}
      </form>
    </Card>
  );
}
