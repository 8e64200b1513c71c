// Compares what circomspect finds with the answers in findings.json. Called by scripts/test constraints --analyse.
//
//   node findings.mjs REPORT
//
// REPORT: its file in SARIF. findings.json: why a finding is no fault, by rule, file and source line, so that an answer stays
// with its line wherever that moves. A line that is there twice needs two answers. What has no answer fails, and so does an
// answer to what is no longer found.

import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const home = dirname(fileURLToPath(import.meta.url));
const sources = new Map();

function line(uri, number) {
  const file = fileURLToPath(uri);
  if (!sources.has(file)) sources.set(file, readFileSync(file, "utf8").split("\n"));
  return sources.get(file)[number - 1].trim();
}

// Puts a value under its key and the first number from 1 that is free.
function put(all, key, value) {
  let time = 1;
  while (all.has(`${key}\t${time}`)) time++;
  all.set(`${key}\t${time}`, value);
}

const found = new Map();
for (const { ruleId, message, locations } of JSON.parse(readFileSync(process.argv[2], "utf8"))
  .runs[0].results) {
  const { artifactLocation, region } = locations[0].physicalLocation;
  const [file, text] = [
    basename(artifactLocation.uri),
    line(artifactLocation.uri, region.startLine),
  ];
  const about = locations[0].message.text || message.text;
  put(
    found,
    [ruleId, file, text].join("\t"),
    `${ruleId} ${file}:${region.startLine}: ${text}\n    ${message.text} ${about}`,
  );
}
const answers = JSON.parse(readFileSync(join(home, "findings.json"), "utf8"));
const answered = new Map();
for (const { rule, file, lines, why } of answers) {
  for (const text of lines) put(answered, [rule, file, text].join("\t"), why);
}
const open = [...found].filter(([key]) => !answered.has(key));
const stale = [...answered.keys()].filter((key) => !found.has(key));
for (const [, text] of open) process.stderr.write(`no answer: ${text}\n`);
for (const key of stale)
  process.stderr.write(`answered, but not found: ${key.replaceAll("\t", " ")}\n`);
if (open.length + stale.length > 0) process.exit(1);
process.stderr.write(`${found.size} findings, all answered in findings.json\n`);
