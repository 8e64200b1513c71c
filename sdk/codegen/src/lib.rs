//! Generates a typed client for a shared object, for the command `smt-node object client`. The
//! input is the [`Description`] of the object's program.
//!
//! Anybody can publish a program, so a description could try to inject code into the client. The
//! generators therefore never see the original. [`clean`] first turns every name into a valid,
//! unique identifier, and every documentation text into one line.
//!
//! Except in a client for programs, every generated enum has an extra variant for unknown values.
//! So old clients keep working when a program adds a variant, and the program need not give its
//! methods new ids.

mod clean;
mod crates;
mod library;
mod program;
mod python;
mod rust;
mod typescript;

pub use crates::rust_library;
pub use library::Library;

use clap::ValueEnum;
use smt_ledger::objects::Description;

/// The languages that clients are written in.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Language {
    /// For browsers and Node
    Typescript,
    /// For Python 3.11 or newer
    Python,
    /// A module, and the crate that it needs
    Rust,
    /// A module with handles, for another program that calls this one
    Program,
}

/// The text with which the first line of each generated client ends. The command recognises its own
/// files by this text.
pub const NOTICE: &str = "made by `smt-node object client`. Do not edit.";

/// A generated file.
pub struct Client {
    /// The name of the client's type, which has the object's methods.
    pub name: String,
    /// The name of the file.
    pub file: String,
    /// The contents of the file.
    pub code: String,
}

/// Generates a client in `language` for objects that run the described program. `library` selects
/// whether the client imports the package `smt-client` or a local copy of that package.
#[must_use]
pub fn generate(language: Language, description: &Description, library: Library) -> Client {
    let (rules, write, comment): (_, fn(&clean::Program) -> String, _) = match language {
        Language::Typescript => (&typescript::RULES, typescript::write, "//"),
        Language::Python => (&python::RULES, python::write, "#"),
        Language::Rust => (&rust::RULES, rust::write, "//"),
        Language::Program => (&rust::RULES, program::write, "//"),
    };
    let program = clean::program(description, rules, library);
    // Append `_client` to the file's name. Without that suffix, a program could choose a name such
    // as `json.py` or `build.rs`, which Python or cargo would run. The name `smt` is reserved,
    // because `smt_client` is the library's own module.
    let module = clean::Names::new("smt").reserve(clean::snake(&program.name)) + "_client";
    let file = match language {
        Language::Typescript => format!("{}.ts", program.name),
        Language::Python => module + ".py",
        Language::Rust | Language::Program => module + ".rs",
    };
    let code = format!("{comment} The client of {}, {NOTICE}\n{}", program.name, write(&program));
    Client { name: program.name, file, code }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../cases/generated");
    const LANGUAGES: [(Language, &str); 4] = [
        (Language::Typescript, "ts"),
        (Language::Python, "py"),
        (Language::Rust, "rs"),
        (Language::Program, "program.rs"),
    ];

    fn awkward() -> Description {
        Description::read(&std::fs::read_to_string(format!("{FOLDER}/awkward.json")).unwrap())
            .unwrap()
    }

    /// `node/../cases/generated.test.ts` runs two of these clients, and the example `cases` of
    /// `smt-client` compiles the third. A test of `smt-node` builds a program with the fourth.
    #[test]
    fn the_clients_of_a_hostile_program_are_as_kept() {
        for (language, ending) in LANGUAGES {
            let (code, path) = (
                generate(language, &awkward(), Library::Copy).code,
                format!("{FOLDER}/awkward.{ending}"),
            );
            if std::env::var_os("SMT_UPDATE").is_some() {
                std::fs::write(&path, &code).unwrap();
            }
            assert_eq!(code, std::fs::read_to_string(path).unwrap(), "renew it with SMT_UPDATE=1");
            assert!(
                !["upgrade", "receive", "leave", "settled"].iter().any(|name| code.contains(name)),
                "clients cannot call these"
            );
        }
    }

    #[test]
    fn a_client_imports_the_package_or_the_copy() {
        let code = |library| generate(Language::Typescript, &awkward(), library).code;
        assert!(code(Library::Package).contains(r#"from "smt-client";"#));
        assert!(code(Library::Copy).contains(r#"from "./smt-client/index.js";"#));
    }

    #[test]
    fn a_program_cannot_choose_a_path_or_hide_a_module() {
        let files = |name: &str| {
            let description = Description { name: name.into(), ..awkward() };
            LANGUAGES.map(|(language, _)| generate(language, &description, Library::Copy).file)
        };
        assert_eq!(
            files("../../build\n"),
            ["Build.ts", "build_client.py", "build_client.rs", "build_client.rs"]
        );
        assert_eq!(files("Smt"), ["Smt.ts", "smt__client.py", "smt__client.rs", "smt__client.rs"]);
    }
}
