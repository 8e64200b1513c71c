// The components with which the explorer's views show dates, durations, and relative times such as
// "5 s ago".
import { useMemo } from "preact/hooks";
import { atNextBeat } from "../pace.js";
import { Signal, useSignal } from "../signal.js";
import { duration } from "./format.js";

type Microseconds = string | number | bigint;

const FULL_DATE_FORMAT = new Intl.DateTimeFormat("en-GB", {
  year: "numeric",
  month: "short",
  day: "numeric",
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  timeZoneName: "short",
});

// All relative times subscribe to this one clock, so that they update in the same frame.
const clock = new Signal(0);
/**
 * Updates `clock` if the tab is visible, and schedules the next tick. Ticks are two seconds apart,
 * but `atNextBeat` slows them down while the user is inactive.
 */
function tick() {
  if (!document.hidden) clock.set(Date.now());
  atNextBeat(2000, tick);
}
tick();

/** Returns the Unix time in milliseconds, and re-renders the component at each tick of `clock`. */
export function useNow(): number {
  useSignal(clock);
  return Date.now();
}

/**
 * Renders the Unix time `us` as a full date. If `text` is given, it is shown instead, and the date
 * becomes its tooltip.
 */
function Moment({ us, text }: { us: Microseconds; text?: string }) {
  const date = new Date(Number(us) / 1000);
  // A program can schedule a call for a time that is too large for JavaScript's `Date`.
  const full = useMemo(
    () => (Number.isNaN(date.getTime()) ? undefined : FULL_DATE_FORMAT.format(date)),
    [us],
  );
  if (!full) return <span class="quiet">beyond the calendar</span>;
  return (
    <time dateTime={date.toISOString()} title={text ? full : date.toISOString()}>
      {text ?? full}
    </time>
  );
}

export const Time = ({ us }: { us: Microseconds }) => <Moment us={us} />;

/** Renders a Unix time as in "5 s ago" or "in 3 min", with the full date as its tooltip. */
export function Ago({ us }: { us: Microseconds }) {
  const seconds = Math.trunc((useNow() - Number(us) / 1000) / 1000);
  const span = duration(1000 * Math.abs(seconds));
  return (
    <Moment
      us={us}
      text={seconds === 0 ? "just now" : seconds > 0 ? `${span} ago` : `in ${span}`}
    />
  );
}

export const Duration = ({ ms }: { ms: number }) => <span class="duration">{duration(ms)}</span>;
