//! Verifies the history in an archive, and writes it as a table in CSV
//! or JSON Lines, for spreadsheets and databases.
//!
//! An export to a file first writes `FILE.part`, and renames it when it is complete. Meanwhile it
//! keeps a [`Bookmark`] in `FILE.progress`, so that an interrupted run can continue.

use super::folders::{Dates, Local, Progress, check_new, explain, is_empty};
use anyhow::{Context as _, ensure};
use ciborium::Value as Cbor;
use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use smt_api::wire::{HexBytes, SafeText};
use smt_archive::balances::Balances;
use smt_archive::body::Decided;
use smt_archive::rows::{Row, rows, time_text};
use smt_archive::{Cut, Folder, Span};
use smt_base::durable;
use smt_base::output::say;
use smt_base::version::{self, cached};
use smt_ledger::history::{Posting, Reason, postings};
use smt_types::{Address, PaymentId, ShardAddress};
use std::fs::{self, File};
use std::io::{self, BufWriter, Seek as _, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The interval at which progress is saved.
const SAVE_INTERVAL: Duration = Duration::from_secs(2);

const BOOKMARK: version::Format = version::Format::new("bookmark of an export", 1);

/// A table to write.
#[derive(Debug)]
pub struct Export {
    /// The table.
    pub table: Table,
    /// The archive.
    pub archive: Local,
    /// The range of its rows.
    pub dates: Dates,
    /// The format.
    pub format: Format,
    /// The file to create, or `None` for standard output.
    pub out: Option<PathBuf>,
}

/// The tables of an archive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Table {
    /// The payments of keys and objects, each listed once, in its payer's shard
    Payments,
    /// The payments that have arrived from other shards
    Credits,
    /// The opening balances and every change of a balance. The sum of an account's rows is its last
    /// balance
    Postings,
    /// The operations that have run, with their outcomes
    Operations,
    /// The events that operations have emitted
    Events,
}

/// How a table is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Comma-separated values, with a header
    Csv,
    /// One JSON object in each line
    Jsonl,
}

impl Table {
    /// Returns the names of the table's columns, in their order in a CSV file.
    fn columns(self) -> impl Iterator<Item = &'static str> {
        let own = match self {
            Table::Payments | Table::Credits => {
                "id kind payer seq payee amount fee memo request_id"
            }
            Table::Postings => "account amount reason id",
            Table::Operations => {
                "id ordinal object caller method arguments arguments_json answer answer_json error"
            }
            Table::Events => "operation ordinal number object name value value_json",
        };
        ["network", "shard", "epoch", "time"].into_iter().chain(own.split(' '))
    }

    /// Returns the column with the address that decides a row's shard.
    fn owner(self) -> &'static str {
        match self {
            Table::Payments => "payer",
            Table::Credits => "payee",
            Table::Postings => "account",
            Table::Operations | Table::Events => "object",
        }
    }

    fn rows<'a>(
        self,
        folder: &'a Folder,
        decided: &'a Decided,
    ) -> Box<dyn Iterator<Item = Value> + 'a> {
        if self == Table::Postings {
            let all = postings(&decided.body, folder.trust().shard(), folder.trust().fee);
            return Box::new(all.into_iter().map(|Posting { account, amount, reason, id }| {
                posting(folder, &decided.cut, (account, amount), Some((reason, id)))
            }));
        }
        Box::new(rows(decided, folder.genesis(), 0).filter_map(move |row| match (self, row) {
            (Table::Payments, Row::Payment(row)) | (Table::Credits, Row::Credit(row)) => {
                Some(json!(row))
            }
            (Table::Operations, Row::Operation(row)) => Some(with_json(
                json!(row),
                [("arguments_json", row.arguments.as_ref()), ("answer_json", row.answer.as_ref())],
            )),
            (Table::Events, Row::Event(row)) => {
                Some(with_json(json!(row), [("value_json", Some(&row.value))]))
            }
            _ => None,
        }))
    }
}

