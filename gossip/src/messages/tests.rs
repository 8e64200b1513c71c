//! Messages on scripted streams, between whole swarms, and from a peer that writes whatever it
//! likes.

use std::{io, sync::Arc, time::Duration};

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt};
use libp2p::{
    PeerId, StreamProtocol,
    swarm::dial_opts::{DialOpts, PeerCondition},
};
use tokio::{sync::oneshot, time::sleep};

use super::{Parts, header::Header, inbound};
use crate::config::{Limits, MESSAGE_BYTES_MAX};
use crate::handle::Shared;
use crate::handshake::{Admission, Challenge, PeerRole};
use crate::inbox::Inbox;
use crate::messages::ReadingBudget;
use crate::tests::{Claim, Node, config, pair, start, until};

pub(crate) mod raw;

use raw::Raw;

const BACKLOG_AGE: Duration = Duration::from_millis(500);

/// A message of `size` bytes that begins with its number.
fn numbered(n: u32, size: usize) -> Bytes {
    let mut body = vec![0; size.max(4)];
    body[..4].copy_from_slice(&n.to_le_bytes());
    Bytes::from(body)
}

fn number(body: &[u8]) -> u32 {
    u32::from_le_bytes(body[..4].try_into().unwrap())
}

pub(crate) fn encoded(written_ms: u64, body: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    Header::new(body.len(), Duration::from_millis(written_ms)).encode(&mut out);
    [&out, body].concat()
}

/// Receives pieces of a stream, each after a pause in milliseconds, with time limits of 1 s and a
/// reading budget of 1 MiB. Returns the sizes of the messages that were delivered, and why the
/// stream ended.
async fn received(pieces: Vec<(u64, Vec<u8>)>) -> (Vec<usize>, io::ErrorKind) {
    let second = Duration::from_secs(1);
    let limits = Limits { backlog_age_max: second, stream_timeout: second, ..Limits::default() };
    let (inbox, mut events) = Inbox::new(&limits, Arc::new(Claim("member")));
    let shared = Arc::new(Shared::new(PeerId::random(), Vec::new(), false, limits));
    let parts = Parts {
        protocol: StreamProtocol::new("/test"),
        shared,
        inbox,
        reading: ReadingBudget::new(1 << 20),
        admission: Arc::new(Claim("member")),
        sender_budgets: Arc::default(),
    };
    let stream = futures::stream::iter(pieces).then(|(pause_ms, bytes)| async move {
        sleep(Duration::from_millis(pause_ms)).await;
        io::Result::Ok(bytes)
    });
    let Err(error) =
        inbound::receive(stream.boxed().into_async_read(), PeerId::random(), &parts).await;
    assert!(parts.reading.budget(1 << 20).is_ok(), "the budget is given back");
    (
        std::iter::from_fn(|| events.try_recv()).map(|event| event.body_bytes()).collect(),
        error.kind(),
    )
}

#[tokio::test]
async fn a_stall_ends_the_stream_and_a_short_delay_does_not() {
    let after = |pause_ms| {
        received(vec![
            (0, encoded(0, b"")),
            (pause_ms, encoded(100, b"a")),
            (0, encoded(200, b"bb")),
        ])
    };
    assert_eq!(after(200).await, (vec![0, 1, 2], io::ErrorKind::UnexpectedEof));
    assert_eq!(after(1_500).await, (vec![0], io::ErrorKind::TimedOut));
    assert_eq!(
        received(vec![(1_500, encoded(100, b"first"))]).await,
        (vec![], io::ErrorKind::TimedOut)
    );
}

#[tokio::test]
async fn silence_and_clock_drift_are_no_stall() {
    let mut pieces = vec![(1_500, encoded(1_500, b"after a silence"))];
    // The sender's clock loses more than the time limit in all, and wraps around meanwhile.
    pieces.extend((0..15).map(|n| (100, encoded(u64::from(u32::MAX) - 50 + 10 * n, b"a"))));
    assert_eq!(received(pieces).await.0.len(), 16);
}

#[tokio::test]
async fn a_slow_link_delivers_large_and_small_messages() {
    // All is written at once, and the large message alone takes longer than both time limits.
    let sizes = [vec![1 << 20], vec![1_000; 500]].concat();
    let bytes: Vec<u8> = sizes.iter().flat_map(|size| encoded(0, &vec![7; *size])).collect();
    let pieces = bytes.chunks(16 << 10).map(|piece| (20, piece.to_vec()));
    assert_eq!(received(pieces.collect()).await.0, sizes);
}

