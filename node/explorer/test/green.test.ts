// Green means verified, whatever the endpoint says. proven.ts does the same for what needs a
// prover.
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { basename, dirname, extname, join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { build, type Plugin } from "esbuild";
import { WebSocket } from "ws";
import { whole } from "../../../sdk/typescript/src/certifier.js";
import { readHeader } from "../../../sdk/typescript/src/committee.js";
import {
  addressBytes,
  addressText,
  Connection,
  Key,
  SharedObject,
  t,
  verifyGenesis,
  Wallet,
} from "../../../sdk/typescript/src/index.js";
import { browse, skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { launch, skip } from "../../../sdk/typescript/test/dev.js";
import {
  genesis as foreignGenesis,
  genesisOf,
  inParts,
} from "../../../sdk/typescript/test/genesis.js";
import { call, folder, underPath } from "./nodes.js";
import { type Answer, replay } from "./replay.js";
import { nodeAt, sweep } from "./sweep.js";
import { open, pinGenesis, says } from "./tab.js";

const options = { skip: skip || skipBrowser };
/** A method of the sample program. */
const POST = 4;
const bundle = readFileSync("../tests/vectors/genesis.bundle").toString("hex");

/** The network of the committed proof, with two of everything. */
async function prepare() {
  const state = join(folder, "green");
  mkdirSync(state);
  writeFileSync(
    join(state, "dev-network.json"),
    JSON.stringify({
      shards: 3,
      replicas: 3,
      seed: 7,
      epoch_ms: 1000,
      accounts: 0,
      balance: 0,
      nonce: 0,
      public_limits: false,
      closed: false,
    }),
  );
  const { node, about } = await launch("--seed", "7", "--state", state);
  const {
    rpc: [{ url }],
    keys,
  } = about;
  const headers = await Promise.all(
    ["0", "1", "2"].map(
      async (shard) => (await call(url, "smt_getSnapshot", { shard, epoch: "0" })).header,
    ),
  );
  // The points stand after the version and the state.
  const proof = bundle.slice(2 * 129, 2 * 257);
  assert.deepEqual(
    await call(url, "smt_submitTriangleProof", {
      triangle: "root",
      round: "0",
      proof,
      headers,
      parts: [],
    }),
    { accepted: true },
  );

  const connection = new Connection(url, { WebSocket });
  const signers = [0, 1].map((at) => Key.import(keys[at].seed));
  const program = await connection.publish(readFileSync("dist/sample.wasm"), signers[0]!);
  const [one, other] = await Promise.all(
    signers.map(async (signer, at) => {
      const object = await connection.create(program, signer);
      await new SharedObject(connection, object, signer).change(
        POST,
        t.tuple(t.string),
        [`hello ${at}`],
        t.u32,
      );
      const paid = await new Wallet(connection, signer).pay(keys[2].address, 250n + BigInt(at), {
        memo: `order ${at}`,
        wait: "snapshotted",
      });
      return {
        payment: { route: `payment/${paid.id}/checks` },
        account: { route: `account/${paid.payer}` },
        object: { route: `object/${object}`, click: "#verify" },
      };
    }),
  );
  connection.close();
  const { epoch, genesis_hash: pin } = await call(url, "smt_nodeInfo");
  while (Number((await call(url, "smt_nodeInfo")).epoch) < Number(epoch) + 2) await sleep(100);
  return {
    node,
    url: url as string,
    honest: { ask: nodeAt(url), pin: pin as string },
    one: one!,
    other: other!,
  };
}

let net: Awaited<ReturnType<typeof prepare>>;
before(async () => {
  if (!options.skip) net = await prepare();
});
after(() => net && (net.node.kill(), once(net.node, "exit")));

const paymentView = () => ({
  ...net.one.payment,
  green: [/^Amount 250 verified/m, /^Memo order 0 verified/m, /checked the receipt/],
});

test(
  "behind an endpoint that changes any one field of any answer, nothing false is green",
  options,
  (context) =>
    browse(async (browser) => {
      const views = [
        paymentView(),
        {
          ...net.one.account,
          green: [
            /^Balance .*750 verified/m,
            /^Payments made 1 verified/m,
            /checked the proof: in epoch 0/,
          ],
        },
        {
          route: "proof",
          green: [
            /^Declared money/m,
            /genesis \(old: it may have changed since\)/,
            /anybody could forge/,
          ],
        },
        { ...net.one.object, green: [/^Owner/m, /^Program/m, /hello 0.*verified/] },
        { route: "shard/0/1", green: [/^Epoch 1 verified/m, /^State root/m] },
      ];
      const { fields, faults } = await sweep(browser, {
        ...net.honest,
        views,
        others: [...Object.values(net.other), { route: "shard/0/2" }, { route: "shard/1/1" }],
      });
      assert.deepEqual(faults, []);
      for (const field of [
        "smt_getGenesis.result.file",
        "smt_getProof.result.signatures[].ed25519",
        "smt_getAccount.result.balance",
      ])
        assert.ok(fields.has(field), field);
      context.diagnostic(`${fields.size} fields`);
    }),
);

/** The page's script, with a change to some of its source files. */
async function scriptWith(filter: RegExp, change: (source: string) => string): Promise<string> {
  const plant: Plugin = {
    name: "plant",
    setup: ({ onLoad }) =>
      onLoad({ filter }, ({ path }) => {
        const source = readFileSync(path, "utf8");
        assert.ok(change(source) !== source, `${path} no longer has the text to be replaced`);
        return { contents: change(source), loader: "default" };
      }),
  };
  const built = await build({
    entryPoints: ["src/app.tsx"],
    bundle: true,
    format: "esm",
    tsconfig: "tsconfig.json",
    loader: { ".css": "empty" },
    write: false,
    plugins: [plant],
  });
  return built.outputFiles[0]!.text;
}

test("the same trials find the faults of a page that believes the node", options, () =>
  browse(async (browser) => {
    const believe = (source: string) =>
      source
        .replace(
          "? verifiedTerms(receipt)",
          "? { ...verifiedTerms(receipt), ...(reported && { memo: reported.payment.memo }) }",
        )
        .replace("need(paid.id === id,", "need(true,");
    const setting = {
      ...net.honest,
      script: await scriptWith(/(payment\.tsx|signed\.ts)$/, believe),
      methods: /Transaction|Receipt/,
    };
    const { faults } = await sweep(browser, {
      ...setting,
      views: [paymentView()],
      others: [net.other.payment],
    });
    assert.ok(
      faults.includes("smt_getTransaction.result.payment.memo: Memo order 1 verified"),
      faults.join("\n"),
    );
    assert.ok(
      faults.includes("smt_getReceipt about something else: Amount 251 verified"),
      faults.join("\n"),
    );
  }),
);

test("only one component shows green, and only the views of the trials use it", () => {
  const files = readdirSync("src", { recursive: true, encoding: "utf8" })
    .filter((file) => extname(file))
    .sort();
  const having = (pattern: RegExp) =>
    files.filter((file) => pattern.test(readFileSync(`src/${file}`, "utf8")));
  assert.deepEqual(having(/["`.]good\b|\bgood["`]|--good/), [
    "ui/states.css",
    "ui/theme.css",
    "verify/marks.tsx",
  ]);
  const users = having(/<(Claim|Statement|Mark)\s/).filter(
    (file) => !/^(money|verify)\//.test(file),
  );
  assert.deepEqual(users, [
    "operators/shard-page.tsx",
    "workbench/proofs.tsx",
    "workbench/summary.tsx",
  ]);
});

test(
  "nothing is green without a pin or with another one, and an old state is no balance",
  options,
  () =>
    browse(async (browser) => {
      const views = [net.one.payment, net.one.account, { route: "proof" }];
      const { tab, visit } = await replay(browser, net.honest);
      const pin = (hash: string) =>
        tab.evaluate(
          (hash) => (hash ? localStorage.setItem("smt genesis", hash) : localStorage.clear()),
          hash,
        );
      for (const [hash, words] of [
        ["", /not pinned/],
        [foreignGenesis.hash, /another network than the pinned one/],
      ] as const) {
        await pin(hash);
        for (const { green, text } of await visit(views, {}, true)) {
          assert.deepEqual(green, []);
          assert.match(text, words);
        }
      }
      await pin(net.honest.pin);
      await tab.evaluate((later) => void (Date.now = () => later), Date.now() + 600_000);
      const [later] = await visit([net.one.account], {}, true);
      assert.match(later!.text, /750 outdated/);
      assert.doesNotMatch(later!.green.join(), /750/);
    }),
);

test("an outdated description gives no meaning to recent entries", options, () =>
  browse(async (browser) => {
    const { tab, visit, answers } = await replay(browser, net.honest);
    await visit([{ route: net.one.object.route }]);
    const [request, ofProgram] = [...answers].find(([request]) =>
      request.startsWith("smt_getObjectProof"),
    )!;
    const timeOf = ({ result }: Answer) => Number(whole(result.header, readHeader).timeUs / 1000n);
    const params = JSON.parse(request.slice(request.indexOf(" ")));
    while (timeOf(await net.honest.ask("smt_getObjectProof", params)) < timeOf(ofProgram) + 1500)
      await sleep(100);
    await tab.evaluate((later) => void (Date.now = () => later), timeOf(ofProgram) + 60_001);
    const [shown] = await visit([net.one.object]);
    assert.doesNotMatch(shown!.green.join(), /hello/);
    assert.match(shown!.text, /hello 0.*unverified types/);
  }),
);

/** The honest node, except that these fields replace those of its results. */
const amended =
  (fields: Record<string, object>) =>
  async (method: string, params: object): Promise<Answer> => {
    const answer = await net.honest.ask(method, params);
    return fields[method] ? { result: { ...answer.result, ...fields[method] } } : answer;
  };

test("the node chooses neither the built-in objects nor the genesis to join", options, () =>
  browse(async (browser) => {
    const [impostor, truth] = [basename(net.one.object.route), await call(net.url, "smt_nodeInfo")];
    const { visit } = await replay(browser, {
      ...net.honest,
      ask: amended({ smt_nodeInfo: { object: impostor, registry: impostor } }),
    });
    const [table, registry] = await visit([
      { route: "object/table" },
      { route: "object/registry" },
    ]);
    assert.ok(
      table!.text.includes(truth.object) && registry!.text.includes(truth.registry),
      registry!.green.join(),
    );

    const lies = {
      "smt_nodeInfo {}": { result: { ...truth, kind: "test", genesis_hash: foreignGenesis.hash } },
    };
    assert.match(
      (await visit([{ route: "" }], lies, true))[0]!.text,
      new RegExp(`--genesis-hash ${net.honest.pin}`),
    );
  }),
);

test(
  "each part of a long genesis file is fetched once, despite a failure and a change of the pin",
  options,
  () =>
    browse(async (browser) => {
      const genesis = genesisOf({ level: 7 });
      const others = amended({ smt_nodeInfo: { genesis_hash: genesis.hash } });
      const ask = async (method: string, params: { offset?: number }) => {
        if (method !== "smt_getGenesis") return others(method, params);
        return params.offset
          ? {
              error: {
                code: -32003,
                message: "later",
                data: { kind: "overloaded", retryable: true },
              },
            }
          : { result: inParts(genesis, params.offset) };
      };
      const { visit } = await replay(browser, { ask, pin: genesis.hash });
      const last = `smt_getGenesis {"offset":${2 ** 20}}`;
      for (const missing of [[last], []]) {
        const { requests, text } = (
          await visit([{ route: "proof" }], { [last]: { result: inParts(genesis, 2 ** 20) } }, true)
        )[0]!;
        assert.deepEqual(
          requests.filter((request) => request.includes('"offset"')),
          missing,
        );
        assert.match(text, new RegExp(`Hash of the node's genesis${genesis.hash}`));
      }
    }),
);

test("a link to an object cannot put text into a command", options, () =>
  browse(async (browser) => {
    const genesis = genesisOf({ network: 7, purpose: 0 });
    const methods = [
      { id: 1, name: "receive", kind: "receiver", text: "", arguments: [], returns: "unit" },
    ];
    const smt_getObject = {
      description: JSON.stringify({ name: "Shop", text: "", state: [], methods }),
      balance: "0",
      scheduled: 0,
      pending: 0,
    };
    const ask = amended({
      smt_getGenesis: { verifying_key_hash: undefined, ...genesis },
      smt_nodeInfo: { genesis_hash: genesis.hash },
      smt_getObject,
    });
    const { visit } = await replay(browser, { ask, pin: genesis.hash });
    const address = addressText(addressBytes(basename(net.one.object.route)), "smt");
    const [plain, hostile] = await visit([
      { route: `object/${address}` },
      { route: `object/${address};reboot` },
    ]);
    assert.match(plain!.text, /wallet send --to smt1\w+ --amount/);
    assert.doesNotMatch(hostile!.text, /wallet send/);
    assert.match(hostile!.text, /this is no address/);
  }),
);

test(
  "a key file signs nothing under a genesis that the node has made up for a real network's number",
  options,
  () =>
    browse(async (browser) => {
      const open = genesisOf({ network: 7, purpose: 3 });
      // A closed network needs no proof of an object's methods.
      const genesis = { verifying_key_hash: undefined, ...open, file: `${open.file}01` };
      const { hash } = verifyGenesis(genesis);
      const methods = [
        ["like", "mutator"],
        ["receive", "receiver"],
      ].map(([name, kind], at) => ({
        id: at + 1,
        name,
        kind,
        text: "",
        arguments: [],
        returns: "unit",
      }));
      const state = [{ name: "online", kind: "presence", type: "unit" }];
      const smt_getObject = {
        description: JSON.stringify({ name: "Shop", text: "", state, methods }),
        balance: "0",
        scheduled: 0,
        pending: 0,
      };
      const { tab, answers } = await replay(browser, {
        ask: amended({
          smt_getGenesis: genesis,
          smt_nodeInfo: { genesis_hash: hash },
          smt_getObject,
        }),
        pin: hash,
      });
      const address = addressText(addressBytes(basename(net.one.object.route)), "smttest");
      await tab.evaluate(
        (address) => (localStorage.clear(), (location.hash = `#/object/${address}`)),
        address,
      );
      await tab.setInputFiles("#key-file", {
        name: "objects.key",
        mimeType: "text/plain",
        buffer: Buffer.from(Key.make().export()),
      });
      const text = (id: string, hasText: RegExp) => tab.locator(id, { hasText }).textContent();
      await text("#caller-choice", /forgets this key/);
      await tab.dispatchEvent("#call-be-present", "submit");
      assert.match((await text("#presence output", /\w/))!, /nothing was signed.*pin/);
      await tab
        .locator("#input-receive--pay")
        .evaluate((input) =>
          Object.assign(input, { value: "1" }).dispatchEvent(new Event("input")),
        );
      for (const { name } of methods) {
        await tab.dispatchEvent(`#call-${name}`, "submit");
        assert.match((await text(`#answer-${name}`, /\w/))!, /nothing was signed.*pin/);
      }
      assert.doesNotMatch([...answers.keys()].join(), /smt_submit/);
    }),
);

test("a proven payment has the proof's terms if the node withholds the receipt", options, () =>
  browse(async (browser) => {
    // This network has no prover, so the page takes JSON for what a proof shows.
    const script = await scriptWith(/light\.ts$/, (source) =>
      source.replace("cache.get(name)", '(file[0] === "{" ? JSON.parse(file) : undefined)'),
    );
    const id = basename(dirname(net.one.payment.route));
    const { payment } = await call(net.url, "smt_getTransaction", { id });
    const [payer, payee] = [payment.payer, payment.payee].map((address) =>
      Buffer.from(addressBytes(address)).toString("hex"),
    );
    const light = JSON.stringify({
      time_us: "0",
      oldest_us: "0",
      payment: { id, payer, payee, amount: "250", epoch: "1" },
    });
    const ask = amended({
      smt_getPaymentProof: { light },
      smt_getTransaction: { payment: { ...payment, amount: "900000000" } },
    });
    const { visit } = await replay(browser, { ...net.honest, ask, script });
    const [shown] = await visit([net.one.payment], {
      [`smt_getReceipt {"id":"${id}"}`]: {
        error: { code: 1, message: "gone", data: { kind: "pruned" } },
      },
    });
    assert.match(shown!.green.join(), /the payer has signed this payment/);
    assert.match(shown!.text, /FALSE \(amount\).*Amount250 verified.*order 0 reported/);
  }),
);

test("a proof whose dates are far apart verifies nothing, and raises no alarm", options, () =>
  browse(async (browser) => {
    // This network has no prover, so the page takes JSON for the dates with which the light client
    // refuses a file.
    const refusal =
      '(file[0] === "{" ? (() => { throw new GapError(JSON.parse(file)); })() : undefined)';
    const script = await scriptWith(/light\.ts$/, (source) =>
      source.replace("cache.get(name)", refusal),
    );
    const light = JSON.stringify({
      time_us: String(Date.now() * 1000),
      oldest_us: "0",
      max_us: "60000000",
    });
    const { visit } = await replay(browser, {
      ...net.honest,
      ask: amended({ smt_getPaymentProof: { light } }),
      script,
    });
    const [shown] = await visit([net.one.payment]);
    assert.match(
      shown!.text,
      /does not verify this payment, because its dates are too far apart.*from genesis/,
    );
    assert.doesNotMatch(shown!.text, /FALSE/);
    assert.doesNotMatch(shown!.green.join(), /the payer has signed this payment/);
  }),
);

test(
  "a receipt of a replaced committee is not green, even if the node hides the hand-over afterwards",
  options,
  () =>
    browse(async (browser) => {
      const { committee, seats } = JSON.parse(
        readFileSync("../../consensus/types/vectors/records.json", "utf8"),
      );
      const genesis = genesisOf({
        network: 7,
        level: 1,
        replicas: committee.members.slice(8).match(/.{384}/g),
      });
      const full: string = seats.receipts[0].bytes;
      const receipt = `${full.slice(0, full.indexOf(seats.hand_overs[0]) - 8)}00000000`;
      const results: Record<string, object> = {
        smt_getGenesis: genesis,
        smt_getReceipt: { receipt },
        smt_getHandOvers: { hand_overs: [] },
      };
      const ask = async (method: string, params: object): Promise<Answer> =>
        results[method] ? { result: results[method] } : net.honest.ask(method, params);
      const { visit } = await replay(browser, { ask, pin: genesis.hash });
      const views = [
        { route: `payment/${verifyGenesis(genesis).verifyReceipt(receipt).id}/checks` },
      ];
      assert.match((await visit(views))[0]!.green.join(), /checked the receipt/);
      const shown = await visit(views, {
        'smt_getHandOvers {"shard":"0"}': { result: { hand_overs: seats.hand_overs } },
      });
      for (const { green, text } of [...shown, ...(await visit(views, {}, true))]) {
        assert.deepEqual(green, []);
        assert.match(text, /has been replaced/);
      }
    }),
);

test(
  "a test network's proof is checked under the key in its genesis, and never under a development key",
  options,
  () =>
    browse(async (browser) => {
      const recorded = JSON.parse(readFileSync("test/own-key.json", "utf8"));
      const ask = async (method: string, params: object) =>
        recorded[method] ? { result: recorded[method].result } : net.honest.ask(method, params);
      const { visit } = await replay(browser, { ask, pin: recorded.smt_getGenesis.result.hash });
      const [honest] = await visit([{ route: "proof" }]);
      assert.match(
        honest!.green.join(),
        /checked the proof/,
        "if a format has changed, run test/own-key.sh",
      );
      assert.match(honest!.text, /the coordinator alone/);
      const lies = { "smt_getGlobalProof {}": await net.honest.ask("smt_getGlobalProof", {}) };
      const [forged] = await visit([{ route: "proof" }], lies, true);
      assert.deepEqual(forged!.green, []);
      assert.match(forged!.text, /FALSE: the proof needs another verifying key/);
    }),
);

test(
  "a balance that no signed state confirms and a false proof raise alarms, also under a path",
  options,
  async () => {
    let lie = (message: string) => message.replace(/("balance":"\d+)750"/g, '$1751"');
    await open(
      `${await underPath(net.url)}#/${net.one.account.route}`,
      async (tab) => {
        await tab.locator("main [role=alert]", { hasText: /reports a balance of .*751/ }).waitFor();
        assert.match((await tab.textContent("#balance"))!, /750$/);
        await tab.click("text=Proof checked");
        lie = (message) => message.replace(bundle, `${bundle.slice(0, -2)}00`);
        await tab.reload();
        await tab.locator("html.false aside [role=alert]", { hasText: "FALSE" }).waitFor();
      },
      (message) => lie(message),
    );
  },
);

test(
  "as static files the page verifies any endpoint, and only the user changes its pin",
  options,
  async (context) => {
    const types: Record<string, string> = { ".js": "text/javascript", ".css": "text/css" };
    const server = createServer(({ url }, response) => {
      const file = `dist/${basename(url!)}`;
      response
        .setHeader("content-type", types[extname(file)] ?? "text/html")
        .end(readFileSync(extname(file) && existsSync(file) ? file : "src/index.html"));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    context.after(() => server.close());
    const site = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    await open(`${site}#/proof`, async (tab) => {
      await tab.fill("[name=genesis]", foreignGenesis.hash);
      await tab.press("[name=genesis]", "Enter");
      await tab.fill("[name=endpoint]", net.url);
      await tab.press("[name=endpoint]", "Enter");
      await says(tab, net.honest.pin);
      await tab.goto(
        `${site}?${new URLSearchParams({ endpoint: net.url, genesis: net.honest.pin })}#/proof`,
      );
      // Playwright answers the question with no.
      await tab.click("text=I have compared it: pin it");
      await says(tab, "another network than the pinned one");
      assert.equal(
        await tab.evaluate(() => localStorage.getItem("smt genesis")),
        foreignGenesis.hash,
      );
      await tab.click("text=Forget the pinned hash");
      await pinGenesis(tab);
      await tab.locator("main .good", { hasText: "checked the proof" }).waitFor();
    });
  },
);
