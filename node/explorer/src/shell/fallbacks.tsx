// The pages that the explorer shows when the requested view does not exist or has crashed.
import { Compass } from "lucide";
import { type ComponentChildren } from "preact";
import { useEffect, useErrorBoundary } from "preact/hooks";
import { SmtError } from "../../../../sdk/typescript/src/index.js";
import { Card, Empty, Foreign, Notice, Page } from "../ui.js";

/** Renders a "not found" page. `children` explains what does not exist. */
export const NotFound = ({
  children = "The explorer has no such view.",
}: {
  children?: ComponentChildren;
}) => (
  <Page title="Nothing is here">
    <Card>
      <Empty icon={Compass}>
        {children} <a href="#/">See the network</a>
      </Empty>
    </Card>
  </Page>
);

/**
 * Warns a user who has put a viewing key into the URL or the search box. Such a key looks like an
 * address, but it is a secret that reveals an account's private payments.
 */
export const ViewingKeyRefused = () => (
  <NotFound>
    That was a viewing key, so keep it secret. The explorer has not sent it anywhere, and cannot
    show private payments.
  </NotFound>
);

/**
 * Renders its children, or an error page if they throw. A node can send arbitrary data, so any view
 * can crash on a malformed reply. The error is cleared when the user retries or navigates.
 */
export function Boundary({ children }: { children: ComponentChildren }) {
  const [error, retry] = useErrorBoundary((error) => console.error(error));
  useEffect(() => {
    if (!error) return;
    addEventListener("hashchange", retry);
    return () => removeEventListener("hashchange", retry);
  }, [error]);
  if (!error) return <>{children}</>;
  const isStored = error instanceof SmtError && error.is("newer_version", "damaged");
  return (
    <Page title="This view has failed" actions={<button onClick={retry}>Try again</button>}>
      <Notice tone="bad">
        {isStored ? "Stored data is unreadable." : "The node may have sent a malformed reply."}{" "}
        <code>
          <Foreign text={String(error)} />
        </code>
      </Notice>
    </Page>
  );
}
