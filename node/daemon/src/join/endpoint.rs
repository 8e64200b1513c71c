//! Fetches the genesis and the bootnodes for `smt-node join`, from an endpoint that is not trusted.
//!
//! The bootnodes are taken from signed [address records](AddressRecord).

use anyhow::{Context as _, bail, ensure};
use smt_api::methods::{GetHandOvers, GetNodeInfo, GetPeers};
use smt_api::schema::{Empty, GenesisReply, HandOversQuery};
use smt_api::wire::HexBytes;
use smt_api::{Client, ClientError};
use smt_base::output::say;
use smt_client::EndpointUrl;
use smt_consensus::{Network, Roster};
use smt_genesis::network_of;
use smt_gossip::PeerAddr;
use smt_replica::peers::record::{RECORD_BYTES_MAX, RecordError};
use smt_replica::peers::records::PAGE_MAX;
use smt_replica::peers::{AddressRecord, SignedRecord};
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::{Canonical as _, Digest, Genesis, RealChecker, ShardAddress};
use std::collections::BTreeSet;

/// The maximum number of replicas to use as bootnodes. The node stays connected to them.
const BOOTNODES_MAX: usize = 8;

/// A genesis that has been verified against the hash that the user has given.
pub(crate) struct Verified {
    pub(crate) file: Vec<u8>,
    pub(crate) genesis: Genesis,
    pub(crate) network: Network,
    pub(crate) hash: Digest,
}

impl Verified {
    pub(crate) fn new(file: Vec<u8>, hash: Digest) -> anyhow::Result<Verified> {
        let genesis = Genesis::from_bytes(&file, MAX_GENESIS_BYTES)
            .context("it is no genesis file that this release can read")?;
        let (network, found) = network_of(&genesis)?;
        ensure!(found == hash, "its hash is {found}, but --genesis-hash is {hash}");
        Ok(Verified { file, genesis, network, hash })
    }
}

/// Returns the genesis with this hash. It prefers the one that the node has `kept` from an earlier
/// run, then the one `given` by the user, and then the endpoint's.
///
/// An endpoint that belongs to another network is an error only at the first start, so that no
/// endpoint can keep a node from restarting.
pub(crate) fn genesis(
    url: &str,
    reply: Result<GenesisReply, ClientError>,
    hash: Digest,
    kept: Option<Verified>,
    given: Option<Verified>,
) -> anyhow::Result<Verified> {
    match check_reported_hash(url, &reply, hash) {
        Err(error) if kept.is_some() => say(&format!("warning: {error}")),
        claim => claim?,
    }
    kept.or(given).map_or_else(|| genesis_from_reply(url, reply, hash), Ok)
}

/// Fails if the endpoint reports a genesis hash other than `hash`. An endpoint that has not
/// answered passes this check.
fn check_reported_hash(
    url: &str,
    reply: &Result<GenesisReply, ClientError>,
    hash: Digest,
) -> anyhow::Result<()> {
    if let Some(found) =
        reply.as_ref().ok().map(|reply| Digest(reply.hash.0)).filter(|found| *found != hash)
    {
        bail!(
            "{url} belongs to another network: it reports genesis hash {found}, but \
             --genesis-hash is {hash}. Check both with the network's founders, and never take the \
             hash from the endpoint"
        );
    }
    Ok(())
}

fn genesis_from_reply(
    url: &str,
    reply: Result<GenesisReply, ClientError>,
    hash: Digest,
) -> anyhow::Result<Verified> {
    let Some(HexBytes(file)) = reply.context("cannot fetch the genesis")?.file else {
        bail!(
            "{url} does not send the genesis file; get it from the founders and add --genesis FILE"
        );
    };
    Verified::new(file, hash)
        .with_context(|| format!("{url} has sent a false genesis; use another endpoint"))
}

/// Returns the URL of a development network's faucet, for a node that joins it through `url`.
///
/// Every endpoint of `smt-node dev` has a faucet, and a follower names one. All clients will see
/// the result, so `url` is not used if it has a path or a query, which may contain a token.
pub(crate) fn faucet_url(client: &Client, url: &EndpointUrl) -> Option<EndpointUrl> {
    let info = client.call::<GetNodeInfo>(&Empty {}).ok();
    if let Some(named) = info.and_then(|info| info.faucet_url) {
        return named.parse().ok();
    }
    let (_scheme, place) = url.as_str().split_once("://")?;
    (!place.trim_end_matches('/').contains(['/', '?'])).then(|| url.clone())
}

/// Fetches the addresses of replicas, and keeps those that the replica itself has signed. Replicas
/// of `shard` come first.
pub(crate) fn bootnodes(
    client: &Client,
    of: &Verified,
    shard: ShardAddress,
) -> anyhow::Result<Vec<PeerAddr>> {
    let reply =
        client.call::<GetPeers>(&Empty {}).context("cannot fetch the addresses of replicas")?;
    let roster = Roster::new(&of.network);
    let learn_seats = |shard: ShardAddress| {
        let reply = client.call::<GetHandOvers>(&HandOversQuery { shard: shard.into() }).ok()?;
        let hand_overs = smt_api::convert::hand_overs(&reply).ok()?;
        hand_overs
            .iter()
            .try_for_each(|hand_over| roster.take(hand_over, &RealChecker).ok().map(drop))
    };
    let chosen = choose(signed_records(&reply.bootnodes, of.hash, &roster, learn_seats), shard);
    ensure!(
        !chosen.is_empty(),
        "{} has sent no address that a replica of this network has signed; use another endpoint, \
         or add --bootnode",
        client.url()
    );
    Ok(chosen)
}

