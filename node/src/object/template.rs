//! Files that `smt-node object` writes: the folder of a new program, and clients. The SDK and the client library come with them, so that they work
//! without this project's sources.

use super::session::usage;
use serde_json::json;
use smt_base::output::{Failure, Report};
use smt_codegen::Language;
use std::path::Path;

/// Files by their path in the new folder.
macro_rules! files {
    ($from:literal, $to:literal: $($name:literal)*) => { [$((concat!($to, $name), include_str!(concat!($from, $name)))),*] };
}

/// The SDK for programs.
const SDK: [(&str, &str); 14] = files!("../../../sdk/object/", "sdk/":
    "Cargo.toml" "macros/Cargo.toml" "macros/src/lib.rs" "src/allocator.rs" "src/call.rs" "src/cbor.rs" "src/context.rs" "src/data.rs"
    "src/description.rs" "src/host.rs" "src/lib.rs" "src/reach.rs" "src/state.rs" "src/test.rs"
);

/// The first program.
const PROGRAM: &str = include_str!("../../../sdk/examples/counter/src/lib.rs");

const MANIFEST: &str = r#"[package]
name = "NAME"
version = "0.1.0"
edition = "2024"

[dependencies]
smt-object = { path = "sdk" }

[workspace]
"#;

/// The libraries that clients stand on.
const PYTHON: [(&str, &str); 29] = files!("../../../sdk/python/smt_client/", "smt_client/":
    "__init__.py" "background.py" "blocking.py" "calls.py" "channel.py" "codec.py" "committee.py" "connection.py" "endpoints.py"
    "error.py" "evidence.py" "form.py" "history.py" "journal.py" "key.py" "locks.py" "network.py" "object.py" "operation.py"
    "payment.py" "poseidon.py" "proofs.py" "py.typed" "registry.py" "reply.py" "requirements.txt" "sender.py" "stream.py" "wallet.py"
);
const RUST: [(&str, &str); 8] = files!("../../../sdk/rust/", "smt-client/":
    "Cargo.toml" "src/connection.rs" "src/data.rs" "src/error.rs" "src/key.rs" "src/lib.rs" "src/object.rs" "src/socket.rs"
);
const TYPESCRIPT: [(&str, &str); 3] = [
    // Without it, a CommonJS project would read the library as CommonJS.
    ("smt-client/package.json", "{ \"type\": \"module\", \"main\": \"index.js\", \"private\": true }\n"),
    ("smt-client/index.js", include_str!("../../../sdk/typescript/dist/smt-client.js")),
    ("smt-client/index.d.ts", include_str!("../../../sdk/typescript/dist/smt-client.d.ts")),
];

/// Writes a file and the folders above it.
pub(super) fn write(folder: &Path, name: &str, text: &str) -> Result<(), Failure> {
    let path = folder.join(name);
    let made = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    made.and_then(|()| std::fs::write(&path, text)).map_err(|error| Failure::file(&path, &error))
}

/// Creates the folder of a new program.
pub(super) fn create(folder: &Path) -> Result<Report, Failure> {
    let name = folder.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let is_good = name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || ['-', '_'].contains(&letter));
    if !is_good {
        return Err(usage("a program's name has letters, digits, - and _, and begins with a letter"));
    }
    if folder.exists() {
        return Err(usage(format!("the folder {} exists already: choose another name", folder.display())));
    }
    write(folder, "Cargo.toml", &MANIFEST.replace("NAME", name))?;
    write(folder, "src/lib.rs", PROGRAM)?;
    write(folder, ".gitignore", "target\n")?;
    SDK.iter().try_for_each(|(path, text)| write(folder, path, text))?;
    let shown = folder.display();
    let human = format!("{shown}/src/lib.rs is your program. Next: smt-node object dev {shown}");
    Ok(Report::new(human, json!({ "folder": folder })))
}

/// The files of the copy of a client library.
pub(super) fn library_files(language: Language) -> Vec<(String, String)> {
    let files = match language {
        Language::Typescript => &TYPESCRIPT[..],
        Language::Python => &PYTHON[..],
        Language::Rust => &RUST[..],
    };
    files.iter().map(|(path, text)| ((*path).to_owned(), (*text).to_owned())).collect()
}
