// The network as a Sierpinski triangle. A committee repeats the pattern inside its shard.
import { type NodeInfo } from "../rpc.js";
import { Badge, counted, href, rate, type Tone } from "../ui.js";
import { type Health, type Shard, tritsOf, wordsAt } from "./hierarchy.js";
import "./triangle.css";

type Point = [number, number];
type Corners = [Point, Point, Point];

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

/** A triangle's part at one of its corners: half as large. */
const part = (corners: Corners, trit: number) =>
  corners.map((corner) => between(corner, corners[trit]!)) as Corners;

/** A little smaller, so that neighbours do not touch. */
const shrunk = (corners: Corners) =>
  corners.map((corner) => between(corner, middleOf(corners), 0.06)) as Corners;

/** Where the replicas of a committee are drawn. The fourth of four lies between the lower two, because the middle has the shard's name. */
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

/** One shard. Its colour is its health, and the colour's strength its load. */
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

/** A whole triangle of shards as one cell, which repeats the pattern twice at most. */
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

/** The gap in the middle of a triangle leads into it. */
const Gap = ({ word, corners: [a, b, c] }: { word: string; corners: Corners }) => (
  <a href={href("triangle", word)} aria-label={`Triangle ${word}`} class="gap">
    <title>Triangle {word}</title>
    <polygon points={points(shrunk([between(a, b), between(b, c), between(c, a)]))} />
  </a>
);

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
