// Do the tests see anything? Every constraint of the library is taken out once, every product that
// is assigned is left unchecked once, every range is asked about 0 and every bound weakened once,
// and the parts of Step and Join are wired wrongly; each time the tests of that template must fail.
//
//   node planted.mjs BUILD MODULES [part of a line]

import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { circom } from "../circom.mjs";
import { writeSources } from "../sources.mjs";
import { build, check, filter, home, modules } from "./harness.mjs";

const HASHES = [1, 2, 3, 4, 5, 6, 7, 9, 10, 12].map((n) => `poseidon-${n}`);
HASHES.push(...[1, 11, 12, 23].map((n) => `poseidon-many-${n}`));
const TREES = ["ternary-root-1", "ternary-root-2", "ternary-path-1", "ternary-path-2"];

// Template: what is compiled for its tests, and the part of their names.
const TESTS = {
  Range: [["range-1", "range-6", "range-64", "range-253"], "Range: exactly"],
  ToBits: [["to-bits-6", "to-bits-253", "from-bits-6"], "ToBits:"],
  FromBits: [["to-bits-6", "to-bits-253", "from-bits-6"], "ToBits:"],
  DigitsBound: [
    ["digits-at-most-38-of-6", "digits-at-least-21-of-6", "signs-at-most-40-of-6"],
    "DigitsBound",
  ],
  ToBitsCanonical: [["to-bits-canonical"], "ToBitsCanonical"],
  IsZero: [["is-zero", "is-equal", "not-zero", "choose"], "IsZero"],
  IsEqual: [["is-zero", "is-equal", "not-zero", "choose"], "IsZero"],
  NotZero: [["is-zero", "is-equal", "not-zero", "choose"], "IsZero"],
  Choose: [["is-zero", "is-equal", "not-zero", "choose"], "IsZero"],
  LessThan: [
    ["less-than-4", "assert-at-most-4", "assert-less-4"],
    "LessThan, AssertAtMost, AssertLess: all",
  ],
  PoseidonState: [HASHES, "Poseidon, PoseidonMany"],
  PoseidonMany: [HASHES, "Poseidon, PoseidonMany"],
  OnCurve: [["on-curve"], "OnCurve"],
  EdwardsAdd: [["edwards-add", "edwards-double"], "EdwardsAdd"],
  EdwardsDouble: [["edwards-add", "edwards-double"], "EdwardsAdd"],
  KeyTimesFour: [["key-times-four"], "KeyTimesFour"],
  BaseTimes: [["base-times"], "BaseTimes"],
  MinusKeyTimesOdd: [["minus-key-times-odd"], "MinusKeyTimesOdd"],
  EdDSAPoseidon: [["eddsa-poseidon", "poseidon-5"], "both coordinates"],
  TernaryRoot: [TREES, "TernaryRoot, TernaryPath"],
  TernaryPath: [["ternary-path-1"], "TernaryPath: no place"],
  Quorum: [["quorum-3-2"], "Quorum:"],
  AssertAtMost: [
    ["less-than-4", "assert-at-most-4", "assert-less-4"],
    "LessThan, AssertAtMost, AssertLess: all",
  ],
  AssertLess: [
    ["less-than-4", "assert-at-most-4", "assert-less-4"],
    "LessThan, AssertAtMost, AssertLess: all",
  ],
  AssertLeast: [["assert-least-3-of-4"], "AssertLeast:"],
  bitsOfShards: [["conservation-2"], "Conservation: triangles and total, height 2"],
  Triangle: [["triangle-4"], "Triangle:"],
  Conservation: [["conservation-2"], "Conservation: triangles and total, height 2"],
  Slot: [["slot-3-2"], "Slot:"],
  StepSums: [["step-sums-2"], "StepSums(2):"],
  StepBody: [["step-stand-in"], "Step:"],
  Step: [["step-stand-in"], "Step:"],
  JoinBody: [["join-stand-in"], "Join:"],
  Join: [["join-stand-in"], "Join:"],
  TranscriptBlock: [["transcript-digest-17"], "TranscriptDigest: no signal"],
  TranscriptSection: [["transcript-digest-17"], "TranscriptDigest: no signal"],
  RandomWord: [["random-word"], "RandomWord:"],
  Word: [["word"], "Word: 254"],
  Multipliers: [["multipliers"], "Multipliers:"],
  Powers: [["g1-points-2"], "g1-points-2"],
  Closing: [["g1-points-2"], "g1-points-2"],
  G1Point: [["g1-points-2"], "g1-points-2"],
  TwistPoint: [["twist-lines-2"], "twist-lines-2: a false"],
  Tangent: [["twist-lines-2"], "twist-lines-2: a false"],
  Chord: [["twist-lines-2"], "twist-lines-2: a false"],
  TwistEnd: [["twist-end"], "TwistEnd"],
  Select8: [["select-8"], "Select8"],
  DoubleAdd: [["comb-2"], "comb-2: a false"],
  Add: [["comb-2"], "comb-2: a false"],
  KeyWord: [["comb-2"], "comb-2: a false"],
  CombDigits: [["comb-2"], "comb-2"],
  CombSums: [["comb-2"], "comb-2: a false"],
  Comb: [["comb-2"], "comb-2"],
  ValueAt: [["miller-2"], "MillerProduct:"],
  MillerProduct: [["miller-2"], "MillerProduct:"],
  Verifier: [["verifier-2"], "verifier-2: verifier vectors"],
};

