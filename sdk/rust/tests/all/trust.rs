//! The wallet with a lying endpoint: it never pays twice and never reports an unpaid payment as
//! paid.

use crate::payments::{network, run, sender};
use crate::paynode::{CallError, PayNode, payer};
use crate::stand_in::LONG;
use futures::future::BoxFuture;
use serde_json::{Value, json};
use smt_api::schema::{Account, Stage, Submitted};
use smt_api::wire::Decimal;
use smt_api::{ErrorKind, RpcError};
use smt_client::Key;
use smt_client::blocking::block_on;
use smt_client::endpoint::{Endpoint, Query};
use smt_client::network::ProofError;
use smt_client::send::{Patience, Progress, Request, SendError, Sent};
use smt_types::{Address, Amount, Seq, SignedPayment};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// How an endpoint lies about payments.
#[derive(Clone, Debug)]
enum Lie {
    /// With this error.
    Error(ErrorKind),
    /// With this stage, as if all were well.
    Stage(Stage),
}

/// An endpoint in front of an honest node. It passes payments on, or keeps them for later, and lies
/// about what became of them.
struct Liar<'a> {
    node: &'a PayNode,
    /// The same number, other keys: what a forger can sign.
    forger: PayNode,
    lie: Lie,
    keeps: bool,
    /// Added to the next seq.
    ahead: u64,
    /// It lies only about seq 0, of which it keeps nothing.
    has_pruned: bool,
    is_honest: AtomicBool,
}

impl<'a> Liar<'a> {
    fn new(node: &'a PayNode, lie: Lie, keeps: bool) -> Liar<'a> {
        let forger = PayNode::new(7, 1);
        Liar {
            node,
            forger,
            lie,
            keeps,
            ahead: 0,
            has_pruned: false,
            is_honest: AtomicBool::new(false),
        }
    }

    fn lies(&self) -> bool {
        !self.is_honest.load(Ordering::Relaxed)
    }

    fn answer(&self, query: Query<'_>) -> Result<Value, CallError> {
        let forges = self.lies() && !self.has_pruned;
        match query {
            Query::Account(address) if self.lies() => {
                let account = self.node.account(&address.to_string())?;
                Ok(json!(Account { next_seq: Decimal(account.next_seq.0 + self.ahead), ..account }))
            }
            Query::Submit(signed, ..) => Ok(json!(self.submit(signed)?)),
            Query::Proof(_) | Query::HandOvers(_) if forges => self.forger.answer(query),
            Query::SeqProof(_) if self.has_pruned => {
                Err(RpcError::new(ErrorKind::Pruned, "not kept").into())
            }
            Query::SeqProof(_) if forges => {
                Ok(json!(self.forger.signed_state().seq(&self.forger.applied()[0].payment.slot())))
            }
            Query::Receipt(id) if self.has_pruned && self.node.applied()[0].payment.id() == id => {
                Err(RpcError::new(ErrorKind::Pruned, "not kept").into())
            }
            Query::Receipt(_) if forges => {
                Err(RpcError::new(ErrorKind::UnknownTransaction, "not here").into())
            }
            _ => self.node.answer(query),
        }
    }

    fn submit(&self, signed: &SignedPayment) -> Result<Submitted, CallError> {
        if !self.lies() || (self.has_pruned && signed.payment.seq != Seq(0)) {
            return self.node.submit(signed);
        }
        // Whatever the forger's network makes of it, its proofs will show.
        let mut other = signed.payment.clone();
        other.amount = Amount(1);
        drop(self.forger.submit(&other.sign(&payer())));
        if !self.keeps {
            self.node.submit(signed)?;
        }
        match &self.lie {
            Lie::Error(kind) => {
                Err(RpcError::new(*kind, "sign the payment again at the next seq").into())
            }
            Lie::Stage(stage) => {
                let id = signed.payment.id().into();
                Ok(Submitted {
                    id,
                    stage: *stage,
                    shard: "root".into(),
                    epoch: None,
                    receipt: None,
                })
            }
        }
    }
}

impl Endpoint for Liar<'_> {
    fn ask<'a>(&'a self, query: Query<'a>) -> BoxFuture<'a, smt_client::Result<Value>> {
        Box::pin(async move { Ok(self.answer(query)?) })
    }

    fn fail_over(&self) -> bool {
        false
    }
}

fn request(amount: u64) -> Request {
    Request::new(Address([9; 32]), Amount(amount), Vec::new())
}

