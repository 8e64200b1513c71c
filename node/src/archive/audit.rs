//! `smt-node archive receipt`, `statement` and `verify-statement`: extracts history receipts and
//! [statements](Statement) from an archive, which an auditor can then verify without that archive.

use super::flags::{Dates, Local, Pinned, digest};
use crate::wallet::commands::account_of;
use anyhow::{Context as _, anyhow, bail, ensure};
use clap::Args;
use serde_json::{Value, json};
use smt_archive::rows::time_text;
use smt_archive::statement::{Movement, Part, Proven, ProvenLine, Statement};
use smt_archive::{ArchiveError, Cut, Folder, Span, receipt};
use smt_base::output::say;
use smt_base::table::columns;
use smt_daemon::archive::folders::{
    Moment, Progress, check_new, explain, generations, is_empty, moment, print,
};
use smt_genesis::restart::version0;
use smt_types::credit::Credit;
use smt_types::proof::{Account, HistoryReceipt, Record};
use smt_types::{Address, Canonical as _, Digest, Genesis};
use smt_wallet::defaults::wallet_dir;
use smt_wallet::keyring::Keyring;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Write the receipt of an archived payment or operation.
///
/// `smt-node verify` and the client libraries verify it with the genesis alone.
#[derive(Debug, Args)]
pub(super) struct MakeReceipt {
    #[command(flatten)]
    archive: Local,
    /// The id of the payment or operation
    #[arg(value_parser = digest)]
    id: Digest,
    /// The epoch of the payment or operation, as listed in an export. Without this flag, the
    /// command searches the whole archive
    #[arg(long, value_name = "N")]
    epoch: Option<u64>,
    /// The file to write. An existing file is not overwritten
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

impl MakeReceipt {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        check_new(&self.out)?;
        let (mut arrival, mut gaps) = (None, String::new());
        for folder in self.archive.chosen().folders()? {
            let (shard, listing) = (folder.trust().shard(), folder.listing());
            let span = self.epoch.map_or(listing.extent(), |epoch| {
                Span { first: epoch, last: epoch }.within(listing.extent())
            });
            gaps.extend(
                span.without(&listing.epochs()).iter().map(|gap| format!("; {folder} lacks {gap}")),
            );
            let Some(found) =
                self.search(&folder, span).map_err(|error| explain(&folder, error))?
            else {
                continue;
            };
            // If the record is a credit that arrived from another shard, keep it as a fallback and
            // search on. The payer's shard has the signed payment itself, which makes a better
            // receipt.
            if !matches!(&found.record, Record::Credit(credit) if !shard.contains(&credit.payer)) {
                return self.write(&found);
            }
            arrival = Some(found);
        }
        let place = self.epoch.map_or(String::new(), |epoch| format!(" in epoch {epoch}"));
        self.write(&arrival.with_context(|| {
            format!("the archive has no payment or operation {}{place}{gaps}", self.id)
        })?)
    }

    /// Searches the epochs of `span` that `folder` has for the wanted id. If the id is found,
    /// verifies the payers' signatures in that epoch, and builds the receipt.
    fn search(&self, folder: &Folder, span: Span) -> Result<Option<HistoryReceipt>, ArchiveError> {
        let progress = Progress::new("searching", folder, span.last);
        for epoch in span.among(&folder.listing().epochs()).into_iter().flat_map(Span::epochs) {
            let decided = folder.segment_of(epoch)?.read(epoch)?;
            if let Some(record) = decided.body.record(&self.id) {
                decided.check_payers(folder.trust()).map_err(folder.invalid())?;
                return receipt::receipt(folder, &decided, record).map(Some);
            }
            progress.reach(epoch);
        }
        Ok(None)
    }

    fn write(&self, receipt: &HistoryReceipt) -> anyhow::Result<()> {
        write(&self.out, &receipt.to_bytes())?;
        let (shard, epoch) = (receipt.header.shard, receipt.proof.slot.epoch);
        print(&format!(
            "{} is in epoch {epoch} of shard {shard}; its receipt is in {}",
            self.id,
            self.out.display()
        ))
    }
}

fn write(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    smt_base::durable::create(path, bytes).with_context(|| format!("writing {}", path.display()))
}