/// Builds a row of the table `postings`: an account's opening balance, or one change of its
/// balance with its cause. `amount` is negative for a debit.
fn posting(
    folder: &Folder,
    cut: &Cut,
    (account, amount): (Address, i128),
    cause: Option<(Reason, PaymentId)>,
) -> Value {
    let reason = cause.map_or("opening", |(reason, _)| match reason {
        Reason::Paid => "paid",
        Reason::Received => "received",
        Reason::Returned => "returned",
        Reason::Fee => "fee",
        Reason::Gas => "gas",
        Reason::Collected => "collected",
        Reason::Adjusted => "adjusted",
    });
    let restart_us = folder.genesis().restart_time_us(cut.header.shard);
    json!({
        "network": cut.header.network.0,
        "shard": cut.header.shard.to_string(),
        "epoch": cut.epoch().to_string(),
        "time": time_text(restart_us.filter(|_| cut.epoch() == 0).unwrap_or(cut.time_us())),
        "account": account.to_bech32(folder.genesis().hrp()),
        "amount": amount.to_string(),
        "reason": reason,
        "id": cause.map(|(_, id)| id.to_string()),
    })
}

/// Adds each of `fields`, a column name with a CBOR value, to `row` as JSON text, which SQL can
/// query. Values that are absent or invalid are left out.
fn with_json<const N: usize>(mut row: Value, fields: [(&str, Option<&HexBytes>); N]) -> Value {
    let text = |bytes: &HexBytes| {
        ciborium::from_reader(bytes.0.as_slice()).ok().map(|value| to_json(value).to_string())
    };
    let texts = fields
        .into_iter()
        .filter_map(|(name, bytes)| Some((name.to_owned(), text(bytes?)?.into())));
    if let Value::Object(row) = &mut row {
        row.extend(texts);
    }
    row
}

/// Converts a program's value to JSON that every reader takes without loss. Bytes become hex, texts
/// are escaped, and integers that a double cannot hold become decimal strings.
fn to_json(value: Cbor) -> Value {
    match value {
        Cbor::Bytes(bytes) => format!("0x{}", hex::encode(bytes)).into(),
        Cbor::Text(text) => json!(SafeText::from(text)),
        Cbor::Integer(number) if i128::from(number).unsigned_abs() >> f64::MANTISSA_DIGITS > 0 => {
            i128::from(number).to_string().into()
        }
        Cbor::Float(number) if !number.is_finite() => number.to_string().into(),
        Cbor::Array(items) => items.into_iter().map(to_json).collect(),
        // A map becomes a list of pairs. As the key of a JSON object, a nested map would be quoted
        // again at each level, which doubles its length.
        Cbor::Map(pairs) => {
            pairs.into_iter().map(|(key, item)| to_json(vec![key, item].into())).collect()
        }
        Cbor::Tag(_, inner) => to_json(*inner),
        other => serde_json::to_value(other).unwrap_or_default(),
    }
}

/// The saved progress of an export, which is kept beside the unfinished file.
#[derive(Default, Serialize, Deserialize)]
struct Bookmark {
    /// The command's arguments, and each folder's first epoch. If they differ in the next run, it
    /// starts over.
    job: String,
    /// The number of bytes at the start of the unfinished file that are known to be complete. A
    /// resumed run truncates the file to this length.
    bytes: u64,
    /// The number of the folder, and the epoch of the last rows within those `bytes`.
    reached: Option<(usize, u64)>,
}

struct Output {
    table: Table,
    format: Format,
    writer: BufWriter<Box<dyn Write>>,
    /// The unfinished file, and the path of its bookmark.
    file: Option<(File, PathBuf)>,
    bookmark: Bookmark,
    saved_at: Instant,
}

impl Output {
    /// Opens the output, which is standard output if there is no `path`. Resumes an unfinished file
    /// if it was written with the same arguments, and starts a new one otherwise.
    fn open(export: &Export, path: Option<&Path>, firsts: &[u64]) -> io::Result<Output> {
        let job = format!("{export:?} {firsts:?}");
        let (mut bookmark, mut file) = (Bookmark { job, ..Bookmark::default() }, None);
        let mut writer: Box<dyn Write> = Box::new(io::stdout());
        if let Some(path) = path {
            let (mut part, bookmark_path) = (
                File::options()
                    .create(true)
                    .append(true)
                    .open(path.with_added_extension("part"))?,
                path.with_added_extension("progress"),
            );
            part.try_lock().map_err(|_| io::Error::other("another export is writing it"))?;
            let earlier: Option<Bookmark> =
                cached(BOOKMARK.json(&bookmark_path)).map_err(io::Error::other)?;
            let length = part.seek(SeekFrom::End(0))?;
            match earlier.filter(|earlier| earlier.job == bookmark.job && earlier.bytes <= length) {
                Some(earlier) => bookmark = earlier,
                None => drop(fs::remove_file(&bookmark_path)),
            }
            part.set_len(bookmark.bytes)?;
            (writer, file) = (Box::new(part.try_clone()?), Some((part, bookmark_path)));
        }
        let Export { table, format, .. } = *export;
        let mut output = Output {
            table,
            format,
            writer: BufWriter::new(writer),
            file,
            bookmark,
            saved_at: Instant::now(),
        };
        if output.bookmark.bytes > 0 {
            say("continuing an interrupted export");
        } else if format == Format::Csv {
            writeln!(output.writer, "{}", Vec::from_iter(table.columns()).join(","))?;
        }
        Ok(output)
    }

