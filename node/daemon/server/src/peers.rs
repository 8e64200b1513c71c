//! Serves the requests of other nodes.

mod mailbox;
mod state;

use crate::router::Router;
use mailbox::Mailboxes;
use smt_gossip::Bytes;
use smt_replica::ingress::Forwarded;
use smt_replica::peers::{discovery, forwarded};
use smt_replica::seat::candidates::Progress;
use smt_replica::sync;
use state::StateServer;
use std::sync::Arc;
use tokio::runtime::Handle;

pub(crate) struct Peers {
    router: Arc<Router>,
    state_server: StateServer,
    mailboxes: Arc<Mailboxes>,
    /// Forwarded calls run on the runtime that serves clients, because they are work for clients.
    clients: Handle,
}

impl Peers {
    pub(crate) fn new(router: Arc<Router>, clients: Handle) -> Peers {
        Peers {
            mailboxes: Arc::new(Mailboxes::new(router.clone())),
            router,
            state_server: StateServer::default(),
            clients,
        }
    }

    pub(crate) fn held_bytes(&self) -> usize {
        self.mailboxes.held_bytes()
    }

    /// Dispatches a request from another node by its kind, without blocking. Dropping a request
    /// tells its sender that there will be no answer.
    pub(crate) fn answer(&self, request: Forwarded) {
        let node = &self.router.node;
        if let Some(ask) = sync::Ask::decode(&request.body) {
            self.state_server.answer(node.handle.clone(), node.view.clock, ask, request);
        } else if let Some(calls) = forwarded::decode_request(&request.body) {
            let _runtime = self.clients.enter();
            self.mailboxes.deliver(request, calls.into_inner());
        } else if let Some(progress) = Progress::decode(&request.body) {
            self.router.committee.service.note_progress(progress);
            // Ignore a failure, because the sender, a candidate for a seat, may have disconnected.
            request.reply.send(Bytes::new()).ok();
        } else {
            let (view, Forwarded { body, reply, .. }) = (node.view.clone(), request);
            self.clients.spawn(async move {
                let records = serde_json::from_slice::<discovery::Ask>(&body)
                    .ok()?
                    .answer(&view.records)
                    .ok()?;
                reply.send(serde_json::to_vec(&records).ok()?.into()).ok()
            });
        }
    }
}
