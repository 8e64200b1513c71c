//! Payments despite faults: an id pays at most once, and only a receipt settles it.

use crate::paynode::{Fault, PayNode, payer};
use crate::stand_in::{LONG, SHORT, StandIn, denial};
use futures::future::try_join_all;
use proptest::prelude::*;
use smt_api::schema::Stage;
use smt_api::{ErrorKind, RpcError};
use smt_client::blocking::block_on;
use smt_client::{
    Address, Connection, Error, Key, Network, Payment, Payout, Prefix, RequestId, RequestStatus,
    Result, State, Wallet, new_id,
};
use smt_types::{Amount, Seq, SignedPayment};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

pub fn payee() -> Address {
    Address::new(Prefix::Dev, smt_types::Address([9; 32]))
}

/// A node, and an honest endpoint in front of it.
pub async fn honest() -> (Arc<PayNode>, StandIn) {
    let node = Arc::new(PayNode::new(7, 0));
    let endpoint = StandIn::before(&node, |_, _| None).await;
    (node, endpoint)
}

/// The funded account's wallet on a new device.
pub fn wallet(endpoints: &[&StandIn]) -> Wallet {
    let connection = Connection::new(endpoints.iter().map(|endpoint| &endpoint.url)).unwrap();
    Wallet::new(&connection.with_timeout(LONG), &Key::from(payer()))
}

pub async fn pay(wallet: &Wallet, amount: u64, id: RequestId) -> Result<Payment> {
    wallet.pay(payee(), amount, "", id, None).await
}

/// A payment that a cold key has signed.
pub fn signed(node: &PayNode, seq: u64, amount: u64, request: RequestId) -> SignedPayment {
    let (network, key) = (node.genesis.network, payer());
    let blank =
        smt_types::Payment::new(network, key.public(), Seq(seq), payee().raw(), Amount(amount));
    smt_types::Payment { request, ..blank }.sign(&key)
}

/// The amounts of the payments that the node has applied.
pub fn amounts(node: &PayNode) -> Vec<u64> {
    node.applied().iter().map(|signed| signed.payment.amount.0).collect()
}

/// The error's kind, and whether it is final.
pub fn failure<T: std::fmt::Debug>(result: Result<T>) -> (String, bool) {
    let Error { kind, is_final, .. } = result.unwrap_err();
    (kind, is_final)
}

fn payouts(amounts: impl IntoIterator<Item = u64>) -> Vec<Payout> {
    let payout = |amount| Payout { payee: payee(), amount, memo: Vec::new(), id: new_id() };
    amounts.into_iter().map(payout).collect()
}

#[tokio::test]
async fn an_id_pays_once_from_any_device_and_only_its_own_terms() {
    let ((node, endpoint), id) = (honest().await, new_id());
    let first = pay(&wallet(&[&endpoint]), 5, id).await.unwrap();
    assert_eq!((first.request_id, first.state, first.replayed), (Some(id), State::Paid, false));
    let again = pay(&wallet(&[&endpoint]), 5, id).await.unwrap();
    assert_eq!((&again.receipt, again.replayed), (&first.receipt, true));

    let error = pay(&wallet(&[&endpoint]), 6, id).await.unwrap_err();
    assert!(error.is(&["id_mismatch"]) && error.is_final);
    assert_eq!(
        (&*error.details["request_id"], &*error.details["signed"]),
        (&*id.to_string(), "false")
    );
    assert_eq!(error.payment.unwrap().id, first.id);
    assert_eq!(node.shown(), 1);
}

#[tokio::test]
async fn equal_payments_at_once_are_as_many_payments_and_take_turns() {
    let (node, endpoint) = honest().await;
    let wallet = wallet(&[&endpoint]);
    try_join_all((0..10).map(|_| wallet.pay(payee(), 5, "", None, None))).await.unwrap();
    assert_eq!(amounts(&node), [5; 10]);
    node.assert_one_payment_per_seq();
}

