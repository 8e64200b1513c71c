//! The last cut against exports that are forged, incomplete or forked. `seeds.rs` restarts whole
//! networks.

use smt_ledger::ShardLedger;
use smt_ledger::objects::built_in;
use smt_restart::report::Reason;
use smt_restart::{Choices, Evidence, Export, Inputs, LastCut, RECENT_CREDIT_BYTES, RestartError};
use smt_sim::Options;
use smt_sim::callers::{COUNT, add};
use smt_sim::forge;
use smt_sim::keys;
use smt_sim::keys::StandInChecker;
use smt_sim::lab::{Lab, Node, pay};
use smt_sim::random::Random;
use smt_sim::shape::{SHRUNK, START, Shape, shape_along};
use smt_sim::wallets::attempt;
use smt_sim::world::World;
use smt_types::credit::{Channel, Credit, Parcel};
use smt_types::header::ChannelChange;
use smt_types::message::Message;
use smt_types::payment::Intent;
use smt_types::{
    Address, Amount, Bounded, Digest, Epoch, HandOver, Limits, Payment, Reconfiguration, RequestId,
    SignedPayment,
};
use std::sync::Arc;

pub(crate) type Exports = Vec<(String, Export)>;

const SECOND: u64 = 1_000_000;

pub(crate) fn exports(lab: &Lab) -> Exports {
    let export = |Node { id, store, .. }: &Node| {
        (id.to_string(), Export::read(store, &lab.shape.network, *id, RECENT_CREDIT_BYTES).unwrap())
    };
    lab.places.iter().map(export).collect()
}

/// The first shard's payments in an archive. The header is one that the exports have too.
fn archived(lab: &Lab, hand_overs: &[HandOver], payments: Vec<SignedPayment>) -> Evidence {
    Evidence::of_verified_cut(lab.shape.network.genesis_headers[0].clone(), hand_overs, payments)
}

/// Returns an account's balance and next seq at the start of the network that continues `cut`.
pub(crate) fn account(shape: &Shape, cut: &LastCut, address: Address) -> (u64, u64) {
    let next = shape.successor(cut, shape.level, 4).unwrap();
    assert_eq!(next.network.supply, shape.network.supply);
    let account = next.first_ledger(address.shard(shape.level)).cut_account(&address).unwrap();
    (account.balance.0, account.next_seq.0)
}

/// The exports of three shards of three after a short run. All seeds use the same keys, so two runs
/// are two sides of a fork.
fn stopped(seed: u64) -> (Arc<Shape>, Exports) {
    let mut world = World::new(
        seed,
        Options { seconds: 3, level: Some(1), seats: Some(false), ..Options::default() },
    );
    world.run().unwrap();
    let export = |(node, store): (_, &smt_sim::store::Store)| {
        (
            format!("{seed}-{node}"),
            Export::read(store, &world.shape.network, node, RECENT_CREDIT_BYTES).unwrap(),
        )
    };
    (world.shape.clone(), world.stores().map(export).collect())
}

pub(crate) fn execute(
    shape: &Shape,
    exports: &Exports,
    choices: &Choices,
) -> Result<LastCut, RestartError> {
    execute_with(shape, exports, &[], choices)
}

fn execute_with(
    shape: &Shape,
    exports: &Exports,
    receipts: &[Evidence],
    choices: &Choices,
) -> Result<LastCut, RestartError> {
    let (genesis, network) = (&shape.genesis, &*shape.network);
    LastCut::execute(
        Inputs {
            genesis,
            genesis_hash: Digest::ZERO,
            network,
            exports,
            receipts,
            checker: &StandInChecker,
        },
        choices,
    )
}

/// Accepts the newest header of each shard.
pub(crate) fn newest(shape: &Shape, exports: &Exports) -> Choices {
    let of = |shard| {
        exports
            .iter()
            .map(|(_, export)| export.header())
            .filter(|header| header.shard == shard)
            .max_by_key(|header| header.epoch)
    };
    Choices {
        headers: shape.shards.iter().map(|shard| of(*shard).unwrap().digest()).collect(),
        ..Choices::default()
    }
}

