//! The wallet against real replicas, where it needs more than a receipt.

use crate::support::net::{LONG, LONG_MS, Local, PROGRAM, Process, eventually, node, turn};
use smt_api::error::ErrorKind;
use smt_api::schema::WaitFor;
use smt_api::stage::Stage;
use smt_api::{methods, schema};
use smt_client::send::{Patience, Progress, SendError, Sent};
use smt_ledger::history::Fate;
use smt_types::{ShardAddress, SignedPayment};
use smt_wallet::remote::Remote;
use smt_wallet::send::Sender;
use std::sync::Barrier;

/// A wallet of its own, at one of the replicas.
struct Wallet {
    dir: tempfile::TempDir,
    remote: Remote,
}

impl Wallet {
    fn new(url: &str) -> Wallet {
        let wallet = Wallet {
            dir: tempfile::tempdir().unwrap(),
            remote: Remote::new(Some(url.parse().unwrap())),
        };
        wallet.remote.network(wallet.dir.path(), None).unwrap();
        wallet
    }

    /// `wallet submit`.
    fn submit(&self, signed: &SignedPayment) -> Result<Sent, SendError> {
        let network = self.remote.network(self.dir.path(), None).unwrap();
        let sender = Sender::new(&self.remote, &network, signed.payment.payer.address());
        sender.submit(signed, Patience::new(Progress::Final, LONG))
    }
}

/// A key that is used in two wallets signs two payments at one seq. Whatever becomes of them, each
/// wallet is shown it by the committee.
#[test]
fn committee_shows_what_took_a_seq() {
    let mut local = Local::start(1, 3, 300);
    let net = local.net.clone();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    let wallets = [0, 1].map(|at: usize| Wallet::new(net.endpoints[at].client.url()));
    // Of two replicas neither payment gets two votes, unless one comes much earlier.
    local.stop(node(ShardAddress::ROOT, 2));
    let (mut kept, mut void) = (0, 0);
    for seq in 0..400 {
        let both = [5, 6].map(|amount| net.sign(&alice, seq, &bob, amount));
        let start = Barrier::new(2);
        let pay = |at: usize| {
            start.wait();
            wallets[at].submit(&both[at])
        };
        let outcomes = std::thread::scope(|scope| {
            let running = [0, 1].map(|at| {
                let pay = &pay;
                scope.spawn(move || pay(at))
            });
            running.map(|wallet| wallet.join().unwrap())
        });
        let ids = both.each_ref().map(|signed| signed.payment.id());
        match outcomes {
            [
                Err(SendError::Dead { fate: Fate::Void, .. }),
                Err(SendError::Dead { fate: Fate::Void, .. }),
            ] => {
                let client = &net.endpoints[0].client;
                let receipt =
                    client.call::<methods::GetReceipt>(&schema::ById { id: ids[0].into() });
                assert!(receipt.unwrap_err().to_string().contains("void"));
                void += 1;
            }
            [Ok(sent), Err(SendError::Dead { fate: Fate::Payment(other), .. })]
            | [Err(SendError::Dead { fate: Fate::Payment(other), .. }), Ok(sent)] => {
                assert!(ids.contains(&other) && sent.entry.signed.payment.id() == other);
                kept += 1;
            }
            other => panic!("seq {seq}: {other:?}"),
        }
        // On a busy machine, one payment more often comes much earlier, so the test goes on until a
        // seq is void.
        if void > 0 && (kept > 0 || seq >= 40) {
            break;
        }
    }
    println!("{kept} kept, {void} void");
    assert!(void > 0, "no seq was passed without a payment");
    let late = net.sign(&alice, 0, &bob, 9);
    assert!(matches!(
        Wallet::new(net.endpoints[0].client.url()).submit(&late),
        Err(SendError::Unshown { is_passed: true, .. } | SendError::Dead { .. })
    ));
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
        let shown = Wallet::new(endpoint.client.url()).submit(&payment);
        assert!(matches!(shown, Err(SendError::Dead { fate: Fate::Void, .. })), "{shown:?}");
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
