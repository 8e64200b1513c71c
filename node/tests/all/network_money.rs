//! Objects that hold money and act by themselves, in networks of replicas.

use crate::network_programs::{module, object, publish};
use crate::support::load::crashes;
use crate::support::net::{
    Caller, Endpoint, LONG, Local, Net, Person, Process, Rng, eventually, node, seed, turn,
};
use crate::support::times::Times;
use ciborium::Value;
use serde_json::json;
use smt_api::methods;
use smt_api::schema::{
    ByAddress, Direction, OperationQuery, OperationRecord, OperationsQuery, Origin, WaitFor,
};
use smt_api::wire::AddressText;
use smt_types::{Address, Bounded, Payment, ShardAddress, SignedPayment};
use std::time::{Duration, Instant, SystemTime};

fn address(text: &AddressText) -> Address {
    Address::parse(&text.0).unwrap().1
}

fn bytes(address: &Address) -> Value {
    Value::Bytes(address.0.to_vec())
}

fn now_ms() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64
}

/// A payment to an object.
fn payment(
    net: &Net,
    payer: &Person,
    seq: u64,
    to: &AddressText,
    amount: u64,
    memo: &str,
) -> SignedPayment {
    let (payee, memo) = (address(to), Bounded::truncated(memo.into()));
    Payment { payee, memo, ..net.sign(payer, seq, payer, amount).payment }.sign(&payer.key)
}

fn caller(endpoint: &Endpoint, person: &Person, object: &AddressText) -> Caller {
    Caller { object: object.clone(), ..Caller::new(endpoint, person.key.clone()) }
}

fn balance(endpoint: &Endpoint, address: &AddressText) -> u64 {
    let ask =
        || endpoint.client.call::<methods::GetAccount>(&ByAddress { address: address.clone() });
    eventually("an account", LONG, ask).balance.0
}

