import assert from "node:assert/strict";
import { test } from "node:test";
import type { Browser } from "playwright-core";
import { browse, shows, skipBrowser as skip } from "../test/browser.js";
import { checkLayout, deploy } from "./app.js";

const app = await deploy("passkey");

/** Opens the page in a browser profile of its own, with Chromium's virtual authenticator. */
async function device(browser: Browser) {
  const tab = await (await browser.newContext()).newPage();
  const tools = await tab.context().newCDPSession(tab);
  await tools.send("WebAuthn.enable");
  const { authenticatorId } = await tools.send("WebAuthn.addVirtualAuthenticator", {
    options: {
      protocol: "ctap2",
      transport: "internal",
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  });
  await tab.goto(app.page);
  return { tab, tools, authenticatorId };
}

test(
  "an account follows its passkey to another device, which can sign the first one out",
  { skip },
  () =>
    browse(async (browser) => {
      const [laptop, phone] = [await device(browser), await device(browser)];
      await laptop.tab.fill("#name", "Ann");
      await checkLayout(laptop.tab, "passkey-outside");
      await laptop.tab.click("text=Create an account");
      await laptop.tab.fill("#new-motto", "Carpe diem");
      await laptop.tab.click("text=Save");
      await shows(laptop.tab, "motto", "Carpe diem");

      // A password manager would copy the passkey like this.
      const { credentials } = await laptop.tools.send("WebAuthn.getCredentials", {
        authenticatorId: laptop.authenticatorId,
      });
      await phone.tools.send("WebAuthn.addCredential", {
        authenticatorId: phone.authenticatorId,
        credential: credentials[0]!,
      });
      await phone.tab.click("#sign-in");
      await shows(phone.tab, "motto", "Carpe diem");
      await checkLayout(phone.tab, "passkey-inside");

      await phone.tab.click("#sign-out");
      await laptop.tab.click("#sign-in");
      await laptop.tab.waitForSelector("#inside");
      assert.deepEqual(
        [await laptop.tab.innerText("#motto"), await phone.tab.isVisible("#inside")],
        ["Carpe diem", false],
      );
    }),
);
