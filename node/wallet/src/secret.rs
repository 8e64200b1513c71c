//! Reads the wallet's secrets (keys, passphrases and recovery phrases) from a terminal, a file, a
//! file descriptor or standard input. Secrets never come from the command line or the environment,
//! because other processes can read those.

use smt_base::durable::{self, MOUNTED_SECRETS};
use smt_base::text::{self, NotText};
use smt_base::version::{Format, Unsupported};
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, IsTerminal, Read as _};
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

/// The maximum length of a passphrase, in bytes.
pub const PASSPHRASE_BYTES_MAX: usize = 1_024;

/// The minimum length of a new key's passphrase, in bytes.
pub const PASSPHRASE_BYTES_MIN: usize = 8;

/// A key in hex, a recovery phrase or a viewing key.
const FORMAT: Format = Format::new("bare secret", 1);

/// Such a file has under 1 KiB. The limit leaves room for a later version, so that it is
/// recognised.
const FILE_BYTES_MAX: usize = 64 << 10;

/// The 32 secret bytes of an ed25519 key. Wiped from memory when dropped, never printed.
#[derive(Clone)]
pub struct Seed(Zeroizing<[u8; 32]>);

impl Seed {
    /// Wraps the secret bytes.
    #[must_use]
    pub fn new(bytes: [u8; 32]) -> Seed {
        Seed(Zeroizing::new(bytes))
    }

    /// Generates a random seed.
    ///
    /// # Errors
    /// [`SecretError::Random`] if the operating system provides no random bytes.
    pub fn generate() -> Result<Seed, SecretError> {
        let mut bytes = Zeroizing::new([0u8; 32]);
        getrandom::fill(bytes.as_mut()).map_err(|error| SecretError::Random(error.to_string()))?;
        Ok(Seed(bytes))
    }

    /// Parses a seed of 64 hex digits. Ignores a leading `0x` and surrounding white space.
    ///
    /// # Errors
    /// [`SecretError::NotHex`] or [`SecretError::NotASeed`] for anything else; the text is not part
    /// of the error.
    pub fn from_hex(text: &str) -> Result<Seed, SecretError> {
        let mut bytes = Zeroizing::new([0u8; 32]);
        let text = text::without_0x(text.trim());
        if let Some((_, place)) =
            text.chars().zip(1..).find(|(character, _)| !character.is_ascii_hexdigit())
        {
            return Err(SecretError::NotHex { place });
        }
        match hex::decode_to_slice(text, bytes.as_mut()) {
            Ok(()) => Ok(Seed(bytes)),
            Err(_) => Err(SecretError::NotASeed { digits: text.len() }),
        }
    }

    /// Returns the secret bytes.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl std::fmt::Debug for Seed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Seed(…)")
    }
}

/// The two secrets that are derived from a recovery phrase for one account. An application that is
/// given only the `public` seed cannot touch the account's private money.
#[derive(Clone, Debug)]
pub struct Seeds {
    /// The seed that signs public payments and calls.
    pub public: Seed,
    /// The seed that finds and spends the account's notes in the shielded pool.
    pub private: Seed,
}

/// Returns random bytes for a value that need not stay secret, such as a nonce or a salt.
///
/// # Errors
/// [`SecretError::Random`] if the operating system has none.
pub fn random<const BYTES: usize>() -> Result<[u8; BYTES], SecretError> {
    let mut bytes = [0; BYTES];
    getrandom::fill(&mut bytes).map_err(|error| SecretError::Random(error.to_string()))?;
    Ok(bytes)
}

/// A passphrase, wiped from memory when dropped.
pub type Passphrase = Zeroizing<String>;

