//! A peer that writes streams of messages by hand: libp2p's request-response opens the streams and
//! lets us write any bytes.

use std::{io, sync::Arc};

use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, StreamExt};
use libp2p::{
    PeerId, StreamProtocol, Swarm, request_response as exchange,
    swarm::{self, SwarmEvent as Libp2pEvent, dial_opts::DialOpts},
};
use tokio::sync::{mpsc, oneshot};

use crate::behaviour::transport;
use crate::config::{PeerAddr, SwarmConfig};
use crate::handle::Shared;
use crate::tests::{Claim, LIMIT, config, network};

/// Bytes for a stream of ours.
#[derive(Debug)]
pub(super) struct Script {
    bytes: Vec<u8>,
    /// Leave the stream open and never come back to it.
    leave: bool,
}

#[derive(Clone)]
pub(super) struct Codec;

impl exchange::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Script;
    type Response = ();

    async fn read_request<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        _: &mut T,
    ) -> io::Result<Script> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Waits until the node has ended the stream.
    async fn read_response<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<()> {
        io.read_to_end(&mut Vec::new()).await.map(drop)
    }

    async fn write_request<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        script: Script,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        io.write_all(&script.bytes).await?;
        io.flush().await?;
        if script.leave {
            std::future::pending::<()>().await;
        }
        Ok(())
    }

    async fn write_response<T>(&mut self, _: &StreamProtocol, _: &mut T, (): ()) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        Ok(())
    }
}

pub(crate) struct Raw {
    pub(super) id: PeerId,
    scripts: mpsc::UnboundedSender<(Script, oneshot::Sender<()>)>,
}

impl Raw {
    /// Connects to a node.
    pub(crate) async fn dial(seed: u8, to: &PeerAddr) -> Self {
        Self::start(config(seed, &[]), to).await
    }

    /// Connects to a node without proving to be a member.
    pub(crate) async fn other_peer(seed: u8, to: &PeerAddr) -> Self {
        let admission = Arc::new(Claim(""));
        Self::start(SwarmConfig { admission, ..config(seed, &[]) }, to).await
    }

    async fn start(config: SwarmConfig, to: &PeerAddr) -> Self {
        let protocol =
            StreamProtocol::try_from_owned(format!("{}/messages", network().prefix())).unwrap();
        let settings = exchange::Config::default().with_max_concurrent_streams(1_000);
        let behaviour = exchange::Behaviour::with_codec(
            Codec,
            [(protocol, exchange::ProtocolSupport::Outbound)],
            settings,
        );
        let id = config.keypair.public().to_peer_id();
        let shared = Arc::new(Shared::new(id, Vec::new(), false, config.limits.clone()));
        let transport = transport(&config, 1_000, &shared).unwrap();
        let settings = swarm::Config::with_tokio_executor().with_idle_connection_timeout(LIMIT);
        let mut swarm = Swarm::new(transport, behaviour, id, settings);
        swarm
            .dial(DialOpts::unknown_peer_id().address(to.addr.clone()).allocate_new_port().build())
            .unwrap();
        loop {
            match swarm.select_next_some().await {
                Libp2pEvent::ConnectionEstablished { .. } => break,
                Libp2pEvent::OutgoingConnectionError { error, .. } => {
                    panic!("cannot connect: {error:?}")
                }
                _ => {}
            }
        }
        let (scripts, queue) = mpsc::unbounded_channel();
        tokio::spawn(serve(swarm, to.peer, queue));
        Self { id, scripts }
    }

    /// Writes the bytes on a stream of their own, ends it, and waits until the node has ended it
    /// too.
    pub(crate) async fn write(&self, bytes: &[u8]) {
        let (tell, told) = oneshot::channel();
        self.scripts.send((Script { bytes: bytes.to_vec(), leave: false }, tell)).unwrap();
        tokio::time::timeout(LIMIT, told).await.expect("an end").unwrap();
    }

    /// Writes the bytes on a stream of their own and leaves it open.
    pub(crate) fn leave(&self, bytes: &[u8]) {
        self.scripts
            .send((Script { bytes: bytes.to_vec(), leave: true }, oneshot::channel().0))
            .unwrap();
    }
}

async fn serve(
    mut swarm: Swarm<exchange::Behaviour<Codec>>,
    peer: PeerId,
    mut scripts: mpsc::UnboundedReceiver<(Script, oneshot::Sender<()>)>,
) {
    let mut asked = std::collections::HashMap::new();
    loop {
        let event = tokio::select! {
            script = scripts.recv() => {
                let Some((script, tell)) = script else { return };
                asked.insert(swarm.behaviour_mut().send_request(&peer, script), tell);
                continue;
            }
            event = swarm.select_next_some() => event,
        };
        if let Libp2pEvent::Behaviour(
            exchange::Event::Message {
                message: exchange::Message::Response { request_id, .. },
                ..
            }
            | exchange::Event::OutboundFailure { request_id, .. },
        ) = event
        {
            // Nobody waits for the end of a stream that was left open.
            asked.remove(&request_id).unwrap().send(()).unwrap_or_default();
        }
    }
}
