//! Named networks, recovery phrases, the faucet and completions, through the program itself.

use crate::support::net::PROGRAM;
use crate::support::paynode::{CallError, Fault, PayNode, payer};
use crate::support::serve::{reply, serve, serve_with};
use serde_json::{Value, json};
use smt_api::schema::NodeInfo;
use smt_api::{ErrorKind, RpcError};
use smt_types::address::Hrp;
use smt_types::{Address, Canonical as _, NetworkKind, Purpose};
use std::fs;
use std::process::{Command, Output};
use std::sync::Arc;

/// Nobody listens there.
const DOWN: &str = "http://127.0.0.1:1";

/// A user's home folder, in which commands run.
struct User(tempfile::TempDir);

impl User {
    fn new() -> User {
        let user = User(tempfile::tempdir().unwrap());
        user.secret("pass", "correct horse\n");
        user.secret("key", &hex::encode(payer().seed()));
        user
    }

    fn secret(&self, name: &str, text: &str) {
        smt_base::durable::create(&self.0.path().join(name), text.as_bytes()).unwrap();
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.env_clear().env("HOME", self.0.path()).env("SMT_PASSPHRASE_FILE", "pass");
        command.current_dir(&self.0).args(line.split(' '));
        command
    }

    fn run(&self, line: &str) -> Output {
        self.command(line).output().unwrap()
    }

    fn json(&self, line: &str) -> Value {
        let output = self.run(&format!("{line} --json"));
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{line}: {output:?}"))
    }

    fn done(&self, line: &str) -> Value {
        let answer = self.json(line);
        assert_eq!(answer["ok"], true, "{line}: {answer}");
        answer
    }

    fn fails(&self, line: &str, kind: &str, words: &str) {
        let answer = self.json(line);
        assert!(
            answer["kind"] == kind && answer["message"].as_str().unwrap().contains(words),
            "{line}: {answer}"
        );
    }

    fn balance(&self, flags: &str) -> Value {
        let own = payer().public().address().to_bech32(Hrp::Dev);
        self.done(format!("wallet balance {own} {flags}").trim_end())["accounts"][0]["balance"]
            .clone()
    }
}

/// A node, its URL and its genesis hash.
fn served(node: PayNode) -> (Arc<PayNode>, String, String) {
    let (hash, node) = (smt_wallet::network::genesis_hash(&node.genesis).unwrap(), Arc::new(node));
    (node.clone(), serve(&node), hash.to_hex())
}

/// Errors name only this part of a URL, because the rest may hold a token.
fn host(url: &str) -> &str {
    url.trim_start_matches("http://")
}

fn test_network() -> PayNode {
    let mut node = PayNode::new(7, 0);
    (node.genesis.purpose, node.genesis.network) =
        (Purpose::Test(None), NetworkKind::Test.number_from(7));
    node
}

#[test]
fn local_is_never_a_joined_network() {
    let ((_, joined, _), (_, own, _)) = (served(test_network()), served(PayNode::new(7, 0)));
    let urls = [&joined, DOWN, &own].map(|url| url.parse().unwrap());
    assert_eq!(smt_wallet::remote::local(&urls).unwrap().as_str(), own);
    assert!(smt_wallet::remote::local(&urls[..1]).unwrap_err().to_string().contains("--network"));
}

#[test]
fn local_is_the_newest_network_at_its_first_endpoint() {
    let endpoint = |number, uptime_ms: &'static str| {
        let node = PayNode::new(number, 0);
        let url = serve_with(move |request| {
            let mut reply = reply(&node, request)?;
            reply["result"]["uptime_ms"] = json!(uptime_ms);
            Some(reply)
        });
        url.parse().unwrap()
    };
    let urls = [endpoint(8, "3000"), endpoint(7, "2000"), endpoint(7, "1000")];
    assert_eq!(smt_wallet::remote::local(&urls).unwrap().as_str(), urls[1].as_str());
}

