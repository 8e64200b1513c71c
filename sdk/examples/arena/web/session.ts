import { Arena } from "./generated/Arena.js";
import { Connection, Key } from "./generated/smt-client/index.js";

const { endpoints, genesis, object } = await (await fetch("./object.json")).json();
const status = (isConnected: boolean) =>
  void (document.getElementById("offline")!.hidden = isConnected);

export const connection = new Connection(endpoints, { genesis, status });
// Each tab is another user, which helps while you develop. For one user in each browser, use
// `await BrowserKey.open("arena")`.
export const key = Key.import((sessionStorage.secret ??= Key.make().export()));
export const arena = new Arena(connection, object, key);
