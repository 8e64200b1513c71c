//! Load generator and benchmark harness.
//!
//! | module | holds |
//! | --- | --- |
//! | [`interrupt`] | how a run is ended early |
//! | [`load`] | payments on a schedule, read back and accounted for; the run from end to end |
//! | [`network`] | the network under load: separate processes, or one that is there |
//! | [`objects`] | operations on a shared object, beside payments; the same among distant replicas |
//! | [`crossing`] | what payments cost that leave their shard, and what a relay does |
//! | [`index`] | the cost of the index of payments as history grows, and of a look-up |
//! | [`replica`] | what one replica carries with the machine to itself |
//! | [`peers`] | writes, reads and watchers beside etcd and PostgreSQL |
//! | [`hostile`] | payments, a chat and a shielded pool while strangers attack them and their shard |
//! | [`proofs`] | what a recursive proof costs |
//! | [`measure`] | what the kernel and the machine say about a run |
//! | [`result`] | one run's outcome: the JSON file |
//! | [`report`] | that outcome as a file, a page and a table |

pub mod crossing;
pub mod hostile;
pub mod index;
pub mod interrupt;
pub mod load;
pub mod measure;
pub mod network;
pub mod objects;
pub mod peers;
pub mod posts;
pub mod proofs;
pub mod replica;
pub mod report;
pub mod result;
