//! Private payments with the binary and real proofs: across kills, behind a lying endpoint, and from several wallets at once.

pub mod proxy;
mod search;
pub mod user;

use crate::support::join::{Home, Network, Running, SEED};
use crate::support::net::{LONG, Person, Process, Rng, copy, node, smt, text, turn};
use proxy::Proxy;
use search::{files_with, forms_of_amount, forms_of_bytes};
use serde_json::{Value, json};
use smt_client::Key;
use smt_genesis::load_account;
use smt_harness::output;
use smt_pool::{Data as _, Entry, PrivateAddress};
use smt_types::address::Hrp;
use smt_types::{Address, ShardAddress};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use user::User;

const SUBMIT: &str = "smt_submitOperation";

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_payment_survives_kills_leaves_no_trace_and_is_restored_from_the_phrase() {
    // Long enough never to occur by chance.
    const DEPOSIT: u64 = 918_273_645_546_372;
    const AMOUNT: u64 = 531_592_648_017_263;
    const MEMO: &str = "rent-for-the-lighthouse";
    let _turn = turn();
    let home = Home::empty("3", 3);
    output(&mut home.genesis(&format!("--seed {SEED} --epoch-ms 400 --accounts 4 --balance {}", 2 * DEPOSIT))).unwrap();
    let mut network = Network::of(&home, |node| home.listed(node));
    let net = network.net();
    let [of_alice, of_pool, of_carol] = [0, 1, 2].map(|index| ShardAddress::new(1, index).unwrap());
    let pool = User::new(net.at(node(of_pool, 1)).client.url()).get("pool show", "pool");
    assert!(of_pool.contains(&Address::parse(&pool).unwrap().1));

    let proxy = Proxy::before(net.at(node(of_alice, 0)));
    let alice = User::with_seed(&proxy.url, &Key::from(load_account(SEED, of_alice, 0)).export());
    let bob = User::new(&proxy.url);
    let (public, private) = (bob.get("new --phrase-out phrase KEY", "address"), bob.address());
    let phrase = bob.read("phrase");
    drop(bob);

    let shield = format!("shield KEY --amount {DEPOSIT}");
    kill_at(&proxy, &alice, &shield, "smt_submitTransaction", true);
    assert_eq!(alice.done(&shield)["resumed"], true);
    let send = format!("send KEY --to {private} --amount {AMOUNT} --memo {MEMO} --timeout 90");
    kill_at(&proxy, &alice, &send, SUBMIT, false);
    let open_journal = home.path("open journal");
    copy(&alice.dir.path().join("wallet"), &open_journal);
    let killed = node(of_pool, 0);
    network.running.remove(&killed).unwrap().process.kill();
    kill_at(&proxy, &alice, &send, SUBMIT, true);
    assert_eq!(alice.done(&send)["resumed"], true);
    network.running.insert(killed, Running::start(home.listed(killed)));
    net.wait_ready();
    assert_eq!(alice.balance(), DEPOSIT - AMOUNT);

    let mut bob = User::new(&proxy.url);
    bob.write("phrase", &phrase);
    bob.done("recover --phrase-file phrase KEY");
    assert_eq!(bob.balance(), AMOUNT);

    // Replicas encrypt their connections, but they can tell each other only what has passed the proxy.
    let sent = home.path("sent");
    std::fs::write(&sent, json!(proxy.seen()).to_string()).unwrap();
    let logs: String = network.running.values().map(|running| running.process.errors()).collect();
    std::fs::write(home.path("logs"), logs).unwrap();
    let (keys, account) = (PrivateAddress::parse(&private).unwrap().1.to_bytes(), Address::parse(&public).unwrap().1);
    let texts = [&keys[..32], &keys[32..], private.as_bytes(), &account.0, public.as_bytes(), MEMO.as_bytes()];
    let secrets =
        [texts.map(forms_of_bytes).concat(), forms_of_amount(AMOUNT), forms_of_amount(DEPOSIT - AMOUNT)].concat();
    for place in [home.dir.path(), alice.dir.path(), &bob.dir.path().join("wallet/networks")] {
        let found = files_with(place, &secrets);
        assert!(found.is_empty(), "{found:?}");
    }
    for place in [&sent, &open_journal, &home.state(node(of_pool, 1))] {
        assert!(
            !files_with(place, &forms_of_amount(DEPOSIT)).is_empty(),
            "the search misses the public deposit in {place:?}"
        );
    }

    let carol = Person::in_shard(&mut Rng(1), of_carol);
    bob.url = net.at(killed).client.url().to_owned();
    bob.done(&format!("unshield KEY --to {} --amount all", carol.text().0));
    net.at(node(of_carol, 0)).expect_account(&carol, AMOUNT, 0);
    assert_eq!(bob.get("pool show", "shielded"), (DEPOSIT - AMOUNT).to_string());
}

