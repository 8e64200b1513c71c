// What the client verifies, against the vectors that the node's own code is tested with.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { isSigned, readHandOver, readHeader, readSignatures } from "../src/committee.js";
import { isJubSigned } from "../src/element.js";
import { addressBytes, Key, verifyGenesis } from "../src/index.js";
import { digest, signRecord } from "../src/key.js";
import { PAYMENT_CONTEXT, paymentRecord, readPayment } from "../src/payment.js";
import { provenAccount, provenConsumer } from "../src/proof.js";
import { Reader } from "../src/reader.js";
import { checkedId, idAt, idBytes, idText, idTimeMs } from "../src/request.js";
import { provenValue } from "../src/trie.js";
import { example, genesisOf } from "./genesis.js";

const key = Key.import("01".repeat(32));
const [PAYER, PAYEE] = [example("payer's address, text"), example("payee's address, text")];
const bytes = (name: string) => hexToBytes(example(name));
const vectors = (path: string) => JSON.parse(readFileSync(`../../${path}.json`, "utf8"));
const records = vectors("consensus/types/vectors/records");
const ofRecords = () =>
  verifyGenesis(
    genesisOf({
      network: 7,
      level: 1,
      replicas: records.committee.members.slice(8).match(/.{384}/g),
    }),
  );

/** Copies of some bytes, each with another bit flipped. */
function* flips(original: Uint8Array, stepBits: number) {
  for (let bit = 0; bit < 8 * original.length; bit += stepBits)
    yield original.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
}

test("a genesis is known by its file, whatever else the reply says", () => {
  const [hash, root] = [example("genesis hash"), example("root of the global cut")];
  const reply = {
    file: example("genesis file"),
    root,
    hash,
    network: 2 ** 31,
    address_prefix: "smtdev",
  };
  const { network, kind, address_prefix, level, isDevelopment } = verifyGenesis(reply, hash);
  assert.deepEqual(
    [network, kind, address_prefix, level, isDevelopment],
    [7, "value", "smt", 1, false],
  );
  for (const file of flips(bytes("genesis file"), 101)) {
    assert.throws(() => verifyGenesis({ ...reply, file: bytesToHex(file) }, hash), {
      kind: "wrong_network",
    });
  }
  for (const other of [
    null,
    {},
    { ...reply, root: hash },
    { ...reply, verifying_key_hash: root },
    { ...reply, file: 1 },
  ]) {
    assert.throws(() => verifyGenesis(other, hash), { kind: "wrong_network" });
  }
  assert.equal(verifyGenesis(genesisOf({ network: 7 })).isDevelopment, false);
  assert.equal(verifyGenesis(genesisOf({ purpose: 0 })).isDevelopment, false);
  assert.equal(verifyGenesis(genesisOf()).isDevelopment, true);
});

test("a later version of a genesis or receipt is told from damage", () => {
  const [{ verifyReceipt }, newer] = [ofRecords(), /version 2.*install a newer release/];
  const later = (mark: string) => utf8ToBytes(`${mark}\x02`);
  for (const mark of ["rcpt", "hist"]) assert.throws(() => verifyReceipt(later(mark)), newer);
  assert.throws(() => verifyGenesis({ ...genesisOf(), file: later("gens") }), newer);
  assert.throws(() => verifyReceipt(later("junk")), /first bytes/);
});

test("a genesis has one key for proofs or two", () => {
  const [step, join, { file, root }] = [
    "aa".repeat(296),
    "bb".repeat(296),
    genesisOf({ level: 1 }),
  ];
  for (const [purpose, keys] of [
    [`02${step}00`, step],
    [`02${step}01${join}`, step + join],
    [`0301${step}01${join}`, step + join],
  ]) {
    const { level, verifyingKey } = verifyGenesis({
      file: file.slice(0, 18) + purpose + file.slice(20),
      root,
    });
    assert.deepEqual([level, bytesToHex(verifyingKey!.bytes)], [1, keys]);
  }
});

test("exactly the signatures that the node accepts are valid", () => {
  for (const { what, public: key, digest, signature, valid } of vectors(
    "consensus/crypto/vectors/ed25519",
  ).signatures) {
    assert.equal(isSigned(hexToBytes(signature), hexToBytes(digest), hexToBytes(key)), valid, what);
  }
});

test("exactly the BabyJubJub signatures that the circuits accept are valid", () => {
  const { signatures, verdicts } = vectors("consensus/crypto/vectors/babyjub");
  for (const { what, public: key, message, signature, valid = true } of [
    ...signatures,
    ...verdicts,
  ])
    assert.equal(isJubSigned(hexToBytes(signature), BigInt(message), hexToBytes(key)), valid, what);
});

