//! Verifies receipts and proofs, so that a wallet need not trust the endpoint that sends them.
//!
//! All trust comes from the network's genesis, which lists the keys of each shard's first
//! committee.
//!
//! When a shard's committee changes, the old committee closes and signs a [`HandOver`] to the new
//! one. The client verifies these hand-overs, and keeps them in memory.
//!
//! The keys of a closed committee may have leaked. So once the client knows a hand-over, it refuses
//! [verdicts](Verdict), state proofs and objects' replies that the old committee has signed, unless
//! they use the header with which that committee closed. The old committee's payment receipts
//! remain valid, so its keys can forge one, provided that it is dated before the hand-over.
//!
//! A [`HistoryReceipt`] from before a restart must link to one of the old network's last headers,
//! which the genesis lists.

use crate::error::{bad_reply, decode, hex_field, unreadable};
use crate::{Error, Payment, Prefix, Result, lock};
use serde_json::Value;
use smt_types::crypto::Field;
use smt_types::genesis::{GenesisError, MAX_GENESIS_BYTES};
use smt_types::header::HeaderError;
use smt_types::proof::{
    AccountProofError, Authority, HistoryReceipt, HistoryReceiptError, MAX_HISTORY_RECEIPT_BYTES,
    Record,
};
use smt_types::receipt::{FinalPayment, MAX_RECEIPT_BYTES, ReceiptError};
use smt_types::verdict::{Finding, Verdict, VerdictError};
use smt_types::{
    Canonical, Committee, DecodeError, Digest, Epoch, Genesis, HandOver, NetworkId, NetworkKind,
    PaymentId, RealChecker, Receipt, ShardAddress, SnapshotHeader, Succession,
};
use std::collections::btree_map::{BTreeMap, Entry};
use std::fmt;
use std::sync::{Arc, Mutex};

/// A network whose genesis is verified. Clones are cheap, and share the hand-overs they learn.
#[derive(Clone)]
pub struct Network {
    hash: Digest,
    genesis: Arc<Genesis>,
    /// The known committees of each shard that was needed so far. Checking their keys takes about 1
    /// ms per replica.
    successions: Arc<Mutex<BTreeMap<ShardAddress, Arc<Succession>>>>,
}

