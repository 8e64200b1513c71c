// Holds version 1 of all that a browser keeps still, and checks that a later version is refused as
// such. The samples are what release 0.1.0 stores, so they never change. No browser is needed.
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { BrowserKey } from "../../../sdk/typescript/src/index.js";
import { OpenId } from "../../../sdk/typescript/src/open-id.js";
import * as stored from "../src/stored.js";
import { createVault, deleteVault, loadVault, phraseOf, vault } from "../src/wallet/vault.js";

const PHRASE =
  "airport genre reduce sketch square fork walnut circle session gain yard animal budget " +
  "tissue save weather guilt soft ski acid catch vital cross hire";
const PASSPHRASE = "grüne Wiese, blauer Himmel";
const VAULT = JSON.stringify({
  version: 1,
  publicKey: "5af125dc8d37d16435670891ac1f539b97f6a6d72cd3e745c276130c62c716ea",
  salt: "473de305915f53ea8555650ffcd5f7be",
  nonce: "a0b07ca0cbb7fdb83b264040",
  phrase:
    "19d87fa23f752615373bc40d6e03d106dae70ef599e3a92f1fdf4f0594fb10638d723613a4c434fe10f9bb2a" +
    "3b8498b835132ccfc189915157afa7e80dffd7c241bbeb3ca262f790ca491705fb6926ee21f87253d094df33" +
    "d1c253423137e39514a8cc5f7c43febea8575bc03abaf5ec82eb0af879997cf17a1b85fc4d13637e39854f54" +
    "9fd2cd5a0863b6a3925f469cbb6406a3f0cbdf37f880f31ecee46a5566b0111b",
});
const HASH = "0694792d2ab09b89e45ce61694dbf67bb76acda9ac49247c225f1fbb4394cc74";
const ID = "01a2e7c3-add8-73e1-88d5-ccb7a1da68d6";
const OTHER_ID = "01a2e7c3-af33-75f6-9c45-31998ed467e7";
const OPEN_ID = "smt open id f34202b841125848f90f92f069403316a4d5873bf75fb09473d4c13e0742d299";
const HAND_OVERS = `smt hand-overs ${HASH} 2`;

const items = new Map<string, string>();
Object.assign(globalThis, {
  localStorage: {
    getItem: (name: string) => items.get(name) ?? null,
    setItem: (name: string, text: string) => void items.set(name, text),
    removeItem: (name: string) => void items.delete(name),
  },
});
if (!("navigator" in globalThis)) Object.assign(globalThis, { navigator: {} });
beforeEach(() => items.clear());

const openId = () =>
  new OpenId("owner", {
    payee: new Uint8Array(32).fill(7),
    amount: 250n,
    memo: Uint8Array.of(1, 2),
  });

/** A test that fails only if a stored format has changed. */
function pin(what: string, check: () => void | Promise<void>) {
  void test(`version 1 of ${what} is kept`, async () => {
    try {
      await check();
    } catch (cause) {
      const advice = "Add a version and a migration: see docs/reference/stored-formats.md";
      throw new Error(`The stored form of ${what} has changed. ${advice}`, { cause });
    }
  });
}

