//! Deposits public money into the shielded pool, for `smt-node wallet shield`.
//!
//! A deposit is an ordinary public payment to the pool, so its request id makes it happen once. Its
//! memo specifies the owner of the new note, in a form that others cannot read.
//!
//! The memo follows from the viewing key and the id, so every device can recognise the deposit that
//! an id has made. Only the part that names the storage fee can differ between attempts. The id is
//! public, but without the viewing key the memo still looks random. Equal memos would not make
//! equal nullifiers either, because a nullifier depends on its note's position.

use crate::node::Node;
use crate::pool::NetworkPool;
use crate::report;
use smt_base::output::{Exit, Failure, Report};
use smt_client::{Payment, Stage};
use smt_pool::{Deposit, Pool, SpendingKey};
use smt_types::Amount;
use smt_types::crypto::SecretKey;
use smt_wallet::ids::{Once, unsettled};
use smt_wallet::secret::Seeds;
use smt_wallet::send::{Sender, Terms, failed};

/// Describes a deposit of `amount` for the list of open ids.
#[must_use]
pub fn shield_terms(amount: Option<Amount>) -> String {
    format!("{}the shielded pool", Terms::start(amount))
}

/// Makes a deposit, or continues one that an earlier command began, and waits for proof that the
/// pool has accepted or refused it. `named` is the pool that the network's genesis names.
///
/// Without `amount`, it deposits the whole public balance less the network's fee. The pool deducts
/// its storage fee from the amount.
///
/// # Errors
/// `deposit_too_small`, a refusal by the pool, or any error of a public payment. It also fails if
/// the endpoint cannot prove that the pool exists and is ready for deposits.
pub fn shield(
    node: &Node,
    named: &NetworkPool,
    seeds: &Seeds,
    amount: Option<Amount>,
    once: &Once,
) -> Result<Report, Failure> {
    if let Some(id) = once.named()? {
        crate::check_public(&node.network, &seeds.public, id)?;
    }
    let pool =
        node.retry(|| named.head(node)).and_then(|_| named.priced(node)).map_err(unsettled)?;
    report::announce_fees(&pool);
    let key = SecretKey::from_seed(*seeds.public.as_bytes());
    let (payer, viewer) =
        (key.public().address(), SpendingKey::from_seed(seeds.private.as_bytes()).viewing_key());
    let sender = Sender::new(&node.remote, &node.network, payer, node.timeout)?;
    let request = sender.begin(shield_terms(amount), once)?;
    let nonce = blake3::derive_key("smt-node deposit nonce", &request.id.0);
    let terms = |doublings| {
        let memo = viewer.deposit_memo(&payer, &nonce, doublings).into_bytes();
        Terms { payee: pool.address, amount, memo }
    };
    let is_same = |paid: &Payment| doublings(paid).is_some_and(|fee| terms(fee).are_met_by(paid));
    let deposit = || {
        let (offered, least) =
            (amount.map_or_else(|| sender.payable(&key), Ok)?, pool.least_deposit());
        // Refuse an amount below the minimum deposit, unless an earlier attempt may have paid
        // before the minimum rose.
        if offered < least && (request.is_new || sender.is_unused(request.id)?) {
            let text = format!("this pool takes deposits of at least {least}, not {offered}");
            return Err(Failure::text(Exit::Failed, "deposit_too_small", text));
        }
        // For a payment to an object, waiting for `Credited` means waiting for the object's reply.
        sender.pay(&key, &request, &terms(pool.doublings), is_same, Stage::Credited)
    };
    match deposit() {
        Ok(paid) => {
            let pool = Pool { doublings: doublings(&paid).unwrap_or_default(), ..pool };
            Ok(request.answered(report::shielded(node, &pool, &paid, once.id.is_some())))
        }
        Err(failure) => Err(failed(request, failure)),
    }
}

/// Returns the storage fee that a deposit has paid, as the number of times that the base fee is
/// doubled. Returns `None` if the payment is no deposit.
fn doublings(payment: &Payment) -> Option<u8> {
    Some(Deposit::from_memo(payment.memo_text()?)?.doublings)
}
