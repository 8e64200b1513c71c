// Prints some changes of an account's balance with the TypeScript library, for restart.py.
import { Connection } from "../../../sdk/typescript/dist/smt-client.js";

const [endpoint, genesis, address, after, count] = process.argv.slice(2);
const connection = new Connection([endpoint], { genesis });
const stream = connection.changes(address, { after });
for (let left = Number(count); left > 0; left--) {
  const { payment, amount, cursor } = (await stream.next()).value;
  console.log(`${payment.id} ${amount} ${cursor}`);
}
connection.close();
