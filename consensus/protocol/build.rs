//! Builds the planted bugs into the development profile, and keeps them out of releases.
//!
//! A feature cannot depend on the profile, and switching one would make cargo optimise this crate
//! and all that use it a second time.
#![expect(clippy::disallowed_methods, reason = "cargo passes the profile in the environment")]

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(planted)");
    if std::env::var("PROFILE").is_ok_and(|profile| profile == "debug") {
        println!("cargo::rustc-cfg=planted");
    }
}
