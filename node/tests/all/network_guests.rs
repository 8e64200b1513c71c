//! Guests' calls at the gateway, `smt_simulate` and `smt_getResources`, on networks with prices.

use crate::network_programs::object;
use crate::support::join::{Home, Network, SEED};
use crate::support::net::{
    Caller, Endpoint, LONG, LONG_MS, Net, Process, Rng, cbor, eventually, from_cbor, turn,
};
use crate::support::socket::Socket;
use serde_json::{Value, json};
use smt_api::methods::{GetOperation, GetResources, Simulate};
use smt_api::schema::{
    self, GasInfo, HolderQuery, OperationQuery, OperationResult, SimulateQuery, WaitFor,
};
use smt_api::wire::{AddressText, Decimal, HexBytes};
use smt_api::{ClientError, ErrorKind, RpcError};
use smt_attacks::{Source, while_fuel};
use smt_harness::{Signal, output, probe};
use smt_ledger::objects::{KeyValue, gas_memo, registry_of};
use smt_types::gas::{CALL_GAS, FEE_GAS};
use smt_types::{
    Address, Bounded, Canonical as _, Operation, Payer, Payment, ShardAddress, SignedOperation,
};
use std::process::Command;
use std::time::{Duration, Instant};

const STRANGER: &str = "192.0.2.1";
const HONEST: &str = "192.0.2.2";

/// What each purchase costs, in fees.
const FEES: u64 = 2_000;

/// Lets a test choose the address of each client.
fn behind_proxy(command: &mut Command) {
    command.env("SMT_RPC_PROXIES", "127.0.0.1");
}

/// A shard of three processes, where a fee is one base unit.
fn priced() -> (Home, Network, Net) {
    let home = Home::empty("1", 3);
    let flags =
        "--epoch-ms 200 --accounts 10 --balance 1000000 --public-limits --fee 1 --unit-price 100";
    output(&mut home.genesis(&format!("--seed {SEED} {flags}"))).unwrap();
    let network = Network::start_with(&home, |_, command| behind_proxy(command));
    network.wait_meshed();
    let net = network.net();
    (home, network, net)
}

fn gas(at: &Endpoint, address: &AddressText) -> GasInfo {
    eventually("the gas", LONG, || {
        at.client.call::<GetResources>(&HolderQuery { address: address.clone(), shard: None })
    })
    .gas
}

/// Buys gas in the endpoint's shard, with a payer's payment number `seq`.
fn buy(net: &Net, at: &Endpoint, seq: u64, holder: &AddressText) {
    let (shard, fee) = (at.node.shard, at.info().unwrap().limits.prices.unwrap().fee.0);
    let payer = net.person(shard, 0);
    let memo = Bounded::new(gas_memo(&Address::parse(&holder.0).unwrap().1).into_bytes()).unwrap();
    let payment = Payment {
        payee: registry_of(shard),
        memo,
        ..net.sign(payer, seq, payer, FEES * fee).payment
    };
    at.pay(&payment.sign(&payer.key), WaitFor::Final);
    eventually("the gas arrives", LONG, || {
        Some(()).filter(|()| gas(at, holder).balance.0 > 0).ok_or("not yet")
    });
}

#[track_caller]
fn refusal(result: Result<OperationResult, ClientError>) -> RpcError {
    match result {
        Err(ClientError::Rpc(error)) => error,
        other => panic!("{other:?}"),
    }
}

#[track_caller]
fn assert_tried(error: &RpcError, kind: ErrorKind) {
    assert!(
        error.kind == kind && !error.retryable && !error.details.contains_key("ordinal"),
        "{error:?}"
    );
    assert_eq!(error.details["tried"], "true");
}

fn send(socket: &mut Socket, id: u64, signed: &SignedOperation, timeout_ms: u32) {
    socket.send(
        id,
        "smt_submitOperation",
        json!({ "operation": HexBytes(signed.to_bytes()), "timeout_ms": timeout_ms }),
    );
}

fn kind(reply: &Value) -> &str {
    reply["error"]["data"]["kind"].as_str().unwrap_or("none")
}

