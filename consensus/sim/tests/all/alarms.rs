//! One honest seat notices: whatever the other seats forge and sign, its partner raises the alarm
//! within a minute. Each seed draws a committee, the honest seat, a forgery and a cover-up.

use crate::restart::{account, execute, exports, newest};
use smt_consensus::replica::Voting;
use smt_consensus::{Event, Ledger as _, Stage, follow, stored};
use smt_restart::{Choices, RestartError};
use smt_sim::forge;
use smt_sim::keys::StandIn;
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::random::Random;
use smt_sim::shape::{SHRUNK, START, shape_along};
use smt_types::credit::{ChainPart, Channel, Content, Credit, CreditBundle, Parcel, Stretch};
use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges};
use smt_types::message::Message;
use smt_types::{Bounded, Epoch, Limits, ReplicaIndex};
use std::collections::BTreeSet;

const SECOND: u64 = 1_000_000;

/// The shard that consumes the forged credit, and the adjacent one that is said to have sent it.
const VICTIM: usize = 0;
const SOURCE: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Trick {
    /// A credit for a payment that nobody has made.
    NewMoney,
    /// A true payment for another shard gets another payee on its way through the victim.
    OtherPayee,
    /// A message to an object, without money.
    Message,
    /// The liars sign no more headers, so nothing that shows the forgery is certified.
    NoHeaders,
    /// The source's outbox is deleted, as the liars' acknowledgements could make it be.
    Pruning,
    /// Both partners restart before the alarm.
    Restarts,
}

/// Nine shards in which only partners are connected. Only the two shards of the channel run.
struct Scene {
    lab: Lab,
    /// The seats that lie, in both shards.
    liars: Vec<usize>,
    honest: usize,
    withholds_headers: bool,
    /// The forged credit without a header, which a liar sends after each of its proposals.
    chain: Option<Message>,
}

impl Scene {
    fn new(replicas: usize, liars: Vec<usize>, honest: usize) -> Scene {
        let mut lab = Lab::of(&shape_along(2, replicas, Limits::DEVELOPMENT, SHRUNK));
        lab.is_sparse = true;
        let others =
            (0..9 * replicas).filter(|node| ![VICTIM, SOURCE].contains(&(node / replicas)));
        others.for_each(|node| lab.stop(node));
        Scene { lab, liars, honest, withholds_headers: false, chain: None }
    }

    fn place(&self, shard: usize, seat: usize) -> usize {
        shard * self.lab.shape.replicas + seat
    }

    /// The honest replica's cursor in the victim.
    fn cursor(&self) -> Channel {
        self.lab
            .replica(self.place(VICTIM, self.honest))
            .ledger()
            .cursor(self.lab.shape.shards[SOURCE])
    }

    /// An owner of the source pays into `shard`. Returns the credit that this causes.
    fn pay_into(&mut self, shard: usize, owner: usize) -> Credit {
        let (gateway, payee) = (self.place(SOURCE, self.honest), self.place(shard, 0));
        let payment =
            pay(&self.lab.owner(gateway, owner), 0, self.lab.owner(payee, 0).address, 300);
        self.lab.submit(gateway, &payment);
        Credit::of_payment(&payment.payment)
    }

