//! The command line of `smt-node light`, the light client.
//!
//! A proof file holds a recursive proof of the network's state, which consists of one header for
//! each shard. The proof shows that the sums of money that the shards have sent and received add
//! up. The headers can differ in age, so the proof also states the time of the oldest header. The
//! sums are only known to be right up to that time.
//!
//! The file can also hold a [path](smt_verify::Path) from the proven root to an account, a payment
//! or an entry of an object's state. A path can include a *link*, which proves that the shard's
//! state [continues](smt_verify::Path::follows) the state in an earlier file.

use super::fetch::{Fetch, fetch};
use super::file::{path_of, read, refused};
use super::snarkjs;
use crate::wallet::choice::Choice;
use crate::wallet::cli::Common;
use crate::wallet::cli::parse_digest;
use ark_serialize::CanonicalDeserialize as _;
use clap::{Args, Subcommand};
use serde_json::{Value, json};
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, duration, finish};
use smt_genesis::{LightKey, Trust};
use smt_types::address::Hrp;
use smt_types::genesis::{MAX_GENESIS_BYTES, VERIFYING_KEY_BYTES, VerifyingKeys};
use smt_types::{Address, Digest, NetworkId, NetworkKind};
use smt_verify::{
    Account, AuditError, LinkError, MaxGap, ObjectEntry, Payment, ProofFile, Refused, Shown,
    Turnover, Verified,
};
use smt_wallet::network::Network;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Fetch proofs of a network's state and check them offline.
///
/// Exit codes: 0 the proof is valid; 1 it is not, with the reason; 2 wrong command line.
#[derive(Debug, Args)]
pub struct LightCommand {
    /// The network, the node and the form of the output.
    #[command(flatten)]
    common: Common,
    /// What to do.
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Check a proof file against a genesis hash, offline
    Verify(Verify),
    /// Fetch a node's newest proof, optionally with an account, a payment or a value in a shared
    /// object
    Fetch(Fetch),
    /// Check offline that an account has lost no more between two proofs than it has paid.
    ///
    /// You need an earlier and a later proof file of the account, and one file for each payment
    /// that it has made in between. Fetch the later file --after the earlier one, and the payments
    /// --after the later one
    Audit(Audit),
    /// Convert a proof to proof.json, public.json and verification_key.json for snarkjs
    Export(Export),
}

#[derive(Debug, Args)]
struct Verify {
    /// The proof file
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Also require that the file continues this earlier file of the same shard: no payment or
    /// operation of the earlier state is missing, and the committee descends from the earlier one.
    /// The file must have been fetched with the same flag
    #[arg(long, value_name = "OLD")]
    after: Option<PathBuf>,
    /// The genesis hash, from a source you trust [default: that of the chosen network]
    #[arg(long, value_name = "HASH", value_parser = parse_digest)]
    genesis: Option<Digest>,
    /// Which key proofs are checked with.
    #[command(flatten)]
    kind: Kind,
    /// How far apart a file's dates may be.
    #[command(flatten)]
    gap: Gap,
}

#[derive(Debug, Args)]
struct Audit {
    /// The account's earlier and later proof files and those of the payments that it has made in
    /// between, in any order
    #[arg(value_name = "FILE", num_args = 2..)]
    files: Vec<PathBuf>,
    /// The network's genesis file, which states the fee of each payment. It may come from anybody,
    /// because it is checked against the genesis hash. You need it only with --key or
    /// --development, where fees would otherwise count as lost money
    #[arg(long, value_name = "FILE")]
    genesis_file: Option<PathBuf>,
    /// The genesis hash, from a source you trust [default: that of the chosen network]
    #[arg(long, value_name = "HASH", value_parser = parse_digest)]
    genesis: Option<Digest>,
    /// Which key proofs are checked with.
    #[command(flatten)]
    kind: Kind,
    /// How far apart a file's dates may be.
    #[command(flatten)]
    gap: Gap,
}

