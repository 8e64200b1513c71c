//! The data types that replicas, clients and tools share: ids, amounts, clocks, committees, and
//! every record that is hashed or signed.
//!
//! This crate depends on `smt-crypto`, which it re-exports, and on `smt-trie-proof`. It is
//! deterministic: it reads no wall clock, does no I/O, and uses no unseeded randomness.
//!
//! | module | holds |
//! | --- | --- |
//! | [`crypto`] | hashes, canonical codec, keys, signatures, addresses |
//! | [`ids`], [`amount`], [`clock`] | newtypes for values that must not be swapped |
//! | [`committee`], [`genesis`], [`limits`] | who may sign for a shard, where the network starts, and its bounds and prices |
//! | [`currency`] | the name and decimals with which money is shown |
//! | [`kind`] | development networks, test networks and networks of value |
//! | [`payment`], [`batch`], [`vote`], [`receipt`] | certification |
//! | [`report`], [`cut`], [`header`], [`credit`] | epoch cut, snapshot header, payments between shards |
//! | [`hierarchy`], [`claim`] | the tree above the shards, and what proofs state about its triangles |
//! | [`operation`], [`log`] | operations on shared objects, and their order |
//! | [`request`], [`verdict`] | the ids under which payments and calls happen at most once, and what became of a call |
//! | [`patch`] | the difference between two answers of a watched getter |
//! | [`login`] | how a client proves its key to an endpoint |
//! | [`proof`] | proofs of an account, of an object's value, and of which payment used a seq |
//! | [`registry`] | the addresses of built-in objects, and how programs are published |
//! | [`seat`] | changes of a committee's keys and of the rules |
//! | [`evidence`] | signed records that prove a replica's misbehaviour |
//! | [`message`] | what replicas send each other |
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

pub mod amount;
pub mod batch;
pub mod bitmap;
pub mod claim;
pub mod clock;
pub mod committee;
pub mod credit;
pub mod currency;
pub mod cut;
pub mod evidence;
pub mod gas;
pub mod genesis;
pub mod header;
pub mod hierarchy;
pub mod ids;
pub mod kind;
pub mod limits;
pub mod log;
pub mod login;
pub mod message;
pub mod operation;
pub mod patch;
pub mod payment;
pub mod proof;
pub mod receipt;
pub mod registry;
pub mod report;
pub mod request;
pub mod seat;
pub mod signer;
pub mod verdict;
pub mod vote;

pub use amount::Amount;
pub use batch::{Batch, BatchHeader, Excerpt};
pub use bitmap::Bitmap;
pub use clock::{DenseTime, HybridClock, Lamport};
pub use committee::{Committee, ReplicaKeys};
pub use currency::Currency;
pub use cut::CutValue;
pub use gas::Payer;
pub use genesis::{Access, Genesis, Purpose};
pub use header::SnapshotHeader;
pub use ids::{BatchNumber, Epoch, NetworkId, ReplicaIndex, Rules, Seq, View};
pub use kind::NetworkKind;
pub use limits::{Budgets, Limits, Prices};
pub use log::{LogHead, LogPoint};
pub use operation::{LaneId, Operation, OperationId, SignedOperation};
pub use payment::{Payment, PaymentId, SignedPayment, Slot};
pub use receipt::Receipt;
pub use request::RequestId;
pub use seat::{HandOver, Reconfiguration, SeatChange, Succession};
pub use signer::{CachedChecker, Checker, RealChecker, Signer};
pub use smt_crypto::{self as crypto, address, codec, hash};
pub use smt_crypto::{
    Address, Bounded, Canonical, DecodeError, Digest, Domain, JubPublicKey, JubSignature,
    PublicKey, ShardAddress, Signature,
};
