// The build status on an object's page. It appears only under `smt-node object dev`, the command
// that recompiles a program and upgrades its object whenever the developer saves a source file.
import { useEffect } from "preact/hooks";
import { useAsked } from "../net.js";
import { foreign, Notice } from "../ui.js";
import { announceChange, useBench } from "./bench.js";
import { developed, devStatus } from "./dev.js";

/**
 * Polls the server of `object dev`, and shows whether the latest build is running, has succeeded or
 * has failed. Shows a warning instead if the server is unreachable, or serves another object than
 * `developed`, the address for which this page was loaded.
 */
export function Build() {
  const bench = useBench();
  // Poll once a second. The string identifies the request's inputs, of which there are none.
  const { reply, error } = useAsked(devStatus, "", 1000);
  // `version` counts the upgrades. After each upgrade, make the rest of the page refresh.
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
