//! Plans a transfer: which notes it spends, which it makes, and the inputs of its proof.
//!
//! It always spends the two largest notes. So an account's notes become fewer as it pays, and a
//! second draft from the same notes excludes the first.

use crate::account::{Account, OwnedNote, sum};
use crate::keys::{PrivateAddress, SpendingKey, ViewingKey, derive};
use crate::log::Log;
use crate::note::{Attachment, Note};
use crate::pool::Pool;
use smt_pool_program::{Output, Spend, Withdrawal};
use smt_types::crypto::Field;
use smt_types::payment::MAX_MEMO_BYTES;
use smt_types::{Address, Amount};
use smt_zk::Inputs;

/// A transfer expires when so many more minutes have begun.
const LIFETIME_MIN: u64 = 3;

/// What a user wants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// A private payment.
    Send {
        /// Who gets it.
        payee: PrivateAddress,
        /// What the payee gets.
        amount: Amount,
        /// Only the payee can read it.
        memo: String,
    },
    /// A public payment from the pool.
    Withdraw {
        /// The address of a key.
        payee: Address,
        /// What the payee gets.
        amount: Amount,
        /// It is public.
        memo: String,
    },
    /// A withdrawal of the two largest notes, less the gas fee and the network's fee. It works even
    /// in a full pool.
    Exit {
        /// The address of a key.
        payee: Address,
        /// It is public.
        memo: String,
    },
}

/// A transfer without its proof.
#[derive(Clone)]
pub struct Draft {
    /// Two notes do not cover the order, so this only merges them. Draft the order again when it
    /// has run.
    pub is_merge: bool,
    /// What the payee gets.
    pub amount: Amount,
    /// What it costs on top of that.
    pub fees: Amount,
    /// Its public side.
    pub spend: Spend,
    /// The inputs of the circuit, **with the spending key**.
    pub inputs: Inputs,
}

/// Why an order cannot be carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DraftError {
    /// The notes do not cover it.
    #[error(
        "this takes {need} with its fees, but the private notes cover only {have} after the fees \
         of merging them"
    )]
    Insufficient {
        /// What the notes are worth, less the cost of merging them.
        have: Amount,
        /// The amount and its fees.
        need: Amount,
    },
    /// The payee is an object.
    #[error(
        "an object could return the money, and the pool would not know whose it is; withdraw to a \
         key, and pay from there"
    )]
    ObjectPayee,
    /// The amount is 0.
    #[error("the amount has to be more than 0")]
    ZeroAmount,
    /// The memo is too long.
    #[error("a memo has at most {MAX_MEMO_BYTES} bytes")]
    LongMemo,
    /// The system has no random numbers.
    #[error("cannot get random bytes from the system: {0}")]
    Random(getrandom::Error),
}

/// Where the money of the spent notes goes. The rest is change.
struct Plan {
    /// The payee's note with its memo. Only an exit has none, and then no change either.
    payment: Option<(PrivateAddress, Amount, Attachment)>,
    withdrawal: Option<Withdrawal>,
    fees: Amount,
}

impl Draft {
    /// The next transfer for an order. `account` is what [`Log::scan`] finds for this key. The
    /// transfer expires two to three minutes after `time_ms`. Cost: builds the log's tree.
    ///
    /// # Errors
    /// [`DraftError`].
    pub fn new(
        pool: &Pool,
        log: &Log,
        key: &SpendingKey,
        account: &Account,
        order: &Order,
        time_ms: u64,
    ) -> Result<Draft, DraftError> {
        order.check()?;
        let viewing = key.viewing_key();
        let (plan, change) = Plan::choose(pool, account, order, viewing.address())?;
        let note =
            |index: usize| account.notes.get(index).copied().map_or_else(|| dummy(&viewing), Ok);
        let spent = [note(0)?, note(1)?];
        let (made, outputs) = plan.outputs(&viewing.address(), change)?.unzip();

        let (tree, anchor) = log.tree();
        let nullifiers = spent.map(|note| *note.nullifier.as_bytes());
        let expires_min =
            u32::try_from((time_ms / 60_000).saturating_add(LIFETIME_MIN)).unwrap_or(u32::MAX);
        let withdrawal = plan.withdrawal.clone();
        let spend = Spend {
            anchor,
            expires_min,
            doublings: pool.doublings,
            nullifiers,
            outputs,
            withdrawal,
        };
        let binding = spend.binding(&pool.terms, &smt_object::Address(pool.address.0));
        let paths = tree.paths(spent.map(|note| note.position));
        let number = |amount: Amount| Field::from_u64(amount.0);
        let inputs = Inputs(vec![
            ("root", vec![tree.root()]),
            ("released", vec![number(sum([plan.withdrawn(), plan.fees]))]),
            ("binding", vec![Field::from_bytes(binding).expect("a binding has 31 bytes")]),
            ("secret", vec![key.element()]),
            ("amount", spent.map(|note| number(note.amount)).into()),
            ("blinding", spent.map(|note| note.blinding).into()),
            ("trit", paths.trits),
            ("sibling", paths.siblings),
            (
                "newHiddenOwner",
                made.map(|notes| notes.map(|note| note.hidden_owner())).unwrap_or_default().into(),
            ),
            (
                "newAmount",
                made.map(|notes| notes.map(|note| number(note.amount))).unwrap_or_default().into(),
            ),
        ]);
        let amount = plan.amount();
        Ok(Draft { is_merge: amount == Amount::ZERO, amount, fees: plan.fees, spend, inputs })
    }
}

