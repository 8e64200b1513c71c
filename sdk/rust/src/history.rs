//! Lets a client list an account's past payments, and follow the payments that the account
//! receives.
//!
//! An *account's history* is an endpoint's list of the payments from and to that account, with an
//! *entry* for each. The endpoint serves it in pages. A *cursor* is a hex string that marks a
//! position in the list, and later entries have greater cursors.
//!
//! `Connection::history` returns the entries unverified. `Connection::incoming` polls for new
//! entries, and verifies a receipt for each payment.

use crate::connection::{DEFAULT_TIMEOUT, Retry};
use crate::error::{bad_reply, digest_field, field, hex_field, list, optional_field, unreadable};
use crate::{Address, Connection, Digest, Error, Network, Payment, Refusal, Result, Watch};
use futures::{TryStreamExt as _, stream};
use serde_json::{Value, json};
use smt_types::PaymentId;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::{self, Instant};

/// The maximum number of entries in a page.
const PAGE_ENTRIES_MAX: usize = 100;

/// The maximum length of a cursor, in bytes.
const CURSOR_BYTES_MAX: usize = 256;

/// The pause before polling again after an empty page.
const POLL: Duration = Duration::from_millis(500);

/// A stream ends once it has received the error `pruned` this many times per endpoint in a row.
/// That error means that the node has deleted the requested data.
const PRUNED_TRIES: usize = 3;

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
    /// Whether the entry is a refund from an object.
    pub returned: bool,
    /// Why the object returns the money, if it has refused the payment.
    pub refusal: Option<Refusal>,
    /// Whether the entry records the fees that a fee account collected in an epoch, rather than a
    /// payment.
    pub collected: bool,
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
    /// demand. The stream ends after an error.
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

    /// Streams the payments to an account, oldest first and without end. Each payment's receipt is
    /// verified.
    ///
    /// The stream begins after the payment whose [`cursor`](Payment::cursor) is `after`, or with
    /// the oldest payment that the endpoint has. Store a payment's cursor once you have handled it,
    /// and ignore ids that you have seen, because a payment can be delivered twice. The stream
    /// includes payments from keys and from objects, but neither returned money nor collected fees.
    /// An endpoint cannot invent a payment, but it can hide one.
    ///
    /// # Errors
    /// The stream yields a retryable error for each half minute in which no endpoint serves it, and
    /// then resumes where it was. Any other error ends the stream. The error is `pruned` if the
    /// endpoints have deleted the next entries.
    pub fn incoming(&self, address: Address, after: Option<&str>) -> Watch<Payment> {
        let after = after.unwrap_or_default().to_owned();
        let (connection, delivered) = (self.clone(), after.clone());
        let inbox = Inbox { connection, address, after, delivered, page: Page::default() };
        Watch::new(stream::unfold(Some(inbox), |inbox| async move {
            let mut inbox = inbox?;
            let item = inbox.connection.clone().while_open(inbox.next()).await;
            let continues = item.as_ref().err().is_none_or(|error| error.retryable);
            Some((item, continues.then_some(inbox)))
        }))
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

/// One reply of `smt_getAccountHistory`.
#[derive(Default)]
struct Page {
    entries: VecDeque<HistoryEntry>,
    /// The cursor from which to request the next page.
    next: Option<String>,
}

impl Page {
    /// Parses a page from the endpoint's JSON.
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
    /// Parses an entry from the endpoint's JSON.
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
            returned: entry["returned"] == true,
            refusal: entry.get("refusal").map(read_refusal).transpose()?,
            collected: entry["collected"] == true,
            cursor: cursor(entry, "cursor")?,
        })
    }

    /// Returns whether somebody else has paid `account`. Its own cancellations and revocations are
    /// listed as payments to itself.
    fn is_payment_to(&self, account: Address) -> bool {
        let is_payment = !self.collected && !self.returned && self.counterparty != account;
        self.direction == Direction::In && is_payment
    }
}

/// Parses the error with which an object has refused a payment.
fn read_refusal(value: &Value) -> Result<Refusal> {
    Ok(Refusal { kind: field(value, "kind")?, text: field(value, "text")? })
}

/// Returns the cursor in the field `name`. Fails unless it is hex of an acceptable length.
fn cursor(reply: &Value, name: &str) -> Result<String> {
    let is_cursor = |text: &&str| {
        text.len() <= CURSOR_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_hexdigit())
    };
    reply[name].as_str().filter(is_cursor).map(str::to_owned).ok_or_else(|| unreadable(name))
}

/// The state of [`Connection::incoming`].
struct Inbox {
    connection: Connection,
    address: Address,
    /// The cursor up to which all payments have been delivered, according to the endpoints.
    after: String,
    /// The cursor of the last payment that was delivered, or else the one that the user has passed.
    delivered: String,
    /// The unprocessed entries of the last page.
    page: Page,
}

