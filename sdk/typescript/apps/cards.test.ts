import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { Cards } from "../out/apps/cards/web/generated/Cards.js";
import { Connection, Key } from "../out/apps/cards/web/generated/smt-client/index.js";
import { shows, skipBrowser as skip, tabs } from "../test/browser.js";
import { checkLayout, deploy, until } from "./app.js";

const app = await deploy("cards", "--closed");
const hand = (tab: Page) => tab.locator("#hand .card").allTextContents();

/** Runs in the page: makes the first move that it offers, and draws only if there is no other. */
function move() {
  const offered = ["#wishes button", "#hand :enabled", ".back:enabled"].map((selector) =>
    document.querySelector<HTMLElement>(selector),
  );
  offered.find(Boolean)?.click();
  return document.querySelector("#stage")!.textContent!.includes("wins");
}

test(
  "two tabs play a whole game with hidden hands, at a table that the lobby creates",
  { skip },
  () =>
    tabs(app.page, async (ann, bob) => {
      await ann.getByLabel("Your name").fill("Ann");
      await ann.click("text=Open a table");
      await shows(bob, "root", "Room for 1 more");
      await checkLayout(bob, "lobby");
      await bob.click("text=Ann's table");
      await shows(bob, "stage", "Waiting for 1 more");
      await bob.getByLabel("Your name").fill("Bob");
      await bob.click("text=Sit down");
      await until(
        "two different hands",
        async () => new Set([...(await hand(ann)), ...(await hand(bob))]).size === 10,
      );
      await checkLayout(ann, "cards");

      const [connection, signer, object] = [
        new Connection(app.endpoint),
        Key.make(),
        new URL(ann.url()).hash.slice(1),
      ];
      const stranger = new Cards(connection, object, signer);
      assert.deepEqual(await stranger.myHand(), []);
      await assert.rejects(connection.insist("smt_getObjectState", { object }, { signer }), {
        kind: "access_denied",
      });

      await Promise.all(
        [ann, bob].map((tab) =>
          tab.waitForFunction(move, undefined, { polling: 100, timeout: 200_000 }),
        ),
      );
      const { stage, seats } = await stranger.view();
      assert.ok(stage.tag === "Over" && seats[stage.value.winner]!.cards === 0);
      await ann.click("text=Close the table");
      await shows(bob, "root", "No table is open");
      await assert.rejects(stranger.view(), { kind: "unknown_object" });
    }),
);
