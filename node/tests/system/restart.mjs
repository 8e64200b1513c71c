// Pays with the TypeScript library for restart.py, and prints "paid" or the kind of the error.
import { Connection, Journal, Key, Wallet } from "../../../sdk/typescript/dist/smt-client.js";

const [endpoint, genesis, secret, folder, payee, idempotencyKey] = process.argv.slice(2);
const connection = new Connection([endpoint], { genesis });
const wallet = new Wallet(connection, Key.import(secret), { journal: Journal.inFolder(folder) });
console.log(
  await wallet.pay(payee, 7n, { idempotencyKey }).then(
    () => "paid",
    (error) => error.kind,
  ),
);
connection.close();
