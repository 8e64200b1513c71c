//! Calls with a request id, whose outcome comes only from a verified verdict.

use crate::payments::failure;
use crate::paynode::PayNode;
use crate::stand_in::*;
use crate::trust::verify_state;
use futures::future::join_all;
use serde_json::{Value, json};
use smt_client::{Connection, Result, new_id};
use smt_types::Operation;
use smt_types::hash::{self, Domain};
use smt_types::verdict::{CallId, RanCall};
use std::sync::Arc;

const SUBMIT: &str = "smt_submitOperation";

/// The CBOR of `(7,)`.
const SEVEN: [u8; 2] = [0x81, 7];

/// Makes the bytes of the verdict on an attempt, if there is one.
type Judge = fn(&PayNode, &Operation) -> Option<Vec<u8>>;

fn ran(operation: &Operation, outcome: Result<Vec<u8>, String>) -> RanCall {
    let arguments = hash::hash(Domain::Arguments, &operation.arguments);
    RanCall { ordinal: 3, method: operation.method, arguments, outcome }
}

fn answered(node: &PayNode, operation: &Operation) -> Option<Vec<u8>> {
    Some(node.verdict(CallId::of(operation), Some(ran(operation, Ok(SEVEN.into())))))
}

/// An endpoint that answers every submission with `reply`, and has its verdicts from `judge`.
async fn endpoint(reply: Value, judge: Judge) -> StandIn {
    let node = Arc::new(PayNode::new(7, 0));
    StandIn::before(&node.clone(), move |method, params| match method {
        SUBMIT => Some(reply.clone()),
        "smt_getVerdict" => Some(judge(&node, &submitted(params).operation).map_or_else(
            || denial("not_yet"),
            |verdict| json!({ "result": { "verdict": hex::encode(verdict), "message": "why" } }),
        )),
        _ => None,
    })
    .await
}

async fn call(connection: &Connection) -> Result<u32> {
    echo(&object(connection).with_id(new_id()), 1).await
}

#[tokio::test]
async fn every_attempt_has_the_lane_and_the_expiry_of_its_id() {
    let (endpoint, id) = (endpoint(denial("no_gas"), answered).await, new_id());
    for connection in [endpoint.connection(), endpoint.connection().with_own_gas()] {
        assert_eq!(echo(&object(&connection).with_id(id), 1).await, Ok(7));
    }
    for Operation { lane, seq, expires_us, .. } in
        endpoint.calls(SUBMIT).iter().map(|params| submitted(params).operation)
    {
        assert_eq!((lane, seq.0, expires_us), (id.lane(), 0, id.expires_us()));
    }
}

#[tokio::test]
async fn a_verified_failure_is_final() {
    let judges: [(Judge, &str, bool); 5] = [
        (|node, call| Some(node.verdict(CallId::of(call), None)), "expired", false),
        (
            |node, call| Some(node.verdict(CallId::of(call), Some(ran(call, Err("sold".into()))))),
            "sold",
            true,
        ),
        (
            |node, call| {
                Some(node.verdict(CallId::of(call), Some(ran(call, Err("trapped".into())))))
            },
            "trapped",
            false,
        ),
        (
            |node, call| answered(node, &Operation { method: 9, ..call.clone() }),
            "id_mismatch",
            false,
        ),
        (
            |node, call| {
                answered(node, &Operation { arguments: Default::default(), ..call.clone() })
            },
            "id_mismatch",
            false,
        ),
    ];
    for (judge, kind, refused) in judges {
        let error =
            call(&endpoint(json!({ "result": {} }), judge).await.connection()).await.unwrap_err();
        assert_eq!((&*error.kind, error.refused, error.is_final), (kind, refused, true));
    }
}

#[tokio::test]
async fn a_call_that_is_turned_away_is_not_settled() {
    let endpoint = endpoint(denial("no_gas"), |_, _| None).await;
    assert_eq!(failure(call(&endpoint.connection()).await), ("no_gas".into(), false));
}

#[tokio::test]
async fn an_endpoint_cannot_forge_an_answer_a_refusal_or_an_expiry() {
    let success = json!({ "result": { "ordinal": "1", "answer": "8109" } });
    let mut refusal = denial("refused");
    refusal["error"]["data"]["details"] = json!({ "refusal": "sold", "ordinal": "1" });
    let words = [success.clone(), refusal, denial("operation_expired"), denial("expired")];
    let forgeries: [Judge; 5] = [
        |_, call| Some(PayNode::new(7, 1).verdict(CallId::of(call), None)),
        |node, call| Some(node.verdict(CallId { lane: 1, ..CallId::of(call) }, None)),
        |node, call| Some(node.verdict(CallId { expires_us: 1, ..CallId::of(call) }, None)),
        |node, call| Some(node.verdict(CallId { caller: [1; 32], ..CallId::of(call) }, None)),
        |node, call| {
            let object = smt_types::Address::of_object([8; 32]);
            Some(node.verdict(CallId { object, ..CallId::of(call) }, None))
        },
    ];
    let honest = endpoint(denial("seq_used"), answered).await;
    let check = async |(reply, judge): (Value, Judge)| {
        let liar = endpoint(reply, judge).await;
        assert_eq!(call(&Connection::new([&liar.url, &honest.url]).unwrap()).await, Ok(7));
    };
    let silent: Judge = |_, _| None;
    let words = words.map(|word| (word, silent)).into_iter();
    join_all(words.chain(forgeries.map(|judge| (success.clone(), judge))).map(check)).await;
}

#[tokio::test]
async fn a_committee_that_is_known_to_have_closed_signs_no_verdict() {
    let (thief, node) =
        (endpoint(denial("seq_used"), answered).await, Arc::new(PayNode::new(7, 0)));
    let connection = thief.connection();
    node.replace_seat();
    verify_state(&connection.network().await.unwrap(), &node).await.unwrap();
    let result = call(&connection.with_timeout(3 * SHORT)).await;
    assert_eq!(failure(result), ("outcome_unknown".into(), false));
}
