// Draws the network's shards as a Sierpinski triangle in SVG, for the start page and the page of a
// triangle.
//
// The diagram has up to 27 *cells*. A cell is usually a shard, with a dot for each replica. If
// there are more shards than that, each cell stands for a whole triangle of shards.
//
// A cell's word, such as `0.2`, gives its position: each trit selects the top (0), left (1) or
// right (2) part of the enclosing triangle.
import { type NodeInfo } from "../rpc.js";
import { Badge, counted, href, rate, type Tone } from "../ui.js";
import { type Health, type Shard, tritsOf, wordsAt } from "./hierarchy.js";
import "./triangle.css";

type Point = [number, number];
/** A triangle's top, bottom left and bottom right corners. */
type Corners = [Point, Point, Point];

/** The outline of the diagram: an equilateral triangle with sides of 100. */
const WHOLE: Corners = [
  [50, 0],
  [0, 86.6],
  [100, 86.6],
];

const between = ([ax, ay]: Point, [bx, by]: Point, share = 0.5): Point => [
  ax + (bx - ax) * share,
  ay + (by - ay) * share,
];
const middleOf = ([a, b, c]: Corners) => between(between(a, b), c, 1 / 3);
const points = (corners: Corners) =>
  corners.map(([x, y]) => `${x.toFixed(2)},${y.toFixed(2)}`).join(" ");

/** Returns the triangle of half the width that lies in the corner `trit` of the given triangle. */
const part = (corners: Corners, trit: number) =>
  corners.map((corner) => between(corner, corners[trit]!)) as Corners;

/** Shrinks a triangle slightly towards its centre, so that neighbours do not touch. */
const shrunk = (corners: Corners) =>
  corners.map((corner) => between(corner, middleOf(corners), 0.06)) as Corners;

/**
 * Returns the positions of the dots for a committee of `size` replicas. The cell is subdivided into
 * 3, 9 or 27 triangles, with a dot at the centre of each. In a committee of four, the fourth dot
 * goes between the lower two, because the shard's name occupies the cell's centre.
 */
function seatsOf(size: number, corners: Corners): Point[] {
  const level = size <= 4 ? 1 : size <= 9 ? 2 : 3;
  const seats = wordsAt(level).map((seat) => middleOf(tritsOf(seat).reduce(part, corners)));
  return size === 4 ? [...seats, between(seats[1]!, seats[2]!)] : seats.slice(0, size);
}

const TONES: Record<Health, Tone> = {
  working: "info",
  degraded: "warn",
  stalled: "bad",
  unknown: "neutral",
};

export const HealthBadge = ({ of }: { of: Health }) => <Badge tone={TONES[of]}>{of}</Badge>;

/**
 * Draws one shard as a link, with a dot for each replica, and with its name if there is room. The
 * colour shows the shard's health. The opacity shows its load relative to `loadMax`, the load of
 * the busiest shard.
 */
function Cell({
  shard: { word, health, report, load = 0 },
  corners,
  info,
  loadMax,
}: {
  shard: Shard;
  corners: Corners;
  info: NodeInfo;
  loadMax: number;
}) {
  const [x, y] = middleOf(corners);
  const side = corners[2][0] - corners[1][0];
  const seats = seatsOf(info.committee_size, corners);
  const radius = Math.min(2.4, side / (9 * Math.sqrt(seats.length)));
  const details = report
    ? `, ${report.connected.length} of ${seats.length} replicas connected, ${rate(load)} payments and operations a second`
    : "";
  const stateOf = (replica: number) =>
    !report ? "unknown" : report.connected.includes(replica) ? "up" : "down";
  return (
    <a
      href={href("shard", word)}
      aria-label={`Shard ${word}: ${health}${details}`}
      class={`cell ${TONES[health]}`}
      data-health={health}
    >
      <title>
        Shard {word}: {health}
        {details}
      </title>
      <polygon points={points(corners)} fill-opacity={(0.1 + (0.32 * load) / loadMax).toFixed(2)} />
      {seats.map(([cx, cy], replica) => (
        <circle class={`replica ${stateOf(replica)}`} cx={cx} cy={cy} r={radius} />
      ))}
      {side > 20 && (
        <text x={x} y={y} font-size={Math.min(5, side / (word.length > 3 ? 10 : 7.5))}>
          {word.length > 5 ? `…${word.slice(-3)}` : word}
        </text>
      )}
    </a>
  );
}

