//! A state taken over from others: whole, in any order, and with every alteration refused.

use crate::common::{NETWORK, Owner, Random, genesis, keys, owners, value};
use crate::store::Store;

use smt_consensus::ports::{Column, Known, Ledger, Write};
use smt_ledger::objects::trie_key;
use smt_ledger::snapshot::{
    Assembly, Coverage, MAX_CHUNK_BYTES, Manifest, Opening, Outbox, SnapshotError, StateChunk, Tree,
};
use smt_ledger::{GenesisState, ShardLedger};
use smt_trie::KeyPath;
use smt_types::credit::{Parcel, Stretch};
use smt_types::cut::{CutVote, Decision, Phase, PhaseCertificate};
use smt_types::header::CertifiedHeader;
use smt_types::{
    Address, Amount, Bounded, Canonical, Committee, CutValue, Digest, Epoch, RealChecker,
    ReplicaIndex, ShardAddress, Signature, Signer, SnapshotHeader, Succession, View,
};

const HERE: ShardAddress = ShardAddress::new(1, 0).unwrap();
const THERE: ShardAddress = ShardAddress::new(1, 2).unwrap();

/// A shard at its second cut, and what its committee has signed for it.
struct World {
    committee: Committee,
    ledger: ShardLedger,
    certified: CertifiedHeader,
    decision: Decision,
    owners: Vec<Vec<Owner>>,
}

fn certify(header: SnapshotHeader, changes: smt_types::header::ChannelChanges) -> CertifiedHeader {
    let signatures =
        [0, 2].map(|index| header.sign(ReplicaIndex(index), &keys(HERE.index(), index)));
    CertifiedHeader { header, changes, signatures: Bounded::new(signatures.to_vec()).unwrap() }
}

fn decide(committee: &Committee, value: CutValue) -> Decision {
    let vote = |index: u8| {
        let mut vote = CutVote {
            committee: committee.digest(),
            epoch: value.epoch,
            view: View(0),
            phase: Phase::Commit,
            value: value.digest(),
            replica: ReplicaIndex(index),
            signature: Signature([0; 64]),
        };
        vote.signature = keys(HERE.index(), index).sign(&vote.digest());
        (vote.replica, vote.signature)
    };
    let votes = Bounded::new(vec![vote(1), vote(2)]).unwrap();
    let (epoch, digest) = (value.epoch, value.digest());
    let commits = PhaseCertificate {
        committee: committee.digest(),
        epoch,
        view: View(0),
        phase: Phase::Commit,
        value: digest,
        votes,
    };
    Decision { value, commits }
}

impl World {
    /// With `count` accounts beside those of the owners.
    fn new(count: usize) -> World {
        World::with_rows(count, Vec::new())
    }

    /// With these rows of objects too.
    fn with_rows(count: usize, rows: Vec<Write>) -> World {
        let owners = owners(1, 2);
        let mut random = Random::new(5);
        let mut accounts: Vec<(Address, Amount)> =
            owners[0].iter().map(|owner| (owner.address, Amount(1000))).collect();
        while accounts.len() < count + 2 {
            let address = Address([(); 32].map(|()| u8::try_from(random.below(256)).unwrap()));
            if address.shard(1) == HERE {
                accounts.push((address, Amount(u64::try_from(random.below(1 << 20)).unwrap())));
            }
        }
        let genesis = genesis(1, accounts);
        let committees = genesis.check().unwrap();
        let mut header = GenesisState::build(&genesis, &committees).unwrap().headers[0].clone();
        let mut store = Store::default();
        store.write(ShardLedger::genesis(&genesis, HERE).unwrap().0.writes());
        store.write(rows);
        let mut ledger = ShardLedger::open(HERE, &store).unwrap();
        let mut changes = smt_types::header::ChannelChanges::default();
        let committee = committees.into_iter().next().unwrap();
        let mut last = value(HERE, 1, &[], &[]);
        for epoch in 1..=2 {
            let payment = owners[0][0].pay(epoch - 1, owners[2][0].address, epoch);
            last = CutValue { base: last.digest(), ..value(HERE, epoch, &[], &[]) };
            let (_, snapshot) =
                ledger.decide(&last, &[Known::from(&payment)], &[], &mut Vec::new()).unwrap();
            changes = snapshot.changes;
            header = SnapshotHeader {
                epoch: Epoch(epoch),
                predecessor: header.digest(),
                state: snapshot.state,
                supply: snapshot.supply,
                lamport: last.lamport,
                dense: last.dense,
                levels: snapshot.levels,
                links: changes.digest(),
                ..header
            };
        }
        let decision = decide(&committee, last);
        World { certified: certify(header, changes), committee, ledger, decision, owners }
    }

