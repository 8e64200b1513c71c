// A rank-1 constraint system: reading, checking, and looking for freedom that it leaves.
//
// A constraint says <a, w> <b, w> = <c, w> for the signals w, of which signal 0 is 1.

import { readFileSync } from "node:fs";
import { P, inverse, mod } from "./field.mjs";

export class R1cs {
  // file: circom's .r1cs; symbols: its .sym. hints: names of signals that the sources assign by
  // `<--`.
  constructor(file, symbols, hints = new Set()) {
    const bytes = readFileSync(file);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const magic = bytes.toString("latin1", 0, 4);
    if (magic !== "r1cs" || view.getUint32(4, true) !== 1) throw new Error(`${file}: no r1cs file`);
    const number = (at) => {
      let value = 0n;
      for (let i = 3; i >= 0; i--) value = (value << 64n) | view.getBigUint64(at + 8 * i, true);
      return value;
    };
    const sections = new Map();
    for (let at = 12; at < bytes.length;) {
      const [type, size] = [view.getUint32(at, true), Number(view.getBigUint64(at + 4, true))];
      sections.set(type, at + 12);
      at += 12 + size;
    }
    let at = sections.get(1);
    if (view.getUint32(at, true) !== 32 || number(at + 4) !== P)
      throw new Error(`${file}: another field`);
    const word = (i) => view.getUint32(at + 36 + 4 * i, true);
    [this.signals, this.outputs] = [word(0), word(1)];
    this.inputs = word(2) + word(3);
    const constraints = view.getUint32(at + 60, true);
    at = sections.get(2);
    const combination = () => {
      const terms = [];
      for (let count = view.getUint32((at += 4) - 4, true); count > 0; count--, at += 36) {
        terms.push([view.getUint32(at, true), number(at + 4)]);
      }
      return terms;
    };
    this.constraints = Array.from({ length: constraints }, () => [
      combination(),
      combination(),
      combination(),
    ]);
    this.constraintsOf = Array.from({ length: this.signals }, () => []);
    this.constraints.forEach((constraint, i) => {
      for (const signal of new Set(constraint.flat().map(([signal]) => signal)))
        this.constraintsOf[signal].push(i);
    });
    // The same for factors alone: pairs of constraint and 0 or 1.
    this.factorsOf = Array.from({ length: this.signals }, () => []);
    this.constraints.forEach(([a, b], i) => {
      for (const [signal] of a) this.factorsOf[signal].push([i, 0]);
      for (const [signal] of b) this.factorsOf[signal].push([i, 1]);
    });
    this.names = Array.from({ length: this.signals }, () => []);
    for (const line of readFileSync(symbols, "utf8").trim().split("\n")) {
      const [, signal, , name] = line.split(",");
      if (Number(signal) > 0) this.names[Number(signal)].push(name);
    }
    // The last part of a name, without indices, is the name in the source.
    const plain = (name) => name.slice(name.lastIndexOf(".") + 1).replace(/\[.*/, "");
    this.isHint = this.names.map((names) => names.some((name) => hints.has(plain(name))));
    this.firstInput = 1 + this.outputs;
    this.firstInner = this.firstInput + this.inputs;
  }

  isInput(signal) {
    return signal === 0 || (signal >= this.firstInput && signal < this.firstInner);
  }

  // An unknown signal counts as 0: `solve` asks only where it has no effect.
  sum(terms, w) {
    let total = 0n;
    for (const [signal, factor] of terms) if (w[signal] !== undefined) total += factor * w[signal];
    return total % P;
  }

  holds(i, w) {
    const [a, b, c] = this.constraints[i];
    return (this.sum(a, w) * this.sum(b, w) - this.sum(c, w)) % P === 0n;
  }

  // The constraints that do not hold.
  violated(w) {
    return [...this.constraints.keys()].filter((i) => !this.holds(i, w));
  }

  // Whether some constraint notices that a signal has another value.
  notices(w, signal, value) {
    const kept = w[signal];
    w[signal] = value;
    const noticed = this.constraintsOf[signal].some((i) => !this.holds(i, w));
    w[signal] = kept;
    return noticed;
  }

  // The constraint as a polynomial in one signal, the others known or without effect: [constant,
  // factor, factor of the square].
  polynomial(i, signal, w) {
    const [a, b, c] = this.constraints[i].map((terms) => {
      let [constant, factor] = [0n, 0n];
      for (const [other, coefficient] of terms) {
        if (other === signal) factor += coefficient;
        else if (w[other] !== undefined) constant += coefficient * w[other];
      }
      return [constant % P, factor];
    });
    return [mod(a[0] * b[0] - c[0]), mod(a[0] * b[1] + a[1] * b[0] - c[1]), mod(a[1] * b[1])];
  }

  // The unknown signals of a constraint that have an effect: not those of a factor whose other
  // factor is known to be 0.
  effective(i, w) {
    const open = (terms) =>
      terms.map(([signal]) => signal).filter((signal) => w[signal] === undefined);
    const [a, b, c] = this.constraints[i].map(open);
    const isZero = (known, terms) => known.length === 0 && this.sum(terms, w) === 0n;
    const idle = isZero(a, this.constraints[i][0]) || isZero(b, this.constraints[i][1]);
    return new Set(idle ? c : [...a, ...b, ...c]);
  }

  // Computes signals from the inputs by constraints that are linear in their one unknown signal.
  // Where there is none left, choose(signal, roots) is asked for the value of a hint: first of one
  // with a constraint that is quadratic in it alone, and then roots is a function giving the other
  // root for a root; otherwise of the lowest unknown one, with null. Returns {w, violated:
  // constraints of known signals that do not hold, choices: signals chosen}. Stops early if
  // `strict` and one fails. Constraints in `without` are left out.
  solve(inputs, choose, strict = false, without = new Set()) {
    const w = new Array(this.signals).fill(undefined);
    const unknown = this.constraints.map(
      (constraint) => new Set(constraint.flat().map(([signal]) => signal)),
    );
    const [violated, choices, ready] = [[], [], []];
    // Constraints of which one factor has just become known: others' unknown signals may be without
    // effect.
    const touched = new Set();
    const open = this.constraints.map((constraint) => constraint.map((terms) => terms.length));
    const quadratic = new Map();
    const set = (signal, value) => {
      w[signal] = mod(value);
      for (const i of this.constraintsOf[signal]) {
        unknown[i].delete(signal);
        if (unknown[i].size <= 1) ready.push(i);
      }
      for (const [i, factor] of this.factorsOf[signal]) if (--open[i][factor] === 0) touched.add(i);
    };
    set(0, 1n);
    inputs.forEach((value, i) => set(this.firstInput + i, value));
    this.constraints.forEach((_, i) => unknown[i].size <= 1 && ready.push(i));
    let next = 1;
    for (;;) {
      while (ready.length > 0) {
        const i = ready.pop();
        if (without.has(i)) continue;
        if (unknown[i].size === 0) {
          if (!this.holds(i, w)) {
            violated.push(i);
            if (strict) return { w, violated, choices };
          }
          continue;
        }
        const [signal] = unknown[i];
        const [constant, factor, square] = this.polynomial(i, signal, w);
        if (square !== 0n) {
          if (!quadratic.has(signal)) quadratic.set(signal, i);
        } else if (factor !== 0n) set(signal, -constant * inverse(factor));
        else if (constant !== 0n) {
          violated.push(i);
          if (strict) return { w, violated, choices };
        }
      }
      for (const i of touched) {
        if (unknown[i].size < 2) continue;
        unknown[i] = this.effective(i, w);
        if (unknown[i].size <= 1) ready.push(i);
      }
      touched.clear();
      if (ready.length > 0) continue;
      while (next < this.signals && w[next] !== undefined) next++;
      if (next === this.signals) break;
      // Two-valued hints first: what remains then is without effect, or a defect.
      for (const two of quadratic.keys()) {
        if (w[two] === undefined) break;
        quadratic.delete(two);
      }
      let [signal] = quadratic.keys();
      if (signal === undefined) {
        for (
          signal = next;
          signal < this.signals && (w[signal] !== undefined || !this.isHint[signal]);
        )
          signal++;
        if (signal === this.signals) throw new Error(`nothing determines ${this.names[next]}`);
      }
      let other = null;
      if (quadratic.has(signal)) {
        const [, factor, square] = this.polynomial(quadratic.get(signal), signal, w);
        other = (root) => mod(-factor * inverse(square) - root);
      }
      choices.push(signal);
      set(signal, choose(signal, other));
    }
    return { w, violated: [...new Set(violated)], choices };
  }

  // All solutions for given inputs, for circuits whose only choices are roots of quadratic
  // constraints of which one root is known to `root(signal)`. A signal that no constraint binds is
  // not searched: it is in `free`.
  solutions(inputs, root) {
    const found = [];
    const search = (path) => {
      let depth = 0;
      const [free, asked] = [[], []];
      const { w, violated } = this.solve(
        inputs,
        (signal, other) => {
          if (other === null) {
            free.push(signal);
            return 0n;
          }
          const first = root(signal);
          const second = other(first);
          asked.push(first !== second);
          return path[depth++] === 1 ? second : first;
        },
        true,
      );
      if (violated.length === 0) found.push({ w, free });
      for (let i = asked.length - 1; i >= path.length; i--) {
        if (asked[i]) search([...path, ...new Array(i - path.length).fill(0), 1]);
      }
    };
    search([]);
    return found;
  }

  // The signals that can move, to first order, with the inputs held: those that the Jacobian of all
  // constraints at w does not determine.
  movable(w) {
    const constraints = this.constraints.map(([a, b, c]) => {
      const [left, right] = [this.sum(a, w), this.sum(b, w)];
      const constraint = new Map();
      const put = (terms, scale) => {
        for (const [signal, factor] of terms) {
          if (!this.isInput(signal))
            constraint.set(signal, mod((constraint.get(signal) ?? 0n) + factor * scale));
        }
      };
      put(a, right);
      put(b, left);
      put(c, -1n);
      for (const [signal, factor] of constraint) if (factor === 0n) constraint.delete(signal);
      return constraint;
    });
    // Constraints with one unknown determine it; the rest, if any, by elimination.
    const constraintsOf = Array.from({ length: this.signals }, () => []);
    constraints.forEach((constraint, i) =>
      constraint.forEach((_, signal) => constraintsOf[signal].push(i)),
    );
    const open = new Set();
    for (let signal = 1; signal < this.signals; signal++)
      if (!this.isInput(signal)) open.add(signal);
    const single = [...constraints.keys()].filter((i) => constraints[i].size === 1);
    while (single.length > 0) {
      const [signal] = constraints[single.pop()].keys();
      if (signal === undefined || !open.delete(signal)) continue;
      for (const i of constraintsOf[signal]) {
        constraints[i].delete(signal);
        if (constraints[i].size === 1) single.push(i);
      }
    }
    const pivots = [];
    for (let constraint of constraints.filter((constraint) => constraint.size > 0)) {
      for (const [signal, pivot] of pivots) {
        const factor = constraint.get(signal);
        if (factor === undefined) continue;
        for (const [other, value] of pivot) {
          const result = mod((constraint.get(other) ?? 0n) - factor * value);
          if (result === 0n) constraint.delete(other);
          else constraint.set(other, result);
        }
      }
      if (constraint.size === 0) continue;
      const [signal, value] = constraint.entries().next().value;
      const scale = inverse(value);
      pivots.push([
        signal,
        new Map([...constraint].map(([other, factor]) => [other, mod(factor * scale)])),
      ]);
    }
    // Back substitution: a pivot is determined iff what it leans on is.
    const determined = new Set();
    for (const [signal, pivot] of pivots.reverse()) {
      if ([...pivot.keys()].every((other) => other === signal || determined.has(other)))
        determined.add(signal);
    }
    return [...open].filter((signal) => !determined.has(signal));
  }
}
