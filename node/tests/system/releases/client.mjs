// The TypeScript library's part of clients.py.
import { Connection, Key, Wallet } from "../../../../sdk/typescript/dist/smt-client.js";

const { endpoints, genesis, secret, receipt, payee, id } = JSON.parse(process.argv[2]);
const connection = new Connection(endpoints, { genesis });
const wallet = new Wallet(connection, Key.import(secret));
try {
  console.log((await connection.verifyReceipt(receipt)).id);
  console.log((await wallet.pay(payee, 7n, { id })).id);
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}
connection.close();