/// Write the statement of a key's account for a range of dates, and print it.
///
/// The file proves the opening and the closing balance, each payment in between, and that none is
/// left out. It shows nothing about the other payments of the shard.
#[derive(Debug, Args)]
pub(super) struct MakeStatement {
    /// The archive's directory
    dir: PathBuf,
    /// The account's address, or the name of its key
    address: String,
    #[command(flatten)]
    wallet: Wallet,
    #[command(flatten)]
    pinned: Pinned,
    #[command(flatten)]
    dates: Dates,
    /// The file to write. An existing file is not overwritten
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    #[command(flatten)]
    format: Format,
}

/// The wallet in which the name of a key is looked up.
#[derive(Debug, Args)]
struct Wallet {
    /// Directory of the wallet, for the name of a key [default: $XDG_DATA_HOME/smt/wallet]
    #[arg(long, value_name = "DIR", env = "SMT_WALLET_DIR")]
    wallet_dir: Option<PathBuf>,
}

impl Wallet {
    /// Resolves an address, which needs no wallet, or the name of a key.
    fn account(&self, text: &str, genesis: &Genesis) -> anyhow::Result<Address> {
        if Address::parse(text).is_ok() {
            return Ok(smt_api::convert::address(&text.into(), genesis.hrp())?);
        }
        wallet_dir(self.wallet_dir.clone())
            .and_then(|dir| account_of(&Keyring::new(&dir, genesis), text))
            .map_err(|failure| anyhow!(failure.message.clone()))
    }
}

/// How to print a statement. The default is a table.
#[derive(Clone, Copy, Debug, Args)]
struct Format {
    /// Print one line of JSON
    #[arg(long)]
    json: bool,
    /// Print CSV, with the opening and the closing balance as the first and the last row
    #[arg(long, conflicts_with = "json")]
    csv: bool,
}

impl MakeStatement {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        check_new(&self.out)?;
        let known = self.pinned.chosen().open(&self.dir)?;
        let account = self.wallet.account(&self.address, &known.genesis)?;
        if account.is_object() {
            bail!(
                "that is an object, which has no seqs to prove a statement complete. `smt-node \
                 archive export postings` lists its payments"
            );
        }
        let shard = account.shard(known.genesis.level);
        let all = generations(&known, &self.dir, &[shard])?;
        ensure!(
            !all.iter().flatten().all(is_empty),
            "the account lives in shard {shard}, and {} has no segments of it",
            self.dir.display()
        );
        let make = |(folder, span): (&Folder, Span)| {
            let progress = Progress::new("replaying", folder, span.last);
            Part::make(folder, account, span, &|epoch| progress.reach(epoch))
                .map_err(|error| explain(folder, error))
        };
        let parts = self
            .dates
            .chosen()
            .spans(&all, true)?
            .into_iter()
            .map(make)
            .collect::<anyhow::Result<_>>()?;
        let statement = Statement { genesis: known.genesis.to_bytes(), account, parts };
        let proven = statement.verify(&known).map_err(ArchiveError::invalid(self.dir.display()))?;
        let report = report(account, &proven, self.format)?;
        write(&self.out, &statement.to_file())?;
        print(&report)
    }
}

/// Verify a statement offline, and print it.
///
/// The exit code is 1 unless every line is proven and none is left out. Give --account, --from and
/// --to, because a statement of another account or of a shorter period is valid too.
#[derive(Debug, Args)]
pub(super) struct VerifyStatement {
    /// The statement
    file: PathBuf,
    #[command(flatten)]
    pinned: Pinned,
    /// Fail unless the statement is of this account
    #[arg(long, value_name = "NAME|ADDRESS")]
    account: Option<String>,
    #[command(flatten)]
    wallet: Wallet,
    /// Fail unless it begins exactly with this day in UTC, such as 2026-03-01, or at this time
    #[arg(long, value_name = "DATE", value_parser = moment)]
    from: Option<Moment>,
    /// Fail unless it ends exactly with this day in UTC, which is included, or at this time
    #[arg(long, value_name = "DATE", value_parser = moment)]
    to: Option<Moment>,
    #[command(flatten)]
    format: Format,
}

