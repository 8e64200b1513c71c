//! The subcommands of `smt-node wallet` for private payments. They unlock the user's key, connect
//! to a node, and leave the rest to [`smt_private`].

use super::accounts::{bad_address, check_prefix, payee_of};
use super::context::{Context, network_of, offline_keyring};
use crate::wallet::cli::private::{
    Owner, Pool, PoolAction, Shield, ShowAddress, Timeout, Unshield, View, WriteViewingKey,
};
use crate::wallet::cli::{Balance, History, Open, Payer, Send, Wait, What};
use serde_json::json;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, quietly, say};
use smt_pool::{PrivateAddress, SpendingKey, ViewingKey};
use smt_private::{BuyGas, NetworkPool, Node, Request, report};
use smt_types::Address;
use smt_wallet::defaults::only_key;
use smt_wallet::ids::Once;
use smt_wallet::keyring::Keyring;
use smt_wallet::network::Network;
use smt_wallet::secret::{PassphraseSource, Seeds, read_words};
use smt_wallet::silence;
use smt_workbench::pool::{buy_gas, create_pool};
use smt_workbench::signer::Signer;
use std::time::Duration;

pub(super) fn shield(context: &Context, flags: &Shield) -> Result<Report, Failure> {
    let node = node(context, flags.timeout)?;
    let seeds = seeds(&context.keyring(node.network()), &flags.payer)?;
    let pool = existing_pool(context, &node)?;
    smt_private::shield(&node, &pool, &seeds, flags.amount.amount(), &flags.once)
}

pub(super) fn send(context: &Context, flags: &Send, what: &What) -> Result<Report, Failure> {
    if flags.until.wait == Some(Wait::Proven) {
        return Err(Failure::text(
            Exit::Usage,
            "usage",
            "a private payment does not take --wait proven",
        ));
    }
    let timeout = Timeout::or_usual(flags.until.timeout);
    let node = node_of(context, network_of(context, flags)?, timeout)?;
    let (found, payee) = PrivateAddress::parse(&what.to)
        .map_err(|error| bad_address(format!("not a private address: {error}")))?;
    check_prefix(found, node.network().hrp(), "the private address")?;
    pay(context, &node, (&flags.payer, None), request(payee.to_bech32(found), what), &flags.once)
}

pub(super) fn unshield(context: &Context, flags: &Unshield) -> Result<Report, Failure> {
    let node = node(context, flags.timeout)?;
    let payee = payee_of(&context.keyring(node.network()), &flags.what.to)?;
    silence::warn(node.network(), &context.remote, &NetworkPool::of(&node)?.address, &payee);
    let payee = node.network().show(&payee);
    let buy_gas = || {
        say(
            "warning: everybody will see that the key of --gas-from has made this withdrawal, and \
             any merges of notes for it",
        );
        let (from, passphrase) = (flags.gas_from.clone(), flags.payer.passphrase.clone());
        let signer = Signer { from, key_file: None, passphrase };
        buy_gas(&context.dir, &node, &NetworkPool::of(&node)?, &signer, flags.yes)
    };
    let is_free = node.network().genesis().limits.prices.is_none();
    if flags.gas_from.is_some() && is_free {
        say("--gas-from has no effect, because calls are free on this network");
    }
    let buy_gas = (flags.gas_from.is_some() && !is_free).then_some::<BuyGas<'_>>(&buy_gas);
    let request = request(payee, &flags.what);
    pay(context, &node, (&flags.payer, buy_gas), request, &flags.once)
}

fn request(payee: String, what: &What) -> Request {
    Request { payee, amount: what.amount.amount(), memo: what.memo.clone() }
}

