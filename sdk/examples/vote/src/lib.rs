//! Anonymous polls. A voter proves to be one of a poll's members, without saying which.
//!
//! A member has a secret, and a public *card*, which is its hash. A ballot carries a *nullifier*,
//! the hash of the secret and the poll's scope. It is the same for all ballots of one member in one
//! poll, and nobody else can link it to the card.

use smt_object::zk::{self, Element};
use smt_object::*;

/// The shape of the members' tree, as in `circuit/vote.circom`.
const ARITY: usize = 4;
const DEPTH: u32 = 4;
const MEMBERS_MAX: usize = ARITY.pow(DEPTH);

const POLLS_MAX: u32 = 100;
const QUESTION_BYTES_MAX: usize = 200;

#[shared_object]
pub struct Vote {
    key: Value<Bytes>,
    polls: List<Poll>,
    /// The cards of each poll.
    members: List<Vec<String>>,
    nullifiers: Map<Element, ()>,
}

#[derive(Data)]
pub struct Poll {
    pub question: String,
    /// Differs between all polls, also of other objects and networks, so a ballot counts only here.
    pub scope: Element,
    pub root: Element,
    pub yes: u32,
    pub no: u32,
}

#[shared_object]
impl Vote {
    #[init]
    fn init(&mut self) -> Result<()> {
        self.key.set(&zk::key_from_json(include_str!("../circuit/verification_key.json"))?);
        Ok(())
    }

    /// All polls. A poll's number is its place in this list.
    #[getter(1)]
    pub fn polls(&self) -> Vec<Poll> {
        self.polls.last(POLLS_MAX)
    }

    /// All cards of a poll. A voter who asked for one path of the tree would give itself away.
    #[getter(2)]
    pub fn members(&self, number: u32) -> Vec<String> {
        self.members.get(number).unwrap_or_default()
    }

    /// Opens a poll among the holders of these cards, and returns its number.
    #[mutator(10)]
    pub fn open_poll(&mut self, question: String, cards: Vec<String>) -> Result<u32> {
        ensure!(self.polls.len() < POLLS_MAX, "full", "there is room for {POLLS_MAX} polls");
        ensure!(
            question.len() <= QUESTION_BYTES_MAX,
            "too_long",
            "a question has at most {QUESTION_BYTES_MAX} bytes"
        );
        ensure!(
            (2..=MEMBERS_MAX).contains(&cards.len()),
            "bad_members",
            "a poll has 2 to {MEMBERS_MAX} members"
        );
        let leaves =
            cards.iter().map(|card| zk::element_from_decimal(card)).collect::<Result<_>>()?;
        self.members.push(&cards);
        Ok(self.polls.push(&Poll {
            question,
            scope: poseidon(&zk::halves(&seed())),
            root: root(leaves),
            yes: 0,
            no: 0,
        }))
    }

    /// Counts a ballot. The caller does not matter, so a voter signs with a new key.
    #[mutator(11)]
    pub fn cast(
        &mut self,
        number: u32,
        is_yes: bool,
        nullifier: String,
        proof: String,
    ) -> Result<()> {
        let mut poll = self
            .polls
            .get(number)
            .ok_or_else(|| Refusal::new("unknown_poll", "there is no such poll"))?;
        let key = self.key.get().unwrap_or_default();
        let nullifier = zk::element_from_decimal(&nullifier)?;
        ensure!(
            !self.nullifiers.contains(&nullifier),
            "has_voted",
            "this member has voted already"
        );
        let inputs = [nullifier, poll.root, poll.scope, zk::element(is_yes.into())];
        let is_valid = groth16_verify(&key, &zk::proof_from_json(&proof)?, &inputs);
        ensure!(is_valid, "bad_proof", "the proof is not for this ballot");
        self.nullifiers.insert(&nullifier, &());
        match is_yes {
            true => poll.yes += 1,
            false => poll.no += 1,
        }
        self.polls.set(number, &poll);
        Ok(())
    }
}

/// The root of the members' tree. A missing node is 0, of which nobody knows a preimage.
fn root(mut level: Vec<Element>) -> Element {
    for _ in 0..DEPTH {
        level.resize(level.len().next_multiple_of(ARITY), zk::element(0));
        level = level.chunks(ARITY).map(poseidon).collect();
    }
    level[0]
}

#[cfg(test)]
mod tests;
