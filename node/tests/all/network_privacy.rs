//! A closed network keeps a private channel from strangers. The probes come from the tables of
//! methods, topics and peer requests, and the owner and an admitted peer show that they can find
//! the secret.

use crate::network_programs::{module, object, publish};
use crate::support::join::{Home, Network, Running, SEED, pay};
use crate::support::net::{Caller, Endpoint, LONG, Process, Rng, cbor, eventually, node, turn};
use crate::support::socket::Socket;
use serde_json::{Value, json};
use smt_api::methods::{self, METHODS};
use smt_api::schema::{ObjectStateQuery, Readiness, STAGES_FOLLOWED, Topic};
use smt_api::wire::AddressText;
use smt_api::{Client, ErrorKind, openrpc};
use smt_attacks::{Source, data};
use smt_daemon::run::ReplicaFiles;
use smt_gossip::{Bytes, PeerAddr, SwarmConfig, SwarmEvent, keypair_from_seed};
use smt_harness::probe;
use smt_ledger::objects::program_hash;
use smt_ledger::snapshot::Tree;
use smt_replica::peers::{self, Authenticator, forwarded};
use smt_replica::sync;
use smt_types::crypto::SecretKey;
use smt_types::message::{Ask, NodeId};
use smt_types::{Address, Digest, Epoch, ShardAddress};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;

const SECRET: &str = "the key is under the mat";
const QUIET: Duration = Duration::from_millis(100);

/// Methods of the chat.
pub const MESSAGES: u32 = 3;
pub const CREATE_CHANNEL: &str = "10";
pub const INVITE: &str = "11";
pub const POST: &str = "12";

/// The arguments of `messages`.
pub fn newest(channel: &str) -> Value {
    json!([channel, [null, null, 10]])
}

fn has_secret(text: &str) -> bool {
    text.contains(SECRET) || text.contains(&hex::encode(SECRET))
}

/// Somebody with a wallet.
struct User {
    key: SecretKey,
    wallet: TempDir,
}

impl User {
    fn new(seed: u8) -> User {
        let wallet = tempfile::tempdir().unwrap();
        smt_base::durable::create(
            &wallet.path().join("objects.key"),
            hex::encode([seed; 32]).as_bytes(),
        )
        .unwrap();
        User { key: SecretKey::from_seed([seed; 32]), wallet }
    }

    fn create(&self, at: &Endpoint, source: &Source) -> AddressText {
        let path = self.wallet.path().join("program.wasm");
        std::fs::write(&path, source.module()).unwrap();
        let made = object(at, &self.wallet, &["publish", path.to_str().unwrap()]);
        made["object"].as_str().unwrap_or_else(|| panic!("{made}")).into()
    }
}

fn client(at: &Endpoint, key: Option<&SecretKey>) -> Client {
    let client = Client::new(at.client.endpoint().clone());
    key.inspect(|key| client.log_in(key, Digest(at.info().unwrap().genesis_hash.0)).unwrap());
    client
}

/// Runs an operation. Returns all that a spy could know about it, by the names of parameters.
fn operate(
    at: &Endpoint,
    key: &SecretKey,
    object: &AddressText,
    method: &str,
    arguments: &Value,
) -> Value {
    let signed =
        Caller { object: object.clone(), ..Caller::new(at, key.clone()) }.sign(method, arguments);
    let done = eventually("it runs", LONG, || at.operate(&signed));
    assert!(!has_secret(&json!(done).to_string()));
    json!({
        "object": object, "address": object, "shard": done.shard, "id": done.id, "ids": [done.id], "ordinal": done.ordinal,
        "method": MESSAGES, "arguments": cbor(&newest("plans")), "wait": "received",
    })
}