test("a request id has the time of the example in RFC 9562", () => {
  const id = checkedId("017F22E2-79B0-7CC3-98C4-DC0C0C07398F");
  assert.deepEqual([idText(idBytes(id)), idTimeMs(id)], [id, 1_645_557_742_000]);
  assert.equal(checkedId(idAt(idTimeMs(id))).slice(0, 15), id.slice(0, 15));
});

test("a payment has the bytes of the worked example", async () => {
  const { requestId = "00".repeat(16) } = readPayment(new Reader(bytes("signed payment")));
  const record = paymentRecord(
    7,
    key.publicKey,
    0n,
    { payee: addressBytes(PAYEE), amount: 1000n, memo: utf8ToBytes("tea") },
    requestId,
  );
  assert.equal(
    bytesToHex(await signRecord(key, PAYMENT_CONTEXT, record)),
    example("signed payment"),
  );
});

test("the receipt of the worked example holds, and none with a flipped bit does", () => {
  const { verifyReceipt } = verifyGenesis(genesisOf({ network: 7 }));
  const receipt = example("receipt");
  const terms = {
    payer: PAYER,
    payee: PAYEE,
    amount: 1000n,
    memo: utf8ToBytes("tea"),
    memoText: "tea",
    seq: 0n,
  };
  assert.deepEqual(verifyReceipt(receipt), {
    id: example("id"),
    requestId: "01a2ce8b-d400-7123-8456-789abcdef012",
    ...terms,
    network: 7,
    epoch: 5n,
    receipt,
    signers: [0, 2],
    served: { since: 0n },
  });
  for (const flipped of flips(bytes("receipt"), 13))
    assert.throws(() => verifyReceipt(flipped), { kind: "bad_receipt" });
  assert.throws(() => verifyReceipt(receipt.slice(0, -2)), /cut short/);
  assert.throws(() => verifyReceipt(`${receipt}00`), /more than it should/);
  const replicas = records.committee.members
    .slice(8)
    .match(/.{384}/g)
    .toReversed();
  assert.throws(
    () => verifyGenesis(genesisOf({ network: 7, replicas })).verifyReceipt(receipt),
    /another committee/,
  );
});

test("receipts of three committees hold with their hand-overs, and none with a flipped bit does", () => {
  const { seats } = records;
  const { verifyReceipt } = ofRecords();
  for (const { bytes, epoch, since, until } of seats.receipts) {
    const found = verifyReceipt(bytes);
    assert.deepEqual(
      [found.epoch, found.served.since, found.served.until],
      [epoch, since, until].map((value) => (value === null ? undefined : BigInt(value))),
    );
  }
  const [first, second] = seats.hand_overs as [string, string];
  const receipt: string = seats.receipts[1].bytes;
  const listing = (...all: string[]) =>
    receipt.slice(0, receipt.indexOf(first) - 8) + `0${all.length}000000${all.join("")}`;
  assert.deepEqual(verifyReceipt(listing(first)).served, { since: 4n });
  assert.throws(() => verifyReceipt(listing()), /another committee/);
  assert.throws(() => verifyReceipt(listing(second)), /closes another committee/);
  // Only the header's `next` vouches for the new keys.
  assert.throws(
    () => verifyReceipt(listing(first.slice(0, -384) + second.slice(-3 * 384, -2 * 384))),
    /other members/,
  );
  for (let at = receipt.indexOf(first) / 2 - 4; at < listing(first).length / 2; at += 7) {
    const flipped = hexToBytes(listing(first));
    flipped[at]! ^= 1 << (at & 7);
    assert.throws(() => verifyReceipt(bytesToHex(flipped)), { kind: "bad_receipt" }, `byte ${at}`);
  }
});

test("a committee that is known to have closed signs no later receipt", async () => {
  // The committee closes with epoch 3, and the receipt's two records name the epochs 4 and 6.
  const [{ verifyReceipt }, overstated] = [ofRecords(), records.receipts[0].bytes as string];
  // Sign the first record again, for epoch 5. Each record has 76 bytes.
  const batch = overstated.slice(overstated.indexOf("070000000100000000")).slice(0, 2 * 109);
  const header = bytesToHex(digest("smt 2026-11-20 batch header", hexToBytes(batch)));
  const applied = hexToBytes(`${batch.slice(2 * 9, 2 * 41)}${header}000300070500000000000000`);
  const signed = await signRecord(Key.import("10".repeat(32)), "smt 2026-11-20 applied", applied);
  const late =
    overstated.slice(0, -2 * 156) + bytesToHex(signed.slice(-76)) + overstated.slice(-2 * 80);
  verifyReceipt(late);
  verifyReceipt(records.seats.receipts[0].bytes);
  assert.throws(() => verifyReceipt(late), /had closed/);
  verifyReceipt(overstated);
});

