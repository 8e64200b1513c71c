//! The wallet's commands, from the arguments to the result, against a stand-in for a node.

use crate::support::net::PROGRAM;
use crate::support::paynode::{Fault, PayNode, payer};
use crate::support::serve::{serve, serve_tls};
use clap::Parser;
use serde_json::Value;
use smt_api::schema;
use smt_base::output::{Exit, Failure, Report, finish};
use smt_node::wallet::cli::{ReceiptAction, ReceiptCommand, WalletCommand};
use smt_node::wallet::commands;
use smt_types::Address;
use smt_types::address::Hrp;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Debug, Parser)]
enum Program {
    Wallet(Box<WalletCommand>),
    Receipt(ReceiptCommand),
}

struct Home {
    dir: tempfile::TempDir,
    node: Arc<PayNode>,
    url: String,
}

impl Home {
    fn new() -> Home {
        let node = Arc::new(PayNode::new(7, 0));
        let url = serve(&node);
        let home = Home { dir: tempfile::tempdir().unwrap(), node, url };
        home.secret("passphrase", "correct horse\n");
        home.secret("key", &hex::encode([77u8; 32]));
        home
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn secret(&self, name: &str, text: &str) {
        smt_base::durable::create(&self.path(name), text.as_bytes()).unwrap();
    }

    /// Runs a command line; `@name` is a file in the home.
    fn run(&self, line: &str) -> Result<Report, Failure> {
        let wallet = self.path("wallet").display().to_string();
        let words = line.split(' ').map(|word| match word.strip_prefix('@') {
            Some(name) => self.path(name).display().to_string(),
            None => word.to_owned(),
        });
        let head = ["smt-node".to_owned()].into_iter();
        match Program::try_parse_from(head.chain(words)).unwrap() {
            Program::Wallet(mut command) => {
                command.common.choice.wallet_dir = Some(wallet.into());
                command.common.rpc.get_or_insert_with(|| self.url.parse().unwrap());
                commands::run(*command, smt_node::object::POOL_STEPS)
            }
            Program::Receipt(ReceiptCommand {
                action: ReceiptAction::Verify(mut flags), ..
            }) => {
                flags.choice.wallet_dir = Some(wallet.into());
                commands::verify(&flags)
            }
        }
    }

    fn json(&self, line: &str) -> Value {
        let report = self.run(line).unwrap_or_else(|failure| panic!("{line}: {failure:?}"));
        let json = report.json.clone();
        assert_eq!(finish(Ok(report), true), Exit::Done);
        json
    }

    fn fails(&self, line: &str) -> (Exit, String) {
        let failure = self.run(line).expect_err(line);
        let told = (failure.exit, failure.kind.clone());
        assert_eq!(finish(Err(failure), true), told.0);
        told
    }
}

fn failed(kind: &str) -> (Exit, String) {
    (Exit::Failed, kind.to_owned())
}

fn payee() -> String {
    Address([9; 32]).to_bech32(Hrp::Dev)
}

fn own() -> String {
    payer().public().address().to_bech32(Hrp::Dev)
}

#[test]
fn key_goes_in_pays_and_its_receipt_verifies_offline() {
    let home = Home::new();
    let made = home.json("wallet new --passphrase-file @passphrase");
    assert_eq!(made["name"], "key-1");
    let kept = home.json("wallet import --name rich --key-file @key --passphrase-file @passphrase");
    assert_eq!(kept["address"], own().as_str());
    assert_eq!(home.json("wallet list")["keys"].as_array().unwrap().len(), 2);
    assert!(
        home.json("wallet list --kind value")["keys"][1]["address"]
            .as_str()
            .unwrap()
            .starts_with("smt1")
    );

    let balances = home.json("wallet balance");
    assert_eq!(balances["accounts"][0]["known"], false);
    assert_eq!(balances["accounts"][1]["balance"], "1000");

    let send = format!(
        "wallet send --from rich --passphrase-file @passphrase --to {} --amount 5 --memo hi",
        payee()
    );
    let paid = home.json(&send);
    assert_eq!((paid["stage"].as_str(), paid["paid"].as_bool()), (Some("final"), Some(true)));
    assert_eq!((paid["seq"].as_str(), paid["memo"].as_str()), (Some("0"), Some("6869")));
    assert_eq!(home.json("wallet balance rich")["accounts"][0]["balance"], "995");
    assert_eq!(home.json(&format!("wallet balance {}", payee()))["accounts"][0]["balance"], "5");

    let id = paid["id"].as_str().unwrap();
    home.json(&format!("wallet receipt {id} --out @receipt"));
    let genesis = home.json("wallet genesis --out @genesis");
    let hash = genesis["genesis_hash"].as_str().unwrap();
    for source in [
        String::from("--genesis @genesis"),
        format!("--genesis-hash {hash}"),
        format!("--genesis @genesis --genesis-hash {hash}"),
    ] {
        let shown = home.json(&format!("receipt verify @receipt {source}"));
        assert_eq!(
            (shown["id"].as_str(), shown["paid"].as_bool(), shown["epoch"].as_str()),
            (Some(id), Some(true), Some("4"))
        );
    }
    let wrong = "0".repeat(64);
    assert_eq!(
        home.fails(&format!("receipt verify @receipt --genesis @genesis --genesis-hash {wrong}")),
        failed("other_genesis")
    );
    assert_eq!(home.fails(&format!("wallet genesis --hash {wrong}")), failed("other_genesis"));
    let mut bytes = fs::read(home.path("receipt")).unwrap();
    bytes[100] ^= 1;
    fs::write(home.path("receipt"), bytes).unwrap();
    assert_eq!(home.fails("receipt verify @receipt --genesis @genesis"), failed("receipt_refused"));
}

#[test]
fn offline_signing_and_submitting_apart() {
    let home = Home::new();
    let sign = |amount: u64| {
        format!(
            "wallet sign --key-file @key --to {} --amount {amount} --network-id 2147483655 --seq \
             0 --out @paper-{amount}",
            payee()
        )
    };
    let signed = home.json(&sign(5));
    assert_eq!(home.fails(&sign(6)), failed("seq_given_out"));
    assert!(!home.path("paper-6").exists());
    fs::remove_file(home.path("paper-5")).unwrap();
    // The same wish signs nothing new: the bytes are those on disk.
    assert_eq!(home.json(&sign(5))["payment"], signed["payment"]);
    let submitted = home.json("wallet submit @paper-5");
    assert_eq!(
        (submitted["id"].clone(), submitted["paid"].as_bool()),
        (signed["id"].clone(), Some(true))
    );
    assert_eq!(home.json("wallet submit @paper-5")["id"], signed["id"]);

    let elsewhere = format!(
        "wallet sign --key-file @key --to {} --amount 5 --network-id 2147483656 --seq 0 --out \
         @other",
        payee()
    );
    assert_eq!(home.fails(&elsewhere.replace("2147483656", "8")), failed("wrong_prefix"));
    home.json(&elsewhere);
    assert_eq!(home.fails("wallet submit @other"), failed("wrong_network"));
    let text = fs::read_to_string(home.path("paper-5")).unwrap();
    for (file, text, kind) in [
        ("short", text[..40].to_owned(), "bad_encoding"),
        ("words", "zz".to_owned(), "bad_encoding"),
        // The last byte but one of the signature.
        ("forged", format!("{}{}", &text[..text.len() - 5], "0000"), "bad_signature"),
    ] {
        fs::write(home.path(file), text).unwrap();
        assert_eq!(home.fails(&format!("wallet submit @{file}")), failed(kind), "{file}");
    }
    home.node.assert_one_payment_per_seq();
}

#[test]
fn unfinished_exits_3_and_the_same_command_goes_on() {
    let home = Home::new();
    let send = format!("wallet send --key-file @key --to {} --amount 5 --timeout 0", payee());
    home.node.fault([Fault::LoseReply]);
    assert_eq!(home.fails(&send), (Exit::Unfinished, "unreachable".into()));
    assert_eq!(
        home.json(&format!("wallet history {}", own()))["unconfirmed"].as_array().unwrap().len(),
        1
    );
    assert_eq!(home.json(&send)["resumed"], true);
    assert_eq!(home.json(&send)["resumed"], false);
    assert_eq!(home.node.applied().len(), 2);
    home.node.assert_one_payment_per_seq();
}

#[test]
fn repeating_a_payment_of_everything_continues_it() {
    let home = Home::new();
    let send = format!("wallet send --key-file @key --to {} --amount all --timeout 0", payee());
    home.node.fault([Fault::LoseReply]);
    assert_eq!(home.fails(&send).0, Exit::Unfinished);
    let repeated = home.json(&send);
    assert_eq!((&repeated["amount"], &repeated["resumed"]), (&"1000".into(), &true.into()));
    assert_eq!(home.node.applied().len(), 1);
    let empty = home.run(&send).expect_err("the account is empty");
    assert!(empty.message.contains("nothing to send"), "{empty:?}");
}

#[test]
fn a_payment_of_everything_does_not_stop_at_a_smaller_open_payment() {
    let home = Home::new();
    let send = format!("wallet send --key-file @key --to {} --timeout 0 --amount", payee());
    home.node.fault([Fault::LoseReply]);
    assert_eq!(home.fails(&format!("{send} 7")).0, Exit::Unfinished);
    assert_eq!(home.json(&format!("{send} all"))["amount"], "993");
}

#[test]
fn open_payments_are_listed_and_finished_and_a_key_pays_once() {
    let home = Home::new();
    let send =
        |rest: &str| format!("wallet send --key-file @key --to {} --timeout 0 {rest}", payee());
    let (open, finish) =
        (format!("wallet open {}", own()), format!("wallet finish {} --timeout 0", own()));
    home.node.fault([Fault::LoseRequest, Fault::LoseReply]);
    assert_eq!(home.fails(&send("--amount all --idempotency-key order")).0, Exit::Unfinished);
    assert_eq!(home.fails(&finish), (Exit::Unfinished, "outcome_unknown".into()));
    assert_eq!(home.json(&open)["payments"][0]["idempotency_key"], "order");
    let finished = home.json(&finish)["payments"][0].clone();
    assert_eq!((&finished["outcome"], &finished["amount"]), (&"paid".into(), &"1000".into()));
    assert!(home.json(&open)["payments"].as_array().unwrap().is_empty());
    let again = home.json(&send("--amount all --idempotency-key order"));
    assert_eq!((&again["id"], &again["resumed"]), (&finished["id"], &true.into()));
    assert_eq!(
        home.fails(&send("--amount 6 --idempotency-key order")),
        failed("idempotency_mismatch")
    );
    assert_eq!(home.node.applied().len(), 1);
}

#[test]
fn idempotency_key_holds_in_another_wallet_unless_its_search_is_off() {
    let home = Home::new();
    let send = |rest: &str| {
        format!("wallet send --key-file @key --to {} --amount 5 --timeout 0 {rest}", payee())
    };
    let lose_journal = || std::fs::remove_dir_all(home.path("wallet")).unwrap();
    let first = home.json(&send("--idempotency-key order"));
    lose_journal();
    let again = home.json(&send("--idempotency-key order"));
    assert_eq!((&again["id"], &again["resumed"]), (&first["id"], &true.into()));
    lose_journal();
    home.node.prune_below(1);
    assert_eq!(
        home.fails(&send("--idempotency-key other")),
        (Exit::Unfinished, "outcome_unknown".into())
    );
    assert_eq!(home.node.applied().len(), 1);
    assert_eq!(home.json(&send("--idempotency-key other --idempotency-period 0"))["seq"], "1");
}

#[test]
fn endpoint_cannot_add_a_line_to_an_error() {
    let home = Home::new();
    for kind in [smt_api::ErrorKind::Overloaded, smt_api::ErrorKind::BadEncoding] {
        home.node.fault([Fault::Answer(smt_api::RpcError::new(kind, "no\npaid 5"))]);
        let failure = home
            .run(&format!("wallet send --key-file @key --to {} --amount 5 --timeout 0", payee()))
            .unwrap_err();
        assert!(failure.message.contains(r"no\npaid 5"), "{}", failure.message);
    }
}

#[test]
fn what_was_paid_is_in_the_history_at_once() {
    let home = Home::new();
    let send = |amount: u64| {
        format!("wallet send --key-file @key --to {} --amount {amount} --timeout 0", payee())
    };
    let paid = home.json(&send(5));
    // The node's cuts have nothing yet.
    let history = home.json(&format!("wallet history {}", own()));
    let entry = &history["entries"][0];
    assert_eq!(
        (&entry["id"], &entry["stage"], &entry["amount"]),
        (&paid["id"], &"final".into(), &"5".into())
    );
    home.node.fault([Fault::Only(schema::Stage::Certified)]);
    assert_eq!(home.fails(&send(6)).0, Exit::Unfinished);
    let text = home.run(&format!("wallet history {}", own())).unwrap().human;
    assert!(
        text.starts_with("-6 to ")
            && text.contains("  certified  seq 1")
            && text.contains("\n-5 to "),
        "{text}"
    );
}

#[test]
fn https_wants_an_authority_that_the_system_trusts() {
    let home = Home::new();
    let url = serve_tls(&home.node);
    let balance = |more: &[(&str, &str)]| {
        let mut command = std::process::Command::new(PROGRAM);
        command
            .args(["wallet", "--rpc", &url, "balance", &own()])
            .env("SMT_WALLET_DIR", home.path("wallet"));
        let output =
            command.env_remove("SSL_CERT_DIR").envs(more.iter().copied()).output().unwrap();
        (
            output.status.success(),
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
        )
    };
    let authority = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/vectors/tls/ca.pem");
    let (works, text) = balance(&[("SSL_CERT_FILE", authority)]);
    assert!(works && text.contains("  1000"), "{text}");
    let (works, text) = balance(&[]);
    assert!(!works && text.contains("certificate"), "{text}");
}

#[test]
fn a_key_is_paid_by_its_name() {
    let home = Home::new();
    let bob = home.json("wallet new --name bob --passphrase-file @passphrase");
    assert_eq!(
        home.json("wallet send --key-file @key --to bob --amount 5")["payee"],
        bob["address"]
    );
}

#[test]
fn mistakes_have_kinds_of_their_own() {
    let home = Home::new();
    let send = |rest: &str| format!("wallet send --key-file @key --timeout 0 {rest}");
    let to = payee();
    let mistyped = format!("{}q", &to[..to.len() - 1]);
    let main = Address([9; 32]).to_bech32(Hrp::Main);
    let long = "x".repeat(65);
    let cases = [
        (send(&format!("--to {mistyped} --amount 1")), "bad_address"),
        (send("--to bob --amount 1"), "unknown_key"),
        (send("--to registry --amount 1"), "bad_address"),
        (send(&format!("--to {main} --amount 1")), "wrong_prefix"),
        (send(&format!("--to {to} --amount 0")), "amount_zero"),
        (send(&format!("--to {to} --amount 1001")), "insufficient_funds"),
        (send(&format!("--to {} --amount 1", own())), "self_payment"),
        (send(&format!("--to {to} --amount 1 --memo {long}")), "memo_too_long"),
        (send(&format!("--to {to} --amount 1 --network-id 8")), "wrong_network"),
        (format!("wallet send --from nobody --to {to} --amount 1"), "unknown_key"),
        ("wallet balance nobody".into(), "unknown_key"),
        (format!("wallet receipt {}", "0".repeat(64)), "unknown_transaction"),
        ("wallet forget --network-id 9".into(), "unknown_network"),
    ];
    for (line, kind) in cases {
        assert_eq!(home.fails(&line), failed(kind), "{line}");
    }
    home.json("wallet new --name a --passphrase-file @passphrase");
    assert_eq!(
        home.fails("wallet new --name a --passphrase-file @passphrase"),
        failed("key_exists")
    );
    home.secret("wrong", "wrong horse\n");
    let line = format!("wallet send --from a --passphrase-file @wrong --to {to} --amount 1");
    assert_eq!(home.fails(&line), failed("wrong_passphrase"));
    let line = format!("wallet send --from a --passphrase-file @passphrase --to {to} --amount 1");
    assert_eq!(home.fails(&line), failed("unknown_account"));
    fs::set_permissions(home.path("key"), fs::Permissions::from_mode(0o644)).unwrap();
    assert_eq!(home.fails(&send(&format!("--to {to} --amount 1"))), failed("too_open"));
    assert_eq!(home.node.shown(), 0, "nothing was sent");
    // Nobody listens there.
    let line = "wallet --rpc http://127.0.0.1:1 balance".to_owned();
    assert_eq!(home.fails(&line), (Exit::Unfinished, "unreachable".into()));
}

#[test]
fn command_line_takes_no_secret_and_refuses_bad_values() {
    let parse =
        |line: &str| Program::try_parse_from(["smt-node"].into_iter().chain(line.split(' ')));
    for bad in [
        "wallet import --key 00",
        "wallet new --passphrase secret",
        "wallet send --from a --key-file b --to a --amount 1",
        "wallet send --from a --to a --amount -1",
        "wallet send --from a --to a --amount 01",
        "wallet send --from ../a --to a --amount 1",
        "wallet send --from a --to a --amount 1 --wait paid",
        "wallet receipt 00",
        "wallet recover abandon about",
        "wallet recover --account 2147483648",
        "wallet balance --network ../a",
    ] {
        assert_eq!(parse(bad).expect_err(bad).exit_code(), 2, "{bad}");
    }
    assert!(parse("wallet send --from a --to b --amount 1 --wait credited --json").is_ok());
    assert!(parse("wallet send --from a --to b --amount 1 --wait proven --timeout 600").is_ok());
    assert!(Path::new("/dev/fd").exists());
}

/// A wallet with nothing on disk but keys of its own writes nothing others can read.
#[test]
fn everything_kept_is_the_owners_alone() {
    let home = Home::new();
    home.json("wallet new --passphrase-file @passphrase");
    home.json(&format!("wallet send --key-file @key --to {} --amount 5", payee()));
    let mut dirs = vec![home.path("wallet")];
    let mut files = 0;
    while let Some(dir) = dirs.pop() {
        assert_eq!(fs::metadata(&dir).unwrap().permissions().mode() & 0o077, 0, "{dir:?}");
        for entry in fs::read_dir(dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                dirs.push(path);
            } else {
                files += 1;
                assert_eq!(
                    fs::metadata(&path).unwrap().permissions().mode() & 0o077,
                    0,
                    "{path:?}"
                );
            }
        }
    }
    assert!(files >= 7, "{files} files");
}
