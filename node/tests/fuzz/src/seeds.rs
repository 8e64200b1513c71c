//! Valid inputs for `corpus/`, from a simulated network and a few files made here.

use crate::development::{SEED, dev};
use crate::scratch::with_file;
use crate::simulated::{State, shape, state};
use smt_api::example;
use smt_archive::Span;
use smt_consensus::{channels, stored};
use smt_genesis::address_book::Place;
use smt_genesis::keys::{ReplicaSecrets, ReplicaSeeds};
use smt_genesis::operator::Operator;
use smt_genesis::{AddressBook, KeyFile};
use smt_hierarchy as hierarchy;
use smt_ledger::snapshot::{Outbox, Tree};
use smt_replica::peers::{Records, forwarded};
use smt_replica::sync;
use smt_replica::sync::file::{Part, Writer};
use smt_sim::keys::StandIn;
use smt_sim::lab::pay;
use smt_store::{Column, Durability, Store as Database, StoreContext, WriteSet};
use smt_types::batch::BatchPath;
use smt_types::credit::{ChainPart, Stretch};
use smt_types::evidence::{Evidence, SignedBatchHeader};
use smt_types::message::{self, Message, NodeId};
use smt_types::proof::{HistoryReceipt, RanOperation, Record};
use smt_types::receipt::{AppliedPart, Receipt};
use smt_types::verdict::{CallId, Finding, RanCall, Verdict};
use smt_types::{
    Address, Bounded, Canonical, Digest, Epoch, OperationId, ReplicaIndex, ShardAddress,
    SignedPayment, Signer as _, SnapshotHeader,
};
use smt_wallet::keystore::{Cost, Keystore};
use smt_wallet::secret::{Passphrase, Seed};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;

/// The seeds of a target.
///
/// # Panics
/// For a target that there is not.
#[must_use]
pub fn of(target: &str) -> Vec<Vec<u8>> {
    let state = state();
    match target {
        // Opens a stream with a body, gives room, pings, ends a stream, goes away.
        "multiplexer" => vec![
            [
                &[0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 6][..],
                b"a body",
                &[0, 1, 0, 0, 0, 0, 0, 1, 0, 0, 1, 0],
            ]
            .concat(),
            [
                [0, 2, 0, 1, 0, 0, 0, 0, 0, 0, 0, 7],
                [0, 0, 0, 8, 0, 0, 0, 1, 0, 0, 0, 0],
                [0, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0],
            ]
            .concat(),
        ],
        "hello" => vec![hello(&[0]), hello(&[])],
        "message" => messages().iter().map(Canonical::to_bytes).collect(),
        "hierarchy" => words().iter().map(Canonical::to_bytes).collect(),
        "sync-ask" => asks().iter().map(|ask| ask.encode().to_vec()).chain([candidate()]).collect(),
        "sync-answer" => answers().iter().map(Canonical::to_bytes).collect(),
        "chunk" => state.chunks.iter().map(Canonical::to_bytes).collect(),
        "forwarded" => forwarded_call_and_answer(),
        "address-record" => records().page(smt_types::ShardAddress::ROOT, None),
        "rpc" => RPC.iter().map(|body| body.as_bytes().to_vec()).collect(),
        "payment" => vec![payment().to_bytes()],
        // The counter, which needs a compiler for WebAssembly.
        "module" => crate::corpus::read("module"),
        "receipt" => vec![receipt().to_bytes()],
        "verdict" => verdicts().iter().map(Canonical::to_bytes).collect(),
        "history-receipt" => history_receipts().iter().map(Canonical::to_bytes).collect(),
        "genesis" => vec![shape().genesis.to_bytes()],
        "address-book" => vec![book().to_toml().into_bytes()],
        "operator-file" => vec![operator().to_toml().into_bytes()],
        "key-file" => vec![written("new.key", |file| key_file().create(file).unwrap())],
        "identity" => vec![
            format!("# A key.\nversion = 1\nidentity = \"{}\"\n", "07".repeat(32)).into_bytes(),
        ],
        "settings" => vec![SETTINGS.as_bytes().to_vec()],
        "snapshot" => vec![written("new.snapshot", snapshot)],
        "segment" | "segment-content" | "checkpoint" | "statement" => {
            vec![crate::targets::archive::seed(target)]
        }
        "wallet-key" => vec![written("wallet.key", wallet_key)],
        "addresses" => {
            vec![written("addresses", |file| records().save(file.parent().unwrap()).unwrap())]
        }
        "store-log" => vec![log()],
        "store-rows" => rows(),
        "proof-file" => vec![proof_file()],
        "path" => state.paths.clone(),
        "seq-proof" => {
            let (_, paid, void) = example::seq_proofs();
            vec![paid.to_bytes(), void.to_bytes()]
        }
        "verifying-key" => {
            smt_verify::CIRCUITS.iter().map(|circuit| circuit.key.to_vec()).collect()
        }
        "zkey" => vec![include_bytes!("../../../../zk/tests/ceremony/triangle-4.zkey").to_vec()],
        "r1cs" => vec![include_bytes!("../../../../circuits/vectors/triangle-4.r1cs").to_vec()],
        // These take any bytes as a choice among valid encodings and what to alter in them.
        trie if trie.starts_with("trie-") => {
            (0..8u8).map(|n| (0..12).map(|i| n.wrapping_mul(37) ^ (i * n)).collect()).collect()
        }
        other => panic!("no target {other}"),
    }
}