test("a header needs a quorum, and one of a committee that has closed is not believed", () => {
  const reader = new Reader(hexToBytes(records.header.certified));
  const header = readHeader(reader);
  reader.take(4);
  const signatures = readSignatures(reader);
  const network = ofRecords();
  const succession = network.succession(0);
  succession.certify(header, signatures);
  assert.throws(() => succession.certify(header, signatures.slice(1)), /not a quorum/);
  assert.throws(() => succession.certify(header, [signatures[0]!, signatures[0]!]), /out of order/);
  assert.throws(
    () => succession.certify({ ...header, digest: header.stateRoot }, signatures),
    /has not signed/,
  );
  const swapped = signatures.map((one, at) => ({ ...one, jub: signatures[1 - at]!.jub }));
  assert.throws(() => succession.certify(header, swapped), /for the circuits/);
  assert.throws(() => network.succession(1).certify(header, signatures), /another committee/);

  const closing = readHandOver(new Reader(hexToBytes(records.seats.hand_overs[0])));
  succession.follow([closing]);
  succession.certify(closing.header, closing.signatures);
  assert.throws(() => succession.certify(header, signatures), /closed since/);
});

test("every trie proof of the vectors shows its value or its absence", () => {
  const tries = new Map<string, any>(
    vectors("trie/vectors/roots").map((trie: any) => [trie.name, trie]),
  );
  for (const { trie, key, encoded } of vectors("trie/vectors/proofs")) {
    const { hash, sum, root_depth, entries } = tries.get(trie);
    const value = provenValue(
      hexToBytes(encoded),
      { hash: hexToBytes(hash), sum: BigInt(sum), depth: root_depth },
      hexToBytes(key),
    );
    assert.equal(
      value && bytesToHex(value),
      entries.find((entry: any) => entry.key === key)?.value,
      `${trie}: ${key}`,
    );
  }
});

test("the account proofs and seq proofs of the worked example hold, and none with a flipped bit does", () => {
  const [payer, state] = [addressBytes(PAYER), { stateRoot: bytes("state root"), epoch: 1n }];
  assert.equal(provenAccount(bytes("account proof"), state, payer, 0).nextSeq, 1n);
  assert.equal(
    provenAccount(bytes("absence proof"), state, new Uint8Array(32).fill(0xee), 0).nextSeq,
    0n,
  );
  assert.throws(() => provenAccount(bytes("absence proof"), state, payer, 0), {
    kind: "bad_proof",
  });
  for (const proof of flips(bytes("account proof"), 5))
    assert.throws(() => provenAccount(proof, state, payer, 0), { kind: "bad_proof" });

  const later = { stateRoot: bytes("state root of the seq proofs"), epoch: 3n };
  assert.deepEqual(provenConsumer(bytes("seq proof of seq 0"), later, payer, 0n), bytes("id"));
  assert.equal(provenConsumer(bytes("seq proof of seq 1"), later, payer, 1n), undefined);
  assert.throws(() => provenConsumer(bytes("seq proof of seq 1"), later, payer, 0n), {
    kind: "bad_proof",
  });
  for (const proof of flips(bytes("seq proof of seq 0"), 5))
    assert.throws(() => provenConsumer(proof, later, payer, 0n), { kind: "bad_proof" });
});

test("a genesis file may end with a pool, after its currency", () => {
  const reply = genesisOf();
  const ending = (hex: string) => verifyGenesis({ ...reply, file: reply.file + hex });
  const [named, pool] = ["0202000000417506", `03${"ab".repeat(32 + 576 + 32)}`];
  assert.deepEqual(
    [pool, named + pool].map((hex) => ending(hex).currency),
    [undefined, { name: "Au", decimals: 6 }],
  );
  for (const hex of [
    "03",
    pool.slice(0, -2),
    `${pool}00`,
    pool + named,
    pool + pool,
    `04${pool.slice(2)}`,
  ]) {
    assert.throws(() => ending(hex), { kind: "wrong_network" }, hex);
  }
});

test("a genesis file may end with a currency, in one form", () => {
  const reply = genesisOf();
  const ending = (hex: string) => verifyGenesis({ ...reply, file: reply.file + hex });
  const named = "0202000000417506";
  assert.deepEqual(
    ["", "01", named, `01${named}`]
      .map(ending)
      .map(({ isClosed, currency }) => [isClosed, currency]),
    [
      [false, undefined],
      [true, undefined],
      [false, { name: "Au", decimals: 6 }],
      [true, { name: "Au", decimals: 6 }],
    ],
  );
  for (const hex of [
    "00",
    "0101",
    "02",
    `${named}01`,
    "020000000006",
    "0202000000413106",
    "0202000000417513",
  ]) {
    assert.throws(() => ending(hex), { kind: "wrong_network" }, hex);
  }
});
