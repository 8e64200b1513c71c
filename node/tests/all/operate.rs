//! The operator's tools on a network of processes: `/metrics`, `/readyz` and the commands beside
//! `smt-node run`.

use crate::support::join::{BALANCE, HERE, Home, Network, Running, SEED, meshed, pay};
use crate::support::net::{LONG, Process, eventually, is_final, run, smt, text, turn};
use crate::support::preload;
use crate::support::socket::Socket;
use serde_json::{Value, json};
use smt_api::schema::WaitFor;
use smt_api::{ClientError, ErrorKind};
use smt_harness::probe::{get, metrics};
use smt_types::ShardAddress;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// All values of a scrape, by name with labels.
fn scrape(rpc: &str) -> BTreeMap<String, f64> {
    metrics(rpc, "").unwrap().into_iter().collect()
}

/// Waits until a value is as wanted.
fn expect(rpc: &str, name: &str, is_wanted: impl Fn(f64) -> bool) {
    eventually(name, LONG, || match scrape(rpc).get(name) {
        Some(value) if is_wanted(*value) => Ok(()),
        other => Err(format!("{other:?}")),
    });
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's /proc")]
fn a_running_replica_shows_how_it_does_and_takes_orders_with_its_token_alone() {
    let _turn = turn();
    let (home, nodes, mut network, net) = meshed("1");
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, nodes[0], &alice, 0, &bob);
    let rpc = network.running[&nodes[0]].rpc.clone();
    let state = home.state(nodes[0]).to_str().unwrap().to_owned();

    // Metrics: what a payment leaves, and what every replica has.
    expect(&rpc, "smt_payments_total{stage=\"snapshotted\"}", |count| count == 1.0);
    expect(&rpc, "smt_clock_ahead_seconds", |ahead| ahead.abs() < 0.5);
    let values = scrape(&rpc);
    for (name, value) in [
        ("smt_readiness{state=\"ready\"}", 1.0),
        ("smt_voting", 1.0),
        ("smt_committee_reachable", 3.0),
        ("smt_payments_received_total", 1.0),
        ("smt_payments_total{stage=\"final\"}", 1.0),
        ("smt_convictions", 0.0),
    ] {
        assert_eq!(values.get(name), Some(&value), "{name} in {values:#?}");
    }
    for name in [
        "smt_epoch",
        "smt_store_commits_total{durability=\"synced\"}",
        "smt_disk_free_bytes",
        "smt_uptime_seconds",
    ] {
        assert!(values[name] > 0.0, "{name} in {values:#?}");
    }
    for thread in ["core", "programs", "index", "rpc"] {
        assert!(
            values.contains_key(&format!("smt_thread_cpu_seconds_total{{thread=\"{thread}\"}}")),
            "{values:#?}"
        );
    }
    let peers = values.iter().filter(|(name, _)| name.starts_with("smt_peer_connected"));
    assert_eq!(peers.map(|(_, value)| *value).collect::<Vec<_>>(), [1.0, 1.0]);

    // The commands, by state directory and by address.
    let status = run(&["status", "--state", &state]);
    assert!(status.status.success(), "{}", text(&status));
    for word in [
        "ready",
        "2 of 2 connected; the shard needs 2 of its 3",
        "1 received, 0 of them refused",
        "genesis",
    ] {
        assert!(text(&status).contains(word), "{word:?} is not in {}", text(&status));
    }
    let status = run(&["status", "--rpc", &rpc, "--json"]);
    let status: Value = serde_json::from_slice(&status.stdout).unwrap();
    assert_eq!(
        (&status["info"]["readiness"], &status["peers_connected"]),
        (&json!("ready"), &json!(2))
    );
    let peers = run(&["status", "--peers", "--state", &state]);
    assert_eq!(
        text(&peers).lines().filter(|line| line.contains(" yes ")).count(),
        2,
        "{}",
        text(&peers)
    );

    // Orders: by the token, which is in a file that only the owner reads.
    let logged =
        |network: &Network, word: &str| network.running[&nodes[0]].process.errors().contains(word);
    assert!(!logged(&network, "cut decided"));
    let set = run(&["log-level", "smt_node=debug", "--state", &state]);
    assert!(
        set.status.success() && text(&set).contains("it was smt_node=info,warn"),
        "{}",
        text(&set)
    );
    eventually("the log says more", LONG, || {
        if logged(&network, "cut decided") { Ok(()) } else { Err("silence") }
    });
    let lines = network.running[&nodes[0]].process.errors();
    let line = lines.lines().find(|line| line.contains("cut decided")).unwrap();
    assert!(
        serde_json::from_str::<Value>(line).is_ok(),
        "a log that is no terminal gets JSON: {line}"
    );
    assert!(!run(&["log-level", "a=b=c", "--state", &state]).status.success());
    let file = fs::read_to_string(home.state(nodes[0]).join("admin.toml")).unwrap();
    let other = file.replace("token = \"", "token = \"0");
    fs::write(home.path("admin.toml"), other).unwrap();
    let refused = run(&["log-level", "warn", "--state", home.dir.path().to_str().unwrap()]);
    assert!(
        !refused.status.success() && text(&refused).contains("forbidden"),
        "{}",
        text(&refused)
    );

    // Alone it is no more ready, and says why; nobody answers when it is gone.
    for node in &nodes[1..] {
        network.running.remove(node).unwrap().process.kill();
    }
    eventually("the replica sees that it is alone", LONG, || match get(&rpc, "/readyz").unwrap() {
        (503, body) if body.contains("1 of the 2 needed replicas") => Ok(()),
        other => Err(format!("{other:?}")),
    });
    assert_eq!(get(&rpc, "/livez").unwrap().0, 200);
    let status = run(&["status", "--state", &state]);
    assert_eq!(status.status.code(), Some(3), "{}", text(&status));
    assert!(
        text(&status).contains("no_quorum") && text(&status).contains("1 of the 2 needed replicas"),
        "{}",
        text(&status)
    );
    network.running.remove(&nodes[0]).unwrap().process.kill();
    assert_eq!(run(&["status", "--state", &state]).status.code(), Some(1));
}

