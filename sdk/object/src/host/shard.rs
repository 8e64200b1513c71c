//! The in-memory shard that holds the objects of a unit test.

use std::collections::BTreeMap;

use crate::call::Result;
use crate::data::Address;
use crate::description::Method;

#[derive(Debug, Clone, Default)]
pub(crate) struct Shard {
    pub(crate) objects: BTreeMap<Address, Instance>,
    /// The published programs.
    pub(crate) programs: Vec<Program>,
    pub(crate) time: u64,
    pub(crate) ordinal: u64,
    pub(crate) seed: u64,
    pub(crate) fee: u64,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Program {
    pub(crate) hash: [u8; 32],
    pub(crate) methods: &'static [Method],
    pub(crate) handle: fn(u32, &[u8]) -> Result<Vec<u8>>,
}

impl Program {
    /// Whether operations and other objects may call this method.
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

    /// Returns the id of the program's only method of this kind, which is `init` or `receiver`.
    pub(crate) fn only(&self, kind: &str) -> Option<u32> {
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
    pub(crate) events: Vec<(String, Vec<u8>)>,
    pub(crate) paid: Vec<(Address, u64)>,
    /// The object's messages whose replies have not been processed yet, by number.
    pub(crate) pending: BTreeMap<u64, Message>,
    pub(crate) members: BTreeMap<Address, ()>,
    /// The object's gas. Only the test sets it: calls neither use it nor add to it.
    pub(crate) gas: u64,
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
        }
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Counters {
    pub(crate) balance: u64,
    /// The number of the newest scheduled call or message.
    pub(crate) calls: u64,
    pub(crate) is_destroyed: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Scheduled {
    pub(crate) time: u64,
    /// The period of a repeated call in milliseconds, or 0 for a call that runs once.
    pub(crate) every: u64,
    pub(crate) method: u32,
    pub(crate) arguments: Vec<u8>,
    /// The number of consecutive failures of the call.
    pub(crate) failures: u32,
}

#[derive(Debug, Clone)]
pub(crate) struct Message {
    pub(crate) to: Address,
    pub(crate) amount: u64,
    pub(crate) content: Content,
    /// The gas that the sender has declared, if any.
    pub(crate) gas: Option<u64>,
    /// The method that takes the reply, and its further arguments.
    pub(crate) then: Option<(u32, Vec<u8>)>,
    /// The outcome, once it is known.
    pub(crate) reply: Option<Result<Vec<u8>>>,
    /// The ordinal of the operation that sent the message or its reply. It is `None` if the
    /// `#[reply]` method that handles the reply has failed.
    pub(crate) turn: Option<u64>,
}

#[derive(Debug, Clone)]
pub(crate) enum Content {
    Memo(String),
    Call(u32, Vec<u8>),
}

impl Shard {
    pub(crate) fn object(&mut self, address: &Address) -> &mut Instance {
        self.objects.get_mut(address).expect("there is no object at this address")
    }
}
