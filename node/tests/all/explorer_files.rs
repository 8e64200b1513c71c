//! `smt-node explorer`.

use crate::support::net::{run, text};

#[test]
fn the_explorer_is_written_with_its_endpoint_and_pin_and_overwrites_nothing() {
    let (dir, hash) = (tempfile::tempdir().unwrap(), "ab".repeat(32));
    let write = |endpoint| {
        run(&[
            "explorer",
            dir.path().to_str().unwrap(),
            "--endpoint",
            endpoint,
            "--genesis-hash",
            &hash,
        ])
    };
    assert!(text(&write("rpc.example")).contains("expected a URL"));
    assert!(text(&write("https://ann:secret@rpc.example")).contains("no user name or password"));
    assert!(write("https://rpc.example").status.success());
    assert!(text(&write("https://other.example")).contains("is not empty"));
    let page = std::fs::read_to_string(dir.path().join("index.html")).unwrap();
    assert!(
        ["https://rpc.example", &hash, "default-src 'none'"].iter().all(|part| page.contains(part)),
        "{page}"
    );
    assert!(
        ["explorer.js", "explorer.css", "light.wasm"]
            .iter()
            .all(|name| dir.path().join(name).exists())
    );
}

#[test]
fn the_wallet_is_written_alone_and_only_with_a_pin() {
    let (dir, hash) = (tempfile::tempdir().unwrap(), "ab".repeat(32));
    let start =
        ["explorer", dir.path().to_str().unwrap(), "--wallet", "--endpoint", "https://rpc.example"];
    assert!(text(&run(&start)).contains("--genesis-hash"));
    assert!(run(&[&start[..], &["--genesis-hash", &hash]].concat()).status.success());
    let files = std::fs::read_dir(&dir).unwrap().map(|file| file.unwrap().file_name());
    let mut names: Vec<_> = files.collect();
    names.sort();
    assert_eq!(names, ["index.html", "wallet.css", "wallet.js"]);
    assert!(std::fs::read_to_string(dir.path().join("index.html")).unwrap().contains(&hash));
}
