// The components with which the explorer's views show numbers, money, text, ids and addresses.
// These values come from the node or from other users, so each passes through `foreign`, which
// replaces invisible characters that could reorder or disguise text.
import { createContext } from "preact";
import { useContext, useMemo } from "preact/hooks";
import { type Network } from "../../../../sdk/typescript/src/index.js";
import { Copy } from "./controls.js";
import { foreign, grouped, isObject } from "./format.js";
import { moneyText } from "./money.js";

/**
 * The network's parameters, read from its verified genesis. The value is absent until the genesis
 * has been verified. It stays absent if this browser is pinned to another network's genesis hash.
 */
export const NetworkContext = createContext<Network | undefined>(undefined);

/** Whether ids link to the explorer's views. The wallet has no such views. */
export const LinksContext = createContext(true);

export const useCurrency = () => useContext(NetworkContext)?.currency;

/** Renders an integer without rounding, with its digits in groups of three. */
export const Amount = ({ of }: { of: string | number | bigint }) => (
  <data value={String(of)}>{grouped(foreign(String(of)))}</data>
);

/**
 * Renders an amount that is given in base units, the ledger's smallest unit of money. If the
 * network's currency is known, the result reads like "1.5 GOLD". Otherwise it is the plain integer.
 */
export const Money = ({ of, sign }: { of: string | bigint; sign?: "+" | "−" }) => (
  <data value={String(of)}>
    {sign}
    {moneyText(foreign(String(of)), useCurrency())}
  </data>
);

/** Renders untrusted text so that it cannot reorder, cover or displace the text around it. */
export const Foreign = ({ text }: { text: string }) => <bdi class="foreign">{foreign(text)}</bdi>;

/**
 * Shortens a long id to its first and last characters. All addresses of a network have the same
 * prefix, such as `smtdev1`, so an address keeps the prefix and three more characters.
 */
function abbreviate(id: string): string {
  const start = /^smt[a-z]{0,4}1.{3}/.exec(id)?.[0] ?? id.slice(0, 6);
  return id.length > 20 ? `${start}…${id.slice(-4)}` : id;
}

interface IdProps {
  of: string;
  /** The view to link to. For example, `payment` links to `#/payment/ID`. */
  to?: string;
  /** Shows the whole id instead of abbreviating it. */
  full?: boolean;
}

/** Renders an id or hash, abbreviated by default, with a button that copies the whole id. */
export function Id({ of, to, full }: IdProps) {
  const [id, hasLinks] = [foreign(of), useContext(LinksContext)];
  const text = <code title={full ? undefined : id}>{full ? id : abbreviate(id)}</code>;
  return (
    <span class={full ? "id full" : "id"}>
      {to && hasLinks ? <a href={`#/${to}/${id}`}>{text}</a> : text}
      <Copy text={id} what={abbreviate(id)} />
    </span>
  );
}

/** Renders an address as a link to the page of its account or object. */
export const Address = ({ of, full }: { of: string; full?: boolean }) =>
  useMemo(() => <Id of={of} to={isObject(of) ? "object" : "account"} full={full} />, [of, full]);
