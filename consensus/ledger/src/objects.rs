//! Shared objects: their state, their programs, and how the log changes them.
//!
//! As with accounts, there is a [cut state and a live state](crate#two-states). The live state is
//! the result of all log entries that this replica has run. Only final entries run, so nothing is
//! ever rolled back.
//!
//! The state of all objects is one ordered map from bytes to bytes, [`States`].
//!
//! In the table, each module uses only the modules above it. To follow an operation, read upwards
//! from `entry` through `live`, `engine` and `host` to `call`.
//!
//! | layer | module | contains |
//! | --- | --- | --- |
//! | data | `map`, `state` | the map that holds all objects' state; the layout of its keys |
//! | | `failure`, `built_in` | the errors of a call; CBOR for built-in programs |
//! | | `instance` | an object's program, owner and pending upgrade |
//! | | `size`, `price` | what rows cost, and quotas; the price of storage |
//! | | `gas`, `budgets` | gas balances, sponsors and rates; the shard's fuel and bytes per second |
//! | | `pending` | sent messages whose replies have not been processed |
//! | | `queue`, `records` | each object's balance and waiting calls; the registry's state |
//! | | `room` | which of a cut's messages fit into the objects' queues |
//! | | `lanes` | the next seq of each lane of operations, until they have expired |
//! | | `requests` | what a replica that starts from this state must know about payments' request ids |
//! | | `change_log` | what recent entries have changed, and what a getter has read |
//! | one call | `bill`, `call` | what the fuel was spent on; context, fuel, reads and writes |
//! | | `outbound` | payments, messages, nested and scheduled calls |
//! | | `crypto` | SHA-256, and the verification of signatures |
//! | | `proofs` | Poseidon, and the verification of Groth16 proofs |
//! | | `charges`, `deposits` | who pays for a row, and whether a call stays within its quota; buying and releasing storage |
//! | | `refills` | buying, moving and releasing gas; naming members |
//! | | `usage`, `tab` | the bytes that an item takes from the shard's budget; whether its payer covers it |
//! | | `removal`, `creation` | removing and creating objects |
//! | programs | `defect`, `structure` | why a module is refused; the limits on its structure |
//! | | `data_type` | the types of arguments, answers and stored values |
//! | | `description` | a program's declared state, methods and events |
//! | | `tables`, `fit` | which indexes a new version builds and drops; whether it is compatible with stored data and old clients |
//! | | `program` | the trait that all programs implement |
//! | | `limiter`, `host`, `sandbox`, `engine` | WebAssembly: an instance's memory, host functions, reusing instances, compiling and running |
//! | | `programs` | the compiled modules of a state |
//! | | `key_value`, `publishers`, `registry` | the built-in table; who pays for a program; publishing programs and creating objects |
//! | the shard | `live` | the live state: finds an object's program and calls it |
//! | | `browse` | lists objects, entries and scheduled calls for clients |
//! | | `quotas` | reports quotas to clients, and audits them |
//! | | `metering` | charges items to their payers |
//! | | `messages` | delivers messages and replies, and calls their methods |
//! | | `scheduled`, `upgrade` | work without a client: queued calls, and converting state |
//! | | `entry` | runs a log entry |
//! | | `simulation` | tries a call on a copy |
//! | | `runs` | runs entries on a copy of the live state, off the core's thread |
//! | | `upgrade_preview`, `trial` | an upgrade on a copy of the state; objects without a log, for tests |
//! | | `dry_run` | one call of a module on the state of a program's unit test |
//! | cuts | `pinned` | the rows of a cut that is served to other nodes |
//! | | `cuts` | the state at each cut, its trie and its proofs |
//! | | `stopped` | how the objects of a stopped shard move to a new genesis |

mod assets;
mod bill;
mod browse;
mod budgets;
mod built_in;
mod call;
mod change_log;
mod charges;
mod creation;
mod crypto;
mod cuts;
mod data_type;
mod defect;
mod deposits;
mod description;
mod dry_run;
mod engine;
mod entry;
mod failure;
mod fit;
mod gas;
mod host;
mod instance;
mod key_value;
mod lanes;
mod limiter;
mod live;
mod map;
mod messages;
mod metering;
mod outbound;
mod pending;
mod pinned;
mod price;
mod program;
mod programs;
mod proofs;
mod publishers;
mod queue;
mod quotas;
mod records;
mod refills;
mod registry;
mod removal;
mod requests;
mod room;
mod runs;
mod sandbox;
mod scheduled;
mod simulation;
mod size;
mod state;
mod stopped;
mod structure;
mod tab;
mod tables;
#[cfg(test)]
mod tests;
mod trial;
mod upgrade;
mod upgrade_preview;
mod usage;

pub use assets::Asset;
pub use browse::{ScheduledCall, Selection};
pub use call::{Call, Context, LOGIN_REQUIRED, MAX_FUEL};
pub use change_log::{ChangeLog, KeyRange, ReadSet};
pub use creation::{NO_ARGUMENTS, founded_address};
pub use data_type::{Case, Named, Plain, Type};
pub use description::{
    Description, Event, Field, FieldKind, INIT, Index, Method, MethodKind, UPGRADE,
};
pub use dry_run::dry_run;
pub use engine::call_once;
pub use engine::describe;
pub use entry::{Replay, Touched};
pub use failure::{invalid_arguments, refuse, unknown_method};
pub use gas::Gas;
pub use instance::{Instance, Step, Upgrade};
pub use key_value::KeyValue;
pub use live::{LiveObjects, Queried, built_in, built_in_description, registry_of};
pub use metering::Funds;
pub use pending::Pending;
pub use price::{MAX_MEMO_UNITS, funding_memo, gas_memo, price_of};
pub use program::Program;
pub use queue::{Failing, TIME_KEY};
pub use records::{PART_BYTES, object_key, program_cost};
pub use registry::{MAX_REGISTRY_FUEL, RegistryMethod};
pub use requests::UsedId;
pub use simulation::{Attempt, Simulated, Writes};
pub use size::{OBJECT_BYTES, Quota, UNITS_KEY, Usage, compiled_cost, row_cost, units_for};
pub use smt_types::proof::{trie_key, value_digest};
pub use state::{MAX_KEY_BYTES, MAX_VALUE_BYTES, StateEntry};
pub use stopped::{Inheritance, Stopped, TooMuchGas};
pub use structure::{MAX_MODULE_BYTES, imports};
pub use tables::INDEX;
pub use trial::{Trial, Tried};
pub use upgrade_preview::{UpgradePreview, preview_upgrade, program_hash};

pub(crate) use cuts::{Objects, Settlement};
pub(crate) use pinned::Pinned;
pub(crate) use queue::arrivals;
pub(crate) use state::{States, row_key};
