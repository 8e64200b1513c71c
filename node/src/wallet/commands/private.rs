//! Private payments: the command line of [`smt_private`].

use super::{Context, bad_address, check_prefix, hrp, network_of, parse_address, payee_of, payer_seed, signing_seed};
use crate::wallet::cli::private::{Account, CreatePool, Owner, Pool, Shield, Timeout, Unshield, View};
use crate::wallet::cli::{Once, Payer, Send, Wait, What};
use serde_json::json;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, quietly, say};
use smt_pool::{PrivateAddress, SpendingKey, ViewingKey};
use smt_private::{Chosen, Deposit, Node, PoolKey, Request, development, report};
use smt_wallet::network::Network;
use smt_wallet::secret::{Seed, read_words};
use std::time::Duration;

pub(super) fn shield(context: &Context, flags: &Shield) -> Result<Report, Failure> {
    let (node, seed) = (node(context, flags.timeout)?, payer_seed(context, &flags.payer)?);
    let deposit = Deposit {
        amount: flags.amount.amount(),
        idempotency_key: flags.once.idempotency_key.clone(),
        idempotency_period: Duration::from_secs(flags.once.idempotency_period),
        again: flags.once.again,
    };
    smt_private::shield(&node, &chosen(context, &node)?, &seed, &deposit)
}

pub(super) fn send(context: &Context, flags: &Send) -> Result<Report, Failure> {
    if flags.seq.is_some() || flags.until.wait == Some(Wait::Proven) {
        return Err(Failure::text(Exit::Usage, "usage", "a private payment takes neither --seq nor --wait proven"));
    }
    let timeout = flags.until.timeout.map_or(Timeout::USUAL, |seconds| Timeout { seconds });
    let node = node_of(context, network_of(context, flags)?, timeout)?;
    let (found, payee) = PrivateAddress::parse(&flags.what.to)
        .map_err(|error| bad_address(format!("not a private address: {error}")))?;
    check_prefix(found, node.network().hrp(), "the private address")?;
    pay(context, &node, &flags.payer, request(payee.to_bech32(found), &flags.what, &flags.once), flags.once.again)
}

pub(super) fn unshield(context: &Context, flags: &Unshield) -> Result<Report, Failure> {
    let node = node(context, flags.timeout)?;
    let payee = node.network().show(&payee_of(&context.dir, node.network().hrp(), &flags.what.to)?);
    pay(context, &node, &flags.payer, request(payee, &flags.what, &flags.once), flags.once.again)
}

fn request(payee: String, what: &What, once: &Once) -> Request {
    Request {
        payee,
        amount: what.amount.amount(),
        memo: what.memo.clone(),
        idempotency_key: once.idempotency_key.clone(),
    }
}

fn pay(context: &Context, node: &Node, payer: &Payer, request: Request, again: bool) -> Result<Report, Failure> {
    let seed = payer_seed(context, payer)?;
    smt_private::Payer::new(node, &chosen(context, node)?, &seed)?.pay(request, again)
}

pub(super) fn account(context: &Context, action: &Account) -> Result<Report, Failure> {
    match action {
        Account::Address { owner, prefix } => {
            let address = viewing_key(context, owner)?.address().to_bech32(hrp(context, prefix)?);
            Ok(Report::new(address.clone(), json!({ "address": address })))
        }
        Account::Balance(flags) => view(context, flags, report::balance),
        Account::History(flags) => view(context, flags, report::history),
        Account::Finish { owner, timeout } => {
            let (node, seed) = (node(context, *timeout)?, seed(context, owner)?);
            smt_private::Payer::new(&node, &chosen(context, &node)?, &seed)?.finish()
        }
        Account::ViewingKey { owner, out, prefix } => {
            let key = viewing_key(context, owner)?.to_bech32(hrp(context, prefix)?);
            durable::create(out, key.as_bytes()).map_err(|error| Failure::file(out, &error))?;
            let file = out.display().to_string();
            let human = format!(
                "the viewing key is in {file}, unencrypted. It shows all past and future private payments of this key"
            );
            Ok(Report::new(human, json!({ "file": file })))
        }
    }
}

