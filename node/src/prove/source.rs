//! A prover's view of a node. The prover need not trust the node: false headers make a false statement, which has no
//! proof.
//!
//! A proof may skip any header but a closing one: only that names the next committee. So the rounds in which committees have closed are
//! proven first, the oldest first. Replicas keep their headers of those rounds for ever.

use anyhow::{Context, bail, ensure};
use smt_api::convert::{address_text, hand_overs, header_signatures};
use smt_api::error::ErrorKind;
use smt_api::schema::{
    ByAddress, Empty, GenesisReply, GlobalCut, GlobalCutQuery, GlobalProofQuery, HandOversQuery, Snapshot,
    SnapshotQuery, SubmitGlobalProof,
};
use smt_api::wire::{Decimal, HexBytes};
use smt_api::{Client, methods};
use smt_genesis::NetworkKey;
use smt_ledger::{AccountProof, MAX_ACCOUNT_PROOF_BYTES, StateParts};
use smt_types::crypto::Field;
use smt_types::header::{CertifiedHeader, LinkChanges};
use smt_types::hierarchy::global_root;
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::signer::RealChecker;
use smt_types::{
    Address, Amount, Bounded, Canonical as _, Committee, Digest, Domain, Epoch, HandOver, NetworkId, NetworkKind,
    ReplicaKeys, Rules, ShardAddress, SnapshotHeader, Succession, hash,
};
use smt_zk::{Origin, Proven, PublicState, Statement};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A shard's state without what changes in every epoch: its clocks, and the history, which also has entries for empty epochs.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Content {
    parts: StateParts,
    rules: Rules,
    /// The committee of the next epoch.
    next: Field,
}

/// A node and its network.
pub struct Source {
    client: Client,
    /// The newest known content of each shard that has answered, and the first epoch in which it was seen.
    contents: BTreeMap<ShardAddress, (Content, Epoch)>,
    /// Those of genesis, in shard order.
    committees: Vec<Committee>,
    /// The genesis state that the network's proofs start from.
    pub origin: Origin,
    /// The key to prove with.
    pub key: NetworkKey,
    /// The genesis hash.
    pub genesis_hash: Digest,
    genesis_headers: Vec<SnapshotHeader>,
}

/// The next thing to prove.
pub struct Next {
    /// The statement.
    pub statement: Statement,
    /// The previous proof; none for number 0.
    pub previous: Option<Proven>,
}

fn committee(network: NetworkId, shard: ShardAddress, reply: &GenesisReply) -> anyhow::Result<Committee> {
    let index = usize::try_from(shard.index())?;
    let listed = reply.shards.get(index).with_context(|| format!("the genesis lacks shard {shard}"))?;
    let keys = listed.replicas.iter().map(|replica| ReplicaKeys::from_bytes(&replica.record.0, 192));
    Ok(Committee::new(network, shard, keys.collect::<Result<_, _>>()?)?)
}

/// A query for the header of `epoch`.
#[must_use]
pub fn at_epoch(shard: ShardAddress, epoch: Epoch) -> SnapshotQuery {
    SnapshotQuery { shard: shard.into(), epoch: Some(Decimal(epoch.0)), round: None }
}

/// A shard's certified header as the node reports it, without its changed links. The header of epoch 0 has no
/// signatures.
///
/// # Errors
/// The node does not answer, or its answer is no header.
pub fn header(client: &Client, query: &SnapshotQuery) -> anyhow::Result<CertifiedHeader> {
    let Snapshot { header, signatures, .. } = client.call::<methods::GetSnapshot>(query)?;
    Ok(CertifiedHeader {
        header: SnapshotHeader::from_bytes(&header.0, MAX_MESSAGE_BYTES)?,
        // Not part of a statement.
        changes: LinkChanges::default(),
        signatures: Bounded::truncated(header_signatures(&signatures)?),
    })
}

/// The first closing header after the proven one, with the round whose cut has it.
fn closing_after(proven: &SnapshotHeader, succession: &Succession, round_us: u64) -> Option<(u64, CertifiedHeader)> {
    let HandOver { header, signatures, .. } = succession.hand_over_after(proven.epoch.next()?)?.clone();
    let round = header.dense.time_us.div_ceil(round_us);
    Some((round, CertifiedHeader { header, changes: LinkChanges::default(), signatures }))
}

