//! The network of a run: started by the harness, or already running.
//!
//! | module | holds |
//! | --- | --- |
//! | [`processes`] | a network in a directory of its own: one process, or one per replica on loopback or in namespaces |
//! | [`namespaces`] | delay and loss between replicas, by `benches/shaper` |
//! | [`hostile`] | a peer that floods the replicas |
//! | [`liar`] | a replica that lies to its committee |
//! | `seat` | a replica's place among its peers, taken by the harness |
//! | [`prover`] | a prover that runs beside them |
//! | [`router`] | the packets between them |
//! | [`access`] | the flags that name a running network and a key |
//! | [`target`] | a network's genesis, endpoints and accounts |

pub mod access;
pub mod hostile;
pub mod liar;
pub mod namespaces;
pub mod processes;
pub mod prover;
pub mod router;
pub(crate) mod seat;
pub mod target;
