// Checks that every warning of circomspect, a static analyser for Circom, has been reviewed. Called
// by `scripts/test constraints --analyse`.
//
//   node findings.mjs REPORT
//
// REPORT is circomspect's output in the SARIF format. For each warning, findings.json must have an
// *answer*, which explains why the code is correct. The check fails if a warning has no answer, or
// if an answer no longer has a warning.
//
// Answers are matched by rule, file and the text of the source line, so they stay valid when the
// line moves. If two identical lines in a file are flagged, the line must be listed twice.

import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const home = dirname(fileURLToPath(import.meta.url));
const sources = new Map();

// Returns the trimmed text of line `number`, counted from 1, in the file at `uri`.
function sourceLine(uri, number) {
  const file = fileURLToPath(uri);
  if (!sources.has(file)) sources.set(file, readFileSync(file, "utf8").split("\n"));
  return sources.get(file)[number - 1].trim();
}

// Stores `value` under `key` plus an occurrence number (1, 2, …), so that identical source lines
// get separate entries.
function addOccurrence(all, key, value) {
  let occurrence = 1;
  while (all.has(`${key}\t${occurrence}`)) occurrence++;
  all.set(`${key}\t${occurrence}`, value);
}

const found = new Map();
for (const { ruleId, message, locations } of JSON.parse(readFileSync(process.argv[2], "utf8"))
  .runs[0].results) {
  const { artifactLocation, region } = locations[0].physicalLocation;
  const [file, text] = [
    basename(artifactLocation.uri),
    sourceLine(artifactLocation.uri, region.startLine),
  ];
  const about = locations[0].message.text || message.text;
  addOccurrence(
    found,
    [ruleId, file, text].join("\t"),
    `${ruleId} ${file}:${region.startLine}: ${text}\n    ${message.text} ${about}`,
  );
}
const answers = JSON.parse(readFileSync(join(home, "findings.json"), "utf8"));
const answered = new Map();
for (const { rule, file, lines, why } of answers) {
  for (const text of lines) addOccurrence(answered, [rule, file, text].join("\t"), why);
}
const unanswered = [...found].filter(([key]) => !answered.has(key));
const stale = [...answered.keys()].filter((key) => !found.has(key));
for (const [, text] of unanswered) process.stderr.write(`no answer: ${text}\n`);
for (const key of stale)
  process.stderr.write(`answered, but not found: ${key.replaceAll("\t", " ")}\n`);
if (unanswered.length + stale.length > 0) process.exit(1);
process.stderr.write(`${found.size} findings, all answered in findings.json\n`);
