//! First steps: start a network and pay, with the typed client, with a raw HTTP request, and across
//! shards.

use crate::bad_input::post;
use crate::support::net::{
    self, Endpoint, LONG, LONG_MS, Local, Net, Person, Process, Rng, eventually, seed, turn, wire,
};
use crate::support::times::Times;
use crate::wallet_private::user::User;
use smt_api::methods::{GetAccountHistory, GetProof};
use smt_api::schema::{self, Stage, WaitFor};
use smt_api::wire::Decimal;
use smt_harness::Signal;
use smt_ledger::{AccountProof, MAX_ACCOUNT_PROOF_BYTES};
use smt_types::{Canonical, RealChecker, ReplicaIndex, SignedPayment, SnapshotHeader};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// Prints a time beside its goal. The bound is ten times the goal, because a test machine may be
/// slow.
fn report(times: Times, what: &str, took: Duration, goal: Duration) {
    let word = if took <= goal { "met" } else { "MISSED" };
    println!(
        "{what}: {:.0} ms, goal {:.0} ms {word}",
        took.as_secs_f64() * 1e3,
        goal.as_secs_f64() * 1e3
    );
    times.check(what, took, goal * 10);
}

/// A request as any language would write it, without our client.
fn raw_http(endpoint: &Endpoint, body: &str) -> serde_json::Value {
    let (status, body) =
        post(endpoint.client.url(), "Content-Type: application/json\r\n", body.as_bytes());
    assert_eq!(status, 200, "{body}");
    let start = body.find('{').unwrap();
    let end = body.rfind('}').unwrap();
    serde_json::from_str(&body[start..=end]).unwrap_or_else(|error| panic!("{error} in {body:?}"))
}