#[test]
fn objects_are_signed_only_for_the_pinned_network_and_by_a_key_with_a_phrase() {
    let (user, (node, url, hash)) = (User::new(), served(test_network()));
    let line = format!("object release --rpc {url}");
    assert!(user.json(&line)["message"].as_str().unwrap().contains("network add"));
    user.done(&format!("network add one {url} --genesis-hash {hash}"));
    let lies: [fn(&mut NodeInfo); 4] = [
        |info| info.network = 9,
        |info| info.network = u32::MAX,
        |info| info.level = 3,
        |info| info.address_prefix = Hrp::Dev.as_str().to_owned(),
    ];
    for lie in lies {
        // The first answer only chooses the endpoint.
        node.lie([lie, lie]);
        user.fails("object release", "protocol", "misstates");
    }
    user.fails("object release", "no_key", "wallet new");
    user.done("wallet new");
    user.fails(&line, "no_prices", "");
    assert!(!user.0.path().join(".local/share/smt/wallet/objects.key").exists());
}

#[test]
fn names_choose_the_network_and_the_first_is_the_default() {
    let (user, (_, url, hash), (other, other_url, other_hash)) =
        (User::new(), served(PayNode::new(7, 0)), served(PayNode::new(8, 0)));
    other.credit(payer().public().address(), 1);
    user.done(&format!("network add one {url} --genesis-hash {hash}"));
    assert_eq!(
        user.done(&format!("network add two {other_url} --genesis-hash {other_hash}"))["default"],
        "one"
    );
    assert_eq!(
        [
            user.balance(""),
            user.balance("--network two"),
            user.balance(&format!("--rpc {other_url}"))
        ],
        ["1000", "1001", "1001"]
    );

    // The variable overrides the default, and the flag overrides the variable.
    let own = payer().public().address().to_bech32(Hrp::Dev);
    for (flags, balance) in [("--json", "1001"), ("--json --network one", "1000")] {
        let output = user
            .command(&format!("wallet balance {own} {flags}"))
            .env("SMT_NETWORK", "two")
            .output()
            .unwrap();
        assert_eq!(
            serde_json::from_slice::<Value>(&output.stdout).unwrap()["accounts"][0]["balance"],
            balance
        );
    }

    // Signing and verifying take the network's number and genesis from its name.
    let to = Address([9; 32]).to_bech32(Hrp::Dev);
    let signed = user.done(&format!(
        "wallet sign --network two --key-file key --to {to} --amount 5 --seq 0 --out signed"
    ));
    user.fails("wallet submit signed", "wrong_network", "instead of");
    user.done("network use two");
    user.done("wallet submit signed");
    user.done(&format!("wallet receipt {} --out receipt", signed["id"].as_str().unwrap()));
    user.done("verify receipt");
    user.fails("verify receipt --network one", "receipt_refused", "");
    user.fails(
        &format!("verify receipt --network one --genesis-hash {other_hash}"),
        "other_genesis",
        "network one has",
    );

    assert_eq!(user.done("network remove two")["default"], "local");
    user.fails("verify receipt", "no_genesis", "--network");
    for command in
        ["wallet balance", "object show table", "light fetch --out proof", "light verify key"]
    {
        user.fails(
            &format!("{command} --network two"),
            "unknown_network",
            "this wallet has one, local",
        );
    }
    user.fails("network use two", "unknown_network", "network add");
    user.fails("network remove local", "bad_name", "built in");
}

#[test]
fn endpoint_with_another_genesis_is_never_used() {
    let (user, (node, url, hash), (_, other_url, other_hash)) =
        (User::new(), served(PayNode::new(7, 0)), served(PayNode::new(8, 0)));
    user.fails(
        &format!("network add one {url} {other_url} --genesis-hash {hash}"),
        "other_genesis",
        &other_hash,
    );
    user.fails(&format!("network add one {DOWN} --genesis-hash {hash}"), "unreachable", host(DOWN));
    fs::write(user.0.path().join("genesis"), node.genesis.to_bytes()).unwrap();
    user.fails(
        &format!("network add one --genesis genesis --genesis-hash {other_hash}"),
        "other_genesis",
        &hash,
    );
    assert_eq!(user.done("network")["networks"], json!([]));

    user.done(&format!("network add one {other_url} --genesis genesis --genesis-hash {hash}"));
    for command in
        ["wallet balance", "wallet faucet", "object show table", "light fetch --out proof"]
    {
        user.fails(command, "other_genesis", host(&other_url));
    }
    user.fails(
        &format!("network add one {other_url} --genesis-hash {other_hash}"),
        "network_exists",
        &hash,
    );

    // Endpoints that are down, foreign or behind give way to one that is ready.
    let (behind, behind_url, _) = served(PayNode::new(7, 0));
    behind.fall_behind();
    behind.credit(payer().public().address(), 1);
    user.done(&format!("network add one {DOWN} {behind_url} --genesis-hash {hash}"));
    assert_eq!(user.balance(""), "1001");
    let listed = user.done(&format!(
        "network add one {DOWN} {other_url} {behind_url} {url} --genesis genesis --genesis-hash \
         {hash}"
    ));
    assert_eq!(listed["networks"][0]["endpoints"], json!([DOWN, other_url, behind_url, url]));
    assert_eq!(user.balance(""), "1000");
    user.fails(
        &format!("wallet balance --network one --rpc {other_url}"),
        "other_genesis",
        host(&other_url),
    );
}