impl VerifyStatement {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let file = &self.file;
        let read = std::fs::File::open(file).and_then(|mut file| Statement::read(&mut file));
        if read.is_err() && std::fs::read(file).is_ok_and(|it| version0::has_old_payment(&it)) {
            anyhow::bail!("{} {}", file.display(), version0::REFUSAL);
        }
        let statement = read.map_err(ArchiveError::file(file))?;
        let known = self.pinned.chosen().check(&statement.genesis, &file.display())?;
        let proven = statement.verify(&known).map_err(ArchiveError::invalid(file.display()))?;
        self.check_scope(&statement, &proven)?;
        print(&report(statement.account, &proven, self.format)?)
    }

    /// Checks that a verified statement has the account and the period that the user expects.
    fn check_scope(&self, statement: &Statement, proven: &Parts<'_>) -> anyhow::Result<()> {
        let (first, last) = ends(&statement.parts)?;
        let ((oldest, _), (genesis, _)) = ends(proven)?;
        if let Some(text) = &self.account {
            let wanted = self.wallet.account(text, genesis).context("--account")?;
            ensure!(
                statement.account == wanted,
                "the statement is of {}, not of --account {text}",
                statement.account.to_bech32(genesis.hrp())
            );
        }
        for (flag, verb, boundary, genesis, time_us) in [
            ("--from", "opens", &first.opening, oldest, self.from.map(|from| from.begins_us)),
            ("--to", "closes", &last.closing, genesis, self.to.map(|to| to.ends_us)),
        ] {
            let Some(time_us) = time_us else { continue };
            ensure!(
                boundary.is_last_before(time_us, genesis),
                "the statement does not match {flag}: it {verb} at {}, and does not prove that \
                 this is the last cut before {}. Ask for a statement with the same {flag}",
                match boundary.preface.cut(boundary.epoch).filter(|cut| cut.epoch() > 0) {
                    Some(cut) => time_text(cut.time_us()),
                    None => beginning(genesis).to_owned(),
                },
                time_text(time_us)
            );
        }
        if self.account.is_none() || self.from.is_none() || self.to.is_none() {
            say("note: give --account, --from and --to to check the account and the period");
        }
        Ok(())
    }
}

/// Names a network's epoch 0, which has no time.
fn beginning(genesis: &Genesis) -> &'static str {
    if genesis.predecessor.is_some() { "the network's restart" } else { "the genesis" }
}

/// The genesis of each part of a verified statement, with what the part proves.
type Parts<'a> = [(Arc<Genesis>, Proven<'a>)];

fn ends<T>(parts: &[T]) -> anyhow::Result<(&T, &T)> {
    parts.first().zip(parts.last()).context("the statement is empty")
}

