//! A real replica that lies in its answers to other nodes: in state sync, the stream of cuts,
//! segments and forwarded calls. It runs in the test's process, and takes part in its committee as
//! usual. Each lie begins as the true answer, so it is almost right.

use crate::support::net::Rng;
use clap::{Args as _, FromArgMatches as _};
use serde_json::{Value, json};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{SubmitOutcome, Submitted};
use smt_gossip::{Bytes, Responder};
use smt_node::run::RunCommand;
use smt_replica::ingress::{Answerer, Forwarded};
use smt_replica::peers::forwarded;
use smt_replica::sync::{Answer, Ask};
use smt_server::member::{Member, Wrapper};
use smt_types::{Bounded, Canonical as _};
use std::collections::{BTreeMap, HashMap};
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use tokio::task::AbortHandle;

/// A replica in this process. It stops when it is dropped.
pub struct Inside {
    pub runtime: Runtime,
    member: Option<Member>,
    discovery: AbortHandle,
}

impl Inside {
    /// Starts the replica that `command` would run as a process.
    pub fn start(command: &Command, wrapper: Option<Wrapper>) -> Inside {
        let flags = RunCommand::augment_args(clap::Command::new("run"));
        let command = RunCommand::from_arg_matches(&flags.get_matches_from(command.get_args()));
        let settings = command.unwrap().settings(None).unwrap();
        let mut builder = tokio::runtime::Builder::new_multi_thread();
        let runtime = builder.worker_threads(1).enable_all().build().unwrap();
        let started = smt_daemon::run::start(settings.settings(), Instant::now(), wrapper);
        let (member, discovery, _) = runtime.block_on(started).unwrap();
        Inside { runtime, member: Some(member), discovery: discovery.abort_handle() }
    }

    pub fn member(&self) -> &Member {
        self.member.as_ref().unwrap()
    }
}

impl Drop for Inside {
    fn drop(&mut self) {
        self.discovery.abort();
        self.runtime.block_on(self.member.take().unwrap().stop());
    }
}

/// What the liar does with a true answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lie {
    /// It sends nothing, and the asker learns that at once or by its timeout.
    Withhold,
    Delay,
    /// It sends its answer to an earlier question of the same kind.
    Replay,
    /// It flips a bit, or cuts the end off.
    Garble,
    /// It changes, drops or repeats one part, so that the answer still decodes.
    Alter,
    /// It claims to lack the data, or invents an error.
    Deny,
}

pub const LIES: [Lie; 6] =
    [Lie::Withhold, Lie::Delay, Lie::Replay, Lie::Garble, Lie::Alter, Lie::Deny];

/// The parts of the node that ask.
pub const SUBJECTS: [&str; 4] = ["state", "cuts", "segments", "forwarding"];

/// The habits and the memory of a liar.
pub struct Liar {
    rng: Rng,
    /// The lies that it uses, and the percentage of answers that get one.
    pub habits: (Vec<Lie>, usize),
    /// The method of each forwarded call that has no answer yet.
    methods: HashMap<u64, String>,
    /// Some true answers, by the kind of their question.
    earlier: HashMap<String, Vec<Vec<u8>>>,
    /// How often it has told each lie about each subject.
    pub told: BTreeMap<(&'static str, Lie), usize>,
}

impl Liar {
    /// Draws a liar that uses `lie` and at most two others, because some lies get in each other's
    /// way: a peer that is caught is not asked again.
    pub fn draw(lie: Lie, mut rng: Rng) -> Arc<Mutex<Liar>> {
        let lies = (0..rng.below(3)).map(|_| LIES[rng.below(LIES.len())]).chain([lie]).collect();
        let habits = (lies, [30, 60, 100][rng.below(3)]);
        let (methods, earlier, told) = Default::default();
        Arc::new(Mutex::new(Liar { rng, habits, methods, earlier, told }))
    }

