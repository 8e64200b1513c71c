//! Lets a client list an account's past payments, and follow the changes of its balance.
//!
//! An endpoint lists the payments from and to an account in pages of [`HistoryEntry`]s. A cursor is
//! a hex string that marks a position in the list, and later entries have greater cursors.
//!
//! All receipts come from the account's own shard, so a failure of another shard cannot stall a
//! stream.

use crate::connection::{DEFAULT_TIMEOUT, Retry};
use crate::error::{bad_reply, digest_field, field, hex_field, list, optional_field, unreadable};
use crate::watch::SharedCursor;
use crate::{Address, Connection, Digest, Error, Network, Payment, Refusal, Result, Watch, lock};
use futures::{TryStreamExt as _, stream};
use serde_json::{Value, json};
use smt_types::PaymentId;
use std::collections::VecDeque;
use std::time::{Duration, SystemTime};
use tokio::time::{self, Instant};

const PAGE_ENTRIES_MAX: usize = 100;

const CURSOR_BYTES_MAX: usize = 256;

/// The pause before polling again after an empty page.
const POLL: Duration = Duration::from_millis(500);

/// The word that begins a stream with the oldest entry that the endpoint has.
const OLDEST: &str = "oldest";

/// The errors with which a node refuses a cursor.
const REFUSALS: [&str; 3] = ["pruned", "undone", "invalid_params"];

/// A stream ends after this many refusals in a row for each endpoint.
const REFUSALS_MAX: usize = 3;

/// A verified change of an account's balance.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Change {
    /// Why the balance has changed.
    pub kind: ChangeKind,
    /// The change in base units. If the account has paid, it is negative and includes the fee.
    pub amount: i128,
    /// The payment, the reply or the fees, with the receipt.
    pub payment: Payment,
    /// The time of the cut that has made the change, according to the endpoint.
    pub time: SystemTime,
    /// The cursor at which to resume the stream after this change.
    pub cursor: String,
}

/// Why a balance has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ChangeKind {
    /// A key or an object has paid the account.
    Received,
    /// The account has paid, or has cancelled or revoked a request id for the fee.
    Paid,
    /// An object has returned money, or has been destroyed and left its balance.
    Returned,
    /// The account has collected the fees of an epoch.
    Collected,
    /// A restart of the network has changed the balance, to settle money that did not add up.
    Adjusted,
}

impl ChangeKind {
    /// Classifies money that `account` gets from `payer`. Fees are a credit from a key to itself.
    fn of_arrival(account: Address, payer: Address, is_reply: bool) -> ChangeKind {
        match is_reply {
            true => ChangeKind::Returned,
            false if payer == account && !payer.raw().is_object() => ChangeKind::Collected,
            false => ChangeKind::Received,
        }
    }
}

/// An account's side of a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// The account is the payee.
    In,
    /// The account is the payer.
    Out,
}

/// An entry of an account's history, as the endpoint reports it. Nothing here is verified.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HistoryEntry {
    /// The payment's id, in hex.
    pub id: String,
    /// The account's side.
    pub direction: Direction,
    /// The other account.
    pub counterparty: Address,
    /// The amount, in the smallest unit of the network's money.
    pub amount: u64,
    /// The fee that the account has paid in addition to the amount.
    pub fee: u64,
    /// The payer's seq.
    pub seq: u64,
    /// The payer's memo, or its encoded call of an object's method.
    pub memo: Vec<u8>,
    /// The stage that the payment has reached, as seen from this account's shard.
    pub stage: String,
    /// The epoch in which the account's shard included the entry.
    pub epoch: Option<u64>,
    /// The time of that epoch's cut.
    pub time: SystemTime,
    /// Whether the entry is a refund from an object.
    pub returned: bool,
    /// Why the object returns the money, if it has refused the payment.
    pub refusal: Option<Refusal>,
    /// Whether the entry records the fees that a fee account collected in an epoch, rather than a
    /// payment.
    pub collected: bool,
    /// Whether the entry is a restart's change of the balance, rather than a payment.
    pub adjusted: bool,
    /// The number of the earlier network, if the entry is from before a restart.
    pub network: Option<u32>,
    /// The entry's position in the history, for [`Connection::incoming`].
    pub cursor: String,
}

impl Connection {
    /// Verifies a receipt against the connection's genesis, and returns the payment that it proves.
    /// Fails with `bad_receipt`. The receipt may be a payment's own receipt, or a history receipt,
    /// which proves a record in a shard's history.
    ///
    /// The receipt of a payment to an object does not prove that the object has accepted the
    /// payment. Only the receipt of the object's reply proves that.
    pub async fn verify_receipt(&self, receipt: &[u8]) -> Result<Payment> {
        self.while_open(self.network()).await?.verify_receipt(receipt)
    }

