//! The runner of the common cases for Rust. It reads one JSON array `[verb, ...values]` a line, and
//! prints what that gives or how it fails.

/// It only has to compile.
#[rustfmt::skip]
#[path = "../../cases/generated/awkward.rs"]
mod awkward;
#[rustfmt::skip]
#[path = "../../cases/sampler_client.rs"]
mod sampler_client;

use sampler_client::{Colour, Mixture, Sample, blocking::Sampler};
use serde_json::{Value, json};
use smt_client::blocking::{Connection, Iter, PresenceSession, Wallet, rows};
use smt_client::{
    Address, ByteArray, Bytes, Change, Event, Gas, Key, Operation, Payment, Payout, RequestId,
    Result, Signer, Signing, Stage,
};
use std::time::{Duration, Instant};
use std::{fs, io, thread};

/// The id of the sampler's method `add`.
const ADD: u32 = 2;

fn main() {
    let mut runner = Runner::default();
    for line in io::stdin().lines() {
        let reply = match runner.run(&Step(serde_json::from_str(&line.unwrap()).unwrap())) {
            Ok(value) => json!({ "gives": value }),
            Err(smt_client::Error {
                kind, message, retryable, is_final, refused, details, ..
            }) => {
                json!({ "fails": kind, "message": message, "retryable": retryable, "final": is_final, "refused": refused, "details": details })
            }
        };
        println!("{reply}");
    }
}

struct Step(Value);

impl Step {
    fn text(&self, at: usize) -> &str {
        self.0[at].as_str().unwrap()
    }

    fn number(&self, at: usize) -> u64 {
        self.0[at].as_u64().unwrap()
    }

    fn id(&self, at: usize) -> Result<Option<RequestId>> {
        Ok(self.0[at].as_str().map(str::parse).transpose()?)
    }
}

#[derive(Default)]
struct Runner {
    client: Option<Client>,
    timeout: Option<Duration>,
    watched: Option<Iter<i32>>,
    callers: Option<Iter<(Address, i32)>>,
    session: Option<PresenceSession<String>>,
    operations: Option<Iter<Operation>>,
    events: Option<Iter<Event<i32>>>,
    incoming: Option<Iter<Payment>>,
    changes: Option<Iter<Change>>,
}

/// What `connect` makes.
struct Client {
    options: Value,
    connection: Connection,
    object: Address,
    signer: Box<dyn Signer>,
}

impl Client {
    fn new(options: &Value) -> Result<Client> {
        let text = |name: &str| options[name].as_str().unwrap();
        let mut builder = Connection::builder(
            options["endpoints"].as_array().unwrap().iter().flat_map(Value::as_str),
        );
        if let Some(genesis) = options["genesis"].as_str() {
            builder = builder.genesis_hex(genesis);
        }
        let key = Key::import(text("secret"))?;
        let signer: Box<dyn Signer> = match text("signer") {
            "key" => Box::new(key),
            kind => Box::new(Foreign { key, is_wrong: kind == "wrong" }),
        };
        let connection = builder.build()?;
        let connection =
            if options["own_gas"] == true { connection.with_own_gas() } else { connection };
        Ok(Client { options: options.clone(), connection, object: text("object").parse()?, signer })
    }

    fn sampler(&self, connection: &Connection) -> Sampler {
        Sampler::new(connection, self.object, Some(&*self.signer))
    }
}

#[derive(Clone)]
struct Foreign {
    key: Key,
    is_wrong: bool,
}

impl Signer for Foreign {
    fn public_key(&self) -> [u8; 32] {
        self.key.public_key()
    }

    fn sign(&self, id: [u8; 32]) -> Signing<'_> {
        Box::pin(async move { if self.is_wrong { Ok([0; 64]) } else { self.key.sign(id).await } })
    }
}

