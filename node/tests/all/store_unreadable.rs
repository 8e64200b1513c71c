//! A row that cannot be decoded never counts as absent.

use crate::support::join::{Home, Network, Running, SEED, pay};
use crate::support::net::{Endpoint, LONG, Process, eventually, turn};
use smt_api::methods::GetAccountHistory;
use smt_api::schema::AccountHistory;
use smt_consensus::stored::{LOCKS, PRUNED};
use smt_harness::Signal;
use smt_store::disk::Disk;
use smt_store::{Column, Durability, KeyRange, Order, Store, StoreContext, WriteSet};
use smt_types::message::NodeId;
use smt_types::{Epoch, ShardAddress};
use std::sync::Arc;

fn context() -> StoreContext {
    StoreContext::new(4 << 20, 1 << 20)
}

fn put(store: &Store, column: Column, key: &[u8], value: &[u8]) {
    let mut set = WriteSet::new();
    set.put(column, key, value);
    store.commit(set, Durability::Synced).unwrap();
}

#[test]
fn after_an_unreadable_key_or_value_no_thread_can_commit() {
    for key in [&[7; 40][..], &[7; 39]] {
        let dir = tempfile::tempdir().unwrap();
        let store = Arc::new(Store::open(dir.path(), &context(), b"replica").unwrap());
        put(&store, Column::Lock, key, b"not a payment");
        let mut disk = Disk::new(store.clone());
        disk.push([PRUNED.put((), &Epoch(5))]);
        assert!(LOCKS.scan(&*store).first().is_none());
        let errors = [
            store.check_reads().unwrap_err(),
            disk.commit(Durability::Buffered).unwrap_err(),
            // Even a step without writes must not send its messages.
            disk.commit(Durability::Buffered).unwrap_err(),
            store.commit_if(WriteSet::new(), || true).unwrap_err(),
            store.commit_in_parts(&mut std::iter::empty(), &|| true).unwrap_err(),
        ];
        for error in errors {
            assert!(error.to_string().contains("column Lock cannot be decoded"), "{error}");
        }
        assert_eq!(PRUNED.get(&*store, ()), None);
    }
}

/// Opens the store of a stopped replica.
pub(crate) fn store_of(home: &Home, node: NodeId) -> Store {
    let identity = Store::identity(&home.state(node)).unwrap().unwrap();
    Store::open(&home.state(node), &context(), &hex::decode(identity).unwrap()).unwrap()
}

fn all_rows(store: &Store) -> Vec<Vec<smt_store::Entry>> {
    let rows =
        |column: &Column| store.scan(*column, &KeyRange::all(), Order::Ascending, usize::MAX);
    Column::ALL.iter().map(|column| rows(column).unwrap()).collect()
}

#[test]
fn a_replica_stops_at_an_unreadable_row_and_names_its_column() {
    let _turn = turn();
    let home = Home::made("1", 4, SEED, 300, "");
    let nodes = home.nodes();
    let (gateway, victim) = (nodes[0], nodes[3]);
    let mut network = Network::start(&home);
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, gateway, &alice, 0, &bob);
    let query = AccountHistory { address: bob.text(), limit: None, before: None, after: None };
    eventually("the payment is indexed", LONG, || {
        match net.at(victim).client.call::<GetAccountHistory>(&query) {
            Ok(page) if page.entries.len() == 1 => Ok(()),
            answer => Err(format!("{answer:?}")),
        }
    });
    network.running.remove(&victim).unwrap().process.stop(Signal::TERM);
    let start = || home.run(victim, &[&network.running[&gateway].peer]);

    // The replica needs these rows to start. It writes nothing.
    for (column, key) in [(Column::Lock, vec![7; 40]), (Column::Proposal, vec![])] {
        let store = store_of(&home, victim);
        let mut undo = WriteSet::new();
        match store.get(column, &key).unwrap() {
            Some(value) => undo.put(column, &key, value),
            None => undo.delete(column, &key),
        }
        put(&store, column, &key, b"damaged");
        let before = all_rows(&store);
        drop(store);
        let named = format!("column {column:?} cannot be decoded");
        Process::spawn(start()).refused(&[&named]);
        let mut check = home.command("db check --genesis");
        check.arg(home.path("net/genesis.bin")).arg("--state").arg(home.state(victim));
        let checked = check.output().unwrap();
        assert!(
            !checked.status.success() && String::from_utf8_lossy(&checked.stdout).contains(&named)
        );
        let store = store_of(&home, victim);
        assert!(all_rows(&store) == before);
        store.commit(undo, Durability::Synced).unwrap();
    }

    // Only a client's query reads this one. The client does not get an empty history.
    let store = store_of(&home, victim);
    for (key, _) in store.scan(Column::History, &KeyRange::all(), Order::Ascending, 9).unwrap() {
        put(&store, Column::History, &key, b"damaged");
    }
    drop(store);
    let mut running = Running::start(start());
    let endpoint = Endpoint::new(victim, running.rpc.clone());
    eventually("the query stops the replica", LONG, || {
        let error = endpoint.client.call::<GetAccountHistory>(&query).unwrap_err();
        let has_read = running.process.errors().contains("column History cannot be decoded");
        if has_read { Ok(()) } else { Err(error) }
    });
    assert!(!running.process.ended(LONG).0.success());
}