#[tokio::test]
async fn devices_that_pay_one_list_at_once_pay_each_payout_once() {
    let ((node, endpoint), list) = (honest().await, payouts(1..=20));
    let lists = [list.clone(), list.iter().rev().cloned().collect(), list[5..].to_vec()];
    let device = async |list: &Vec<Payout>| wallet(&[&endpoint]).pay_many(list).await;
    let results = try_join_all(lists.iter().map(device)).await.unwrap();
    for (payout, result) in lists.iter().flatten().zip(results.into_iter().flatten()) {
        assert_eq!(result.unwrap().request_id, Some(payout.id));
    }
    assert_eq!((amounts(&node).len(), amounts(&node).iter().sum()), (20, 210u64));
}

#[tokio::test]
async fn a_payment_whose_seq_is_void_is_signed_again() {
    let ((node, endpoint), id) = (honest().await, new_id());
    node.void_next(&signed(&node, 0, 5, id));
    assert_eq!(pay(&wallet(&[&endpoint]), 5, id).await.unwrap().seq, 1);
}

#[tokio::test]
async fn a_rate_limit_that_admits_every_other_request_starves_no_payment() {
    let (node, is_limited) = (Arc::new(PayNode::new(7, 0)), AtomicBool::new(false));
    let mut refusal = denial("rate_limited");
    refusal["error"]["data"]["retryable"] = true.into();
    refusal["error"]["data"]["details"]["retry_after_ms"] = "10".into();
    let limit = move |method: &str, _: &serde_json::Value| {
        let is_counted = ["smt_getRequests", "smt_submitTransaction"].contains(&method);
        (is_counted && is_limited.fetch_not(SeqCst)).then(|| refusal.clone())
    };
    pay(&wallet(&[&StandIn::before(&node, limit).await]), 5, new_id()).await.unwrap();
}

#[tokio::test]
async fn a_cancellation_tells_which_came_first() {
    let ((node, endpoint), [paid, unpaid]) = (honest().await, [new_id(), new_id()]);
    let wallet = wallet(&[&endpoint]);
    pay(&wallet, 5, paid).await.unwrap();
    assert_eq!(wallet.cancel(paid).await.unwrap().state, State::Paid);
    for _ in 0..2 {
        assert_eq!(wallet.cancel(unpaid).await.unwrap().state, State::Cancelled);
    }
    assert_eq!(failure(pay(&wallet, 5, unpaid).await), ("cancelled".into(), true));
    assert_eq!(amounts(&node), [5, 0]);
}

#[tokio::test]
async fn a_cancellation_overtakes_the_payment_that_is_stuck() {
    let (node, id) = (Arc::new(PayNode::new(7, 0)), new_id());
    let withheld = hex::encode(smt_types::Canonical::to_bytes(&signed(&node, 0, 5, id)));
    let withhold = move |_: &str, params: &serde_json::Value| {
        (params["payment"] == *withheld).then(|| denial("overloaded"))
    };
    let endpoint = StandIn::before(&node, withhold).await;
    let wallet = wallet(&[&endpoint]);
    let cancel = async {
        endpoint.sees("smt_submitTransaction", 1).await;
        wallet.cancel(id).await.unwrap().state
    };
    let (paid, state) = tokio::join!(pay(&wallet, 5, id), cancel);
    assert_eq!((failure(paid), state), (("cancelled".into(), true), State::Cancelled));
}

#[tokio::test]
async fn an_id_that_is_too_old_is_not_signed_but_can_be_revoked() {
    let ((node, endpoint), old) = (honest().await, RequestId::new(1_000_000, [0; 10]));
    let wallet = wallet(&[&endpoint]);
    node.forget(old);
    assert_eq!(failure(pay(&wallet, 5, old).await), ("too_old".into(), false));
    assert_eq!(failure(wallet.cancel(old).await), ("too_old".into(), false));
    assert_eq!(node.shown(), 0);
    assert_eq!(wallet.revoke(old).await.unwrap().state, State::Revoked);

    // A revocation does not prove that the id has never paid.
    let id = new_id();
    wallet.revoke(id).await.unwrap();
    assert_eq!(failure(pay(&wallet, 5, id).await), ("revoked".into(), false));
}