#[test]
fn the_result_depends_neither_on_the_order_of_the_exports_nor_on_copies() {
    let (shape, exports) = stopped(3);
    let genesis = |exports: &Exports| {
        shape
            .successor(&execute(&shape, exports, &newest(&shape, exports)).unwrap(), 2, 4)
            .unwrap()
            .genesis
    };
    let mixed = exports.iter().rev().chain(&exports[..2]).cloned().collect();
    assert_eq!(genesis(&exports), genesis(&mixed));
}

#[test]
fn a_forged_export_is_refused_by_its_name() {
    let (shape, exports) = stopped(3);
    let forgeries: [fn(&mut Export); 4] = [
        |export| export.state.contents.accounts[0].1.balance = Amount(1 << 40),
        |export| export.state.contents.rows.push((vec![0xff; 40], vec![1])),
        |export| export.state.opening.parts.log.position += 1,
        |export| export.state.decision = None,
    ];
    for forge in forgeries {
        let mut forged = exports.clone();
        forged
            .iter_mut()
            .filter(|(_, export)| export.node.shard == shape.shards[1])
            .for_each(|(_, export)| forge(export));
        let error = execute(&shape, &forged, &newest(&shape, &forged)).unwrap_err();
        assert!(
            matches!(&error, RestartError::Export { name, .. } if name.starts_with("3-1/")),
            "{error}"
        );
    }
}

#[test]
fn a_missing_shard_and_headers_without_signatures_are_refused() {
    let (shape, exports) = stopped(3);
    let others: Exports = exports
        .iter()
        .filter(|(_, export)| export.node.shard != shape.shards[2])
        .cloned()
        .collect();
    assert!(
        matches!(execute(&shape, &others, &Choices::default()), Err(RestartError::NoExport(shard)) if shard == shape.shards[2])
    );

    let unknown = Choices { headers: vec![Digest([7; 32])], ..Choices::default() };
    assert!(matches!(execute(&shape, &exports, &unknown), Err(RestartError::Header(_))));

    let mut unsigned = exports;
    for (_, export) in &mut unsigned {
        (export.state.opening.certified.signatures, export.neighbours) =
            (Bounded::default(), Vec::new());
        export.fallback = None;
    }
    let error = execute(&shape, &unsigned, &newest(&shape, &unsigned)).unwrap_err();
    assert!(matches!(error, RestartError::Unproven(_)), "{error}");
}

#[test]
fn a_state_that_only_its_exporter_has_signed_is_never_offered() {
    let mut lab = Lab::with(0, 4);
    lab.live(2_500_000, |_| true);
    lab.stop(0);
    lab.live(3 * SECOND, |_| true);
    let mut exports = exports(&lab);
    exports.drain(1..3);
    let (shape, forged) = (&lab.shape, &mut exports[1].1);
    forged.state.contents.accounts[0].1.balance.0 -= 400;
    forged.state.contents.accounts[1].1.balance.0 += 400;
    let (shard, position) = (shape.shards[0], forged.state.opening.parts.log.position);
    let ledger =
        ShardLedger::from_contents(&shape.genesis, shard, forged.state.contents.clone(), position);
    forged.state.opening.parts.accounts = ledger.unwrap().start_state().accounts;
    let certified = &mut forged.state.opening.certified;
    certified.header.state = forged.state.opening.parts.digest();
    let own = certified.header.sign(forged.node.replica, &keys::StandIn::new(3));
    certified.signatures = Bounded::truncated(vec![own; 2]);

    let [honest, forged] = [0, 1].map(|at| exports[at].1.header().digest());
    let error = execute(shape, &exports, &Choices::default()).unwrap_err().to_string();
    assert!(error.contains(&honest.to_hex()) && !error.contains(&forged.to_hex()), "{error}");
    let choose = |header| Choices { headers: vec![header], ..Choices::default() };
    assert!(matches!(execute(shape, &exports, &choose(forged)), Err(RestartError::Header(_))));
    let cut = execute(shape, &exports, &choose(honest)).unwrap();
    assert_eq!(account(shape, &cut, exports[0].1.state.contents.accounts[0].0).0, START);
}

