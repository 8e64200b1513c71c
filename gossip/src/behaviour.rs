//! Builds the libp2p swarm, with a reason for every setting that differs from the default.

#![expect(
    unreachable_code,
    reason = "`NetworkBehaviour` derives arms for events that cannot occur"
)]

use std::{
    collections::HashMap,
    net::{SocketAddr, TcpListener},
    panic::AssertUnwindSafe,
    pin::Pin,
    sync::Arc,
    time::Duration,
};

use futures::FutureExt;
use libp2p::{
    Multiaddr, PeerId, StreamProtocol, Swarm,
    core::{Transport as _, muxing::StreamMuxerBox, transport::Boxed, upgrade::Version},
    gossipsub,
    multiaddr::Protocol,
    noise, ping, request_response,
    swarm::{self, Executor, NetworkBehaviour},
    tcp, yamux,
};
use tokio::sync::Notify;

use crate::codec::Codec;
use crate::config::{
    GOSSIP_BUFFER_BYTES, OTHER_PEER_REQUESTS_MAX, PROBE_TOPIC, SpawnError, SwarmConfig, TOPICS_MAX,
};
use crate::handle::Shared;
use crate::handshake::closing::PromptClose;
use crate::handshake::members_only::MembersOnly;
use crate::handshake::pending::LimitedHandshakes;
use crate::handshake::upgrade::{Handshake, Hello};
use crate::inbox::Inbox;
use crate::messages::{self, Parts, ReadingBudget};
use crate::traffic::Counted;

type TopicFilter = gossipsub::MaxCountSubscriptionFilter<gossipsub::WhitelistSubscriptionFilter>;
type Gossip = gossipsub::Behaviour<gossipsub::IdentityTransform, TopicFilter>;

/// The allowance for streams that the peer has already closed while our side is still open.
const STREAMS_SPARE: usize = 4;
/// The maximum number of streams that a non-member may open: two for pings, plus its requests and
/// the streams that are still closing. Each stream can buffer 256 KiB of unread data.
const OTHER_PEER_STREAMS_MAX: usize = 2 + 3 * OTHER_PEER_REQUESTS_MAX;
const HEARTBEAT: Duration = Duration::from_secs(1);
/// The most control data that a reader of gossip accepts in one frame, in bytes.
const CONTROL_BYTES_MAX: usize = 16 << 10;
/// How many message ids fit into such a frame. Each takes 34 bytes, and a KiB is left for the rest.
const CONTROL_IDS_MAX: usize = (CONTROL_BYTES_MAX - (1 << 10)) / 34;

#[derive(NetworkBehaviour)]
pub(crate) struct Behaviour {
    /// The protocols that only members may use.
    ///
    /// This field must come first, because it can deny a connection. A `request_response` behaviour
    /// placed before it would already have registered that connection and would never forget it.
    /// Requests routed to the connection would then be lost.
    pub(crate) member_protocols: MembersOnly<MemberProtocols>,
    pub(crate) ping: ping::Behaviour,
    pub(crate) other_exchange: request_response::Behaviour<Codec>,
}

#[derive(NetworkBehaviour)]
pub(crate) struct MemberProtocols {
    pub(crate) exchange: request_response::Behaviour<Codec>,
    pub(crate) gossip: Gossip,
    pub(crate) messages: messages::Behaviour,
}

/// An executor that spawns connection tasks on the current tokio runtime, and signals the `Notify`
/// if a task panics. Otherwise libp2p would consider that task's connection open forever, because
/// the task that should report the close is gone.
struct PanicReportingExecutor(Arc<Notify>);

impl Executor for PanicReportingExecutor {
    fn exec(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>) {
        let panicked = Arc::clone(&self.0);
        tokio::spawn(async move {
            if AssertUnwindSafe(task).catch_unwind().await.is_err() {
                panicked.notify_one();
            }
        });
    }
}

