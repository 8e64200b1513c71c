// Writes a large first phase for `scripts/test ceremony`, in place of the public one that a real ceremony downloads. Its secrets are
// public. Knowing them, we transform numbers where `snarkjs powersoftau prepare phase2` has to transform points, which is far slower.
//
//   node first_phase.mjs FOLDER_WITH_SNARKJS POWER FILE
//
// The file's sections are: 1 the header, 2 and 3 the powers of tau in G1 and G2, 4 and 5 those
// powers times alpha and beta, 6 beta in G2, 7 the contributions, and 12 to 15 the Lagrange
// polynomials that follow from 2 to 5.
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";

const [packages, powerText, file] = process.argv.slice(2);
const power = Number(powerText);
const curve = await createRequire(resolve(packages, "package.json"))(
  "snarkjs",
).curves.getCurveFromName("bn128");
const { Fr } = curve;
const [tau, alpha, beta] = [1234567, 11, 13].map((secret) => Fr.e(secret));

const little = (number, bytes) =>
  Buffer.from(number.toString(16).padStart(2 * bytes, "0"), "hex").reverse();

function sequence(first, count, next) {
  const all = [first];
  while (all.length < count) all.push(next(all.at(-1)));
  return all;
}

/** Returns what turns numbers into multiples of a group's generator, with one addition for each of their bytes. */
function multiplier(group) {
  const places = sequence(group.g, 32, (point) => group.timesScalar(point, 256));
  const table = places.map((place) =>
    sequence(group.zero, 256, (point) => group.add(point, place)),
  );
  const times = (number) =>
    Fr.fromMontgomery(number).reduce(
      (sum, byte, at) => group.add(sum, table[at][byte]),
      group.zero,
    );
  return (numbers) => group.batchToAffine(new Uint8Array(Buffer.concat(numbers.map(times))));
}

/** The Lagrange polynomials at tau, for each domain up to the size of these powers. */
async function lagrange(powers) {
  const domains = [powers.slice(0, 1)];
  for (let size = 2; size <= powers.length; size *= 2)
    domains.push(await Fr.ifft(powers.slice(0, size)));
  return domains.flat();
}

const [g1, g2] = [curve.G1, curve.G2].map(multiplier);
const powers = (factor, count = 2 ** power) => sequence(factor, count, (last) => Fr.mul(last, tau));
const longPowers = powers(Fr.one, 2 ** (power + 1) - 1);
const sections = Object.entries({
  1: Buffer.concat([little(32, 4), little(curve.q, 32), little(power, 4), little(power, 4)]),
  2: await g1(longPowers),
  3: await g2(powers(Fr.one)),
  4: await g1(powers(alpha)),
  5: await g1(powers(beta)),
  6: await g2([beta]),
  7: little(0, 4),
  12: await g1(await lagrange([...longPowers, Fr.zero])),
  13: await g2(await lagrange(powers(Fr.one))),
  14: await g1(await lagrange(powers(alpha))),
  15: await g1(await lagrange(powers(beta))),
});
const body = sections.flatMap(([kind, bytes]) => [
  little(Number(kind), 4),
  little(bytes.length, 8),
  bytes,
]);
writeFileSync(
  file,
  Buffer.concat([Buffer.from("ptau"), little(1, 4), little(sections.length, 4), ...body]),
);
await curve.terminate();
