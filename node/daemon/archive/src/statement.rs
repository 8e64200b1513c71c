//! Builds and verifies account statements. A statement lists everything that an account has paid
//! and received between two cuts, with a proof that nothing is left out. An auditor can verify it
//! with only the genesis hash. The account must belong to a key, not to an object.
//!
//! Account proofs under the opening and closing headers give the account's balance and next seq at
//! both ends. Each line of the statement has a Merkle path that proves it is in the shard's
//! history. Completeness follows in two steps:
//!
//! 1. A key loses money only together with its next seq, by a payment or by a restart's adjustment.
//!    So if the lines cover every seq between the two ends, no debit is missing.
//! 2. Every incoming amount is positive. So if the lines add up to the change of the balance, no
//!    incoming payment is missing either.
//!
//! Each header is proven by a [`Preface`], as in a segment.
//!
//! A statement has one [`Part`] for each network that its dates touch. An old network's keys may
//! have leaked, so the paths of its lines lead to its [last
//! header](smt_types::genesis::LastHeader), which the newest genesis names.
//!
//! A statement file consists of the line `smt statement 1`, one uncompressed [`Frame`] with
//! the [`Statement`], and a checksum.

use crate::balances::Balances;
use crate::error::{ArchiveError, Flaw};
use crate::folder::{Folder, ShouldContinue};
use crate::frame::Frame;
use crate::network::ArchivedNetwork;
use crate::preface::{Cut, Preface};
use crate::receipt::Paths;
use crate::span::Span;
use crate::trust::Trust;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_ledger::history::{Body, Fate, SlotProof};
use smt_ledger::{Account, AccountProof};
use smt_trie::Key;
use smt_types::credit::Credit;
use smt_types::proof::{Record, slot_key};
use smt_types::{Address, Amount, Canonical as _, Genesis, Seq, SignedPayment, Slot};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::sync::Arc;

const MAGIC: &[u8] = b"smt statement 1\n";

/// A record that concerns the account.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Movement {
    /// A payment that the account made, or received from a key of the same shard.
    Payment(SignedPayment),
    /// Money that the account received from another shard, from an object or as collected fees, or
    /// a restart's adjustment of its balance.
    Credit(Credit),
    /// A seq of the account that a cut used up without a payment.
    Void(Seq),
}

impl Movement {
    fn all_of(body: &Body, account: Address) -> impl Iterator<Item = Movement> {
        let concerns_account = move |signed: &&SignedPayment| {
            signed.payment.payee == account || signed.payment.payer.address() == account
        };
        let credits =
            body.credits.iter().filter(move |credit| credit.payee == account && credit.has_money());
        let voids = body
            .voids
            .iter()
            .filter(move |slot| slot.payer == account)
            .map(|slot| Movement::Void(slot.seq));
        body.payments
            .iter()
            .filter(concerns_account)
            .cloned()
            .map(Movement::Payment)
            .chain(credits.cloned().map(Movement::Credit))
            .chain(voids)
    }

    fn seq_of(&self, account: Address) -> Option<Seq> {
        match self {
            Movement::Payment(SignedPayment { payment, .. }) => {
                (payment.payer.address() == account).then_some(payment.seq)
            }
            Movement::Credit(credit) => credit.used_slot().map(|slot| slot.seq),
            Movement::Void(seq) => Some(*seq),
        }
    }

    /// Returns the signed change to the balance of `account`, given the `fee` for a payment.
    /// Returns `None` if the movement does not concern that account.
    fn change(&self, account: Address, fee: Amount) -> Option<i128> {
        match self {
            Movement::Payment(SignedPayment { payment, .. })
                if payment.payer.address() == account =>
            {
                Some(i128::from(payment.amount.0).saturating_add(fee.0.into()).saturating_neg())
            }
            Movement::Payment(SignedPayment { payment, .. }) => {
                (payment.payee == account).then_some(payment.amount.0.into())
            }
            Movement::Credit(credit) => {
                let change = credit.adjustment().unwrap_or(credit.amount.0.into());
                (credit.payee == account && credit.has_money()).then_some(change)
            }
            Movement::Void(_) => Some(0),
        }
    }

    fn key(&self, payer: Address) -> Key {
        match self {
            Movement::Payment(signed) => slot_key(&signed.payment.slot()),
            Movement::Credit(credit) => Record::Credit(credit.clone()).key(),
            Movement::Void(seq) => slot_key(&Slot { payer, seq: *seq }),
        }
    }

