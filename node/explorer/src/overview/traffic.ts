// Generates sample traffic, so that an idle development network has something to show.
//
// Eight simulated users get money from the faucet, make real payments to each other, and post to a
// chat *room*: a shared object that runs the program in `sdk/fixtures/chat`.
import {
  type Address,
  type Connection,
  Key,
  SharedObject,
  t,
  Wallet,
} from "../../../../sdk/typescript/src/index.js";
import { purchaseMemo, type Resources } from "../gas.js";
import { moneyText } from "../ui/money.js";
import { type Activity } from "./activity.js";

const [SET_NAME, POST, SET_TOPIC] = [3, 4, 5];
const TEXT = t.tuple(t.string);
const NAMES = ["Ada", "Ben", "Cleo", "Dev", "Elif", "Finn", "Gus", "Hana"];
const PURCHASES = [
  "coffee",
  "lunch",
  "a book",
  "concert tickets",
  "the taxi",
  "groceries",
  "a bike repair",
];
/**
 * The free storage that the owner needs for the program, and that the chat room needs for its
 * posts.
 */
const STORAGE_BYTES = 1_500_000;
/** Enough gas to publish the program, or to pay for all calls of one run of sample traffic. */
const GAS = 500_000_000n;

interface User {
  name: string;
  key: Key;
  wallet: Wallet;
  address: Address;
}

export interface Traffic {
  connection: Connection;
  module: Uint8Array;
  /** The key that publishes the program and owns the room. */
  owner: Key;
  signal: AbortSignal;
  /** Called once the room and the users are ready. */
  opened: (room: Address) => void;
}

const pick = <T>(list: T[]) => list[Math.floor(Math.random() * list.length)]!;

/**
 * Creates a user with a new key, and funds it from the faucet. The network's pre-funded accounts
 * are not used, because a developer may be paying from them, and the payments would compete for the
 * same seq.
 */
async function makeUser(connection: Connection, name: string): Promise<User> {
  const key = Key.make();
  const wallet = new Wallet(connection, key);
  // `insist` retries the request, so the faucet may pay twice, which does no harm here.
  await connection.insist("smt_faucet", { address: await wallet.address() });
  return { name, key, wallet, address: await wallet.address() };
}

/**
 * Buys the gas or storage that `memo` orders, unless `isEnough` is already true. A throwaway user
 * gets money from the faucet and pays it all to the registry. The function then waits about ten
 * seconds at most for the purchase to take effect.
 */
async function buy({ connection }: Traffic, memo: string, isEnough: () => Promise<boolean>) {
  if (await isEnough()) return;
  const { wallet } = await makeUser(connection, "sponsor");
  await wallet.pay((await connection.info()).registry as Address, await wallet.payable(), {
    memo,
    wait: "credited",
  });
  // Giving up is not an error. If the registry has refused the purchase, the later call that needs
  // the gas or storage fails with a message that explains what is missing.
  for (let tries = 0; tries < 40 && !(await isEnough()); tries++) await pause(250);
}

/**
 * Tops up a key or an object, so that it has `STORAGE_BYTES` of free storage and `GAS` gas. Does
 * nothing on a network without prices.
 */
async function topUp(traffic: Traffic, address: Address) {
  const { connection, signal } = traffic;
  const { limits } = await connection.info();
  if (!limits?.prices) return;
  const resources = () => connection.insist<Resources>("smt_getResources", { address }, { signal });
  const quota = async () => (await resources()).storage;
  const units = Math.ceil(
    (Number((await quota()).used_bytes) + STORAGE_BYTES) / limits.prices.unit_bytes,
  );
  const hasGas = async () => {
    const { balance, kept } = (await resources()).gas;
    // `kept` is the gas that guests, such as the sample users, cannot spend.
    return BigInt(balance) - BigInt(kept) >= GAS;
  };
  await Promise.all([
    buy(traffic, purchaseMemo(address, units), async () => (await quota()).units >= units),
    buy(traffic, purchaseMemo(address, "gas"), hasGas),
  ]);
}

const pause = (ms: number) => new Promise((wake) => setTimeout(wake, ms));

/**
 * Publishes the chat program, and returns the address of a room that has gas and storage. It reuses
 * the room of an earlier run if the node still lists it, and otherwise creates one.
 */
async function openRoom(traffic: Traffic): Promise<Address> {
  const { connection, module, owner } = traffic;
  const address = owner.address((await connection.network()).address_prefix);
  await topUp(traffic, address);
  const program = await connection.publish(module, owner);
  const { objects } = await connection.insist<Activity>("smt_getActivity");
  const earlier = objects.find((object) => object.program === program && object.owner === address)
    ?.object as Address | undefined;
  const room = earlier ?? (await connection.create(program, owner));
  await topUp(traffic, room);
  if (!earlier)
    await new SharedObject(connection, room, owner).change(
      SET_TOPIC,
      TEXT,
      ["Who owes what"],
      t.unit,
    );
  return room;
}

/**
 * Simulates one user until `signal` aborts. About once a second, the user pays one of `others` a
 * random amount from 10 to 3,000, and announces every third payment in the room.
 */
async function simulateUser(
  { connection, signal }: Traffic,
  user: User,
  others: User[],
  room: Address,
) {
  const chat = new SharedObject(connection, room, user.key);
  const { currency } = await connection.network();
  await chat.change(SET_NAME, TEXT, [user.name], t.unit);
  for (let round = 0; !signal.aborted; round++) {
    const [payee, purchase, amount] = [
      pick(others),
      pick(PURCHASES),
      BigInt(Math.ceil(10 * 300 ** Math.random())),
    ];
    await user.wallet.pay(payee.address, amount, { memo: purchase });
    if (round % 3 === 0)
      await chat.change(
        POST,
        TEXT,
        [`${payee.name}, I have sent you ${moneyText(amount, currency)} for ${purchase}.`],
        t.u32,
      );
    await pause(2000 * Math.random());
  }
}

/**
 * Sets up the room and the users, and sends traffic until `traffic.signal` aborts. It rejects at
 * the first failure, and the caller must then abort the signal to stop the remaining users.
 */
export async function sendTraffic(traffic: Traffic) {
  const [room, ...users] = await Promise.all([
    openRoom(traffic),
    ...NAMES.map((name) => makeUser(traffic.connection, name)),
  ]);
  traffic.opened(room);
  await Promise.all(
    users.map((user) =>
      simulateUser(
        traffic,
        user,
        users.filter((other) => other !== user),
        room,
      ),
    ),
  );
}
