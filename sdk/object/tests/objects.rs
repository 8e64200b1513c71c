//! An object with every kind of field, and what its developers rely on.
#![allow(missing_docs, reason = "tests")]

use std::panic::{AssertUnwindSafe, catch_unwind};

use smt_object::description::{Text, exact};
use smt_object::dispatch::describe;
use smt_object::test::{Local, user};
use smt_object::*;

/// Says "hello".
///
/// To everybody.
#[shared_object]
pub struct Everything {
    /// The colour has been set.
    painted: Event<Colour>,
    number: i32,
    colour: Colour,
    large: Value<String>,
    numbers: List<u16>,
    scores: Map<u32, u8>,
    r#type: Map<String, Note>,
}

#[derive(Data, Default, Debug, Clone, Copy, PartialEq)]
pub enum Colour {
    #[default]
    Red,
    Green,
}

#[derive(Data, Debug, PartialEq)]
pub struct Note {
    pub text: String,
    pub left: Option<u8>,
    pub from: Option<(Address, f64)>,
}

#[shared_object]
impl Everything {
    #[getter(1)]
    pub fn number(&self) -> i32 {
        self.number
    }

    /// The names of these arguments are also used by the macro.
    #[mutator(2)]
    pub fn set(&mut self, from: i32, left: Colour, method: Option<bool>) -> Result<()> {
        (self.number, self.colour) = (from, left);
        self.large.set(&"large".into());
        emit("set", &from);
        self.painted.emit(&left);
        ensure!(method != Some(false), "refused", "{from} is refused");
        Ok(())
    }

    /// A method without an id is private.
    pub fn private(&mut self) {
        self.number += 1;
    }
}

const ANN: Address = user(1);

#[test]
fn the_description_is_json() {
    static TEXT: Text = describe::<Everything>();
    static DESCRIPTION: [u8; TEXT.len] = exact(&TEXT);
    let wanted = r#"{"abi":1,"name":"Everything","text":"Says \"hello\".  To everybody.","state":[
        {"name":"number","kind":"plain","type":"i32"},
        {"name":"colour","kind":"plain","type":{"choice":"Colour","cases":["Red","Green"]}},
        {"name":"large","kind":"value","type":"string"},
        {"name":"numbers","kind":"list","type":"u16"},
        {"name":"scores","key":"u32","kind":"table","type":"u8"},
        {"name":"type","key":"string","kind":"table","type":{"record":"Note","fields":[{"name":"text","type":"string"},
            {"name":"left","type":{"option":"u8"}},
            {"name":"from","type":{"option":{"tuple":["address","f64"]}}}]}}],"methods":[
        {"id":1,"name":"number","kind":"getter","text":"","arguments":[],"returns":"i32"},
        {"id":2,"name":"set","kind":"mutator","text":"The names of these arguments are also used by the macro.","arguments":[
            {"name":"from","type":"i32"},
            {"name":"left","type":{"choice":"Colour","cases":["Red","Green"]}},
            {"name":"method","type":{"option":"bool"}}],"returns":"unit"}],"events":[
        {"name":"painted","text":"The colour has been set.","type":{"choice":"Colour","cases":["Red","Green"]}}]}"#;
    let wanted: String = wanted.lines().map(str::trim_start).collect();
    assert_eq!(str::from_utf8(&DESCRIPTION), Ok(wanted.as_str()));
}

