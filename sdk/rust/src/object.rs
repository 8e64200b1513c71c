//! The client through which an application uses a shared object.
//!
//! Reads [never go back in time](crate::lane). An endpoint is *behind* if its state is older than
//! that of the last read.

use crate::call::{Terms, check_length};
use crate::connection::DEFAULT_TIMEOUT;
use crate::data::{self, decode};
use crate::error::{bad_reply, field, hex_field};
use crate::lane::Shared;
use crate::operation::read_answer;
use crate::signer::Checked;
use crate::watch::{Topic, follow};
use crate::{
    Address, Connection, Data, Error, Event, Operation, Outcome, RequestId, Result, Signer, Wallet,
    Watch,
};
use futures::{StreamExt as _, future, stream};
use serde_json::{Value, json};
use smt_types::payment::{MAX_SENT_BYTES, call_memo};
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;
use tokio::time::Instant;

/// After this many attempts at a read have found an endpoint behind, the next attempt uses a
/// confirmed read. A dishonest endpoint may have made up a high ordinal, which would make all
/// honest endpoints appear to be behind. A confirmed read replaces that ordinal with a real one.
const BEHIND_MAX: u32 = 2;

/// A call of a method that may change an object. Nothing is signed until you await it. It borrows
/// nothing, so you can spawn it.
pub type Call<T> = Pin<Box<dyn Future<Output = Result<T>> + Send>>;

/// The client of an object, which calls its methods by id. Generated clients build on this type.
#[derive(Clone)]
pub struct SharedObject {
    pub(crate) connection: Connection,
    pub(crate) address: Address,
    signer: Option<Checked>,
    /// The request id of this client's calls.
    id: Option<RequestId>,
    waits_for_messages: bool,
    shared: Arc<Shared>,
}

impl SharedObject {
    /// Creates a client of the object at `address`. Without a signer, the client can only read.
    /// With a signer, it also logs in if a getter or the network restricts who may read.
    pub fn new(
        connection: &Connection,
        address: Address,
        signer: Option<&dyn Signer>,
    ) -> SharedObject {
        let shared = connection.objects().shared(address);
        let connection =
            signer.map_or_else(|| connection.clone(), |signer| connection.with_login(signer));
        let signer = signer.map(Checked::new);
        SharedObject { connection, address, signer, id: None, waits_for_messages: false, shared }
    }

    /// The object's address.
    pub fn object_address(&self) -> Address {
        self.address
    }

    /// Returns a copy of this client for one call with a request id, as in
    /// `counter.with_id(id).add(1)`. That call runs at most once, however often you repeat it, and
    /// its outcome is verified. Get the id from [`Connection::new_id`].
    #[must_use]
    pub fn with_id(&self, id: impl Into<Option<RequestId>>) -> SharedObject {
        SharedObject { id: id.into(), ..self.clone() }
    }

    /// Returns a copy of this client whose calls the signer's own gas pays for.
    #[must_use]
    pub fn with_own_gas(&self) -> SharedObject {
        SharedObject { connection: self.connection.with_own_gas(), ..self.clone() }
    }

    /// Returns a copy of this client whose calls also wait for all the payments and messages that
    /// they cause. Their outcomes are the endpoint's word. After either of these errors, the call
    /// itself has taken effect:
    ///
    /// - `message_refused`: a message was refused, or a reply method has failed. The detail
    ///   `refusal` has the kind.
    /// - `messages_pending`: the time is over. Repeat the call only with its id.
    #[must_use]
    pub fn waiting_for_messages(&self) -> SharedObject {
        SharedObject { waits_for_messages: true, ..self.clone() }
    }

    /// Waits for the messages of a call that began at `start`, if `waits_for_messages` is set.
    /// `name` and `value` identify the call in the request for its trace.
    async fn wait_for_messages(&self, start: Instant, name: &str, value: String) -> Result<()> {
        if !self.waits_for_messages {
            return Ok(());
        }
        let query = json!({ "object": self.address.to_string(), name: value });
        let connection = self.connection.since(start);
        let waited = Box::pin(connection.wait_for_messages(&query)).await;
        waited.map_err(|error| error.with(name, value).of_request(self.id, true))
    }

