import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { type Network, parseRequest, requestText, signedId } from "../src/index.js";
import { checkRequest } from "../src/wallet-request.js";

const cases: { name: string; text: string; signed_id?: string; refused?: string }[] = JSON.parse(
  readFileSync("../cases/wallet-requests.json", "utf8"),
);
const payment = parseRequest(cases[0]!.text);

test("the common cases are accepted with their ids or refused", () => {
  for (const { name, text, signed_id, refused } of cases) {
    if (refused) {
      assert.throws(
        () => parseRequest(text),
        { kind: "bad_request", message: new RegExp(refused) },
        name,
      );
      continue;
    }
    const request = parseRequest(text);
    assert.equal(request.id && signedId(request), signed_id, name);
    assert.deepEqual(parseRequest(requestText(request)), request, name);
  }
});

test("a request outlasts a restart of its network", () => {
  const network = (...ancestors: object[]) =>
    ({
      hash: "cd".repeat(32),
      ancestors,
      address_prefix: "smtdev",
      level: 0,
      registry: () => new Uint8Array(32),
    }) as unknown as Network;
  checkRequest(payment, network({ hash: payment.network }), Infinity);
  assert.throws(() => checkRequest(payment, network(), Infinity), { kind: "wrong_network" });
});
