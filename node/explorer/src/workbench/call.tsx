// The parts of an operation, with the types that the description gives them.
import { type Emitted, type Operation } from "../../../../sdk/typescript/src/index.js";
import { Address, Foreign } from "../ui.js";
import { type Bench, useBench } from "./bench.js";
import { methodName, methodOf } from "./description.js";
import { typed } from "./notation.js";
import { Value } from "./value.js";

type Called = Pick<Operation, "method" | "arguments">;

export function argumentsOf({ description }: Bench, call: Called) {
  const method = methodOf(description, call.method);
  return typed(method && { tuple: method.arguments.map(({ type }) => type) }, call.arguments);
}

export const answerOf = ({ description }: Bench, { method, answer }: Operation) => answer && typed(methodOf(description, method)?.returns, answer);

/** An object that this one calls can emit an event of the same name with another type. */
export const eventOf = ({ description, address }: Bench, { object, name, bytes }: Emitted) =>
  typed(description.events?.find((event) => event.name === name && object === address)?.type, bytes);

/** As in `add(5)`. The name links to `to`. */
export function Call({ of, to }: { of: Called; to?: string }) {
  const bench = useBench();
  const name = <Foreign text={methodName(bench.description, of.method)} />;
  return <span class="call"><code>{to ? <a href={to}>{name}</a> : name}</code><Value of={argumentsOf(bench, of)} /></span>;
}

export function Events({ of }: { of: Emitted[] }) {
  const bench = useBench();
  const line = (event: Emitted) => (
    <div>
      <code class="event"><Foreign text={event.name} /></code> <Value of={eventOf(bench, event)} />
      {event.object !== bench.address && <> from <Address of={event.object} /></>}
    </div>
  );
  return <>{of.map(line)}</>;
}

export const Log = ({ lines }: { lines: string[] }) => <pre><Foreign text={lines.join("\n")} /></pre>;