#[derive(Debug, Args)]
struct Gap {
    /// Accept a file whose shard's header is up to this much newer than the proof's oldest header,
    /// such as 10m. The sums of money are only as recent as the oldest header [default: 60s, or 30m
    /// above nine shards; at least ten epochs of a pinned network]
    #[arg(long, value_name = "DURATION|any", value_parser = parse_gap)]
    max_gap: Option<MaxGap>,
}

fn parse_gap(text: &str) -> Result<MaxGap, humantime::DurationError> {
    if text == "any" {
        return Ok(MaxGap::ANY);
    }
    Ok(u64::try_from(humantime::parse_duration(text)?.as_micros())
        .map_or(MaxGap::ANY, MaxGap::Micros))
}

#[derive(Debug, Args)]
struct Export {
    /// The proof file
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Directory for the new files
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Which key proofs are checked with.
    #[command(flatten)]
    kind: Kind,
}

/// The flags that choose the verifying key. The default is the key in the wallet's copy of the
/// genesis.
#[derive(Debug, Args)]
#[group(multiple = false)]
struct Kind {
    /// The network's light.key. It may come from anybody: it is checked against the genesis hash
    /// [default: the chosen network's key]
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Accept proofs of a development network without its own key. INSECURE: anybody can forge them
    #[arg(long)]
    development: bool,
}

/// The age, in seconds, from which the user is warned that a state is old. New proofs normally
/// appear within minutes.
const OLD_S: u64 = 3600;

/// The end of the year 9999, in microseconds since 1970. Later dates cannot be formatted.
const DATE_US_MAX: u64 = 253_402_300_799_000_000;

impl LightCommand {
    /// Runs the command and prints its outcome.
    pub fn run(self) -> ExitCode {
        let Common { choice, rpc, json } = self.common;
        let outcome = match &self.action {
            Action::Verify(flags) => verify(&choice, flags),
            Action::Fetch(flags) => fetch(&choice, rpc, flags),
            Action::Audit(flags) => audit(&choice, flags),
            Action::Export(flags) => export(&choice, flags),
        };
        finish(outcome, json).into()
    }
}

fn light_key(file: &Path) -> Result<LightKey, Failure> {
    let bytes = durable::read(file, 2 * VERIFYING_KEY_BYTES)
        .map_err(|error| Failure::file(file, &error))?;
    let other = || refused(format!("{}: this is no light.key of smt-node genesis", file.display()));
    LightKey::checked(&VerifyingKeys::split(&bytes).ok_or_else(other)?).map_err(refused)
}

/// A network's own verifying keys, or `None` for the built-in development keys.
type Key = Option<LightKey>;

impl Kind {
    /// Returns the verifying key that `--key` or `--development` selects. Without these flags,
    /// takes the key from the wallet's stored copy of the genesis, and returns that network too.
    /// The network is selected by the hash `genesis`, or else by `choice` (`--network` or the
    /// wallet's default).
    fn key(
        &self,
        choice: &Choice,
        genesis: Option<Digest>,
    ) -> Result<(Key, Option<Network>), Failure> {
        if self.key.is_some() || self.development {
            return Ok((self.key.as_deref().map(light_key).transpose()?, None));
        }
        let network = choice.pinned(
            genesis,
            "without a network, give the genesis hash and --key FILE or --development",
        )?;
        let key = network
            .genesis()
            .verifying_keys()
            .map(LightKey::checked)
            .transpose()
            .map_err(refused)?;
        if key.is_none() && !network.genesis().is_development() {
            return Err(refused("this network has no proofs: its genesis has no verifying key"));
        }
        Ok((key, Some(network)))
    }
}

struct Checker {
    genesis: Digest,
    key: Key,
    /// The fee of each payment, if the wallet has the genesis.
    fee: Option<u64>,
    /// How much newer the header in a file's path is allowed to be than the proof's oldest header.
    max_gap: MaxGap,
}