    fn manifest(&mut self) -> Manifest {
        self.ledger.hold();
        self.ledger.held().unwrap().manifest(self.certified.clone(), self.decision.clone())
    }

    fn verify(&self, manifest: &Manifest) -> Result<(), SnapshotError> {
        manifest.verify(&self.succession(), &RealChecker)
    }

    fn succession(&self) -> Succession {
        Succession::new(self.committee.clone().into())
    }
}

const OBJECT: Address = Address([9; 32]);

/// Rows of one object, with keys that `is_wanted`.
fn rows(count: usize, value_bytes: usize, is_wanted: impl Fn(&[u8]) -> bool) -> Vec<Write> {
    let keys = (1u32 << 31..).map(u32::to_be_bytes).filter(|key| is_wanted(key)).take(count);
    let value = |key: [u8; 4]| Some(vec![key[3]; value_bytes]);
    keys.map(|key| Write {
        column: Column::Object,
        key: [&OBJECT.0[..], &key].concat(),
        value: value(key),
    })
    .collect()
}

/// All chunks, one after the other.
fn chunks(ledger: &ShardLedger, manifest: &Manifest) -> Vec<StateChunk> {
    let (mut coverage, mut chunks) = (Coverage::new(manifest.clone()), Vec::new());
    while let Some((tree, path)) = coverage.first_missing() {
        let chunk = ledger.held_chunk(tree, &path).unwrap();
        coverage.take(&chunk, Some((tree, path))).unwrap();
        chunks.push(chunk);
    }
    chunks
}

#[test]
fn a_state_comes_over_in_any_order_while_the_shard_goes_on() {
    for count in [0, 1, 20_000] {
        let mut world = World::with_rows(count, rows(count / 2, 10, |_| true));
        let manifest = world.manifest();
        world.verify(&manifest).unwrap();
        assert_eq!(
            Manifest::from_bytes(&manifest.to_bytes(), smt_ledger::snapshot::MAX_MANIFEST_BYTES)
                .unwrap(),
            manifest
        );
        let (want, root) = (world.ledger.writes(), world.ledger.state_root());
        // Later cuts change accounts that are still to be read.
        let payment = world.owners[0][0].pay(2, world.owners[0][1].address, 500);
        world
            .ledger
            .decide(&value(HERE, 3, &[], &[]), &[Known::from(&payment)], &[], &mut Vec::new())
            .unwrap();
        assert_ne!(world.ledger.state_root(), root);

        let mut chunks = chunks(&world.ledger, &manifest);
        let mut assembly = Assembly::new(manifest);
        assert_eq!(chunks.len() > 2, count == 20_000);
        Random::new(9).shuffle(&mut chunks);
        for chunk in &chunks {
            assert!(assembly.coverage().first_missing().is_some());
            assembly.take(chunk).unwrap();
            // Twice takes no more memory.
            assembly.take(chunk).unwrap();
        }
        let coverage = assembly.coverage();
        assert_eq!((coverage.first_missing(), coverage.percent()), (None, 100));
        assert_eq!(Tree::ALL.map(|tree| coverage.count(tree)), [count + 2, count / 2]);
        let (_, ledger) = assembly.finish(smt_types::Limits::DEVELOPMENT, None).unwrap();
        assert_eq!((ledger.writes(), ledger.epoch()), (want, Epoch(2)));
        world.ledger.release();
        assert!(
            world.ledger.held().is_none()
                && world.ledger.held_chunk(Tree::Accounts, &KeyPath::new(&[0; 32])).is_none()
        );
    }
}

