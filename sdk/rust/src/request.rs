//! Makes request ids, and looks up what has become of them.
//!
//! A request is the user's wish to make one payment or one call. It has an id, and may be signed
//! many times. Replicas remember the ids that an account has used, so only one attempt counts.

use crate::connection::DEFAULT_TIMEOUT;
use crate::error::{bad_reply, field, hex_field, list, unreadable};
use crate::key::random;
use crate::lane::now_us;
use crate::{Address, Connection, Error, Network, Payment, RequestId, Result, lock};
use serde_json::{Value, json};
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::request::BadRequestId;
use smt_types::{Canonical as _, Epoch, Receipt, SignedPayment};
use std::time::Duration;
use tokio::time::Instant;

/// The maximum number of ids in one look-up, and of payments in one submission.
pub(crate) const REQUESTS_MAX: usize = 1_000;

/// How long `Connection::new_id` waits for a header before it uses the device's clock.
const HEADER_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a measurement of a shard's time is reused.
const CLOCK_AGE_MAX: Duration = Duration::from_secs(60);

/// Makes a request id, dated by this device's clock. Store it with your order before you pay. If
/// the clock may be behind, use [`Connection::new_id`].
pub fn new_id() -> RequestId {
    RequestId::new(now_us(), random())
}

/// What an endpoint reports about an account and some of its request ids.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Requests {
    /// The account's next seq, unverified.
    pub next_seq: u64,
    /// The account's balance, unverified.
    pub balance: u64,
    /// The status of each id, in order.
    pub statuses: Vec<RequestStatus>,
}

/// What has become of a request id. Only `Used` is verified, and the rest is the endpoint's word.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestStatus {
    /// No payment has used the id so far.
    Unused,
    /// A payment has used the id, but the endpoint has not sent its receipt yet.
    Pending,
    /// The id is older than any that replicas remember, or they have deleted its receipt.
    TooOld,
    /// This payment, cancellation or revocation has used the id.
    Used(Box<Payment>),
}

impl Connection {
    /// Makes a request id for payments from `address`, or for calls of the object at `address`.
    ///
    /// The id's time is the later of this device's clock and the time in a verified header of that
    /// address's shard, so no endpoint can falsify it. If no header arrives within two seconds, the
    /// device's clock is used.
    pub async fn new_id(&self, address: Address) -> RequestId {
        let timeout = self.timeout().map_or(HEADER_TIMEOUT, |own| own.min(HEADER_TIMEOUT));
        let lag_us = self.repeat(Instant::now() + timeout, || self.clock_lag_us(address)).await;
        RequestId::new(now_us().saturating_add(lag_us.unwrap_or(0)), random())
    }

    /// Looks up at most 1,000 request ids of `payer`, and verifies the receipts of the used ones.
    pub async fn requests(&self, payer: Address, ids: &[RequestId]) -> Result<Requests> {
        let (start, network) = (Instant::now(), self.network().await?);
        let deadline = self.since(start).deadline(DEFAULT_TIMEOUT);
        self.repeat(deadline, || self.look_up(&network, payer, ids)).await
    }

    /// Makes one attempt at [`requests`](Self::requests).
    pub(crate) async fn look_up(
        &self,
        network: &Network,
        payer: Address,
        ids: &[RequestId],
    ) -> Result<Requests> {
        let texts: Vec<_> = ids.iter().map(RequestId::to_string).collect();
        let params = json!({ "address": payer.to_string(), "ids": texts });
        let reply = self.call_once("smt_getRequests", &params).await?;
        let requests = list(&reply, "requests", ids.len())?;
        if requests.len() != ids.len() {
            return Err(unreadable("requests"));
        }
        let mut receipts = Receipts::new(network, payer);
        let status = |(request, id): (&Value, &RequestId)| match request["state"].as_str() {
            Some("unused") => Ok(RequestStatus::Unused),
            Some("pending") => Ok(RequestStatus::Pending),
            Some("too_old") => Ok(RequestStatus::TooOld),
            _ => Ok(RequestStatus::Used(receipts.verify(request, *id, None)?.into())),
        };
        Ok(Requests {
            next_seq: field(&reply, "next_seq")?,
            balance: field(&reply, "balance")?,
            statuses: requests.iter().zip(ids).map(status).collect::<Result<_>>()?,
        })
    }