/// A call of the table that costs about two million gas, in a lane of its own.
fn costly(caller: &Caller, lane: u64) -> SignedOperation {
    Caller { lane, ..caller.clone() }.sign("put", &json!(["long", format!("{lane:030000}")]))
}

#[test]
fn a_sponsor_pays_only_for_guests_calls_that_pass_their_trial() {
    let _turn = turn();
    let (home, network, net) = priced();
    let (_follower, following) = network.follower(&home, ShardAddress::ROOT, |_| {});
    let (at, mut guest) = (&net.endpoints[0], Caller::new(&following, Rng(1).key()));
    // A later expiry would cost more than a simulation tells.
    guest.expires_us = at.info().unwrap().time_us.0 + smt_types::operation::CALL_US;
    let (table, first) = (guest.object.clone(), guest.sign("add", &json!(["n", 1])));
    let empty = refusal(following.operate(&first));
    assert!(
        empty.kind == ErrorKind::NoGas && !empty.retryable && empty.message.contains("object fund"),
        "{empty}"
    );

    buy(&net, at, 0, &table);
    let full = gas(at, &table);
    assert_eq!((full.balance.0, full.kept.0, &full.sponsor), (FEES * FEE_GAS, 0, &table));
    assert_eq!(full.guests_allowance.0, 10 * full.guests_rate.0 + CALL_GAS);
    let method = KeyValue::method("add").unwrap();
    let query = SimulateQuery {
        object: table.clone(),
        method,
        arguments: cbor(&json!(["n", 1])),
        fuel: None,
    };
    let forecast = following.client.call::<Simulate>(&query).unwrap();
    assert_eq!(
        (from_cbor(&forecast.answer.unwrap()), forecast.price),
        (json!(1), Some(Decimal(1)))
    );
    let starved =
        at.client.call::<Simulate>(&SimulateQuery { fuel: Some(Decimal(1)), ..query }).unwrap();
    assert_eq!((starved.answer, starved.error.unwrap().kind), (None, ErrorKind::OutOfFuel));

    // None of these uses the seq, or any gas.
    for endpoint in [at, &following] {
        assert_tried(
            &refusal(endpoint.operate(&guest.sign("add", &json!(["n"])))),
            ErrorKind::InvalidArguments,
        );
        assert_tried(
            &refusal(endpoint.operate(&guest.sign("99", &json!([])))),
            ErrorKind::NoSuchMethod,
        );
        assert_eq!(
            refusal(endpoint.operate(&guest.sign("get", &json!(["n"])))).kind,
            ErrorKind::NoGas
        );
        let forged = SignedOperation { signature: first.signature, ..guest.sign("99", &json!([])) };
        assert_eq!(refusal(endpoint.operate(&forged)).kind, ErrorKind::BadSignature);
        let tight = Operation { fuel: forecast.fuel.0, ..first.operation.clone() }.sign(&guest.key);
        assert!(refusal(endpoint.operate(&tight)).message.contains("twice the fuel"));
    }
    let done = following.operate(&first).unwrap();
    assert_eq!((from_cbor(&done.answer), done.guest), (json!(1), Some(true)));
    let record = |id| {
        let query = OperationQuery {
            id: Some(id),
            object: Some(table.clone()),
            ..OperationQuery::default()
        };
        eventually("the record", LONG, || at.client.call::<GetOperation>(&query))
    };
    let (cost, payer) = (record(done.id).gas.unwrap().0, record(done.id).payer);
    assert_eq!((full.balance.0 - gas(at, &table).balance.0, payer), (cost, None));
    assert!(cost.abs_diff(forecast.gas.0) < cost / 5, "{cost} instead of {}", forecast.gas);
    assert_eq!(probe::metrics(at.client.url(), "smt_gas_spent_total").unwrap()[0].1, cost as f64);

    // Seq 2 would succeed now, but it is tried only after seq 1, which makes it fail.
    let mut socket = Socket::open(following.client.url());
    send(
        &mut socket,
        2,
        &Caller { seq: 2, ..guest.clone() }.sign("add", &json!(["n", 1])),
        LONG_MS,
    );
    send(&mut socket, 9, &Caller { seq: 9, ..guest.clone() }.sign("add", &json!(["n", 1])), 100);
    assert_eq!(socket.next()["error"]["data"]["details"]["next_seq"], "1");
    guest.seq = 1;
    guest.call(at, "put", &json!(["n", "text"]));
    let error: RpcError = serde_json::from_value(socket.next()["error"].take()).unwrap();
    assert_tried(&error, ErrorKind::Refused);
    assert_eq!(error.details["refusal"], "not_a_number");

    // The first call would fail a trial now, but its bytes get its outcome everywhere.
    net.endpoints
        .iter()
        .chain([&following])
        .for_each(|endpoint| assert_eq!(endpoint.operate(&first).unwrap(), done));
    for expires_us in [guest.expires_us, guest.expires_us + 2_000_000] {
        let again = Caller { seq: 0, expires_us, ..guest.clone() }.sign("add", &json!(["n", 2]));
        assert_eq!(refusal(at.operate(&again)).kind, ErrorKind::SeqUsed);
    }
    let expired = Caller { expires_us: at.info().unwrap().time_us.0 - 1, ..guest.clone() }
        .sign("99", &json!([]));
    assert_eq!(refusal(at.operate(&expired)).kind, ErrorKind::OperationExpired);

    // A caller that pays for itself is not tried, and pays for its failure.
    let rich = net.person(ShardAddress::ROOT, 1);
    let operation = Caller::new(at, rich.key.clone()).sign("99", &json!([])).operation;
    let own = Operation { payer: Payer::Caller, ..operation }.sign(&rich.key);
    assert_eq!(refusal(at.operate(&own)).kind, ErrorKind::NoGas);
    buy(&net, at, 1, &rich.text());
    assert!(refusal(at.operate(&own)).details.contains_key("ordinal"));
    let (paid, left) = (record(own.operation.id().0.into()), gas(at, &rich.text()));
    assert_eq!(
        (paid.payer, paid.gas.unwrap().0),
        (Some(schema::Payer::Caller), FEES * FEE_GAS - left.balance.0)
    );
    assert_eq!((left.guests_rate.0, left.guests_allowance.0), (0, 0));
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_stranger_gets_only_a_share_of_the_guests_rate_and_a_waiting_call_keeps_its_place() {
    let _turn = turn();
    let (home, mut network, net) = priced();
    let (_follower, following) = network.follower(&home, ShardAddress::ROOT, behind_proxy);
    let (at, guest) = (&net.endpoints[0], Caller::new(&following, Rng(1).key()));
    buy(&net, at, 0, &guest.object);
    let mut lanes = 0..;
    let mut call = |socket: &mut Socket, timeout_ms| {
        let signed = costly(&guest, lanes.next().unwrap());
        send(socket, 1, &signed, timeout_ms);
        (socket.next(), signed)
    };
    for endpoint in [at, &following] {
        let [mut stranger, mut honest] =
            [STRANGER, HONEST].map(|ip| Socket::through_proxy(endpoint.client.url(), ip));
        let mut replies = (0..300).map(|_| call(&mut stranger, LONG_MS).0);
        let refused = replies.find(|reply| kind(reply) != "none").unwrap();
        assert!(
            kind(&refused) == "rate_used_up" && refused["error"]["data"]["retryable"] == true,
            "{refused}"
        );
        assert!(refused["error"]["data"]["details"]["retry_after_ms"].is_string(), "{refused}");
        assert_eq!(call(&mut honest, LONG_MS).0["result"]["guest"], true);
    }

    // Without a quorum, calls stay in the pool. They count against the share at once, and sending
    // one again is not refused for that.
    let mut signal = |signal| {
        network.running.values_mut().skip(1).for_each(|other| other.process.signal(signal))
    };
    let mut socket = Socket::through_proxy(at.client.url(), "192.0.2.3");
    signal(Signal::STOP);
    let (reply, waiting) = call(&mut socket, 500);
    assert_eq!(kind(&reply), "timeout");
    assert!((0..100).any(|_| kind(&call(&mut socket, 50).0) == "rate_used_up"));
    send(&mut socket, 1, &waiting, 200);
    assert_eq!(kind(&socket.next()), "timeout");
    signal(Signal::CONT);
    eventually("the call runs", LONG, || at.operate(&waiting));
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_sponsor_does_not_pay_for_the_copies_of_a_call_that_succeeds_only_once() {
    const COPIES: u64 = 40;
    let _turn = turn();
    let (_home, mut network, net) = priced();
    let (at, guest) = (&net.endpoints[0], Caller::new(&net.endpoints[0], Rng(1).key()));
    buy(&net, at, 0, &guest.object);

    // Without a quorum, all copies are tried before the first one runs. The sum overflows from the
    // second on.
    let mut signal = |signal| {
        network.running.values_mut().skip(1).for_each(|other| other.process.signal(signal))
    };
    let mut socket = Socket::open(at.client.url());
    signal(Signal::STOP);
    for lane in 0..COPIES {
        let copy = Caller { lane, ..guest.clone() }.sign("add", &json!(["n", i64::MAX]));
        send(&mut socket, lane, &copy, LONG_MS);
    }
    assert_eq!(socket.within(Duration::from_millis(700)), None);
    signal(Signal::CONT);

    let replies: Vec<Value> = (0..COPIES).map(|_| socket.next()).collect();
    let tried =
        replies.iter().filter(|reply| reply["error"]["data"]["details"]["tried"] == "true").count();
    let ran = replies.iter().filter(|reply| kind(reply) == "none").count();
    // A client's trials run on up to three threads at once.
    assert!(ran == 1 && tried as u64 >= COPIES - 3, "{replies:?}");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn another_shard_forwards_trials_and_simulations_as_the_key_that_has_logged_in() {
    let (_turn, state) = (turn(), tempfile::tempdir().unwrap());
    let mut process = Process::on(
        state.path(),
        &["--shards", "3", "--epoch-ms", "300", "--public-limits"],
        |_| {},
    );
    let net = Process::net(&process.ready());
    let (home, far) = (&net.endpoints[0], &net.endpoints[8]);
    let guest = Caller::new(home, Rng(1).key());
    buy(&net, home, 0, &guest.object);
    assert_tried(&refusal(far.operate(&guest.sign("99", &json!([])))), ErrorKind::NoSuchMethod);
    assert_eq!(far.operate(&guest.sign("add", &json!(["n", 1]))).unwrap().guest, Some(true));
    assert!(gas(far, &guest.object).balance.0 > 0);

    // Only a key itself may release its gas, and simulating that releases nothing.
    let (info, rich) = (home.info().unwrap(), net.person(home.node.shard, 1));
    buy(&net, home, 1, &rich.text());
    let arguments = cbor(&[ciborium::Value::Bytes(rich.address.0.to_vec())]);
    let method = smt_types::registry::RegistryMethod::ReleaseGas as u32;
    let query = SimulateQuery { object: info.registry, method, arguments, fuel: None };
    assert_eq!(
        far.client.call::<Simulate>(&query).unwrap().error.unwrap().details["refusal"],
        "not_owner"
    );
    far.client.log_in(&rich.key, smt_types::Digest(info.genesis_hash.0)).unwrap();
    eventually("the release would succeed", LONG, || {
        far.client.call::<Simulate>(&query).unwrap().answer.ok_or("no")
    });
    assert_eq!(gas(home, &rich.text()).balance.0, FEES * FEE_GAS);
    let long = SimulateQuery { arguments: HexBytes(vec![0; (64 << 10) + 1]), ..query };
    assert_eq!(
        far.client.call::<Simulate>(&long).unwrap_err().kind(),
        Some(ErrorKind::InvalidParams)
    );
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_network_without_prices_tries_nothing_and_a_closed_one_simulates_nothing() {
    let (_turn, state) = (turn(), tempfile::tempdir().unwrap());
    let mut process =
        Process::on(state.path(), &["--shards", "1", "--epoch-ms", "200", "--closed"], |_| {});
    let at = &Process::endpoints(&process.ready())[0];
    let caller = Caller::new(at, Rng(1).key());
    assert!(refusal(at.operate(&caller.sign("99", &json!([])))).details.contains_key("ordinal"));
    assert_eq!(
        at.operate(&Caller { seq: 1, ..caller.clone() }.sign("get", &json!(["n"]))).unwrap().guest,
        None
    );
    let query = SimulateQuery {
        object: caller.object,
        method: 1,
        arguments: cbor(&["a", "b"]),
        fuel: None,
    };
    assert_eq!(
        at.client.call::<Simulate>(&query).unwrap_err().kind(),
        Some(ErrorKind::AccessDenied)
    );
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_a_flood_of_costly_false_calls_costs_no_gas_and_delays_no_honest_guest() {
    const CALLS: u64 = 40;
    let (_turn, wallet) = (turn(), tempfile::tempdir().unwrap());
    let (home, network, net) = priced();
    let (_follower, following) = network.follower(&home, ShardAddress::ROOT, behind_proxy);
    // Method 1 fails after as much fuel as a proof takes. Method 2 succeeds.
    let (at, [path, key]) =
        (&net.endpoints[0], ["program.wasm", "owner.key"].map(|name| wallet.path().join(name)));
    std::fs::write(
        &path,
        Source::new(&[(1, &(while_fuel(10_000, "") + " unreachable")), (2, "")]).module(),
    )
    .unwrap();
    smt_base::durable::create(&key, hex::encode(net.people[0].key.seed()).as_bytes()).unwrap();
    let made = object(
        at,
        &wallet,
        &["publish", path.to_str().unwrap(), "--yes", "--key-file", key.to_str().unwrap()],
    );
    let address = made["object"].as_str().unwrap_or_else(|| panic!("{made}")).into();
    let guest = Caller { object: address, ..Caller::new(at, Rng(1).key()) };
    let operation = guest.sign("1", &[0; 0]).operation;
    let false_call =
        |lane| Operation { lane, fuel: 3_000_000, ..operation.clone() }.sign(&guest.key);
    let before = gas(at, &guest.object).balance.0;

    for (round, endpoint) in [(0, at), (1, &following)] {
        let (url, start) = (endpoint.client.url(), Instant::now());
        let mut times: Vec<Duration> = std::thread::scope(|scope| {
            let honest = scope.spawn(|| {
                let mut socket = Socket::through_proxy(url, HONEST);
                let call = |number| {
                    std::thread::sleep(Duration::from_millis(100));
                    let began = Instant::now();
                    send(
                        &mut socket,
                        1,
                        &Caller { lane: number, ..guest.clone() }.sign("2", &[0; 0]),
                        LONG_MS,
                    );
                    assert_eq!(socket.next()["result"]["guest"], true);
                    began.elapsed()
                };
                (round * CALLS..(round + 1) * CALLS).map(call).collect()
            });
            let mut stranger = Socket::through_proxy(url, STRANGER);
            for number in (0..).take_while(|_| !honest.is_finished()) {
                send(&mut stranger, 1, &false_call(1_000 + number), 5_000);
                while let Some(wait) =
                    Duration::from_micros(number * 1_000_000 / 180).checked_sub(start.elapsed())
                {
                    assert!(stranger.within(wait).is_none_or(|reply| kind(&reply) != "none"));
                }
            }
            honest.join().unwrap()
        });
        times.sort_unstable();
        println!(
            "at {}: median {:?}, longest {:?}",
            endpoint.node,
            times[times.len() / 2],
            times.last()
        );
        assert!(times[times.len() * 95 / 100 - 1] < Duration::from_secs(1), "{times:?}");
    }
    // A single false call would have cost three million.
    let spent = before - gas(at, &guest.object).balance.0;
    assert!(spent < 2 * CALLS * 150_000, "{spent}");
}
