//! Calls of an object beside the payments, on a fixed schedule and through the client library.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use futures::{StreamExt as _, stream};
use hdrhistogram::Histogram;
use smt_api::methods::GetObject;
use smt_api::schema::ObjectQuery;
use smt_api::values::{self, Addresses};
use smt_base::output::one_line;
use smt_client::blocking::block_on;
use smt_client::{Connection, Error, Key, Network, SharedObject};
use smt_ledger::objects::{Description, MethodKind};
use tokio::time::{Instant, sleep};

use super::accounts::Accounts;
use super::engine::{Step, nanos};
use super::figures::{histogram, percentiles, record};
use super::options::Options;
use super::schedule::{Schedule, to_f64};
use crate::network::target::{Target, retry};
use crate::result::Calls;

/// Keys that call. Each has one call in flight.
const CALLERS: usize = 512;
/// Most kinds of errors that are counted apart, since a program can invent any number of them.
const KINDS_MAX: usize = 16;

/// One method of one object, and those who call it.
pub struct Caller {
    /// The object, once for each key.
    objects: Vec<SharedObject>,
    method: u32,
    arguments: Vec<u8>,
    rate: f64,
    give_up: Duration,
    stop: Arc<AtomicBool>,
}

impl Caller {
    /// Prepares the calls of `--call`, if there are any, and makes one to see that they work.
    ///
    /// # Errors
    /// The object or method does not exist, the arguments do not fit, or the first call fails.
    pub fn new(
        options: &Options,
        target: &Target,
        accounts: &Accounts,
        stop: Arc<AtomicBool>,
    ) -> Result<Option<Caller>> {
        let [object, name, arguments @ ..] = options.call.as_slice() else { return Ok(None) };
        let address: smt_client::Address = object.parse()?;
        let shard = address.within(target.hrp())?.shard(target.genesis.level).index();
        let (client, query) =
            (&target.first(shard)?.client, ObjectQuery { object: object.clone().into() });
        let info = retry(std::time::Instant::now(), options.give_up(), || {
            client.call::<GetObject>(&query)
        })?;
        let description = Description::read(&info.description).map_err(|error| anyhow!(error))?;
        let mutators =
            description.methods.iter().filter(|method| method.kind == MethodKind::Mutator);
        let method = mutators.clone().find(|method| method.name == *name).with_context(|| {
            let names: Vec<&str> = mutators.map(|method| method.name.as_str()).collect();
            format!(
                "{name} is no method that changes the object; those are: {}",
                one_line(&names.join(", "))
            )
        })?;
        let named =
            &|name: &str| options.access.keyring(target).ok()?.address(&name.parse().ok()?).ok();
        let arguments =
            values::arguments(method, arguments, Addresses { hrp: target.hrp(), named })
                .map_err(|error| anyhow!(error))?;

        let network = Network::trusted(target.genesis.clone(), target.hash);
        let connect = |url| Connection::builder([url]).network(network.clone()).build();
        let connections: Vec<Connection> = target
            .of_shard(shard)
            .map(|endpoint| connect(endpoint.client.endpoint().expose_secret()))
            .collect::<Result<_, _>>()?;
        let keys = accounts.keys().iter().take(CALLERS).map(|key| Key::from(key.clone()));
        let objects: Vec<SharedObject> = keys
            .zip(connections.iter().cycle())
            .map(|(key, at)| SharedObject::new(at, address, Some(&key)))
            .collect();
        let (rate, give_up) = (options.call_rate / f64::from(options.part().of), options.give_up());
        let first = objects.first().context("there is no account")?.with_timeout(give_up);
        block_on(first.operate(method.id, &arguments)).context("the first call has failed")?;
        Ok(Some(Caller { objects, method: method.id, arguments, rate, give_up, stop }))
    }

    /// Calls during one step. Returns the figures of its window, and the latencies behind them.
    pub fn run(&self, step: &Step) -> (Calls, Histogram<u32>) {
        let window = nanos(step.warm_up)..nanos(step.warm_up.saturating_add(step.duration));
        let (start, mut schedule) = (Instant::now(), Schedule::new(0, window.end, self.rate, None));
        let due = std::iter::from_fn(|| schedule.take(u64::MAX))
            .take_while(|_| !self.stop.load(Ordering::Relaxed));
        let calls =
            stream::iter(due.zip(self.objects.iter().cycle())).then(|(due, object)| async move {
                // Even an empty sleep lasts until the timer's next millisecond.
                if let Some(early) = Duration::from_nanos(due).checked_sub(start.elapsed()) {
                    sleep(early).await;
                }
                (due, object)
            });
        let calls = calls.map(|(due, object)| async move {
            let outcome = match Duration::from_nanos(due)
                .saturating_add(self.give_up)
                .checked_sub(start.elapsed())
            {
                Some(left) => {
                    object.with_timeout(left).operate(self.method, &self.arguments).await.map(drop)
                }
                None => Err(Error::new("not_sent", "")),
            };
            (due, nanos(start.elapsed()), outcome)
        });
        let (mut succeeded, mut failed, mut latencies) =
            (0_u64, BTreeMap::<String, u64>::new(), histogram());
        block_on(calls.buffer_unordered(self.objects.len()).for_each(|(due, at, outcome)| {
            if let Err(error) = outcome {
                let kind = one_line(&error.kind);
                let is_apart = failed.len() < KINDS_MAX || failed.contains_key(&kind);
                let count =
                    failed.entry(if is_apart { kind } else { "others".into() }).or_default();
                *count = count.saturating_add(1);
            } else {
                succeeded = succeeded.saturating_add(window.contains(&at).into());
                if window.contains(&due) {
                    record(&mut latencies, at.saturating_sub(due));
                }
            }
            async {}
        }));
        let is_cut_short = self.stop.load(Ordering::Relaxed);
        let end = if is_cut_short { nanos(start.elapsed()).min(window.end) } else { window.end };
        let per_second = 1e9 * to_f64(succeeded) / to_f64(end.saturating_sub(window.start).max(1));
        (
            Calls {
                offered_per_second: self.rate,
                per_second,
                failed,
                latency_ms: percentiles(&latencies),
            },
            latencies,
        )
    }
}