#[tokio::test]
async fn a_message_that_stays_incomplete_times_out() {
    let mut begun = encoded(0, &vec![7; 1 << 20]);
    let rest = begun.split_off(100);
    assert_eq!(received(vec![(0, begun), (1_500, rest)]).await, (vec![], io::ErrorKind::TimedOut));
}

#[tokio::test]
async fn a_message_beyond_the_budget_is_skipped_and_one_beyond_the_limit_ends_the_stream() {
    let before_small =
        |size| received(vec![(0, encoded(0, &vec![7; size])), (0, encoded(0, b"a"))]);
    assert_eq!(before_small(MESSAGE_BYTES_MAX - 1).await, (vec![1], io::ErrorKind::UnexpectedEof));
    assert_eq!(before_small(MESSAGE_BYTES_MAX + 1).await, (vec![], io::ErrorKind::InvalidData));
}

/// Treats the listed peers as partners.
#[derive(Debug)]
struct Partners([PeerId; 2]);

impl Admission for Partners {
    fn introduce(&self, _: &Challenge) -> Vec<u8> {
        Vec::new()
    }

    fn judge(&self, _: &Challenge, _: &[u8]) -> Result<PeerRole, String> {
        Ok(PeerRole::Other)
    }

    fn sender_number(&self, peer: PeerId) -> Option<usize> {
        self.0.iter().position(|partner| *partner == peer)
    }
}

fn with_partners(partners: [PeerId; 2]) -> (Parts, crate::EventReceiver) {
    let admission = Arc::new(Partners(partners));
    let limits = Limits { inbox_bytes_max: 2 * MESSAGE_BYTES_MAX, ..config(1, &[]).limits };
    let (inbox, events) = Inbox::new(&limits, admission.clone());
    let parts = Parts {
        protocol: StreamProtocol::new("/test"),
        shared: Arc::new(Shared::new(PeerId::random(), Vec::new(), false, limits)),
        inbox,
        reading: ReadingBudget::new(2 * MESSAGE_BYTES_MAX),
        admission,
        sender_budgets: Arc::default(),
    };
    (parts, events)
}

#[tokio::test]
async fn a_partners_largest_message_passes_the_floods_of_others() {
    let (honest, faulty) = (PeerId::random(), PeerId::random());
    let (parts, mut events) = with_partners([honest, faulty]);
    let flood = encoded(0, &[]).repeat(2_000);
    let largest = encoded(0, &vec![7; MESSAGE_BYTES_MAX]);
    for (from, bytes) in [(faulty, &flood), (PeerId::random(), &flood), (honest, &largest)] {
        let idle = async {
            for _ in 0..100 {
                tokio::task::yield_now().await;
            }
        };
        let is_read = tokio::select! {
            _ = inbound::receive(bytes.as_slice(), from, &parts) => true,
            () = idle => false,
        };
        assert_eq!(is_read, from == honest, "only a flood has to wait for room");
    }
    let ahead = std::iter::from_fn(|| events.try_recv()).position(|event| event.body_bytes() > 0);
    assert_eq!(ahead, Some(2 * 128), "it waits for one round of each flood");
}

#[tokio::test]
async fn a_partners_large_messages_arrive_while_another_holds_all_the_memory_it_can() {
    let (honest, faulty) = (PeerId::random(), PeerId::random());
    let (parts, mut events) = with_partners([honest, faulty]);
    let held: Vec<_> =
        (0..9).filter_map(|_| parts.budget(faulty, MESSAGE_BYTES_MAX).ok()).collect();
    assert_eq!(held.len(), 3, "it gets only the shared budget and its own");
    let bytes = encoded(0, &vec![7; MESSAGE_BYTES_MAX]).repeat(2);
    for (from, delivered) in [(honest, 2), (faulty, 0), (PeerId::random(), 0)] {
        let Err(error) = inbound::receive(bytes.as_slice(), from, &parts).await;
        assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
        assert_eq!(std::iter::from_fn(|| events.try_recv()).count(), delivered);
    }
}

