//! Networks, broken replies and the blocking form.

use crate::stand_in::*;
use serde_json::{Value, json};
use smt_client::{Address, Connection, Key, blocking};
use std::sync::Mutex;

#[tokio::test]
async fn without_a_genesis_it_reads_anywhere_but_signs_only_for_development() {
    let stand_in = StandIn::of_network(7, |_| None).await;
    let unnamed = object(&stand_in.connection());
    assert_eq!(unnamed.ask::<(u8,)>(1, &[&5u8]).get().await, Ok((5,)));
    assert_eq!(echo(&unnamed, 1).await.unwrap_err().kind, "no_genesis");
    assert!(stand_in.calls("smt_submitOperation").is_empty());

    let named = Connection::builder([&stand_in.url]).genesis(stand_in.genesis).build().unwrap();
    assert_eq!(echo(&object(&named), 1).await, Ok(1));
}

#[tokio::test]
async fn an_endpoint_with_another_genesis_gets_no_signature() {
    let (right, other) = (StandIn::new(|_| None).await, StandIn::of_network(7, |_| None).await);
    let claim = json!({ "genesis_hash": right.genesis.to_hex(), "address_prefix": "smtdev" });
    let lie = move |call: &Value| {
        (call["method"] == "smt_nodeInfo").then(|| vec![result(call, claim.clone())])
    };
    let liar = StandIn::of_network(7, lie).await;
    let connect = |all: &[&StandIn]| {
        object(
            &Connection::builder(all.iter().map(|one| &one.url))
                .genesis(right.genesis)
                .build()
                .unwrap(),
        )
    };
    assert_eq!(echo(&connect(&[&other, &liar]), 1).await.unwrap_err().kind, "wrong_network");
    assert_eq!(echo(&connect(&[&other, &liar, &right]), 1).await, Ok(1));
    assert!(
        other.calls("smt_submitOperation").is_empty()
            && liar.calls("smt_submitOperation").is_empty()
    );
}

#[tokio::test]
async fn an_endpoint_with_a_later_api_is_skipped() {
    let later = StandIn::new(|call| {
        (call["method"] == "smt_nodeInfo")
            .then(|| vec![result(call, json!({ "api_version": "2.0.0" }))])
    })
    .await;
    let alone =
        Connection::new([&later.url]).unwrap().with_timeout(std::time::Duration::from_secs(2));
    let error = object(&alone).ask::<(u8,)>(1, &[&5u8]).get().await.unwrap_err();
    assert!(error.message.contains("API version 2"), "{error}");
    let current = StandIn::new(|_| None).await;
    let both = Connection::new([&later.url, &current.url]).unwrap();
    assert_eq!(echo(&object(&both), 1).await, Ok(1));
}

#[tokio::test]
async fn a_broken_reply_counts_as_a_failed_endpoint() {
    let lies: [fn(&Value) -> Value; 6] = [
        |_| json!("no JSON"),
        |_| json!([]),
        |_| json!({ "id": 99, "result": { "ordinal": "1", "answer": "8100" } }),
        |call| json!({ "id": call["id"] }),
        |call| result(call, json!({ "ordinal": "x", "answer": "8100" })),
        |call| error(call, Value::Null),
    ];
    let honest = StandIn::new(|_| None).await;
    for lie in lies {
        let liar =
            StandIn::new(move |call| (call["method"] == "smt_readObject").then(|| vec![lie(call)]))
                .await;
        let object = object(&Connection::new([&liar.url, &honest.url]).unwrap());
        assert_eq!(object.ask::<(u8,)>(1, &[&5u8]).get().await, Ok((5,)));
    }
}

#[tokio::test]
async fn replies_reach_their_callers_in_any_order() {
    let held = Mutex::new(Vec::new());
    let stand_in = StandIn::new(move |call| {
        let mut held = held.lock().unwrap();
        (call["method"] == "echo").then(|| {
            held.push(result(call, call["params"].clone()));
            if held.len() == 20 { held.drain(..).rev().collect() } else { Vec::new() }
        })
    })
    .await;
    let (connection, params) =
        (stand_in.connection(), (0..20).map(|at| json!({ "at": at })).collect::<Vec<_>>());
    let replies =
        futures::future::try_join_all(params.iter().map(|params| connection.call("echo", params)))
            .await;
    assert_eq!((replies.unwrap(), stand_in.sockets()), (params, 1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_blocking_client_works_even_inside_a_runtime() {
    let connection = blocking::Connection::new([StandIn::new(|_| None).await.url]).unwrap();
    let object = blocking::SharedObject::new(&connection, address(), Some(&Key::make()));
    assert_eq!(object.change::<(u8,)>(1, &[&5u8]), Ok((5,)));
}

#[test]
fn no_text_repeats_a_secret() {
    let key = Key::make();
    let secret = key.export();
    let texts = [
        format!("{key:?}"),
        format!("{:?}", secret.parse::<Address>().unwrap_err()),
        format!("{:?}", Key::import(&secret[1..]).unwrap_err()),
        format!("{:?}", Connection::new([&secret]).unwrap_err()),
        format!("{:?}", Connection::new([format!("wss://example.org/{secret}")]).unwrap()),
    ];
    assert!(texts.iter().all(|text| !text.contains(&secret[8..20])), "{texts:?}");
}
