//! Simulates the node's execution engine for a program's unit tests, which run as native code. It
//! counts the fuel of calls, aborts them where the network would, and rolls back those that fail.
//!
//! A `Machine` executes one operation or one query, which is a client's call of a getter. It lives
//! in a thread-local, so that the stand-ins of the host functions can reach it.

use std::any::Any;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::hash::{Hash, Hasher};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use super::limits::*;
use super::scratch::{Generator, Scratch};
use super::shard::{Counters, Instance, Message, Program, Shard, Stage};
use crate::call::{Refusal, Result};
use crate::data::Address;

thread_local!(static MACHINE: RefCell<Option<Machine>> = const { RefCell::new(None) });

/// The state of one running operation or query.
pub(crate) struct Machine {
    /// The test's objects. They are behind an `Arc`, so that a query need not copy them.
    pub(super) shard: Arc<Shard>,
    pub(super) is_query: bool,
    pub(super) fuel: u64,
    fuel_max: u64,
    pub(super) event_bytes: usize,
    /// The state keys that have been written. The price of calling another object depends on their
    /// number.
    pub(super) changed: BTreeSet<Vec<u8>>,
    /// The chain of nested calls. The last frame is the running call.
    pub(super) frames: Vec<Frame>,
    pub(super) calls: u64,
    /// The undo log, with a closure that reverts each change, oldest first.
    undo: Vec<Undo>,
}

type Undo = Box<dyn FnOnce(&mut Shard)>;

/// The state of one call to an object.
pub(super) struct Frame {
    pub(super) object: Address,
    /// The caller, or `None` in a query without a login.
    pub(super) caller: Option<Address>,
    pub(super) seed: [u8; 32],
    pub(super) scratch: Scratch,
    /// Whether the call runs the object's constructor, `init`.
    pub(super) is_init: bool,
    pub(super) amount: u64,
    /// The latest payment or message that the call has sent. If that message is stored to await its
    /// reply, the first element is the number under which it is stored.
    pub(super) latest: Option<(Option<u64>, Message)>,
    /// The nesting depth of the object's own methods, which can call each other directly.
    depth: i32,
}

pub(crate) enum Failure {
    /// The program has returned an error.
    Refused(Refusal),
    /// The program has panicked, or broken a rule of the network.
    Aborted(Refusal),
}

impl From<Failure> for Refusal {
    fn from((Failure::Refused(refusal) | Failure::Aborted(refusal)): Failure) -> Refusal {
        refusal
    }
}

/// Runs `act` as an operation or a query, and returns its result and the fuel that it used. `act`
/// must not panic outside of [`enter`], which catches panics, or `shard` would not be restored.
pub(crate) fn run<A>(
    shard: &mut Arc<Shard>,
    is_query: bool,
    fuel: u64,
    act: impl FnOnce() -> A,
) -> (A, u64) {
    let (event_bytes, changed, frames, calls, undo) = Default::default();
    let machine = Machine {
        shard: std::mem::take(shard),
        is_query,
        fuel,
        fuel_max: fuel,
        event_bytes,
        changed,
        frames,
        calls,
        undo,
    };
    // Save any outer machine, because a test may read one object while it is calling another.
    let outer = MACHINE.replace(Some(machine));
    let answer = act();
    let machine = MACHINE.replace(outer).expect("it was set above");
    *shard = machine.shard;
    (answer, fuel - machine.fuel)
}

/// Runs `act` as one call of `object`, in a new frame. If `act` returns an error or panics, all of
/// its changes are rolled back. If the call succeeds and has destroyed the object, the remaining
/// balance is paid to the owner.
pub(crate) fn enter<A>(
    object: Address,
    caller: Option<Address>,
    act: impl FnOnce() -> Result<A>,
) -> Result<A, Failure> {
    let (undo_count, event_bytes) = with(|machine| {
        machine.calls += 1;
        let Shard { seed, ordinal, .. } = *machine.shard;
        let seed = if machine.is_query { [0; 32] } else { digest((seed, ordinal, machine.calls)) };
        machine.frames.push(Frame {
            object,
            caller,
            seed,
            scratch: Scratch::NEW,
            is_init: false,
            amount: 0,
            latest: None,
            depth: 0,
        });
        (machine.undo.len(), machine.event_bytes)
    });
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        with(|machine| {
            machine.charge(CALL_FUEL + START_FUEL, 0);
            machine.shard.has(&object).then_some(())
        })
        .unwrap_or_else(|| abort("unknown_object", format!("there is no object at {object}")));
        let answer = act().map_err(Failure::Refused)?;
        check_end();
        Ok(answer)
    }));
    let outcome =
        outcome.unwrap_or_else(|panic| Err(Failure::Aborted(refusal_from_panic(&*panic))));
    with(|machine| {
        if outcome.is_err() {
            machine.event_bytes = event_bytes;
            machine
                .undo
                .drain(undo_count..)
                .rev()
                .for_each(|undo| undo(Arc::make_mut(&mut machine.shard)));
        } else if machine.object().counters.is_destroyed {
            let payout = (machine.object().owner, std::mem::take(&mut machine.counters().balance));
            if payout.1 > 0 {
                machine.push(|object| &mut object.paid, payout);
            }
        }
        machine.frames.pop();
    });
    outcome
}