/// Runs a command, and kills it while it waits for the answer to `method`.
fn kill_at(proxy: &Proxy, user: &User, line: &str, method: &'static str, is_passed_on: bool) {
    let (tell, reached) = mpsc::channel();
    proxy.lie(method, move |_, pass_on| {
        let reply = if is_passed_on { pass_on() } else { json!({}) };
        let (hold, released) = mpsc::channel::<()>();
        drop(tell.send(hold));
        released.recv().ok();
        reply
    });
    let mut wallet = Process::spawn(user.command(line));
    let _held = reached.recv_timeout(3 * LONG).unwrap_or_else(|_| panic!("{line}: {}", wallet.errors()));
    wallet.kill();
    proxy.be_honest();
}

/// A development network of one shard.
struct Dev {
    _process: Process,
    _state: tempfile::TempDir,
    line: Value,
}

impl Dev {
    fn start(more: &[&str]) -> Dev {
        let state = tempfile::tempdir().unwrap();
        let mut process = Process::on(state.path(), &[&["--shards", "1", "--epoch-ms", "200"], more].concat(), |_| {});
        Dev { line: process.ready(), _process: process, _state: state }
    }

    /// A new wallet with one of the funded keys.
    fn user(&self, key: usize) -> User {
        User::with_seed(
            self.line["rpc"][key % 3]["url"].as_str().unwrap(),
            self.line["keys"][key]["seed"].as_str().unwrap(),
        )
    }