#[tokio::test]
async fn hopeless_requests_are_refused_before_anything_is_signed() {
    let (node, endpoint) = honest().await;
    let wallet = wallet(&[&endpoint]);
    let (own, foreign) = (wallet.address().await.unwrap(), Key::make().address(Prefix::Test));
    for (payee, amount, memo, id, kind, is_final) in [
        (payee(), 0, 0, new_id(), "invalid_terms", true),
        (own, 1, 0, new_id(), "invalid_terms", true),
        (payee(), 1, 65, new_id(), "invalid_terms", true),
        (foreign, 1, 0, new_id(), "bad_address", true),
        (payee(), 1, 0, RequestId::NIL, "invalid_terms", true),
        (payee(), 1_001, 0, new_id(), "insufficient_funds", false),
    ] {
        let result = wallet.pay(payee, amount, vec![b'x'; memo], id, None).await;
        assert_eq!(failure(result), (kind.into(), is_final));
    }
    let twice = [payouts([1]).remove(0)].into_iter().cycle().take(2).collect::<Vec<_>>();
    assert_eq!(wallet.pay_many(&twice).await.unwrap_err().details["index"], "1");
    assert_eq!(node.shown(), 0);
}

#[tokio::test]
async fn in_a_list_a_spent_id_fails_alone_but_a_shortfall_stops_all() {
    let ((node, endpoint), mut list) = (honest().await, payouts([1, 2, 3, 600, 500]));
    let wallet = wallet(&[&endpoint]);
    list[0].id = RequestId::new(1_000_000, [0; 10]);
    node.forget(list[0].id);
    wallet.cancel(list[1].id).await.unwrap();
    pay(&wallet, 4, list[2].id).await.unwrap();
    let kinds = async || {
        let results = wallet.pay_many(&list).await.unwrap().into_iter();
        results
            .map(|result| result.map_or_else(|error| error.kind, |_| "ok".into()))
            .collect::<Vec<_>>()
    };
    let short = "insufficient_funds";
    assert_eq!(kinds().await, ["too_old", "cancelled", "id_mismatch", short, short]);
    node.credit(payer().public().address(), 104);
    assert_eq!(kinds().await, ["too_old", "cancelled", "id_mismatch", "ok", "ok"]);
    assert_eq!(amounts(&node), [0, 4, 600, 500]);
}

#[tokio::test]
async fn a_long_list_needs_the_money_for_all_its_unpaid_payouts_and_no_more() {
    let ((node, endpoint), list) = (honest().await, payouts([1; 1_002]));
    let wallet = wallet(&[&endpoint]);
    pay(&wallet, 1, list[1_001].id).await.unwrap();
    let results = wallet.pay_many(&list).await.unwrap();
    assert_eq!((results.iter().flatten().count(), node.shown()), (1, 1));
    node.credit(payer().public().address(), 2);
    assert!(wallet.pay_many(&list).await.unwrap().iter().all(Result::is_ok));
    assert_eq!(node.shown(), 1_002);
}

#[tokio::test]
async fn a_final_payment_is_paid_even_if_more_was_waited_for() {
    let ((_node, endpoint), id) = (honest().await, new_id());
    let wallet = wallet(&[&endpoint]);
    pay(&wallet, 5, id).await.unwrap();
    let hurried = wallet.with_timeout(3 * SHORT);
    let error = hurried.pay(payee(), 5, "", id, smt_client::Stage::Credited).await.unwrap_err();
    assert!(error.is(&["paid"]) && !error.is_final && error.payment.is_some(), "{error}");
}

