//! Bytes from the network.

use super::answer::{Answer, exact, text};
use crate::development::{Dev, dev};
use crate::simulated::{CHECKER, State, shape, state};
use smt_consensus::verify::Gate;
use smt_hierarchy::{self as hierarchy, Hierarchy, Input, Params};
use smt_ledger::snapshot::{Assembly, MAX_CHUNK_BYTES, StateChunk};
use smt_replica::peers::{Records, forwarded};
use smt_replica::sync;
use smt_sim::keys::StandIn;
use smt_types::message::{MAX_MESSAGE_BYTES, Message, NodeId};
use smt_types::payment::MAX_PAYMENT_BYTES;
use smt_types::{Canonical, ReplicaIndex, SignedPayment};
use std::sync::{Arc, OnceLock};

/// However the bytes are cut, they have the same frames.
pub(crate) fn multiplexer(bytes: &[u8]) -> Answer {
    let frames = smt_gossip::untrusted::multiplexed(bytes, bytes.len());
    assert!(
        [1, 7, 12, 13]
            .iter()
            .all(|size| smt_gossip::untrusted::multiplexed(bytes, *size) == frames)
    );
    let kinds: std::collections::BTreeSet<_> =
        frames.iter().map(|(kind, flags, _)| (kind.min(&4), flags & 15)).collect();
    if frames.is_empty() {
        Err("no frame".to_owned())
    } else {
        Ok(format!("{kinds:?}").replace(char::is_numeric, ""))
    }
}

pub(crate) fn hello(bytes: &[u8]) -> Answer {
    let Dev { tag, authenticator, peers: [local, peer], .. } = dev();
    smt_gossip::untrusted::hello(bytes, tag, authenticator, *local, *peer)
        .map(|standing| format!("{standing:?}"))
}

/// The name of a value's variant.
fn variant(value: &impl std::fmt::Debug) -> String {
    let all = format!("{value:?}");
    all.split(|letter: char| !letter.is_alphanumeric()).take(2).collect::<Vec<_>>().join(" ")
}

fn node_id(replica: u8) -> NodeId {
    NodeId { shard: shape().shards[0], replica: ReplicaIndex(replica) }
}

fn gate() -> &'static Gate {
    static GATE: OnceLock<Gate> = OnceLock::new();
    GATE.get_or_init(|| Gate::new(node_id(0), shape().network.clone(), Arc::new(CHECKER)).unwrap())
}

pub(crate) fn message(bytes: &[u8]) -> Answer {
    let message: Message = exact(bytes, MAX_MESSAGE_BYTES)?;
    let kind = variant(&message);
    gate()
        .message(node_id(1), message)
        .map(|_| kind.clone())
        .map_err(|refused| format!("{kind}: {refused}"))
}

/// What passes the gate is handed to a replica's part in the hierarchy, which must bear it.
pub(crate) fn hierarchy(bytes: &[u8]) -> Answer {
    let message: hierarchy::Message = exact(bytes, 63 << 10)?;
    let kind = variant(&message);
    let checked =
        smt_hierarchy::verify(gate(), message).map_err(|refused| format!("{kind}: {refused}"))?;
    let [own, from, ..] = shape().shards[..] else { return Err("one shard".to_owned()) };
    let [own, from] = [own, from].map(|shard| NodeId { shard, replica: ReplicaIndex(0) });
    let signer = Box::new(StandIn::new(0));
    let mut hierarchy =
        Hierarchy::new(own, shape().network.clone(), signer, Params::new(1_000_000), 2_500_000);
    let mut effects = Vec::new();
    hierarchy.step(3_000_001, Input::Message(from, checked), &mut effects);
    hierarchy.step(9_000_000, Input::Tick, &mut effects);
    Ok(kind)
}

pub(crate) fn sync_ask(bytes: &[u8]) -> Answer {
    if let Some(progress) = smt_replica::seat::candidates::Progress::decode(bytes) {
        assert!(progress.encode() == bytes, "one word of a candidate has two byte forms");
        return Ok("Progress".into());
    }
    let ask = sync::Ask::decode(bytes).ok_or("no question")?;
    assert!(ask.encode() == bytes, "one question has two byte forms");
    Ok(variant(&ask))
}

pub(crate) fn sync_answer(bytes: &[u8]) -> Answer {
    let answer = sync::Answer::decode(bytes).map_err(text)?;
    assert!(answer.to_bytes() == bytes, "one answer has two byte forms");
    let committee = shape().network.committee(shape().shards[0]).unwrap();
    if let sync::Answer::Manifest(manifest) = &answer {
        manifest.verify(&smt_types::Succession::new(committee.clone()), &CHECKER).map_err(text)?;
    }
    Ok(variant(&answer))
}

/// Reads the same bytes as a request with forwarded calls, and as a response with their answers.
pub(crate) fn forwarded(bytes: &[u8]) -> Answer {
    if let Some(calls) = forwarded::decode_request(bytes) {
        let again = forwarded::encode_request(calls.into_inner());
        assert!(again == bytes, "one request has two byte forms");
        return Ok("calls".into());
    }
    let answers = forwarded::decode_response(bytes).ok_or("neither calls nor answers")?;
    assert!(answers.to_bytes() == bytes, "one response has two byte forms");
    Ok(format!("{} errors", answers.iter().filter_map(forwarded::Answer::error).count()))
}

pub(crate) fn chunk(bytes: &[u8]) -> Answer {
    let State { manifest, chunks, .. } = state();
    let (mut assembly, chunk) =
        (Assembly::new(manifest.clone()), exact::<StateChunk>(bytes, MAX_CHUNK_BYTES)?);
    assembly.take(&chunk).map_err(text)?;
    for other in chunks.iter().filter(|other| other.tree != chunk.tree) {
        assembly.take(other).map_err(text)?;
    }
    assembly.finish(smt_types::Limits::DEVELOPMENT, None).map_err(text)?;
    Ok(format!("{:?}", chunk.tree))
}

pub(crate) fn address_record(bytes: &[u8]) -> Answer {
    let Dev { network, hash, .. } = dev();
    let records = Records::new(*hash, network.clone(), true);
    records.learn(bytes).map(|news| format!("{}", news.is_some())).map_err(text)
}

pub(crate) fn rpc(bytes: &[u8]) -> Answer {
    match smt_server::http::untrusted::body(bytes) {
        Ok(calls) => Ok(format!("{calls} calls")),
        // What it quotes of the input would make every error a new one.
        Err(error) => Err(format!("{} {:.40}", error.kind, error.message)),
    }
}

pub(crate) fn payment(bytes: &[u8]) -> Answer {
    let signed: SignedPayment = exact(bytes, MAX_PAYMENT_BYTES)?;
    let valid = signed.payment.payer.verify(&signed.payment.id().0.0, &signed.signature);
    Ok(format!("valid: {valid}"))
}
