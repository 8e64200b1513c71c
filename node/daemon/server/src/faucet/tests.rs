use super::book::{CLIENT_PAYMENTS_MAX, CLIENTS_MAX, PENDING_MAX};
use super::*;
use smt_genesis::Shape;
use smt_types::Limits;
use tempfile::TempDir;

const HOUR_US: u64 = 3_600_000_000;
const ALLOWANCE: Allowance = Allowance { amount: 10, client_daily: 100, daily: 250 };

/// A faucet on a network with a fee of 10, at 22:00.
struct Bench {
    dir: TempDir,
    genesis: Genesis,
    faucet: Purse,
    cut: AccountState,
}

fn open(seed: u8, dir: &TempDir) -> Result<Purse, OpenError> {
    Purse::open(SecretKey::from_seed([seed; 32]), ALLOWANCE, dir.path())
}

impl Bench {
    fn new() -> Bench {
        let dir = tempfile::tempdir().unwrap();
        let genesis = Shape::new(1, 3, 1, 500).genesis().with_limits(Limits::PUBLIC);
        let cut = AccountState {
            balance: Amount(1_000_000),
            next_seq: Seq(5),
            time_us: (20_000 * 24 + 22) * HOUR_US,
        };
        Bench { faucet: open(1, &dir).unwrap(), dir, genesis, cut }
    }

    /// The seq of the payment.
    fn ask(&self, client: &str, amount: u64) -> Result<u64, RpcError> {
        let payee = SecretKey::from_seed([9; 32]).public().address();
        let signed = self.faucet.sign(
            &self.genesis,
            self.cut,
            client.parse().unwrap(),
            payee,
            Amount(amount),
        )?;
        Ok(signed.payment.seq.0)
    }

    #[track_caller]
    fn refuses(&self, client: &str, amount: u64, kind: ErrorKind, words: &str) -> RpcError {
        let error = self.ask(client, amount).unwrap_err();
        assert!(error.kind == kind && error.message.contains(words), "{error}");
        error
    }
}

#[test]
fn limits_and_seqs_survive_a_restart_and_limits_end_at_midnight() {
    let mut bench = Bench::new();
    assert_eq!(bench.ask("192.0.2.1", 70), Ok(5));
    let pending = bench.faucet.pending(Seq(5));
    bench.faucet = open(1, &bench.dir).unwrap();
    assert_eq!((pending.len(), &pending), (1, &bench.faucet.pending(Seq(5))));
    let error = bench.refuses(
        "192.0.2.1",
        31,
        ErrorKind::FaucetLimit,
        "at most 30, or try again in 2 h 0 min",
    );
    assert_eq!(error.details["retry_after_ms"], "7200000");
    assert_eq!(bench.ask("::ffff:192.0.2.1", 30), Ok(6));
    bench.refuses("192.0.2.1", 1, ErrorKind::FaucetLimit, "192.0.2.1 has had 100");
    bench.cut.time_us += 2 * HOUR_US;
    assert_eq!(bench.ask("192.0.2.1", 100), Ok(7));
    assert!(bench.faucet.pending(Seq(8)).is_empty());
    // After a crash the node may be at an older cut.
    bench.cut.time_us -= HOUR_US;
    bench.refuses("192.0.2.1", 1, ErrorKind::FaucetLimit, "has had 100");
    assert_eq!(bench.ask("192.0.2.2", 1), Ok(8));
    // A new key has its own seqs, but no new allowance.
    bench.faucet = open(2, &bench.dir).unwrap();
    bench.refuses("192.0.2.1", 1, ErrorKind::FaucetLimit, "has had 100");
    assert_eq!(bench.ask("192.0.2.2", 1), Ok(5));
}

