//! Payments despite faults: whatever the endpoint does, the wallet never signs two payments with
//! one seq, and reports a payment as paid only with a receipt.

use crate::paynode::{Fault, PayNode, payer};
use crate::stand_in::LONG;
use proptest::prelude::*;
use smt_api::schema::Stage;
use smt_api::{ErrorKind, RpcError};
use smt_client::blocking::block_on;
use smt_client::endpoint::Endpoint;
use smt_client::journal::{Journal, JournalError, PlanError};
use smt_client::send::{Patience, Progress, Request, SendError, Sender, Sent};
use smt_client::{Key, Network};
use smt_ledger::history::Fate;
use smt_types::genesis::{Ancestor, Predecessor};
use smt_types::{Address, Amount, Bounded, Seq};
use std::path::Path;
use std::time::Duration;

/// One try, no waiting.
const ONCE: Duration = Duration::ZERO;

fn request(amount: u64) -> Request {
    Request::new(Address([9; 32]), Amount(amount), b"hi".to_vec())
}

/// The node's network, with its hand-overs stored in `dir`.
pub fn network(dir: &Path, node: &PayNode) -> Network {
    Network::trusted(node.genesis.clone(), node.genesis_hash()).stored_in(dir)
}

fn journal(dir: &Path, node: &PayNode) -> Journal {
    Journal::open(dir, node.genesis.network, payer().public().address())
}

pub fn sender<'a>(dir: &Path, endpoint: &'a dyn Endpoint, network: &'a Network) -> Sender<'a> {
    let journal = Journal::open(dir, network.genesis().network, payer().public().address());
    Sender { endpoint, network, journal, on_resend: &|_, _| {} }
}

pub fn run(
    dir: &Path,
    node: &PayNode,
    request: &Request,
    wait: Progress,
    time: Duration,
) -> Result<Sent, SendError> {
    let network = network(dir, node);
    let sender = sender(dir, node, &network);
    let outcome = block_on(sender.send(&Key::from(payer()), request, Patience::new(wait, time)));
    if let Ok(sent) = &outcome {
        // What the command does once it has printed.
        sender.journal.reported(sent.entry.seq()).unwrap();
    }
    outcome
}

fn pay(dir: &Path, node: &PayNode, amount: u64) -> Result<Sent, SendError> {
    run(dir, node, &request(amount), Progress::Final, ONCE)
}

#[test]
fn payment_is_paid_with_a_receipt_that_verifies_and_is_kept() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    for amount in [5, 6] {
        let sent = pay(dir.path(), &node, amount).unwrap();
        let paid = sent.paid.unwrap();
        assert_eq!((sent.stage, paid.epoch, sent.resumed), (Progress::Final, 4, false));
        let network = network(dir.path(), &node);
        let kept = journal(dir.path(), &node).receipt(sent.entry.seq()).unwrap();
        assert_eq!(kept, Some(paid.receipt));
        assert!(network.verify(&kept.unwrap()).is_ok());
    }
    // The same request after its outcome was told is a second payment.
    assert!(!pay(dir.path(), &node, 6).unwrap().resumed);
    assert_eq!(
        node.applied().iter().map(|signed| signed.payment.amount.0).collect::<Vec<_>>(),
        [5, 6, 6]
    );
    node.assert_one_payment_per_seq();
}

#[test]
fn lost_request_or_reply_is_taken_up_by_the_same_command() {
    for fault in [Fault::LoseRequest, Fault::LoseReply] {
        let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
        node.fault([fault]);
        assert!(matches!(
            pay(dir.path(), &node, 5),
            Err(SendError::Unfinished { seq: Seq(0), .. })
        ));
        let sent = pay(dir.path(), &node, 5).unwrap();
        assert!(sent.resumed);
        assert_eq!(node.applied().len(), 1);
        assert!(!pay(dir.path(), &node, 5).unwrap().resumed);
        assert_eq!(node.applied().len(), 2);
        node.assert_one_payment_per_seq();
    }
}

