//! The request ids of commands, which make it safe to repeat a command.
//!
//! A user can name an id with `--id`, and then nothing needs to be stored. Otherwise the command
//! makes one, and writes it to `open/<id>` in the wallet's directory before it signs. The id stays
//! *open* there until a command has printed its answer. A command with the same
//! [terms](Record::terms) continues an open id, and no other command ever uses it.
//!
//! A running command holds a lock on its id's file. So two equal commands that run at once are two
//! requests, just as they would be one after the other.

use crate::network::Network;
use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, Reported, say};
use smt_base::version::{Format, FormatError, Version, optional};
use smt_types::{Address, RequestId};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

const FORMAT: Format = Format::new("open id", 1);

/// How the terms of a call begin.
pub const CALL: &str = "call ";

/// The flags that choose a command's request id.
#[derive(Clone, Debug, Default, Args)]
#[group(skip)]
pub struct Once {
    /// An id from `wallet new-id`. All commands with this id take effect at most once [default: a
    /// new id, or that of the same command if it has not printed an answer]
    #[arg(long, value_name = "UUID", conflicts_with = "again")]
    pub id: Option<String>,
    /// Use a new id, even if the same command has not printed an answer. Both may then take effect
    #[arg(long)]
    pub again: bool,
}

impl Once {
    /// Returns the id that the user has named, if any.
    ///
    /// # Errors
    /// `invalid_terms`.
    pub fn named(&self) -> Result<Option<RequestId>, Failure> {
        self.id.as_deref().map(parse).transpose()
    }

    /// Marks `failure` as unfinished if it occurred before the command could look up its id, and an
    /// earlier command may have signed under that id. An endpoint can provoke such a failure at
    /// will, so it must not look final.
    ///
    /// The terms are not fully known that early, so any open id whose terms begin with `start`
    /// counts, and so does one that cannot be read.
    #[must_use]
    pub fn guard(&self, wallet_dir: &Path, start: &str, failure: Failure) -> Failure {
        let is_judged = failure.exit != Exit::Failed || failure.fields.contains_key("final");
        let is_open = || {
            let open = stored(wallet_dir).ok();
            open.is_none_or(|open| open.iter().any(|(_, open)| open.terms.starts_with(start)))
        };
        if !is_judged && (self.id.is_some() || is_open()) { unsettled(failure) } else { failure }
    }
}

/// Parses a request id from the command line.
///
/// # Errors
/// `invalid_terms`.
pub fn parse(text: &str) -> Result<RequestId, Failure> {
    text.parse().map_err(|error| {
        let text = format!("{error}. `smt-node wallet new-id` makes one");
        Failure::text(Exit::Failed, "invalid_terms", text).with("final", true)
    })
}