#[test]
fn many_addresses_and_many_small_payments_are_bounded() {
    let bench = Bench::new();
    assert!(
        !bench.refuses("192.0.2.1", 101, ErrorKind::FaucetLimit, "at most 100 a day").retryable
    );
    bench.refuses("192.0.2.1", 0, ErrorKind::InvalidTerms, "");
    bench.ask("2001:db8:1:1::1", 100).unwrap();
    bench.refuses("2001:db8:1:1::2", 1, ErrorKind::FaucetLimit, "2001:db8:1:1::/64 has had 100");
    bench.ask("2001:db8:1:2::1", 100).unwrap();
    bench.refuses("2001:db8:1:3::1", 1, ErrorKind::FaucetLimit, "2001:db8:1::/56 has had 200");
    for _ in 0..CLIENT_PAYMENTS_MAX {
        bench.ask("192.0.2.1", 1).unwrap();
    }
    bench.refuses("192.0.2.1", 1, ErrorKind::FaucetLimit, "has had 20 in 20");
    bench.refuses(
        "192.0.2.2",
        31,
        ErrorKind::FaucetLimit,
        "all clients together; ask for at most 30",
    );
}

#[test]
fn the_book_is_bounded() {
    let (bench, mut book) = (Bench::new(), Book::default());
    let allowance = Allowance { daily: u64::MAX, ..ALLOWANCE };
    let funds = Funds { balance: Amount(u64::MAX), fee: Amount(0) };
    let claim = |n: usize| PayoutRequest {
        client: IpAddr::V4((n as u32).into()),
        amount: Amount(1),
        time_us: bench.cut.time_us,
    };
    let signed = smt_api::example::signed_payment();
    let enter = |book: &mut Book, n| {
        book.count(claim(n));
        book.add_pending(signed.clone());
    };
    (0..PENDING_MAX).for_each(|n| enter(&mut book, n));
    assert_eq!(book.check(&allowance, funds, claim(0)).unwrap_err().kind, ErrorKind::Overloaded);
    (PENDING_MAX..CLIENTS_MAX).for_each(|n| enter(&mut book, n));
    book.settle(book.next_seq());
    assert_eq!(
        book.check(&allowance, funds, claim(CLIENTS_MAX)).unwrap_err().kind,
        ErrorKind::FaucetLimit
    );
    assert_eq!(book.check(&allowance, funds, claim(0)), Ok(()));
}

#[test]
fn a_drained_faucet_counts_fees_and_payments_under_way_and_charges_nobody() {
    let mut bench = Bench::new();
    bench.cut.balance = Amount(100);
    bench.ask("192.0.2.1", 50).unwrap();
    bench.refuses("192.0.2.2", 31, ErrorKind::FaucetDrained, "drained: it can pay 30, not 31");
    bench.cut.balance = Amount(1_000);
    assert_eq!(bench.ask("192.0.2.2", 100), Ok(6));
}

#[test]
fn without_its_book_the_faucet_pays_nothing() {
    let bench = Bench::new();
    let file = bench.dir.path().join(FILE);
    std::fs::create_dir(&file).unwrap();
    bench.refuses("192.0.2.1", 1, ErrorKind::Internal, "cannot write");
    assert!(bench.faucet.pending(Seq(5)).is_empty());
    std::fs::remove_dir(&file).unwrap();
    std::fs::write(&file, "{").unwrap();
    assert!(open(1, &bench.dir).err().unwrap().to_string().contains(FILE));
}

/// A book with one pending payment, at seq 0.
const VERSION_1: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/all/stored_formats/version-1/faucet.json");

#[test]
fn the_book_keeps_version_1() {
    let changed = "a stored format has changed: add a version and a migration";
    let read: Book = book::FORMAT.json(Path::new(VERSION_1)).expect(changed);
    assert_eq!(read.next_seq(), Seq(1), "{changed}");
    let sample = std::fs::read_to_string(VERSION_1).unwrap();
    assert_eq!(serde_json::to_string(&read).unwrap(), sample, "{changed}");
}

#[test]
fn a_book_of_a_later_version_is_refused_as_such() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join(FILE), r#"{"version":2,"novel":true}"#).unwrap();
    let error = smt_base::output::chain(&open(1, &dir).err().unwrap());
    assert!(error.contains("faucet.json has format version 2") && error.contains("newer release"));
}
