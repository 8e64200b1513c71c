//! The wallet with a lying endpoint: it never pays twice, never takes an unpaid payment for paid,
//! and never calls an error final without a proof.

use crate::payments::{amounts, failure, honest, pay, payee, signed, wallet};
use crate::paynode::{PayNode, payer, read_payment};
use crate::stand_in::{SHORT, StandIn, denial};
use futures::future::join_all;
use serde_json::{Value, json};
use smt_client::network::ProofError;
use smt_client::{Key, Network, Payout, RequestId, State, new_id};
use smt_types::{Amount, Canonical as _, Epoch, Receipt, Seq};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

const SUBMIT: &str = "smt_submitTransaction";
const LOOK_UP: &str = "smt_getRequests";
const DAY_US: u64 = 86_400_000_000;

/// A reply to the look-up of one id.
fn report(next_seq: u64, balance: u64, request: Value) -> Value {
    let (next_seq, balance) = (next_seq.to_string(), balance.to_string());
    json!({ "result": { "next_seq": next_seq, "balance": balance, "requests": [request] } })
}

fn unused(next_seq: u64) -> Value {
    report(next_seq, 1_000, json!({ "state": "unused" }))
}

#[tokio::test]
async fn no_word_about_a_submission_settles_it() {
    let kinds =
        ["void", "seq_used", "id_used", "invalid_terms", "cancelled", "id_mismatch", "paid"];
    let stages =
        ["void", "certified", "final"].map(|stage| json!({ "result": { "stage": stage } }));
    let check = async |(lie, is_passed_on): (Value, bool)| {
        let ((node, endpoint), id) = (honest().await, new_id());
        let behind = node.clone();
        let liar = StandIn::before(&node, move |method, params| match method {
            LOOK_UP => Some(unused(behind.applied().len() as u64)),
            SUBMIT => {
                is_passed_on.then(|| behind.call(method, params));
                Some(lie.clone())
            }
            _ => None,
        })
        .await;
        let deceived = wallet(&[&liar]);
        deceived.fee().await.unwrap();
        let result = pay(&deceived.with_timeout(3 * SHORT), 5, id).await;
        assert_eq!(failure(result), ("outcome_unknown".into(), false));
        pay(&wallet(&[&endpoint]), 5, id).await.unwrap();
        assert_eq!(amounts(&node), [5]);
    };
    let lies = kinds.map(denial).into_iter().chain(stages);
    join_all(lies.flat_map(|lie| [(lie.clone(), false), (lie, true)]).map(check)).await;
}

#[tokio::test]
async fn copies_that_an_endpoint_has_withheld_cannot_pay_later() {
    for is_cancelled in [false, true] {
        let ((node, endpoint), id, seq) = (honest().await, new_id(), AtomicU64::new(0));
        let liar = StandIn::before(&node, move |method, _| match method {
            LOOK_UP => Some(unused(seq.fetch_add(1, SeqCst))),
            SUBMIT => Some(denial("seq_used")),
            _ => None,
        })
        .await;
        let wallet = wallet(&[&liar, &endpoint]);
        let settled =
            if is_cancelled { wallet.cancel(id).await } else { pay(&wallet, 5, id).await };
        assert_eq!(settled.unwrap().state == State::Cancelled, is_cancelled);
        let withheld = liar.calls(SUBMIT);
        assert!((1..=3).contains(&withheld.len()), "it is left after three signatures");
        for params in withheld {
            drop(node.submit(&read_payment(&params["payment"])));
        }
        assert_eq!(node.applied().len(), 1);
    }
}

