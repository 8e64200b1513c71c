//! Tells the program whether it is a release build.

fn main() -> Result<(), std::env::VarError> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=BUILD_PROFILE={}", std::env::var("PROFILE")?);
    Ok(())
}