impl Source {
    /// Asks a node about its network.
    ///
    /// # Errors
    /// The node does not answer, no circuit fits the network, or the genesis hash contains another key.
    pub fn contact(url: &str) -> anyhow::Result<Source> {
        let client = Client::new(url);
        let reply = client.call::<methods::GetGenesis>(&Empty {})?;
        let (network, genesis_hash) = (NetworkId(reply.network), Digest(reply.hash.0));
        let committees: Vec<Committee> =
            ShardAddress::all(reply.level).map(|shard| committee(network, shard, &reply)).collect::<Result<_, _>>()?;
        let replicas = committees.first().map_or(0, Committee::size);
        let key = match &reply.verifying_key {
            None => NetworkKey::development(reply.level, replicas)
                .with_context(|| format!("there is no key for {} shards of {replicas} replicas", committees.len()))?,
            Some(HexBytes(bytes)) => {
                let bytes = bytes.as_slice().try_into().context("the network's verifying key has a wrong length")?;
                NetworkKey::own(reply.level, replicas, bytes)?
            }
        };
        let mut source = Source {
            client,
            contents: BTreeMap::new(),
            committees,
            origin: Origin {
                network,
                file: Digest(reply.file_digest.0),
                global_root: Default::default(),
                supply: Amount(u64::try_from(reply.supply.0)?),
                vk_hash: key.vk_hash,
            },
            key,
            genesis_hash,
            genesis_headers: Vec::new(),
        };
        let shards = ShardAddress::all(reply.level);
        source.genesis_headers = shards
            .map(|shard| Ok(header(&source.client, &at_epoch(shard, Epoch(0)))?.header))
            .collect::<anyhow::Result<_>>()?;
        let leaves: Vec<_> = source.genesis_headers.iter().map(SnapshotHeader::poseidon).collect();
        source.origin.global_root = global_root(reply.level, &leaves).context("the genesis has no root")?;
        let found = source.origin.hash();
        ensure!(
            found.as_bytes() == genesis_hash.as_bytes(),
            "the network's genesis hash is {genesis_hash}, but with its verifying key it would be {}: the network is not proven, or is \
             by another version",
            Digest(*found.as_bytes())
        );
        Ok(source)
    }

    /// Whether a shard has changed since the newest proof, or that proof has stopped at a closing header. Empty cuts need no proof.
    ///
    /// # Errors
    /// The node does not answer.
    pub fn has_news(&mut self) -> anyhow::Result<bool> {
        let Some((_, proven)) = self.newest()? else { return Ok(true) };
        for shard in self.committees.iter().map(Committee::shard) {
            match self.content(shard) {
                Ok((content, _)) if self.contents.get(&shard).is_some_and(|(known, _)| *known == content) => {}
                Ok(changed) => {
                    self.contents.insert(shard, changed);
                }
                // A shard that is down or stalled must not hide the changes of the others.
                Err(error) => tracing::debug!(%shard, %error, "cannot see whether the shard has changed"),
            }
        }
        let has_changed =
            |proven: &SnapshotHeader| self.contents.get(&proven.shard).is_some_and(|(_, since)| proven.epoch < *since);
        Ok(proven.iter().any(|proven| has_changed(proven) || proven.is_closing()))
    }

    /// A shard's content at its newest cut, and the epoch of that cut.
    fn content(&self, shard: ShardAddress) -> anyhow::Result<(Content, Epoch)> {
        // An address without an account: the proof of its absence has all parts of the state too.
        let mut addresses = (0u64..).map(|number| Address(hash::hash_of(Domain::Address, &number).0));
        let address = addresses.find(|address| shard.contains(address)).context("every shard has addresses")?;
        let hrp = NetworkKind::of_number(self.origin.network).hrp();
        let reply = self.client.call::<methods::GetProof>(&ByAddress { address: address_text(&address, hrp) })?;
        let SnapshotHeader { epoch, rules, next, .. } = SnapshotHeader::from_bytes(&reply.header.0, MAX_MESSAGE_BYTES)?;
        let parts = AccountProof::from_bytes(&reply.proof.0, MAX_ACCOUNT_PROOF_BYTES)?.parts;
        Ok((Content { parts: StateParts { history: Digest::ZERO, ..parts }, rules, next }, epoch))
    }