/// By its own clock, every cut is an hour old.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's LD_PRELOAD")]
fn a_follower_with_a_fast_clock_is_not_behind_for_long() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let network = Network::start(&home);
    let mut command = home.node("follower", "--rpc 127.0.0.1:0 --follow root");
    command.args(network.running.values().flat_map(|running| ["--bootnode", &running.peer]));
    command.env("LD_PRELOAD", preload::compile("wrongclock")).env("WRONGCLOCK_S", "3600");
    let follower = Running::start(command);
    eventually("the follower judges cuts by its peers' clocks", LONG, || {
        let (_, said) = get(&follower.rpc, "/readyz").unwrap();
        if said.contains("ahead of its peers") && !said.contains("reads are refused") {
            Ok(())
        } else {
            Err(said)
        }
    });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_full_disk_is_waited_out() {
    const MIB: u64 = 1 << 20;
    let _turn = turn();
    let home = Home::new("3", SEED);
    let nodes = home.nodes();
    let found = rustix::fs::statvfs(home.dir.path()).unwrap();
    let free = found.f_bavail * found.f_frsize;
    assert!(free > 4096 * MIB, "this test wants 4 GiB of free disk, there are {} MiB", free / MIB);
    // Others may use the disk too, but not as much as that.
    let spare = (free / 4).min(2048 * MIB);
    let network = Network::start_with(&home, |node, command| {
        if node == nodes[2] {
            command.args(["--disk-reserve-mib", &((free - spare) / MIB).to_string()]);
        }
    });
    network.wait_meshed();
    let net = network.net();
    let [alice, bob] = net.pair(nodes[0].shard);
    let (full, rpc) = (net.at(nodes[2]), &network.running[&nodes[2]].rpc);
    pay(&net, nodes[2], &alice, 0, &bob);

    // Somebody else fills the disk: the replica says so and takes nothing; the others go on.
    let big = fs::File::create(home.path("big")).unwrap();
    rustix::fs::fallocate(&big, rustix::fs::FallocateFlags::empty(), 0, 2 * spare).unwrap();
    drop(big);
    eventually("the replica pauses", LONG, || match get(rpc, "/readyz").unwrap() {
        (503, body) if body.contains("must stay free") => Ok(()),
        other => Err(format!("{other:?}")),
    });
    let signed = net.sign(&alice, 1, &bob, 5);
    let refused = full.submit(&signed, WaitFor::Final, 5_000).unwrap_err();
    assert!(refused.retryable() && refused.to_string().contains("disk is full"), "{refused}");
    assert_eq!(get(rpc, "/livez").unwrap().0, 200);
    pay(&net, nodes[0], &alice, 1, &bob);
    // This one asks the replica of its own number first.
    pay(&net, nodes[5], &alice, 2, &bob);

    // Soon its state is too old. It keeps serving what stays true, and other shards; their replicas
    // ask another one in its place.
    let kind = |error: ClientError| error.kind();
    eventually("the replica is behind", LONG, || match full.account(&alice).map_err(kind) {
        Err(Some(ErrorKind::Behind)) => Ok(()),
        other => Err(format!("{other:?}")),
    });
    let first = net.sign(&alice, 0, &bob, 5);
    assert_eq!(net.verify(&full.receipt(first.payment.id()).unwrap()).unwrap().payment(), &first);
    full.snapshot(nodes[2].shard, Some(1)).unwrap();
    assert_eq!(
        full.snapshot(nodes[2].shard, Some(1 << 40)).map_err(kind).unwrap_err(),
        Some(ErrorKind::Behind)
    );
    full.expect_account(net.person(nodes[5].shard, 0), BALANCE, 0);
    assert!(is_final(full.transaction(signed.payment.id()).unwrap().stage));
    assert_eq!(net.at(nodes[5]).account(&alice).unwrap().next_seq.0, 3);

    // There is room again: it catches up by itself.
    fs::remove_file(home.path("big")).unwrap();
    net.wait_ready();
    full.expect_account(&alice, BALANCE - 15, 3);
    pay(&net, nodes[2], &alice, 3, &bob);
    net.check_same_history(1);
    let log = network.running[&nodes[2]].process.errors();
    assert!(log.contains("the replica pauses") && log.contains("the replica continues"), "{log}");
}

