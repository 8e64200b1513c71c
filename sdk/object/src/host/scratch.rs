//! What the SDK remembers during one call.

/// SipHash-2-4.
#[expect(deprecated, reason = "its successor takes no key, and may change its algorithm")]
pub(crate) type Generator = core::hash::SipHasher;

pub(crate) struct Scratch {
    pub(crate) is_getter: bool,
    /// How many payments and messages it has sent.
    pub(crate) sent: u32,
    /// `None` until the first random number.
    pub(crate) generator: Option<Generator>,
}

impl Scratch {
    pub(super) const NEW: Scratch = Scratch { is_getter: false, sent: 0, generator: None };
}