impl Runner {
    fn run(&mut self, step: &Step) -> Result<Value> {
        match step.text(0) {
            "connect" => {
                self.client.take().inspect(|client| client.connection.close());
                self.client = Some(Client::new(&step.0[1])?);
            }
            "timeout" => self.timeout = step.0[1].as_u64().map(Duration::from_millis),
            "new id" => return Ok(json!(smt_client::new_id().to_string())),
            "close" => self.client().connection.close(),
            "watch" => self.watched = Some(self.sampler().total().watch()),
            "follow" => self.operations = Some(self.sampler().operations(step.0[1].as_u64())?),
            "events" => self.events = Some(self.sampler().on_added(step.0[1].as_u64())?),
            "incoming" => {
                self.incoming =
                    Some(self.connection().incoming(step.text(1).parse()?, step.0[2].as_str()))
            }
            "received" => return next(&mut self.incoming).map(payment),
            "changes" => {
                self.changes =
                    Some(self.connection().changes(step.text(1).parse()?, step.0[2].as_str()))
            }
            "changed" => {
                let Change { kind, amount, payment, time, cursor, .. } = next(&mut self.changes)?;
                let is_recent = time.elapsed().unwrap_or_default() < Duration::from_secs(3600);
                return Ok(json!({
                    "kind": format!("{kind:?}").to_lowercase(), "amount": amount as i64,
                    "id": payment.id, "receipt": hex::encode(payment.receipt), "cursor": cursor,
                    "is_recent": is_recent,
                }));
            }
            "idle" => {
                let changes = self.changes.as_mut().unwrap();
                let waited = changes.next_within(Duration::from_secs(2)).unwrap();
                assert!(waited.is_err_and(|error| error.is(&["timeout"])));
                return Ok(json!(changes.cursor()));
            }
            "newest cursor" => {
                return Ok(json!(self.connection().newest_cursor(step.text(1).parse()?)?));
            }
            "watched" => return Ok(json!(next(&mut self.watched)?)),
            "operation" => return next(&mut self.operations).map(operation),
            "event" => {
                let Event { value, ordinal, caller, .. } = next(&mut self.events)?;
                return Ok(
                    json!({ "value": value, "ordinal": ordinal, "caller": caller.to_string() }),
                );
            }
            _ => return self.use_application(step),
        }
        Ok(Value::Null)
    }

    fn use_application(&mut self, step: &Step) -> Result<Value> {
        let (connection, sampler) = (self.connection(), self.sampler());
        let caller = |(address, total): (Address, i32)| json!([address.to_string(), total]);
        let status = || step.text(1).repeat(step.number(2) as usize);
        match step.text(0) {
            "create" => {
                let (signer, total) =
                    (&*self.client().signer, step.0[2].as_i64().map(|total| total as i32));
                let program = connection.publish(&fs::read(step.text(1)).unwrap(), signer)?;
                return Ok(json!(
                    Sampler::create(&connection, program, signer, total)?
                        .object_address()
                        .to_string()
                ));
            }
            "me" => return sampler.me().get().map(caller),
            "me as" => {
                let key = step.0[1].as_str().map(Key::import).transpose()?;
                let signer = key.as_ref().map(|key| key as &dyn Signer);
                return Sampler::new(&connection, sampler.object_address(), signer)
                    .me()
                    .get()
                    .map(caller);
            }
            "watch me" => self.callers = Some(sampler.me().watch()),
            "watched me" => return next(&mut self.callers).map(caller),
            "fill" => sampler.fill(step.number(1) as u32)?,
            "rows" => {
                let numbers = rows(step.number(1) as u32, move |range| sampler.numbers(range));
                return numbers.map(|number| Ok(number?.value)).collect();
            }
            "join" => self.session = Some(sampler.online().join(status())?),
            "update" => self.session.as_ref().unwrap().update(status())?,
            "leave" => self.session.take().unwrap().leave()?,
            "statuses" => return Ok(json!(sampler.statuses().confirmed()?)),
            _ => return self.call(step),
        }
        Ok(Value::Null)
    }

