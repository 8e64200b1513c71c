//! The variables that the SDK keeps for the duration of one call of an object.

/// SipHash-2-4, from which the SDK draws random numbers.
#[expect(deprecated, reason = "its successor takes no key, and may change its algorithm")]
pub(crate) type Generator = core::hash::SipHasher;

pub(crate) struct Scratch {
    pub(crate) is_getter: bool,
    /// The number of payments and messages that the call has sent.
    pub(crate) sent: u32,
    /// The random generator, which is created when the first random number is drawn.
    pub(crate) generator: Option<Generator>,
}

impl Scratch {
    pub(super) const NEW: Scratch = Scratch { is_getter: false, sent: 0, generator: None };
}
