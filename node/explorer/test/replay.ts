// The page behind an endpoint that repeats its first answer to each request, unless it is told to
// lie. That endpoint runs inside the tab, whose clock stands still. So a visit takes milliseconds,
// and it is known for certain when the page has nothing more to show.
import { type Browser } from "playwright-core";
import { useBuiltFiles } from "./tab.js";

export interface Answer {
  result?: any;
  error?: any;
  /** What follows the answer to a subscription. */
  events?: unknown[];
}

export interface View {
  route: string;
  /** A selector of what to click, once the view has loaded. */
  click?: string;
}

export interface Visit {
  /** Everything that was green at any moment, with its label. */
  green: string[];
  /** Each as a method, a space, and the parameters. */
  requests: string[];
  text: string;
}

/** Answers by their requests. */
export type Lies = Record<string, Answer>;

declare const askNode: (request: string) => Promise<Answer>;
declare const visitAll: (views: View[], lies: Lies, refresh: boolean) => Promise<Visit[]>;

/** Runs in the tab, before the page. */
function install({ pin, nowMs }: { pin: string; nowMs: number }) {
  const tape = new Map<string, Promise<Answer>>();
  const [green, requests, pending] = [
    new Set<string>(),
    new Set<string>(),
    new Set<Promise<unknown>>(),
  ];
  let lies: Lies = {};

  const track = <T>(work: Promise<T>) => {
    const over: Promise<unknown> = work.catch(() => {}).then(() => pending.delete(over));
    pending.add(over);
    return work;
  };
  const turn = (): Promise<void> => (window as any).scheduler.postTask(() => {});
  const soon = (work: () => void) => void track(turn().then(work));
  const settle = async () => {
    do await Promise.all(pending).then(turn);
    while (pending.size > 0);
  };
  const slow = {
    fetch: window,
    arrayBuffer: Response.prototype,
    instantiate: WebAssembly,
    compile: WebAssembly,
    generateKey: crypto.subtle,
  };
  for (const [name, owner] of Object.entries<any>(slow)) {
    const original = owner[name];
    owner[name] = function (...values: unknown[]) {
      return track(original.apply(this, values));
    };
  }

  class Socket {
    onopen = () => {};
    onmessage = (_: { data: string }) => {};
    constructor() {
      soon(() => this.onopen());
    }
    close() {}
    send(text: string) {
      const { id, method, params } = JSON.parse(text);
      const emit = (message: object) => this.onmessage({ data: JSON.stringify(message) });
      if (method === "smt_unsubscribe") return soon(() => emit({ id, result: { removed: true } }));
      const request = `${method} ${JSON.stringify(params)}`;
      requests.add(request);
      if (!tape.has(request)) tape.set(request, askNode(request));
      const answer = (truth: Answer) => {
        const { events, ...reply } = lies[request] ?? truth;
        const subscription = String(id);
        emit(events ? { id, result: { subscription } } : { id, ...reply });
        events?.forEach((event) =>
          emit({
            method: "smt_subscription",
            params: { subscription, topic: params.topic, event },
          }),
        );
      };
      void track(
        turn()
          .then(() => tape.get(request)!)
          .then(answer),
      );
    }
  }

  const noteGreen = () => {
    for (const mark of document.querySelectorAll(".good")) {
      const claim = mark.closest("tr") ?? mark.closest("[data-claim]") ?? mark.parentElement!;
      const label = claim.closest("dd, .stat-value")?.previousElementSibling?.textContent ?? "";
      const wholeIds = [...claim.querySelectorAll<HTMLElement>("code[title]")].map(
        ({ title }) => title,
      );
      green.add([label, claim.textContent, ...wholeIds].join(" ").trim());
    }
  };
  const poll = () => (document.dispatchEvent(new Event("visibilitychange")), settle());
  const go = (route: string) => {
    history.replaceState(null, "", `#/${route}`);
    dispatchEvent(new Event("hashchange"));
    return settle();
  };

  async function visitAll(views: View[], told: Lies, refresh: boolean): Promise<Visit[]> {
    const visits = [];
    await settle();
    lies = told;
    requests.clear();
    if (refresh) {
      // The page fetches the genesis again when another tab has touched the pin.
      dispatchEvent(new StorageEvent("storage"));
      await settle().then(poll);
    }
    for (const { route, click } of views) {
      green.clear();
      await go(route);
      if (click) document.querySelector<HTMLElement>(click)?.click();
      await settle();
      for (let polls = 0; polls < 8 && document.querySelector("main [aria-busy]"); polls++)
        await poll();
      noteGreen();
      visits.push({ green: [...green], requests: [...requests], text: document.body.textContent! });
      requests.clear();
    }
    await go("nothing");
    return visits;
  }

  localStorage.setItem("smt genesis", pin);
  Date.now = () => nowMs;
  // `settle` cannot wait for IndexedDB, in which the workbench would keep its guest's key.
  indexedDB.open = () => {
    throw new Error("this browser stores nothing");
  };
  const setTimeout = (work: () => void, ms?: number) => void (ms || soon(work));
  Object.assign(window, {
    WebSocket: Socket,
    setTimeout,
    setInterval() {},
    requestAnimationFrame: soon,
    scrollTo() {},
    visitAll,
  });
  new MutationObserver(noteGreen).observe(document, {
    subtree: true,
    childList: true,
    characterData: true,
    attributeFilter: ["class"],
  });
}

export interface Setting {
  ask: (method: string, params: object) => Promise<Answer>;
  /** The pinned genesis hash. */
  pin: string;
  /** In place of dist/explorer.js. */
  script?: string;
}

export async function replay(browser: Browser, { ask, pin, script }: Setting) {
  const tab = await browser.newPage();
  const answers = new Map<string, Answer>();
  await tab.exposeFunction("askNode", async (request: string) => {
    const space = request.indexOf(" ");
    return answers
      .set(request, await ask(request.slice(0, space), JSON.parse(request.slice(space))))
      .get(request);
  });
  await tab.addInitScript(install, { pin, nowMs: Date.now() });
  await tab.route(/./, (route) => route.fulfill({ path: "src/index.html" }));
  await useBuiltFiles(tab);
  // Layout and painting would take most of the time.
  await tab.route(/\.css$/, (route) =>
    route.fulfill({ contentType: "text/css", body: "body { display: none }" }),
  );
  if (script)
    await tab.route(/explorer\.js$/, (route) =>
      route.fulfill({ contentType: "text/javascript", body: script }),
    );
  await tab.goto("http://localhost/#/nothing");
  /** `refresh`: the header of the page asks its questions again too. */
  const visit = async (views: View[], lies: Lies = {}, refresh = false): Promise<Visit[]> =>
    JSON.parse(
      await tab.evaluate(
        async (text) =>
          JSON.stringify(await visitAll(...(JSON.parse(text) as Parameters<typeof visitAll>))),
        JSON.stringify([views, lies, refresh]),
      ),
    );
  return { tab, visit, answers };
}
