import { type SmtError } from "../../../../sdk/typescript/src/index.js";
import { Foreign } from "../ui.js";

/** Why a call has failed, with the word that a client would act on. */
export const Failure = ({ of: { kind, message } }: { of: SmtError }) => (
  <span class="trouble">
    <Foreign text={message.startsWith(`${kind}:`) ? message : `${kind}: ${message}`} />
  </span>
);
