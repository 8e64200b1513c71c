import { Queue } from "./generated/Queue.js";
import { addressPrefix, Connection, Key } from "./generated/smt-client/index.js";

const { endpoints, genesis, object } = await (await fetch("./object.json")).json();
const status = (isConnected: boolean) =>
  void (document.getElementById("offline")!.hidden = isConnected);

export const connection = new Connection(endpoints, { genesis, status });
// Each tab is another user, which helps while you develop. For one user in each browser, use
// `await BrowserKey.open("queue")`.
export const key = Key.import((sessionStorage.secret ??= Key.make().export()));
export const me = key.address(addressPrefix(object));
export const queue = new Queue(connection, object, key);
