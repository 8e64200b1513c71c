import { type NodeInfo, type Part } from "./rpc.js";
import { shardWords, useReplicas, useTriangles } from "./net.js";
import { useEffect, useRef, useState } from "preact/hooks";
import { Amount, duration, Facts, grouped, Name, Trouble } from "./text.js";

type Point = [number, number];
type Corners = [Point, Point, Point];

const half = ([ax, ay]: Point, [bx, by]: Point): Point => [(ax + bx) / 2, (ay + by) / 2];
const path = (corners: Corners) => corners.map(([x, y]) => `${x.toFixed(2)},${y.toFixed(2)}`).join(" ");

/** A triangle's part at one of its corners: half as large. */
const inner = (corners: Corners, trit: number): Corners => corners.map((corner) => half(corner, corners[trit]!)) as Corners;

/** Where a triangle or shard is drawn if the triangle above it with `depth` trits fills the picture. */
function cornersOf(word: string, depth: number): Corners {
  const whole: Corners = [[50, 2], [2, 85.1], [98, 85.1]];
  return word === "root" ? whole : word.split(".").slice(depth).map(Number).reduce(inner, whole);
}

const middleOf = (corners: Corners): Point => corners.reduce(([x, y], [cx, cy]) => [x + cx / 3, y + cy / 3], [0, 0]);

/** A little smaller, so that neighbours do not touch. */
function shrunk(corners: Corners, by: number): Corners {
  const middle = middleOf(corners);
  return corners.map(([x, y]) => [x + (middle[0] - x) * by, y + (middle[1] - y) * by]) as Corners;
}

/** Payments a second of each shard. */
function useLoad(info: NodeInfo | undefined): Map<string, number> {
  // Followers have an index that no replica has.
  const replica = info && info.replica < info.committee_size ? info.replica : 0;
  const replicas = useReplicas(info ? shardWords(info.level).map((shard) => ({ shard, replica })) : []);
  const before = useRef(new Map<string, [number, number]>());
  const [load, setLoad] = useState(new Map<string, number>());
  useEffect(() => {
    const rates = new Map<string, number>();
    for (const { shard, info } of replicas) {
      if (!info) continue;
      const now: [number, number] = [Number(info.uptime_ms), Number(info.payments)];
      const [time, payments] = before.current.get(shard) ?? now;
      if (now[0] > time) rates.set(shard, Math.max(0, (1000 * (now[1] - payments)) / (now[0] - time)));
      before.current.set(shard, now);
    }
    setLoad(rates);
  }, [replicas]);
  return load;
}

/** One shard. Its colour says whether it is silent, its strength how many payments it takes. */
function Cell({ word, depth, part, level, load, most }: { word: string; depth: number; part?: Part; level: number; load?: number; most: number }) {
  const corners = shrunk(cornersOf(word, depth), 0.06);
  const [x, y] = middleOf(corners);
  const silent = part && part.open > 0;
  const state = part ? `${silent ? "silent since" : "in"} epoch ${part.epoch}` : "unknown";
  const rate = load === undefined ? "" : `, ${load < 10 ? load.toFixed(1) : grouped(Math.round(load))} payments a second`;
  const name = `Shard ${word}: ${state}${rate}`;
  return (
    <a href={`#/shard/${word}`} aria-label={name} class={silent ? "cell silent" : "cell"}>
      <title>{name}</title>
      <polygon points={path(corners)} fill-opacity={0.35 + (0.65 * (load ?? 0)) / Math.max(most, 1)} />
      <text x={x} y={y + 12 / 2 ** level} font-size={16 / 2 ** level}>{word}</text>
    </a>
  );
}

/** The gap in the middle of a triangle leads into it. */
function Gap({ word, depth }: { word: string; depth: number }) {
  const [a, b, c] = cornersOf(word, depth);
  return (
    <a href={`#/triangle/${word}`} aria-label={`Triangle ${word}`} class="gap">
      <title>Triangle {word}</title>
      <polygon points={path([half(a, b), half(b, c), half(c, a)])} />
    </a>
  );
}

/** The outline of a triangle lights up when its summary of a round is there. Those further up do so a little later. */
const Pulse = ({ word, depth, round, height }: { word: string; depth: number; round: string; height: number }) => (
  <polygon key={`${word} ${round}`} class="pulse" points={path(cornersOf(word, depth))} style={{ animationDelay: `${height * 250}ms` }} />
);

/** The whole network, or the triangle `within` it. */
export function Network({ info, within }: { info?: NodeInfo; within?: string }) {
  const { reply, error } = useTriangles();
  const load = useLoad(info);
  if (!info || !reply) return <main><h1>Network</h1><Trouble of={error} what="The global cut" /></main>;
  const { cut, parts } = reply;
  const depth = within ? within.split(".").length : 0;
  const isShown = (word: string) => !within || word.startsWith(`${within}.`);
  // A network of one shard has no parts: the whole is the shard.
  const shards = shardWords(info.level).filter(isShown).map((word) => ({ word, part: parts.get(word) ?? (info.level === 0 ? { ...cut, triangle: word } : undefined) }));
  const inside = [...parts.values()].filter(({ triangle }) => isShown(triangle) && triangle.split(".").length < info.level);
  const most = Math.max(...load.values(), 0);
  const age = Date.now() - Number(cut.end_us) / 1000;
  return (
    <main class="network">
      <h1>{within ? <><a href="#/">Network</a>: triangle {within}</> : "Network"}</h1>
      <svg viewBox="0 0 100 88" role="group" aria-label={`${shards.length} shards in a hierarchy of triangles`}>
        {shards.map(({ word, part }) => <Cell key={word} word={word} depth={depth} part={part} level={info.level - depth} load={load.get(word)} most={most} />)}
        {inside.map(({ triangle }) => <Gap key={triangle} word={triangle} depth={depth} />)}
        <g aria-hidden="true">
          {inside.map(({ triangle, round }) => <Pulse word={triangle} depth={depth} round={round} height={info.level - triangle.split(".").length} />)}
          <Pulse word="root" depth={0} round={cut.round} height={info.level - depth} />
        </g>
      </svg>
      <section>
        <h2>Global cut</h2>
        <p>In each round the shards' states climb this hierarchy. Each triangle folds its three parts into one; the last fold stands for all money.</p>
        <Facts
          of={[
            ["Round", <>{grouped(cut.round)}, {duration(Math.max(age, 0))} old</>],
            ["Root", <Name of={cut.root} />],
            ["In accounts", <Amount of={cut.supply} />],
            ["On its way between shards", <Amount of={cut.in_flight} />],
            ["Silent", cut.open === 0 ? "nobody" : `${cut.open} of the parts: they stand here with an older state`],
            ["Payments", `${grouped(Math.round([...load.values()].reduce((sum, rate) => sum + rate, 0)))} a second`],
          ]}
        />
        <table>
          <caption>Shards</caption>
          <thead><tr><th>Shard</th><th>Epoch</th><th>In accounts</th><th>State</th></tr></thead>
          <tbody>
            {shards.map(({ word, part }) => (
              <tr key={word}>
                <th scope="row"><a href={`#/shard/${word}`}>{word}</a></th>
                <td>{part && grouped(part.epoch)}</td>
                <td>{part && <Amount of={part.supply} />}</td>
                <td>{part ? (part.open > 0 ? "silent" : "works") : "unknown"}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </section>
    </main>
  );
}