#[test]
fn a_store_has_the_old_state_until_the_last_write_set_of_the_new_one() {
    let mut store = Store::default();
    store.write(World::with_rows(3_000, rows(7, 1, |_| true)).ledger.writes());
    // Each state is smaller than the one before, and lands where a crash has left a part of
    // another.
    for (accounts, count) in [(1_100, 5), (0, 2)] {
        let mut old = ShardLedger::open(HERE, &store).unwrap();
        let (payer, mut writes) = (&owners(1, 2)[0][0], Vec::new());
        let payment = payer.pay(2, payer.address, 1);
        old.decide(&value(HERE, 3, &[], &[]), &[Known::from(&payment)], &[], &mut writes).unwrap();
        store.write(writes);
        let root = |store: &Store| ShardLedger::open(HERE, store).unwrap().state_root();
        let mut lost = World::with_rows(2_100, rows(9, 3, |_| true)).ledger;
        lost.move_beside(&store).unwrap();
        store.write(lost.bulk().take(11).collect());
        assert_eq!(root(&store), old.state_root());

        let mut new = World::with_rows(accounts, rows(count, 2, |_| true)).ledger;
        store.write(ShardLedger::spare_rows(HERE, &store).unwrap().collect());
        new.move_beside(&store).unwrap();
        store.write(new.bulk().collect());
        assert_eq!(root(&store), old.state_root());
        store.write(new.replacing());
        assert_eq!(root(&store), new.state_root());
        store.write(ShardLedger::spare_rows(HERE, &store).unwrap().collect());
        let is_row = |(column, _): &&(Column, Vec<u8>)| {
            [Column::Object, Column::SecondObject].contains(column)
        };
        assert_eq!(
            (root(&store), store.0.keys().filter(is_row).count()),
            (new.state_root(), count)
        );
    }
}

#[test]
fn rows_that_crowd_one_part_of_the_trie_still_fit_into_answers() {
    let mut world = World::with_rows(0, rows(120, 64 << 10, |key| trie_key(&OBJECT, key)[0] == 0));
    let manifest = world.manifest();
    let chunks = chunks(&world.ledger, &manifest);
    assert_eq!(chunks.iter().map(|chunk| chunk.rows.len()).sum::<usize>(), 120);
    assert!(chunks.iter().all(|chunk| chunk.to_bytes().len() <= MAX_CHUNK_BYTES));
}

#[test]
fn a_manifest_with_anything_altered_is_refused() {
    let mut world = World::new(10);
    let manifest = world.manifest();
    let altered = |change: &dyn Fn(&mut Manifest)| {
        let mut manifest = manifest.clone();
        change(&mut manifest);
        world.verify(&manifest).unwrap_err()
    };
    assert!(
        matches!(altered(&|manifest| manifest.opening.parts.accounts.0[0] ^= 1), SnapshotError::Part { part, .. } if part.contains("state"))
    );
    assert!(matches!(
        altered(&|manifest| manifest.opening.channels = Default::default()),
        SnapshotError::Part { part: "outboxes", .. }
    ));
    assert!(matches!(
        altered(&|manifest| manifest.history = smt_trie::History::new()),
        SnapshotError::Part { part: "history", .. }
    ));
    assert!(matches!(
        altered(&|manifest| manifest.opening.certified.header.supply.0 += 1),
        SnapshotError::Header(_)
    ));
    let other =
        decide(&world.committee, CutValue { base: Digest([1; 32]), ..value(HERE, 3, &[], &[]) });
    assert!(matches!(
        altered(&|manifest| manifest.decision = other.clone()),
        SnapshotError::Decision
    ));
    // Each byte counts: another value, another vote, another signature.
    let bytes = manifest.decision.to_bytes();
    for at in (0..bytes.len()).step_by(3) {
        let mut bytes = bytes.clone();
        bytes[at] ^= 1;
        let Ok(decision) = Decision::from_bytes(&bytes, 1 << 20) else { continue };
        assert!(
            matches!(
                altered(&|manifest| manifest.decision = decision.clone()),
                SnapshotError::Decision
            ),
            "byte {at}"
        );
    }
    // Of a genuine header, opened for another shard's sake.
    let Opening { certified, parts, channels } = manifest.opening.clone();
    assert_eq!(certified.header.network, NETWORK);
    Opening { certified, parts, channels }.verify(&world.succession(), &RealChecker).unwrap();
}

