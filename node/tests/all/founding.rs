//! `smt-node genesis operator`, `build` and `show`, and nodes that start days apart. The rules for
//! the files have their tests in `smt-genesis`.

use crate::support::join::{BALANCE, Home, Network, Running, SEED};
use crate::support::net::{Net, Person, Process, node, turn};
use crate::support::preload;
use smt_api::schema::WaitFor;
use smt_genesis::load_account;
use smt_harness::output;
use smt_types::ShardAddress;
use smt_types::address::Hrp;
use std::fs;

/// The end of a description, which funds the first load account of a shard.
fn funded(shard: ShardAddress) -> String {
    let address = load_account(SEED, shard, 0).public().address().to_bech32(Hrp::Main);
    format!("epoch_ms = 300\n[accounts]\n{address} = {BALANCE}")
}

#[test]
fn the_commands_explain_a_network_and_refuse_what_does_not_fit() {
    let home = Home::empty("1", 3);
    let command = |line: &str| {
        let mut command = home.command(line);
        command.current_dir(&home.dir);
        command
    };
    let run = |line: &str| output(&mut command(line)).unwrap();
    let refused = |line: &str, words: &[&str]| Process::spawn(command(line)).refused(words);
    let built = output(&mut home.describe(&funded(ShardAddress::ROOT))).unwrap();
    let hash = built.lines().next().unwrap().strip_prefix("genesis  ").unwrap();
    for text in [&built, &run("genesis show net")] {
        let said = [
            hash,
            "network of value",
            "bob-1.key",
            "Each seat has the same operator",
            "2 operators together could stop the network, for example ada and bob",
            "WARNING: one operator alone could create or steal money",
        ];
        assert!(said.iter().all(|words| text.contains(words)), "{text}");
        assert!(text.contains("no dishonest replica") && text.contains("`replicas = 4`"), "{text}");
    }
    assert!(built.contains("smt-node init --first-start --state STATE\n"), "{built}");
    assert!(run("genesis show net/genesis.bin").contains(hash));
    refused("genesis show net.toml", &["no genesis file"]);
    assert_eq!(run(&format!("genesis build net.toml --out net --genesis-hash {hash}")), built);

    let keys = fs::read(home.path("keys/ada-1.key")).unwrap();
    refused("genesis operator ada --address ada.example:9400", &["ada-1.key already exists"]);
    assert_eq!(fs::read(home.path("keys/ada-1.key")).unwrap(), keys);
    refused("genesis operator zoe --address a:1 --address a:2", &["port 2 of a is used twice"]);
    refused("genesis operator zoe --address a:65534 --seats 2", &["two ports each"]);
    refused("genesis operator zoe --address a:1 --address b:1 --seats 3", &["one for each"]);
    assert!(!home.path("keys/zoe-1.key").exists());

    let good = fs::read_to_string(home.path("bob.operator")).unwrap();
    fs::write(home.path("bob.operator"), good.replace("127.0.0.1", "127.0.0.2")).unwrap();
    refused("genesis build net.toml --out other", &["bob.operator has been changed"]);
    fs::copy(home.path("ada.operator"), home.path("bob.operator")).unwrap();
    refused(
        "genesis build net.toml --out other",
        &["the key", "is used twice", "ada.operator", "bob.operator"],
    );

    // The coordinator replaces Bob's whole file. Bob finds out, at the latest when he starts his
    // replica.
    run("genesis operator bob --address 192.0.2.1:9400 --out forged");
    fs::copy(home.path("forged/bob.operator"), home.path("bob.operator")).unwrap();
    refused(
        &format!("genesis build net.toml --out other --genesis-hash {hash}"),
        &[hash, "Compare the fingerprints"],
    );
    assert!(!home.path("other").exists());
    refused("genesis build net.toml --out net", &["genesis.bin already exists with other content"]);
    assert!(
        run("genesis build net.toml --out other")
            .contains("cannot reach the 2 replicas with a loopback")
    );
    refused(
        "run --genesis other/genesis.bin --keys keys/bob-1.key --state state",
        &["bob-1.key have no seat"],
    );

    run("genesis operator zoe --address zoe.example:9400 --seats 3");
    let description = fs::read_to_string(home.path("net.toml")).unwrap();
    fs::write(home.path("net.toml"), description.replace("\"bob.operator\", \"eve", "\"zoe"))
        .unwrap();
    let lopsided = run("genesis build net.toml --out lopsided");
    assert!(
        lopsided.contains("one operator alone could stop the network, for example zoe")
            && lopsided.contains("no seat for zoe-3.key"),
        "{lopsided}"
    );
}

#[test]
fn more_operators_than_seats_need_mixed_committees_and_are_told_their_price() {
    let home = Home::empty("9", 4);
    let run = |line: &str| output(home.command(line).current_dir(&home.dir));
    let files: Vec<String> = (1..=12).map(|number| format!("op{number}.operator")).collect();
    for name in files.iter().map(|file| file.trim_end_matches(".operator")) {
        run(&format!("genesis operator {name} --address {name}.example:9400 --seats 3")).unwrap();
    }
    let faucet = load_account(SEED, ShardAddress::ROOT, 0).public().address().to_bech32(Hrp::Test);
    let build = |more: &str| {
        let text = format!(
            "name = \"net\"\nkind = \"test\"\nshards = 9\noperators = {files:?}\n{more}\n\
             faucet = {{ account = \"{faucet}\", balance = 1_000_000_000_000 }}"
        );
        fs::write(home.path("net.toml"), text).unwrap();
        run("genesis build net.toml --out net").map_err(|error| error.to_string())
    };
    let refused = build("").unwrap_err();
    for advice in ["fewer shards", "`replicas`", "follower", "mixed_committees = true"] {
        assert!(refused.contains(advice), "{refused}");
    }
    for text in [build("mixed_committees = true").unwrap(), run("genesis show net").unwrap()] {
        for words in
            ["as safe as the weakest one", "evade or raise the alarms", "could stop a shard"]
        {
            assert!(text.contains(words), "{text}");
        }
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn replicas_and_whole_shards_start_days_apart() {
    let _turn = turn();
    let home = Home::empty("3", 3);
    let [early, late] = [0, 1].map(|index| ShardAddress::new(1, index).unwrap());
    home.found(&funded(early));
    let [payer, payee] = [early, late]
        .map(|shard| Person { prefix: Hrp::Main, ..Person::new(load_account(SEED, shard, 0), 1) });

    // Three days ago, one shard had a quorum, one a single replica, and one none.
    let clock = preload::compile("wrongclock");
    let start = |node| {
        let mut command = home.listed(node);
        command.env("LD_PRELOAD", &clock).env("WRONGCLOCK_S", (-3 * 86_400).to_string());
        (node, Running::start(command))
    };
    let first =
        Network { running: [node(early, 1), node(early, 2), node(late, 0)].map(start).into() };
    let net = Net::attach(first.endpoints().drain(..2).collect(), Vec::new(), 0);
    net.wait_ready();
    let signed = net.sign(&payer, 0, &payee, 5);
    net.check_final(&signed, &net.endpoints[0].pay(&signed, WaitFor::Final));
    drop(first);

    let all = Network::of(&home, |node| home.listed(node));
    let net = Net::attach(all.endpoints(), Vec::new(), 0);
    net.wait_ready();
    net.of(late).for_each(|endpoint| endpoint.expect_account(&payee, 5, 0));
    let signed = net.sign(&payer, 1, &payee, 5);
    net.check_final(&signed, &net.at(node(early, 0)).pay(&signed, WaitFor::Final));
    net.check_hierarchy();
}
