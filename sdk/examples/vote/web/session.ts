import { Connection, Key } from "./generated/smt-client/index.js";
import { Vote } from "./generated/Vote.js";

const { endpoints, genesis, object } = await (await fetch("./object.json")).json();
const status = (isConnected: boolean) =>
  void (document.getElementById("offline")!.hidden = isConnected);
const connection = new Connection(endpoints, { genesis, status });

export const vote = new Vote(connection, object, Key.make());
/**
 * The same object under a key that has signed nothing else. The object pays for the call, so the
 * key needs no account.
 */
export const anonymously = () => new Vote(connection, object, Key.make());
