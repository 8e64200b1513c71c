//! What commit 9393678b has written before the first release: its exports go on in a restarted
//! network, and everything else is refused with the true cause.
//!
//! `record.py` describes the recorded networks. The expected answers in `facts.json` come from that
//! commit's own restart of the same exports.

use crate::support::net::{eventually, reserve_ports, smt, text, turn};
use serde_json::{Value, json};
use smt_genesis::restart::{read_start, start_path};
use smt_harness::{Process, probe};
use smt_ledger::ShardLedger;
use smt_types::{Address, Genesis, ShardAddress};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;

const PATIENCE: Duration = Duration::from_secs(120);

const CAUSE: &str = "before the first release";

/// A fresh copy of the recording, with the keys of a new operator.
struct Recorded {
    dir: TempDir,
    facts: Value,
    port: u16,
}

impl Recorded {
    fn unpack() -> Recorded {
        let dir = tempfile::tempdir().unwrap();
        let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/version0/recorded.tar.xz");
        smt_harness::output(Command::new("tar").args(["xpf", file]).current_dir(&dir)).unwrap();
        let facts = read_json(&dir.path().join("facts.json"));
        let recorded = Recorded { dir, facts, port: reserve_ports(18) };
        recorded
            .run(&format!("genesis operator eve --address 127.0.0.1:{} --seats 9", recorded.port));
        recorded
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn fact(&self, name: &str) -> &str {
        self.facts[name].as_str().unwrap()
    }

    /// Makes a command, in which `$name` stands for a fact.
    fn command(&self, line: &str) -> Command {
        let words = line.split_whitespace();
        let words = words.map(|word| word.strip_prefix('$').map_or(word, |name| self.fact(name)));
        let mut command = smt(&Vec::from_iter(words));
        command.current_dir(&self.dir).env("XDG_CACHE_HOME", self.path("cache"));
        command.env("SMT_WALLET_DIR", "wallet").env("SMT_PASSPHRASE_FILE", "passphrase");
        command
    }

    fn run(&self, line: &str) -> String {
        smt_harness::output(&mut self.command(line)).unwrap()
    }

    fn ask(&self, line: &str) -> Value {
        serde_json::from_str(&self.run(&format!("{line} --json"))).unwrap()
    }

    #[track_caller]
    fn refuses(&self, line: &str, why: &str) -> String {
        let output = self.command(line).output().unwrap();
        let text = text(&output);
        assert!(output.status.code() == Some(1) && text.contains(why), "{line}: {text}");
        text
    }

    /// Describes a successor of the network `old`, and returns the command that builds it.
    fn build_command(&self, old: &str) -> String {
        let description = format!(
            "name = 'next'\nkind = 'test'\nshards = 3\nreplicas = 3\nepoch_ms = 500\n\
             operators = ['eve.operator']\n[limits]\nfee = 1\nunit_price = 100\n\
             [restart]\ncontinues = '{}'\n",
            self.fact(old)
        );
        fs::write(self.path("next.toml"), description).unwrap();
        format!("genesis build next.toml --out net --from {old}/exports")
    }

    fn genesis(&self) -> Genesis {
        Genesis::read(&fs::read(self.path("net/genesis.bin")).unwrap()).unwrap().0
    }

    fn genesis_hash(&self) -> String {
        smt_genesis::network_of(&self.genesis()).unwrap().1.to_hex()
    }

    fn run_command(&self, number: u16, archive: &str) -> String {
        self.run(&format!("init --first-start --state state/{number}"));
        format!(
            "run --genesis net/genesis.bin --address-book net/network.toml --retain-bytes 64GiB \
             --keys keys/eve-{number}.key --state state/{number} --archive {archive}"
        )
    }

    /// Starts the built network, and pins it in the old wallet.
    fn start(&self) -> Vec<Process> {
        let start = |number| {
            let line = self.run_command(number, &format!("state/{number}/archive"));
            Process::spawn(&line, self.command(&line), None).unwrap()
        };
        let nodes = Vec::from_iter((1..=9).map(start));
        let url = |index: u16| format!("http://127.0.0.1:{}", self.port + 2 * index + 1);
        (0..9).for_each(|index| probe::wait_ready(&url(index), PATIENCE).unwrap());
        self.run(&format!("network add aurora {} --genesis-hash {}", url(0), self.genesis_hash()));
        nodes
    }

    fn start_state(&self, shard: ShardAddress) -> ShardLedger {
        read_start(&self.path("net").join(start_path(shard)), &self.genesis(), shard).unwrap()
    }

    fn address(&self, name: &str) -> Address {
        Address::parse(self.fact(name)).unwrap().1
    }

    fn balance(&self, name: &str) -> Value {
        self.ask(&format!("wallet balance ${name}"))["accounts"][0]["balance"].clone()
    }

    fn call(&self, words: &str) -> Value {
        self.ask(&format!("object call {words} --from alice"))["answer"].clone()
    }

    /// Returns the first network's exports of the shard that has Alice and her objects.
    fn exports_of_alice(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        let mut all = files(&self.path("first/exports"));
        all.retain(|path, _| path.file_name().unwrap().to_str().unwrap().starts_with("1-"));
        all
    }
}

fn read_json(path: &Path) -> Value {
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: PathBuf| match fs::read(&path) {
        Ok(bytes) => BTreeMap::from([(path, bytes)]),
        Err(_) => files(&path).into_iter().chain([(path, Vec::new())]).collect(),
    };
    paths.flat_map(read).collect()
}

#[track_caller]
fn expect(what: &str, wanted: &Value, look: impl Fn() -> Value) {
    eventually(&format!("{what} is {wanted}"), PATIENCE, || {
        Some(look()).filter(|found| found != wanted).map_or(Ok(()), Err)
    });
}

#[test]
fn money_objects_and_private_notes_go_on_in_a_restarted_network() {
    let (_turn, old) = (turn(), Recorded::unpack());
    let printed = old.run(&old.build_command("first"));
    let report = read_json(&old.path("net/restart.json"));
    let (list, _) = printed.split_once(&old.genesis_hash()).unwrap();
    for note in report["converted"]["not_carried"].as_array().unwrap() {
        assert!(list.contains(note.as_str().unwrap()), "{printed}");
    }
    assert!(list.contains("History") && list.contains("which is Trader"), "{list}");
    assert_eq!(report["converted"]["payments"][0]["id"], old.facts["last_payment"]);
    assert_eq!(report["converted"]["calls"][old.fact("last_call")], "succeeded");
    assert_eq!(report["delivered"], 2, "a payment and a message were between shards");

    // The answers include the reply to a pending message, and two scheduled calls.
    let nodes = old.start();
    for (question, answer) in old.facts["answers"].as_object().unwrap() {
        expect(question, answer, || old.call(question));
    }
    for (name, balance) in old.facts["balances"].as_object().unwrap() {
        expect(name, balance, || old.balance(name));
    }
    let rows = old.run("object state $jobs --json");
    let rows = rows.lines().map(|row| row.parse::<Value>().unwrap());
    assert_eq!(Value::from_iter(rows), old.facts["jobs_state"]);

    // An old table takes new rows, and adapted programs get their replies.
    old.call("$jobs add 7 9 3");
    assert_eq!(old.call("$jobs best {\"limit\":3}")["items"], json!([9, 8, 7]));
    old.call("$trader tell $partner 0");
    expect("the replies", &json!(1), || old.call("$trader counts")[0]["answered"].clone());
    let offer = "object call $token transfer_and_call $partner 300 gift --from alice";
    old.refuses(offer, "message_refused");
    expect("the refund", &json!("4300"), || old.call("$token balance $alice"));
    // The program creates a child from its own new hash, which ends before its last message.
    old.refuses("object call $trader spawn --from alice", "message_refused");

    // The old wallet's keys and an old phrase open the same private accounts.
    let notes =
        |name: &str| old.ask(&format!("wallet balance --private {name}"))["balance"].clone();
    assert_eq!(notes("alice"), old.facts["notes"]["alice"]);
    let elsewhere = "--wallet-dir elsewhere";
    let url = format!("http://127.0.0.1:{}", old.port + 1);
    old.run(&format!("network add aurora {url} --genesis-hash {} {elsewhere}", old.genesis_hash()));
    old.run(&format!("wallet recover --phrase-file bob.phrase --name bob {elsewhere}"));
    assert_eq!(notes(&format!("bob {elsewhere}")), "250");
    old.run(&format!("wallet unshield --to $carol --amount 100 --timeout 120 {elsewhere}"));

    // Carol has signed a payment for the old network, at the seq that is still her next.
    old.refuses("wallet submit signed", "no signed payment");
    expect("Carol's balance", &json!("1100"), || old.balance("carol"));
    old.run("wallet send --from carol --to bob --amount 10");
    expect("Carol's balance", &json!("1089"), || old.balance("carol"));

    // The new network's own exports are of version 1, and do not mix with the old ones.
    drop(nodes);
    old.run("genesis export --genesis net/genesis.bin --state state/1 --out first/exports");
    old.refuses(&old.build_command("first"), "another version of exports");
}

#[test]
fn an_owned_object_finds_its_heir_through_its_owner() {
    let old = Recorded::unpack();
    old.run(&old.build_command("first"));
    let [owned, trader] = ["owned", "trader"].map(|name| old.address(name));
    let ledger = old.start_state(owned.shard(1));
    let record = |object| ledger.live_objects().instance(&object).map(|it| (it.owner, it.heir));
    assert_eq!(record(owned), Some((trader, None)));
    assert_eq!(record(trader), Some((old.address("alice"), None)));
}

#[test]
fn a_network_that_the_old_program_has_restarted_goes_on_too() {
    let old = Recorded::unpack();
    old.run(&old.build_command("second"));
    let genesis = old.genesis();
    let ancestors = genesis.ancestors().iter().map(|it| it.genesis_hash.to_hex());
    assert!(ancestors.eq([old.fact("second"), old.fact("first")]));
    let origin = genesis.predecessor.unwrap().pool.unwrap();
    assert_eq!(origin.genesis_hash.to_hex(), old.fact("first"));
    assert_ne!(genesis.pool.unwrap().program, smt_pool::program_hash());
    for (name, balance) in old.facts["balances"].as_object().unwrap() {
        let address = old.address(name);
        let accounts = old.start_state(address.shard(1)).contents().accounts;
        let (_, account) = accounts.iter().find(|(at, _)| *at == address).unwrap();
        assert_eq!(account.balance.to_string(), *balance, "{name}");
    }
}

#[test]
fn a_pool_that_nobody_has_created_gets_todays_program() {
    let old = Recorded::unpack();
    old.run(&old.build_command("unused"));
    assert_eq!(old.genesis().pool.unwrap().program, smt_pool::program_hash());
}

#[test]
fn damaged_and_foreign_exports_build_nothing() {
    let old = Recorded::unpack();
    let build = old.build_command("first");
    let (path, bytes) = old.exports_of_alice().pop_first().unwrap();
    let mut flipped = bytes.clone();
    flipped[bytes.len() / 2] ^= 1;
    for damaged in
        [&flipped[..], &bytes[..bytes.len() - 1], &bytes[..bytes.len() / 2], &bytes[..14]]
    {
        fs::write(&path, damaged).unwrap();
        old.refuses(&build, "is damaged or incomplete");
    }
    fs::write(&path, bytes).unwrap();
    old.refuses(&format!("{build} second/exports"), "another network");
    old.refuses(&format!("{build} receipt"), CAUSE);
    assert!(!old.path("net").exists());
}

#[test]
fn forged_exports_with_a_right_checksum_build_nothing() {
    let old = Recorded::unpack();
    let (build, exports) = (old.build_command("first"), old.exports_of_alice());
    let [bob, trader] = ["bob", "trader"].map(|name| old.address(name));
    let paid = |address: Address, amount: u64| [&address.0[..], &amount.to_le_bytes()].concat();
    let balance = old.facts["balances"]["trader"].as_str().unwrap().parse().unwrap();
    for (what, pattern, why) in [
        ("a balance", paid(trader, balance), "not those of its header"),
        ("a token's name", b"Gold".to_vec(), "not those of its header"),
        ("the last payment", paid(bob, 5), "is not what was signed"),
    ] {
        for (path, bytes) in &exports {
            let mut forged = bytes[..bytes.len() - 32].to_vec();
            let at = forged.windows(pattern.len()).rposition(|it| it == pattern).expect(what);
            forged[at + pattern.len() - 1] ^= 1;
            forged.extend(*blake3::hash(&forged).as_bytes());
            fs::write(path, forged).unwrap();
        }
        old.refuses(&build, why);
    }
    assert!(!old.path("net").exists());
}

#[test]
fn an_old_archive_is_refused_untouched_with_its_cause() {
    let old = Recorded::unpack();
    let (build, before) = (old.build_command("first"), files(&old.path("archive")));
    old.run(&build);
    let mut lines = vec![format!("{build} archive"), old.run_command(4, "archive")];
    lines.push(
        "genesis export --genesis net/genesis.bin --state state/4 --out x --archive archive".into(),
    );
    for hash in [old.fact("first"), &old.genesis_hash()] {
        let commands = [
            "verify archive",
            "verify archive --set-aside",
            "statement archive $alice --out x",
            "receipt archive $last_payment --out x",
            "export payments archive",
            "prune archive --before 2100-01-01",
        ];
        lines.extend(commands.map(|command| format!("archive {command} --genesis-hash {hash}")));
    }
    for line in lines {
        let text = old.refuses(&line, CAUSE);
        assert!(text.contains("genesis build --from") && !text.contains("damaged"), "{text}");
        assert!(files(&old.path("archive")) == before, "{line} has changed the archive");
    }

    // The indexes are only caches, so a copy may lack them.
    for index in files(&old.path("archive")).keys().filter(|path| path.ends_with("index.json")) {
        fs::remove_file(index).unwrap();
    }
    let before = files(&old.path("archive"));
    old.refuses("archive verify archive --set-aside --genesis-hash $first", CAUSE);
    assert!(files(&old.path("archive")) == before);
}

#[test]
fn old_receipts_and_statements_are_not_called_damaged_unless_they_are() {
    let old = Recorded::unpack();
    for (command, file) in [
        ("verify", "receipt"),
        ("verify", "history-receipt"),
        ("archive verify-statement", "statement"),
    ] {
        let line = format!("{command} {file} --genesis-hash $first");
        old.refuses(&line, CAUSE);
        let bytes = fs::read(old.path(file)).unwrap();
        fs::write(old.path(file), &bytes[..100]).unwrap();
        assert!(!old.refuses(&line, "").contains(CAUSE));
    }
}

#[test]
fn an_old_archive_is_not_fetched() {
    use std::io::{BufRead as _, BufReader, Write as _};
    let old = Recorded::unpack();
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, root) = (listener.local_addr().unwrap(), old.path("archive"));
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            let file = fs::read(root.join(&head[0].split(' ').nth(1).unwrap()[1..]));
            let status = if file.is_ok() { 200 } else { 404 };
            write!(stream, "HTTP/1.1 {status} \r\nconnection: close\r\n\r\n").unwrap();
            stream.write_all(&file.unwrap_or_default()).unwrap();
        }
    });
    old.refuses(&format!("archive fetch http://{address} copy --genesis-hash $first"), CAUSE);
    assert!(!old.path("copy").exists());
}
