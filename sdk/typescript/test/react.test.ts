// The hooks in React's own renderers, always in StrictMode.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { Window } from "happy-dom";
import { createElement as h, type ReactNode, StrictMode } from "react";
import { flushSync } from "react-dom";
import { createRoot, hydrateRoot } from "react-dom/client";
import { renderToString } from "react-dom/server";
import {
  optimistic,
  type Pages,
  useAnswer,
  useAnswerState,
  usePages,
  usePresence,
} from "../src/react.js";
import { listOf, soon } from "./list.js";

Object.assign(globalThis, { window: new Window() });

function mount(context: TestContext) {
  const [element, errors] = [window.document.createElement("div"), [] as any[]];
  const root = createRoot(element, { onUncaughtError: (error) => errors.push(error) });
  const warnings = context.mock.method(console, "error");
  const render = (...children: ReactNode[]) => {
    flushSync(() => root.render(h(StrictMode, null, ...children)));
    assert.equal(warnings.mock.callCount(), 0);
    return element.textContent;
  };
  return { render, errors, shows: (text: string) => soon(() => element.textContent, text) };
}

test("components share one watch, which ends with the last of them", async (context) => {
  const [{ list, client }, { render, shows }] = [await listOf(context, 3), mount(context)];
  const Count = () => useAnswer(client.count()) ?? "…";
  assert.equal(render(h(Count), h(Count)), "……");
  await shows("33");
  assert.equal(render(h("p", null, h(Count))), "3", "a successor has the value at once");
  list.set([1]);
  await shows("1");
  assert.equal(list.subscribed, 1);
  render();
  await soon(() => list.watches, 0);
});

test("an answer can be skipped, change its arguments, fail and recover", async (context) => {
  const [{ list, client }, { render, shows, errors }] = [await listOf(context, 3), mount(context)];
  const Count = ({ least, keepPrevious }: { least: number; keepPrevious?: boolean }) => {
    const { value, error, isLoading } = useAnswerState(least !== 0 && client.count(least), {
      keepPrevious,
    });
    return [value, error?.kind, isLoading].join();
  };
  assert.equal(render(h(Count, { least: 0 })), ",,false");
  assert.equal(render(h(Count, { least: 1 })), ",,true");
  await shows("3,,false");
  assert.equal(render(h(Count, { least: 2, keepPrevious: true })), "3,,true");
  assert.equal(render(h(Count, { least: 4 })), ",,true");
  await shows(",too_few,false");
  list.set([1, 2, 3, 4]);
  await shows("4,,false");
  render(h(Count, { least: -1 }));
  await shows(",invalid_value,false");
  render(h(() => useAnswer(client.count(9))));
  await soon(() => errors[0]?.kind, "too_few");
});

test("a list and an answer of one object render together", async (context) => {
  const [{ list, client }, { render, shows }] = [await listOf(context, 6, 10), mount(context)];
  const rendered = new Set<string>();
  let pages!: Pages<number>;
  const Both = () => {
    pages = usePages((range) => client.page(range), { size: 3, key: (row) => row });
    const text = `${pages.items.length} of ${useAnswer(client.count())}`;
    rendered.add(text);
    return text;
  };
  render(h(Both));
  await shows("3 of 6");
  pages.more();
  await shows("6 of 6");
  await soon(() => [list.subscribed, list.watches], [5, 3]);
  rendered.clear();
  // The first change leaves a page as it is, and the second changes both.
  for (const rows of [
    [10, 20, 30, 40, 50],
    [20, 40, 50],
  ]) {
    list.set(rows);
    await shows(`${rows.length} of ${rows.length}`);
  }
  assert.deepEqual(
    [...rendered].filter((text) => text !== "6 of 6"),
    ["5 of 5", "3 of 3"],
  );
  render();
});

test("a list loads more, shows an optimistic row, and survives a new closure", async (context) => {
  const [{ list, client }, { render, shows }] = [await listOf(context, 5), mount(context)];
  let pages!: Pages<number>;
  const Rows = () => (pages = usePages((range) => client.page(range), { size: 2 })).items.join();
  render(h(Rows));
  await shows("0,1");
  pages.more();
  pages.more();
  await shows("0,1,2,3");
  void optimistic(client.insert(-1), client.page, (rows) => [NaN, ...rows]);
  assert.equal(render(h(Rows)), "NaN,0,1,2,3");
  await shows("-1,0,1,2,3");
  assert.deepEqual([pages.hasMore, pages.isLoading], [true, false]);
  render();
  await soon(() => list.watches, 0);
});

test("a component joins once, sends only changes, and leaves", async (context) => {
  const [{ list, client }, { render, shows }] = [await listOf(context, 0), mount(context)];
  const Me = ({ status }: { status: string }) => {
    const { isJoined, error } = usePresence(client.online, [status]);
    return error?.kind ?? String(isJoined);
  };
  assert.equal(render(h(Me, { status: "here" })), "false");
  await shows("true");
  render(h(Me, { status: "here" }));
  render(h(Me, { status: "13" }));
  await shows("unlucky");
  render(h(Me, { status: "away" }));
  await shows("true");
  render();
  await soon(() => [list.presence, list.wills.size], [[["here"], ["13"], ["away"], undefined], 0]);
});

test("the server renders the loading state without watching, and the browser hydrates it", async (context) => {
  const { list, client } = await listOf(context, 2);
  const Page = () =>
    [
      useAnswer(client.count()),
      usePages(client.page).isLoading,
      usePresence(client.online, []).isJoined,
    ].join();
  const [element, errors] = [window.document.createElement("div"), [] as unknown[]];
  element.innerHTML = renderToString(h(Page));
  await client.count();
  assert.deepEqual([element.textContent, list.subscribed], [",true,false", 0]);
  const root = hydrateRoot(element, h(Page), { onRecoverableError: (error) => errors.push(error) });
  await soon(() => [element.textContent, errors], ["2,false,true", []]);
  root.unmount();
});
