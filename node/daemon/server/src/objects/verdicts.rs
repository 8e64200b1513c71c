//! Serves `smt_getVerdict`: collects a quorum's signed [`Finding`]s of what became of a call that
//! has a request id.

use super::{Objects, unordered};
use crate::forwarder::{Forwarder, Request};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use smt_api::convert::signed_operation;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{VerdictQuery, VerdictReply};
use smt_api::wire::HexBytes;
use smt_consensus::Unordered;
use smt_consensus::verdicts::NoFinding;
use smt_replica::peers::forwarded::{FINDING, FindingQuery, FindingReply};
use smt_types::operation::MAX_OPERATION_BYTES;
use smt_types::verdict::{CallId, Finding, MAX_VERDICT_BYTES, Verdict};
use smt_types::{Bounded, Canonical as _, Committee, ReplicaIndex, Seq, Signature};
use std::collections::BTreeMap;

impl Objects {
    pub(crate) async fn get_verdict(
        &self,
        forwarder: &Forwarder,
        params: VerdictQuery,
    ) -> Result<VerdictReply, RpcError> {
        let call = self.call_of(&params)?;
        let mut own = self.find(call).await;
        if own.as_ref().is_err_and(|error| error.kind == ErrorKind::NotYet) {
            if call.expires_us > self.node.time_for_calls_us(&self.node.handle.live_objects()?) {
                return Err(no_finding(NoFinding::Open));
            }
            // A call expires only once a log entry has a later time. An idle log has none, so the
            // confirmation adds one.
            self.confirm_refusal().await?;
            own = self.find(call).await;
        }
        let (me, after) = (self.node.id(), self.node.handle.live_objects()?.ran());
        let succession = self.node.view.roster.of(me.shard).ok_or_else(too_few)?;
        let committee = succession.newest();
        let request =
            &Request::query(FINDING, &FindingQuery { call: call.to_bytes().into(), after });
        let others = self.node.view.network.seats(me.shard).filter(|seat| *seat != me);
        let mut replies: FuturesUnordered<_> = others
            .map(|seat| {
                async move { (seat.replica, forwarder.ask_replica(seat, request).await) }.boxed()
            })
            .chain([std::future::ready((me.replica, own)).boxed()])
            .collect();
        let (mut signed, mut too_old) = (BTreeMap::<_, BTreeMap<_, _>>::new(), 0usize);
        let mut messages = BTreeMap::new();
        while let Some((replica, reply)) = replies.next().await {
            let is_too_old = reply.as_ref().is_err_and(|error| error.kind == ErrorKind::TooOld);
            too_old = too_old.saturating_add(is_too_old.into());
            let Ok(reply) = reply else { continue };
            let Some((finding, signature)) = verified(&reply, committee, replica) else { continue };
            messages.extend(reply.message.map(|message| (replica, message)));
            let signatures = signed.entry(finding.digest()).or_default();
            signatures.insert(replica, signature);
            if signatures.len() == committee.quorum() {
                let signatures =
                    Bounded::truncated(std::mem::take(signatures).into_iter().collect());
                let hand_overs = Bounded::truncated(succession.hand_overs().cloned().collect());
                let verdict = Verdict { finding, signatures, hand_overs }.to_bytes().into();
                // Prefer our own text, because nothing proves that of another replica.
                let message = messages.remove(&me.replica).or_else(|| messages.remove(&replica));
                return Ok(VerdictReply { verdict, message: message.map(Into::into) });
            }
        }
        let is_hopeless = committee.size().saturating_sub(too_old) < committee.quorum();
        Err(if is_hopeless { no_finding(NoFinding::TooOld) } else { too_few() })
    }

    /// Returns the call that a client asks about. The signature shows that the client may know its
    /// outcome, also in a closed network.
    fn call_of(&self, params: &VerdictQuery) -> Result<CallId, RpcError> {
        let signed = signed_operation(&params.operation, MAX_OPERATION_BYTES)?;
        let (operation, want) = (&signed.operation, self.node.view.genesis.network.0);
        if operation.network.0 != want {
            return Err(unordered(&Unordered::WrongNetwork { got: operation.network.0, want }));
        }
        if operation.seq != Seq(0) {
            let text = "only a call with a request id has a verdict, and its seq is 0";
            return Err(RpcError::new(ErrorKind::InvalidParams, text));
        }
        if !operation.caller.verify(operation.id().0.as_bytes(), &signed.signature) {
            return Err(RpcError::new(
                ErrorKind::BadSignature,
                "the caller's signature is invalid",
            ));
        }
        Ok(CallId::of(operation))
    }

    pub(crate) async fn serve_finding(
        &self,
        query: FindingQuery,
    ) -> Result<FindingReply, RpcError> {
        let call = CallId::from_bytes(&query.call.0, query.call.0.len())
            .map_err(|error| RpcError::new(ErrorKind::InvalidParams, error.to_string()))?;
        self.until_ran(query.after).await?;
        self.find(call).await
    }

    async fn find(&self, call: CallId) -> Result<FindingReply, RpcError> {
        let asked = self.node.ask(move |replica, disk| {
            let found = replica.finding(disk, call);
            // A failed read looks like a call that has not run.
            if disk.store().check_reads().is_err() { Err(NoFinding::NotVoting) } else { found }
        });
        let found = asked.await?.map_err(no_finding)?;
        let signed = HexBytes((found.finding, found.signature).to_bytes());
        Ok(FindingReply { signed, message: found.message })
    }
}

fn verified(
    reply: &FindingReply,
    committee: &Committee,
    replica: ReplicaIndex,
) -> Option<(Finding, Signature)> {
    let (finding, signature) =
        <(Finding, Signature)>::from_bytes(&reply.signed.0, MAX_VERDICT_BYTES).ok()?;
    let is_signed =
        committee.keys(replica)?.ed25519.verify(finding.digest().as_bytes(), &signature);
    (is_signed && finding.committee == committee.digest()).then_some((finding, signature))
}

fn no_finding(why: NoFinding) -> RpcError {
    match why {
        NoFinding::Open => RpcError::new(ErrorKind::NotYet, "the call has neither run nor expired"),
        NoFinding::TooOld => RpcError::new(
            ErrorKind::TooOld,
            "the call cannot run any more, but too few replicas remember whether it has; read the \
             object's state",
        ),
        NoFinding::NotVoting => super::paused(),
    }
}

fn too_few() -> RpcError {
    RpcError::new(ErrorKind::NotYet, "too few replicas have signed what became of the call")
}
