//! `smt-node light fetch`: assembles a proof file from a node's answers. It does not verify the
//! proof, which is left to `light verify`.
//!
//! Behind the proof, a file can hold a [path](smt_verify::Path). With `--after`, a link to the
//! earlier file is inserted between the two.

use super::file::{path_of, read, refused};
use crate::object::cli::Signer;
use crate::wallet::choice::Choice;
use crate::wallet::cli::parse_digest;
use crate::wallet::commands::account_of;
use clap::Args;
use serde_json::json;
use smt_api::convert::address_text;
use smt_api::schema::{ByAddress, ById, Empty, LinkQuery, ObjectProofQuery};
use smt_api::wire::{AddressText, Decimal, Hex32, HexBytes};
use smt_api::{Client, ClientError, methods};
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, one_line};
use smt_client::EndpointUrl;
use smt_types::address::Hrp;
use smt_types::{Address, Digest, ShardAddress};
use smt_verify::{Header, PROOF_FILE_BYTES, ProofFile, Shown, State};
use smt_wallet::keyring::Keyring;
use std::path::{Path, PathBuf};

#[derive(Debug, Args)]
pub(super) struct Fetch {
    /// Include this account in the proof file: the name of a key, or an address
    #[arg(long, value_name = "NAME|ADDRESS")]
    account: Option<String>,
    /// Include this payment in the proof file
    #[arg(long, value_name = "ID", value_parser = parse_digest, conflicts_with = "account")]
    payment: Option<Digest>,
    /// Include a value in the state of this shared object in the proof file
    #[arg(
        long,
        value_name = "ADDRESS",
        requires = "entry",
        conflicts_with_all = ["account", "payment"]
    )]
    object: Option<String>,
    /// The key of the object's value, as text
    #[arg(long, value_name = "TEXT", requires = "object", group = "entry")]
    key: Option<String>,
    /// The key of the object's value in hex, as `object state --json` lists it for a program's
    /// fields and rows
    #[arg(
        long,
        value_name = "HEX",
        requires = "object",
        group = "entry",
        value_parser = |text: &str| hex::decode(text).map(HexBytes)
    )]
    key_hex: Option<HexBytes>,
    /// Include a link to this earlier file of the same shard, for `light verify --after` and
    /// `light audit`. By default, the new file covers the same account, payment or value as the
    /// earlier one
    #[arg(long, value_name = "OLD")]
    after: Option<PathBuf>,
    /// File to write
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    #[command(flatten, next_help_heading = "The owner's key, for an object on a closed network")]
    signer: Signer,
}

/// The account, payment or value that a proof file is about.
enum Subject {
    Account(AddressText),
    Payment(Hex32),
    Value(ObjectProofQuery),
}

fn failed(error: ClientError) -> Failure {
    match error {
        // Its own text would end with a second kind.
        ClientError::Rpc(error) => {
            Failure::text(Exit::Failed, "not_fetched", one_line(&error.message))
        }
        error => Failure::new(Exit::Failed, "not_fetched", &error),
    }
}

fn invalid(error: impl std::fmt::Display) -> Failure {
    Failure::text(Exit::Failed, "not_fetched", format!("the node's answer is invalid: {error}"))
}

fn prefix(client: &Client) -> Result<Hrp, Failure> {
    let prefix = client.call::<methods::GetNodeInfo>(&Empty {}).map_err(failed)?.address_prefix;
    Hrp::parse(&prefix).ok_or_else(|| invalid("it has an unknown address prefix"))
}

fn keyring(choice: &Choice, client: &Client) -> Result<Keyring, Failure> {
    let level = client.call::<methods::GetNodeInfo>(&Empty {}).map_err(failed)?.level;
    Ok(Keyring { wallet_dir: choice.dir()?, hrp: prefix(client)?, level: Some(level) })
}

impl Subject {
    /// Returns the subject that the flags name, or `None` if they name none.
    fn of_flags(
        choice: &Choice,
        flags: &Fetch,
        client: &Client,
    ) -> Result<Option<Subject>, Failure> {
        let value = flags
            .object
            .clone()
            .zip(flags.key.clone().map(|key| key.into_bytes().into()).or(flags.key_hex.clone()));
        let value = value.map(|(object, key)| ObjectProofQuery { object: object.into(), key });
        let account = match &flags.account {
            Some(name) if Address::parse(name).is_err() => {
                let keyring = keyring(choice, client)?;
                Some(address_text(&account_of(&keyring, name)?, keyring.hrp))
            }
            address => address.clone().map(AddressText),
        };
        let payment = flags.payment.map(|id| Subject::Payment(Hex32(id.0)));
        Ok(account.map(Subject::Account).or(payment).or(value.map(Subject::Value)))
    }

    /// Returns the subject of an earlier file, given what its path proves (`shown`), so that the
    /// same subject can be fetched again.
    fn of_file(shown: &Shown, client: &Client) -> Result<Subject, Failure> {
        let hrp = prefix(client)?;
        Ok(match shown {
            Shown::Account(account) => {
                Subject::Account(address_text(&Address(account.address), hrp))
            }
            Shown::Payment(payment) => Subject::Payment(Hex32(payment.id)),
            Shown::Object(entry) => Subject::Value(ObjectProofQuery {
                object: address_text(&Address(entry.object), hrp),
                key: entry.key.clone().into(),
            }),
        })
    }

