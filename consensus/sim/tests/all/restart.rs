//! The last cut against exports that are forged, incomplete or forked. `seeds.rs` restarts whole
//! networks.

use smt_restart::{Choices, Export, Inputs, LastCut, RECENT_CREDIT_BYTES, RestartError};
use smt_sim::Options;
use smt_sim::keys::StandInChecker;
use smt_sim::lab::Lab;
use smt_sim::random::Random;
use smt_sim::shape::Shape;
use smt_sim::world::World;
use smt_types::{Amount, Bounded, Digest};
use std::sync::Arc;

pub(crate) type Exports = Vec<(String, Export)>;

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
    let (genesis, network) = (&shape.genesis, &*shape.network);
    LastCut::execute(
        Inputs {
            genesis,
            genesis_hash: Digest::ZERO,
            network,
            exports,
            receipts: &[],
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
        |export| export.contents.accounts[0].1.balance = Amount(1 << 40),
        |export| export.contents.rows.push((vec![0xff; 40], vec![1])),
        |export| export.opening.parts.log.position += 1,
        |export| export.decision = None,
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
fn a_missing_shard_and_a_header_without_signatures_need_the_operators() {
    let (shape, exports) = stopped(3);
    let others: Exports = exports
        .iter()
        .filter(|(_, export)| export.node.shard != shape.shards[2])
        .cloned()
        .collect();
    assert!(
        matches!(execute(&shape, &others, &Choices::default()), Err(RestartError::NoExport(shard)) if shard == shape.shards[2])
    );

    let mut unsigned = exports;
    for (_, export) in &mut unsigned {
        (export.opening.certified.signatures, export.neighbours) = (Bounded::default(), Vec::new());
    }
    let error = execute(&shape, &unsigned, &Choices::default()).unwrap_err().to_string();
    assert_eq!(error.matches("too few seats have signed").count(), 3, "{error}");
    let unknown = Choices { headers: vec![Digest([7; 32])], ..Choices::default() };
    assert!(matches!(execute(&shape, &unsigned, &unknown), Err(RestartError::Header(_))));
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
                let own = smt_consensus::stored::own_header(&by.store, header.epoch);
                own.unwrap().signed.unwrap().signature
            };
            export.opening.certified.signatures =
                Bounded::truncated(lab.places[..signers].iter().map(sign).collect());
            (place.id.to_string(), export)
        };
        let exports: Exports = lab.places[..stores].iter().map(export).collect();
        let mut cut = execute(&lab.shape, &exports, &newest(&lab.shape, &exports)).unwrap();
        cut.report.shards.remove(0).doubt
    };
    assert_eq!(doubt(7, 5), None);
    assert!(doubt(7, 4).unwrap().contains("too few seats have signed"));
    assert!(doubt(6, 5).unwrap().contains("the stores of 7 seats"));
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
    for (address, account) in
        shape.successor(&unsettled, 1, 3).unwrap().starts.iter().flat_map(|start| &start.accounts)
    {
        let share = if address.is_object() {
            0
        } else {
            left.max(-i64::try_from(account.balance.0).unwrap())
        };
        adjustments.insert(*address, share);
        left -= share;
    }
    let cut =
        execute(&shape, &exports, &Choices { adjustments: Some(adjustments), ..choices }).unwrap();
    let next = shape.successor(&cut, 1, 3).unwrap();
    assert_eq!(next.network.supply, shape.network.supply);
    assert!(next.genesis.predecessor.unwrap().last_headers[0].is_forked);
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
