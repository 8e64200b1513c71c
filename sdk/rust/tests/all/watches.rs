//! Watched answers, operations and events.

use crate::stand_in::*;
use serde_json::{Value, json};
use smt_client::{Key, Prefix};

const SUBSCRIBE: &str = "smt_subscribe";

async fn echoing() -> StandIn {
    let first = |call: &Value| {
        subscribed(call, [json!({ "ordinal": "1", "answer": call["params"]["arguments"] })])
    };
    StandIn::new(move |call| (call["method"] == SUBSCRIBE).then(|| first(call))).await
}

fn operation(ordinal: u64, answer: &str, events: Value) -> Value {
    json!({
        "id": "00".repeat(32), "ordinal": ordinal.to_string(), "origin": "signed", "caller": address().to_string(), "seq": "0",
        "method": 1, "arguments": "80", "time_us": "0", "answer": answer, "events": events,
    })
}

#[tokio::test]
async fn hundreds_of_watches_share_a_socket_and_unsubscribe() {
    let stand_in = echoing().await;
    let object = object(&stand_in.connection());
    let mut watches: Vec<_> =
        (0..300u32).map(|at| object.ask::<(u32,)>(1, &[&at]).watch()).collect();
    let answers = futures::future::join_all(watches.iter_mut().map(|watch| watch.next())).await;
    assert!(answers.into_iter().zip(0..).all(|(answer, at)| answer == Some(Ok((at,)))));
    drop(watches);
    stand_in.sees("smt_unsubscribe", 300).await;
    assert_eq!(stand_in.sockets(), 1);
}

#[tokio::test]
async fn joined_answers_come_only_when_a_change_is_complete() {
    let news = |id: &str, answer: &str, more: bool| {
        let event = json!({ "ordinal": "1", "answer": answer });
        json!({ "method": "smt_subscription", "params": { "subscription": id, "event": event, "more": more } })
    };
    let stand_in = StandIn::new(move |call| {
        let method =
            call["params"]["method"].as_u64().filter(|_| call["method"] == SUBSCRIBE)?.to_string();
        let mut messages =
            vec![result(call, json!({ "subscription": method })), news(&method, "00", false)];
        if method == "3" {
            // The first change ends with the answer of another watch, and the last one never ends.
            let changes = [
                ("1", "01", true),
                ("3", "01", true),
                ("9", "01", false),
                ("2", "02", false),
                ("1", "03", true),
            ];
            messages.extend(changes.map(|(id, answer, more)| news(id, answer, more)));
        }
        Some(messages)
    })
    .await;
    let connection = stand_in.connection();
    let (own, foreign) = (object(&connection), object(&connection));
    let ask = |method| own.ask::<u8>(method, &[]);
    let mut joined = ask(1).and(ask(2).and(ask(3))).watch();
    for expected in [(0, (0, 0)), (1, (0, 1)), (1, (2, 1))] {
        assert_eq!(joined.next().await, Some(Ok(expected)));
    }
    assert_eq!(joined.next_within(SHORT / 10).await.unwrap().unwrap_err().kind, "timeout");
    drop(joined);
    stand_in.sees("smt_unsubscribe", 3).await;
    assert_eq!(ask(4).and(ask(5)).and(ask(6)).get().await, Ok(((0, 0), 0)));
    assert_eq!(
        ask(1).and(foreign.ask::<u8>(2, &[])).get().await.unwrap_err().kind,
        "invalid_value"
    );
}

#[tokio::test]
async fn a_watch_outlasts_a_timeout_and_fails_after_close() {
    let connection = echoing().await.connection();
    let watch = || object(&connection).ask::<(u8,)>(1, &[&5u8]).watch();
    let mut running = watch();
    assert_eq!(running.next().await, Some(Ok((5,))));
    assert_eq!(running.next_within(SHORT / 10).await.unwrap().unwrap_err().kind, "timeout");
    connection.close();
    for mut watch in [running, watch()] {
        assert_eq!(watch.next().await.unwrap().unwrap_err().kind, "closed");
        assert_eq!(watch.next().await, None);
    }
}

#[tokio::test]
async fn operations_come_once_despite_a_slow_reader_and_bad_events() {
    let long = "00".repeat(400_000);
    let stand_in = StandIn::new(move |call| {
        let from: u64 = call["params"]["from"].as_str()?.parse().unwrap();
        let good = |ordinal| operation(ordinal, if ordinal < 4 { &long } else { "f6" }, json!([]));
        let bad = if from.is_multiple_of(2) {
            operation(from + 3, "no hex", json!([]))
        } else {
            good(from + 2)
        };
        Some(subscribed(call, (from..from + 3).map(good).chain([bad])))
    })
    .await;
    let connection = stand_in.connection();
    let mut operations = object(&connection).operations(Some(0)).await.unwrap();
    for ordinal in 0..12 {
        assert_eq!(operations.next().await.unwrap().unwrap().ordinal, ordinal);
    }
}

#[tokio::test]
async fn a_typed_stream_has_the_objects_own_events_and_reports_other_types() {
    let (own, other) = (address().to_string(), Key::make().address(Prefix::Dev).to_string());
    let events = [
        (&own, "rang", "01"),
        (&other, "rang", "02"),
        (&own, "sang", "03"),
        (&own, "rang", "f5"),
        (&own, "rang", "04"),
    ];
    let events = json!(
        events
            .map(|(object, name, value)| json!({ "object": object, "name": name, "value": value }))
    );
    let first = move |call: &Value| subscribed(call, [operation(9, "f6", events.clone())]);
    let stand_in =
        StandIn::new(move |call| (call["method"] == SUBSCRIBE).then(|| first(call))).await;
    let mut rang = object(&stand_in.connection()).events::<u8>("rang", Some(0)).await.unwrap();
    for expected in [Ok((1, 9)), Err("unexpected_answer".to_owned()), Ok((4, 9))] {
        assert_eq!(
            rang.next()
                .await
                .unwrap()
                .map(|event| (event.value, event.ordinal))
                .map_err(|error| error.kind),
            expected
        );
    }
}
