//! The archive of a simulated network with faults has everything that its stores have.

use crate::support::Shard;
use smt_archive::balances::Balances;
use smt_archive::statement::Part;
use smt_archive::{Folder, Span, receipt};
use smt_consensus::stored;
use smt_ledger::history::{Reason, postings};
use smt_replica::history::{HistoryReader, archived};
use smt_sim::Options;
use smt_sim::keys::StandInChecker;
use smt_sim::world::World;
use smt_types::Address;
use smt_types::proof::Record;
use std::collections::{BTreeMap, BTreeSet};

#[test]
fn an_archive_replays_a_simulated_network() {
    replay(1..14);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn archives_replay_many_simulated_networks() {
    replay(14..150);
}

fn replay(seeds: std::ops::Range<u64>) {
    let mut seen = BTreeSet::new();
    for seed in seeds {
        let options = Options { seconds: 8, seats: Some(seed % 3 == 0), ..Options::default() };
        let mut world = World::new(seed, options);
        // A store that is pruned during the run cannot be archived after it.
        if world.faults().retained.is_some() {
            continue;
        }
        println!("replay with: {}", options.command(seed));
        world.run().unwrap();
        let stores = BTreeMap::from_iter(world.stores().map(|(node, store)| (node.shard, store)));
        for (address, store) in stores {
            check(&Shard { shape: world.shape.clone(), address, store: store.clone() }, &mut seen);
        }
    }
    let wanted = ["credits", "events", "gas", "hand-overs", "payments", "payments of objects"];
    assert!(wanted.iter().all(|kind| seen.contains(kind)), "these seeds only have {seen:?}");
}

/// Archives a shard and compares the result with its store. It adds the kinds of records that it
/// has met to `seen`.
fn check(shard: &Shard, seen: &mut BTreeSet<&str>) {
    let (archive, all) = (shard.archive(16), shard.span());
    let (folder, mut accounts) = (&archive.folder, BTreeSet::new());
    for decided in folder.read(all).map(Result::unwrap) {
        let (body, postings) =
            (&decided.body, postings(&decided.body, shard.address, folder.trust().fee));
        let segment = folder.segment_of(decided.cut.epoch()).unwrap();
        let kinds = [
            ("payments", !body.payments.is_empty()),
            ("credits", body.credits.iter().any(|credit| !shard.address.contains(&credit.payer))),
            (
                "payments of objects",
                body.credits.iter().any(|credit| credit.payer.is_object() && credit.has_money()),
            ),
            ("events", body.outcomes().any(|ran| !ran.events.is_empty())),
            ("gas", postings.iter().any(|posting| posting.reason == Reason::Gas)),
            ("hand-overs", !segment.preface().hand_overs.is_empty()),
        ];
        seen.extend(kinds.into_iter().filter(|(_, is_there)| *is_there).map(|(kind, _)| kind));
        for posting in postings.iter().filter(|posting| posting.amount > 0) {
            let is_reply = body.credits.iter().any(|it| it.payment == posting.id && it.is_reply());
            assert_eq!(posting.reason == Reason::Returned, is_reply);
        }
        accounts.extend(postings.iter().map(|posting| posting.account));
        let payment = body.payments.last().cloned().map(Record::Payment);
        let others = [
            body.credits.last().cloned().map(Record::Credit),
            body.outcomes().last().cloned().map(Record::Operation),
        ];
        for record in payment.into_iter().chain(others.into_iter().flatten()) {
            let receipt = receipt::receipt(folder, &decided, record.clone()).unwrap();
            assert_eq!(
                receipt.verify(
                    &**shard.shape.network.committee(shard.address).unwrap(),
                    &StandInChecker
                ),
                Ok(&record)
            );
        }
    }
    // This fails unless the replayed accounts are those that the header commits to.
    for epoch in [all.last / 3, all.last] {
        Balances::at(folder, epoch, &|_| true).unwrap();
    }
    check_histories(shard, folder, &accounts);
    let later = Span { first: all.last / 4 + 1, ..all };
    for account in accounts.iter().filter(|account| !account.is_object()).step_by(5) {
        Part::make(folder, *account, later, &|_| true)
            .unwrap()
            .verify(*account, &shard.trust())
            .unwrap();
    }
}

/// The keys and entries of all histories are the same in the archive and in the store.
fn check_histories(shard: &Shard, folder: &Folder, accounts: &BTreeSet<Address>) {
    // The store writes the rows of an epoch some time after its cut.
    let span = Span { first: 1, last: shard.span().last - 3 };
    let (mut reader, mut from_archive) = (HistoryReader::new(&shard.store), BTreeMap::new());
    let rows = stored::HISTORY.scan(&shard.store).rows().filter(|(key, _)| key.1.0 <= span.last);
    let from_store =
        BTreeMap::from_iter(rows.map(|(key, row)| (key, reader.entry(key, row).unwrap())));
    for decided in folder.read(span).map(Result::unwrap) {
        from_archive.extend(accounts.iter().flat_map(|account| archived(&decided, account)));
    }
    for key in from_store.keys().chain(from_archive.keys()) {
        assert_eq!(from_archive.get(key), from_store.get(key), "in shard {}", shard.address);
    }
}
