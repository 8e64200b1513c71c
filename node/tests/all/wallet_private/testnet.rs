//! The pool of a test network, from the description of its genesis to a payment at a shop.

use super::proxy::Proxy;
use super::user::User;
use super::{SUBMIT, kill_at, kill_if, operation};
use crate::support::join::{Home, Network, Running};
use crate::support::net::{Endpoint, LONG, Person, Process, Rng, node, smt, turn};
use serde_json::Value;
use smt_client::blocking::Connection;
use smt_harness::{output, probe};
use smt_ledger::objects::RegistryMethod;
use smt_pool::{ADD_KEY_PART, KEY_PART};
use smt_types::ShardAddress;
use smt_types::address::Hrp;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Founds and starts a test network of three shards with default prices, whose pool has the key in
/// `pool.key`. Also returns the faucet.
fn found(home: &Home) -> (Network, Running) {
    let run = |line: &str| output(home.command(line).current_dir(&home.dir)).unwrap();
    let made: Value = serde_json::from_str(&run("zk setup --pool --circuits . --json")).unwrap();
    std::fs::rename(home.path(made["proving_key"].as_str().unwrap()), home.path("pool.key"))
        .unwrap();
    let faucet = run("faucet --new faucet.key");
    let faucet = faucet.split_whitespace().find(|word| word.starts_with("smttest1")).unwrap();
    let build = home.describe("");
    let description = format!(
        "name = \"aurora\"\nkind = \"test\"\nshards = 3\nreplicas = 3\nepoch_ms = 400\npool_key = \
         \"pool.key\"\noperators = [\"ada.operator\", \"bob.operator\", \"eve.operator\"]\nfaucet \
         = {{ account = \"{faucet}\", balance = 1_000_000_000_000 }}\n"
    );
    std::fs::write(home.path("net.toml"), description).unwrap();
    home.found_with(build);

    let network = Network::of(home, |node| home.listed(node));
    let mut command = home.node(
        "faucet",
        "--address-book net/network.toml --faucet-key faucet.key --rpc 127.0.0.1:0",
    );
    command.current_dir(&home.dir);
    let faucet = Running::start(command);
    network
        .running
        .values()
        .chain([&faucet])
        .for_each(|running| probe::wait_ready(&running.rpc, LONG).unwrap());
    (network, faucet)
}

fn ask_faucet(user: &User, faucet: &Running) {
    output(
        smt(&["wallet", "faucet", "--wallet-dir", "wallet", "--rpc", &faucet.rpc])
            .current_dir(&user.dir),
    )
    .unwrap();
}

