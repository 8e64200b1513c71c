//! Adding, merging, copying and pruning the files of a folder.

use crate::support::{Shard, busy_lab};
use smt_archive::balances::Balances;
use smt_archive::body::Decided;
use smt_archive::listing::segment_name;
use smt_archive::span::VOLUME_EPOCHS;
use smt_archive::{ArchiveError, Flaw, Span};
use smt_sim::lab::{Lab, pay};

#[test]
fn a_whole_volume_replaces_its_pieces() {
    let (mut lab, payer, payee) = Lab::triad();
    lab.submit(0, &pay(&payer, 0, payee.address, 5));
    lab.live((VOLUME_EPOCHS + 8) * lab.epoch_us, |_| true);
    let shard = Shard::of(&lab);
    let (archive, volume) = (shard.archive(64), Span::volume_of(1));
    assert_eq!(archive.folder.listing().pieces.len(), 5);
    shard.seal(&archive.folder, volume);
    let listing = archive.folder.listing();
    assert_eq!((listing.volumes.as_slice(), listing.pieces.len()), (&[volume][..], 1));
    assert!(!archive.folder.rescan().unwrap(), "the listing is what the folder has");
    assert_eq!(
        archive
            .folder
            .read(shard.span())
            .map(|decided| decided.unwrap().body.payments.len())
            .sum::<usize>(),
        1
    );
}

#[test]
fn a_copy_that_breaks_off_leaves_nothing_behind() {
    let shard = Shard::of(&busy_lab());
    let (source, copy, span) =
        (shard.archive(4), shard.empty_archive(), Span { first: 1, last: 4 });
    let bytes = std::fs::read(source.folder.path(&segment_name(span))).unwrap();
    copy.folder.publish().unwrap();
    let cut_off =
        copy.folder.copy(&mut &bytes[..bytes.len() - 40], "a peer", &|_| true, |_| Ok(()));
    assert!(matches!(cut_off, Err(ArchiveError::Invalid { .. })));
    let interrupted = copy.folder.copy(&mut &bytes[..], "a peer", &|_| false, |_| Ok(()));
    assert!(matches!(interrupted, Err(ArchiveError::Interrupted)));
    assert_eq!(
        std::fs::read_dir(copy.dir.path().join(shard.address.to_string())).unwrap().count(),
        1,
        "only index.json is there"
    );
    copy.folder.copy(&mut &bytes[..], "a peer", &|_| true, |_| Ok(())).unwrap();
    assert_eq!(std::fs::read(copy.folder.path(&segment_name(span))).unwrap(), bytes);
}

#[test]
fn a_segment_of_a_fork_does_not_join_its_neighbours() {
    let (mut lab, payer, payee) = Lab::triad();
    let mut fork = lab.copy();
    fork.submit(0, &pay(&payer, 0, payee.address, 5));
    [&mut lab, &mut fork].into_iter().for_each(|lab| lab.live(10 * lab.epoch_us, |_| true));
    let (shard, fork) = (Shard::of(&lab), Shard::of(&fork));
    let archive = shard.empty_archive();
    shard.seal(&archive.folder, Span { first: 1, last: 4 });
    let preface = fork.preface(Span { first: 5, last: 6 });
    let added = archive.folder.add(
        &preface,
        "a peer",
        &|_| true,
        |_| unreachable!(),
        Decided::check_payers,
    );
    assert!(matches!(added, Err(ArchiveError::Invalid { flaw: Flaw::Chain(4), .. })));
}

#[test]
fn a_file_under_another_name_is_refused() {
    let archive = Shard::of(&busy_lab()).archive(4);
    let path = |first| archive.folder.path(&segment_name(Span { first, last: first + 3 }));
    std::fs::copy(path(1), path(5)).unwrap();
    archive.folder.rescan().unwrap();
    assert!(matches!(
        archive.folder.segment_of(5),
        Err(ArchiveError::Invalid { flaw: Flaw::OtherSpan(_), .. })
    ));
}

#[test]
fn balances_are_replayed_from_the_checkpoint_of_a_pruned_archive() {
    let shard = Shard::of(&busy_lab());
    let (archive, last) = (shard.archive(4), shard.span().last);
    let at = |epoch| Balances::at(&archive.folder, epoch, &|_| true);
    let before = at(last).unwrap();
    at(8).unwrap().save(&archive.folder).unwrap();
    assert_eq!(archive.folder.keep_from(9).unwrap(), 2);
    assert_eq!(at(last).unwrap().accounts(), before.accounts());
    assert!(matches!(at(7), Err(ArchiveError::Missing(Span { first: 1, last: 7 }))));
}

#[test]
fn a_time_leads_to_the_last_cut_before_it() {
    let shard = Shard::of(&busy_lab());
    let archive = shard.archive(4);
    let folder = &archive.folder;
    for epoch in shard.span().epochs() {
        let time_us = folder.cut(epoch).unwrap().time_us();
        assert_eq!(
            [time_us, time_us + 1].map(|time_us| folder.epoch_before(time_us).unwrap()),
            [epoch - 1, epoch]
        );
    }
}
