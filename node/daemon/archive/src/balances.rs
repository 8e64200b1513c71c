//! Reconstructs the accounts of a shard at any archived epoch, for account statements, exports and
//! pruning.
//!
//! The computation starts from the genesis or from a *checkpoint*, which is a file with all
//! accounts at one epoch. It applies each later cut from the shard's [`Folder`], and verifies the
//! result against the last cut's snapshot header.
//!
//! A checkpoint file consists of the line `smt accounts 1`, one uncompressed [`Frame`] with
//! all accounts in ascending order of address, and a checksum.

use crate::body::Decided;
use crate::error::{ArchiveError, Flaw};
use crate::folder::{Folder, ShouldContinue};
use crate::frame::Frame;
use crate::listing::checkpoint_name;
use crate::preface::Cut;
use crate::span::Span;
use smt_ledger::history::{Posting, postings};
use smt_ledger::{Account, CutAccounts, CutTrie};
use smt_types::credit::Credit;
use smt_types::{Address, Amount, Seq};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};

const MAGIC: &[u8] = b"smt accounts 1\n";

/// All accounts of a shard after one cut.
#[derive(Clone, Debug)]
pub struct Balances {
    cut: Cut,
    accounts: BTreeMap<Address, Account>,
}

impl Balances {
    /// Creates the balances from a ledger's accounts at `cut`, and verifies them.
    ///
    /// # Errors
    /// [`Flaw::Accounts`] unless the cut commits to exactly these accounts.
    pub fn new(
        cut: Cut,
        accounts: impl IntoIterator<Item = (Address, Account)>,
    ) -> Result<Balances, Flaw> {
        let balances = Balances { cut, accounts: accounts.into_iter().collect() };
        balances.trie().map(|_| balances)
    }

    /// Computes and verifies the accounts after the cut of `epoch`. It starts from the newest
    /// checkpoint at or before that epoch, or else from the genesis.
    ///
    /// # Errors
    /// [`ArchiveError`], which is `Missing` if the archive has a gap since that checkpoint.
    pub fn at(
        folder: &Folder,
        epoch: u64,
        should_continue: ShouldContinue<'_>,
    ) -> Result<Balances, ArchiveError> {
        let base = folder.listing().checkpoints.range(..=epoch).next_back().copied().unwrap_or(0);
        let span = Span { first: base.saturating_add(1), last: epoch };
        folder.require(span)?;
        let (mut balances, invalid) = (Balances::load(folder, base)?, folder.invalid());
        for decided in folder.read(span) {
            balances.apply(&decided?, folder.trust().fee).map_err(&invalid)?;
            if !should_continue(balances.cut.epoch()) {
                return Err(ArchiveError::Interrupted);
            }
        }
        balances.trie().map(|_| balances).map_err(invalid)
    }

    /// Reads and verifies the checkpoint of an epoch. The accounts of epoch 0 come from the genesis
    /// file. The exception is a network that was restarted from the state of a stopped network (its
    /// `predecessor`), whose initial accounts are in a checkpoint of epoch 0.
    ///
    /// # Errors
    /// [`ArchiveError`].
    pub fn load(folder: &Folder, epoch: u64) -> Result<Balances, ArchiveError> {
        let (cut, path) = (folder.cut(epoch)?, folder.path(&checkpoint_name(epoch)));
        if epoch == 0 && folder.genesis().predecessor.is_some() && !path.exists() {
            let text = "the archive lacks the accounts with which this network was restarted. \
                        Its node derives them once it has the history from before. Otherwise \
                        fetch them from the archive of a founding replica";
            return Err(ArchiveError::file(&path)(io::Error::new(io::ErrorKind::NotFound, text)));
        }
        if epoch > 0 || folder.genesis().predecessor.is_some() {
            let read = File::open(&path).and_then(|mut file| Balances::read(&mut file, cut));
            return read.map_err(ArchiveError::file(&path));
        }
        let funded = folder.genesis().accounts_of(cut.header.shard);
        let accounts =
            funded.map(|(address, balance)| (address, Account { balance, next_seq: Seq(0) }));
        Balances::new(cut, accounts).map_err(folder.invalid())
    }