    fn call(&self, step: &Step) -> Result<Value> {
        let (client, connection, sampler) = (self.client(), self.connection(), self.sampler());
        Ok(match step.text(0) {
            "address" => {
                json!(
                    Key::import(&Key::import(step.text(1))?.export())?
                        .address(connection.prefix()?)
                        .to_string()
                )
            }
            "echo" => {
                let sample = sample(step.text(1).parse()?);
                json!(sampler.echo(sample.clone()).get()? == sample)
            }
            "mix" => json!(sampler.mix(mixture()).get()? == mixture()),
            "return steps" => json!(sampler.steps(sampler.steps(Vec::new()).get()?).get()?.len()),
            "note" => {
                let note = sampler.note(&step.text(1).repeat(step.number(2) as usize)).get()?;
                json!([note.text, note.likes])
            }
            "total" => json!(sampler.total().get()?),
            "confirmed total" => json!(sampler.total().confirmed()?),
            "add" => json!(sampler.with_id(step.id(2)?).add(step.0[1].as_i64().unwrap() as i32)?),
            "add without key" => json!(Sampler::new(&connection, client.object, None).add(1)?),
            "add together" => {
                let mut options = client.options.clone();
                options["endpoints"].as_array_mut().unwrap().reverse();
                let samplers = [sampler, client.sampler(&Client::new(&options)?.connection)];
                let mut totals = together(step.number(1), |at| samplers[at % 2].add(1))?;
                totals.sort();
                json!(totals)
            }
            "refuse" => json!(sampler.with_id(step.id(2)?).refuse(step.text(1))?),
            "ring" => json!(sampler.ring(step.text(1), step.number(2) as u8)?),
            "paid" => json!(sampler.paid(step.text(1)).get()?),
            "watch many" => {
                let texts = (0..step.number(1)).map(|at| at.to_string());
                let mut watches: Vec<_> =
                    texts.map(|text| (sampler.note(&text).watch(), text)).collect();
                let own = watches
                    .iter_mut()
                    .map(|(watch, text)| Ok(u32::from(watch.next().unwrap()?.text == *text)));
                json!(own.sum::<Result<u32>>()?)
            }
            "proof" => sampler.proof_of(step.text(1))?["proof"].clone(),
            "publish" => {
                let program =
                    connection.publish(&fs::read(step.text(1)).unwrap(), &*client.signer)?;
                json!(connection.create(program, &*client.signer)?.to_string())
            }
            "publish near" => {
                let connection = connection.near(step.text(2).parse()?);
                let program =
                    connection.publish(&fs::read(step.text(1)).unwrap(), &*client.signer)?;
                json!(connection.create(program, &*client.signer)?.to_string())
            }
            "hand over" => {
                json!(connection.hand_over(
                    step.text(1).parse()?,
                    step.text(2).parse()?,
                    &*client.signer
                )?)
            }
            "buy" => {
                let amount = step.0[2].as_u64().unwrap_or(0);
                json!(sampler.with_id(step.id(3)?).buy(step.number(1), amount)?)
            }
            "pay out" => json!(sampler.pay_out(step.text(1).parse()?, step.number(2))?),
            "pay out and wait" => {
                json!(
                    sampler
                        .waiting_for_messages()
                        .pay_out(step.text(1).parse()?, step.number(2))?
                )
            }
            "simulate add" => {
                let tried = sampler.simulate::<i32>(ADD, &[&(step.number(1) as i32)])?;
                let outcome =
                    tried.answer.map_or_else(|error| json!(error.kind), |total| json!(total));
                json!({ "outcome": outcome, "has_cost": tried.fuel.min(tried.gas).min(tried.price) > 0 })
            }
            "gas" => {
                let Gas { sponsor, balance, member_rate, guests_rate, .. } =
                    connection.gas(step.text(1).parse()?)?;
                json!({ "sponsor": sponsor.to_string(), "balance": balance, "member_rate": member_rate, "guests_rate": guests_rate })
            }
            "give gas" => json!(connection.give_gas(
                step.text(1).parse()?,
                step.number(2),
                &*client.signer
            )?),
            "new id near" => json!(connection.new_id(step.text(1).parse()?).to_string()),
            _ => self.use_wallet(step)?,
        })
    }

    fn use_wallet(&self, step: &Step) -> Result<Value> {
        let (connection, client) = (self.connection(), self.client());
        let signer = &*client.signer;
        let wallet = || Wallet::new(&connection, signer);
        // The terms begin at `at`.
        let pay = |wallet: Wallet, at: usize, wait: Option<Stage>| {
            let (payee, amount, memo) =
                (step.text(at).parse()?, step.number(at + 1), step.text(at + 2));
            wallet.pay(payee, amount, memo, step.id(5)?, wait).map(payment)
        };
        Ok(match step.text(0) {
            "faucet" => json!(wallet().faucet(step.number(1))?),
            "buy gas" => {
                let near = step.0[3].as_str().map(str::parse).transpose()?;
                let connection = near.map_or(connection.clone(), |near| connection.near(near));
                json!(
                    Wallet::new(&connection, signer)
                        .buy_gas(step.text(1).parse()?, step.number(2), None)
                        .map(drop)?
                )
            }
            "buy storage" => {
                json!(wallet().buy_storage(step.text(1).parse()?, step.number(2), None).map(drop)?)
            }
            "payable" => json!(wallet().payable()?),
            "balance" => json!(wallet().balance()?),
            "pay" => pay(wallet(), 1, serde_json::from_value(step.0[4].clone()).unwrap())?,
            "pay many" => {
                let outcomes = wallet().pay_many(&payouts(step)?)?.into_iter();
                outcomes
                    .map(|paid| {
                        paid.map_or_else(
                            |error| json!({ "fails": error.kind, "final": error.is_final }),
                            payment,
                        )
                    })
                    .collect()
            }
            "time many" => {
                let (wallet, payouts, start) = (wallet(), payouts(step)?, Instant::now());
                wallet.pay_many(&payouts)?.into_iter().try_for_each(|paid| paid.map(drop))?;
                json!(start.elapsed().as_secs_f64() * 1e3)
            }
            "time each" => {
                let (wallet, payouts, start) = (wallet(), payouts(step)?, Instant::now());
                for Payout { payee, amount, memo, id } in payouts {
                    wallet.pay(payee, amount, memo, id, None)?;
                }
                json!(start.elapsed().as_secs_f64() * 1e3)
            }
            "pay together" => {
                // Wallets on one connection would take turns, so each gets its own.
                let device = || {
                    Ok::<_, smt_client::Error>(Wallet::new(
                        &Client::new(&client.options)?.connection,
                        signer,
                    ))
                };
                json!(together(step.number(1), |_| pay(device()?, 2, Some(Stage::Final)))?)
            }
            "cancel" => state(wallet().cancel(step.text(1).parse()?)?),
            "revoke" => state(wallet().revoke(step.text(1).parse()?)?),
            "history" => {
                json!(wallet().history()?.map(|entry| Ok(entry?.id)).collect::<Result<Vec<_>>>()?)
            }
            "verify receipt" => {
                payment(connection.verify_receipt(&hex::decode(step.text(1)).unwrap())?)
            }
            verb => panic!("unknown verb {verb}"),
        })
    }

