import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { after, before, describe, test } from "node:test";
import { type Page } from "playwright-core";
import { WebSocket } from "ws";
import { Connection, Key, SharedObject, t } from "../../../sdk/typescript/src/index.js";
import { shows, skipBrowser } from "../../../sdk/typescript/test/browser.js";
import {
  command,
  develop,
  launch,
  proxy,
  publish,
  skip,
  skipCompiler,
} from "../../../sdk/typescript/test/dev.js";
import { open, says } from "./tab.js";

const OWNER_KEY = `out/wallet-${process.pid}/objects.key`;

async function call(tab: Page, name: string, values: Record<string, string> = {}) {
  for (const [field, value] of Object.entries(values))
    await tab.fill(`#input-${name}-${field}`, value);
  await tab.press(`#call-${name} button[type=submit]`, "Enter");
}

const press = (tab: Page, card: string, name: string) =>
  tab.locator(`#${card}`).getByRole("button", { name }).click();

/** Waits until the first column of the first table in an element is this. */
const lists = (tab: Page, id: string, cells: unknown[]) =>
  tab.waitForFunction(
    ([id, wanted]) => {
      const rows = document.querySelector<HTMLTableSectionElement>(`#${id} tbody`)?.rows ?? [];
      return Array.from(rows, (row) => row.cells[0]!.textContent).join() === wanted;
    },
    [id, cells.join()],
  );

const range = (first: number, length: number, step = 1) =>
  Array.from({ length }, (_, place) => first + step * place);

/** Changes the description that the node reports. */
const describing = (change: (description: any) => void) => (message: string) => {
  const reply = JSON.parse(message);
  if (!reply.result?.description) return message;
  const description = JSON.parse(reply.result.description);
  change(description);
  return JSON.stringify({
    ...reply,
    result: { ...reply.result, description: JSON.stringify(description) },
  });
};

