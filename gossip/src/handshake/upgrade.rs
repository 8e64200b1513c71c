//! The hello as part of a connection's upgrade: after Noise, before Yamux.

use std::{future::Future, iter, pin::Pin, sync::Arc};

use futures::{AsyncRead, AsyncWrite};
use libp2p::{
    Multiaddr, PeerId,
    core::{
        ConnectedPoint, UpgradeInfo,
        upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade},
    },
    yamux,
};

use super::{
    Admission, NetworkTag, PeerRole,
    guard::{Allowance, Guarded},
    hello::{self, HelloError},
};
use crate::handle::{Shared, count};

/// One name for all networks and versions, so that peers of different ones still exchange hellos
/// and learn of the difference.
pub(crate) const NAME: &str = "/smt/hello/1";

/// For a member. Eight requests at a time, each on its own stream and answered within a
/// millisecond, make some thousand streams a second.
const MEMBER: Allowance = Allowance { per_second: 50_000, at_once: 50_000, of_data: false };
/// For another peer: enough for 400 requests a second. A response of 8 MiB takes some 60 window
/// frames, and a request counts a dozen.
const OTHER_PEER: Allowance = Allowance { per_second: 5_000, at_once: 10_000, of_data: true };

/// What all handshakes of a swarm need.
#[derive(Debug)]
pub(crate) struct Handshake {
    pub(crate) tag: NetworkTag,
    pub(crate) admission: Arc<dyn Admission>,
    pub(crate) shared: Arc<Shared>,
    /// For members.
    pub(crate) mux: yamux::Config,
    /// For other peers.
    pub(crate) mux_other: yamux::Config,
}

/// The upgrade of one connection.
#[derive(Debug, Clone)]
pub(crate) struct Hello {
    handshake: Arc<Handshake>,
    peer: PeerId,
    addr: Multiaddr,
}

impl Hello {
    /// On a connection with `peer` by way of `point`.
    pub(crate) fn new(handshake: Arc<Handshake>, peer: &PeerId, point: &ConnectedPoint) -> Self {
        Self { handshake, peer: *peer, addr: point.get_remote_address().clone() }
    }

    async fn run<C>(self, mut io: C) -> Result<(Guarded<C>, yamux::Config), HelloError>
    where
        C: AsyncRead + AsyncWrite + Unpin,
    {
        let Handshake { tag, admission, shared, mux, mux_other } = &*self.handshake;
        match hello::exchange(&mut io, tag, admission.as_ref(), shared.local, self.peer).await {
            Ok(greeted) => {
                let (mux, allowance) = match greeted.role {
                    PeerRole::Member(_) => (mux, MEMBER),
                    PeerRole::Other => (mux_other, OTHER_PEER),
                };
                shared.handshakes.admit(self.peer, &self.addr, greeted);
                Ok((Guarded::new(io, allowance), mux.clone()))
            }
            Err(error) => {
                tracing::debug!(peer = %self.peer, addr = %self.addr, %error, "handshake failed");
                count(&shared.counters.hellos_refused, 1);
                if let HelloError::Refused(refusal) = &error {
                    shared.handshakes.refuse(self.peer, refusal.clone());
                    shared.wake.notify_one();
                }
                Err(error)
            }
        }
    }
}

impl UpgradeInfo for Hello {
    type Info = &'static str;
    type InfoIter = iter::Once<&'static str>;

    fn protocol_info(&self) -> Self::InfoIter {
        iter::once(NAME)
    }
}

/// An upgrade under way.
type Upgrading<C> = Pin<Box<dyn Future<Output = Result<yamux::Muxer<C>, HelloError>> + Send>>;

impl<C> InboundConnectionUpgrade<C> for Hello
where
    C: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    type Output = yamux::Muxer<Guarded<C>>;
    type Error = HelloError;
    type Future = Upgrading<Guarded<C>>;

    fn upgrade_inbound(self, io: C, name: Self::Info) -> Self::Future {
        Box::pin(async move {
            let (io, mux) = self.run(io).await?;
            Ok(mux.upgrade_inbound(io, name).await?)
        })
    }
}

impl<C> OutboundConnectionUpgrade<C> for Hello
where
    C: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    type Output = yamux::Muxer<Guarded<C>>;
    type Error = HelloError;
    type Future = Upgrading<Guarded<C>>;

    fn upgrade_outbound(self, io: C, name: Self::Info) -> Self::Future {
        Box::pin(async move {
            let (io, mux) = self.run(io).await?;
            Ok(mux.upgrade_outbound(io, name).await?)
        })
    }
}
