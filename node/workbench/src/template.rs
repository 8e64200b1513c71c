//! The embedded files that `smt-node object` writes for new programs and for clients. They include
//! the SDK and the client libraries, so that the result works without this project's sources.

use smt_base::output::Failure;
use smt_codegen::Language;
use std::path::Path;

/// The folders of `sdk/examples` that `object new` can copy.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum Template {
    /// The smallest program
    Counter,
    /// A chat with channels, presence and a React page
    Chat,
    /// A multiplayer game with 20 ticks a second
    Arena,
    /// A work queue with Python workers
    Queue,
    /// A card game with a lobby and hidden hands
    Cards,
    /// Money that is held until the buyer releases it
    Escrow,
    /// Entry fees, and a payout at a fixed time
    Tournament,
    /// A to-do list whose page works offline
    Todo,
    /// A log of readings, with a device in Python
    Sensors,
    /// Anonymous polls with zero-knowledge proofs
    Vote,
    /// Accounts that users sign in to with a passkey
    Passkey,
    /// A fungible token
    Token,
    /// An exchange between two tokens
    Exchange,
    /// Numbered content that is owned and sold
    Inscriptions,
}

/// Embeds the named files from the folder `$from`, as pairs of a path under `$to` and the content.
macro_rules! files {
    ($from:literal, $to:literal: $($name:literal)*) => {
        [$((concat!($to, $name), include_str!(concat!($from, $name)))),*]
    };
}

/// The files of the SDK for programs and of the examples that `object new` copies, as pairs of a
/// path within `sdk` and the content. The crate's build script generates the list.
const SOURCES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/sdk.rs"));

const PYTHON: [(&str, &str); 40] = files!("../../../sdk/python/smt_client/", "smt_client/":
    "__init__.py" "babyjub.py" "background.py" "blocking.py" "calls.py" "channel.py" "clock.py"
    "codec.py" "committee.py" "connection.py" "download.py" "endpoints.py" "error.py" "evidence.py"
    "form.py" "gas.py" "history.py" "history_receipt.py" "key.py" "login.py" "network.py"
    "object.py" "operation.py" "page.py" "patch.py" "payment.py" "poseidon.py" "presence.py"
    "proofs.py" "py.typed" "registry.py" "reply.py" "request.py" "requirements.txt" "sender.py"
    "stream.py" "trace.py" "verdict.py" "wallet.py" "watchdog.py"
);
const TYPESCRIPT: [(&str, &str); 5] = [
    // Without this `package.json`, a CommonJS project would load the library as CommonJS.
    (
        "smt-client/package.json",
        "{ \"type\": \"module\", \"main\": \"index.js\", \"private\": true }\n",
    ),
    ("smt-client/index.js", include_str!("../../../sdk/typescript/dist/smt-client.js")),
    ("smt-client/index.d.ts", include_str!("../../../sdk/typescript/dist/smt-client.d.ts")),
    ("smt-client/react.js", include_str!("../../../sdk/typescript/dist/react.js")),
    ("smt-client/react.d.ts", include_str!("../../../sdk/typescript/dist/react.d.ts")),
];

pub(crate) fn write(folder: &Path, name: &str, content: impl AsRef<[u8]>) -> Result<(), Failure> {
    let path = folder.join(name);
    let made = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    made.and_then(|()| std::fs::write(&path, content)).map_err(|error| Failure::file(&path, &error))
}

pub(crate) fn library_files(language: Language) -> Vec<(String, Vec<u8>)> {
    let files = match language {
        Language::Typescript => &TYPESCRIPT[..],
        Language::Python => &PYTHON[..],
        Language::Rust => return smt_codegen::rust_library(),
        Language::Program => &[],
    };
    files.iter().map(|(path, text)| ((*path).to_owned(), (*text).into())).collect()
}

/// Returns the embedded files in a folder of `sdk`, each as its path within that folder and its
/// content.
pub(crate) fn sources(folder: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    SOURCES.iter().filter_map(move |(path, text)| {
        Some((path.strip_prefix(folder)?.strip_prefix('/')?, *text))
    })
}
