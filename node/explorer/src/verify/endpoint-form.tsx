import { endpoint, endpointOf } from "../net.js";
import { Card, Command, Field, Notice, useAction } from "../ui.js";

export function EndpointForm() {
  const { error, run } = useAction();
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
      </form>
    </Card>
  );
}
