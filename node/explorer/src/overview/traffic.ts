// Sample traffic for a development network: real payments, and calls to the chat room of sdk/fixtures/chat.
import {
  type Address,
  type Connection,
  Journal,
  Key,
  SharedObject,
  t,
  Wallet,
} from "../../../../sdk/typescript/src/index.js";
import { type GasInfo, purchaseMemo } from "../gas.js";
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
/** Storage that is bought where it has a price: for the program, and again for the room. */
const STORAGE_BYTES = 1_500_000;
/** Gas that is enough to publish the program, or for the calls of one run. */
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
  /** Owns the room. */
  owner: Key;
  signal: AbortSignal;
  opened: (room: Address) => void;
}

const pick = <T>(list: T[]) => list[Math.floor(Math.random() * list.length)]!;

/** Users have new keys, so their payments never compete for a seq with those that a developer makes from a funded account. */
async function makeUser(connection: Connection, name: string): Promise<User> {
  const key = Key.make();
  const wallet = new Wallet(connection, key, Journal.inMemory());
  // A retry may pay twice, which does no harm here.
  await connection.insist("smt_faucet", { address: await wallet.address() });
  return { name, key, wallet, address: await wallet.address() };
}

/** Spends a payment of the faucet at the registry, unless that is not needed. */
async function buy({ connection }: Traffic, memo: string, isEnough: () => Promise<boolean>) {
  if (await isEnough()) return;
  const { wallet } = await makeUser(connection, "sponsor");
  await wallet.pay((await connection.info()).registry as Address, await wallet.payable(), {
    memo,
    wait: "credited",
  });
  // If the registry refuses, the call that needs the purchase fails and explains why.
  for (let tries = 0; tries < 40 && !(await isEnough()); tries++) await pause(250);
}

/** Buys storage and gas, where they have a price. */
async function supply(traffic: Traffic, address: Address) {
  const { connection, signal } = traffic;
  const { limits } = await connection.info();
  if (!limits?.prices) return;
  const quota = () =>
    connection.insist<{ units: number; used_bytes: string }>(
      "smt_getQuota",
      { address },
      { signal },
    );
  const units = Math.ceil(
    (Number((await quota()).used_bytes) + STORAGE_BYTES) / limits.prices.unit_bytes,
  );
  const hasGas = async () => {
    const { balance, kept } = await connection.insist<GasInfo>(
      "smt_getGas",
      { address },
      { signal },
    );
    return BigInt(balance) - BigInt(kept) >= GAS;
  };
  await Promise.all([
    buy(traffic, purchaseMemo(address, units), async () => (await quota()).units >= units),
    buy(traffic, purchaseMemo(address, "gas"), hasGas),
  ]);
}

const pause = (ms: number) => new Promise((wake) => setTimeout(wake, ms));

/** The room of an earlier run, or a new one. */
async function openRoom(traffic: Traffic): Promise<Address> {
  const { connection, module, owner } = traffic;
  const address = owner.address((await connection.network()).address_prefix);
  await supply(traffic, address);
  const program = await connection.publish(module, owner);
  const { objects } = await connection.insist<Activity>("smt_getActivity");
  const earlier = objects.find((object) => object.program === program && object.owner === address)
    ?.object as Address | undefined;
  const room = earlier ?? (await connection.create(program, owner));
  await supply(traffic, room);
  if (!earlier)
    await new SharedObject(connection, room, owner).change(
      SET_TOPIC,
      TEXT,
      ["Who owes what"],
      t.unit,
    );
  return room;
}

async function act({ connection, signal }: Traffic, user: User, others: User[], room: Address) {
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

/** Runs until the signal, or the first failure. */
export async function sendTraffic(traffic: Traffic) {
  const [room, ...users] = await Promise.all([
    openRoom(traffic),
    ...NAMES.map((name) => makeUser(traffic.connection, name)),
  ]);
  traffic.opened(room);
  await Promise.all(
    users.map((user) =>
      act(
        traffic,
        user,
        users.filter((other) => other !== user),
        room,
      ),
    ),
  );
}
