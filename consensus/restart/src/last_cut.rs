//! Executes the [`LastCut`] of a stopped network, whose result becomes the state of a new genesis.
//! It is one cut for all shards together, and leaves no money in flight.
//!
//! Its inputs are [`Export`]s. It has five steps:
//!
//! 1. Choose each shard's [base state](crate::base::Base) among the exports.
//! 2. Deliver the credits that were in flight between the base states.
//! 3. Run the [fixed](crate::base::Sources::fixed_entries) log entries that follow each base state.
//! 4. Make the signed and certified payments that are not in the base states. A shard that has
//!    [ended](smt_types::SnapshotHeader::is_end) has all that was final in its base state, so it
//!    skips steps 3 and 4.
//! 5. Check that the balances add up to the old supply. The operators must settle any
//!    [discrepancy](crate::settle) by adjusting balances.

use crate::attempts;
use crate::base::{self, Base, Named, Sources};
use crate::books::{Assurance, Books};
use crate::channels::{self, Differences};
use crate::error::RestartError;
use crate::evidence::Evidence;
use crate::export::Export;
use crate::last_epoch::Draft;
use crate::report::{Converted, LeftOut, Reason, Report, Transfer};
use crate::settle::Discrepancies;
use crate::version0::{Conversion, NOT_CARRIED};
use smt_consensus::Network;
use smt_ledger::Account;
use smt_ledger::history::{Body, RanEntry};
use smt_ledger::objects::{Stopped, registry_of};
use smt_types::clock::MAX_DRIFT_US;
use smt_types::credit::Credit;
use smt_types::log::{Entry, Item};
use smt_types::proof::RanOperation;
use smt_types::{
    Address, Amount, Checker, Digest, Epoch, Genesis, PaymentId, ReplicaKeys, Rules, Seq,
    ShardAddress, SignedPayment, Slot,
};
use std::collections::{BTreeMap, BTreeSet};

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
    /// What receipts and archives prove. It can recover payments that no store has.
    pub receipts: &'a [Evidence],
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

