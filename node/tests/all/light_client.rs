//! `smt-node light` with files of running networks: their dates, and links between them.

use crate::support::net::{Local, Net};
use crate::support::prover::{Prover, Reader, wait_proven};
use serde_json::{Value, json};
use smt_api::schema::WaitFor;
use smt_types::{Canonical as _, Payment, PaymentId, Seq, ShardAddress, SnapshotHeader};
use smt_verify::{PROOF_FILE_BYTES, ProofFile};
use std::fs;

/// The first account of the first shard pays. Returns once every replica of the shard has a proof
/// of that.
fn pay_and_prove(
    net: &Net,
    prover: &Prover,
    seq: u64,
    amount: u64,
) -> (PaymentId, Vec<SnapshotHeader>) {
    let first = &net.endpoints[0];
    let [alice, bob] = net.pair(first.node.shard);
    let signed = net.sign(&alice, seq, &bob, amount);
    first.pay(&signed, WaitFor::Snapshotted);
    (signed.payment.id(), prover.prove_until(0, first.info().unwrap().epoch.0))
}

fn time(header: &SnapshotHeader) -> Value {
    json!(header.dense.time_us.to_string())
}

/// Tests of the explorer and of the WebAssembly module read this file. With `SMT_WRITE_VECTORS`
/// set, the test writes it.
#[test]
fn the_stored_proof_is_that_of_the_tests_genesis() {
    let local = Local::start(3, 3, 1000);
    let first = &local.net.endpoints[0];
    let header = |shard| {
        SnapshotHeader::from_bytes(&first.snapshot(shard, Some(0)).unwrap().header.0, 1 << 16)
            .unwrap()
    };
    let proof = Prover::at(first).of_headers(&ShardAddress::all(1).map(header).collect::<Vec<_>>());
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/vectors/genesis.bundle");
    if std::env::var_os("SMT_WRITE_VECTORS").is_some() {
        fs::write(file, &proof).unwrap();
    }
    assert!(
        fs::read(file).unwrap() == proof,
        "a key or format has changed: run this test with SMT_WRITE_VECTORS=1"
    );
}

