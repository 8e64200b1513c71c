import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import "./chart.css";

interface ChartProps {
  /** What it shows, for screen readers. */
  label: string;
  /** In seconds since 1970. */
  times: number[];
  /** The first line is filled. `colour` is a variable of the theme. */
  lines: { name: string; colour: string; values: (number | null)[] }[];
  format: (value: number) => string;
  /** Shown while there is no value above zero. */
  empty: string;
}

const SPAN_SECONDS_MIN = 60;
const CLOCK = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const CLOCK_WITH_ZONE = new Intl.DateTimeFormat("en-GB", { timeStyle: "long" });
/** Steps between the lines of the grid. The library's own include 2.5, which the labels would round. */
const GRID_STEPS = Array.from({ length: 12 }, (_, power) =>
  [1, 2, 5].map((digit) => digit * 10 ** power),
).flat();

/** A canvas understands neither variables nor `light-dark()`, so an element resolves them to `rgb(…)`. */
function resolve(element: HTMLElement, variable: string): string {
  element.style.color = `var(${variable})`;
  return getComputedStyle(element).color;
}

/** A young network has a short history, which grows from the right. */
function spanOf(times: number[]): [number, number] {
  const last = times.at(-1) ?? Date.now() / 1000;
  return [Math.min(times[0] ?? last, last - SPAN_SECONDS_MIN), last];
}

function optionsOf(
  element: HTMLElement,
  { lines, format }: ChartProps,
  point: (index?: number) => void,
): uPlot.Options {
  const axis = {
    stroke: resolve(element, "--quiet"),
    font: "11px Inter, sans-serif",
    ticks: { show: false },
  };
  const series = lines.map(({ colour }, index): uPlot.Series => {
    const stroke = resolve(element, colour);
    // A value without neighbours has no line, so it gets a dot.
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
      x: { range: ({ data: [times] }) => spanOf([...times]) },
      y: { range: (_, __, most) => [0, Math.max(most * 1.1, 2)] },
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
        grid: { stroke: resolve(element, "--line"), width: 1 },
        values: (_, values) => values.map(format),
      },
    ],
    series: [{}, ...series],
    hooks: { setCursor: [({ cursor }) => point(cursor.idx ?? undefined)] },
  };
}

/** Lines over time. The legend has the values under the pointer, or else the newest. */
export function Chart(props: ChartProps) {
  const { label, times, lines, format, empty } = props;
  const frame = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot>();
  const [pointed, point] = useState<number>();
  const [isDark, setDark] = useState<boolean>();

  useEffect(() => {
    const element = frame.current!;
    const made = new uPlot(optionsOf(element, props, point), undefined, element);
    const observer = new ResizeObserver(() =>
      made.setSize({ width: element.clientWidth, height: element.clientHeight }),
    );
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    const recolour = ({ matches }: MediaQueryListEvent) => setDark(matches);
    observer.observe(element);
    scheme.addEventListener("change", recolour);
    setPlot(made);
    return () => {
      scheme.removeEventListener("change", recolour);
      observer.disconnect();
      made.destroy();
    };
  }, [isDark]);

  const data: uPlot.AlignedData = [times, ...lines.map(({ values }) => values)];
  useEffect(() => plot?.setData(data), [plot, JSON.stringify(data)]);

  const at = pointed ?? times.length - 1;
  return (
    <figure class="chart">
      <figcaption>
        {lines.map(({ name, colour, values }) => (
          <span>
            <i style={{ background: `var(${colour})` }} />
            {name} <b>{values[at] == null ? "–" : format(values[at])}</b>
          </span>
        ))}
        <span>{CLOCK_WITH_ZONE.format(1000 * (times[at] ?? spanOf(times)[1]))}</span>
      </figcaption>
      <div ref={frame} role="img" aria-label={label} />
      {!lines.some(({ values }) => values.some(Boolean)) && <p>{empty}</p>}
    </figure>
  );
}