pin("the vault", async () => {
  items.set("smt wallet", VAULT);
  loadVault();
  assert.equal(await phraseOf(vault.value!, PASSPHRASE), PHRASE);
  items.clear();
  await createVault(PHRASE, PASSPHRASE);
  // Only the salt, the nonce and so the ciphertext are random.
  const masked = (text: string) =>
    text.replace(/(?<="(salt|nonce|phrase)":")[0-9a-f]+/g, (hex) => String(hex.length));
  assert.deepEqual([...items.keys()], ["smt wallet"]);
  assert.equal(masked(items.get("smt wallet")!), masked(VAULT));
  assert.equal(await phraseOf(vault.value!, PASSPHRASE), PHRASE);
});

pin("an open id", () => {
  assert.equal(openId().begin(ID), ID);
  assert.deepEqual([...items], [[OPEN_ID, ID]]);
  assert.equal(openId().begin(OTHER_ID), ID);
  assert.deepEqual([...items], [[OPEN_ID, `${ID} repeated`]]);
  assert.equal(openId().id, ID);
});

pin("the pin, the assets and the hand-overs", () => {
  stored.writePin(HASH);
  for (const address of ["smtdev1first", "smtdev1second"]) stored.writeAsset(address, true);
  stored.writeHandOvers(HASH, 2, ["00ff", "01ee"]);
  assert.deepEqual(Object.fromEntries(items), {
    "smt genesis": HASH,
    "smt assets": "smtdev1first smtdev1second",
    [HAND_OVERS]: "00ff 01ee",
  });
  assert.deepEqual(
    [stored.readPin(), stored.readAssets(), stored.readHandOvers(HASH, 2)],
    [HASH, ["smtdev1first", "smtdev1second"], ["00ff", "01ee"]],
  );
  items.set("smt assets", "");
  assert.deepEqual(stored.readAssets(), []);
});

/** Stands in for IndexedDB, with one database of this version. Returns its rows by their paths. */
function useDatabase(version: number): Map<string, unknown> {
  const rows = new Map<string, unknown>();
  const soon = (request: Record<string, unknown>, event: string) => {
    setTimeout(() => (request[event] as () => void)());
    return request;
  };
  const open = (name: string, wanted = version) => {
    assert.equal(wanted, version);
    const objectStore = (store: string) => ({
      get: (key: string) => soon({ result: rows.get(`${name}/${store}/${key}`) }, "onsuccess"),
      add: (value: unknown, key: string) => rows.set(`${name}/${store}/${key}`, value),
    });
    const transaction = () => {
      const made: Record<string, unknown> = { objectStore };
      // It completes after its requests.
      setTimeout(() => soon(made, "oncomplete"));
      return made;
    };
    return soon({ result: { version, transaction, close() {} } }, "onsuccess");
  };
  Object.assign(globalThis, { indexedDB: { open } });
  return rows;
}

pin("a browser's key", async () => {
  const rows = useDatabase(1);
  const made = await BrowserKey.open();
  assert.deepEqual([...rows.keys()], ["smt keys/keys/default"]);
  const pair = rows.get("smt keys/keys/default") as CryptoKeyPair;
  assert.deepEqual(Object.keys(pair).sort(), ["privateKey", "publicKey"]);
  assert.equal(pair.privateKey.algorithm.name, "Ed25519");
  assert.deepEqual((await BrowserKey.open()).publicKey, made.publicKey);
});

const later = {
  kind: "newer_version",
  message: /version 2, .* version 1: install a newer release/,
};

void test("a later database of keys is refused as such", async () => {
  const rows = useDatabase(2);
  await assert.rejects(BrowserKey.open(), later);
  assert.equal(rows.size, 0);
});

void test("a new wallet does not replace a vault of a later version", async () => {
  items.set("smt wallet", '{"version":2}');
  await assert.rejects(createVault(PHRASE, PASSPHRASE), later);
  assert.equal(items.get("smt wallet"), '{"version":2}');
});

void test("an item that is later or damaged is neither absent, replaced nor deleted", async () => {
  const uses: Record<string, (() => unknown)[]> = {
    "smt wallet": [
      loadVault,
      () => deleteVault(JSON.parse(VAULT) as Parameters<typeof deleteVault>[0]),
    ],
    [OPEN_ID]: [() => openId().id, () => openId().begin(ID), () => openId().close(ID)],
    "smt genesis": [stored.readPin, () => stored.writePin(HASH), () => stored.writePin(undefined)],
    "smt assets": [stored.readAssets, () => stored.writeAsset("smtdev1first", true)],
    [HAND_OVERS]: [
      () => stored.readHandOvers(HASH, 2),
      () => stored.writeHandOvers(HASH, 2, ["00", "01", "02"]),
    ],
  };
  for (const [name, all] of Object.entries(uses))
    for (const [text, refusal] of [
      [VAULT.replace('"version":1', '"version":2'), later],
      ["smt-later 2\nnovel", later],
      [VAULT.slice(0, -9), { kind: "damaged" }],
    ] as const)
      for (const use of all) {
        items.set(name, text);
        const attempt = Promise.resolve().then(use);
        await assert.rejects(attempt, refusal);
        await assert.rejects(attempt, { message: new RegExp(`"${name}"`) });
        assert.equal(items.get(name), text);
      }
});