    pub(crate) fn signer(&self) -> Result<&Checked> {
        self.signer.as_ref().ok_or_else(|| Error::new("no_key", "changing an object needs a key"))
    }

    /// Returns a copy of this client whose calls and reads give up after `timeout`.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> SharedObject {
        SharedObject { connection: self.connection.with_timeout(timeout), ..self.clone() }
    }

    /// Prepares a call of a getter. Nothing is sent until you get or watch the returned `Answer`,
    /// which also reports any invalid arguments.
    pub fn ask<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Answer<T> {
        let getters = data::arguments(arguments, self.address.prefix())
            .and_then(|arguments| check_length(&arguments).map(<[u8]>::to_vec))
            .map(|arguments| vec![Getter { method, arguments, pairs: 0 }]);
        Answer { client: self.clone(), getters, returns: PhantomData }
    }

    /// Calls a method that may change the object.
    ///
    /// A call [with an id](Self::with_id) can run within five minutes of the id's time. Repeat it
    /// until it succeeds or its error is [final](Error::is_final).
    ///
    /// Without an id, each call is a new one, and its outcome is the endpoint's word. Such calls of
    /// one key to one object run in the order in which they are first polled.
    ///
    /// # Errors
    /// - The program's own error, if it refuses the call.
    /// - `no_gas` or `rate_used_up`: nobody pays for the call's gas.
    /// - `expired`, or `operation_expired` without an id: the call has not run in time.
    /// - `id_mismatch`: the id has run with another method or other arguments.
    /// - `outcome_unknown`: the call is signed, but no node has reported its outcome.
    /// - `timeout`, `unreachable`, `closed`, `wrong_network` or `no_genesis`: nothing was sent.
    pub fn change<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Call<T> {
        let (object, prefix) = (self.clone(), self.address.prefix());
        let arguments = data::arguments(arguments, prefix);
        Box::pin(async move { decode(&object.operate(method, &arguments?).await?.answer, prefix) })
    }

    /// Calls a payable method with `pay` base units of the signer's money, and returns the verified
    /// answer. The call is a payment, and this client's [id](Self::with_id) is that payment's. If
    /// `pay` is 0, this is an ordinary [`change`](Self::change).
    ///
    /// # Errors
    /// The same as for [`Wallet::pay`]. If the object refuses the call, the amount is refunded.
    pub fn change_paying<T: Data>(
        &self,
        method: u32,
        arguments: &[&dyn Data],
        pay: u64,
    ) -> Call<T> {
        if pay == 0 {
            return self.change(method, arguments);
        }
        let (object, prefix) = (self.clone(), self.address.prefix());
        let arguments = data::arguments(arguments, prefix);
        Box::pin(async move {
            let text = || {
                format!("the arguments of a call with money have at most {MAX_SENT_BYTES} bytes")
            };
            // A call with money is a payment whose memo encodes the method and its arguments.
            let memo = call_memo(method, &arguments?)
                .ok_or_else(|| Error::proven("invalid_value", text()))?;
            // `unchecked` returns the user's signer without our wrapper that verifies its
            // signatures. The wallet adds such a wrapper itself.
            let wallet = Wallet::new(&object.connection, object.signer()?.unchecked());
            let start = Instant::now();
            let paid = wallet.pay(object.address, pay, &memo[..], object.id, None).await?;
            object.wait_for_messages(start, "id", paid.id.to_string()).await?;
            decode(&paid.answer.unwrap_or_default(), prefix)
        })
    }

    /// Calls a method like [`change`](Self::change), but with the arguments and the answer in CBOR.
    pub async fn operate(&self, method: u32, arguments: &[u8]) -> Result<Outcome> {
        let (signer, terms) = (self.signer()?, Terms { object: self.address, method, arguments });
        let start = Instant::now();
        let outcome = match self.id {
            Some(id) => Box::pin(self.connection.operate_once(signer, terms, id)).await?,
            None => Box::pin(self.connection.operate(signer, terms)).await?,
        };
        self.wait_for_messages(start, "ordinal", outcome.ordinal.to_string()).await?;
        Ok(outcome)
    }

    /// Reads a getter like [`Answer::get`] or [`Answer::confirmed`], but with the arguments and the
    /// answer in CBOR. It retries transient errors until the timeout.
    pub async fn read(&self, method: u32, arguments: &[u8], confirmed: bool) -> Result<Vec<u8>> {
        let (arguments, behind) = (hex::encode(check_length(arguments)?), AtomicU32::new(0));
        let attempt = || async {
            let needs_confirmation = behind.compare_exchange(BEHIND_MAX, 0, SeqCst, SeqCst).is_ok();
            let answer = self.read_once(method, &arguments, confirmed || needs_confirmation).await;
            if answer.as_ref().is_err_and(|error| error.is(&["behind", "shard_unavailable"])) {
                behind.fetch_add(1, SeqCst);
            }
            answer
        };
        self.connection.repeat(self.connection.deadline(DEFAULT_TIMEOUT), attempt).await
    }

    /// Makes one attempt at reading a getter, and records the ordinal of the state that the
    /// endpoint has read. An error can carry that ordinal too. `arguments` are in hex.
    async fn read_once(&self, method: u32, arguments: &str, confirmed: bool) -> Result<Vec<u8>> {
        let mut params =
            json!({ "object": self.address.to_string(), "method": method, "arguments": arguments });
        let unconfirmed = confirmed.then(|| self.shared.begin_confirmed_read());
        match unconfirmed {
            Some(_) => params["read"] = json!("confirmed"),
            None => params["after"] = json!(self.shared.newest().to_string()),
        }
        let read = |reply| Ok((field(&reply, "ordinal")?, hex_field(&reply, "answer")?));
        let reply = self.connection.call("smt_readObject", &params).await.and_then(read);
        match (
            reply
                .as_ref()
                .map_or_else(|error| error.number("ordinal"), |(ordinal, _)| Some(*ordinal)),
            unconfirmed,
        ) {
            (Some(ordinal), Some(unconfirmed)) => self.shared.confirmed(unconfirmed, ordinal),
            (Some(ordinal), None) => self.shared.saw(ordinal),
            (None, _) => {}
        }
        reply.map(|(_, answer)| answer)
    }

    /// Returns the reply of `smt_getObjectProof` for one key of the object's state. The reply
    /// proves the key's value, or its absence, under a signed header. This function does not verify
    /// the proof.
    pub async fn proof_of(&self, key: impl AsRef<[u8]>) -> Result<Value> {
        let params = json!({ "object": self.address.to_string(), "key": hex::encode(key) });
        self.connection
            .fetch("smt_getObjectProof", &params, |reply| hex_field(&reply, "proof").map(|_| reply))
            .await
    }

    /// Streams the operations on this object in order and without omissions, starting at the
    /// ordinal `from`, or now if that is `None`.
    ///
    /// A retryable error means that no endpoint has had a recent state for half a minute, and the
    /// stream continues after it. Any other error ends the stream.
    pub async fn operations(&self, from: Option<u64>) -> Result<Watch<Operation>> {
        let next = match from {
            Some(from) => from,
            None => {
                // Ask for operations beyond the end of the log, only to learn the next ordinal.
                let end =
                    json!({ "object": self.address.to_string(), "from": u64::MAX.to_string() });
                self.connection
                    .fetch("smt_getOperations", &end, |reply| field(&reply, "next"))
                    .await?
            }
        };
        Ok(follow(self.connection.clone(), OperationsTopic { client: self.clone(), next }))
    }

    /// Streams the events called `name` that the object emits in its
    /// [operations](Self::operations). To resume after you have handled all events with ordinal n,
    /// pass n + 1 as `from`.
    ///
    /// An event that cannot be decoded as a `T` yields the error `unexpected_answer`, with its
    /// `ordinal` in the details. The stream then continues.
    pub async fn events<T: Data>(&self, name: &str, from: Option<u64>) -> Result<Watch<Event<T>>> {
        let (object, name) = (self.address, name.to_owned());
        let of_operation = move |operation: Result<Operation>| match operation {
            Ok(operation) => typed_events(&operation, object, &name),
            Err(error) => vec![Err(error)],
        };
        Ok(Watch::new(self.operations(from).await?.map(of_operation).flat_map(stream::iter)))
    }
}

