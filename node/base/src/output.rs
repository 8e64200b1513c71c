//! A command's output and exit code: text for people, one JSON line for programs.

use serde_json::{Map, Value, json};
use std::fmt;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

/// How a command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// Done.
    Done = 0,
    /// Refused or failed: the same command will fail again.
    Failed = 1,
    /// The command line is invalid.
    Usage = 2,
    /// Not finished: repeating the command continues it.
    Unfinished = 3,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> ExitCode {
        ExitCode::from(exit as u8)
    }
}

/// Something that is reported once: it is noted when the output has been written.
pub trait Reported: fmt::Debug {
    /// Notes that it has been reported.
    ///
    /// # Errors
    /// What keeps it from being noted.
    fn note(&self) -> Result<(), Failure>;
}

/// A successful command's output.
#[derive(Debug)]
pub struct Report {
    /// Text for people, of one or more lines, without a final line feed.
    pub human: String,
    /// For programs: an object; `ok` is added.
    pub json: Value,
    /// What is reported with it.
    pub reported: Option<Box<dyn Reported>>,
}

impl Report {
    /// A report without a payment's outcome.
    #[must_use]
    pub fn new(human: impl Into<String>, json: Value) -> Report {
        Report { human: human.into(), json, reported: None }
    }
}

/// A failed command's output. Boxed, to keep results small: most calls succeed.
#[derive(Debug)]
pub struct Failure(Box<FailureParts>);

/// The parts of a failure.
#[derive(Debug)]
pub struct FailureParts {
    /// Exit code.
    pub exit: Exit,
    /// Stable name for programs.
    pub kind: String,
    /// The error and its causes in one line.
    pub message: String,
    /// More values for programs, by name.
    pub fields: Map<String, Value>,
    /// What is reported with it.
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
    /// A failure of `kind`; the message is `error` with its causes.
    pub fn new(exit: Exit, kind: &str, error: &dyn std::error::Error) -> Failure {
        Failure::text(exit, kind, chain(error))
    }

    /// A failure with its own message.
    pub fn text(exit: Exit, kind: &str, message: impl Into<String>) -> Failure {
        Failure(Box::new(FailureParts {
            exit,
            kind: kind.to_owned(),
            message: message.into(),
            fields: Map::new(),
            reported: None,
        }))
    }

    /// A file that cannot be read or written.
    pub fn file(path: &Path, error: &io::Error) -> Failure {
        Failure::text(Exit::Failed, "file", format!("{}: {error}", path.display()))
    }

    /// Adds a value for programs.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Failure {
        self.fields.insert(name.to_owned(), value.into());
        self
    }
}

/// An error and its causes, without repetitions.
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

/// Writes a command's outcome: a report to standard output, a failure to standard error and, as JSON, to standard
/// output. Afterwards the journal notes which payment's outcome was reported.
pub fn finish(outcome: Result<Report, Failure>, as_json: bool) -> Exit {
    let (exit, reported, written) = match outcome {
        Ok(Report { human, json, reported }) => {
            let text = if as_json { json_line(true, json) } else { human };
            (Exit::Done, reported, write_line(&mut io::stdout().lock(), &text))
        }
        Err(Failure(failure)) => {
            let written = if as_json {
                let mut fields = failure.fields;
                fields.insert("kind".into(), failure.kind.into());
                fields.insert("message".into(), failure.message.into());
                fields.insert("retryable".into(), (failure.exit == Exit::Unfinished).into());
                write_line(&mut io::stdout().lock(), &json_line(false, Value::Object(fields)))
            } else {
                let kind = format!(" ({})", failure.kind);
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

/// Prints a line beside the result. A closed standard error must not stop a payment.
pub fn say(text: &str) {
    drop(write_line(&mut io::stderr().lock(), text));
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
    writeln!(to, "{text}")?;
    to.flush()
}

/// A time in its two largest units.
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
    fn times_are_short() {
        let text = |s| duration(Duration::from_secs(s));
        assert_eq!(
            ["59 s", "1 min 0 s", "2 h 5 min", "3 d 1 h"],
            [59, 60, 7_500, 262_900].map(text).each_ref().map(String::as_str)
        );
    }
}