/// Why a secret cannot be read.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SecretError {
    /// The operating system gave no randomness.
    #[error("cannot get random bytes from the system: {0}")]
    Random(String),
    /// A seed of a wrong length.
    #[error("expected a key of 64 hex digits, but it has {digits}")]
    NotASeed {
        /// The number of hex digits found.
        digits: usize,
    },
    /// The seed contains a character that is not a hex digit.
    #[error("expected a key of 64 hex digits, but character {place} is not 0 to 9 or a to f")]
    NotHex {
        /// The position of the first such character, counted from 1 and not counting `0x`.
        place: usize,
    },
    /// A phrase of the wrong length.
    #[error("a recovery phrase has 12, 15, 18, 21 or 24 words, but this one has {0}")]
    WordCount(usize),
    /// The word at this position, counted from 1, is unknown.
    #[error(
        "word {0} of the recovery phrase is not in the English list of BIP-39; check its spelling"
    )]
    UnknownWord(usize),
    /// The phrase's checksum does not match its words.
    #[error(
        "the recovery phrase has a wrong checksum: a word is wrong, or the words are in another \
         order"
    )]
    Checksum,
    /// Others can read the secret.
    #[error(
        "others can read {path}; run: chmod 600 {path}. If it is mounted read-only, set \
         {MOUNTED_SECRETS}=true",
        path = .0.display()
    )]
    TooOpen(PathBuf),
    /// The source could not be read.
    #[error("cannot read {from}")]
    Read {
        /// The name of the source that could not be read.
        from: String,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// The file has a version that this release cannot read.
    #[error(transparent)]
    Version(#[from] Unsupported),
    /// The source does not contain text.
    #[error("cannot read {0}: {1}")]
    NotText(String, NotText),
    /// There is neither a terminal nor another source.
    #[error("cannot ask for {0} without a terminal; use a file or a file descriptor (see --help)")]
    NoTerminal(&'static str),
    /// The passphrase and its confirmation differ.
    #[error("the two passphrases differ")]
    Differ,
    /// The passphrase is too short for a new key.
    #[error("the passphrase is too short: {0} bytes instead of at least {PASSPHRASE_BYTES_MIN}")]
    TooShort(usize),
}

/// Where a key's passphrase comes from; by default the terminal.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct PassphraseSource {
    /// Read the passphrase from this open file descriptor, up to the end of the line. Overrides
    /// --passphrase-file
    #[arg(long, value_name = "N")]
    pub passphrase_fd: Option<u16>,
    /// Read the passphrase from the first line of this file. The file must be readable only by you
    #[arg(long, value_name = "FILE", env = "SMT_PASSPHRASE_FILE")]
    pub passphrase_file: Option<PathBuf>,
}

impl PassphraseSource {
    /// Reads the passphrase of the existing key called `name`, from the source that the flags
    /// select, or else by prompting on the terminal.
    ///
    /// # Errors
    /// [`SecretError`].
    pub fn ask(&self, name: &str) -> Result<Passphrase, SecretError> {
        match self.read_given()? {
            Some(passphrase) => Ok(passphrase),
            None => prompt("the passphrase", &format!("Passphrase of key {name}: ")),
        }
    }

    /// Reads the passphrase for a new key called `name`. On a terminal, the user has to enter it
    /// twice.
    ///
    /// # Errors
    /// [`SecretError`]; also if the passphrase is too short.
    pub fn ask_new(&self, name: &str) -> Result<Passphrase, SecretError> {
        let passphrase = match self.read_given()? {
            Some(passphrase) => passphrase,
            None => {
                let first = prompt("the passphrase", &format!("New passphrase for key {name}: "))?;
                if first.len() >= PASSPHRASE_BYTES_MIN
                    && prompt("the passphrase", "The same again: ")? != first
                {
                    return Err(SecretError::Differ);
                }
                first
            }
        };
        if passphrase.len() < PASSPHRASE_BYTES_MIN {
            return Err(SecretError::TooShort(passphrase.len()));
        }
        Ok(passphrase)
    }

    fn read_given(&self) -> Result<Option<Passphrase>, SecretError> {
        let path = match (&self.passphrase_fd, &self.passphrase_file) {
            // Reopen the descriptor by its path, because safe Rust cannot take ownership of a raw
            // descriptor number.
            (Some(number), _) => PathBuf::from(format!("/dev/fd/{number}")),
            (None, Some(path)) => path.clone(),
            (None, None) => return Ok(None),
        };
        let ((file, name), mut line) = (open_secret(&path)?, Zeroizing::new(Vec::new()));
        // Stop at the end of the line, because the writer may keep a pipe open. A buffer of one
        // byte leaves the rest in the pipe.
        BufReader::with_capacity(1, file.take(const { PASSPHRASE_BYTES_MAX as u64 + 1 }))
            .read_until(b'\n', &mut line)
            .map_err(|source| SecretError::Read { from: name.clone(), source })?;
        let mut text = bounded_text(line.as_slice(), &name, PASSPHRASE_BYTES_MAX)?;
        if let Some(end) = text.find(['\n', '\r']) {
            text.truncate(end);
        }
        Ok(Some(text))
    }
}

/// Reads a hex seed from `path`, or from standard input if it is `-`.
///
/// # Errors
/// [`SecretError`]; also if users other than the owner can read the file.
pub fn read_seed(path: &Path) -> Result<Seed, SecretError> {
    Seed::from_hex(&read_input(path)?)
}

/// Reads the text of a recovery phrase from `path`, or from standard input if `path` is `-`.
/// Without a path, prompts on the terminal with echo turned off.
///
/// # Errors
/// [`SecretError`]; also if users other than the owner can read the file.
pub fn read_words(path: Option<&Path>) -> Result<Zeroizing<String>, SecretError> {
    match path {
        Some(path) => read_input(path),
        None => prompt("the recovery phrase", "Recovery phrase, on one line: "),
    }
}

/// Asks for a hex seed on the terminal, without echo.
///
/// # Errors
/// [`SecretError`].
pub fn prompt_seed() -> Result<Seed, SecretError> {
    Seed::from_hex(&prompt("the key", "Key (64 hex digits): ")?)
}

fn read_input(path: &Path) -> Result<Zeroizing<String>, SecretError> {
    let text = if path == Path::new("-") {
        bounded_text(io::stdin().lock(), "standard input", FILE_BYTES_MAX)?
    } else {
        let (file, name) = open_secret(path)?;
        bounded_text(file, &name, FILE_BYTES_MAX)?
    };
    FORMAT.check(path, text.as_bytes())?;
    Ok(text)
}

fn open_secret(path: &Path) -> Result<(File, String), SecretError> {
    let name = path.display().to_string();
    // The user may have passed the secret itself instead of a path, so keep it out of error
    // messages. Neither a key nor a phrase contains a `/`, so a text with one is taken for a path
    // and shown.
    let name = if name.contains('/') { &name } else { text::unless_secret(&name) };
    let fault = |source| SecretError::Read { from: name.to_owned(), source };
    if durable::foreign_mode(path).map_err(fault)? != 0 {
        return Err(SecretError::TooOpen(path.to_owned()));
    }
    Ok((File::open(path).map_err(fault)?, name.to_owned()))
}

fn bounded_text(
    source: impl io::Read,
    from: &str,
    max: usize,
) -> Result<Zeroizing<String>, SecretError> {
    let bytes = Zeroizing::new(
        durable::read_from(source, max)
            .map_err(|source| SecretError::Read { from: from.to_owned(), source })?,
    );
    match text::decode(&bytes) {
        Ok(text) => Ok(Zeroizing::new(text.to_owned())),
        Err(why) => Err(SecretError::NotText(from.to_owned(), why)),
    }
}

fn prompt(what: &'static str, text: &str) -> Result<Zeroizing<String>, SecretError> {
    // The prompt goes to the controlling terminal itself, so standard output stays clean for
    // --json.
    if !io::stdin().is_terminal() && File::open("/dev/tty").is_err() {
        return Err(SecretError::NoTerminal(what));
    }
    rpassword::prompt_password(text)
        .map(Zeroizing::new)
        .map_err(|source| SecretError::Read { from: "the terminal".into(), source })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    fn file(text: &str, mode: u32) -> tempfile::NamedTempFile {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(file.path(), text).unwrap();
        fs::set_permissions(file.path(), fs::Permissions::from_mode(mode)).unwrap();
        file
    }

    fn source(path: &Path) -> PassphraseSource {
        PassphraseSource { passphrase_fd: None, passphrase_file: Some(path.to_owned()) }
    }

    #[test]
    fn first_line_is_the_passphrase() {
        let file = file("correct horse \r\nbattery\n", 0o600);
        assert_eq!(source(file.path()).ask("a").unwrap().as_str(), "correct horse ");
    }

    #[test]
    fn byte_order_mark_and_0x_are_no_part_of_a_secret() {
        let passphrase = file("\u{feff}correct horse\r\n", 0o600);
        assert_eq!(source(passphrase.path()).ask("a").unwrap().as_str(), "correct horse");
        let key = file(&format!("\u{feff}0x{}\r\n", "0F".repeat(32)), 0o600);
        assert_eq!(read_seed(key.path()).unwrap().as_bytes(), &[15; 32]);
        fs::write(passphrase.path(), b"\xff\xfea\0").unwrap();
        assert!(source(passphrase.path()).ask("a").unwrap_err().to_string().contains("UTF-16"));
    }

    #[test]
    fn passphrase_comes_through_an_open_descriptor() {
        use std::io::Write;
        use std::os::fd::AsRawFd;
        let (reader, mut writer) = io::pipe().unwrap();
        writer.write_all(b"correct horse\n").unwrap();
        drop(writer);
        let number = u16::try_from(reader.as_raw_fd()).unwrap();
        let source = PassphraseSource { passphrase_fd: Some(number), passphrase_file: None };
        assert_eq!(source.ask_new("a").unwrap().as_str(), "correct horse");
        let closed = PassphraseSource { passphrase_fd: Some(u16::MAX), passphrase_file: None };
        assert!(matches!(closed.ask("a"), Err(SecretError::Read { .. })));
    }

    #[test]
    fn a_descriptor_is_read_only_to_the_end_of_the_line() {
        use std::io::Write;
        use std::os::fd::AsRawFd;
        let (reader, mut writer) = io::pipe().unwrap();
        writer.write_all(b"correct horse\nrest").unwrap();
        drop(writer);
        let number = u16::try_from(reader.as_raw_fd()).unwrap();
        let source = PassphraseSource { passphrase_fd: Some(number), passphrase_file: None };
        assert_eq!(source.ask("a").unwrap().as_str(), "correct horse");
        assert_eq!(io::read_to_string(reader).unwrap(), "rest");
    }

    #[test]
    fn short_passphrase_is_refused_for_a_new_key_only() {
        let file = file("short\n", 0o400);
        assert!(matches!(source(file.path()).ask_new("a"), Err(SecretError::TooShort(5))));
        assert_eq!(source(file.path()).ask("a").unwrap().as_str(), "short");
    }

    #[test]
    fn file_others_can_read_is_refused_with_the_command() {
        let file = file("correct horse\n", 0o640);
        let error = source(file.path()).ask("a").unwrap_err();
        assert!(error.to_string().contains("chmod 600"), "{error}");
        assert!(matches!(read_seed(file.path()), Err(SecretError::TooOpen(_))));
    }

    #[test]
    fn seed_is_64_hex_digits_and_never_shown() {
        let file = file(&format!("  {}\n", "0f".repeat(32)), 0o600);
        let seed = read_seed(file.path()).unwrap();
        assert_eq!(seed.as_bytes(), &[15; 32]);
        assert_eq!(format!("{seed:?}"), "Seed(…)");
        for bad in ["", "0f", &"0g".repeat(32), &"0f".repeat(33)] {
            let error = Seed::from_hex(bad).unwrap_err();
            assert!(matches!(
                error,
                SecretError::NotASeed { .. } | SecretError::NotHex { place: 2 }
            ));
            assert!(bad.is_empty() || !error.to_string().contains("0f"));
        }
    }
}
