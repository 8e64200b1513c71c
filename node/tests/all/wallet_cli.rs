//! The wallet's commands, from the arguments to the result, against a stand-in for a node.

use crate::support::net::PROGRAM;
use crate::support::paynode::{Fault, PayNode, payer};
use crate::support::serve::{serve, serve_tls};
use clap::Parser;
use serde_json::{Value, json};
use smt_base::output::{Exit, Failure, Report, finish};
use smt_node::network::NetworkCommand;
use smt_node::verify::VerifyCommand;
use smt_node::wallet::cli::WalletCommand;
use smt_node::wallet::commands;
use smt_types::address::Hrp;
use smt_types::{Address, Amount, Canonical as _, Payment, RequestId, Seq};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Debug, Parser)]
enum Program {
    Wallet(Box<WalletCommand>),
    Verify(Box<VerifyCommand>),
    Network(Box<NetworkCommand>),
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
                command.common.choice.wallet_dir.get_or_insert(wallet.into());
                command.common.rpc.get_or_insert_with(|| self.url.parse().unwrap());
                commands::run(*command, smt_node::object::OBJECT_STEPS)
            }
            Program::Verify(mut command) => {
                command.flags.choice.wallet_dir = Some(wallet.into());
                commands::verify(&command.flags)
            }
            Program::Network(mut command) => {
                command.wallet_dir = Some(wallet.into());
                command.outcome()
            }
        }
    }

    fn json(&self, line: &str) -> Value {
        let report = self.run(line).unwrap_or_else(|failure| panic!("{line}: {failure:?}"));
        let json = report.json.clone();
        assert_eq!(finish(Ok(report), true), Exit::Done);
        json
    }

    /// Returns the exit code and the kind, the message, and the fields of a failure.
    fn failure(&self, line: &str) -> ((Exit, String), String, Value) {
        let failure = self.run(line).expect_err(line);
        let told = (failure.exit, failure.kind.clone());
        let (message, fields) = (failure.message.clone(), json!(failure.fields));
        assert_eq!(finish(Err(failure), true), told.0);
        (told, message, fields)
    }

    fn fails(&self, line: &str) -> (Exit, String) {
        self.failure(line).0
    }

    /// Runs a command while the node withholds its payments, and returns the id that stays open.
    fn interrupt(&self, line: &str) -> RequestId {
        self.node.fault(vec![Fault::LoseRequest; 1_000]);
        let (told, message, fields) = self.failure(&format!("{line} --timeout 1"));
        self.node.fault([]);
        let id = fields["request_id"].as_str().unwrap();
        assert_eq!((told, &fields["final"]), (open("outcome_unknown"), &json!(false)), "{message}");
        assert!(message.contains(&format!("wallet cancel {id}")), "{message}");
        id.parse().unwrap()
    }

    /// Submits a withheld payment of `amount` behind the wallet's back. Returns whether it pays.
    fn release(&self, request: RequestId, seq: u64, amount: u64) -> bool {
        let (network, payee) = (self.node.genesis.network, Address([9; 32]));
        let payment = Payment::new(network, payer().public(), Seq(seq), payee, Amount(amount));
        let signed = hex::encode(Payment { request, ..payment }.sign(&payer()).to_bytes());
        self.node
            .call("smt_submitTransaction", &json!({ "payment": signed, "wait": "final" }))
            .is_ok()
    }

    fn amounts(&self) -> Vec<u64> {
        self.node.applied().iter().map(|signed| signed.payment.amount.0).collect()
    }

    fn open_ids(&self) -> Vec<RequestId> {
        let listed = self.json(&format!("wallet open {}", own()));
        let id = |request: &Value| request["request_id"].as_str().unwrap().parse().unwrap();
        listed["requests"].as_array().unwrap().iter().map(id).collect()
    }
}

fn send(amount: &str) -> String {
    format!("wallet send --key-file @key --to {} --amount {amount}", payee())
}

fn sign(rest: &str) -> String {
    format!(
        "wallet sign --key-file @key --network-id 2147483655 {}",
        rest.replace("TO", &format!("--to {}", payee()))
    )
}