    fn is_proven(
        &self,
        payer: Address,
        path: &SlotProof,
        Cut { header, parts }: &Cut,
        trust: &Trust,
    ) -> bool {
        match self {
            Movement::Payment(signed) => {
                trust.checker.check(
                    &signed.payment.payer,
                    &signed.payment.id().0,
                    &signed.signature,
                ) && Record::Payment(signed.clone()).check_path(path, parts, header.epoch).is_ok()
            }
            Movement::Credit(credit) => {
                Record::Credit(credit.clone()).check_path(path, parts, header.epoch).is_ok()
            }
            Movement::Void(seq) => {
                path.verify(&parts.history, header.epoch, &Slot { payer, seq: *seq })
                    == Ok(Fate::Void)
            }
        }
    }
}

/// One line of a statement.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Line {
    /// The payment, credit or voided seq.
    pub movement: Movement,
    /// The Merkle path to the movement, from the closing or the last header. It also proves the
    /// movement's epoch.
    pub path: SlotProof,
}

/// The account at one end of a statement.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Boundary {
    /// The epoch.
    pub epoch: u64,
    /// A preface that certifies the header of that epoch.
    pub preface: Preface,
    /// The proof of the account under that epoch's header.
    pub proof: AccountProof,
}

impl Boundary {
    /// Proves `account` at the cut of `balances`. If the archive has the next cut, the preface
    /// includes it, which [`Boundary::is_last_before`] needs.
    fn of(
        folder: &Folder,
        balances: &Balances,
        account: &Address,
    ) -> Result<Boundary, ArchiveError> {
        let (epoch, trie) = (balances.cut().epoch(), balances.trie().map_err(folder.invalid())?);
        let preface = match folder.segment_of(epoch.saturating_add(1)) {
            Err(ArchiveError::Missing(_)) => folder.preface_around(epoch)?,
            next => next?.preface().clone(),
        };
        Ok(Boundary { epoch, preface, proof: trie.account_proof(account) })
    }

    /// Returns whether the preface proves that this cut is the last one before `time_us`. The proof
    /// needs the next cut's header too. The statement must have passed [`Statement::verify`].
    #[must_use]
    pub fn is_last_before(&self, time_us: u64, genesis: &Genesis) -> bool {
        let own = self.preface.cut(self.epoch);
        let next = self.preface.cut(self.epoch.saturating_add(1));
        own.is_some_and(|cut| cut.is_before(time_us, genesis))
            && next.is_some_and(|cut| cut.time_us() >= time_us)
    }

    fn verify(&self, trust: &Trust, account: &Address) -> Result<(&Cut, Account), Flaw> {
        self.preface.verify(trust)?;
        let cut = self.preface.cut(self.epoch).ok_or(Flaw::Chain(self.epoch))?;
        trust.check_kept(&cut.header)?;
        let proven =
            self.proof.verify(&cut.header, account).map_err(|_| Flaw::Accounts(self.epoch))?;
        Ok((cut, proven.account().unwrap_or_default()))
    }
}

/// An account statement. Nothing in it may be trusted until [`Statement::verify`] has succeeded.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Statement {
    /// The genesis file, so that an auditor needs only its hash.
    #[borsh(deserialize_with = "smt_types::codec::read_bytes")]
    pub genesis: Vec<u8>,
    /// The address of the account that the statement is about.
    pub account: Address,
    /// The parts, oldest first. Each but the last closes at its network's last header.
    pub parts: Vec<Part>,
}

/// What has happened to the account in one network.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Part {
    /// Set if this part's network is an ancestor of the statement's network.
    pub ended: Option<Ended>,
    /// The last cut before the part.
    pub opening: Boundary,
    /// The last cut of the part.
    pub closing: Boundary,
    /// The movements between the two cuts, ordered by epoch.
    pub lines: Vec<Line>,
    /// Certified headers that prove the date of every line. Each day with lines gets one preface
    /// for the epoch of its first line and one for the epoch of its last. Cut times ascend, so all
    /// lines between those two epochs fall on the same day.
    pub dates: Vec<Preface>,
}

/// What a part needs to be verified if its network has been restarted.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Ended {
    /// The old network's genesis file.
    #[borsh(deserialize_with = "smt_types::codec::read_bytes")]
    pub genesis: Vec<u8>,
    /// The cut of the shard's last header.
    pub last: Cut,
}