/// What `wallet send` does in the honest node's network, up to remembering what it has told.
fn send(
    dir: &Path,
    endpoint: &dyn Endpoint,
    request: &Request,
    wait: Progress,
) -> Result<Sent, SendError> {
    let network = network(dir, &PayNode::new(7, 0));
    let sender = sender(dir, endpoint, &network);
    let outcome =
        block_on(sender.send(&Key::from(payer()), request, Patience::new(wait, Duration::ZERO)));
    let told = match &outcome {
        Ok(sent) => Some(sent.entry.seq()),
        Err(SendError::Dead { seq, .. }) => Some(*seq),
        Err(_) => None,
    };
    if let Some(seq) = told {
        sender.journal.reported(seq).unwrap();
    }
    outcome
}

#[test]
fn no_lie_about_a_payment_makes_a_second_one() {
    let errors = [
        ErrorKind::SlotVoid,
        ErrorKind::SeqUsed,
        ErrorKind::Pruned,
        ErrorKind::SeqConflict,
        ErrorKind::Expired,
    ];
    let stages = [
        Stage::Void,
        Stage::Rejected,
        Stage::Expired,
        Stage::Received,
        Stage::Certified,
        Stage::Final,
        Stage::Proven,
    ];
    let lies = errors.into_iter().map(Lie::Error).chain(stages.into_iter().map(Lie::Stage));
    for (lie, keeps) in lies.flat_map(|lie| [(lie.clone(), false), (lie, true)]) {
        let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
        let liar = Liar::new(&node, lie.clone(), keeps);
        for wait in [
            Progress::Final,
            Progress::Received,
            Progress::Received,
            Progress::Certified,
            Progress::Credited,
        ] {
            if let Ok(sent) = send(dir.path(), &liar, &request(5), wait) {
                assert_eq!(
                    (sent.paid.clone(), sent.entry.seq()),
                    (None, Seq(0)),
                    "{lie:?}: paid without a receipt"
                );
            }
        }
        // The truth at last: one payment, whatever was said of it before.
        liar.is_honest.store(true, Ordering::Relaxed);
        let sent = send(dir.path(), &liar, &request(5), Progress::Final)
            .unwrap_or_else(|e| panic!("{lie:?}: {e}"));
        assert!(sent.paid.is_some());
        // With a stage the user was told that it is on its way: the last command is a payment of
        // its own then.
        let was_accepted = matches!(lie, Lie::Stage(Stage::Received | Stage::Certified));
        assert_eq!(
            node.applied().len(),
            1 + usize::from(was_accepted),
            "{lie:?}, kept back: {keeps}"
        );
        node.assert_one_payment_per_seq();
    }
}

#[test]
fn payment_that_was_only_said_to_be_certified_is_sent_again_before_the_next() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    send(
        dir.path(),
        &Liar::new(&node, Lie::Stage(Stage::Certified), true),
        &request(5),
        Progress::Certified,
    )
    .unwrap();
    assert_eq!(send(dir.path(), &node, &request(6), Progress::Final).unwrap().resent.len(), 1);
    assert_eq!(node.applied().len(), 2);
}

#[test]
fn next_seq_counts_once_the_committee_has_signed_it() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let liar = Liar { ahead: 2, ..Liar::new(&node, Lie::Error(ErrorKind::Overloaded), true) };
    // A state in which it is so, signed by others than the committee.
    for amount in [1, 2] {
        run(
            tempfile::tempdir().unwrap().path(),
            &liar.forger,
            &request(amount),
            Progress::Final,
            Duration::ZERO,
        )
        .unwrap();
    }
    let outcome = send(dir.path(), &liar, &request(5), Progress::Final);
    assert!(
        matches!(outcome, Err(SendError::NextSeq { said: Seq(2), shown: Seq(0) })),
        "{outcome:?}"
    );
    liar.is_honest.store(true, Ordering::Relaxed);
    assert_eq!(send(dir.path(), &liar, &request(5), Progress::Final).unwrap().entry.seq(), Seq(0));
    assert_eq!(node.shown(), 1, "nothing was signed before");
    // Shown by the committee, it counts: the key was used elsewhere.
    let elsewhere = tempfile::tempdir().unwrap();
    assert_eq!(
        send(elsewhere.path(), &liar, &request(6), Progress::Final).unwrap().entry.seq(),
        Seq(1)
    );
}

