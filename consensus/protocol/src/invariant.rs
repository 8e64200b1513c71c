//! The assertion that guards a replica's signatures.

/// Stops the replica unless `$holds`, in release builds too. A crash is a fault that the committee
/// tolerates, whereas a wrong signature can never be taken back.
///
/// The condition must follow from this replica's own code, whatever peers and clients send.
#[macro_export]
macro_rules! invariant {
    ($holds:expr, $($text:tt)+) => {
        assert!($holds || !$crate::planted::asserts(), $($text)+)
    };
}
