//! The wallet against real replicas, where it needs more than a receipt.

use crate::support::net::{
    LONG, LONG_MS, Local, PROGRAM, Process, eventually, node, smt, text, turn,
};
use crate::support::preload;
use crate::wallet_private::user::User;
use serde_json::Value;
use smt_api::error::ErrorKind;
use smt_api::schema::WaitFor;
use smt_api::stage::Stage;
use smt_api::{methods, schema};
use smt_types::RequestId;
use smt_types::{Canonical as _, ShardAddress, SignedPayment};
use std::sync::Barrier;
use std::time::UNIX_EPOCH;

/// Runs `wallet submit` in a wallet of its own, and returns its JSON output.
fn submit(url: &str, signed: &SignedPayment) -> Value {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("signed"), hex::encode(signed.to_bytes())).unwrap();
    let mut command = smt(&["wallet", "submit", "signed", "--json", "--wallet-dir", "wallet"]);
    let output = command.args(["--rpc", url]).current_dir(&dir).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", text(&output)))
}

/// Returns the kind of a failure that is proven, or `paid`, or else `open`.
fn outcome(json: &Value) -> &str {
    match json["kind"].as_str() {
        None => "paid",
        Some(kind) if json["final"] == true && json["retryable"] == false => kind,
        Some(_) => "open",
    }
}

