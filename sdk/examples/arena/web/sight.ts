import type { Arena, Frame } from "./generated/Arena.js";

export type Point = [number, number];
export const CELL = 600;
export const WORLD = 5 * CELL;

/** Watches the blobs and the food around a point that moves. */
export class Sight {
  /** By cell. */
  readonly food = new Map<string, Point[]>();
  private readonly foodWatches = new Map<string, () => void>();
  private readonly frameWatches: (() => void)[] = [];
  private centre = "";
  private tick = -1;

  constructor(
    private readonly arena: Arena,
    private readonly show: (frame: Frame) => void,
    private readonly failed: (error: Error) => void,
  ) {}

  moveTo([x, y]: Point) {
    const cell: Point = [Math.floor(x / CELL), Math.floor(y / CELL)];
    if (String(cell) === this.centre) return;
    this.centre = String(cell);
    this.watchBlobs(cell);
    this.watchFood(cell);
  }

  private watchBlobs(cell: Point) {
    const stop = this.arena.near(cell).watch((frame) => {
      // Older watches run until this one answers, so that crossing a border loses no frame.
      this.frameWatches
        .splice(0, this.frameWatches.indexOf(stop))
        .forEach((stopOlder) => stopOlder());
      if (frame.tick === this.tick) return;
      this.tick = frame.tick;
      this.show(frame);
    }, this.failed);
    this.frameWatches.push(stop);
  }

  private watchFood([column, row]: Point) {
    const around = (index: number) =>
      [index - 1, index, index + 1].filter((near) => near >= 0 && near < WORLD / CELL);
    const wanted = new Map(
      around(column).flatMap((x) => around(row).map((y): [string, Point] => [`${x},${y}`, [x, y]])),
    );
    for (const [name, stop] of this.foodWatches) {
      if (wanted.delete(name)) continue;
      stop();
      this.foodWatches.delete(name);
      this.food.delete(name);
    }
    for (const [name, cell] of wanted) {
      this.foodWatches.set(
        name,
        this.arena.food(cell).watch((food) => this.food.set(name, food), this.failed),
      );
    }
  }
}