/// Why a receipt or proof is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ProofError {
    /// The bytes are malformed, or have a later format.
    #[error("it cannot be read: {0}")]
    Decode(#[from] DecodeError),
    /// The reply is malformed.
    #[error(transparent)]
    Reply(#[from] Box<Error>),
    /// This network has no such shard.
    #[error("it belongs to shard {0}, which this network does not have")]
    Shard(ShardAddress),
    /// The genesis has no valid committee for the shard.
    #[error("the genesis is invalid")]
    Genesis(#[from] GenesisError),
    /// The receipt is invalid.
    #[error("the receipt is invalid: {0}")]
    Receipt(#[from] ReceiptError),
    /// The history receipt is invalid.
    #[error("the receipt is invalid: {0}")]
    History(#[from] HistoryReceiptError),
    /// The committee has not signed the snapshot header.
    #[error("the committee has not signed the state: {0}")]
    Header(#[from] HeaderError),
    /// The committee that signed has since been replaced. The value is its last epoch.
    #[error("the state is signed by a committee that has closed with epoch {0}")]
    Closed(Epoch),
    /// The signed state does not prove the account or the value.
    #[error("the signed state does not prove the entry: {0}")]
    Entry(#[from] Box<AccountProofError>),
    /// The verdict is invalid.
    #[error(transparent)]
    Verdict(#[from] VerdictError),
}

impl From<Error> for ProofError {
    fn from(error: Error) -> ProofError {
        ProofError::Reply(Box::new(error))
    }
}

impl Network {
    /// Verifies the genesis file in a reply of `smt_getGenesis` against the hash `wanted`. If
    /// `wanted` is `None`, the file is verified against the hash that the reply claims.
    ///
    /// Fails with `wrong_network` if the hash differs, and with `no_genesis` if the reply lacks the
    /// file.
    pub fn from_reply(reply: &Value, wanted: Option<Digest>) -> Result<Network> {
        check_hash(decode(&reply["hash"], "hash", 32)?, wanted)?;
        if reply["file"].is_null() {
            let text =
                "the endpoint does not send the genesis file: pass the file to the connection";
            return Err(Error::new("no_genesis", text));
        }
        Network::from_file(&hex_field(reply, "file")?, reply, wanted)
    }

    /// Verifies a genesis file that was obtained separately against the hash `wanted`. If `wanted`
    /// is `None`, the file is verified against the hash that `reply` claims.
    ///
    /// The genesis hash also covers the root of the initial state and the hash of the circuits'
    /// verifying key. Both are taken from `reply`, which is from `smt_getGenesis`.
    pub fn from_file(file: &[u8], reply: &Value, wanted: Option<Digest>) -> Result<Network> {
        let genesis =
            Genesis::from_bytes(file, MAX_GENESIS_BYTES).map_err(|error| match error {
                DecodeError::Newer(newer) => bad_reply(format!("cannot read the genesis: {newer}")),
                _ => unreadable("file"),
            })?;
        let supply = genesis
            .check_shape()
            .and_then(|()| genesis.supply())
            .map_err(|_| unreadable("file"))?;
        // A network without recursive proofs has no verifying key, and hashes zero in its place.
        let key = &reply["verifying_key_hash"];
        let key = if key.is_null() { Field::ZERO } else { decode(key, "verifying_key_hash", 32)? };
        let hash =
            Digest(*genesis.hash(&decode(&reply["root"], "root", 32)?, supply, &key).as_bytes());
        check_hash(hash, Some(wanted.map_or_else(|| decode(&reply["hash"], "hash", 32), Ok)?))?;
        Ok(Network::trusted(genesis, hash))
    }

    /// Creates a network from a genesis whose hash the caller has verified.
    pub fn trusted(genesis: Genesis, hash: Digest) -> Network {
        Network { hash, genesis: Arc::new(genesis), successions: Arc::default() }
    }

    /// The network's genesis hash.
    pub fn hash(&self) -> Digest {
        self.hash
    }

    /// The network's number. It is the only part of the network's identity that a signature covers.
    pub fn number(&self) -> u32 {
        self.genesis.network.0
    }

    /// The prefix of the network's addresses.
    pub fn prefix(&self) -> Prefix {
        self.genesis.hrp()
    }

    /// Returns the fee that each payment costs in addition to its amount.
    pub fn fee(&self) -> u64 {
        self.genesis.limits.fee().0
    }

    /// Returns the fee that a verified payment has cost, which a restart may have changed since.
    pub fn fee_of(&self, payment: &Payment) -> u64 {
        let old = self.genesis.ancestor(NetworkId(payment.network));
        old.map_or(self.fee(), |old| old.fee.0)
    }

    /// The name and decimals of the network's currency, if the genesis has them. Amounts in this
    /// library are always base units.
    pub fn currency(&self) -> Option<smt_types::Currency> {
        self.genesis.currency
    }

    /// Returns whether this is a development network, for which it is safe to sign without knowing
    /// the genesis hash.
    ///
    /// The genesis must declare a development network, and the network's number must also be one
    /// that is reserved for development. The second check matters because a signature covers only
    /// the number. Without it, an attacker could serve a development genesis with the number of a
    /// real network, and users would sign payments that are valid on the real network.
    pub fn is_development(&self) -> bool {
        self.genesis.is_development()
            && NetworkKind::of_number(self.genesis.network) == NetworkKind::Development
    }

    /// The network's genesis.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// Verifies a payment's receipt, or the history receipt of a credit, offline. Returns what it
    /// proves, or fails with `bad_receipt`.
    pub fn verify_receipt(&self, receipt: &[u8]) -> Result<Payment> {
        let bad = |why: String| Error::new("bad_receipt", why);
        let record = HistoryReceipt::from_bytes(receipt, MAX_HISTORY_RECEIPT_BYTES)
            .map(|receipt| receipt.record);
        // `is_one` recognises a history receipt by its first bytes. Unless it proves a signed
        // payment, it must prove a credit.
        if HistoryReceipt::is_one(receipt) && !matches!(record, Ok(Record::Payment(_))) {
            return self
                .credit(receipt)
                .map(|(_, credit)| credit)
                .map_err(|error| bad(error.message));
        }
        let (_, proven) = self.verify(receipt).map_err(|error| bad(error.to_string()))?;
        Ok(Payment::new(self.prefix(), proven.payment(), proven.epoch(), receipt.to_vec()))
    }

    /// Verifies a history receipt, and returns it with the record that it proves. Also learns any
    /// new hand-overs that the receipt carries. Refuses the receipt if the known hand-overs assign
    /// its header's epoch to another committee.
    pub fn verify_record(&self, receipt: &[u8]) -> Result<(HistoryReceipt, Record), ProofError> {
        let receipt = HistoryReceipt::from_bytes(receipt, MAX_HISTORY_RECEIPT_BYTES)?;
        let record =
            self.with_authority(&receipt, |by| receipt.verify(by, &RealChecker).cloned())?;
        Ok((receipt, record))
    }

    /// Runs `verify` with the [`Authority`] for a history receipt, and then learns the receipt's
    /// new hand-overs. Fails if the known hand-overs assign its header's epoch to another
    /// committee.
    fn with_authority<T>(
        &self,
        receipt: &HistoryReceipt,
        verify: impl FnOnce(Authority<'_>) -> Result<T, HistoryReceiptError>,
    ) -> Result<T, ProofError> {
        if let Some(old) = self.genesis.ancestor(receipt.header.network) {
            return Ok(verify(Authority::Ancestor(old))?);
        }
        let verified = verify(Authority::Committee(&*self.committee(receipt.header.shard)?))?;
        let succession = self.learn(receipt.header.shard, &receipt.hand_overs)?;
        if !receipt.header.is_of(succession.at(receipt.header.epoch)) {
            return Err(ProofError::Receipt(ReceiptError::Foreign));
        }
        Ok(verified)
    }

    /// Verifies a credit's history receipt from an endpoint. Returns the signed header, and the
    /// credit in the form of a `Payment`.
    pub(crate) fn credit(&self, bytes: &[u8]) -> Result<(SnapshotHeader, Payment)> {
        let (receipt, record) =
            self.verify_record(bytes).map_err(|error| bad_reply(error.to_string()))?;
        let (epoch, bytes) = (receipt.proof.slot.epoch, bytes.to_vec());
        let payment = match record {
            Record::Credit(credit) => {
                Payment::of_credit(self.prefix(), receipt.header.network, &credit, epoch, bytes)
            }
            // A restart may have split a shard. Before that, payer and payee shared it, so the
            // payment needed no credit.
            Record::Payment(signed) if receipt.header.network != self.genesis.network => {
                Payment::new(self.prefix(), &signed, epoch, bytes)
            }
            _ => return Err(bad_reply("the receipt proves no credit")),
        };
        Ok((receipt.header, payment))
    }

    /// Verifies that `receipt` proves the reply of `object` to the payment `id`, and returns that
    /// reply. The reply is a credit from the object, which either accepts or refuses the payment.
    pub(crate) fn reply_to(
        &self,
        id: PaymentId,
        object: crate::Address,
        receipt: &[u8],
    ) -> Result<Payment> {
        let (header, reply) = self.credit(receipt)?;
        // A reply's id is derived from the id of the payment that it answers.
        let is_expected =
            reply.id == id.reply().0.to_hex() && reply.payer == object && reply.is_reply();
        if !is_expected || !header.shard.contains(&object.raw()) {
            return Err(bad_reply(
                "the endpoint has sent another receipt than that of the object's reply",
            ));
        }
        if header.network != self.genesis.network {
            return Ok(reply);
        }
        // Refuse a header from a committee that has closed. Its keys may have leaked, and a forged
        // refusal would make the user pay again.
        let open = self
            .learn(header.shard, &[])
            .and_then(|succession| check_committee_open(&succession, &header));
        open.map(|()| reply).map_err(|error| bad_reply(error.to_string()))
    }

    /// Verifies that `receipt`, which an endpoint has sent, proves the payment `id`. Returns that
    /// payment.
    pub(crate) fn receipt_of(&self, id: PaymentId, receipt: &[u8]) -> Result<Payment> {
        let (_, proven) = self.verify(receipt).map_err(|error| bad_reply(error.to_string()))?;
        let payment =
            Payment::new(self.prefix(), proven.payment(), proven.epoch(), receipt.to_vec());
        let is_expected = payment.id == id.0.to_hex();
        if is_expected {
            Ok(payment)
        } else {
            Err(bad_reply("the endpoint has sent the receipt of another payment"))
        }
    }

    /// Verifies a payment's receipt, and returns the decoded receipt and the payment that it
    /// proves. This takes q + 1 signature checks, where q is the quorum, plus a header's signatures
    /// for each hand-over.
    ///
    /// For an old payment, a node serves a history receipt from its archive instead. This function
    /// accepts that too, and then returns `None` as the decoded receipt.
    pub fn verify(&self, receipt: &[u8]) -> Result<(Option<Receipt>, FinalPayment), ProofError> {
        if HistoryReceipt::is_one(receipt) {
            let receipt = HistoryReceipt::from_bytes(receipt, MAX_HISTORY_RECEIPT_BYTES)?;
            let proven =
                self.with_authority(&receipt, |by| receipt.verify_payment(by, &RealChecker))?;
            return Ok((None, proven));
        }
        let receipt = Receipt::from_bytes(receipt, MAX_RECEIPT_BYTES)?;
        if self.genesis.ancestor(receipt.header.network).is_some() {
            return Err(HistoryReceiptError::Unanchored.into());
        }
        let proven = receipt.verify(&*self.committee(receipt.header.shard)?, &RealChecker)?;
        // The receipt could omit or contradict a hand-over that we know.
        let succession = self.learn(receipt.header.shard, &receipt.hand_overs)?;
        let (since, _) = proven.served();
        if succession.at(since).digest() != receipt.header.committee {
            return Err(ReceiptError::Foreign.into());
        }
        // Refuse a receipt if all its signers claim an epoch later than the one after their
        // committee's last, as no honest replica does. One plausible epoch is enough, because a
        // faulty signer could otherwise spoil a genuine receipt by overstating its epoch.
        if let Some(closed) = succession.hand_over_after(since).map(|last| last.header.epoch)
            && receipt.applied.iter().all(|part| part.open_epoch.0 > closed.0.saturating_add(1))
        {
            return Err(ReceiptError::Closed { epoch: proven.epoch(), closed }.into());
        }
        Ok((Some(receipt), proven))
    }

    /// Verifies a verdict, and returns its finding. Only the newest known committee may sign one.
    pub(crate) fn verify_verdict<'a>(
        &self,
        verdict: &'a Verdict,
    ) -> Result<&'a Finding, ProofError> {
        let shard = verdict.finding.call.object.shard(self.genesis.level);
        let finding = verdict.verify(&*self.committee(shard)?, &RealChecker)?;
        if self.learn(shard, &verdict.hand_overs)?.newest().digest() != finding.committee {
            return Err(VerdictError::Foreign.into());
        }
        Ok(finding)
    }

    fn committee(&self, shard: ShardAddress) -> Result<Arc<Committee>, ProofError> {
        Ok(self.learn(shard, &[])?.at(Epoch(0)).clone())
    }

    /// Verifies and keeps the new hand-overs in `received`, up to the first invalid one. Returns
    /// the shard's known committees. `received` lists the shard's hand-overs from genesis on.
    pub(crate) fn learn(
        &self,
        shard: ShardAddress,
        received: &[HandOver],
    ) -> Result<Arc<Succession>, ProofError> {
        let mut successions = lock(&self.successions);
        let succession = match successions.entry(shard) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => {
                let mut all =
                    ShardAddress::all(self.genesis.level).zip(self.genesis.committees.iter());
                let (_, keys) =
                    all.find(|(one, _)| *one == shard).ok_or(ProofError::Shard(shard))?;
                let committee = Committee::new(self.genesis.network, shard, keys.to_vec())
                    .map_err(|error| GenesisError::Committee(shard, error))?;
                unknown.insert(Succession::new(committee.into()).into())
            }
        };
        for hand_over in received.iter().skip(succession.hand_overs().count()) {
            if Arc::make_mut(succession).push(hand_over, &RealChecker).is_err() {
                break;
            }
        }
        Ok(succession.clone())
    }
}

impl fmt::Debug for Network {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.debug_struct("Network")
            .field("number", &self.number())
            .field("hash", &self.hash)
            .finish_non_exhaustive()
    }
}

/// Refuses a header from a committee that has closed, because its keys may have leaked. The only
/// exception is the committee's last header, which is part of the verified hand-over.
pub(crate) fn check_committee_open(
    succession: &Succession,
    header: &SnapshotHeader,
) -> Result<(), ProofError> {
    let closing =
        succession.hand_over_after(header.epoch).filter(|closing| closing.header != *header);
    closing.map_or(Ok(()), |closing| Err(ProofError::Closed(closing.header.epoch)))
}

fn check_hash(found: Digest, wanted: Option<Digest>) -> Result<()> {
    match wanted.filter(|wanted| *wanted != found) {
        Some(wanted) => Err(Error::new(
            "wrong_network",
            format!("the endpoint has genesis {found} instead of {wanted}"),
        )),
        None => Ok(()),
    }
}