/// The old network after its *last cut*, which completes what was in progress in all shards at
/// once.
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
    /// The last epoch of each shard, in shard order.
    pub(crate) drafts: Vec<Draft>,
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
        LastCut::execute_after(None, inputs, choices)
    }

    /// Like [`LastCut::execute`], for exports that may be the result of a `conversion`. That then
    /// verifies the signatures.
    ///
    /// # Errors
    /// As for [`LastCut::execute`].
    pub fn execute_after<'a>(
        conversion: Option<&'a Conversion>,
        mut inputs: Inputs<'a>,
        choices: &Choices,
    ) -> Result<LastCut, RestartError> {
        inputs.checker = conversion.map_or(inputs.checker, |conversion| conversion);
        let Inputs { genesis, genesis_hash, network, exports, checker, .. } = inputs;
        let fallen_back = |(name, export): &Named| Some((name.clone(), export.fallen_back()?));
        let fallbacks: Vec<Named> = exports.iter().filter_map(fallen_back).collect();
        let (all, mut shards) = (Vec::from_iter(exports.iter().chain(&fallbacks)), Vec::new());
        for sources in base::by_shard(network, &all, inputs.receipts, checker, conversion)? {
            let base = sources.choose(&choices.headers)?;
            shards.push((sources, base));
        }
        let is_unused = |digest: &&Digest| shards.iter().all(|(_, base)| base.digest() != **digest);
        if let Some(unused) = choices.headers.iter().find(is_unused) {
            return Err(RestartError::Header(*unused));
        }
        let undecided: String = shards
            .iter()
            .filter_map(|(sources, base)| sources.undecided(base, &choices.headers))
            .collect();
        if !undecided.is_empty() && !choices.is_copy {
            return Err(RestartError::Undecided(undecided));
        }
        let Differences { in_flight, early, unexplained } =
            channels::compare(&shards, exports, network.routes);
        let has_ended =
            |shard| shards.iter().any(|(of, base)| of.shard == shard && base.has_ended());
        if let Some(gap) =
            unexplained.iter().find(|gap| has_ended(gap.source) && has_ended(gap.destination))
        {
            return Err(RestartError::Credits(gap.source, gap.destination));
        }
        let mut cut = Cut {
            inputs,
            books: Books::new(genesis, early),
            signed: BTreeMap::new(),
            entries: Vec::new(),
            bodies: BTreeMap::new(),
            report: Report {
                continues: genesis_hash.to_hex(),
                delivered: in_flight.len(),
                ..Report::default()
            },
        };
        shards.iter().for_each(|(_, base)| cut.books.open(&base.export.state.contents.accounts));
        in_flight.into_iter().for_each(|credit| cut.books.deliver(credit));

        let (mut objects, mut waiting, mut notes) = (BTreeMap::new(), Vec::new(), BTreeSet::new());
        for (sources, base) in &shards {
            let ledger = sources.open(base, genesis, &mut notes)?;
            let mut stopped = Stopped::new(&ledger, base.export.header());
            if !base.has_ended() {
                cut.run_entries(sources, base, &mut stopped);
                cut.make_candidates(sources, base, &stopped);
            }
            waiting.append(&mut stopped.take_waiting());
            objects.insert(sources.shard, stopped);
            cut.report.shards.push(base.end.clone());
        }
        cut.make_payments();
        waiting.append(&mut cut.books.brought);
        waiting.retain(|credit| credit.is_reply() || !cut.books.reclaim_if_refused(credit));
        // An object may have sent a message or a payment in a lost cut, and the receiver's state
        // may still have it. The sender's state no longer knows that its number is used, so skip
        // that number. Otherwise two credits would have one id, and their replies too.
        let is_of_object = |credit: &&Credit| credit.payer.is_object() && !credit.is_reply();
        for message in cut.books.uncovered().filter(is_of_object) {
            let sender = objects.get_mut(&message.payer.shard(genesis.level));
            sender
                .into_iter()
                .for_each(|stopped| stopped.skip_message(&message.payer, message.seq));
        }
        let losers = shards.iter().filter(|(_, base)| base.has_lost_cuts).map(|(of, _)| of.shard);
        let found = Discrepancies::find(
            &cut.books,
            &cut.signed,
            &unexplained,
            &losers.collect(),
            network.supply,
        );
        if !choices.is_copy {
            found.check(choices.adjustments.as_ref())?;
        }
        cut.report.discrepancies = found.for_report();
        cut.report.converted = conversion.map(|_| cut.converted(notes));
        let mut drafts = Vec::new();
        for (stopped, (_, base)) in objects.values_mut().zip(&shards) {
            let body = cut.take_body(base);
            cut.record_ids(base, &body, stopped);
            drafts.push(Draft::new(genesis, &base.export.state, body));
        }
        let accounts = cut.adjust(choices)?;

        let committees = shards.iter().flat_map(|(sources, _)| sources.succession.committees());
        Ok(LastCut {
            report: cut.report,
            entries: cut.entries,
            genesis: genesis.clone(),
            genesis_hash,
            accounts,
            objects,
            waiting,
            drafts,
            rules: shards
                .iter()
                .map(|(_, base)| base.export.header().rules)
                .max()
                .unwrap_or(genesis.rules),
            served: committees.flat_map(|committee| committee.members().to_vec()).collect(),
        })
    }

    /// Returns what the cut has decided in each shard, in shard order, apart from adjustments.
    pub fn bodies(&self) -> impl Iterator<Item = &Body> {
        self.drafts.iter().map(|draft| &draft.body)
    }
}

struct Cut<'a> {
    inputs: Inputs<'a>,
    books: Books<'a>,
    /// The signed payments at unused seqs, whether or not they are made.
    signed: BTreeMap<PaymentId, SignedPayment>,
    report: Report,
    entries: Vec<(ShardAddress, Entry)>,
    bodies: BTreeMap<ShardAddress, Body>,
}

