//! Methods for shared objects.

use crate::describe::{dto, words};
use crate::error::RpcError;
use crate::wire::{AddressText, Decimal, Hex32, HexBytes, ShardWord};

/// Maximum number of operations in one `smt_getOperations`; also the default.
pub const OPERATIONS_LIMIT_MAX: u32 = 100;

dto! {
    /// Request of `smt_submitOperation`.
    checked SubmitOperation {
        /// The canonical bytes of the signed operation.
        operation: HexBytes,
    } optional {
        /// How long to wait, in milliseconds, at most 60000. Default 5000. After that, the error is `timeout`. The operation may still run: send the same bytes again.
        timeout_ms: u32,
    }
}

dto! {
    /// An operation that has run. Its ordinal is final.
    reply OperationResult {
        /// Id of the operation.
        id: Hex32,
        /// Home shard of the object.
        shard: ShardWord,
        /// Its number in the log of the shard. Operations run in the order of their ordinals.
        ordinal: Decimal<u64>,
        /// What its method has answered, in CBOR.
        answer: HexBytes,
    }
}

dto! {
    /// Request of `smt_getOperation`.
    params OperationQuery {
        /// Id of the operation.
        id: Hex32,
    } optional {
        /// Address of the object. Without it, the node asks all shards.
        object: AddressText,
    }
}

dto! {
    /// Request of `smt_getOperations`.
    checked OperationsQuery {
        /// Address of the object.
        object: AddressText,
    } optional {
        /// The first ordinal wanted. Default 0, the first operation ever.
        from: Decimal<u64>,
        /// Number of operations, 1 to 100. Default 100.
        limit: u32,
    }
}

dto! {
    /// An operation that has run, with its outcome. Also the event of topic `object`.
    reply OperationRecord {
        /// Id of the operation.
        id: Hex32,
        /// Address of the object.
        object: AddressText,
        /// Its number in the log of the shard.
        ordinal: Decimal<u64>,
        /// What has caused it.
        origin: Origin,
        /// Address of who has signed it, paid, or sent the message. Of a scheduled call, the object itself.
        caller: AddressText,
        /// The caller's number for it at this object. If nobody has signed it, its number in the object's queue.
        seq: Decimal<u64>,
        /// Id of the method.
        method: u32,
        /// The arguments.
        arguments: HexBytes,
        /// Time of the operation as its program has seen it, microseconds since 1970.
        time_us: Decimal<u64>,
    } optional {
        /// What the method has answered, if the operation has succeeded.
        answer: HexBytes,
        /// Why it has changed nothing, if it has failed.
        error: RpcError,
        /// Epoch of the cut that has it.
        epoch: Decimal<u64>,
        /// Events that the program has emitted.
        events: Vec<ObjectEvent>,
        /// Lines that the program has logged, for people.
        log: Vec<String>,
        /// Id of the payment or message that has caused it.
        cause: Hex32,
        /// Amount of the payment that has caused it.
        amount: Decimal<u64>,
        /// Payments and messages that it has sent, in order. They leave with its cut.
        sent: Vec<Sent>,
    }
}

words! {
    /// What has caused an operation.
    Origin {
        /// A caller has signed it.
        Signed = "signed",
        /// A payment to the object. If the operation has failed, the money goes back.
        Payment = "payment",
        /// A message from an object.
        Message = "message",
        /// The object has scheduled it.
        Schedule = "schedule",
    }
}

dto! {
    /// A payment or message of an object.
    reply Sent {
        /// Its id, as account histories show it. `smt_getTransaction` knows signed payments only.
        id: Hex32,
        /// The operation's object, or one that it has called.
        from: AddressText,
        /// The payee, or the object that gets the message.
        to: AddressText,
        /// Base units; 0 for a message.
        amount: Decimal<u64>,
    } optional {
        /// The method that a message calls.
        method: u32,
    }
}

dto! {
    /// An event that a program has emitted.
    reply ObjectEvent {
        /// The object that has emitted it: that of the operation, or one that it has called.
        object: AddressText,
        /// Its name.
        name: String,
        /// Its value in CBOR.
        value: HexBytes,
    }
}

dto! {
    /// Reply of `smt_getOperations`.
    reply Operations {
        /// Operations of the object, in order.
        operations: Vec<OperationRecord>,
        /// The ordinal to continue from. If it is the `from` of the request, there is nothing new yet.
        next: Decimal<u64>,
    }
}

words! {
    /// How new the state must be that a read answers from.
    ReadMode {
        /// What this replica has run. Not linearizable: it may lack operations that others have answered, for
        /// [some seconds at most](#how-new-an-answer-is).
        Live = "live",
        /// Linearizable: everything that was answered to anybody before this call. Costs as much as an operation.
        Confirmed = "confirmed",
    }
}

