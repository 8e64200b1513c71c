//! `smt-node object build` and `object dev` with real builds. The programs do without the SDK, so
//! that each compiles in a fraction of a second.

use crate::support::net::{LONG, PROGRAM};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant, SystemTime};

/// The smallest program. Its name is what `NAME` stands for, and its method computes `ANSWER`.
const SOURCE: &str = r##"
const PARTS: [&str; 3] = [r#"{"abi":1,"name":""#, NAME, r#"","text":"","state":[],"methods":[]}"#];
#[used]
#[unsafe(link_section = "smt.object")]
static DESCRIPTION: [u8; 100] = {
    let (mut text, mut part, mut length) = ([b' '; 100], 0, 0);
    while part < 3 {
        text.split_at_mut(length).1.split_at_mut(PARTS[part].len()).0.copy_from_slice(PARTS[part].as_bytes());
        length += PARTS[part].len();
        part += 1;
    }
    text
};
#[unsafe(no_mangle)]
extern "C" fn call(method: u32, _: u32) -> u32 { ANSWER }
"##;

/// Writes a file with a time long ago, as unpacking an archive or moving a backup does.
fn write(folder: &Path, name: &str, text: &str) {
    let path = folder.join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, text).unwrap();
    File::open(path)
        .unwrap()
        .set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000_000))
        .unwrap();
}

fn source(name: &str, answer: &str) -> String {
    SOURCE.replace("NAME", name).replace("ANSWER", answer)
}

/// A workspace with a program `app`, which takes its name from the crate `rules` beside it.
fn checkout(folder: &Path, name: &str) -> PathBuf {
    let package = |name| format!("[package]\nname = '{name}'\nedition = '2024'\n");
    write(folder, "Cargo.toml", "[workspace]\nmembers = ['app']\nresolver = '3'");
    write(folder, "rules/Cargo.toml", &package("rules"));
    write(folder, "rules/src/lib.rs", &format!("pub const NAME: &str = {name:?};"));
    write(folder, "app/Cargo.toml", &(package("app") + "[dependencies]\nrules.path = '../rules'"));
    write(folder, "app/src/lib.rs", &source("rules::NAME", "method"));
    folder.join("app")
}

fn object(top: &Path) -> Command {
    smt_fixtures::prepare_compiler();
    let mut command = Command::new(PROGRAM);
    command
        .arg("object")
        .env("CARGO_TARGET_DIR", top.join("target"))
        .env("SMT_WALLET_DIR", top.join("wallet"));
    command.env_remove("RUSTFLAGS").stdin(Stdio::null());
    command
}

