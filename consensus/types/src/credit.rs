//! Credits: money and messages on their way to another shard, or to or from a shared object.
//!
//! A credit with a memo for an object is a *message*. It gets exactly one *reply*, which has the
//! answer, or the refusal and the money.

mod bundle;
mod parcel;

pub use bundle::{ChainPart, CreditBundle};
pub use parcel::{Channel, Descent, MAX_PARCEL_CREDITS, Parcel, Stretch};

use crate::codec::Bounded;
use crate::gas::{DECLARED_GAS, FEE_GAS, MESSAGE_GAS};
use crate::payment::{MAX_CALL_BYTES, MAX_SENT_BYTES, Memo, is_memo_for, read_call};
use crate::{Address, Amount, Epoch, Payment, PaymentId, Seq};
use borsh::{BorshDeserialize, BorshSerialize};

/// Longest credit, in bytes.
pub const MAX_CREDIT_BYTES: usize = 32 + 8 + 32 + 32 + 8 + 1 + 8 + 4 + MAX_CALL_BYTES;

/// Most bytes of the text of a failure. Its kind has at most a quarter of that.
pub const MAX_FAILURE_BYTES: usize = 512;

/// What comes with a credit.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub enum Content {
    /// The memo of a payment, which may be a call. Tag 0.
    Memo(Memo),
    /// The reply to a message that has taken effect, with its method's answer. Only the registry
    /// adds money to it. Tag 1.
    Answer(Bounded<u8, MAX_SENT_BYTES>),
    /// The reply to a message that has had no effect, with a word for programs and a text for
    /// people, in UTF-8. It carries the whole amount back. Tag 2.
    Refusal(Bounded<u8, { MAX_FAILURE_BYTES / 4 }>, Bounded<u8, MAX_FAILURE_BYTES>),
    /// A call without money whose sender has declared its gas, and paid that as postage. The
    /// history never has one. Tag 3.
    Declared(u64, Memo),
}

impl Content {
    /// A refusal with these texts.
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

/// One credit. It keeps its bytes on its whole way, and gets a number in each channel that it
/// passes: 0, 1, 2, and so on. Within a cut, signed payments come first, in (payer, seq) order.
/// Those of objects follow in the order of the log, then the credits that the cut passes on, and
/// then the replies to what the cut itself refuses.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Credit {
    /// The paying account.
    pub payer: Address,
    /// The payer's payment number. A reply keeps that of its message.
    pub seq: Seq,
    /// The payment.
    pub payment: PaymentId,
    /// The account that is paid.
    pub payee: Address,
    /// Base units.
    pub amount: Amount,
    /// The memo, or the outcome that a reply reports.
    pub content: Content,
}

impl Credit {
    /// A signed payment as the credit that its payee gets. Cost: two hashes.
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

    /// The fees of a cut, as a credit from the fee account to itself. Its id is that of no object's
    /// message, because the account is a key's.
    #[must_use]
    pub fn of_fees(account: Address, epoch: Epoch, amount: Amount) -> Credit {
        let (seq, content) = (Seq(epoch.0), Content::default());
        Credit {
            payer: account,
            seq,
            payment: PaymentId::of_message(&account, seq),
            payee: account,
            amount,
            content,
        }
    }

    /// Whether it holds the fees of a cut of `shard`. No other credit in the history of a shard is
    /// paid by one of its keys.
    #[must_use]
    pub fn is_fees_of(&self, shard: crate::ShardAddress) -> bool {
        shard.contains(&self.payer) && !self.payer.is_object()
    }

    /// Its memo; `None` for a reply.
    #[must_use]
    pub fn memo(&self) -> Option<&[u8]> {
        if let Content::Memo(memo) | Content::Declared(_, memo) = &self.content {
            Some(memo)
        } else {
            None
        }
    }

    /// The method that it calls, and the arguments.
    #[must_use]
    pub fn call(&self) -> Option<(u32, &[u8])> {
        self.memo().filter(|_| self.payee.is_object()).and_then(read_call)
    }

    /// What a reply reports: the answer, or the kind and the text of the refusal. `None` if this is
    /// no reply.
    #[must_use]
    pub fn outcome(&self) -> Option<Result<&[u8], (String, String)>> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        match &self.content {
            Content::Memo(_) | Content::Declared(..) => None,
            Content::Answer(answer) => Some(Ok(answer)),
            Content::Refusal(kind, why) => Some(Err((text(kind), text(why)))),
        }
    }

    /// Whether it is a reply. A reply gets no reply itself, so nothing goes back and forth.
    #[must_use]
    pub fn is_reply(&self) -> bool {
        self.memo().is_none()
    }

    /// Whether it carries money.
    #[must_use]
    pub fn has_money(&self) -> bool {
        self.amount != Amount::ZERO
    }

    /// Whether it has to reach its payee. A reply without money to a key does not: the key finds it
    /// in the history of the object's shard.
    #[must_use]
    pub fn travels(&self) -> bool {
        self.has_money() || self.payee.is_object()
    }

    /// Whether the history has a leaf for it. What objects tell each other without money has none,
    /// because anybody may ask for a receipt.
    #[must_use]
    pub fn is_recorded(&self) -> bool {
        self.has_money() || !self.payee.is_object()
    }

    /// What its sender pays beside the amount, where a payment costs `fee`. Replies, and messages
    /// without money, are free.
    #[must_use]
    pub fn fee(&self, fee: Amount) -> Amount {
        if self.has_money() && !self.is_reply() { fee } else { Amount::ZERO }
    }

    /// The gas that has been paid for the run of this message, by its fee or as postage. It also
    /// bounds the run's fuel, on all networks.
    #[must_use]
    pub fn gas(&self) -> u64 {
        match self.content {
            Content::Declared(gas, _) => gas,
            _ if self.has_money() => FEE_GAS,
            _ => MESSAGE_GAS,
        }
    }

    /// Whether an honest shard could have sent it to another one.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        match self.memo() {
            Some(memo) if self.has_money() => {
                matches!(self.content, Content::Memo(_)) && is_memo_for(&self.payee, memo)
            }
            Some(_) => {
                self.payer.is_object()
                    && self.call().is_some()
                    && DECLARED_GAS.contains(&self.gas())
            }
            None => self.payer.is_object() && self.travels(),
        }
    }

    /// The reply to this message. Its id follows from the message's, so the payee needs no counter,
    /// and need not even exist.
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

    /// The reply that refuses this message, and takes its money back.
    #[must_use]
    pub fn refused(&self, kind: &str, text: &str) -> Credit {
        self.reply(self.amount, Content::refusal(kind, text))
    }
}
