// What every view must satisfy.
import assert from "node:assert/strict";
import axe from "axe-core";
import { type Page } from "playwright-core";

/**
 * Colours depend only on the theme, and the layout only on the size, so two looks cover all four.
 */
const LOOKS = [
  { width: 1280, colorScheme: "light" },
  { width: 390, colorScheme: "dark" },
] as const;

/** Runs in the page. */
function faultsOfValues(): string[] {
  const faults =
    document.documentElement.scrollWidth > innerWidth ? ["the page is wider than the screen"] : [];
  for (const value of document.querySelectorAll("main :is(data, .id, time)")) {
    const range = document.createRange();
    range.selectNodeContents(value);
    const [text, box] = [
      range.getBoundingClientRect(),
      value.closest("td, dd, .stat, .card, main")!.getBoundingClientRect(),
    ];
    const card = value.closest(".card, main")!.getBoundingClientRect();
    if (
      text.width > 0 &&
      (text.left < box.left - 1 || text.right > Math.min(box.right, card.right) + 1)
    )
      faults.push(`cut off: ${value.textContent}`);
  }
  for (const amount of document.querySelectorAll("data")) {
    // An amount in a currency has zeros before its fraction, and none after it.
    const ignored = /[a-z]$/i.test(amount.textContent!) ? /^0+|0+$/g : /$^/;
    const digits = (text: string) => text.replace(/\D/g, "").replace(ignored, "");
    if (digits(amount.textContent!) !== digits(amount.value))
      faults.push(`digits are missing: ${amount.value}`);
  }
  const texts = document.createTreeWalker(document.querySelector("main")!, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const { data, parentElement } = texts.currentNode as Text;
    if (/\d:\d\d:\d\d(?! [A-Z]{3})/.test(data)) faults.push(`no zone: ${data}`);
    const isId = /^([0-9a-f]{64}|smt\w{50,}|\w+…\w{4})$/.test(data);
    if (isId && !parentElement!.closest(".id, td, dd, p")?.querySelector(".copy"))
      faults.push(`cannot be copied: ${data}`);
  }
  return faults;
}

async function violations(tab: Page): Promise<string[]> {
  if (!(await tab.evaluate(() => "axe" in window))) await tab.evaluate(axe.source);
  const found: axe.Result[] = await tab.evaluate(
    "axe.run({ preload: false, resultTypes: ['violations'] }).then((result) => result.violations)",
  );
  return found.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`));
}

/**
 * On a desktop and a phone: axe-core finds nothing, no value is cut off, ids can be copied, and
 * times have a zone.
 */
export async function audit(tab: Page) {
  await tab.waitForFunction(() => !document.querySelector("[aria-busy=true]"));
  for (const { width, colorScheme } of LOOKS) {
    await tab.setViewportSize({ width, height: 800 });
    await tab.emulateMedia({ colorScheme });
    // Tables adapt in the frame after a resize.
    await tab.evaluate(async () => {
      for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
    });
    const faults = [...(await tab.evaluate(faultsOfValues)), ...(await violations(tab))];
    assert.deepEqual(faults, [], `${tab.url()} at ${width} pixels:\n${faults.join("\n")}`);
  }
}
