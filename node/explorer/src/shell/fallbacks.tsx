import { Compass } from "lucide";
import { type ComponentChildren } from "preact";
import { useEffect, useErrorBoundary } from "preact/hooks";
import { Card, Empty, Foreign, Notice, Page } from "../ui.js";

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

export const ViewingKeyRefused = () => (
  <NotFound>
    That was a viewing key, so keep it secret. The explorer has not sent it anywhere, and cannot
    show private payments.
  </NotFound>
);

/** An endpoint can send anything, so a view can trip over a reply. */
export function Boundary({ children }: { children: ComponentChildren }) {
  const [error, retry] = useErrorBoundary((error) => console.error(error));
  useEffect(() => {
    if (!error) return;
    addEventListener("hashchange", retry);
    return () => removeEventListener("hashchange", retry);
  }, [error]);
  if (!error) return <>{children}</>;
  return (
    <Page title="This view has failed" actions={<button onClick={retry}>Try again</button>}>
      <Notice tone="bad">
        The node may have sent a malformed reply.{" "}
        <code>
          <Foreign text={String(error)} />
        </code>
      </Notice>
    </Page>
  );
}