fn raw_submit(endpoint: &Endpoint, signed: &SignedPayment, wait: &str) -> serde_json::Value {
    let payment = hex::encode(signed.to_bytes());
    let body = format!(
        r#"{{"jsonrpc":"2.0","id":"x","method":"smt_submitTransaction","params":{{"payment":"{payment}","wait":"{wait}","timeout_ms":{LONG_MS}}}}}"#
    );
    raw_http(endpoint, &body)
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn payments_reach_their_stages() {
    pay_to_each_stage(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_payments_reach_their_stages_in_time() {
    pay_to_each_stage(Times::Bounded);
}

fn pay_to_each_stage(times: Times) {
    let (turn, begin) = (turn(), Instant::now());
    let net = &Local::in_turn(turn, 3, 3, 1000).net;
    let epoch = Duration::from_millis(1000);
    let second = Duration::from_secs(1);
    let shards = net.shards();
    let first = net.sign(net.person(shards[0], 0), 0, net.person(shards[0], 1), 10);
    net.endpoints[0].pay(&first, WaitFor::Certified);
    report(
        times,
        "start to first certified payment, in process",
        begin.elapsed(),
        Duration::from_secs(5),
    );

    // Typed client, inside one shard.
    let signed = net.sign(net.person(shards[0], 0), 1, net.person(shards[0], 1), 11);
    let begin = Instant::now();
    let submitted = net.endpoints[0].submit(&signed, WaitFor::Final, LONG_MS).unwrap();
    report(times, "typed client, final", begin.elapsed(), second);
    net.check_final(&signed, &submitted);
    let submitted = net.endpoints[0].submit(&signed, WaitFor::Snapshotted, LONG_MS).unwrap();
    report(times, "typed client, snapshotted", begin.elapsed(), epoch + second);
    assert_eq!(submitted.stage, Stage::Snapshotted);

    // Raw HTTP, at an endpoint of another shard.
    let signed = net.sign(net.person(shards[1], 0), 0, net.person(shards[1], 1), 12);
    let begin = Instant::now();
    let answer = raw_submit(&net.endpoints[0], &signed, "final");
    report(times, "raw HTTP, final", begin.elapsed(), second);
    assert_eq!(answer["id"], "x", "{answer}");
    assert_eq!(answer["result"]["id"], signed.payment.id().to_string(), "{answer}");
    let receipt =
        hex::decode(answer["result"]["receipt"].as_str().unwrap_or_else(|| panic!("{answer}")))
            .unwrap();
    assert_eq!(net.verify(&receipt).unwrap().payment(), &signed);
    let answer = raw_submit(&net.endpoints[0], &signed, "snapshotted");
    report(times, "raw HTTP, snapshotted", begin.elapsed(), epoch + second);
    assert_eq!(answer["result"]["stage"], "snapshotted", "{answer}");

    // Across shards, every ordered pair.
    for from in &shards {
        for to in shards.iter().filter(|to| *to != from) {
            let (payer, payee) = (net.person(*from, 2), net.person(*to, 2));
            let entry = net.of(*from).next().unwrap();
            let seq = entry.account(payer).unwrap().next_seq.0;
            let signed = net.sign(payer, seq, payee, 13);
            let begin = Instant::now();
            let submitted = entry.submit(&signed, WaitFor::Credited, LONG_MS).unwrap();
            report(
                times,
                &format!("from shard {from} to shard {to}, credited"),
                begin.elapsed(),
                epoch * 2 + second,
            );
            assert_eq!(submitted.stage, Stage::Credited);
        }
    }
    for shard in &shards {
        net.endpoints[0].expect_account(net.person(*shard, 2), net.start_balance, 2);
    }
    net.wait_nothing_in_flight();
    net.check_same_history(3);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_receipt_verifies_offline_and_no_flipped_bit_does() {
    let net = &Local::start(3, 3, 300).net;
    let shards = net.shards();
    // A batch of several payments, so that the path has siblings.
    let (payer, payee) = (net.person(shards[1], 0), net.person(shards[2], 0));
    let payments: Vec<SignedPayment> =
        (0..5).map(|seq| net.sign(payer, seq, payee, 1 + seq)).collect();
    let outcomes = net.endpoints[0]
        .submit_all(payments.iter().map(wire).collect(), WaitFor::Final, LONG_MS)
        .unwrap();
    for (signed, outcome) in payments.iter().zip(&outcomes) {
        net.check_final(signed, outcome.result.as_ref().unwrap_or_else(|| panic!("{outcome:?}")));
    }
    let receipt = net.endpoints[4].receipt(payments[3].payment.id()).unwrap();
    assert_eq!(net.verify(&receipt).unwrap().payment(), &payments[3]);
    for bit in 0..receipt.len() * 8 {
        let mut other = receipt.clone();
        other[bit / 8] ^= 1 << (bit % 8);
        assert!(
            net.verify(&other).is_err(),
            "the receipt verifies with bit {bit} of {} flipped",
            receipt.len() * 8
        );
    }
    println!("{} bits flipped, none verifies", receipt.len() * 8);
    assert!(net.verify(&receipt[..receipt.len() - 1]).is_err(), "cut short");
}

/// Balance and header of an account as `smt_getProof` shows it, everything checked.
fn proven(net: &Net, endpoint: &Endpoint, person: &Person) -> (u64, u64) {
    let reply = eventually("a proof", net::LONG, || {
        endpoint.client.call::<GetProof>(&schema::ByAddress { address: person.text() })
    });
    let header = SnapshotHeader::from_bytes(&reply.header.0, 1 << 16).unwrap();
    assert_eq!((header.shard, header.epoch.0), (person.shard, reply.epoch.0));
    let committee =
        net.committees.iter().find(|committee| committee.shard() == person.shard).unwrap();
    assert_eq!(header.committee, committee.element());
    let mut signers = BTreeSet::new();
    for signature in &reply.signatures {
        let keys = committee.keys(ReplicaIndex(signature.replica)).unwrap();
        let signature = smt_types::header::HeaderSignature {
            replica: ReplicaIndex(signature.replica),
            ed25519: smt_types::Signature(signature.ed25519.0.clone().try_into().unwrap()),
            jub: smt_types::JubSignature(signature.jub.0.clone().try_into().unwrap()),
        };
        assert!(signature.is_valid(committee, &header.digest(), &header.poseidon(), &RealChecker));
        assert!(keys.are_possessed());
        signers.insert(signature.replica);
    }
    assert!(
        header.epoch.0 == 0 || signers.len() >= committee.quorum(),
        "{} signers",
        signers.len()
    );
    let proof = AccountProof::from_bytes(&reply.proof.0, MAX_ACCOUNT_PROOF_BYTES).unwrap();
    let shown = proof.verify(&header, &person.address).unwrap();
    assert_eq!(shown.address(), person.address);
    // The proof is worth nothing for another account or header.
    assert!(
        proof
            .verify(
                &SnapshotHeader { state: smt_types::Digest([1; 32]), ..header.clone() },
                &person.address
            )
            .is_err()
    );
    (header.epoch.0, shown.account().map_or(0, |account| account.balance.0))
}

#[test]
fn a_payment_that_has_left_memory_gets_its_receipt_again_and_its_rival_is_refused() {
    let net = &Local::start(1, 4, 100).net;
    let [payer, payee] = net.pair(net.shards()[0]);
    let [paid, rival] = [5, 6].map(|amount| net.sign(&payer, 0, &payee, amount));
    net.endpoints[0].pay(&paid, WaitFor::Snapshotted);
    let epoch = net.endpoints[0].info().unwrap().epoch.0;
    for endpoint in &net.endpoints {
        endpoint.wait_epoch(epoch + 10);
        let again = endpoint.submit(&paid, WaitFor::Final, LONG_MS).unwrap();
        assert_eq!(again.stage, Stage::Snapshotted);
        net.check_final(&paid, &again);
        let refused = endpoint.submit(&rival, WaitFor::Final, LONG_MS).unwrap_err();
        assert_eq!(refused.kind(), Some(smt_api::ErrorKind::SeqUsed));
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn every_endpoint_serves_every_shard() {
    let mut rng = Rng(seed("every_endpoint_serves_every_shard", 3));
    let net = &Local::start(3, 3, 300).net;
    let shards = net.shards();
    let mut seqs = vec![0u64; shards.len()];
    for (at, endpoint) in net.endpoints.iter().enumerate() {
        for (place, shard) in shards.iter().enumerate() {
            let (payer, payee) = (net.person(*shard, 0), net.person(shards[(place + 1) % 3], 1));
            let signed = net.sign(payer, seqs[place], payee, 5);
            seqs[place] += 1;
            let submitted = endpoint.submit(&signed, WaitFor::Final, LONG_MS).unwrap();
            let receipt = net.check_final(&signed, &submitted);
            let id = signed.payment.id();
            // The same bytes again, elsewhere: the same payment, the same answer.
            let other = &net.endpoints[(at + 4) % net.endpoints.len()];
            let again = other.submit(&signed, WaitFor::Final, LONG_MS).unwrap();
            assert_eq!((again.id, &again.shard), (submitted.id, &submitted.shard));
            net.check_final(&signed, &again);
            assert_eq!(net.verify(&receipt).unwrap().id(), id);
            // Questions about it at this endpoint.
            let found = endpoint.transaction(id).unwrap();
            assert!(net::is_final(found.stage), "{found:?}");
            assert_eq!(found.payment.amount, Decimal(5));
            assert_eq!(net.verify(&endpoint.receipt(id).unwrap()).unwrap().id(), id);
            assert_eq!(
                endpoint.account(payer).unwrap().next_seq.0,
                seqs[place],
                "payer at {}",
                endpoint.node
            );
            let snapshot = endpoint.snapshot(*shard, None).unwrap();
            assert_eq!(snapshot.shard, (*shard).into());
            proven(net, endpoint, payer);
            // The faucet pays an account of this shard that nobody has heard of.
            let newcomer = Person::in_shard(&mut rng, *shard);
            assert_eq!(
                endpoint.account(&newcomer).unwrap_err().kind(),
                Some(smt_api::ErrorKind::UnknownAccount)
            );
            let given = endpoint.faucet(&newcomer, Some(777));
            assert!(net::is_final(given.stage), "{given:?}");
            endpoint.expect_account(&newcomer, 777, 0);
        }
        net.check_cut(&eventually("a global cut", LONG, || endpoint.cut(None)));
        endpoint.info().unwrap();
    }
    // All money arrives, and every endpoint tells the same history.
    for (place, shard) in shards.iter().enumerate() {
        let paid = 5 * net.endpoints.len() as u64;
        net.endpoints[0].expect_account(
            net.person(*shard, 0),
            net.start_balance - paid,
            seqs[place],
        );
        net.endpoints[0].expect_account(net.person(*shard, 1), net.start_balance + paid, 0);
    }
    net.wait_nothing_in_flight();
    for endpoint in &net.endpoints {
        for shard in &shards {
            let payer = net.person(*shard, 0);
            let history = eventually("a history of nine payments", net::LONG, || {
                let asked = schema::AccountHistory {
                    address: payer.text(),
                    before: None,
                    after: None,
                    limit: Some(100),
                };
                let history = endpoint
                    .client
                    .call::<GetAccountHistory>(&asked)
                    .map_err(|error| error.to_string())?;
                if history.entries.len() == net.endpoints.len() {
                    Ok(history)
                } else {
                    Err(format!("{history:?}"))
                }
            });
            let mut found: Vec<u64> = history.entries.iter().map(|entry| entry.seq.0).collect();
            found.sort_unstable();
            assert_eq!(found, (0..net.endpoints.len() as u64).collect::<Vec<_>>());
            // Oldest first, with each page from another node.
            let (mut after, mut followed) = (Some(String::new()), Vec::new());
            let mut others = net.endpoints.iter().cycle();
            eventually("the same history, oldest first", net::LONG, || {
                let (address, limit) = (payer.text(), Some(4));
                let asked =
                    schema::AccountHistory { address, before: None, after: after.clone(), limit };
                let page = others.next().unwrap().client.call::<GetAccountHistory>(&asked);
                let page = page.map_err(|error| error.to_string())?;
                after = page.next;
                followed.extend(page.entries.into_iter().map(|entry| (entry.id, entry.cursor)));
                if followed.len() < history.entries.len() {
                    Err(format!("{followed:?}"))
                } else {
                    Ok(())
                }
            });
            assert!(
                followed.into_iter().eq(history
                    .entries
                    .into_iter()
                    .rev()
                    .map(|entry| (entry.id, entry.cursor)))
            );
            eventually("a proof of the final balance", net::LONG, || {
                let (epoch, balance) = proven(net, endpoint, payer);
                if balance == net.start_balance - 45 {
                    Ok(())
                } else {
                    Err(format!("{balance} at epoch {epoch}"))
                }
            });
        }
    }
    net.check_same_history(3);
}

#[test]
fn many_ask_one_faucet_at_once() {
    let mut rng = Rng(seed("many_ask_one_faucet_at_once", 4));
    let net = &Local::start(1, 3, 300).net;
    let people: Vec<Person> = (0..24).map(|_| Person::new(rng.key(), 0)).collect();
    std::thread::scope(|scope| {
        for (place, person) in people.iter().enumerate() {
            let endpoint = &net.endpoints[place % 3];
            scope.spawn(move || endpoint.faucet(person, None));
        }
    });
    for person in &people {
        net.endpoints[0].expect_account(person, smt_genesis::shape::FAUCET_DEFAULT, 0);
    }
}

#[test]
fn the_binary_takes_payments() {
    pay_at_the_binary(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_the_binary_takes_payments_within_seconds() {
    pay_at_the_binary(Times::Bounded);
}

fn pay_at_the_binary(times: Times) {
    let _turn = turn();
    let mut process = Process::start(&["--rpc-port", "0"], |_| {});
    let line = process.ready();
    let printed = process.started.elapsed();
    let net = Process::net(&line);
    let shards = net.shards();
    let signed = net.sign(net.person(shards[0], 0), 0, net.person(shards[0], 1), 1);
    net.endpoints[0].submit(&signed, WaitFor::Certified, LONG_MS).unwrap();
    report(
        times,
        "process start to first certified payment",
        process.started.elapsed(),
        Duration::from_secs(5),
    );
    println!("process start to printed keys and URLs: {:.0} ms", printed.as_secs_f64() * 1e3);
    assert_eq!(line["resumed"], false);
    assert_eq!(line["rpc"].as_array().unwrap().len(), 9);
    assert_eq!(line["keys"].as_array().unwrap().len(), 10);
    let info = net.endpoints[0].info().unwrap();
    assert_eq!(
        line["genesis"],
        info.genesis_hash.to_string(),
        "the line names the genesis the endpoints serve"
    );
    for shard in &shards {
        let signed = net.sign(net.person(*shard, 1), 0, net.person(shards[0], 2), 9);
        let begin = Instant::now();
        let answer = raw_submit(&net.endpoints[8], &signed, "final");
        report(times, "raw HTTP to the binary, final", begin.elapsed(), Duration::from_secs(1));
        let receipt =
            hex::decode(answer["result"]["receipt"].as_str().unwrap_or_else(|| panic!("{answer}")))
                .unwrap();
        assert_eq!(net.verify(&receipt).unwrap().payment(), &signed);
    }
    let user =
        User::with_seed(net.endpoints[3].client.url(), line["keys"][5]["seed"].as_str().unwrap());
    let begin = Instant::now();
    user.done(&format!("send KEY --to {} --amount 1234 --wait final", net.people[6].text()));
    report(times, "wallet as a process, final", begin.elapsed(), Duration::from_secs(1));
    let took = process.stop(Signal::INT);
    times.check("a graceful stop", took, Duration::from_secs(10));
    report(times, "graceful stop", took, Duration::from_secs(5));
}
