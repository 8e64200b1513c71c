// Shows the error of a failed call on the explorer's pages for objects and operations.
import { type SmtError } from "../../../../sdk/typescript/src/index.js";
import { Foreign } from "../ui.js";

/**
 * Renders an error as "kind: message", without repeating a kind that the message already starts
 * with. The kind, such as `no_gas`, is shown because it is what client code matches on.
 */
export const Failure = ({ of: { kind, message } }: { of: SmtError }) => (
  <span class="trouble">
    <Foreign text={message.startsWith(`${kind}:`) ? message : `${kind}: ${message}`} />
  </span>
);