#[test]
fn of_a_closed_committee_only_the_closing_state_is_taken() {
    let mut world = World::new(10);
    let manifest = world.manifest();
    let signed = |header: SnapshotHeader| {
        let mut manifest = manifest.clone();
        manifest.opening.certified = certify(header, world.certified.changes.clone());
        manifest
    };
    // Seat 1 is replaced with this epoch; seats 0 and 2 sign.
    let closed = |epoch: u64| {
        let (mut succession, new) = (world.succession(), keys(HERE.index(), 7));
        let (old, new) = (keys(HERE.index(), 1).key(), new.prove());
        let next = succession
            .after(&smt_types::SeatChange { seat: ReplicaIndex(1), old, new }, Epoch(epoch + 1))
            .unwrap();
        let closing = signed(SnapshotHeader {
            epoch: Epoch(epoch),
            next: next.element(),
            ..world.certified.header.clone()
        });
        let CertifiedHeader { header, signatures, .. } = closing.opening.certified.clone();
        let members = Bounded::truncated(next.members().to_vec());
        succession
            .push(&smt_types::HandOver { header, signatures, members }, &RealChecker)
            .unwrap();
        (succession, closing)
    };
    let (succession, closing) = closed(2);
    closing.verify(&succession, &RealChecker).unwrap();
    assert!(matches!(
        manifest.verify(&succession, &RealChecker),
        Err(SnapshotError::Closed(Epoch(2)))
    ));
    assert!(matches!(
        manifest.verify(&closed(3).0, &RealChecker),
        Err(SnapshotError::Closed(Epoch(3)))
    ));
    assert!(
        manifest.verify(&closed(1).0, &RealChecker).is_err(),
        "the old committee has signed on"
    );

    let (succession, _) = closed(1);
    let element = succession.newest().element();
    let later = signed(SnapshotHeader {
        committee: element,
        next: element,
        ..world.certified.header.clone()
    });
    later.opening.verify(&succession, &RealChecker).unwrap();
    assert!(
        matches!(later.verify(&succession, &RealChecker), Err(SnapshotError::Decision)),
        "votes under the old name"
    );
    assert!(matches!(world.verify(&later), Err(SnapshotError::Unknown(Epoch(2)))));

    let newer =
        signed(SnapshotHeader { rules: smt_types::Rules(999), ..world.certified.header.clone() });
    assert!(world.verify(&newer).unwrap_err().to_string().contains("follows rules 999"));
}

