//! A backlog of credits from the first of three shards to the second, which its replicas fetch
//! backwards. Replicas 0 to 2 are the source's, and 3 to 5 the destination's.

use super::*;
use smt_consensus::replica::Voting;
use smt_sim::keys;
use smt_sim::shape::{NETWORK, PRICED, shape, shape_with};
use smt_types::credit::{ChainPart, Credit, MAX_PARCEL_CREDITS, Stretch};
use smt_types::message::Ask;
use smt_types::payment::MAX_MEMO_BYTES;
use smt_types::{Amount, Bounded, Payment, Seq};

/// The credits that a cut takes from one source.
const SHARE: usize = 2_000;

/// The most credits of one source in a replica's memory. A cut may exceed the share by a parcel,
/// and the parcel that is held last may begin there.
const HELD_MAX: usize = SHARE + 2 * MAX_PARCEL_CREDITS;

/// Restarts all replicas with a small share of credits, and lets their gateways fill batches.
fn with_share(lab: &mut Lab, share: usize) {
    (lab.cut_credits, lab.answer_wait_us) = (2 * share as u64, 4_000);
    (0..lab.places.len()).for_each(|node| lab.start(node));
    lab.live(100_000, |_| true);
}

/// Lets time pass, and loses all messages that fit.
fn live_without(lab: &mut Lab, us: u64, is_lost: impl Fn(&Mail) -> bool) {
    for _ in 0..us / 50_000 {
        lab.live(50_000, |mail| !is_lost(mail));
        lab.lose(&is_lost);
    }
}

/// Whether a message carries credits or a header.
fn shows_credits(mail: &Mail) -> bool {
    matches!(mail.message, Message::Credits(_) | Message::Chain(_) | Message::Header(_))
}

fn consumed(lab: &Lab, node: usize) -> usize {
    lab.replica(node).ledger().cursor(lab.shape.shards[0]).count as usize
}

/// The source makes 25 headers over three stretches of credits, and then replaces its last seat.
/// The destination hears nothing of it.
fn cut_off_backlog() -> (Trial, Vec<PaymentId>) {
    let mut trial = sparse(&shape_with(1, 3, PRICED));
    with_share(&mut trial.lab, SHARE);
    let (patron, payee) = (trial.lab.shape.patrons[0], trial.lab.owner(3, 1).address);
    let is_across = |mail: &Mail| (3..6).contains(&mail.from) != (3..6).contains(&mail.to);
    let mut ids = Vec::new();
    for seq in 0..25_000 {
        let payment = Payment::new(NETWORK, patron.key, Seq(seq), payee, Amount(1));
        let payment = keys::sign_payment(Payment {
            memo: Bounded::truncated(vec![7; MAX_MEMO_BYTES]),
            ..payment
        });
        ids.push(payment.payment.id());
        trial.pay(0, &payment);
        if ids.len() % 500 == 0 {
            live_without(&mut trial.lab, SECOND / 2, is_across);
        }
    }
    let (newcomer, change) = trial.lab.newcomer(2);
    trial.approve(&[change]);
    live_without(&mut trial.lab, 10 * SECOND, is_across);
    trial.lab.stop(2);
    assert_eq!(*trial.lab.replica(newcomer).voting(), Voting::Yes);
    assert_eq!((trial.watch().model.joined.len(), consumed(&trial.lab, 3)), (ids.len(), 0));
    (trial, ids)
}

/// Stretches that are too short, have a gap, or have one credit changed.
fn spoiled(Stretch(parcels): &Stretch) -> Vec<Stretch> {
    let changed = |at: usize| {
        let (mut parcels, mut credits) = (parcels.to_vec(), parcels[at].credits().to_vec());
        credits[0].amount.0 += 1;
        parcels[at] = Parcel::new(parcels[at].before(), credits).unwrap();
        parcels
    };
    let last = parcels.len() - 1;
    let short = [parcels[last..].to_vec(), parcels[last / 2..].to_vec(), parcels[..last].to_vec()];
    let all = short.into_iter().chain([
        [&parcels[..1], &parcels[2..]].concat(),
        changed(0),
        changed(last),
    ]);
    all.map(|parcels| Stretch(Bounded::truncated(parcels))).collect()
}