    /// Streams an account's history as the endpoint reports it, newest first. Pages are fetched on
    /// demand. The stream ends after an error, which is `pruned` if the nodes' history does not
    /// reach back to the genesis.
    pub fn history(&self, address: Address) -> Watch<HistoryEntry> {
        let connection = self.clone();
        // The state is `None` at the end, `Some(None)` before the first page, and otherwise holds
        // the next page's cursor.
        let pages = stream::try_unfold(Some(None), move |before: Option<Option<String>>| {
            let connection = connection.clone();
            async move {
                let Some(before) = before else { return Ok::<_, Error>(None) };
                let page = connection.fetch_older_page(address, before).await?;
                Ok(Some((stream::iter(page.entries.into_iter().map(Ok)), page.next.map(Some))))
            }
        });
        Watch::new(pages.try_flatten())
    }

    /// Streams all changes of an account's balance, oldest first and without end. Each has a
    /// verified receipt, so an endpoint cannot invent a change, but it can hide or repeat one.
    ///
    /// The stream begins after the cursor `after`, or with `None` at the genesis. With `"oldest"`
    /// it begins at the oldest entry that the endpoint has. Store a change's cursor once you have
    /// handled it, and [`Watch::cursor`] while the account is idle. Ignore ids that you have seen.
    ///
    /// # Errors
    /// The stream yields a retryable error for each half minute in which no endpoint serves it, and
    /// then resumes where it was. Any other error ends the stream: `pruned` if the nodes lack what
    /// comes next, and `undone` if the cursor is not in the network's history.
    pub fn changes(&self, address: Address, after: Option<&str>) -> Watch<Change> {
        self.follow_history(address, after, None, |change| change)
    }

    /// Streams only the payments that keys and objects make to an account. Otherwise it works like
    /// [`Connection::changes`].
    pub fn incoming(&self, address: Address, after: Option<&str>) -> Watch<Payment> {
        self.follow_history(address, after, Some(ChangeKind::Received), |change| change.payment)
    }

    /// Returns the cursor after the account's newest entry, from which a stream delivers only what
    /// happens from now on.
    pub async fn newest_cursor(&self, address: Address) -> Result<String> {
        let params = json!({ "address": address.to_string(), "after": "now" });
        self.fetch("smt_getAccountHistory", &params, |reply| cursor(&reply, "next")).await
    }

    fn follow_history<T: Send + 'static>(
        &self,
        address: Address,
        after: Option<&str>,
        only: Option<ChangeKind>,
        convert: fn(Change) -> T,
    ) -> Watch<T> {
        let accepts_part = after == Some(OLDEST);
        let after = after.filter(|_| !accepts_part).unwrap_or_default().to_owned();
        let handled = SharedCursor::new(Some(after.clone()).filter(|it| !it.is_empty()).into());
        let follower = Follower {
            connection: self.clone(),
            address,
            only,
            accepts_part,
            delivered: after.clone(),
            after,
            handled: handled.clone(),
            page: Page::default(),
        };
        let items = stream::unfold(Some(follower), move |follower| async move {
            let mut follower = follower?;
            let item = follower.connection.clone().while_open(follower.next()).await;
            let continues = item.as_ref().err().is_none_or(|error| error.retryable);
            Some((item.map(convert), continues.then_some(follower)))
        });
        Watch::new(items).with_cursor(handled)
    }

    /// Fetches the page of entries before the cursor `before`, newest first, or the latest page if
    /// `before` is `None`. Retries if the reply is malformed or out of order.
    async fn fetch_older_page(&self, address: Address, before: Option<String>) -> Result<Page> {
        let mut params = json!({ "address": address.to_string() });
        if let Some(before) = &before {
            params["before"] = json!(before);
        }
        let read = |reply| {
            let page = Page::read(&reply)?;
            // Require descending cursors, because an endpoint could otherwise lead the reader in
            // circles.
            let descends = before.iter().chain(page.cursors()).is_sorted_by(|a, b| a > b)
                && before.iter().chain(&page.next).is_sorted_by(|a, b| a > b);
            if descends {
                Ok(page)
            } else {
                Err(bad_reply("the history's entries are out of order"))
            }
        };
        self.fetch("smt_getAccountHistory", &params, read).await
    }
}

#[derive(Default)]
struct Page {
    entries: VecDeque<HistoryEntry>,
    /// The cursor from which to request the next page.
    next: Option<String>,
}

