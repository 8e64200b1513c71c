//! The library behind `smt-node object`.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`new`], [`template`], [`build`], [`client`] | a program's folder, its module and its generated clients |
//! | [`session`], `program` | finds and reads objects through a node that is not trusted |
//! | [`signer`], [`operate`], [`registry`], [`trace`] | signs calls, submits them and follows their messages |
//! | [`publish`], [`preview`], [`ownership`], [`replies`] | creates, upgrades and maintains an object |
//! | [`storage`], [`gas`], [`purchase`] | what an object or a key has paid for |
//! | [`entries`], [`assets`] | decodes an object's state, and the tokens that an account holds |
//! | [`pool`] | creates a network's shielded pool |
//! | [`dev`] | serves a program's page, and watches its sources |

// Print only through `smt_base::output`, which escapes terminal control characters.
#![deny(clippy::print_stdout, clippy::print_stderr)]

pub mod assets;
pub mod build;
pub mod client;
pub mod dev;
pub mod entries;
mod files;
pub mod gas;
pub mod new;
pub mod operate;
pub mod ownership;
pub mod pool;
pub mod preview;
mod program;
pub mod publish;
pub mod purchase;
pub mod registry;
pub mod replies;
pub mod session;
pub mod signer;
pub mod storage;
pub mod template;
pub mod trace;