#[test]
fn methods_are_called_by_id_and_bytes() {
    let mut object = Local::<Everything>::new(ANN);
    let mut call = |method, arguments: &[u8]| {
        object.call(ANN, method, arguments).map_err(|refusal| refusal.kind)
    };
    assert_eq!(call(2, &[0x83, 5, 1, 0xf5]), Ok(vec![0xf6]));
    assert_eq!(
        call(2, &[0x82, 6, 1]),
        Ok(vec![0xf6]),
        "an optional argument at the end can be missing"
    );
    assert_eq!(call(2, &[0x83, 7, 1, 0xf4]), Err("refused".into()));
    assert_eq!(call(1, &[0x80]), Ok(vec![6]));

    let invalid = Err("invalid_arguments".into());
    assert_eq!(call(2, &[0x81, 5]), invalid, "too few");
    assert_eq!(call(1, &[0x81, 5]), invalid, "too many");
    assert_eq!(call(1, &[0x80, 0x80]), invalid, "something after the end");
    assert_eq!(call(1, &[]), invalid, "no array");
    assert_eq!(call(2, &[0x83, 5, 2, 0xf5]), invalid, "no such colour");
    assert_eq!(call(3, &[0x80]), Err("unknown_method".into()));
}

#[test]
fn an_error_or_a_panic_drops_all_changes() {
    let mut object = Local::<Everything>::new(ANN);
    object.by(ANN, |object| object.set(1, Colour::Green, None)).unwrap();
    let refusal = object.by(ANN, |object| object.set(2, Colour::Red, Some(false))).unwrap_err();
    assert_eq!(refusal, Refusal::new("refused", "2 is refused"));
    let panicking = |object: &mut Everything| {
        object.private();
        object.large.set(&String::new());
        object.numbers.set(7, &7);
    };
    catch_unwind(AssertUnwindSafe(|| object.by(ANN, panicking))).unwrap_err();

    let state = object.get(|object| (object.number, object.colour, object.large.get()));
    assert_eq!(state, (1, Colour::Green, Some("large".into())));
    assert_eq!(object.events::<i32>("set"), [1]);
    assert_eq!(object.events::<Colour>("painted"), [Colour::Green]);
}

#[test]
fn a_map_can_change_while_it_is_read() {
    let mut object = Local::<Everything>::new(ANN);
    object.by(ANN, |object| {
        let map = &mut object.scores;
        [70_000, 3, 300, 24, 23, 256].iter().for_each(|key| map.insert(key, &1));
        let mut seen = Vec::new();
        for (key, _) in map.iter() {
            seen.push(key);
            map.remove(&key);
            if key == 23 {
                map.insert(&25, &1);
                map.remove(&256);
            }
        }
        assert_eq!(seen, [3, 23, 24, 25, 300, 70_000]);
        assert_eq!(map.iter().next(), None);

        [1, 2, 3].iter().for_each(|key| map.insert(key, &9));
        assert_eq!(map.iter_after(&1).collect::<Vec<_>>(), [(2, 9), (3, 9)]);
        assert_eq!((map.get(&3), map.get(&4)), (Some(9), None));
    });
}

#[test]
fn a_list_keeps_its_order() {
    let mut object = Local::<Everything>::new(ANN);
    object.by(ANN, |object| {
        let list = &mut object.numbers;
        assert_eq!((list.pop(), list.is_empty()), (None, true));
        assert_eq!([10, 11, 12].map(|number| list.push(&number)), [0, 1, 2]);
        list.set(1, &21);
        assert_eq!((list.last(2), list.last(9).len()), (vec![21, 12], 3));
        assert_eq!((list.pop(), list.len(), list.get(2)), (Some(12), 2, None));
    });
}

/// The previous version of [`Note`].
#[derive(Data)]
struct OldNote {
    text: String,
}

#[test]
fn records_from_before_a_field_was_added_can_be_read() {
    let mut object = Local::<Everything>::new(ANN);
    object.by(ANN, |object| {
        old::<Map<String, OldNote>>("type").insert(&"a".into(), &OldNote { text: "b".into() });
        assert_eq!(
            object.r#type.get(&"a".into()),
            Some(Note { text: "b".into(), left: None, from: None })
        );
    });
    let longer = Note { text: "b".into(), left: Some(1), from: None }.to_bytes();
    assert!(OldNote::from_bytes(&longer).is_err(), "the old version would lose a field");
}

