//! The generated pages of the book match the code.
use std::fs;
use std::path::Path;
use std::process::Command;

#[test]
fn the_generated_pages_are_current() {
    let fresh = tempfile::tempdir().unwrap();
    assert!(
        Command::new(env!("CARGO_BIN_EXE_smt-node"))
            .arg("reference")
            .arg(fresh.path())
            .status()
            .unwrap()
            .success()
    );
    let book = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference");
    let mut pages: Vec<_> =
        fs::read_dir(&fresh).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert!(pages.len() > 3, "{pages:?}");
    pages.retain(|name| fs::read(book.join(name)).ok() != fs::read(fresh.path().join(name)).ok());
    assert!(
        pages.is_empty(),
        "{pages:?} are out of date: run `cargo run -- reference docs/reference`"
    );
}

#[test]
fn visible_commands_have_manual_pages_with_flags_and_variables() {
    let pages = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_smt-node"));
    assert!(command.args(["reference", "--man"]).arg(pages.path()).status().unwrap().success());
    let send = fs::read_to_string(pages.path().join("smt-node-wallet-send.1")).unwrap();
    assert!(send.contains(r"\-\-amount") && send.contains("SMT_RPC"), "{send}");
    assert!(pages.path().join("smt-node.1").exists());
    assert!(!pages.path().join("smt-node-reference.1").exists());
}
