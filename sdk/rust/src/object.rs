//! The client of a shared object: calls, reads, and watches of its answers, operations and events.
//!
//! An *ordinal* is an operation's position in its shard's log. The connection remembers the highest
//! one that it has seen, and accepts no read from an older state. A *confirmed* read is ordered
//! like an operation, so it reflects everything that had run before it began.

use crate::call::check_length;
use crate::connection::PATIENCE;
use crate::data::{self, decode};
use crate::error::{bad_reply, field, hex_field};
use crate::lane::Shared;
use crate::operation::read_answer;
use crate::signer::Checked;
use crate::watch::{Topic, follow};
use crate::{
    Address, Connection, Data, Error, Event, Operation, Outcome, Result, Signer, Wallet, Watch,
};
use futures::{StreamExt as _, future, stream};
use serde_json::{Value, json};
use smt_types::payment::{MAX_SENT_BYTES, call_memo};
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;

/// After this many attempts at a read have found an endpoint behind, the next attempt uses a
/// confirmed read. A dishonest endpoint may have made up a high ordinal, which would make all
/// honest endpoints appear to be behind. A confirmed read replaces that ordinal with a real one.
const BEHIND_MAX: u32 = 2;

/// A call of a method that may change an object. Nothing is signed until you await it. It borrows
/// nothing, so you can spawn it.
pub type Call<T> = Pin<Box<dyn Future<Output = Result<T>> + Send>>;

/// The money that goes with a call of a payable method.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pay {
    amount: u64,
    idempotency_key: Option<String>,
    idempotency_period: Duration,
}

impl Pay {
    /// Pays `amount` base units, in addition to the fee. With 0, the call is an ordinary operation.
    pub fn new(amount: u64) -> Pay {
        Pay { amount, idempotency_key: None, idempotency_period: crate::send::IDEMPOTENCY_PERIOD }
    }

    /// Pays `amount` under an idempotency key, as in [`Wallet::pay_once`]. The amount must be
    /// above 0.
    pub fn once(idempotency_key: &str, amount: u64) -> Pay {
        Pay { idempotency_key: Some(idempotency_key.to_owned()), ..Pay::new(amount) }
    }

    /// See [`Wallet::with_idempotency_period`].
    #[must_use]
    pub fn with_idempotency_period(self, idempotency_period: Duration) -> Pay {
        Pay { idempotency_period, ..self }
    }
}

/// The client of an object, which calls its methods by id. Generated clients build on this type.
#[derive(Clone)]
pub struct SharedObject {
    pub(crate) connection: Connection,
    pub(crate) address: Address,
    signer: Option<Checked>,
    shared: Arc<Shared>,
}

impl SharedObject {
    /// Creates a client of the object at `address`. Without a signer, the client can only read.
    /// With a signer, it also logs in when a getter or a closed network requires that.
    pub fn new(
        connection: &Connection,
        address: Address,
        signer: Option<&dyn Signer>,
    ) -> SharedObject {
        let shared = connection.objects().shared(address);
        let connection =
            signer.map_or_else(|| connection.clone(), |signer| connection.with_login(signer));
        SharedObject { connection, address, signer: signer.map(Checked::new), shared }
    }

    /// The object's address.
    pub fn object_address(&self) -> Address {
        self.address
    }

    /// Returns a copy of this client that does not journal its calls, for calls that must not be
    /// resent after a restart.
    pub(crate) fn without_journal(&self) -> SharedObject {
        SharedObject { connection: self.connection.without_journal(), ..self.clone() }
    }

    pub(crate) fn signer(&self) -> Result<&Checked> {
        self.signer.as_ref().ok_or_else(|| Error::new("no_key", "changing an object needs a key"))
    }

