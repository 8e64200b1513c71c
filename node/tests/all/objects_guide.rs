//! Runs the commands of the guides in `docs/build`, one page after another in one shell.
//!
//! In blocks of `sh`, a line that begins with `$ ` is a command, and those below it are its output,
//! where `…` stands for anything. A block of `rust` or `ts` whose first line is a comment with a
//! path is written to that file. Blocks below an HTML comment are tested elsewhere.

use crate::support::net::{Local, PROGRAM};
use std::fmt::Write as _;
use std::path::Path;
use std::process::Command;

const GUIDE: &str = concat!(
    include_str!("../../../docs/build/programs.md"),
    include_str!("../../../docs/build/money-and-messages.md"),
    include_str!("../../../docs/build/typescript.md"),
    include_str!("../../../docs/build/python.md"),
    include_str!("../../../docs/build/rust.md"),
    include_str!("../../../docs/build/upgrades.md"),
);

/// Commands with what they print, and the script that runs them.
#[derive(Default)]
struct Guide {
    script: String,
    expected: Vec<(String, String)>,
}

fn read() -> Guide {
    let mut guide = Guide::default();
    let mut lines = GUIDE.lines();
    let mut is_elsewhere = false;
    while let Some(line) = lines.next() {
        let Some(kind) = line.strip_prefix("```") else {
            is_elsewhere = line.starts_with("<!--");
            continue;
        };
        let block: Vec<&str> = lines.by_ref().take_while(|line| *line != "```").collect();
        let file = block[0].strip_prefix("// ").filter(|_| kind != "sh");
        if is_elsewhere {
            is_elsewhere = false;
        } else if let Some(file) = file {
            let text = block[1..].join("\n");
            writeln!(
                guide.script,
                "mkdir -p $(dirname {file}); cat >{file} <<'END OF FILE'\n{text}\nEND OF FILE"
            )
            .unwrap();
        } else if kind == "sh" {
            for line in block {
                if let Some(command) = line.strip_prefix("$ ") {
                    // Saved sources have another time than those before.
                    writeln!(guide.script, "echo; echo '@@'; {{ {command}; }} 2>&1 </dev/null")
                        .unwrap();
                    guide.expected.push((command.to_owned(), String::new()));
                } else {
                    let (_, output) = guide.expected.last_mut().unwrap();
                    writeln!(output, "{line}").unwrap();
                }
            }
        }
    }
    guide
}

/// Whether a text is as expected, where `…` stands for anything.
pub fn is_as(expected: &str, found: &str) -> bool {
    let mut parts = expected.trim_end().split('…');
    let Some(mut rest) = found.trim_end().strip_prefix(parts.next().unwrap()) else { return false };
    let parts: Vec<&str> = parts.collect();
    let Some((last, middle)) = parts.split_last() else { return rest.is_empty() };
    for part in middle {
        let Some(at) = rest.find(part) else { return false };
        rest = &rest[at + part.len()..];
    }
    rest.ends_with(last)
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn everything_printed_in_the_guide_to_objects_works() {
    smt_fixtures::prepare_compiler();
    let local = Local::start(1, 3, 500);
    let guide = read();
    assert!(guide.expected.len() > 15);
    let folder = tempfile::tempdir().unwrap();
    let program = Path::new(PROGRAM);
    let path =
        format!("{}:{}", program.parent().unwrap().display(), std::env::var("PATH").unwrap());
    let mut bash = Command::new("bash");
    bash.current_dir(&folder)
        .args(["-c", &guide.script])
        .env("PATH", path)
        .env("SMT_RPC", local.net.endpoints[0].client.url());
    bash.env("XDG_DATA_HOME", folder.path()).env_remove("SMT_WALLET_DIR");
    // The same for all programs of the guide, so that libraries are compiled once.
    bash.env("CARGO_TARGET_DIR", program.ancestors().nth(2).unwrap().join("guide"));
    // The build of this workspace has fetched the SDK's libraries.
    bash.env("CARGO_NET_OFFLINE", "true");
    // If the developer has set flags, each build would print a note about them.
    bash.env_remove("RUSTFLAGS");
    let output = String::from_utf8(bash.output().unwrap().stdout).unwrap();
    let found: Vec<&str> = output.split("@@\n").skip(1).collect();
    assert_eq!(found.len(), guide.expected.len(), "{output}");
    for ((command, expected), found) in guide.expected.iter().zip(found) {
        println!("$ {command}\n{found}");
        assert!(is_as(expected, found), "$ {command}\n{found}\ninstead of\n{expected}");
    }
}
