import { useEffect } from "preact/hooks";
import { useAsked } from "../net.js";
import { foreign, Notice } from "../ui.js";
import { announceChange, useBench } from "./bench.js";
import { developed, devStatus } from "./dev.js";

/** What `object dev` has made of the last save. */
export function Build() {
  const bench = useBench();
  const { reply, error } = useAsked(devStatus, "", 1000);
  useEffect(() => void announceChange(bench), [reply?.version]);
  if (error || (reply && reply.object !== developed)) {
    return (
      <Notice tone="warn">
        <code>smt-node object dev</code> no longer serves this object. Start it again, then{" "}
        <a href="./object.html">reload</a>.
      </Notice>
    );
  }
  if (reply?.build.state === "building")
    return <Notice tone="info">Compiling your changes …</Notice>;
  if (reply?.build.state !== "failed")
    return <Notice>The object runs your newest code. Save a source file to upgrade it.</Notice>;
  return (
    <Notice tone="bad">
      <b>Your last save was not applied.</b> The object keeps its program and its state.
      <pre id="build-error" tabIndex={0} role="group" aria-label="Errors">
        {foreign((reply.build.message ?? "").replaceAll("\t", "    "))}
      </pre>
    </Notice>
  );
}
