//! Programs as they run in a shard.

#![allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")]

mod assets;
mod budget;
mod crypto;
mod engine;
mod founding;
mod fuel;
mod gas;
mod lanes;
mod life;
mod local;
#[cfg(target_os = "linux")]
mod memory;
mod messages;
mod outbound;
mod quotas;
mod replay;
mod rules_1;
mod sdk;
mod tables;
mod zk;

use super::state::full_key;
use super::*;
use ciborium::Value;
use serde::Serialize;
use serde::de::DeserializeOwned;
use smt_consensus::ports::Ran;
use smt_fixtures::module;
use smt_types::crypto::SecretKey;
use smt_types::log::{Entry, EntryHeader, Item, SignedEntryHeader, ordinal};
use smt_types::operation::{CALL_US, Cause, Failure, Outcome};
use smt_types::{
    Address, Bounded, DenseTime, Digest, Epoch, Lamport, NetworkId, Operation, Payer, ReplicaIndex,
    Rules, Seq, ShardAddress, SignedOperation,
};

fn cbor(value: &impl Serialize) -> Vec<u8> {
    let mut bytes = Vec::new();
    ciborium::into_writer(value, &mut bytes).unwrap();
    bytes
}

/// Root of the object trie over these states, built at once.
fn root(states: &States) -> Digest {
    let leaves = states.iter().map(|(key, value)| {
        (row_key(&key), smt_trie::Leaf { value: value_digest(value).0, sum: 0 })
    });
    Digest(smt_trie::Trie::build(smt_trie::Settings::small(0), leaves).unwrap().root().hash)
}

fn bytes(bytes: &[u8]) -> Value {
    Value::Bytes(bytes.to_vec())
}

/// Entries of a log with one operation each.
struct World {
    rules: Rules,
    live: LiveObjects,
    entries: Vec<Entry>,
    fuel: u64,
    payer: Payer,
    /// The money that the registry has got for the gas of tests that are about something else.
    /// `None` if a test buys its own.
    endowed: Option<u64>,
}

const ANN: u8 = 1;
const BOB: u8 = 2;

impl World {
    fn new(rules: Rules) -> World {
        let live = LiveObjects::new(
            ShardAddress::ROOT,
            smt_types::Limits::DEVELOPMENT,
            rules,
            States::new(),
            0,
        );
        World {
            rules,
            live,
            entries: Vec::new(),
            fuel: u64::MAX,
            payer: Payer::Object,
            endowed: Some(0),
        }
    }

    /// An entry with these operations, and the next steps of the upgrades that are going on.
    fn run(&mut self, operations: Vec<SignedOperation>) -> Vec<Outcome> {
        self.items(self.with_upgrades(operations)).into_iter().map(|ran| ran.outcome).collect()
    }

    fn with_upgrades(&self, operations: Vec<SignedOperation>) -> Vec<Item> {
        let step = |object| {
            vec![Item::Due { object, call: smt_types::log::UPGRADE_STEP }; upgrade::ENTRY_STEPS]
        };
        operations
            .into_iter()
            .map(Item::Operation)
            .chain(self.live.upgrading().flat_map(step))
            .collect()
    }

    /// An entry with these items, a second after the last.
    fn entry(&self, items: Vec<Item>) -> Entry {
        let position = self.live.ran + 1;
        let header = EntryHeader {
            salt: smt_types::Digest::ZERO,
            network: NetworkId(7),
            shard: ShardAddress::ROOT,
            committee: Digest::ZERO,
            term: Epoch(0),
            sequencer: ReplicaIndex(0),
            position,
            before: Digest::ZERO,
            root: Digest::ZERO,
            count: u16::try_from(items.len()).unwrap(),
            lamport: Lamport(position),
            dense: DenseTime { time_us: position * 1_000_000, ..DenseTime::default() },
        };
        let signature = SecretKey::from_seed([0; 32]).sign(&[]);
        Entry { signed: SignedEntryHeader { header, signature }, items: Bounded::truncated(items) }
    }