/// Decodes address records and returns those with a valid signature.
///
/// The callback `learn_seats` fetches a shard's hand-overs and adds them to `roster`. Once it has
/// failed for one shard, it is not called for the others.
fn signed_records(
    records: &[HexBytes],
    hash: Digest,
    roster: &Roster,
    learn_seats: impl Fn(ShardAddress) -> Option<()>,
) -> Vec<AddressRecord> {
    let decode = |bytes: &HexBytes| SignedRecord::from_bytes(&bytes.0, RECORD_BYTES_MAX).ok();
    let records: Vec<SignedRecord> = records.iter().take(PAGE_MAX).filter_map(decode).collect();
    // `true` accepts loopback addresses too. `choose` drops them if there are better ones.
    let check = |signed: &SignedRecord| signed.check(hash, roster, true);
    // A signature may fail because the seat has changed keys since genesis, so fetch the hand-overs
    // of those shards and check again.
    let unknown =
        records.iter().filter(|signed| matches!(check(signed), Err(RecordError::Signature(_))));
    let shards: BTreeSet<ShardAddress> = unknown.map(|signed| signed.record.node.shard).collect();
    shards.into_iter().try_for_each(learn_seats);
    records.into_iter().filter(|signed| check(signed).is_ok()).map(|signed| signed.record).collect()
}

fn choose(mut records: Vec<AddressRecord>, shard: ShardAddress) -> Vec<PeerAddr> {
    // A loopback address helps only if the whole network runs on this machine. So prefer the
    // records that other machines can dial, which is what `is_plain(false)` tests.
    if records.iter().any(|record| record.is_plain(false)) {
        records.retain(|record| record.is_plain(false));
    }
    // Keep the newest record of each replica. List `shard` first, and then alternate between the
    // other shards.
    records.sort_by_key(|record| {
        (record.node.shard != shard, record.node.replica, record.node, !record.sequence)
    });
    records.dedup_by_key(|record| record.node);
    let addresses = |record: &AddressRecord| {
        let peer = record.peer();
        record.multiaddrs().into_iter().filter_map(move |addr| Some(PeerAddr { peer: peer?, addr }))
    };
    records.iter().take(BOOTNODES_MAX).flat_map(addresses).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_api::describe::Describe as _;
    use smt_genesis::Shape;
    use smt_genesis::keys::ReplicaSecrets;
    use smt_types::message::NodeId;
    use std::cell::Cell;

    fn network(seed: u64) -> Verified {
        let genesis = Shape::new(1, 3, seed, 500).genesis();
        let (network, hash) = network_of(&genesis).unwrap();
        Verified { file: genesis.to_bytes(), genesis, network, hash }
    }

    #[test]
    fn only_a_file_with_the_hash_is_taken_whatever_the_endpoint_claims() {
        let (ours, theirs) = (network(1), network(2));
        let told = |hash: Digest, file: Option<&[u8]>| {
            let example = serde_json::from_value(GenesisReply::example()).unwrap();
            let reply = GenesisReply {
                hash: hash.into(),
                file: file.map(|file| HexBytes(file.to_vec())),
                ..example
            };
            genesis("URL", Ok(reply), ours.hash, None, None)
                .map(|found| found.file)
                .map_err(|error| format!("{error:#}"))
        };
        assert_eq!(told(ours.hash, Some(&ours.file)).as_ref(), Ok(&ours.file));
        for (claim, words) in [(theirs.hash, "another network"), (ours.hash, "false genesis")] {
            let error = told(claim, Some(&theirs.file)).unwrap_err();
            assert!(
                [words, &ours.hash.to_hex(), &theirs.hash.to_hex()]
                    .iter()
                    .all(|w| error.contains(w)),
                "{error}"
            );
        }
        assert!(told(ours.hash, Some(b"junk")).unwrap_err().contains("no genesis file"));
        assert!(told(ours.hash, None).unwrap_err().contains("--genesis FILE"));
    }

    #[test]
    fn an_endpoint_of_another_network_stops_only_the_first_start() {
        let (hash, foreign) =
            (network(1).hash, || Ok(serde_json::from_value(GenesisReply::example()).unwrap()));
        assert!(genesis("URL", foreign(), hash, None, Some(network(1))).is_err());
        assert_eq!(genesis("URL", foreign(), hash, Some(network(1)), None).unwrap().hash, hash);
    }

    #[test]
    fn only_addresses_that_their_replica_has_signed_are_dialled() {
        let (ours, nodes) = (network(1), Shape::new(1, 3, 1, 500).nodes());
        let record = |node: NodeId, seed: u64, sequence: u64, addr: &str| {
            let secrets = ReplicaSecrets::development(seed, node);
            let record = AddressRecord::new(
                node,
                secrets.peer_id().unwrap(),
                sequence,
                &[addr.parse().unwrap()],
            );
            HexBytes(record.sign(ours.hash, &secrets).to_bytes())
        };
        let records = [
            HexBytes(b"junk".to_vec()),
            record(nodes[0], 2, 9, "192.0.2.66:1"),
            record(nodes[1], 2, 9, "192.0.2.66:1"),
            record(nodes[1], 1, 1, "192.0.2.1:1"),
            record(nodes[1], 1, 2, "192.0.2.2:1"),
            record(nodes[2], 1, 1, "127.0.0.1:1"),
        ];
        let asked = Cell::new(0);
        let learn_seats = |_| {
            asked.set(asked.get() + 1);
            Some(())
        };
        let signed = signed_records(&records, ours.hash, &Roster::new(&ours.network), learn_seats);
        let chosen: Vec<String> =
            choose(signed, ShardAddress::ROOT).iter().map(|at| at.addr.to_string()).collect();
        assert_eq!((chosen, asked.get()), (vec!["/ip4/192.0.2.2/tcp/1".to_owned()], 1));
    }
}