fn open(kind: &str) -> (Exit, String) {
    (Exit::Unfinished, kind.to_owned())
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
    let kept =
        home.json("wallet recover --name rich --key-file @key --passphrase-file @passphrase");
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

    let line = format!(
        "wallet send --from rich --passphrase-file @passphrase --to {} --amount 5 --memo hi",
        payee()
    );
    let paid = home.json(&line);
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
        let shown = home.json(&format!("verify @receipt {source}"));
        assert_eq!(
            (shown["id"].as_str(), shown["paid"].as_bool(), shown["epoch"].as_str()),
            (Some(id), Some(true), Some("4"))
        );
    }
    let wrong = "0".repeat(64);
    assert_eq!(
        home.fails(&format!("verify @receipt --genesis @genesis --genesis-hash {wrong}")),
        failed("other_genesis")
    );
    assert_eq!(home.fails(&format!("wallet genesis --hash {wrong}")), failed("other_genesis"));
    let mut bytes = fs::read(home.path("receipt")).unwrap();
    bytes[100] ^= 1;
    fs::write(home.path("receipt"), bytes).unwrap();
    assert_eq!(home.fails("verify @receipt --genesis @genesis"), failed("receipt_refused"));
}

#[test]
fn a_request_id_is_not_taken_for_a_hash() {
    let id = smt_client::new_id().to_string();
    let refused = Program::try_parse_from(["smt-node", "wallet", "receipt", &id]).err().unwrap();
    assert!(refused.to_string().contains("`wallet history`"), "{refused}");
}

#[test]
fn offline_signing_and_submitting_apart() {
    let home = Home::new();
    let signed = home.json(&sign("TO --amount 5 --seq 0 --out @paper-5"));
    let id = signed["request_id"].as_str().unwrap();
    // The same id and seq give the same bytes, and the wallet never refuses to sign.
    assert_eq!(
        home.json(&sign(&format!("TO --amount 5 --seq 0 --id {id}")))["payment"],
        signed["payment"]
    );
    assert_ne!(home.json(&sign("TO --amount 6 --seq 0"))["request_id"], id);
    assert_eq!(home.json(&sign("TO --amount 6 --seq 0 --no-id"))["request_id"], Value::Null);
    assert_eq!(home.fails(&sign("TO --amount 0 --seq 0")), failed("invalid_terms"));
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
    assert_eq!(home.fails(&elsewhere.replace("2147483656", "8")), failed("bad_address"));
    home.json(&elsewhere);
    assert_eq!(home.fails("wallet submit @other"), open("wrong_network"));
    let text = fs::read_to_string(home.path("paper-5")).unwrap();
    for (file, text, kind) in [
        ("short", text[..40].to_owned(), "invalid_params"),
        ("words", "zz".to_owned(), "invalid_params"),
        // The last byte but one of the signature.
        ("forged", format!("{}{}", &text[..text.len() - 5], "0000"), "bad_signature"),
    ] {
        fs::write(home.path(file), text).unwrap();
        assert_eq!(home.fails(&format!("wallet submit @{file}")), failed(kind), "{file}");
    }
    home.node.assert_one_payment_per_seq();
}

#[test]
fn a_cold_key_signs_again_with_the_same_id_if_its_seq_is_used_or_void() {
    for kind in ["seq_used", "void"] {
        let home = Home::new();
        let signed = home.json(&sign("TO --amount 5 --seq 0 --out @first"));
        let id = signed["request_id"].as_str().unwrap();
        if kind == "void" {
            let bytes = hex::decode(signed["payment"].as_str().unwrap()).unwrap();
            home.node.void_next(&smt_types::SignedPayment::from_bytes(&bytes, 1_000).unwrap());
        } else {
            home.json(&send("1"));
        }
        let (told, message, fields) = home.failure("wallet submit @first");
        assert_eq!((told, &fields["next_seq"]), (open(kind), &json!("1")));
        assert!(message.contains(&format!("wallet sign --id {id} --seq 1")), "{message}");
        let second = home.json(&sign(&format!("TO --amount 5 --seq 1 --id {id} --out @second")));
        for file in ["second", "first"] {
            assert_eq!(home.json(&format!("wallet submit @{file}"))["id"], second["id"]);
        }
        assert_eq!(home.node.applied().len(), 2);
    }
}

