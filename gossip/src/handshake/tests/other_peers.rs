//! Peers that are no members may send requests, few at a time, and receive nothing else.

use super::*;
use crate::{OTHER_PEER_REQUESTS_MAX, REQUEST_BYTES_MAX, RequestError, Responder};
use std::sync::atomic::{AtomicBool, Ordering};

fn ask_only(seed: u8) -> SwarmConfig {
    SwarmConfig { ask_only: true, ..other(seed) }
}

/// The next request of such a peer; other events are dropped.
async fn next_request(node: &mut Node) -> (PeerId, Bytes, Responder) {
    loop {
        if let SwarmEvent::OtherRequest { from, subnet, body, reply } =
            node.events.recv().await.unwrap()
        {
            assert_eq!(subnet, Some([127, 0, 0, 1].into()));
            return (from, body, reply);
        }
    }
}

fn ask(
    node: &Node,
    of: PeerId,
    body: &'static [u8],
) -> tokio::task::JoinHandle<Result<Bytes, RequestError>> {
    let handle = node.handle.clone();
    tokio::spawn(async move { handle.request(of, Bytes::from_static(body), LIMIT).await })
}

/// A follower that learns of a member's seat only after its first connection.
#[derive(Debug, Default)]
struct Late(AtomicBool);

impl Admission for Late {
    fn introduce(&self, _: &Challenge) -> Vec<u8> {
        Vec::new()
    }

    fn judge(&self, challenge: &Challenge, proof: &[u8]) -> Result<PeerRole, String> {
        if self.0.swap(true, Ordering::Relaxed) {
            Claim("").judge(challenge, proof)
        } else {
            Ok(PeerRole::Other)
        }
    }
}

#[tokio::test]
async fn a_denied_connection_swallows_no_later_request() {
    let mut member = start(config(1, &[])).await;
    let follower = start(SwarmConfig { admission: Arc::new(Late::default()), ..ask_only(2) }).await;
    follower.connect(&member).await;
    // libp2p uses a peer's connections in turn.
    for _ in 0..4 {
        let asked = ask(&follower, member.id(), b"question");
        let (_, body, reply) =
            tokio::time::timeout(LIMIT, next_request(&mut member)).await.unwrap();
        reply.send(body).unwrap();
        assert_eq!(asked.await.unwrap().unwrap(), "question");
    }
}

#[tokio::test]
async fn a_member_that_asks_in_both_ways_gets_each_answer() {
    let (a, mut b) = (start(config(1, &[])).await, start(config(2, &[])).await);
    a.connect(&b).await;
    let peer = b.id();
    let echo = async {
        let mut open = Vec::new();
        while open.len() < 2 {
            if let SwarmEvent::Request { body, reply, .. }
            | SwarmEvent::OtherRequest { body, reply, .. } = b.events.recv().await.unwrap()
            {
                open.push((reply, body));
            }
        }
        for (reply, body) in open {
            reply.send(body).unwrap();
        }
    };
    let as_member = a.handle.request(peer, "member".into(), LIMIT);
    let as_other = a.handle.request_as_other(peer, "other".into(), LIMIT);
    assert_eq!(
        tokio::join!(as_member, as_other, echo),
        (Ok("member".into()), Ok("other".into()), ())
    );
}

#[tokio::test]
async fn requests_of_closed_connections_take_nothing_from_a_connected_peer() {
    let mut small = config(1, &[]);
    small.limits.other_requests_max = 1;
    let mut member = start(small).await;
    let (follower, stranger) = (start(ask_only(2)).await, start(ask_only(3)).await);
    follower.connect(&member).await;
    stranger.connect(&member).await;
    let _asked = ask(&stranger, member.id(), b"waits");
    let _unanswered = next_request(&mut member).await;
    let asked = ask(&follower, member.id(), b"question");
    let (_, body, reply) = tokio::time::timeout(LIMIT, next_request(&mut member)).await.unwrap();
    reply.send(body).unwrap();
    assert_eq!(asked.await.unwrap().unwrap(), "question");
    // A new connection with a new identity gets the stranger no further request.
    stranger.handle.shutdown().await;
    let gone = async {
        while connections(&member).await > 1 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(LIMIT, gone).await.unwrap();
    let stranger = start(ask_only(4)).await;
    stranger.connect(&member).await;
    let refused = ask(&stranger, member.id(), b"another").await.unwrap();
    assert!(matches!(refused, Err(RequestError::NoAnswer)), "{refused:?}");
}

#[tokio::test]
async fn requests_that_wait_keep_no_other_peer_out() {
    let (a, mut b) = (start(config(1, &["t"])).await, start(config(2, &["t"])).await);
    a.handle.add_peer(b.entry());
    until("gossip", || a.handle.subscribers("t") == 1).await;
    let mut others = Vec::new();
    for seed in 10..13 {
        let other = start(ask_only(seed)).await;
        other.connect(&b).await;
        others.push(other);
    }
    // Each may have so many requests under way, whatever others ask, and no more.
    let first = ask(&others[0], b.id(), b"first");
    let (from, body, reply) = next_request(&mut b).await;
    assert_eq!((from, &body[..]), (others[0].id(), &b"first"[..]));
    let mut waiting = Vec::new();
    let mut dropped = Vec::new();
    for index in [vec![0; OTHER_PEER_REQUESTS_MAX - 1], vec![1; OTHER_PEER_REQUESTS_MAX]].concat() {
        waiting.push(ask(&others[index], b.id(), b"waits"));
        dropped.push(next_request(&mut b).await.2);
    }
    assert!(ask(&others[0], b.id(), b"one too many").await.unwrap().is_err());
    // A member asks as ever.
    let member = ask(&a, b.id(), b"member");
    loop {
        if let SwarmEvent::Request { body, reply, .. } = b.events.recv().await.unwrap() {
            reply.send(body).unwrap();
            break;
        }
    }
    assert_eq!(member.await.unwrap().unwrap(), "member");
    // Large responses arrive. Without one, too, the permit is free again.
    reply.send(Bytes::from(vec![7; 1 << 20])).unwrap();
    assert_eq!(first.await.unwrap().unwrap().len(), 1 << 20);
    drop(dropped);
    for question in waiting {
        assert!(matches!(question.await.unwrap(), Err(RequestError::NoAnswer)));
    }
    for _ in 0..20 {
        let again = ask(&others[2], b.id(), b"again");
        let (_, body, reply) = next_request(&mut b).await;
        reply.send(body).unwrap();
        assert_eq!(again.await.unwrap().unwrap(), "again");
    }
    let long =
        others[0].handle.request(b.id(), Bytes::from(vec![0; REQUEST_BYTES_MAX + 1]), LIMIT).await;
    assert!(matches!(long, Err(RequestError::TooLarge { max: REQUEST_BYTES_MAX, .. })), "{long:?}");
    // It has no other way to be heard, and hears nothing.
    others[0].handle.send(b.id(), Bytes::from_static(b"not heard")).unwrap();
    others[0].handle.publish("t", Bytes::from_static(b"not heard")).unwrap();
    a.handle.publish("t", Bytes::from_static(b"news")).unwrap();
    while !matches!(b.events.recv().await.unwrap(), SwarmEvent::Gossip { body, .. } if body == "news")
    {
    }
    assert_eq!((others[0].handle.subscribers("t"), b.handle.stats().messages_received), (0, 0));
    assert_eq!(others[0].handle.connected(), [b.id()], "one connection for all of it");
}
