//! Links between two states of a shard, which light clients use to check that a proof file continues an earlier one.

use crate::forwarder::shuffle::shuffled;
use crate::payments::accounts::Local;
use crate::router::{NodeBackend, QUESTION};
use smt_api::convert;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{GetLink, MethodDef as _};
use smt_api::schema::{Link, LinkQuery};
use smt_api::wire::HexBytes;
use smt_ledger::history::StoredHistory;
use smt_ledger::light;
use smt_types::Epoch;

impl NodeBackend {
    /// A link from any replica of the shard that can make it. One that has fetched its state lacks the history before that.
    pub(crate) async fn link(&self, params: LinkQuery) -> Result<Link, RpcError> {
        let shard = convert::shard(&params.shard, self.level())?;
        let mut answer = match self.here(shard) {
            true => self.local.get_link(params.clone()).await,
            false => Err(RpcError::new(ErrorKind::ShardUnavailable, format!("no replica of shard {shard} answers"))),
        };
        // Only the reader can check a link. If a replica lies, the reader's next request reaches another one.
        self.local.handle.visits.reach(shard).await;
        let replicas = self.local.view.network.seats(shard);
        for node in shuffled(replicas.collect()) {
            if answer.is_ok() {
                break;
            }
            self.local.handle.visits.reach_another(node).await;
            match self.local.ask_replica(node, GetLink::NAME, &params, QUESTION).await {
                // The error of a replica that has answered says more.
                Err(error) if error.kind == ErrorKind::ShardUnavailable => {}
                other => answer = other,
            }
        }
        answer
    }
}

impl Local {
    /// A link between two epochs of this node's shard.
    pub(crate) async fn get_link(&self, params: LinkQuery) -> Result<Link, RpcError> {
        let (from, to) = (Epoch(params.from.0), Epoch(params.to.0));
        let shard = convert::shard(&params.shard, self.view.genesis.level)?;
        let succession = self.view.roster.of(shard).filter(|_| shard == self.handle.node().shard);
        let succession = succession
            .ok_or_else(|| RpcError::new(ErrorKind::UnknownShard, format!("this node is not in shard {shard}")))?;
        if to.0 > self.handle.status().epoch {
            return Err(RpcError::new(
                ErrorKind::NotYet,
                format!("shard {shard} has not reached epoch {to} at this node yet"),
            ));
        }
        let link =
            tokio::task::block_in_place(|| light::link(&StoredHistory::new(&self.committed(), to), &succession, from));
        let missing = || {
            RpcError::new(
                ErrorKind::Pruned,
                format!("this node lacks the history of shard {shard} from epoch {from} on"),
            )
        };
        Ok(Link { link: HexBytes(link.ok_or_else(missing)?) })
    }
}