    /// Runs an entry with these items.
    fn items(&mut self, items: Vec<Item>) -> Vec<Ran> {
        let entry = self.entry(items);
        self.entries.push(entry.clone());
        // A replica that has just started compiles its programs from the state.
        let mut other = LiveObjects::new(
            ShardAddress::ROOT,
            self.live.limits,
            self.rules,
            self.live.states.clone(),
            self.live.ran,
        );
        let (ran, again) = (self.live.run(&entry), other.run(&entry));
        assert!(
            ran.ran == again.ran && self.live.states == other.states,
            "a restart makes a difference"
        );
        self.endow();
        ran.ran
    }

    /// Gives Ann, Bob and all objects more gas and higher rates than any test can use up.
    fn endow(&mut self) {
        let (Some(prices), Some(endowed)) = (self.live.limits.prices, &mut self.endowed) else {
            return;
        };
        let objects = self
            .live
            .instances()
            .filter(|(_, instance)| !instance.is_removed())
            .map(|(object, _)| self.live.sponsor(&object));
        for holder in objects.chain([ANN, BOB].map(quotas::key)).collect::<Vec<_>>() {
            if self.live.gas(&holder).balance > 0 {
                continue;
            }
            let plenty = Gas {
                balance: 1 << 50,
                rates: smt_types::gas::Rates { member: 1 << 40, guests: 1 << 40 },
                ..Gas::default()
            };
            self.live.apply([(super::gas::gas_key(&holder), size::row(&plenty))].into());
            let (price, registry, mut done) = (
                prices.price_of_gas(plenty.balance).unwrap(),
                self.live.registry,
                live::Done::default(),
            );
            self.live.queues(&mut done).count(&registry, |counters| counters.receive(price));
            self.live.queues(&mut done).refresh_turn(&holder);
            *endowed += price.0;
        }
    }

    fn sign(
        &self,
        caller: u8,
        object: Address,
        method: u32,
        arguments: &impl Serialize,
    ) -> SignedOperation {
        let key = SecretKey::from_seed([caller; 32]);
        let (lane, seq, expires_us) = (self.live.ran, Seq(0), self.live.time_us() + CALL_US);
        let (network, fuel, arguments) =
            (NetworkId(7), self.fuel, Bounded::new(cbor(arguments)).unwrap());
        let payer = if object == self.live.registry { Payer::Caller } else { self.payer };
        Operation {
            network,
            object,
            caller: key.public(),
            lane,
            seq,
            expires_us,
            fuel,
            payer,
            method,
            arguments,
        }
        .sign(&key)
    }

    fn try_call(
        &mut self,
        caller: u8,
        object: Address,
        method: u32,
        arguments: &impl Serialize,
    ) -> Outcome {
        let signed = self.sign(caller, object, method, arguments);
        self.run(vec![signed]).pop().unwrap()
    }

    fn call<T: DeserializeOwned>(
        &mut self,
        caller: u8,
        object: Address,
        method: u32,
        arguments: &impl Serialize,
    ) -> T {
        let answer = self.try_call(caller, object, method, arguments).unwrap();
        ciborium::from_reader(answer.as_slice()).unwrap()
    }

    fn read<T: DeserializeOwned>(
        &self,
        object: Address,
        method: u32,
        arguments: &impl Serialize,
    ) -> T {
        let answer =
            self.live.query(&object, method, &cbor(arguments), 0, None).unwrap().outcome.unwrap();
        ciborium::from_reader(answer.as_slice()).unwrap()
    }

    fn registry(
        &mut self,
        caller: u8,
        method: RegistryMethod,
        arguments: &impl Serialize,
    ) -> Outcome {
        self.try_call(caller, self.live.registry, method as u32, arguments)
    }

    fn publish(&mut self, module: &[u8]) -> Result<Digest, Failure> {
        let program = program_hash(module);
        let parts: Vec<&[u8]> = module.chunks(PART_BYTES).collect();
        for (number, part) in parts.iter().enumerate() {
            self.registry(ANN, RegistryMethod::Upload, &(bytes(&program.0), number, bytes(part)))?;
        }
        self.registry(ANN, RegistryMethod::Publish, &(bytes(&program.0), parts.len()))
            .map(|_| program)
    }

    fn create(&mut self, name: &str) -> Address {
        let program = self.publish(&module(name)).unwrap();
        let answer = self.registry(ANN, RegistryMethod::Create, &(bytes(&program.0),)).unwrap();
        Address(answer[2..].try_into().unwrap())
    }
}

