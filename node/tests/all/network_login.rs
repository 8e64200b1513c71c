//! Logins and wills on an open network.

use crate::network_privacy::{CREATE_CHANNEL, INVITE, MESSAGES, POST, newest};
use crate::network_programs::publish;
use crate::network_watches::{RUNS, answer, getter, metric, notification};
use crate::support::join::{Home, Network, SEED};
use crate::support::net::{Caller, LONG, Local, Rng, cbor, eventually, turn};
use crate::support::socket::Socket;
use serde_json::{Value, json};
use smt_api::schema::WILLS_MAX;
use smt_client::Key;
use smt_client::blocking::Connection;
use smt_harness::Signal;
use smt_types::{Canonical as _, NetworkId, Signature, SignedOperation};

#[test]
fn watchers_share_a_getter_until_it_asks_for_its_caller() {
    let (local, wallet) = (Local::start(1, 3, 500), tempfile::tempdir().unwrap());
    let at = &local.net.endpoints[0];
    let (room, keys) = (publish(at, &wallet, "examples/chat"), [1, 2].map(|seed| Rng(seed).key()));
    let mut alice = Caller { object: room.clone(), ..Caller::new(at, keys[0].clone()) };
    let logins = [Some(at.login(&keys[0])), Some(at.login(&keys[1])), None];
    let watch = |channel| {
        logins.clone().map(|login| {
            let mut socket = Socket::open(at.client.url());
            socket.login = login;
            socket.send(1, "smt_subscribe", getter(&room, MESSAGES, newest(channel)));
            notification(&mut socket);
            socket
        })
    };
    let mut public = watch("general");
    alice.call(at, POST, &json!(["general", "hello"]));
    assert!(
        public
            .iter_mut()
            .all(|socket| notification(socket).to_string().contains(&hex::encode("hello")))
    );
    assert_eq!(metric(at, RUNS), 2);

    // While the channel does not exist, the getter does not ask who calls.
    let [mut own, mut other, mut anonymous] = watch("plans");
    assert_eq!(metric(at, RUNS), 3);
    alice.call(at, CREATE_CHANNEL, &json!(["plans", true]));
    assert_eq!(answer(&mut own)[0], json!([]));
    let error = |socket: &mut Socket| notification(socket)["event"]["error"]["data"]["kind"].take();
    assert_eq!([error(&mut other), error(&mut anonymous)], ["refused", "login_required"]);

    // Several keys on one connection, each answered from the cache.
    let (mut socket, runs) = (Socket::open(at.client.url()), metric(at, RUNS));
    let read = json!({ "object": room, "method": MESSAGES, "arguments": cbor(&newest("plans")) });
    let errors = logins.clone().map(|login| {
        socket.login = login;
        socket.send(1, "smt_readObject", read.clone());
        socket.next()["error"]["data"]["kind"].clone()
    });
    assert_eq!(
        (json!(errors), metric(at, RUNS)),
        (json!([null, "refused", "login_required"]), runs)
    );

    // The Rust client logs in with the key that it is given, and the original connection stays
    // anonymous.
    let connection = Connection::new([at.client.url()]).unwrap();
    let [member, stranger] = keys.clone().map(|key| connection.with_login(&Key::from(key)));
    let errors = [member, stranger, connection]
        .map(|reader| reader.call("smt_readObject", &read).err().map(|error| error.kind));
    assert_eq!(json!(errors), json!([null, "no_such_channel", "login_required"]));

    alice.call(
        at,
        INVITE,
        &("plans", ciborium::Value::Bytes(keys[1].public().address().0.to_vec())),
    );
    assert_eq!(answer(&mut other)[0], json!([]));
}

/// The number of wills afterwards, or the kind of error.
fn set_will(socket: &mut Socket, name: &str, operation: Option<&SignedOperation>) -> Value {
    let operation = operation.map(|operation| hex::encode(operation.to_bytes()));
    socket.send(1, "smt_setWill", json!({ "name": name, "operation": operation }));
    let reply = socket.next();
    reply.pointer("/result/wills").unwrap_or(&reply["error"]["data"]["kind"]).clone()
}

#[test]
fn wills_run_when_their_connection_breaks_falls_silent_or_loses_its_node() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let mut network = Network::start_with(&home, |node, command| {
        // Only the second replica closes a silent connection while the test runs.
        command.env("SMT_RPC_PING_MS", if node.replica.0 == 1 { "3000" } else { "3600000" });
    });
    let endpoints = network.net().endpoints;
    let at = &endpoints[0];
    let caller = Caller::new(at, Rng(1).key());
    let put = |lane, key: &str| Caller { lane, ..caller.clone() }.sign("put", &json!([key, ""]));
    let expect = |keys: &[&str]| {
        let wanted: Value = keys.iter().map(|key| json!([key, ""])).collect();
        eventually("the wills have run", LONG, || {
            match at.read(&caller.object, "list", &json!(["", 10])) {
                found if found == wanted => Ok(()),
                found => Err(found),
            }
        });
    };

    let (mut socket, broken) = (Socket::open(at.client.url()), put(1, "broken"));
    assert_eq!(set_will(&mut socket, "0", Some(&put(2, "replaced"))), 1);
    assert_eq!(set_will(&mut socket, "1", Some(&put(3, "withdrawn"))), 2);
    (2..WILLS_MAX).for_each(|name| {
        assert_eq!(set_will(&mut socket, &name.to_string(), Some(&broken)), name + 1)
    });
    assert_eq!(set_will(&mut socket, "more", Some(&broken)), "connection_full");
    assert_eq!(set_will(&mut socket, "0", Some(&broken)), WILLS_MAX);
    (1..WILLS_MAX).for_each(|name| {
        assert_eq!(set_will(&mut socket, &name.to_string(), None), WILLS_MAX - name)
    });
    let by = |caller: Caller| caller.sign("put", &json!(["bad", ""]));
    for (will, kind) in [
        (SignedOperation { signature: Signature([1; 64]), ..broken }, "bad_signature"),
        (by(Caller { network: NetworkId(1), ..caller.clone() }), "wrong_network"),
        (by(Caller { expires_us: 1, ..caller.clone() }), "operation_expired"),
        (by(Caller { expires_us: u64::MAX, ..caller.clone() }), "expires_too_late"),
        (put(4, &"x".repeat(1_000)), "request_too_large"),
    ] {
        assert_eq!(set_will(&mut socket, "0", Some(&will)), kind);
    }
    expect(&[]);
    drop(socket);
    expect(&["broken"]);

    let _open = [(1, put(5, "silent")), (2, put(6, "stopped"))].map(|(replica, will)| {
        let mut socket = Socket::open(endpoints[replica].client.url());
        assert_eq!(set_will(&mut socket, "0", Some(&will)), 1);
        socket
    });
    expect(&["broken", "silent"]);
    network.running.get_mut(&endpoints[2].node).unwrap().process.signal(Signal::TERM);
    expect(&["broken", "silent", "stopped"]);
}