/// The bytes of a file that `write` makes.
fn written(name: &str, write: impl FnOnce(&Path)) -> Vec<u8> {
    with_file(name, &[], |file| {
        std::fs::remove_file(file).unwrap();
        write(file);
        std::fs::read(file).unwrap()
    })
}

fn hello(proof: &[u8]) -> Vec<u8> {
    let tag = dev().tag;
    let length = (proof.len() as u16).to_le_bytes();
    let (oldest, newest) = (tag.oldest.to_le_bytes(), tag.newest.to_le_bytes());
    [&newest[..], &tag.network.to_le_bytes(), &tag.genesis, &[5; 32], &oldest, &length, proof]
        .concat()
}

fn messages() -> Vec<Message> {
    let mut messages = state().messages.clone();
    // Two batches under one number, which no honest replica has to tell of.
    let batch = messages.iter().find_map(|message| match message {
        Message::Batch(batch, _) => Some(batch.as_ref().clone()),
        _ => None,
    });
    let batch = batch.unwrap();
    let first = SignedBatchHeader { header: batch.header, signature: batch.signature };
    let mut second = first.clone();
    second.header.root = Digest([1; 32]);
    let place = second.header.shard.index() * 3 + u32::from(second.header.gateway.0);
    second.signature = StandIn::new(u64::from(place)).sign(&second.header.digest());
    messages.push(Message::Evidence(Box::new(Evidence::Batches(Box::new([first, second])))));
    // Credits without a header, which a replica requests only if it has missed some.
    let chain = messages.iter().find_map(|message| match message {
        Message::Credits(bundle) => {
            Some(ChainPart { source: bundle.header.header.shard, parcels: bundle.parcels.clone() })
        }
        _ => None,
    });
    let chain = chain.unwrap();
    messages.push(Message::Ask(message::Ask::Chain { source: chain.source, first: 0, count: 1 }));
    messages.push(Message::Cursor(chain.parcels.0[0].after()));
    messages.push(Message::Chain(Box::new(chain)));
    let excerpt = messages.iter().find_map(|message| match message {
        Message::Batch(batch, _) => Some(Box::new(batch.as_ref().clone().into())),
        _ => None,
    });
    messages.extend(excerpt.map(|excerpt| Message::Excerpt(excerpt, None)));
    messages
}

/// One of each kind of the hierarchy's messages.
fn words() -> Vec<hierarchy::Message> {
    use hierarchy::{Message, SignedSummary, Summary};
    let certified = state().manifest.opening.certified.clone();
    let (shard, round) = (certified.header.shard, 3);
    let summary = Summary { open: 1, ..Summary::of(round, &certified.header) };
    let committee = shape().network.committee(shard).unwrap();
    let signed = |index: u8| {
        let by = NodeId { shard, replica: ReplicaIndex(index) };
        let place = shard.index() * 3 + u32::from(index);
        SignedSummary::new(summary.clone(), by, committee, &StandIn::new(u64::from(place)))
    };
    vec![
        Message::Header(Box::new(certified)),
        Message::Summary(Box::new(signed(0))),
        Message::Ask(shard, round),
        Message::Settled(Bounded::truncated(vec![signed(0), signed(1)])),
    ]
}