// Bounds that bind nothing any more.
const WEAKENED = [
  ["L_MINUS_1 >> 128, L_MINUS_1 & (2**128 - 1), 1)", "2**123 - 1, 2**128 - 1, 1)"],
  ["DigitsBound(254, -1, LOW >> 128, LOW & MASK, 0)", "DigitsBound(254, -1, 0, 0, 0)"],
  ["(LOW >> 128) + (-1 >> 128) + (HIGH >> 128), HIGH & MASK, 1)", "2**126 - 1, MASK, 1)"],
  [
    "DigitsBound(254, 0, -1 >> 128, -1 & (2**128 - 1), 1)",
    "DigitsBound(254, 0, 2**126 - 1, 2**128 - 1, 1)",
  ],
  ["if (i < 4) {", "if (i < 3) {"],
  ["var back = i < sibling ? i : i - 1", "var back = s"],
  ["while (2**b < 3**k)", "while (2**b < 3**k - 1)"],
  ["kRange[i] = Range(64)", "kRange[i] = Range(65)"],
  ["Range(CARRY)", "Range(CARRY + 1)"],
];

// Mistakes in Step and Join. A `<--` cuts a wire: honest witnesses stay the same, but the prover
// may choose the value.
const MISWIRED = [
  ["quorum.enabled <== fresh", "quorum.enabled <== 0"],
  ["quorum.message <==", "quorum.message <--"],
  ["old[EPOCH] - fresh", "old[EPOCH]"],
  ["old[NEXT]", "old[COMMITTEE]"],
  ["flowRange[i] = Range(128)", "flowRange[i] = Range(129)"],
  ["fieldRange[i] = Range(64)", "fieldRange[i] = Range(65)"],
  ["<== balanced * flow[i][l][t][1]", "<-- balanced * flow[i][l][t][1]"],
  ["sums.balanced <== balanced", "sums.balanced <== 1"],
  ["beyond += flow[i][l][t][0] + flow[i][l][t][1]", "beyond += flow[i][l][t][0]"],
  ["least.least <==", "least.least <--"],
  ["oldClaim.keys <==", "oldClaim.keys <--"],
  ["oldClaim.origin <==", "oldClaim.origin <--"],
  ["oldClaim.root <== oldTree.root", "oldClaim.root <== newTree.root"],
  ["proof.claim <==", "proof.claim <--"],
  ["proof.skip <== first", "proof.skip <== 1"],
  ["proof.keyHash === keys[0]", "proof.keyHash === keys[1]"],
  ["childSums[i].balanced <==", "childSums[i].balanced <--"],
  ["triangle.received[i][t] <==", "triangle.received[i][t] <--"],
  ["Triangle(128 + bitsOfShards(8))", "Triangle(128 + bitsOfShards(7))"],
  [" + triangle.inFlight", ""],
  ["proof[i].claim <== body.child[i]", "proof[i].claim <== body.child[0]"],
  ["proof[i].skip <== 0", "proof[i].skip <== i == 2"],
];