impl Page {
    fn read(reply: &Value) -> Result<Page> {
        let entries = list(reply, "entries", PAGE_ENTRIES_MAX)?
            .iter()
            .map(HistoryEntry::read)
            .collect::<Result<_>>()?;
        Ok(Page { entries, next: reply.get("next").map(|_| cursor(reply, "next")).transpose()? })
    }

    fn cursors(&self) -> impl Iterator<Item = &String> {
        self.entries.iter().map(|entry| &entry.cursor)
    }
}

impl HistoryEntry {
    fn read(entry: &Value) -> Result<HistoryEntry> {
        Ok(HistoryEntry {
            id: digest_field(entry, "id")?.to_hex(),
            direction: match entry["direction"].as_str() {
                Some("in") => Direction::In,
                Some("out") => Direction::Out,
                _ => return Err(unreadable("direction")),
            },
            counterparty: field(entry, "counterparty")?,
            amount: field(entry, "amount")?,
            fee: optional_field(entry, "fee")?.unwrap_or(0),
            seq: field(entry, "seq")?,
            memo: hex_field(entry, "memo")?,
            stage: field(entry, "stage")?,
            epoch: optional_field(entry, "epoch")?,
            time: field::<humantime::Timestamp>(entry, "time")?.into(),
            returned: entry["returned"] == true,
            refusal: entry.get("refusal").map(read_refusal).transpose()?,
            collected: entry["collected"] == true,
            adjusted: entry["adjusted"] == true,
            network: entry["network"].as_u64().and_then(|number| number.try_into().ok()),
            cursor: cursor(entry, "cursor")?,
        })
    }

    /// Returns the kind of change that the entry claims to be in the history of `account`.
    fn kind(&self, account: Address) -> ChangeKind {
        match self.direction {
            _ if self.adjusted => ChangeKind::Adjusted,
            Direction::Out => ChangeKind::Paid,
            Direction::In => ChangeKind::of_arrival(account, self.counterparty, self.returned),
        }
    }
}

fn read_refusal(value: &Value) -> Result<Refusal> {
    Ok(Refusal { kind: field(value, "kind")?, text: field(value, "text")? })
}

fn cursor(reply: &Value, name: &str) -> Result<String> {
    let is_cursor = |text: &&str| {
        text.len() <= CURSOR_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_hexdigit())
    };
    reply[name].as_str().filter(is_cursor).map(str::to_owned).ok_or_else(|| unreadable(name))
}

/// The state of a stream that follows an account's history.
struct Follower {
    connection: Connection,
    address: Address,
    /// The one kind of change to deliver, if the others are left out.
    only: Option<ChangeKind>,
    /// Whether the stream may begin later than the genesis.
    accepts_part: bool,
    /// The cursor up to which all changes have been delivered, according to the endpoints. It is
    /// empty at the beginning.
    after: String,
    /// The cursor of the last change that was delivered, or else the one that the user has passed.
    delivered: String,
    /// The value of `after` when the user last waited for a change.
    handled: SharedCursor,
    /// The unprocessed entries of the last page.
    page: Page,
}

impl Follower {
    /// Waits for the next change, and returns it verified. After an error, fails over to another
    /// endpoint and retries. Gives up if errors persist for `DEFAULT_TIMEOUT`, or if the endpoints
    /// keep refusing the cursor.
    async fn next(&mut self) -> Result<Change> {
        if cursor(&json!({ "after": self.after }), "after").is_err() {
            return Err(Error::new("invalid_value", "`after` must be a cursor, or \"oldest\""));
        }
        let network = self.connection.network().await?;
        self.address.within(network.prefix())?;
        let (mut retry, mut failing_since, mut refusals) = (Retry::default(), None, 0);
        loop {
            *lock(&self.handled) = Some(self.after.clone()).filter(|after| !after.is_empty());
            let generation = self.connection.generation();
            let error = match self.step(&network).await {
                Ok(Some(change)) => {
                    self.delivered.clone_from(&self.after);
                    return Ok(change);
                }
                Ok(None) if self.page.entries.is_empty() => {
                    (retry, failing_since, refusals) = (Retry::default(), None, 0);
                    continue;
                }
                Ok(None) => continue,
                Err(error) => error,
            };
            // Discard the page and fetch it again, because the endpoint may have forged its
            // entries.
            self.page = Page::default();
            refusals = if error.is(&REFUSALS) { refusals + 1 } else { 0 };
            if refusals >= REFUSALS_MAX * self.connection.endpoint_count() {
                if error.is(&["pruned"]) || self.after == self.delivered {
                    return Err(with_advice(error));
                }
                // An earlier endpoint may have named a false cursor to hide payments. Going back to
                // the last delivery is safe, because the user has booked nothing since.
                (self.after, refusals) = (self.delivered.clone(), 0);
            }
            if failing_since.get_or_insert_with(Instant::now).elapsed() > DEFAULT_TIMEOUT {
                return Err(Error { retryable: true, ..error });
            }
            self.connection.fail_over(generation);
            retry.after(&self.connection, generation, &error).await;
        }
    }