pub(crate) fn build(
    config: &SwarmConfig,
    panicked: Arc<Notify>,
    shared: &Arc<Shared>,
    inbox: &Inbox,
) -> Result<Swarm<Behaviour>, SpawnError> {
    let streams = streams_max(config);
    let settings = swarm::Config::with_executor(PanicReportingExecutor(panicked))
        // With the default of 10 s, the peers of a quiet network would keep disconnecting and
        // redialling.
        .with_idle_connection_timeout(Duration::from_secs(24 * 3_600))
        // The default is 128 streams, each with its own buffers. Honest peers name their protocol
        // at once, so they need only a few.
        .with_max_negotiating_inbound_streams(32)
        // A stream that offers a single protocol names it in its first bytes without waiting for
        // confirmation, which saves one round trip per request.
        .with_substream_upgrade_protocol_override(Version::V1Lazy);
    let peer = config.keypair.public().to_peer_id();
    let transport = transport(config, streams, shared)?;
    Ok(Swarm::new(transport, behaviour(config, streams, shared, inbox)?, peer, settings))
}

/// Builds the transport stack: TCP, Noise for encryption, our handshake, and Yamux for
/// multiplexing. `streams` is the limit on request streams per connection, from which the limit on
/// all streams of a member is derived.
pub(crate) fn transport(
    config: &SwarmConfig,
    streams: usize,
    shared: &Arc<Shared>,
) -> Result<Boxed<(PeerId, StreamMuxerBox)>, SpawnError> {
    let noise = noise::Config::new(&config.keypair)
        .map_err(|e| SpawnError::Config { reason: format!("noise: {e}") })?;
    let mut mux = yamux::Config::default();
    // The default of 512 streams is too many, because a peer can fill a 256 KiB window on each
    // stream before we read a byte.
    mux.set_max_num_streams(streams.saturating_mul(2).saturating_add(16));
    let mut mux_other = yamux::Config::default();
    mux_other.set_max_num_streams(OTHER_PEER_STREAMS_MAX);
    let handshake = Arc::new(Handshake {
        tag: config.network,
        admission: Arc::clone(&config.admission),
        shared: Arc::clone(shared),
        mux,
        mux_other,
    });
    // Disable Nagle's algorithm, which would delay a vote by up to 40 ms until the previous one is
    // acknowledged.
    let counting = Arc::clone(shared);
    let stack = tcp::tokio::Transport::new(tcp::Config::new().nodelay(true))
        .map(move |socket, _| Counted { socket, shared: counting })
        .upgrade(Version::V1Lazy)
        .authenticate(noise)
        .multiplex_ext(move |peer, point| Hello::new(Arc::clone(&handshake), peer, point))
        .timeout(config.limits.handshake_timeout)
        .boxed();
    Ok(LimitedHandshakes::new(stack, Arc::clone(shared))
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(PromptClose(muxer))))
        .boxed())
}

fn streams_max(config: &SwarmConfig) -> usize {
    let ours = config.limits.requests_per_peer_max;
    ours.saturating_mul(2).saturating_add(STREAMS_SPARE)
}

fn behaviour(
    config: &SwarmConfig,
    streams: usize,
    shared: &Arc<Shared>,
    inbox: &Inbox,
) -> Result<Behaviour, SpawnError> {
    let name = |suffix: &str| {
        StreamProtocol::try_from_owned(format!("{}/{suffix}", config.network.prefix()))
            .map_err(|e| SpawnError::Config { reason: format!("protocol `{suffix}`: {e}") })
    };
    let exchange = request_response::Behaviour::with_codec(
        Codec,
        [(name("exchange")?, request_response::ProtocolSupport::Full)],
        request_response::Config::default()
            .with_request_timeout(config.limits.stream_timeout)
            .with_max_concurrent_streams(streams),
    );
    let support = if config.ask_only {
        request_response::ProtocolSupport::Outbound
    } else {
        request_response::ProtocolSupport::Full
    };
    let other_exchange = request_response::Behaviour::with_codec(
        Codec,
        [(name("visit")?, support)],
        request_response::Config::default()
            .with_request_timeout(config.limits.stream_timeout)
            .with_max_concurrent_streams(OTHER_PEER_REQUESTS_MAX),
    );
    let ping = ping::Config::new()
        // Ping often, because it takes two lost pings to close a connection and redial. Until then,
        // even a link that has recovered stays silent until TCP's next retransmission, which can
        // take half a minute.
        .with_interval(Duration::from_secs(5))
        // The timeout is longer than the scheduling delay on a machine that is busy proving,
        // because a false alarm closes the connection.
        .with_timeout(Duration::from_secs(20));
    let messages = messages::Behaviour::new(Parts {
        protocol: name("messages")?,
        shared: Arc::clone(shared),
        inbox: inbox.clone(),
        reading: ReadingBudget::new(config.limits.reading_bytes_max),
        admission: Arc::clone(&config.admission),
        sender_budgets: Arc::default(),
    });
    let member_protocols = MemberProtocols { exchange, gossip: gossip(config)?, messages };
    let others_max = usize::try_from(config.limits.other_peers_max).unwrap_or(usize::MAX);
    let member_protocols = MembersOnly::new(
        member_protocols,
        Arc::clone(shared),
        Arc::clone(&config.admission),
        others_max,
        config.reserved_peers.clone(),
        config.ask_only,
    );
    Ok(Behaviour { member_protocols, ping: ping::Behaviour::new(ping), other_exchange })
}