    /// The victim's liars pretend that `credit` comes next in the channel. They have no key of the
    /// source, but run the ordinary code without checking signatures. Returns the forged cursor.
    fn pretend(&mut self, credit: Credit) -> Channel {
        let (shape, destination) = (self.lab.shape.clone(), self.lab.shape.shards[VICTIM]);
        let parcel = Parcel::new(self.cursor(), vec![credit]).unwrap();
        let (sent, received) = (parcel.after(), Channel::default());
        let changes = ChannelChanges(Bounded::truncated(vec![ChannelChange {
            peer: destination,
            sent,
            received,
        }]));
        let mut header = shape.network.genesis_headers[SOURCE].clone();
        (header.epoch, header.links, header.dense.time_us) =
            (Epoch(500), changes.digest(), self.lab.now);
        let sign = |seat| header.sign(ReplicaIndex(seat as u8), &StandIn::new(1 << 40));
        let signatures =
            Bounded::truncated((0..shape.network.committees[0].quorum()).map(sign).collect());
        let (source, parcels) = (header.shard, Stretch(Bounded::truncated(vec![parcel])));
        self.chain = Some(Message::Chain(Box::new(ChainPart { source, parcels: parcels.clone() })));
        let header = CertifiedHeader { header, changes, signatures };
        let bundle = Message::Credits(Box::new(CreditBundle { header, destination, parcels }));
        for seat in self.liars.clone() {
            let (from, to) = (self.place(SOURCE, seat), self.place(VICTIM, seat));
            self.lab.places[to].machine.trust_all_signatures(&shape);
            self.lab.hand(from, to, bundle.clone());
        }
        sent
    }

    fn live(&mut self, us: u64) {
        for _ in 0..us / 20_000 {
            self.lab.pass(20_000);
            while !self.lab.mail.is_empty() {
                std::mem::take(&mut self.lab.mail).into_iter().for_each(|mail| self.deliver(mail));
            }
        }
    }

    fn deliver(&mut self, Mail { from, to, message }: Mail) {
        let is_lie = self.liars.contains(&(from % self.lab.shape.replicas));
        let is_withheld = self.withholds_headers && matches!(message, Message::HeaderSignature(_));
        // A liar does not send what would give it away.
        if self.lab.places[to].replica.is_none()
            || is_lie && (is_withheld || self.lab.is_refused(from, to, message.clone()))
        {
            return;
        }
        let is_proposal =
            is_lie && from < self.place(VICTIM + 1, 0) && matches!(message, Message::Proposal(_));
        self.lab.hand(from, to, message);
        self.chain
            .clone()
            .filter(|_| is_proposal)
            .into_iter()
            .for_each(|it| self.lab.hand(from, to, it));
    }

    /// Returns the alarms of the source's honest replica since the last call.
    fn alarms(&mut self) -> Vec<Event> {
        let honest = self.place(SOURCE, self.honest);
        let events =
            self.lab.events.drain(..).filter(|(node, _)| *node == honest).map(|(_, it)| it);
        events.filter(|event| matches!(event, Event::Unmatched(_) | Event::Matched(_))).collect()
    }
}

/// Plays one seed, and returns its tricks. They are none if the liars have failed, because the
/// true credit has overtaken theirs.
fn play(seed: u64, replicas: usize) -> Vec<Trick> {
    let mut random = Random::new(seed);
    let mut seats: Vec<usize> = (0..replicas).collect();
    random.shuffle(&mut seats);
    let fewest = 2 * smt_types::committee::quorum(replicas) - replicas;
    let count = random.between(fewest as u64, replicas as u64 - 1) as usize;
    let mut scene = Scene::new(replicas, seats[1..=count].to_vec(), seats[0]);
    scene.live(SECOND);
    (0..random.index(3)).for_each(|owner| drop(scene.pay_into(VICTIM, owner)));
    scene.live(4 * SECOND + random.below(5 * SECOND));

    let mut tricks = vec![random.pick(&[Trick::NewMoney, Trick::OtherPayee, Trick::Message])];
    let covers = [Trick::NoHeaders, Trick::Pruning, Trick::Restarts];
    tricks.extend(covers.into_iter().filter(|_| random.chance(400)));
    let owner = |shard, number| scene.lab.owner(scene.place(shard, 0), number).address;
    let (payer, thief, far_thief) = (owner(SOURCE, 0), owner(VICTIM, 9), owner(1, 9));
    let invented = forge::credit(payer, 7, [7; 32], thief, 1 + random.below(3_000));
    let credit = match tricks[0] {
        Trick::OtherPayee => Credit { payee: far_thief, ..scene.pay_into(1, 3) },
        Trick::Message => message(invented, &scene),
        _ => invented,
    };
    let forged = scene.pretend(credit);
    scene.withholds_headers = tricks.contains(&Trick::NoHeaders);
    for _ in 0..200 {
        if scene.cursor().count < forged.count {
            scene.live(SECOND / 10);
        }
    }
    if scene.cursor() != forged {
        assert_eq!(tricks[0], Trick::OtherPayee, "seed {seed}: the forgery has failed");
        return Vec::new();
    }

    let partners = [SOURCE, VICTIM].map(|shard| scene.place(shard, scene.honest));
    if tricks.contains(&Trick::Pruning) {
        let store = &mut scene.lab.places[partners[0]].store;
        let rows = stored::OUTBOX.scan(store).rows();
        store.write(&rows.map(|(key, _)| stored::OUTBOX.delete(key)).collect::<Vec<_>>());
    }
    for node in partners.into_iter().filter(|_| tricks.contains(&Trick::Restarts)) {
        scene.live(SECOND + random.below(12 * SECOND));
        scene.lab.restart(node);
    }
    scene.live(45 * SECOND);
    let victim = scene.lab.shape.shards[VICTIM];
    assert_eq!(scene.alarms(), [Event::Unmatched(victim)], "seed {seed} of {replicas}: {tricks:?}");
    assert_eq!(*scene.lab.replica(partners[0]).voting(), Voting::Yes, "it does nothing else");

    // Nothing is stored, and yet the alarm comes back.
    scene.lab.restart(partners[0]);
    scene.live(45 * SECOND);
    assert_eq!(scene.alarms(), [Event::Unmatched(victim)], "seed {seed} of {replicas}, restarted");
    tricks
}

