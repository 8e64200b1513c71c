import { useMemo } from "preact/hooks";
import { Copy } from "./controls.js";
import { foreign, grouped, isObject } from "./format.js";

/** Money, or any whole number, with all its digits. */
export const Amount = ({ of, sign }: { of: string | number | bigint; sign?: "+" | "−" }) => <data value={String(of)}>{sign}{grouped(foreign(String(of)))}</data>;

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
  return <span class={full ? "id full" : "id"}>{to ? <a href={`#/${to}/${id}`}>{text}</a> : text}<Copy text={id} what={short(id)} /></span>;
}

/** An address that links to its account or object. */
export const Address = ({ of, full }: { of: string; full?: boolean }) =>
  useMemo(() => <Id of={of} to={isObject(of) ? "object" : "account"} full={full} />, [of, full]);
