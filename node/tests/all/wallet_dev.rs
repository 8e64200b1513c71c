//! The wallet's usual commands, with the binary, against a development network.

use crate::support::net::{PROGRAM, Process, turn};
use serde_json::Value;
use smt_api::methods::GetNodeInfo;
use smt_api::schema::Empty;
use smt_client::Key;
use smt_client::blocking::{Connection, Wallet};
use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

/// A person's directory, with wallet and passphrase.
struct Home {
    dir: tempfile::TempDir,
    url: String,
}

impl Home {
    fn secret(&self, name: &str, text: &str) {
        smt_base::durable::create(&self.dir.path().join(name), text.as_bytes()).unwrap();
    }

    /// Runs `smt-node` in the home with `input`: exit code and its line of JSON.
    fn run(&self, line: &str, input: &str) -> (i32, Value) {
        let mut child = Command::new(PROGRAM)
            .args(line.split(' '))
            .current_dir(&self.dir)
            .env("SMT_WALLET_DIR", "wallet")
            .env("SMT_RPC", &self.url)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        // A command that does not read its input may have ended already.
        drop(child.stdin.take().unwrap().write_all(input.as_bytes()));
        let output = child.wait_with_output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout).into_owned()
            + &String::from_utf8_lossy(&output.stderr);
        let last = text.lines().find(|line| line.starts_with('{')).unwrap_or_default();
        let json = serde_json::from_str(last)
            .unwrap_or_else(|error| panic!("{line}: {error} in {text:?}"));
        (output.status.code().unwrap_or_else(|| panic!("{line}: {}; {text}", output.status)), json)
    }

    fn done(&self, line: &str) -> Value {
        let (code, json) = self.run(line, "");
        assert_eq!((code, &json["ok"]), (0, &Value::Bool(true)), "{line}: {json}");
        json
    }

    fn refused(&self, line: &str, code: i32, kind: &str) {
        let (got, json) = self.run(line, "");
        assert_eq!((got, &json["kind"]), (code, &Value::from(kind)), "{line}: {json}");
    }
}

