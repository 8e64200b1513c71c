//! Hostile modules: what is refused, what a failure costs, and which programs stay in memory.
//! `smt-fuzz` measures time and memory.

use super::*;
use crate::objects::call::CALL_FUEL;
use crate::objects::state::Changes;
use smt_attacks::{Source, WORK, data, described};
use std::sync::Arc;

/// What a refusal calls a limit, its number, and what makes a module with so many.
type Limit<'a> = (&'a str, usize, &'a dyn Fn(usize) -> Vec<u8>);

fn with(more: &str) -> Vec<u8> {
    Source { more: more.to_owned(), ..Source::new(&[(1, "")]) }.module()
}

fn deploy(trial: &mut Trial, source: &Source) -> Address {
    let program = trial.publish(&source.module()).unwrap();
    trial.create(&program).unwrap()
}

#[test]
fn each_limit_accepts_its_number_and_refuses_the_next_as_the_tools_do() {
    let methods = |count: usize| {
        Source::new(&(1..=count as u32).map(|id| (id, "")).collect::<Vec<_>>()).module()
    };
    let fields = |count: usize| {
        Source { fields: (0..count).map(|n| n.to_string()).collect(), ..Source::new(&[]) }.module()
    };
    let exports = |count: usize| {
        (2..count).map(|n| format!("(export \"{n}\" (memory 0))")).collect::<String>()
    };
    let limits: [Limit; 14] = [
        ("results", 1, &|n| with(&format!("(func (result{}) unreachable)", " i32".repeat(n)))),
        ("parameters", 32, &|n| with(&format!("(func (param{}))", " i32".repeat(n)))),
        ("locals", 1_024, &|n| with(&format!("(func (local{}))", " i32".repeat(n)))),
        ("locals in all", 65_536, &|n| {
            // `call` has two.
            let function = |locals: &[&str]| format!("(func (local{}))", locals.concat());
            with(&vec![" i32"; n - 2].chunks(1_024).map(function).collect::<String>())
        }),
        ("nested blocks", 512, &|n| {
            with(&format!("(func{}{})", " block".repeat(n), " end".repeat(n)))
        }),
        ("functions", 2_048, &|n| with(&"(func)".repeat(n - 1))),
        ("globals", 512, &|n| with(&"(global i32 (i32.const 0))".repeat(n))),
        ("data segments", 512, &|n| with(&"(data \"\")".repeat(n))),
        ("elements", 10_000, &|n| {
            with(&format!("(elem func 0) (elem func{})", " 0".repeat(n - 1)))
        }),
        ("exports", 16, &|n| with(&exports(n))),
        ("pages", 128, &|n| Source { pages: n as u32, ..Source::new(&[]) }.module()),
        ("methods", 256, &methods),
        ("fields", 64, &fields),
        ("types inside", 16, &|n| {
            described(&[r#"{"list":"#.repeat(n - 1), r#""u8""#.into(), "}".repeat(n - 1)].concat())
        }),
    ];
    for (what, limit, module) in limits {
        Trial::default().publish(&module(limit)).unwrap();
        let beyond = module(limit + 1);
        let refusal = Trial::default().publish(&beyond).unwrap_err();
        assert!(
            refusal.kind == "bad_module" && refusal.text.contains(&format!("{} {what}", limit + 1)),
            "{refusal:?}"
        );
        assert_eq!(describe(&beyond).unwrap_err(), refusal);
    }
}

#[test]
fn modules_that_outgrow_their_length_or_fuel_are_refused() {
    let with_parameter = with("(func i32.const 0 block (param i32) drop end)");
    for module in [
        smt_attacks::wide_branches().module(),
        smt_attacks::deep_stack(10_000).module(),
        with_parameter,
    ] {
        assert_eq!(Trial::default().publish(&module).unwrap_err().kind, "bad_module");
    }
}

#[test]
fn no_outcome_has_a_librarys_words() {
    let invalid = with("(func drop)");
    let beyond_memory = with(&data(1 << 16, &[1]));
    for module in [invalid, beyond_memory, described("7"), b"\0asm\x01\0\0\0\x01".to_vec()] {
        let (refusal, explained) =
            (Trial::default().publish(&module).unwrap_err(), describe(&module).unwrap_err());
        assert!(
            explained.text.starts_with(&format!("{}: ", refusal.text)),
            "{refusal:?} {explained:?}"
        );
    }
    let mut trial = Trial::default();
    let object = deploy(&mut trial, &Source::new(&[]));
    let program = trial.publish(
        &Source::new(&[(UPGRADE, "(drop (i32.div_u (i32.const 1) (local.get $i)))")]).module(),
    );
    trial.upgrade(&object, &program.unwrap()).0.unwrap();
    trial.finish_upgrade(object);
    assert_eq!(trial.live.instance(&object).unwrap().error, "division by zero");
}

#[test]
fn a_state_has_exactly_its_programs_compiled() {
    let mut trial = Trial::default();
    let module = with("");
    let program = trial.publish(&module).unwrap();
    let LiveObjects { limits, registry, states, .. } = trial.live.clone();
    let opened = LiveObjects::new(ShardAddress::ROOT, limits, Rules::OBJECTS, states, 0);
    assert!(opened.programs.get(&program).is_some(), "before any call");

    let (earlier, compiled) =
        (trial.live.clone(), Arc::downgrade(&trial.live.module(&program).unwrap()));
    trial.live.apply(Changes::from([(
        full_key(&registry, &[b"program\0", &program.0[..]].concat()).into(),
        None,
    )]));
    assert!(trial.live.module(&program).is_none() && earlier.module(&program).is_some());
    let replayed = trial.live.at(earlier.states.clone(), 0).with_removed_programs().unwrap();
    assert!(replayed.module(&program).is_some() && trial.live.module(&program).is_none());
    drop(earlier);
    assert!(compiled.upgrade().is_none());
}

#[test]
fn a_publish_that_fails_at_its_end_keeps_no_module() {
    let module = with("");
    let mut trial = Trial::default();
    let (_, fuel) = trial.upload(&module)(&mut trial);
    let mut world = World::new(Rules::OBJECTS);
    world.fuel = fuel - 1;
    assert_eq!(world.publish(&module).unwrap_err().cause, Cause::OutOfFuel);
    assert!(world.live.module(&program_hash(&module)).is_none());
}

#[test]
fn a_call_that_fails_early_costs_fuel() {
    let mut trial = Trial::default();
    let object = deploy(&mut trial, &Source::new(&[(1, "")]));
    for object in [object, Address::of_object([1; 32])] {
        assert_eq!(trial.call(object, 99, &[]).1, CALL_FUEL);
    }
    let without_fuel = Call::new(Context::default(), &States::new(), 0).run(&KeyValue, 4, &[]);
    assert_eq!(without_fuel.fuel, CALL_FUEL);
}

#[test]
fn a_caller_cannot_make_a_call_of_its_callee_fail_and_go_on() {
    let mut trial = Trial::default();
    let calling = |next: Address| {
        let work = "(drop (call $invoke (i32.const 0) (i32.const 2) (i32.const 0) (i32.const 0)))
            (call $write (i32.const 32) (i32.const 1) (i32.const 0) (i32.const 0))";
        Source { more: data(0, &[&next.0[..], b"k"].concat()), ..Source::new(&[(WORK, work)]) }
    };
    let mut chain = vec![deploy(&mut trial, &Source::new(&[(WORK, "")]))];
    for index in 0..8 {
        chain.push(deploy(&mut trial, &calling(chain[index])));
    }
    let before = trial.live.states.clone();
    assert_eq!(trial.call(chain[8], WORK, &[]).0.unwrap_err().kind, "too_deep");
    assert!(trial.live.states == before);
    trial.call(chain[7], WORK, &[]).0.unwrap();
}

#[test]
fn next_and_previous_merge_the_state_with_the_changes_of_the_call() {
    // Each of four keys is absent or stored, and untouched, written or removed.
    for case in 0..6usize.pow(4) {
        let (mut states, mut expected) = (States::new(), Vec::new());
        let kinds = [0, 1, 2, 3]
            .map(|place| (vec![b'a' + place / 2, place], case / 6usize.pow(place.into()) % 6));
        // A saved state, and the next object.
        states.extend([
            (full_key(&Address::default(), b"\x01a"), [9]),
            (full_key(&Address([1; 32]), b"a"), [9]),
        ]);
        for (key, _) in kinds.iter().filter(|(_, kind)| kind % 2 == 1) {
            states.set(&full_key(&Address::default(), key), Some(&[0].into()));
        }
        let mut call = Call::new(Context::default(), &states, MAX_FUEL);
        for (key, kind) in kinds {
            if kind >= 2 {
                call.write(&key, Some(&[1])).unwrap();
            }
            if kind >= 4 {
                call.write(&key, None).unwrap();
            }
            expected.extend((1..4).contains(&kind).then(|| (key, vec![u8::from(kind >= 2)])));
        }
        for (behind, prefix) in
            [(&b""[..], 0), (b"a", 1), (b"a\0", 0), (b"a\x01", 1), (b"b\x02", 1)]
        {
            let first = expected
                .iter()
                .find(|(key, _)| key.as_slice() > behind && key.starts_with(&behind[..prefix]));
            assert_eq!(call.next(behind, prefix).unwrap().as_ref(), first, "{case}");
            let is_before = |key: &[u8]| {
                (key < behind || behind.is_empty()) && key.starts_with(&behind[..prefix])
            };
            let last = expected.iter().rfind(|(key, _)| is_before(key));
            call.reads.clear();
            assert_eq!(call.previous(behind, prefix).unwrap().as_ref(), last, "{case}");
            // A live query wakes for exactly the keys that could change the result.
            let reads = ReadSet::new(call.reads.clone());
            for key in [&b"A"[..], b"a\0", b"a\0x", b"b", b"b\x03", b"c"]
                .into_iter()
                .filter(|key| *key != behind)
            {
                let matters = is_before(key) && last.is_none_or(|(last, _)| key >= last.as_slice());
                assert_eq!(reads.contains(&full_key(&Address::default(), key)), matters, "{case}");
            }
        }
    }
}

#[test]
fn built_in_programs_decode_no_nested_arguments() {
    let read = |arguments: &[u8]| built_in::read::<(Value,)>(arguments, 1, "").is_ok();
    assert!(
        read(&[0x81, 0x41, 0])
            && !read(&[0x81, 0x81, 0])
            && !read(&[0x82, 0, 0])
            && !read(&[0x81, 0, 0])
    );
}

#[test]
fn a_call_sees_nothing_of_the_one_before() {
    let items = r#"(global (mut i32) (i32.const 5)) (global (mut i32) (i32.const 6)) (func $f) (table 2 funcref)
        (elem func $f) (elem (i32.const 1) $f) (data "passive") (data (i32.const 100) "active")"#;
    let seen = [
        "global.get 0",
        "global.get 1",
        "memory.size",
        "table.size 0",
        "ref.is_null (table.get 0 (i32.const 0))",
    ];
    let look: String = seen
        .iter()
        .enumerate()
        .map(|(at, it)| format!("(i32.store8 (i32.const {at}) ({it}))"))
        .collect();
    let look = format!(
        "{look} (memory.init 0 (i32.const 50) (i32.const 0) (i32.const 7)) (call $answer \
         (i32.const 0) (i32.const 65536))"
    );
    let scribble =
        "(global.set 0 (i32.const 9)) (memory.fill (i32.const 0) (i32.const 9) (i32.const 65536))";
    for (change, more, spares) in [
        ("", "", 1),
        ("(return (i32.const 1))", "", 1),
        ("", r#"(export "smt.global" (global 1))"#, 0),
        ("unreachable", "", 0),
        ("(drop (memory.grow (i32.const 1)))", "", 0),
        ("(global.set 1 (i32.const 9))", "", 0),
        ("(table.set 0 (i32.const 0) (ref.func $f))", "", 0),
        ("(drop (table.grow 0 (ref.func $f) (i32.const 1)))", "", 0),
        ("(table.fill 0 (i32.const 0) (ref.func $f) (i32.const 1))", "", 0),
        ("(table.copy (i32.const 0) (i32.const 1) (i32.const 1))", "", 0),
        ("(table.init 0 (i32.const 0) (i32.const 0) (i32.const 1))", "", 0),
        ("(elem.drop 0)", "", 0),
        ("(data.drop 0)", "", 0),
    ] {
        let source = Source {
            more: [items, more].concat(),
            ..Source::new(&[(1, &look), (2, &[scribble, change].concat())])
        };
        // A new thread has no instances yet.
        let case = std::thread::spawn(move || {
            let mut trial = Trial::default();
            let object = deploy(&mut trial, &source);
            let first = trial.call(object, 1, &[]);
            drop(trial.call(object, 2, &[]));
            assert_eq!(sandbox::spare_count(), spares, "{change}");
            assert!(first.0.is_ok() && trial.call(object, 1, &[]) == first, "{change}");
            assert!(sandbox::spare_count() <= 1);
        });
        case.join().unwrap();
    }
}

#[test]
fn a_thread_keeps_four_instances_of_compiled_programs() {
    let case = std::thread::spawn(|| {
        for count in [1, 2, 3, 4, 4] {
            call_once(&module("chat"), 1, &[0x80]).unwrap();
            assert_eq!(sandbox::spare_count(), count);
        }
    });
    case.join().unwrap();
}
