//! Rules that every command follows: for URLs, for development keys and for other shards.

use crate::network_programs::module;
use crate::support::net::{PROGRAM, Process, turn};
use serde_json::{Value, json};
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::process::Command;
use std::sync::mpsc;

/// A home directory with a wallet, and the value of `SMT_RPC`.
struct User(tempfile::TempDir, String);

impl User {
    fn at(url: &str) -> User {
        User(tempfile::tempdir().unwrap(), url.to_owned())
    }

    /// Returns the exit code, and standard error followed by standard output.
    fn run(&self, line: &str) -> (i32, String) {
        let mut command = Command::new(PROGRAM);
        command.env_clear().env("HOME", self.0.path()).env("SMT_RPC", &self.1).current_dir(&self.0);
        let done = command.args(line.split(' ')).output().unwrap();
        (
            done.status.code().unwrap(),
            String::from_utf8([done.stderr, done.stdout].concat()).unwrap(),
        )
    }

    fn done(&self, line: &str) -> Value {
        let (code, text) = self.run(&format!("{line} --json"));
        assert_eq!(code, 0, "{line}: {text}");
        text.lines().last().unwrap().parse().unwrap()
    }
}

/// The commands that contact the `URL` in them.
const WITH_URL: [&str; 8] = [
    "wallet balance dev0 --rpc URL",
    "object show table --rpc URL",
    "light fetch --out proof --rpc URL",
    "status --rpc URL",
    "status --peers --rpc URL",
    "network add other URL --genesis-hash HASH",
    "join URL --genesis-hash HASH",
    "archive fetch URL copy --genesis-hash HASH",
];

#[test]
fn every_command_sends_a_password_and_none_prints_it() {
    let door = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://ann:sesame%2F@{}", door.local_addr().unwrap());
    let (sender, has_password) = mpsc::channel();
    std::thread::spawn(move || {
        for mut stream in door.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
            sender.send(head.iter().any(|line| line.ends_with(": Basic YW5uOnNlc2FtZS8="))).ok();
            stream.write_all(b"HTTP/1.1 401 No\r\ncontent-length: 0\r\n\r\n").ok();
        }
    });
    let (user, genesis) = (User::at(&url), smt_genesis::Shape::new(1, 4, 1, 500).genesis());
    let hash = smt_wallet::network::genesis_hash(&genesis).unwrap().to_hex();
    std::fs::write(user.0.path().join("genesis"), smt_types::Canonical::to_bytes(&genesis))
        .unwrap();
    std::fs::write(user.0.path().join("bad.toml"), format!("archive_urls = [{url}]")).unwrap();
    let run = |user: &User, line: &str, url: &str| {
        let (code, text) = user.run(&line.replace("URL", url).replace("HASH", &hash));
        assert!(
            !text.contains("sesame") && !text.contains("Basic") && !text.contains("YW5u"),
            "{line}: {text}"
        );
        (code, text)
    };
    for (line, code) in [
        ("network add saved URL --genesis genesis --genesis-hash HASH", 0),
        ("network --json", 0),
        ("wallet --help", 0),
        ("config --archive-url URL", 0),
        ("config --faucet-url URL", 2),
        ("config --config bad.toml", 2),
        ("explorer page --endpoint URL", 2),
        ("wallet list --network URL", 2),
        ("status URL", 2),
        ("archive verify URL --genesis-hash HASH", 1),
        ("wallet submit URL --json", 1),
    ] {
        assert_eq!(run(&user, line, &url).0, code, "{line}");
    }
    let user = User(user.0, String::new());
    for line in WITH_URL.into_iter().chain(["wallet balance dev0 --network saved"]) {
        let (_, text) = run(&user, &format!("{line} --log trace"), &url);
        assert_eq!(has_password.try_iter().min(), Some(true), "{line}: {text}");
    }
    for line in WITH_URL.into_iter().chain(["prove --rpc URL", "config --archive-url URL"]) {
        for bad in ["127.0.0.1:9401", "http://127.0.0.1:99999", "http://ann:1/sesame@localhost"] {
            let (code, text) = run(&user, line, bad);
            assert!(code == 2 && text.contains("expected a URL"), "{line}: {text}");
        }
    }
}

#[test]
fn the_help_begins_with_the_commands_of_a_newcomer() {
    let (_, help) = User::at("").run("--help");
    assert!(help.contains("<COMMAND>\n\nStart here:\n  dev "), "{help}");
    assert_eq!(help.lines().filter(|line| line.ends_with(':')).count(), 6, "{help}");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn development_keys_manage_an_object_through_the_endpoints_of_other_shards() {
    let (_turn, state) = (turn(), tempfile::tempdir().unwrap());
    let flags = ["--replicas", "4", "--seed", "5", "--public-limits", "--closed"];
    let mut process = Process::on(state.path(), &flags, |_| {});
    let ready = process.ready();
    let url = |shard: usize| ready["rpc"][4 * shard]["url"].as_str().unwrap();
    let address = |number: usize| &ready["keys"][number]["address"];
    let user = User::at(url(0));
    let paid = user.done("wallet send --from dev0 --to dev9 --amount 7");
    assert_eq!((&paid["payer"], &paid["payee"]), (address(0), address(9)));
    let client = smt_api::Client::new(url(2).parse().unwrap());
    assert_eq!(
        &client.call_value("smt_getAccount", json!(["dev1"])).unwrap()["address"],
        address(1)
    );

    let by = |key: &str, line: &str| user.done(&format!("object {line} --from {key} --yes"));
    let [chat, chat2] = ["chat", "chat2"].map(|name| module(name).display().to_string());
    let made = by("dev0", &format!("publish {chat} --rpc {}", url(2)));
    let [object, program] = ["object", "program"].map(|field| made[field].as_str().unwrap());
    let second = by("dev0", &format!("create {program}"))["object"].as_str().unwrap().to_owned();
    by("dev3", "call table put colour red --own-gas --shard 2");
    by("dev0", &format!("rates {object} --guests 0"));
    by("dev0", &format!("publish {chat2} --upgrade {object}"));
    by("dev0", &format!("release {object} --gas"));
    by("dev0", &format!("call registry hand_over {object} dev4"));
    assert_eq!(&by("dev4", &format!("hand-over {object} dev5"))["owner"], address(5));
    assert_eq!(user.run(&format!("object remove {object} --from dev5 --yes --shard 1")).0, 2);
    by("dev5", &format!("remove {object}"));
    by("dev0", &format!("remove {second}"));
    assert_ne!(by("dev0", &format!("remove {program}"))["paid"], "0");
}
