//! Executes the *last cut* of a stopped network, whose result becomes the state of a new genesis.
//! It is one cut for all shards together, and leaves no money in flight.
//!
//! Its inputs are *exports*, the data extracted from the surviving stores. It has five steps:
//!
//! 1. Choose each shard's *base state* among the exports. Any later cuts of that shard are *lost*.
//! 2. Deliver the credits that were in flight between the base states.
//! 3. Run the fixed log entries that follow each base state.
//! 4. Make the certified payments that are not in the base states.
//! 5. Check that the balances add up to the old supply. Money that the exports do not account for
//!    is a *discrepancy*, which the operators must settle by adjusting balances.

use crate::attempts;
use crate::base::{self, Base, Sources};
use crate::books::{Books, Claim};
use crate::channels::{self, Differences};
use crate::error::RestartError;
use crate::export::Export;
use crate::report::{Discrepancy, LeftOut, Reason, Report, Skipped, Transfer};
use smt_consensus::Network;
use smt_ledger::Account;
use smt_ledger::objects::{Stopped, registry_of};
use smt_types::clock::MAX_DRIFT_US;
use smt_types::credit::Credit;
use smt_types::genesis::LastHeader;
use smt_types::log::Entry;
use smt_types::receipt::ReceiptError;
use smt_types::{
    Address, Amount, Checker, Digest, Genesis, Payment, PaymentId, Receipt, ReplicaKeys, Rules,
    ShardAddress, Slot,
};
use std::collections::BTreeMap;

/// The maximum number of discrepancies that an error lists.
const LISTED_MAX: usize = 20;

/// What is left of the old network.
#[derive(Clone, Copy)]
pub struct Inputs<'a> {
    /// The old network's genesis, which the caller has verified.
    pub genesis: &'a Genesis,
    /// The hash of that genesis.
    pub genesis_hash: Digest,
    /// The network that the genesis defines.
    pub network: &'a Network,
    /// The exports, each with a name for errors. Neither the names nor the order change the result.
    pub exports: &'a [(String, Export)],
    /// The receipts that users have submitted, each with a name for errors. They can recover
    /// payments that no store has.
    pub receipts: &'a [(String, Receipt)],
    /// Verifies all signatures.
    pub checker: &'a dyn Checker,
}

/// The operators' decisions on the questions that the exports leave open.
#[derive(Clone, Debug, Default)]
pub struct Choices {
    /// The digests of the headers that the operators have chosen to continue from. A choice is
    /// needed for each shard whose exports cannot prove which header was its last.
    pub headers: Vec<Digest>,
    /// The balance changes that settle all discrepancies, or `None` if the operators have not
    /// reviewed any yet.
    pub adjustments: Option<BTreeMap<Address, i64>>,
    /// Whether the new network is only a copy for development. A copy continues from the newest
    /// states even if final payments may be missing, and leaves discrepancies unsettled.
    pub is_copy: bool,
}

/// The old network after its last cut.
#[derive(Debug)]
pub struct LastCut {
    /// What the cut has done.
    pub report: Report,
    pub(crate) genesis: Genesis,
    pub(crate) genesis_hash: Digest,
    pub(crate) accounts: BTreeMap<Address, Account>,
    pub(crate) objects: BTreeMap<ShardAddress, Stopped>,
    /// The messages and replies that objects have yet to run.
    pub waiting: Vec<Credit>,
    /// The entries that the cut has run, each with its shard.
    pub entries: Vec<(ShardAddress, Entry)>,
    pub(crate) last_headers: Vec<LastHeader>,
    /// The highest rules that any shard has followed.
    pub(crate) rules: Rules,
    /// Every key that has ever held a seat in the old network.
    pub(crate) served: Vec<ReplicaKeys>,
}

