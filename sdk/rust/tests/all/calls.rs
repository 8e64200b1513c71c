//! Calls without a request id.

use crate::stand_in::*;
use serde_json::{Value, json};
use smt_client::{Key, SharedObject, Signer, Signing};
use std::collections::BTreeSet;
use std::time::SystemTime;

const SUBMIT: &str = "smt_submitOperation";

/// An endpoint that never answers a call of an object.
async fn silent() -> StandIn {
    StandIn::new(|call| (call["method"] == SUBMIT).then(Vec::new)).await
}

#[tokio::test]
async fn no_answer_gets_a_second_signature_or_seems_to_precede_the_first() {
    let check = async |(kind, retryable, reported): (&'static str, bool, &str)| {
        let lie =
            move |call: &Value| vec![error(call, json!({ "kind": kind, "retryable": retryable }))];
        let stand_in =
            StandIn::new(move |call| (call["method"] == SUBMIT).then(|| lie(call))).await;
        let connection = stand_in.connection();
        connection.network().await.unwrap();
        let mut timeout = if reported == "outcome_unknown" { 2 * SHORT } else { LONG };
        let error = loop {
            let error = echo(&object(&connection).with_timeout(timeout), 1).await.unwrap_err();
            // On a slow machine, the time may be over before anything is sent.
            if !error.is(&["timeout"]) || timeout >= LONG {
                break error;
            }
            timeout *= 2;
        };
        stand_in.sees(SUBMIT, 1).await;
        assert_eq!((error.kind.as_str(), error.retryable), (reported, false));
        assert_eq!(
            stand_in.calls(SUBMIT).iter().map(Value::to_string).collect::<BTreeSet<_>>().len(),
            1
        );
    };
    let answers = [
        ("seq_used", false, "seq_used"),
        ("operation_expired", false, "operation_expired"),
        ("seq_conflict", false, "outcome_unknown"),
        ("timeout", true, "outcome_unknown"),
        ("unreachable", false, "outcome_unknown"),
    ];
    futures::future::join_all(answers.map(check)).await;
}

#[tokio::test]
async fn a_refusal_is_not_the_nodes_error_of_the_same_word() {
    let data = json!({ "kind": "refused", "retryable": false, "details": { "refusal": "timeout", "ordinal": "1" } });
    let stand_in = StandIn::new(move |call| {
        (call["method"] == SUBMIT).then(|| vec![error(call, data.clone())])
    })
    .await;
    let error = echo(&object(&stand_in.connection()), 1).await.unwrap_err();
    assert!(error.kind == "timeout" && error.refused && !error.is(&["timeout"]));
    assert_eq!(stand_in.calls(SUBMIT).len(), 1);
}

#[tokio::test]
async fn concurrent_calls_of_a_key_keep_their_order() {
    let stand_in = StandIn::new(|_| None).await;
    let object = object(&stand_in.connection());
    assert_eq!(
        futures::future::try_join_all((0..5).map(|at| echo(&object, at))).await,
        Ok(vec![0, 1, 2, 3, 4])
    );
    let sent = stand_in.calls(SUBMIT).into_iter().map(|params| submitted(&params).operation);
    assert!(
        sent.zip(0u8..).all(|(operation, at)| operation.seq.0 == u64::from(at)
            && *operation.arguments == [0x81, at])
    );
}

#[tokio::test]
async fn a_call_expires_by_the_time_of_its_objects_shard() {
    // The shard is almost a day ahead.
    let time_us = (SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() + 86_000) * 1_000_000;
    let ahead = move |call: &Value| vec![result(call, json!({ "time_us": time_us.to_string() }))];
    let stand_in =
        StandIn::new(move |call| (call["method"] == "smt_getTime").then(|| ahead(call))).await;
    assert_eq!(echo(&object(&stand_in.connection()), 1).await, Ok(1));
    assert_eq!(stand_in.calls("smt_getTime")[0], json!({ "object": address().to_string() }));
    assert!(submitted(&stand_in.calls(SUBMIT)[0]).operation.is_timely(time_us));
}

#[tokio::test]
async fn closing_tells_a_signed_call_from_one_that_waits() {
    let stand_in = silent().await;
    let connection = stand_in.connection();
    let object = object(&connection);
    let close = async {
        stand_in.sees(SUBMIT, 1).await;
        connection.close();
    };
    let (signed, waiting, ()) = tokio::join!(echo(&object, 1), echo(&object, 2), close);
    assert_eq!(
        [signed, waiting].map(|outcome| outcome.unwrap_err().kind),
        ["outcome_unknown", "closed"]
    );
}

#[tokio::test]
async fn after_a_call_that_was_turned_away_the_next_takes_a_new_lane() {
    let stand_in = StandIn::new(|call| {
        let is_first = call["method"] == SUBMIT
            && *submitted(&call["params"]).operation.arguments == [0x81, 1];
        is_first.then(|| {
            vec![error(call, json!({ "kind": "no_gas", "retryable": false, "final": true }))]
        })
    })
    .await;
    let object = object(&stand_in.connection());
    let error = echo(&object, 1).await.unwrap_err();
    assert!(error.is(&["no_gas"]) && !error.is_final);
    assert_eq!(echo(&object, 2).await, Ok(2));
    let lanes = stand_in.calls(SUBMIT).into_iter().map(|params| submitted(&params).operation.lane);
    assert_eq!(lanes.collect::<BTreeSet<_>>().len(), 2);
}

#[tokio::test]
async fn a_wrong_signature_is_not_sent() {
    #[derive(Clone)]
    struct Wrong(Key);
    impl Signer for Wrong {
        fn public_key(&self) -> [u8; 32] {
            self.0.public_key()
        }
        fn sign(&self, _: [u8; 32]) -> Signing<'_> {
            self.0.sign([0; 32])
        }
    }
    let stand_in = StandIn::new(|_| None).await;
    let object = SharedObject::new(&stand_in.connection(), address(), Some(&Wrong(Key::make())));
    assert_eq!(echo(&object, 1).await.unwrap_err().kind, "bad_signature");
    assert!(stand_in.calls(SUBMIT).is_empty());
}

#[tokio::test]
async fn an_endpoint_cannot_pass_another_object_off_as_the_registry() {
    let stand_in = StandIn::new(|_| None).await;
    let created =
        stand_in.connection().with_timeout(SHORT).create(stand_in.genesis, &Key::make()).await;
    assert!(created.is_err() && stand_in.calls(SUBMIT).is_empty());
}
