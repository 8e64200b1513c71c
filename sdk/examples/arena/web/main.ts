import { draw, zoom } from "./draw.js";
import type { Frame, Rank } from "./generated/Arena.js";
import { Playback } from "./playback.js";
import { arena } from "./session.js";
import { type Point, Sight, WORLD } from "./sight.js";

const element = <T extends HTMLElement>(selector: string) => document.querySelector<T>(selector)!;
const report = (error: Error) => void (element("#note").textContent = error.message);

/** This tab's player, while it lives. */
let me: number | undefined;
let seenAt = 0;
let ranking: Rank[] = [];
let camera: Point = [WORLD / 2, WORLD / 2];
/** From the middle of the window, in units of the world. */
let pointer: Point = [0, 0];
let target = camera;
let isSteering = false;

const playback = new Playback();
const sight = new Sight(
  arena,
  (frame) => {
    playback.add(frame);
    const own = ownBlobs(frame.blobs);
    if (!own) return;
    seenAt = performance.now();
    sight.moveTo(own.centre);
    element("#mass").textContent = String(own.mass);
  },
  report,
);

function ownBlobs(blobs: Frame["blobs"]) {
  const own = blobs.filter(({ player }) => player === me);
  const mean = (axis: 0 | 1) => own.reduce((sum, { at }) => sum + at[axis], 0) / own.length;
  if (own.length > 0)
    return {
      centre: [mean(0), mean(1)] as Point,
      mass: own.reduce((sum, { mass }) => sum + mass, 0),
    };
}

function setPlayer(player?: number) {
  [me, seenAt] = [player, performance.now()];
  element("form").hidden = me !== undefined;
  element("footer").hidden = me === undefined;
}

/** A player who is out of sight has been eaten, or has moved on while the connection was down. */
async function findPlayer() {
  if (me === undefined || performance.now() - seenAt < 1000) return;
  seenAt = performance.now();
  const rank = (await arena.ranking()).find(({ player }) => player === me);
  if (rank) return sight.moveTo(rank.at);
  element("#note").textContent = `Game over, with a mass of ${element("#mass").textContent}.`;
  setPlayer(undefined);
}

/**
 * Each call is an operation, so skip small changes, and do not let calls pile up on a slow
 * connection.
 */
async function steer(split = false) {
  const next: Point = [camera[0] + pointer[0], camera[1] + pointer[1]];
  const isSmall =
    Math.hypot(next[0] - target[0], next[1] - target[1]) < 10 + Math.hypot(...pointer) / 4;
  if (me === undefined || (!split && (isSmall || isSteering))) return;
  [target, isSteering] = [next, true];
  await arena.steer(target, split).catch(report);
  isSteering = false;
}

function showRanking(now: Rank[]) {
  ranking = now;
  const rows = ranking.flatMap(({ player, name, mass }, place) => {
    if (place >= 5 && player !== me) return [];
    const row = document.createElement("li");
    row.textContent = `${place + 1}. ${name}`;
    row.dataset.mass = String(mass);
    row.classList.toggle("own", player === me);
    return [row];
  });
  element("#leaders").hidden = rows.length === 0;
  element("ol").replaceChildren(...rows);
}

function animate(before: number, now: number) {
  const blobs = playback.advance(now - before);
  const [x, y] = ownBlobs(blobs)?.centre ?? camera;
  const ease = 1 - Math.exp((before - now) / 80);
  camera = [camera[0] + (x - camera[0]) * ease, camera[1] + (y - camera[1]) * ease];
  draw(camera, blobs, [...sight.food.values()].flat(), ranking, me);
  requestAnimationFrame((next) => animate(now, next));
}

element("form").onsubmit = async (event) => {
  event.preventDefault();
  const blob = await arena.spawn(element<HTMLInputElement>("input").value).catch(report);
  if (!blob) return;
  camera = target = blob.at;
  setPlayer(blob.player);
  sight.moveTo(blob.at);
};
element("canvas").onpointermove = element("canvas").onpointerdown = ({ x, y }) => {
  pointer = [(x - innerWidth / 2) / zoom(), (y - innerHeight / 2) / zoom()];
};
element("#split").onclick = () => steer(true);
addEventListener("keydown", ({ code, repeat }) => code === "Space" && !repeat && steer(true));

sight.moveTo(camera);
arena.ranking().watch(showRanking, report);
setInterval(steer, 100);
setInterval(() => findPlayer().catch(report), 250);
animate(0, 0);
arena.online.join(undefined).then(() => element("form button").removeAttribute("disabled"), report);
