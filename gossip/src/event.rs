//! The types that pass between the swarm and the application: incoming events, the application's
//! answers to them, and the errors of sending.

use bytes::Bytes;
use libp2p::{Multiaddr, PeerId, gossipsub, request_response::ResponseChannel};

use crate::config::RESPONSE_BYTES_MAX;
use crate::handshake::HandshakeError;

/// An incoming message or a connection change that the swarm reports to the application.
#[derive(Debug)]
#[non_exhaustive]
pub enum SwarmEvent {
    /// A one-way message. Messages of one sender arrive in order; some may be lost.
    Message {
        /// The sender, as authenticated by the connection.
        from: PeerId,
        /// What was sent.
        body: Bytes,
    },
    /// A member's request.
    Request {
        /// The sender, as authenticated by the connection.
        from: PeerId,
        /// The request.
        body: Bytes,
        /// Sends the response. Dropping it unused fails the sender's request at once.
        reply: Responder,
    },
    /// A request from a peer that is not a committee member. At most
    /// [`crate::Limits::other_requests_max`] of one connection are outstanding at a time.
    OtherRequest {
        /// The sender, as authenticated by the connection.
        from: PeerId,
        /// The remote address of the connection. An IPv6 address is truncated to its /48 prefix.
        subnet: Option<std::net::IpAddr>,
        /// The request, at most [`crate::REQUEST_BYTES_MAX`] bytes.
        body: Bytes,
        /// Sends the response. Dropping it unused fails the sender's request at once.
        reply: Responder,
    },
    /// A gossiped message. It is forwarded to other peers only after [`crate::SwarmHandle::report`]
    /// accepts it. Our own messages do not come back.
    Gossip {
        /// The peer that passed it on, not the author.
        from: PeerId,
        /// One of [`crate::SwarmConfig::topics`].
        topic: String,
        /// The id under which the application reports its [`Validation`].
        id: GossipId,
        /// What was published.
        body: Bytes,
    },
    /// A member is connected. Its first messages may arrive shortly before this event.
    Connected(PeerId),
    /// The last connection to a member is gone. Peers of the address book are dialled again.
    Disconnected(PeerId),
    /// The swarm has started to listen on this address.
    Listening(Multiaddr),
    /// A handshake failed. For peers outside the address book, at most one failure per second is
    /// reported.
    Refused {
        /// The peer, as authenticated by the connection.
        peer: PeerId,
        /// Why the handshake failed.
        refusal: HandshakeError,
    },
}

impl SwarmEvent {
    pub(crate) fn body_bytes(&self) -> usize {
        match self {
            Self::Message { body, .. }
            | Self::Request { body, .. }
            | Self::OtherRequest { body, .. }
            | Self::Gossip { body, .. } => body.len(),
            _ => 0,
        }
    }
}

/// Identifies a gossiped message and the peer that delivered it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GossipId {
    pub(crate) message: gossipsub::MessageId,
    pub(crate) source: PeerId,
}

/// The application's decision on a gossiped message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Validation {
    /// The message is valid, so forward it.
    Accept,
    /// The message is invalid. Do not forward it, and lower the score of the peer that delivered
    /// it.
    Reject,
    /// The message is of no use, or its validity is unknown. Do not forward it, and penalize
    /// nobody.
    Ignore,
}

/// The means by which the application responds to a request, once.
pub struct Responder(Box<dyn FnOnce(Bytes) + Send + Sync>);

impl std::fmt::Debug for Responder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Responder")
    }
}

impl Responder {
    /// Creates a responder that passes the response to `respond`. Dropping the responder drops
    /// `respond`.
    pub fn new(respond: impl FnOnce(Bytes) + Send + Sync + 'static) -> Responder {
        Responder(Box::new(respond))
    }

    /// Sends the response. It is lost if the other side has given up.
    ///
    /// # Errors
    /// [`ReplyError`] if the body is above [`RESPONSE_BYTES_MAX`]; the other side then learns that
    /// there is no response.
    pub fn send(self, body: Bytes) -> Result<(), ReplyError> {
        if body.len() > RESPONSE_BYTES_MAX {
            return Err(ReplyError { got: body.len(), max: RESPONSE_BYTES_MAX });
        }
        (self.0)(body);
        Ok(())
    }
}

/// A response or validation on its way from the application to the swarm's task. The queue needs no
/// limit of its own, because each delivered request or gossip message gets at most one answer.
#[derive(Debug)]
pub(crate) enum Answer {
    Reply(ResponseChannel<Bytes>, Bytes),
    OtherReply(ResponseChannel<Bytes>, Bytes),
    Validation(GossipId, Validation),
}

/// A response too large to be sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("response of {got} bytes, at most {max} can be sent")]
pub struct ReplyError {
    /// The size of the body, in bytes.
    pub got: usize,
    /// [`RESPONSE_BYTES_MAX`].
    pub max: usize,
}

/// Why a one-way message was not queued.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SendError {
    /// The message is larger than [`crate::MESSAGE_BYTES_MAX`], or than the byte limit of a peer's
    /// send queue.
    #[error("message of {got} bytes, at most {max} can be sent")]
    TooLarge {
        /// The size of the body, in bytes.
        got: usize,
        /// The maximum size, in bytes.
        max: usize,
    },
    /// The peer is neither in the address book nor connected.
    #[error("peer {0} is neither known nor connected")]
    UnknownPeer(PeerId),
}

/// Why there is no response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RequestError {
    /// The request is larger than [`crate::REQUEST_BYTES_MAX`].
    #[error("request of {got} bytes, at most {max} can be sent")]
    TooLarge {
        /// The size of the body, in bytes.
        got: usize,
        /// The maximum size, in bytes.
        max: usize,
    },
    /// The peer is not connected. If it is in the address book, the swarm keeps dialling it.
    #[error("not connected")]
    NotConnected,
    /// The limit on requests in flight to this peer has been reached.
    #[error("too many requests under way to this peer")]
    Busy,
    /// No answer in time.
    #[error("no answer in time")]
    Timeout,
    /// The peer gave no answer, or the connection broke before it came.
    #[error("the peer did not answer")]
    NoAnswer,
    /// The peer does not support our protocol.
    #[error("the peer speaks another protocol")]
    WrongProtocol,
    /// This swarm has stopped.
    #[error("the swarm has stopped")]
    Stopped,
}

/// Why a message was not accepted for publishing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PublishError {
    /// The message is larger than [`crate::GOSSIP_BODY_BYTES_MAX`].
    #[error("gossip of {got} bytes, at most {max} can be published")]
    TooLarge {
        /// The size of the body, in bytes.
        got: usize,
        /// The maximum size, in bytes.
        max: usize,
    },
    /// Not one of this swarm's topics.
    #[error("not a topic of this swarm")]
    UnknownTopic,
    /// The swarm's queue is full, or it has stopped.
    #[error("the swarm's queue is full")]
    Full,
}
