//! Serves `smt_getRequests`, which tells a wallet what became of its request ids.
//!
//! Replicas remember different spans of ids. So an id that is too old for one replica is looked up
//! at the others too.

use super::receipts::{Receipts, Wanted};
use crate::forwarder::{Forwarder, Request};
use crate::node::{Node, reading};
use futures::future::join_all;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::GetRequests;
use smt_api::schema::{RequestState, RequestStatus, Requests, RequestsQuery};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::Ledger as _;
use smt_consensus::requests::Spent;
use smt_types::payment::Intent;
use smt_types::proof::{Authority, HistoryReceipt, MAX_HISTORY_RECEIPT_BYTES, Record};
use smt_types::{
    Address, Canonical as _, Committee, Genesis, Payment, PaymentId, RealChecker, Receipt,
    RequestId,
};

/// The total size of receipts, in bytes, beyond which a reply leaves further ones out. So the reply
/// can be forwarded, although hand-overs can make each receipt long.
const RECEIPT_BYTES_MAX: usize = 1 << 20;

/// Looks the ids up at this replica, whose shard must be the payer's.
pub(crate) async fn get_requests(
    node: &Node,
    receipts: &Receipts,
    params: RequestsQuery,
) -> Result<Requests, RpcError> {
    let payer = node.address(&params.address)?;
    // Read the seq and the ids in one step. Otherwise a wallet could see a newer seq but miss that
    // its id was paid, and pay again.
    let asked = node.ask(move |replica, disk| {
        let spent = params.ids.iter().map(|id| replica.spent(disk, &payer, id.0));
        (replica.ledger().account(&payer).unwrap_or_default(), spent.collect::<Vec<_>>())
    });
    let (account, spent) = asked.await?;
    let wanted = spent.iter().filter_map(|spent| match *spent {
        Some(Spent::By(id)) => Some(Wanted { id, slot: None }),
        _ => None,
    });
    let mut found = receipts.build_or_fetch(&wanted.collect::<Vec<_>>()).await.into_iter();
    let (mut requests, mut bytes) = (Vec::new(), 0usize);
    for spent in spent {
        let status = match spent {
            None => unproven(RequestState::Unused, None),
            Some(Spent::TooOld) => unproven(RequestState::TooOld, None),
            Some(Spent::By(id)) => match found.next().filter(|_| bytes < RECEIPT_BYTES_MAX) {
                Some(receipt) => status_of(node, receipts, id, receipt).await?,
                None => unproven(RequestState::Pending, Some(id)),
            },
        };
        bytes = bytes.saturating_add(status.receipt.as_ref().map_or(0, |receipt| receipt.0.len()));
        requests.push(status);
    }
    let (next_seq, balance) = (Decimal(account.next_seq.0), Decimal(account.balance.0));
    Ok(Requests { next_seq, balance, requests })
}

async fn status_of(
    node: &Node,
    receipts: &Receipts,
    id: PaymentId,
    receipt: Result<Receipt, RpcError>,
) -> Result<RequestStatus, RpcError> {
    let mut unsure = RequestState::Pending;
    let of_history = match receipt {
        Ok(receipt) => match receipts.for_client(&receipt) {
            Some(receipt) => return Ok(proven(&receipt.payment.payment, receipt.to_bytes())),
            None => None,
        },
        Err(RpcError { kind: ErrorKind::Pruned | ErrorKind::UnknownTransaction, .. }) => {
            if !node.handle.lineage.is_indexing() {
                unsure = RequestState::TooOld;
            }
            node.archived_receipt(id.0, |record| matches!(record, Record::Payment(_))).await?
        }
        Err(_) => receipts.of_history(id).await,
    };
    Ok(match &of_history {
        Some(whole @ HistoryReceipt { record: Record::Payment(signed), .. }) => {
            proven(&signed.payment, whole.to_bytes())
        }
        _ => unproven(unsure, Some(id)),
    })
}

/// Asks all replicas of the payer's shard about the ids that `reply` calls too old. Replaces such a
/// status if one of them has a valid receipt, or if a quorum knows that the id is unused.
pub(crate) async fn ask_others(
    node: &Node,
    forwarder: &Forwarder,
    params: RequestsQuery,
    reply: &mut Requests,
) -> Result<(), RpcError> {
    let (payer, home) = (node.address(&params.address)?, node.home(&params.address)?);
    let all = params.ids.into_iter().zip(&mut reply.requests);
    let (ids, statuses): (Vec<_>, Vec<_>) =
        all.filter(|(_, status)| status.state == RequestState::TooOld).unzip();
    let Some(committee) = node.view.network.committee(home).filter(|_| !ids.is_empty()) else {
        return Ok(());
    };
    let query = RequestsQuery { address: params.address, ids };
    let request = Request::of::<GetRequests>(&query);
    let others = node.view.network.seats(home).filter(|seat| *seat != node.id());
    let replies = join_all(others.map(|seat| forwarder.ask_replica(seat, &request))).await;
    let replies: Vec<Requests> = replies.into_iter().flatten().collect();
    reading(statuses.len(), || {
        for (at, (status, id)) in statuses.into_iter().zip(&query.ids).enumerate() {
            let said = || replies.iter().filter_map(|reply| reply.requests.get(at));
            let count = |state| said().filter(|other| other.state == state).count();
            let mut receipts = said().filter_map(|other| other.receipt.as_ref());
            let verify = |one| verified(one, &node.view.genesis, committee, &payer, id.0);
            if let Some(proof) = receipts.find_map(verify) {
                *status = proof;
            } else if count(RequestState::Pending) > committee.liars() {
                status.state = RequestState::Pending;
            } else if count(RequestState::Unused) >= committee.quorum() {
                *status = unproven(RequestState::Unused, None);
            }
        }
    });
    Ok(())
}

fn verified(
    receipt: &HexBytes,
    genesis: &Genesis,
    first: &Committee,
    payer: &Address,
    id: RequestId,
) -> Option<RequestStatus> {
    let (bytes, max) = (&receipt.0, MAX_HISTORY_RECEIPT_BYTES);
    let shown = if HistoryReceipt::is_one(bytes) {
        let receipt = HistoryReceipt::from_bytes(bytes, max).ok()?;
        let old = genesis.ancestor(receipt.header.network);
        receipt.verify_payment(old.map_or(first.into(), Authority::Ancestor), &RealChecker).ok()?
    } else {
        Receipt::from_bytes(bytes, max).ok()?.verify(first, &RealChecker).ok()?
    };
    let payment = &shown.payment().payment;
    (payment.request == id && payment.payer.address() == *payer)
        .then(|| proven(payment, bytes.clone()))
}

fn proven(payment: &Payment, receipt: Vec<u8>) -> RequestStatus {
    let state = match payment.intent() {
        Intent::Pay => RequestState::Paid,
        Intent::Cancel => RequestState::Cancelled,
        Intent::Revoke => RequestState::Revoked,
    };
    RequestStatus { state, payment: Some(payment.id().into()), receipt: Some(HexBytes(receipt)) }
}

fn unproven(state: RequestState, payment: Option<PaymentId>) -> RequestStatus {
    RequestStatus { state, payment: payment.map(Into::into), receipt: None }
}