impl Order {
    fn check(&self) -> Result<(), DraftError> {
        use Order::{Exit, Send, Withdraw};
        match self {
            Send { amount: Amount(0), .. } | Withdraw { amount: Amount(0), .. } => {
                Err(DraftError::ZeroAmount)
            }
            Withdraw { payee, .. } | Exit { payee, .. } if payee.is_object() => {
                Err(DraftError::ObjectPayee)
            }
            Send { memo, .. } | Withdraw { memo, .. } | Exit { memo, .. }
                if memo.len() > MAX_MEMO_BYTES =>
            {
                Err(DraftError::LongMemo)
            }
            _ => Ok(()),
        }
    }
}

impl Plan {
    /// The plan for an order, or for a merge that brings it closer, and its change.
    fn choose(
        pool: &Pool,
        account: &Account,
        order: &Order,
        own: PrivateAddress,
    ) -> Result<(Plan, Amount), DraftError> {
        let at_hand = account.at_hand();
        let transfer_fee = pool.transfer_fee();
        let merge = Plan {
            payment: Some((own, Amount::ZERO, [0; 64])),
            withdrawal: None,
            fees: transfer_fee,
        };
        let withdraw = |payee: &Address, amount, memo: &String| {
            Some(Withdrawal { payee: smt_object::Address(payee.0), amount, memo: memo.clone() })
        };
        let plan = match order {
            Order::Send { payee, amount, memo } => {
                let memo =
                    std::array::from_fn(|index| memo.as_bytes().get(index).copied().unwrap_or(0));
                Plan { payment: Some((*payee, *amount, memo)), withdrawal: None, ..merge }
            }
            Order::Withdraw { payee, amount, memo } => Plan {
                withdrawal: withdraw(payee, amount.0, memo),
                fees: sum([transfer_fee, pool.fee]),
                ..merge
            },
            Order::Exit { payee, memo } => {
                let fees = sum([pool.gas_fee(), pool.fee]);
                let amount = at_hand.0.saturating_sub(fees.0).max(1);
                Plan { payment: None, withdrawal: withdraw(payee, amount, memo), fees }
            }
        };
        let need = sum([plan.amount(), plan.fees]);
        if let Some(change) = at_hand.checked_sub(need) {
            return Ok((plan, change));
        }
        let have = account.spendable(transfer_fee);
        let change = at_hand.checked_sub(transfer_fee).filter(|_| have >= need);
        Ok((merge, change.ok_or(DraftError::Insufficient { have, need })?))
    }

    fn withdrawn(&self) -> Amount {
        Amount(self.withdrawal.as_ref().map_or(0, |withdrawal| withdrawal.amount))
    }

    fn amount(&self) -> Amount {
        sum([self.payment.map_or(Amount::ZERO, |(_, amount, _)| amount), self.withdrawn()])
    }

    fn outputs(
        &self,
        own: &PrivateAddress,
        change: Amount,
    ) -> Result<Option<NewNotes>, DraftError> {
        let Some((payee, amount, memo)) = &self.payment else { return Ok(None) };
        let change = new_note(own, change)?;
        let paid = change.payment(payee, *amount);
        let outputs = [
            paid.encrypt(payee, memo, random()?),
            change.encrypt(own, &payee.to_bytes(), random()?),
        ];
        Ok(Some(([paid, change], outputs)))
    }
}

/// The payee's note and the change, in the clear and as they are sent.
type NewNotes = ([Note; 2], [Output; 2]);

/// Stands in for a missing note. Its nullifier looks like any other.
fn dummy(key: &ViewingKey) -> Result<OwnedNote, DraftError> {
    Ok(OwnedNote::new(&new_note(&key.address(), Amount::ZERO)?, key, 0))
}

fn new_note(address: &PrivateAddress, amount: Amount) -> Result<Note, DraftError> {
    Ok(Note {
        owner: address.owner,
        blinding: derive("smt 2026-12-28 pool blinding", &random()?),
        amount,
    })
}

fn random() -> Result<[u8; 32], DraftError> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(DraftError::Random)?;
    Ok(bytes)
}