#[test]
fn a_committee_that_is_known_to_have_closed_is_not_believed() {
    // The thief has the keys of genesis.
    let (dir, node, thief) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0), PayNode::new(7, 0));
    let elsewhere =
        send(tempfile::tempdir().unwrap().path(), &thief, &request(1), Progress::Final).unwrap();
    let slot = elsewhere.entry.signed.payment.slot();
    let fate = || {
        let network = network(dir.path(), &thief);
        block_on(network.fate(&thief, &slot, &json!(thief.signed_state().seq(&slot))))
    };
    fate().unwrap();
    // A hand-over of another genesis teaches nothing.
    let forger = PayNode::new(7, 1);
    forger.replace_seat();
    let network = network(dir.path(), &node);
    block_on(network.next_seq(
        &forger,
        &slot.payer,
        &json!(forger.signed_state().account(&slot.payer)),
    ))
    .unwrap_err();
    fate().unwrap();
    // The key was used elsewhere, so the wallet needs a state of the new committee.
    send(tempfile::tempdir().unwrap().path(), &node, &request(2), Progress::Final).unwrap();
    node.replace_seat();
    assert_eq!(send(dir.path(), &node, &request(5), Progress::Final).unwrap().entry.seq(), Seq(1));
    assert!(matches!(fate(), Err(ProofError::Closed(smt_types::Epoch(5)))));
}

#[test]
fn a_closed_committee_proves_no_record_under_a_later_header() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let signed = send(dir.path(), &node, &request(1), Progress::Final).unwrap().entry.signed;
    let [early, late] = [4, 6].map(|epoch| node.history_receipt(&signed, epoch));
    let (network, payer) = (network(dir.path(), &node), signed.payment.slot().payer);
    network.verify_record(&late).unwrap();
    let [overstated, forged] =
        [[6, 99], [7, 7]].map(|epochs| node.receipt_of_epochs(&signed, epochs));
    network.verify_receipt(&forged).unwrap();
    node.replace_seat();
    // The client learns the hand-over when it verifies a state of the new committee.
    let state = json!(node.signed_state().account(&payer));
    block_on(network.next_seq(&node, &payer, &state)).unwrap();
    network.verify_record(&early).unwrap();
    network.verify_record(&late).unwrap_err();
    let accepted =
        [early, late, overstated, forged].map(|one| network.verify_receipt(&one).is_ok());
    assert_eq!(accepted, [true, false, true, false]);
}

#[test]
fn seq_of_ones_own_choice_is_no_way_round_an_equal_payment() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let liar = Liar::new(&node, Lie::Error(ErrorKind::Overloaded), true);
    send(dir.path(), &liar, &request(5), Progress::Final).unwrap_err();
    let elsewhere = Request { seq: Some(Seq(3)), ..request(5) };
    let outcome = send(dir.path(), &liar, &elsewhere, Progress::Final);
    assert!(
        matches!(outcome, Err(SendError::Equal { asked: Seq(3), seq: Seq(0), .. })),
        "{outcome:?}"
    );
    // Its own seq goes on with it, and another content is another payment.
    let own = Request { seq: Some(Seq(0)), ..request(5) };
    assert!(matches!(
        send(dir.path(), &liar, &own, Progress::Final),
        Err(SendError::Unfinished { seq: Seq(0), .. })
    ));
    let again = Request { again: true, ..elsewhere };
    assert!(matches!(
        send(dir.path(), &liar, &again, Progress::Final),
        Err(SendError::InTheWay { seq: Seq(0), .. })
    ));
}

#[test]
fn seq_that_is_passed_without_a_trace_has_a_way_out() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    // Paid, and nobody keeps anything of it any more.
    let liar = Liar::new(&node, Lie::Error(ErrorKind::Pruned), false);
    send(dir.path(), &liar, &request(5), Progress::Final).unwrap_err();
    let pruned = Liar { has_pruned: true, ..liar };
    for _ in 0..2 {
        let outcome = send(dir.path(), &pruned, &request(5), Progress::Final);
        assert!(
            matches!(outcome, Err(SendError::Unshown { seq: Seq(0), is_passed: true, .. })),
            "{outcome:?}"
        );
    }
    assert_eq!(node.applied().len(), 1);
    // It is in nobody's way: other payments go on, and the same one by the user's word.
    assert_eq!(
        send(dir.path(), &pruned, &request(6), Progress::Final).unwrap().entry.seq(),
        Seq(1)
    );
    let again = Request { again: true, ..request(5) };
    assert_eq!(send(dir.path(), &pruned, &again, Progress::Final).unwrap().entry.seq(), Seq(2));
}

#[test]
fn equal_payments_at_once_are_as_many_payments() {
    let (dir, node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    let paid: Vec<Sent> = std::thread::scope(|scope| {
        let pay = || run(dir.path(), &node, &request(5), Progress::Final, LONG).unwrap();
        let commands: Vec<_> = (0..10).map(|_| scope.spawn(pay)).collect();
        commands.into_iter().map(|command| command.join().unwrap()).collect()
    });
    assert!(paid.iter().all(|sent| !sent.resumed && sent.paid.is_some()));
    assert_eq!(node.applied().len(), 10);
    node.assert_one_payment_per_seq();
}