fn gossip(config: &SwarmConfig) -> Result<Gossip, SpawnError> {
    if config.topics.len() > TOPICS_MAX {
        return Err(SpawnError::TooManyTopics { got: config.topics.len(), max: TOPICS_MAX });
    }
    let refused = |reason: String| SpawnError::Config { reason: format!("gossip: {reason}") };
    let settings = gossipsub::ConfigBuilder::default()
        .protocol_id_prefix(format!("{}/gossip", config.network.prefix()))
        // With the default of 5 s there would be no mesh, and so no forwarding, for the first five
        // seconds. A development network should be up sooner than that.
        .heartbeat_initial_delay(if config.loopback {
            Duration::from_millis(150)
        } else {
            HEARTBEAT
        })
        .heartbeat_interval(HEARTBEAT)
        // Gossipsub keeps a message for this many heartbeats, and the application can accept it
        // only during that time. So this gives the application 15 s to validate it. The default is
        // 5 s.
        .history_length(15)
        .history_gossip(3)
        // Payloads carry their own signatures, so a publisher's signature would cost a verification
        // per hop and prove nothing more.
        .validation_mode(gossipsub::ValidationMode::Anonymous)
        // By default, gossipsub would forward messages before the application has validated them.
        .validate_messages()
        // The default id is the source and sequence number, so the same header published by two
        // replicas would travel twice. Our id hashes the body and the topic, because equal bytes on
        // two topics are different messages.
        .message_id_fn(message_id)
        .max_transmit_size(GOSSIP_BUFFER_BYTES)
        .max_control_message_size(CONTROL_BYTES_MAX)
        // By default a sender lists up to 5,000 ids in a frame, which a reader refuses.
        .max_control_messages_sent(CONTROL_IDS_MAX)
        // The default mesh size of 6 (5 to 12) is meant for thousands of peers. Among 27 peers, a
        // mesh of four delivers every message for 40 % less CPU, and peers fetch any message that
        // the mesh misses when its id is announced. Flood publishing stays on, as by default:
        // without it, 27 freshly started swarms missed messages.
        .mesh_n(4)
        .mesh_n_low(3)
        .mesh_n_high(8)
        .mesh_outbound_min(1)
        // The default is 5,000 messages per connection. At 64 KiB each, a stalled peer could tie up
        // 320 MB.
        .connection_handler_queue_len(256)
        .build()
        .map_err(|e| refused(e.to_string()))?;
    let names = config.topics.iter().map(String::as_str).chain([PROBE_TOPIC]);
    let topics: Vec<gossipsub::IdentTopic> = names.map(gossipsub::IdentTopic::new).collect();
    // Ignore subscriptions to topics other than ours, so that peers cannot fill our tables with
    // them.
    let filter = gossipsub::MaxCountSubscriptionFilter {
        filter: gossipsub::WhitelistSubscriptionFilter(topics.iter().map(|t| t.hash()).collect()),
        max_subscribed_topics: TOPICS_MAX + 1,
        max_subscriptions_per_request: TOPICS_MAX + 1,
    };
    let mut gossip = Gossip::new_with_subscription_filter(
        gossipsub::MessageAuthenticity::Anonymous,
        settings,
        filter,
    )
    .map_err(|e| refused(e.to_owned()))?;
    gossip
        .with_peer_score(scores(&topics), gossipsub::PeerScoreThresholds::default())
        .map_err(refused)?;
    for topic in &topics {
        gossip.subscribe(topic).map_err(|e| refused(format!("topic {topic}: {e}")))?;
    }
    Ok(gossip)
}

