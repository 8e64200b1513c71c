import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { shows, skipBrowser as skip, tabs } from "../test/browser.js";
import { checkLayout, deploy, report } from "./app.js";

const app = await deploy("vote");

/** Votes, and returns what the page says about it. */
async function cast(tab: Page, name: string) {
  await tab.getByRole("button", { name, exact: true }).click();
  await tab.waitForSelector(".choice button:enabled", { timeout: 200_000 });
  return tab.innerText("section [role=status]");
}

test(
  "a browser proves its ballot with snarkjs, and the member cannot vote again",
  { skip },
  (context) =>
    tabs(app.page, async (ann, stranger) => {
      // Ann's path has another place in each group of the tree.
      const others = Array.from({ length: 0b11_10_01_00 }, (_, index) => index + 1);
      await ann.getByLabel("Question").fill("Shall we meet on Fridays?");
      await ann
        .getByLabel("The members' cards")
        .fill([...others, await ann.innerText("#card")].join("\n"));
      await ann.click("text=Open the poll");
      await shows(stranger, "root", "You are not a member");

      const start = performance.now();
      assert.equal(await cast(ann, "No"), "Your ballot is counted.");
      report(context, ["seconds to prove and cast a ballot", (performance.now() - start) / 1000]);
      assert.match(await cast(ann, "Yes"), /has voted already/);
      await shows(stranger, "root", "1 of 229");
      assert.deepEqual(await stranger.locator(".choice b").allTextContents(), ["0", "1"]);
      await checkLayout(ann, "vote");
    }),
);