#[test]
fn saving_without_a_name_finds_one_and_keeps_it() {
    let dir = tempfile::tempdir().unwrap();
    let save = |number, port: u16| {
        let genesis = PayNode::new(number, 0).genesis;
        let hash = smt_wallet::network::genesis_hash(&genesis).unwrap();
        let saved = smt_wallet::names::save(
            dir.path(),
            None,
            hash,
            &genesis.to_bytes(),
            &[format!("http://a:{port}").parse().unwrap()],
        )
        .unwrap();
        (saved.name.to_string(), saved.is_default)
    };
    (0..10).for_each(|port| assert_eq!(save(7, port), ("devnet".to_owned(), false)));
    assert_eq!(save(8, 0), ("devnet-2".to_owned(), false));
    let names = smt_wallet::names::Names::read(dir.path()).unwrap();
    let endpoints = &names.iter().next().unwrap().1.endpoints;
    assert_eq!((endpoints.len(), endpoints[0].as_str()), (8, "http://a:9"));
}

#[test]
fn joining_keeps_the_endpoints_of_the_user() {
    use smt_wallet::names::{Names, add_joined, save};
    let genesis = PayNode::new(7, 0).genesis;
    let hash = smt_wallet::network::genesis_hash(&genesis).unwrap();
    for count in [4, 8] {
        let dir = tempfile::tempdir().unwrap();
        let mut urls: Vec<_> =
            (0..count).map(|port| format!("http://a:{port}").parse().unwrap()).collect();
        let name = save(dir.path(), None, hash, &genesis.to_bytes(), &urls).unwrap().name;
        for port in 0..10 {
            let own = format!("http://own:{port}").parse().unwrap();
            assert_eq!(
                add_joined(dir.path(), &name, urls[0].clone(), Some(own)).unwrap(),
                count < 8
            );
        }
        if count < 8 {
            urls.insert(0, "http://own:9".parse().unwrap());
        }
        assert_eq!(Names::read(dir.path()).unwrap().get(&name).unwrap().unwrap().endpoints, urls);
    }
}

#[test]
fn phrase_recovers_a_key_and_reaches_no_log() {
    let (user, other) = (User::new(), User::new());
    let made = user.run("wallet new --kind test --shard 2.1 --phrase-out words --json");
    let words = fs::read_to_string(user.0.path().join("words")).unwrap();
    assert_eq!(words.split(' ').count(), 24);
    let address = serde_json::from_slice::<Value>(&made.stdout).unwrap()["address"].clone();
    let (hrp, parsed) = Address::parse(address.as_str().unwrap()).unwrap();
    assert_eq!((hrp, parsed.shard(2).to_string().as_str()), (Hrp::Test, "2.1"));
    let shown = user.run("wallet phrase");
    assert_eq!(shown.status.code(), Some(2));
    let printed =
        String::from_utf8([made.stdout, made.stderr, shown.stdout, shown.stderr].concat()).unwrap();
    assert!(!printed.contains(&words[..20]), "{printed}");
    user.done("wallet phrase --out again");
    assert_eq!(fs::read_to_string(user.0.path().join("again")).unwrap(), words);
    user.fails("wallet new --phrase-out words", "file", "exists");
    user.fails("wallet recover --phrase-file words", "key_exists", "key-1.json");

    other.secret("words", &format!("\u{feff}{words}\r\n"));
    other.secret("short", words.split_once(' ').unwrap().1);
    other.fails("wallet recover --phrase-file short", "bad_phrase", "has 23");
    assert_eq!(other.done("wallet recover --phrase-file words --kind test")["address"], address);
    assert_ne!(
        other.done("wallet recover --phrase-file words --kind test --account 1")["address"],
        address
    );
    other.fails("wallet phrase --out again", "no_key", "2 keys");
    other.fails("wallet phrase key-1 --out again", "no_phrase", "recovered");
}

