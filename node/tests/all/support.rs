//! What several tests share.

pub mod dropsync;
pub mod join;
pub mod liar;
pub mod load;
pub mod net;
#[path = "../../../sdk/rust/tests/all/paynode.rs"]
#[expect(dead_code, reason = "the tests of the client library use the rest")]
pub mod paynode;
pub mod preload;
pub mod prover;
pub mod serve;
pub mod socket;
pub mod times;
