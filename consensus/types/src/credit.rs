//! Credits: money and messages on their way to another shard, or to or from a shared object.

mod bundle;

pub use bundle::{ChainPart, CreditBundle, MAX_BUNDLE_CREDITS};

use crate::codec::Bounded;
use crate::hash::{self, Digest, Domain};
use crate::payment::MAX_MEMO_BYTES;
use crate::{Address, Amount, PaymentId, Seq};
use borsh::{BorshDeserialize, BorshSerialize};

/// Most bytes of the arguments of a message between objects.
pub const MAX_SENT_BYTES: usize = 1024;

/// Longest credit, in bytes.
pub const MAX_CREDIT_BYTES: usize = 32 + 8 + 32 + 32 + 8 + 1 + 4 + 4 + MAX_SENT_BYTES;

/// What comes with a credit.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub enum Content {
    /// The memo of a payment. Tag 0.
    Memo(Bounded<u8, MAX_MEMO_BYTES>),
    /// The memo of a payment that an object has not accepted: this credit returns it, and is never returned itself. The registry returns an
    /// object's change in the same way. Tag 1.
    Returned(Bounded<u8, MAX_MEMO_BYTES>),
    /// A method of the payee, and its arguments. Both sides are objects, and the amount is 0. Tag 2.
    Message(u32, Bounded<u8, MAX_SENT_BYTES>),
    /// So many messages of the payee have come back without having run. No program is called for that, and it is never returned itself. Tag 3.
    ///
    /// Between shards it stands for one message, and the amount is 0. The payee's cut folds several into one, together with the amounts of
    /// returned payments that find no room.
    Undelivered(u64),
}

impl Content {
    /// What its sender pays beside the amount, where a payment costs `fee`. Returned payments and messages are free.
    #[must_use]
    pub fn fee(&self, fee: Amount) -> Amount {
        if matches!(self, Content::Memo(_)) { fee } else { Amount::ZERO }
    }
}

impl Default for Content {
    fn default() -> Content {
        Content::Memo(Bounded::default())
    }
}

/// One credit. Those to another shard are numbered 0, 1, 2, … per destination. Within a cut, signed payments come first, in (payer, seq) order.
/// Those of objects follow in the order of the log, and then what the cut itself returns.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Credit {
    /// The paying account, in the issuing shard.
    pub payer: Address,
    /// The payer's payment number. A return keeps that of the original.
    pub seq: Seq,
    /// The payment.
    pub payment: PaymentId,
    /// The account paid, in the destination shard.
    pub payee: Address,
    /// Base units.
    pub amount: Amount,
    /// Memo or message.
    pub content: Content,
}

impl Credit {
    /// The memo of a payment; `None` for a message.
    #[must_use]
    pub fn memo(&self) -> Option<&[u8]> {
        match &self.content {
            Content::Memo(memo) | Content::Returned(memo) => Some(memo),
            Content::Message(..) | Content::Undelivered(_) => None,
        }
    }

    /// Whether it is a payment, and no message.
    #[must_use]
    pub fn is_payment(&self) -> bool {
        self.memo().is_some()
    }

    /// Whether an honest shard could have made it: messages and their returns pass between objects, one at a time and without money.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        let is_message = matches!(self.content, Content::Message(..) | Content::Undelivered(1));
        self.is_payment()
            || (is_message && self.amount == Amount::ZERO && self.payer.is_object() && self.payee.is_object())
    }

    /// The credit that takes this one back to its payer. `None` if it is a return itself, so nothing goes back and forth.
    #[must_use]
    pub fn returned(&self) -> Option<Credit> {
        let content = match &self.content {
            Content::Memo(memo) => Content::Returned(memo.clone()),
            Content::Message(..) => Content::Undelivered(1),
            Content::Returned(_) | Content::Undelivered(_) => return None,
        };
        Some(self.passed_on(self.payer, content))
    }

    /// The credit with which the payee passes this one on. Its id is H(ObjectPayment, this id), so the payee needs no counter, and need not
    /// even exist. Other ids in that domain hash 40 bytes.
    #[must_use]
    pub fn passed_on(&self, payee: Address, content: Content) -> Credit {
        let payment = PaymentId(hash::hash_of(Domain::ObjectPayment, &self.payment));
        Credit { payer: self.payee, seq: self.seq, payment, payee, amount: self.amount, content }
    }
}

/// How far a channel from one shard to another has come: an outbox at the source, a cursor at the destination.
///
/// `chain` is H(previous chain, credit), starting at zeros: because a cursor always consumes a whole prefix in number
/// order, a chain binds every credit as strongly as a tree would, in 32 bytes and one hash a credit. An empty
/// memo is left out of the hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Channel {
    /// Credits so far; the next one has this number.
    pub count: u64,
    /// Their sum. Cumulative, never reset: turnover exceeds supply, so 64 bits would overflow.
    pub sum: u128,
    /// The chain over them.
    pub chain: Digest,
}

impl Channel {
    /// The channel after one more credit; `None` if a counter would overflow.
    #[must_use]
    pub fn extend(&self, credit: &Credit) -> Option<Channel> {
        let Credit { payer, seq, payment, payee, amount, content } = credit;
        let chain = if *content == Content::default() {
            hash::hash_of(Domain::OutboxChain, &(self.chain, payer, seq, payment, payee, amount))
        } else {
            hash::hash_of(Domain::OutboxChain, &(self.chain, credit))
        };
        Some(Channel {
            count: self.count.checked_add(1)?,
            sum: self.sum.checked_add(u128::from(credit.amount.0))?,
            chain,
        })
    }
}