fn flip(from: &Path, to: &Path, byte: usize) {
    let mut bytes = fs::read(from).unwrap();
    bytes[byte] ^= 1;
    fs::write(to, bytes).unwrap();
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn from_key_to_receipt() {
    let _turn = turn();
    let state = tempfile::tempdir().unwrap();
    let mut process = Process::on(state.path(), &["--epoch-ms", "300"], |_| {});
    let line = process.ready();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let home = Home { dir: tempfile::tempdir().unwrap(), url: text(&line["rpc"][0]["url"]) };
    home.secret("pass", "correct horse\n");
    home.secret("wrong", "battery staple\n");
    let (seed, network, genesis) =
        (text(&line["keys"][0]["seed"]), line["network"].to_string(), text(&line["genesis"]));
    let [here, there] = ["0", "1"].map(|shard| {
        let mut keys = line["keys"].as_array().unwrap().iter().rev();
        text(&keys.find(|key| key["shard"] == shard).unwrap()["address"])
    });

    // Keys.
    let (code, alice) =
        home.run("wallet --json recover --name alice --key-file - --passphrase-file pass", &seed);
    assert_eq!((code, &alice["address"]), (0, &line["keys"][0]["address"]), "{alice}");
    let bob = text(&home.done("wallet --json new --name bob --passphrase-file pass")["address"]);
    assert_eq!(home.done("wallet --json list")["keys"].as_array().unwrap().len(), 2);

    // Payments to every stage, in the own shard and across.
    for (seq, (stage, payee)) in [
        ("snapshotted", &here),
        ("final", &there),
        ("final", &here),
        ("snapshotted", &there),
        ("credited", &there),
        ("credited", &bob),
    ]
    .into_iter()
    .enumerate()
    {
        let sent = home.done(&format!(
            "wallet --json send --from alice --to {payee} --amount 10 --wait {stage} \
             --passphrase-file pass"
        ));
        assert_eq!(
            (&sent["seq"], &sent["payee"]),
            (&Value::from(seq.to_string()), &Value::from(payee.as_str())),
            "{sent}"
        );
    }
    let balances = home.done("wallet --json balance");
    let of = |name: &str| {
        let accounts = balances["accounts"].as_array().unwrap();
        accounts.iter().find(|account| account["account"] == name).unwrap()["balance"].clone()
    };
    assert_eq!((of("alice"), of("bob")), (Value::from("999999940"), Value::from("10")));

    // Signed apart, sent by another endpoint, twice: one payment.
    let sign = format!(
        "wallet --json sign --from alice --to {here} --amount 7 --network-id {network} --seq 6 \
         --passphrase-file pass --out p.hex"
    );
    let id = text(&home.done(&sign)["id"]);
    let other = text(&line["rpc"][8]["url"]);
    for _ in 0..2 {
        let sent =
            home.done(&format!("wallet --json --rpc {other} submit p.hex --wait snapshotted"));
        assert_eq!(sent["id"], Value::from(id.as_str()), "{sent}");
    }

    // Everything is in the history, newest first, and the receipt holds offline.
    let history = home.done("wallet --json history alice");
    let entries = history["entries"].as_array().unwrap();
    assert_eq!((entries.len(), &entries[0]["id"]), (7, &Value::from(id.as_str())), "{history}");
    home.done(&format!("wallet --json genesis --hash {genesis} --out genesis.bin"));
    home.done(&format!("wallet --json receipt {id} --out receipt.bin"));
    let ended = process.pid();
    process.kill();
    let verify = format!("--genesis genesis.bin --genesis-hash {genesis}");
    let shown = home.done(&format!("verify --json receipt.bin {verify}"));
    assert_eq!(
        (&shown["id"], &shown["amount"]),
        (&Value::from(id.as_str()), &Value::from("7")),
        "{shown}"
    );
    flip(&home.dir.path().join("receipt.bin"), &home.dir.path().join("flipped.bin"), 100);
    home.refused(&format!("verify --json flipped.bin {verify}"), 1, "receipt_refused");

    // The wallet has kept the receipt.
    assert_eq!(home.done(&format!("wallet --json receipt {id}"))["amount"], "7");

    // Nobody answers: not finished. After a restart from the same state everything is there.
    let send = format!(
        "wallet --json send --from alice --to {here} --amount 5 --passphrase-file pass --timeout 1"
    );
    home.refused(&send, 3, "unreachable");
    let mut process = Process::on(state.path(), &["--epoch-ms", "300"], |_| {});
    let line = process.ready();
    assert_ne!(process.pid(), ended);
    let home = Home { url: text(&line["rpc"][4]["url"]), ..home };
    let again = home.done(&format!("wallet --json --wallet-dir other receipt {id}"));
    assert_eq!(again["id"], Value::from(id.as_str()));

    // Refusals, each with its word.
    home.refused(&format!("{send} --network-id 17"), 1, "wrong_network");
    for (from, to, amount, passphrase, kind) in [
        ("alice", &here, 5, "wrong", "wrong_passphrase"),
        ("carol", &here, 5, "pass", "unknown_key"),
        ("alice", &format!("{here}q"), 5, "pass", "bad_address"),
        ("alice", &here, 0, "pass", "invalid_terms"),
        ("bob", &here, 11, "pass", "insufficient_funds"),
    ] {
        let send = format!(
            "wallet --json send --from {from} --to {to} --amount {amount} --passphrase-file \
             {passphrase}"
        );
        home.refused(&send, 1, kind);
    }
    home.done(&format!(
        "wallet --json send --from bob --to {here} --amount 10 --passphrase-file pass"
    ));
}

#[test]
fn with_a_fee_all_can_be_paid_and_histories_add_up() {
    let _turn = turn();
    let state = tempfile::tempdir().unwrap();
    let mut process = Process::on(
        state.path(),
        &["--shards", "1", "--epoch-ms", "200", "--public-limits"],
        |_| {},
    );
    let line = process.ready();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let number = |value: &Value| value.as_str().map_or(0, |text| text.parse::<u64>().unwrap());
    let home = Home { dir: tempfile::tempdir().unwrap(), url: text(&line["rpc"][0]["url"]) };
    home.secret("key", &text(&line["keys"][0]["seed"]));
    let [payer, payee] = [0, 1].map(|key| text(&line["keys"][key]["address"]));
    let info = smt_api::client::Client::new(home.url.parse().unwrap())
        .call::<GetNodeInfo>(&Empty {})
        .unwrap();
    let prices = info.limits.prices.unwrap();
    let (fee, start) = (prices.fee.0, number(&line["keys"][0]["balance"]));
    let key = Key::import(&text(&line["keys"][0]["seed"])).unwrap();
    let wallet = Wallet::new(&Connection::new([&home.url]).unwrap(), &key);
    assert_eq!(wallet.payable().unwrap(), start - fee);

    let send =
        format!("wallet --json send --key-file key --to {payee} --wait snapshotted --amount");
    home.refused(&format!("{send} {}", start - fee + 1), 1, "insufficient_funds");
    assert_eq!(number(&home.done(&format!("{send} 5"))["fee"]), fee);
    assert_eq!(number(&home.done(&format!("{send} all"))["amount"]), start - 5 - 2 * fee);
    assert_eq!(wallet.payable().unwrap(), 0);
    let sum = |account: &str, field: &str| -> u64 {
        let history = home.done(&format!("wallet --json history {account}"));
        history["entries"].as_array().unwrap().iter().map(|entry| number(&entry[field])).sum()
    };
    assert_eq!(sum(&payer, "amount") + sum(&payer, "fee"), start);
    assert_eq!((sum(&payee, "fee"), sum(&prices.fee_account.0, "amount")), (0, 2 * fee));
}