/// Turns a payment's credit into a message from an object of the source to one of the victim.
fn message(credit: Credit, scene: &Scene) -> Credit {
    let [payer, payee] =
        [SOURCE, VICTIM].map(|at| smt_ledger::objects::built_in(scene.lab.shape.shards[at]));
    let content = Content::Memo(smt_types::payment::call_memo(1, &[]).unwrap());
    Credit { payer, payee, amount: Default::default(), content, ..credit }
}

fn all_tricks_are_noticed(seeds: std::ops::Range<u64>, replicas: usize) {
    let tricks: BTreeSet<Trick> = seeds.flat_map(|seed| play(seed, replicas)).collect();
    assert_eq!(tricks.len(), 6, "only {tricks:?} have worked");
}

#[test]
fn one_honest_seat_of_four_notices_every_forgery() {
    all_tricks_are_noticed(0..12, 4);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn one_honest_seat_notices_every_forgery_in_many_seeds() {
    all_tricks_are_noticed(12..200, 4);
    all_tricks_are_noticed(0..24, 9);
}

#[test]
fn only_a_partner_that_stays_off_the_outbox_raises_the_alarm() {
    let mut scene = Scene::new(4, Vec::new(), 0);
    scene.live(SECOND);
    scene.pay_into(VICTIM, 0);
    scene.live(40 * SECOND);
    let (to, victim) = (scene.place(SOURCE, 0), scene.lab.shape.shards[VICTIM]);
    let (true_cursor, wrong) = (scene.cursor(), Channel { count: 9, ..scene.cursor() });
    assert_eq!((true_cursor.count, scene.alarms()), (1, vec![]));

    scene.lab.stop(scene.place(VICTIM, 0));
    let mut tell = |seat: usize, cursor: Channel, times: usize, pause: u64| {
        for _ in 0..times {
            scene.live(pause);
            scene.lab.hand(scene.place(VICTIM, seat), to, Message::Cursor(cursor));
        }
        scene.alarms()
    };
    assert_eq!(tell(1, wrong, 8, 5 * SECOND), [], "another seat is no partner");
    assert_eq!(tell(0, wrong, 20, 0), [], "cursors that have piled up count once");
    assert_eq!(tell(0, wrong, 1, 60 * SECOND), [], "a silence does not count");
    assert_eq!(tell(0, wrong, 5, 5 * SECOND), [Event::Unmatched(victim)]);
    assert_eq!(tell(0, Channel::default(), 1, 5 * SECOND), [Event::Matched(victim)], "an old one");
}

#[test]
fn a_replica_that_is_always_a_few_seconds_late_raises_no_alarm() {
    let mut scene = Scene::new(4, Vec::new(), 0);
    let (late, gateway) = (scene.place(SOURCE, 0), scene.place(SOURCE, 1));
    let (payer, payee) = (scene.lab.owner(gateway, 0), scene.lab.owner(VICTIM, 0).address);
    // The replica catches up once in five seconds, and is late again when the next cursor comes.
    let mut misses = 0;
    for seq in 0..120 {
        scene.lab.submit(gateway, &pay(&payer, seq, payee, 1));
        let is_slow = |mail: &Mail| mail.to == late && !matches!(mail.message, Message::Cursor(_));
        scene.lab.live(SECOND / 2, |mail| seq % 10 == 2 || !is_slow(mail));
        misses +=
            scene.lab.replica(late).partner_ends().map(|(_, end)| end.misses.len()).sum::<usize>();
    }
    assert!(misses > 90, "the newest cursor is hardly ever on the outbox yet: {misses}");
    assert_eq!(scene.alarms(), []);
}

/// Neither a channel nor a sum shows this theft, because the cut is flawless by itself.
#[test]
fn a_replica_stops_when_a_cut_undoes_a_final_payment() {
    let mut lab = Lab::with(0, 4);
    let (payer, mut other) = (lab.owner(0, 0), lab.copy());
    let [paid, rival] = [1, 2].map(|payee| pay(&payer, 0, lab.owner(0, payee).address, 5));
    lab.submit(0, &paid);
    lab.live(SECOND / 10, |_| true);
    assert!(lab.stages(3, Stage::Final).contains(&paid.payment.id()));

    // The three other seats sign a second history, and then show it to the last.
    other.stop(3);
    other.submit(1, &rival);
    other.live(2 * SECOND, |_| true);
    let cuts = (1..=2).filter_map(|epoch| {
        follow::cut(&other.places[1].store, lab.shape.shards[0], Epoch(epoch), 0)
    });
    cuts.flatten().collect::<Vec<_>>().into_iter().for_each(|message| lab.hand(1, 3, message));
    lab.pass(SECOND / 10);
    let voting = lab.replica(3).voting();
    assert!(matches!(voting, Voting::No(why) if why.contains("undone the final")), "{voting:?}");
}

#[test]
fn a_restart_takes_nothing_from_the_payer_that_a_forged_credit_names() {
    let mut scene = Scene::new(4, vec![0, 1], 3);
    scene.live(5 * SECOND / 2);
    let [payer, thief] = [SOURCE, VICTIM].map(|at| scene.lab.owner(scene.place(at, 0), 0).address);
    let forged = scene.pretend(forge::credit(payer, 0, [7; 32], thief, 400));
    scene.live(10 * SECOND);
    assert_eq!(scene.cursor(), forged);

    // The result is the same if the liars withhold their stores, which leaves all shards in doubt.
    for first_seat in [0, 2] {
        let (shape, mut exports) = (&scene.lab.shape, exports(&scene.lab));
        exports.retain(|(_, export)| export.node.replica.0 >= first_seat);
        let adjust = |amounts: &[_]| {
            let adjustments = Some(amounts.iter().copied().collect());
            execute(shape, &exports, &Choices { adjustments, ..newest(shape, &exports) })
        };
        let error = execute(shape, &exports, &newest(shape, &exports)).unwrap_err().to_string();
        assert!(error.contains("it may be forged") && error.ends_with("add up to -400"), "{error}");
        assert!(matches!(adjust(&[(payer, -401), (thief, 1)]), Err(RestartError::Adjustments(_))));
        assert!(matches!(adjust(&[(thief, -399)]), Err(RestartError::Unsettled { .. })));
        let cut = adjust(&[(thief, -400)]).unwrap();
        assert_eq!([payer, thief].map(|it| account(shape, &cut, it)), [(START, 0), (START, 1)]);
    }
}
