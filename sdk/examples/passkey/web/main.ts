import { Accounts } from "./generated/Accounts.js";
import { addressPrefix, BrowserKey, Connection } from "./generated/smt-client/index.js";
import { register, signIn } from "./passkey.js";

const $ = (id: string) => document.getElementById(id) as HTMLInputElement;
const { endpoints, genesis, object } = await (await fetch("./object.json")).json();
const connection = new Connection(endpoints, {
  genesis,
  status: (isConnected) => void ($("offline").hidden = isConnected),
});

const open = async (keyName: string) => {
  const key = await BrowserKey.open(keyName);
  return {
    accounts: new Accounts(connection, object, key),
    device: key.address(addressPrefix(object)),
  };
};
type Session = Awaited<ReturnType<typeof open>>;

/** The program lets a key sign in only once, so each attempt makes a new one. */
async function withNewKey(enter: (session: Session) => Promise<void>) {
  const keyName = crypto.randomUUID();
  await enter(await open(keyName));
  localStorage.setItem(object, keyName);
  location.reload();
}

const report = (error: Error) => void ($("error").textContent = error.message);
const handle = (act: () => Promise<unknown>) => (event: Event) => {
  event.preventDefault();
  $("error").textContent = "";
  act().catch(report);
};

const { accounts } = await open(localStorage.getItem(object) ?? "signed out");
accounts.motto().watch((motto) => {
  $("outside").hidden = motto !== null;
  $("inside").hidden = motto === null;
  $("motto").textContent = motto || "none yet";
}, report);

$("outside").onsubmit = handle(() =>
  withNewKey(({ accounts }) => register(accounts, $("name").value)),
);
$("sign-in").onclick = handle(() =>
  withNewKey(({ accounts, device }) => signIn(accounts, object, device)),
);
$("inside").onsubmit = handle(() => accounts.setMotto($("new-motto").value));
$("sign-out").onclick = handle(() => accounts.signOutEverywhere());
