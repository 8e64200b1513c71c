//! The files of an archive.

use super::answer::{Answer, exact, text};
use crate::scratch::with_file;
use crate::simulated::{CHECKER, shape, state};
use smt_archive::balances::Balances;
use smt_archive::body::{Decided, Expected};
use smt_archive::frame::Frame;
use smt_archive::listing::{checkpoint_name, segment_name};
use smt_archive::statement::Part;
use smt_archive::{ArchiveError, Folder, Preface, Segment, Span, Trust, rows};
use smt_ledger::history::{Body, postings};
use smt_types::{Address, Canonical as _, Epoch};
use std::sync::{Arc, OnceLock};

/// The epochs of the seeds. They have payments, credits, a void and operations.
const SPAN: Span = Span { first: 1, last: 8 };

fn trust() -> Trust {
    Trust::new(&shape().network, state().node.shard).unwrap().with_checker(CHECKER)
}

fn preface() -> &'static Preface {
    static PREFACE: OnceLock<Preface> = OnceLock::new();
    PREFACE.get_or_init(|| Preface::stored(SPAN, &state().store, &trust()).unwrap())
}

fn body(epoch: u64) -> Body {
    Body::stored(Epoch(epoch), &state().store).unwrap()
}

/// The valid input of one of these targets.
pub(crate) fn seed(target: &str) -> Vec<u8> {
    let dir = tempfile::tempdir().unwrap();
    let folder =
        Folder::open(dir.path(), Arc::new(shape().genesis.clone()), Arc::new(trust())).unwrap();
    let frame_of = |expected: &Expected<'_>| Ok(Frame::pack(&body(expected.epoch())));
    folder.add(preface(), "the store", &|_| true, frame_of, Decided::check_payers).unwrap();
    Balances::at(&folder, SPAN.last, &|_| true).unwrap().save(&folder).unwrap();
    match target {
        "segment" => std::fs::read(folder.path(&segment_name(SPAN))).unwrap(),
        "checkpoint" => std::fs::read(folder.path(&checkpoint_name(SPAN.last))).unwrap(),
        "statement" => {
            let payee = shape()
                .owners
                .iter()
                .filter(|owner| owner.shard == state().node.shard)
                .nth(1)
                .unwrap();
            (payee.address, Part::make(&folder, payee.address, SPAN, &|_| true).unwrap()).to_bytes()
        }
        _ => (preface().clone(), Vec::from_iter(SPAN.epochs().map(body))).to_bytes(),
    }
}

pub(crate) fn segment(bytes: &[u8]) -> Answer {
    let trust = trust();
    match with_file("segment", bytes, |file| Segment::open(file, &trust)?.verify(&trust, |_| ())) {
        Ok(()) => Ok("verified".to_owned()),
        Err(ArchiveError::Invalid { flaw, .. }) => Err(text(flaw)),
        Err(ArchiveError::File { source, .. }) if source.to_string().contains("newer release") => {
            Err("a later version".to_owned())
        }
        Err(other) => panic!("the bytes of a file have caused this error: {other}"),
    }
}

/// A faulty committee can certify anything, so prefaces and bodies are also used without being
/// verified.
pub(crate) fn content(bytes: &[u8]) -> Answer {
    let ((preface, bodies), trust) = (exact::<(Preface, Vec<Body>)>(bytes, usize::MAX)?, trust());
    if let Some(part) = preface.slice(Span { first: 2, last: 5 }) {
        drop(part.join(preface.clone()));
    }
    for (summary, body) in preface.summaries.iter().zip(bodies.clone()) {
        let Some(transactions) = body.transactions(summary.cut.header.epoch) else { continue };
        let decided = Decided { cut: summary.cut.clone(), body, transactions };
        rows::rows(&decided, &shape().genesis, 0).for_each(drop);
        for posting in postings(&decided.body, decided.cut.header.shard, trust.fee) {
            smt_replica::history::archived(&decided, &posting.account);
        }
    }
    preface.verify(&trust).map_err(text)?;
    for (epoch, found) in preface.span.epochs().zip(bodies) {
        let decided = Expected::of(&preface, epoch).unwrap().verify(found).map_err(text)?;
        decided.check_payers(&trust).map_err(text)?;
        assert!(decided.body == body(epoch), "another body of epoch {epoch} is accepted");
    }
    Ok("verified".to_owned())
}

pub(crate) fn checkpoint(mut bytes: &[u8]) -> Answer {
    let read = Balances::read(&mut bytes, preface().cut(SPAN.last).unwrap().clone());
    read.map(|balances| format!("{} accounts", balances.accounts().len())).map_err(text)
}

pub(crate) fn statement(bytes: &[u8]) -> Answer {
    let (account, part): (Address, Part) = exact(bytes, usize::MAX)?;
    part.verify(account, &trust())
        .map(|proven| format!("{} lines", proven.lines.len()))
        .map_err(text)
}