fn candidate() -> Vec<u8> {
    let (node, hash) = (state().node, smt_types::Digest([7; 32]));
    let secrets = ReplicaSecrets::development(SEED, node);
    smt_replica::seat::candidates::Progress::sign(hash, node, Epoch(9), &secrets).encode().to_vec()
}

fn asks() -> Vec<sync::Ask> {
    let (shard, epoch) = (state().node.shard, Epoch(9));
    vec![
        sync::Ask::Standing,
        sync::Ask::Hold(epoch),
        sync::Ask::chunk(epoch, Tree::Accounts, &smt_trie::KeyPath::new(&[9; 32])),
        sync::Ask::Outboxes,
        sync::Ask::Follow(message::Ask::Cut(epoch)),
        sync::Ask::Parcels(shard, 3, 200),
        sync::Ask::Cuts((epoch, 2)),
        sync::Ask::Segment(Span { first: 3, last: 9 }, Some(70)),
    ]
}

fn answers() -> Vec<sync::Answer> {
    let State { manifest, chunks: [accounts, objects], messages, .. } = state();
    let (outbox, parcels) = backlog();
    vec![
        sync::Answer::Standing(sync::Standing {
            decided: Epoch(9),
            oldest: Epoch(1),
            held: Some(Epoch(8)),
        }),
        sync::Answer::Manifest(Box::new(manifest.clone())),
        sync::Answer::Chunk(accounts.clone()),
        sync::Answer::Messages(messages.iter().take(2).cloned().collect()),
        sync::Answer::Gone,
        sync::Answer::Chunk(objects.clone()),
        sync::Answer::Outboxes(smt_types::Bounded::truncated(vec![*outbox])),
        sync::Answer::Parcels(parcels),
        smt_replica::stream::answer(&state().store, state().node.shard, Epoch(2), (Epoch(2), 0)),
        sync::Answer::Segment(vec![7; 20], Some((Span { first: 3, last: 9 }, 70))),
    ]
}

fn forwarded_call_and_answer() -> Vec<Vec<u8>> {
    let call = forwarded::Call {
        id: 1,
        method: forwarded::ACTIVITY.to_owned(),
        params: b"{}".to_vec(),
        timeout_ms: 5_000,
        load: 2,
        client: 3,
        viewer: Some(Address([7; 32])),
    };
    let outcome = br#"{"Err":{"code":-32603,"message":"it failed"}}"#.to_vec();
    let answer = forwarded::Answer { id: 1, outcome, is_behind: false, spent_us: 40 };
    vec![forwarded::encode_request(vec![call]).to_vec(), vec![answer].to_bytes()]
}

/// The first replica's outbox for the second shard, and its parcels, as if none of them were
/// consumed.
fn backlog() -> (Box<Outbox>, Stretch) {
    let (State { node, store, manifest, .. }, destination) = (state(), shape().shards[1]);
    let count = manifest.opening.channels.with(destination).unwrap().sent.count;
    let parcels = stored::stretch(store, stored::OUTBOX, destination, 0, count).unwrap();
    let shown_by = channels::own_header_for(store, node.shard, destination);
    (Box::new(Outbox { destination, consumed: 0, shown_by }), parcels)
}

/// One record of a real replica.
fn records() -> Records {
    let records = Records::new(dev().hash, dev().network.clone(), true);
    let at: SocketAddr = "127.0.0.1:9400".parse().unwrap();
    let secrets = ReplicaSecrets::development(SEED, replica(1));
    records.announce(replica(1), secrets.peer_id().unwrap(), &[at], 1_800_000_000_000, &secrets);
    records
}

fn replica(index: u8) -> NodeId {
    NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(index) }
}

fn payment() -> SignedPayment {
    let mut payment = pay(&shape().owners[0], 3, shape().owners[1].address, 9);
    let key = smt_types::crypto::SecretKey::from_seed([3; 32]);
    payment.payment.payer = key.public();
    payment.payment.memo = Bounded::truncated(b"for the seeds".to_vec());
    payment.payment.sign(&key)
}