impl LastCut {
    /// Verifies and merges the exports, and executes the last cut.
    ///
    /// This takes a few microseconds for each account, and for each key-value pair of an object.
    ///
    /// # Errors
    /// [`RestartError`] for invalid inputs, and for anything that the operators have to decide
    /// first.
    pub fn execute(inputs: Inputs<'_>, choices: &Choices) -> Result<LastCut, RestartError> {
        let Inputs { genesis, genesis_hash, network, exports, checker, .. } = inputs;
        let mut shards = Vec::new();
        for sources in base::by_shard(network, exports, checker)? {
            let base = sources.choose(&choices.headers)?;
            shards.push((sources, base));
        }
        let last_headers: Vec<LastHeader> = shards.iter().map(|(_, base)| base.last).collect();
        if let Some(unused) = choices
            .headers
            .iter()
            .find(|digest| last_headers.iter().all(|last| last.digest != **digest))
        {
            return Err(RestartError::Header(*unused));
        }
        // Describe each shard whose last header is in doubt and has not been chosen by the
        // operators.
        let undecided: String = shards
            .iter()
            .filter_map(|(sources, base)| sources.undecided(base, &choices.headers))
            .collect();
        if !undecided.is_empty() && !choices.is_copy {
            return Err(RestartError::Undecided(undecided));
        }
        // Compare the two ends of each channel. `early` are the credits that a base state has
        // received although the sender's base state has not sent them. `later` are those sent in
        // lost cuts, and `unexplained` are the channels whose parcels are missing.
        let Differences { in_flight, early, later, unexplained } =
            channels::compare(&shards, exports, network.routes);
        let mut cut = Cut {
            inputs,
            books: Books::new(genesis, early),
            entries: Vec::new(),
            report: Report {
                continues: genesis_hash.to_hex(),
                delivered: in_flight.len(),
                ..Report::default()
            },
        };
        // Load the accounts of all base states, and credit the money in flight.
        shards.iter().for_each(|(_, base)| cut.books.open(&base.export.contents.accounts));
        in_flight.into_iter().for_each(|credit| cut.books.deliver(credit));

        // `stopped` holds one shard's objects. `waiting` collects the messages and replies that
        // they have not run yet, which the new network will deliver.
        let (mut objects, mut waiting) = (BTreeMap::new(), Vec::new());
        for (sources, base) in &shards {
            let mut stopped = cut.run_entries(sources, base)?;
            waiting.append(&mut stopped.take_waiting());
            objects.insert(sources.shard, stopped);
            cut.report.shards.push(base.end.clone());
        }
        let signed = cut.make_payments(&shards, later)?;
        // A credit does not name its request id. The id is dated before the header that proves the
        // credit, unless its payer's clock was ahead.
        let latest_us = exports.iter().map(|(_, export)| export.header().dense.time_us).max();
        for (shard, stopped) in &mut objects {
            let made = || cut.books.made.iter().filter(|credit| shard.contains(&credit.payer));
            let id = |credit: &Credit| signed.get(&credit.payment).map(Payment::used_id);
            stopped
                .record_ids(made().filter_map(|made| Some((id(made)?, made.payer, made.payment))));
            if made().any(|credit| id(credit).is_none()) {
                stopped.refuse_ids_until(latest_us.unwrap_or(0).saturating_add(MAX_DRIFT_US));
            }
        }
        // Add the messages and replies that this cut has credited to objects.
        waiting.append(&mut cut.books.brought);
        // Drop the messages that were already refused and refunded in a lost cut.
        waiting.retain(|credit| credit.is_reply() || !cut.books.reclaim_if_refused(credit));
        // An object may have sent a message in a lost cut, and the receiver's state may still have
        // it. The sender's state no longer knows that the message's number is used, so skip that
        // number. If the number were reused, the reply could be mistaken for the reply to the new
        // message.
        let is_between_objects = |credit: &&Credit| {
            credit.payer.is_object() && credit.payee.is_object() && !credit.is_reply()
        };
        // `uncovered` yields the early credits that this cut has not sent again.
        for message in cut.books.uncovered().filter(is_between_objects) {
            let sender = objects.get_mut(&message.payer.shard(genesis.level));
            sender
                .into_iter()
                .for_each(|stopped| stopped.skip_message(&message.payer, message.seq));
        }
        cut.note_discrepancies(&unexplained);
        let accounts = cut.settle(choices)?;

        let committees = shards.iter().flat_map(|(sources, _)| sources.succession.committees());
        Ok(LastCut {
            report: cut.report,
            entries: cut.entries,
            genesis: genesis.clone(),
            genesis_hash,
            accounts,
            objects,
            waiting,
            last_headers,
            rules: shards
                .iter()
                .map(|(_, base)| base.export.header().rules)
                .max()
                .unwrap_or(genesis.rules),
            served: committees.flat_map(|committee| committee.members().to_vec()).collect(),
        })
    }
}

/// The working state of the last cut.
struct Cut<'a> {
    inputs: Inputs<'a>,
    /// The accounts of all shards, and the payments that are candidates for this cut.
    books: Books<'a>,
    report: Report,
    entries: Vec<(ShardAddress, Entry)>,
}

