// Schedules the explorer's periodic refreshes.
//
// A page that is left open should put little load on the node and the browser. So after 30 seconds
// without user input, the page counts as idle and refreshes at most every ten seconds. The next
// input restores the normal rate.

const IDLE_AFTER_MS = 30_000;
const IDLE_INTERVAL_MS = 10_000;

/** The time, on the clock of `performance.now()`, at which the page becomes idle. */
let awakeUntil = IDLE_AFTER_MS;
/** The pending refreshes that were postponed because the page is idle. */
const postponed = new Set<() => void>();

/** Keeps the normal refresh rate for at least `ms`, and runs all postponed refreshes now. */
export function stayAwake(ms = IDLE_AFTER_MS) {
  awakeUntil = Math.max(awakeUntil, performance.now() + ms);
  [...postponed].forEach((wake) => wake());
}

for (const type of [
  "pointermove",
  "pointerdown",
  "keydown",
  "input",
  "wheel",
  "hashchange",
  "focus",
])
  addEventListener(type, () => stayAwake(), { passive: true });

/**
 * Calls `run` once, at the next *beat*: the next time that is a multiple of `everyMs`, or of the
 * idle interval if the page is idle and that interval is longer. Aligning the timers makes all
 * parts of a view update together. Returns a function that cancels the call.
 */
export function atNextBeat(everyMs: number, run: () => void): () => void {
  const now = performance.now();
  const period = now < awakeUntil ? everyMs : Math.max(everyMs, IDLE_INTERVAL_MS);
  const cancel = () => {
    clearTimeout(timer);
    postponed.delete(fire);
  };
  const fire = () => {
    cancel();
    run();
  };
  // A timer can fire slightly early, and its callback would then schedule the same beat again. So
  // skip a beat that is less than a tenth of a period away.
  const timer = setTimeout(fire, Math.ceil(now / period + 0.1) * period - now);
  if (period > everyMs) postponed.add(fire);
  return cancel;
}