/// The survivor has executed cuts with payments, credits and a call, but has only its own
/// signatures of their headers.
#[test]
fn a_lone_survivor_falls_back_to_its_last_certified_state() {
    let mut lab = Lab::with(1, 4);
    let (payer, payee, far) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(4, 0));
    lab.live(2_500_000, |_| true);
    let certified = lab.replica(0).decided();
    assert_eq!(lab.places[0].store.len(smt_consensus::Column::Undo), 0);

    lab.submit(0, &pay(&payer, 0, payee.address, 5));
    lab.submit(0, &pay(&payer, 1, far.address, 7));
    lab.submit(4, &pay(&far, 0, payee.address, 11));
    lab.operate(0, 1, &add(keys::public_key(4, 0), built_in(lab.shape.shards[0]), 0, COUNT, 1));
    lab.live(4 * SECOND, |mail| {
        mail.to >= 4 || !matches!(mail.message, Message::HeaderSignature(_))
    });
    assert!(lab.replica(0).decided().0 > certified.0 + 2);
    assert_eq!(lab.replica(0).ledger().cut_account(&payee.address).unwrap().balance.0, START + 16);

    // The signatures of two stores prove the newest state.
    let mut exports = exports(&lab);
    exports.drain(2..4);
    let cut = execute(&lab.shape, &exports, &newest(&lab.shape, &exports)).unwrap();
    assert_eq!(cut.report.shards[0].epoch, lab.replica(0).decided().0);

    exports.remove(1);
    let error = execute(&lab.shape, &exports, &Choices::default()).unwrap_err().to_string();
    let (offered, rest) = error.split_once(" is epoch ").unwrap();
    assert!(rest.starts_with(&format!("{certified},")) && !rest.contains(" is epoch "), "{error}");
    let headers = Vec::from_iter(Digest::from_hex(&offered[offered.len() - 64..]));
    let cut = execute(&lab.shape, &exports, &Choices { headers, ..Choices::default() }).unwrap();
    let body = cut.bodies().next().unwrap();
    assert_eq!((body.payments.len(), body.outcomes().count()), (2, 1));
    assert_eq!(account(&lab.shape, &cut, payer.address), (START - 12, 2));
    assert_eq!(account(&lab.shape, &cut, payee.address), (START + 16, 0));
}

#[test]
fn without_a_discrepancy_adjustments_move_no_money() {
    let (shape, exports) = stopped(3);
    let [victim, thief] = [0, 1].map(|at| shape.owners[at].address);
    for amounts in [[-1, 1], [0, 1], [-1, 0]] {
        let adjustments = Some([victim, thief].into_iter().zip(amounts).collect());
        let choices = Choices { adjustments, ..newest(&shape, &exports) };
        let error = execute(&shape, &exports, &choices).unwrap_err();
        assert!(matches!(error, RestartError::Adjustments(_)), "{amounts:?}: {error}");
    }
}