#[test]
#[should_panic = "a key in `type` has 257 bytes; 256 are allowed"]
fn keys_have_a_limit() {
    let (mut object, key) = (Local::<Everything>::new(ANN), "a".repeat(249));
    assert_eq!(object.try_get(|object| object.r#type.get(&key)).ok(), Some(None));
    object.by(ANN, |object| {
        object.r#type.insert(&key, &Note { text: String::new(), left: None, from: None })
    });
}

#[test]
#[should_panic = "a value in `large` has 65537 bytes; 65536 are allowed"]
fn values_have_a_limit() {
    Local::<Everything>::new(ANN).by(ANN, |object| object.large.set(&"a".repeat(65_534)));
}

/// Works, has others work, and spends its money.
#[shared_object]
pub struct Worker {
    refusals: Vec<String>,
}

#[shared_object]
impl Worker {
    /// Uses at least so much fuel.
    #[mutator(1, payable)]
    pub fn burn(&mut self, fuel: u64) {
        let start = fuel_left();
        while start - fuel_left() < fuel {
            balance();
        }
    }

    #[reply(2)]
    fn burnt(&mut self, reply: Result<()>) {
        self.refusals.extend(reply.err().map(|refusal| refusal.kind));
    }
}

const OTHER: u8 = 9;

/// A worker with money, beside another one.
fn worker(fee: u64) -> Local<Worker> {
    let mut worker = Local::<Worker>::new(ANN).with_fee(fee);
    worker.put(test::address(OTHER), Local::<Worker>::new(ANN));
    worker.by_paying(ANN, 1_000, |_| ());
    worker
}

#[test]
fn a_message_runs_with_the_fuel_of_its_gas() {
    let cases = [
        (0, None, 1_000_000),
        (5, None, 2_000_000),
        (0, Some(300_000), 300_000),
        (0, Some(1 << 25), 10_000_000),
    ];
    for (amount, declared, fuel) in cases {
        let mut worker = worker(0);
        for wanted in [fuel - 100_000u64, fuel] {
            worker.by(ANN, |_| {
                let sent = send_paying(test::address(OTHER), amount, Worker::BURN, (wanted,));
                declared.into_iter().fold(sent, Sent::gas).then(Worker::BURNT, ());
            });
        }
        assert_eq!(worker.deliver(), []);
        assert_eq!(worker.get(|worker| worker.refusals.clone()), ["out_of_fuel"], "{fuel}");
    }
}

#[test]
fn gas_is_declared_once_within_its_range_and_not_for_money() {
    for (amount, declared) in
        [(0, &[99_999][..]), (0, &[64_000_001]), (0, &[100_000; 2]), (5, &[100_000])]
    {
        let sent = || send_paying(test::address(OTHER), amount, Worker::BURN, (0,));
        let outcome =
            worker(0).try_by(ANN, |_| _ = declared.iter().copied().fold(sent(), Sent::gas));
        assert_eq!(outcome.unwrap_err().kind, "bad_gas");
    }
}

#[test]
fn purchases_cost_money_only_where_there_are_prices() {
    for (fee, left) in [(0, 1_000), (10, 680)] {
        let mut worker = worker(fee).with_gas(7);
        worker.by(ANN, |_| _ = (buy_gas(100), buy_storage(200)));
        assert_eq!(worker.deliver(), []);
        assert_eq!((worker.balance(), worker.get(|_| gas())), (left, 7));
    }
}

#[test]
fn a_failed_call_or_a_getter_names_no_member() {
    let mut worker = worker(0);
    let fail = |_: &mut Worker| {
        sponsor(ANN);
        Err::<(), _>(Refusal::new("no", ""))
    };
    worker.by(ANN, fail).unwrap_err();
    assert_eq!(worker.try_get(|_| sponsor(ANN)).unwrap_err().kind, "read_only");
    assert!(!worker.is_member(ANN));
}
