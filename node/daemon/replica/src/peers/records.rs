//! The table with the newest [`AddressRecord`] of each replica.
//!
//! There is at most one record per replica, of at most [`RECORD_BYTES_MAX`] bytes. The table is
//! saved in the file `addresses` in the node's state directory. That file is only a cache, so
//! losing it is harmless, and invalid records in it are ignored.

use super::record::{AddressRecord, RECORD_BYTES_MAX, RecordError, SignedRecord};
use smt_base::version::{Format, FormatError, optional};
use smt_consensus::{Network, Roster};
use smt_gossip::PeerId;
use smt_types::message::NodeId;
use smt_types::{Bounded, Canonical as _, Digest, PublicKey, ShardAddress, Signer};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Bound;
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock};

/// Maximum number of records per page.
pub const PAGE_MAX: usize = 64;
/// Name of the file in the state directory.
pub const FILE: &str = "addresses";
const FILE_RECORDS_MAX: usize = 1 << 20;
const FILE_BYTES_MAX: usize = FILE_RECORDS_MAX * RECORD_BYTES_MAX;
const FORMAT: Format = Format::new("list of addresses", 1).up_to(FILE_BYTES_MAX);

/// The known address records.
#[derive(Debug)]
pub struct Records {
    genesis_hash: Digest,
    roster: Roster,
    loopback: bool,
    /// The newest record of each replica, with the key that signed it. A record is valid only while
    /// that key holds the seat.
    newest: RwLock<BTreeMap<NodeId, (PublicKey, SignedRecord)>>,
}

impl Records {
    /// Creates an empty table. `loopback` tells whether this node uses a loopback address, and so
    /// accepts such addresses in records.
    #[must_use]
    pub fn new(genesis_hash: Digest, network: Arc<Network>, loopback: bool) -> Records {
        Records { genesis_hash, roster: Roster::new(&network), loopback, newest: RwLock::default() }
    }

    /// Uses the committees of the shared `roster` instead of only those of the genesis.
    #[must_use]
    pub fn sharing(self, roster: Roster) -> Records {
        Records { roster, ..self }
    }

    /// Decodes, verifies and adds a record from any source. Returns the record if it is newer than
    /// the stored one.
    ///
    /// # Errors
    /// [`RecordError`].
    pub fn learn(&self, bytes: &[u8]) -> Result<Option<AddressRecord>, RecordError> {
        self.take(SignedRecord::from_bytes(bytes, RECORD_BYTES_MAX)?)
    }

    /// Verifies and adds a decoded record. Returns the record if it is newer than the stored one.
    ///
    /// # Errors
    /// [`RecordError`].
    pub fn take(&self, signed: SignedRecord) -> Result<Option<AddressRecord>, RecordError> {
        if self.known(signed.record.node).as_ref() == Some(&signed) {
            // Most records that peers send are already known.
            return Ok(None);
        }
        let key = signed.check(self.genesis_hash, &self.roster, self.loopback)?;
        let record = signed.record.clone();
        Ok(self.insert_if_newer(key, signed).then_some(record))
    }

    /// Looks for signs of a second node that runs with our consensus key. Returns the record in
    /// `bytes` if it is validly signed for our seat `node`, but names a peer id other than our own,
    /// `peer`. The record need not be the newest.
    pub(super) fn rival_record(
        &self,
        node: NodeId,
        peer: PeerId,
        bytes: &[u8],
    ) -> Option<AddressRecord> {
        let signed = SignedRecord::from_bytes(bytes, RECORD_BYTES_MAX).ok()?;
        let is_other =
            signed.record.node == node && signed.record.peer().is_some_and(|other| other != peer);
        (is_other && signed.check(self.genesis_hash, &self.roster, self.loopback).is_ok())
            .then_some(signed.record)
    }

    fn known(&self, node: NodeId) -> Option<SignedRecord> {
        self.newest
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .get(&node)
            .and_then(|kept| self.current(kept))
            .cloned()
    }