describe("the workbench in the explorer", { skip: skipBrowser || skip || skipCompiler }, () => {
  let network: Awaited<ReturnType<typeof launch>>;
  let [endpoint, address, url] = ["", "", ""];
  let connection: Connection;
  before(async () => {
    network = await launch("--shards", "1");
    endpoint = network.urls[0]!;
    address = await publish("sampler", endpoint);
    url = new URL(`object.html#${address}`, endpoint).href;
    connection = new Connection(endpoint, { WebSocket });
  });
  after(() => {
    connection.close();
    network.node.kill();
  });

  test("calls show in state, getters and activity, across a lost connection and the calls of another object", async () => {
    const relay = await proxy(Number(new URL(endpoint).port));
    await open(`${relay.url.replace("ws", "http")}/#/object/${address}`, async (tab) => {
      await call(tab, "add", { by: "5" });
      await Promise.all([
        shows(tab, "answer-add", "5"),
        shows(tab, "getter-total", "5"),
        shows(tab, "state", "total i325"),
        shows(tab, "call-add", " fuel"),
      ]);
      // This network has no prices.
      assert.doesNotMatch(await tab.innerText("main"), /\bgas\b|preview/i);
      relay.cut();
      await call(tab, "add", { by: "2" });
      await shows(tab, "getter-total", "7");
      await call(tab, "add", { by: "1.5" });
      await shows(tab, "answer-add", "by: enter a whole number from -2147483648 to 2147483647");
      await call(tab, "refuse", { word: "sold_out" });
      await shows(tab, "answer-refuse", "sold_out: refused on request");
      for (const name of ["bell", "gong"])
        await new SharedObject(connection, address, Key.make()).change(
          8,
          t.tuple(t.string, t.u8),
          [name, 1],
          t.unit,
        );
      await shows(tab, "operations", 'ring("gong", 1)');

      const table = new SharedObject(connection, (await connection.info()).object!, Key.make());
      await Promise.all(
        range(0, 210).map(() => table.change(2, t.tuple(t.string), ["other"], t.bool)),
      );
      await press(tab, "operations", "Failures");
      await lists(tab, "operations", ['refuse("sold_out")sold_out: refused on request']);
      await press(tab, "operations", "Events");
      await lists(tab, "operations", ["gong 0", "bell 0", "added 7", "added 5"]);
      await press(tab, "operations", "Logs");
      await tab.getByLabel("Filter the activity").fill("BELL");
      await lists(tab, "operations", ["rang bell"]);

      await call(tab, "add", { by: "1" });
      await shows(tab, "answer-add", "8");
      await tab.click("#call-add a");
      await shows(tab, "changes", "totalchanged78");
      assert.match((await tab.textContent("main time"))!, /:\d\d [A-Z]{3}/);
    }).finally(relay.close);
  });

  test("a table has pages in both directions and from any key, and presence lists its users", () =>
    open(url, async (tab) => {
      await call(tab, "fill", { count: "30" });
      await press(tab, "state", "numbers 30");
      await lists(tab, "state", range(0, 10));
      await press(tab, "state", "Next");
      await lists(tab, "state", range(10, 10));
      await press(tab, "state", "Ascending");
      await lists(tab, "state", range(29, 10, -1));
      await press(tab, "state", "Go to key");
      await call(tab, "go-to", { value: "9" });
      await lists(tab, "state", range(9, 10, -1));
      assert.equal(
        await tab.locator("#state .pager").count(),
        0,
        "the entry with the length is no further row",
      );

      await press(tab, "getter-numbers", "Next");
      await lists(tab, "getter-numbers", range(5, 5));

      await call(tab, "be-present", { value: "at lunch" });
      await press(tab, "state", "online 1");
      await Promise.all([
        shows(tab, "state", "at lunch"),
        shows(tab, "scheduled", "presence_sweep()"),
      ]);
      await press(tab, "presence", "Leave");
      await shows(tab, "state", "online 0");
      assert.deepEqual(await tab.locator("#mutators h3 bdi").allTextContents(), [
        "add",
        "refuse",
        "ring",
        "fill",
        "buy",
        "pay_out",
      ]);
    }));

  test("the forms take every kind of type, with inputs or as JSON", () =>
    open(url, async (tab) => {
      const input = (path: string) => tab.locator(`#input-mix-mixture-${path}`);
      for (const list of ["colours", "scores", "changes", "steps"])
        await input(`${list}--add`).click();
      await input("colours-0").selectOption("Green");
      await input("steps-0").selectOption("Play");
      for (const box of ["changes-0--some", "steps-0-Play-face_up--some", "steps-0-Play-face_up"])
        await input(box).check();
      const texts = {
        "wide-3": String(-(2n ** 127n)),
        single: "0.1",
        letter: "é",
        "scores-0-0": "ann",
        "scores-0-1": "31869085891081369",
      };
      for (const [path, text] of Object.entries(texts)) await input(path).fill(text);
      await call(tab, "mix");
      await shows(tab, "answer-mix", "mixture.blobs.second: a string of 2 bytes is needed");
      assert.equal(await input("blobs-second").getAttribute("aria-invalid"), "true");
      await call(tab, "mix", { "mixture-blobs-second": "00ff" });
      await tab.waitForSelector("#answer-mix dd");
      assert.deepEqual(await tab.locator("#answer-mix dd").allTextContents(), [
        `(0, 0, 0, ${texts["wide-3"]})`,
        "0.1",
        '"é"',
        "{ first: 0x, second: 0x00ff }",
        "{ first: [0, 0], second: [] }",
        "[Green]",
        '{"ann": 31869085891081369}',
        "{}",
        "[(None)]",
        "[Play { card: 0, face_up: true }]",
      ]);

      await tab.locator("#call-steps").getByLabel("JSON").check();
      await tab.fill("#input-steps", '{"steps": ["Pass", {"Move": [1, -2]}, {"Paint": "Red"}]}');
      await call(tab, "steps");
      await shows(tab, "answer-steps", "[Pass, Move(1, -2), Paint(Red)]");
    }));

  test("a file is an argument, and bytes that are a small picture appear as one", () =>
    open(url, async (tab) => {
      const draw = async (
        type: string,
        width: number,
        height: number,
        quality: number,
        isOpaque = true,
      ) => {
        const drawn = await tab.evaluate(
          ({ type, width, height, quality, isOpaque }) => {
            const canvas = Object.assign(document.createElement("canvas"), { width, height });
            const pen = canvas.getContext("2d", { alpha: !isOpaque })!;
            pen.fillStyle = "teal";
            pen.fillRect(width / 4, height / 4, width / 2, height / 2);
            return canvas.toDataURL(type, quality);
          },
          { type, width, height, quality, isOpaque },
        );
        return Buffer.from(drawn.split(",")[1]!, "base64");
      };
      const choose = (buffer: Buffer) =>
        tab.setInputFiles("#input-mix-mixture-blobs-first--file", {
          name: "file",
          mimeType: "text/plain",
          buffer,
        });
      const send = async (buffer: Buffer) => {
        await choose(buffer);
        await tab.waitForFunction(
          (hex) =>
            document.querySelector<HTMLInputElement>("#input-mix-mixture-blobs-first")!.value ===
            hex,
          buffer.toString("hex"),
        );
        await call(tab, "mix", { "mixture-letter": "a", "mixture-blobs-second": "00ff" });
      };
      const formats = [
        ["PNG", 1, true],
        ["JPEG", 0.8, true],
        ["WebP", 0.8, true],
        ["WebP", 1, true],
        ["WebP", 0.8, false],
      ] as const;
      for (const [place, [format, quality, isOpaque]] of formats.entries()) {
        await send(
          await draw(`image/${format.toLowerCase()}`, 300 + place, 200, quality, isOpaque),
        );
        await shows(tab, "answer-mix", `${format}, ${300 + place}\u00a0×\u00a0200`);
        await tab.waitForFunction(
          (width) =>
            document.querySelector<HTMLImageElement>("#answer-mix img")!.naturalWidth === width,
          300 + place,
        );
      }
      await press(tab, "answer-mix", "show bytes");
      await shows(tab, "answer-mix", "0x52494646");

      for (const other of [
        await draw("image/webp", 2049, 2048, 1),
        Buffer.from('<svg xmlns="http://www.w3.org/2000/svg"/>'),
        Buffer.from([0xff, 0xd8, 0xff]),
      ]) {
        await tab.reload();
        await send(other);
        await shows(tab, "answer-mix", `0x${other.toString("hex").slice(0, 40)}`);
        assert.equal(await tab.locator("#answer-mix img").count(), 0);
      }
      await choose(Buffer.alloc(70_000));
      await shows(tab, "call-mix", "a call takes at most");
    }));

  test("a guest pays the object, and getters follow their arguments and their caller", () =>
    open(url, async (tab) => {
      await call(tab, "paid", { memo: "order 7" });
      await shows(tab, "answer-paid", "0");
      await call(tab, "receive", { "-pay": "250", memo: "order 7" });
      await Promise.all(
        ["answer-receive", "answer-paid", "object-balance"].map((id) => shows(tab, id, "250")),
      );
      await shows(tab, "operations", "payment of 250");

      await tab.waitForSelector(
        `#getter-me [href="${await tab.getAttribute("#caller a", "href")}"]`,
      );
      const [account] = await tab.getByLabel("Development account").selectOption({ label: "dev0" });
      await tab.waitForSelector(`#getter-me [href$=${account}]`);
    }));

  test("a key file signs only by a proven description", async () => {
    let isLying = true;
    const rename = describing(
      ({ methods }) =>
        isLying && (methods.find(({ name }: any) => name === "refuse").name = "like"),
    );
    await open(
      url,
      async (tab) => {
        await tab.setInputFiles("#key-file", OWNER_KEY);
        await tab.getByRole("button", { name: "Owner", pressed: true }).waitFor();
        await tab.waitForSelector(".identity [data-claim]");
        await call(tab, "like", { word: "signed" });
        await shows(tab, "answer-like", "nothing was signed");
        isLying = false;
        await call(tab, "refuse");
        await shows(tab, "answer-refuse", "signed: refused on request");
      },
      rename,
    );
  });

  test("of 380 getters, only those in view are watched", async () => {
    const multiply = describing((description) => {
      const total = description.methods.find(({ name }: any) => name === "total");
      description.methods = range(0, 380).map((number) => ({
        ...total,
        id: number === 379 ? total.id : 100 + number,
        name: `g${number}`,
      }));
    });
    let subscriptions = 0;
    await open(
      url,
      async (tab) => {
        await shows(tab, "getter-g11", "no_such_method");
        await tab.getByLabel("Find a getter").fill("g379");
        await tab.locator("#getter-g379", { hasText: /^\d+$/ }).waitFor();
        assert.equal(subscriptions, 13);
      },
      (message) => {
        if (JSON.parse(message).result?.subscription) subscriptions++;
        return multiply(message);
      },
    );
  });
});

