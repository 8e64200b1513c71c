//! Parses text that people type, paste or edit.

/// The reason why a file cannot be decoded as UTF-8 text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    /// The file begins with the byte order mark of UTF-16, which Windows PowerShell writes.
    #[error("it is UTF-16 text; save it as UTF-8")]
    Utf16,
    /// The file is not valid UTF-8 for any other reason.
    #[error("it is not text")]
    Other,
}

/// Decodes the contents of a file as UTF-8, and strips the byte order mark if there is one.
///
/// # Errors
/// [`NotText`] if the bytes are not valid UTF-8.
pub fn decode(bytes: &[u8]) -> Result<&str, NotText> {
    match (str::from_utf8(bytes), bytes) {
        (Ok(text), _) => Ok(without_bom(text)),
        (Err(_), [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) => Err(NotText::Utf16),
        (Err(_), _) => Err(NotText::Other),
    }
}

/// Strips a leading byte order mark, if there is one.
#[must_use]
pub fn without_bom(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}

/// Strips a leading `0x` or `0X` from hex digits, if there is one.
#[must_use]
pub fn without_0x(text: &str) -> &str {
    text.strip_prefix("0x").or(text.strip_prefix("0X")).unwrap_or(text)
}

/// Returns whether `text` looks like a secret, or like a large part of a secret:
///
/// - a secret key (32 or more hex digits in a row);
/// - a viewing key, which reveals a wallet's private payments (`smt…view1…`);
/// - a URL or a piece of one, which may have a password;
/// - a recovery phrase (six or more words).
///
/// Error messages do not quote such a text, because the user may have pasted a secret into the
/// wrong argument.
#[must_use]
pub fn may_be_secret(text: &str) -> bool {
    let has_key = text
        .split(|character: char| !character.is_ascii_hexdigit())
        .any(|digits| digits.len() >= 32);
    let has_viewing_key = text
        .to_ascii_lowercase()
        .split_once("view1")
        .is_some_and(|(prefix, key)| prefix.contains("smt") && key.len() >= 32);
    let has_password = text.contains("://")
        || text.rsplit_once('@').is_some_and(|(before, _)| before.contains(':'));
    has_key || has_viewing_key || has_password || text.split_whitespace().count() >= 6
}

/// Returns a name or path for use in an error message, or a placeholder if it [may be a
/// secret](may_be_secret).
#[must_use]
pub fn unless_secret(text: &str) -> &str {
    if may_be_secret(text) { "<not shown: it may be a secret>" } else { text }
}

/// Hides the user and the password of each URL in an error message that quotes unparsed input.
#[must_use]
pub fn without_passwords(message: &str) -> String {
    let hide = |after_scheme: &str| {
        let end = after_scheme.lines().next()?.rfind('@')?;
        Some(format!("…{}", after_scheme.get(end..)?))
    };
    let mut parts = message.split("://");
    let first = parts.next().map(str::to_owned);
    let others = parts.map(|part| hide(part).unwrap_or_else(|| part.to_owned()));
    Vec::from_iter(first.into_iter().chain(others)).join("://")
}

/// Parses a number of bytes, which may end in `KiB`, `MiB`, `GiB` or `TiB`.
///
/// # Errors
/// The text is not a valid size. The error describes the expected format.
pub fn size(text: &str) -> Result<u64, &'static str> {
    let units = [("KiB", 10), ("MiB", 20), ("GiB", 30), ("TiB", 40)];
    let (digits, shift) = units
        .iter()
        .find_map(|(unit, shift)| Some((text.strip_suffix(unit)?, *shift)))
        .unwrap_or((text, 0));
    let bytes =
        digits.trim_end().parse::<u64>().ok().and_then(|number| number.checked_mul(1 << shift));
    bytes.ok_or("expected a number of bytes, or a size such as 512MiB or 12GiB")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_viewing_key_is_not_repeated() {
        assert!(may_be_secret(&format!("smtdevview1{}", "q".repeat(58))));
        assert!(may_be_secret(&format!("SMTVIEW1{}", "Q".repeat(58))));
        assert!(!may_be_secret("smt-review1.key"));
    }

    #[test]
    fn a_byte_order_mark_is_dropped_and_utf_16_is_named() {
        assert_eq!(decode(b"\xef\xbb\xbfword"), Ok("word"));
        assert_eq!(decode(b"word"), Ok("word"));
        assert_eq!(decode(b"\xff\xfew\0"), Err(NotText::Utf16));
        assert_eq!(decode(b"\xfe\xff\0w"), Err(NotText::Utf16));
        assert_eq!(decode(b"\xff"), Err(NotText::Other));
    }
}