#[test]
fn a_counter_counts() {
    let mut world = World::new(Rules::OBJECTS);
    let counter = world.create("counter");
    assert_eq!(world.call::<i32>(ANN, counter, 2, &(5,)), 5);
    assert_eq!(world.call::<i32>(BOB, counter, 2, &(-7,)), -2);
    assert_eq!(world.read::<i32>(counter, 1, &[0u8; 0]), -2);
    let other = world.create("counter");
    assert_ne!(counter, other, "the same program, another object");
    assert_eq!(world.read::<i32>(other, 1, &[0u8; 0]), 0);
}

#[test]
fn trouble_has_clear_errors_and_changes_nothing() {
    let mut world = World::new(Rules::OBJECTS);
    let scores = world.create("scores");
    let before = world.live.entries(&scores, &[], usize::MAX);
    let methods =
        world.live.description(&scores).map(|text| Description::read(&text).unwrap()).unwrap();
    let id = |name: &str| methods.methods.iter().find(|method| method.name == name).unwrap().id;
    for (name, arguments, cause, text) in [
        ("endless", cbor(&[0u8; 0]), Cause::OutOfFuel, "fuel"),
        ("greedy", cbor(&[0u8; 0]), Cause::Panicked, "out of memory"),
        ("deep", cbor(&(1_000_000,)), Cause::Trapped, "recursion"),
        ("panics", cbor(&(7,)), Cause::Panicked, "lib.rs"),
        ("panics", cbor(&("seven",)), Cause::InvalidArguments, ""),
        ("panics", vec![0xff], Cause::InvalidArguments, ""),
    ] {
        let Failure { cause: found, text: found_text, .. } =
            world.live.query(&scores, id(name), &arguments, 0, None).unwrap().outcome.unwrap_err();
        assert!(found == cause && found_text.contains(text), "{name}: {found:?} {found_text}");
    }
    let unknown = world.try_call(ANN, scores, 999, &[0u8; 0]).unwrap_err();
    assert_eq!(unknown.cause, Cause::UnknownMethod);
    assert_eq!(world.live.entries(&scores, &[], usize::MAX), before);
}

#[test]
fn a_getter_changes_nothing() {
    let mut world = World::new(Rules::OBJECTS);
    let scores = world.create("scores");
    let add = |world: &World| {
        world.live.query(&scores, 1, &cbor(&(1, 5)), 0, None).unwrap().outcome.unwrap_err()
    };
    assert_eq!(add(&world).kind, "read_only");
    assert_eq!(world.call::<u32>(ANN, scores, 1, &(1, 5)), 5);
}

#[test]
fn bad_modules_are_refused() {
    let mut world = World::new(Rules::OBJECTS);
    let mut random: Vec<u8> =
        (0..5_000u32).map(|i| (i.wrapping_mul(2_654_435_761) >> 13) as u8).collect();
    let refused = |world: &mut World, bytes: &[u8]| world.publish(bytes).unwrap_err();
    assert_eq!(refused(&mut world, &random).kind, "bad_module");
    random.splice(..8, *b"\0asm\x01\0\0\0");
    assert_eq!(refused(&mut world, &random).kind, "bad_module");
    assert!(refused(&mut world, b"\0asm\x01\0\0\0").text.contains("shared_object"));
    let wrong = world.registry(ANN, RegistryMethod::Publish, &(bytes(&[9; 32]), 0u32)).unwrap_err();
    assert_eq!(wrong.kind, "wrong_hash");
}

#[test]
fn an_entry_has_fuel_for_so_many_and_the_rest_waits() {
    let mut world = World::new(Rules::OBJECTS);
    let scores = world.create("scores");
    let methods = Description::read(&world.live.description(&scores).unwrap()).unwrap();
    let endless = methods.methods.iter().find(|method| method.name == "endless").unwrap().id;
    world.fuel = MAX_FUEL / 10;
    let all: Vec<SignedOperation> =
        (10..60).map(|caller| world.sign(caller, scores, endless, &[0u8; 0])).collect();
    let outcomes = world.run(all);
    assert_eq!(outcomes.len(), 10, "10 million fuel, a million each");
    assert!(outcomes.iter().all(|outcome| outcome.as_ref().unwrap_err().cause == Cause::OutOfFuel));
}