fn typed_events<T: Data>(
    operation: &Operation,
    object: Address,
    name: &str,
) -> Vec<Result<Event<T>>> {
    let &Operation { ordinal, caller, .. } = operation;
    // Filter by object too, because an object that this one calls could emit an event of the same
    // name.
    let own = operation.events.iter().filter(|event| event.object == object && event.name == name);
    own.map(|event| match decode(&event.bytes, object.prefix()) {
        Ok(value) => Ok(Event { value, ordinal, caller }),
        Err(error) => {
            Err(Error { details: [("ordinal".into(), ordinal.to_string())].into(), ..error })
        }
    })
    .collect()
}

/// A prepared call of a getter. Use it to read the answer once, or to watch the answer.
#[must_use = "only `get`, `confirmed` and `watch` ask the object"]
pub struct Answer<T> {
    client: SharedObject,
    /// The getters to read, of which there is at least one, or the error from preparing them.
    getters: Result<Vec<Getter>>,
    returns: PhantomData<T>,
}

/// One getter call within an `Answer`.
struct Getter {
    method: u32,
    arguments: Vec<u8>,
    /// The number of pairs that begin with this getter. [`Answer::and`] makes the pairs, and they
    /// can be nested. For example, `a.and(b).and(c)` gives `((a, b), c)`, in which two pairs begin
    /// with `a`. The combined CBOR is `PAIR PAIR a b c`, so this is the number of `PAIR` bytes to
    /// write before the getter's answer.
    pairs: usize,
}