/// What a verified part proves.
#[derive(Clone, Debug)]
pub struct Proven<'a> {
    /// The fee of a payment in the part's network.
    pub fee: Amount,
    /// The last cut before the part, with the account after it.
    pub opening: (&'a Cut, Account),
    /// The last cut of the part, with the account after it.
    pub closing: (&'a Cut, Account),
    /// Everything that has happened in between.
    pub lines: Vec<ProvenLine<'a>>,
}

/// A verified line.
#[derive(Clone, Copy, Debug)]
pub struct ProvenLine<'a> {
    /// The payment, credit or voided seq.
    pub movement: &'a Movement,
    /// The epoch of the cut that recorded the movement.
    pub epoch: u64,
    /// The start of the UTC day of the line's cut, in microseconds since 1970.
    pub day_us: u64,
    /// The change to the balance. For an outgoing payment it is negative and includes the fee.
    pub change: i128,
    /// The running balance after this line. Payments within one epoch have no order, so incoming
    /// ones are listed first.
    pub balance: i128,
}

fn day_us(cut: &Cut) -> u64 {
    const DAY_US: u64 = 86_400_000_000;
    (cut.time_us() / DAY_US).saturating_mul(DAY_US)
}

impl Statement {
    /// Verifies that the parts are true and complete, and follow each other without a gap. `newest`
    /// must be the network of `self.genesis`. Returns each part's genesis, and what the part
    /// proves.
    ///
    /// # Errors
    /// [`Flaw`] naming the first fault.
    pub fn verify(
        &self,
        newest: &ArchivedNetwork,
    ) -> Result<Vec<(Arc<Genesis>, Proven<'_>)>, Flaw> {
        let unjoined = Flaw::Statement("its parts do not follow each other");
        let shard = self.account.shard(newest.genesis.level);
        let mut all: Vec<(Arc<Genesis>, Proven<'_>)> = Vec::new();
        for part in &self.parts {
            let network = match &part.ended {
                Some(Ended { genesis, last }) => {
                    let old = newest.genesis.ancestor(last.header.network);
                    ArchivedNetwork::of_ancestor(old.ok_or(unjoined.clone())?, genesis)?
                }
                None => newest.clone(),
            };
            let proven = part.verify(self.account, &network.trust(shard))?;
            if let Some((_, earlier)) = all.last() {
                let ended = network.genesis.ancestors().first().and_then(|old| old.end_of(shard));
                let joint = ended.map(|(_, last)| last.digest);
                if joint != Some(earlier.closing.0.header.digest()) || part.opening.epoch > 0 {
                    return Err(unjoined);
                }
            }
            all.push((network.genesis, proven));
        }
        if all.is_empty() { Err(unjoined) } else { Ok(all) }
    }

    /// Encodes the statement as the contents of a statement file.
    #[must_use]
    pub fn to_file(&self) -> Vec<u8> {
        Frame::file_of(MAGIC, self)
    }

    /// Reads a statement file, without verifying it.
    ///
    /// # Errors
    /// As for [`Frame::read`].
    pub fn read(source: &mut dyn Read) -> io::Result<Statement> {
        Frame::read_file(source, MAGIC)
    }
}

impl Part {
    /// Builds the part of `account` for the epochs of `span`.
    ///
    /// The two account proofs need all of the shard's accounts. So this function loads the last
    /// [checkpoint](crate::balances) before `span`, and applies every later cut.
    ///
    /// # Errors
    /// [`ArchiveError`], which is `Missing` if the archive has a gap since that checkpoint.
    pub fn make(
        folder: &Folder,
        account: Address,
        span: Span,
        should_continue: ShouldContinue<'_>,
    ) -> Result<Part, ArchiveError> {
        folder.require(span)?;
        let invalid = folder.invalid();
        let mut balances = Balances::at(folder, span.first.saturating_sub(1), should_continue)?;
        let opening = Boundary::of(folder, &balances, &account)?;
        let last = folder.trust().last.map(|last| folder.cut(last.epoch.0)).transpose()?;
        let mut paths = Paths::new(folder, last.as_ref().map_or(span.last, Cut::epoch));
        // `days` maps each day to the first and the last epoch in which the account has a movement.
        let (mut lines, mut days) = (Vec::new(), BTreeMap::new());
        for decided in folder.read(span) {
            let decided = decided?;
            let mut own: Vec<Movement> = Movement::all_of(&decided.body, account).collect();
            // Incoming movements use no seq of this account, so they sort before the outgoing ones.
            own.sort_by_key(|movement| movement.seq_of(account));
            if !own.is_empty() {
                days.entry(day_us(&decided.cut)).or_insert([decided.cut.epoch(); 2])[1] =
                    decided.cut.epoch();
            }
            for movement in own {
                lines.push(Line { path: paths.path(&decided, &movement.key(account))?, movement });
            }
            balances.apply(&decided, folder.trust().fee).map_err(&invalid)?;
            if !should_continue(decided.cut.epoch()) {
                return Err(ArchiveError::Interrupted);
            }
        }
        let preface_of = |epoch| {
            folder
                .segment_of(epoch)?
                .preface()
                .slice(Span { first: epoch, last: epoch })
                .ok_or(ArchiveError::missing(epoch))
        };
        let dates = BTreeSet::from_iter(days.into_values().flatten())
            .into_iter()
            .map(preface_of)
            .collect::<Result<_, _>>()?;
        let closing = Boundary::of(folder, &balances, &account)?;
        let ended = last.map(|last| Ended { genesis: folder.genesis().to_bytes(), last });
        Ok(Part { ended, opening, closing, lines, dates })
    }

