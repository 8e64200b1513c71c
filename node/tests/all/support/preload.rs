//! Libraries for `LD_PRELOAD` that simulate properties of the machine for a process under test.

use std::path::{Path, PathBuf};
use std::process::Command;

/// `NAME.c` beside this file, compiled with the C compiler that RocksDB's own build needs anyway.
pub(crate) fn compile(name: &str) -> PathBuf {
    let source =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/all/support").join(format!("{name}.c"));
    let library =
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("lib{name}-{}.so", std::process::id()));
    let output = Command::new("cc")
        .args(["-std=gnu11", "-O2", "-Wall", "-Werror", "-shared", "-fPIC", "-o"])
        .arg(&library)
        .arg(source)
        .args(["-ldl", "-lpthread"])
        .output()
        .expect("a C compiler named cc is installed");
    assert!(
        output.status.success(),
        "{name}.c does not compile: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    library
}