/// Waits until `look` gives `wanted`.
fn expect<T: PartialEq + std::fmt::Debug>(wanted: T, look: impl Fn() -> T) {
    eventually(&format!("{wanted:?}"), LONG, || match look() {
        found if found == wanted => Ok(()),
        found => Err(format!("{found:?}")),
    });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn an_escrow_between_two_shards_is_paid_released_and_refunded_by_itself() {
    let mut local = Local::start(3, 3, 250);
    let (net, wallet) = (&local.net, tempfile::tempdir().unwrap());
    let [home, away] = [0, 1].map(|index| net.shards()[index]);
    let (seller, buyer) = (net.person(home, 0).clone(), net.person(away, 0).clone());
    let (escrow, at) =
        (publish(net.at(node(home, 1)), &wallet, "escrow"), &net.at(node(away, 0)).clone());
    let stage =
        |deal| object(at, &wallet, &["call", &escrow.0, "deal", deal])["answer"]["stage"].take();
    let (start, mut buying) = (balance(at, &buyer.text()), caller(at, &buyer, &escrow));

    buying.call(at, "2", &(bytes(&seller.address), 100, 3_600));
    at.pay(&payment(net, &buyer, 0, &escrow, 99, "0"), WaitFor::Final);
    at.pay(&payment(net, &buyer, 1, &escrow, 100, "0"), WaitFor::Final);
    expect(json!("Paid"), || stage("0"));
    buying.call(at, "4", &(0,));
    at.expect_account(&seller, start + 100, 0);
    at.expect_account(&buyer, start - 100, 2);

    // The deadline, in seconds, leaves a slow machine the time to pay and to stop a replica.
    buying.call(at, "2", &(bytes(&seller.address), 70, 30));
    at.pay(&payment(net, &buyer, 2, &escrow, 70, "1"), WaitFor::Final);
    expect(json!("Paid"), || stage("1"));
    // The first sequencer is gone at the deadline, and nobody calls.
    local.stop(node(home, 0));
    at.expect_account(&buyer, start - 100, 3);
    expect((json!("Refunded"), 0), || (stage("1"), balance(at, &escrow)));

    let query = OperationsQuery { object: escrow.clone(), from: None, before: None, limit: None };
    let all = eventually("operations", LONG, || at.client.call::<methods::GetOperations>(&query))
        .operations;
    let spent =
        |ran: &OperationRecord| ran.sent.iter().flatten().map(|sent| sent.amount.0).sum::<u64>();
    let found: Vec<_> = all.iter().map(|ran| (ran.origin, spent(ran))).collect();
    let (signed, paid) = (Origin::Signed, Origin::Payment);
    assert_eq!(
        found,
        [
            (signed, 0),
            (paid, 99),
            (paid, 0),
            (signed, 100),
            (signed, 0),
            (paid, 0),
            (Origin::Schedule, 70)
        ]
    );
    let by_id = at
        .client
        .call::<methods::GetOperation>(&OperationQuery {
            id: Some(all[6].id),
            ..OperationQuery::default()
        })
        .unwrap();
    let replayed = object(at, &wallet, &["replay", &escrow.0, &by_id.ordinal.to_string()]);
    assert!(by_id.ordinal == all[6].ordinal && replayed["touched"][0].is_object(), "{replayed}");
    let history = |address: AddressText, direction| {
        let query = serde_json::from_value(json!({ "address": address })).unwrap();
        let entries =
            at.client.call::<methods::GetAccountHistory>(&query).unwrap().entries.into_iter();
        entries
            .filter(|row| row.direction == direction)
            .map(|row| (row.amount.0, row.memo.0.first().copied()))
            .collect::<Vec<_>>()
    };
    assert_eq!(history(seller.text(), Direction::In), [(100, Some(b'0'))]);
    assert_eq!(history(buyer.text(), Direction::In), [(70, Some(b'1')), (99, None)]);
    // The refund and the release may be in one epoch, within which a history is not in the order of
    // execution.
    let mut paid_out = history(escrow.clone(), Direction::Out);
    paid_out[1..].sort_unstable();
    assert_eq!(paid_out, [(70, Some(b'1')), (99, None), (100, Some(b'0'))]);
}

/// What a trader has counted: held, planned, rung, told, heard, faults.
fn counts(endpoint: &Endpoint, trader: &AddressText) -> [u64; 6] {
    let all: [u64; 8] =
        serde_json::from_value(endpoint.read(trader, "1", &json!([]))[0].take()).unwrap();
    let [held, planned, rung, told, heard, faults, ..] = all;
    [held, planned, rung, told, heard, faults]
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn kills_lose_no_money_message_or_scheduled_call() {
    let _turn = turn();
    let mut rng = Rng(seed("kills_lose_no_money_message_or_scheduled_call", 3));
    let [state, wallet] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let start = || {
        let mut process = Process::on(state.path(), &["--epoch-ms", "250"], |_| {});
        let net = Process::net(&process.ready());
        net.wait_ready();
        (process, net)
    };
    let (mut process, mut net) = start();
    let shards = net.shards();
    let people = [0, 1, 2].map(|index| net.person(shards[index], 0).clone());
    let traders = [0, 0, 1].map(|index| publish(net.at(node(shards[index], 0)), &wallet, "trader"));
    let mut callers = [0, 1, 2].map(|index| caller(&net.endpoints[0], &people[0], &traders[index]));
    let money =
        |at: &Endpoint| people.iter().map(|person| balance(at, &person.text())).sum::<u64>();
    let (total, rounds) = (money(&net.endpoints[0]), crashes(3) as u64 * 5);
    for round in 0..rounds {
        let at = &net.endpoints[rng.below(9)];
        for (index, person) in people.iter().enumerate() {
            // The last digit says whether the program accepts it, refuses, panics or runs out of
            // fuel.
            at.pay(
                &payment(&net, person, round, &traders[rng.below(3)], 100 + round % 5, ""),
                WaitFor::Final,
            );
            let [other, next] =
                [rng.below(3), (index + 1) % 3].map(|index| bytes(&address(&traders[index])));
            callers[index].call(at, "4", &(other, 0));
            callers[index].call(at, "6", &(now_ms() + rng.below(1_000) as u64, 2, 0));
            callers[index].call(at, "10", &(bytes(&person.address), [(next, rng.below(3))], 0));
        }
        if round % 5 == 4 {
            let upgrade = [
                "publish",
                "--yes",
                "--upgrade",
                &traders[0].0,
                &module("trader").display().to_string(),
            ];
            let upgraded = object(&net.endpoints[0], &wallet, &upgrade);
            // The program lets its first upgrade succeed. Later ones depend on its balance.
            assert!(
                upgraded["ok"] == true || (round > 4 && upgraded["kind"] == "upgrade_failed"),
                "{upgraded}"
            );
            std::thread::sleep(Duration::from_millis(rng.below(700) as u64));
            net.endpoints
                .iter()
                .filter_map(|at| at.cut(None).ok())
                .for_each(|cut| net.check_cut(&cut));
            process.kill();
            (process, net) = start();
        }
    }
    let at = &net.endpoints[0];
    expect([total, 6 * rounds, 6 * rounds, 3 * rounds, 3 * rounds, 0], || {
        let add = |sum: [u64; 6], counts: [u64; 6]| {
            std::array::from_fn(|index| sum[index] + counts[index])
        };
        traders.iter().map(|trader| counts(at, trader)).fold([money(at), 0, 0, 0, 0, 0], add)
    });
    for trader in &traders {
        expect(true, || counts(at, trader)[0] == balance(at, trader));
    }
    net.wait_nothing_in_flight();
    net.check_same_history(3);
}

#[test]
fn a_thousand_calls_at_one_time_all_run_beside_payments() {
    pay_beside_a_thousand_calls(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_a_thousand_calls_at_one_time_do_not_hold_up_payments() {
    pay_beside_a_thousand_calls(Times::Bounded);
}

fn pay_beside_a_thousand_calls(times: Times) {
    let local = Local::start(1, 3, 500);
    let (net, wallet) = (&local.net, tempfile::tempdir().unwrap());
    let (at, [alice, bob]) = (&net.endpoints[1], net.pair(ShardAddress::ROOT));
    let trader = publish(at, &wallet, "trader");
    let (mut planning, time) = (caller(at, &alice, &trader), now_ms() + 3_000);
    let (mut before, mut during) = (Vec::new(), Vec::new());
    std::thread::scope(|scope| {
        // On a busy machine the first calls are due before the last are scheduled. So the payments
        // do not wait for this.
        scope.spawn(|| (0..40).for_each(|_| drop(planning.call(at, "6", &(time, 25, 0)))));
        for seq in 0.. {
            let start = Instant::now();
            at.pay(&net.sign(&alice, seq, &bob, 1), WaitFor::Final);
            let took = start.elapsed();
            match counts(at, &trader)[2] {
                0 => before.push(took),
                1..1_000 => during.push(took),
                _ => break,
            }
            assert!(now_ms() < time + LONG.as_millis() as u64, "the calls do not run");
        }
    });
    println!("all calls had run after {} ms", now_ms() - time);
    for (name, took) in [("before", &mut before), ("meanwhile", &mut during)] {
        took.sort();
        println!(
            "{name}: {} payments, median {:?}, slowest {:?}",
            took.len(),
            took.get(took.len() / 2),
            took.last()
        );
    }
    assert!(
        times == Times::Unbounded || during.len() >= 5,
        "payments become final between the calls"
    );
    assert_eq!(counts(at, &trader)[2], 1_000);
}
