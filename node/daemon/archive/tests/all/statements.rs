//! A statement verifies only if it is true and complete.

use crate::support::{Shard, busy_lab};
use smt_archive::statement::{Movement, Part, Statement};
use smt_archive::{Flaw, Span};
use smt_types::{Address, Amount};

fn account(shard: &Shard, owner: usize) -> Address {
    shard.shape.owners.iter().filter(|it| it.shard == shard.address).nth(owner).unwrap().address
}

fn statement(shard: &Shard, owner: usize, span: Span) -> Part {
    Part::make(&shard.archive(4).folder, account(shard, owner), span, &|_| true).unwrap()
}

#[test]
fn a_statement_has_the_balances_and_every_line() {
    let lab = busy_lab();
    let shard = Shard::of(&lab);
    let (account, parts) = (account(&shard, 0), vec![statement(&shard, 0, shard.span())]);
    let file = Statement { genesis: Vec::new(), account, parts }.to_file();
    let read = Statement::read(&mut file.as_slice()).unwrap();
    let proven = read.parts[0].verify(account, &shard.trust()).unwrap();
    assert_eq!(proven.closing.1.balance, Amount(lab.balance(0, &read.account)));
    let mut changes = Vec::from_iter(proven.lines.iter().map(|line| line.change));
    changes.sort_unstable();
    assert_eq!(changes, Vec::from_iter((-10..=-5).chain([0]).chain(20..26).chain(30..36)));
}

#[test]
fn any_two_cuts_bound_a_statement() {
    let shard = Shard::of(&busy_lab());
    let (all, archive) = (shard.span(), shard.archive(4));
    let account = account(&shard, 0);
    let lines = |span| {
        Part::make(&archive.folder, account, span, &|_| true)
            .unwrap()
            .verify(account, &shard.trust())
            .unwrap()
            .lines
            .len()
    };
    for middle in 0..=all.last {
        assert_eq!(
            lines(Span { last: middle, ..all }) + lines(Span { first: middle + 1, ..all }),
            lines(all)
        );
    }
}

#[test]
fn only_the_last_cut_before_a_time_ends_a_period() {
    let shard = Shard::of(&busy_lab());
    let (all, archive) = (shard.span(), shard.archive(4));
    let account = account(&shard, 0);
    let time = |epoch| archive.folder.cut(epoch).unwrap().time_us();
    let genesis = archive.folder.genesis();
    for last in 1..all.last {
        let made = Part::make(&archive.folder, account, Span { last, ..all }, &|_| true).unwrap();
        made.verify(account, &shard.trust()).unwrap();
        assert!(made.closing.is_last_before(time(last + 1), genesis));
        assert!(!made.closing.is_last_before(time(last + 1) + 1, genesis));
        assert!(!made.closing.is_last_before(time(last), genesis));
    }
    assert!(!statement(&shard, 0, all).closing.is_last_before(u64::MAX, genesis));
}

#[test]
fn a_statement_with_other_lines_is_refused() {
    let shard = Shard::of(&busy_lab());
    let (all, trust) = (shard.span(), shard.trust());
    let whole = statement(&shard, 0, all);
    let refuses = |forged: Part, what: &str| {
        assert!(
            matches!(forged.verify(account(&shard, 0), &trust), Err(Flaw::Statement(_))),
            "accepted: {what}"
        )
    };
    let edited = |edit: &dyn Fn(&mut Part)| {
        let mut forged = whole.clone();
        edit(&mut forged);
        forged
    };
    for index in 0..whole.lines.len() {
        refuses(edited(&|forged| drop(forged.lines.remove(index))), "a line is left out");
        refuses(
            edited(&|forged| forged.lines.insert(index, whole.lines[index].clone())),
            "a line is repeated",
        );
        refuses(
            edited(&|forged| forged.lines[index].path.epoch.0 += 1),
            "a line has another epoch",
        );
        let raise = |forged: &mut Part| match &mut forged.lines[index].movement {
            Movement::Payment(signed) => signed.payment.amount.0 += 1,
            Movement::Credit(credit) => credit.amount.0 += 1,
            Movement::Void(seq) => seq.0 += 1,
        };
        refuses(edited(&raise), "a line has another amount");
    }
    refuses(edited(&|forged| forged.lines.reverse()), "the lines are in another order");
    refuses(edited(&|forged| forged.dates.clear()), "the dates are not proven");
    let later = statement(&shard, 0, Span { first: 4, ..all });
    refuses(
        Part { opening: later.opening, ..whole.clone() },
        "it has lines from before its opening",
    );
    let other = statement(&shard, 1, all);
    let borrowed = Part { lines: whole.lines.clone(), ..other };
    assert!(matches!(borrowed.verify(account(&shard, 1), &trust), Err(Flaw::Statement(_))));
    assert!(whole.verify(account(&shard, 1), &trust).is_err());
}