#[test]
fn patient_command_sends_until_it_works() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let busy = RpcError::new(ErrorKind::Overloaded, "busy");
    node.fault([Fault::LoseReply, Fault::Answer(busy), Fault::Only(Stage::Certified)]);
    let sent = run(dir.path(), &node, &request(5), Progress::Final, LONG).unwrap();
    assert_eq!((sent.stage, node.shown(), node.applied().len()), (Progress::Final, 4, 1));
}

#[test]
fn again_pays_once_more_but_first_what_is_in_the_way() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    node.fault([Fault::LoseRequest]);
    pay(dir.path(), &node, 5).unwrap_err();
    let sent =
        run(dir.path(), &node, &Request { again: true, ..request(5) }, Progress::Final, ONCE)
            .unwrap();
    assert_eq!((sent.entry.seq(), sent.resent.len()), (Seq(1), 1));
    assert_eq!(node.applied().len(), 2);
}

#[test]
fn nothing_new_is_signed_while_an_earlier_payment_has_no_outcome() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let unavailable = RpcError::new(ErrorKind::ShardUnavailable, "no quorum");
    node.fault([Fault::LoseRequest, Fault::LoseRequest, Fault::Answer(unavailable)]);
    pay(dir.path(), &node, 5).unwrap_err();
    for _ in 0..2 {
        assert!(matches!(pay(dir.path(), &node, 6), Err(SendError::InTheWay { seq: Seq(0), .. })));
    }
    assert_eq!(journal(dir.path(), &node).seqs().unwrap().len(), 1);
    let sent = pay(dir.path(), &node, 6).unwrap();
    assert_eq!((sent.entry.seq(), sent.resent.len()), (Seq(1), 1));
    node.assert_one_payment_per_seq();
}

#[test]
fn receipt_that_proves_nothing_is_not_a_payment() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    node.fault([Fault::BadReceipt]);
    assert!(matches!(pay(dir.path(), &node, 5), Err(SendError::Unproven { .. })));
    assert_eq!(journal(dir.path(), &node).receipt(Seq(0)).unwrap(), None);
    assert!(pay(dir.path(), &node, 5).unwrap().resumed);
    node.fault([Fault::OtherReceipt]);
    assert!(matches!(pay(dir.path(), &node, 6), Err(SendError::Confused { .. })));
}

#[test]
fn receipt_fails_with_any_bit_flipped() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let receipt = pay(dir.path(), &node, 5).unwrap().paid.unwrap().receipt;
    let network = |node: &PayNode| Network::trusted(node.genesis.clone(), Default::default());
    let own = network(&node);
    // One bit of every byte here; the types' own tests try all bits.
    for at in 0..receipt.len() {
        let mut bytes = receipt.clone();
        bytes[at] ^= 1 << (at % 8);
        assert!(own.verify(&bytes).is_err(), "byte {at}");
    }
    assert!(network(&PayNode::new(7, 1)).verify(&receipt).is_err());
    assert!(own.verify(&receipt).is_ok());
}

#[test]
fn final_payment_is_paid_even_if_more_was_waited_for() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    node.fault([Fault::Only(Stage::Final)]);
    let outcome = run(dir.path(), &node, &request(5), Progress::Credited, ONCE);
    assert!(
        matches!(outcome, Err(SendError::Unfinished { stage: Some(Progress::Final), .. })),
        "{outcome:?}"
    );
    assert!(journal(dir.path(), &node).receipt(Seq(0)).unwrap().is_some());
}

#[test]
fn certified_is_not_paid() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    node.fault([Fault::Only(Stage::Certified)]);
    let outcome = pay(dir.path(), &node, 5);
    assert!(matches!(outcome, Err(SendError::Unfinished { stage: Some(Progress::Certified), .. })));
    assert!(journal(dir.path(), &node).note(Seq(0)).unwrap().is_certified);
}

