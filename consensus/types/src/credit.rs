//! Credits: money and messages on their way to another shard, or to or from a shared object.

mod bundle;
mod parcel;

pub use bundle::{ChainPart, CreditBundle};
pub use parcel::{Channel, Descent, MAX_PARCEL_CREDITS, Parcel, Stretch};

use crate::codec::Bounded;
use crate::gas::{DECLARED_GAS, FEE_GAS, MESSAGE_GAS};
use crate::payment::{MAX_CALL_BYTES, MAX_SENT_BYTES, Memo, is_memo_for, read_call};
use crate::{Address, Amount, Epoch, NetworkId, Payment, PaymentId, Seq, Slot};
use borsh::{BorshDeserialize, BorshSerialize};

/// The maximum size of an encoded credit, in bytes.
pub const MAX_CREDIT_BYTES: usize = 32 + 8 + 32 + 32 + 8 + 1 + 8 + 4 + MAX_CALL_BYTES;

/// The maximum length of the text that describes a failed call, in bytes. The failure's kind, which
/// is its machine-readable name, is limited to a quarter of this length.
pub const MAX_FAILURE_BYTES: usize = 512;

/// What a credit carries besides money.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub enum Content {
    /// The [`Memo`] of a payment, which may be a call. Tag 0.
    Memo(Memo),
    /// The reply to a message that has taken effect, with the method's return value. Only the
    /// [registry](crate::registry) sends money with an answer. Tag 1.
    Answer(Bounded<u8, MAX_SENT_BYTES>),
    /// The reply to a message that has had no effect. It has a machine-readable kind and a text for
    /// people, both in UTF-8, and returns the message's whole amount. Tag 2.
    Refusal(Bounded<u8, { MAX_FAILURE_BYTES / 4 }>, Bounded<u8, MAX_FAILURE_BYTES>),
    /// A call without money. The number is the gas that the sender has declared for the call, and
    /// has paid as [postage](crate::gas). Such a credit never appears in a shard's history. Tag 3.
    Declared(u64, Memo),
    /// A change of one balance by a restart of the network. It appears only in a shard's last
    /// epoch, and its payer and its payee are both that account. Tag 4.
    Adjustment {
        /// Whether the amount is taken from the account. A debit of a user's account uses up the
        /// credit's seq, so that omitting it from an account statement leaves a gap.
        is_debit: bool,
    },
}

impl Content {
    /// Creates a refusal, truncating `kind` and `text` to their bounds.
    #[must_use]
    pub fn refusal(kind: &str, text: &str) -> Content {
        Content::Refusal(Bounded::truncated(kind.into()), Bounded::truncated(text.into()))
    }
}

impl Default for Content {
    fn default() -> Content {
        Content::Memo(Bounded::default())
    }
}

/// Money, a message or a reply in transit.
///
/// A credit that is addressed to an object, and is not itself a reply, is a *message*. Each message
/// gets exactly one *reply*, which carries either the answer, or a refusal and the message's money.
///
/// A credit's bytes stay the same along its route, and each channel between two shards numbers the
/// credits that pass through it from 0. A cut issues its credits in this order: signed payments by
/// (payer, seq), credits from objects in log order, credits that the shard relays, and replies to
/// messages that the cut itself refuses.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Credit {
    /// The paying account.
    pub payer: Address,
    /// The payer's payment number. A reply has the number of the message that it answers.
    pub seq: Seq,
    /// The id of the payment, message or reply.
    pub payment: PaymentId,
    /// The account that is paid.
    pub payee: Address,
    /// The amount, in base units.
    pub amount: Amount,
    /// The memo, or the outcome that a reply reports.
    pub content: Content,
}

impl Credit {
    /// Converts a payment to the credit that its payee receives. Costs two hashes.
    #[must_use]
    pub fn of_payment(payment: &Payment) -> Credit {
        let Payment { seq, payee, amount, .. } = *payment;
        let content = Content::Memo(payment.memo.clone());
        Credit {
            payer: payment.payer.address(),
            seq,
            payment: payment.id(),
            payee,
            amount,
            content,
        }
    }

    /// Creates the credit that records the fees of a cut in the shard's history. Its payer and its
    /// payee are both `account`, which collects the shard's fees.
    #[must_use]
    pub fn of_fees(network: NetworkId, account: Address, epoch: Epoch, amount: Amount) -> Credit {
        let (seq, content) = (Seq(epoch.0), Content::default());
        let payment = PaymentId::of_network(network, &account, seq);
        Credit { payer: account, seq, payment, payee: account, amount, content }
    }

    /// Creates the credit that records how the restart of `network` changes a balance. `seq` is the
    /// account's next seq. Returns `None` if the change is 0 or its size exceeds 64 bits.
    #[must_use]
    pub fn of_adjustment(
        network: NetworkId,
        account: Address,
        seq: Seq,
        change: i128,
    ) -> Option<Credit> {
        let amount = Amount(u64::try_from(change.unsigned_abs()).ok().filter(|it| *it > 0)?);
        let content = Content::Adjustment { is_debit: change < 0 };
        // No cut reaches this epoch, so the id differs from those of all fees.
        Some(Credit { seq, content, ..Credit::of_fees(network, account, Epoch(u64::MAX), amount) })
    }

