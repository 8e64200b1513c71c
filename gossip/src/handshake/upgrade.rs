//! Runs our handshake, the [`hello`], as a libp2p connection upgrade.
//!
//! It runs after Noise has encrypted the connection and before Yamux multiplexes it, so members and
//! non-members can get different limits on Yamux streams and frames.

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

/// The protocol name of the hello. It is the same for all networks and versions, so that
/// incompatible peers can still exchange hellos and learn how they differ.
pub(crate) const NAME: &str = "/smt/hello/1";

/// The frame rate limit for a committee member. It is high because each request opens its own
/// stream. With eight concurrent requests that are each answered within a millisecond, an honest
/// member opens several thousand streams a second.
const MEMBER: Allowance = Allowance { per_second: 50_000, burst: 50_000, counts_data: false };
/// The frame rate limit for a non-member, which is enough for 400 requests a second. A request
/// counts as a dozen frames, and a response of 8 MiB takes about 60 window updates.
const OTHER_PEER: Allowance = Allowance { per_second: 5_000, burst: 10_000, counts_data: true };

#[derive(Debug)]
pub(crate) struct Handshake {
    pub(crate) tag: NetworkTag,
    pub(crate) admission: Arc<dyn Admission>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) mux: yamux::Config,
    pub(crate) mux_other: yamux::Config,
}

#[derive(Debug, Clone)]
pub(crate) struct Hello {
    handshake: Arc<Handshake>,
    peer: PeerId,
    addr: Multiaddr,
}

impl Hello {
    pub(crate) fn new(handshake: Arc<Handshake>, peer: &PeerId, point: &ConnectedPoint) -> Self {
        Self { handshake, peer: *peer, addr: point.get_remote_address().clone() }
    }

    /// Performs the handshake on `io`, and records the result in `shared`, where the swarm's task
    /// collects it to admit the connection or to report the refusal. An I/O error is only logged
    /// and counted.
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