/// Connects the destination again, and waits until its running replicas have credited all payments.
/// `meddle` sees each message with parcels before it arrives.
fn drain(lab: &mut Lab, ids: &[PaymentId], mut meddle: impl FnMut(&mut Lab, &Mail)) {
    let running: Vec<usize> = (3..6).filter(|node| lab.places[*node].replica.is_some()).collect();
    let (payee, end, mut held) = (lab.owner(3, 1).address, lab.now + 60 * SECOND, 0);
    let has_parcels = |mail: &Mail| matches!(mail.message, Message::Credits(_) | Message::Chain(_));
    while running.iter().any(|node| consumed(lab, *node) < ids.len()) {
        assert!(lab.now < end, "{} credits have arrived", consumed(lab, 3));
        lab.live(20_000, |mail| !has_parcels(mail));
        for mail in
            std::mem::take(&mut lab.mail).into_iter().filter(|mail| running.contains(&mail.to))
        {
            meddle(lab, &mail);
            lab.hand(mail.from, mail.to, mail.message);
        }
        held = running
            .iter()
            .map(|node| lab.replica(*node).incoming(&payee).count())
            .fold(held, usize::max);
    }
    assert!((SHARE..HELD_MAX).contains(&held), "{held} credits were in memory");
    for node in running {
        assert!(
            credited(lab, node) == ids,
            "replica {node} has not credited each payment once and in order"
        );
    }
    assert_eq!(lab.broken, None);
}

#[test]
fn a_backlog_of_several_stretches_arrives_after_its_source_has_replaced_a_seat() {
    let (Trial { lab: start, .. }, ids) = cut_off_backlog();
    let mut stretches = 0;
    drain(&mut start.copy(), &ids, |_, mail| stretches += usize::from(mail.to == 5));
    assert!(stretches >= 3, "{stretches} stretches");

    // The only link left is that from the newcomer to replica 5, so replica 3 gets everything from
    // its mate.
    let mut thinned = start;
    [0, 4].into_iter().for_each(|node| thinned.stop(node));
    drain(&mut thinned.copy(), &ids, |_, mail| assert!(mail.to != 3 || mail.from == 5));

    // Each receiver restarts once, when it has stored the first stretch and the second one is on
    // its way.
    let mut restarted = BTreeSet::new();
    drain(&mut thinned.copy(), &ids, |lab, mail| {
        if lab.places[mail.to].store.len(Column::Inbox) > 0 && restarted.insert(mail.to) {
            assert_eq!(
                lab.replica(mail.to).incoming(&lab.owner(3, 1).address).count(),
                0,
                "the walk has ended"
            );
            lab.places[mail.to].store.sync();
            lab.restart(mail.to);
        }
    });
    assert_eq!(restarted.len(), 2);

    // Replica 4 lies, and is always quicker than the honest sender. Nothing of it is stored, and it
    // is not asked for more.
    let mut lies = 0;
    drain(&mut thinned, &ids, |lab, mail| {
        let Message::Chain(part) = &mail.message else { return };
        let rows = lab.places[mail.to].store.len(Column::Inbox);
        for parcels in spoiled(&part.parcels) {
            lab.hand(
                4,
                mail.to,
                Message::Chain(Box::new(ChainPart { source: part.source, parcels })),
            );
            lies += 1;
        }
        assert_eq!(lab.places[mail.to].store.len(Column::Inbox), rows);
        assert!(!lab.mail.iter().any(|mail| mail.to == 4 && matches!(mail.message, Message::Ask(Ask::Chain { .. }))));
    });
    assert!(lies >= 24, "{lies} lies");
}