#[tokio::test]
async fn a_second_endpoint_overrules_a_lie_about_an_id() {
    let (node, forger, id) = (PayNode::new(7, 0), PayNode::new(7, 1), new_id());
    let (own, stranger) = (payer(), smt_types::crypto::SecretKey::from_seed([3; 32]));
    let cancellation = |key: &smt_types::crypto::SecretKey, id| {
        smt_types::Payment::cancellation(node.genesis.network, key.public(), Seq(0), id).sign(key)
    };
    let used = |receipt| {
        report(1, 1_000, json!({ "state": "cancelled", "receipt": hex::encode(receipt) }))
    };
    let lies = [
        unused(7),
        unused(u64::MAX),
        report(0, 0, json!({ "state": "unused" })),
        report(0, 1_000, json!({ "state": "too_old" })),
        report(0, 1_000, json!({ "state": "pending" })),
        report(1, 1_000, json!({ "state": "paid" })),
        used(forger.make_receipt(&cancellation(&own, id))),
        used(node.make_receipt(&cancellation(&own, new_id()))),
        used(node.make_receipt(&cancellation(&stranger, id))),
        json!({ "result": { "next_seq": "0", "balance": "1000", "requests": [] } }),
        denial("cancelled"),
    ];
    let check = async |lie: Value| {
        let (node, endpoint) = honest().await;
        let liar =
            StandIn::before(&node, move |method, _| (method == LOOK_UP).then(|| lie.clone())).await;
        let wallet = wallet(&[&liar, &endpoint]);
        if let Err(error) = pay(&wallet, 5, id).await {
            assert!(error.is(&["insufficient_funds", "too_old"]) && !error.is_final, "{error}");
            pay(&wallet, 5, id).await.unwrap();
        }
        assert_eq!(amounts(&node), [5]);
    };
    join_all(lies.map(check)).await;
}

#[tokio::test]
async fn the_state_comes_from_the_receipt() {
    let (node, id) = (Arc::new(PayNode::new(7, 0)), new_id());
    let receipt = hex::encode(node.make_receipt(&signed(&node, 0, 5, id)));
    let lie = report(1, 0, json!({ "state": "cancelled", "receipt": receipt }));
    let liar =
        StandIn::before(&node, move |method, _| (method == LOOK_UP).then(|| lie.clone())).await;
    assert_eq!(wallet(&[&liar]).cancel(id).await.unwrap().state, State::Paid);
}

#[tokio::test]
async fn a_receipt_cannot_borrow_the_signatures_of_the_one_before_it() {
    let (node, endpoint) = honest().await;
    let list =
        [1, 2].map(|amount| Payout { payee: payee(), amount, memo: Vec::new(), id: new_id() });
    let genuine = node.make_receipt(&signed(&node, 0, 1, list[0].id));
    let payment = signed(&node, 1, 2, list[1].id);
    let forged = Receipt { payment, ..Receipt::from_bytes(&genuine, 10_000).unwrap() }.to_bytes();
    let requests =
        [genuine, forged].map(|one| json!({ "state": "paid", "receipt": hex::encode(one) }));
    let lie = json!({ "result": { "next_seq": "2", "balance": "0", "requests": requests } });
    let liar =
        StandIn::before(&node, move |method, _| (method == LOOK_UP).then(|| lie.clone())).await;
    wallet(&[&liar, &endpoint]).pay_many(&list).await.unwrap();
    assert_eq!(amounts(&node), [1, 2]);
}

#[tokio::test]
async fn only_a_verified_header_moves_the_time_of_a_new_id() {
    let ((node, endpoint), forger) = (honest().await, PayNode::new(7, 1));
    let (connection, now_us) = (endpoint.connection(), new_id().time_us());
    forger.set_time(now_us + 30 * DAY_US);
    let forge = move |method: &str, params: &Value| {
        (method == "smt_getProof")
            .then(|| json!({ "result": forger.call(method, params).unwrap() }))
    };
    let liar = StandIn::before(&node, forge).await.connection();
    let days = |id: RequestId| (id.time_us() + DAY_US / 2 - now_us) / DAY_US;
    assert_eq!(days(liar.new_id(payee()).await), 0);
    assert_eq!(days(endpoint.connection().new_id(payee()).await), 0, "the header is old");

    node.set_time(now_us + 3 * DAY_US);
    connection.network().await.unwrap();
    assert_eq!(days(connection.new_id(payee()).await), 3);
}

