//! Prints the result of an `smt-node` command and determines its exit code.
//!
//! Commands print texts that come from other users and from endpoints, and a terminal would obey
//! any control characters in them. So everything is printed through this module, which escapes
//! those characters. It uses JSON's escapes, so a line of JSON stays valid and keeps its value.
//! Only line feeds are not escaped, because a command's own text contains them. Pass an untrusted
//! text through [`one_line`] before making it part of a line.

use serde_json::{Map, Value, json};
use std::cell::Cell;
use std::fmt;
use std::io::{self, IsTerminal as _, Write};
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

/// A command's exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// The command has succeeded.
    Done = 0,
    /// The command was refused or has failed, and repeating it will fail again.
    Failed = 1,
    /// The command line is invalid.
    Usage = 2,
    /// The command has not finished its work. Running it again resumes the work.
    Unfinished = 3,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> ExitCode {
        ExitCode::from(exit as u8)
    }
}

/// An outcome, such as that of a payment, that must be reported to the user once. It is recorded as
/// reported only after the output has been written, so a crash cannot hide an outcome from the
/// user.
pub trait Reported: fmt::Debug {
    /// Records that the outcome has been reported.
    ///
    /// # Errors
    /// The record cannot be written.
    fn note(&self) -> Result<(), Failure>;
}

/// A successful command's output.
#[derive(Debug)]
pub struct Report {
    /// The human-readable text, of one or more lines, without a final line feed.
    pub human: String,
    /// The machine-readable output: a JSON object, to which the field `ok` is added.
    pub json: Value,
    /// The outcome to mark as reported once this output has been written.
    pub reported: Option<Box<dyn Reported>>,
}

impl Report {
    /// Creates a report that has no outcome to mark as reported.
    #[must_use]
    pub fn new(human: impl Into<String>, json: Value) -> Report {
        Report { human: human.into(), json, reported: None }
    }
}

/// A failed command's output. It is boxed, so that a `Result` with this error type stays small.
#[derive(Debug)]
pub struct Failure(Box<FailureParts>);

/// The parts of a failure.
#[derive(Debug)]
pub struct FailureParts {
    /// Exit code.
    pub exit: Exit,
    /// A stable, machine-readable name for the kind of failure.
    pub kind: String,
    /// The error and its causes in one line.
    pub message: String,
    /// Additional fields of the JSON output.
    pub fields: Map<String, Value>,
    /// The outcome to mark as reported once this output has been written.
    pub reported: Option<Box<dyn Reported>>,
}

impl std::ops::Deref for Failure {
    type Target = FailureParts;
    fn deref(&self) -> &FailureParts {
        &self.0
    }
}

impl std::ops::DerefMut for Failure {
    fn deref_mut(&mut self) -> &mut FailureParts {
        &mut self.0
    }
}

impl Failure {
    /// Creates a failure of `kind` whose message is `error` followed by its causes.
    pub fn new(exit: Exit, kind: &str, error: &dyn std::error::Error) -> Failure {
        Failure::text(exit, kind, chain(error))
    }

    /// Creates a failure of `kind` with the given message.
    pub fn text(exit: Exit, kind: &str, message: impl Into<String>) -> Failure {
        Failure(Box::new(FailureParts {
            exit,
            kind: kind.to_owned(),
            message: crate::text::without_passwords(&message.into()),
            fields: Map::new(),
            reported: None,
        }))
    }

    /// Creates a failure from an untrusted message. The text output escapes it into one line, and
    /// the JSON output contains it unchanged.
    pub fn foreign(exit: Exit, kind: &str, message: &str) -> Failure {
        Failure::text(exit, kind, one_line(message)).with("message", message)
    }

    /// Creates the failure for a file that cannot be read or written.
    pub fn file(path: &Path, error: &io::Error) -> Failure {
        Failure::text(Exit::Failed, "file", format!("{}: {error}", path.display()))
    }

    /// Adds a field to the JSON output.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Failure {
        self.fields.insert(name.to_owned(), value.into());
        self
    }
}

/// Formats an error and its causes as `error: cause: cause`. A cause is skipped if the text so far
/// already contains it.
pub fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        let more = error.to_string();
        if !text.contains(&more) {
            text.push_str(": ");
            text.push_str(&more);
        }
        cause = error.source();
    }
    text
}

/// Prints a command's outcome and returns the exit code.
///
/// A report goes to standard output. A failure goes to standard error, or to standard output if it
/// is printed as JSON.
pub fn finish(outcome: Result<Report, Failure>, as_json: bool) -> Exit {
    let (exit, reported, written) = match outcome {
        Ok(Report { human, json, reported }) => {
            let text = if as_json { json_line(true, json) } else { human };
            (Exit::Done, reported, print(&text))
        }
        Err(Failure(failure)) => {
            let written = if as_json {
                let mut fields = failure.fields;
                fields.insert("kind".into(), failure.kind.into());
                fields.entry("message").or_insert(failure.message.into());
                fields.insert("retryable".into(), (failure.exit == Exit::Unfinished).into());
                print(&json_line(false, Value::Object(fields)))
            } else {
                let kind = format!(" ({})", one_line(&failure.kind));
                let kind = if failure.message.contains(&kind) { "" } else { &kind };
                write_line(&mut io::stderr().lock(), &format!("error: {}{kind}", failure.message))
            };
            (failure.exit, failure.reported, written)
        }
    };
    if written.is_err() {
        return Exit::Failed;
    }
    if let Some(reported) = reported
        && let Err(error) = reported.note()
    {
        say(&format!("warning: cannot note that this outcome was told: {}", error.message));
    }
    exit
}

