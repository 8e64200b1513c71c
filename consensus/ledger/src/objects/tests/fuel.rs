//! What a call may use, what it is told when that is too little, and what it reads of its context.

use super::*;
use smt_attacks::{Source, data, floats};

fn deploy(trial: &mut Trial, work: &str, memory: &[u8]) -> Address {
    let program = trial
        .publish(&Source { more: data(0, memory), ..Source::new(&[(1, work)]) }.module())
        .unwrap();
    trial.create(&program).unwrap()
}

const INVOKE: &str =
    "(drop (call $invoke (i32.const 0) (i32.const 1) (i32.const 0) (i32.const 0)))";

#[test]
fn out_of_fuel_says_what_the_fuel_was_used_for_also_in_nested_calls() {
    let read = "(drop (call $read (i32.const 0) (i32.const 1) (i32.const 0) (i32.const 0)))";
    let write = "(call $write (i32.const 0) (i32.const 1) (i32.const 0) (i32.const 59999))";
    for (work, words) in [
        ("", ["for instructions", "the next instructions", "endless loop"]),
        (read, [" reads; ", "The last read needed 2,002 more", "use an index"]),
        (
            write,
            ["used 9,680,000 for 16 writes; ", "The last write needed 605,000 more", "Write fewer"],
        ),
    ] {
        let mut trial = Trial::default();
        let inner = deploy(&mut trial, &format!("(loop {work} (br 0))"), b"k");
        for (object, starts) in
            [(inner, "1 start"), (deploy(&mut trial, INVOKE, &inner.0), "2 starts")]
        {
            let (outcome, fuel) = trial.call(object, 1, &[]);
            let Failure { cause, text, .. } = outcome.unwrap_err();
            assert_eq!((cause, fuel), (Cause::OutOfFuel, MAX_FUEL));
            assert!(
                words
                    .iter()
                    .chain(&[starts, "its 10,000,000 fuel"])
                    .all(|word| text.contains(word)),
                "{text}"
            );
        }
    }
    let short = Call::new(Context::default(), &States::new(), 5)
        .run(&KeyValue, 4, &[])
        .outcome
        .unwrap_err()
        .text;
    assert!(
        short.contains("needed 10,000 more, with 5 left. An operation may bring up to 10,000,000"),
        "{short}"
    );
}

#[test]
fn the_longest_module_with_the_most_functions_can_be_published() {
    let sized = |bytes| {
        Source {
            pages: 128,
            more: data(0, &vec![1; bytes]) + &"(func)".repeat(4_095),
            ..Source::new(&[])
        }
        .module()
    };
    let padding = MAX_MODULE_BYTES - (sized(20_000).len() - 20_000);
    Trial::default().publish(&sized(padding)).unwrap();
    assert!(
        Trial::default().publish(&sized(padding + 1)).unwrap_err().text.contains("524289 bytes")
    );
}

#[test]
fn floats_give_the_same_bits_as_on_aarch64() {
    let digest = floats::digest(|module| call_once(module, 1, &[]).unwrap().try_into().unwrap());
    assert_eq!(digest, floats::DIGEST, "{digest:#x}");
}

#[test]
fn a_query_reports_whether_it_has_read_its_caller_and_the_time() {
    let (mut trial, user) = (Trial::default(), Address([5; 32]));
    let who = "(call $caller (i32.const 0)) (call $answer (i32.const 0) (i32.const 32))";
    let asking = deploy(&mut trial, who, &[]);
    assert_eq!(trial.live.query(&asking, 1, &[], 0, Some(user)).unwrap().outcome.unwrap(), user.0);
    for (work, caller, time) in [
        (who, true, false),
        ("(call $context (i32.const 0))", true, true),
        ("(drop (call $time))", false, true),
        ("(drop (call $ordinal))", false, true),
        ("(call $owner (i32.const 0))", false, false),
        (INVOKE, false, false),
    ] {
        let object = deploy(&mut trial, work, &asking.0);
        let [known, unknown] =
            [Some(user), None].map(|user| trial.live.query(&object, 1, &[], 0, user).unwrap());
        assert_eq!(
            (known.has_read_caller, unknown.has_read_caller, known.reads.is_volatile()),
            (caller, caller, time)
        );
        assert_eq!(
            unknown.outcome.err().map(|failure| failure.kind),
            caller.then(|| LOGIN_REQUIRED.into()),
            "{work}"
        );
    }
}