/// Each method of the table, with the known parameters and examples for the other required ones.
fn calls(known: &Value) -> Vec<(&'static str, Value)> {
    let document = openrpc::document();
    let call = |(row, described): (&methods::MethodSpec, &Value)| {
        let example = (row.params.example)();
        let params = described["params"].as_array().unwrap().iter().filter_map(|param| {
            let name = param["name"].as_str().unwrap();
            Some((
                name,
                known.get(name).or((param["required"] == true).then(|| &example[name]))?.clone(),
            ))
        });
        (row.name, params.collect())
    };
    METHODS
        .iter()
        .zip(document["methods"].as_array().unwrap())
        .map(call)
        .flat_map(by_id_and_by_ordinal)
        .collect()
}

/// Splits a call that has both `id` and `ordinal` in two, because they exclude each other.
fn by_id_and_by_ordinal((name, params): (&'static str, Value)) -> Vec<(&'static str, Value)> {
    if params.get("id").is_none() || params.get("ordinal").is_none() {
        return vec![(name, params)];
    }
    let without = |field: &str| {
        let mut params = params.clone();
        params.as_object_mut().unwrap().remove(field);
        (name, params)
    };
    vec![without("ordinal"), without("id")]
}

/// The methods whose reply or error has the secret.
fn telling_methods(client: &Client, known: &Value) -> BTreeSet<&'static str> {
    let tells = |(name, params)| {
        has_secret(&format!("{:?}", client.call_value(name, params))).then_some(name)
    };
    calls(known).into_iter().filter_map(tells).collect()
}

/// Subscribes to every topic.
fn subscribe(at: &Endpoint, key: Option<&SecretKey>, known: &Value) -> Socket {
    let mut socket = Socket::open(at.client.url());
    socket.login = key.map(|key| at.login(key));
    for topic in openrpc::document()["components"]["schemas"]["Topic"]["oneOf"].as_array().unwrap()
    {
        let mut params = match serde_json::from_value(topic["const"].clone()).unwrap() {
            Topic::Epochs => json!({ "shard": known["shard"], "from": "0" }),
            Topic::Transaction => json!({ "id": known["id"] }),
            Topic::Account => json!({ "address": known["object"] }),
            Topic::Stages => json!({ "stages": STAGES_FOLLOWED }),
            Topic::Object => json!({ "address": known["object"], "from": "0" }),
            Topic::Answer => {
                json!({ "address": known["object"], "method": MESSAGES, "arguments": known["arguments"] })
            }
        };
        params["topic"] = topic["const"].clone();
        socket.send(1, "smt_subscribe", params);
    }
    socket
}

/// The topics that send the secret. Waits for the first word on the object's log and on its getter.
fn telling_topics(mut socket: Socket) -> BTreeSet<String> {
    let (mut telling, mut awaited) = (BTreeSet::new(), BTreeSet::from(["answer", "object"]));
    let started = std::time::Instant::now();
    while let Some(message) =
        if awaited.is_empty() { socket.within(QUIET) } else { Some(socket.next()) }
    {
        assert!(started.elapsed() < LONG, "{awaited:?}");
        let topic = message["params"]["topic"].as_str().unwrap_or_default();
        let is_telling = has_secret(&message.to_string());
        telling.extend(is_telling.then(|| topic.to_owned()));
        if let Some(kind) = message["error"]["data"]["kind"].as_str() {
            assert!(
                ["login_required", "access_denied"].contains(&kind) && awaited.remove("object"),
                "{message}"
            );
        } else if is_telling || topic == "answer" {
            awaited.remove(topic);
        }
    }
    telling
}