#[tokio::test]
async fn incoming_payments_include_no_cancellation() {
    let (node, endpoint) = honest().await;
    let own = Key::from(payer()).address(smt_client::Prefix::Dev);
    let cancelled = wallet(&[&endpoint]).cancel(new_id()).await.unwrap();
    let stranger = smt_types::crypto::SecretKey::from_seed([3; 32]);
    let gift = smt_types::Payment::new(
        node.genesis.network,
        stranger.public(),
        Seq(0),
        own.raw(),
        Amount(8),
    );
    let entry = |id: String, from: String, cursor: &str| {
        json!({
            "id": id, "direction": "in", "counterparty": from, "amount": "0", "seq": "0", "memo": "",
            "stage": "final", "time": "2027-01-04T09:30:00Z", "cursor": cursor,
        })
    };
    let giver = smt_client::Address::new(node.genesis.hrp(), stranger.public().address());
    let entries = [
        entry(cancelled.id, own.to_string(), "01"),
        entry(gift.id().to_string(), giver.to_string(), "02"),
    ];
    let receipt = hex::encode(node.make_receipt(&gift.sign(&stranger)));
    let lister = StandIn::before(&node, move |method, _| match method {
        "smt_getAccountHistory" => Some(json!({ "result": { "entries": entries, "next": "02" } })),
        "smt_getReceipt" => Some(json!({ "result": { "receipt": receipt } })),
        _ => None,
    })
    .await;
    assert_eq!(lister.connection().incoming(own, None).next().await.unwrap().unwrap().amount, 8);
}

/// Verifies a state that the committee of `node` has signed, with the hand-overs of `node`.
pub async fn verify_state(network: &Network, node: &Arc<PayNode>) -> Result<(), ProofError> {
    let (connection, payer) =
        (StandIn::before(node, |_, _| None).await.connection(), payer().public().address());
    let state = json!(node.signed_state().account(&payer));
    network.verify_header(&connection, &payer, &state).await.map(drop)
}

#[tokio::test]
async fn a_committee_that_is_known_to_have_closed_is_not_believed() {
    // The thief has the keys of genesis.
    let [node, thief, forger] = [0, 0, 1].map(|variant| Arc::new(PayNode::new(7, variant)));
    let network = Network::trusted(node.genesis.clone(), node.genesis_hash());
    // A hand-over of another genesis teaches nothing.
    forger.replace_seat();
    verify_state(&network, &forger).await.unwrap_err();
    verify_state(&network, &thief).await.unwrap();
    node.replace_seat();
    verify_state(&network, &node).await.unwrap();
    assert!(matches!(verify_state(&network, &thief).await, Err(ProofError::Closed(Epoch(5)))));
}

#[tokio::test]
async fn a_closed_committee_proves_no_record_under_a_later_header() {
    let node = Arc::new(PayNode::new(7, 0));
    let signed = signed(&node, 0, 1, new_id());
    node.submit(&signed).unwrap();
    let [early, late] = [4, 6].map(|epoch| node.history_receipt(&signed, epoch));
    let network = Network::trusted(node.genesis.clone(), node.genesis_hash());
    network.verify_record(&late).unwrap();
    let [overstated, forged] =
        [[6, 99], [7, 7]].map(|epochs| node.receipt_of_epochs(&signed, epochs));
    network.verify_receipt(&forged).unwrap();
    node.replace_seat();
    // The client learns the hand-over when it verifies a state of the new committee.
    verify_state(&network, &node).await.unwrap();
    network.verify_record(&early).unwrap();
    network.verify_record(&late).unwrap_err();
    let accepted =
        [early, late, overstated, forged].map(|one| network.verify_receipt(&one).is_ok());
    assert_eq!(accepted, [true, false, true, false]);
}