/// A chat room with this many names.
fn room(world: &mut World, names: u32) -> Address {
    let room = world.create("chat");
    world.call::<()>(ANN, room, 3, &("Ann",));
    world.call::<u32>(ANN, room, 4, &("hello",));
    let name = |number: u32| {
        let address = [&number.to_be_bytes()[..], &[7; 28]].concat();
        let key = [b"names\0\x06\x20", address.as_slice(), &[0]].concat();
        (full_key(&room, &key).into(), Some(cbor(&format!("user {number}")).into()))
    };
    world.live.apply((0..names).map(name).collect());
    room
}

#[test]
fn a_long_upgrade_converts_the_state_while_getters_go_on() {
    let mut world = World::new(Rules::OBJECTS);
    let room = room(&mut world, 10_000);
    let topic = |world: &World| world.live.query(&room, 2, &cbor(&(10,)), 0, None).unwrap();
    let before = topic(&world);
    let program = world.publish(&module("chat2")).unwrap();
    let upgrade = (bytes(&room.0), bytes(&program.0));
    let stranger = world.registry(BOB, RegistryMethod::Upgrade, &upgrade).unwrap_err();
    assert_eq!(stranger.kind, "not_owner");
    let earlier = world.live.clone();
    world.registry(ANN, RegistryMethod::Upgrade, &upgrade).unwrap();
    assert!(world.live.is_upgrading());
    let early = world.sign(BOB, room, 4, &("hi",));
    assert_eq!(world.run(vec![early.clone()]), [], "an operation waits");
    let lane = world.live.lane(&early.operation.lane_id()).unwrap();
    assert_eq!((lane.next, lane.is_open), (Seq(0), false));
    let mut entries = 0;
    while world.live.is_upgrading() {
        if !world.live.instance(&room).unwrap().upgrade.unwrap().is_open() {
            assert_eq!(
                topic(&world).outcome,
                before.outcome,
                "the old program answers from the old state"
            );
        }
        world.run(Vec::new());
        entries += 1;
        assert!(entries < 10_000);
    }
    assert!(
        !world.live.change_log().is_unchanged(earlier.ran(), &before.reads),
        "watchers see that the program has changed"
    );
    assert_eq!(world.live.instance(&room).unwrap().error, "");
    let keys: Vec<Vec<u8>> =
        world.live.entries(&room, &[], usize::MAX).into_iter().map(|(key, _)| key).collect();
    assert_eq!(keys.iter().filter(|key| key.starts_with(b"profiles\0\x06")).count(), 10_001);
    assert!(!keys.iter().any(|key| key.starts_with(b"names\0")));
    assert!(
        !world.live.all().any(|(key, _)| key.starts_with(&[&room.0[..], &[1]].concat())),
        "no copy is left"
    );
    assert_eq!(world.call::<u32>(BOB, room, 4, &("hi",)), 1);
}

#[test]
fn a_cancelled_upgrade_leaves_the_state_as_it_was() {
    let mut world = World::new(Rules::OBJECTS);
    let room = room(&mut world, 5_000);
    let program = world.publish(&module("chat2")).unwrap();
    for entries in [0, 1, 2, 3] {
        let before = world.live.entries(&room, &[], usize::MAX);
        world.registry(ANN, RegistryMethod::Upgrade, &(bytes(&room.0), bytes(&program.0))).unwrap();
        (0..entries).for_each(|_| drop(world.run(Vec::new())));
        world.registry(ANN, RegistryMethod::Cancel, &(bytes(&room.0),)).unwrap();
        while world.live.is_upgrading() {
            world.run(Vec::new());
        }
        assert_eq!(world.live.entries(&room, &[], usize::MAX), before, "after {entries} entries");
        assert!(world.live.instance(&room).unwrap().error.contains("cancelled"));
    }
    world.call::<u32>(BOB, room, 4, &("hi",));
}

#[test]
fn what_does_not_fit_is_refused_with_advice() {
    let mut world = World::new(Rules::OBJECTS);
    let room = room(&mut world, 0);
    let program = world.publish(&module("counter")).unwrap();
    let refused = world
        .registry(ANN, RegistryMethod::Upgrade, &(bytes(&room.0), bytes(&program.0)))
        .unwrap_err();
    assert!(
        refused.kind == "does_not_fit" && refused.text.contains("give it a new id"),
        "{}",
        refused.text
    );
}

