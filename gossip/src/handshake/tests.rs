//! Handshakes over real sockets, and whole swarms with peers that are no members.

use std::{future::poll_fn, io, sync::Arc, task::Poll, time::Duration};

use bytes::Bytes;
use futures::{AsyncReadExt, AsyncWriteExt};
use libp2p::{
    core::{
        Endpoint, Transport as _,
        muxing::StreamMuxerExt as _,
        transport::{DialOpts, ListenerId, PortUse},
    },
    tcp::tokio::TcpStream,
};

use super::{super::tests::*, hello::HelloError, *};
use crate::behaviour::transport;
use crate::handle::Shared;
use crate::messages::tests::raw::Raw;
use crate::messages::tests::{connections, encoded};
use crate::{OTHER_PEER_REQUESTS_MAX, PeerAddr, SwarmConfig, SwarmEvent};

mod members;
mod other_peers;

/// The configuration of a peer that is no member.
fn other(seed: u8) -> SwarmConfig {
    SwarmConfig { admission: Arc::new(Claim("")), ..config(seed, &["t"]) }
}

/// The two ends of a connection.
async fn sockets() -> (TcpStream, TcpStream) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let dialled = tokio::net::TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    (TcpStream(listener.accept().await.unwrap().0), TcpStream(dialled))
}

/// Proves by repeating the challenge, and judges by comparing.
#[derive(Debug)]
struct Echo;

fn bytes_of(challenge: &Challenge) -> Vec<u8> {
    [challenge.speaker.to_bytes(), challenge.listener.to_bytes(), challenge.nonce.to_vec()].concat()
}

impl Admission for Echo {
    fn introduce(&self, challenge: &Challenge) -> Vec<u8> {
        bytes_of(challenge)
    }

    fn judge(&self, challenge: &Challenge, proof: &[u8]) -> Result<PeerRole, String> {
        if proof == bytes_of(challenge) {
            Ok(PeerRole::Member(Vec::new()))
        } else {
            Err("another challenge".to_owned())
        }
    }
}

/// What one side makes of a peer that sends `bytes` and then no more.
async fn answer_to(bytes: &[u8]) -> Result<Greeted, HelloError> {
    let (mut ours, mut theirs) = sockets().await;
    theirs.write_all(bytes).await.unwrap();
    theirs.close().await.unwrap();
    let (local, peer) = (PeerId::random(), PeerId::random());
    let end = hello::exchange(&mut ours, &network(), &Claim("member"), local, peer).await;
    drop(ours);
    let mut said = Vec::new();
    // A reset is an end too.
    drop(theirs.read_to_end(&mut said).await);
    assert!(said.len() <= 72 + 2 + PROOF_BYTES_MAX);
    end
}

#[tokio::test]
async fn each_side_proves_over_the_others_nonce_and_both_ids() {
    let (a, b) = (PeerId::random(), PeerId::random());
    for (says, believes, fits) in [(a, a, true), (a, PeerId::random(), false)] {
        let (mut left, mut right) = sockets().await;
        let tag = network();
        let one = hello::exchange(&mut left, &tag, &Echo, says, b);
        let two = hello::exchange(&mut right, &tag, &Echo, b, believes);
        let (one, two) = tokio::join!(one, two);
        assert_eq!(
            [&one, &two]
                .iter()
                .all(|end| matches!(end, Ok(Greeted { role: PeerRole::Member(_), .. }))),
            fits
        );
        if !fits {
            // It proved to be another than the connection says.
            assert!(matches!(two, Err(HelloError::Refused(HandshakeError::Proof(_)))));
        }
    }
}