/// Creates the pool with the money of two faucet payments, although the command is killed three
/// times.
fn create_pool(home: &Home, proxy: &Proxy, user: &User, faucet: &Running) {
    user.fails("pool", 3, "not_created");
    user.write("other.key", "something else");
    user.fails("pool create other.key KEY --yes", 1, "other_key");

    let create = format!("pool create {} KEY --yes", home.path("pool.key").display());
    user.fails(&create, 1, "insufficient_funds");
    ask_faucet(user, faucet);
    kill_at(proxy, user, &create, "smt_submitTransaction", true);
    kill_if(proxy, user, &create, (SUBMIT, true), |request| {
        operation(request).method == RegistryMethod::Found as u32
    });
    let parts = AtomicUsize::new(0);
    kill_if(proxy, user, &create, (SUBMIT, true), move |request| {
        operation(request).method == ADD_KEY_PART && parts.fetch_add(1, Ordering::Relaxed) == 30
    });
    user.fails("shield KEY --amount 1000000 --timeout 1", 3, "not_shown");
    assert_eq!(user.get(&create, "key"), "solo");

    let before = proxy.seen().len();
    user.done(&create);
    let is_submission = |(request, _): &(Value, Value)| {
        request["method"].as_str().unwrap().starts_with("smt_submit")
    };
    assert!(
        !proxy.seen()[before..].iter().any(is_submission),
        "a complete pool costs nothing more"
    );
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn phrase_and_genesis_hash_restore_the_private_balance_and_pay_a_shop() {
    let _turn = turn();
    let home = Home::empty("3", 3);
    let (network, faucet) = found(&home);
    let [of_pool, of_shop] = [0, 2].map(|index| ShardAddress::new(1, index).unwrap());
    let public = Endpoint::new(node(of_pool, 0), network.running[&node(of_pool, 0)].rpc.clone());
    let (hash, proxy) = (public.info().unwrap().genesis_hash, Proxy::before(&public));
    let funded = || {
        let user = User::new(&proxy.url);
        user.done(&format!("genesis --hash {hash}"));
        user.done("new --shard 1 --phrase-out phrase KEY");
        ask_faucet(&user, &faucet);
        user
    };
    create_pool(&home, &proxy, &funded(), &faucet);

    let mut old = funded();
    old.url.clone_from(&network.running[&node(of_shop, 1)].rpc);
    let create = format!("pool create {} KEY --yes", home.path("pool.key").display());
    assert_eq!(old.get(&create, "key"), "solo", "an endpoint of another shard serves it too");
    let shielded: u64 = old.get("shield KEY --amount all", "shielded").parse().unwrap();
    let mut alice = User::new("");
    alice.write("phrase", &old.read("phrase"));
    drop(old);
    std::fs::remove_file(home.path("pool.key")).unwrap();

    let mut join = home.command(&format!("join {} --genesis-hash {hash}", faucet.rpc));
    join.args(["--rpc", "127.0.0.1:0", "--wallet-dir", "wallet", "--state", "node"])
        .current_dir(&alice.dir);
    let follower = Process::spawn(join);
    follower.wait_error("smt-node: joined");
    alice.done("recover --phrase-file phrase KEY");
    assert_eq!(alice.balance(), shielded);

    // An endpoint could learn her secrets from a proof under a key of its own.
    let shop = Person { prefix: Hrp::Test, ..Person::in_shard(&mut Rng(1), of_shop) }.text().0;
    let pay = format!("unshield KEY --to {shop} --amount 250 --memo order-17");
    proxy.lie("smt_readObject", |request, pass_on| {
        let mut reply = pass_on();
        if request["params"]["method"] == KEY_PART {
            let mut part = hex::decode(reply["result"]["answer"].as_str().unwrap()).unwrap();
            *part.last_mut().unwrap() ^= 1;
            reply["result"]["answer"] = hex::encode(part).into();
        }
        reply
    });
    alice.url.clone_from(&proxy.url);
    alice.fails(&pay, 1, "false_key");
    alice.url.clear();

    let paid = alice.done(&pay);
    let (id, fee) =
        (paid["ids"][0].as_str().unwrap(), paid["fee"].as_str().unwrap().parse::<u64>().unwrap());
    assert_eq!(alice.balance(), shielded - 250 - fee);
    assert_eq!(alice.done("history --private KEY")["entries"][0]["id"], id);
    let till = Connection::builder([network.running[&node(of_shop, 0)].rpc.as_str()]);
    let till = till.genesis_hex(&hash.to_string()).build().unwrap();
    let sale = till.incoming(shop.parse().unwrap(), None).next_within(LONG).unwrap().unwrap();
    assert_eq!((sale.id.as_str(), sale.amount, sale.memo_text()), (id, 250, Some("order-17")));

    alice.done(&format!("receipt {id} --at {shop} --out receipt"));
    drop((follower, faucet, network));
    let mut verify =
        smt(&["verify", "receipt", "--wallet-dir", "wallet", "--genesis-hash", &hash.to_string()]);
    let verified = output(verify.current_dir(&alice.dir)).unwrap();
    assert!(
        verified.contains(&format!("{} paid 250 to {shop}", paid["pool"].as_str().unwrap())),
        "{verified}"
    );
}
