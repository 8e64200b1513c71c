//! Determines the rustc flags with which a shared object's program is compiled. The goal is a
//! reproducible build: a project must compile to the same module for everybody.
//!
//! We need flags of our own, which remove local paths from the module. But cargo reads flags from
//! only one source, so passing ours would replace those in the project's `.cargo/config.toml`. We
//! therefore read the project's flags as cargo does, and append ours.
//!
//! Flags from the environment and from cargo's home folder are ignored, because they differ between
//! users.

use crate::toolchain::{self, TARGET};
use anyhow::{Context, Result};
use cargo_platform::{Cfg, Platform};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::env;
use std::path::{Path, PathBuf};

const VARIABLES: [&str; 4] = [
    "RUSTFLAGS",
    "CARGO_ENCODED_RUSTFLAGS",
    "CARGO_BUILD_RUSTFLAGS",
    "CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS",
];

#[derive(Default, Deserialize)]
#[serde(default)]
struct Config {
    build: Table,
    target: BTreeMap<String, Table>,
}

#[derive(Default, Deserialize)]
struct Table {
    rustflags: Option<Flags>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Flags {
    Line(String),
    List(Vec<String>),
}

/// Returns all compiler flags for the program in `folder`, which must be an absolute path. If any
/// of the user's flags are ignored, `say` is called with a note.
pub(crate) fn of(folder: &Path, say: fn(&str)) -> Result<Vec<String>> {
    let run_rustc = |args: &[&str]| toolchain::run_rustc(folder, args);
    let home = env::var("CARGO_HOME")
        .or_else(|_| env::var("HOME").map(|home| home + "/.cargo"))
        .unwrap_or_default();
    let cfgs: Vec<Cfg> = run_rustc(&["--print", "cfg", "--target", TARGET])?
        .lines()
        .filter_map(|cfg| cfg.parse().ok())
        .collect();
    let canonical_home = Path::new(&home).canonicalize().ok();
    let places = folder
        .ancestors()
        .map(|above| above.join(".cargo"))
        .filter(|place| place.canonicalize().ok() != canonical_home);
    let mut flags = select_flags(&read(places)?, &cfgs);

    let mut ignored: Vec<&str> = VARIABLES
        .into_iter()
        .filter(|name| env::var_os(name).is_some_and(|set| !set.is_empty()))
        .collect();
    if !select_flags(&read(canonical_home)?, &cfgs).is_empty() {
        ignored.push(&home);
    }
    if !ignored.is_empty() {
        say(&format!(
            "note: the compiler flags in {} are ignored, so that everybody gets the same module. \
             Those in the project's .cargo/config.toml count.",
            ignored.join(" and ")
        ));
    }

    // Panic messages contain the paths of source files. Remap these paths, so that the module
    // depends neither on the user's folders nor on whether Rust's own sources are installed.
    let (sysroot, version) = (run_rustc(&["--print", "sysroot"])?, run_rustc(&["-vV"])?);
    let commit =
        version.lines().find_map(|line| line.strip_prefix("commit-hash: ")).unwrap_or_default();
    flags.push(format!("--remap-path-prefix={home}=/cargo"));
    flags.push(format!("--remap-path-prefix={sysroot}/lib/rustlib/src/rust=/rustc/{commit}"));
    Ok(flags)
}

fn read(places: impl IntoIterator<Item = PathBuf>) -> Result<Vec<Config>> {
    let file = |place: PathBuf| {
        ["config", "config.toml"]
            .map(|name| place.join(name))
            .into_iter()
            .find(|file| file.is_file())
    };
    let parse = |file: &Path| anyhow::Ok(toml::from_str(&std::fs::read_to_string(file)?)?);
    let config =
        |file: PathBuf| parse(&file).with_context(|| format!("cannot read {}", file.display()));
    places.into_iter().filter_map(file).map(config).collect()
}

/// Selects flags as cargo does: it uses the flags of all matching `target.…` tables, or the flags
/// of `build` if there are none. `configs` starts with the file nearest to the program. That file's
/// flags come last, so they take precedence.
fn select_flags(configs: &[Config], cfgs: &[Cfg]) -> Vec<String> {
    let matches = |platform: &str| {
        platform.parse::<Platform>().is_ok_and(|platform| platform.matches(TARGET, cfgs))
    };
    let targets = configs
        .iter()
        .rev()
        .flat_map(|config| &config.target)
        .filter(|(platform, _)| matches(platform));
    let flags: Vec<String> = targets.flat_map(|(_, table)| table.flags()).collect();
    if flags.is_empty() {
        configs.iter().rev().flat_map(|config| config.build.flags()).collect()
    } else {
        flags
    }
}

impl Table {
    fn flags(&self) -> Vec<String> {
        match &self.rustflags {
            Some(Flags::Line(line)) => line.split_whitespace().map(str::to_owned).collect(),
            Some(Flags::List(list)) => list.clone(),
            None => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_are_chosen_as_cargo_chooses_them() {
        let flags = |texts: &[&str]| {
            let configs: Vec<Config> =
                texts.iter().map(|text| toml::from_str(text).unwrap()).collect();
            select_flags(&configs, &[r#"target_arch="wasm32""#.parse().unwrap()]).join(",")
        };
        let (list, line) = ("build.rustflags = ['--cfg', 'a b']", "build.rustflags = '--cfg  c'");
        assert_eq!(flags(&[list, line, "alias.b = 'build'"]), "--cfg,c,--cfg,a b");
        assert_eq!(flags(&[line, "target.'cfg(unix)'.rustflags = ['-x']"]), "--cfg,c");
        let by_cfg = r#"target.'cfg(target_arch = "wasm32")'.rustflags = ['-y']"#;
        assert_eq!(
            flags(&[line, by_cfg, "target.wasm32-unknown-unknown.rustflags = '-x'"]),
            "-x,-y"
        );
    }
}
