// The form for connecting the explorer to another node. It appears on the Proof page, and in place
// of a view when no node answers.
import { type ComponentChildren } from "preact";
import { endpoint, endpointOf } from "../net.js";
import { Card, Field, Notice, useAction } from "../ui.js";

/**
 * Renders a card that asks for a node's URL, with `children` above the form. Submitting a valid URL
 * reloads the page with `?endpoint=URL`.
 */
export function EndpointForm({ children }: { children?: ComponentChildren }) {
  const { error, run } = useAction();
  const submit = (event: Event) => {
    event.preventDefault();
    // `endpointOf` returns the node's HTTP URL, or `undefined` if the text is not acceptable.
    const chosen = endpointOf(
      String(new FormData(event.currentTarget as HTMLFormElement).get("endpoint")).trim(),
    );
    void run(() => {
      if (!chosen)
        throw new Error(
          "An endpoint is a URL that begins with http:// or https:// and has no password.",
        );
      location.search = String(new URLSearchParams({ endpoint: chosen }));
    });
  };
  return (
    <Card title="Endpoint">
      {children}
      <p>
        A copy of this page works with any node whose <code>allowed_origins</code> admit it.
      </p>
      <form class="one-field" onSubmit={submit}>
        <Field label="URL of a node">
          <input
            name="endpoint"
            required
            inputMode="url"
            spellcheck={false}
            defaultValue={endpoint}
          />
        </Field>
        <button>Connect</button>
        {error && <Notice tone="bad">{error}</Notice>}
      </form>
    </Card>
  );
}
