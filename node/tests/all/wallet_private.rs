//! Private payments with the binary and real proofs: across kills, behind a lying endpoint, and
//! from several wallets at once.

mod expiry;
mod ids;
mod own_gas;
pub mod proxy;
mod search;
mod testnet;
pub mod user;

use crate::support::join::{Home, Network, Running, SEED};
use crate::support::net::{LONG, Person, Process, Rng, copy, eventually, node, turn};
use proxy::Proxy;
use search::{files_with, forms_of_amount, forms_of_bytes};
use serde_json::{Value, json};
use smt_client::Key;
use smt_genesis::load_account;
use smt_harness::output;
use smt_pool::{Data as _, Entry, PrivateAddress};
use smt_types::address::Hrp;
use smt_types::{Address, Canonical as _, Operation, ShardAddress, SignedOperation};
use smt_wallet::phrase::Phrase;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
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
    output(
        &mut home.genesis(&format!(
            "--seed {SEED} --epoch-ms 400 --accounts 4 --balance {}",
            2 * DEPOSIT
        )),
    )
    .unwrap();
    let mut network = Network::of(&home, |node| home.listed(node));
    let net = network.net();
    let [of_pool, of_alice, of_carol] = [0, 1, 2].map(|index| ShardAddress::new(1, index).unwrap());
    let pool = User::new(net.at(node(of_carol, 1)).client.url()).get("pool", "pool");
    assert!(of_pool.contains(&Address::parse(&pool).unwrap().1));

    let proxy = Proxy::before(net.at(node(of_alice, 0)));
    let alice =
        User::with_account(&proxy.url, &Key::from(load_account(SEED, of_alice, 0)).export());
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

    // Replicas encrypt their connections, but they can tell each other only what has passed the
    // proxy.
    let sent = home.path("sent");
    std::fs::write(&sent, json!(proxy.seen()).to_string()).unwrap();
    let logs: String = network.running.values().map(|running| running.process.errors()).collect();
    std::fs::write(home.path("logs"), logs).unwrap();
    let (keys, account) =
        (PrivateAddress::parse(&private).unwrap().1.to_bytes(), Address::parse(&public).unwrap().1);
    let texts = [
        &keys[..32],
        &keys[32..],
        private.as_bytes(),
        &account.0,
        public.as_bytes(),
        MEMO.as_bytes(),
    ];
    let secrets = [
        texts.map(forms_of_bytes).concat(),
        forms_of_amount(AMOUNT),
        forms_of_amount(DEPOSIT - AMOUNT),
    ]
    .concat();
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
    assert_eq!(bob.get("pool", "shielded"), (DEPOSIT - AMOUNT).to_string());
}

/// Runs a command, and kills it while it waits for the answer to `method`.
fn kill_at(proxy: &Proxy, user: &User, line: &str, method: &'static str, is_passed_on: bool) {
    kill_if(proxy, user, line, (method, is_passed_on), |_| true);
}

