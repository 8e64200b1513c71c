// The charts of throughput and latency, on the start page, the Payments page and a shard's page.
import { Card, Chart, duration, href, rate, Reported } from "../ui.js";
import { type Activity, type Step } from "./activity.js";
import { perSecond } from "./figures.js";

const secondsOf = ({ time_us }: Step) => Number(time_us) / 1e6;
const toPayments = <a href={href("payments")}>Payments</a>;

interface Props {
  activity?: Activity;
  linked?: boolean;
}

export function RateChart({ activity, linked }: Props) {
  // Leave out the last step. It is not over yet, so its count would look like a drop in traffic.
  const steps = activity?.series.slice(0, -1) ?? [];
  const lines = [
    {
      name: "Payments",
      colour: "--accent",
      values: steps.map((step) => perSecond(step.payments, activity!)),
    },
    {
      name: "Operations",
      colour: "--second",
      values: steps.map((step) => perSecond(step.operations, activity!)),
    },
  ];
  return (
    <Card
      title="Rate per second"
      actions={
        <>
          {linked && toPayments}
          <Reported />
        </>
      }
    >
      <Chart
        label="Payments and operations a second over time"
        times={steps.map(secondsOf)}
        lines={lines}
        format={rate}
        empty={activity ? "No recent traffic" : "No data"}
      />
    </Card>
  );
}

/**
 * Renders a chart of the mean and the maximum time that payments took to become final. A step
 * without measurements has no value.
 */
export function FinalChart({ activity, linked }: Props) {
  const steps = activity?.series.slice(0, -1) ?? [];
  const ms = (us?: string) => (us === undefined ? null : Number(us) / 1000);
  const lines = [
    { name: "Mean", colour: "--accent", values: steps.map((step) => ms(step.final_mean_us)) },
    { name: "Slowest", colour: "--quiet", values: steps.map((step) => ms(step.final_max_us)) },
  ];
  return (
    <Card
      title="Time to final"
      actions={
        <>
          {linked && toPayments}
          <Reported />
        </>
      }
    >
      <Chart
        label="The time to final of payments over time"
        times={steps.map(secondsOf)}
        lines={lines}
        format={duration}
        empty={activity ? "No recent payments" : "No data"}
      />
    </Card>
  );
}
