//! How a check reports a broken invariant.

use std::panic::{AssertUnwindSafe, catch_unwind};

/// A broken invariant: its name and what was seen.
pub type Broken = (&'static str, String);

/// The result of a check.
pub type Check = Result<(), Broken>;

/// Fails with an invariant's name unless a condition holds.
#[macro_export]
macro_rules! hold {
    ($name:expr, $condition:expr, $($text:tt)+) => {
        if !$condition {
            return Err(($name, format!($($text)+)));
        }
    };
}

/// A panic is a broken invariant like any other.
pub(crate) fn guarded(run: impl FnOnce() -> Result<(), Broken>) -> Result<(), Broken> {
    catch_unwind(AssertUnwindSafe(run))
        .unwrap_or_else(|panic| Err(("no panic", message(panic.as_ref()))))
}

fn message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|s| (*s).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "a panic without text".into())
}