#[test]
fn a_cold_key_cancels_a_typo_and_revokes_an_id_that_is_too_old() {
    let home = Home::new();
    let id = |signed: Value| signed["request_id"].as_str().unwrap().parse::<RequestId>().unwrap();
    let typo = id(home.json(&sign("TO --amount 5000 --seq 0 --out @typo")));
    let (told, message, _) = home.failure("wallet submit @typo");
    assert_eq!(told, open("insufficient_funds"));
    assert!(message.contains(&format!("wallet sign --cancel {typo} --seq 0")), "{message}");
    assert!(message.contains("balance") && !message.contains("refused"), "{message}");
    home.json(&sign(&format!("--cancel {typo} --seq 0 --out @cancel")));
    assert_eq!(home.json("wallet submit @cancel")["state"], "cancelled");
    home.node.credit(payer().public().address(), 5_000);
    assert_eq!(home.fails("wallet submit @typo"), failed("cancelled"));

    let far = id(home.json(&sign("TO --amount 5 --seq 5000 --out @far")));
    let (_, message, _) = home.failure("wallet submit @far --timeout 1");
    assert!(message.contains(&format!("wallet sign --cancel {far} --seq 1")), "{message}");

    let late = id(home.json(&sign("TO --amount 5 --seq 1 --out @late")));
    home.node.forget(late);
    let (told, message, _) = home.failure("wallet submit @late");
    assert_eq!(told, open("too_old"));
    assert!(message.contains(&format!("wallet sign --revoke {late} --seq 1")), "{message}");
    home.json(&sign(&format!("--revoke {late} --seq 1 --out @revoke")));
    assert_eq!(home.json("wallet submit @revoke")["state"], "revoked");
    assert_eq!(home.amounts(), [0, 0]);
}

#[test]
fn a_payment_without_an_id_is_open_unless_a_proof_ends_it() {
    let home = Home::new();
    home.json(&sign("TO --amount 5 --seq 0 --no-id --out @signed"));
    for kind in [smt_api::ErrorKind::SeqUsed, smt_api::ErrorKind::InsufficientFunds] {
        home.node.fault([Fault::Answer(smt_api::RpcError::new(kind, "no"))]);
        assert_eq!(home.fails("wallet submit @signed --timeout 1"), open(kind.word()));
    }
    assert_eq!(home.json("wallet submit @signed")["paid"], true);
}

#[test]
fn only_the_same_command_continues_an_open_id() {
    let home = Home::new();
    let id = home.interrupt(&send("5"));
    assert_eq!((home.interrupt(&send("5")), home.open_ids()), (id, vec![id]));
    home.json(&send("6"));
    home.json(&send("5 --memo other"));
    assert_eq!(home.amounts(), [6, 5]);
    assert!(home.release(id, 2, 5));
    let repeated = home.json(&send("5"));
    assert_eq!(
        (&repeated["resumed"], &repeated["request_id"]),
        (&json!(true), &json!(id.to_string()))
    );
    assert_eq!((home.amounts(), home.open_ids()), (vec![6, 5, 5], vec![]));
    assert_eq!(home.json(&send("5"))["resumed"], false);

    let id = home.interrupt(&send("7"));
    assert_ne!(home.json(&send("7 --again"))["request_id"], id.to_string());

    // A damaged file might have any terms, so only a named id can go on.
    let id = home.interrupt(&send("8"));
    fs::write(home.path(&format!("wallet/open/{id}")), "{").unwrap();
    assert_eq!(home.fails(&send("8")), open("damaged"));
    home.json(&send(&format!("8 --id {id}")));
}

#[test]
fn an_id_stays_open_until_its_answer_is_printed() {
    let home = Home::new();
    let unprinted = home.run(&send("5")).unwrap();
    // That command is still running, so an equal one is another payment.
    assert_ne!(home.json(&send("5"))["id"], unprinted.json["id"]);
    let id = unprinted.json["id"].clone();
    drop(unprinted);
    assert_eq!((&home.json(&send("5"))["id"], home.amounts()), (&id, vec![5, 5]));
}

