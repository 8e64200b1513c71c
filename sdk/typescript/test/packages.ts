// Installs the three packed client libraries into empty projects, and runs the book's examples
// there. `scripts/test packages` starts this.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, before, type TestContext, test } from "node:test";
import { Key } from "../src/index.js";
import { browse } from "./browser.js";
import { command, env, EXAMPLES, launch, publish, start } from "./dev.js";

const ROOT = resolve("../..");
/** Outside the repository, so that no project finds its packages or its workspace. */
const FOLDER = mkdtempSync(`${tmpdir()}/smt-packages-`);
/** Kept between runs, because the crates' dependencies take minutes to compile. */
const TARGET = `${env.CARGO_TARGET_DIR ?? `${ROOT}/target`}/packages`;
const PACKAGES = process.env.SMT_TEST_PACKAGES!;

const packed = (ending: string) =>
  readdirSync(PACKAGES)
    .filter((name) => name.endsWith(ending))
    .map((name) => `${PACKAGES}/${name}`);

let [url, room, unfinished] = ["", "", 0];

before(async () => {
  url = (await launch("--shards", "1")).urls[0]!;
  room = await publish("chat", url);
});
after(() =>
  unfinished > 0
    ? console.log(`The projects are in ${FOLDER}`)
    : rmSync(FOLDER, { recursive: true }),
);

function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const own = {
    ...env,
    SMT_WALLET_DIR: `${FOLDER}/wallet`,
    CARGO_TARGET_DIR: TARGET,
  };
  return new Promise((done, failed) => {
    execFile(program, args, { cwd, env: own, timeout: 1_800_000 }, (error, out) =>
      error ? failed(new Error(`${error.message}\n${out}`)) : done(out),
    );
  });
}

/** An empty folder, in which a test acts as a reader of the book would. */
class Project {
  constructor(readonly folder: string) {
    mkdirSync(folder);
  }

  run = (program: string, ...args: string[]) => run(this.folder, program, ...args);

  write(name: string, text: string) {
    mkdirSync(dirname(`${this.folder}/${name}`), { recursive: true });
    writeFileSync(`${this.folder}/${name}`, text);
  }

  /** Writes the examples of a page whose names match, and returns those names. */
  examples(page: string, wanted: RegExp): string[] {
    const text = readFileSync(`${ROOT}/docs/build/${page}.md`, "utf8").replace(
      /127\.0\.0\.1:910\d/g,
      new URL(url).host,
    );
    const found = [
      ...text.matchAll(/^```\w+\n((?:\/\/|#|<!--) ([\w/.-]+\.\w+)(?: -->)?\n.*?)^```$/gms),
    ].filter(([, , name]) => wanted.test(name!));
    assert.ok(found.length > 0, `${page}.md has no example like ${wanted}`);
    return found.map(([, code, name]) => (this.write(name!, code!), name!));
  }

  /** Generates the room's client, which has to import the installed package. */
  async generate(language: string, out: string) {
    await command(
      "object",
      "client",
      room,
      "--language",
      language,
      "--out",
      `${this.folder}/${out}`,
      "--rpc",
      url,
    );
    assert.ok(
      !["smt-client", "smt_client"].some((copy) => existsSync(`${this.folder}/${out}/${copy}`)),
      "no copy of the library is written",
    );
  }

  async npm(type: "module" | "commonjs", ...others: string[]) {
    this.write("package.json", JSON.stringify({ private: true, type }));
    await this.run("npm", "install", "--no-audit", "--no-fund", ...packed(".tgz"), ...others);
  }

  /** Compiles strictly, the package's own declarations too. */
  tsc(files: string[], compilerOptions: object) {
    this.write(
      "tsconfig.json",
      JSON.stringify({
        files,
        compilerOptions: { strict: true, target: "es2022", ...compilerOptions },
      }),
    );
    return this.run(resolve("node_modules/.bin/tsc"));
  }
}

function project(name: string, use: (project: Project, context: TestContext) => Promise<void>) {
  test(name, async (context) => {
    unfinished++;
    await use(new Project(`${FOLDER}/${name.replace(/\W+/g, "-")}`), context);
    unfinished--;
  });
}

/**
 * Opens the project in Vite's development server, where StrictMode acts, and posts from one tab to
 * another. Then builds it.
 */
