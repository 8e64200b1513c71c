use super::*;
use crate::header::{ChannelChanges, Leaf};
use crate::hierarchy::global_root;
use crate::{Canonical as _, DenseTime, Digest, Epoch, Lamport, NetworkId, Rules};
use proptest::prelude::*;
use std::collections::BTreeSet;

const FUNDS: u64 = 1000;

fn header(shard: ShardAddress) -> SnapshotHeader {
    SnapshotHeader {
        network: NetworkId(7),
        shard,
        epoch: Epoch(2),
        predecessor: Digest::ZERO,
        state: Digest::ZERO,
        supply: Amount(FUNDS),
        vector: Digest::ZERO,
        lamport: Lamport(0),
        dense: DenseTime { time_us: 50_000 - u64::from(shard.index()), ..DenseTime::ZERO },
        committee: Field::from_u64(1),
        next: Field::from_u64(2),
        rules: Rules::OBJECTS,
        more: Field::ZERO,
        levels: SierpinskiClock::new(shard.level()),
        links: ChannelChanges::default().digest(),
    }
}

fn headers(level: u8) -> Vec<SnapshotHeader> {
    ShardAddress::all(level).map(header).collect()
}

fn pay(headers: &mut [SnapshotHeader], from: usize, to: usize, sent: u64, received: u64) {
    let (sender, receiver) = (headers[from].shard, headers[to].shard);
    headers[from].levels.send(&sender, &receiver, sent.into()).unwrap();
    headers[from].supply.0 -= sent;
    headers[to].levels.receive(&receiver, &sender, received.into(), 1).unwrap();
    headers[to].supply.0 += received;
}

/// The claim of a triangle that has its present root as its origin.
fn claim(
    tiling: Tiling,
    all: &[SnapshotHeader],
    triangle: ShardAddress,
) -> Result<Claim, ClaimError> {
    if tiling.is_step(triangle) {
        let own = &all[tiling.indices(triangle)];
        return Claim::of_headers(tiling, root_over(own).unwrap(), own, true);
    }
    let [a, b, c] = [0, 1, 2].map(|trit| claim(tiling, all, triangle.child(trit).unwrap()));
    Claim::join([&a?, &b?, &c?])
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn payments_conserve_money_in_every_tiling(
        payments in prop::collection::vec((0..81usize, 1..81usize, 0..20u64, 0..20u64), 0..20),
    ) {
        let mut all = headers(4);
        for (from, distance, received, in_flight) in payments {
            pay(&mut all, from, (from + distance) % 81, received + in_flight, received);
        }
        for tiling in [3, 9].map(|replicas| Tiling::new(4, replicas).unwrap()) {
            let top = claim(tiling, &all, ShardAddress::ROOT).unwrap();
            prop_assert!(top.is_global(&root_over(&all).unwrap(), Amount(81 * FUNDS)));
            prop_assert_eq!((top.epochs, top.oldest_us), (162, 49_920));
            for triangle in ShardAddress::all(1) {
                let part = claim(tiling, &all, triangle).unwrap();
                prop_assert!(part.conserves(27_000) && !part.conserves(27_001));
            }
        }
    }
}

#[test]
fn nobody_receives_more_than_was_sent() {
    let tiling = Tiling::new(3, 9).unwrap();
    // Each ordered pair of siblings, inside a `Step` and in a `Join`.
    for size in [1, 3, 9] {
        for (from, to) in [(0, 1), (1, 0), (0, 2), (2, 0), (1, 2), (2, 1)] {
            let mut all = headers(3);
            pay(&mut all, size * from, size * to, 5, 6);
            pay(&mut all, size * to, size * from, 9, 0);
            assert_eq!(claim(tiling, &all, ShardAddress::ROOT), Err(ClaimError::Early));
        }
    }
}

#[test]
fn flows_of_the_highest_network_reach_its_top() {
    let tiling = Tiling::new(9, 3).unwrap();
    let triangle = ShardAddress::new(6, 728).unwrap();
    let mut own: Vec<_> = tiling.shards(triangle).map(header).collect();
    own[26].levels.levels[0][1].sent = 5;
    let claim = Claim::of_headers(tiling, Field::ZERO, &own, true).unwrap();
    let mut outside = SierpinskiClock::new(6);
    assert!(!claim.has_flows(&outside));
    outside.levels[0][1].sent = 5;
    assert!(claim.has_flows(&outside));
    assert_eq!((tiling.indices(triangle), claim.flows[5][1].sent), (19_656..19_683, 5));
    assert_eq!(
        [Tiling::new(10, 3), Tiling::new(9, 4), Tiling::new(9, 9), Tiling::new(1, 5)],
        [None; 4]
    );
}

#[test]
fn sums_that_overflow_are_errors() {
    let mut all = headers(1);
    all[0].levels.levels[0][0].sent = u128::MAX;
    assert_eq!(
        claim(Tiling::new(1, 3).unwrap(), &all, ShardAddress::ROOT),
        Err(ClaimError::Overflow)
    );
}

#[test]
fn a_padded_root_is_the_root_over_padded_leaves() {
    for level in 0..=3 {
        let all = headers(level);
        let mut leaves: Vec<Field> = all.iter().map(SnapshotHeader::poseidon).collect();
        leaves.resize(27, Leaf::padding().hash());
        assert_eq!(
            Some(Tiling::new(level, 3).unwrap().padded(root_over(&all).unwrap())),
            global_root(3, &leaves)
        );
    }
}

#[test]
fn every_byte_of_a_claim_is_in_its_hash() {
    let tiling = Tiling::new(1, 3).unwrap();
    let claim = claim(tiling, &headers(1), ShardAddress::ROOT).unwrap();
    let bytes = Claim { origin: Field::ZERO, root: Field::ZERO, ..claim }.to_bytes();
    let hash = |bytes: &[u8]| Claim::from_bytes(bytes, 489).unwrap().hash(tiling, &Field::ZERO);
    let mut hashes = BTreeSet::from([hash(&bytes)]);
    for index in 0..489 {
        let mut other = bytes.clone();
        other[index] ^= 1;
        assert!(hashes.insert(hash(&other)), "byte {index}");
    }
}

/// If a header's digest were the hash of a list of its fields, a committee of level 4 could hide
/// headers with any supply below its own.
#[test]
fn a_header_is_not_a_tree_node_at_any_level() {
    // Such a list has 46 elements at level 4. Its last two, which the committee chooses, would be
    // children of a node.
    let list: Vec<Field> = (0..46).map(Field::from_u64).collect();
    let block =
        |state, part: &[Field]| poseidon::<12>(&[&[state], part].concat().try_into().unwrap());
    let state = list[..44].chunks(11).fold(Field::from_u64(46), block);
    assert_eq!(poseidon_many(&list), node_above(&[state, list[44], list[45]]));

    let tag = Field::from_u128(0x736d_7420_6865_6164_6572);
    for level in 0..=ShardAddress::MAX_LEVEL {
        let header = header(ShardAddress::new(level, 0).unwrap());
        let leaf = header.leaf();
        let inputs = [&[tag, Field::from_u128(leaf.address)][..], &leaf.fields()].concat();
        assert_eq!(header.poseidon(), poseidon::<10>(&inputs.try_into().unwrap()), "level {level}");
        assert_ne!(
            header.poseidon(),
            SnapshotHeader { links: Digest::ZERO, ..header.clone() }.poseidon()
        );
    }
}