    fn account(&self, key: usize) -> &str {
        self.line["keys"][key]["address"].as_str().unwrap()
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_lying_endpoint_neither_changes_a_balance_nor_gets_anything_paid_twice() {
    let _turn = turn();
    let dev = Dev::start(&[]);
    let proxy = Proxy::before(&Process::endpoints(&dev.line)[0]);
    let behind_proxy = |key| {
        let mut user = dev.user(key);
        user.url.clone_from(&proxy.url);
        user
    };
    let (alice, bob) = (behind_proxy(0), dev.user(1));
    bob.done("pool show");
    alice.done("shield KEY --amount 1000");
    assert_eq!(alice.balance(), 1_000);
    let before_payment = proxy.seen();

    // It claims a refusal, then a success, and submits the transfer only afterwards.
    let send = |amount: u64| format!("send KEY --to {} --amount {amount}", bob.address());
    proxy.lie(SUBMIT, |_, _| refusal("bad_proof"));
    alice.fails(&send(100), 3, "bad_proof");
    alice.fails(&send(99), 3, "in_the_way");
    proxy.lie(SUBMIT, |_, _| shortage("no_gas", false));
    assert!(alice.fails(&send(100), 3, "no_gas").contains("object fund"));
    proxy.lie(SUBMIT, |_, _| shortage("rate_used_up", true));
    alice.fails(&format!("{} --timeout 1", send(100)), 3, "rate_used_up");
    proxy.lie(SUBMIT, |_, _| success());
    alice.fails(&format!("{} --timeout 1", send(100)), 3, "not_shown");
    proxy
        .seen()
        .iter()
        .filter(|(request, _)| request["method"] == SUBMIT)
        .for_each(|(request, _)| drop(proxy.forward(request)));
    assert_eq!(alice.done(&send(100))["resumed"], true);
    assert_eq!((alice.balance(), bob.balance()), (900, 100));

    // It shows the terms in an older state than the seal.
    let is_of_terms = |request: &Value| request["params"]["key"] == hex::encode(smt_pool::TERMS_KEY);
    let old_terms = before_payment.iter().rfind(|(request, _)| is_of_terms(request)).unwrap().1.clone();
    proxy.lie(
        "smt_getObjectProof",
        move |request, pass_on| if is_of_terms(request) { old_terms.clone() } else { pass_on() },
    );
    alice.fails("private balance KEY --timeout 1", 3, "stale_state");

    // It shows the state before the payment, or alters the log.
    proxy.lie("smt_getObjectProof", move |request, _| {
        before_payment.iter().rfind(|(earlier, _)| earlier["params"] == request["params"]).unwrap().1.clone()
    });
    alice.fails("private balance KEY --timeout 1", 3, "stale_state");
    let alter = |change: fn(&mut Vec<Entry>)| {
        proxy.lie("smt_readObject", move |_, pass_on| {
            let mut reply = pass_on();
            let answer = &mut reply["result"]["answer"];
            let mut entries = Vec::<Entry>::from_bytes(&hex::decode(answer.as_str().unwrap()).unwrap()).unwrap();
            change(&mut entries);
            *answer = hex::encode(entries.to_bytes()).into();
            reply
        });
    };
    alter(|entries| drop(entries.pop()));
    behind_proxy(0).fails("private balance KEY --timeout 1", 3, "incomplete_log");
    alter(|entries| entries[1] = entries[0].clone());
    behind_proxy(0).fails("private balance KEY", 1, "false_log");
    behind_proxy(0).fails(&send(100), 3, "false_log");

    // A full pool refuses all but exits. The exit takes the notes of the payment that is stuck.
    proxy.lie(SUBMIT, |_, _| refusal("state_full"));
    alice.fails(&send(7), 3, "state_full");
    let length = |request: &Value| request["params"]["operation"].as_str().map(str::len);
    let with_notes = proxy.seen().iter().rev().find_map(|(request, _)| length(request));
    let fill_pool = || {
        proxy.lie(
            SUBMIT,
            move |request, pass_on| if length(request) < with_notes { pass_on() } else { refusal("state_full") },
        );
    };
    fill_pool();
    let exit = format!("unshield KEY --to {} --amount all", dev.account(2));
    assert_eq!(alice.get(&exit, "amount"), "900");
    assert_eq!(alice.done("private finish KEY")["payments"][0]["outcome"], "void");
    assert_eq!(alice.done("private finish KEY")["payments"], json!([]));
    assert_eq!((alice.balance(), bob.balance()), (0, 100));

    // Money that arrives while a withdrawal of everything is open is not part of it.
    let bob = behind_proxy(1);
    kill_at(&proxy, &bob, &exit, SUBMIT, true);
    bob.done("shield KEY --amount 5000");
    assert_eq!(bob.done("private finish KEY")["payments"][0]["amount"], "100");
    assert_eq!(bob.balance(), 5000);

    // If it had a third note left, it now needs room for change. In a full pool, a new exit overtakes it.
    bob.done("shield KEY --amount 30");
    bob.done("shield KEY --amount 20");
    kill_at(&proxy, &bob, &exit, SUBMIT, true);
    bob.done("shield KEY --amount 1000");
    fill_pool();
    assert!(bob.fails(&exit, 3, "state_full").contains("5030 of it is paid"));
    assert_eq!(bob.get(&format!("{exit} --again"), "amount"), "1020");

    // It acknowledges a transfer and drops it. The same command submits it again.
    alice.done("shield KEY --amount 9");
    let has_dropped = AtomicBool::new(false);
    proxy.lie(SUBMIT, move |_, pass_on| if has_dropped.swap(true, Ordering::Relaxed) { pass_on() } else { success() });
    assert_eq!(alice.get(&exit, "amount"), "9");
}

fn success() -> Value {
    json!({ "jsonrpc": "2.0", "result": { "id": "00".repeat(32), "shard": "root", "ordinal": "1", "answer": "f6" } })
}

fn refusal(word: &str) -> Value {
    let data = json!({ "kind": "refused", "retryable": false, "details": { "refusal": word } });
    json!({ "jsonrpc": "2.0", "error": { "code": -32000, "message": "no", "data": data } })
}

fn shortage(kind: &str, retryable: bool) -> Value {
    let data = json!({ "kind": kind, "retryable": retryable, "details": {} });
    json!({ "jsonrpc": "2.0", "error": { "code": -32000, "message": "no", "data": data } })
}

fn at_once<const N: usize>(users: [&User; N], line: &str) -> [Value; N] {
    std::thread::scope(|scope| {
        users.map(|user| scope.spawn(move || user.done(line))).map(|thread| thread.join().unwrap())
    })
}

/// Repeats a payment while the journal of the other kind cannot be read. Only a new payment needs that journal.
fn resumes_beside_a_damaged_journal(user: &User, line: &str, key: &str, is_public: bool) {
    let keys = files_with(&user.dir.path().join("wallet/networks"), &[b"/keys/".to_vec()]);
    let other = keys.iter().find(|file| file.iter().any(|part| part == "pools") == is_public).unwrap();
    let (open, aside) = (other.parent().unwrap().with_file_name("open"), user.dir.path().join("aside"));
    std::fs::rename(&open, &aside).unwrap();
    std::fs::write(&open, "damaged").unwrap();
    assert_eq!(user.done(&format!("{line} --idempotency-key {key}"))["resumed"], true);
    let new = user.command(&format!("{line} --idempotency-key new")).output().unwrap();
    assert!(!new.status.success() && text(&new).contains("/open"), "{}", text(&new));
    std::fs::remove_file(&open).unwrap();
    std::fs::rename(&aside, &open).unwrap();
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn wallets_work_at_once_merge_notes_and_account_for_every_fee() {
    const NOTE: u64 = 10_000_000;
    let _turn = turn();
    let dev = Dev::start(&["--public-limits"]);
    let (alice, laptop, bob) = (dev.user(0), dev.user(0), dev.user(1));
    let [pool, same] = at_once([&alice, &bob], "pool show");
    assert_eq!(pool["pool"], same["pool"]);
    let number = |value: &Value| value.as_str().unwrap().parse::<u64>().unwrap();
    let [storage, gas] = ["storage_fee", "gas_fee"].map(|name| number(&pool[name]));
    let transfer = storage + gas;
    alice.fails(&format!("shield KEY --amount {}", number(&pool["least_deposit"]) - 1), 1, "deposit_too_small");

    // The pool has gas, and pays only for guests.
    let [endpoint, ..] = &Process::endpoints(&dev.line)[..] else { panic!("the network has endpoints") };
    let proxy = Proxy::before(endpoint);
    let funds = proxy
        .forward(&json!({ "jsonrpc": "2.0", "id": 1, "method": "smt_getGas", "params": { "address": pool["pool"] } }));
    let funds = ["balance", "member_rate", "guests_rate"].map(|name| number(&funds["result"][name]));
    assert_eq!(funds, [smt_pool::FIRST_GAS, 0, smt_pool::GUESTS_RATE]);
    proxy.lie("smt_getGas", |_, pass_on| {
        let mut reply = pass_on();
        reply["result"]["guests_rate"] = "0".into();
        reply
    });
    let mut warned = dev.user(2);
    warned.url.clone_from(&proxy.url);
    warned.fails(&format!("shield KEY --amount {NOTE}"), 3, "not_sponsored");

    let shield = format!("shield KEY --amount {} --timeout 120", NOTE + storage);
    at_once([&alice, &alice], &format!("{shield} --idempotency-key first"));
    let fee = number(&at_once([&alice, &alice], &shield)[0]["fee"]);
    assert!(storage > 0 && gas > 0 && fee > 0);
    assert_eq!(alice.balance(), 3 * NOTE);

    let send = |amount: u64| format!("send KEY --to {} --amount {amount} --timeout 120", bob.address());
    assert!(alice.fails(&send(3 * NOTE - 2 * transfer + 1), 1, "insufficient_funds").contains("wallet shield"));
    for paid in at_once([&alice, &alice], &format!("{} --idempotency-key order", send(2 * NOTE))) {
        assert_eq!((&paid["transfers"], number(&paid["fee"])), (&json!(2), 2 * transfer));
    }
    let [public, unshield] = ["send", "unshield"].map(|verb| format!("{verb} KEY --to {} --amount 1", dev.account(2)));
    alice.done(&format!("{public} --idempotency-key public"));
    for (line, key) in
        [(&send(1), "order"), (&public, "order"), (&shield, "order"), (&send(1), "first"), (&unshield, "public")]
    {
        alice.fails(&format!("{line} --idempotency-key {key}"), 1, "idempotency_mismatch");
    }
    resumes_beside_a_damaged_journal(&alice, &shield, "first", true);
    resumes_beside_a_damaged_journal(&alice, &public, "public", true);
    resumes_beside_a_damaged_journal(&alice, &send(2 * NOTE), "order", false);
    at_once([&alice, &laptop], &send(NOTE / 4));
    assert_eq!(laptop.balance(), NOTE / 2 - 4 * transfer);

    let paid = bob.done(&format!("unshield KEY --to {} --amount all", dev.account(2)));
    assert_eq!((&paid["transfers"], number(&paid["amount"])), (&json!(2), 2 * NOTE + NOTE / 2 - 2 * (gas + fee)));
    assert_eq!(number(&alice.done(&format!("unshield KEY --to {} --amount 5", dev.account(2)))["fee"]), transfer + fee);

    alice.done("private viewing-key KEY --out view");
    let auditor = User::with_seed(&bob.url, &alice.read("view"));
    assert_eq!(auditor.get("private balance --viewing-key key", "balance"), auditor.get("pool show", "shielded"));
    let history = auditor.done("private history --viewing-key key");
    let kinds: Vec<_> = history["entries"].as_array().unwrap().iter().map(|entry| &entry["kind"]).collect();
    assert_eq!(kinds, ["unshielded", "sent", "sent", "sent", "merged", "shielded", "shielded", "shielded"]);
    assert_eq!(history["entries"][1]["payee"], bob.address());
    auditor.fails(&send(1), 1, "not_a_key");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn only_a_sealed_pool_with_the_right_program_key_and_network_is_used() {
    let _turn = turn();
    let dev = Dev::start(&[]);
    let (alice, bob) = (dev.user(0), dev.user(1));
    let object = |line: &str| {
        let mut command = smt(&["object", "--json", "--wallet-dir", "wallet", "--rpc", &alice.url]);
        let ended = command.args(line.split(' ')).current_dir(&alice.dir).output().unwrap();
        assert!(ended.status.success(), "{line}: {}", text(&ended));
        serde_json::from_slice::<Value>(&ended.stdout).unwrap()["object"].as_str().unwrap_or_default().to_owned()
    };
    let key = hex::encode(smt_pool::VerifyingKey::development().as_bytes());
    let (genesis, other_genesis) = (dev.line["genesis"].as_str().unwrap(), "07".repeat(32));
    let with_custom_section = [smt_pool::PROGRAM, &[0, 2, 1, b'x']].concat();
    for (module, network, kind) in [
        (smt_pool::PROGRAM, genesis, "not_sealed"),
        (with_custom_section.as_slice(), genesis, "other_program"),
        (smt_pool::PROGRAM, other_genesis.as_str(), "wrong_network"),
    ] {
        std::fs::write(alice.dir.path().join("pool.wasm"), module).unwrap();
        let pool =
            object(&format!("publish pool.wasm {}", json!({ "network": network, "key": key, "storage_fee": 0 })));
        if kind != "not_sealed" {
            object(&format!("call registry seal {pool} --yes"));
        }
        alice.fails(&format!("pool use {pool}"), 1, kind);
    }

    let key = alice.get(&format!("pool make-key --out {}", alice.dir.path().display()), "file");
    let pool = alice.get(&format!("pool create KEY --proving-key {key} --yes"), "pool");
    alice.done("shield KEY --amount 1000");
    bob.fails(&format!("pool use {pool}"), 1, "other_key");
    assert_eq!(bob.get(&format!("pool use {pool} --proving-key {key}"), "key"), "solo");
    let address = bob.address();
    let elsewhere = bob.get("private address KEY --kind test", "address");
    alice.fails(&format!("send KEY --to {elsewhere} --amount 1"), 1, "wrong_prefix");
    alice.fails(&format!("send KEY --to {address}q --amount 1"), 1, "bad_address");
    alice.fails(&format!("unshield KEY --to {address} --amount 1"), 1, "bad_address");
    alice.fails(&format!("unshield KEY --to {pool} --amount 1"), 1, "bad_address");
    let send = format!("send KEY --to {address} --amount all --idempotency-key order");
    alice.done(&send);
    assert_eq!(bob.balance(), 1000);
    alice.done("pool create KEY --yes");
    assert_eq!(alice.get(&send, "pool"), pool, "an idempotency key holds in the next pool too");
    a_network_of_value_warns_and_refuses_weak_keys(&key);
}

fn a_network_of_value_warns_and_refuses_weak_keys(solo_key: &str) {
    let (home, key) = (Home::empty("1", 3), load_account(SEED, ShardAddress::ROOT, 0));
    home.found(&format!("epoch_ms = 300\n[accounts]\n{} = 1000", key.public().address().to_bech32(Hrp::Main)));
    let network = Network::among(&home, |node| node.replica.0 == 0, |_, _| {});
    let endpoint = &network.endpoints()[0];
    let user = User::with_seed(endpoint.client.url(), &Key::from(key).export());
    user.done(&format!("genesis --hash {}", endpoint.info().unwrap().genesis_hash));
    assert!(user.fails("shield KEY --amount 100", 1, "no_pool").contains("has audited"));
    user.fails("pool create KEY --yes", 1, "insecure_key");
    user.fails(&format!("pool create KEY --yes --proving-key {solo_key}"), 1, "insecure_key");
}