/// The byte with which a CBOR array of two items begins.
const PAIR: u8 = 0x82;

impl<T: Data> Answer<T> {
    /// Reads the answer. It never comes from an older state than this connection has already seen.
    pub async fn get(self) -> Result<T> {
        self.read(false).await
    }

    /// Reads the answer from a state that includes every operation whose outcome any client
    /// received before this call. This costs as much as an operation.
    pub async fn confirmed(self) -> Result<T> {
        self.read(true).await
    }

    /// Combines two answers into a pair, whose halves always come from the same state of the
    /// object. If either getter fails, the pair fails.
    ///
    /// Both must have the same object and the same signer, or reading the pair gives
    /// `invalid_value`.
    pub fn and<U: Data>(self, other: Answer<U>) -> Answer<(T, U)> {
        let reader = |client: &SharedObject| {
            (client.address, client.connection.reader().map(Checked::public))
        };
        let getters = self.getters.and_then(|mut getters| {
            if reader(&self.client) != reader(&other.client) {
                return Err(Error::new(
                    "invalid_value",
                    "answers are joined only if they have the same object and signer",
                ));
            }
            getters[0].pairs += 1;
            getters.extend(other.getters?);
            Ok(getters)
        });
        Answer { client: self.client, getters, returns: PhantomData }
    }

    /// Streams the answer now and whenever it changes. The stream continues after an error from the
    /// program or a retryable error. Any other error ends it.
    pub fn watch(self) -> Watch<T> {
        let (client, getters) = match self.getters {
            Ok(getters) => (self.client, getters),
            Err(error) => return Watch::new(stream::iter([Err(error)])),
        };
        let (prefix, mut last) = (client.address.prefix(), None);
        let answers =
            follow(client.connection.clone(), AnswersTopic { client, getters, needs_login: false })
                .map(Result::flatten);
        // Drop repeated answers, because each resubscription begins with the current answer, which
        // may already have been delivered.
        let changes = answers.filter(move |answer| {
            let now = answer.clone().map_err(|error| error.to_string());
            future::ready(last.replace(now) != last)
        });
        Watch::new(changes.map(move |answer| decode(&answer?, prefix)))
    }

