import { createContext } from "preact";
import { useContext, useMemo } from "preact/hooks";
import { type Network } from "../../../../sdk/typescript/src/index.js";
import { Copy } from "./controls.js";
import { foreign, grouped, isObject } from "./format.js";
import { moneyText } from "./money.js";

/** The network whose genesis has been verified. It is absent until then, and if another one is pinned. */
export const NetworkContext = createContext<Network | undefined>(undefined);

export const useCurrency = () => useContext(NetworkContext)?.currency;

/** A whole number with all its digits. */
export const Amount = ({ of }: { of: string | number | bigint }) => (
  <data value={String(of)}>{grouped(foreign(String(of)))}</data>
);

/** Base units in the network's currency. A figure without the currency's name is in base units. */
export const Money = ({ of, sign }: { of: string | bigint; sign?: "+" | "−" }) => (
  <data value={String(of)}>
    {sign}
    {moneyText(foreign(String(of)), useCurrency())}
  </data>
);

/** What a stranger has written. It cannot reorder, cover or push away the text around it. */
export const Foreign = ({ text }: { text: string }) => <bdi class="foreign">{foreign(text)}</bdi>;

/** The ends of an id. All addresses begin alike, so they keep more of their start. */
function short(id: string): string {
  const start = /^smt[a-z]{0,4}1.{3}/.exec(id)?.[0] ?? id.slice(0, 6);
  return id.length > 20 ? `${start}…${id.slice(-4)}` : id;
}

interface IdProps {
  of: string;
  /** The view that it links to, such as `payment`. The id is appended. */
  to?: string;
  /** Shows all of it. */
  full?: boolean;
}

/** An id or hash, with a button that copies all of it. */
export function Id({ of, to, full }: IdProps) {
  const id = foreign(of);
  const text = <code title={full ? undefined : id}>{full ? id : short(id)}</code>;
  return (
    <span class={full ? "id full" : "id"}>
      {to ? <a href={`#/${to}/${id}`}>{text}</a> : text}
      <Copy text={id} what={short(id)} />
    </span>
  );
}

/** An address that links to its account or object. */
export const Address = ({ of, full }: { of: string; full?: boolean }) =>
  useMemo(() => <Id of={of} to={isObject(of) ? "object" : "account"} full={full} />, [of, full]);