#[test]
fn repeating_a_payment_of_everything_continues_it() {
    let home = Home::new();
    let (small, all) = (home.interrupt(&send("7")), home.interrupt(&send("all")));
    assert!(small != all && home.release(all, 0, 1_000));
    let repeated = home.json(&send("all"));
    assert_eq!((&repeated["amount"], &repeated["resumed"]), (&"1000".into(), &true.into()));
    assert_eq!(home.fails(&send("all")), failed("insufficient_funds"));
    assert_eq!(home.amounts(), [1_000]);
}

#[test]
fn a_named_id_pays_once_from_any_wallet_even_one_that_cannot_be_written() {
    let home = Home::new();
    let id = home.json("wallet new-id")["request_id"].as_str().unwrap().to_owned();
    let first = home.json(&send(&format!("5 --id {id} --wallet-dir /dev/null/wallet")));
    for wallet in ["@wallet", "/dev/null/wallet"] {
        let again =
            home.json(&send(&format!("5 --id {} --wallet-dir {wallet}", id.to_uppercase())));
        assert_eq!((&again["id"], &again["resumed"]), (&first["id"], &true.into()));
    }
    assert_eq!(home.fails(&send(&format!("6 --id {id}"))), failed("id_mismatch"));
    assert_eq!(home.fails(&send("5 --wallet-dir /dev/null/wallet")), failed("file"));
    assert_eq!(home.amounts(), [5]);
}

#[test]
fn a_failure_is_final_only_if_no_earlier_command_can_have_signed() {
    let home = Home::new();
    let named = format!("--id {}", smt_client::new_id());
    assert_eq!(home.fails(&send("1001")), failed("insufficient_funds"));
    assert_eq!(home.fails(&send(&format!("1001 {named}"))), open("insufficient_funds"));
    assert_eq!(home.fails(&send(&format!("0 {named}"))), failed("invalid_terms"));
    assert_eq!(home.open_ids(), []);
    assert_eq!(home.fails(&send("5 --network-id 8")), failed("wrong_network"));
    assert_eq!(home.fails(&send(&format!("5 --network-id 8 {named}"))), open("wrong_network"));
    home.interrupt(&send("5"));
    assert_eq!(home.fails(&send("5 --network-id 8")), open("wrong_network"));

    // An endpoint's word settles nothing, and cannot add a line to the error.
    for kind in [smt_api::ErrorKind::Overloaded, smt_api::ErrorKind::InvalidTerms] {
        home.node.fault(vec![Fault::Answer(smt_api::RpcError::new(kind, "no\npaid 5")); 1_000]);
        let (told, message, fields) = home.failure(&send("6 --timeout 1"));
        assert_eq!((told, &fields["cause"]), (open("outcome_unknown"), &json!(kind.word())));
        assert!(message.contains(r"no\npaid 5"), "{message}");
    }
}

#[test]
fn cancelling_tells_which_came_first() {
    let home = Home::new();
    let cancel = |id: RequestId| format!("wallet cancel {id} --key-file @key");
    let id = home.interrupt(&send("5"));
    for _ in 0..2 {
        assert_eq!(home.json(&cancel(id))["state"], "cancelled");
    }
    assert!(home.open_ids().is_empty() && !home.release(id, 1, 5));
    // A script that is still repeating the command must not pay under a new id.
    assert_eq!(home.fails(&send("5")), failed("cancelled"));

    let id = home.interrupt(&send("5"));
    assert!(home.release(id, 1, 5));
    assert_eq!(home.fails(&cancel(id)), failed("already_paid"));
    assert_eq!((&home.json(&send("5"))["resumed"], home.amounts()), (&json!(true), vec![0, 5]));
}

#[test]
fn the_open_id_of_a_call_cannot_be_cancelled() {
    let home = Home::new();
    let id = home.interrupt(&send("5"));
    let file = home.path(&format!("wallet/open/{id}"));
    let record = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, record.replace("pay 5 to ", "call add of ")).unwrap();
    assert_eq!(home.fails(&format!("wallet cancel {id} --key-file @key")), failed("is_call"));
    assert_eq!((home.open_ids(), home.amounts()), (vec![id], vec![]));
}