#[test]
fn seq_taken_by_another_payment_is_told_once_and_then_passed() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    // The same key in a second wallet.
    let elsewhere = tempfile::tempdir().unwrap();
    node.fault([Fault::LoseRequest]);
    pay(dir.path(), &node, 5).unwrap_err();
    pay(elsewhere.path(), &node, 6).unwrap();
    assert!(matches!(pay(dir.path(), &node, 5), Err(SendError::Dead { seq: Seq(0), .. })));
    journal(dir.path(), &node).reported(Seq(0)).unwrap();
    let sent = pay(dir.path(), &node, 5).unwrap();
    assert_eq!((sent.entry.seq(), sent.resumed), (Seq(1), false));
}

#[test]
fn refused_payment_keeps_its_seq_and_is_sent_again_as_it_is() {
    let strange = RpcError::new(ErrorKind::BadEncoding, "not a payment");
    for fault in [Fault::Answer(strange), Fault::End(Stage::Rejected)] {
        let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
        node.fault([fault.clone(), fault]);
        let outcome = run(dir.path(), &node, &request(5), Progress::Final, LONG);
        assert!(matches!(outcome, Err(SendError::Rejected { seq: Seq(0), .. })));
        assert!(matches!(pay(dir.path(), &node, 6), Err(SendError::InTheWay { seq: Seq(0), .. })));
        assert!(pay(dir.path(), &node, 5).unwrap().resumed);
        node.assert_one_payment_per_seq();
    }
}

#[test]
fn void_ends_a_payment_and_expired_does_not() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    node.fault([Fault::LoseRequest]);
    pay(dir.path(), &node, 5).unwrap_err();
    node.void_next(&journal(dir.path(), &node).entry(Seq(0)).unwrap().unwrap().signed);
    node.fault([Fault::End(Stage::Expired)]);
    let outcome = run(dir.path(), &node, &request(5), Progress::Final, LONG);
    assert!(
        matches!(outcome, Err(SendError::Dead { seq: Seq(0), fate: Fate::Void, .. })),
        "{outcome:?}"
    );
    journal(dir.path(), &node).reported(Seq(0)).unwrap();
    assert_eq!(pay(dir.path(), &node, 5).unwrap().entry.seq(), Seq(1));
}

#[test]
fn key_used_elsewhere_goes_on_from_the_endpoints_seq() {
    let (dir, elsewhere, node) =
        (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    for amount in 1..4 {
        pay(elsewhere.path(), &node, amount).unwrap();
    }
    assert_eq!(pay(dir.path(), &node, 9).unwrap().entry.seq(), Seq(3));
    node.assert_one_payment_per_seq();
}

#[test]
fn endpoint_that_is_behind_cannot_make_us_sign_a_used_seq() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    pay(dir.path(), &node, 1).unwrap();
    pay(dir.path(), &node, 2).unwrap();
    node.claim_next_seq(Some(0));
    assert_eq!(pay(dir.path(), &node, 3).unwrap().entry.seq(), Seq(2));
    // Signed far ahead by the user's word: held by the node; nothing is signed below it without his
    // word either.
    run(dir.path(), &node, &Request { seq: Some(Seq(9)), ..request(4) }, Progress::Final, ONCE)
        .unwrap_err();
    let gap = PlanError::Gap { missing: Seq(3), held: Seq(9) };
    assert!(matches!(pay(dir.path(), &node, 5), Err(SendError::Plan(found)) if found == gap));
    let asked = Request { seq: Some(Seq(3)), ..request(5) };
    assert_eq!(run(dir.path(), &node, &asked, Progress::Final, ONCE).unwrap().entry.seq(), Seq(3));
    let used = Request { seq: Some(Seq(1)), ..request(8) };
    assert!(matches!(
        run(dir.path(), &node, &used, Progress::Final, ONCE),
        Err(SendError::Plan(PlanError::Used { .. }))
    ));
    node.assert_one_payment_per_seq();
}

