// Decodes and renders the parts of an operation: its method, arguments, answer, events and log.
//
// An operation contains only a method id and CBOR bytes. Names and types come from the object's
// description.
import { type Emitted, type Operation } from "../../../../sdk/typescript/src/index.js";
import { Address, Foreign } from "../ui.js";
import { type Bench, useBench } from "./bench.js";
import { type Description, methodName, methodOf } from "./description.js";
import { typed } from "./notation.js";
import { Value } from "./value.js";

type MethodCall = Pick<Operation, "method" | "arguments">;

/** Decodes a call's arguments as a tuple of the method's argument types. */
export function argumentsOf({ description }: Pick<Bench, "description">, call: MethodCall) {
  const method = methodOf(description, call.method);
  return typed(method && { tuple: method.arguments.map(({ type }) => type) }, call.arguments);
}

/** Decodes an operation's return value. Returns `undefined` if none was recorded. */
export const answerOf = ({ description }: Bench, of: Operation) =>
  of.answer && !hasNoArgumentsOrAnswer(of)
    ? typed(methodOf(description, of.method)?.returns, of.answer)
    : undefined;

/**
 * Decodes an event's payload. The declared type applies only if this object emitted the event. An
 * object that it calls could emit an event with the same name but a different type.
 */
export const eventOf = ({ description, address }: Bench, { object, name, bytes }: Emitted) =>
  typed(
    description.events?.find((event) => event.name === name && object === address)?.type,
    bytes,
  );

/** Renders a call as in `add(5)`. The method's name links to the URL `to`, if given. */
export function CallText({
  of,
  to,
  description,
}: {
  of: MethodCall;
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

export const Call = (props: { of: MethodCall; to?: string }) => (
  <CallText {...props} description={useBench().description} />
);

/**
 * Returns whether the node records this operation without arguments and answer. That applies to a
 * nested call from another object. It also applies to the reply to a message, if this object named
 * no method to handle the reply (method id 0).
 */
export const hasNoArgumentsOrAnswer = ({ origin, method }: Operation) =>
  origin === "call" || (origin === "reply" && method === 0);

/** Returns the name of an operation's method, or "reply" for a reply that no method handles. */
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
