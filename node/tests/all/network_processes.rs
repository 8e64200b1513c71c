//! Networks of separate processes, made with `smt-node genesis` and `smt-node run`, tested through
//! their endpoints.

use crate::support::dropsync;
use crate::support::join::{BALANCE, Home, Network, Running, SEED, pay};
use crate::support::net::{LONG, Net, Person, Process, node, smt, turn};
use crate::support::times::Times;
use smt_api::schema::WaitFor;
use smt_genesis::{AddressBook, load_account};
use smt_harness::{Signal, output, probe};
use smt_types::ShardAddress;
use smt_types::address::Hrp;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// The promise of a graceful stop.
const STOP: Duration = Duration::from_secs(5);

fn book(home: &Home) -> AddressBook {
    AddressBook::read(&home.path("net/network.toml")).unwrap()
}

fn run_with(genesis: &Path, network: &Path, keys: &Path, state: &Path) -> Command {
    let mut command = smt(&["run"]);
    for (flag, path) in
        [("--genesis", genesis), ("--address-book", network), ("--keys", keys), ("--state", state)]
    {
        command.arg(flag).arg(path);
    }
    command
}

fn refused(command: Command, words: &[&str]) {
    Process::spawn(command).refused(words);
}

#[test]
fn payments_go_on_through_kill_restart_and_stop() {
    kill_restart_and_stop(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_replicas_stop_within_seconds() {
    kill_restart_and_stop(Times::Bounded);
}

fn kill_restart_and_stop(times: Times) {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let root = ShardAddress::ROOT;
    let [first, second, third] = [0, 1, 2].map(|replica| node(root, replica));
    let mut network = Network::of(&home, |node| home.listed(node));
    let net = network.net();
    let [alice, bob] = net.pair(root);
    pay(&net, third, &alice, 0, &bob);

    // Two of three are a quorum; the third comes back from its state and takes payments.
    network.running.remove(&second);
    pay(&net, first, &alice, 1, &bob);
    // Long enough for the others to dial it more and more rarely.
    std::thread::sleep(Duration::from_secs(3));
    let begin = Instant::now();
    let again = Running::start(home.listed(second));
    let served = begin.elapsed();
    net.wait_ready();
    println!(
        "killed and restarted: serves after {} ms, votes after {} ms",
        served.as_millis(),
        begin.elapsed().as_millis()
    );
    assert!(again.peer.contains("/p2p/12D3"), "{}", again.peer);
    assert_eq!(again.rpc, format!("http://{}", book(&home).places[&second].rpc));
    network.running.insert(second, again);
    pay(&net, second, &alice, 2, &bob);
    net.at(second).expect_account(&bob, BALANCE + 15, 0);

    // A second process on one replica's state, with a port of its own, is refused.
    let mut twice = home.listed(first);
    twice.args(["--rpc", "127.0.0.1:0"]);
    let pid = network.running[&first].process.pid().to_string();
    refused(twice, &["in use", &pid]);

    for (signal, node) in [(Signal::TERM, first), (Signal::INT, second), (Signal::TERM, third)] {
        let process = &mut network.running.get_mut(&node).unwrap().process;
        let took = process.stop(signal);
        times.check("a graceful stop", took, STOP);
        println!("{signal:?} to {node}: stopped in {} ms", took.as_millis());
    }

    // In another order, each when the one before serves alone.
    let _running = [third, first, second].map(|node| Running::start(home.listed(node)));
    net.wait_ready();
    pay(&net, first, &bob, 0, &alice);
    net.at(third).expect_account(&alice, BALANCE - 10, 3);
    // One that was away almost since genesis may have fetched its state, and then has no headers
    // from before that.
    let reached = net.at(second).info().unwrap().epoch.0 + 4;
    net.at(second).wait_epoch(reached);
    net.check_same_history(2);
}

/// Fetched answers are ordinary messages, so no counter sets them apart. The test deducts the
/// answers that catching up causes once:
///
/// - for each missed batch, the batch and its certificate (`Ask::Batch`);
/// - for each missed epoch, a decision and two headers (`Ask::Cut`), and a header from each of the
///   two peers in reply to the replica's late signature. A few of these replies do not come, so the
///   deduction is about a dozen messages too generous.
///
/// The test runs alone, because a replica that is short of processor time draws further headers
/// from its peers while it catches up.
#[test]
#[ignore = "slow: scripts/test networks"]
fn a_stall_of_thirty_seconds_ends_without_a_flood_of_stale_messages() {
    const WINDOW: Duration = Duration::from_secs(10);
    const STALL: Duration = Duration::from_secs(30);
    const PAYMENTS_APART: Duration = Duration::from_millis(500);
    let _turn = turn();
    let home = Home::paced("1", SEED, 1_000);
    let [gateway, stalled] = [0, 1].map(|replica| node(ShardAddress::ROOT, replica));
    let mut network = Network::of(&home, |node| home.listed(node));
    network.wait_meshed();
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    let received = || {
        let metric = r#"smt_messages_total{direction="received"}"#;
        probe::metrics(net.at(stalled).client.url(), metric).unwrap()[0].1
    };
    let epoch = |node| net.at(node).info().unwrap().epoch.0;
    // Each payment is certified before the next one is sent, so each has a batch of its own.
    let mut seq = 0;
    let mut pay_for = |time: Duration| {
        let begin = Instant::now();
        let mut payments = 0;
        while begin.elapsed() < time {
            let signed = net.sign(&alice, seq, &bob, 1);
            net.at(gateway).pay(&signed, WaitFor::Certified);
            (seq, payments) = (seq + 1, payments + 1);
            std::thread::sleep((PAYMENTS_APART * payments).saturating_sub(begin.elapsed()));
        }
        (f64::from(payments), begin.elapsed().as_secs_f64())
    };
    pay_for(Duration::from_secs(2));
    let at_start = received();
    let (_, seconds) = pay_for(WINDOW);
    let (at_stall, epoch_at_stall) = (received(), epoch(gateway));
    let usual = (at_stall - at_start) / seconds;

    let process = &mut network.running.get_mut(&stalled).unwrap().process;
    process.signal(Signal::STOP);
    let (missed_batches, _) = pay_for(STALL);
    let epoch_at_end = epoch(gateway);
    process.signal(Signal::CONT);
    let (_, seconds) = pay_for(WINDOW);
    let all = received() - at_stall;

    let fetched = 5.0 * (epoch_at_end - epoch_at_stall) as f64 + 2.0 * missed_batches;
    let ratio = (all - fetched) / seconds / usual;
    println!(
        "usually {usual:.1} messages a second; {all} in {seconds:.1} s after the stall, {fetched} \
         fetched: {ratio:.2} times"
    );
    assert!(
        epoch(stalled) >= epoch_at_end,
        "the replica has not caught up, so it has not fetched all that was deducted"
    );
    assert!(ratio <= 1.2, "{ratio:.2} times the usual number of messages");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's LD_PRELOAD")]
fn a_replica_that_stops_by_itself_ends_its_process_with_the_reason() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let broken = node(ShardAddress::ROOT, 1);
    let disk = dropsync::Disk::new();
    let mut network = Network::of(&home, |node| {
        if node != broken {
            return home.listed(node);
        }
        let [genesis, book] = ["net/genesis.bin", "net/network.toml"].map(|name| home.path(name));
        let state = disk.dir().join("state");
        output(smt(&["init", "--first-start", "--state"]).arg(&state)).unwrap();
        let mut command = run_with(&genesis, &book, &home.keys(node), &state);
        disk.attach(&mut command);
        command
    });
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, broken, &alice, 0, &bob);
    fs::write(disk.fail_flag(), "").unwrap();
    let process = &mut network.running.get_mut(&broken).unwrap().process;
    let (status, _) = process.ended(LONG);
    let errors = process.errors();
    assert_eq!(status.code(), Some(1), "{errors}");
    let reason = errors.lines().find(|line| line.starts_with("error:")).unwrap_or_default();
    assert!(reason.contains("replica root/1 has stopped") && reason.contains("store"), "{errors}");
    println!("{reason}");
    pay(&net, node(ShardAddress::ROOT, 0), &alice, 1, &bob);
}

#[test]
fn nine_processes_pay_across_shards() {
    let _turn = turn();
    let home = Home::new("3", SEED);
    let network = Network::of(&home, |node| home.listed(node));
    let net = network.net();
    let shards = net.shards();
    let payer = net.person(shards[0], 0);
    let payee = net.person(shards[2], 1);
    // Asked at a shard that is neither the payer's nor the payee's.
    let asked = node(shards[1], 1);
    pay(&net, asked, payer, 0, payee);
    net.at(asked).pay(&net.sign(payer, 1, payee, 7), WaitFor::Credited);
    net.at(node(shards[2], 0)).expect_account(payee, BALANCE + 12, 0);
    net.wait_nothing_in_flight();
    net.check_hierarchy();
    // A development network has a faucet at every replica.
    assert!(net.at(asked).info().unwrap().faucet.is_some());
}

#[test]
fn files_that_do_not_go_together_are_refused() {
    let _turn = turn();
    let (home, other) = (Home::new("1", SEED), Home::new("3", 4));
    let root = ShardAddress::ROOT;
    let [first, second] = [0, 1].map(|replica| node(root, replica));
    let shard = ShardAddress::new(1, 0).unwrap();
    let foreign = node(shard, 0);
    let [genesis, network] = ["net/genesis.bin", "net/network.toml"].map(|name| home.path(name));
    let (keys, state) = (home.keys(first), home.state(first));

    let usual = |seed| format!("--seed {seed} --epoch-ms 300 --accounts 50 --balance {BALANCE}");

    // Nothing that exists is written over, and beside a part of a network no other is made.
    let before = fs::read(&genesis).unwrap();
    for part in ["net/genesis.bin", "net/network.toml", "net/keys"] {
        let taken = Home::empty("1", 3);
        fs::create_dir_all(taken.path(part)).unwrap();
        let output = taken.genesis(&usual(SEED)).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(
            !output.status.success() && errors.contains(part) && errors.contains("exists"),
            "{part}: {errors}"
        );
        assert_eq!(fs::read_dir(taken.path("net")).unwrap().count(), 1, "only {part}");
    }
    output(&mut home.genesis(&usual(5))).unwrap_err();
    assert_eq!(fs::read(&genesis).unwrap(), before);
    // Equal flags give an equal network.
    let twin = Home::new("1", SEED);
    assert_eq!(fs::read(twin.path("net/genesis.bin")).unwrap(), before);
    assert_eq!(fs::read(twin.keys(second)).unwrap(), fs::read(home.keys(second)).unwrap());

    // Genesis and address book of two networks: both hashes are named.
    let (mine, theirs) = (book(&home).genesis_hash.to_hex(), book(&other).genesis_hash.to_hex());
    refused(run_with(&other.path("net/genesis.bin"), &network, &keys, &state), &[&mine, &theirs]);
    // Keys of another network with the same shape, of a place that does not exist, that others may
    // read, that are none.
    let third = Home::new("1", 5);
    let theirs = third.keys(first);
    refused(
        run_with(&genesis, &network, &theirs, &state),
        &["belongs to another network", "ed25519", "root/0"],
    );
    refused(
        run_with(&genesis, &network, &other.keys(foreign), &state),
        &["0/0", "not in the genesis"],
    );
    let open = home.path("open.key");
    fs::copy(&keys, &open).unwrap();
    fs::set_permissions(&open, fs::Permissions::from_mode(0o644)).unwrap();
    refused(run_with(&genesis, &network, &open, &state), &["open.key", "chmod 600"]);
    refused(run_with(&genesis, &network, &home.path("none.key"), &state), &["none.key"]);
    // Half a genesis, and none at all.
    let half = home.path("half.bin");
    fs::write(&half, &before[..before.len() / 2]).unwrap();
    refused(run_with(&half, &network, &keys, &state), &["half.bin", "no genesis file"]);
    refused(run_with(&home.path("gone.bin"), &network, &keys, &state), &["gone.bin"]);
    refused(smt(&["run"]), &["genesis is not set", "SMT_GENESIS"]);
    assert!(!state.exists(), "a refusal has made {}", state.display());

    // A state directory belongs to one replica of one network.
    let mut process = Process::spawn(home.listed(first));
    process.ready();
    process.stop(Signal::TERM);
    refused(run_with(&genesis, &network, &home.keys(second), &state), &["belongs to"]);
    let [genesis, network] = ["net/genesis.bin", "net/network.toml"].map(|name| third.path(name));
    refused(run_with(&genesis, &network, &third.keys(first), &state), &["belongs to"]);
}

#[test]
fn a_development_network_needs_a_seed_and_takes_accounts_and_hosts() {
    let home = Home::empty("1", 3);
    let address = load_account(77, ShardAddress::ROOT, 0).public().address();
    let [main, dev] =
        [Hrp::Main, Hrp::Dev].map(|hrp| format!("--account {}=1000", address.to_bech32(hrp)));
    refused(home.genesis(&main), &["needs --seed", "genesis operator", "genesis build"]);
    let genesis = |more: &str| home.genesis(&format!("--seed 1 {more}"));
    refused(genesis(&main), &["begin with \"smtdev1\"", "--kind development"]);
    refused(genesis(&format!("{dev} {dev}")), &["twice"]);
    refused(genesis("--epoch-ms 5"), &["--epoch-ms 5", "100 to 60000"]);
    refused(genesis("--host 127.0.0.1,127.0.0.2"), &["--host: 2 addresses", "3 replicas"]);
    assert!(!home.path("net").exists());
    let one_each = "127.0.0.1,127.0.0.2,127.0.0.3";
    output(&mut genesis(&format!("{dev} --host {one_each}"))).unwrap();
    let book = fs::read_to_string(home.path("net/network.toml")).unwrap();
    assert!(one_each.split(',').all(|host| book.contains(host)), "{book}");
    let shown = output(home.command("genesis show").arg(home.path("net/genesis.bin"))).unwrap();
    assert!(shown.contains("INSECURE") && shown.contains(&address.to_bech32(Hrp::Dev)), "{shown}");
}

#[test]
fn a_network_of_value_has_its_own_keys_and_named_accounts() {
    let _turn = turn();
    let home = Home::empty("1", 3);
    let key = load_account(77, ShardAddress::ROOT, 0);
    home.found(&format!(
        "epoch_ms = 300\n[accounts]\n{} = 1000",
        key.public().address().to_bech32(Hrp::Main)
    ));
    let text = fs::read_to_string(home.keys(node(ShardAddress::ROOT, 0))).unwrap();
    assert!(text.contains("development = false") && !text.contains("INSECURE"));
    assert_ne!(fs::read(home.keys(node(ShardAddress::ROOT, 1))).unwrap(), text.as_bytes());

    let network = Network::of(&home, |node| home.listed(node));
    let net = Net::attach(network.endpoints(), vec![key], 1000);
    net.wait_ready();
    let info = net.endpoints[0].info().unwrap();
    assert_eq!((info.address_prefix.as_str(), info.faucet.is_none()), ("smt", true));
    let payee = Person::new(load_account(78, ShardAddress::ROOT, 0), 0);
    let signed = net.sign(net.person(ShardAddress::ROOT, 0), 0, &payee, 5);
    net.check_final(&signed, &net.endpoints[1].pay(&signed, WaitFor::Final));
}