fn view(
    context: &Context,
    flags: &View,
    show: fn(&Node, &Chosen, &ViewingKey) -> Result<Report, Failure>,
) -> Result<Report, Failure> {
    let node = node(context, flags.timeout)?;
    let key = match &flags.viewing_key {
        None => viewing_key(context, &flags.owner)?,
        Some(path) => {
            let bad = |error| Failure::text(Exit::Failed, "not_a_key", format!("not a viewing key: {error}"));
            let (found, key) = ViewingKey::parse(read_words(Some(path))?.trim()).map_err(bad)?;
            check_prefix(found, node.network().hrp(), "the viewing key").map(|()| key)?
        }
    };
    show(&node, &chosen(context, &node)?, &key)
}

pub(super) fn pool(context: &Context, action: &Pool) -> Result<Report, Failure> {
    match action {
        Pool::Show(timeout) => node(context, *timeout).and_then(|node| report::pool(&node, &chosen(context, &node)?)),
        Pool::Use { address, proving_key, timeout } => {
            let node = node(context, *timeout)?;
            let address = parse_address(node.network().hrp(), address)?;
            choose(&node, &Chosen { address, key: PoolKey::adopt(&node, proving_key.as_deref())? })
        }
        Pool::Create(flags) => create(context, flags),
        Pool::MakeKey { out } => {
            let file = PoolKey::make_solo(out)?.display().to_string();
            Ok(Report::new(
                format!("the proving key is in {file}; every user of the pool needs a copy"),
                json!({ "file": file }),
            ))
        }
    }
}

fn create(context: &Context, flags: &CreatePool) -> Result<Report, Failure> {
    let node = node(context, flags.timeout)?;
    let key = PoolKey::adopt(&node, flags.proving_key.as_deref())?;
    let address = (context.create_pool)(&context.choice, &node, &key, Some(flags))?;
    choose(&node, &Chosen { address, key }).map_err(|failure| {
        // Repeating the command would create a second pool.
        let advice =
            format!("the pool was created; go on with: smt-node wallet pool use {}", node.network().show(&address));
        Failure::text(Exit::Failed, &failure.kind, format!("{}\n{advice}", failure.message))
    })
}

fn choose(node: &Node, chosen: &Chosen) -> Result<Report, Failure> {
    let verified = report::pool(node, chosen)?;
    if let Some(former) = Chosen::load(node).ok().flatten().filter(|former| former.address != chosen.address) {
        say(&format!(
            "money and open payments in the former pool stay there: {}",
            node.network().show(&former.address)
        ));
    }
    chosen.store(node).map(|()| verified)
}

/// The pool that the user has chosen, or else that of a development network.
fn chosen(context: &Context, node: &Node) -> Result<Chosen, Failure> {
    if let Some(chosen) = Chosen::load(node)? {
        return Ok(chosen);
    }
    if !node.network().is_development() {
        let text =
            "no pool is chosen in this network; choose one with: smt-node wallet pool use ADDRESS --proving-key FILE";
        return Err(Failure::text(Exit::Failed, "no_pool", text));
    }
    development::pool(node, |key| {
        say("creating this development network's shielded pool; that happens once, and costs you nothing");
        quietly(|| (context.create_pool)(&context.choice, node, key, None))
    })
}

fn node(context: &Context, timeout: Timeout) -> Result<Node, Failure> {
    node_of(context, context.network(None)?, timeout)
}

fn node_of(context: &Context, network: Network, timeout: Timeout) -> Result<Node, Failure> {
    Node::new(context.remote.clone(), network, Duration::from_secs(timeout.seconds.into()))
}

fn seed(context: &Context, Owner { name, key }: &Owner) -> Result<Seed, Failure> {
    signing_seed(&context.dir, name.as_ref().or(key.from.as_ref()), key.key_file.as_deref(), &key.passphrase)
}

fn viewing_key(context: &Context, owner: &Owner) -> Result<ViewingKey, Failure> {
    Ok(SpendingKey::from_seed(seed(context, owner)?.as_bytes()).viewing_key())
}
