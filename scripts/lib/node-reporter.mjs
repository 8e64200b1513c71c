// A reporter for Node's test runner that records each test for report.py, in the style of
// `cargo test`. Node's own JUnit reporter writes at the very end, and --test-force-exit cuts that
// off.
import { appendFileSync } from "node:fs";
import { join } from "node:path";

const file = join(process.env.SMT_TEST_RESULTS, `node-${process.pid}.txt`);

export default async function* record(events) {
  // The names of the current test and of those around it. A subtest's own may be just "rust".
  const names = [];
  for await (const { type, data } of events) {
    if (type === "test:start") names[data.nesting] = data.name;
    if (type !== "test:pass" && type !== "test:fail") continue;
    const seconds = Math.round(data.details.duration_ms / 1000);
    const outcome =
      type === "test:fail" ? "FAILED" : data.skip ? `ignored, ${data.skip}` : `ok (${seconds} s)`;
    const name = [...names.slice(0, data.nesting), data.name].join(": ");
    appendFileSync(file, `test ${name} ... ${outcome}\n`);
  }
}