    /// Reads and decodes the answer once, for `get` and `confirmed`. With several getters, a
    /// confirmed read of the first serves only to bring the connection's highest ordinal up to
    /// date.
    async fn read(self, confirmed: bool) -> Result<T> {
        let (getters, connection) =
            (self.getters.as_ref().map_err(Error::clone)?, self.client.connection.clone());
        let deadline = connection.deadline(DEFAULT_TIMEOUT);
        if getters.len() == 1 || confirmed {
            let answer =
                self.client.read(getters[0].method, &getters[0].arguments, confirmed).await?;
            if getters.len() == 1 {
                return decode(&answer, self.client.address.prefix());
            }
        }
        // Read several getters through a watch, which yields their answers from one state. That
        // state is at least as new as any that the connection has seen, including the confirmed
        // read above.
        let mut watch = self.watch();
        connection
            .within(deadline, async {
                watch.next().await.expect("a watch ends only after an error")
            })
            .await
    }
}

/// A subscription to an object's operations.
struct OperationsTopic {
    client: SharedObject,
    /// The lowest ordinal that the next operation may have.
    next: u64,
}

impl Topic for OperationsTopic {
    type Item = Operation;

    fn start(&self) -> (Vec<Value>, u64) {
        let params = json!({
            "topic": "object",
            "address": self.client.address.to_string(),
            "from": self.next.to_string()
        });
        (vec![params], self.next)
    }

    /// Parses the next operation and advances past it. Refuses a repeated or earlier ordinal.
    fn read(&mut self, ordinal: u64, event: &Value) -> Result<Operation> {
        if ordinal < self.next {
            return Err(bad_reply("the endpoint has sent an operation twice"));
        }
        let operation = Operation::read(event)?;
        self.next = ordinal.saturating_add(1);
        self.client.shared.saw(ordinal);
        Ok(operation)
    }
}

/// A subscription to the answers of one or more getters.
struct AnswersTopic {
    client: SharedObject,
    getters: Vec<Getter>,
    /// Whether a getter has failed with `login_required`, so that later subscriptions must log in.
    needs_login: bool,
}

impl Topic for AnswersTopic {
    type Item = Result<Vec<u8>>;

    fn start(&self) -> (Vec<Value>, u64) {
        let params = |Getter { method, arguments, .. }: &Getter| {
            let (address, arguments) = (self.client.address.to_string(), hex::encode(arguments));
            json!({
                "topic": "answer",
                "address": address,
                "method": method,
                "arguments": arguments,
                "patches": true
            })
        };
        (self.getters.iter().map(params).collect(), self.client.shared.newest())
    }

    /// Combines the getters' answers in `event` into one CBOR value.
    ///
    /// The inner error is a getter's failure, which is passed on to the user. An outer error ends
    /// this subscription. If we have a signer, the first `login_required` becomes a retryable outer
    /// error, so that `follow` resubscribes with a login.
    fn read(&mut self, ordinal: u64, event: &Value) -> Result<Self::Item> {
        let can_log_in = !self.needs_login && self.client.connection.reader().is_some();
        let mut answers = Vec::new();
        for (index, getter) in self.getters.iter().enumerate() {
            let part = if self.getters.len() > 1 { &event["parts"][index] } else { event };
            answers
                .push(read_answer(part)?.map(|answer| [vec![PAIR; getter.pairs], answer].concat()));
        }
        self.client.shared.saw(ordinal);
        match answers.into_iter().collect::<Result<Vec<_>>>().map(|answers| answers.concat()) {
            Err(error) if can_log_in && error.is(&["login_required"]) => {
                self.needs_login = true;
                Err(Error { retryable: true, ..error })
            }
            answer => Ok(answer),
        }
    }

    fn needs_login(&self) -> bool {
        self.needs_login
    }

    /// Makes a confirmed read after an endpoint has appeared to be behind. The read replaces the
    /// highest ordinal seen, in case a dishonest endpoint made that ordinal up.
    async fn recheck_ordinal(&mut self) {
        // Ignore a failure: the watch then finds the endpoint behind again, and repeats this read.
        drop(
            self.client
                .read_once(self.getters[0].method, &hex::encode(&self.getters[0].arguments), true)
                .await,
        );
    }
}
