// The explorer's line chart for measurements over time. It wraps the library uPlot, which draws on
// a canvas.
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import "./chart.css";

interface ChartProps {
  /** A description of the chart for screen readers. */
  label: string;
  /** The time of each sample, in seconds since 1970. */
  times: number[];
  /**
   * Each line has a value for each of `times`, or `null` for a gap. `colour` names a CSS variable.
   * The area below the first line is filled.
   */
  lines: { name: string; colour: string; values: (number | null)[] }[];
  /** Formats a value for the y-axis and the legend. */
  format: (value: number) => string;
  /** The message to show while all values are zero or missing. */
  empty: string;
}

const SPAN_SECONDS_MIN = 60;
const CLOCK = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const CLOCK_WITH_ZONE = new Intl.DateTimeFormat("en-GB", { timeStyle: "long" });
/**
 * The allowed distances between grid lines: 1, 2, 5, 10, 20 and so on. uPlot's defaults include
 * 2.5, which the axis labels would round.
 */
const GRID_STEPS = Array.from({ length: 12 }, (_, power) =>
  [1, 2, 5].map((digit) => digit * 10 ** power),
).flat();

/**
 * Returns the colour of a CSS variable as `rgb(…)`, by applying it to `element`. A canvas needs
 * this because it understands neither CSS variables nor `light-dark()`.
 */
function resolveColour(element: HTMLElement, variable: string): string {
  element.style.color = `var(${variable})`;
  return getComputedStyle(element).color;
}

/**
 * Returns the start and end of the time axis. The axis covers at least `SPAN_SECONDS_MIN`, so the
 * few samples of a new network appear at the right edge instead of being stretched.
 */
function timeRange(times: number[]): [number, number] {
  const last = times.at(-1) ?? Date.now() / 1000;
  return [Math.min(times[0] ?? last, last - SPAN_SECONDS_MIN), last];
}

/**
 * Builds uPlot's options for a chart that fills `element`. The chart calls `setHoveredIndex` with
 * the index of the sample under the pointer, or with `undefined` when the pointer leaves.
 */
function plotOptions(
  element: HTMLElement,
  { lines, format }: ChartProps,
  setHoveredIndex: (index?: number) => void,
): uPlot.Options {
  const axis = {
    stroke: resolveColour(element, "--quiet"),
    font: "11px Inter, sans-serif",
    ticks: { show: false },
  };
  const series = lines.map(({ colour }, index): uPlot.Series => {
    const stroke = resolveColour(element, colour);
    // A value between two gaps is not part of any line segment, so draw a dot for it.
    const filter = ({ data }: uPlot) =>
      [...data[index + 1]!].flatMap((value, at, all) =>
        value != null && all[at - 1] == null && all[at + 1] == null ? [at] : [],
      );
    return {
      stroke,
      width: index === 0 ? 2 : 1.5,
      fill: index === 0 ? stroke.replace(")", ", 0.14)") : undefined,
      points: { show: false, filter, fill: stroke, size: 6 },
    };
  });
  return {
    width: element.clientWidth,
    height: element.clientHeight,
    padding: [8, 24, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: { range: ({ data: [times] }) => timeRange([...times]) },
      y: { range: (_, __, max) => [0, Math.max(max * 1.1, 2)] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 80,
        grid: { show: false },
        values: (_, times) => times.map((time) => CLOCK.format(1000 * time)),
      },
      {
        ...axis,
        size: 52,
        space: 22,
        incrs: GRID_STEPS,
        grid: { stroke: resolveColour(element, "--line"), width: 1 },
        values: (_, values) => values.map(format),
      },
    ],
    series: [{}, ...series],
    hooks: { setCursor: [({ cursor }) => setHoveredIndex(cursor.idx ?? undefined)] },
  };
}

/** Renders a line chart. The legend shows the values under the pointer, or else the newest ones. */
export function Chart(props: ChartProps) {
  const { label, times, lines, format, empty } = props;
  const frame = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot>();
  const [hoveredIndex, setHoveredIndex] = useState<number>();
  const [isDark, setDark] = useState<boolean>();

  // The colours are resolved when the plot is created, so recreate the plot whenever the browser
  // switches between light and dark mode.
  useEffect(() => {
    const element = frame.current!;
    const newPlot = new uPlot(plotOptions(element, props, setHoveredIndex), undefined, element);
    const observer = new ResizeObserver(() =>
      newPlot.setSize({ width: element.clientWidth, height: element.clientHeight }),
    );
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    const recolour = ({ matches }: MediaQueryListEvent) => setDark(matches);
    observer.observe(element);
    scheme.addEventListener("change", recolour);
    setPlot(newPlot);
    return () => {
      scheme.removeEventListener("change", recolour);
      observer.disconnect();
      newPlot.destroy();
    };
  }, [isDark]);

  const data: uPlot.AlignedData = [times, ...lines.map(({ values }) => values)];
  useEffect(() => plot?.setData(data), [plot, JSON.stringify(data)]);

  const at = hoveredIndex ?? times.length - 1;
  return (
    <figure class="chart">
      <figcaption>
        {lines.map(({ name, colour, values }) => (
          <span>
            <i style={{ background: `var(${colour})` }} />
            {name} <b>{values[at] == null ? "–" : format(values[at])}</b>
          </span>
        ))}
        <span>{CLOCK_WITH_ZONE.format(1000 * (times[at] ?? timeRange(times)[1]))}</span>
      </figcaption>
      <div ref={frame} role="img" aria-label={label} />
      {!lines.some(({ values }) => values.some(Boolean)) && <p>{empty}</p>}
    </figure>
  );
}
