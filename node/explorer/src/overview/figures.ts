// Computes the rates and averages that the explorer shows from a node's activity statistics. These
// are a time series of *steps*: intervals of `step_ms` each, of which the last is not over yet.
import type { Activity } from "./activity.js";

/** Converts the count of one complete step to a rate per second. */
export const perSecond = (count: string, { step_ms }: Activity) => (1000 * Number(count)) / step_ms;

/**
 * Returns the payments or operations per second over the last two steps. The unfinished step makes
 * the rate respond quickly, and the step before it keeps the rate from jumping when a new step
 * begins.
 */
export function currentRate({ series, time_us }: Activity, of: "payments" | "operations"): number {
  const steps = series.slice(-2);
  const seconds = (Number(time_us) - Number(steps[0]?.time_us ?? time_us)) / 1e6;
  return steps.reduce((sum, step) => sum + Number(step[of]), 0) / Math.max(seconds, 1);
}

/**
 * Returns the mean time that the payments in the series took to become final, in milliseconds, or
 * `undefined` if none was measured. Each step's mean is weighted by `timed`, its number of measured
 * payments.
 */
export function meanFinalMs({ series }: Activity): number | undefined {
  const timed = series.reduce((sum, step) => sum + Number(step.timed), 0);
  const total = series.reduce(
    (sum, step) => sum + Number(step.timed) * Number(step.final_mean_us ?? 0),
    0,
  );
  return timed > 0 ? total / timed / 1000 : undefined;
}