impl Cut<'_> {
    fn run_entries(&mut self, sources: &Sources<'_>, base: &Base<'_>, stopped: &mut Stopped) {
        for entry in sources.fixed_entries(base) {
            self.entries.push((sources.shard, entry.clone()));
            let ((operations, gas_fees), mut outcomes) = (stopped.run(entry), Vec::new());
            self.books.charge(registry_of(sources.shard), gas_fees);
            for ran in operations {
                outcomes.push(RanOperation::new(
                    ran.id,
                    ran.ordinal,
                    &ran.outcome,
                    &ran.outputs.events,
                ));
                ran.outputs.sent.into_iter().for_each(|credit| self.books.send(credit));
            }
            let (header, items) = (entry.signed.header.clone(), entry.items.to_vec());
            let body = self.bodies.entry(sources.shard).or_default();
            body.entries.push(RanEntry { header, items, outcomes });
        }
    }

    /// Proposes the shard's signed payments that have a quorum's votes, a receipt or an archived
    /// cut. If another payment has used a payment's request id, the report lists it as left out
    /// instead.
    fn make_candidates(&mut self, sources: &Sources<'_>, base: &Base<'_>, stopped: &Stopped) {
        let mut open = Vec::new();
        for (id, (signed @ SignedPayment { payment, signature }, assurance)) in
            assured_payments(sources, base)
        {
            // A converted payment keeps its old id, by which its payer and other shards know it.
            let old = sources.conversion.and_then(|it| it.signed(&payment.payer, id.0, signature));
            let id = old.map_or(id, PaymentId);
            let credit = Credit { payment: id, ..Credit::of_payment(payment) };
            // Votes do not prove that the payer has signed, if too many seats were dishonest.
            if payment.seq >= self.books.position(&credit.payer).next_seq
                && sources.shard.contains(&credit.payer)
                && payment.network == self.inputs.genesis.network
                && self.inputs.checker.check(&payment.payer, &id.0, signature)
            {
                self.signed.insert(id, signed.clone());
                open.push((credit, assurance, payment.request));
            }
        }

        // If the shard may have lost cuts, a credit that no payer was debited for can be a later
        // attempt with the same request id.
        let lost = self
            .books
            .uncovered()
            .filter(|credit| base.end.doubt.is_some() && sources.shard.contains(&credit.payer));
        let by_signed = attempts::replaced(open.iter().map(|it| &it.0), &self.signed);
        let by_credit = attempts::replaced(open.iter().map(|it| &it.0).chain(lost), &self.signed);
        for (credit, assurance, request) in open {
            let is_replaced = by_signed.contains(&credit.payment)
                || (assurance == Assurance::Certified && by_credit.contains(&credit.payment));
            // After a fork, the chosen side may have used the same id at another seq.
            if is_replaced || (base.is_forked && stopped.may_have_used(&credit.payer, request)) {
                self.books.voided.insert(Slot { payer: credit.payer, seq: credit.seq });
                self.leave_out(&credit, Reason::IdUsed);
            } else {
                self.books.propose(credit, assurance);
            }
        }
    }

    fn make_payments(&mut self) {
        for (credit, reason) in self.books.make_payments() {
            self.leave_out(&credit, reason);
        }
        let level = self.inputs.genesis.level;
        for made in &self.books.made {
            let body = self.bodies.entry(made.payer.shard(level)).or_default();
            body.payments.extend(self.signed.get(&made.payment).cloned());
        }
        for (payer, seqs) in self.books.skipped.iter().cloned() {
            let body = self.bodies.entry(payer.shard(level)).or_default();
            body.voids.extend(seqs.map(|seq| Slot { payer, seq: Seq(seq) }));
        }
    }

    fn leave_out(&mut self, credit: &Credit, reason: Reason) {
        let entry = self.transfer(credit).map(|payment| LeftOut { payment, reason });
        self.report.left_out.extend(entry);
    }

    fn transfer(&self, credit: &Credit) -> Option<Transfer> {
        let signed = self.signed.get(&credit.payment)?;
        Some(Transfer::of(credit.payment, &signed.payment, self.inputs.genesis.hrp()))
    }

    /// Reports on a restart from version 0. `notes` has what has changed about its programs.
    fn converted(&self, notes: BTreeSet<String>) -> Converted {
        let items = self.entries.iter().flat_map(|(_, entry)| entry.items.iter());
        let ordered = items.filter_map(Item::signed).map(|signed| signed.operation.id());
        let mut calls = BTreeMap::from_iter(ordered.map(|id| (id.0.to_hex(), "skipped".into())));
        for ran in self.bodies.values().flat_map(Body::outcomes) {
            let outcome = ran.outcome.as_ref().map_or_else(String::as_str, |_| "succeeded");
            calls.insert(ran.id.0.to_hex(), outcome.to_owned());
        }
        let not_carried = NOT_CARRIED.map(str::to_owned).into_iter().chain(notes).collect();
        let payments = self.books.made.iter().filter_map(|made| self.transfer(made)).collect();
        Converted { not_carried, payments, calls }
    }

    fn take_body(&mut self, base: &Base<'_>) -> Body {
        let (genesis, shard) = (self.inputs.genesis, base.export.header().shard);
        let mut body = self.bodies.remove(&shard).unwrap_or_default();
        body.payments.sort_by_cached_key(|signed| signed.payment.slot());
        body.voids.sort();
        body.credits = self.books.recorded.remove(&shard).unwrap_or_default();
        let epoch = Epoch(base.epoch().0.saturating_add(1));
        let fees = self.books.fees.remove(&shard).filter(|sum| *sum != Amount::ZERO);
        let fees = genesis.fee_account(shard).zip(fees);
        body.credits.extend(fees.map(|(to, sum)| Credit::of_fees(genesis.network, to, epoch, sum)));
        body
    }

    /// Makes the new network refuse the request ids that a shard has used after its base state.
    fn record_ids(&self, base: &Base<'_>, body: &Body, stopped: &mut Stopped) {
        let made = body.payments.iter().map(|signed| &signed.payment);
        stopped.record_ids(made.map(|made| (made.used_id(), made.payer.address(), made.id())));
        // A discrepancy may be a lost payment, whose credit does not name its request id. That id
        // is dated before the header that proves the credit, unless its payer's clock was ahead.
        if base.end.doubt.is_some() && !self.report.discrepancies.is_empty() {
            let times = self.inputs.exports.iter().map(|(_, it)| it.header().dense.time_us);
            stopped.refuse_ids_until(times.max().unwrap_or(0).saturating_add(MAX_DRIFT_US));
        }
    }

    fn adjust(&mut self, choices: &Choices) -> Result<BTreeMap<Address, Account>, RestartError> {
        let hrp = self.inputs.genesis.hrp();
        for (address, amount) in choices.adjustments.iter().flatten() {
            self.books.add(*address, (*amount).into());
            self.report.adjustments.insert(address.to_bech32(hrp), amount.to_string());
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

/// Returns a shard's recent payments that are at least certified, each with its strongest evidence.
fn assured_payments<'a>(
    sources: &'a Sources<'_>,
    base: &Base<'_>,
) -> BTreeMap<PaymentId, (&'a SignedPayment, Assurance)> {
    let epoch = base.epoch();
    let certified = sources.certified(base).into_iter();
    let evidence = sources.evidence.iter().filter(|it| it.is_after(epoch, &sources.succession));
    let finals = evidence.flat_map(|it| &it.payments).chain(sources.decided_after(epoch));
    // The stronger evidence comes last, and replaces the weaker.
    let all = certified
        .map(|it| (it, Assurance::Certified))
        .chain(finals.map(|it| (it, Assurance::Final)));
    let mut payments = BTreeMap::new();
    payments.extend(all.map(|it| (it.0.payment.id(), it)));
    payments
}