    fn client(&self) -> &Client {
        self.client.as_ref().expect("`connect` comes first")
    }

    fn connection(&self) -> Connection {
        let connection = &self.client().connection;
        self.timeout.map_or(connection.clone(), |timeout| connection.with_timeout(timeout))
    }

    fn sampler(&self) -> Sampler {
        self.client().sampler(&self.connection())
    }
}

/// A step's list, in which each payout is `[payee, amount, memo, id]`.
fn payouts(step: &Step) -> Result<Vec<Payout>> {
    let payout = |fields: Step| {
        let (payee, id) = (fields.text(0).parse()?, fields.text(3).parse()?);
        Ok(Payout { payee, amount: fields.number(1), memo: fields.text(2).into(), id })
    };
    step.0[1].as_array().unwrap().iter().cloned().map(Step).map(payout).collect()
}

fn sample(address: Address) -> Sample {
    Sample {
        unsigned: (u8::MAX, u16::MAX, u32::MAX, u64::MAX),
        signed: (i8::MIN, i16::MIN, i32::MIN, i64::MIN),
        floats: vec![1.0, f64::INFINITY],
        text: "\u{feff}ü🍵".into(),
        address,
        colours: vec![Some(Colour::Green), None],
        is_set: true,
    }
}

fn mixture() -> Mixture {
    use sampler_client::Step::{Move, Paint, Pass, Play};
    Mixture {
        wide: (1, u128::MAX, -1 << 64, i128::MIN),
        single: 1.5,
        letter: '🍵',
        blobs: sampler_client::PairOfBytesAndByteArray {
            first: Bytes(vec![200]),
            second: ByteArray([1, 2]),
        },
        lists: sampler_client::PairOfArrayOfU8AndListOfTupleOfI8AndI8 {
            first: [3, 4],
            second: vec![(1, -1)],
        },
        colours: [Colour::Red, Colour::Green].into(),
        scores: [("a".into(), 5)].into(),
        by_record: vec![(sampler_client::PairOfU8AndBool { first: 1, second: true }, 2)],
        changes: vec![None, Some((None,)), Some((Some(7),))],
        steps: vec![Pass, Play { card: 9, face_up: Some(true) }, Paint(Colour::Green), Move(1, -1)],
    }
}

fn next<T>(stream: &mut Option<Iter<T>>) -> Result<T> {
    stream.as_mut().and_then(Iterator::next).expect("the stream goes on")
}

fn answer(answer: Result<Vec<u8>>) -> String {
    answer.map_or_else(|error| error.kind, hex::encode)
}

fn payment(paid: Payment) -> Value {
    json!({
        "id": paid.id, "payer": paid.payer.to_string(), "payee": paid.payee.to_string(), "amount": paid.amount,
        "memo": paid.memo_text(), "seq": paid.seq, "receipt": hex::encode(&paid.receipt), "request_id": paid.request_id.map(|id| id.to_string()),
        "replayed": paid.replayed, "cursor": paid.cursor, "answer": paid.answer.as_ref().map(hex::encode),
        "refusal": paid.refusal.as_ref().map(|refusal| &refusal.kind),
    })
}

fn state(Payment { id, request_id, seq, state, .. }: Payment) -> Value {
    let request_id = request_id.map(|id| id.to_string());
    json!({ "id": id, "request_id": request_id, "seq": seq, "state": state.word() })
}

fn operation(
    Operation { answer: outcome, events, log, origin, amount, sent, gas, .. }: Operation,
) -> Value {
    let events: Vec<_> = events.into_iter().map(|event| event.name).collect();
    json!({
        "outcome": answer(outcome), "events": events, "log": log, "origin": origin, "amount": amount, "sent": sent.len(),
        "has_gas": gas > 0,
    })
}

/// The results of so many threads.
fn together<T: Send>(
    count: u64,
    work: impl Fn(usize) -> Result<T> + Copy + Send,
) -> Result<Vec<T>> {
    thread::scope(|scope| {
        let threads: Vec<_> = (0..count as usize).map(|at| scope.spawn(move || work(at))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    })
}