#[test]
fn a_final_payment_passes_lost_seqs_if_it_is_signed_and_funded() {
    let mut lab = Lab::with(0, 4);
    lab.live(1_500_000, |_| true);
    let (owners, payee) = ([0, 1, 2].map(|n| lab.owner(0, n)), lab.owner(0, 9).address);
    let funded = pay(&owners[0], 7, payee, 5);
    let unsigned = SignedPayment { signature: funded.signature, ..pay(&owners[1], 0, payee, 5) };
    let payments = vec![funded, unsigned, pay(&owners[2], 3, payee, START + 1)];
    let evidence = [archived(&lab, &[], payments)];
    let cut = execute_with(&lab.shape, &exports(&lab), &evidence, &Choices::default()).unwrap();
    assert_eq!(
        owners.map(|owner| account(&lab.shape, &cut, owner.address)),
        [(START - 5, 8), (START, 0), (START, 0)]
    );
    assert!(cut.bodies().flat_map(|body| &body.voids).map(|slot| slot.seq.0).eq(0..7));
    assert_eq!(Vec::from_iter(cut.report.left_out.iter().map(|it| it.reason)), [Reason::Unfunded]);
}

#[test]
fn a_final_payment_passes_an_unfunded_one_but_not_one_with_its_id() {
    let mut lab = Lab::with(0, 4);
    lab.live(1_500_000, |_| true);
    let (owners, payee) = ([0, 1].map(|n| lab.owner(0, n)), lab.owner(0, 9).address);
    let request = RequestId::new(lab.now, [7; 10]);
    let order = Payment { request, ..pay(&owners[1], 0, payee, 5).payment };
    let mut payments = vec![pay(&owners[0], 0, payee, START + 1), pay(&owners[0], 1, payee, 5)];
    payments.extend([0, 1].map(|seq| attempt(&order, Intent::Pay, seq)));
    let evidence = [archived(&lab, &[], payments)];
    let cut = execute_with(&lab.shape, &exports(&lab), &evidence, &Choices::default()).unwrap();
    assert_eq!(owners.map(|owner| account(&lab.shape, &cut, owner.address)), [(START - 5, 2); 2]);
}

#[test]
fn a_cut_proves_its_payments_without_their_votes() {
    let mut lab = Lab::with(0, 4);
    lab.live(1_500_000, |_| true);
    lab.stop(3);
    let (payment, epoch) =
        (pay(&lab.owner(0, 0), 0, lab.owner(0, 1).address, 5), lab.replica(0).decided());
    lab.submit(0, &payment);
    while lab.replica(0).decided() == epoch {
        lab.live(50_000, |_| true);
    }
    let mut exports = exports(&lab);
    exports.iter_mut().flat_map(|it| &mut it.1.batches).for_each(|(_, votes)| votes.clear());
    let older = Choices { headers: vec![exports[3].1.header().digest()], ..Choices::default() };
    let cut = execute(&lab.shape, &exports, &older).unwrap();
    assert_eq!(cut.bodies().next().unwrap().payments, [payment]);
}

#[test]
fn an_archive_reveals_lost_cuts_and_forks() {
    let mut lab = Lab::with(0, 4);
    lab.live(2_500_000, |_| true);
    let exports = exports(&lab);
    let last = exports[0].1.header();
    for (predecessor, doubt) in [(last.digest(), "last epochs are lost"), (Digest::ZERO, "forked")]
    {
        let mut header = last.clone();
        (header.epoch, header.predecessor) = (Epoch(last.epoch.0 + 1), predecessor);
        let evidence = [Evidence::of_verified_cut(header, &[], Vec::new())];
        let error = execute_with(&lab.shape, &exports, &evidence, &Choices::default()).unwrap_err();
        assert!(error.to_string().contains(doubt), "{error}");
    }
}

#[test]
fn an_export_cannot_invent_a_channel() {
    let mut lab = Lab::with(1, 4);
    lab.live(1_500_000, |_| true);
    let [payer, thief] = [0, 4].map(|node| lab.owner(node, 0).address);
    let credit = forge::credit(payer, 0, [7; 32], thief, 400);
    let parcel = Parcel::new(Channel::default(), vec![credit]).unwrap();
    let (sent, mut exports) = (Channel { count: 0, ..parcel.after() }, exports(&lab));
    let link = ChannelChange { peer: lab.shape.shards[1], sent, received: Channel::default() };
    exports[3].1.state.opening.channels.0 = Bounded::truncated(vec![link]);
    exports[3].1.parcels.push(parcel);
    let error = execute(&lab.shape, &exports, &Choices::default()).unwrap_err();
    assert!(matches!(error, RestartError::Export { .. }), "{error}");
}