    /// Returns a copy of this client whose calls and reads give up after `timeout`.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> SharedObject {
        SharedObject { connection: self.connection.with_timeout(timeout), ..self.clone() }
    }

    /// Prepares a call of a method that only reads.
    pub fn ask<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Answer<T> {
        let getters = data::arguments(arguments, self.address.prefix())
            .and_then(|arguments| check_length(&arguments).map(<[u8]>::to_vec))
            .map(|arguments| vec![Getter { method, arguments, pairs: 0 }]);
        Answer { of: self.clone(), getters, returns: PhantomData }
    }

    /// Calls a method that may change the object. It is signed once, so it takes effect at most
    /// once, even if you drop the future.
    ///
    /// Calls of one key to one object run one after the other, in the order in which they are first
    /// polled.
    ///
    /// # Errors
    /// The program's refusal; `no_gas` or `rate_used_up` if nobody pays for it; `operation_expired`
    /// if it could not run within two minutes; `outcome_unknown` if it is signed and no node has
    /// told its outcome. `timeout`, `unreachable`, `closed`, `wrong_network` and `no_genesis` mean
    /// that nothing was sent.
    pub fn change<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Call<T> {
        let (object, prefix) = (self.clone(), self.address.prefix());
        let arguments = data::arguments(arguments, prefix);
        Box::pin(async move { decode(&object.operate(method, &arguments?).await?.answer, prefix) })
    }

    /// Calls a payable method with the signer's money, and returns the verified answer. The payment
    /// is stored in the connection's [journal](crate::Builder::journal), or else in that of
    /// `smt-node wallet`.
    ///
    /// # Errors
    /// Those of [`Wallet::pay`]. After a refusal the amount is on its way back. After
    /// `outcome_unknown`, repeat the call.
    pub fn change_paying<T: Data>(
        &self,
        method: u32,
        arguments: &[&dyn Data],
        pay: Pay,
    ) -> Call<T> {
        if pay == Pay::new(0) {
            return self.change(method, arguments);
        }
        let (object, prefix) = (self.clone(), self.address.prefix());
        let arguments = data::arguments(arguments, prefix);
        Box::pin(async move {
            let text = || {
                format!("the arguments of a call with money have at most {MAX_SENT_BYTES} bytes")
            };
            let memo = call_memo(method, &arguments?)
                .ok_or_else(|| Error::new("invalid_value", text()))?;
            let wallet = Wallet::new(
                &object.connection,
                object.signer()?.unchecked(),
                object.connection.journal(),
            );
            let wallet = wallet.with_idempotency_period(pay.idempotency_period);
            let paid = wallet
                .send(pay.idempotency_key.as_deref(), object.address, pay.amount, &memo, None)
                .await?;
            decode(&paid.answer.unwrap_or_default(), prefix)
        })
    }

    /// Like [`change`](Self::change), with arguments and answer in CBOR.
    pub async fn operate(&self, method: u32, arguments: &[u8]) -> Result<Outcome> {
        self.connection.operate(self.signer()?, self.address, method, arguments).await
    }

    /// Like [`Answer::get`] or [`Answer::confirmed`], with arguments and answer in CBOR.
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
        self.connection.repeat(self.connection.deadline(PATIENCE), attempt).await
    }

    /// One attempt at a read. `arguments` are in hex.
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
                let end =
                    json!({ "object": self.address.to_string(), "from": u64::MAX.to_string() });
                self.connection
                    .fetch("smt_getOperations", &end, |reply| field(&reply, "next"))
                    .await?
            }
        };
        Ok(follow(self.connection.clone(), Operations { of: self.clone(), next }))
    }

    /// Streams the events called `name` that the object emits in its
    /// [operations](Self::operations). To resume, pass the ordinal after that of the last operation
    /// whose events you have all handled.
    ///
    /// An event of another type yields the error `unexpected_answer` with its `ordinal` in the
    /// details, and the stream continues.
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

/// The answer of a method that only reads: get it once, or watch it.
#[must_use = "only `get`, `confirmed` and `watch` ask the object"]
pub struct Answer<T> {
    of: SharedObject,
    /// The getters to read, of which there is at least one, or the error from preparing them.
    getters: Result<Vec<Getter>>,
    returns: PhantomData<T>,
}

struct Getter {
    method: u32,
    arguments: Vec<u8>,
    /// The number of pairs that begin with this getter. [`Answer::and`] makes the pairs, and they
    /// can be nested. In the combined CBOR, one `PAIR` byte for each of them precedes this getter's
    /// answer.
    pairs: usize,
}

