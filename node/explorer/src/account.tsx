import { useEffect, useState } from "preact/hooks";
import { keyOf, type Shown } from "./light.js";
import { useReply } from "./net.js";
import { Evidence } from "./proof.js";
import { type Account, type History, type NodeInfo } from "./rpc.js";
import { Amount, Facts, grouped, isObject, memo, Name, Trouble } from "./text.js";

function Proven({ address, info }: { address: string; info: NodeInfo }) {
  const found = useReply<{ light?: string }>("smt_getProof", { address }, 5000);
  const shows = ({ account }: Shown) =>
    account?.address === keyOf(address) && (
      <>in epoch {grouped(account.epoch)} {account.exists ? <>it had <Amount of={account.balance} /></> : "it did not exist"}</>
    );
  if (found.reply && !found.reply.light) return <p class="quiet">The newest proof does not show it yet.</p>;
  return <Evidence of={found} info={info} what="account" shows={shows} />;
}

/** What an account has paid and got, newest first, in pages. */
export function Payments({ address }: { address: string }) {
  const [before, setBefore] = useState<string[]>([]);
  const page = before.at(-1);
  const { reply, error } = useReply<History>("smt_getAccountHistory", { address, limit: 20, ...(page && { before: page }) }, page ? undefined : 2000);
  useEffect(() => setBefore([]), [address]);
  if (!reply) return <Trouble of={error} what="Payments" />;
  return (
    <>
      <table>
        <caption>Payments, newest first</caption>
        <thead><tr><th>Payment</th><th>With</th><th>Amount</th><th>Stage</th><th>Memo</th></tr></thead>
        <tbody>
          {reply.entries.map((entry) => (
            <tr key={`${entry.id} ${entry.direction} ${entry.collected && entry.epoch}`}>
              <td>{entry.collected ? `fees of epoch ${entry.epoch}` : entry.returned ? "returned" : isObject(entry.direction === "out" ? address : entry.counterparty) ? "by an object" : <Name of={entry.id} to="payment" />}</td>
              <td><Name of={entry.counterparty} to="account" /></td>
              <td>{entry.direction === "out" ? "−" : "+"}<Amount of={entry.amount} />{entry.fee && <> and a fee of <Amount of={entry.fee} /></>}</td>
              <td>{entry.stage}</td>
              <td class="memo"><bdi>{memo(entry.memo)}</bdi></td>
            </tr>
          ))}
        </tbody>
      </table>
      {reply.entries.length === 0 && <p class="quiet">None yet. A payment appears here a second or two after it is final.</p>}
      <p>
        {before.length > 0 && <button onClick={() => setBefore(before.slice(0, -1))}>Newer</button>}
        {reply.next && <button onClick={() => setBefore([...before, reply.next!])}>Older</button>}
        {!reply.next && reply.first_epoch && <span class="quiet">This node keeps payments from epoch {reply.first_epoch} on.</span>}
      </p>
    </>
  );
}

export function AccountPage({ address, info }: { address: string; info: NodeInfo }) {
  const { reply: account, error } = useReply<Account>("smt_getAccount", { address }, 1000);
  if (error?.kind === "unknown_account" && isObject(address)) {
    // An object has an account only while it has money.
    return <main><h1>Account</h1><p><code>{address}</code></p><p>This object has no money.</p><Proven address={address} info={info} /><Payments address={address} /></main>;
  }
  if (!account) {
    const what = error?.kind === "unknown_account" ? <p>This address has never been paid.</p> : <Trouble of={error} what="This account" />;
    return <main><h1>Account</h1><p><code>{address}</code></p>{what}</main>;
  }
  return (
    <main>
      <h1>Account</h1>
      <p><code>{address}</code></p>
      <Facts
        of={[
          ["Balance", <output><Amount of={account.balance} /></output>],
          ["On its way here", account.incoming.length > 0 ? <Amount of={account.incoming.reduce((sum, { amount }) => sum + BigInt(amount), 0n)} /> : undefined],
          isObject(address) ? ["Object", <Name of={address} to="object" />] : ["Payments made", grouped(account.next_seq)],
          ["Shard", <a href={`#/shard/${account.shard}`}>{account.shard}</a>],
        ]}
      />
      <Proven address={address} info={info} />
      <Payments address={address} />
    </main>
  );
}
