import { reachable, type Replica, shardWords, useReplicas, useReply } from "./net.js";
import { type NodeInfo, type Snapshot } from "./rpc.js";
import { Amount, duration, Facts, foreign, grouped, Name, size, Trouble } from "./text.js";

/** What replicas say of themselves. The first reason why one is not ready is the worst. */
export function Table({ replicas, of }: { replicas: Replica[]; of: string }) {
  const newest = new Map<string, number>();
  for (const { shard, info } of replicas) newest.set(shard, Math.max(newest.get(shard) ?? 0, Number(info?.epoch ?? 0)));
  return (
    <table>
      <caption>{of}</caption>
      <thead><tr><th>Replica</th><th>State</th><th>Epoch</th><th>Behind</th><th>Peers</th><th>Free disk</th><th>Up for</th><th>Version</th></tr></thead>
      <tbody>
        {replicas.map(({ shard, replica, info, error }) => (
          <tr key={`${shard}/${replica}`} class={info?.readiness === "ready" ? "" : "bad"}>
            <th scope="row"><a href={`#/shard/${shard}`}>{shard}/{replica}</a></th>
            {info ? (
              <>
                <td>{info.readiness.replace("_", " ")}{info.readiness_reasons.map((reason) => <div class="quiet">{foreign(reason)}</div>)}</td>
                <td>{grouped(info.epoch)}</td>
                <td>{newest.get(shard)! - Number(info.epoch)}</td>
                <td>{info.peers}</td>
                <td>{info.disk_free_bytes && size(info.disk_free_bytes)}</td>
                <td>{duration(Number(info.uptime_ms))}</td>
                <td>{foreign(info.version)}</td>
              </>
            ) : (
              <td colSpan={7}>does not answer <div class="quiet">{error && foreign(error.message)}</div></td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function ReplicasPage({ info }: { info: NodeInfo }) {
  const replicas = useReplicas(reachable(info, shardWords(info.level)));
  const good = replicas.filter(({ info }) => info?.readiness === "ready").length;
  return (
    <main>
      <h1>Replicas</h1>
      <p role="status">{replicas.length > 0 ? `${good} of ${replicas.length} are ready.` : "Asking them …"}</p>
      {replicas.length > 0 && replicas.length < 3 ** info.level * info.committee_size && (
        <p>This node reaches the replicas of its own shard, and one in each other shard.</p>
      )}
      {replicas.length > 0 && <Table replicas={replicas} of={`As replica ${info.shard}/${info.replica} sees them`} />}
    </main>
  );
}

export function ShardPage({ shard, epoch, info }: { shard: string; epoch?: string; info: NodeInfo }) {
  const replicas = useReplicas(reachable(info, [shard]));
  const { reply, error } = useReply<Snapshot>("smt_getSnapshot", { shard, ...(epoch && { epoch }) }, epoch ? undefined : 1000);
  const at = (change: bigint) => `#/shard/${shard}/${BigInt(reply?.epoch ?? 0) + change}`;
  return (
    <main>
      <h1>Shard {shard}</h1>
      {reply ? (
        <section>
          <h2>{epoch ? `Epoch ${grouped(epoch)}` : "Newest state"}</h2>
          <Facts
            of={[
              ["Epoch", grouped(reply.epoch)],
              ["In accounts", <Amount of={reply.supply} />],
              ["State root", <Name of={reply.state_root} />],
              ["Header", <Name of={reply.digest} />],
              ["Signed by replicas", reply.signatures.map(({ replica }) => replica).join(", ") || "nobody: it is the genesis"],
            ]}
          />
          <p>
            {BigInt(reply.epoch) > 0n && <a href={at(-1n)}>Epoch before</a>} {epoch && <a href={at(1n)}>Next epoch</a>} {epoch && <a href={`#/shard/${shard}`}>Newest</a>}
          </p>
        </section>
      ) : <Trouble of={error} what="Its state" />}
      <Table replicas={replicas} of="Replicas" />
    </main>
  );
}