impl Inbox {
    /// Waits for the next incoming payment, and returns it verified. After an error, fails over to
    /// another endpoint and retries. Gives up if errors persist for `DEFAULT_TIMEOUT`, or if the
    /// endpoints keep answering `pruned`.
    async fn next(&mut self) -> Result<Payment> {
        if cursor(&json!({ "after": self.after }), "after").is_err() {
            return Err(Error::new("invalid_value", "`after` must be the cursor of a payment"));
        }
        let network = self.connection.network().await?;
        // Fail if the address has another network's prefix.
        self.address.within(network.prefix())?;
        let (mut retry, mut failing_since, mut pruned) = (Retry::default(), None, 0);
        loop {
            // `turn` counts the connection's failovers. Passing it below prevents a second failover
            // if another request has already left this endpoint.
            let turn = self.connection.turn();
            let error = match self.step(&network).await {
                Ok(Some(payment)) => {
                    self.delivered.clone_from(&self.after);
                    return Ok(payment);
                }
                Ok(None) if self.page.entries.is_empty() => {
                    (retry, failing_since, pruned) = (Retry::default(), None, 0);
                    continue;
                }
                Ok(None) => continue,
                Err(error) => error,
            };
            // Discard the page and fetch it again, because the endpoint may have forged its
            // entries.
            let unproven = std::mem::take(&mut self.page).entries.pop_front();
            // A node refuses a cursor that lies in the future. An earlier endpoint may have named
            // it to hide payments, so go back to the last payment that was delivered.
            if error.is(&["invalid_params"]) && self.after != self.delivered {
                self.after.clone_from(&self.delivered);
                time::sleep(POLL).await;
                continue;
            }
            pruned = if error.is(&["pruned"]) { pruned + 1 } else { 0 };
            if pruned >= PRUNED_TRIES * self.connection.endpoint_count() {
                return Err(pruned_error(unproven));
            }
            if failing_since.get_or_insert_with(Instant::now).elapsed() > DEFAULT_TIMEOUT {
                // The error `invalid_params` means that no node has issued our cursor. Retrying
                // cannot help, so this error ends the stream.
                return Err(Error { retryable: !error.is(&["invalid_params"]), ..error });
            }
            self.connection.fail_over(turn);
            // Sleep, with exponential backoff.
            retry.after(&self.connection, turn, &error).await;
        }
    }

    /// Processes the next entry, or fetches a page if there is none. Returns the verified payment
    /// if the entry is an incoming payment.
    async fn step(&mut self, network: &Network) -> Result<Option<Payment>> {
        let Some(entry) = self.page.entries.front() else {
            self.after = self.page.next.take().unwrap_or_default().max(self.after.clone());
            self.page = self.fetch_newer_page().await?;
            if self.page.entries.is_empty() {
                time::sleep(POLL).await;
            }
            return Ok(None);
        };
        let payment = if entry.is_payment_to(self.address) {
            Some(self.verify_entry(network, entry).await?)
        } else {
            None
        };
        self.after = entry.cursor.clone();
        self.page.entries.pop_front();
        Ok(payment)
    }

    /// Makes one attempt to fetch the entries after `self.after`. The page must be in ascending
    /// order and have a `next` cursor, from which polling continues.
    async fn fetch_newer_page(&self) -> Result<Page> {
        let params = json!({ "address": self.address.to_string(), "after": self.after });
        let page = Page::read(&self.connection.call("smt_getAccountHistory", &params).await?)?;
        let ascends = [&self.after].into_iter().chain(page.cursors()).is_sorted_by(|a, b| a < b);
        if ascends && page.next.is_some() {
            Ok(page)
        } else {
            Err(bad_reply("the history's entries are out of order"))
        }
    }

    /// Fetches and verifies the receipt for `entry`, and checks that the payment is to this
    /// account. The result has the entry's cursor, but all its other contents come from the
    /// receipt.
    async fn verify_entry(&self, network: &Network, entry: &HistoryEntry) -> Result<Payment> {
        let id = PaymentId(Digest::from_hex(&entry.id).ok_or_else(|| unreadable("id"))?);
        let payment = if entry.counterparty.raw().is_object() {
            self.verify_object_payment(network, &entry.id).await?
        } else {
            let reply = self.connection.call("smt_getReceipt", &json!({ "id": entry.id })).await?;
            network.receipt_of(id, &hex_field(&reply, "receipt")?)?
        };
        if payment.payee != self.address || payment.payer == self.address {
            return Err(bad_reply("the endpoint has listed a payment to another account"));
        }
        Ok(Payment { cursor: Some(entry.cursor.clone()), ..payment })
    }

    /// Fetches and verifies a payment that an object has made. Such a payment arrives as a credit,
    /// so it is proven by a receipt for that credit in the history of the payee's shard.
    async fn verify_object_payment(&self, network: &Network, id: &str) -> Result<Payment> {
        let params = json!({ "id": id, "address": self.address.to_string() });
        let receipt =
            hex_field(&self.connection.call("smt_getHistoryReceipt", &params).await?, "receipt")?;
        // `Network::credit` verifies the receipt, and returns its certified header and the credit.
        let (header, credit) = network.credit(&receipt)?;
        let is_expected = credit.id == id && credit.payer.raw().is_object() && !credit.is_reply();
        let has_arrived = is_expected && header.shard.contains(&self.address.raw());
        if has_arrived {
            Ok(credit)
        } else {
            Err(bad_reply("the endpoint has sent the receipt of another credit"))
        }
    }
}

/// Returns the `pruned` error that ends a stream. `unproven` is the entry whose receipt was
/// deleted, or `None` if the history itself was deleted.
fn pruned_error(unproven: Option<HistoryEntry>) -> Error {
    let Some(HistoryEntry { id, cursor, .. }) = unproven else {
        let text = "the endpoints have deleted entries after this cursor. Use a node with a \
                    longer history, or start again without a cursor and ignore the ids that you \
                    have seen";
        return Error::new("pruned", text);
    };
    let text = format!(
        "the endpoints have deleted the receipt of payment {id}. Use a node with a longer \
         history, or skip the payment by continuing after the cursor in the details"
    );
    Error {
        details: [("id".into(), id), ("cursor".into(), cursor)].into(),
        ..Error::new("pruned", text)
    }
}