/// Of the first payment in the simulated network.
fn receipt() -> Receipt {
    let State { store, node, .. } = state();
    let digest =
        stored::NUMBERS.get(store, (Epoch(0), node.replica, smt_types::BatchNumber(0))).unwrap();
    let (batch, _) = stored::BATCHES.get(store, digest).unwrap();
    let batch = batch.into_batch().unwrap();
    let leaves: Vec<Digest> = batch.payments.iter().map(SignedPayment::leaf).collect();
    let applied =
        stored::applied(store, &digest).into_iter().filter(|record| record.bits.get(0)).take(2);
    let parts = applied.map(|record| AppliedPart {
        replica: record.replica,
        bits: record.bits,
        open_epoch: record.open_epoch,
        signature: record.signature,
    });
    let applied = Bounded::truncated(parts.collect());
    Receipt {
        payment: batch.payments[0].clone(),
        path: BatchPath::of(&leaves, 0).unwrap(),
        header: batch.header,
        applied,
        hand_overs: smt_types::Bounded::default(),
    }
}

/// Returns the verdicts of a call that has answered, has been refused and has expired.
fn verdicts() -> [Verdict; 3] {
    let committee = shape().network.committee(shape().shards[0]).unwrap();
    let call = CallId { object: Address([7; 32]), caller: [8; 32], lane: 9, expires_us: 10 };
    let ran = |outcome| RanCall { ordinal: 11, method: 12, arguments: Digest([13; 32]), outcome };
    [Some(Ok(vec![3])), Some(Err("sold_out".to_owned())), None].map(|outcome| {
        let (network, ran) = (committee.network(), outcome.map(ran));
        let finding = Finding { network, committee: committee.digest(), call, ran };
        let sign = |seat| (ReplicaIndex(seat), StandIn::new(seat.into()).sign(&finding.digest()));
        let signatures = Bounded::truncated(vec![sign(0), sign(1)]);
        Verdict { finding, signatures, hand_overs: Bounded::default() }
    })
}

/// Returns unsigned receipts for a payment, an operation's answer and an operation's failure. All
/// have the payment's path, so the other two decode but do not verify.
fn history_receipts() -> [HistoryReceipt; 3] {
    let (parts, proof, _) = example::seq_proofs();
    let header = SnapshotHeader::genesis(&example::committee(), parts.digest(), parts.supply);
    let operation = |outcome| {
        let events = vec![(Address([7; 32]), "sold".to_owned(), vec![1, 2])];
        let id = OperationId(Digest([8; 32]));
        Record::Operation(RanOperation { id, ordinal: 9, outcome, events })
    };
    let payment = Record::Payment(example::signed_payment());
    [payment, operation(Ok(vec![3])), operation(Err("sold_out".to_owned()))].map(|record| {
        HistoryReceipt {
            header: SnapshotHeader { epoch: Epoch(3), ..header.clone() },
            signatures: Bounded::default(),
            hand_overs: Bounded::default(),
            proof: proof.clone(),
            record,
        }
    })
}

fn book() -> AddressBook {
    let place = |index: u8| Place {
        peer: ReplicaSecrets::development(SEED, replica(index)).peer_id().unwrap(),
        addr: format!("/ip4/127.0.0.1/tcp/{}", 9000 + u16::from(index)).parse().unwrap(),
        rpc: SocketAddr::from(([127, 0, 0, 1], 9100 + u16::from(index))),
    };
    let places = (0..2).map(|index| (replica(index), place(index))).collect();
    AddressBook {
        genesis_hash: dev().hash,
        development: true,
        places,
        assignments: BTreeMap::new(),
    }
}

fn operator() -> Operator {
    let replica =
        ("ada.example:9400".parse().unwrap(), ReplicaSecrets::development(SEED, replica(0)));
    Operator::sign("ada".parse().unwrap(), &[replica]).unwrap()
}

fn key_file() -> KeyFile {
    KeyFile {
        node: Some(replica(1)),
        development: true,
        joins: None,
        seeds: ReplicaSeeds::development(SEED, replica(1)),
        faucet: None,
    }
}

fn snapshot(file: &Path) {
    let State { manifest, chunks: [accounts, objects], .. } = state();
    let mut writer = Writer::create(file).unwrap();
    writer.append(&Part::Manifest(Box::new(manifest.clone()))).unwrap();
    writer.append(&Part::Chunk(accounts.clone())).unwrap();
    writer.append(&Part::Chunk(objects.clone())).unwrap();
    let (outbox, parcels) = backlog();
    writer.append(&Part::Outbox(outbox)).unwrap();
    writer.append(&Part::Parcels(parcels)).unwrap();
    writer.finish().unwrap();
}