/// Everything in a directory but the lock, which whoever looks holds.
fn contents(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    let mut open = vec![dir.to_owned()];
    while let Some(dir) = open.pop() {
        for entry in fs::read_dir(dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                open.push(path);
            } else if path.file_name().unwrap() != "lock" {
                found.insert(path.clone(), fs::read(&path).unwrap());
            }
        }
    }
    found
}

#[test]
fn a_store_is_checked_while_no_node_runs_on_it() {
    let _turn = turn();
    let (home, nodes, mut network, net) = meshed("1");
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    for seq in 0..3 {
        pay(&net, nodes[0], &alice, seq, &bob);
    }
    net.check_same_history(1);
    let state = home.state(nodes[0]);
    let genesis = home.path("net/genesis.bin");
    let check_of = |state: &Path, genesis: &Path| {
        run(&[
            "db",
            "check",
            "--state",
            state.to_str().unwrap(),
            "--genesis",
            genesis.to_str().unwrap(),
        ])
    };
    let check = |state: &Path| check_of(state, &genesis);
    let busy = check(&state);
    assert!(!busy.status.success() && text(&busy).contains("in use by process"), "{}", text(&busy));

    // Killed, so that the log has something to replay.
    network.running.values_mut().for_each(|running| running.process.kill());
    let before = contents(&state);
    let sound = check(&state);
    assert!(sound.status.success(), "{}", text(&sound));
    for word in
        ["ok   store", "ok   log", "ok   tables", "ok   state", "to genesis; a quorum has signed"]
    {
        assert!(text(&sound).contains(word), "{word:?} is not in {}", text(&sound));
    }
    assert!(contents(&state) == before, "nothing is changed by a look");

    // A byte of a table, a store of another network, no store.
    let table =
        before.keys().find(|path| path.extension().is_some_and(|ext| ext == "sst")).cloned();
    let table = table.unwrap_or_else(|| {
        // Everything was in the log still: a start moves it into tables.
        drop(Process::spawn(home.run(nodes[0], &[])).ready());
        contents(&state)
            .into_keys()
            .find(|path| path.extension().is_some_and(|ext| ext == "sst"))
            .unwrap()
    });
    let mut bytes = fs::read(&table).unwrap();
    bytes[100] ^= 1;
    fs::write(&table, bytes).unwrap();
    let broken = check(&state);
    assert_eq!(broken.status.code(), Some(1), "{}", text(&broken));
    let name = table.file_name().unwrap().to_str().unwrap();
    assert!(
        text(&broken).contains("BAD") && text(&broken).contains(name),
        "{name} is not in {}",
        text(&broken)
    );
    let other = Home::new("1", SEED + 1);
    let foreign = check_of(&home.state(nodes[1]), &other.path("net/genesis.bin"));
    assert!(
        !foreign.status.success() && text(&foreign).contains("BAD  store"),
        "{}",
        text(&foreign)
    );
    assert!(text(&check(home.dir.path())).contains("there is no store in"));
}