/// Returns peer scoring parameters for low traffic among known peers. They penalize only behaviour
/// that an honest peer never shows.
fn scores(topics: &[gossipsub::IdentTopic]) -> gossipsub::PeerScoreParams {
    let topic = gossipsub::TopicScoreParams {
        topic_weight: 1.0,
        // A peer earns up to 3 points for five minutes in the mesh and up to 20 for delivering
        // messages first. That never outweighs two invalid messages.
        time_in_mesh_weight: 0.01,
        time_in_mesh_quantum: Duration::from_secs(1),
        time_in_mesh_cap: 300.0,
        first_message_deliveries_weight: 0.5,
        first_message_deliveries_decay: 0.9,
        first_message_deliveries_cap: 40.0,
        // The mesh delivery penalties expect a steady flow. On a topic with one message an epoch
        // they would punish every honest peer.
        mesh_message_deliveries_weight: 0.0,
        mesh_failure_penalty_weight: 0.0,
        // The penalty is quadratic, so a peer that sends two rejected messages within a minute is
        // ignored for a while.
        invalid_message_deliveries_weight: -30.0,
        invalid_message_deliveries_decay: 0.97,
        ..gossipsub::TopicScoreParams::default()
    };
    gossipsub::PeerScoreParams {
        topics: topics.iter().map(|name| (name.hash(), topic.clone())).collect::<HashMap<_, _>>(),
        topic_score_cap: 50.0,
        // By default, more than 10 peers on one address are penalized by −5 · s², where s is the
        // number of peers above 10. That defends against Sybil attacks, which our handshake already
        // prevents, and it would make gossipsub ignore all replicas on a machine that runs 15 of
        // them.
        ip_colocation_factor_weight: 0.0,
        // An honest peer on a busy machine sometimes fails to deliver a message that it announced,
        // so penalize only repeated failures.
        behaviour_penalty_threshold: 6.0,
        ..gossipsub::PeerScoreParams::default()
    }
}

fn message_id(message: &gossipsub::Message) -> gossipsub::MessageId {
    let mut hasher = blake3::Hasher::new_derive_key("smt-node 2026 gossip message id v1");
    let topic = message.topic.as_str().as_bytes();
    hasher.update(&u64::try_from(topic.len()).unwrap_or(u64::MAX).to_le_bytes());
    hasher.update(topic);
    hasher.update(&message.data);
    gossipsub::MessageId::from(hasher.finalize().as_bytes().to_vec())
}

/// Fails if the port is in use. libp2p sets SO_REUSEPORT, so two nodes with the same configuration
/// would silently share the port and get half of the connections each. Binding a plain socket
/// detects the conflict.
pub(crate) fn check_port_free(addr: &Multiaddr) -> Result<(), SpawnError> {
    let mut parts = addr.iter();
    let ip = match parts.next() {
        Some(Protocol::Ip4(ip)) => ip.into(),
        Some(Protocol::Ip6(ip)) => ip.into(),
        _ => return Ok(()),
    };
    // Port 0 needs no check, because the system then chooses a free port.
    let Some(Protocol::Tcp(port @ 1..)) = parts.next() else {
        return Ok(());
    };
    match TcpListener::bind(SocketAddr::new(ip, port)) {
        Ok(_) => Ok(()),
        Err(source) => Err(listen_error(addr, source)),
    }
}

pub(crate) fn listen_error(addr: &Multiaddr, source: std::io::Error) -> SpawnError {
    let addr = addr.clone();
    if source.kind() == std::io::ErrorKind::AddrInUse {
        SpawnError::PortInUse { addr }
    } else {
        SpawnError::Listen { addr, source }
    }
}