#[test]
fn a_preview_shows_the_state_after_an_upgrade() {
    let mut world = World::new(Rules::OBJECTS);
    let room = room(&mut world, 100);
    let state = world.live.entries(&room, &[], usize::MAX);
    let modules = [module("chat"), module("chat2")];
    let tried = preview_upgrade([&modules[0], &modules[1]], state, Rules::OBJECTS, 0).unwrap();
    assert_eq!(
        tried.state.iter().filter(|(key, _)| key.starts_with(b"profiles\0\x06")).count(),
        101
    );
    assert!(
        preview_upgrade([&modules[1], &modules[0]], tried.state, Rules::OBJECTS, 0).is_err(),
        "no way back"
    );
}

#[test]
fn a_past_operation_runs_again_and_shows_what_it_touched() {
    let mut world = World::new(Rules::OBJECTS);
    let counter = world.create("counter");
    let before = world.live.clone();
    world.call::<i32>(ANN, counter, 2, &(5,));
    world.call::<i32>(BOB, counter, 2, &(6,));
    world.call::<i32>(ANN, counter, 2, &(7,));
    let entries = world.entries[usize::try_from(before.ran()).unwrap()..].to_vec();
    let second = ordinal(before.ran() + 2, 0);
    let replay = before.replay(entries.into_iter(), second, counter).unwrap();
    assert_eq!(replay.outcome.unwrap(), cbor(&11));
    assert_eq!(replay.touched, [(b"total\0".to_vec(), Some(cbor(&5)), Some(cbor(&11)))]);
}

#[test]
fn a_watched_getter_is_called_again_only_if_it_may_answer_otherwise() {
    let mut world = World::new(Rules::OBJECTS);
    let room = room(&mut world, 0);
    let (earlier, latest) =
        (world.live.clone(), world.live.query(&room, 2, &cbor(&(10,)), 0, None).unwrap());
    world.call::<()>(BOB, room, 3, &("Bob",));
    assert!(
        world.live.change_log().is_unchanged(earlier.ran(), &latest.reads),
        "a name changes no message"
    );
    world.call::<u32>(BOB, room, 4, &("hi",));
    assert!(!world.live.change_log().is_unchanged(earlier.ran(), &latest.reads));
}

#[test]
fn upgrades_take_turns_and_end() {
    let mut world = World::new(Rules::OBJECTS);
    let program = world.publish(&module("chat2")).unwrap();
    let rooms = [3_000, 3_000].map(|names| room(&mut world, names));
    for room in rooms {
        world.registry(ANN, RegistryMethod::Upgrade, &(bytes(&room.0), bytes(&program.0))).unwrap();
    }
    let is_closed = |world: &World, room: &Address| {
        world.live.instance(room).unwrap().upgrade.is_some_and(|upgrade| !upgrade.is_open())
    };
    while rooms.iter().all(|room| is_closed(&world, room)) {
        world.run(Vec::new());
    }
    (0..3).for_each(|_| drop(world.run(Vec::new())));
    assert!(!rooms.iter().any(|room| is_closed(&world, room)), "both end at about the same time");
}

#[test]
fn nobody_calls_upgrade_but_the_network() {
    let mut world = World::new(Rules::OBJECTS);
    let room = world.create("chat2");
    assert_eq!(
        world.try_call(ANN, room, UPGRADE, &[0u8; 0]).unwrap_err().cause,
        Cause::UnknownMethod
    );
    let asked = world.live.query(&room, UPGRADE, &[0x80], 0, None).unwrap().outcome;
    assert_eq!(asked.unwrap_err().cause, Cause::UnknownMethod);
}

#[test]
fn a_program_has_no_more_parts_than_it_may() {
    let mut world = World::new(Rules::OBJECTS);
    let counter = module("counter");
    let program = program_hash(&counter);
    for (number, part) in counter.chunks(counter.len().div_ceil(17)).enumerate() {
        world
            .registry(ANN, RegistryMethod::Upload, &(bytes(&program.0), number, bytes(part)))
            .unwrap();
    }
    let refused =
        world.registry(ANN, RegistryMethod::Publish, &(bytes(&program.0), 18u32)).unwrap_err();
    assert_eq!(refused.kind, "bad_part");
    world.registry(ANN, RegistryMethod::Publish, &(bytes(&program.0), 17u32)).unwrap();
}