    /// Reads a checkpoint file, and verifies it against `cut`.
    ///
    /// # Errors
    /// As for [`Frame::read`], or a wrapped `Flaw::Accounts` if the accounts do not match `cut`.
    pub fn read(source: &mut dyn Read, cut: Cut) -> io::Result<Balances> {
        let accounts = Frame::read_file::<Vec<(Address, Account)>>(source, MAGIC)?;
        Ok(Balances::new(cut, accounts)?)
    }

    /// Adds these accounts to `folder` as a checkpoint.
    ///
    /// # Errors
    /// [`ArchiveError::File`].
    pub fn save(&self, folder: &Folder) -> Result<(), ArchiveError> {
        folder.add_checkpoint(self.cut.epoch(), &Frame::file_of(MAGIC, &self.accounts))
    }

    /// Adds the accounts with which a restarted network begins, as the checkpoint of epoch 0.
    ///
    /// # Errors
    /// [`ArchiveError::File`].
    pub fn save_start(
        folder: &Folder,
        accounts: &[(Address, Account)],
    ) -> Result<(), ArchiveError> {
        let ascending: BTreeMap<_, _> = accounts.iter().copied().collect();
        folder.add_checkpoint(0, &Frame::file_of(MAGIC, &ascending))
    }

    /// Returns the cut after which the accounts have these balances.
    #[must_use]
    pub fn cut(&self) -> &Cut {
        &self.cut
    }

    /// Returns the accounts by address.
    #[must_use]
    pub fn accounts(&self) -> &BTreeMap<Address, Account> {
        &self.accounts
    }

    /// Applies the next cut to the accounts. The result is not verified against the certified
    /// header until [`Balances::trie`] is called.
    pub(crate) fn apply(&mut self, decided: &Decided, fee: Amount) -> Result<(), Flaw> {
        // An account may spend what it receives in the same cut, so only the sum of all changes to
        // its balance has to be in range.
        let mut sums: BTreeMap<Address, i128> = BTreeMap::new();
        for Posting { account, amount, .. } in
            postings(&decided.body, decided.cut.header.shard, fee)
        {
            sums.entry(account)
                .and_modify(|sum| *sum = sum.saturating_add(amount))
                .or_insert(amount);
        }
        for (address, sum) in sums {
            let before = self.accounts.remove(&address).unwrap_or_default();
            let balance = u64::try_from(sum.saturating_add(before.balance.0.into()))
                .map_err(|_| Flaw::Accounts(decided.cut.epoch()))?;
            self.accounts.extend(
                Account { balance: Amount(balance), ..before }
                    .kept_at(&address)
                    .map(|kept| (address, kept)),
            );
        }
        // Each payment, void slot and debit by a restart uses up one seq of its payer.
        for slot in decided
            .body
            .payments
            .iter()
            .map(|signed| signed.payment.slot())
            .chain(decided.body.voids.iter().copied())
            .chain(decided.body.credits.iter().filter_map(Credit::used_slot))
        {
            let payer = self.accounts.entry(slot.payer).or_default();
            payer.next_seq = payer.next_seq.max(Seq(slot.seq.0.saturating_add(1)));
        }
        self.cut.clone_from(&decided.cut);
        Ok(())
    }

    /// Builds the account trie, and verifies it against the cut. Cost: a hash for each account.
    pub(crate) fn trie(&self) -> Result<CutTrie, Flaw> {
        let accounts =
            self.accounts.iter().map(|(address, account)| (*address, *account)).collect();
        let built =
            CutAccounts { shard: self.cut.header.shard, parts: self.cut.parts, accounts }.build();
        built.ok().filter(CutTrie::matches_parts).ok_or(Flaw::Accounts(self.cut.epoch()))
    }
}
