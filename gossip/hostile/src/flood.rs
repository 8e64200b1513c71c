//! Runs attacks at a given rate and counts their results.

use std::{
    collections::{BTreeMap, VecDeque},
    io,
    iter::Sum,
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

use serde::{Deserialize, Serialize};
use smt_gossip::PeerAddr;
use tokio::{io::AsyncWriteExt as _, net::TcpStream, time::timeout};

use crate::{
    Hostile,
    attacks::{Attack, Ground},
    line::{Line, socket},
};

/// Wait before it connects again.
const AGAIN: Duration = Duration::from_millis(10);
/// Longest that one write or one connection may take.
const PATIENCE: Duration = Duration::from_secs(1);
/// Pieces written in one go.
const TOGETHER: u32 = 64;
/// Bytes after which no further piece joins them.
const TOGETHER_BYTES: usize = 64 << 10;
/// Silent sockets held open.
const HELD: usize = 256;

/// What was sent, and what the victim did.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Frames, or pieces of whatever else an attack sends.
    pub frames: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Connections that were opened.
    pub connections: u64,
    /// Connections that were refused.
    pub refused: u64,
    /// Connections and streams that the victim has ended.
    pub ended: u64,
}

impl Sum for Tally {
    fn sum<I: Iterator<Item = Tally>>(all: I) -> Tally {
        all.fold(Tally::default(), |sum, more| Tally {
            frames: sum.frames.saturating_add(more.frames),
            bytes: sum.bytes.saturating_add(more.bytes),
            connections: sum.connections.saturating_add(more.connections),
            refused: sum.refused.saturating_add(more.refused),
            ended: sum.ended.saturating_add(more.ended),
        })
    }
}

fn add(sum: &mut u64, more: usize) {
    *sum = sum.saturating_add(u64::try_from(more).unwrap_or(u64::MAX));
}

/// Limits the rate of frames. Lost time is not made up for.
#[derive(Debug)]
struct Pace {
    rate: f64,
    last: Instant,
    due: f64,
}

impl Pace {
    /// Frames that are due now, at most a tenth of a second's.
    fn due(&mut self) -> f64 {
        let now = Instant::now();
        let passed = now.saturating_duration_since(self.last).as_secs_f64();
        self.last = now;
        self.due = (self.due + passed * self.rate).min((self.rate / 10.0).max(100.0));
        self.due
    }

    /// Waits until a piece of this weight is due; false if it is over before.
    async fn next(&mut self, attack: &Attack, is_over: &impl Fn() -> bool) -> bool {
        while !is_over() {
            if self.due() >= f64::from(attack.weight) {
                return true;
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        false
    }
}

impl Hostile {
    /// Attacks `victims` in turn, each with all of `attacks`, `turn` long each, at `rate` frames a
    /// second in all, until `stop`.
    pub async fn flood(
        &self,
        victims: &[PeerAddr],
        attacks: &[&'static Attack],
        rate: f64,
        turn: Duration,
        stop: &AtomicBool,
    ) -> BTreeMap<&'static str, Tally> {
        let mut tallies = BTreeMap::new();
        let mut pace = Pace { rate, last: Instant::now(), due: 0.0 };
        let turns =
            victims.iter().flat_map(|victim| attacks.iter().map(move |attack| (victim, *attack)));
        for (victim, attack) in turns.cycle() {
            if stop.load(Ordering::Relaxed) {
                break;
            }
            let tally = tallies.entry(attack.name).or_default();
            let end = Instant::now().checked_add(turn);
            let is_over =
                || stop.load(Ordering::Relaxed) || end.is_none_or(|end| Instant::now() >= end);
            if attack.ground == Ground::Socket {
                self.knock(attack, victim, &mut pace, &is_over, tally).await;
            } else {
                self.attack(attack, victim, &mut pace, &is_over, tally).await;
            }
        }
        tallies
    }

    /// Opens sockets and sends the beginning of a handshake.
    async fn knock(
        &self,
        attack: &Attack,
        victim: &PeerAddr,
        pace: &mut Pace,
        is_over: &impl Fn() -> bool,
        tally: &mut Tally,
    ) {
        let mut held = VecDeque::new();
        while pace.next(attack, is_over).await {
            pace.due -= f64::from(attack.weight);
            let bytes = (attack.piece)(&self.material, 0);
            let knock = async {
                let mut socket = TcpStream::connect(socket(&victim.addr)?).await?;
                socket.write_all(&bytes).await?;
                io::Result::Ok(socket)
            };
            match timeout(PATIENCE, knock).await {
                Ok(Ok(socket)) => {
                    add(&mut tally.connections, 1);
                    add(&mut tally.frames, 1);
                    add(&mut tally.bytes, bytes.len());
                    held.push_back(socket);
                    if held.len() > HELD {
                        held.pop_front();
                    }
                }
                _ => add(&mut tally.refused, 1),
            }
        }
    }

    /// Sends frames, and connects again whenever the victim closes the connection.
    async fn attack(
        &self,
        attack: &Attack,
        victim: &PeerAddr,
        pace: &mut Pace,
        is_over: &impl Fn() -> bool,
        tally: &mut Tally,
    ) {
        let mut open: Option<(Line, u32)> = None;
        while pace.next(attack, is_over).await {
            let Some((line, n)) = &mut open else {
                match timeout(PATIENCE, Line::open(self, victim, attack.deaf)).await {
                    Ok(Ok(line)) => {
                        add(&mut tally.connections, 1);
                        open = Some((line, 0));
                    }
                    _ => {
                        add(&mut tally.refused, 1);
                        tokio::time::sleep(AGAIN).await;
                    }
                }
                continue;
            };
            let sent = timeout(PATIENCE, self.send(attack, line, n, pace, tally)).await;
            if line.has_ended() || !matches!(sent, Ok(Ok(()))) {
                add(&mut tally.ended, 1);
                open = None;
                tokio::time::sleep(AGAIN).await;
            }
        }
    }

    /// The pieces that are due, a few at a time.
    async fn send(
        &self,
        attack: &Attack,
        line: &mut Line,
        n: &mut u32,
        pace: &mut Pace,
        tally: &mut Tally,
    ) -> io::Result<()> {
        let protocol = match attack.ground {
            Ground::Gossip => Some("gossip/1.1.0"),
            Ground::Messages => Some("messages"),
            Ground::Socket | Ground::Yamux => None,
        };
        if let Some(protocol) = protocol.filter(|_| !line.has_stream()) {
            if *n > 0 {
                add(&mut tally.ended, 1);
                tokio::time::sleep(AGAIN).await;
            }
            line.begin(&format!("{}/{protocol}", self.network.prefix())).await?;
        }
        let (mut together, mut frames) = (Vec::new(), 0usize);
        for _ in 0..TOGETHER {
            if pace.due < f64::from(attack.weight) || together.len() > TOGETHER_BYTES {
                break;
            }
            if protocol.is_some() {
                let piece = attack.on_stream(&self.material, *n);
                if !line.say(&piece).await? {
                    tokio::time::sleep(Duration::from_millis(1)).await;
                    break;
                }
                add(&mut tally.bytes, piece.len());
                add(&mut tally.frames, 1);
            } else {
                together.extend((attack.piece)(&self.material, *n));
                frames = frames.saturating_add(1);
            }
            *n = n.wrapping_add(1);
            pace.due -= f64::from(attack.weight);
        }
        if !together.is_empty() {
            line.write(&together).await?;
            add(&mut tally.bytes, together.len());
            add(&mut tally.frames, frames);
        }
        Ok(())
    }
}