/// Replica 5 has a credit under a header of the source's old committee, and misses the closing
/// header. Replica 3 refuses the old header, and reaches nobody else.
#[test]
fn a_mate_that_has_missed_the_closing_header_still_passes_its_credits_on() {
    let mut trial = sparse(&shape(1, 3));
    trial.lab.stop(4);
    let id = pay_across(&mut trial, 0, 1);
    live_without(&mut trial.lab, 2 * SECOND, |mail| {
        mail.to == 3 && mail.from != 5 || is_passed_on(mail)
    });
    assert_eq!(trial.lab.replica(5).incoming(&trial.lab.owner(3, 1).address).count(), 1);
    let change = trial.lab.rotate(1, 100);
    trial.approve(&[change]);
    let is_lost =
        |mail: &Mail| mail.from < 3 && mail.to >= 3 && shows_credits(mail) || is_passed_on(mail);
    live_without(&mut trial.lab, 6 * SECOND, is_lost);
    assert_eq!((trial.watch().seats.replaced(), consumed(&trial.lab, 5)), (1, 0));
    trial.lab.stop(0);
    trial.lab.live(30 * SECOND, |_| true);
    assert_eq!([3, 5].map(|node| credited(&trial.lab, node)), [[id]; 2]);
    trial.check().unwrap();
}

/// Whether a message carries the source's credits or header from replica 5 to replica 3.
fn is_passed_on(mail: &Mail) -> bool {
    let is_own =
        matches!(&mail.message, Message::Header(certified) if certified.header.shard.index() == 1);
    (mail.from, mail.to) == (5, 3) && shows_credits(mail) && !is_own
}

/// A network whose source is down, and credits of 1 that its keys may sign.
fn forged(share: usize, count: u64) -> (Lab, Vec<Credit>) {
    let mut lab = Lab::new(1);
    with_share(&mut lab, share);
    (0..3).for_each(|node| lab.stop(node));
    let (payer, payee) = (lab.owner(0, 0).address, lab.owner(3, 1).address);
    let credit = |number: u64| {
        let mut id = [7; 32];
        id[..8].copy_from_slice(&number.to_le_bytes());
        forge::credit(payer, number, id, payee, 1)
    };
    (lab, (0..count).map(credit).collect())
}

/// One replica gets more headers than it remembers, each with one credit. The other needs three
/// stretches for so many parcels.
#[test]
fn a_backlog_of_thousands_of_headers_arrives() {
    let (mut lab, credits) = forged(SHARE, 4_500);
    lab.stop(4);
    for (parcel, epoch) in forge::one_by_one(&credits).into_iter().zip(1..) {
        let bundle = forge::bundle(&lab, Epoch(epoch), lab.shape.shards[1], vec![parcel]);
        lab.hand(2, 5, Message::Credits(Box::new(bundle)));
    }
    drain(&mut lab, &credits.iter().map(|credit| credit.payment).collect::<Vec<_>>(), |_, _| {});
}

/// The step that stores a stretch also executes the cut that has waited for it, so the store does
/// not show the rest of the stretch yet.
#[test]
fn credits_that_arrive_after_their_cut_are_not_fetched_twice() {
    let (mut lab, credits) = forged(MAX_PARCEL_CREDITS, 1_000);
    let bundle = forge::bundle(
        &lab,
        Epoch(1),
        lab.shape.shards[1],
        Parcel::pack(Channel::default(), credits).unwrap(),
    );
    let give = |lab: &mut Lab, node| lab.hand(0, node, Message::Credits(Box::new(bundle.clone())));
    let is_lost = |mail: &Mail| {
        mail.to == 5 && matches!(mail.message, Message::Credits(_) | Message::Chain(_))
    };
    [3, 4].into_iter().for_each(|node| give(&mut lab, node));
    live_without(&mut lab, 1_500_000, is_lost);
    assert_eq!([3, 5].map(|node| consumed(&lab, node)), [MAX_PARCEL_CREDITS, 0]);
    give(&mut lab, 5);
    assert_eq!(consumed(&lab, 5), MAX_PARCEL_CREDITS);
    live_without(&mut lab, 12 * SECOND, is_lost);
    assert_eq!([3, 5].map(|node| consumed(&lab, node)), [1_000; 2]);
}