    /// The newest proof of the node, and the headers that it proves.
    fn newest(&self) -> anyhow::Result<Option<(Proven, Vec<SnapshotHeader>)>> {
        let newest = match self.client.call::<methods::GetGlobalProof>(&GlobalProofQuery { headers: Some(true) }) {
            Ok(newest) => newest,
            Err(error) if error.kind() == Some(ErrorKind::NotYet) => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        let proven = Proven::read(&newest.bundle.0).context("the node's newest proof cannot be read")?;
        let headers = newest.headers.context("the node's newest proof comes without its headers")?;
        let headers = headers.iter().map(|header| SnapshotHeader::from_bytes(&header.0, MAX_MESSAGE_BYTES));
        Ok(Some((proven, headers.collect::<Result<_, _>>()?)))
    }

    /// The next thing to prove; `None` while the newest cut is already proven.
    ///
    /// # Errors
    /// The node does not answer, or its answers do not fit together.
    pub fn next(&self) -> anyhow::Result<Option<Next>> {
        let Some((previous, old)) = self.newest()? else {
            let (origin, headers) = (self.origin.clone(), self.genesis_headers.clone());
            let statement = Statement::genesis(origin, headers, &self.committees, &RealChecker)?;
            return Ok(Some(Next { statement, previous: None }));
        };
        let statement = self.after(previous.state.clone(), old)?;
        Ok(statement.map(|statement| Next { statement, previous: Some(previous) }))
    }

    /// The statement after `state`, whose headers are `old`; `None` while there is no newer cut.
    ///
    /// # Errors
    /// As [`Source::next`].
    pub fn after(&self, state: PublicState, old: Vec<SnapshotHeader>) -> anyhow::Result<Option<Statement>> {
        let cut = self.cut()?;
        // Asked after the cut, so they lead to every committee in it.
        let successions: Vec<Succession> =
            self.committees.iter().map(|genesis| self.succession(genesis)).collect::<Result<_, _>>()?;
        let round_us = cut.end_us.0.checked_div(cut.round.0).filter(|length| *length > 0);
        let round_us = round_us.context("the node's global cut names no round")?;
        let closings: Vec<_> =
            old.iter().zip(&successions).map(|(proven, all)| closing_after(proven, all, round_us)).collect();
        let round = closings.iter().flatten().map(|(round, _)| *round).fold(cut.round.0, u64::min);
        // Of an earlier round nobody knows the root any more, or which shards were silent.
        let is_whole = round == cut.round.0 && cut.open == 0;
        let (mut news, mut committees, mut lacking) = (Vec::new(), Vec::new(), None);
        for ((proven, succession), closing) in old.iter().zip(&successions).zip(closings) {
            let query = SnapshotQuery { shard: proven.shard.into(), epoch: None, round: Some(Decimal(round)) };
            let closing = closing.filter(|(closed, _)| *closed == round);
            let mut epoch = proven.epoch;
            match closing.map_or_else(|| header(&self.client, &query), |(_, closing)| Ok(closing)) {
                Ok(found) if found.header.epoch > proven.epoch => {
                    epoch = found.header.epoch;
                    news.push(found);
                }
                Ok(_) => {}
                Err(error) if is_whole => return Err(error),
                // A silent shard of which nobody has news stands with its proven header.
                Err(error) => lacking = Some(format!("no header of shard {}: {error}", proven.shard)),
            }
            committees.push(Committee::clone(succession.at(epoch)));
        }
        if news.is_empty() {
            return Ok(None);
        }
        let statement = match Statement::next(self.origin.clone(), state, old, &news, &committees, &RealChecker) {
            Err(error) if round < cut.round.0 => {
                let lacking = lacking.map(|text| format!(" ({text})")).unwrap_or_default();
                bail!("a committee has closed in round {round}, which must be proven first: {error}{lacking}");
            }
            // A silent shard has sent money that others have, and its header is not known. A later round may have it.
            Err(_) if cut.open > 0 => return Ok(None),
            statement => statement?,
        };
        let is_of_round = statement.current.global_root.as_bytes() == &cut.root.0;
        ensure!(is_of_round || !is_whole, "the headers of round {} do not make its root", cut.round);
        Ok(Some(statement))
    }

    /// The committees of a shard, from that of `genesis` on.
    fn succession(&self, genesis: &Committee) -> anyhow::Result<Succession> {
        let shard = genesis.shard();
        let reply = self.client.call::<methods::GetHandOvers>(&HandOversQuery { shard: shard.into() })?;
        let succession = Succession::verify(Arc::new(genesis.clone()), &hand_overs(&reply)?, &RealChecker);
        succession.with_context(|| format!("the node's hand-overs of shard {shard} are invalid"))
    }

    /// The newest round in which no shard is silent; without one in the last ten, the newest.
    fn cut(&self) -> anyhow::Result<GlobalCut> {
        let newest = self.client.call::<methods::GetGlobalCut>(&GlobalCutQuery::default())?;
        for back in 0..10 {
            let round = Some(Decimal(newest.round.0.saturating_sub(back)));
            let cut = self.client.call::<methods::GetGlobalCut>(&GlobalCutQuery { round, triangle: None });
            if let Some(cut) = cut.ok().filter(|cut| cut.open == 0) {
                return Ok(cut);
            }
        }
        Ok(newest)
    }

    /// Submits a proof of `statement`. Returns whether it is now the node's newest.
    ///
    /// # Errors
    /// The node does not answer, or refuses the proof.
    pub fn submit(&self, proven: &Proven, statement: &Statement) -> anyhow::Result<bool> {
        let headers = statement.steps.iter().map(|step| HexBytes(step.new.to_bytes())).collect();
        let params = SubmitGlobalProof { bundle: HexBytes(proven.to_bytes()), headers };
        Ok(self.client.call::<methods::SubmitGlobalProof>(&params)?.newest)
    }
}