    fn current<'a>(
        &self,
        (key, signed): &'a (PublicKey, SignedRecord),
    ) -> Option<&'a SignedRecord> {
        let NodeId { shard, replica } = signed.record.node;
        self.roster.newest(shard)?.seats(replica, key).then_some(signed)
    }

    fn insert_if_newer(&self, key: PublicKey, signed: SignedRecord) -> bool {
        let mut newest = self.newest.write().unwrap_or_else(PoisonError::into_inner);
        let before = newest.get(&signed.record.node).and_then(|kept| self.current(kept));
        let is_newer = before.is_none_or(|before| signed.supersedes(before, self.genesis_hash));
        if is_newer {
            newest.insert(signed.record.node, (key, signed));
        }
        is_newer
    }

    /// Returns the newest record of a replica.
    #[must_use]
    pub fn of(&self, node: NodeId) -> Option<AddressRecord> {
        self.known(node).map(|signed| signed.record)
    }

    /// Signs and stores a new record for this replica, unless its newest record already has the
    /// same peer id and addresses.
    ///
    /// The new record must supersede all earlier ones. So its sequence number is `now`
    /// (milliseconds since 1970), or the previous number plus one if the clock was set back.
    pub fn announce(
        &self,
        node: NodeId,
        peer: PeerId,
        addresses: &[SocketAddr],
        now: u64,
        signer: &dyn Signer,
    ) {
        let newest = self.of(node);
        let next = newest.as_ref().map_or(0, |record| record.sequence.saturating_add(1));
        let record = AddressRecord::new(node, peer, now.max(next), addresses);
        if !newest.is_some_and(|newest| newest.has_same_content(&record)) {
            self.insert_if_newer(signer.key(), record.sign(self.genesis_hash, signer));
        }
    }

    /// Returns up to [`PAGE_MAX`] encoded records of the replicas in `triangle`, in replica order,
    /// starting after the replica `after`.
    #[must_use]
    pub fn page(&self, triangle: ShardAddress, after: Option<NodeId>) -> Vec<Vec<u8>> {
        let newest = self.newest.read().unwrap_or_else(PoisonError::into_inner);
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let later = newest.range((from, Bound::Unbounded));
        let inside =
            later.filter(|(node, _)| node.shard.prefix(triangle.level()) == Some(triangle));
        let current = inside.filter_map(|(_, kept)| self.current(kept));
        current.take(PAGE_MAX).map(smt_types::Canonical::to_bytes).collect()
    }

    /// Loads the file, and returns the number of invalid records in it, or 1 if the file cannot be
    /// decoded at all. A record whose key has since lost its seat is skipped, but not counted.
    ///
    /// # Errors
    /// The file cannot be read, or has a later version. A missing file counts as empty.
    pub fn load(&self, dir: &Path) -> Result<usize, FormatError> {
        let Some(bytes) = optional(FORMAT.read(&dir.join(FILE)))? else { return Ok(0) };
        let Ok(kept) = Bounded::<Bounded<u8, RECORD_BYTES_MAX>, FILE_RECORDS_MAX>::from_bytes(
            &bytes,
            FILE_BYTES_MAX,
        ) else {
            return Ok(1);
        };
        Ok(kept
            .iter()
            .filter(|bytes| !matches!(self.learn(bytes), Ok(_) | Err(RecordError::Replaced(_))))
            .count())
    }

    /// Atomically replaces the file in `dir` with the records whose keys still hold their seats.
    ///
    /// # Errors
    /// The file cannot be written, or has a later version. It is then unchanged.
    pub fn save(&self, dir: &Path) -> Result<(), FormatError> {
        let newest = self.newest.read().unwrap_or_else(PoisonError::into_inner);
        let all: Vec<Vec<u8>> = newest
            .values()
            .filter_map(|kept| self.current(kept))
            .map(smt_types::Canonical::to_bytes)
            .collect();
        drop(newest);
        FORMAT.replace(&dir.join(FILE), &all.to_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_genesis::keys::ReplicaSecrets;
    use smt_genesis::{Shape, network_of};
    use smt_types::ReplicaIndex;

    struct World {
        network: Arc<Network>,
        hash: Digest,
    }

    impl World {
        fn new() -> World {
            let shape = Shape::new(3, 3, 1, 500);
            let (network, hash) = network_of(&shape.genesis()).unwrap();
            World { network: Arc::new(network), hash }
        }

        fn records(&self, loopback: bool) -> Records {
            Records::new(self.hash, self.network.clone(), loopback)
        }

        fn signed(&self, node: NodeId, key: NodeId, sequence: u64, addresses: &[&str]) -> Vec<u8> {
            let addresses: Vec<SocketAddr> =
                addresses.iter().map(|text| text.parse().unwrap()).collect();
            let record = AddressRecord::new(node, peer(node), sequence, &addresses);
            record.sign(self.hash, &ReplicaSecrets::development(1, key)).to_bytes()
        }
    }

    fn node(shard: u32, replica: u8) -> NodeId {
        NodeId { shard: ShardAddress::new(1, shard).unwrap(), replica: ReplicaIndex(replica) }
    }

    fn peer(node: NodeId) -> PeerId {
        ReplicaSecrets::development(1, node).peer_id().unwrap()
    }

    const HERE: &[&str] = &["10.0.0.1:9400", "[2001:db8::1]:9400"];

    #[test]
    fn the_newest_record_counts_in_whatever_order_they_come() {
        let world = World::new();
        let at = node(1, 2);
        let [old, new, twin] = [(5, HERE), (6, &HERE[..1]), (6, &HERE[1..])]
            .map(|(n, to)| world.signed(at, at, n, to));
        let orders =
            [[&old, &new, &twin], [&twin, &new, &old], [&new, &old, &twin], [&twin, &old, &new]];
        let ends = orders.map(|order| {
            let records = world.records(false);
            assert!(records.learn(order[0]).unwrap().is_some());
            assert!(records.learn(order[0]).unwrap().is_none(), "no news");
            order.iter().for_each(|bytes| drop(records.learn(bytes).unwrap()));
            records.of(at).unwrap()
        });
        assert_eq!(ends[0].sequence, 6);
        assert!(
            ends.iter().all(|end| *end == ends[0]),
            "two of one number leave everybody with the same"
        );
        assert_eq!(ends[0].peer(), Some(peer(at)));
    }

    #[test]
    fn a_record_that_anything_is_wrong_with_is_refused_and_changes_nothing() {
        let world = World::new();
        let records = world.records(false);
        let at = node(0, 1);
        let refused = |bytes: &[u8]| records.learn(bytes).unwrap_err();
        assert_eq!(refused(&world.signed(at, node(0, 2), 1, HERE)), RecordError::Signature(at));
        let none = node(0, 3);
        assert_eq!(refused(&world.signed(none, at, 1, HERE)), RecordError::NoSuchReplica(none));
        for bad in [
            "0.0.0.0:1",
            "10.0.0.1:0",
            "127.0.0.1:22",
            "224.0.0.1:1",
            "255.255.255.255:1",
            "[::]:1",
            "[::1]:1",
        ] {
            assert_eq!(
                refused(&world.signed(at, at, 1, &["10.0.0.1:9", bad])),
                RecordError::Address(at),
                "{bad}"
            );
        }
        assert_eq!(refused(&world.signed(at, at, 1, &[])), RecordError::Address(at));
        let good = world.signed(at, at, 1, HERE);
        for bit in 0..good.len() * 8 {
            let mut bad = good.clone();
            bad[bit / 8] ^= 1 << (bit % 8);
            assert!(records.learn(&bad).is_err(), "bit {bit}");
        }
        assert!(records.learn(&good[..good.len() - 1]).is_err());
        assert!(records.learn(&[&good[..], &[0]].concat()).is_err());
        assert!(records.learn(&vec![0; RECORD_BYTES_MAX + 1]).is_err());
        assert!(records.page(ShardAddress::ROOT, None).is_empty());
        let foreign = Records::new(Digest([3; 32]), world.network.clone(), false);
        assert_eq!(foreign.learn(&good), Err(RecordError::Signature(at)), "of another genesis");
        assert!(records.learn(&good).unwrap().is_some());
        assert!(good.len() < RECORD_BYTES_MAX);
        // A node on the loopback address finds others there.
        assert!(
            world
                .records(true)
                .learn(&world.signed(at, at, 1, &["127.0.0.1:22"]))
                .unwrap()
                .is_some()
        );
    }

    #[test]
    fn what_we_say_of_ourselves_counts_before_all_we_have_said() {
        let world = World::new();
        let records = world.records(false);
        let (at, signer) = (node(2, 0), ReplicaSecrets::development(1, node(2, 0)));
        let here: Vec<SocketAddr> = HERE.iter().map(|text| text.parse().unwrap()).collect();
        // Signed with a fast clock, and learned from others after the store was lost.
        records.learn(&world.signed(at, at, 900, &["10.9.9.9:1"])).unwrap();
        records.announce(at, peer(at), &here, 500, &signer);
        let said = records.of(at).unwrap();
        assert_eq!((said.sequence, said.multiaddrs().len()), (901, 2));
        records.announce(at, peer(at), &here, 5_000, &signer);
        assert_eq!(records.of(at).unwrap().sequence, 901, "nothing new to say");
        records.announce(at, PeerId::random(), &here, 5_000, &signer);
        assert_eq!(records.of(at).unwrap().sequence, 5_000);
        assert!(
            world
                .records(false)
                .learn(&records.page(ShardAddress::ROOT, None)[0])
                .unwrap()
                .is_some()
        );
    }

    #[test]
    fn pages_and_the_file_hold_all_and_damage_costs_what_it_hits() {
        let world = World::new();
        let records = world.records(false);
        let all: Vec<NodeId> =
            (0..3).flat_map(|shard| (0..3).map(move |replica| node(shard, replica))).collect();
        all.iter().for_each(|at| drop(records.learn(&world.signed(*at, *at, 1, HERE)).unwrap()));
        assert_eq!(
            (
                records.page(ShardAddress::ROOT, None).len(),
                records.page(ShardAddress::ROOT, Some(all[3])).len(),
                records.page(ShardAddress::ROOT, Some(all[8])).len()
            ),
            (9, 5, 0)
        );
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(world.records(false).load(dir.path()).unwrap(), 0);
        records.save(dir.path()).unwrap();
        let again = world.records(false);
        assert_eq!(again.load(dir.path()).unwrap(), 0);
        assert_eq!(again.page(ShardAddress::ROOT, None), records.page(ShardAddress::ROOT, None));
        let file = dir.path().join(FILE);
        let mut bytes = std::fs::read(&file).unwrap();
        let last = bytes.len() - 1;
        bytes[last] ^= 1;
        std::fs::write(&file, &bytes).unwrap();
        let most = world.records(false);
        assert_eq!(
            (most.load(dir.path()).unwrap(), most.page(ShardAddress::ROOT, None).len()),
            (1, 8)
        );
        std::fs::write(&file, &bytes[..last]).unwrap();
        let none = world.records(false);
        assert_eq!(
            (none.load(dir.path()).unwrap(), none.page(ShardAddress::ROOT, None).len()),
            (1, 0)
        );
    }
}