/// Two keys of a closed committee could sign such a header.
#[test]
fn an_old_header_does_not_prove_a_newer_one_that_it_names_as_its_predecessor() {
    let mut lab = Lab::with(0, 4);
    lab.live(2_500_000, |_| true);
    let mut all = exports(&lab);
    lab.live(2 * SECOND, |_| true);
    let mut unsigned = exports(&lab).remove(3);
    (unsigned.1.state.opening.certified.signatures, unsigned.1.earlier) = Default::default();
    let (invented, old) = (unsigned.1.header().clone(), &mut all[3].1);
    let certified = &mut old.state.opening.certified;
    certified.header.predecessor = invented.digest();
    let sign = |seat: u8| {
        certified.header.sign(smt_types::ReplicaIndex(seat), &keys::StandIn::new(seat.into()))
    };
    certified.signatures = Bounded::truncated(vec![sign(2), sign(3)]);
    old.earlier = vec![invented.clone()];
    all.push(unsigned);
    let choices = Choices { headers: vec![invented.digest()], ..Choices::default() };
    assert!(matches!(execute(&lab.shape, &all, &choices), Err(RestartError::Header(_))));
}

#[test]
fn a_receipt_of_retired_keys_brings_no_payment() {
    let mut lab = Lab::with(0, 4);
    lab.live(1_500_000, |_| true);
    let change = lab.rotate(3, 77);
    (0..3).for_each(|node| lab.approve(node, std::slice::from_ref(&change)));
    lab.live(6 * SECOND, |_| true);
    let (exports, payment) = (exports(&lab), pay(&lab.owner(0, 0), 0, lab.owner(0, 1).address, 5));
    let made = |hand_overs| {
        let evidence = archived(&lab, hand_overs, vec![payment.clone()]);
        let cut = execute_with(&lab.shape, &exports, &[evidence], &newest(&lab.shape, &exports));
        cut.unwrap().bodies().flat_map(|body| &body.payments).count()
    };
    assert_eq!([made(&[]), made(&exports[0].1.hand_overs)], [0, 1]);
}

#[test]
fn the_abandoned_side_of_a_fork_does_not_pay_an_id_again() {
    let mut lab = Lab::with(0, 4);
    lab.live(1_500_000, |_| true);
    let plain = pay(&lab.owner(0, 0), 0, lab.owner(0, 1).address, 5).payment;
    let order = Payment { request: RequestId::new(lab.now, [7; 10]), ..plain };
    let [first, second] = [0, 1].map(|seq| attempt(&order, Intent::Pay, seq));
    let mut other = lab.copy();
    lab.submit(0, &first);
    [&mut lab, &mut other].into_iter().for_each(|side| side.live(3 * SECOND, |_| true));
    let (mut both, choices) = (exports(&lab), newest(&lab.shape, &exports(&lab)));
    both.extend(exports(&other));
    let evidence = [archived(&lab, &[], vec![second])];
    let cut = execute_with(&lab.shape, &both, &evidence, &choices).unwrap();
    assert_eq!(Vec::from_iter(cut.report.left_out.iter().map(|it| it.reason)), [Reason::IdUsed]);
    assert_eq!(account(&lab.shape, &cut, order.payer.address()), (START - 5, 1));
}

