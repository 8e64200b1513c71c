//! The subcommands of `smt-node wallet` that manage keys: `new`, `phrase`, `recover` and `list`.

use super::accounts::NO_KEYS;
use super::context::{Context, hrp};
use crate::wallet::cli::{List, New, Recover, ShowPhrase};
use serde_json::json;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, say};
use smt_types::ShardAddress;
use smt_types::address::Hrp;
use smt_wallet::address_of;
use smt_wallet::defaults::only_key;
use smt_wallet::keystore::{Cost, KeyEntry, KeyName, Keystore, KeystoreError};
use smt_wallet::phrase::Phrase;
use smt_wallet::secret::{prompt_seed, read_seed, read_words};
use std::io::{self, IsTerminal as _};
use std::path::Path;

pub(super) fn new(context: &Context, flags: &New) -> Result<Report, Failure> {
    let keystore = Keystore::open(&context.dir)?;
    let (name, hrp) = (free_name(&keystore, flags.name.as_ref())?, hrp(context, &flags.prefix)?);
    let passphrase = flags.passphrase.ask_new(name.as_str())?;
    // `ROOT` contains every address, so without `--shard` the first phrase will do.
    let phrase = phrase_in(flags.shard.unwrap_or(ShardAddress::ROOT))?;
    // Write the phrase before storing the key, so that no key is left behind if the phrase's file
    // already exists.
    flags.phrase_out.as_deref().map(|path| write_phrase(&name, &phrase, path)).transpose()?;
    let entry = keystore.create_with_phrase(&name, &phrase, &passphrase, Cost::DEFAULT)?;
    if flags.phrase_out.is_none() && !show_phrase(&name, &phrase) {
        say(&format!("back the key up: `smt-node wallet phrase {name}` shows its recovery phrase"));
    }
    Ok(stored_report(
        &keystore,
        &entry,
        hrp,
        "without its passphrase, only the recovery phrase restores it",
    ))
}

/// Generates recovery phrases until one yields a key whose account is in `shard`. A search is
/// needed because an account's address determines its shard. On average, this takes as many tries
/// as there are shards.
fn phrase_in(shard: ShardAddress) -> Result<Phrase, Failure> {
    if shard.level() > 5 {
        say(&format!("searching for a key in shard {shard}, which can take minutes"));
    }
    loop {
        let phrase = Phrase::generate()?;
        // A phrase yields many numbered keys, and `wallet new` uses number 0.
        if shard.contains(&address_of(&phrase.key(0))) {
            return Ok(phrase);
        }
    }
}

pub(super) fn phrase(context: &Context, flags: &ShowPhrase) -> Result<Report, Failure> {
    let keystore = Keystore::open(&context.dir)?;
    let name = flags
        .name
        .as_ref()
        .map_or_else(|| only_key(&context.dir), |name| Ok(keystore.find(name)?))?
        .name;
    let phrase = keystore.phrase(&name, &flags.passphrase.ask(name.as_str())?)?;
    match &flags.out {
        Some(path) => write_phrase(&name, &phrase, path)?,
        None if show_phrase(&name, &phrase) => {}
        None => {
            let text = "a recovery phrase is shown only on a terminal, so that it reaches no log; \
                        use --out FILE";
            return Err(Failure::text(Exit::Usage, "no_terminal", text));
        }
    }
    Ok(Report::new("", json!({ "name": name.as_str() })))
}

/// Prints a recovery phrase, but only if standard error is a terminal, because anything else may be
/// a log. Returns whether it was printed.
fn show_phrase(name: &KeyName, phrase: &Phrase) -> bool {
    let is_terminal = io::stderr().is_terminal();
    if is_terminal {
        say(&format!(
            "Write down the recovery phrase of {name}. Anybody who knows these words can spend \
             the key's money.\n "
        ));
        say(&phrase.words());
        say(" ");
    }
    is_terminal
}

fn write_phrase(name: &KeyName, phrase: &Phrase, path: &Path) -> Result<(), Failure> {
    durable::create(path, phrase.words().as_bytes())
        .map_err(|error| Failure::file(path, &error))?;
    say(&format!(
        "the recovery phrase of {name} is in {}, unencrypted; move it to a safe place",
        path.display()
    ));
    Ok(())
}

