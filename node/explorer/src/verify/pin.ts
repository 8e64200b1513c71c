// Stores the *pin*: the genesis hash that the user trusts. A dishonest node could invent a genesis,
// so the explorer shows data as verified only if its network has the pinned hash.
//
// There is one pin for the page's origin, whichever node the page connects to, and no URL parameter
// can set it. Without these rules, an attacker's link could make a fake network appear verified.
import { preset } from "../net.js";
import { Signal, useSignal } from "../signal.js";
import { PIN, readPin, writePin } from "../stored.js";

const changes = new Signal(0);

/** Returns the hash that the user has pinned in this browser, if any. */
export const ownPin = readPin;

/** Returns the pin in effect: the user's own, or else a default that is set in `index.html`. */
export const pinned = () => ownPin() ?? preset("smt-genesis")?.toLowerCase();

/**
 * Returns how often the pin has changed, in any tab, since this page was loaded. Callers use the
 * count as a cache key, so that everything is verified again after a change.
 */
export const pinChanges = () => changes.value;

const changed = () => changes.set(changes.value + 1);

// This event reports changes by other tabs. A null key means that the storage was cleared.
addEventListener("storage", ({ key }) => (key === PIN || key === null) && changed());

/**
 * Pins `hash`, or removes the user's pin if `hash` is `undefined`. Asks the user for confirmation
 * before replacing a different pin. Throws if the browser blocks storage.
 */
export function pin(hash: string | undefined): void {
  const replaces = hash !== undefined && (pinned() ?? hash) !== hash;
  if (
    replaces &&
    !confirm("Replace the pinned genesis hash? This page will then verify another network.")
  )
    return;
  writePin(hash);
  changed();
}

/** Returns `pinChanges()`, and re-renders the calling component when the pin changes. */
export const usePinChanges = () => useSignal(changes);