#[tokio::test]
async fn a_receiver_that_has_stalled_gets_new_messages_instead_of_the_backlog() {
    let mut slow = config(2, &[]);
    slow.limits.inbox_count_max = 16;
    slow.limits.backlog_age_max = BACKLOG_AGE;
    let (a, mut b) = (start(config(1, &[])).await, start(slow).await);
    a.connect(&b).await;
    // These are more than Yamux buffers, so most of them stay in the outbox.
    a.handle.send_all(b.id(), (0..4_000).map(|n| numbered(n, 1 << 10)).collect()).unwrap();
    sleep(BACKLOG_AGE * 2).await;
    let mut stale = 0;
    until("the outbox is cleared", || {
        stale += std::iter::from_fn(|| b.events.try_recv()).count();
        a.handle.stats().messages_expired > 0
    })
    .await;
    assert!(stale < 20, "{stale} events are more than the inbox held");
    a.handle.send(b.id(), Bytes::from_static(b"fresh")).unwrap();
    assert_eq!(b.message().await.1, "fresh");
    assert_eq!(a.handle.connected(), [b.id()]);
}

#[tokio::test]
async fn a_new_connection_carries_recent_messages_and_no_old_ones() {
    let mut sender = config(1, &[]);
    sender.limits.backlog_age_max = Duration::from_secs(60);
    let (a, mut b) = (start(sender).await, start(config(2, &[])).await);
    let long_ago = std::time::Instant::now() - Duration::from_secs(61);
    a.handle.shared.outbox(b.id()).push(long_ago, vec![Bytes::from_static(b"old")]);
    a.handle.visit(b.id(), vec![b.entry().addr]);
    a.handle.send(b.id(), Bytes::from_static(b"recent")).unwrap();
    assert_eq!(b.message().await.1, "recent");
    assert_eq!(a.handle.stats().messages_expired, 1);
}

#[tokio::test]
async fn two_connections_keep_the_order_and_the_older_one_takes_over() {
    let (mut a, mut b) = pair().await;
    let options =
        DialOpts::peer_id(b.id()).condition(PeerCondition::Always).addresses(vec![b.entry().addr]);
    let options = options.allocate_new_port().build();
    let second = options.connection_id();
    a.swarm(move |swarm| swarm.dial(options).unwrap()).await;
    for expected in [2, 1] {
        while connections(&a).await != expected || connections(&b).await != expected {
            sleep(Duration::from_millis(5)).await;
        }
        for n in 0..2_000 {
            a.handle.send(b.id(), numbered(n, 500)).unwrap();
            b.handle.send(a.id(), numbered(n, 500)).unwrap();
        }
        for n in 0..2_000 {
            assert_eq!((number(&a.message().await.1), number(&b.message().await.1)), (n, n));
        }
        a.swarm(move |swarm| assert_eq!(swarm.close_connection(second), expected == 2)).await;
    }
}

pub(crate) async fn connections(node: &Node) -> u32 {
    let (tell, told) = oneshot::channel();
    node.swarm(move |swarm| {
        tell.send(swarm.network_info().connection_counters().num_established()).unwrap()
    })
    .await;
    told.await.unwrap()
}

#[tokio::test]
async fn streams_of_a_hostile_peer_are_cut_and_harm_nobody() {
    let (a, mut b) = pair().await;
    let raw = Raw::dial(3, &b.entry()).await;
    let whole = encoded(0, b"one");
    let hostile: [&[u8]; 4] = [
        &[255; 64],                    // a length above all bounds
        &[1, 0, 64, 0, 0, 0, 0, 0, 1], // just above
        &whole[..5],                   // the stream ends within a header
        &whole[..9],                   // and within a body
    ];
    for bytes in hostile {
        raw.write(bytes).await;
    }
    // Of many streams that stay open with half a message, only the last one is kept.
    for _ in 0..300 {
        raw.leave(&whole[..9]);
    }
    // That connection may have ended, so the next peer sends the whole message.
    let raw = Raw::dial(4, &b.entry()).await;
    raw.write(&whole).await;
    assert_eq!(b.message().await, (raw.id, Bytes::from("one")));
    a.handle.send(b.id(), Bytes::from_static(b"unharmed")).unwrap();
    assert_eq!(b.message().await.1, "unharmed");
    assert_eq!((b.handle.stats().restarts, b.handle.stats().messages_received), (0, 2));
}