#[tokio::test]
async fn a_cold_keys_payment_is_signed_again_with_its_id_if_its_seq_is_gone() {
    let ((node, endpoint), id) = (honest().await, new_id());
    let connection = endpoint.connection();
    connection.submit(&signed(&node, 0, 1, RequestId::NIL)).await.unwrap();
    let error = connection.submit(&signed(&node, 0, 5, id)).await.unwrap_err();
    assert!(error.is(&["seq_used"]) && !error.is_final && error.details["next_seq"] == "1");

    let paid = connection.submit(&signed(&node, 1, 5, id)).await.unwrap();
    let earlier = connection.submit(&signed(&node, 0, 5, id)).await.unwrap();
    assert_eq!((&earlier.id, earlier.replayed, paid.replayed), (&paid.id, true, false));
    let other = connection.submit(&signed(&node, 2, 6, id)).await;
    assert_eq!(failure(other), ("id_mismatch".into(), true));
    let found = connection.requests(paid.payer, &[id, new_id()]).await.unwrap();
    assert_eq!(found.statuses, [RequestStatus::Used(paid.into()), RequestStatus::Unused]);
}

#[test]
fn receipt_fails_with_any_bit_flipped() {
    let node = PayNode::new(7, 0);
    let receipt = node.make_receipt(&signed(&node, 0, 5, new_id()));
    let network = |node: &PayNode| Network::trusted(node.genesis.clone(), Default::default());
    let own = network(&node);
    // One bit of every byte here; the types' own tests try all bits.
    for at in 0..receipt.len() {
        let mut bytes = receipt.clone();
        bytes[at] ^= 1 << (at % 8);
        assert!(own.verify(&bytes).is_err(), "byte {at}");
    }
    assert!(network(&PayNode::new(7, 1)).verify(&receipt).is_err());
    assert!(own.verify(&receipt).is_ok());
}

#[test]
fn genesis_file_is_verified_against_the_hash() {
    let reply = |node: &PayNode| serde_json::json!(node.genesis().unwrap());
    let (node, other) = (PayNode::new(7, 0), PayNode::new(7, 1));
    let hash = node.genesis_hash();
    assert_eq!(Network::from_reply(&reply(&node), Some(hash)).unwrap().genesis(), &node.genesis);
    for field in ["file", "root", "hash"] {
        let mut forged = reply(&node);
        forged[field] = reply(&other)[field].clone();
        for wanted in [None, Some(hash)] {
            assert_eq!(
                Network::from_reply(&forged, wanted).unwrap_err().kind,
                "wrong_network",
                "{field}"
            );
        }
    }
}

/// That something else took the seq.
fn any_lie() -> impl Strategy<Value = RpcError> {
    let kinds = prop_oneof![
        Just(ErrorKind::SlotVoid),
        Just(ErrorKind::SeqUsed),
        Just(ErrorKind::SeqConflict),
        Just(ErrorKind::Pruned)
    ];
    kinds.prop_map(|kind| RpcError::new(kind, "sign the payment again at the next seq"))
}

fn any_fault() -> impl Strategy<Value = Fault> {
    prop_oneof![
        3 => Just(Fault::LoseRequest),
        3 => Just(Fault::LoseReply),
        1 => Just(Fault::Answer(RpcError::new(ErrorKind::ShardUnavailable, "no quorum"))),
        1 => Just(Fault::Answer(RpcError::new(ErrorKind::Expired, "gave up"))),
        1 => Just(Fault::Only(Stage::Received)),
        1 => Just(Fault::Only(Stage::Certified)),
        1 => Just(Fault::BadReceipt),
        1 => any_lie().prop_map(Fault::Answer),
        1 => Just(Fault::End(Stage::Void)),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 12, ..ProptestConfig::default() })]

    /// Whatever goes wrong with its submissions, each wish is paid exactly once.
    #[test]
    fn every_wish_is_paid_once_through_any_faults(
        wishes in proptest::collection::vec((1u64..4, proptest::collection::vec(any_fault(), 0..4)), 1..5),
    ) {
        let (node, endpoint) = block_on(honest());
        let wallet = wallet(&[&endpoint]);
        for (amount, faults) in &wishes {
            node.fault(faults.clone());
            prop_assert_eq!(block_on(pay(&wallet, *amount, new_id()))?.amount, *amount);
        }
        prop_assert_eq!(amounts(&node), wishes.iter().map(|(amount, _)| *amount).collect::<Vec<_>>());
    }
}
