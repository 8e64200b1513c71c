//! Rules of a request beyond its types.

/// A request with rules beyond its types.
pub trait Check {
    /// Checks the ranges.
    ///
    /// # Errors
    /// A message with the parameter, its value and the range. It is returned as `invalid_params`.
    fn check(&self) -> Result<(), String> {
        Ok(())
    }
}