#[test]
fn hopeless_requests_are_refused_before_anything_is_signed() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let own = payer().public().address();
    let cases = [
        (Request { amount: Amount(0), ..request(0) }, ErrorKind::AmountZero),
        (Request { payee: own, ..request(1) }, ErrorKind::SelfPayment),
        (Request { memo: vec![b'x'; 65], ..request(1) }, ErrorKind::MemoTooLong),
        (request(1_001), ErrorKind::InsufficientFunds),
    ];
    for (request, kind) in cases {
        let outcome = run(dir.path(), &node, &request, Progress::Final, ONCE);
        assert!(
            matches!(&outcome, Err(SendError::Refused { kind: found, .. }) if *found == kind.word()),
            "{outcome:?}"
        );
    }
    assert_eq!(node.shown(), 0);
    assert!(journal(dir.path(), &node).seqs().unwrap().is_empty());
}

#[test]
fn submitting_another_payment_at_a_seq_of_ours_is_refused() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let sent = pay(dir.path(), &node, 5).unwrap();
    let network = network(dir.path(), &node);
    let sender = sender(dir.path(), &node, &network);
    let mut other = sent.entry.signed.payment.clone();
    other.amount = Amount(6);
    let outcome =
        block_on(sender.submit(&other.sign(&payer()), Patience::new(Progress::Final, ONCE)));
    assert!(matches!(outcome, Err(SendError::Journal(JournalError::OtherPayment { .. }))));
    // The same bytes again are always fine.
    assert!(
        block_on(sender.submit(&sent.entry.signed, Patience::new(Progress::Final, ONCE))).is_ok()
    );
    node.assert_one_payment_per_seq();
}

#[test]
fn two_processes_paying_at_once_take_turns() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    std::thread::scope(|scope| {
        for wallet in 0..4u64 {
            let (dir, node) = (dir.path(), &node);
            scope.spawn(move || {
                for n in 0..3 {
                    run(dir, node, &request(1 + wallet * 3 + n), Progress::Final, LONG).unwrap();
                }
            });
        }
    });
    let mut amounts: Vec<_> = node.applied().iter().map(|signed| signed.payment.amount.0).collect();
    amounts.sort_unstable();
    assert_eq!(amounts, (1..=12).collect::<Vec<_>>());
    node.assert_one_payment_per_seq();
}

fn keyed(key: &str, amount: u64) -> Request {
    Request { idempotency_key: Some(key.into()), ..request(amount) }
}

#[test]
fn idempotency_key_stands_for_one_payment_for_ever() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let send = |request: &Request, time| run(dir.path(), &node, request, Progress::Final, time);
    node.fault([Fault::LoseReply]);
    send(&keyed("a", 5), ONCE).unwrap_err();
    // Equal terms without the key, or with another, are other payments.
    assert!(!send(&request(5), ONCE).unwrap().resumed);
    let at_once: Vec<_> = std::thread::scope(|scope| {
        let threads: Vec<_> =
            (0..4).map(|_| scope.spawn(|| send(&keyed("b", 5), LONG).unwrap())).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    });
    assert!(at_once.iter().all(|sent| sent.entry.seq() == Seq(2)));
    assert_eq!(at_once.iter().filter(|sent| !sent.resumed).count(), 1);
    for _ in 0..2 {
        let sent = send(&keyed("a", 5), ONCE).unwrap();
        assert_eq!((sent.entry.seq(), sent.resumed), (Seq(0), true));
    }
    assert!(matches!(send(&keyed("a", 6), ONCE), Err(SendError::Mismatch { seq: Seq(0), .. })));
    for bad in [String::new(), "x".repeat(256)] {
        assert!(matches!(
            send(&keyed(&bad, 5), ONCE),
            Err(SendError::Refused { kind: "invalid_value", .. })
        ));
    }
    assert_eq!(node.applied().len(), 3);
}

