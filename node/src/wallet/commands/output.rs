//! Formats memos and calls for display, and writes the files of `--out`.

use ciborium::Value as Cbor;
use smt_base::durable;
use smt_base::output::{Failure, Report, one_line};
use smt_types::payment::read_call;
use std::io::{self, Write};
use std::path::Path;

/// Formats a payment's memo for appending to a line of output. A memo that encodes a call of an
/// object's method is shown as that call, printable text is quoted, and anything else is shown in
/// hex. The result starts with two spaces, unless the memo is empty.
pub(super) fn memo_text(memo: &[u8]) -> String {
    if let Some((method, arguments)) = read_call(memo) {
        return call_text(&format!("method {method}"), arguments);
    }
    match std::str::from_utf8(memo) {
        _ if memo.is_empty() => String::new(),
        // Memos come from other people, whose control characters could manipulate the terminal.
        Ok(text) if !text.chars().any(char::is_control) => format!("  {text:?}"),
        _ => format!("  0x{}", hex::encode(memo)),
    }
}

/// Formats a method call as `calls method(1, 2)`, after two spaces. `arguments` is a CBOR array.
pub(super) fn call_text(method: &str, arguments: &[u8]) -> String {
    let arguments = cbor_text(arguments);
    let list = arguments.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    one_line(&format!("  calls {method}({})", list.unwrap_or(&arguments)))
}

/// Formats a CBOR value for display, or as hex if it is malformed. The format is generic, because a
/// receipt does not include the types that the object's program declares.
pub(super) fn cbor_text(bytes: &[u8]) -> String {
    fn show(value: &Cbor) -> String {
        match value {
            Cbor::Bytes(bytes) => format!("0x{}", hex::encode(bytes)),
            Cbor::Array(items) => {
                format!("[{}]", items.iter().map(show).collect::<Vec<_>>().join(", "))
            }
            other => serde_json::to_string(other).unwrap_or_else(|_| format!("{other:?}")),
        }
    }
    ciborium::from_reader(bytes)
        .map_or_else(|_| format!("0x{}", hex::encode(bytes)), |value| show(&value))
}

/// Implements `--out`: writes `bytes` to `path`, if one is given, and returns `report` with a line
/// that names the file. For the path `-`, writes the bytes to standard output and clears the
/// report's text, so that the two are not mixed.
pub(super) fn write_out(
    path: Option<&Path>,
    bytes: &[u8],
    mut report: Report,
) -> Result<Report, Failure> {
    match path {
        None => Ok(report),
        Some(path) if path == Path::new("-") => {
            let mut out = io::stdout().lock();
            out.write_all(bytes)
                .and_then(|()| out.flush())
                .map_err(|error| Failure::file(path, &error))?;
            Ok(Report { human: String::new(), ..report })
        }
        Some(path) => {
            durable::replace(path, bytes).map_err(|error| Failure::file(path, &error))?;
            report.human.push_str(&format!("\nwritten to {}", path.display()));
            Ok(report)
        }
    }
}
