// The genesis hash that everything is verified against. It belongs to the page's origin and not to an endpoint, and no URL can set it:
// otherwise a link could bring its own network along.
import { kept, preset } from "../net.js";
import { Signal, useSignal } from "../signal.js";

const PLACE = "smt genesis";
const changes = new Signal(0);

/** The hash that the user has pinned. */
export const ownPin = () => kept(PLACE);

/** That one, or else the one that the publisher of the page's files has put into them. */
export const pinned = () => ownPin() ?? preset("smt-genesis")?.toLowerCase();

/** How often the pin has changed, in any tab, since this page was loaded. What was verified before a change is verified again. */
export const pinChanges = () => changes.value;

const changed = () => changes.set(changes.value + 1);

addEventListener("storage", ({ key }) => (key === PLACE || key === null) && changed());

/** Pins a hash, or forgets the pin. Asks before it replaces another one. Throws if the browser stores nothing. */
export function pin(hash: string | undefined): void {
  const replaces = hash !== undefined && (pinned() ?? hash) !== hash;
  if (
    replaces &&
    !confirm("Replace the pinned genesis hash? This page will then verify another network.")
  )
    return;
  if (hash) localStorage.setItem(PLACE, hash);
  else localStorage.removeItem(PLACE);
  changed();
}

export const usePinChanges = () => useSignal(changes);