/**
 * Draws a whole triangle of shards as one cell, which links to that triangle's page. Up to two
 * levels of smaller triangles inside the cell hint at its shards.
 */
function Region({
  shard: { word, health },
  corners,
  info,
}: {
  shard: Shard;
  corners: Corners;
  info: NodeInfo;
}) {
  const levels = info.level - tritsOf(word).length;
  const label = `Triangle ${word}, ${counted(3 ** levels, "shard")}: ${health}`;
  return (
    <a
      href={href("triangle", word)}
      aria-label={label}
      class={`cell region ${TONES[health]}`}
      data-health={health}
    >
      <title>{label}</title>
      <polygon points={points(corners)} fill-opacity="0" />
      {wordsAt(Math.min(levels, 2)).map((inner) => (
        <polygon points={points(tritsOf(inner).reduce(part, corners))} fill-opacity=".3" />
      ))}
    </a>
  );
}

/** Draws the hole in the middle of a triangle as a link to that triangle's page. */
const Gap = ({ word, corners: [a, b, c] }: { word: string; corners: Corners }) => (
  <a href={href("triangle", word)} aria-label={`Triangle ${word}`} class="gap">
    <title>Triangle {word}</title>
    <polygon points={points(shrunk([between(a, b), between(b, c), between(c, a)]))} />
  </a>
);

/** Renders the diagram's legend. `perCell` is the number of shards that a cell stands for. */
const Legend = ({ perCell }: { perCell: number }) => (
  <figcaption class="legend">
    <div>
      {Object.entries(TONES).map(([health, tone]) => (
        <span>
          <svg viewBox="0 0 12 12" aria-hidden="true" class={tone} data-health={health}>
            <polygon points="6,1 .5,11 11.5,11" fill-opacity=".3" />
          </svg>
          {health}
        </span>
      ))}
    </div>
    {perCell > 1 ? (
      <div>Each of the 27 cells has {counted(perCell, "shard")}. Choose one to look inside.</div>
    ) : (
      <div>
        {[
          ["up", "replica"],
          ["down", "missing replica"],
        ].map(([state, name]) => (
          <span>
            <svg viewBox="0 0 12 12" aria-hidden="true">
              <circle class={`replica ${state}`} cx="6" cy="6" r="4" />
            </svg>
            {name}
          </span>
        ))}
        <span>fill shows load</span>
      </div>
    )}
  </figcaption>
);

/**
 * Draws the triangle `within`, by default the whole network. `shards` has one element for each
 * cell.
 */
export function Triangle({
  shards,
  info,
  within = "root",
}: {
  shards: Shard[];
  info: NodeInfo;
  within?: string;
}) {
  const depth = tritsOf(within).length;
  const cornersOf = (word: string) => tritsOf(word).slice(depth).reduce(part, WHOLE);
  const gaps = [depth, depth + 1, depth + 2]
    .filter((level) => level < info.level)
    .flatMap((level) => wordsAt(level, within));
  const perCell = 3 ** (info.level - depth) / shards.length;
  const Shape = perCell > 1 ? Region : Cell;
  const loadMax = Math.max(1, ...shards.map(({ load }) => load ?? 0));
  return (
    <figure class="triangle">
      <svg viewBox="0 0 100 87" role="group" aria-label="Shards and their replicas">
        {shards.map((shard) => (
          <Shape
            key={shard.word}
            shard={shard}
            corners={shrunk(cornersOf(shard.word))}
            info={info}
            loadMax={loadMax}
          />
        ))}
        {gaps.map((word) => (
          <Gap key={word} word={word} corners={cornersOf(word)} />
        ))}
      </svg>
      <Legend perCell={perCell} />
    </figure>
  );
}