#[tokio::test]
async fn every_cut_and_every_false_part_of_a_hello_is_refused() {
    let tag = network();
    let mut good = tag.newest.to_le_bytes().to_vec();
    good.extend(tag.network.to_le_bytes());
    good.extend(tag.genesis);
    good.extend([9; NONCE_BYTES]);
    good.extend(tag.oldest.to_le_bytes());
    let hello = good.len();
    good.extend(6u16.to_le_bytes());
    good.extend(b"member");
    assert!(matches!(answer_to(&good).await, Ok(Greeted { role: PeerRole::Member(_), .. })));
    for end in 0..good.len() {
        let error = answer_to(&good[..end]).await.unwrap_err();
        assert!(
            matches!(&error, HelloError::Io(error) if error.kind() == io::ErrorKind::UnexpectedEof),
            "{end}: {error}"
        );
    }
    for at in 2..38 {
        let mut bad = good.clone();
        bad[at] ^= 1;
        let refusal = match answer_to(&bad).await {
            Err(HelloError::Refused(refusal)) => refusal,
            other => panic!("byte {at}: {other:?}"),
        };
        assert!(
            matches!(refusal, HandshakeError::OtherNetwork { theirs, ours } if theirs != ours && ours == tag)
        );
    }
    // We speak version 1: it has to be among those of the peer.
    for (oldest, newest, fits) in
        [(1, 1, true), (0, 2, true), (1, 9, true), (2, 9, false), (0, 0, false), (2, 0, false)]
    {
        let mut other = good.clone();
        other[..2].copy_from_slice(&u16::to_le_bytes(newest));
        other[hello - 2..hello].copy_from_slice(&u16::to_le_bytes(oldest));
        match answer_to(&other).await {
            Ok(greeted) => assert!(fits && greeted.version == 1, "{oldest} to {newest}"),
            Err(HelloError::Refused(HandshakeError::OtherVersion { .. })) => {
                assert!(!fits, "{oldest} to {newest}")
            }
            other => panic!("{oldest} to {newest}: {other:?}"),
        }
    }
    let mut long = good[..hello].to_vec();
    long.extend((PROOF_BYTES_MAX as u16 + 1).to_le_bytes());
    long.extend(vec![0; PROOF_BYTES_MAX + 1]);
    assert!(matches!(answer_to(&long).await, Err(HelloError::Refused(HandshakeError::Proof(_)))));
    let mut liar = good[..hello].to_vec();
    liar.extend(4u16.to_le_bytes());
    liar.extend(b"king");
    assert!(matches!(answer_to(&liar).await, Err(HelloError::Refused(HandshakeError::Proof(_)))));
}

#[tokio::test]
async fn who_proves_nothing_true_is_disconnected_and_dialled_seldom() {
    let liar = SwarmConfig { admission: Arc::new(Claim("king")), ..config(2, &[]) };
    let (mut a, b) = (start(config(1, &[])).await, start(liar).await);
    a.handle.add_peer(b.entry());
    let (peer, refusal) = a.refusal().await;
    assert_eq!((peer, refusal), (b.id(), HandshakeError::Proof("unknown claim".to_owned())));
    until("hung up", || a.handle.connected().is_empty() && b.handle.connected().is_empty()).await;
    // With the shortest back-off there would be dozens.
    let before = a.handle.stats().hellos_refused;
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert!(a.handle.stats().hellos_refused <= before + 2);
}