#[test]
fn a_store_counts_for_its_seat_only_if_it_has_voted_with_the_present_key() {
    let (shape, exports) = stopped(3);
    let seats = |change: fn(&mut Export)| {
        let mut exports = exports.clone();
        exports[..2].iter_mut().for_each(|(_, export)| change(export));
        let end =
            execute(&shape, &exports, &newest(&shape, &exports)).unwrap().report.shards.remove(0);
        (end.seats.len(), end.doubt.is_some())
    };
    assert_eq!(seats(|_| {}), (3, false));
    assert_eq!(
        seats(|export| export.report = None),
        (1, true),
        "an imported snapshot has no report"
    );
    assert_eq!(
        seats(|export| export.report.as_mut().unwrap().signature.0[0] ^= 1),
        (1, true),
        "another key has signed"
    );
}

#[test]
fn four_liars_of_nine_can_neither_prove_a_state_nor_hide_a_payment() {
    let mut lab = Lab::with(0, 9);
    lab.live(2_500_000, |_| true);
    let doubt = |stores: usize, signers: usize| {
        let export = |place: &smt_sim::lab::Node| {
            let mut export = Export::read(&place.store, &lab.shape.network, place.id, 0).unwrap();
            let header = export.header().clone();
            let sign = |by: &smt_sim::lab::Node| {
                let own = smt_consensus::stored::OWN_HEADERS.get(&by.store, header.epoch);
                own.unwrap().signed.unwrap().signature
            };
            export.state.opening.certified.signatures =
                Bounded::truncated(lab.places[..signers].iter().map(sign).collect());
            (place.id.to_string(), export)
        };
        let exports: Exports = lab.places[..stores].iter().map(export).collect();
        let cut = execute(&lab.shape, &exports, &newest(&lab.shape, &exports));
        cut.map(|mut cut| cut.report.shards.remove(0).doubt)
    };
    assert_eq!(doubt(7, 5).unwrap(), None);
    assert!(matches!(doubt(7, 4), Err(RestartError::Unproven(_))));
    assert!(doubt(6, 5).unwrap().unwrap().contains("the stores of 7 seats"));
}

#[test]
fn after_a_fork_the_operators_choose_a_side_and_settle_the_difference() {
    let ((shape, mut exports), (_, other_side)) = (stopped(3), stopped(7));
    let forked: Exports =
        other_side.into_iter().filter(|(_, export)| export.node.shard == shape.shards[0]).collect();
    let mut choices = newest(&shape, &exports);
    exports.extend(forked.clone());
    let error = execute(&shape, &exports, &Choices::default()).unwrap_err().to_string();
    assert!(error.contains("shard 0: it has forked"), "{error}");

    // The other shards have dealt with the first side, so the second one leaves money unexplained.
    assert!(execute(&shape, &exports, &choices).unwrap().report.discrepancies.is_empty());
    choices.headers[0] = forked[0].1.header().digest();
    let Err(RestartError::Unsettled { missing, .. }) = execute(&shape, &exports, &choices) else {
        panic!("the sides agree")
    };
    let bearer = shape.owners[0].address;
    choices.adjustments = Some([(bearer, i64::try_from(missing).unwrap() + 1)].into());
    assert!(matches!(execute(&shape, &exports, &choices), Err(RestartError::Unsettled { .. })));

    let unsettled =
        execute(&shape, &exports, &Choices { is_copy: true, adjustments: None, ..choices.clone() })
            .unwrap();
    let (mut left, mut adjustments) =
        (i64::try_from(missing).unwrap(), std::collections::BTreeMap::new());
    let copy = shape.successor(&unsettled, 1, 3).unwrap();
    let accounts = copy.starts.iter().flat_map(|start| &start.accounts);
    for (address, account) in accounts.filter(|(address, _)| !address.is_object()) {
        let share = left.max(-i64::try_from(account.balance.0).unwrap());
        adjustments.insert(*address, share);
        left -= share;
    }
    let cut =
        execute(&shape, &exports, &Choices { adjustments: Some(adjustments), ..choices }).unwrap();
    let next = shape.successor(&cut, 1, 3).unwrap();
    assert_eq!(next.network.supply, shape.network.supply);
    let (_, start) = cut.continue_in(next.genesis).unwrap();
    let credits = start.last_epochs.iter().flat_map(|last| &last.body.credits);
    // An object's adjustment is no settlement, but a refund that the cut has taken back.
    let of_keys = credits.filter(|credit| !credit.payee.is_object());
    assert_eq!(of_keys.filter_map(Credit::adjustment).sum::<i128>(), missing);
}