impl Checker {
    fn new(
        choice: &Choice,
        genesis: Option<Digest>,
        kind: &Kind,
        gap: &Gap,
    ) -> Result<Checker, Failure> {
        let (key, network) = kind.key(choice, genesis)?;
        let no_hash = || {
            Failure::text(Exit::Usage, "no_genesis", "--key and --development need --genesis HASH")
        };
        // The default gap is at least ten epochs. 0 means that their length is unknown.
        let epoch_ms = network.as_ref().map_or(0, |network| network.genesis().epoch_ms);
        Ok(Checker {
            genesis: network
                .as_ref()
                .map(|network| network.hash())
                .or(genesis)
                .ok_or_else(no_hash)?,
            key,
            fee: network.map(|network| network.fee().0),
            max_gap: gap.max_gap.unwrap_or(MaxGap::Usual { epoch_ms }),
        })
    }

    fn verify(&self, bytes: &[u8]) -> Result<Verified, String> {
        let verified = match &self.key {
            None => smt_verify::verify_development_within(bytes, &self.genesis.0, self.max_gap),
            Some(key) => key.verify_within(bytes, &self.genesis, self.max_gap),
        };
        verified.map_err(|error| match error {
            Refused::Gap { time_us, oldest_us, max_us } => format!(
                "the header of the file's shard ({}) is more than {} newer than the proof's \
                 oldest header ({}), and the sums of money are only as recent as that. Another \
                 shard may have stopped, or the prover has kept an old header. Fetch a newer \
                 file, or allow the gap with --max-gap DURATION or --max-gap any",
                Date::of(time_us).text,
                duration(Duration::from_micros(max_us)),
                Date::of(oldest_us).text
            ),
            error => error.to_string(),
        })
    }

    /// Verifies a file that must contain a path. Returns the path and the time of the proof's
    /// oldest header, in microseconds.
    fn path(&self, file: &Path) -> Result<(smt_verify::Path, u64), Failure> {
        let verified = self
            .verify(&read(file)?)
            .map_err(|error| refused(format!("{}: {error}", file.display())))?;
        Ok((path_of(file, verified.path)?, verified.state.oldest_us))
    }

    /// Returns who could forge proofs under this key, and so has to be trusted.
    fn trust(&self) -> Trust {
        self.key.as_ref().map_or(Trust::Everybody, |key| key.trust)
    }

    /// Formats an address with the prefix of the network that `path` belongs to.
    fn address(&self, path: &smt_verify::Path, address: &[u8; 32]) -> String {
        let hrp = match NetworkKind::of_number(NetworkId(path.header.network)) {
            // The built-in keys are used by development networks only, and those never have a key
            // of their own.
            _ if self.key.is_none() => Hrp::Dev,
            NetworkKind::Test => Hrp::Test,
            NetworkKind::Value | NetworkKind::Development => Hrp::Main,
        };
        Address(*address).to_bech32(hrp)
    }

    /// Returns a description of what a path proves, and the name and value of its JSON field.
    fn describe(&self, path: &smt_verify::Path) -> (String, &'static str, Value) {
        match &path.shown {
            Shown::Account(Account { address, epoch, entry }) => {
                let address = self.address(path, address);
                let (balance, next_seq) = entry.unwrap_or_default();
                let human = match entry {
                    Some(_) => format!(
                        "{address} has {balance}, next seq {next_seq}, in epoch {epoch} of its \
                         shard"
                    ),
                    None => {
                        format!("{address} had received no payment by epoch {epoch} of its shard")
                    }
                };
                let json = json!({
                    "address": address, "epoch": epoch.to_string(), "exists": entry.is_some(),
                    "balance": balance.to_string(), "next_seq": next_seq.to_string(),
                });
                (human, "account", json)
            }
            Shown::Payment(Payment { id, payer, seq, payee, amount, epoch }) => {
                let [payer, payee] = [payer, payee].map(|address| self.address(path, address));
                let id = Digest(*id).to_hex();
                let human = format!(
                    "payment {id}: {payer} paid {amount} to {payee} with seq {seq}; in the cut of \
                     epoch {epoch} of the payer's shard"
                );
                let json = json!({
                    "id": id, "payer": payer, "seq": seq.to_string(), "payee": payee,
                    "amount": amount.to_string(),
                    "epoch": epoch.to_string(),
                });
                (human, "payment", json)
            }
            Shown::Object(ObjectEntry { object, epoch, key, value }) => {
                let object = self.address(path, object);
                let human = match value {
                    Some(value) => {
                        format!(
                            "object {object} had {} under {} in epoch {epoch} of its shard",
                            text(value),
                            text(key)
                        )
                    }
                    None => format!(
                        "object {object} had nothing under {} in epoch {epoch} of its shard",
                        text(key)
                    ),
                };
                let json = json!({
                    "object": object, "epoch": epoch.to_string(), "key": hex::encode(key),
                    "value": value.as_ref().map(hex::encode),
                });
                (human, "object", json)
            }
        }
    }
}

