// Drives a client library in a process of its own. sdk/cases/README.md lists the verbs that the
// runners of all languages understand.
import type { ChildProcess } from "node:child_process";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { cpSync } from "node:fs";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { binary, command, env, python, start } from "./dev.js";

export const TLS = resolve("../../node/tests/vectors/tls");

const COMMANDS = {
  typescript: () => [process.execPath, "run.js"],
  python: () => [python!, "run.py"],
  rust: () => [resolve(binary!, "../examples/cases")],
};
export type Language = keyof typeof COMMANDS;
export const LANGUAGES = (process.env.LANGUAGES?.split(",") ?? Object.keys(COMMANDS)) as Language[];

export type Step = [verb: string, ...values: unknown[]];

/** What a step has given, or the library's error. */
export interface Outcome {
  gives?: any;
  fails?: string;
  message?: string;
  final?: boolean;
  retryable?: boolean;
  refused?: boolean;
  details?: Record<string, string>;
}

/** Longer than any default timeout that a step meets. */
const STEP_MS_MAX = 90_000;

/**
 * Fills a folder with the runner of a language, and the client that it imports: that of the sampler
 * at `object`.
 */
export async function prepare(
  language: Language,
  folder: string,
  object: string,
  endpoint: string,
) {
  cpSync("../cases", folder, {
    recursive: true,
    filter: (path) => !path.endsWith("sampler_client.rs"),
  });
  await command(
    "object",
    "client",
    object,
    "--language",
    language,
    "--library",
    "copy",
    "--out",
    folder,
    "--rpc",
    endpoint,
  );
  if (language !== "typescript") return;
  const options = [
    "--ignoreConfig",
    "--strict",
    "--skipLibCheck",
    "--target",
    "es2022",
    "--module",
    "nodenext",
    "--types",
    "node",
  ];
  execFileSync("node_modules/.bin/tsc", [...options, `${folder}/run.ts`], { stdio: "inherit" });
}

export class Runner {
  readonly #process: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #ended: Promise<unknown[]>;
  #errors = "";
  #isKilled = false;

  /** With `hasNoDisk`, the process cannot write a byte to any file. */
  constructor(language: Language, folder: string, { hasNoDisk = false } = {}) {
    const limit = hasNoDisk ? ["sh", "-c", 'ulimit -f 0 && exec "$@"', "sh"] : [];
    const [program, ...script] = [...limit, ...COMMANDS[language]()];
    const trust = { SSL_CERT_FILE: `${TLS}/ca.pem`, NODE_EXTRA_CA_CERTS: `${TLS}/ca.pem` };
    this.#process = start(script, { cwd: folder, env: { ...env, ...trust } }, program);
    this.#process.stderr!.on("data", (text) => (this.#errors += text));
    this.#process.stdin!.on("error", () => {});
    this.#lines = createInterface(this.#process.stdout!)[Symbol.asyncIterator]();
    this.#ended = once(this.#process, "close");
  }

  /**
   * Does one step. It fails as `killed` if `kill` comes first, and throws if the process crashes or
   * hangs.
   */
  async do(...step: Step): Promise<Outcome> {
    this.#process.stdin!.write(`${JSON.stringify(step)}\n`);
    const watchdog = setTimeout(
      () => ((this.#errors += "it hangs"), this.#process.kill("SIGKILL")),
      STEP_MS_MAX,
    );
    const line = await this.#lines.next().finally(() => clearTimeout(watchdog));
    // A library whose details are all texts has `signed` as a text too.
    if (!line.done)
      return JSON.parse(line.value, (name, value) => (name === "signed" ? String(value) : value));
    await this.#ended;
    if (this.#isKilled) return { fails: "killed" };
    throw new Error(`the runner has ended at ${JSON.stringify(step)}: ${this.#errors}`);
  }

  /** Does a step that has to succeed. */
  async get(...step: Step): Promise<any> {
    const { gives, fails, message } = await this.do(...step);
    if (fails) throw new Error(`${JSON.stringify(step)} fails as ${fails}: ${message}`);
    return gives;
  }

  async kill() {
    this.#isKilled = true;
    this.#process.kill("SIGKILL");
    await this.#ended;
  }

  /** Lets the process end by itself, which shows that a closed connection keeps nothing alive. */
  async end() {
    this.#process.stdin!.end();
    const watchdog = setTimeout(() => this.#process.kill("SIGKILL"), STEP_MS_MAX);
    const [code] = await this.#ended.finally(() => clearTimeout(watchdog));
    if (code !== 0) throw new Error(`the runner has not ended cleanly: ${this.#errors}`);
  }
}
