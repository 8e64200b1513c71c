// Makes pictures of the page that every node serves: SMT_NODE=path/to/smt-node node shots.js FOLDER [SHARDS]
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { createInterface } from "node:readline";
import { chromium } from "playwright-core";

const [folder = "out/shots", shards = "9"] = process.argv.slice(2);
const { SMT_NODE, ...env } = process.env;
mkdirSync(folder, { recursive: true });
const node = spawn(SMT_NODE, ["dev", "--json", "--shards", shards, "--rpc-port", "0"], { env, stdio: ["ignore", "pipe", "inherit"] });
const [line] = await once(createInterface(node.stdout), "line");
const { rpc, keys } = JSON.parse(line);
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
try {
  for (const [name, options] of [
    ["light", { colorScheme: "light", viewport: { width: 1280, height: 900 } }],
    ["dark", { colorScheme: "dark", viewport: { width: 1280, height: 900 } }],
    ["phone", { colorScheme: "light", viewport: { width: 390, height: 800 } }],
  ]) {
    const tab = await browser.newPage(options);
    const shot = (view) => tab.screenshot({ path: `${folder}/${view}-${name}.jpg`, quality: 85 });
    await tab.goto(rpc[0].url);
    await tab.waitForSelector("svg .cell");
    await tab.click("text=Wallet");
    await tab.click("text=Make a key");
    await tab.click("text=Get money from the faucet");
    await tab.waitForFunction(() => Number(document.querySelector("#balance data")?.value) > 0);
    await tab.fill("[name=payee]", keys.at(-1).address);
    await tab.fill("[name=amount]", "250");
    await tab.fill("[name=memo]", "tea");
    await tab.click("form button:text-is('Pay')");
    await tab.waitForSelector("text=See its way");
    await tab.waitForTimeout(2500);
    await shot("wallet");
    await tab.click("text=See its way");
    await tab.waitForTimeout(2500);
    await shot("payment");
    await tab.click("text=Replicas");
    await tab.waitForSelector("tbody td");
    await shot("replicas");
    await tab.click("nav >> text=Network");
    await tab.waitForSelector("svg .cell");
    await tab.waitForTimeout(2300);
    await shot("network");
    await tab.click("nav >> text=Proof");
    await tab.waitForTimeout(500);
    await shot("proof");
    await tab.close();
  }
} finally {
  await browser.close();
  node.kill();
}
