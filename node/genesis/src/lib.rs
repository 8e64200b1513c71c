//! Creates and reads the files that define a network: its genesis, its address book and its key
//! files.
//!
//! A real network is founded by node operators, who run the replicas, and by a
//! [coordinator](description). A development network is derived from a seed instead.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`operator`] | the signed public file with an operator's name, addresses and keys |
//! | [`description`] | the coordinator's description of a network |
//! | [`seating`] | spreads the operators' replicas over the shards |
//! | [`founding`] | builds the genesis and the address book from these public files |
//! | [`restart`] | the files by which a genesis continues an old network |
//! | [`plan`] | derives a development network and all its secrets from a seed |
//! | [`limits`] | chooses limits and prices, and explains them |
//! | [`accounts`] | funded accounts for load tests |
//! | [`key_file`] | a replica's secrets as a file |
//! | [`address_book`] | the address book `network.toml` |
//! | [`keys`] | a replica's secrets |
//! | [`NetworkKey`], [`LightKey`] | the keys that verify a network's proofs |
//!
//! A replica needs only the genesis, the address book and its own key file. The address book
//! contains the genesis hash, which users can compare to verify that they mean the same network.

pub mod accounts;
pub mod address_book;
pub mod description;
pub mod founding;
pub mod key_file;
pub mod keys;
pub mod limits;
mod name;
pub mod network;
pub mod network_key;
pub mod operator;
pub mod plan;
pub mod restart;
pub mod seating;
pub mod shape;

pub use accounts::{load_account, load_accounts};
pub use address_book::AddressBook;
pub use key_file::KeyFile;
pub use name::Name;
pub use network::{NetworkError, network_of};
pub use network_key::{CircuitKey, LightKey, NetworkKey, NetworkKeyError, Trust};
pub use plan::{LOAD_ACCOUNTS_MAX, Plan};
pub use shape::Shape;

/// Name of the genesis file.
pub const GENESIS_FILE: &str = "genesis.bin";
/// Name of the file with the network's own verifying key, which light clients need.
pub const LIGHT_KEY_FILE: &str = "light.key";
/// Name of the address book.
pub const NETWORK_FILE: &str = "network.toml";
/// Directory of the key files.
pub const KEYS_DIR: &str = "keys";
/// Directory of the keys of the fee accounts.
pub const FEES_DIR: &str = "fees";
