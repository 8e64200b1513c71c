//! Why a statement is false. The checks of states, steps and flows share it.

use smt_types::ShardAddress;

/// Why a statement is false.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StatementError {
    /// Headers of a number that no hierarchy has.
    #[error("{0} headers do not make a hierarchy")]
    Shards(usize),
    /// A network that no circuit is for.
    #[error("no circuit is for level {level} and committees of {replicas}")]
    Shape {
        /// Of the shards.
        level: u8,
        /// Of the first committee, or of one that has another number.
        replicas: usize,
    },
    /// State n is not one of this genesis.
    #[error("the state's {0} is not that of its genesis")]
    Origin(&'static str),
    /// State n does not continue state n − 1.
    #[error("the state's {0} does not follow from the state before it")]
    Link(&'static str),
    /// State n does not describe its cut.
    #[error("the state's {0} is not that of its headers")]
    Summary(&'static str),
    /// A header of another network, shard or committee, or with another number of levels.
    #[error("a header for shard {0} names another network, shard or committee")]
    Foreign(ShardAddress),
    /// A committee whose turn it is not.
    #[error("the new header of shard {0} is not by the committee that the previous one names as the next")]
    Committee(ShardAddress),
    /// A header that is neither the previous one nor certified above it.
    #[error("the header of shard {0} is neither carried over nor newer")]
    Epoch(ShardAddress),
    /// Not q signatures of different replicas.
    #[error("the header of shard {0} lacks the signatures of a quorum")]
    Quorum(ShardAddress),
    /// A counter or clock went back.
    #[error("a counter or clock of shard {0} is lower than before")]
    Lower(ShardAddress),
    /// Money came or went.
    #[error("the supply of shard {0} did not change by what it received and sent")]
    Supply(ShardAddress),
    /// More received than sent.
    #[error("triangle {to} received more of {from} than that sent")]
    Flow {
        /// The sender.
        from: ShardAddress,
        /// The receiver.
        to: ShardAddress,
    },
    /// The total is another.
    #[error("supplies and money in flight do not add up to the network's supply")]
    Total,
}
