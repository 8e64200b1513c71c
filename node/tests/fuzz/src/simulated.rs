//! The simulated network whose state the seeds come from, and against which targets read them.

use smt_consensus::{Ledger as _, Write, stored};
use smt_ledger::history::{Body, StoredHistory};
use smt_ledger::light;
use smt_ledger::objects::built_in;
use smt_ledger::snapshot::{Manifest, StateChunk, Tree};
use smt_sim::callers::{COUNT, add};
use smt_sim::keys::{StandInChecker, public_key};
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::shape::Shape;
use smt_sim::store::Store;
use smt_types::crypto::Field;
use smt_types::hierarchy::global_root;
use smt_types::message::{Message, NodeId};
use smt_types::{Canonical, Epoch, SignedPayment, SnapshotHeader, Succession};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// Checks the stand-in signatures of simulated networks: targets are about bytes, and curves cost a
/// hundred times as much.
pub(crate) const CHECKER: StandInChecker = StandInChecker;

/// Three simulated shards of three.
pub(crate) fn shape() -> &'static Shape {
    static SHAPE: OnceLock<Arc<Shape>> = OnceLock::new();
    SHAPE.get_or_init(|| smt_sim::shape::shape(1, 3).with_first_rules())
}

/// What the first replica of the simulated network has after some seconds with payments, contested
/// ones among them.
pub(crate) struct State {
    pub(crate) node: NodeId,
    pub(crate) now: u64,
    pub(crate) store: Store,
    pub(crate) rows: Vec<Write>,
    /// Of its newest certified cut.
    pub(crate) manifest: Manifest,
    /// All its accounts, and all rows of its objects.
    pub(crate) chunks: [StateChunk; 2],
    /// One of each kind that went over the network, the shortest.
    pub(crate) messages: Vec<Message>,
    pub(crate) paths: Vec<Vec<u8>>,
}

pub(crate) fn state() -> &'static State {
    static STATE: OnceLock<State> = OnceLock::new();
    STATE.get_or_init(build)
}

fn build() -> State {
    let mut lab = Lab::new(1);
    let heard: RefCell<BTreeMap<(u8, u8), Message>> = RefCell::default();
    let hear = |mail: &Mail| {
        let bytes = mail.message.to_bytes();
        let kind = (bytes[0], if matches!(mail.message, Message::Ask(_)) { bytes[1] } else { 0 });
        let mut heard = heard.borrow_mut();
        if heard.get(&kind).is_none_or(|known| bytes.len() < known.to_bytes().len()) {
            heard.insert(kind, mail.message.clone());
        }
        true
    };
    let owners: Vec<_> = (0..4).map(|n| lab.owner(0, n)).collect();
    let far = lab.owner(3, 0);
    let first = pay(&owners[0], 0, owners[1].address, 5);
    lab.submit(0, &first);
    lab.submit(0, &pay(&owners[0], 1, far.address, 6));
    lab.submit(3, &pay(&far, 0, owners[1].address, 7));
    // Two payments at one seq, and a proposer that is away.
    lab.submit(0, &pay(&owners[2], 0, owners[1].address, 1));
    lab.submit(1, &pay(&owners[2], 0, owners[3].address, 2));
    // Operations on the shared object, also while their sequencer is away.
    let object = built_in(lab.places[0].id.shard);
    let call = |seq| add(public_key(4, 0), object, seq, COUNT, 1);
    lab.operate(1, 1, &call(0));
    lab.live(3_000_000, hear);
    lab.operate(0, 2, &call(1));
    lab.stop(1);
    lab.live(4_000_000, hear);
    lab.start(1);
    lab.live(4_000_000, hear);
    lab.submit(0, &pay(&owners[3], 0, owners[1].address, 3));
    lab.live(300_000, hear);

    let (now, place) = (lab.now, &mut lab.places[0]);
    let (shard, ledger) = (place.id.shard, place.replica.as_mut().unwrap().ledger_mut());
    ledger.hold();
    let (epoch, path) = (ledger.epoch(), smt_trie::KeyPath::new(&owners[0].address.0));
    let header = stored::HEADERS.get(&place.store, (shard, epoch)).unwrap();
    let manifest =
        ledger.held().unwrap().manifest(header, stored::decision(&place.store, epoch).unwrap());
    let chunks = Tree::ALL.map(|tree| ledger.held_chunk(tree, &path).unwrap());
    let rows = place.store.rows();
    let rows = rows.map(|(column, key, value)| Write {
        column,
        key: key.to_vec(),
        value: Some(value.to_vec()),
    });
    State {
        node: place.id,
        now,
        rows: rows.collect(),
        store: place.store.clone(),
        manifest,
        chunks,
        messages: heard.into_inner().into_values().collect(),
        paths: paths(&lab, &first),
    }
}

/// The global root, and under it a payment of the first shard, its payer (also with a link), and
/// the number in its shared object.
fn paths(lab: &Lab, paid: &SignedPayment) -> Vec<Vec<u8>> {
    let (replica, store) = (lab.replica(0), &lab.places[0].store);
    let (ledger, shard, slot) = (replica.ledger(), replica.me().shard, paid.payment.slot());
    // The other shards stand with their genesis: a path does not show what they hold.
    let mut headers = lab.shape.network.genesis_headers.clone();
    let epoch = ledger.epoch();
    headers[0] = stored::HEADERS.get(store, (shard, epoch)).unwrap().header;
    let leaves: Vec<Field> = headers.iter().map(SnapshotHeader::poseidon).collect();
    let root = global_root(shard.level(), &leaves).unwrap();
    let place = light::Place::among(&headers, shard).unwrap();
    let accounts = ledger.accounts_at(epoch).unwrap().build().unwrap();
    let account = light::account(
        &place,
        &slot.payer,
        &accounts.account_proof(&slot.payer),
        &accounts.sums(&slot.payer),
    );
    let (_, _, kept) = smt_consensus::stored::payment(store, &paid.payment.id()).unwrap();
    let history = StoredHistory::new(store, epoch);
    let shown = Body::stored(kept, store)
        .unwrap()
        .transactions(kept)
        .unwrap()
        .prove(&slot, &history)
        .unwrap();
    let payment = light::payment(&place, &ledger.parts_at(epoch).unwrap(), paid, &shown);
    let (object, key) = (built_in(shard), COUNT.as_bytes());
    let value =
        light::object(&place, &object, key, &ledger.object_proof(epoch, &object, key).unwrap());
    let link =
        light::link(&history, &Succession::new(lab.shape.network.committees[0].clone()), Epoch(1));
    let linked = link.zip(account.clone()).map(|(link, account)| [link, account].concat());
    [account, payment, value, linked]
        .into_iter()
        .flatten()
        .map(|path| [&root.as_bytes()[..], &path].concat())
        .collect()
}