#[test]
fn an_account_is_audited_in_a_network_of_one_shard() {
    let local = Local::start(1, 3, 300);
    let (net, first) = (&local.net, &local.net.endpoints[0]);
    let (prover, alice) = (Prover::at(first), net.person(first.node.shard, 0).text());
    let reader = Reader::new(&prover);
    prover.prove();
    reader.fetch(first, &format!("--account {alice} --out old"));
    // A cancellation takes a seq too, so the audit needs it.
    let key = &net.person(first.node.shard, 0).key;
    let cancellation =
        Payment::cancellation(net.network, key.public(), Seq(0), smt_client::new_id());
    first.pay(&cancellation.clone().sign(key), WaitFor::Final);
    let (id, _) = pay_and_prove(net, &prover, 1, 25);
    reader.fetch(first, "--after old --out new");
    for (id, file) in [(cancellation.id(), "cancellation"), (id, "payment")] {
        reader.fetch(first, &format!("--payment {id} --after new --out {file}"));
    }
    assert_eq!(reader.check("audit old new cancellation payment").unwrap()["paid"], "25");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn spent_money_cannot_be_shown_under_a_later_date() {
    let local = Local::start(3, 3, 300);
    let (net, first) = (&local.net, &local.net.endpoints[0]);
    let (prover, alice) = (Prover::at(first), net.person(first.node.shard, 0).text());
    let reader = Reader::new(&prover);
    let file = |name: &str| reader.folder.path().join(name);
    prover.prove();
    let before = prover.prove_until(0, 2);
    reader.fetch(first, &format!("--account {alice} --out before"));
    let (_, after) = pay_and_prove(net, &prover, 0, net.start_balance);
    reader.fetch(first, &format!("--account {alice} --out honest"));
    let honest = reader.check("verify honest").unwrap();
    assert_eq!(
        (&honest["account"]["balance"], &honest["time_us"], &honest["old"]),
        (&json!("0"), &time(&after[0]), &json!(false))
    );

    // The payer proves a cut in which only another shard has moved on, and keeps the old path.
    let mixed = [before[0].clone(), after[1].clone(), before[2].clone()];
    let mut made =
        [&prover.of_headers(&mixed), &fs::read(file("before")).unwrap()[PROOF_FILE_BYTES..]]
            .concat();
    let sibling = PROOF_FILE_BYTES + 1 + before[0].to_bytes().len();
    made[sibling..sibling + 32].copy_from_slice(after[1].poseidon().as_bytes());
    fs::write(file("made"), made).unwrap();
    let shown = reader.check("verify made").unwrap();
    assert_eq!(shown["account"]["balance"], net.start_balance.to_string());
    assert_eq!(shown["time_us"], time(&before[0]));
    reader.refuses("verify made --after honest", "the earlier file already shows epoch");

    // Without a path, the oldest header dates a proof.
    reader.fetch(first, "--out whole");
    let oldest = after.iter().min_by_key(|header| header.dense.time_us).unwrap();
    let shown = reader.check("verify whole").unwrap();
    assert_eq!((&shown["time_us"], &shown["old"]), (&time(oldest), &json!(false)));
    let mut stale = after.clone();
    stale[2].dense.time_us -= 2 * 3_600_000_000;
    fs::write(file("stale"), prover.of_headers(&stale)).unwrap();
    let shown = reader.check("verify stale").unwrap();
    assert_eq!((&shown["time_us"], &shown["old"]), (&time(&stale[2]), &json!(true)));
    let mut redated = ProofFile::from_bytes(&prover.of_headers(&stale)).unwrap();
    redated.state.oldest_us = oldest.dense.time_us;
    fs::write(file("redated"), redated.to_bytes()).unwrap();
    reader.refuses("verify redated", "the proof does not verify");
    reader.refuses("verify honest --after whole", "whole shows no account, payment or object");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_file_whose_dates_are_far_apart_is_refused_unless_the_reader_allows_it() {
    let local = Local::start(3, 3, 300);
    let (net, first) = (&local.net, &local.net.endpoints[0]);
    let (prover, alice) = (Prover::at(first), net.person(first.node.shard, 0).text());
    let reader = Reader::new(&prover);
    let file = |name: &str| reader.folder.path().join(name);
    prover.prove();
    prover.prove_until(1, 1);
    prover.prove_until(2, 1);
    let headers = prover.prove_until(0, 1);
    reader.fetch(first, &format!("--account {alice} --out honest"));

    // The prover keeps a header of the last shard that is two hours old.
    let mut stale = headers.clone();
    stale[2].dense.time_us -= 2 * 3_600_000_000;
    let mut made =
        [&prover.of_headers(&stale), &fs::read(file("honest")).unwrap()[PROOF_FILE_BYTES..]]
            .concat();
    let sibling = PROOF_FILE_BYTES + 1 + headers[0].to_bytes().len() + 32;
    made[sibling..sibling + 32].copy_from_slice(stale[2].poseidon().as_bytes());
    fs::write(file("made"), made).unwrap();
    for words in [
        "verify made",
        "verify made --max-gap 1h",
        "verify honest --after made",
        "audit honest made",
    ] {
        reader.refuses(words, "allow the gap with --max-gap");
    }
    for gap in ["3h", "any"] {
        let shown = reader.check(&format!("verify made --max-gap {gap}")).unwrap();
        assert_eq!(
            (&shown["time_us"], &shown["oldest_us"], &shown["old"]),
            (&time(&headers[0]), &time(&stale[2]), &json!(true))
        );
    }
    let audited = reader.check("audit honest made --max-gap any").unwrap();
    assert_eq!((&audited["after"]["oldest_us"], &audited["old"]), (&time(&stale[2]), &json!(true)));
}

/// The replicas run twice from one genesis, so their keys sign two histories.
#[test]
#[ignore = "slow: scripts/test networks"]
fn a_later_state_that_lacks_a_payment_of_the_earlier_one_is_refused() {
    let local = Local::start(3, 3, 300);
    let (net, first) = (&local.net, &local.net.endpoints[0]);
    let (prover, alice) = (Prover::at(first), net.person(first.node.shard, 0).text());
    let reader = Reader::new(&prover);
    prover.prove();
    reader.fetch(first, &format!("--account {alice} --out genesis"));
    let (_, paid) = pay_and_prove(net, &prover, 0, 25);
    reader.fetch(first, "--after genesis --out old");
    reader.check("verify old --after genesis").unwrap();

    // The true history goes on. A node of another shard serves it too.
    let (id, later) = pay_and_prove(net, &prover, 1, 7);
    wait_proven(&net.endpoints, &later);
    let far = net.endpoints.last().unwrap();
    reader.fetch(far, "--after old --out new");
    let shown = reader.check("verify new --after old").unwrap();
    assert_eq!(
        (&shown["account"]["next_seq"], &shown["after"]["epoch"]),
        (&json!("2"), &json!(paid[0].epoch.0.to_string()))
    );
    reader.refuses("verify new --after genesis", "has no link to epoch 0");
    reader.fetch(first, &format!("--account {alice} --out unlinked"));
    reader.refuses("verify unlinked --after old", "has no link");
    let stranger = net.person(far.node.shard, 0).text();
    let refused =
        reader.try_fetch(far, &format!("--account {stranger} --after old --out none")).unwrap_err();
    assert!(refused.contains("another shard"), "{refused}");

    prover.prove_until(0, later[0].epoch.0 + 1);
    reader.fetch(first, &format!("--payment {id} --after new --out payment"));
    reader.fetch(first, &format!("--payment {id} --out unlinked-payment"));
    let audited = reader.check("audit payment new old").unwrap();
    assert_eq!((&audited["paid"], &audited["after"]["time_us"]), (&json!("7"), &time(&later[0])));
    reader.refuses("audit old unlinked payment", "later file does not continue the earlier one");
    reader.refuses(
        "audit old new unlinked-payment",
        "unlinked-payment, of seq 1, is not linked to the account's later file",
    );
    assert_eq!(reader.check("audit old new payment payment").unwrap()["paid"], "7");
    drop(local);

    // In the other history the payer has paid less with the same seq, so the account alone looks
    // like a continuation.
    let fork = Local::start(3, 3, 300);
    let (net, first) = (&fork.net, &fork.net.endpoints[0]);
    let prover = Prover::at(first);
    prover.prove();
    pay_and_prove(net, &prover, 0, 1);
    prover.prove_until(0, paid[0].epoch.0 + 1);
    reader.fetch(first, "--after old --out forked");
    assert_eq!(reader.check("verify forked").unwrap()["account"]["next_seq"], "1");
    reader.refuses(
        "verify forked --after old",
        "differs from that of the earlier file: the shard has forked",
    );
    reader.refuses("audit old forked", "the shard has forked");
}
