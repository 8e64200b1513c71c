use super::*;
use crate::crypto::{JubSecretKey, SecretKey};
use crate::{Amount, Canonical, Digest, NetworkId, RealChecker, ShardAddress};

fn secrets(number: u16) -> (SecretKey, JubSecretKey) {
    let mut seed = [9; 32];
    seed[..2].copy_from_slice(&number.to_le_bytes());
    (SecretKey::from_seed(seed), JubSecretKey::from_seed(seed))
}

fn keys(number: u16) -> ReplicaKeys {
    let (ed25519, jub) = secrets(number);
    ReplicaKeys::prove(&ed25519, &jub)
}

fn committee(since: u64, holders: impl IntoIterator<Item = u16>) -> Arc<Committee> {
    let members = holders.into_iter().map(keys).collect();
    Arc::new(
        Committee::from_epoch(NetworkId(7), ShardAddress::ROOT, Epoch(since), members).unwrap(),
    )
}

/// From `old` to `next`, signed by seats that still have the keys of their number.
fn hand_over(old: &Committee, next: &Committee, signers: impl IntoIterator<Item = u8>) -> HandOver {
    let header = SnapshotHeader::genesis(old, Digest::ZERO, Amount(1));
    let header =
        SnapshotHeader { epoch: Epoch(next.since().0 - 1), next: next.element(), ..header };
    let sign = |seat: u8| {
        let (ed25519, jub) = secrets(seat.into());
        let (ed25519, jub) = (ed25519.sign(&header.digest().0), jub.sign(&header.poseidon()));
        HeaderSignature { replica: ReplicaIndex(seat), ed25519, jub }
    };
    let signatures = Bounded::truncated(signers.into_iter().map(sign).collect());
    HandOver { header, signatures, members: Bounded::truncated(next.members().to_vec()) }
}

fn change(seat: u8, old: u16, new: u16) -> SeatChange {
    SeatChange { seat: ReplicaIndex(seat), old: keys(old).ed25519, new: keys(new) }
}

#[test]
fn each_epoch_has_its_committee() {
    let all = [committee(0, [0, 1, 2]), committee(6, [0, 1, 3]), committee(9, [0, 1, 4])];
    let hand_overs = [hand_over(&all[0], &all[1], [0, 1]), hand_over(&all[1], &all[2], [0, 1])];
    let succession = Succession::verify(all[0].clone(), &hand_overs, &RealChecker).unwrap();
    for (epoch, number) in [(0, 0), (5, 0), (6, 1), (8, 1), (9, 2), (u64::MAX, 2)] {
        assert_eq!(succession.at(Epoch(epoch)), &all[number], "{epoch}");
        assert_eq!(succession.hand_over_after(Epoch(epoch)), hand_overs.get(number), "{epoch}");
    }
    assert_eq!(Succession::restore(all[0].clone(), hand_overs.clone()), succession);
    assert_eq!(
        Succession::restore(all[0].clone(), [hand_overs[1].clone()]),
        Succession::new(all[0].clone()),
        "a gap"
    );
    // Seats 0 and 1 have signed both, but a hand-over closes only the committee that it names.
    for hand_over in &hand_overs {
        let mut again = succession.clone();
        assert!(matches!(
            again.push(hand_over, &RealChecker),
            Err(SeatError::Header(HeaderError::Foreign(_)))
        ));
        assert_eq!(again, succession);
    }
}

#[test]
fn false_hand_overs_are_refused() {
    let (old, next) = (committee(0, [0, 1, 2]), committee(6, [0, 1, 3]));
    let refused = |hand_over: HandOver| hand_over.verify(&old, &RealChecker).unwrap_err();
    assert_eq!(
        refused(hand_over(&old, &next, [0])),
        SeatError::Header(HeaderError::Signers { got: 1, want: 2 })
    );
    assert_eq!(refused(hand_over(&old, &next, [0, 2])), SeatError::LeftOut(ReplicaIndex(2)));
    let listing = |holders: [u16; 3]| HandOver {
        members: Bounded::truncated(holders.map(keys).to_vec()),
        ..hand_over(&old, &next, [0, 1])
    };
    assert_eq!(refused(listing([0, 1, 4])), SeatError::Next, "other members than the header names");
    assert_eq!(refused(listing([0, 1, 1])), SeatError::Members(CommitteeError::Repeated(1, 2)));
    for holders in [&[0, 1, 2][..], &[0, 3, 4], &[0, 1, 3, 4]] {
        let next = committee(6, holders.iter().copied());
        assert_eq!(refused(hand_over(&old, &next, [0, 1])), SeatError::Next, "{holders:?}");
    }
}

#[test]
fn in_a_larger_committee_the_replaced_seat_may_sign() {
    let (old, next) = (committee(0, 0..4), committee(6, [0, 1, 4, 3]));
    assert_eq!(hand_over(&old, &next, 0..3).verify(&old, &RealChecker).as_ref(), Ok(&*next));
    let change = Reconfiguration::Seat(Box::new(change(2, 2, 4)));
    assert_eq!(
        (change.left_out(&old), change.left_out(&committee(0, 0..3))),
        (None, Some(ReplicaIndex(2)))
    );
}

#[test]
fn a_change_names_the_present_key_and_one_that_never_served() {
    let (old, next) = (committee(0, [0, 1, 2]), committee(6, [0, 1, 3]));
    let mut succession = Succession::new(old.clone());
    assert_eq!(succession.after(&change(2, 2, 3), Epoch(6)).as_ref(), Ok(&*next));
    succession.push(&hand_over(&old, &next, [0, 1]), &RealChecker).unwrap();
    let refused = |change: SeatChange| succession.after(&change, Epoch(9)).unwrap_err();
    assert_eq!(refused(change(2, 3, 2)), SeatError::Served);
    assert_eq!(refused(change(2, 3, 0)), SeatError::Served);
    let half = ReplicaKeys::prove(&secrets(4).0, &secrets(2).1);
    assert_eq!(refused(SeatChange { new: half, ..change(2, 3, 4) }), SeatError::Served);
    assert_eq!(refused(change(2, 2, 4)), SeatError::OtherKey(ReplicaIndex(2)));
    assert_eq!(refused(change(3, 3, 4)), SeatError::OtherKey(ReplicaIndex(3)));
}

#[test]
fn hand_overs_are_bounded_in_number_and_size() {
    let (old, next) = (committee(0, [0, 1, 2]), committee(6, [0, 1, 3]));
    let valid = hand_over(&old, &next, [0, 1]);
    let mut full =
        Succession { closed: vec![(old.clone(), valid.clone()); MAX_HAND_OVERS], newest: old };
    assert_eq!(full.push(&valid, &RealChecker), Err(SeatError::TooMany));
    assert_eq!(full.after(&change(2, 2, 4), Epoch(6)), Err(SeatError::TooMany));

    let (old, next) = (committee(0, 0..27), committee(6, (0..26).chain([27])));
    let mut largest = hand_over(&old, &next, 0..27);
    largest.header.levels = crate::clock::SierpinskiClock::new(ShardAddress::MAX_LEVEL);
    assert!(largest.to_bytes().len() <= MAX_HAND_OVER_BYTES);
}