fn wallet_key(file: &Path) {
    let (store, name) = (Keystore::open(file.parent().unwrap()).unwrap(), "seed".parse().unwrap());
    let cost = Cost { memory_kib: 64, passes: 1, lanes: 1 };
    store
        .create(&name, &Seed::new([7; 32]), &Passphrase::new("correct horse".to_owned()), cost)
        .unwrap();
    std::fs::rename(store.path(&name), file).unwrap();
}

/// The mark and the log of a store after some commits.
fn log() -> Vec<u8> {
    let dir = tempfile::tempdir().unwrap();
    let store = Database::open(dir.path(), &StoreContext::new(1 << 20, 1 << 20), b"fuzz").unwrap();
    for number in 0..4u8 {
        let mut set = WriteSet::new();
        set.put(Column::Number, &[number], vec![number; 40]);
        store
            .commit(set, if number == 2 { Durability::Synced } else { Durability::Buffered })
            .unwrap();
    }
    drop(store);
    let version = std::fs::read_to_string(dir.path().join("store/VERSION")).unwrap();
    let mark = version.lines().find_map(|line| line.strip_prefix("mark ")).unwrap();
    let files =
        std::fs::read_dir(dir.path().join("store/db")).unwrap().map(|entry| entry.unwrap().path());
    let log = files.filter(|path| path.extension().is_some_and(|ext| ext == "log")).max().unwrap();
    [hex::decode(mark).unwrap(), std::fs::read(log).unwrap()].concat()
}

/// The first row of each column.
fn rows() -> Vec<Vec<u8>> {
    let mut first: BTreeMap<u8, &[u8]> = BTreeMap::new();
    for row in &state().rows {
        first.entry(row.column as u8).or_insert(row.value.as_deref().unwrap_or_default());
    }
    first.into_iter().map(|(column, value)| [&[column, 0], value].concat()).collect()
}

/// A proof file whose proof consists of three generators and does not verify.
fn proof_file() -> Vec<u8> {
    let keys = *smt_genesis::NetworkKey::development(1, 3).unwrap().keys.hash().as_bytes();
    let (genesis, global_root, oldest_us) = ([7; 32], [1; 32], 1_800_000_000_000_000);
    let state =
        smt_verify::State { keys, genesis, global_root, supply: 1000, epochs: 5, oldest_us };
    // Alpha, beta and alpha again of a key: points of the right groups.
    let proof =
        [&smt_verify::JOIN.key[..96], &smt_verify::JOIN.key[..32]].concat().try_into().unwrap();
    let opening = smt_verify::Opening {
        network: 3,
        file: [3; 32],
        global_root,
        padding: smt_verify::padding(1, 3),
    };
    smt_verify::ProofFile { state, proof, opening }.to_bytes()
}

const SETTINGS: &str = r#"genesis = "net/genesis.bin"
bootnodes = ["/ip4/127.0.0.1/tcp/9400/p2p/12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5"]
rpc_addr = "127.0.0.1:9401"
retain_epochs = 86400

[rpc]
batch_calls_max = 7
"#;

const RPC: [&str; 6] = [
    r#"{"jsonrpc":"2.0","id":1,"method":"smt_nodeInfo"}"#,
    r#"{"jsonrpc":"2.0","id":4,"method":"smt_simulate","params":{"object":"smtdev1x","method":3,"arguments":"82616e01","fuel":"1000000"}}"#,
    r#"{"jsonrpc":"2.0","id":"a","method":"smt_getAccountHistory","params":{"address":"smtdev1zwsumhkqpnw07erxnejhrws5dey4wnw8qx4h7q72jtudfhkkl04syqgkvk","limit":5}}"#,
    r#"[{"jsonrpc":"2.0","id":1,"method":"smt_getTransaction","params":{"id":"0707070707070707070707070707070707070707070707070707070707070707"}},{"jsonrpc":"2.0","method":"smt_getGlobalCut","params":{}}]"#,
    r#"{"jsonrpc":"2.0","id":2,"method":"smt_submitTransaction","params":{"payment":"00ff","wait":"final","timeout_ms":5000}}"#,
    r#"{"jsonrpc":"2.0","id":3,"method":"smt_subscribe","params":{"topic":"epochs","from":"7"}}"#,
];
