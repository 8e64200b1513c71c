// Pays with the TypeScript library for restart.py, and prints "paid" or the kind of the error.
import { Connection, Key, Wallet } from "../../../sdk/typescript/dist/smt-client.js";

const [endpoint, genesis, secret, payee, id] = process.argv.slice(2);
const connection = new Connection([endpoint], { genesis });
const wallet = new Wallet(connection, Key.import(secret));
console.log(
  await wallet.pay(payee, 7n, { id }).then(
    () => "paid",
    (error) => error.kind,
  ),
);
connection.close();