impl Cut<'_> {
    /// Loads a shard's base state and runs the fixed log entries that follow it. Applies their gas
    /// fees and outgoing credits to the accounts, and returns the shard's objects.
    fn run_entries(
        &mut self,
        sources: &Sources<'_>,
        base: &Base<'_>,
    ) -> Result<Stopped, RestartError> {
        let mut stopped =
            Stopped::new(&sources.open(base, self.inputs.genesis)?, base.export.header());
        for entry in sources.fixed_entries(base) {
            self.entries.push((sources.shard, entry.clone()));
            let (operations, gas_fees) = stopped.run(entry);
            // The registry holds the money with which gas was bought, so it pays the fee account.
            self.books.charge(registry_of(sources.shard), gas_fees);
            for ran in operations {
                self.report.operations.push(ran.id.to_string());
                ran.notes.sent.into_iter().for_each(|credit| self.books.send(credit));
            }
        }
        Ok(stopped)
    }

    /// Makes the users' payments for which there is evidence: a quorum of votes, a receipt, or a
    /// credit in another shard. Records the result for each payment in the report. Payments by
    /// objects are left out. `later` has the credits that were sent in lost cuts.
    ///
    /// Returns the payments whose signed form is known.
    fn make_payments(
        &mut self,
        shards: &[(Sources<'_>, Base<'_>)],
        later: Vec<Credit>,
    ) -> Result<BTreeMap<PaymentId, Payment>, RestartError> {
        // A `Claim` is the strength of the evidence, and decides between two payments with the same
        // seq. `Credited` is the strongest: the payee has the money, but the payer has not been
        // debited (`uncovered`). `Final` comes next, and then `Certified`.
        let credited = self.books.uncovered().map(|credit| (credit.clone(), Claim::Credited));
        let mut proposed: Vec<_> =
            credited.chain(later.into_iter().map(|credit| (credit, Claim::Final))).collect();
        let mut signed = BTreeMap::new();
        for payment in shards.iter().flat_map(|(sources, base)| sources.certified(base)) {
            proposed.push((Credit::of_payment(payment), Claim::Certified));
            signed.insert(payment.id(), payment.clone());
        }
        for (name, receipt) in self.inputs.receipts {
            let committee =
                self.inputs.network.committee(receipt.header.shard).ok_or(ReceiptError::Foreign);
            let shown =
                committee.and_then(|committee| receipt.verify(committee, self.inputs.checker));
            let shown = shown.map_err(|error| RestartError::Receipt(name.clone(), error))?;
            proposed.push((Credit::of_payment(&shown.payment().payment), Claim::Final));
            signed.insert(shown.id(), shown.payment().payment.clone());
        }
        let is_open = |credit: &&Credit| credit.seq >= self.books.position(&credit.payer).next_seq;
        let open = proposed.iter().map(|(credit, _)| credit).filter(is_open);
        let replaced = attempts::replaced(open, &mut signed);
        let mut left_out = BTreeMap::new();
        for (credit, _) in proposed.extract_if(.., |(credit, claim)| {
            *claim == Claim::Certified && replaced.contains(&credit.payment)
        }) {
            self.books.voided.insert(Slot { payer: credit.payer, seq: credit.seq });
            left_out.insert(credit.payment, (credit, Reason::IdUsed));
        }

        let (level, hrp) = (self.inputs.genesis.level, self.inputs.genesis.hrp());
        let forked: Vec<_> =
            shards.iter().filter(|(_, base)| base.last.is_forked).map(|(of, _)| of.shard).collect();
        let transfer = |credit: &Credit| {
            let id = signed.get(&credit.payment).map(|payment| payment.request);
            let request_id = id.filter(|id| !id.is_nil()).map(|id| id.to_string());
            Transfer { request_id, ..Transfer::of(credit, hrp) }
        };
        let mut uncertain = BTreeMap::new();
        for (payment, claim) in
            proposed.into_iter().filter(|(payment, _)| !payment.payer.is_object())
        {
            // `propose` makes the payment a candidate for this cut, unless its seq is used.
            if self.books.propose(payment.clone(), claim) {
                continue;
            }
            // The base state has already used this seq. Without a fork, that settles the payment.
            // After a fork, a conflicting payment could have used the seq instead.
            if !forked.contains(&payment.payer.shard(level)) {
                self.report.settled.insert(payment.payment.0.to_hex());
            } else if claim > Claim::Certified {
                uncertain.insert(payment.payment, transfer(&payment));
            }
        }
        self.report.uncertain = uncertain.into_values().collect();
        // Execute the candidates. Those that cannot be made are returned, each with the reason.
        self.report.left_out = (left_out.into_values().chain(self.books.make_payments()))
            .map(|(credit, reason)| LeftOut { payment: transfer(&credit), reason })
            .collect();
        self.report.payments = self.books.made.iter().map(transfer).collect();
        // Seqs are skipped if their payments are lost, but a later payment was already credited.
        for (payer, seqs) in &self.books.skipped {
            self.report.skipped.push(Skipped {
                payer: payer.to_bech32(hrp),
                first: seqs.start,
                last: seqs.end.saturating_sub(1),
            });
        }
        Ok(signed)
    }

    /// Adds all discrepancies to the report, and raises negative balances to 0. `channels` lists
    /// the channels whose parcels are missing, each as (source, destination, money sent minus money
    /// received).
    fn note_discrepancies(&mut self, channels: &[(ShardAddress, ShardAddress, i128)]) {
        let hrp = self.inputs.genesis.hrp();
        let mut note = |missing: i128, text| {
            self.report.discrepancies.push(Discrepancy { missing: missing.to_string(), text })
        };
        for (source, destination, missing) in channels {
            note(
                *missing,
                format!(
                    "no export has the credits by which shards {source} and {destination} differ"
                ),
            );
        }
        for credit in self.books.uncovered().filter(|credit| credit.has_money()) {
            let Transfer { id, payer, payee, .. } = Transfer::of(credit, hrp);
            let text = format!(
                "{payee} has received payment {id}, which {payer} has not made in the surviving \
                 state"
            );
            note(i128::from(credit.amount.0).saturating_neg(), text);
        }
        for (address, position) in
            self.books.accounts.iter_mut().filter(|(_, position)| position.balance < 0)
        {
            let text = format!(
                "{} has paid other shards with money that it has lost",
                address.to_bech32(hrp)
            );
            note(std::mem::take(&mut position.balance), text);
        }
    }

    /// Applies the operators' adjustments, and returns the final accounts. Fails if the balances do
    /// not add up to the old supply, or if the operators have not reviewed the discrepancies. A
    /// copy for development skips these two checks.
    fn settle(&mut self, choices: &Choices) -> Result<BTreeMap<Address, Account>, RestartError> {
        let hrp = self.inputs.genesis.hrp();
        let sum = self
            .books
            .accounts
            .values()
            .map(|position| position.balance)
            .fold(0, i128::saturating_add);
        let missing = i128::from(self.inputs.network.supply.0).saturating_sub(sum);
        let mut adjusted = 0i128;
        for (address, amount) in choices.adjustments.iter().flatten() {
            self.books.add(*address, (*amount).into());
            self.report.adjustments.insert(address.to_bech32(hrp), amount.to_string());
            adjusted = adjusted.saturating_add((*amount).into());
        }
        let needs_review = choices.adjustments.is_none() && !self.report.discrepancies.is_empty();
        let restores_supply = adjusted == missing;
        let is_settled = restores_supply && !needs_review;
        if !is_settled && !choices.is_copy {
            return Err(RestartError::Unsettled {
                discrepancies: list(&self.report.discrepancies),
                missing,
            });
        }
        let mut accounts = BTreeMap::new();
        for (address, position) in std::mem::take(&mut self.books.accounts) {
            let balance = u64::try_from(position.balance);
            let balance = balance
                .map_err(|_| RestartError::Balance(address.to_bech32(hrp), position.balance))?;
            accounts
                .insert(address, Account { balance: Amount(balance), next_seq: position.next_seq });
        }
        Ok(accounts)
    }
}

/// Formats up to `LISTED_MAX` discrepancies for an error message, one per line.
fn list(discrepancies: &[Discrepancy]) -> String {
    let line = |Discrepancy { missing, text }: &Discrepancy| format!("\n  {missing}: {text}");
    let lines: String = discrepancies.iter().take(LISTED_MAX).map(line).collect();
    match discrepancies.len() {
        0 => "\n  the balances and the adjustments together are not the supply of the genesis"
            .to_owned(),
        1..=LISTED_MAX => lines,
        all => format!("{lines}\n  and more, {all} in all"),
    }
}
