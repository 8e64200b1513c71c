//! Simulated shards, and archives of them.

use smt_archive::body::{Decided, Expected};
use smt_archive::frame::Frame;
use smt_archive::span::VOLUME_EPOCHS;
use smt_archive::{Folder, Preface, Span, Trust};
use smt_consensus::stored;
use smt_ledger::history::Body;
use smt_ledger::objects::built_in;
use smt_sim::callers::{COUNT, add};
use smt_sim::keys::{StandInChecker, public_key};
use smt_sim::lab::{Lab, pay};
use smt_sim::shape::Shape;
use smt_sim::store::Store;
use smt_types::{Epoch, ShardAddress};
use std::sync::Arc;
use tempfile::TempDir;

/// The store of one replica.
pub(crate) struct Shard {
    pub(crate) shape: Arc<Shape>,
    pub(crate) address: ShardAddress,
    pub(crate) store: Store,
}

/// A folder that is deleted at the end of the test.
pub(crate) struct Archive {
    pub(crate) dir: TempDir,
    pub(crate) folder: Folder,
}

impl Shard {
    /// The shard of a lab's first replica.
    pub(crate) fn of(lab: &Lab) -> Shard {
        Shard {
            shape: lab.shape.clone(),
            address: lab.places[0].id.shard,
            store: lab.places[0].store.clone(),
        }
    }

    pub(crate) fn trust(&self) -> Trust {
        Trust::new(&self.shape.network, self.address).unwrap().with_checker(StandInChecker)
    }

    /// All epochs up to the last certified one.
    pub(crate) fn span(&self) -> Span {
        let executed =
            (1..).take_while(|epoch| stored::OWN_HEADERS.get(&self.store, Epoch(*epoch)).is_some());
        Span {
            first: 1,
            last: executed
                .filter(|epoch| {
                    stored::HEADERS.get(&self.store, (self.address, Epoch(*epoch))).is_some()
                })
                .last()
                .unwrap(),
        }
    }

    pub(crate) fn preface(&self, span: Span) -> Preface {
        Preface::stored(span, &self.store, &self.trust()).unwrap()
    }

    pub(crate) fn body(&self, epoch: u64) -> Body {
        Body::stored(Epoch(epoch), &self.store).unwrap()
    }

    pub(crate) fn empty_archive(&self) -> Archive {
        let dir = tempfile::tempdir().unwrap();
        let folder =
            Folder::open(dir.path(), Arc::new(self.shape.genesis.clone()), Arc::new(self.trust()))
                .unwrap();
        Archive { dir, folder }
    }

    pub(crate) fn seal(&self, folder: &Folder, span: Span) {
        let frame_of = |expected: &Expected<'_>| Ok(Frame::pack(&self.body(expected.epoch())));
        folder
            .add(&self.preface(span), "the store", &|_| true, frame_of, Decided::check_payers)
            .unwrap();
    }

    /// An archive of all epochs. `length` is the number of epochs in a file, and must divide a
    /// volume.
    pub(crate) fn archive(&self, length: u64) -> Archive {
        assert!(VOLUME_EPOCHS.is_multiple_of(length));
        let (archive, all) = (self.empty_archive(), self.span());
        for first in all.epochs().step_by(length as usize) {
            self.seal(&archive.folder, Span { first, last: first + length - 1 }.within(all));
        }
        archive
    }
}

/// Three shards after a few epochs. The first shard has payments, credits and operations in several
/// of them, a void, and a new seat.
pub(crate) fn busy_lab() -> Lab {
    let mut lab = Lab::new(1);
    let (owners, far) =
        (Vec::from_iter((0..4).map(|number| lab.owner(0, number))), lab.owner(3, 0));
    let object = built_in(lab.places[0].id.shard);
    for round in 0..3 {
        for seq in [2 * round, 2 * round + 1] {
            lab.submit(
                0,
                &pay(
                    &owners[0],
                    seq,
                    if seq % 2 == 0 { owners[1].address } else { far.address },
                    5 + seq,
                ),
            );
            lab.submit(3, &pay(&far, seq, owners[0].address, 20 + seq));
            lab.submit(0, &pay(&owners[1], seq, owners[0].address, 30 + seq));
            lab.operate(0, 1 + seq, &add(public_key(4, 0), object, seq, COUNT, 1));
            lab.live(20_000, |_| true);
        }
        lab.live(2 * lab.epoch_us, |_| true);
        if round == 0 {
            let change = lab.rotate(2, 100);
            (0..3).for_each(|node| lab.approve(node, std::slice::from_ref(&change)));
            lab.live(6 * lab.epoch_us, |_| true);
        }
    }
    // Each replica votes for another payment with the same seq.
    for node in 0..3 {
        lab.submit(node, &pay(&owners[0], 6, owners[2].address, 1 + node as u64));
    }
    lab.live(8 * lab.epoch_us, |_| true);
    lab
}