pub(crate) fn handle(method: u32, arguments: &[u8]) -> Result<Vec<u8>> {
    // Count this function as one level of nesting. A method measures its own arguments and answer
    // only at the outermost level, so they are not charged twice.
    nest(1);
    charge_arguments(arguments);
    with(|machine| machine.object().program.handle)(method, arguments)
        .inspect(|answer| charge_answer(answer))
}

pub(crate) fn receive(amount: u64) {
    with(|machine| {
        machine.frame().amount = amount;
        machine.counters().balance += amount;
    });
}

/// Removes a pending message of the current object. The message is restored if the call fails.
pub(crate) fn end_pending(number: u64) {
    with(|machine| machine.set(|object| &mut object.pending, number, None));
}

/// Aborts the running call if it has destroyed its object while messages are pending.
fn check_end() {
    if with(|machine| {
        machine.object().counters.is_destroyed && !machine.object().pending.is_empty()
    }) {
        abort("pending", "the object cannot end before the replies to its messages have run");
    }
}

/// Aborts the running call unless `gas` covers its fuel so far, plus the gas for the messages that
/// it has sent since [`Shard::turns`] was `start`. The network also counts the bytes that the call
/// stores.
pub(crate) fn check_prepaid(gas: u64, start: u64) {
    // The network checks the cost last, so report other errors first.
    check_end();
    let postage = |message: &Message| match message.stage {
        Stage::Sent { turn } if turn > start => {
            let own = message.gas.unwrap_or(MESSAGE_GAS) + REPLY_GAS;
            message.reply_gas + if message.amount == 0 { own } else { 0 }
        }
        Stage::Queued { turn, .. } if turn > start => message.reply_gas + REPLY_GAS,
        _ => 0,
    };
    let cost = with(|machine| {
        let pending = machine.shard.objects.values().flat_map(|object| object.pending.values());
        machine.fuel_max - machine.fuel + pending.map(postage).sum::<u64>()
    });
    if cost > gas {
        abort("no_gas", format!("the caller pays about {cost} gas for this, and has sent {gas}"));
    }
}

pub(crate) fn check_payable(is_payable: bool) {
    if !is_payable && with(|machine| machine.frame().amount) > 0 {
        abort("not_payable", "the method takes no money: mark it with `#[mutator(ID, payable)]`");
    }
}

/// Adds an object, and runs its `init` if the program has one. Removes the object again on failure.
pub(crate) fn create(
    address: Address,
    new: Instance,
    caller: Address,
    arguments: &[u8],
) -> Result<(), Failure> {
    let program: Program = new.program;
    let remove = move |shard: &mut Shard| drop(shard.objects.remove(&address));
    with(|machine| {
        Arc::make_mut(&mut machine.shard).objects.insert(address, new);
        machine.undo.push(Box::new(remove));
    });
    let init = || {
        with(|machine| machine.frame().is_init = true);
        match program.method_of_kind("init") {
            Some(init) => handle(init, arguments).map(drop),
            // An empty list of arguments is one byte of CBOR.
            None if arguments.len() <= 1 => Ok(()),
            None => Err(Refusal::new(
                "invalid_arguments",
                "the program has no `init` that could take arguments",
            )),
        }
    };
    enter(address, Some(caller), init)
        .inspect_err(|_| with(|machine| remove(Arc::make_mut(&mut machine.shard))))
}

/// Adds `step` to the nesting depth: 1 when a method begins, and -1 when it ends. Returns the new
/// depth, or `None` outside of a call.
pub(crate) fn nest(step: i32) -> Option<i32> {
    MACHINE.with_borrow_mut(|machine| {
        let frame = machine.as_mut()?.frame();
        frame.depth += step;
        Some(frame.depth)
    })
}

pub(crate) fn charge_arguments(bytes: &[u8]) {
    check_length("the arguments", bytes.len(), ARGUMENT_BYTES_MAX);
    // The node charges for these bytes twice: when the call starts, and when it copies them into
    // the module's memory.
    with(|machine| machine.charge(HOST_FUEL + decoding_fuel(bytes), 2 * bytes.len()));
}