/// Builds the report about a proof, with a line that says whom the user has to trust not to have
/// forged it.
fn report_with_trust(trust: Trust, human: String, mut json: Value) -> Report {
    if let Some(json) = json.as_object_mut() {
        json.insert("trust".to_owned(), trust.as_str().into());
        json.insert("forgeable".to_owned(), (trust == Trust::Everybody).into());
    }
    Report::new(format!("{human}\n{trust}"), json)
}

/// Formats bytes of an object's state as quoted text if they are UTF-8, and as hex otherwise.
fn text(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| hex::encode(bytes), |text| format!("{text:?}"))
}

fn verify(choice: &Choice, flags: &Verify) -> Result<Report, Failure> {
    let checker = Checker::new(choice, flags.genesis, &flags.kind, &flags.gap)?;
    let bytes = read(&flags.file)?;
    let Verified { state, time_us, path } = checker.verify(&bytes).map_err(refused)?;
    let warning = age_warning(time_us, state.oldest_us);
    let mut lines = vec![format!("verified: a state of genesis {}", checker.genesis)];
    lines.extend(
        path.as_ref()
            .map(|path| format!("epoch {}: {}", path.header.epoch, Date::of(time_us).text)),
    );
    lines.push(format!("the oldest header: {}", Date::of(state.oldest_us).text));
    let root = Digest(state.global_root);
    lines.push(format!("declared supply {}, global root {root}", state.supply));
    let mut json = json!({
        "epochs": state.epochs.to_string(), "oldest_us": state.oldest_us.to_string(),
        "time_us": time_us.to_string(),
        "supply": state.supply.to_string(), "global_root": Digest(state.global_root).to_hex(),
        "genesis_hash": checker.genesis.to_hex(), "bytes": bytes.len(), "old": warning.is_some(),
    });
    let mut add = |text: String, name: &str, fields: Value| {
        lines.push(text);
        if let Some(json) = json.as_object_mut() {
            json.insert(name.to_owned(), fields);
        }
    };
    if let Some(path) = &path {
        let (text, name, fields) = checker.describe(path);
        add(text, name, fields);
    }
    if let Some(old) = &flags.after {
        let (earlier, _) = checker.path(old)?;
        let [name, old] = [&flags.file, old].map(|file| file.display());
        let unlinked = |error| refused(format!("{name} does not continue {old}: {error}"));
        path_of(&flags.file, path)?.follows(&earlier).map_err(unlinked)?;
        let epoch = earlier.header.epoch;
        add(
            format!("continues {old}, of epoch {epoch}"),
            "after",
            json!({ "epoch": epoch.to_string() }),
        );
    }
    lines.extend(warning.map(str::to_owned));
    Ok(report_with_trust(checker.trust(), lines.join("\n"), json))
}

fn age_warning(time_us: u64, oldest_us: u64) -> Option<&'static str> {
    let sums = "the oldest header is old, and the sums of money are only as recent as it";
    Date::of(time_us).warning.or(Date::of(oldest_us).warning.and(Some(sums)))
}

