//! Chooses and verifies each shard's [`Base`] state.
//!
//! The candidates come from untrusted [`Export`]s. A state is a candidate only if it
//! is *proven*, which means that an honest seat has signed it. If the exports cannot prove that a
//! state includes everything that was final, the shard is *in doubt*, and the operators must choose
//! its header.

use crate::error::RestartError;
use crate::evidence::Evidence;
use crate::export::Export;
use crate::report::ShardEnd;
use crate::version0::{Conversion, rows};
use smt_consensus::{Network, Roster};
use smt_ledger::{Contents, ShardLedger, history};
use smt_types::genesis::StartState;
use smt_types::header::CertifiedHeader;
use smt_types::registry::registry_of;
use smt_types::{
    Checker, Digest, Epoch, Genesis, ReplicaIndex, Rules, ShardAddress, SnapshotHeader, Succession,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(crate) type Named = (String, Export);

pub(crate) struct Sources<'a> {
    pub(crate) shard: ShardAddress,
    /// The shard's committees since genesis, as far as the exports' hand-overs prove them.
    pub(crate) succession: Arc<Succession>,
    pub(crate) exports: Vec<&'a Named>,
    /// The verified headers of this shard that were found in other shards' stores.
    pub(crate) seen: Vec<&'a CertifiedHeader>,
    pub(crate) evidence: Vec<&'a Evidence>,
    pub(crate) checker: &'a dyn Checker,
    /// What has converted the exports, if they are of version 0.
    pub(crate) conversion: Option<&'a Conversion>,
    genesis_header: &'a SnapshotHeader,
}

/// A shard's *base state*: the state from which a restart continues it. Any later cuts of the shard
/// are *lost*.
pub(crate) struct Base<'a> {
    name: &'a str,
    pub(crate) export: &'a Export,
    pub(crate) is_forked: bool,
    /// Whether the shard has certified later cuts, and lost too many stores to still have them.
    pub(crate) has_lost_cuts: bool,
    candidates: Vec<&'a Named>,
    pub(crate) end: ShardEnd,
}

impl Base<'_> {
    pub(crate) fn epoch(&self) -> Epoch {
        self.export.header().epoch
    }

    pub(crate) fn digest(&self) -> Digest {
        self.export.header().digest()
    }

    /// Returns whether this state has the shard's [final header](SnapshotHeader::is_end), and so
    /// contains everything that was final.
    pub(crate) fn has_ended(&self) -> bool {
        self.export.header().is_end() && !self.is_forked
    }
}

/// Groups the exports, evidence and verified headers by shard.
pub(crate) fn by_shard<'a>(
    network: &'a Network,
    exports: &[&'a Named],
    evidence: &'a [Evidence],
    checker: &'a dyn Checker,
    conversion: Option<&'a Conversion>,
) -> Result<Vec<Sources<'a>>, RestartError> {
    let roster = Roster::new(network);
    let mut hand_overs: Vec<_> =
        exports.iter().flat_map(|(_, export)| &export.hand_overs).collect();
    hand_overs.sort_by_cached_key(|hand_over| (hand_over.header.epoch, hand_over.header.digest()));
    // `take` verifies a hand-over against the committee before it and adds it to the roster, which
    // is why they are sorted by epoch.
    hand_overs.into_iter().for_each(|hand_over| drop(roster.take(hand_over, checker)));

    let mut all = BTreeMap::new();
    for genesis_header in &network.genesis_headers {
        let shard = genesis_header.shard;
        let succession = roster.of(shard).ok_or(RestartError::NoExport(shard))?;
        all.insert(
            shard,
            Sources {
                shard,
                succession,
                exports: Vec::new(),
                seen: Vec::new(),
                evidence: evidence.iter().filter(|evidence| evidence.shard == shard).collect(),
                checker,
                conversion,
                genesis_header,
            },
        );
    }
    for named @ (name, export) in exports.iter().copied() {
        let sources =
            all.get_mut(&export.header().shard).filter(|_| export.header().network == network.id);
        sources.ok_or_else(|| invalid(name, "it belongs to another network"))?.exports.push(named);
        for certified in &export.neighbours {
            let sources = all.get_mut(&certified.header.shard);
            if let Some(sources) = sources.filter(|of| {
                certified.verify(of.succession.at(certified.header.epoch), checker).is_ok()
            }) {
                sources.seen.push(certified);
            }
        }
    }
    Ok(all.into_values().collect())
}

fn invalid(name: &str, why: impl ToString) -> RestartError {
    RestartError::Export { name: name.to_owned(), why: why.to_string() }
}