pub(crate) fn charge_answer(bytes: &[u8]) {
    with(|machine| machine.charge(HOST_FUEL + encoding_fuel(bytes), bytes.len()));
    check_length("the answer", bytes.len(), ANSWER_BYTES_MAX);
}

pub(super) fn check_length(what: &str, len: usize, max: usize) {
    if len > max {
        abort("too_long", format!("{len} bytes in {what}, where at most {max} are allowed"));
    }
}

/// Aborts the running call with a refusal, by unwinding to `enter`.
pub(super) fn abort(kind: &str, text: impl Display) -> ! {
    resume_unwind(Box::new(Refusal::new(kind, text)))
}

/// Converts the payload of a caught panic into a refusal. The payload is either a `Refusal` from
/// `abort`, or the message of the program's own panic.
fn refusal_from_panic(panic: &(dyn Any + Send)) -> Refusal {
    let text = panic
        .downcast_ref::<String>()
        .map(String::as_str)
        .or(panic.downcast_ref::<&str>().copied());
    panic
        .downcast_ref()
        .cloned()
        .unwrap_or_else(|| Refusal::new("panicked", text.unwrap_or_default()))
}

/// Hashes `of` to 32 bytes, as a non-cryptographic stand-in for the network's hash function.
pub(crate) fn digest(of: impl Hash) -> [u8; 32] {
    let (mut hasher, mut bytes) = (Generator::default(), [0; 32]);
    for part in bytes.as_chunks_mut().0 {
        of.hash(&mut hasher);
        *part = hasher.finish().to_le_bytes();
    }
    bytes
}

/// Runs `act` on this thread's machine. Panics if no operation or query is running.
pub(super) fn with<T>(act: impl FnOnce(&mut Machine) -> T) -> T {
    MACHINE.with_borrow_mut(|machine| {
        act(machine
            .as_mut()
            .expect("this works only within a call: use `Local::by` or `Local::get`"))
    })
}

pub(super) fn is_running() -> bool {
    MACHINE.with_borrow(Option::is_some)
}

impl Machine {
    /// Charges `price` in fuel, plus the fuel for copying `bytes` bytes. Aborts the call if the
    /// fuel runs out.
    pub(super) fn charge(&mut self, price: u64, bytes: usize) {
        let left = self.fuel.checked_sub(price + BYTE_FUEL * bytes as u64);
        self.fuel = left.unwrap_or(0);
        if left.is_none() {
            abort(
                "out_of_fuel",
                format!("the call needs more than {} fuel: do less in one call", self.fuel_max),
            );
        }
    }

    pub(super) fn frame(&mut self) -> &mut Frame {
        self.frames.last_mut().expect("a call is running")
    }

    pub(super) fn object(&mut self) -> &Instance {
        let address = self.frame().object;
        &self.shard.objects[&address]
    }

    /// Sets an entry in one of the current object's maps, or removes it if `value` is `None`.
    /// Records how to undo the change.
    pub(super) fn set<K: Ord + Clone + 'static, V: 'static>(
        &mut self,
        map: fn(&mut Instance) -> &mut BTreeMap<K, V>,
        key: K,
        value: Option<V>,
    ) {
        let put = move |object: &mut Instance, value| match value {
            Some(value) => map(object).insert(key.clone(), value),
            None => map(object).remove(&key),
        };
        let old = put(self.object_mut(), value);
        self.on_failure(move |object| drop(put(object, old)));
    }

    pub(super) fn push<T: 'static>(&mut self, list: fn(&mut Instance) -> &mut Vec<T>, item: T) {
        list(self.object_mut()).push(item);
        self.on_failure(move |object| drop(list(object).pop()));
    }

    /// Returns the current object's counters for modification, and records how to undo the change.
    pub(super) fn counters(&mut self) -> &mut Counters {
        let old = self.object_mut().counters;
        self.on_failure(move |object| object.counters = old);
        &mut self.object_mut().counters
    }

    /// Returns the current object for modification. Aborts the call in a query.
    fn object_mut(&mut self) -> &mut Instance {
        if self.is_query {
            abort("read_only", "a getter cannot change anything");
        }
        let address = self.frame().object;
        Arc::make_mut(&mut self.shard).object(&address)
    }

    fn on_failure(&mut self, undo: impl FnOnce(&mut Instance) + 'static) {
        let address = self.frame().object;
        self.undo.push(Box::new(move |shard| undo(shard.object(&address))));
    }
}

/// Aborts the running call. Outside a call, where a test prepares its data, this panics instead.
pub(super) fn fail(kind: &str, text: &str) -> ! {
    if is_running() { abort(kind, text) } else { panic!("{kind}: {text}") }
}