    /// Returns the change of the balance if this credit is an adjustment.
    #[must_use]
    pub fn adjustment(&self) -> Option<i128> {
        let Content::Adjustment { is_debit } = self.content else { return None };
        let amount = i128::from(self.amount.0);
        Some(if is_debit { amount.saturating_neg() } else { amount })
    }

    /// Returns the slot that this credit uses up, if it is an adjustment that debits a user's
    /// account.
    #[must_use]
    pub fn used_slot(&self) -> Option<Slot> {
        let is_debit = self.content == Content::Adjustment { is_debit: true };
        (is_debit && !self.payer.is_object()).then_some(Slot { payer: self.payer, seq: self.seq })
    }

    /// Returns whether this credit, taken from the history of `shard`, records the fees of a cut.
    /// Every other credit with a memo in that history comes from an object or from another shard.
    #[must_use]
    pub fn is_fees_of(&self, shard: crate::ShardAddress) -> bool {
        shard.contains(&self.payer) && !self.payer.is_object() && self.memo().is_some()
    }

    /// Returns the memo, or `None` if this credit is a reply or an adjustment.
    #[must_use]
    pub fn memo(&self) -> Option<&[u8]> {
        if let Content::Memo(memo) | Content::Declared(_, memo) = &self.content {
            Some(memo)
        } else {
            None
        }
    }

    /// Returns the number of the method that this credit calls, and the arguments. Returns `None`
    /// unless the payee is an object and the memo is a call.
    #[must_use]
    pub fn call(&self) -> Option<(u32, &[u8])> {
        self.memo().filter(|_| self.payee.is_object()).and_then(read_call)
    }

    /// Returns the outcome that a reply reports: `Ok` with the answer, or `Err` with the kind and
    /// the text of the refusal. Returns `None` if this credit is not a reply.
    #[must_use]
    pub fn outcome(&self) -> Option<Result<&[u8], (String, String)>> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        match &self.content {
            Content::Memo(_) | Content::Declared(..) | Content::Adjustment { .. } => None,
            Content::Answer(answer) => Some(Ok(answer)),
            Content::Refusal(kind, why) => Some(Err((text(kind), text(why)))),
        }
    }

    /// Returns whether this credit is a reply. A reply is never answered, so credits cannot bounce
    /// back and forth.
    #[must_use]
    pub fn is_reply(&self) -> bool {
        matches!(self.content, Content::Answer(_) | Content::Refusal(..))
    }

    /// Returns whether this credit carries money.
    #[must_use]
    pub fn has_money(&self) -> bool {
        self.amount != Amount::ZERO
    }

    /// Returns whether this credit must be delivered to its payee's shard. All credits must, except
    /// a reply that has no money and is addressed to a user's account instead of an object. The
    /// user looks such a reply up in the history of the replying object's shard.
    #[must_use]
    pub fn travels(&self) -> bool {
        self.has_money() || self.payee.is_object()
    }

    /// Returns whether the shard's history records this credit. Anybody may request a receipt for a
    /// recorded credit, and so read its content. Messages and replies between objects are meant to
    /// be private, so they are recorded only if they carry money.
    #[must_use]
    pub fn is_recorded(&self) -> bool {
        self.has_money() || !self.payee.is_object()
    }

    /// Returns the fee that the sender pays on top of the amount, on a network where a payment
    /// costs `fee`. Replies, adjustments, and objects' messages without money have no fee.
    #[must_use]
    pub fn fee(&self, fee: Amount) -> Amount {
        let is_free = self.memo().is_none() || (self.payer.is_object() && !self.has_money());
        if is_free { Amount::ZERO } else { fee }
    }

    /// Returns the gas that has been paid for running this message, through its fee or as
    /// [postage](crate::gas). This also limits the run's fuel, even on networks without prices.
    #[must_use]
    pub fn gas(&self) -> u64 {
        match self.content {
            Content::Declared(gas, _) => gas,
            _ if self.has_money() => FEE_GAS,
            _ => MESSAGE_GAS,
        }
    }

    /// Returns whether an honest shard could have sent this credit to another shard.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        match self.memo() {
            // A payment. Its fee pays for its gas, so it must not declare any.
            Some(memo) if self.has_money() => {
                matches!(self.content, Content::Memo(_)) && is_memo_for(&self.payee, memo)
            }
            // A message without money, which must be an object's call of another object.
            Some(_) => {
                self.payer.is_object()
                    && self.call().is_some()
                    && DECLARED_GAS.contains(&self.gas())
            }
            // Only an object sends a reply.
            None => self.is_reply() && self.payer.is_object() && self.travels(),
        }
    }

    /// Creates the reply to this message. The reply's id is derived from the message's id, so the
    /// replying object needs no counter, and need not even exist.
    #[must_use]
    pub fn reply(&self, amount: Amount, content: Content) -> Credit {
        Credit {
            payer: self.payee,
            seq: self.seq,
            payment: self.payment.reply(),
            payee: self.payer,
            amount,
            content,
        }
    }

    /// Creates the reply that refuses this message and returns its money to the sender.
    #[must_use]
    pub fn refused(&self, kind: &str, text: &str) -> Credit {
        self.reply(self.amount, Content::refusal(kind, text))
    }
}