    /// Verifies that the lines are true and complete. `trust` must come from a genesis whose hash
    /// the caller has checked.
    ///
    /// # Errors
    /// [`Flaw`] naming the first fault.
    pub fn verify(&self, account: Address, trust: &Trust) -> Result<Proven<'_>, Flaw> {
        if account.is_object() || self.opening.epoch > self.closing.epoch {
            return Err(Flaw::Statement("it is not for a key, or it closes before it opens"));
        }
        // Verify the closing preface first, because its hand-overs may reveal that the opening
        // preface is signed by the wrong committee.
        let closing = self.closing.verify(trust, &account)?;
        let opening = self.opening.verify(trust, &account)?;
        let last = self.ended.as_ref().map(|ended| &ended.last);
        let top = last.unwrap_or(closing.0);
        if last.map(|cut| cut.header.digest()) != trust.last.map(|last| last.digest)
            || top.parts.digest() != top.header.state
        {
            return Err(Flaw::Chain(top.epoch()));
        }
        let (days, mut leaves, mut lines) = (self.days(trust)?, BTreeSet::new(), Vec::new());
        let (mut balance, mut next_seq) =
            (i128::from(opening.1.balance.0), Some(opening.1.next_seq));
        for Line { movement, path } in &self.lines {
            let epoch = path.epoch.0;
            let is_new = epoch > self.opening.epoch
                && epoch <= self.closing.epoch
                && leaves.insert((epoch, movement.key(account)));
            if !is_new || !movement.is_proven(account, path, top, trust) {
                return Err(Flaw::Statement(
                    "a line is repeated, or is not in the history between its two cuts",
                ));
            }
            // The account's seqs must be consecutive. After a gap, `next_seq` stays `None`, which
            // fails the comparison with the closing account below.
            if let Some(seq) = movement.seq_of(account) {
                next_seq = seq.next().filter(|_| next_seq == Some(seq));
            }
            let change = movement
                .change(account, trust.fee)
                .ok_or(Flaw::Statement("a line belongs to another account"))?;
            // The line's date is proven if the nearest dated epochs on both sides fall on the same
            // day.
            let (earlier, later) = (days.range(..=epoch).next_back(), days.range(epoch..).next());
            let day = earlier.zip(later).filter(|((_, earlier), (_, later))| earlier == later);
            let day_us = *day.ok_or(Flaw::Statement("the date of a line is not proven"))?.0.1;
            balance = balance.saturating_add(change);
            lines.push(ProvenLine { movement, epoch, day_us, change, balance });
        }
        if !lines.is_sorted_by_key(|line| (line.epoch, line.movement.seq_of(account))) {
            return Err(Flaw::Statement("its lines are not in order"));
        }
        if next_seq != Some(closing.1.next_seq) {
            return Err(Flaw::Statement("it leaves out a payment that the account has made"));
        }
        if balance != i128::from(closing.1.balance.0) {
            return Err(Flaw::Statement("it leaves out a payment that the account has received"));
        }
        Ok(Proven { fee: trust.fee, opening, closing, lines })
    }

    fn days(&self, trust: &Trust) -> Result<BTreeMap<u64, u64>, Flaw> {
        let day = |preface: &Preface| {
            preface.verify(trust)?;
            Ok((
                preface.span.first,
                day_us(preface.cut(preface.span.first).ok_or(Flaw::Chain(preface.span.first))?),
            ))
        };
        self.dates.iter().map(day).collect()
    }
}