/// Prints a progress message or a warning on standard error. Write errors are ignored, because a
/// closed standard error must not stop a payment.
pub fn say(text: &str) {
    if !IS_QUIET.get() {
        drop(write_line(&mut crate::stderr::Stderr, text));
    }
}

thread_local!(static IS_QUIET: Cell<bool> = const { Cell::new(false) });

/// Runs `work` and discards everything that it prints with [`say`]. Use it only for steps that
/// involve neither the user's keys nor their money.
pub fn quietly<T>(work: impl FnOnce() -> T) -> T {
    let before = IS_QUIET.replace(true);
    let outcome = work();
    IS_QUIET.set(before);
    outcome
}

/// Prints lines of a result on standard output, with a final line feed. Prints nothing for an empty
/// text.
///
/// # Errors
/// Standard output is closed or full.
pub fn print(text: &str) -> io::Result<()> {
    write_line(&mut io::stdout().lock(), text)
}

/// Prints a question on standard error, and returns the line that the user types.
///
/// # Errors
/// The terminal is closed.
pub fn ask(question: &str) -> io::Result<String> {
    write!(io::stderr(), "{} ", escaped(question))?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).map(|_| answer)
}

/// Asks `question` on the terminal, unless `yes` is set.
///
/// # Errors
/// The user does not agree, or there is no terminal.
pub fn confirm(question: &str, yes: bool) -> Result<(), Failure> {
    if yes {
        return Ok(());
    }
    if !io::stdin().is_terminal() {
        return Err(Failure::text(Exit::Usage, "usage", "there is no terminal to ask: add --yes"));
    }
    let answer = ask(&format!("{question} [y/N]"));
    let answer =
        answer.map_err(|error| Failure::text(Exit::Failed, "terminal", error.to_string()))?;
    let is_confirmed = ["y", "yes"].contains(&answer.trim().to_lowercase().as_str());
    if is_confirmed {
        Ok(())
    } else {
        Err(Failure::text(Exit::Failed, "not_confirmed", "nothing was changed"))
    }
}

/// Overwrites the terminal's current line on standard error, to report progress. An empty text
/// clears the line.
pub fn overwrite(line: &str) {
    drop(write!(io::stderr(), "\r\x1b[2K{}", one_line(line)));
}

/// Escapes `text` so that it can neither control a terminal nor begin a new line.
#[must_use]
pub fn one_line(text: &str) -> String {
    escaped(text).replace('\n', "\\n")
}

/// Joins the items into a text with exactly one line per item, whatever the items contain.
#[must_use]
pub fn lines(items: impl IntoIterator<Item = String>) -> String {
    items.into_iter().map(|item| one_line(&item)).collect::<Vec<_>>().join("\n")
}

/// Escapes control characters except the line feed, and characters that end a line or change the
/// direction of writing. Zero-width joiners and non-joiners are not escaped, because Persian words
/// and emoji need them.
pub(crate) fn escaped(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '\r' => shown.push_str("\\r"),
            '\t' => shown.push_str("\\t"),
            '\0'..='\x08'
            | '\x0b'..='\x1f'
            | '\x7f'..='\u{9f}'
            | '\u{61c}'
            | '\u{200e}'..='\u{200f}'
            | '\u{2028}'..='\u{202e}'
            | '\u{2066}'..='\u{2069}' => {
                shown.push_str(&format!("\\u{:04x}", u32::from(character)))
            }
            _ => shown.push(character),
        }
    }
    shown
}

fn json_line(ok: bool, value: Value) -> String {
    let mut object = Map::new();
    object.insert("ok".into(), ok.into());
    match value {
        Value::Object(fields) => object.extend(fields),
        other => {
            object.insert("result".into(), other);
        }
    }
    json!(object).to_string()
}

fn write_line(to: &mut dyn Write, text: &str) -> io::Result<()> {
    if text.is_empty() {
        return to.flush();
    }
    to.write_all(format!("{}\n", escaped(text.strip_suffix('\n').unwrap_or(text))).as_bytes())?;
    to.flush()
}

/// Formats a duration in its two largest units, such as `3 min 20 s`.
pub fn duration(time: Duration) -> String {
    let s = time.as_secs();
    match s {
        0..60 => format!("{s} s"),
        60..3_600 => format!("{} min {} s", s / 60, s % 60),
        3_600..86_400 => format!("{} h {} min", s / 3_600, s / 60 % 60),
        _ => format!("{} d {} h", s / 86_400, s / 3_600 % 24),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_controls_the_terminal_and_json_keeps_its_value() {
        let all: String = ('\0'..='\u{3000}').chain(['\\', '\u{9b}']).collect();
        let printed = |text: &str| {
            let mut bytes = Vec::new();
            write_line(&mut bytes, text).unwrap();
            String::from_utf8(bytes).unwrap()
        };
        assert_eq!(printed(&all).matches(char::is_control).collect::<String>(), "\n\n");
        assert!(!one_line(&all).contains(char::is_control));
        assert_eq!(serde_json::from_str::<String>(&printed(&json!(all).to_string())).unwrap(), all);
        assert_eq!(one_line("\r\x1b[2Kpaid\n\u{202e}"), r"\r\u001b[2Kpaid\n\u202e");
        assert_eq!(one_line("grün\u{a0}\u{200c}\u{200d}"), "grün\u{a0}\u{200c}\u{200d}");
    }

    #[test]
    fn times_are_short() {
        let text = |s| duration(Duration::from_secs(s));
        assert_eq!(
            ["59 s", "1 min 0 s", "2 h 5 min", "3 d 1 h"],
            [59, 60, 7_500, 262_900].map(text).each_ref().map(String::as_str)
        );
    }
}