    /// Processes the next entry, or fetches a page if there is none. Returns the verified change if
    /// the entry is wanted.
    async fn step(&mut self, network: &Network) -> Result<Option<Change>> {
        let Some(entry) = self.page.entries.front() else {
            if let Some(next) = self.page.next.take() {
                self.after = next.max(self.after.clone());
                return Ok(None);
            }
            self.page = self.fetch_newer_page().await?;
            if self.page.entries.is_empty() {
                time::sleep(POLL).await;
            }
            return Ok(None);
        };
        let change = match self.only.is_none_or(|only| only == entry.kind(self.address)) {
            true => Some(self.verify_entry(network, entry).await?),
            false => None,
        };
        self.after = entry.cursor.clone();
        self.page.entries.pop_front();
        Ok(change)
    }

    /// Makes one attempt to fetch the entries after `self.after`. The page must be in ascending
    /// order and have a `next` cursor, from which polling continues.
    async fn fetch_newer_page(&self) -> Result<Page> {
        let after = if self.after.is_empty() && self.accepts_part { OLDEST } else { &self.after };
        let params = json!({ "address": self.address.to_string(), "after": after });
        let page = Page::read(&self.connection.call("smt_getAccountHistory", &params).await?)?;
        let ascends = [&self.after].into_iter().chain(page.cursors()).is_sorted_by(|a, b| a < b);
        if ascends && page.next.is_some() {
            Ok(page)
        } else {
            Err(bad_reply("the history's entries are out of order"))
        }
    }

    /// Fetches and verifies the receipt for `entry`. The result has the entry's cursor and time,
    /// but all its other contents come from the receipt.
    async fn verify_entry(&self, network: &Network, entry: &HistoryEntry) -> Result<Change> {
        let (account, kind) = (self.address, entry.kind(self.address));
        let payer = if kind == ChangeKind::Paid { account } else { entry.counterparty };
        let shard = account.raw().shard(network.genesis().level);
        let is_signed_here = shard.contains(&payer.raw())
            && !payer.raw().is_object()
            && kind != ChangeKind::Collected
            && entry.network.is_none();
        let payment = if is_signed_here {
            let id = PaymentId(Digest::from_hex(&entry.id).ok_or_else(|| unreadable("id"))?);
            let reply = self.connection.call("smt_getReceipt", &json!({ "id": entry.id })).await?;
            network.receipt_of(id, &hex_field(&reply, "receipt")?)?
        } else {
            let params =
                json!({ "id": entry.id, "address": account.to_string(), "cursor": entry.cursor });
            let reply = self.connection.call("smt_getHistoryReceipt", &params).await?;
            let (header, credit) = network.credit(&hex_field(&reply, "receipt")?)?;
            if !header.shard.contains(&account.raw()) {
                return Err(bad_reply("the endpoint has sent the receipt of another shard"));
            }
            credit
        };
        let has_arrived = payment.payee == account
            && payment.amount > 0
            && kind == ChangeKind::of_arrival(account, payment.payer, payment.is_reply());
        let amount = match kind {
            _ if payment.id != entry.id || payment.payer != payer => None,
            ChangeKind::Adjusted => payment.adjustment.filter(|_| payer == account),
            _ if payment.adjustment.is_some() => None,
            ChangeKind::Paid if payment.is_reply() => Some(-i128::from(payment.amount)),
            ChangeKind::Paid => {
                Some(-i128::from(payment.amount) - i128::from(network.fee_of(&payment)))
            }
            _ => has_arrived.then_some(payment.amount.into()),
        };
        let amount = amount.ok_or_else(|| bad_reply("the receipt does not match its entry"))?;
        let (time, cursor) = (entry.time, entry.cursor.clone());
        let payment = Payment { time: Some(time), cursor: Some(cursor.clone()), ..payment };
        Ok(Change { kind, amount, payment, time, cursor })
    }
}

/// Turns the endpoints' refusal of a cursor into the error that ends a stream.
fn with_advice(error: Error) -> Error {
    let advice = match error.is(&["pruned"]) {
        true => ". Use a node with an archive, or pass \"oldest\" as `after` to accept a part",
        false => "",
    };
    Error { message: format!("{}{advice}", error.message), retryable: false, ..error }
}
