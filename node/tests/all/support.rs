//! What several tests share.

pub mod dropsync;
pub mod join;
pub mod load;
pub mod net;
pub mod paynode;
pub mod preload;
pub mod prover;
pub mod serve;
pub mod socket;
pub mod times;
