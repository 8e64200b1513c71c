import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { Chat } from "../out/apps/chat/web/generated/Chat.js";
import { Connection, Key } from "../out/apps/chat/web/generated/smt-client/index.js";
import { shows, skipBrowser as skip, tabs } from "../test/browser.js";
import { checkLayout, deploy, isFull, report, until } from "./app.js";

const MESSAGES = isFull ? 100_000 : 700;
const app = await deploy("chat", "--closed");
const chat = new Chat(new Connection(app.endpoint), app.object, Key.import(app.owner));

async function enter(tab: Page, label: string, text: string) {
  await tab.getByRole("textbox", { name: label }).fill(text);
  await tab.keyboard.press("Enter");
}

test("two tabs chat, search, share a private channel, and see who is online", { skip }, (context) =>
  tabs(app.page, async (ann, bob) => {
    await Promise.all(
      ["devops", "random", "dev", "design", "data"].map((name) => chat.createChannel(name, false)),
    );
    for (const [tab, name] of [
      [ann, "Ann"],
      [bob, "Bob"],
    ] as const) {
      await until("a name", () => tab.getByLabel("Your name").inputValue());
      await enter(tab, "Your name", name);
    }
    await Promise.all([shows(ann, "online", "Bob"), shows(bob, "online", "Ann")]);
    await enter(bob, "Message", "x".repeat(1001));
    await shows(bob, "composer", "at most 1000 bytes");
    await enter(bob, "Message", "Does <b> stay plain text?");
    await shows(ann, "messages", "<b>");
    await ann.fill("#composer input", "It does.");
    await shows(bob, "composer", "Ann is typing");
    await checkLayout(bob, "chat");
    const draft = await ann.evaluate(async () => {
      document.querySelector<HTMLFormElement>("#composer")!.requestSubmit();
      await new Promise((changed) =>
        new MutationObserver(changed).observe(document.querySelector("#messages")!, {
          childList: true,
        }),
      );
      return document.querySelector(".pending p")?.textContent;
    });
    assert.equal(draft, "It does.");
    for (const tab of [ann, bob]) {
      await tab.waitForSelector("#messages:has-text('It does.'):not(:has(.pending))");
      assert.deepEqual(await tab.locator("#messages p").allTextContents(), [
        "It does.",
        "Does <b> stay plain text?",
      ]);
    }

    await ann.getByLabel("Channel name").fill("deals");
    await ann.click("[aria-label=Private] >> text=Create deals");
    await shows(ann, "messages", "beginning of #deals");
    await enter(ann, "Message", "a secret");
    await bob.getByLabel("Channel name").fill("de");
    await until(
      "the search",
      async () =>
        String(await bob.locator("nav [aria-current]").allTextContents()) ===
        "# design,# dev,# devops",
    );
    await assert.rejects(chat.messages("deals", { after: null, until: null, limit: 1 }), {
      kind: "no_such_channel",
    });
    await ann.getByLabel("Invite").selectOption({ index: 1 });
    await bob.click("text=# deals");
    await shows(bob, "messages", "a secret");

    const closed = performance.now();
    await Promise.all([
      bob.close(),
      ann.waitForFunction(() => !document.querySelector("#online")!.textContent!.includes("Bob")),
    ]);
    report(context, [
      "ms until a closed tab is shown as gone",
      performance.now() - closed,
      "≤",
      2000,
    ]);
  }),
);

/**
 * Runs in the page: scrolls up to message 0, and fails unless it is shown all messages in order.
 */
async function scrollUp(count: number) {
  const list = document.querySelector("#messages")!;
  for (
    let oldest = count, progressAt = Date.now();
    oldest > 0;
    await new Promise(requestAnimationFrame)
  ) {
    const shown = [...list.querySelectorAll("p")].map(({ textContent }) => parseInt(textContent!));
    if (shown[0]! < oldest - 1 || shown.some((number, at) => number !== shown[0]! - at))
      throw new Error(`after ${oldest} come ${shown}`);
    if (shown.at(-1)! < oldest) [oldest, progressAt] = [shown.at(-1)!, Date.now()];
    if (Date.now() - progressAt > 20_000) throw new Error(`scrolling is stuck at ${oldest}`);
    list.scrollTop = -list.scrollHeight;
  }
}

test(
  `a tab scrolls through ${MESSAGES} messages while new ones arrive`,
  { skip },
  async (context) => {
    const [channel, author] = ["archive", await chat.me()];
    const text = (number: number) => `${number} `.padEnd(120, "lorem ipsum ");
    await chat.createChannel(channel, false);
    for (let first = 0; first < MESSAGES; first += 100) {
      await chat.importHistory(
        Array.from({ length: 100 }, (_, at) => ({
          id: 0n,
          channel,
          author,
          text: text(first + at),
          time: BigInt(Date.now()),
        })),
      );
    }
    await tabs(app.page, async (ann, bob) => {
      for (const tab of [ann, bob])
        await tab.click("text=# archive").then(() => shows(tab, "messages", text(MESSAGES - 1)));
      // Chromium draws a tab in the background only once a second.
      await ann.bringToFront();
      let next = MESSAGES;
      const post = () => chat.post(channel, text(next++));
      const [began, posting] = [performance.now(), setInterval(post, 1000)];
      await Promise.all([ann.evaluate(scrollUp, MESSAGES), post()]).finally(() =>
        clearInterval(posting),
      );
      const ms = performance.now() - began;
      await Promise.all([
        shows(ann, "messages", "beginning of #archive"),
        shows(bob, "messages", text(next - 1)),
      ]);
      await ann.evaluate(() => void (document.querySelector("#messages")!.scrollTop = 0));
      await ann.waitForSelector("text=beginning of #archive", { state: "detached" });
      await ann.click("text=Jump to the newest");
      await shows(ann, "messages", text(next - 1));
      report(context, ["ms to load and show a page of 100", ms / (MESSAGES / 100), "≤", 250]);
    });
  },
);