#[test]
fn settings_show_their_layer_and_unknown_keys_are_refused() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("node.toml");
    fs::write(&file, "state = \"kept\"\nrpc_addr = \"127.0.0.1:1\"\n[rpc]\nbatch_calls_max = 7\n")
        .unwrap();
    let show = |more: &[&str]| {
        let mut command = smt(&["config", "--config", file.to_str().unwrap()]);
        command
            .env("SMT_RPC_ADDR", "127.0.0.1:2")
            .env("SMT_LISTEN", HERE)
            .args(more)
            .output()
            .unwrap()
    };
    let shown = show(&["--origin", "--listen", "/ip4/127.0.0.1/tcp/7"]);
    assert!(shown.status.success(), "{}", text(&shown));
    let text_of =
        |name: &str| text(&shown).lines().find(|line| line.starts_with(name)).unwrap().to_owned();
    for (name, value, origin) in [
        ("state", "kept", "file "),
        ("rpc_addr", "127.0.0.1:2", "environment SMT_RPC_ADDR"),
        ("listen", "/ip4/127.0.0.1/tcp/7", "flag --listen"),
        ("batch_calls_max", "7", "file "),
        ("ping_ms", "20000", "default"),
    ] {
        let line = text_of(name);
        assert!(line.contains(value) && line.contains(&format!("# {origin}")), "{line}");
    }
    assert!(!text(&show(&[])).contains("environment"));
    fs::write(&file, "stat = \"kept\"\n").unwrap();
    let refused = show(&[]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(text(&refused).contains("unknown key `stat`"), "{}", text(&refused));
}

/// Three replicas, the third with a clock that is so many seconds ahead.
fn with_third_ahead(home: &Home, seconds: &str) -> [Running; 3] {
    let nodes = home.nodes();
    let first = Running::start(home.run(nodes[0], &[]));
    let second = Running::start(home.run(nodes[1], &[&first.peer]));
    let mut command = home.run(nodes[2], &[&first.peer]);
    command.env("LD_PRELOAD", preload::compile("wrongclock")).env("WRONGCLOCK_S", seconds);
    [first, second, Running::start(command)]
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's LD_PRELOAD")]
fn a_wrong_clock_is_told_by_comparing_it_with_the_peers() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let [_first, second, wrong] = with_third_ahead(&home, "3");
    expect(&wrong.rpc, "smt_clock_ahead_seconds", |ahead| (2.5..3.5).contains(&ahead));
    wrong.process.wait_error("ms ahead of its peers'");
    // With one clock of three wrong the two others know that it is not theirs.
    expect(&second.rpc, "smt_clock_ahead_seconds", |ahead| ahead.abs() < 0.5);
    assert!(!second.process.errors().contains("its peers'"), "{}", second.process.errors());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's LD_PRELOAD")]
fn a_replica_whose_clock_is_a_day_ahead_pauses_until_that_is_corrected() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let [first, second, wrong] = with_third_ahead(&home, "86400");
    // Its turns as the proposer come and go.
    expect(&wrong.rpc, "smt_epoch", |epoch| epoch >= 6.0);
    let (status, said) = get(&wrong.rpc, "/readyz").unwrap();
    assert!(
        status == 503 && said.contains("ahead of its peers', so the replica signs nothing"),
        "{said}"
    );
    expect(&wrong.rpc, "smt_voting", |voting| voting == 0.0);
    drop((wrong, second));

    // The shard needs it now.
    let corrected = Running::start(home.run(home.nodes()[2], &[&first.peer]));
    eventually("the two cut again", LONG, || {
        let (status, said) = get(&corrected.rpc, "/readyz").unwrap();
        if status == 200 { Ok(()) } else { Err(said) }
    });
}

/// The next events of topic `epochs` as (first, last) epoch, both the same but for a gap.
fn epochs(rpc: &str, params: Value, count: usize) -> Vec<(u64, u64)> {
    let (mut socket, mut told) = (Socket::subscribe(rpc, params), Vec::new());
    while told.len() < count {
        let event = socket.next()["params"]["event"].take();
        let number = |name: &str| event[name].as_str().and_then(|text| text.parse::<u64>().ok());
        told.extend(
            number("epoch")
                .map(|epoch| (epoch, epoch))
                .or_else(|| Some((number("first")?, number("last")?))),
        );
    }
    told
}

#[test]
fn a_subscriber_goes_on_after_the_last_epoch_it_has() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let network = Network::start(&home);
    let net = network.net();
    let Running { rpc, .. } = &network.running[&home.nodes()[1]];
    let first = epochs(rpc, json!({ "topic": "epochs", "from": "1" }), 5);
    assert_eq!(first, [1, 2, 3, 4, 5].map(|epoch| (epoch, epoch)));
    // The connection is gone, and epochs pass.
    net.endpoints[1].wait_epoch(10);
    let more = epochs(rpc, json!({ "topic": "epochs", "from": "6" }), 8);
    assert_eq!(more, [6, 7, 8, 9, 10, 11, 12, 13].map(|epoch| (epoch, epoch)));
    // Without a number it begins with what happens next.
    let now = epochs(rpc, json!({ "topic": "epochs" }), 2);
    assert!(now[0].0 >= 13 && now[1].0 == now[0].0 + 1, "{now:?}");
}