#[test]
fn faucet_pays_the_only_key_which_then_pays() {
    let (user, (node, url, hash), (follower, follower_url, _)) =
        (User::new(), served(PayNode::new(7, 0)), served(PayNode::new(7, 0)));
    follower.fall_behind();
    user.done(&format!("network add one {follower_url} {url} --genesis-hash {hash}"));
    user.fails("wallet faucet", "no_key", "wallet new");
    user.done("wallet new");
    user.fails("wallet faucet", "not_available", "--rpc");
    node.open_faucet(130);
    assert_eq!(user.done("wallet faucet")["balance"], "100");
    node.fault([Fault::Answer(RpcError::new(ErrorKind::Timeout, "still under way"))]);
    assert_eq!(user.done("wallet faucet key-1 --amount 15")["balance"], "115", "it asks only once");
    user.fails("wallet faucet", "faucet_limit", "wait a day");
    let sent =
        user.done(&format!("wallet send --to {} --amount 5", Address([9; 32]).to_bech32(Hrp::Dev)));
    assert_eq!(sent["paid"], true);

    let mut real = PayNode::new(9, 0);
    (real.genesis.purpose, real.genesis.network.0) = (Purpose::Value, 9);
    let (_, url, hash) = served(real);
    user.done(&format!("network add real {url} --genesis-hash {hash} --default"));
    assert!(user.done("wallet list")["keys"][0]["address"].as_str().unwrap().starts_with("smt1"));
    user.fails("wallet faucet", "not_available", "has value");
}

#[test]
fn the_faucet_command_does_not_take_a_strangers_payment_for_its_own() {
    let (user, (node, _, hash)) = (User::new(), served(PayNode::new(7, 0)));
    let payee = Address([9; 32]);
    node.open_faucet(1_000);
    // A stranger pays 500 during each request, and the faucet never pays a request for 15.
    let url = serve_with(move |request| {
        let (method, params) = (request["method"].as_str()?, &request["params"]);
        if method == "smt_faucet" {
            node.credit(payee, 500);
            if params["amount"] == "15" {
                let error = RpcError::new(ErrorKind::Timeout, "still under way");
                return Some(json!({ "jsonrpc": "2.0", "error": error }));
            }
        }
        match node.call(method, params) {
            Ok(result) => Some(json!({ "jsonrpc": "2.0", "result": result })),
            Err(CallError::Rpc(error)) => Some(json!({ "jsonrpc": "2.0", "error": error })),
            Err(CallError::Lost) => None,
        }
    });
    user.done(&format!("network add one {url} --genesis-hash {hash}"));
    let command = format!("wallet faucet {}", payee.to_bech32(Hrp::Dev));
    assert_eq!(user.done(&command)["amount"], "100");
    user.fails(&format!("{command} --amount 15 --timeout 1"), "timeout", "does not show");
}

#[test]
fn long_help_has_each_command_s_own_text() {
    let user = User::new();
    for (command, words) in
        [("run", "SIGTERM"), ("join", "NAT"), ("genesis", "INSECURE"), ("wallet", "Exit codes")]
    {
        let help = String::from_utf8(user.run(&format!("{command} --help")).stdout).unwrap();
        assert!(help.split("Usage:").next().unwrap().contains(words), "{help}");
    }
}

#[test]
fn completions_name_commands_and_flags() {
    let user = User::new();
    for shell in ["bash", "zsh", "fish"] {
        let script = String::from_utf8(user.run(&format!("completions {shell}")).stdout).unwrap();
        assert!(
            ["faucet", "recover", "genesis-hash"].iter().all(|word| script.contains(word)),
            "{shell}"
        );
    }
    fs::write(user.0.path().join("script"), user.run("completions bash").stdout).unwrap();
    let ask = "source ./script; COMP_WORDS=(smt-node wallet fau); COMP_CWORD=2; _smt__node \
               smt-node fau wallet; echo $COMPREPLY";
    let answer = Command::new("bash").args(["-c", ask]).current_dir(&user.0).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&answer.stdout), "faucet\n", "{answer:?}");
}
