//! `smt-node join`, and the faucet that a joined follower serves.

use crate::bad_input::post;
use crate::support::join::{BALANCE, HERE, Home, Network, SEED};
use crate::support::net::{Endpoint, LONG, LONG_MS, Process, eventually, smt, turn};
use serde_json::{Value, json};
use smt_base::durable;
use smt_genesis::load_account;
use smt_harness::output;
use smt_types::address::Hrp;
use smt_types::{Address, ShardAddress};
use std::process::Command;
use std::time::{Duration, SystemTime};

/// Nothing listens there.
const DOWN: &str = "http://127.0.0.1:1";

fn join(home: &Home, url: &str, hash: &str, flags: &str) -> Command {
    let mut command = smt(&["join", url, "--genesis-hash", hash, "--rpc", "127.0.0.1:0"]);
    command
        .args(flags.split_whitespace())
        .current_dir(&home.dir)
        .env("HOME", home.path("stranger"));
    command.env_remove("XDG_DATA_HOME").env_remove("SMT_WALLET_DIR");
    command
}

/// Waits until the node has joined, and returns its ready line.
fn joined(command: Command) -> (Process, Value) {
    let mut process = Process::spawn(command);
    let line = process.ready();
    process.wait_error("smt-node: joined");
    (process, line)
}

/// Calls `smt_faucet` as a proxy would.
fn ask(line: &Value, forwarded_for: &str, params: &Value) -> Value {
    let body =
        json!({ "jsonrpc": "2.0", "id": 1, "method": "smt_faucet", "params": params }).to_string();
    let headers = format!("Content-Type: application/json\r\nX-Forwarded-For: {forwarded_for}\r\n");
    serde_json::from_str(&post(line["rpc"].as_str().unwrap(), &headers, body.as_bytes()).1).unwrap()
}

#[test]
fn a_stranger_joins_with_url_and_hash_and_the_same_follower_asks_for_a_seat() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let network = Network::start(&home);
    network.wait_meshed();
    let endpoint: Endpoint = network.endpoints().remove(0);
    let (url, hash) = (endpoint.client.url(), hex::encode(endpoint.info().unwrap().genesis_hash.0));
    let other = "ab".repeat(32);
    Process::spawn(join(&home, url, &other, "")).refused(&[
        "belongs to another network",
        &hash,
        &other,
    ]);
    Process::spawn(join(&home, DOWN, &hash, "")).refused(&["cannot fetch the genesis", DOWN]);
    assert!(!home.path("stranger").exists(), "a refusal makes nothing");

    let (follower, line) = joined(join(&home, url, &hash, ""));
    let names =
        std::fs::read_to_string(home.path("stranger/.local/share/smt/wallet/networks.json"))
            .unwrap();
    let [own, given] = [line["rpc"].as_str().unwrap(), url].map(|url| names.find(url).unwrap());
    assert!(own < given && names.contains(&hash), "{names}");
    let (rpc, payee) = (line["rpc"].as_str().unwrap(), Address([7; 32]).to_bech32(Hrp::Dev));
    let mut referred =
        home.command(&format!("wallet --wallet-dir guest --rpc {rpc} faucet {payee} --amount 7"));
    assert!(output(referred.current_dir(&home.dir)).unwrap().contains("received 7"));
    let faucet_url_through = |url: &str, state: &str| {
        let (_follower, line) = joined(join(&home, url, &hash, &format!("--state {state}")));
        let rpc = line["rpc"].as_str().unwrap().to_owned();
        Endpoint::new(endpoint.node, rpc).info().unwrap().faucet_url
    };
    assert_eq!(faucet_url_through(rpc, "second").as_deref(), Some(url));
    assert_eq!(faucet_url_through(&format!("{url}/?token=secret"), "third"), None);
    drop(follower);

    let state = format!("stranger/.local/share/smt/nodes/{hash:.16}");
    let mut request = home.command(&format!(
        "seat request --genesis {state}/genesis.bin --seat root-2 --out new.key"
    ));
    output(request.current_dir(&home.dir)).unwrap();
    let flags = format!("--keys new.key --listen {HERE} --faucet-url {DOWN}");
    let (candidate, line) = joined(join(&home, url, &hash, &flags));
    let referral = ask(&line, "192.0.2.1", &json!({ "address": payee }));
    assert!(referral["error"]["message"].as_str().unwrap().contains(DOWN), "{referral}");
    drop(candidate);
    let mut without_keys = Process::spawn(join(&home, url, &hash, ""));
    without_keys.wait_error("another network, shard or seat");
    assert!(!without_keys.ended(LONG).0.success());
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_faucet_behind_a_proxy_keeps_its_limits_across_a_kill_and_says_when_it_is_drained() {
    let _turn = turn();
    // The limits end at midnight, which must not fall into the test.
    while SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs().wrapping_add(300) % 86_400 < 305 {
        std::thread::sleep(Duration::from_secs(1));
    }
    let home = Home::new("3", SEED);
    let network = Network::start(&home);
    network.wait_meshed();
    let net = network.net();
    let shards: Vec<ShardAddress> = net.shards();
    let (url, hash) = (
        net.endpoints[0].client.url(),
        hex::encode(net.endpoints[0].info().unwrap().genesis_hash.0),
    );
    let key = hex::encode(load_account(SEED, shards[1], 9).seed());
    durable::create(&home.path("faucet.key"), key.as_bytes()).unwrap();
    let start = |url: &str| {
        let mut command = join(
            &home,
            url,
            &hash,
            "--faucet-key faucet.key --faucet-amount 400 --faucet-client-daily 500",
        );
        command.env("SMT_RPC_PROXIES", "127.0.0.1");
        joined(command)
    };
    let payee = net.person(shards[2], 0);
    let wish = json!({ "address": payee.text(), "timeout_ms": LONG_MS });
    let (mut faucet, line) = start(url);
    assert_eq!(ask(&line, "192.0.2.1", &wish)["result"]["stage"], "credited");
    net.endpoints[0].expect_account(payee, BALANCE + 400, 0);
    let state = home.path(&format!("stranger/.local/share/smt/nodes/{hash:.16}"));
    eventually("addresses are stored", LONG, || state.join("addresses").metadata());
    faucet.kill();

    let (faucet, line) = start(DOWN);
    for same in ["192.0.2.1", "198.51.100.7, 192.0.2.1"] {
        let error = &ask(&line, same, &wish)["error"];
        assert_eq!(error["data"]["kind"], "faucet_limit", "{error}");
    }
    let reply = ask(&line, "192.0.2.2", &wish);
    assert_eq!(reply["result"]["stage"], "credited", "{reply}");
    let error = &ask(&line, "192.0.2.3", &wish)["error"];
    assert_eq!(
        (&error["data"]["kind"], &error["data"]["details"]["left"]),
        (&json!("faucet_drained"), &json!("200"))
    );
    net.endpoints[0].expect_account(payee, BALANCE + 800, 0);
    assert!(!faucet.errors().contains(&key));
}
