import type { Frame, Rank } from "./generated/Arena.js";
import { CELL, type Point, WORLD } from "./sight.js";

const canvas = document.querySelector("canvas")!;
const pen = canvas.getContext("2d", { alpha: false })!;
const colour = (seed: number, lightness = 62) => `hsl(${(seed * 137.5) % 360} 85% ${lightness}%)`;

/**
 * CSS pixels for one unit of the world. The window reaches at most one cell to each side, which is
 * what a player is sure to watch.
 */
export const zoom = () => Math.max(innerWidth, innerHeight, 1000) / (2 * CELL);

export function draw(
  camera: Point,
  blobs: Frame["blobs"],
  food: Point[],
  ranking: Rank[],
  me?: number,
) {
  const [width, height] = [
    Math.round(innerWidth * devicePixelRatio),
    Math.round(innerHeight * devicePixelRatio),
  ];
  if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
  pen.reset();
  const scale = zoom() * devicePixelRatio;
  pen.setTransform(
    scale,
    0,
    0,
    scale,
    width / 2 - camera[0] * scale,
    height / 2 - camera[1] * scale,
  );
  drawFloor();
  for (const at of food) circle(at, 5, colour(at[0] + at[1]));
  for (const { at, mass, player } of blobs.toSorted((a, b) => a.mass - b.mass)) {
    const radius = Math.min(4 * Math.sqrt(mass), 200);
    circle(at, radius, player === me ? "#fff" : colour(player, 72));
    circle(at, radius - 3, colour(player, 42));
    Object.assign(pen, { fillStyle: "#fff", textAlign: "center", font: "600 16px system-ui" });
    pen.fillText(
      ranking.find((rank) => rank.player === player)?.name ?? "",
      at[0],
      at[1] + (radius > 40 ? 6 : -radius - 7),
    );
  }
  drawMap(ranking, me);
}

function drawFloor() {
  pen.fillStyle = "#0d1228";
  pen.fillRect(0, 0, WORLD, WORLD);
  pen.fillStyle = "#1a2142";
  for (let at = 0; at <= WORLD; at += 60) {
    pen.fillRect(at, 0, 1, WORLD);
    pen.fillRect(0, at, WORLD, 1);
  }
}

function drawMap(ranking: Rank[], me?: number) {
  const [scale, margin] = [(110 / WORLD) * devicePixelRatio, 16 * devicePixelRatio];
  pen.setTransform(scale, 0, 0, scale, margin, margin);
  pen.fillStyle = "#222b55d0";
  pen.beginPath();
  pen.roundRect(0, 0, WORLD, WORLD, 250);
  pen.fill();
  for (const { at, player } of ranking)
    circle(at, player === me ? 110 : 65, player === me ? "#fff" : colour(player));
}

function circle([x, y]: Point, radius: number, fill: string) {
  pen.fillStyle = fill;
  pen.beginPath();
  pen.arc(x, y, radius, 0, 2 * Math.PI);
  pen.fill();
}