dto! {
    /// Request of `smt_readObject`.
    params ReadObject {
        /// Address of the object.
        object: AddressText,
        /// Id of a method that only reads.
        method: u32,
        /// The arguments: a CBOR array.
        arguments: HexBytes,
    } optional {
        /// How new the state must be. Default `live`.
        read: ReadMode,
        /// The operation with this ordinal must have run: that of an earlier answer, so that a client never reads backwards. If this replica lacks it for
        /// a second, the error is `behind`.
        after: Decimal<u64>,
    }
}

dto! {
    /// Reply of `smt_readObject`.
    reply ObjectAnswer {
        /// What the method has answered.
        answer: HexBytes,
        /// All operations up to this ordinal have run before.
        ordinal: Decimal<u64>,
    }
}

dto! {
    /// Event of topic `answer`: a getter's newest answer.
    reply AnswerEvent {
        /// All operations up to this ordinal have run before.
        ordinal: Decimal<u64>,
    } optional {
        /// What the method has answered.
        answer: HexBytes,
        /// Why it has failed.
        error: RpcError,
    }
}

dto! {
    /// Request of `smt_getObject`.
    params ObjectQuery {
        /// Address of the object.
        object: AddressText,
    }
}

dto! {
    /// Reply of `smt_getObject`.
    reply ObjectInfo {
        /// Address of the object.
        object: AddressText,
        /// What it offers, as JSON text: name, state and methods with their types. `docs/reference/host-functions.md` explains it.
        description: String,
        /// What its program can spend, in base units. Its account also holds money on its way in or out.
        balance: Decimal<u64>,
        /// How many scheduled calls wait.
        scheduled: u32,
        /// Whether it keeps its program for ever. If not, its owner can take its money by an upgrade.
        sealed: bool,
    } optional {
        /// Hash of its program. Absent for built-in objects.
        program: Hex32,
        /// Address of its owner. Absent for built-in objects.
        owner: AddressText,
        /// Hash of the program that it is being upgraded to.
        upgrade: Hex32,
        /// Why its last upgrade has failed.
        upgrade_error: String,
    }
}

dto! {
    /// Request of `smt_getProgram`.
    params ProgramQuery {
        /// Hash of the program.
        program: Hex32,
    }
}

dto! {
    /// Reply of `smt_getProgram`.
    reply ProgramReply {
        /// The WebAssembly module.
        module: HexBytes,
    }
}

dto! {
    /// Request of `smt_getObjectState`.
    params ObjectStateQuery {
        /// Address of the object.
        object: AddressText,
    } optional {
        /// The last key of the page before.
        after: HexBytes,
    }
}

dto! {
    /// An entry of an object's state.
    reply StateEntry {
        /// Its key: the field's name, a zero byte, and for lists and maps the CBOR of the item's number or key.
        key: HexBytes,
        /// Its value in CBOR.
        value: HexBytes,
    }
}

dto! {
    /// Reply of `smt_getObjectState`.
    reply ObjectState {
        /// Entries in the order of their keys, about a megabyte. None if there are no more.
        entries: Vec<StateEntry>,
        /// All operations up to this ordinal have run before.
        ordinal: Decimal<u64>,
    }
}

dto! {
    /// Request of `smt_replayOperation`.
    params ReplayQuery {
        /// Address of the object.
        object: AddressText,
        /// The operation's number in the log of the shard.
        ordinal: Decimal<u64>,
    }
}

dto! {
    /// An entry that an operation has read or changed.
    reply Touched {
        /// Its key.
        key: HexBytes,
    } optional {
        /// Its value before the operation; absent if there was none.
        before: HexBytes,
        /// Its value after the operation; absent if there is none.
        after: HexBytes,
    }
}

dto! {
    /// Reply of `smt_replayOperation`.
    reply Replayed {
        /// The operation.
        operation: OperationRecord,
        /// Fuel that it has used.
        fuel: Decimal<u64>,
        /// Entries that it has read or changed, in the order of their keys.
        touched: Vec<Touched>,
    }
}

dto! {
    /// Request of `smt_getCaller`.
    params CallerQuery {
        /// Address of the object.
        object: AddressText,
        /// Public key of the caller.
        caller: Hex32,
    }
}

dto! {
    /// Reply of `smt_getCaller`.
    reply CallerReply {
        /// The seq for the caller's next operation at this object.
        next_seq: Decimal<u64>,
    }
}

dto! {
    /// Request of `smt_getObjectProof`.
    params ObjectProofQuery {
        /// Address of the object.
        object: AddressText,
        /// The key in its state. The built-in table keeps texts under the bytes of their keys.
        key: HexBytes,
    }
}