/// All that the build prints.
fn build(top: &Path, program: &Path) -> String {
    let output = object(top).arg("build").arg(program).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn a_module_is_made_of_the_sources_in_its_folder_whatever_their_times() {
    let top = tempfile::tempdir().unwrap();
    let top = top.path();
    let is_named = |program: &Path, name: &str| {
        let printed = build(top, program);
        assert!(
            printed.starts_with(&format!("{name} has ")) && printed.lines().count() == 1,
            "{name}: {printed}"
        );
    };
    let (one, two) = (checkout(&top.join("one"), "One"), checkout(&top.join("the other"), "Two"));
    is_named(&one, "One");
    is_named(&two, "Two");

    let module = top.join("target/smt-object/wasm32-unknown-unknown/release/app.wasm");
    let compiled = || module.metadata().unwrap().modified().unwrap();
    let before = compiled();
    is_named(&two, "Two");
    assert_eq!(compiled(), before, "the same sources are not compiled again");

    // With the stale `rules`, the program does not compile.
    write(&two, "../rules/src/lib.rs", r#"pub const OTHER: &str = include_str!("../../name");"#);
    write(&two, "../name", "Three");
    fs::write(two.join("src/lib.rs"), source("rules::OTHER", "method")).unwrap();
    is_named(&two, "Three");
    write(&two, "../name", "Four");
    is_named(&two, "Four");

    write(
        &one,
        "build.rs",
        r#"fn main() { println!("cargo::rustc-env=N={}", std::fs::read_to_string("name").unwrap()); }"#,
    );
    write(&one, "src/lib.rs", &source(r#"env!("N")"#, "method"));
    for name in ["Five", "Six"] {
        write(&one, "name", name);
        is_named(&one, name);
    }

    // A dependency reads through a link that is redirected. Then its build script reads a file of
    // another package.
    write(&two, "../rules/src/lib.rs", r#"pub const OTHER: &str = include_str!("link");"#);
    for name in ["Seven", "Eight"] {
        write(&two, &format!("../rules/{name}"), name);
        drop(fs::remove_file(two.join("../rules/src/link")));
        std::os::unix::fs::symlink(format!("../{name}"), two.join("../rules/src/link")).unwrap();
        is_named(&two, name);
    }
    let script = r#"fn main() { println!("cargo::rerun-if-changed=../app/name\ncargo::rustc-env=N={}", std::fs::read_to_string("../app/name").unwrap()); }"#;
    write(&two, "../rules/build.rs", script);
    write(&two, "../rules/src/lib.rs", r#"pub const OTHER: &str = env!("N");"#);
    for name in ["Nine", "Ten"] {
        write(&two, "name", name);
        is_named(&two, name);
    }
}

#[test]
fn the_client_of_another_folder_with_the_same_name_is_not_replaced() {
    let top = tempfile::tempdir().unwrap();
    let top = top.path();
    let client = |program: &Path| {
        object(top)
            .arg("client")
            .arg(program)
            .arg("--out")
            .arg(top.join("out"))
            .output()
            .unwrap()
            .status
            .success()
    };
    let (one, two) = (checkout(&top.join("one"), "App"), checkout(&top.join("two"), "App"));
    let other = source("rules::NAME", "method").replace(r#""text":"""#, r#""text":"Other""#);
    write(&two, "src/lib.rs", &other);
    assert!(client(&one) && !client(&two));
    write(&one, "src/lib.rs", &other);
    assert!(client(&one), "a new version replaces the old one");
}

#[test]
fn a_build_takes_the_flags_of_the_project_and_accepts_floats() {
    let top = tempfile::tempdir().unwrap();
    let (top, program) = (top.path(), checkout(top.path(), "App"));
    write(top, ".cargo/config.toml", "build.rustflags = ['--cfg', 'mine', '-Aunexpected_cfgs']");
    write(
        &program,
        "src/lib.rs",
        &source(r#"if cfg!(mine) { "Set" } else { "Lost" }"#, "f64::from(method).sqrt() as u32"),
    );
    let printed = build(top, &program);
    assert!(printed.starts_with("Set has ") && !printed.contains("floating-point"), "{printed}");

    let output =
        object(top).env("RUSTFLAGS", "--no-such-flag").arg("build").arg(&program).output().unwrap();
    assert!(
        output.status.success()
            && String::from_utf8_lossy(&output.stderr).contains("RUSTFLAGS are ignored")
    );
}

#[test]
fn object_dev_follows_a_path_dependency_and_its_network_ends_with_its_parent() {
    develop(&[]);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn object_dev_buys_storage_and_gas_without_asking() {
    let log = develop(&["--public-limits"]);
    assert!(log.contains("about 20000 by members"), "{log}");
}

/// Runs `object dev` through an error and an upgrade, on a network with these flags. Returns what
/// it has printed.
fn develop(flags: &[&str]) -> String {
    let top = tempfile::tempdir().unwrap();
    let (top, program) = (top.path(), checkout(top.path(), "One"));
    let until = |what: &str, holds: &mut dyn FnMut() -> bool| {
        let started = Instant::now();
        while !holds() {
            assert!(started.elapsed() < LONG, "{what}: {:?}", fs::read_to_string(top.join("log")));
            std::thread::sleep(Duration::from_millis(50));
        }
    };
    let read = |name: &str| fs::read_to_string(top.join(name)).unwrap();

    let mut network = Command::new(PROGRAM);
    network
        .args(["dev", "--shards", "1", "--rpc-port", "0", "--json", "--child"])
        .args(flags)
        .stdin(Stdio::piped());
    let mut network = network.stdout(File::create(top.join("ready")).unwrap()).spawn().unwrap();
    until("a network", &mut || read("ready").ends_with('\n'));
    let url = read("ready").split('"').find(|text| text.starts_with("http://")).unwrap().to_owned();

    let mut dev = object(top);
    dev.arg("dev").arg(&program).args(["--port", "0", "--rpc", &url]);
    let dev =
        smt_harness::process::Process::spawn("object dev", dev, Some(&top.join("log"))).unwrap();
    until("a page", &mut || read("log").contains("Ctrl-C"));
    write(top, "rules/src/lib.rs", "mod missing; pub use missing::NAME;");
    until("an error", &mut || read("log").contains("does not compile"));
    write(top, "rules/src/missing.rs", r#"pub const NAME: &str = "Two";"#);
    until("an upgrade", &mut || read("log").contains("Upgraded"));
    drop(dev);

    drop(network.stdin.take());
    until("the network's end", &mut || network.try_wait().unwrap().is_some());
    read("log")
}

/// A program that uses the token's crate, the handles that are generated from its folder, and those
/// of a description with awkward names. `MISTAKE` stands for one more statement.
const SHOP: &str = r#"
use smt_object::*;
mod awkward;
mod token_client;

#[shared_object]
pub struct Shop {}

#[shared_object]
impl Shop {
    #[mutator(1)]
    pub fn order(&mut self, at: Address, count: u64) -> Result<String> {
        send(at, gold::Token::BALANCE, (at,)).then(Self::COUNTED, (at, count));
        MISTAKE;
        Ok(call(at, token_client::Token::METADATA, ())?.symbol)
    }

    #[reply(2)]
    fn counted(&mut self, _reply: Result<u64>, _at: Address, _count: u64) {}
}
"#;

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_wrong_method_argument_or_reply_is_a_compiler_error_that_names_it() {
    let top = tempfile::tempdir().unwrap();
    let (top, shop) = (top.path(), top.path().join("shop"));
    write(top, "Cargo.toml", "[workspace]\nresolver = '3'\n");
    for line in
        ["new gold --template token", "new shop", "client gold --language program --out shop/src"]
    {
        smt_harness::output(object(top).args(line.split(' ')).current_dir(top)).unwrap();
    }
    let mut cargo = Command::new("cargo");
    smt_harness::output(cargo.args(["add", "--offline", "--path", "../gold"]).current_dir(&shop))
        .unwrap();
    write(&shop, "src/awkward.rs", include_str!("../../../sdk/cases/generated/awkward.program.rs"));
    for (mistake, named) in [
        ("", "Shop has "),
        ("send(at, gold::Token::BALANCES, (at,))", "named `BALANCES`"),
        ("send(at, token_client::Token::TRANSFER, (count, at))", "expected `Address`, found `u64`"),
        ("pay(at, 1, \"\").then(Self::COUNTED, (at, count))", "the message is answered with `()`"),
        (
            "send(at, gold::Token::SUPPLY, ()).then(Self::COUNTED, (count, at))",
            "expected `Address`",
        ),
        ("send_paying(at, 1, gold::Token::SUPPLY, ())", "NotPayable"),
        ("send(at, Self::COUNTED, (at, count))", "ReplyHandle"),
        ("schedule(0, gold::Token::SUPPLY, ())", "can_schedule_only_its_own_methods"),
    ] {
        fs::write(shop.join("src/lib.rs"), SHOP.replace("MISTAKE", mistake)).unwrap();
        let printed = build(top, &shop);
        assert!(printed.contains(named), "{mistake}: {printed}");
    }
}