#[test]
fn idempotency_key_of_a_void_payment_pays_at_the_next_seq() {
    let (dir, phone, node) =
        (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let send = |dir: &Path| {
        run(dir, &node, &keyed("a", 5), Progress::Final, ONCE)
            .map(|sent| (sent.entry.seq(), sent.resumed))
    };
    node.fault([Fault::LoseRequest]);
    send(dir.path()).unwrap_err();
    node.void_next(&journal(dir.path(), &node).entry(Seq(0)).unwrap().unwrap().signed);
    assert_eq!(send(dir.path()).unwrap(), (Seq(1), false));
    assert_eq!([send(dir.path()).unwrap(), send(phone.path()).unwrap()], [(Seq(1), true); 2]);
    assert!(journal(dir.path(), &node).open_entries().unwrap().is_empty());
}

#[test]
fn old_next_seq_gets_no_idempotency_key_paid_twice() {
    let (laptop, phone, node) =
        (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let send = |dir: &Path, key| run(dir, &node, &keyed(key, 5), Progress::Final, ONCE).unwrap();
    let paid = ["a", "b", "c"].map(|key| send(laptop.path(), key).entry);
    node.claim_next_seq(Some(0));
    // The phone loses seqs 0 and 1, and signs the laptop's very payment at seq 2. So it has no
    // place for the other two.
    assert_eq!(send(phone.path(), "c").entry, paid[2]);
    assert_eq!([send(phone.path(), "a").entry, send(phone.path(), "b").entry], paid[..2]);
    assert_eq!(node.applied().len(), 3);
}

#[test]
fn submitted_payment_of_another_device_keeps_its_idempotency_key() {
    let (laptop, phone, node) =
        (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let send = |dir: &Path, key| {
        run(dir, &node, &keyed(key, 5), Progress::Final, ONCE).unwrap().entry.signed
    };
    let signed = send(laptop.path(), "a");
    let network = network(phone.path(), &node);
    block_on(
        sender(phone.path(), &node, &network).submit(&signed, Patience::new(Progress::Final, ONCE)),
    )
    .unwrap();
    send(phone.path(), "b");
    assert_eq!(send(phone.path(), "a"), signed);
    assert_eq!(node.applied().len(), 2);
}

#[test]
fn search_needs_the_receipts_of_other_devices_within_its_period_only() {
    let (laptop, phone, node) =
        (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let send = |dir: &Path, key: &str| run(dir, &node, &keyed(key, 1), Progress::Final, ONCE);
    for seq in 0..20 {
        node.prune_below(seq);
        send(laptop.path(), &seq.to_string()).unwrap();
    }
    assert!(matches!(send(phone.path(), "new"), Err(SendError::Unsearched { seq: Seq(18), .. })));
    // A day can have more epochs than seconds.
    node.idle(2 * 86_400);
    assert!(matches!(send(phone.path(), "new"), Err(SendError::Unsearched { .. })));
    assert!(journal(phone.path(), &node).seqs().unwrap().is_empty());
    node.idle(86_400);
    node.prune_below(20);
    assert_eq!(send(phone.path(), "new").unwrap().entry.seq(), Seq(20));
    let longer = Request { idempotency_period: Duration::MAX, ..keyed("newer", 1) };
    assert!(matches!(
        run(phone.path(), &node, &longer, Progress::Final, ONCE),
        Err(SendError::Unsearched { .. })
    ));
}

#[test]
fn search_ends_at_a_restart_only_with_an_old_receipt() {
    for is_paid in [false, true] {
        let (laptop, phone) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let (old, new) = (PayNode::new(7, 0), PayNode::new(8, 0));
        let ancestor = Ancestor { network: old.genesis.network, genesis_hash: old.genesis_hash() };
        let mut genesis = new.genesis.clone();
        genesis.predecessor = Some(Box::new(Predecessor {
            ancestors: Bounded::truncated(vec![ancestor]),
            starts: Bounded::truncated(Vec::new()),
            last_headers: Bounded::truncated(Vec::new()),
            report: smt_types::Digest::default(),
            pool: None,
        }));
        let [before, after] =
            [&old, &new].map(|node| laptop.path().join(node.genesis.network.to_string()));
        old.fault((!is_paid).then_some(Fault::LoseRequest));
        assert_eq!(pay(&before, &old, 1).is_ok(), is_paid);
        // Seq 0 is used on the new network, and the node does not show by which payment.
        pay(phone.path(), &new, 1).unwrap();
        new.prune_below(1);
        let network = Network::trusted(genesis, new.genesis_hash());
        let (sender, patience) =
            (sender(&after, &new, &network), Patience::new(Progress::Final, ONCE));
        let sent = block_on(sender.send(&Key::from(payer()), &keyed("rent", 5), patience));
        assert_eq!(matches!(sent, Err(SendError::Unsearched { .. })), !is_paid);
        assert_eq!(new.applied().len(), if is_paid { 2 } else { 1 });
    }
}

#[test]
fn genesis_file_is_verified_against_the_hash() {
    let reply = |node: &PayNode| serde_json::json!(node.genesis().unwrap());
    let (node, other) = (PayNode::new(7, 0), PayNode::new(7, 1));
    let hash = node.genesis_hash();
    assert_eq!(Network::from_reply(&reply(&node), Some(hash)).unwrap().genesis(), &node.genesis);
    for field in ["file", "root", "hash"] {
        let mut forged = reply(&node);
        forged[field] = reply(&other)[field].clone();
        for wanted in [None, Some(hash)] {
            assert_eq!(
                Network::from_reply(&forged, wanted).unwrap_err().kind,
                "wrong_network",
                "{field}"
            );
        }
    }
}

/// That something else took the seq.
fn any_lie() -> impl Strategy<Value = RpcError> {
    let kinds = prop_oneof![
        Just(ErrorKind::SlotVoid),
        Just(ErrorKind::SeqUsed),
        Just(ErrorKind::SeqConflict),
        Just(ErrorKind::Pruned)
    ];
    kinds.prop_map(|kind| RpcError::new(kind, "sign the payment again at the next seq"))
}

fn any_fault() -> impl Strategy<Value = Fault> {
    prop_oneof![
        3 => Just(Fault::LoseRequest),
        3 => Just(Fault::LoseReply),
        1 => Just(Fault::Answer(RpcError::new(ErrorKind::ShardUnavailable, "no quorum"))),
        1 => Just(Fault::Answer(RpcError::new(ErrorKind::Expired, "gave up"))),
        1 => Just(Fault::Only(Stage::Received)),
        1 => Just(Fault::Only(Stage::Certified)),
        1 => Just(Fault::BadReceipt),
        1 => any_lie().prop_map(Fault::Answer),
        1 => Just(Fault::End(Stage::Void)),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, ..ProptestConfig::default() })]

    /// Any run of faults and of claims about the next seq; the user repeats each command until it
    /// says paid. Then every wish was paid exactly once.
    #[test]
    fn every_wish_is_paid_once_through_any_faults(
        wishes in proptest::collection::vec((1u64..4, proptest::collection::vec(any_fault(), 0..4)), 1..5),
        behind in any::<bool>(),
    ) {
        let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
        for (amount, faults) in &wishes {
            node.fault(faults.clone());
            if behind {
                node.claim_next_seq(Some(0));
            }
            let mut tries = 0;
            while pay(dir.path(), &node, *amount).is_err() {
                tries += 1;
                prop_assert!(tries < 12);
            }
            node.claim_next_seq(None);
        }
        let paid: Vec<_> = node.applied().iter().map(|signed| signed.payment.amount.0).collect();
        prop_assert_eq!(paid, wishes.iter().map(|(amount, _)| *amount).collect::<Vec<_>>());
        node.assert_one_payment_per_seq();
    }
}