/// The CBOR head of an array of two items.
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
        let reader = |of: &SharedObject| (of.address, of.connection.reader().map(Checked::public));
        let getters = self.getters.and_then(|mut getters| {
            if reader(&self.of) != reader(&other.of) {
                return Err(Error::new(
                    "invalid_value",
                    "answers are joined only if they have the same object and signer",
                ));
            }
            getters[0].pairs += 1;
            getters.extend(other.getters?);
            Ok(getters)
        });
        Answer { of: self.of, getters, returns: PhantomData }
    }

    /// Streams the answer now and whenever it changes. The stream continues after an error of the
    /// program or a retryable error, and ends after any other.
    pub fn watch(self) -> Watch<T> {
        let (of, getters) = match self.getters {
            Ok(getters) => (self.of, getters),
            Err(error) => return Watch::new(stream::iter([Err(error)])),
        };
        let (prefix, mut last) = (of.address.prefix(), None);
        let answers = follow(of.connection.clone(), Answers { of, getters, needs_login: false })
            .map(Result::flatten);
        // Drop repeated answers, because each resubscription begins with the current answer, which
        // may already have been delivered.
        let changes = answers.filter(move |answer| {
            let now = answer.clone().map_err(|error| error.to_string());
            future::ready(last.replace(now) != last)
        });
        Watch::new(changes.map(move |answer| decode(&answer?, prefix)))
    }

    async fn read(self, confirmed: bool) -> Result<T> {
        let (getters, connection) =
            (self.getters.as_ref().map_err(Error::clone)?, self.of.connection.clone());
        let deadline = connection.deadline(PATIENCE);
        if getters.len() == 1 || confirmed {
            let answer = self.of.read(getters[0].method, &getters[0].arguments, confirmed).await?;
            if getters.len() == 1 {
                return decode(&answer, self.of.address.prefix());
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

struct Operations {
    of: SharedObject,
    next: u64,
}

impl Topic for Operations {
    type Item = Operation;

    fn start(&self) -> (Vec<Value>, u64) {
        let params = json!({ "topic": "object", "address": self.of.address.to_string(), "from": self.next.to_string() });
        (vec![params], self.next)
    }

    fn read(&mut self, ordinal: u64, event: &Value) -> Result<Operation> {
        if ordinal < self.next {
            return Err(bad_reply("the endpoint has sent an operation twice"));
        }
        let operation = Operation::read(event)?;
        self.next = ordinal.saturating_add(1);
        self.of.shared.saw(ordinal);
        Ok(operation)
    }
}

struct Answers {
    of: SharedObject,
    getters: Vec<Getter>,
    needs_login: bool,
}

impl Topic for Answers {
    type Item = Result<Vec<u8>>;

    fn start(&self) -> (Vec<Value>, u64) {
        let params = |Getter { method, arguments, .. }: &Getter| {
            let (address, arguments) = (self.of.address.to_string(), hex::encode(arguments));
            json!({ "topic": "answer", "address": address, "method": method, "arguments": arguments, "patches": true })
        };
        (self.getters.iter().map(params).collect(), self.of.shared.newest())
    }

    fn read(&mut self, ordinal: u64, event: &Value) -> Result<Self::Item> {
        let can_log_in = !self.needs_login && self.of.connection.reader().is_some();
        let mut answers = Vec::new();
        for (index, getter) in self.getters.iter().enumerate() {
            let part = if self.getters.len() > 1 { &event["parts"][index] } else { event };
            answers
                .push(read_answer(part)?.map(|answer| [vec![PAIR; getter.pairs], answer].concat()));
        }
        self.of.shared.saw(ordinal);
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

    async fn recheck_ordinal(&mut self) {
        // Ignore a failure: the watch then finds the endpoint behind again, and repeats this read.
        drop(
            self.of
                .read_once(self.getters[0].method, &hex::encode(&self.getters[0].arguments), true)
                .await,
        );
    }
}