/// Every request between nodes. Forwarded calls claim to come from the owner.
fn peer_requests(
    known: &Value,
    owner: Address,
    shard: ShardAddress,
    epoch: Epoch,
) -> Vec<(&'static str, Bytes)> {
    let read =
        json!({ "object": known["object"], "method": MESSAGES, "arguments": known["arguments"] });
    let internal =
        forwarded::FOR_FOLLOWERS.into_iter().chain([forwarded::RECEIPTS]).map(|name| match name {
            forwarded::CHANGES => (name, json!(0)),
            _ => (name, read.clone()),
        });
    let forward = |(name, params): (&'static str, Value)| {
        let params = params.to_string().into_bytes();
        let call = forwarded::Call {
            id: 0,
            method: name.to_owned(),
            params,
            timeout_ms: 0,
            load: 1,
            client: 0,
            viewer: Some(owner),
        };
        (name, forwarded::encode_request(vec![call]))
    };
    let (position, _) =
        smt_types::log::position_of(known["ordinal"].as_str().unwrap().parse().unwrap());
    let terms =
        (0..=epoch.0).map(|term| ("log", sync::Ask::Follow(Ask::Log(Epoch(term), position))));
    let state = [
        sync::Ask::Standing,
        sync::Ask::Hold(epoch),
        sync::Ask::Manifest(epoch),
        sync::Ask::Chunk(epoch, Tree::Objects, [0; _]),
        sync::Ask::Outboxes,
        sync::Ask::Parcels(shard, 0, 1),
    ];
    let asks = terms.chain(state.map(|ask| ("state", ask))).map(|(name, ask)| (name, ask.encode()));
    calls(known).into_iter().chain(internal).map(forward).chain(asks).collect()
}

/// Connects as a follower with the identity in `state`. Returns the answers that it gets, and
/// whatever comes unasked.
fn ask_as_peer(
    home: &Home,
    state: NodeId,
    peer: &str,
    requests: &[(&'static str, Bytes)],
) -> Vec<(&'static str, String)> {
    let files =
        ReplicaFiles::follow(&home.path("net/genesis.bin"), None, "0", &home.state(state)).unwrap();
    let ReplicaFiles { network, genesis_hash, node, secrets, .. } = files;
    let (tag, keypair) = (
        peers::tag(network.id, genesis_hash),
        keypair_from_seed(&mut secrets.identity_seed()).unwrap(),
    );
    let admission = Authenticator::new(
        node,
        Box::new(secrets),
        genesis_hash,
        Arc::new(network),
        Arc::default(),
    );
    let config = SwarmConfig {
        ask_only: true,
        ..SwarmConfig::loopback(keypair, tag, Arc::new(admission), &[])
    };
    let replica: PeerAddr = peer.parse().unwrap();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let (swarm, mut events) = peers::spawn_swarm(config).await.unwrap();
        swarm.add_peer(replica.clone());
        // Both sides send their proof before they judge the other's, so even a stranger is
        // connected for a moment.
        let connected = async {
            while !matches!(events.recv().await, Some(SwarmEvent::Connected(_)) | None) {}
        };
        tokio::time::timeout(Duration::from_secs(5), connected).await.ok();
        let mut answers = Vec::new();
        for (name, body) in requests {
            let answer = swarm.request(replica.peer, body.clone(), Duration::from_secs(5)).await;
            answers.extend(
                answer.map(|answer| (*name, String::from_utf8_lossy(&answer).into_owned())),
            );
        }
        while let Some(event) = events.try_recv() {
            if let SwarmEvent::Message { body, .. } | SwarmEvent::Gossip { body, .. } = event {
                answers.push(("unasked", String::from_utf8_lossy(&body).into_owned()));
            }
        }
        answers
    })
}

/// A program that calls a getter of the chat and a method of another object, and logs and answers
/// what the chat has answered.
fn spy(room: &AddressText, other: &AddressText) -> Source {
    let [room, other] = [room, other].map(|object| Address::parse(&object.0).unwrap().1.0);
    let arguments = cbor(&newest("plans")).0;
    let body = format!(
        "(local.set $i (call $invoke (i32.const 0) (i32.const {MESSAGES}) (i32.const 64) \
         (i32.const {})))
        (call $arguments (i32.const 200)) (call $log (i32.const 200) (local.get $i)) (call $answer \
         (i32.const 200) (local.get $i))
        (drop (call $invoke (i32.const 32) (i32.const 1) (i32.const 0) (i32.const 0)))",
        arguments.len()
    );
    Source {
        more: data(0, &[&room[..], &other, &arguments].concat()),
        ..Source::new(&[(MESSAGES, &body)])
    }
}

