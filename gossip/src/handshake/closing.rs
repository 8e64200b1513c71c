//! Closes connections without waiting for the peer.
//!
//! Yamux sends all queued frames before it closes a connection, and libp2p sets no time limit for
//! that. A peer that stops reading could so keep the socket and its buffers for ever, after the
//! connection has ceased to count towards any limit.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll},
};

use libp2p::core::muxing::{
    StreamMuxer, StreamMuxerBox, StreamMuxerEvent, StreamMuxerExt as _, SubstreamBox,
};

/// A connection that, when it is closed, sends only what its socket takes at once.
pub(crate) struct PromptClose(pub(crate) StreamMuxerBox);

impl StreamMuxer for PromptClose {
    type Substream = SubstreamBox;
    type Error = io::Error;

    fn poll_inbound(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<SubstreamBox>> {
        self.get_mut().0.poll_inbound_unpin(cx)
    }

    fn poll_outbound(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<SubstreamBox>> {
        self.get_mut().0.poll_outbound_unpin(cx)
    }

    fn poll_close(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut().0.poll_close_unpin(cx) {
            // The caller now drops the connection, which closes the socket.
            Poll::Pending => Poll::Ready(Ok(())),
            closed => closed,
        }
    }

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<StreamMuxerEvent>> {
        self.get_mut().0.poll_unpin(cx)
    }
}
