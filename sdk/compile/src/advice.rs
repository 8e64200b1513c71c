//! Advice for developers whose program does not compile, or whose module a network would refuse.
//!
//! The compiler and the ledger's WebAssembly engine report only a symptom. The advice adds the
//! likely cause, which is usually a dependency that needs a clock or randomness.

use smt_ledger::objects::{MAX_MODULE_BYTES, imports};

const DETERMINISM_HINT: &str = "Every replica has to get the same result, so a program has no \
    clock, random numbers or files of its own: use `now()` for the time, and `seed()` \
    for bytes that differ in each call.";

const FIND_CRATE_HINT: &str =
    "`cargo tree --target wasm32-unknown-unknown --edges features` shows which crate brings it in.";

const CLOCK_WARNING: &str = "the module calls `SystemTime::now` or `Instant::now`, which panic \
    in a program. Use `now()` instead.";

/// The panic message that the standard library links into a module that reads the clock.
const CLOCK_PANIC_MESSAGE: &[u8] = b"time not implemented on this platform";

pub(crate) fn warnings(module: &[u8]) -> impl Iterator<Item = &'static str> {
    let has_clock =
        module.windows(CLOCK_PANIC_MESSAGE.len()).any(|bytes| bytes == CLOCK_PANIC_MESSAGE);
    has_clock.then_some(CLOCK_WARNING).into_iter()
}

pub(crate) fn refused(module: &[u8], refusal: &str) -> String {
    let mut lines = vec![refusal.to_owned()];
    // A network provides only the host functions in the import namespace `smt`.
    let foreign: Vec<_> = imports(module).into_iter().filter(|(from, _)| *from != "smt").collect();
    if foreign.iter().any(|(from, name)| from.contains("wbindgen") || name.starts_with("__wb")) {
        lines.push(format!(
            "The module imports functions of JavaScript, because a crate uses wasm-bindgen. Turn \
             off its feature `js` or `wasmbind`. {FIND_CRATE_HINT}"
        ));
    } else if let Some((from, name)) = foreign.first() {
        lines.push(format!(
            "The module imports {name:?} from {from:?}, which the network does not offer. \
             {FIND_CRATE_HINT}"
        ));
    }
    if !foreign.is_empty() {
        lines.push(DETERMINISM_HINT.to_owned());
    }
    if module.len() > MAX_MODULE_BYTES {
        lines.push(
            "Many crates are much smaller with `default-features = false` in Cargo.toml."
                .to_owned(),
        );
    }
    lines.join("\n")
}

pub(crate) fn failed(messages: &str) -> String {
    let wants_randomness =
        ["getrandom", "source of randomness"].iter().any(|words| messages.contains(words));
    if wants_randomness {
        format!(
            "\nA crate needs the system's random numbers. {FIND_CRATE_HINT}\n{DETERMINISM_HINT}"
        )
    } else {
        String::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A module that only imports a function.
    fn importing(from: &str) -> Vec<u8> {
        let import =
            [&[1, u8::try_from(from.len()).unwrap()], from.as_bytes(), b"\x01f\0\0"].concat();
        [
            b"\0asm\x01\0\0\0\x01\x04\x01\x60\0\0\x02",
            &[u8::try_from(import.len()).unwrap()][..],
            &import,
        ]
        .concat()
    }

    #[test]
    fn a_refusal_names_its_cause_and_a_remedy() {
        let advice = |from| refused(&importing(from), "refused");
        assert!(
            ["JavaScript", "seed()", "now()"]
                .iter()
                .all(|word| advice("__wbindgen_placeholder__").contains(word))
        );
        assert!(advice("env").contains(r#""f" from "env""#));
        assert_eq!(advice("smt"), "refused");
        assert!(refused(&vec![0; MAX_MODULE_BYTES + 1], "").contains("default-features"));
        assert!(
            failed("could not compile `getrandom`").contains("seed()")
                && failed("mismatched types").is_empty()
        );
    }
}