/// The inbox holds four events only, so events of other peers would be noticed.
#[tokio::test]
async fn nothing_that_other_peers_send_reaches_the_application() {
    let mut tight = config(2, &["t"]);
    tight.limits.inbox_count_max = 4;
    let (a, mut b) = (start(config(1, &["t"])).await, start(tight).await);
    a.handle.add_peer(b.entry());
    until("gossip", || a.handle.subscribers("t") == 1 && b.handle.subscribers("t") == 1).await;
    while b.events.try_recv().is_some() {}
    let whole = encoded(0, b"one");
    for seed in 10..20 {
        let raw = Raw::other_peer(seed, &b.entry()).await;
        raw.write(&whole).await;
        for _ in 0..20 {
            raw.leave(&whole);
        }
        let other = start(other(seed + 10)).await;
        other.connect(&b).await;
        other.handle.send(b.id(), Bytes::from_static(b"not heard")).unwrap();
        other.handle.publish("t", Bytes::from_static(b"not heard")).unwrap();
        let asked = other.handle.request(b.id(), Bytes::new(), Duration::from_secs(1)).await;
        assert!(asked.is_err(), "{asked:?}");
        if seed == 19 {
            assert_eq!(other.handle.subscribers("t"), 0, "it is told of no topic");
        }
    }
    assert!(b.events.try_recv().is_none(), "nothing of other peers reaches the application");
    assert_eq!(b.handle.stats().messages_received, 0);
    assert_eq!(b.handle.connected(), [a.id()]);
    // Members are heard as ever.
    a.handle.send(b.id(), Bytes::from_static(b"heard")).unwrap();
    assert_eq!(b.message().await.1, "heard");
    // Gossip is dropped while its sender's portion of the inbox is full.
    for turn in 0u8.. {
        a.handle.publish("t", Bytes::from(vec![turn])).unwrap();
        let heard =
            async { while !matches!(b.events.recv().await.unwrap(), SwarmEvent::Gossip { .. }) {} };
        if tokio::time::timeout(Duration::from_secs(1), heard).await.is_ok() {
            break;
        }
        assert!(turn < 30, "gossip of a member is never heard");
    }
    // So are questions, and their askers are told.
    let (asker, to) = (a.handle.clone(), b.handle.local_peer());
    let asked = tokio::spawn(async move {
        for _ in 0..100 {
            if let Ok(answer) = asker.request(to, Bytes::new(), Duration::from_secs(5)).await {
                return answer;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("a member's question is never answered");
    });
    let answered = async {
        while let Some(event) = b.events.recv().await {
            if let SwarmEvent::Request { reply, .. } = event {
                reply.send(Bytes::from_static(b"answer")).unwrap();
                break;
            }
        }
    };
    tokio::time::timeout(LIMIT, answered).await.expect("a member's question arrives");
    assert_eq!(asked.await.unwrap(), "answer");
}

#[tokio::test]
async fn excess_other_peers_are_disconnected_and_no_member() {
    let mut small = config(2, &[]);
    small.limits.other_peers_max = 2;
    let b = start(small).await;
    let mut others = Vec::new();
    for seed in 10..15 {
        let other = start(other(seed)).await;
        other.connect(&b).await;
        others.push(other);
    }
    let mut members = Vec::new();
    for seed in 20..25 {
        let member = start(config(seed, &[])).await;
        member.handle.add_peer(b.entry());
        members.push(member);
    }
    until("members are in", || b.handle.connected().len() == 5).await;
    // Those who had to leave come back and back again, so any two of them are there.
    let start = std::time::Instant::now();
    while connections(&b).await > 7 {
        assert!(start.elapsed() < LIMIT, "other peers stay above their bound");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    assert_eq!(b.handle.connected().len(), 5);
}

/// Sockets from `host` that say nothing.
async fn silent(host: [u8; 4], to: &Multiaddr, count: usize) -> Vec<tokio::net::TcpStream> {
    let port: u16 = to.to_string().rsplit('/').next().unwrap().parse().unwrap();
    let mut sockets = Vec::new();
    for _ in 0..count {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind((host, 0).into()).unwrap();
        sockets.push(socket.connect(([127, 0, 0, 1], port).into()).await.unwrap());
    }
    sockets
}

/// Far more silent sockets than may be in their handshake, all from one address.
#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's loopback addresses")]
async fn silent_sockets_of_one_address_keep_nobody_else_out() {
    let mut small = config(2, &[]);
    small.limits.pending_max = 40;
    small.limits.pending_per_address_max = 16;
    // The members must not get in merely because the silent sockets have timed out.
    small.limits.handshake_timeout = NEVER;
    let b = start(small).await;
    let to = b.handle.listen_addr().clone();
    let crowd = silent([127, 0, 0, 2], &to, 100).await;
    let mut members = Vec::new();
    for seed in 20..25 {
        let member = start(config(seed, &[])).await;
        member.handle.add_peer(b.entry());
        members.push(member);
    }
    until("members are in", || b.handle.connected().len() == 5).await;
    // Those above the bound were disconnected at once.
    let mut open = 0;
    for mut socket in crowd {
        let mut said = [0; 64];
        let read = tokio::io::AsyncReadExt::read(&mut socket, &mut said);
        match tokio::time::timeout(Duration::from_millis(5), read).await {
            Ok(Ok(0) | Err(_)) => {}
            _ => open += 1,
        }
    }
    assert!((1..=16).contains(&open), "{open} are waited for");
}

/// The bounds are reached, from several addresses. The member's address is in the book, though
/// nobody answers there.
#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's loopback addresses")]
async fn a_known_address_may_always_begin_a_handshake() {
    let mut small = config(2, &[]);
    small.limits.pending_max = 8;
    small.limits.pending_per_address_max = 4;
    // The member must not get in merely because the silent sockets have timed out.
    small.limits.handshake_timeout = NEVER;
    let b = start(small).await;
    let to = b.handle.listen_addr().clone();
    let _crowd = (silent([127, 0, 0, 2], &to, 6).await, silent([127, 0, 0, 3], &to, 6).await);
    let member = start(config(3, &[])).await;
    b.handle
        .add_peer(PeerAddr { peer: member.id(), addr: "/ip4/127.0.0.1/tcp/1".parse().unwrap() });
    member.handle.add_peer(b.entry());
    until("the member is in", || b.handle.connected() == [member.id()]).await;
}

#[tokio::test]
async fn silent_sockets_of_many_addresses_keep_no_unknown_peer_out() {
    let mut small = config(2, &[]);
    small.limits.pending_max = 8;
    // The follower must not get in merely because the silent sockets have timed out.
    small.limits.handshake_timeout = NEVER;
    let b = start(small).await;
    let mut crowd = Vec::new();
    for network in 1..=8 {
        crowd.extend(silent([127, network, 0, 1], b.handle.listen_addr(), 1).await);
    }
    start(other(3)).await.connect(&b).await;
    let mut said = Vec::new();
    let closed = tokio::io::AsyncReadExt::read_to_end(&mut crowd[0], &mut said);
    assert!(tokio::time::timeout(LIMIT, closed).await.is_ok(), "the oldest socket has made room");
}

#[tokio::test]
async fn a_peer_that_reads_nothing_cannot_keep_a_connection_from_closing() {
    use futures::{FutureExt as _, StreamExt as _};
    let [mut ours, mut theirs] = [1, 2].map(|seed| {
        let config = config(seed, &[]);
        let id = config.keypair.public().to_peer_id();
        let shared = Arc::new(Shared::new(id, Vec::new(), false, config.limits.clone()));
        transport(&config, 1_000, &shared).unwrap()
    });
    ours.listen_on(ListenerId::next(), "/ip4/127.0.0.1/tcp/0".parse().unwrap()).unwrap();
    let addr = ours.next().await.unwrap().into_new_address().unwrap();
    let options = DialOpts { role: Endpoint::Dialer, port_use: PortUse::New };
    let accept = async { ours.next().await.unwrap().into_incoming().unwrap().0.await };
    let (accepted, dialled) = tokio::join!(accept, theirs.dial(addr, options).unwrap());
    let ((_, mut muxer), _never_read) = (accepted.unwrap(), dialled.unwrap());
    // Queue 16 MiB, which is more than the buffers of both sockets hold.
    let (mut streams, bytes) = (Vec::new(), vec![0; 128 << 10]);
    for _ in 0..128 {
        let mut stream = poll_fn(|cx| muxer.poll_outbound_unpin(cx)).await.unwrap();
        stream.write_all(&bytes).now_or_never().unwrap().unwrap();
        streams.push(stream);
    }
    let closed = poll_fn(|cx| muxer.poll_close_unpin(cx));
    tokio::time::timeout(LIMIT, closed).await.expect("the connection closes").unwrap();
}

/// Opens a few more streams than a non-member may, without naming a protocol. Returns whether the
/// peer disconnects within `limit`.
async fn is_disconnected(word: &'static str, seed: u8, to: &PeerAddr, limit: Duration) -> bool {
    let config = SwarmConfig { admission: Arc::new(Claim(word)), ..config(seed, &[]) };
    let shared = Arc::new(Shared::new(
        config.keypair.public().to_peer_id(),
        Vec::new(),
        false,
        config.limits.clone(),
    ));
    let mut transport = transport(&config, 1_000, &shared).unwrap();
    let options = DialOpts { role: Endpoint::Dialer, port_use: PortUse::New };
    let (_, mut muxer) = transport.dial(to.addr.clone(), options).unwrap().await.unwrap();
    let mut streams = Vec::new();
    for _ in 0..4 * OTHER_PEER_REQUESTS_MAX {
        let Ok(mut stream) = poll_fn(|cx| muxer.poll_outbound_unpin(cx)).await else { return true };
        stream.write_all(&[19]).await.unwrap();
        streams.push(stream);
    }
    let end = poll_fn(|cx| {
        // Streams of the other side are let go of.
        while let Poll::Ready(stream) = muxer.poll_inbound_unpin(cx) {
            if stream.is_err() {
                return Poll::Ready(());
            }
        }
        muxer.poll_unpin(cx).map(|event| assert!(event.is_err(), "an address changed"))
    });
    tokio::time::timeout(limit, end).await.is_ok()
}

#[tokio::test]
async fn another_peer_has_few_streams_and_a_member_many() {
    let b = start(config(2, &[])).await;
    let to = b.entry();
    // Neither peer answers pings, so both are disconnected in the end. The non-member connects
    // later, so only the limit on streams can make it the first to go.
    let other_peer = async {
        tokio::time::sleep(Duration::from_secs(1)).await;
        is_disconnected("", 9, &to, LIMIT).await
    };
    tokio::select! {
        is_gone = other_peer => assert!(is_gone),
        _ = is_disconnected("member", 10, &to, NEVER) => panic!("the member has gone first"),
    }
}

#[tokio::test]
#[ignore = "asserts a time: scripts/test release"]
async fn timed_another_peer_with_many_streams_is_disconnected_at_once() {
    let b = start(config(2, &[])).await;
    assert!(is_disconnected("", 9, &b.entry(), Duration::from_secs(2)).await);
}

/// Dozens of peers of another network connect: the application hears of one a second.
#[tokio::test]
async fn failed_handshakes_of_unknown_peers_are_reported_once_a_second() {
    let mut b = start(config(2, &[])).await;
    let (mut unknown, begin) = (Vec::new(), std::time::Instant::now());
    for seed in 30..60 {
        let network = NetworkTag { network: 8, ..network() };
        let peer = start(SwarmConfig { network, ..config(seed, &[]) }).await;
        peer.handle.add_peer(b.entry());
        unknown.push(peer);
    }
    until("all are refused", || b.handle.stats().hellos_refused >= 30).await;
    let most = 3 + begin.elapsed().as_secs();
    let mut told = 0;
    while let Some(event) = b.events.try_recv() {
        told += u64::from(matches!(event, SwarmEvent::Refused { .. }));
    }
    assert!((1..=most).contains(&told), "{told} of {}", b.handle.stats().hellos_refused);
}