/// Formats a verified statement as a table, as JSON or as CSV.
fn report(account: Address, parts: &Parts<'_>, format: Format) -> anyhow::Result<String> {
    let ((oldest, first), (newest, last)) = ends(parts)?;
    let hrp = newest.hrp();
    let end = |(cut, account): (&Cut, Account)| {
        let time = (cut.epoch() > 0).then(|| time_text(cut.time_us()));
        json!({
            "network": cut.header.network.to_string(),
            "epoch": cut.epoch().to_string(),
            "time": time,
            "balance": account.balance.to_string(),
            "header": cut.header.digest().to_hex()
        })
    };
    // The id of a reply is derived from the id of the payment that it answers.
    let all = || parts.iter().flat_map(|(_, part)| part.lines.iter().map(move |line| (part, line)));
    let by_reply: BTreeMap<_, _> = all()
        .filter_map(|(_, line)| match line.movement {
            Movement::Payment(signed) => Some(signed.payment.id()),
            Movement::Credit(_) | Movement::Void(_) => None,
        })
        .map(|id| (id.reply(), id))
        .collect();
    let line = |(part, line): (&Proven<'_>, &ProvenLine<'_>)| {
        let header = &part.closing.0.header;
        let (kind, credit) = match line.movement {
            // The account has made this payment, or received it from a key of the same shard.
            Movement::Payment(signed) => (
                if line.change <= 0 { "paid" } else { "received" },
                Some(Credit::of_payment(&signed.payment)),
            ),
            Movement::Credit(credit) if credit.adjustment().is_some() => {
                ("adjusted", Some(credit.clone()))
            }
            // The account is the shard's fee account, and has collected a cut's fees.
            Movement::Credit(credit) if credit.is_fees_of(header.shard) => {
                ("collected", Some(credit.clone()))
            }
            // The money comes from another shard or from an object, whose reply can return a
            // payment.
            Movement::Credit(credit) => {
                (if credit.is_reply() { "returned" } else { "received" }, Some(credit.clone()))
            }
            // A cut has used up one of the account's seqs without a payment.
            Movement::Void(_) => ("void", None),
        };
        let other = credit
            .as_ref()
            .map(|credit| if line.change < 0 { credit.payee } else { credit.payer }.to_bech32(hrp));
        let seq = match line.movement {
            Movement::Payment(signed) => signed.payment.seq,
            Movement::Credit(credit) => credit.seq,
            Movement::Void(seq) => *seq,
        };
        let fee = if kind == "paid" { part.fee.0 } else { 0 };
        let returns = credit.as_ref().and_then(|credit| by_reply.get(&credit.payment));
        json!({
            "date": time_text(line.day_us).get(..10),
            "network": header.network.to_string(),
            "epoch": line.epoch.to_string(),
            "kind": kind,
            "counterparty": other,
            "amount": credit.as_ref().map(|credit| credit.amount.to_string()),
            "fee": fee.to_string(),
            "seq": seq.to_string(),
            "returns": returns.map(ToString::to_string),
            "change": line.change.to_string(),
            "balance": line.balance.to_string(),
            "id": credit.as_ref().map(|credit| credit.payment.to_string()),
            "memo": credit.as_ref().and_then(Credit::memo).map(hex::encode),
        })
    };
    let (account, opening, closing) =
        (account.to_bech32(hrp), end(first.opening), end(last.closing));
    let lines: Vec<Value> = all().map(line).collect();
    if format.json {
        return Ok(json!({
            "ok": true,
            "account": account,
            "opening": opening,
            "closing": closing,
            "lines": lines
        })
        .to_string());
    }
    let text = |value: &Value, field: &str| {
        value.get(field).and_then(Value::as_str).unwrap_or_default().to_owned()
    };
    if format.csv {
        const HEADER: &str =
            "date,epoch,kind,seq,counterparty,amount,fee,change,balance,id,returns,memo,network";
        let [first, last] = [("opening", &opening), ("closing", &closing)].map(|(kind, end)| {
            json!({
                "date": text(end, "time").get(..10),
                "network": text(end, "network"),
                "epoch": text(end, "epoch"),
                "kind": kind,
                "balance": text(end, "balance"),
            })
        });
        // No cell needs quotes, because memos are in hex and there is no other free text.
        let rows =
            [&first].into_iter().chain(&lines).chain([&last]).map(|row| {
                Vec::from_iter(HEADER.split(',').map(|column| text(row, column))).join(",")
            });
        return Ok(format!("{HEADER}\n{}", Vec::from_iter(rows).join("\n")));
    }
    let balance = |end: &Value, genesis| {
        let time = end.get("time").and_then(Value::as_str).unwrap_or(beginning(genesis));
        format!("{} at {time} (epoch {})", text(end, "balance"), text(end, "epoch"))
    };
    let cells = |line: &Value| {
        let mut cells = COLUMNS.map(|column| text(line, column));
        if let ([_, epoch, ..], [_, _, ..]) = (&mut cells, parts) {
            *epoch += &format!(" of network {}", text(line, "network"));
        }
        cells
    };
    const COLUMNS: [&str; 7] = ["date", "epoch", "kind", "change", "balance", "counterparty", "id"];
    let rows = lines.iter().map(cells);
    let listed = if lines.is_empty() {
        "no payments\n".to_owned()
    } else {
        columns(&Vec::from_iter([COLUMNS.map(str::to_owned)].into_iter().chain(rows)))
    };
    Ok(format!(
        "statement of {account}\nopening balance {}\n\n{listed}\nclosing balance {}\nverified: \
         these are all its payments between these two times",
        balance(&opening, oldest),
        balance(&closing, newest)
    ))
}
