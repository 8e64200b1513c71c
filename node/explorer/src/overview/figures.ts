import type { Activity } from "./activity.js";

/** A count of one whole step, as a rate. */
export const perSecond = (count: string, { step_ms }: Activity) => (1000 * Number(count)) / step_ms;

/** The rate over the running step and the one before it, so that it responds at once and does not jump. */
export function currentRate({ series, time_us }: Activity, of: "payments" | "operations"): number {
  const steps = series.slice(-2);
  const seconds = (Number(time_us) - Number(steps[0]?.time_us ?? time_us)) / 1e6;
  return steps.reduce((sum, step) => sum + Number(step[of]), 0) / Math.max(seconds, 1);
}

/** The mean time to `final` of all payments in the series, in milliseconds. */
export function meanFinalMs({ series }: Activity): number | undefined {
  const timed = series.reduce((sum, step) => sum + Number(step.timed), 0);
  const total = series.reduce(
    (sum, step) => sum + Number(step.timed) * Number(step.final_mean_us ?? 0),
    0,
  );
  return timed > 0 ? total / timed / 1000 : undefined;
}