#[test]
fn an_id_that_is_too_old_is_never_replaced() {
    let home = Home::new();
    let paid = home.json(&send("4"));
    let id = home.interrupt(&send("5"));
    home.node.forget(id);
    for line in [send("5"), send("5"), format!("wallet cancel {id} --key-file @key")] {
        let (told, message, _) = home.failure(&line);
        assert_eq!(told, open("too_old"));
        assert!(
            message.contains(&format!("wallet cancel --revoke {id}"))
                && message.contains("archive export"),
            "{message}"
        );
    }
    assert_eq!(
        home.json(&format!("wallet cancel --revoke {id} --key-file @key"))["state"],
        "revoked"
    );
    let (told, message, _) = home.failure(&send("5"));
    assert_eq!((told, home.open_ids(), home.amounts()), (open("revoked"), vec![id], vec![4, 0]));
    assert!(message.contains("--again") && message.contains("restart.json"), "{message}");

    // The wallet that has paid an id still has its receipt, also for use offline.
    let named = send(&format!("4 --id {}", paid["request_id"].as_str().unwrap()));
    assert_eq!(home.json(&named)["id"], paid["id"]);
    assert_eq!(home.fails(&format!("{named} --wallet-dir @other")), open("too_old"));
    let offline =
        format!("wallet receipt {} --rpc http://127.0.0.1:1", paid["id"].as_str().unwrap());
    assert_eq!(home.json(&offline)["receipt"], paid["receipt"]);
}

#[test]
fn what_was_paid_is_in_the_history_at_once() {
    let home = Home::new();
    let paid = home.json(&send("5"));
    // The node's cuts have nothing yet.
    let history = home.json(&format!("wallet history {}", own()));
    let entry = &history["entries"][0];
    assert_eq!(
        (&entry["id"], &entry["stage"], &entry["amount"]),
        (&paid["id"], &"final".into(), &"5".into())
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
    let send = |rest: &str| format!("wallet send --key-file @key {rest}");
    let to = payee();
    let mistyped = format!("{}q", &to[..to.len() - 1]);
    let main = Address([9; 32]).to_bech32(Hrp::Main);
    let long = "x".repeat(65);
    let cases = [
        (send(&format!("--to {mistyped} --amount 1")), "bad_address"),
        (send("--to bob --amount 1"), "unknown_key"),
        (send("--to registry --amount 1"), "bad_address"),
        (send(&format!("--to {main} --amount 1")), "bad_address"),
        (send(&format!("--to {to} --amount 0")), "invalid_terms"),
        (send(&format!("--to {to} --amount 1001")), "insufficient_funds"),
        (send(&format!("--to {} --amount 1", own())), "invalid_terms"),
        (send(&format!("--to {to} --amount 1 --memo {long}")), "invalid_terms"),
        (send(&format!("--to {to} --amount 1 --network-id 8")), "wrong_network"),
        (send(&format!("--to {to} --amount 1 --id order-17")), "invalid_terms"),
        (format!("wallet cancel {} --key-file @key", RequestId::NIL), "invalid_terms"),
        (format!("wallet send --from nobody --to {to} --amount 1"), "unknown_key"),
        ("wallet balance nobody".into(), "unknown_key"),
        (format!("wallet receipt {}", "0".repeat(64)), "unknown_transaction"),
        ("network forget 9".into(), "unknown_network"),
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
    assert_eq!(home.fails(&line), failed("insufficient_funds"));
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
        "wallet recover --key 00",
        "wallet new --passphrase secret",
        "wallet send --from a --key-file b --to a --amount 1",
        "wallet send --from a --to a --amount -1",
        "wallet send --from a --to a --amount 01",
        "wallet send --from ../a --to a --amount 1",
        "wallet send --from a --to a --amount 1 --wait paid",
        "wallet send --from a --to a --amount 1 --wait certified",
        "wallet sign --seq 0",
        "wallet sign --seq 0 --to a",
        "wallet sign --seq 0 --cancel a --amount 1",
        "wallet sign --seq 0 --to a --amount 1 --id a --no-id",
        "wallet recover --key-file a --phrase-file b",
        "wallet balance --viewing-key a",
        "wallet history --private --limit 1",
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
    home.json(&send("5"));
    home.interrupt(&send("6"));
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
    assert!(files >= 5, "{files} files");
}