struct Date {
    text: String,
    /// A warning if the time is old, or is that of the genesis.
    warning: Option<&'static str>,
}

impl Date {
    /// Formats a time in microseconds since 1970. The time 0 stands for the genesis.
    fn of(time_us: u64) -> Date {
        let old = "this state is old and may have changed since";
        if time_us == 0 {
            return Date { text: "at genesis".to_owned(), warning: Some(old) };
        }
        let at = UNIX_EPOCH
            .checked_add(Duration::from_micros(time_us.min(DATE_US_MAX)))
            .unwrap_or(UNIX_EPOCH);
        let date = humantime::format_rfc3339_seconds(at);
        match SystemTime::now().duration_since(at) {
            Ok(age) => Date {
                text: format!("{date}, {} ago", duration(age)),
                warning: (age.as_secs() >= OLD_S).then_some(old),
            },
            Err(ahead) => Date {
                text: format!(
                    "{date}, {} ahead of this machine's clock",
                    duration(ahead.duration())
                ),
                warning: None,
            },
        }
    }
}

/// Runs `light audit`: checks that an account's balance has fallen by no more than its own payments
/// and their fees explain.
///
/// Exactly two of the files must prove the account, at the start and at the end of the period. The
/// others must prove the payments that the account has made in between.
fn audit(choice: &Choice, flags: &Audit) -> Result<Report, Failure> {
    let checker = Checker::new(choice, flags.genesis, &flags.kind, &flags.gap)?;
    let (mut accounts, mut payments) = (Vec::new(), Vec::new());
    for file in &flags.files {
        let (path, oldest_us) = checker.path(file)?;
        match path.shown {
            Shown::Account(account) => accounts.push((account, path, oldest_us)),
            Shown::Payment(payment) => payments.push((payment, file, path)),
            Shown::Object(_) => {
                return Err(refused(format!(
                    "{} proves neither an account nor a payment",
                    file.display()
                )));
            }
        }
    }
    accounts.sort_by_key(|(account, ..)| account.epoch);
    // Each of the two is a tuple of the account, its path, and the time of its proof's oldest
    // header.
    let [before, after] = accounts.as_slice() else {
        return Err(refused(format!("expected two files of the account, got {}", accounts.len())));
    };
    for (payment, file, path) in &payments {
        let (name, seq) = (file.display(), payment.seq);
        if payment.payer != after.0.address {
            return Err(refused(format!(
                "{name} shows a payment that this account has not made; leave it out"
            )));
        }
        // Give advice if the file was merely fetched without the link, or too early. The audit
        // below reports any other problem with the link.
        if let Err(LinkError::Missing(_) | LinkError::Older { .. }) = path.follows(&after.1) {
            let advice = "fetch it again with --after and that file";
            return Err(refused(format!(
                "{name}, of seq {seq}, is not linked to the account's later file; {advice}"
            )));
        }
    }
    payments.sort_by_key(|(payment, ..)| payment.seq);
    // Drop a second file for the same payment, but only if its link is valid, so that the audit
    // still sees any invalid link.
    payments.dedup_by(|(one, _, path), (other, ..)| one == other && path.follows(&after.1).is_ok());
    let payments: Vec<_> = payments.into_iter().map(|(.., path)| path).collect();
    let fee = flags
        .genesis_file
        .as_deref()
        .map(|file| fee_of(file, checker.genesis))
        .transpose()?
        .or(checker.fee);
    let explained = |error| match error {
        // The account has lost more than it has paid, which unknown fees could explain.
        AuditError::Balance if fee.is_none() => {
            refused(format!("{error}. If the network charges fees, add --genesis-file"))
        }
        error => refused(error),
    };
    let Turnover { paid, fees, received } =
        smt_verify::audit(&before.1, &after.1, &payments, fee.unwrap_or(0)).map_err(explained)?;
    let in_fees = if fees > 0 { format!(" and {fees} in fees") } else { String::new() };
    let (address, count) = (checker.address(&after.1, &after.0.address), payments.len());
    let warning = age_warning(after.1.header.time_us, after.2);
    let [(start, before), (end, after)] = [before, after].map(|(account, path, oldest_us)| {
        let (balance, epoch, time_us) =
            (account.entry.unwrap_or_default().0, account.epoch, path.header.time_us);
        let [date, oldest] = [time_us, *oldest_us].map(|time_us| Date::of(time_us).text);
        let json = json!({
            "epoch": epoch.to_string(), "balance": balance.to_string(),
            "time_us": time_us.to_string(),
            "oldest_us": oldest_us.to_string(),
        });
        (
            format!(
                "{balance} in epoch {epoch} of its shard ({date}; the oldest header: {oldest})"
            ),
            json,
        )
    });
    let mut lines = vec![
        format!("verified: {address} had {start}"),
        format!("and {end}:"),
        format!(
            "it paid {paid} in {count} of its own payments{in_fees}, so it must have received \
             {received}; no file shows from whom"
        ),
    ];
    lines.extend(warning.map(str::to_owned));
    let json = json!({
        "address": address, "payments": count, "paid": paid.to_string(),
        "received": received.to_string(),
        "fees": fee.map(|_| fees.to_string()),
        "before": before, "after": after, "old": warning.is_some(),
    });
    Ok(report_with_trust(checker.trust(), lines.join("\n"), json))
}