test(
  "in object dev on a closed network, two tabs share a program that is edited meanwhile",
  { skip: skipBrowser || skip || skipCompiler },
  async () => {
    const {
      node,
      urls: [endpoint],
    } = await launch("--shards", "1", "--closed");
    const folder = "out/tally";
    rmSync(folder, { recursive: true, force: true });
    await command("object", "new", folder);
    const source = readFileSync(`${folder}/src/lib.rs`, "utf8");
    const save = (field: string) =>
      writeFileSync(
        `${folder}/src/lib.rs`,
        source.replace(
          "impl Counter {",
          `$&
    #[mutator(3)]
    pub fn double(&mut self) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the owner doubles");
        self.${field} *= 2;
        Ok(())
    }`,
        ),
      );
    // Cargo may have to wait for its lock while other tests compile their programs.
    const compiled = { timeout: 600_000 };
    const program = await develop(folder, endpoint!);
    await open(program.url, (ann) =>
      open(program.url, async (bob) => {
        const both = (total: string) =>
          Promise.all(
            [ann, bob].flatMap((tab) => [
              shows(tab, "getter-total", total),
              shows(tab, "state", total),
            ]),
          );
        assert.equal(
          await ann.locator("meta[name=smt-genesis]").count(),
          0,
          "the endpoint's word is no pin",
        );
        assert.notEqual(await ann.textContent("#caller"), await bob.textContent("#caller"));
        await call(ann, "add", { by: "50" });
        await both("50");
        await call(bob, "add", { by: "-8" });
        await both("42");

        save("totl");
        await bob.locator("#build-error", { hasText: "no field `totl`" }).waitFor(compiled);
        save("total");
        await bob.waitForSelector("#call-double", compiled);
        await says(bob, "runs your newest code");
        assert.equal(await bob.inputValue("#input-add-by"), "-8");
        await call(bob, "double");
        await shows(bob, "answer-double", "not_owner");
        await bob.getByRole("button", { name: "Owner" }).click();
        await call(bob, "double");
        await both("84");

        // The node's own page has no key of the owner.
        await ann.goto(new URL(new URL(ann.url()).hash, endpoint).href);
        await says(ann, "only the object's owner can see its state");
        await shows(ann, "getter-total", "84");
        await ann.setInputFiles("#key-file", OWNER_KEY);
        await shows(ann, "operations", "add(-8) → 42");
      }),
    );
    assert.match(program.said.join("\n"), / add\(-8\) -> 42\n[^]*Upgraded/);
    await program.stop();
    node.kill();
  },
);