    fn write(&mut self, rows: impl Iterator<Item = Value>) -> io::Result<()> {
        if self.format == Format::Jsonl {
            return rows.into_iter().try_for_each(|row| writeln!(self.writer, "{row}"));
        }
        let mut text = csv::Writer::from_writer(Vec::new());
        for row in rows {
            text.write_record(self.table.columns().map(|column| cell(row.get(column))))?;
        }
        self.writer.write_all(&text.into_inner().map_err(csv::IntoInnerError::into_error)?)
    }

    /// Records in the bookmark that all rows up to `epoch` of the folder `number` are written. The
    /// rows are synced first, so that the bookmark is never ahead of the file.
    fn save_progress(&mut self, number: usize, epoch: u64) -> io::Result<()> {
        let Some((file, path)) =
            self.file.as_ref().filter(|_| self.saved_at.elapsed() >= SAVE_INTERVAL)
        else {
            return Ok(());
        };
        self.writer.flush()?;
        file.sync_data()?;
        (self.bookmark.bytes, self.bookmark.reached, self.saved_at) =
            (file.metadata()?.len(), Some((number, epoch)), Instant::now());
        durable::replace(path, &serde_json::to_vec(&self.bookmark)?)
    }

    fn finish(mut self, path: Option<&Path>) -> io::Result<()> {
        self.writer.flush()?;
        let Some(((file, bookmark_path), path)) = self.file.zip(path) else { return Ok(()) };
        file.sync_data()?;
        // Ignore an error, because a short run never writes a bookmark.
        drop(fs::remove_file(bookmark_path));
        fs::rename(path.with_added_extension("part"), path)
    }
}

/// Formats a value as a CSV cell. A text that a spreadsheet would run as a formula gets an
/// apostrophe in front.
fn cell(value: Option<&Value>) -> String {
    let is_formula = |text: &str| {
        text.trim_start().starts_with(['=', '+', '-', '@']) && text.parse::<f64>().is_err()
    };
    match value {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) if is_formula(text) => format!("'{text}"),
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
    }
}

/// What one folder adds to a table.
struct Part<'a> {
    /// The part's place in the table.
    number: usize,
    folder: &'a Folder,
    span: Span,
    /// The shard or triangle whose rows are wanted.
    within: ShardAddress,
    /// Whether no earlier part has the folder's accounts, so that they need opening balances.
    opens: bool,
}

impl Export {
    /// Verifies the rows and writes them, continuing an interrupted run.
    pub fn run(&self) -> anyhow::Result<()> {
        let path = self.out.as_deref();
        path.map_or(Ok(()), check_new)?;
        let all = self.archive.open()?;
        let newest = all.first().map_or(&[][..], Vec::as_slice);
        let missing = newest.iter().filter(|folder| is_empty(folder));
        let missing = Vec::from_iter(missing.map(|folder| folder.trust().shard().to_string()));
        ensure!(
            missing.is_empty(),
            "the archive lacks shard(s) {}. Fetch them with `smt-node archive fetch`, or export \
             one shard with --shard",
            missing.join(", ")
        );
        let spans = self.dates.spans(&all, self.table == Table::Postings)?;
        // A folder from before the shard was split has its siblings' accounts too, so filter the
        // rows.
        let within = if let [only] = newest { only.trust().shard() } else { ShardAddress::ROOT };
        let writing = || {
            format!(
                "writing {}",
                path.map_or("to standard output".into(), |path| path.display().to_string())
            )
        };
        let firsts = Vec::from_iter(spans.iter().map(|(_, span)| span.first));
        let mut output = Output::open(self, path, &firsts).with_context(writing)?;
        let written = spans.iter().enumerate().try_for_each(|(number, &(folder, span))| {
            let shard = folder.trust().shard();
            let mut earlier = spans.iter().take(number).map(|(old, _)| old.trust().shard());
            let opens = !earlier.any(|old| shard.prefix(old.level()) == Some(old));
            self.write_part(&Part { number, folder, span, within, opens }, &mut output)
        });
        match written
            .and_then(|()| Ok(output.finish(path)?))
            .map_err(anyhow::Error::downcast::<io::Error>)
        {
            // A closed pipe is not an error: a reader such as `head` has all that it wants.
            Err(Ok(error)) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            Err(Ok(error)) => Err(error).with_context(writing),
            Err(Err(error)) => Err(error),
            Ok(()) => Ok(()),
        }
    }