function* plants() {
  for (const file of readdirSync(join(home, "lib")).filter(
    (name) => !name.endsWith("-constants.circom"),
  )) {
    // zk/pool/tests/pool/circuit.rs has an attack for each of its checks.
    if (file === "transfer.circom") continue;
    const lines = readFileSync(join(home, "lib", file), "utf8").split("\n");
    let template = null;
    for (const [i, line] of lines.entries()) {
      template = /^(?:template|function) (\w+)/.exec(line)?.[1] ?? template;
      if (line.startsWith("//")) continue;
      const planted = [];
      if (/ === .*;$/.test(line)) planted.push("");
      // A range that is asked about nothing.
      if (/^\s*\w*[rR]ange(\[\w+\])*\.in <== /.test(line))
        planted.push(line.replace(/<== .*/, "<== 0;"));
      if (/ <== .*\*/.test(line) && !/\.[^<]* <== /.test(line))
        planted.push(line.replace("<==", "<--"));
      for (const [from, to] of [...WEAKENED, ...MISWIRED])
        if (line.includes(from)) planted.push(line.replace(from, to));
      for (const other of planted) {
        const text = lines.with(i, other).join("\n");
        yield { file, template, line: i + 1, from: line.trim(), to: other.trim(), text };
      }
    }
  }
}

const folder = join(build, "planted");
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
const sound = new Set();

function copyCompiled(instance) {
  for (const ending of [".r1cs", ".sym", "_js"]) {
    cpSync(join(build, "out", instance + ending), join(folder, "out", instance + ending), {
      recursive: true,
    });
  }
}

// What the tests of a template print with this text for one file of the library.
function outcome(template, file, text) {
  const [instances, name] = TESTS[template];
  writeSources(folder, { [file]: text });
  // model.mjs computes with these, so no earlier fault may remain in them.
  for (const instance of HASHES) copyCompiled(instance);
  for (const instance of instances) circom(modules, folder, `main/${instance}.circom`, "O1", "out");
  // The harness takes the names of hints from the library without the fault, as with a mistake that
  // nobody knows of.
  return spawnSync(
    process.execPath,
    [join(home, "test/run.mjs"), folder, modules, name, "--planted"],
    { encoding: "utf8" },
  ).stdout;
}

let [seen, missed] = [0, 0];
for (const { file, template, line, from, to, text } of plants()) {
  const where = `${file}:${line} ${from}  ->  ${to || "(nothing)"}`;
  if (filter && !where.includes(filter)) continue;
  if (!TESTS[template]) {
    console.log(`no tests named for ${template}: ${where}`);
    missed++;
    continue;
  }
  if (!sound.has(template)) {
    const output = outcome(template, file, readFileSync(join(home, "lib", file), "utf8"));
    check(
      /[1-9]\d* passed, 0 failed/.test(output),
      `without a fault the tests of ${template} fail\n${output}`,
    );
    sound.add(template);
  }
  const failed = /^test (.* FAILED, .{0,100})/m.exec(outcome(template, file, text));
  if (failed) seen++;
  else missed++;
  console.log(failed ? `seen    ${where}\n        by ${failed[1]}` : `MISSED  ${where}`);
}
console.log(`${seen} seen, ${missed} missed`);
process.exit(missed > 0 || seen === 0 ? 1 : 0);