/// Marks a failure before signing as unfinished, because an earlier command may have signed.
#[must_use]
pub fn unsettled(mut failure: Failure) -> Failure {
    failure.message.push_str("\nthis command has sent nothing, but an earlier one may have");
    failure.exit = Exit::Unfinished;
    failure.with("final", false)
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Record {
    version: Version<{ FORMAT.version }>,
    genesis_hash: String,
    signer: String,
    /// What the command does, as a line for people. Two commands are equal if these lines are.
    terms: String,
}

/// Returns the open ids of `signer` with their terms, newest first. They include those from before
/// a restart of the network, because a new id could pay a second time.
///
/// # Errors
/// An id's file cannot be read, so it might have any terms.
pub fn open_ids(network: &Network, signer: &Address) -> Result<Vec<(RequestId, String)>, Failure> {
    let hashes: Vec<_> = network.lineage().map(|hash| hash.to_hex()).collect();
    let signer = network.show(signer);
    let mut open = stored(network.wallet_dir())?;
    open.retain(|(_, record)| record.signer == signer && hashes.contains(&record.genesis_hash));
    open.sort_by_key(|(id, _)| std::cmp::Reverse(*id));
    Ok(open.into_iter().map(|(id, record)| (id, record.terms)).collect())
}

fn stored(wallet_dir: &Path) -> Result<Vec<(RequestId, Record)>, Failure> {
    let (dir, mut open) = (wallet_dir.join("open"), Vec::new());
    for path in durable::list(&dir).map_err(|error| Failure::file(&dir, &error))? {
        let Ok(id) = durable::name_of(&path).parse() else { continue };
        // The file is gone if another command has just closed the id.
        match optional(FORMAT.json(&path)) {
            Err(FormatError::Invalid(..)) => {
                let advice = "cancel the id in its name, then delete it";
                let text = format!("{} is damaged; {advice}", path.display());
                return Err(Failure::text(Exit::Unfinished, "damaged", text));
            }
            record => open.extend(record?.map(|record| (id, record))),
        }
    }
    Ok(open)
}

/// The id under which a command signs.
#[derive(Debug)]
pub struct Request {
    /// The id.
    pub id: RequestId,
    /// Whether this command has made the id, so that no other can have signed under it.
    pub is_new: bool,
    /// The path and the lock of the id's file, if the id is open.
    file: Option<(PathBuf, File)>,
}

impl Request {
    /// Uses an id that the user has named, and so needs no file.
    #[must_use]
    pub fn named(id: RequestId) -> Request {
        Request { id, is_new: false, file: None }
    }

    /// Chooses the id for a command of `signer` with these `terms`: the one that `once` names, or
    /// an open one, or else one from `new_id`, which is stored before this returns.
    ///
    /// # Errors
    /// `invalid_terms`. Without a named id, also if the open ids cannot be read or written.
    pub fn begin(
        network: &Network,
        signer: &Address,
        terms: String,
        once: &Once,
        new_id: impl FnOnce() -> RequestId,
    ) -> Result<Request, Failure> {
        let (named, dir) = (once.named()?, network.wallet_dir().join("open"));
        let earlier = open_ids(network, signer)
            .or_else(|failure| named.map(|_| Vec::new()).ok_or(failure))?
            .into_iter()
            .filter(|(id, stored)| *stored == terms && named.is_none_or(|named| named == *id))
            .find_map(|(id, _)| Request::try_lock(&dir, id));
        match (earlier, named) {
            (Some(earlier), _) if once.again => {
                say(&format!("warning: the earlier id {} has no answer", earlier.id));
                earlier.note()?;
            }
            (Some(earlier), _) => return Ok(earlier),
            (None, Some(id)) => return Ok(Request::named(id)),
            (None, None) => {}
        }
        let (genesis_hash, signer) = (network.hash().to_hex(), network.show(signer));
        let record = Record { version: Version::default(), genesis_hash, signer, terms };
        Request::store(&dir, new_id(), &record).map_err(|error| {
            let text = format!("cannot store an id in {}: {error}; give --id", dir.display());
            Failure::text(Exit::Failed, "file", text)
        })
    }

    /// Locks an open id. Returns `None` if another command is using it, or has just closed it.
    fn try_lock(dir: &Path, id: RequestId) -> Option<Request> {
        let path = dir.join(id.to_string());
        let lock =
            File::open(&path).ok().filter(|file| file.try_lock().is_ok() && path.exists())?;
        Some(Request { id, is_new: false, file: Some((path, lock)) })
    }

    /// Stores a new id. Its file is locked before it gets its name, so no other command takes it.
    fn store(dir: &Path, id: RequestId, record: &Record) -> io::Result<Request> {
        let (path, draft) = (dir.join(id.to_string()), dir.join(format!("{id}.new")));
        durable::make_dir(dir)?;
        durable::create(&draft, &serde_json::to_vec(record)?)?;
        let lock = File::open(&draft)?;
        lock.lock()?;
        fs::rename(&draft, &path)?;
        durable::sync_dir(dir)?;
        Ok(Request { id, is_new: true, file: Some((path, lock)) })
    }

    /// Returns the path of the id's file, if the id is open.
    #[must_use]
    pub fn path(&self) -> Option<&Path> {
        self.file.as_ref().map(|(path, _)| path.as_path())
    }

    /// Adds the id to a report, and closes the id once the report is printed.
    #[must_use]
    pub fn answered(self, mut report: Report) -> Report {
        if let Some(fields) = report.json.as_object_mut() {
            fields.insert("request_id".into(), self.id.to_string().into());
        }
        Report { reported: Some(Box::new(self)), ..report }
    }

    /// Finishes the failure of a command that has this id. The request is over if the field `final`
    /// is set, or if the id is new and `signed` is not set. Otherwise the command is unfinished,
    /// and `advice` tells the user what to do besides repeating it.
    #[must_use]
    pub fn failed(self, failure: Failure, advice: &str) -> Failure {
        let is_set = |name| failure.fields.get(name) == Some(&Value::Bool(true));
        let (is_final, is_unused) = (is_set("final"), self.is_new && !is_set("signed"));
        let mut failure = failure.with("request_id", self.id.to_string()).with("final", is_final);
        if is_final || is_unused {
            failure.message.push_str(if is_final { "" } else { "; nothing was signed" });
            failure.reported = Some(Box::new(self));
        } else {
            let id = self.id;
            let repeat = if failure.kind == "revoked" { "" } else { ": repeat the command" };
            failure.message += &format!("\nid {id} is still open{repeat}. {advice}");
            failure.exit = Exit::Unfinished;
        }
        failure
    }
}

impl Reported for Request {
    /// Closes the id, so that the next equal command gets a new one.
    fn note(&self) -> Result<(), Failure> {
        let Some(path) = self.path() else { return Ok(()) };
        let closed =
            fs::remove_file(path).and_then(|()| path.parent().map_or(Ok(()), durable::sync_dir));
        closed.map_err(|error| Failure::file(path, &error))
    }
}