    /// Writes a part's rows, except those that an interrupted run has already written.
    fn write_part(&self, part: &Part<'_>, output: &mut Output) -> anyhow::Result<()> {
        let Part { number, folder, span, within, opens } = *part;
        let progress = Progress::new("exporting", folder, span.last);
        let is_wanted = |row: &Value| {
            let owner = || Address::parse(row.get(self.table.owner())?.as_str()?).ok();
            within.level() <= folder.trust().shard().level()
                || owner().is_none_or(|(_, address)| within.contains(&address))
        };
        let first = match output.bookmark.reached {
            Some((reached, _)) if reached > number => return Ok(()),
            Some((reached, epoch)) if reached == number => epoch.saturating_add(1),
            _ if self.table == Table::Postings && opens => {
                let opening = Balances::at(folder, span.first.saturating_sub(1), &|epoch| {
                    progress.reach(epoch)
                });
                let opening = opening.map_err(|error| explain(folder, error))?;
                let rows = opening.accounts().iter().map(|(address, account)| {
                    posting(folder, opening.cut(), (*address, account.balance.0.into()), None)
                });
                output.write(rows.filter(is_wanted))?;
                span.first
            }
            _ => span.first,
        };
        for decided in folder.read(Span { first, ..span }) {
            let decided = decided.map_err(|error| explain(folder, error))?;
            output.write(self.table.rows(folder, &decided).filter(is_wanted))?;
            output.save_progress(number, decided.cut.epoch())?;
            progress.reach(decided.cut.epoch());
        }
        // An archive lags behind its shard, so say where the table ends.
        drop(progress);
        say(&format!("{folder}: epochs {} to {}", span.first, span.last));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bookmark_keeps_version_1() {
        let changed = "a stored format has changed: add a version and a migration";
        let sample = r#"{"job":"payments","bytes":7,"reached":[1,300]}"#;
        let read: Bookmark = serde_json::from_str(sample).expect(changed);
        assert_eq!((read.bytes, read.reached), (7, Some((1, 300))), "{changed}");
        assert_eq!(serde_json::to_string(&read).unwrap(), sample, "{changed}");
    }

    #[test]
    fn texts_and_large_numbers_are_safe_at_any_depth() {
        let numbers = [(1_i64 << 53) - 1, 1 << 53, i64::MIN].map(Cbor::from).to_vec();
        let value = Cbor::Map(vec![
            ("a\0".into(), Cbor::Tag(9, Box::new("\x1b\n".into()))),
            (7.into(), numbers.into()),
        ]);
        let numbers =
            json!([9_007_199_254_740_991_u64, "9007199254740992", "-9223372036854775808"]);
        assert_eq!(to_json(value), json!([[r"a\u0000", r"\u001b\n"], [7, numbers]]));
        let nested = (0..20).fold(Cbor::Null, |key, _| Cbor::Map(vec![(key, 0.into())]));
        assert!(to_json(nested).to_string().len() < 200);
    }

    #[test]
    fn a_formula_is_disarmed_and_a_negative_amount_is_kept() {
        let cells = ["=A1", " @SUM(A1)", "-1+A1", "-250"].map(|text| cell(Some(&text.into())));
        assert_eq!(cells, ["'=A1", "' @SUM(A1)", "'-1+A1", "-250"]);
    }
}