#[test]
fn false_chunks_leave_nothing_behind_and_gaps_are_seen() {
    let mut world = World::with_rows(5_000, rows(5_000, 10, |_| true));
    let manifest = world.manifest();
    let (all, mut assembly) = (chunks(&world.ledger, &manifest), Assembly::new(manifest.clone()));
    for tree in Tree::ALL {
        let mut coverage = Coverage::new(manifest.clone());
        let chunks: Vec<&StateChunk> = all.iter().filter(|chunk| chunk.tree == tree).collect();
        let (start, length) = (coverage.start(tree).0, chunks[0].to_bytes().len());
        for at in [0, 5, 6, 45, length / 2, length - 60, length - 1] {
            let mut bytes = chunks[0].to_bytes();
            bytes[at] ^= 1;
            let Ok(chunk) = StateChunk::from_bytes(&bytes, MAX_CHUNK_BYTES) else { continue };
            assert!(coverage.take(&chunk, Some((tree, start))).is_err(), "byte {at}");
        }
        // A row too few, or one too many.
        let mut rows = chunks[0].rows.to_vec();
        if rows.pop().is_none() {
            rows.push((vec![1], vec![1]));
        }
        let altered = StateChunk { rows: Bounded::truncated(rows), ..chunks[0].clone() };
        assert!(matches!(coverage.take(&altered, None), Err(SnapshotError::Rows)));
        assert!(matches!(
            coverage.take(chunks[1], Some((tree, start))),
            Err(SnapshotError::Position)
        ));
        assert_eq!((coverage.count(tree), coverage.missing(tree, &start)), (0, Some(start)));
        for chunk in chunks.iter().skip(usize::from(tree == Tree::Objects)) {
            assembly.take(chunk).unwrap();
        }
    }
    assert_eq!(assembly.coverage().first_missing(), Some((Tree::Objects, KeyPath::new(&[0; 32]))));
    assert!((50..100).contains(&assembly.coverage().percent()));
    assert!(matches!(
        assembly.finish(smt_types::Limits::DEVELOPMENT, None),
        Err(SnapshotError::Incomplete)
    ));
}

#[test]
fn credits_on_their_way_come_along_and_false_ones_do_not() {
    let mut world = World::new(3);
    let manifest = world.manifest();
    let mut store = Store::default();
    let mut ledger =
        ShardLedger::genesis(&genesis(1, vec![(world.owners[0][0].address, Amount(1000))]), HERE)
            .unwrap()
            .0;
    for epoch in 1..=2 {
        let payment = world.owners[0][0].pay(epoch - 1, world.owners[2][0].address, epoch);
        let mut writes = Vec::new();
        ledger
            .decide(&value(HERE, epoch, &[], &[]), &[Known::from(&payment)], &[], &mut writes)
            .unwrap();
        store.write(writes);
    }
    let parcels =
        smt_consensus::stored::stretch(&store, smt_consensus::stored::OUTBOX, THERE, 0, 2)
            .unwrap()
            .0
            .to_vec();
    assert_eq!(parcels.len(), 2);
    let stretch = |parcels: &[Parcel]| Stretch(Bounded::truncated(parcels.to_vec()));
    let outbox = |destination, consumed| Outbox {
        destination,
        consumed,
        shown_by: Some(world.certified.clone()),
    };
    let verify = |outbox: Outbox| outbox.verify(&manifest, &world.succession(), &RealChecker);
    for consumed in [0, 1] {
        let mut backlog = verify(outbox(THERE, consumed)).unwrap();
        assert_eq!(backlog.missing(), consumed..2);
        backlog.take(&stretch(&parcels[usize::from(consumed > 0)..])).unwrap();
        assert!(backlog.missing().is_empty());
    }
    let mut richer = parcels[1].credits().to_vec();
    richer[0].amount.0 += 1;
    let richer = [parcels[0].clone(), Parcel::new(parcels[0].after(), richer).unwrap()];
    let with_more = [parcels.clone(), richer.to_vec()].concat();
    let mut backlog = verify(outbox(THERE, 0)).unwrap();
    for wrong in [&parcels[..1], &parcels[1..], &richer, &with_more, &[]] {
        assert!(matches!(backlog.take(&stretch(wrong)), Err(SnapshotError::Outbox(THERE))));
        assert_eq!(backlog.missing(), 0..2);
    }
    assert!(matches!(verify(outbox(HERE, 0)), Err(SnapshotError::Outbox(HERE))));
}
