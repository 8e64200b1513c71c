import type { Frame } from "./generated/Arena.js";

const TICK_MS = 50;
/**
 * The picture stays this many ticks behind the newest frame, so that a late frame causes no
 * stutter.
 */
const DELAY_TICKS = 2;

/** Turns 20 frames a second into smooth motion. */
export class Playback {
  private frames: Frame[] = [];
  private tick = 0;

  add(frame: Frame) {
    this.frames = [...this.frames.filter(({ tick }) => tick < frame.tick).slice(-10), frame];
  }

  /**
   * Moves on by so many milliseconds, and returns the blobs between the two frames around that
   * moment.
   */
  advance(ms: number): Frame["blobs"] {
    const newest = this.frames.at(-1);
    if (!newest) return [];
    // Playing a little faster or slower keeps the delay without a shared clock.
    const behind = newest.tick - DELAY_TICKS - this.tick;
    this.tick += Math.abs(behind) > 8 ? behind : (ms / TICK_MS) * (1 + behind / 8);
    this.tick = Math.min(this.tick, newest.tick);

    const to = this.frames.find(({ tick }) => tick > this.tick) ?? newest;
    const from = this.frames.findLast(({ tick }) => tick <= this.tick) ?? to;
    const share = from === to ? 1 : (this.tick - from.tick) / (to.tick - from.tick);
    const mix = (old: number, next: number) => old + (next - old) * share;
    return to.blobs.map((blob) => {
      const old = from.blobs.find(({ id }) => id === blob.id) ?? blob;
      return {
        ...blob,
        at: [mix(old.at[0], blob.at[0]), mix(old.at[1], blob.at[1])],
        mass: mix(old.mass, blob.mass),
      };
    });
  }
}