/// Runs `wallet recover`: derives a key from the user's recovery phrase, and stores the key
/// encrypted. The phrase itself is not stored.
pub(super) fn recover(context: &Context, flags: &Recover) -> Result<Report, Failure> {
    if let Some(file) = &flags.key_file {
        return import(context, flags, file.as_deref());
    }
    let keystore = Keystore::open(&context.dir)?;
    let (name, hrp) = (free_name(&keystore, flags.name.as_ref())?, hrp(context, &flags.prefix)?);
    let seeds = Phrase::parse(&read_words(flags.phrase_file.as_deref())?)?.seeds(flags.account);
    let entry = keystore.create_recovered(
        &name,
        &seeds,
        &flags.passphrase.ask_new(name.as_str())?,
        Cost::DEFAULT,
    );
    let entry = entry.map_err(|error| match &error {
        KeystoreError::Held(held) => {
            let text = format!(
                "{error}. If you have lost its passphrase, first move {} away",
                keystore.path(held).display()
            );
            Failure::text(Exit::Failed, "key_exists", text)
        }
        _ => error.into(),
    })?;
    if hrp == Hrp::Dev {
        // On a new machine the wallet knows no network yet, and falls back to the prefix of
        // development networks. Explain this, because the user would not recognise the address.
        say("this is the key's address on development networks; after `smt-node join`, `wallet \
             list` shows the one that you know");
    }
    Ok(stored_report(
        &keystore,
        &entry,
        hrp,
        "keep the recovery phrase, as this file does not have it",
    ))
}

fn import(context: &Context, flags: &Recover, file: Option<&Path>) -> Result<Report, Failure> {
    let keystore = Keystore::open(&context.dir)?;
    let (name, hrp) = (free_name(&keystore, flags.name.as_ref())?, hrp(context, &flags.prefix)?);
    let seed = match file {
        Some(path) => read_seed(path)?,
        None => prompt_seed()?,
    };
    let passphrase = flags.passphrase.ask_new(name.as_str())?;
    let entry = keystore.create(&name, &seed, &passphrase, Cost::DEFAULT)?;
    Ok(stored_report(&keystore, &entry, hrp, "without its passphrase the key is lost"))
}

/// Chooses the name of a new key. Returns the requested name if it is free, or the first free
/// `key-N` if none is requested. Callers check this before they ask for a passphrase.
pub(super) fn free_name(keystore: &Keystore, asked: Option<&KeyName>) -> Result<KeyName, Failure> {
    if let Some(name) = asked {
        return if keystore.path(name).exists() {
            Err(KeystoreError::Taken(name.clone()).into())
        } else {
            Ok(name.clone())
        };
    }
    let mut number: u32 = 1;
    loop {
        let name: KeyName = format!("key-{number}").parse()?;
        if !keystore.path(&name).exists() {
            return Ok(name);
        }
        number = number.saturating_add(1);
    }
}

fn stored_report(keystore: &Keystore, entry: &KeyEntry, hrp: Hrp, advice: &str) -> Report {
    let address = entry.address.to_bech32(hrp);
    let file = keystore.path(&entry.name).display().to_string();
    Report::new(
        format!("{}  {address}\nstored encrypted in {file}; {advice}", entry.name),
        json!({ "name": entry.name.as_str(), "address": address, "file": file }),
    )
}

pub(super) fn list(context: &Context, flags: &List) -> Result<Report, Failure> {
    let (entries, hrp) = (Keystore::open(&context.dir)?.list()?, hrp(context, &flags.prefix)?);
    let show = |entry: &KeyEntry| (entry.name.to_string(), entry.address.to_bech32(hrp));
    let shown: Vec<_> = entries.iter().map(show).collect();
    let human = match shown.as_slice() {
        [] => NO_KEYS.into(),
        keys => keys
            .iter()
            .map(|(name, address)| format!("{name}  {address}"))
            .collect::<Vec<_>>()
            .join("\n"),
    };
    let keys: Vec<_> =
        shown.iter().map(|(name, address)| json!({ "name": name, "address": address })).collect();
    Ok(Report::new(human, json!({ "keys": keys })))
}
