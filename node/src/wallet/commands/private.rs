//! The subcommands of `smt-node wallet` for private payments. They unlock the user's key, connect
//! to a node, and leave the rest to [`smt_private`].

use super::{
    Context, bad_address, check_prefix, network_of, offline_keyring, only_key, payee_of, silence,
};
use crate::wallet::cli::private::{Account, Owner, Pool, Shield, Timeout, Unshield, View};
use crate::wallet::cli::{Payer, Send, Wait, What};
use serde_json::json;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, quietly, say};
use smt_pool::{PrivateAddress, Prover, SpendingKey, ViewingKey};
use smt_private::{BuyGas, NetworkPool, Node, Request, report};
use smt_wallet::ids::Once;
use smt_wallet::keyring::Keyring;
use smt_wallet::keystore::KeyName;
use smt_wallet::network::Network;
use smt_wallet::secret::{Seeds, read_words};
use std::time::Duration;

pub(super) fn shield(context: &Context, flags: &Shield) -> Result<Report, Failure> {
    let node = node(context, flags.timeout)?;
    let seeds = seeds(&context.keyring(node.network()), None, &flags.payer)?;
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
    let timeout = flags.until.timeout.map_or(Timeout::USUAL, |seconds| Timeout { seconds });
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
        (context.objects.buy_gas)(&context.choice, &node, &NetworkPool::of(&node)?, flags)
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
    let seeds = seeds(&context.keyring(node.network()), None, payer)?;
    let pool = existing_pool(context, node)?;
    smt_private::Payer::new(node, &pool, &seeds)?.with_gas(buy_gas).pay(request, once)
}

pub(super) fn account(context: &Context, action: &Account) -> Result<Report, Failure> {
    match action {
        Account::Address { owner, prefix } => {
            let keyring = offline_keyring(context, prefix)?;
            let address = viewing_key(&owner.seeds(&keyring)?).address().to_bech32(keyring.hrp);
            Ok(Report::new(address.clone(), json!({ "address": address })))
        }
        Account::Balance(flags) => {
            let (node, key, seeds) = viewer(context, flags)?;
            report::balance(&node, &existing_pool(context, &node)?, &key, seeds.as_ref())
        }
        Account::History(flags) => {
            let (node, key, _) = viewer(context, flags)?;
            report::history(&node, &existing_pool(context, &node)?, &key)
        }
        Account::Finish { owner, timeout } => {
            let node = node(context, *timeout)?;
            let seeds = owner.seeds(&context.keyring(node.network()))?;
            smt_private::Payer::new(&node, &existing_pool(context, &node)?, &seeds)?.finish()
        }
        Account::ViewingKey { owner, out, prefix } => {
            let keyring = offline_keyring(context, prefix)?;
            let key = viewing_key(&owner.seeds(&keyring)?).to_bech32(keyring.hrp);
            durable::create(out, key.as_bytes()).map_err(|error| Failure::file(out, &error))?;
            let file = out.display().to_string();
            let human = format!(
                "the viewing key is in {file}, unencrypted. It shows all past and future private \
                 payments of this key"
            );
            Ok(Report::new(human, json!({ "file": file })))
        }
    }
}

/// Returns what is needed to read a private account: the node, the viewing key, and the owner's
/// secrets. The secrets are `None` if the user gave a viewing key.
fn viewer(context: &Context, flags: &View) -> Result<(Node, ViewingKey, Option<Seeds>), Failure> {
    let node = node(context, flags.timeout)?;
    let Some(path) = &flags.viewing_key else {
        return flags
            .owner
            .seeds(&context.keyring(node.network()))
            .map(|seeds| (node, viewing_key(&seeds), Some(seeds)));
    };
    let bad =
        |error| Failure::text(Exit::Failed, "not_a_key", format!("not a viewing key: {error}"));
    let (found, key) = ViewingKey::parse(read_words(Some(path))?.trim()).map_err(bad)?;
    check_prefix(found, node.network().hrp(), "the viewing key").map(|()| (node, key, None))
}

pub(super) fn pool(context: &Context, action: &Pool) -> Result<Report, Failure> {
    match action {
        Pool::Show(timeout) => node(context, *timeout)
            .and_then(|node| report::pool(&node, &existing_pool(context, &node)?)),
        Pool::Create(flags) => {
            let node = node(context, flags.timeout)?;
            let pool = NetworkPool::of(&node)?;
            (context.objects.create_pool)(&context.choice, &node, &pool, Some(flags))?;
            report::pool(&node, &pool)
        }
        Pool::MakeKey { out } => {
            // `solo` generates a key without a setup ceremony, and writes it into the folder `out`.
            // The second element of its result is the file's path.
            let made = Prover::solo(out)
                .map_err(|error| Failure::new(Exit::Failed, "bad_proving_key", &error));
            let file = made?.1.display().to_string();
            let human = format!(
                "the proving key is in {file}; name it as `pool_key` in the network's description"
            );
            Ok(Report::new(human, json!({ "file": file })))
        }
    }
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
            // `quietly` hides the progress messages, and `None` stands for the absent flags of
            // `wallet pool create`.
            quietly(|| (context.objects.create_pool)(&context.choice, node, &pool, None))?;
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
    fn seeds(&self, keyring: &Keyring) -> Result<Seeds, Failure> {
        seeds(keyring, self.name.as_ref(), &self.key)
    }
}

/// Obtains the passphrase and decrypts both secrets of a key in the wallet. Uses the key called
/// `name`, or else the key given with `--from`, or else the wallet's only key.
fn seeds(keyring: &Keyring, name: Option<&KeyName>, payer: &Payer) -> Result<Seeds, Failure> {
    if payer.key_file.is_some() {
        let text = "a key file can pay only in public; private money needs a key from `wallet \
                    new` or `wallet recover` (--from NAME)";
        return Err(Failure::text(Exit::Usage, "no_private_key", text));
    }
    match name.or(payer.from.as_ref()) {
        Some(name) => keyring.unlock_both(name, &payer.passphrase),
        None => keyring.unlock_both(&only_key(&keyring.wallet_dir)?.name, &payer.passphrase),
    }
}

fn viewing_key(seeds: &Seeds) -> ViewingKey {
    SpendingKey::from_seed(seeds.private.as_bytes()).viewing_key()
}
