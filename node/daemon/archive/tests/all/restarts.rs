//! After a restart, only what leads to a last header counts, whatever the old keys sign.

use crate::support::{Shard, busy_lab};
use smt_archive::body::{Decided, Expected};
use smt_archive::frame::Frame;
use smt_archive::preface::Summary;
use smt_archive::statement::Part;
use smt_archive::{Cut, Flaw, Folder, Preface, Span, receipt};
use smt_restart::{Choices, Export, Inputs, LastCut};
use smt_sim::keys::StandInChecker;
use smt_sim::lab::{Lab, pay};
use smt_types::genesis::Ancestor;
use smt_types::proof::{Authority, HistoryReceipt, Record};
use smt_types::{Bounded, Digest, SignedPayment};
use std::path::Path;
use std::sync::Arc;

/// Restarts the lab's network, and takes 20 from its first owner. Returns that network as an
/// ancestor, and its first shard's folder in the archive `dir`, with the last epoch added.
fn restart(lab: &Lab, dir: &Path) -> (Ancestor, Folder) {
    let (genesis, network) = (&lab.shape.genesis, &*lab.shape.network);
    let export = |at: &smt_sim::lab::Node| {
        (at.id.to_string(), Export::read(&at.store, network, at.id, usize::MAX).unwrap())
    };
    let exports = &Vec::from_iter(lab.places.iter().map(export));
    let checker = &StandInChecker;
    let inputs =
        Inputs { genesis, genesis_hash: Digest::ZERO, network, exports, receipts: &[], checker };
    let adjustments = Some([(lab.owner(0, 0).address, -20), (lab.owner(0, 1).address, 20)].into());
    let cut =
        LastCut::execute(inputs, &Choices { adjustments, is_copy: true, ..Choices::default() });
    let cut = cut.unwrap();
    let (next, mut start) =
        cut.continue_in(lab.shape.successor(&cut, 1, 4).unwrap().genesis).unwrap();

    let (old, last, mut trust) =
        (next.ancestors()[0].clone(), start.last_epochs.remove(0), Shard::of(lab).trust());
    trust.last = Some(old.last_headers[0]);
    let folder = Folder::open(dir, Arc::new(genesis.clone()), Arc::new(trust)).unwrap();
    folder.set_lost_aside().unwrap();
    let (epoch, cut) = (last.header.epoch.0, Cut { header: last.header, parts: last.parts });
    let preface = Preface {
        span: Span { first: epoch, last: epoch },
        before: Cut { header: last.before.0, parts: last.before.1 },
        history: last.history,
        summaries: Bounded::truncated(vec![Summary { cut, transactions: last.transactions }]),
        signatures: Bounded::default(),
        hand_overs: Bounded::default(),
    };
    let frame_of = |_: &Expected<'_>| Ok(Frame::pack(&last.body));
    folder.add(&preface, "the restart", &|_| true, frame_of, Decided::check_payers).unwrap();
    (old, folder)
}

fn receipt_of(folder: &Folder, payment: &SignedPayment) -> HistoryReceipt {
    let mut all = folder.read(folder.extent()).map(Result::unwrap);
    let decided = all.find(|decided| decided.body.payments.contains(payment)).unwrap();
    receipt::receipt(folder, &decided, Record::Payment(payment.clone())).unwrap()
}

#[test]
fn a_receipt_that_all_old_keys_have_signed_proves_nothing() {
    let mut lab = busy_lab();
    let mut thieves = lab.copy();
    let [kept, forged] =
        [1, 50].map(|amount| pay(&lab.owner(0, 3), 0, lab.owner(0, 2).address, amount));
    for (side, payment) in [(&mut lab, &kept), (&mut thieves, &forged)] {
        side.submit(0, payment);
        side.live(4 * side.epoch_us, |_| true);
    }
    let archive = Shard::of(&lab).archive(4);
    let (old, folder) = restart(&lab, archive.dir.path());
    let is_valid =
        |it: &HistoryReceipt| it.verify(Authority::Ancestor(&old), &StandInChecker).is_ok();
    let anchored = receipt_of(&folder, &kept);
    assert!(is_valid(&anchored));

    let signed = receipt_of(&Shard::of(&thieves).archive(4).folder, &forged);
    signed.verify(&*lab.shape.network.committees[0], &StandInChecker).unwrap();
    let (signatures, hand_overs) = Default::default();
    assert!(!is_valid(&signed));
    assert!(!is_valid(&HistoryReceipt { signatures, hand_overs, ..signed.clone() }));
    assert!(!is_valid(&HistoryReceipt { proof: signed.proof, record: signed.record, ..anchored }));
}

#[test]
fn a_statement_cannot_hide_an_adjustment_with_an_equal_deposit() {
    let lab = busy_lab();
    let (archive, account) = (Shard::of(&lab).archive(4), lab.owner(0, 0).address);
    let (_, folder) = restart(&lab, archive.dir.path());
    let mut part = Part::make(&folder, account, folder.extent(), &|_| true).unwrap();
    let proven = part.verify(account, folder.trust()).unwrap();
    let mut changes = Vec::from_iter(proven.lines.iter().map(|line| line.change)).into_iter();
    let count = part.lines.len();
    part.lines.retain(|_| changes.next().unwrap().abs() != 20);
    assert_eq!(part.lines.len(), count - 2);
    assert!(matches!(part.verify(account, folder.trust()), Err(Flaw::Statement(_))));
}