/// A program that logs, emits and stores the secret whenever it is called.
fn talker() -> Source {
    let secret = format!("(i32.const 0) (i32.const {})", SECRET.len());
    let body = format!(
        "(call $log {secret}) (call $emit {secret} {secret}) (call $write {secret} {secret})"
    );
    Source { more: data(0, SECRET.as_bytes()), ..Source::new(&[(1, &body)]) }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn no_method_topic_or_peer_request_shows_a_private_channel_to_a_stranger() {
    let _turn = turn();
    let home = Home::made("3", 3, SEED, 1_000, "--closed");
    let shards: Vec<_> = ShardAddress::all(1).collect();
    let [friend, foe] = [shards[0], shards[1]].map(NodeId::follower);
    let (admitted, refused) = (home.init(friend), home.init(foe));
    let network = Network::start_with(&home, |_, command| _ = command.args(["--admit", &admitted]));
    network.wait_meshed();
    let net = network.net();
    let [near, far] = [shards[0], shards[1]].map(|shard| net.at(node(shard, 0)));
    let (owner, stranger, member) = (User::new(1), User::new(2), Rng(3).key());
    assert!(near.info().unwrap().closed);

    let room = publish(near, &owner.wallet, "examples/chat");
    operate(near, &member, &room, CREATE_CHANNEL, &json!(["plans", true]));
    let mut known = operate(near, &member, &room, POST, &json!(["plans", SECRET]));
    let query = ObjectStateQuery::page(room.clone(), None);
    let state = client(near, Some(&owner.key)).call::<methods::GetObjectState>(&query).unwrap();
    known["key"] = json!(
        state.entries.iter().find(|entry| has_secret(&hex::encode(&entry.value.0))).unwrap().key
    );
    known["program"] =
        json!(program_hash(&std::fs::read(module("examples/chat")).unwrap()).to_hex());

    // Peers.
    let replica = &network.running[&near.node];
    let epoch = near.info().unwrap().epoch.0 + 2;
    near.wait_epoch(epoch);
    let requests = peer_requests(&known, owner.key.public().address(), shards[0], Epoch(epoch));
    // Each request has only a few seconds, because some are never answered.
    eventually("an admitted peer finds the secret", LONG, || {
        let answers = ask_as_peer(&home, friend, &replica.peer, &requests);
        let tells =
            |wanted| answers.iter().any(|(name, answer)| *name == wanted && has_secret(answer));
        if tells("log") && tells("smt_getObjectState") {
            Ok(())
        } else {
            Err(format!("{answers:?}"))
        }
    });
    assert_eq!(ask_as_peer(&home, foe, &replica.peer, &requests), []);
    replica.process.wait_error(&format!("--admit {refused}"));
    let mut export = home.command("db export copy --genesis net/genesis.bin --shard 0 --identity");
    smt_harness::output(
        export.arg(home.state(friend)).args(["--from", &replica.peer]).current_dir(&home.dir),
    )
    .unwrap();
    let follower = Running::start(
        home.node(friend, &format!("--follow 0 --rpc 127.0.0.1:0 --bootnode {}", replica.peer)),
    );
    let following = Endpoint::new(friend, follower.rpc.clone());
    following.wait_until("is ready", |info| info.readiness == Readiness::Ready);

    // Clients. Those who may see it ask first, so that caches and shared watches have it.
    let of_log = BTreeSet::from(["smt_getOperation", "smt_getOperations", "smt_replayOperation"]);
    let of_owner = &of_log | &["smt_getObjectState", "smt_getObjectProof"].into();
    for at in [near, far, &following] {
        let viewers = [Some(&owner.key), Some(&member), Some(&stranger.key), None];
        let methods = viewers.map(|key| telling_methods(&client(at, key), &known));
        assert_eq!(
            methods,
            [of_owner.clone(), ["smt_getOperation", "smt_readObject"].into(), [].into(), [].into()]
        );
        let topics = viewers
            .map(|key| subscribe(at, key, &known))
            .map(|socket| Vec::from_iter(telling_topics(socket)));
        assert_eq!(topics, [vec!["object"], vec!["answer"], vec![], vec![]]);
        for client in [Some(&stranger.key), None].map(|key| client(at, key)) {
            let guess = |id| {
                client.call_value("smt_getOperation", json!({ "id": id })).unwrap_err().to_string()
            };
            assert_eq!(
                guess(&known["id"]),
                guess(&known["program"]),
                "a right guess of an id looks like a wrong one"
            );
        }
        for params in [json!({}), json!({ "shard": known["shard"] })] {
            let activity = at.client.call_value("smt_getActivity", params).unwrap();
            assert_eq!([&activity["operations"], &activity["objects"]], [&json!([]); 2]);
            let mut shards = activity["shards"].as_array().unwrap().iter();
            assert!(
                shards.all(|shard| shard["fuel"].is_null() && shard["bytes"].is_null()),
                "{activity}"
            );
        }
        let scheduled = |key| {
            client(at, Some(key)).call_value("smt_getScheduledCalls", json!({ "object": room }))
        };
        assert!(scheduled(&owner.key).is_ok());
        assert_eq!(scheduled(&member).unwrap_err().kind(), Some(ErrorKind::AccessDenied));
        assert_eq!(
            at.client.call_value("smt_getDevelopmentAccounts", json!({})).unwrap()["accounts"],
            json!([])
        );
        for path in ["/", "/metrics", "/readyz", "/openrpc.json"] {
            assert!(!has_secret(&probe::get(at.client.url(), path).unwrap().1));
        }
    }

    // A stranger's own program, which calls the owner's objects.
    let spy = spy(&room, &owner.create(near, &talker()));
    for (user, wanted) in [(&stranger, BTreeSet::new()), (&owner, of_log)] {
        let known =
            operate(near, &user.key, &user.create(near, &spy), &MESSAGES.to_string(), &json!([]));
        let client = client(far, Some(&user.key));
        assert_eq!(telling_methods(&client, &known), wanted);
        // Its neighbours in the trie would be hashes of the other's entries.
        let proof = client
            .call_value("smt_getObjectProof", json!({ "object": known["object"], "key": "61" }));
        assert_eq!(proof.unwrap_err().kind(), Some(ErrorKind::AccessDenied));
    }

    // The commands log in by themselves, and payments need no login.
    let replay = ["replay", &room.0, known["ordinal"].as_str().unwrap()];
    assert!(has_secret(&object(far, &owner.wallet, &replay).to_string()));
    let chat = module("examples/chat");
    let upgrade = ["publish", chat.to_str().unwrap(), "--upgrade", &room.0, "--yes"];
    assert!(object(far, &stranger.wallet, &replay).to_string().contains("access_denied"));
    assert_eq!(
        [&stranger, &owner].map(|user| object(near, &user.wallet, &upgrade)["ok"] == true),
        [false, true]
    );
    assert_eq!(object(far, &stranger.wallet, &["call", &room.0, "set_name", "Eve"])["ok"], true);
    assert_eq!(object(far, &stranger.wallet, &["call", &room.0, "me"])["answer"]["name"], "Eve");
    pay(&net, far.node, net.person(shards[0], 0), 0, net.person(shards[1], 0));

    let mut join = home.command(&format!(
        "join {} --genesis-hash {}",
        replica.rpc,
        near.info().unwrap().genesis_hash
    ));
    join.arg("--state").arg(home.path("joined"));
    let mut join = Process::spawn(join);
    join.wait_error("error: this network is closed");
    assert!(!join.ended(LONG).0.success());
}