    fn fetch(self, client: &Client) -> Result<Vec<u8>, Failure> {
        // A reply's field `light` is a whole proof file: the proof followed by the path.
        let light = match self {
            Subject::Account(address) => {
                client.call::<methods::GetProof>(&ByAddress { address }).map(|reply| reply.light)
            }
            Subject::Payment(id) => {
                client.call::<methods::GetPaymentProof>(&ById { id }).map(|reply| Some(reply.light))
            }
            Subject::Value(query) => {
                client.call::<methods::GetObjectProof>(&query).map(|reply| reply.light)
            }
        };
        let none = || {
            Failure::text(
                Exit::Unfinished,
                "not_yet",
                "the node cannot prove this yet; try again later",
            )
        };
        Ok(light.map_err(failed)?.ok_or_else(none)?.0)
    }
}

/// Runs `light fetch`, and writes the proof file to `--out`.
pub(super) fn fetch(
    choice: &Choice,
    rpc: Option<EndpointUrl>,
    flags: &Fetch,
) -> Result<Report, Failure> {
    let earlier = flags.after.as_deref().map(earlier).transpose()?;
    if flags
        .after
        .as_ref()
        .is_some_and(|after| after.canonicalize().ok() == flags.out.canonicalize().ok())
    {
        let text = "--out names the earlier file, which is needed to verify the link; write to \
                    another file";
        return Err(Failure::text(Exit::Failed, "not_fetched", text));
    }
    let client = Client::new(choice.remote(rpc)?.url()?.clone());
    // Always request the global proof first, because its errors explain why a network has no proof.
    let newest = client.call::<methods::GetGlobalProof>(&Empty {}).map_err(failed)?;
    let subject = match (Subject::of_flags(choice, flags, &client)?, &earlier) {
        (None, Some(earlier)) => Some(Subject::of_file(&earlier.shown, &client)?),
        (subject, _) => subject,
    };
    // A closed network serves an object's state only to the object's owner, so log in there.
    if let Some(Subject::Value(_)) = subject {
        let info = client.call::<methods::GetNodeInfo>(&Empty {}).map_err(failed)?;
        if info.closed {
            let key = flags.signer.chosen().key(&keyring(choice, &client)?)?;
            client.log_in(&key, Digest(info.genesis_hash.0)).map_err(failed)?;
        }
    }
    let mut bytes = subject.map_or(Ok(newest.bundle.0), |subject| subject.fetch(&client))?;
    // Take the proven state from the fetched bytes, not from `newest`. A path is served by a
    // replica of the subject's shard, together with that replica's newest proof, which may differ
    // from this node's.
    let (state, path) = split(&bytes).map_err(invalid)?;
    if let Some(earlier) = earlier {
        let later = smt_verify::verify_path(path, &state.global_root).map_err(invalid)?;
        bytes.splice(
            PROOF_FILE_BYTES..PROOF_FILE_BYTES,
            link(&client, &earlier.header, &later.header)?,
        );
        // Check the path again, now with the link in front of it.
        drop(
            smt_verify::verify_path(split(&bytes).map_err(invalid)?.1, &state.global_root)
                .map_err(invalid)?,
        );
    }
    durable::replace(&flags.out, &bytes).map_err(|error| Failure::file(&flags.out, &error))?;
    let human = format!(
        "wrote {} bytes to {}, not yet checked; check them with smt-node light verify",
        bytes.len(),
        flags.out.display()
    );
    Ok(Report::new(
        human,
        json!({
            "epochs": state.epochs.to_string(), "oldest_us": state.oldest_us.to_string(),
            "bytes": bytes.len()
        }),
    ))
}

/// Splits a file into the state that it claims and the bytes that follow the proof.
fn split(file: &[u8]) -> Result<(State, &[u8]), smt_verify::Malformed> {
    let (proof, path) = file.split_at_checked(PROOF_FILE_BYTES).unwrap_or((file, &[]));
    Ok((ProofFile::from_bytes(proof)?.state, path))
}

/// Reads the path in the file that `--after` names, without verifying the file's proof.
fn earlier(file: &Path) -> Result<smt_verify::Path, Failure> {
    let bytes = read(file)?;
    let (state, path) =
        split(&bytes).map_err(|error| refused(format!("{} is {error}", file.display())))?;
    path_of(file, smt_verify::verify_path(path, &state.global_root).ok())
}

/// Fetches the link that proves that the header `later` continues `earlier`.
fn link(client: &Client, earlier: &Header, later: &Header) -> Result<Vec<u8>, Failure> {
    if !earlier.is_of_same_shard(later) {
        let text = "the earlier file is about another shard or network; only states of one shard \
                    can be linked";
        return Err(Failure::text(Exit::Failed, "not_fetched", text));
    }
    let (from, to) = (earlier.epoch, later.epoch);
    if to < from {
        let text = format!(
            "the node's proof has epoch {to} of the shard, and the earlier file has epoch {from}; \
             try again later"
        );
        return Err(Failure::text(Exit::Unfinished, "not_yet", text));
    }
    let shard =
        ShardAddress::new(later.level, later.index).ok_or_else(|| invalid("no such shard"))?;
    let query = LinkQuery { shard: shard.into(), from: Decimal(from), to: Decimal(to) };
    Ok(client.call::<methods::GetLink>(&query).map_err(failed)?.link.0)
}