/// The same at the first such request that `is_meant`.
fn kill_if(
    proxy: &Proxy,
    user: &User,
    line: &str,
    (method, is_passed_on): (&'static str, bool),
    is_meant: impl Fn(&Value) -> bool + Send + Sync + 'static,
) {
    let (tell, reached) = mpsc::channel();
    proxy.lie(method, move |request, pass_on| {
        if !is_meant(request) {
            return pass_on();
        }
        let reply = if is_passed_on { pass_on() } else { json!({}) };
        let (hold, released) = mpsc::channel::<()>();
        drop(tell.send(hold));
        released.recv().ok();
        reply
    });
    let mut wallet = Process::spawn(user.command(line));
    let _held = eventually(line, 3 * LONG, || {
        wallet.check_running().unwrap();
        reached.try_recv()
    });
    wallet.kill();
    proxy.be_honest();
}

/// The operation that a request submits.
fn operation(request: &Value) -> Operation {
    let bytes = hex::decode(request["params"]["operation"].as_str().unwrap()).unwrap();
    SignedOperation::from_bytes(&bytes, bytes.len()).unwrap().operation
}

/// A development network of one shard.
struct Dev {
    _process: Process,
    _state: tempfile::TempDir,
    line: Value,
}

impl Dev {
    fn start(more: &[&str]) -> Dev {
        Dev::start_with(more, |_| {})
    }

    fn start_with(more: &[&str], prepare: impl FnOnce(&mut Command)) -> Dev {
        let state = tempfile::tempdir().unwrap();
        let mut process = Process::on(
            state.path(),
            &[&["--shards", "1", "--epoch-ms", "200"], more].concat(),
            prepare,
        );
        Dev { line: process.ready(), _process: process, _state: state }
    }

    /// A new wallet with one of the funded keys.
    fn user(&self, key: usize) -> User {
        User::with_account(
            self.line["rpc"][key % 3]["url"].as_str().unwrap(),
            self.line["keys"][key]["seed"].as_str().unwrap(),
        )
    }

    fn proxy(&self) -> Arc<Proxy> {
        Proxy::before(&Process::endpoints(&self.line)[0])
    }

    fn user_behind(&self, proxy: &Proxy, key: usize) -> User {
        let mut user = self.user(key);
        user.url.clone_from(&proxy.url);
        user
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
    let proxy = dev.proxy();
    let behind_proxy = |key| dev.user_behind(&proxy, key);
    let (alice, bob) = (behind_proxy(0), dev.user(1));
    bob.done("pool");
    alice.done("shield KEY --amount 1000");
    // The wallet's last two proofs are replayed below. If a cut fell between them, the wallet would
    // notice that first.
    let before_payment = loop {
        assert_eq!(alice.balance(), 1_000);
        let seen = proxy.seen();
        let proofs =
            seen.iter().rev().filter(|(request, _)| request["method"] == "smt_getObjectProof");
        let epochs =
            Vec::from_iter(proofs.take(2).map(|(_, reply)| reply["result"]["epoch"].clone()));
        if epochs[0] == epochs[1] {
            break seen;
        }
    };

    // It claims a refusal, then a success, and submits the transfer only afterwards.
    let send = |amount: u64| format!("send KEY --to {} --amount {amount}", bob.address());
    proxy.lie(SUBMIT, |_, _| refusal("bad_proof"));
    alice.fails(&send(100), 3, "bad_proof");
    alice.fails(&send(99), 3, "bad_proof");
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
    alice.fails(&send(99), 1, "superseded");
    assert_eq!((alice.balance(), bob.balance()), (900, 100));

    // It shows the head in an older state than the log's time, which could make a transfer that has
    // run look expired.
    let is_of_head = |request: &Value| request["params"]["key"] == hex::encode(smt_pool::HEAD_KEY);
    let old_head =
        before_payment.iter().rfind(|(request, _)| is_of_head(request)).unwrap().1.clone();
    proxy.lie(
        "smt_getObjectProof",
        move |request, pass_on| if is_of_head(request) { old_head.clone() } else { pass_on() },
    );
    behind_proxy(0).fails("balance --private KEY --timeout 1", 3, "stale_state");

    // It shows the state before the payment, or alters the log.
    proxy.lie("smt_getObjectProof", move |request, _| {
        before_payment
            .iter()
            .rfind(|(earlier, _)| earlier["params"] == request["params"])
            .unwrap()
            .1
            .clone()
    });
    // The wallet asks for the log all the same, or the endpoint could find out at which head its
    // copy ends.
    let reads =
        || proxy.seen().iter().filter(|(request, _)| request["method"] == "smt_readObject").count();
    let before = reads();
    alice.fails("balance --private KEY --timeout 1", 3, "not_shown");
    assert!(reads() > before);
    let alter = |change: fn(&mut Vec<Entry>)| {
        proxy.lie("smt_readObject", move |_, pass_on| {
            let mut reply = pass_on();
            let answer = &mut reply["result"]["answer"];
            let mut entries =
                Vec::<Entry>::from_bytes(&hex::decode(answer.as_str().unwrap()).unwrap()).unwrap();
            change(&mut entries);
            *answer = hex::encode(entries.to_bytes()).into();
            reply
        });
    };
    alter(|entries| drop(entries.pop()));
    behind_proxy(0).fails("balance --private KEY --timeout 1", 3, "incomplete_log");
    alter(|entries| entries[1] = entries[0].clone());
    behind_proxy(0).fails("balance --private KEY", 1, "false_log");
    behind_proxy(0).fails(&send(100), 3, "false_log");

    // A full pool refuses all but exits. The exit takes the notes of the payment that is stuck.
    proxy.lie(SUBMIT, |_, _| refusal("state_full"));
    alice.fails(&send(7), 3, "state_full");
    let length = |request: &Value| request["params"]["operation"].as_str().map(str::len);
    let with_notes = proxy.seen().iter().rev().find_map(|(request, _)| length(request));
    let fill_pool = || {
        proxy.lie(SUBMIT, move |request, pass_on| {
            if length(request) < with_notes { pass_on() } else { refusal("state_full") }
        });
    };
    fill_pool();
    let exit = format!("unshield KEY --to {} --amount all", dev.account(2));
    assert_eq!(alice.get(&exit, "amount"), "900");
    assert_eq!(alice.done("open --finish KEY")["payments"][0]["outcome"], "void");
    assert_eq!(alice.done("open --finish KEY")["payments"], json!([]));
    assert_eq!((alice.balance(), bob.balance()), (0, 100));

    // Money that arrives while a withdrawal of everything is open is not part of it.
    let bob = behind_proxy(1);
    kill_at(&proxy, &bob, &exit, SUBMIT, true);
    bob.done("shield KEY --amount 5000");
    assert_eq!(bob.done("open --finish KEY")["payments"][0]["amount"], "100");
    assert_eq!(bob.balance(), 5000);

    // If it had a third note left, it now needs room for change. In a full pool, a new exit
    // overtakes it.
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
    proxy.lie(SUBMIT, move |_, pass_on| {
        if has_dropped.swap(true, Ordering::Relaxed) { pass_on() } else { success() }
    });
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

#[test]
#[ignore = "slow: scripts/test networks"]
fn wallets_work_at_once_merge_notes_and_account_for_every_fee() {
    const NOTE: u64 = 10_000_000;
    let _turn = turn();
    let dev = Dev::start(&["--public-limits"]);
    let (alice, laptop, bob) = (dev.user(0), dev.user(0), dev.user(1));
    let [pool, same] = at_once([&alice, &bob], "pool");
    assert_eq!(pool["pool"], same["pool"]);
    let number = |value: &Value| value.as_str().unwrap().parse::<u64>().unwrap();
    let [storage, gas] = ["storage_fee", "gas_fee"].map(|name| number(&pool[name]));
    let transfer = storage + gas;
    alice.fails(
        &format!("shield KEY --amount {}", number(&pool["least_deposit"]) - 1),
        1,
        "deposit_too_small",
    );

    // The pool has gas, and pays for its callers, who are all guests.
    let funds = dev
        .proxy()
        .forward(&json!({ "jsonrpc": "2.0", "id": 1, "method": "smt_getResources", "params": { "address": pool["pool"] } }));
    let funds = ["balance", "guests_rate"].map(|name| number(&funds["result"]["gas"][name]));
    // Each of the two wallets may have given it the first gas.
    let is_expected = |gifts| funds == [gifts * smt_pool::FIRST_GAS, smt_pool::GUESTS_RATE];
    assert!(is_expected(1) || is_expected(2), "{funds:?}");

    let shield = format!("shield KEY --amount {} --timeout 120", NOTE + storage);
    let [first, order, other] = [(); 3].map(|()| smt_client::new_id());
    at_once([&alice, &alice], &format!("{shield} --id {first}"));
    let fee = number(&at_once([&alice, &alice], &shield)[0]["fee"]);
    assert!(storage > 0 && gas > 0 && fee > 0);
    assert_eq!(alice.balance(), 3 * NOTE);

    let send =
        |amount: u64| format!("send KEY --to {} --amount {amount} --timeout 120", bob.address());
    assert!(
        alice
            .fails(&send(3 * NOTE - 2 * transfer + 1), 1, "insufficient_funds")
            .contains("wallet shield")
    );
    for paid in at_once([&alice, &alice], &format!("{} --id {order}", send(2 * NOTE))) {
        assert_eq!((&paid["transfers"], number(&paid["fee"])), (&json!(2), 2 * transfer));
    }
    let [public, unshield] =
        ["send", "unshield"].map(|verb| format!("{verb} KEY --to {} --amount 1", dev.account(2)));
    alice.done(&format!("{public} --id {other}"));
    for (line, id) in [
        (&send(1), order),
        (&public, order),
        (&shield, order),
        (&send(1), first),
        (&unshield, other),
    ] {
        alice.fails(&format!("{line} --id {id}"), 1, "id_mismatch");
    }
    at_once([&alice, &laptop], &send(NOTE / 4));
    assert_eq!(laptop.balance(), NOTE / 2 - 4 * transfer);

    let paid = bob.done(&format!("unshield KEY --to {} --amount all", dev.account(2)));
    assert_eq!(
        (&paid["transfers"], number(&paid["amount"])),
        (&json!(2), 2 * NOTE + NOTE / 2 - 2 * (gas + fee))
    );
    assert_eq!(
        number(&alice.done(&format!("unshield KEY --to {} --amount 5", dev.account(2)))["fee"]),
        transfer + fee
    );

    alice.done("viewing-key KEY --out view");
    let auditor = User::with_seed(&bob.url, &alice.read("view"));
    assert_eq!(
        auditor.get("balance --private --viewing-key key", "balance"),
        auditor.get("pool", "shielded")
    );
    let history = auditor.done("history --private --viewing-key key");
    let kinds: Vec<_> =
        history["entries"].as_array().unwrap().iter().map(|entry| &entry["kind"]).collect();
    assert_eq!(
        kinds,
        ["unshielded", "sent", "sent", "sent", "merged", "shielded", "shielded", "shielded"]
    );
    assert_eq!(history["entries"][1]["payee"], bob.address());
    auditor.fails(&send(1), 2, "no_private_key");

    // A third note that is worth less than its merge stays behind, and the command says so.
    bob.done(&shield);
    bob.done(&shield);
    alice.done(&send(7));
    let all =
        format!("send KEY --to {} --amount all --id {}", alice.address(), smt_client::new_id());
    let paid = bob.done(&all);
    assert_eq!(
        (number(&paid["amount"]), number(&paid["left"]), bob.balance()),
        (2 * NOTE - transfer, 7, 7)
    );
    bob.sees(&all, "7 is left");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn wallets_with_different_notes_send_the_same_requests_when_they_read() {
    let _turn = turn();
    let dev = Dev::start(&[]);
    let proxy = dev.proxy();
    let [alice, bob, carol] = [0, 1, 2].map(|key| dev.user_behind(&proxy, key));
    // Alice's and Bob's copies of the log end with their own entries. Carol has no notes.
    alice.done("shield KEY --amount 1000");
    assert_eq!(alice.balance(), 1000);
    bob.done("shield KEY --amount 50");
    bob.done(&format!("send KEY --to {} --amount 20", alice.address()));
    assert_eq!(carol.balance(), 0);

    for line in ["balance --private KEY", "history --private KEY"] {
        let [first, second, third] = [&alice, &bob, &carol].map(|user| {
            let before = proxy.seen().len();
            user.done(line);
            proxy.seen().into_iter().skip(before).map(|(request, _)| request).collect::<Vec<_>>()
        });
        assert!(first.iter().any(|request| request["method"] == "smt_readObject"), "{first:?}");
        assert_eq!((&first, &first), (&second, &third), "{line}");
    }
    assert_eq!((alice.balance(), bob.balance()), (1020, 30));

    // The copy is a cache, so it is fetched again after damage. A later version is left alone.
    let networks = smt_base::durable::list(&alice.dir.path().join("wallet/networks")).unwrap();
    let copy = networks[0].join("pool/log");
    std::fs::write(&copy, "smt-log 2\n").unwrap();
    alice.fails("balance --private KEY", 1, "newer_version");
    assert_eq!(std::fs::read(&copy).unwrap(), b"smt-log 2\n");
    std::fs::write(&copy, "damaged").unwrap();
    assert_eq!(alice.balance(), 1020);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn the_phrase_opens_the_private_balance_and_the_public_key_does_not() {
    let _turn = turn();
    let dev = Dev::start(&[]);
    let url = dev.user(0).url;
    let alice = User::new(&url);
    let account = alice.get("new --phrase-out phrase KEY", "address");
    alice.done("faucet");
    alice.done("shield KEY --amount 1000");
    let (phrase, exit) =
        (alice.read("phrase"), format!("unshield KEY --to {} --amount all", dev.account(1)));

    let public = *Phrase::parse(&phrase).unwrap().key(0).as_bytes();
    let (with_file, importer) = (User::with_seed(&url, &hex::encode(public)), User::new(&url));
    importer.write("key", &hex::encode(public));
    assert_eq!(importer.get("recover --key-file key KEY", "address"), account);
    for line in ["shield KEY --amount 5", &exit] {
        with_file.fails(line, 2, "no_private_key");
        importer.fails(line, 1, "no_private_key");
    }
    // These take no key file at all.
    for line in ["private-address KEY", "balance --private KEY"] {
        importer.fails(line, 1, "no_private_key");
    }
    // A thief is not bound by those refusals.
    let thief = User::with_secrets(&url, public, public);
    assert_eq!(thief.balance(), 0);
    thief.fails(
        &format!("unshield KEY --to {} --amount 1", dev.account(1)),
        1,
        "insufficient_funds",
    );

    let heir = User::new(&url);
    heir.write("phrase", &phrase);
    heir.done("recover --phrase-file phrase KEY");
    assert_eq!((heir.address(), heir.balance()), (alice.address(), 1000));
    assert_eq!(heir.get(&exit, "amount"), "1000");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn wrong_payees_are_refused_and_creating_the_pool_again_changes_nothing() {
    let _turn = turn();
    let dev = Dev::start(&[]);
    let (alice, bob) = (dev.user(0), dev.user(1));
    let pool = alice.get("pool create KEY --yes", "pool");
    alice.done("shield KEY --amount 1000");
    let again = bob.done("pool create KEY --yes");
    assert_eq!(
        [&again["pool"], &again["key"], &again["shielded"]],
        [pool.as_str(), "insecure", "1000"]
    );

    let address = bob.address();
    let elsewhere = bob.get("private-address KEY --kind test", "address");
    alice.fails(&format!("send KEY --to {elsewhere} --amount 1"), 1, "bad_address");
    alice.fails(&format!("send KEY --to {address}q --amount 1"), 1, "bad_address");
    alice.fails(&format!("unshield KEY --to {address} --amount 1"), 1, "bad_address");
    alice.fails(&format!("unshield KEY --to {pool} --amount 1"), 1, "bad_address");
    assert_eq!(alice.get(&format!("send KEY --to {address} --amount all"), "left"), "0");
    assert_eq!(bob.balance(), 1000);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_network_of_value_warns_and_has_no_pool_unless_its_genesis_names_one() {
    let _turn = turn();
    let (home, key) = (Home::empty("1", 3), load_account(SEED, ShardAddress::ROOT, 0));
    home.found(&format!(
        "epoch_ms = 300\n[accounts]\n{} = 1000",
        key.public().address().to_bech32(Hrp::Main)
    ));
    let network = Network::among(&home, |node| node.replica.0 == 0, |_, _| {});
    let endpoint = &network.endpoints()[0];
    let user = User::with_account(endpoint.client.url(), &Key::from(key).export());
    user.done(&format!("genesis --hash {}", endpoint.info().unwrap().genesis_hash));
    assert!(user.fails("shield KEY --amount 100", 1, "no_pool").contains("has audited"));
    user.fails("pool create KEY --yes", 1, "no_pool");
}
