// When the page refreshes. A page that is left open should cost little, so it slows down until its user returns.

const RESTS_AFTER_MS = 30_000;
const RESTING_EVERY_MS = 10_000;

let awakeUntil = RESTS_AFTER_MS;
const resting = new Set<() => void>();

/** Keeps the page at its full pace for a while. */
export function stayAwake(ms = RESTS_AFTER_MS) {
  awakeUntil = Math.max(awakeUntil, performance.now() + ms);
  [...resting].forEach((wake) => wake());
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

/** Calls a function at the next multiple of a period, so that all parts of a view change in the same frames. Returns what cancels it. */
export function atNextBeat(everyMs: number, run: () => void): () => void {
  const now = performance.now();
  const period = now < awakeUntil ? everyMs : Math.max(everyMs, RESTING_EVERY_MS);
  const cancel = () => {
    clearTimeout(timer);
    resting.delete(fire);
  };
  const fire = () => {
    cancel();
    run();
  };
  // A timer can fire a little early, which must not give two calls for one beat.
  const timer = setTimeout(fire, Math.ceil(now / period + 0.1) * period - now);
  if (period > everyMs) resting.add(fire);
  return cancel;
}
