//! Runs `cases.json` with the client for Rust. `cases.test.ts` starts this.

/// It only has to compile.
#[rustfmt::skip]
#[path = "../../cases/generated/awkward.rs"]
mod awkward;
#[rustfmt::skip]
#[path = "../../cases/sampler_client.rs"]
mod sampler_client;

use sampler_client::{Colour, Sample, Sampler};
use serde_json::{Value, json};
use smt_client::{Address, Connection, Key, Operation, Result, Stage, Wallet};
use std::{iter, thread, time::Duration};

struct Runner {
    endpoints: Vec<String>,
    connection: Connection,
    address: Address,
    key: Key,
    wallet: Wallet,
    watched: Box<dyn Iterator<Item = Result<i32>> + Send>,
    operations: Box<dyn Iterator<Item = Result<Operation>> + Send>,
}

fn main() -> Result<()> {
    let mut endpoints: Vec<String> = std::env::args().skip(1).collect();
    let (address, connection, key) = (endpoints.remove(0).parse()?, Connection::new(&endpoints)?, Key::make());
    let wallet = Wallet::new(&connection, &key, Some("wallet".as_ref()));
    let (watched, operations) = (Box::new(iter::empty()), Box::new(iter::empty()));
    let mut runner = Runner { endpoints, connection, address, key, wallet, watched, operations };
    for case in serde_json::from_slice::<Vec<Value>>(&std::fs::read("cases.json").unwrap()).unwrap() {
        case["steps"].as_array().unwrap().iter().for_each(|step| runner.check(step));
        println!("{}", case["name"].as_str().unwrap());
    }
    Ok(())
}

impl Runner {
    fn check(&mut self, step: &Value) {
        loop {
            match self.run(&step["do"]) {
                Ok(found) if step["fails"].is_null() && step.get("gives").is_none_or(|gives| *gives == found) => return,
                Err(error) if step["fails"] == error.kind => return,
                Ok(_) if step["soon"] == true => thread::sleep(Duration::from_millis(50)),
                other => panic!("{step} gives {other:?}"),
            }
        }
    }

    fn run(&mut self, step: &Value) -> Result<Value> {
        let Runner { endpoints, connection, address, key, wallet, watched, operations } = self;
        let sampler = Sampler::new(connection, *address, Some(key));
        let (text, number) = (|at: usize| step[at].as_str().unwrap(), |at: usize| step[at].as_u64().unwrap());
        let open = || Wallet::new(connection, key, Some("wallet".as_ref()));
        Ok(match text(0) {
            "rpc" => connection.insist(text(1), &step[2])?,
            "address" => {
                json!(Key::import(&Key::import(text(1))?.export())?.address(connection.network()?.prefix).to_string())
            }
            "echo" => {
                let sample = Sample {
                    unsigned: (u8::MAX, u16::MAX, u32::MAX, u64::MAX),
                    signed: (i8::MIN, i16::MIN, i32::MIN, i64::MIN),
                    floats: vec![1.0, f64::INFINITY],
                    text: "\u{feff}ü🍵".into(),
                    address: text(1).parse()?,
                    colours: vec![Some(Colour::Green), None],
                    is_set: true,
                };
                json!(sampler.echo(sample.clone()).get()? == sample)
            }
            "note" => {
                sampler.note(&text(1).repeat(number(2) as usize)).get().map(|note| json!([note.text, note.likes]))?
            }
            "total" => json!(sampler.total().get()?),
            "confirmed total" => json!(sampler.total().confirmed()?),
            "add" => json!(sampler.add(step[1].as_i64().unwrap() as i32)?),
            "add without key" => json!(Sampler::new(connection, *address, None).add(1)?),
            "add together" => {
                let other = Sampler::new(&Connection::new(endpoints.iter().rev())?, *address, Some(key));
                json!(together(number(1), |at| [&sampler, &other][at % 2].add(1))?)
            }
            "refuse" => json!(sampler.refuse(text(1))?),
            "paid" => json!(sampler.paid(text(1)).get()?),
            "watch" => json!(*watched = Box::new(sampler.total().watch()?)),
            "watched" => json!(watched.next().unwrap()?),
            "follow" => json!(*operations = Box::new(sampler.operations(step[1].as_u64())?)),
            "operation" => json!(operations.next().unwrap()?.answer.map_or_else(|error| error.kind, hex::encode)),
            "new wallet" => json!(*wallet = open()),
            "faucet" => json!(wallet.faucet(number(1))?),
            "balance" => json!(wallet.balance()?),
            "pay" => {
                let payee = if text(1) == "self" { wallet.address()? } else { *address };
                json!(wallet.pay(payee, number(2), text(3), serde_json::from_value(step[4].clone()).unwrap())?.id)
            }
            "pay together" => {
                json!(together(number(1), |_| Ok(open().pay(*address, number(2), text(3), Stage::Final)?.id))?)
            }
            _ => panic!("unknown step {step}"),
        })
    }
}

/// The sorted results of so many threads.
fn together<T: Ord + Send>(count: u64, work: impl Fn(usize) -> Result<T> + Copy + Send) -> Result<Vec<T>> {
    thread::scope(|scope| {
        let threads: Vec<_> = (0..count as usize).map(|at| scope.spawn(move || work(at))).collect();
        let mut results = threads.into_iter().map(|thread| thread.join().unwrap()).collect::<Result<Vec<_>>>()?;
        results.sort();
        Ok(results)
    })
}