    /// Returns how far this device's clock is behind a verified header of the shard of `address`.
    async fn clock_lag_us(&self, address: Address) -> Result<u64> {
        let network = self.network().await?;
        let shard = address.raw().shard(network.genesis().level);
        let known = lock(self.clock_lags()).get(&shard).copied();
        if let Some((_, lag_us)) = known.filter(|(at, _)| at.elapsed() < CLOCK_AGE_MAX) {
            return Ok(lag_us);
        }
        let reply = self.call("smt_getProof", &json!({ "address": address.to_string() })).await?;
        let header = network.verify_header(self, &address.raw(), &reply).await;
        let header = header.map_err(|error| bad_reply(error.to_string()))?;
        let lag_us = header.dense.time_us.saturating_sub(now_us());
        lock(self.clock_lags()).insert(shard, (Instant::now(), lag_us));
        Ok(lag_us)
    }
}

/// Verifies the receipts of one payer's requests. The receipts of one batch share their replicas'
/// signatures, which are verified only once.
pub(crate) struct Receipts<'a> {
    network: &'a Network,
    payer: Address,
    /// The last receipt that was verified in full, and its epoch.
    verified: Option<(Receipt, Epoch)>,
}

impl Receipts<'_> {
    pub(crate) fn new(network: &Network, payer: Address) -> Receipts<'_> {
        Receipts { network, payer, verified: None }
    }

    /// Verifies that the field `receipt` of `reply` proves a payment of this payer with the request
    /// id `id`. `own` is an attempt whose signature is known to be valid.
    pub(crate) fn verify(
        &mut self,
        reply: &Value,
        id: RequestId,
        own: Option<&SignedPayment>,
    ) -> Result<Payment> {
        let bytes = hex_field(reply, "receipt")?;
        let (signed, epoch) = match self.of_verified_batch(&bytes, own) {
            Some(proven) => proven,
            None => {
                let (receipt, proven) =
                    self.network.verify(&bytes).map_err(|error| bad_reply(error.to_string()))?;
                self.verified = receipt.map(|receipt| (receipt, proven.epoch()));
                (proven.payment().clone(), proven.epoch())
            }
        };
        let payment = Payment::new(self.network.prefix(), &signed, epoch, bytes);
        if payment.payer != self.payer || signed.payment.request != id {
            return Err(bad_reply("the endpoint has sent the receipt of another request"));
        }
        Ok(payment)
    }

    /// Returns the payment and its epoch, if `bytes` is a valid receipt from the same batch and the
    /// same payer as the last verified one.
    fn of_verified_batch(
        &self,
        bytes: &[u8],
        own: Option<&SignedPayment>,
    ) -> Option<(SignedPayment, Epoch)> {
        let (known, epoch) = self.verified.as_ref()?;
        let Receipt { header, payment: signed, path, applied, hand_overs } =
            Receipt::from_bytes(bytes, MAX_RECEIPT_BYTES).ok()?;
        let (payment, earlier) = (&signed.payment, &known.payment.payment);
        let is_valid = (&header, &applied, &hand_overs)
            == (&known.header, &known.applied, &known.hand_overs)
            && (payment.network, payment.payer) == (earlier.network, earlier.payer)
            && path.root(signed.leaf(), header.count) == Some(header.root)
            && applied.iter().all(|part| part.bits.get(path.index))
            && (own == Some(&signed) || signed.is_signed());
        is_valid.then_some((signed, *epoch))
    }
}

impl From<BadRequestId> for Error {
    fn from(error: BadRequestId) -> Error {
        Error::proven("invalid_terms", error.to_string())
    }
}

/// Refuses an id that is no UUIDv7. That includes the nil id, which would protect nothing.
pub(crate) fn check_id(id: RequestId) -> Result<()> {
    if id.is_version_7() { Ok(()) } else { Err(BadRequestId.into()) }
}