impl<'a> Sources<'a> {
    /// Chooses the shard's base state, and records in the result whether the shard is in doubt.
    ///
    /// `chosen` has the digests of the headers that the operators have chosen. A proven state with
    /// such a header is preferred, and otherwise the newest proven state is used. Fails if the
    /// shard has no proven state, or an invalid export.
    pub(crate) fn choose(&self, chosen: &[Digest]) -> Result<Base<'a>, RestartError> {
        self.exports.iter().try_for_each(|(name, export)| {
            self.check_cut(export).map_err(|why| invalid(name, why))
        })?;
        if self.exports.is_empty() {
            return Err(RestartError::NoExport(self.shard));
        }
        let signed = self.proven_headers();
        let mut candidates = self.exports.clone();
        candidates.retain(|(_, export)| signed.contains(&point(export.header())));
        let rank = |it: &SnapshotHeader| (chosen.contains(&it.digest()), it.is_end(), point(it));
        let best = candidates.iter().max_by_key(|(_, export)| rank(export.header()));
        let (name, export) = best.copied().ok_or(RestartError::Unproven(self.shard))?;
        let (epoch, digest) = point(export.header());

        let is_forked = !signed.iter().is_sorted_by(|(one, _), (next, _)| one < next);

        // Two quorums share an honest member for as long as the shard is safe. So each final
        // payment and operation is in at least one of a quorum's stores.
        let needed = self.succession.newest().quorum();
        let seats: BTreeSet<u8> =
            self.exports.iter().filter_map(|(_, export)| self.seat_of(export)).collect();
        let newest = signed.last().map_or(epoch, |(newest, _)| *newest);
        // `check_cut` has verified the decision of each export, even if its state is not proven.
        let decided = self.exports.iter().map(|(_, export)| export.header().epoch).max();
        let doubt = if is_forked {
            Some("it has forked".to_owned())
        } else if export.header().is_end() {
            None
        } else if newest > epoch {
            Some(format!("it has certified epoch {newest}, so its last epochs are lost"))
        } else if let Some(decided) = decided.filter(|decided| *decided > epoch) {
            Some(format!(
                "too few seats have signed the state of epoch {decided}, so that cut is lost"
            ))
        } else {
            let text = format!(
                "final payments may be missing: it takes the stores of {needed} seats to rule \
                 that out, and the exports have {} (followers and backups do not count)",
                seats.len()
            );
            (seats.len() < needed).then_some(text)
        };
        // A later header counts as forged unless its time is later too, and the exports have fewer
        // than a quorum's stores.
        let is_later = |other: &SnapshotHeader| {
            other.epoch > epoch && other.dense.time_us > export.header().dense.time_us
        };
        let exported = candidates.iter().map(|(_, export)| export.header());
        let has_later = self.certified_headers().chain(exported).any(is_later);
        let has_lost_cuts = has_later && !is_forked && seats.len() < needed;
        let end = ShardEnd {
            shard: self.shard.to_string(),
            epoch: epoch.0,
            header: digest.to_hex(),
            seats,
            doubt,
        };
        Ok(Base { name, export, is_forked, has_lost_cuts, candidates, end })
    }

    pub(crate) fn undecided(&self, base: &Base<'_>, chosen: &[Digest]) -> Option<String> {
        let doubt = base.end.doubt.as_ref().filter(|_| !chosen.contains(&base.digest()))?;
        let line = |(name, export): &&Named| {
            format!(
                "\n    {} is epoch {}, in {name}",
                export.header().digest().to_hex(),
                export.header().epoch
            )
        };
        Some(format!(
            "\n  shard {}: {doubt}{}",
            self.shard,
            base.candidates.iter().map(line).collect::<String>()
        ))
    }

    /// Verifies the base state's accounts and objects, and returns their ledger. A conversion from
    /// version 0 adds to `notes` what it changes.
    pub(crate) fn open(
        &self,
        base: &Base<'_>,
        genesis: &Genesis,
        notes: &mut BTreeSet<String>,
    ) -> Result<ShardLedger, RestartError> {
        let name = base.name;
        let (parts, contents) =
            (base.export.state.opening.parts, base.export.state.contents.clone());
        let ledger = ShardLedger::from_contents(genesis, self.shard, contents, parts.log.position);
        let ledger = ledger.map_err(|error| invalid(name, error))?;
        let (accounts, supply, objects, position) =
            (parts.accounts, parts.supply, parts.objects, parts.log.position);
        if ledger.start_state() != (StartState { accounts, supply, objects, position }) {
            return Err(invalid(name, "its accounts and objects are not those of its header"));
        }
        if self.conversion.is_none() {
            return Ok(ledger);
        }
        let Contents { accounts, rows } = base.export.state.contents.clone();
        let rows = rows::convert(rows, registry_of(self.shard), notes);
        let rows = rows.ok_or_else(|| invalid(name, "a row of its objects cannot be read"))?;
        Ok(ShardLedger::from_contents(genesis, self.shard, Contents { accounts, rows }, position)?)
    }

    /// Returns the seat whose votes were recorded in this export's store. Only such a store is sure
    /// to have everything that the seat has signed.
    ///
    /// Returns `None` for a follower, an imported snapshot, and a key that has lost its seat. It
    /// also returns `None` for an outdated copy of a store. Such a copy is recognized by a later
    /// header with the seat's signature.
    fn seat_of(&self, export: &Export) -> Option<u8> {
        // The newest [`Export::report`] that the store's replica has signed proves which seat it
        // had.
        let report = export.report.as_ref().filter(|report| report.shard == self.shard)?;
        let key = self.succession.newest().keys(report.replica)?.ed25519;
        let all = self
            .exports
            .iter()
            .map(|(_, other)| &other.state.opening.certified)
            .chain(self.seen.iter().copied());
        let mut later = all.filter(|certified| certified.header.epoch > export.header().epoch);
        let is_copy = later.any(|certified| {
            certified.signatures.iter().any(|signature| signature.replica == report.replica)
        });
        (self.checker.check(&key, &report.digest(), &report.signature) && !is_copy)
            .then_some(report.replica.0)
    }

    /// Checks an export, apart from its accounts and objects. The roots and channels that it states
    /// must match its header, this release must support its rules, and a quorum must have decided
    /// its cut.
    fn check_cut(&self, export: &Export) -> Result<(), String> {
        let header = export.header();
        export.state.opening.check().map_err(|error| error.to_string())?;
        let history = history::commitment(&export.state.history);
        if self.conversion.is_none() && history != export.state.opening.parts.history {
            return Err("its history is not that of its header".to_owned());
        }
        if header.rules > Rules::NEWEST {
            return Err(format!(
                "its state follows rules {}, which need a newer release",
                header.rules
            ));
        }
        let committee = self.succession.at(header.epoch);
        // Only the genesis state has no decision. For any other state, the decided cut must have
        // the header's epoch and timestamp.
        let is_decided =
            export.state.decision.as_ref().map_or(header == self.genesis_header, |decision| {
                (decision.value.epoch, decision.value.dense) == (header.epoch, header.dense)
                    && decision.is_well_formed(committee.quorum())
                    && decision.commits.is_signed(committee, self.checker)
            });
        if is_decided { Ok(()) } else { Err("no quorum has decided its cut".to_owned()) }
    }

    fn certified_headers(&self) -> impl Iterator<Item = &SnapshotHeader> {
        let archived = self.evidence.iter().filter_map(|evidence| evidence.cut.as_ref());
        self.seen.iter().map(|certified| &certified.header).chain(archived)
    }

    /// Returns the epochs and digests of all headers that an honest seat must have signed, either
    /// directly or by signing a later header of the same chain. This requires as many signers as it
    /// takes to fork the shard, and at least two.
    ///
    /// A replica that stopped right after a cut has stored only its own signature, so the
    /// signatures in all exports are counted together.
    fn proven_headers(&self) -> BTreeSet<(Epoch, Digest)> {
        let mut proven = BTreeSet::from([point(self.genesis_header)]);
        let mut signers: BTreeMap<_, BTreeSet<ReplicaIndex>> = BTreeMap::new();
        for (_, export) in &self.exports {
            let CertifiedHeader { header, signatures, .. } = &export.state.opening.certified;
            let committee = self.succession.at(header.epoch);
            // A replica signs a header twice: `digest` with ed25519, and `message` for the
            // circuits.
            let (digest, message) = (header.digest(), self.checker.header_message(header));
            let valid = signatures.iter().filter(|signature| {
                header.is_of(committee)
                    && signature.is_valid(committee, &digest, &message, self.checker)
            });
            let valid: Vec<_> = valid.map(|signature| signature.replica).collect();
            for earlier in chain(export) {
                let seats = signers.entry((earlier, committee.since())).or_default();
                seats.extend(&valid);
                proven.extend((seats.len() >= committee.witnesses()).then_some(earlier));
            }
        }
        // A quorum has signed these headers. Each also proves its predecessor, and so the whole
        // chain of an export that contains one of the two.
        let closing = self.succession.hand_overs().map(|hand_over| &hand_over.header);
        for header in self.certified_headers().chain(closing) {
            proven.extend(point_before(header).into_iter().chain([point(header)]));
        }
        for (_, export) in &self.exports {
            let earlier: Vec<_> = chain(export).skip_while(|it| !proven.contains(it)).collect();
            proven.extend(earlier);
        }
        proven
    }
}

fn point(header: &SnapshotHeader) -> (Epoch, Digest) {
    (header.epoch, header.digest())
}

fn point_before(header: &SnapshotHeader) -> Option<(Epoch, Digest)> {
    Some((Epoch(header.epoch.0.checked_sub(1)?), header.predecessor))
}

/// Returns the epoch and digest of an export's header and of its earlier headers, newest first, as
/// far as they form an unbroken hash chain.
fn chain(export: &Export) -> impl Iterator<Item = (Epoch, Digest)> {
    let mut expected = Some(point(export.header()));
    std::iter::once(export.header()).chain(&export.earlier).map_while(move |header| {
        std::mem::replace(&mut expected, point_before(header)).filter(|it| *it == point(header))
    })
}