/// Ends all nine shards while credits are on their way, some of them at relays.
fn ended() -> (Lab, Vec<Address>) {
    let mut lab = Lab::of(&shape_along(2, 4, Limits::DEVELOPMENT, SHRUNK));
    lab.live(1_500_000, |_| true);
    let owners = Vec::from_iter((0..36).step_by(4).map(|node| (node, lab.owner(node, 0))));
    for seq in 0..2 {
        for (at, (node, payer)) in owners.iter().enumerate() {
            lab.submit(*node, &pay(payer, seq, owners[(at + 4) % 9].1.address, 5));
        }
        if seq == 1 {
            (0..36).for_each(|node| lab.approve(node, &[Reconfiguration::End(Digest([7; 32]))]));
        }
        lab.live(SECOND, |_| true);
    }
    lab.live(3 * SECOND, |_| true);
    assert!((0..36).all(|node| lab.replica(node).has_ended()));
    (lab, owners.into_iter().map(|(_, owner)| owner.address).collect())
}

#[test]
fn any_one_store_of_each_ended_shard_gives_the_same_genesis() {
    let (lab, owners) = ended();
    let (all, mut random) = (exports(&lab), Random::new(1));
    let cut = execute(&lab.shape, &all, &Choices::default()).unwrap();
    assert!(cut.report.delivered >= 9, "too few credits were on their way");
    assert!(owners.iter().all(|owner| account(&lab.shape, &cut, *owner) == (START, 2)));
    let genesis = lab.shape.successor(&cut, 2, 4).unwrap().genesis;
    for _ in 0..8 {
        let some = all.chunks(4).map(|shard| shard[random.index(4)].clone()).collect();
        let cut = execute(&lab.shape, &some, &Choices::default()).unwrap();
        assert_eq!(lab.shape.successor(&cut, 2, 4).unwrap().genesis, genesis);
    }

    // A payment that is in no closing cut was never final, whoever vouches for it.
    let late = [archived(&lab, &[], vec![pay(&lab.owner(0, 0), 2, owners[1], 5)])];
    let cut = execute_with(&lab.shape, &all, &late, &Choices::default()).unwrap();
    assert_eq!(lab.shape.successor(&cut, 2, 4).unwrap().genesis, genesis);

    let mut bare = all;
    bare.iter_mut().for_each(|(_, export)| export.parcels.clear());
    let error = execute(&lab.shape, &bare, &Choices::default()).unwrap_err();
    assert!(matches!(error, RestartError::Credits(..)), "{error}");
}

/// Exports come from other operators. Whatever one of them sends, the restart either refuses it or
/// keeps the supply.
#[test]
fn a_damaged_export_causes_no_panic_and_makes_no_money() {
    let (shape, exports) = stopped(3);
    let (choices, mut random, mut accepted) = (newest(&shape, &exports), Random::new(1), 0);
    let bytes = borsh::to_vec(&exports[0].1).unwrap();
    for _ in 0..300 {
        let mut damaged = bytes.clone();
        // The small parts with their counts and numbers come first.
        let end = random.pick(&[2_000, bytes.len()]);
        damaged[random.index(end)] ^= 1 << random.index(8);
        let Ok(export) = borsh::from_slice(&damaged) else { continue };
        let mut exports = exports.clone();
        exports[0].1 = export;
        if let Ok(cut) = execute(&shape, &exports, &choices) {
            assert_eq!(shape.successor(&cut, 1, 3).unwrap().network.supply, shape.network.supply);
            accepted += 1;
        }
    }
    assert!((1..300).contains(&accepted), "{accepted} were accepted");
}
