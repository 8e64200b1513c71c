//! Attacks on a follower's endpoint, by strangers without money. The follower takes this machine
//! for a proxy, so each stranger has an address of his own and meets the usual limits.

use std::collections::VecDeque;
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};
use smt_types::{Address, Seq};

use super::attacks::Armed;
use super::chat::{MESSAGES, POST, newest, post};
use super::user::{BATCH, User};
use super::victim::Victim;
use crate::network::target::send;

/// Connections that a stranger keeps open without reading their answers. An address may have 64.
const OPEN_MAX: usize = 48;

/// The time between two requests of a stranger.
const PAUSE: Duration = Duration::from_millis(500);

/// Makes the body of a request, from the stranger and a chat's address.
type Request = fn(&User, Address) -> String;

const REQUESTS: [(&str, Request); 5] = [
    ("calls that can never run", |user, chat| {
        batch("smt_submitOperation", || user.sign(chat, POST, &post(), Seq(1), 60_000))
    }),
    ("reads that wait for the future", |user, chat| {
        let mut read = user.reading(chat, MESSAGES, &newest());
        read.as_object_mut()
            .map(|fields| fields.insert("after".into(), u64::MAX.to_string().into()));
        batch("smt_readObject", || read.clone())
    }),
    ("long answers that nobody reads", |user, chat| {
        batch("smt_getObjectState", || json!({ "object": user.text(&chat) }))
    }),
    ("long texts for numbers", |_, _| {
        call("smt_submitOperation", json!({ "timeout_ms": "\x7f".repeat(1_000_000) }))
    }),
    ("lists of empty objects", |_, _| {
        call("smt_getAccount", json!({ "address": vec![json!({}); 300_000] }))
    }),
];

fn call(method: &str, params: Value) -> String {
    json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string()
}

fn batch(method: &str, params: impl Fn() -> Value) -> String {
    format!("[{}]", (0..BATCH).map(|_| call(method, params())).collect::<Vec<_>>().join(","))
}

/// Prepares the attacks on the endpoint `follower`. Each round sends a request, and leaves its
/// connection open.
pub(super) fn arm(victim: &Victim, follower: SocketAddr, chat: Address) -> Result<Vec<Armed>> {
    let attack = |((name, request), number): ((_, Request), u32)| {
        let stranger = victim.stranger(0, number)?;
        let header = format!("x-forwarded-for: 192.0.2.{number}\r\n");
        let mut open: VecDeque<TcpStream> = VecDeque::new();
        let round = Box::new(move |_: &User, _| {
            // The follower may close a stranger's connection at any time.
            open.extend(send(follower, &header, &request(&stranger, chat)));
            open.drain(..open.len().saturating_sub(OPEN_MAX));
            anyhow::ensure!(!open.is_empty(), "no request has reached the follower");
            Ok(())
        });
        Ok(Armed::new(name, PAUSE, (round, Vec::new())))
    };
    REQUESTS.into_iter().zip(1..).map(attack).collect()
}
