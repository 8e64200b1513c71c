//! The in-memory shard that holds the objects of a program's unit test. `machine.rs` runs calls on
//! it, and tests use it through `test::Local`.

use std::collections::BTreeMap;

use crate::call::{Refusal, Result};
use crate::data::Address;
use crate::description::Method;

/// The storage of an object on a network without prices.
pub(crate) const FREE_BYTES: u64 = 256 << 20;

/// All objects and programs of one test, with its clock and settings.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shard {
    pub(crate) objects: BTreeMap<Address, Instance>,
    pub(crate) programs: Vec<Program>,
    /// The test's clock, in milliseconds since 1970.
    pub(crate) time: u64,
    /// The ordinal of the latest operation.
    pub(crate) ordinal: u64,
    /// The seed from which the random numbers of all calls are derived.
    pub(crate) seed: u64,
    pub(crate) fee: u64,
    /// The last number that `next_turn` has returned.
    pub(crate) turns: u64,
    /// The refusals of all messages so far.
    pub(crate) refusals: Vec<Refusal>,
}

/// A program that is compiled into the test as native code.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Program {
    pub(crate) hash: [u8; 32],
    pub(crate) methods: &'static [Method],
    /// The function that runs a method, given its id and encoded arguments.
    pub(crate) handle: fn(u32, &[u8]) -> Result<Vec<u8>>,
}

impl Program {
    /// Returns whether operations and other objects are allowed to call this method. The id 0 is
    /// reserved for the method that migrates the state in an upgrade.
    pub(crate) fn offers(&self, id: u32) -> bool {
        id != 0
            && self
                .methods
                .iter()
                .any(|method| method.id == id && matches!(method.kind, "getter" | "mutator"))
    }

    pub(crate) fn method(&self, id: u32) -> Option<&Method> {
        self.methods.iter().find(|method| method.id == id)
    }

    /// Returns the id of the program's only method of this kind, which is `init` (the constructor)
    /// or `receiver` (the handler of incoming payments).
    pub(crate) fn method_of_kind(&self, kind: &str) -> Option<u32> {
        self.methods.iter().find(|method| method.kind == kind).map(|method| method.id)
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Instance {
    pub(crate) program: Program,
    pub(crate) owner: Address,
    pub(crate) state: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The scheduled calls, by number.
    pub(crate) scheduled: BTreeMap<u64, Scheduled>,
    pub(crate) counters: Counters,
    /// The name and encoded value of each event that the object has emitted.
    pub(crate) events: Vec<(String, Vec<u8>)>,
    /// The payee and amount of each payment that the object has made.
    pub(crate) paid: Vec<(Address, u64)>,
    /// The object's messages whose replies have not been processed yet, by number.
    pub(crate) pending: BTreeMap<u64, Message>,
    pub(crate) members: BTreeMap<Address, ()>,
    /// The object's gas. Only the test sets it: calls neither use it nor add to it.
    pub(crate) gas: u64,
    /// The object's free storage, in bytes. Only the test sets it.
    pub(crate) storage_left: u64,
}

impl Instance {
    pub(crate) fn new(program: Program, owner: Address) -> Instance {
        let (state, scheduled, counters, events, paid, pending, members) = Default::default();
        Instance {
            program,
            owner,
            state,
            scheduled,
            counters,
            events,
            paid,
            pending,
            members,
            gas: 0,
            storage_left: FREE_BYTES,
        }
    }
}

/// The scalar fields of an object that a call can change. A rollback restores them together.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Counters {
    pub(crate) balance: u64,
    /// The number that was assigned to the newest scheduled call or message.
    pub(crate) calls: u64,
    pub(crate) is_destroyed: bool,
}

/// A call of one of its own methods that an object has scheduled for `time`.
#[derive(Debug, Clone)]
pub(crate) struct Scheduled {
    pub(crate) time: u64,
    /// The period of a repeated call in milliseconds, or 0 for a call that runs once.
    pub(crate) every: u64,
    pub(crate) method: u32,
    pub(crate) arguments: Vec<u8>,
    /// The number of consecutive failures of the call.
    pub(crate) failures: u32,
    /// Orders the calls that are due at the same time.
    pub(crate) turn: u64,
}

/// A payment or an asynchronous call that an object has sent.
#[derive(Debug, Clone)]
pub(crate) struct Message {
    pub(crate) to: Address,
    pub(crate) amount: u64,
    pub(crate) content: Content,
    /// The gas that the sender has declared, if any.
    pub(crate) gas: Option<u64>,
    /// The id of the sender's method that handles the reply, and that method's additional
    /// arguments.
    pub(crate) then: Option<(u32, Vec<u8>)>,
    /// The further gas that the sender has declared for that method.
    pub(crate) reply_gas: u64,
    /// The outcome, once it is known.
    pub(crate) reply: Option<Result<Vec<u8>>>,
    /// Where the message is or, once it is answered, where its reply is.
    pub(crate) stage: Stage,
}

/// Where a message or reply is. Messages and replies run in the order of their stages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// It has arrived at `time`, and waits in its object's queue.
    Queued { time: u64, turn: u64 },
    /// It is on its way, and arrives with the next cut.
    Sent { turn: u64 },
    /// The method that handles the reply has failed, so it waits for the test to retry it.
    Failed,
}

#[derive(Debug, Clone)]
pub(crate) enum Content {
    Memo(String),
    /// The id of the method to call, and its encoded arguments.
    Call(u32, Vec<u8>),
}

impl Shard {
    /// Returns a number that is higher than all earlier ones.
    pub(crate) fn next_turn(&mut self) -> u64 {
        self.turns += 1;
        self.turns
    }

    /// Returns the stage of a message or reply that leaves now.
    pub(crate) fn sent(&mut self) -> Stage {
        Stage::Sent { turn: self.next_turn() }
    }

    /// Returns the stage of a message or reply that arrives now.
    pub(crate) fn queued(&mut self) -> Stage {
        Stage::Queued { time: self.time, turn: self.next_turn() }
    }

    /// Returns whether there is an object at `address` that has not been destroyed.
    pub(crate) fn has(&self, address: &Address) -> bool {
        self.objects.get(address).is_some_and(|found| !found.counters.is_destroyed)
    }

    pub(crate) fn object(&mut self, address: &Address) -> &mut Instance {
        self.objects.get_mut(address).expect("there is no object at this address")
    }
}
