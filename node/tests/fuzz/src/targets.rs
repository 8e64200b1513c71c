//! The table of targets.

mod answer;
pub(crate) mod archive;
pub(crate) mod files;
pub(crate) mod proofs;
pub(crate) mod wire;

pub use answer::Answer;

use crate::fuzz_bodies;

/// A decoder of one kind of untrusted bytes.
#[derive(Debug)]
pub struct Target {
    /// Its name, and that of its corpus.
    pub name: &'static str,
    /// What it reads, and where that comes from.
    pub about: &'static str,
    /// Reads an input as the program does.
    pub read: fn(&[u8]) -> Answer,
    /// Longest altered input.
    pub bytes_max: usize,
    /// Bytes that it may hold beyond 64 for each of its input.
    pub held_max: usize,
    /// Altered inputs of a short run: half a second's worth, about.
    pub short: usize,
}

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;

/// The [`Target::held_max`] for uncompressed borsh. It is well below the 1 MiB that borsh allocates
/// for a string with a false length, so it catches a field that lacks `codec::read_bytes`.
pub const STRICT: usize = 512 * KIB;

macro_rules! targets {
    ($($name:literal $read:expr, $bytes_max:expr, $held_max:expr, $short:literal: $about:literal;)*) => {
        /// All targets.
        pub static TARGETS: &[Target] = &[$(Target {
            name: $name,
            about: $about,
            read: $read,
            bytes_max: $bytes_max,
            held_max: $held_max,
            short: $short,
        },)*];
    };
}

/// A target whose body says nothing: it panics, or all is well.
macro_rules! silent {
    ($body:path) => {
        |bytes| {
            $body(bytes);
            Ok(String::new())
        }
    };
}

targets! {
    // From peers.
    "multiplexer" wire::multiplexer, 4 * KIB, MIB, 100_000: "the multiplexer's frames, as the guard counts them";
    "hello" wire::hello, 2 * KIB, MIB, 3_000: "the handshake of a connection, with the proof of membership";
    "message" wire::message, 64 * KIB, STRICT, 60_000: "a message between replicas, through the gate that checks signatures";
    "hierarchy" wire::hierarchy, 16 * KIB, STRICT, 60_000: "a message between replicas of different shards, about cuts";
    "sync-ask" wire::sync_ask, 16 * KIB, STRICT, 200_000: "a question about a shard's state";
    "sync-answer" wire::sync_answer, 64 * KIB, STRICT, 60_000: "its answer, with the state's manifest and header checked";
    "chunk" wire::chunk, 64 * KIB, STRICT, 20_000: "accounts or objects of a fetched state";
    "forwarded" wire::forwarded, 16 * KIB, STRICT, 40_000: "calls that a node forwards, or their answers";
    "address-record" wire::address_record, KIB, MIB, 10_000: "a replica's signed addresses";
    // From clients.
    "rpc" wire::rpc, 16 * KIB, MIB, 40_000: "a JSON-RPC body with the parameters of its calls";
    "payment" wire::payment, KIB, STRICT, 100_000: "a signed payment";
    "module" files::module, 32 * KIB, 64 * MIB, 2_000: "a program that somebody publishes, compiled and called";
    // Files that people hand on.
    "receipt" files::receipt, 8 * KIB, STRICT, 40_000: "a receipt, checked offline";
    "verdict" files::verdict, 8 * KIB, STRICT, 4_000: "the verdict of a call, checked offline";
    "history-receipt" files::history_receipt, 8 * KIB, STRICT, 4_000: "a receipt for a record of a shard's history";
    "genesis" files::genesis, 64 * KIB, STRICT, 40_000: "a genesis file";
    "address-book" files::address_book, 16 * KIB, MIB, 5_000: "an address book";
    "operator-file" files::operator_file, 4 * KIB, MIB, 2_000: "an operator's public file for a new network";
    "key-file" files::key_file, 4 * KIB, MIB, 5_000: "a replica's key file";
    "identity" files::identity, KIB, MIB, 5_000: "the identity of a state directory";
    "settings" files::settings, 4 * KIB, MIB, 2_000: "a configuration file";
    "snapshot" files::snapshot, 64 * KIB, STRICT, 3_000: "a snapshot file, to be imported";
    "wallet-key" files::wallet_key, 4 * KIB, MIB, 2_000: "an encrypted key of a wallet";
    // Archives, which may come from any web server.
    "segment" archive::segment, 32 * KIB, 16 * MIB, 3_000: "a segment file, opened and verified";
    "segment-content" archive::content, 32 * KIB, 4 * MIB, 10_000: "its preface and bodies before compression, and the rows made of them";
    "checkpoint" archive::checkpoint, 8 * KIB, 16 * MIB, 5_000: "a file with the accounts at one epoch";
    "statement" archive::statement, 64 * KIB, 4 * MIB, 3_000: "the statement of an account before compression";
    // What a store holds.
    "addresses" files::addresses, 16 * KIB, MIB, 2_000: "the address records kept from the last run";
    "store-log" files::store_log, 128 * KIB, MIB, 20_000: "the write-ahead log, read before the database opens";
    "store-rows" files::store_rows, 16 * KIB, 64 * MIB, 300: "a replica's rows, one of them altered, at its start";
    // Proofs.
    "proof-file" proofs::proof_file, KIB, MIB, 2_000: "a proof of the network's state, with or without a path";
    "path" proofs::path, 4 * KIB, MIB, 2_000: "the path of an account or a payment from a proven root";
    "seq-proof" proofs::seq_proof, 4 * KIB, STRICT, 40_000: "what took a payer's seq, under a signed header";
    "verifying-key" proofs::verifying_key, KIB, MIB, 1_000: "a verifying key";
    "zkey" proofs::zkey, 32 * KIB, MIB, 100: "a key on its way through a ceremony";
    "r1cs" proofs::r1cs, 16 * KIB, MIB, 20_000: "a compiled circuit's constraints";
    "trie-decode" silent!(fuzz_bodies::decode), 4 * KIB, 4 * MIB, 100_000: "a proof of one key";
    "trie-verify" silent!(fuzz_bodies::verify), 4 * KIB, 16 * MIB, 20_000: "a proof of one key against the truth";
    "trie-chunk" silent!(fuzz_bodies::chunk), 4 * KIB, 64 * MIB, 2_000: "a part of a trie against the truth";
    "trie-history" silent!(fuzz_bodies::history), 4 * KIB, 16 * MIB, 5_000: "proofs of histories against the truth";
}
