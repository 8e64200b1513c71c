//! The program as a release installs it: called through a link, without a checkout, and without any
//! other program on the path.
use crate::support::net::{LONG, PROGRAM};
use clap::ValueEnum as _;
use serde_json::Value;
use smt_harness::{Process, eventually, output};
use smt_workbench::template::Template;
use std::fs;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

const CIRCUITS: &str = "a prefix/share/smt-node/circuits";
const PACKED: &[u8] = include_bytes!("../../../circuits/vectors/transfer-16.r1cs.br");

/// A user's home, with the program in `a prefix/bin` and a link to it in `path`.
struct Machine(tempfile::TempDir);

impl Machine {
    fn new() -> Machine {
        // Beside the program, because a hard link stays within a file system.
        let machine = Machine(tempfile::tempdir_in(Path::new(PROGRAM).parent().unwrap()).unwrap());
        for folder in ["a prefix/bin", CIRCUITS, "path"] {
            fs::create_dir_all(machine.path(folder)).unwrap();
        }
        fs::hard_link(fs::canonicalize(PROGRAM).unwrap(), machine.path("a prefix/bin/smt-node"))
            .unwrap();
        symlink("../a prefix/bin/smt-node", machine.path("path/smt-node")).unwrap();
        machine
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn install_circuit(&self, name: &str, bytes: &[u8]) {
        fs::write(self.path(CIRCUITS).join(name), bytes).unwrap();
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(self.path("path/smt-node"));
        command.args(line.split(' ')).current_dir(&self.0);
        command
            .env_clear()
            .env("HOME", self.0.path())
            .env("TMPDIR", self.0.path())
            .env("PATH", self.path("path"));
        command
    }

    fn run(&self, line: &str) -> String {
        output(&mut self.command(line)).unwrap()
    }

    /// The command has to fail with a single line, which contains `words`.
    fn refuses(&self, line: &str, words: &str) {
        let ended = self.command(line).output().unwrap();
        let text = String::from_utf8_lossy(&ended.stderr);
        assert!(
            !ended.status.success() && text.lines().count() == 1 && text.contains(words),
            "{line}: {text}"
        );
    }
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

fn assert_names_no_checkout(file: &Path) {
    let words = [
        "scripts/",
        "target/release",
        "target/circuits",
        "sdk/examples",
        "docs/build",
        "../../object",
    ];
    for line in fs::read_to_string(file).unwrap().lines() {
        assert!(!words.iter().any(|word| line.contains(word)), "{}: {line}", file.display());
    }
}

#[test]
fn an_installed_circuit_is_found_unpacked_and_checked() {
    let (machine, line) = (Machine::new(), "zk export out.r1cs --name transfer-16");
    machine.refuses(line, "share/smt-node/circuits; install the whole archive");
    machine.refuses("zk export out.r1cs --name transfer", "there is no circuit transfer");
    machine.install_circuit("transfer-16.r1cs.br", &PACKED[..PACKED.len() / 2]);
    machine.refuses(line, "unpacking");
    machine.install_circuit("transfer-16.r1cs.br", PACKED);
    machine.run(&format!("{line} --circuits keys"));
    smt_zk::R1cs::read(&fs::read(machine.path("out.r1cs")).unwrap()).unwrap();
}

#[test]
fn a_development_key_goes_to_the_cache_or_nowhere_but_never_into_the_installation() {
    let machine = Machine::new();
    machine.install_circuit(
        "triangle-4.r1cs",
        include_bytes!("../../../circuits/vectors/triangle-4.r1cs"),
    );
    machine.run("zk export one.zkey --name triangle-4");
    assert_eq!(files(&machine.path(".cache/smt-node")).len(), 1);
    // Not even root can write there.
    output(
        machine.command("zk export two.zkey --name triangle-4").env("XDG_CACHE_HOME", "/dev/null"),
    )
    .unwrap();
    assert!(
        fs::read(machine.path("one.zkey")).unwrap() == fs::read(machine.path("two.zkey")).unwrap()
    );
    assert_eq!(files(&machine.path("a prefix/share")).len(), 1);
}

#[test]
fn dev_starts_a_prover_with_the_installed_circuit_unless_told_not_to() {
    let machine = Machine::new();
    machine.install_circuit("step-3-3-2.r1cs.br", PACKED);
    let start = |flags: &str| {
        Process::spawn(
            "dev",
            machine.command(&format!("dev --shards 1 --rpc-port 0 {flags}")),
            None,
        )
        .unwrap()
    };
    assert_eq!(start("--json --prove=false").ready::<Value>(LONG).unwrap()["circuit"], Value::Null);
    let dev = start("--json");
    assert_eq!(dev.ready::<Value>(LONG).unwrap()["circuit"], "step-3-3-2");
    await_prover(&dev, CIRCUITS);
}

#[test]
fn dev_serves_without_its_circuit_and_starts_the_prover_when_that_appears() {
    let machine = Machine::new();
    let dev =
        Process::spawn("dev", machine.command("dev --shards 1 --rpc-port 0 --circuits late"), None)
            .unwrap();
    let line =
        dev.wait_for(LONG, |line| line.starts_with("proofs").then(|| line.to_owned())).unwrap();
    assert!(
        line.contains("begin when step-3-3-2 has been compiled into") && line.ends_with("late"),
        "{line}"
    );
    dev.wait_for(LONG, |line| line.starts_with("takes payments").then_some(())).unwrap();

    fs::create_dir(machine.path("late")).unwrap();
    fs::write(machine.path("packed"), PACKED).unwrap();
    fs::rename(machine.path("packed"), machine.path("late/step-3-3-2.r1cs.br")).unwrap();
    await_prover(&dev, "late");
}

#[test]
fn dev_says_whether_it_is_a_release_build() {
    let machine = Machine::new();
    let dev =
        Process::spawn("dev", machine.command("dev --shards 1 --rpc-port 0 --json"), None).unwrap();
    dev.ready::<Value>(LONG).unwrap();
    let is_release = Path::new(PROGRAM).parent().unwrap().ends_with("release");
    assert_eq!(
        dev.errors().contains("this is a development build"),
        !is_release,
        "{}",
        dev.errors()
    );
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's /proc")]
fn a_node_still_starts_its_prover_after_an_upgrade_has_replaced_the_program() {
    let machine = Machine::new();
    machine.install_circuit("step-3-3-2.r1cs.br", PACKED);
    let (installed, link) = (machine.path("a prefix/bin/smt-node"), machine.path("path/smt-node"));
    let old = fs::File::open(&installed).unwrap();
    fs::remove_file(&installed).unwrap();
    fs::hard_link(fs::canonicalize(PROGRAM).unwrap(), &installed).unwrap();
    // The node runs from the deleted file.
    fs::remove_file(&link).unwrap();
    symlink(format!("/proc/{}/fd/{}", std::process::id(), old.as_raw_fd()), &link).unwrap();
    await_prover(
        &Process::spawn("dev", machine.command("dev --shards 1 --rpc-port 0 --json"), None)
            .unwrap(),
        CIRCUITS,
    );
}

/// A real proof takes minutes, so we recognise the prover by its refusal of another circuit.
fn await_prover(dev: &Process, folder: &str) {
    let refusal = format!("{folder}/step-3-3-2.r1cs.br is not the circuit of this version");
    eventually("the prover's refusal", LONG, || {
        dev.errors().find(&refusal).ok_or_else(|| dev.errors())
    })
    .unwrap();
}

#[test]
fn no_help_text_or_template_names_a_checkout() {
    let machine = Machine::new();
    fs::create_dir(machine.path("out")).unwrap();
    machine.run("reference out");
    for template in Template::value_variants() {
        let name = format!("{template:?}").to_lowercase();
        machine.run(&format!("object new out/{name} --template {name}"));
        assert!(machine.path(&format!("out/{name}/src/lib.rs")).is_file(), "{name}");
    }
    files(&machine.path("out")).iter().for_each(|file| assert_names_no_checkout(file));
}

#[test]
fn commands_that_compile_say_in_one_line_what_to_install() {
    let machine = Machine::new();
    machine.run("object new tally");
    for line in [
        "object build tally",
        "object dev tally",
        "object client tally --language python --out client",
    ] {
        machine.refuses(
            line,
            "from https://rustup.rs, then run `rustup target add wasm32-unknown-unknown`",
        );
    }
    for (version, words) in
        [("1.63.0", "Rust 1.63.0 is too old; install"), ("1.200.0", "Run: rustup target add")]
    {
        fs::write(machine.path("script"), format!("#!/bin/sh\necho rustc {version}\n")).unwrap();
        // Another process writes the program, because a child of another test could inherit the
        // open file and keep it from running.
        output(Command::new("install").arg(machine.path("script")).arg(machine.path("path/rustc")))
            .unwrap();
        machine.refuses("object build tally", words);
    }
    fs::write(machine.path("Cargo.toml"), "[workspace]").unwrap();
    machine.refuses("object new member", "cannot run cargo; install Rust");
}