async function vite(
  app: Project,
  context: TestContext,
  main: string,
  plugin: string,
  posted: string,
) {
  app.write(
    "index.html",
    `<!doctype html><link rel="icon" href="data:,"><div id="app"></div><script type="module" src="/${main}"></script>`,
  );
  app.write(
    "vite.config.js",
    `import plugin from "${plugin}";\nexport default { plugins: [plugin()], build: { target: "es2022" } };\n`,
  );
  app.write(".env", `VITE_ROOM=${room}\n`);
  const flags = ["node_modules/vite/bin/vite.js", "--host", "127.0.0.1", "--port", "0"];
  const server = start(
    flags,
    { cwd: app.folder, env: { ...env, NO_COLOR: "1" }, stdio: ["pipe", "pipe", "inherit"] },
    process.execPath,
  );
  context.after(() => server.kill());
  const page = await new Promise<string>((found, failed) => {
    server.on("exit", () => failed(new Error("Vite has ended")));
    createInterface(server.stdout!).on(
      "line",
      (line) => line.includes("http://") && found(line.match(/http:\S+/)![0]),
    );
  });
  await browse(async (browser) => {
    const [writer, reader] = [await browser.newPage(), await browser.newPage()];
    const complaints: string[] = [];
    for (const tab of [writer, reader]) {
      tab.setDefaultTimeout(120_000);
      tab.on("pageerror", (error) => complaints.push(error.message));
      tab.on(
        "console",
        (message) =>
          ["error", "warning"].includes(message.type()) && complaints.push(message.text()),
      );
      await tab.goto(page);
    }
    await writer.click("button");
    for (const tab of [writer, reader]) await tab.waitForSelector(`li:text-is("${posted}")`);
    assert.deepEqual(
      [
        complaints,
        await reader.locator(`li:text-is("${posted}")`).count(),
        await writer.getByRole("alert").count(),
      ],
      [[], 1, 0],
    );
  });
  await app.run("node_modules/.bin/vite", "build");
}

project("TypeScript in Node", async (app) => {
  await app.npm("module", "@types/node@26");
  const files = app.examples("typescript", /\.ts$/);
  for (const folder of new Set(files.map(dirname))) await app.generate("typescript", folder);
  await app.tsc(files, { module: "nodenext", lib: ["es2023"], types: ["node"] });
  for (const file of files) await app.run("node", file.replace(/ts$/, "js"), room);
});

project("Node with CommonJS", async (app) => {
  await app.npm("commonjs");
  const [file] = app.examples("frameworks", /\.cjs$/);
  assert.equal(await app.run("node", file!, Key.make().address("smtdev")), "paid 250 for tea\n");
});

project("Vite with React in StrictMode", async (app, context) => {
  await app.npm(
    "module",
    "vite@6",
    "@vitejs/plugin-react@4",
    "react@19",
    "react-dom@19",
    "@types/react@19",
    "@types/react-dom@19",
  );
  await app.generate("typescript", "src");
  const files = app.examples("frameworks", /room\.ts$|\.tsx$/);
  await app.tsc(files, {
    module: "esnext",
    moduleResolution: "bundler",
    jsx: "react-jsx",
    types: ["vite/client"],
    noEmit: true,
  });
  await vite(app, context, "src/main.tsx", "@vitejs/plugin-react", "hello from React");
});

project("Vite with Vue", async (app, context) => {
  await app.npm("module", "vite@6", "@vitejs/plugin-vue@5", "vue@3");
  await app.generate("typescript", "src");
  app.examples("frameworks", /\.ts$|\.vue$/);
  await vite(app, context, "src/main.ts", "@vitejs/plugin-vue", "hello from Vue");
});

project("Python with mypy --strict", async (app) => {
  await app.run("python3", "-m", "venv", ".venv");
  const python = (...args: string[]) => app.run(".venv/bin/python", ...args);
  await python("-m", "pip", "install", "mypy", ...packed(".whl"));
  app.write("requirements.txt", "smt-client\n");
  const files = app.examples("python", /\.py$/);
  for (const folder of new Set(files.map(dirname))) await app.generate("python", folder);
  cpSync(`${EXAMPLES}/shop/shop.py`, `${app.folder}/example_shop.py`);
  await python("-m", "mypy", "--strict", ...files, "example_shop.py");
  await python("-m", "mypy", "--strict", "-p", "smt_client");
  for (const file of files) await python(file, room);
});

project("Rust with tokio", async (app) => {
  for (const crate of packed(".crate")) await app.run("tar", "xzf", crate);
  // The unpacked crates stand in for the registry.
  const patches = readdirSync(app.folder)
    .map((folder) => `${folder.replace(/-\d.*/, "")} = { path = "${folder}" }\n`)
    .join("");
  const needs =
    'smt-client = "*"\nsmt-object = "*"\ntokio = { version = "1", features = ["macros", "rt-multi-thread"] }\n';
  app.write(
    "Cargo.toml",
    `[package]\nname = "app"\nedition = "2024"\n\n[dependencies]\n${needs}\n[patch.crates-io]\n${patches}`,
  );
  cpSync(`${ROOT}/rust-toolchain.toml`, `${app.folder}/rust-toolchain.toml`);
  await app.generate("rust", "src");
  const programs = app
    .examples("rust", /\.rs$/)
    .map((file) => readFileSync(`${app.folder}/${file}`, "utf8"));
  for (const program of programs) {
    app.write("src/main.rs", program);
    await app.run("cargo", "run", "--bin", "app", "--", room);
  }
});