/// Reads the fee per payment from a genesis file, which must have this hash.
fn fee_of(file: &Path, hash: Digest) -> Result<u64, Failure> {
    let bytes =
        durable::read(file, MAX_GENESIS_BYTES).map_err(|error| Failure::file(file, &error))?;
    Ok(smt_wallet::network::read_genesis(&bytes, Some(hash))?.0.limits.fee().0)
}

/// Runs `light export`: writes a file's Groth16 proof, its public input and the verifying key as
/// JSON for snarkjs, an independent verifier. The proof is not verified here, and any path is left
/// out.
fn export(choice: &Choice, flags: &Export) -> Result<Report, Failure> {
    let bytes = read(&flags.file)?;
    let bundle = bytes.get(..smt_verify::PROOF_FILE_BYTES).unwrap_or(&bytes);
    let proven = ProofFile::from_bytes(bundle).map_err(|_| refused("this is no proof file"))?;
    // The file states the hash of its network's verifying keys. Find the keys with that hash, and
    // take the one that verifies proofs of the top triangle.
    let keys = &proven.state.keys;
    let top = match flags.kind.key(choice, None)?.0 {
        Some(key) => (key.hash.as_bytes() == keys).then(|| (*key.bytes.top(), key.trust)),
        None => smt_verify::top_circuit(keys).map(|circuit| (*circuit.key, Trust::Everybody)),
    };
    let (key, trust) = top.ok_or_else(|| {
        refused("the proof needs another key: use --key with the network's light.key")
    })?;
    let proof = ark_groth16::Proof::deserialize_compressed(proven.proof.as_slice());
    let (proof, claim) =
        proof.ok().zip(proven.claim().ok()).ok_or_else(|| refused("this is no proof file"))?;
    let key = ark_groth16::VerifyingKey::deserialize_compressed(key.as_slice()).map_err(refused)?;
    durable::make_dir(&flags.out).map_err(|error| Failure::file(&flags.out, &error))?;
    for (name, value) in snarkjs::files(&proof, claim, &key) {
        let file = flags.out.join(name);
        durable::replace(&file, value.to_string().as_bytes())
            .map_err(|error| Failure::file(&file, &error))?;
    }
    let human = format!(
        "written to {0}; check with: snarkjs groth16 verify {0}/verification_key.json \
         {0}/public.json {0}/proof.json",
        flags.out.display()
    );
    Ok(report_with_trust(trust, human, json!({ "out": flags.out.display().to_string() })))
}