fn pay(
    context: &Context,
    node: &Node,
    (payer, buy_gas): (&Payer, Option<BuyGas<'_>>),
    request: Request,
    once: &Once,
) -> Result<Report, Failure> {
    let seeds = seeds(&context.keyring(node.network()), payer)?;
    let pool = existing_pool(context, node)?;
    smt_private::Payer::new(node, &pool, &seeds)?.with_gas(buy_gas).pay(request, once)
}

pub(super) fn address(context: &Context, flags: &ShowAddress) -> Result<Report, Failure> {
    let keyring = offline_keyring(context, &flags.prefix)?;
    let address = viewing_key(&flags.owner.seeds(&keyring)?).address().to_bech32(keyring.hrp);
    Ok(Report::new(address.clone(), json!({ "address": address })))
}

pub(super) fn write_viewing_key(
    context: &Context,
    WriteViewingKey { owner, out, prefix }: &WriteViewingKey,
) -> Result<Report, Failure> {
    let keyring = offline_keyring(context, prefix)?;
    let key = viewing_key(&owner.seeds(&keyring)?).to_bech32(keyring.hrp);
    durable::create(out, key.as_bytes()).map_err(|error| Failure::file(out, &error))?;
    let file = out.display().to_string();
    let human = format!(
        "the viewing key is in {file}, unencrypted. It shows all past and future private payments \
         of this key"
    );
    Ok(Report::new(human, json!({ "file": file })))
}

pub(super) fn balance(context: &Context, flags: &Balance) -> Result<Report, Failure> {
    if flags.accounts.len() > 1 {
        return Err(Failure::text(Exit::Usage, "usage", "--private takes the name of one key"));
    }
    let (node, key, seeds) = viewer(context, flags.accounts.first(), &flags.view)?;
    report::balance(&node, &existing_pool(context, &node)?, &key, seeds.as_ref())
}

pub(super) fn history(context: &Context, flags: &History) -> Result<Report, Failure> {
    let (node, key, _) = viewer(context, flags.account.as_ref(), &flags.view)?;
    report::history(&node, &existing_pool(context, &node)?, &key)
}

pub(super) fn finish(context: &Context, flags: &Open) -> Result<Report, Failure> {
    let owner = Owner::named(flags.account.as_ref(), &flags.passphrase)?;
    let node = node(context, Timeout::or_usual(flags.timeout))?;
    let seeds = owner.seeds(&context.keyring(node.network()))?;
    smt_private::Payer::new(&node, &existing_pool(context, &node)?, &seeds)?.finish()
}

/// Returns what is needed to read a private account: the node, the viewing key, and the owner's
/// secrets. The secrets are `None` if the user gave a viewing key.
fn viewer(
    context: &Context,
    name: Option<&String>,
    flags: &View,
) -> Result<(Node, ViewingKey, Option<Seeds>), Failure> {
    let owner = Owner::named(name, &flags.passphrase)?;
    let node = node(context, Timeout::or_usual(flags.timeout))?;
    let Some(path) = &flags.viewing_key else {
        let seeds = owner.seeds(&context.keyring(node.network()))?;
        return Ok((node, viewing_key(&seeds), Some(seeds)));
    };
    let bad =
        |error| Failure::text(Exit::Failed, "not_a_key", format!("not a viewing key: {error}"));
    let (found, key) = ViewingKey::parse(read_words(Some(path))?.trim()).map_err(bad)?;
    check_prefix(found, node.network().hrp(), "the viewing key").map(|()| (node, key, None))
}

pub(super) fn pool(context: &Context, flags: &Pool) -> Result<Report, Failure> {
    let node = node(context, Timeout::or_usual(flags.timeout))?;
    let Some(PoolAction::Create(flags)) = &flags.action else {
        return report::pool(&node, &existing_pool(context, &node)?);
    };
    let pool = NetworkPool::of(&node)?;
    let Payer { from, key_file, passphrase } = &flags.payer;
    let signer =
        Signer { from: from.clone(), key_file: key_file.clone(), passphrase: passphrase.clone() };
    create_pool(&context.dir, &node, &pool, flags.file.as_deref(), Some((&signer, flags.yes)))?;
    report::pool(&node, &pool)
}

/// Returns the network's shielded pool, after checking that its object has been created. A missing
/// pool is an error, except on a development network whose genesis names no pool. There this
/// function creates the pool.
fn existing_pool(context: &Context, node: &Node) -> Result<NetworkPool, Failure> {
    let pool = NetworkPool::of(node)?;
    match pool.exists(node)? {
        true => {}
        false if node.network().genesis().pool.is_none() => {
            say("creating this development network's shielded pool; that happens once, and costs \
                 you nothing");
            quietly(|| create_pool(&context.dir, node, &pool, None, None))?;
        }
        false => {
            let text = "the node says that nobody has created the network's pool yet; anybody who \
                        has its proving key can do that with: smt-node wallet pool create FILE";
            return Err(Failure::text(Exit::Unfinished, "not_created", text));
        }
    }
    Ok(pool)
}

fn node(context: &Context, timeout: Timeout) -> Result<Node, Failure> {
    node_of(context, context.network(None)?, timeout)
}

fn node_of(context: &Context, network: Network, timeout: Timeout) -> Result<Node, Failure> {
    Node::new(context.remote.clone(), network, Duration::from_secs(timeout.seconds.into()))
}

impl Owner {
    /// Builds an `Owner` from a key's name. Refuses an address, which the command accepts only
    /// without `--private`.
    fn named(name: Option<&String>, passphrase: &PassphraseSource) -> Result<Owner, Failure> {
        let text = "a private account is named by its key, and not by an address";
        if name.is_some_and(|name| Address::parse(name).is_ok() || PrivateAddress::has_prefix(name))
        {
            return Err(Failure::text(Exit::Usage, "usage", text));
        }
        Ok(Owner {
            name: name.map(|name| name.parse()).transpose()?,
            passphrase: passphrase.clone(),
        })
    }

    /// Obtains the passphrase, and decrypts both secrets of the named key or the wallet's only one.
    fn seeds(&self, keyring: &Keyring) -> Result<Seeds, Failure> {
        match &self.name {
            Some(name) => keyring.unlock_both(name, &self.passphrase),
            None => keyring.unlock_both(&only_key(&keyring.wallet_dir)?.name, &self.passphrase),
        }
    }
}

fn seeds(keyring: &Keyring, payer: &Payer) -> Result<Seeds, Failure> {
    if payer.key_file.is_some() {
        let text = "a key file can pay only in public; private money needs a key with a \
                    recovery phrase (--from NAME)";
        return Err(Failure::text(Exit::Usage, "no_private_key", text));
    }
    Owner { name: payer.from.clone(), passphrase: payer.passphrase.clone() }.seeds(keyring)
}

fn viewing_key(seeds: &Seeds) -> ViewingKey {
    SpendingKey::from_seed(seeds.private.as_bytes()).viewing_key()
}