    /// Returns the wrapper that puts the liar between a replica and its peers.
    pub fn wrapper(liar: &Arc<Mutex<Liar>>) -> Wrapper {
        let liar = liar.clone();
        Box::new(|honest: Answerer| {
            let runtime = tokio::runtime::Handle::current();
            Arc::new(move |request: Forwarded| {
                let (liar, runtime, asked) = (liar.clone(), runtime.clone(), request.body.clone());
                let calls = forwarded::decode_request(&asked).into_iter();
                let methods = calls.flat_map(Bounded::into_inner).map(|it| (it.id, it.method));
                liar.lock().unwrap().methods.extend(methods);
                let reply = Responder::new(move |truth| {
                    let (answer, wait) = liar.lock().unwrap().answer(&asked, truth);
                    let send = move || answer.map(|answer| request.reply.send(answer));
                    // Being the quickest makes the others prefer the liar.
                    if wait.is_zero() {
                        send();
                    } else {
                        runtime.spawn(async move {
                            tokio::time::sleep(wait).await;
                            send();
                        });
                    }
                });
                honest(Forwarded { reply, ..request });
            })
        })
    }

    /// Returns what to send instead of `truth`, if anything, and how long to wait first.
    fn answer(&mut self, asked: &[u8], truth: Bytes) -> (Option<Bytes>, Duration) {
        let ask = Ask::decode(asked);
        let subject = match &ask {
            Some(Ask::Cuts(_) | Ask::Follow(_)) => "cuts",
            Some(Ask::Segment(..)) => "segments",
            Some(_) => "state",
            None if forwarded::decode_request(asked).is_some() => "forwarding",
            None => return (Some(truth), Duration::ZERO),
        };
        let lie = self.habits.0[self.rng.below(self.habits.0.len())];
        let lie = match subject {
            // These requests are so rare that each gets the lie for which the liar was drawn.
            "segments" => self.habits.0.last().copied(),
            _ => (self.rng.below(100) < self.habits.1).then_some(lie),
        };
        let mut answer = match ask {
            Some(ask) => self.about_state(&ask, truth.to_vec(), lie),
            None => self.about_calls(&truth, lie),
        };
        let Some(lie) = lie else { return (Some(truth), Duration::ZERO) };
        *self.told.entry((subject, lie)).or_default() += 1;
        let wait_ms = match lie {
            Lie::Withhold => [0, 60_000][self.rng.below(2)],
            Lie::Delay => [100, 700, 1_900, 4_500, 9_000][self.rng.below(5)],
            _ => 0,
        };
        if lie == Lie::Garble {
            self.garble(&mut answer);
        }
        ((lie != Lie::Withhold).then(|| answer.into()), Duration::from_millis(wait_ms))
    }

    /// Remembers a true answer, and returns one to an earlier question of this kind.
    fn swap(&mut self, kind: String, truth: &[u8]) -> Vec<u8> {
        let kept = self.earlier.entry(kind).or_default();
        if kept.len() < 16 {
            kept.push(truth.to_vec());
        }
        let at = self.rng.below(kept.len());
        std::mem::replace(&mut kept[at], truth.to_vec())
    }

    fn about_state(&mut self, ask: &Ask, truth: Vec<u8>, lie: Option<Lie>) -> Vec<u8> {
        let earlier = self.swap(format!("{:?}", std::mem::discriminant(ask)), &truth);
        match lie {
            Some(Lie::Replay) => earlier,
            Some(Lie::Deny) => Answer::Gone.to_bytes(),
            Some(Lie::Alter) => self.alter(Answer::decode(&truth).unwrap()).to_bytes(),
            _ => truth,
        }
    }

    fn alter(&mut self, mut answer: Answer) -> Answer {
        match (&mut answer, self.rng.below(3)) {
            (Answer::Standing(it), 0) => self.shift(&mut it.decided.0),
            (Answer::Standing(it), 1) => self.shift(&mut it.oldest.0),
            (Answer::Standing(it), _) => self.shift(&mut it.held.get_or_insert(it.decided).0),
            (Answer::Outboxes(list), choice) => {
                let mut all = list.to_vec();
                match choice {
                    0 => all.iter_mut().for_each(|outbox| self.shift(&mut outbox.consumed)),
                    1 => all.iter_mut().for_each(|outbox| outbox.shown_by = None),
                    _ => self.disorder(&mut all),
                }
                *list = Bounded::truncated(all);
            }
            (Answer::Messages(messages), _) => self.disorder(messages),
            (Answer::Cuts(parts, _), 0) => self.disorder(parts),
            (Answer::Cuts(parts, _), choice) if !parts.is_empty() => {
                let at = self.rng.below(parts.len());
                match choice {
                    1 => parts[at].is_last ^= true,
                    _ => self.disorder(&mut parts[at].messages),
                }
            }
            (Answer::Segment(_, rest @ Some(_)), 0) => *rest = None,
            (Answer::Segment(_, Some((_, offset))), 1) => self.shift(offset),
            (Answer::Segment(bytes, _), _) => self.garble(bytes),
            // Change any bit of the others, as long as the answer decodes.
            _ => {
                let truth = answer.to_bytes();
                let mut flipped = (0..100).filter_map(|_| {
                    let mut bytes = truth.clone();
                    self.garble(&mut bytes);
                    Answer::decode(&bytes).ok()
                });
                return flipped.next().unwrap_or(answer);
            }
        }
        answer
    }

