use super::*;
use smt_object::test::{Local, user};

/// The cards of the secrets 1 and 2.
const CARDS: [&str; 2] = [
    "18586133768512220936620570745912940619677854269274689475585506675881198879027",
    "8645981980787649023086883978738420856660271013038108762834452721572614684349",
];

/// `circuit/input.json`: the first member says yes in a poll with this scope.
const SCOPE: u128 = 7;

fn ballot() -> (String, String) {
    let nullifier = include_str!("../circuit/public.json").split('"').nth(1).unwrap();
    (nullifier.into(), include_str!("../circuit/proof.json").into())
}

fn open(vote: &mut Local<Vote>, cards: &[&str]) -> Result<u32> {
    vote.by(user(1), |vote| {
        vote.open_poll("Tea?".into(), cards.iter().map(|card| card.to_string()).collect())
    })
}

/// An object whose poll 0 has the ballot's scope.
fn among(cards: &[&str]) -> Local<Vote> {
    let mut vote = Local::<Vote>::new(user(1));
    open(&mut vote, cards).unwrap();
    vote.by(user(1), |vote| {
        vote.polls.set(0, &Poll { scope: zk::element(SCOPE), ..vote.polls().remove(0) })
    });
    vote
}

fn cast(
    vote: &mut Local<Vote>,
    number: u32,
    is_yes: bool,
    (nullifier, proof): (String, String),
) -> Result<()> {
    vote.by(user(2), |vote| vote.cast(number, is_yes, nullifier, proof))
}

#[test]
fn a_member_votes_once() {
    let mut vote = among(&CARDS);
    cast(&mut vote, 0, true, ballot()).unwrap();
    assert_eq!(cast(&mut vote, 0, true, ballot()).unwrap_err().kind, "has_voted");
    let (nullifier, proof) = ballot();
    assert_eq!(
        cast(&mut vote, 0, true, (format!("0{nullifier}"), proof.clone())).unwrap_err().kind,
        "bad_element"
    );
    assert_eq!(cast(&mut vote, 0, true, ("5".into(), proof)).unwrap_err().kind, "bad_proof");
    let poll = vote.get(Vote::polls).remove(0);
    assert_eq!((poll.yes, poll.no), (1, 0));
}

#[test]
fn a_ballot_counts_for_no_other_choice_poll_or_members() {
    let mut vote = among(&CARDS);
    assert_eq!(cast(&mut vote, 0, false, ballot()).unwrap_err().kind, "bad_proof");
    let others = [(); 2].map(|()| open(&mut vote, &CARDS).unwrap());
    assert_eq!(cast(&mut vote, others[0], true, ballot()).unwrap_err().kind, "bad_proof");
    let polls = vote.get(Vote::polls);
    assert_ne!(polls[1].scope, polls[2].scope);
    assert_eq!(
        cast(&mut among(&["3", CARDS[1]]), 0, true, ballot()).unwrap_err().kind,
        "bad_proof"
    );
}

#[test]
fn a_poll_has_a_crowd_that_fits_the_tree() {
    for count in [0, 1, MEMBERS_MAX + 1] {
        assert_eq!(open(&mut among(&CARDS), &vec!["1"; count]).unwrap_err().kind, "bad_members");
    }
}

#[test]
#[ignore = "needs smt-node"]
fn the_largest_poll_fits_its_fuel() {
    let (vote, (nullifier, proof)) = (among(&CARDS), ballot());
    let (opened, fuel) = vote.dry_run(
        user(1),
        Vote::OPEN_POLL,
        (String::new(), vec![CARDS[0].to_owned(); MEMBERS_MAX]),
    );
    assert!(opened.is_ok() && fuel < 7_000_000, "{opened:?}, {fuel} fuel");
    let (counted, fuel) = vote.dry_run(user(2), Vote::CAST, (0u32, true, nullifier, proof));
    assert!(counted.is_ok() && fuel < 2_000_000, "{counted:?}, {fuel} fuel");
}
