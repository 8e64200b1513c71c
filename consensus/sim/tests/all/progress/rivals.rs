//! A lying sequencer of four gives one member entries that conflict with those of the quorum.

use super::liars::{entry, sign};
use super::*;
use smt_sim::lab::Mail;
use smt_types::log::{Item, LogCertificate, LogVote};
use smt_types::{Address, LogPoint};

const MEMBERS: [usize; 2] = [1, 2];
const VICTIM: usize = 3;

/// Replica 0, for which the test signs.
struct Sequencer {
    lab: Lab,
    chain: Vec<LogPoint>,
}

fn items(count: u64) -> Vec<Item> {
    (0..count).map(|call| Item::Due { object: Address::of_object([7; 32]), call }).collect()
}

impl Sequencer {
    /// Starts right after a cut. The victim has memory for some fifty items.
    fn new() -> Sequencer {
        let mut lab = Lab::with(0, 4);
        lab.backlog_bytes = 50 * size_of::<Item>();
        lab.restart(VICTIM);
        lab.live(SECOND + 20_000, |_| true);
        lab.stop(0);
        Sequencer { lab, chain: vec![LogPoint::default()] }
    }

    fn send(&mut self, to: &[usize], message: Message) {
        to.iter().for_each(|to| self.lab.hand(0, *to, message.clone()));
    }

    /// The votes of the liar and the two members for the entry at `position`.
    fn quorum(&self, phase: Phase, position: u64) -> Message {
        let of = |node: usize| {
            let votes = stored::log_votes(&self.lab.places[node].store, Epoch(0), position);
            votes.into_iter().find(|vote| vote.phase == phase).expect("the member has voted")
        };
        let [one, two] = MEMBERS.map(of);
        let mut own = LogVote { replica: ReplicaIndex(0), ..one };
        own.signature = sign(own.replica, own.digest());
        let votes = Bounded::truncated([own, one, two].map(|it| (it.replica, it.signature)).into());
        let LogVote { committee, term, point, .. } = own;
        Message::LogCertificate(Box::new(LogCertificate { committee, term, point, phase, votes }))
    }

    /// The two members prepare one more entry. The victim sees nothing of that.
    fn propose(&mut self) -> u64 {
        let (message, point) = entry(&self.lab, *self.chain.last().unwrap(), items(1));
        self.chain.push(point);
        self.send(&MEMBERS, message);
        self.lab.lose(|mail| mail.message.kind() == "log_vote");
        point.position
    }

    /// The two members commit to `count` more entries.
    fn build(&mut self, count: u64) {
        for _ in 0..count {
            let position = self.propose();
            self.send(&MEMBERS, self.quorum(Phase::Prepare, position));
        }
        self.lab.lose(|mail| mail.message.kind() == "log_vote");
    }

    fn deceive(&mut self, position: u64, count: u64) {
        let before = LogPoint { position: position - 1, entry: Digest::ZERO };
        self.send(&[VICTIM], entry(&self.lab, before, items(count)).0);
    }
}

#[test]
fn a_rival_at_every_position_does_not_delay_the_cut() {
    let mut liar = Sequencer::new();
    liar.lab.backlog_bytes = usize::MAX;
    liar.lab.restart(VICTIM);
    liar.build(400);
    liar.send(&[VICTIM], liar.quorum(Phase::Prepare, 400));
    (1..=400).for_each(|position| liar.deceive(position, 2));
    liar.lab.live(3 * SECOND, |_| true);
    assert!(liar.lab.replica(VICTIM).log_head().end.position >= 400);
    assert_works(&mut liar.lab, &[VICTIM]);
}

/// The cut names entry 20, but the victim has only the quorum for entry 21, and no room for it.
#[test]
fn rivals_that_fill_the_memory_do_not_keep_out_the_proof_of_a_cut() {
    let mut liar = Sequencer::new();
    liar.build(20);
    liar.propose();
    liar.send(&[VICTIM], liar.quorum(Phase::Prepare, 21));
    liar.deceive(22, 60);
    // The members never learn that quorum, and so never commit to entry 21.
    let is_hidden = |mail: &Mail| mail.message.kind() == "log_certificate";
    liar.lab.live(3 * SECOND, |mail| !is_hidden(mail));
    assert_eq!(liar.lab.replica(VICTIM).log_head().end, liar.chain[20]);
    assert_works(&mut liar.lab, &[VICTIM]);
}
