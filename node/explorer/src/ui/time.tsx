import { useMemo } from "preact/hooks";
import { atNextBeat } from "../pace.js";
import { Signal, useSignal } from "../signal.js";
import { duration } from "./format.js";

type Microseconds = string | number | bigint;

const FULL = new Intl.DateTimeFormat("en-GB", {
  year: "numeric",
  month: "short",
  day: "numeric",
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  timeZoneName: "short",
});

// One timer serves all ages, so that they change in the same frame.
const clock = new Signal(0);
function beat() {
  if (!document.hidden) clock.set(Date.now());
  atNextBeat(2000, beat);
}
beat();

/** The time in milliseconds. The component renders again whenever the page refreshes. */
export function useNow(): number {
  useSignal(clock);
  return Date.now();
}

function Moment({ us, text }: { us: Microseconds; text?: string }) {
  const date = new Date(Number(us) / 1000);
  // A program can schedule a call beyond the last date that JavaScript has.
  const full = useMemo(() => (Number.isNaN(date.getTime()) ? undefined : FULL.format(date)), [us]);
  if (!full) return <span class="quiet">beyond the calendar</span>;
  return (
    <time dateTime={date.toISOString()} title={text ? full : date.toISOString()}>
      {text ?? full}
    </time>
  );
}

/** Date, time and zone of a Unix time in microseconds. */
export const Time = ({ us }: { us: Microseconds }) => <Moment us={us} />;

/** "5 s ago" or "in 3 min". Its tooltip has date, time and zone. */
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
