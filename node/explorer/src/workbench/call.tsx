// The parts of an operation, with the types that the description gives them.
import { type Emitted, type Operation } from "../../../../sdk/typescript/src/index.js";
import { Address, Foreign } from "../ui.js";
import { type Bench, useBench } from "./bench.js";
import { type Description, methodName, methodOf } from "./description.js";
import { typed } from "./notation.js";
import { Value } from "./value.js";

type Called = Pick<Operation, "method" | "arguments">;

export function argumentsOf({ description }: Pick<Bench, "description">, call: Called) {
  const method = methodOf(description, call.method);
  return typed(method && { tuple: method.arguments.map(({ type }) => type) }, call.arguments);
}

export const answerOf = ({ description }: Bench, of: Operation) =>
  of.answer && !isBare(of)
    ? typed(methodOf(description, of.method)?.returns, of.answer)
    : undefined;

/** An object that this one calls can emit an event of the same name with another type. */
export const eventOf = ({ description, address }: Bench, { object, name, bytes }: Emitted) =>
  typed(
    description.events?.find((event) => event.name === name && object === address)?.type,
    bytes,
  );

/** As in `add(5)`. The name links to `to`. */
export function CallText({
  of,
  to,
  description,
}: {
  of: Called;
  to?: string;
  description: Description;
}) {
  const name = <Foreign text={methodName(description, of.method)} />;
  return (
    <span class="call">
      <code>{to ? <a href={to}>{name}</a> : name}</code>
      <Value of={argumentsOf({ description }, of)} />
    </span>
  );
}

/** A call of the workbench's object. */
export const Call = (props: { of: Called; to?: string }) => (
  <CallText {...props} description={useBench().description} />
);

/** A nested call is listed without arguments and answer, and so is a reply for which the object has named no method. */
export const isBare = ({ origin, method }: Operation) =>
  origin === "call" || (origin === "reply" && method === 0);

export const nameOf = ({ description }: Bench, { origin, method }: Operation) =>
  origin === "reply" && method === 0 ? "reply" : methodName(description, method);

export function Events({ of }: { of: Emitted[] }) {
  const bench = useBench();
  const line = (event: Emitted) => (
    <div>
      <code class="event">
        <Foreign text={event.name} />
      </code>{" "}
      <Value of={eventOf(bench, event)} />
      {event.object !== bench.address && (
        <>
          {" "}
          from <Address of={event.object} />
        </>
      )}
    </div>
  );
  return <>{of.map(line)}</>;
}

export const Log = ({ lines }: { lines: string[] }) => (
  <pre>
    <Foreign text={lines.join("\n")} />
  </pre>
);