    fn about_calls(&mut self, truth: &[u8], lie: Option<Lie>) -> Vec<u8> {
        let mut answers = forwarded::decode_response(truth).unwrap();
        for answer in &mut answers {
            let method = self.methods.remove(&answer.id).unwrap_or_default();
            let earlier = self.swap(method, &answer.outcome);
            let mut outcome: Value = serde_json::from_slice(&answer.outcome).unwrap();
            match lie {
                Some(Lie::Replay) => outcome = serde_json::from_slice(&earlier).unwrap(),
                Some(Lie::Alter) => self.alter_json(&mut outcome),
                Some(Lie::Deny) => self.deny(&mut outcome),
                _ => continue,
            }
            answer.outcome = outcome.to_string().into_bytes();
            answer.is_behind = self.rng.below(10) == 0;
            answer.spent_us = [0, u32::MAX][self.rng.below(2)];
        }
        answers.to_bytes()
    }

    /// Fails a call, or one payment of it, with any error.
    fn deny(&mut self, outcome: &mut Value) {
        let kind = ErrorKind::ALL[self.rng.below(ErrorKind::ALL.len())];
        let error = RpcError::new(kind, "this is a lie").retryable(self.rng.below(3) == 0);
        match outcome.pointer_mut("/Ok/outcomes/0").filter(|_| self.rng.below(2) == 0) {
            Some(item) => *item = json!(SubmitOutcome::from(Err::<Submitted, _>(error))),
            None => *outcome = json!({ "Err": error }),
        }
    }

    /// Changes one value, at any depth.
    fn alter_json(&mut self, value: &mut Value) {
        const STAGES: [&str; 6] = ["received", "final", "credited", "proven", "void", "rejected"];
        match value {
            Value::Object(fields) if !fields.is_empty() => {
                let at = self.rng.below(fields.len());
                self.alter_json(fields.values_mut().nth(at).unwrap());
            }
            Value::Array(items) if items.is_empty() || self.rng.below(4) == 0 => {
                self.disorder(items)
            }
            Value::Array(items) => {
                let at = self.rng.below(items.len());
                self.alter_json(&mut items[at]);
            }
            Value::String(text) => match (text.parse(), hex::decode(&text)) {
                (Ok(mut number), _) => {
                    self.shift(&mut number);
                    *text = number.to_string();
                }
                (_, Ok(mut bytes)) => {
                    self.garble(&mut bytes);
                    *text = hex::encode(bytes);
                }
                _ => STAGES[self.rng.below(STAGES.len())].clone_into(text),
            },
            Value::Bool(flag) => *flag ^= true,
            _ => *value = self.rng.below(300).into(),
        }
    }

    fn shift(&mut self, number: &mut u64) {
        let near = [1, -1, 70, -70].map(|by| number.saturating_add_signed(by));
        *number = [near[0], near[1], near[2], near[3], 0, u64::MAX][self.rng.below(6)];
    }

    /// Drops, repeats or moves an item, or drops all from it on.
    fn disorder<T: Clone>(&mut self, items: &mut Vec<T>) {
        let at = self.rng.below(items.len());
        match self.rng.below(4) {
            _ if items.is_empty() => {}
            0 => drop(items.remove(at)),
            1 => items.insert(at, items[at].clone()),
            2 => items.swap(0, at),
            _ => items.truncate(at),
        }
    }

    fn garble(&mut self, bytes: &mut Vec<u8>) {
        let at = self.rng.below(bytes.len());
        if bytes.is_empty() || self.rng.below(8) == 0 {
            bytes.truncate(at);
        } else {
            bytes[at] ^= 1 << self.rng.below(8);
        }
    }
}