/// A key that is used in two wallets signs two payments without an id at one seq. Whatever becomes
/// of them, each wallet is shown it by the committee.
#[test]
fn committee_shows_what_took_a_seq() {
    let mut local = Local::start(1, 3, 300);
    let net = local.net.clone();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    // Of two replicas neither payment gets two votes, unless one comes much earlier.
    local.stop(node(ShardAddress::ROOT, 2));
    let (mut kept, mut void) = (Vec::new(), Vec::new());
    for seq in 0..400 {
        let both = [5, 6].map(|amount| net.sign(&alice, seq, &bob, amount));
        let start = Barrier::new(2);
        let pay = |at: usize| {
            start.wait();
            submit(net.endpoints[at].client.url(), &both[at])
        };
        let outcomes = std::thread::scope(|scope| {
            let running = [0, 1].map(|at| {
                let pay = &pay;
                scope.spawn(move || pay(at))
            });
            running.map(|wallet| wallet.join().unwrap())
        });
        let ids = both.each_ref().map(|signed| signed.payment.id());
        match outcomes.each_ref().map(outcome) {
            ["void", "void"] => {
                let client = &net.endpoints[0].client;
                let receipt =
                    client.call::<methods::GetReceipt>(&schema::ById { id: ids[0].into() });
                assert!(receipt.unwrap_err().to_string().contains("void"));
                void.push(seq);
            }
            [first, second]
                if [first, second].contains(&"paid") && [first, second].contains(&"seq_used") =>
            {
                let (winner, loser) = if first == "paid" { (0, 1) } else { (1, 0) };
                assert_eq!(outcomes[winner]["id"], ids[winner].to_string());
                assert!(
                    outcomes[loser]["message"].as_str().unwrap().contains(&ids[winner].to_string())
                );
                kept.push(seq);
            }
            _ => panic!("seq {seq}: {outcomes:?}"),
        }
        // On a busy machine, one payment more often comes much earlier, so the test goes on until a
        // seq is void.
        if !void.is_empty() && (!kept.is_empty() || seq >= 40) {
            break;
        }
    }
    assert!(!void.is_empty(), "no seq was passed without a payment");
    // No cut knows a third payment, which is shown the seq's fate all the same.
    for (seq, fate) in [(void.first(), "void"), (kept.first(), "seq_used")] {
        let Some(&seq) = seq else { continue };
        let late = submit(net.endpoints[0].client.url(), &net.sign(&alice, seq, &bob, 9));
        assert_eq!(outcome(&late), fate, "{late}");
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_void_payment_stays_void_after_a_restart_and_at_another_shard() {
    let mut local = Local::start(3, 4, 300);
    let net = local.net.clone();
    let [home, other] = [0, 1].map(|at| net.shards()[at]);
    let [alice, bob] = net.pair(home);
    // The other three seats must all vote for a payment, so any disagreement voids the seq.
    local.stop(node(home, 3));
    let race = |seq| {
        let both = [5, 6].map(|amount| net.sign(&alice, seq, &bob, amount));
        let start = Barrier::new(2);
        let is_void = |at: u8| {
            start.wait();
            let answer =
                net.at(node(home, at)).submit(&both[usize::from(at)], WaitFor::Final, LONG_MS);
            answer.is_err_and(|error| error.kind() == Some(ErrorKind::SlotVoid))
        };
        let are_void = std::thread::scope(|scope| {
            let second = scope.spawn(|| is_void(1));
            [is_void(0), second.join().unwrap()]
        });
        (are_void == [true; 2]).then_some(both)
    };
    let [payment, _] = (0..400).find_map(race).expect("some seq is void");
    let id = payment.payment.id();
    for seat in 0..3 {
        net.at(node(home, seat)).wait_epoch(net.at(node(home, 0)).info().unwrap().epoch.0 + 2);
    }
    (0..3).for_each(|seat| local.stop(node(home, seat)));
    (0..3).for_each(|seat| local.resume(node(home, seat)));
    local.wait_ready();
    for endpoint in [node(home, 0), node(other, 0)].map(|node| net.at(node)) {
        let found = eventually("the payment is found", LONG, || endpoint.transaction(id));
        assert_eq!(found.stage, Stage::Void, "{}", endpoint.node);
        let again = endpoint.submit(&payment, WaitFor::Final, LONG_MS).unwrap_err();
        assert_eq!(again.kind(), Some(ErrorKind::SlotVoid), "{}: {again}", endpoint.node);
        let shown = submit(endpoint.client.url(), &payment);
        assert_eq!(outcome(&shown), "void", "{shown}");
    }
}

#[test]
fn network_that_was_started_afresh_is_another_one() {
    let _turn = turn();
    let home = tempfile::tempdir().unwrap();
    for round in 0..2 {
        let mut process =
            Process::start(&["--rpc-port", "0", "--shards", "1", "--epoch-ms", "300"], |_| {});
        let line = process.ready();
        let key = home.path().join("key");
        if round == 0 {
            smt_base::durable::create(&key, line["keys"][0]["seed"].as_str().unwrap().as_bytes())
                .unwrap();
        }
        let (url, to) =
            (line["rpc"][0]["url"].as_str().unwrap(), line["keys"][1]["address"].as_str().unwrap());
        let mut command = std::process::Command::new(PROGRAM);
        command
            .args(["wallet", "--rpc", url, "send", "--to", to, "--amount", "5", "--key-file"])
            .arg(&key);
        let output = command.env("SMT_WALLET_DIR", home.path().join("wallet")).output().unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(
            output.status.success() && text.contains("paid 5") && text.contains("\nseq 0"),
            "{text}"
        );
        assert!(text.contains(line["genesis"].as_str().unwrap()), "{text}");
        assert_eq!(text.contains("creates a new network at each start"), round == 1, "{text}");
        process.kill();
    }
}

/// A clock that is three days behind makes the same id as a right one three days before `submit`.
#[test]
fn a_wrong_clock_stops_neither_a_cold_key_nor_a_payment_nor_a_call() {
    const DAY_S: i64 = 86_400;
    let (local, library) = (Local::start(1, 3, 200), preload::compile("wrongclock"));
    let (at, [alice, bob]) = (&local.net.endpoints[0], local.net.pair(ShardAddress::ROOT));
    let user = User::with_seed(at.client.url(), &hex::encode(alice.key.seed()));
    let age_days = |json: &Value| {
        let id: RequestId = json["request_id"].as_str().unwrap().parse().unwrap();
        let now_s = i64::try_from(UNIX_EPOCH.elapsed().unwrap().as_secs()).unwrap();
        (now_s - i64::try_from(id.time_us() / 1_000_000).unwrap() + DAY_S / 2).div_euclid(DAY_S)
    };
    at.wait_epoch(2);
    let terms = format!("KEY --to {} --amount 5", bob.text());
    for (seq, days) in [(0, -3), (2, 3)] {
        let with_clock = |mut command: std::process::Command| {
            command.env("LD_PRELOAD", &library).env("WRONGCLOCK_S", (days * DAY_S).to_string());
            let output = command.output().unwrap();
            assert!(output.status.success(), "{days} days: {}", text(&output));
            serde_json::from_slice::<Value>(&output.stdout).unwrap()
        };
        let signed = with_clock(user.command(&format!("sign {terms} --seq {seq} --out {seq}.hex")));
        assert_eq!(age_days(&signed), -days);
        assert_eq!(user.done(&format!("submit {seq}.hex"))["request_id"], signed["request_id"]);
        let id = signed["request_id"].as_str().unwrap();
        user.done(&format!("sign {terms} --id {id} --seq {} --out again-{seq}.hex", seq + 1));
        assert_eq!(user.done(&format!("submit again-{seq}.hex"))["id"], signed["id"]);

        let sent = with_clock(user.command(&format!("send {terms}")));
        assert_eq!(age_days(&sent), (-days).min(0), "no id is older than a verified header");
        let mut call = smt(&["object", "call", "table", "add", "n", "1", "--json"]);
        call.args(["--rpc", &user.url, "--wallet-dir", "wallet"]).current_dir(&user.dir);
        assert_eq!(age_days(&with_clock(call)), 0);
    }
    at.expect_account(&alice, local.net.start_balance - 20, 4);
}
