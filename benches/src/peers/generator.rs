//! The load generator: one thread, and for each client one TCP connection with at most one open
//! request.
//!
//! It shares the cores with the servers, so it has no async runtime and builds its requests before
//! the measurement.

use std::collections::VecDeque;
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::os::fd::AsRawFd as _;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};
use rayon::prelude::*;
use rustix::event::{PollFd, PollFlags};

use super::system::{Event, Output, Protocol, TIMEOUT};
use crate::load::schedule::to_u64;

/// Handshakes in progress, few enough for every server's listen queue.
const HANDSHAKES_MAX: usize = 64;

/// A request that has succeeded. Times are seconds since the start of its phase.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Call {
    pub(super) sent: f64,
    pub(super) answered: f64,
    pub(super) number: u64,
    pub(super) version: u64,
}

/// What has happened in one phase of load.
#[derive(Debug, Default)]
pub(super) struct Phase {
    /// In the order of their answers.
    pub(super) calls: Vec<Call>,
    /// Each watcher's deliveries: version and time.
    pub(super) deliveries: Vec<Vec<(u64, f64)>>,
    pub(super) seconds: f64,
    pub(super) retries: u32,
    /// Requests that had to be built during the phase.
    pub(super) built_late: u32,
}

struct Connection {
    stream: TcpStream,
    protocol: Box<dyn Protocol>,
    input: Vec<u8>,
    /// Requests in order. An open one stays in front until it is answered.
    requests: VecDeque<Vec<u8>>,
    sent: f64,
    answers: u32,
    /// The version of a watcher's last delivery.
    version: u64,
    deliveries: Vec<(u64, f64)>,
}

impl Connection {
    fn send(&mut self) -> Result<()> {
        Ok(self.stream.write_all(self.requests.front().context("no request is open")?)?)
    }

    fn receive(&mut self, buffer: &mut [u8], output: &mut Output) -> Result<()> {
        loop {
            let length = match self.stream.read(buffer) {
                Ok(0) => bail!("the server has closed a connection"),
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                other => other?,
            };
            self.input.extend_from_slice(buffer.get(..length).unwrap_or_default());
            if length < buffer.len() {
                break;
            }
        }
        let mut rest = self.input.as_slice();
        while let Some(after) = self.protocol.receive(rest, output)? {
            rest = after;
        }
        self.input.drain(..self.input.len().saturating_sub(rest.len()));
        Ok(self.stream.write_all(&std::mem::take(&mut output.reply))?)
    }
}

/// The connections of one row of the table.
pub(super) struct Generator {
    poll: Poll,
    readable: Events,
    buffer: Vec<u8>,
    /// First the clients, then the watchers.
    connections: Vec<Connection>,
    clients: usize,
    handshakes: usize,
    /// Clients without an open request.
    idle: VecDeque<usize>,
    start: Instant,
    phase: Phase,
}

impl Generator {
    /// Connects the clients to `ports` in turn.
    pub(super) fn new(clients: Vec<Box<dyn Protocol>>, ports: &[u16]) -> Result<Generator> {
        let mut generator = Generator {
            poll: Poll::new()?,
            readable: Events::with_capacity(256),
            buffer: vec![0; 64 << 10],
            connections: Vec::new(),
            clients: clients.len(),
            handshakes: 0,
            idle: (0..clients.len()).collect(),
            start: Instant::now(),
            phase: Phase::default(),
        };
        generator.connect(clients, ports)?;
        Ok(generator)
    }

    /// Adds connections and waits until they are ready. Those beyond the clients only watch.
    pub(super) fn connect(
        &mut self,
        protocols: Vec<Box<dyn Protocol>>,
        ports: &[u16],
    ) -> Result<()> {
        for (mut protocol, port) in protocols.into_iter().zip(ports.iter().cycle()) {
            let mut stream =
                TcpStream::connect((Ipv4Addr::LOCALHOST, *port)).context("connecting")?;
            stream.set_nodelay(true)?;
            stream.write_all(&protocol.greeting()?)?;
            stream.set_nonblocking(true)?;
            let token = Token(self.connections.len());
            self.poll.registry().register(
                &mut SourceFd(&stream.as_raw_fd()),
                token,
                Interest::READABLE,
            )?;
            let (input, requests, deliveries) = Default::default();
            self.connections.push(Connection {
                stream,
                protocol,
                input,
                requests,
                sent: 0.0,
                answers: 0,
                version: 0,
                deliveries,
            });
            self.handshakes = self.handshakes.saturating_add(1);
            self.wait_for("a handshake", |this| this.handshakes < HANDSHAKES_MAX)?;
        }
        self.wait_for("a handshake", |this| this.handshakes == 0)
    }

    /// Builds `factor` times as many requests as each client has sent so far, and some more.
    pub(super) fn prepare(&mut self, factor: f64) -> Result<()> {
        self.connections.par_iter_mut().take(self.clients).try_for_each(|client| {
            for _ in 0..to_u64((f64::from(client.answers) + 2.0) * factor) {
                client.requests.push_back(client.protocol.request()?);
            }
            Ok(())
        })
    }

    /// Sends one request and waits for its answer.
    pub(super) fn call(&mut self) -> Result<Call> {
        self.send(self.now())?;
        self.wait_for("an answer", |this| this.idle.len() == this.clients)?;
        self.phase.calls.pop().context("no answer")
    }

    /// Sends `rate` requests a second, or without a rate as many as are answered. Then waits for
    /// all answers and, if the writes are `watched`, until each watcher has the last one.
    pub(super) fn run(&mut self, rate: Option<f64>, seconds: f64, watched: bool) -> Result<Phase> {
        (self.start, self.phase) = (Instant::now(), Phase::default());
        let (mut count, mut starved) = (0.0, false);
        loop {
            let now = self.now();
            let due = rate.map_or(now, |rate| count / rate);
            if now >= seconds && count > 0.0 {
                break;
            } else if self.idle.is_empty() {
                self.wait_for("an answer", |this| !this.idle.is_empty())?;
                starved = true;
            } else if due > now {
                starved = false;
                self.sleep(due.min(seconds) - now)?;
            } else {
                // A request that has waited for a free client counts from its scheduled time, so
                // that a stall cannot hide.
                self.send(if starved { due } else { now })?;
                count += 1.0;
            }
        }
        self.wait_for("an answer", |this| this.idle.len() == this.clients)?;
        if let Some(last) =
            self.phase.calls.iter().map(|call| call.version).max().filter(|_| watched)
        {
            for index in self.clients..self.connections.len() {
                let has_last = |this: &Self| {
                    this.connections.get(index).is_some_and(|watcher| watcher.version >= last)
                };
                self.wait_for("the last write to reach every watcher", has_last)?;
            }
        }
        let watchers = self.connections.iter_mut().skip(self.clients);
        let deliveries = watchers.map(|watcher| std::mem::take(&mut watcher.deliveries)).collect();
        Ok(Phase { deliveries, seconds: self.now(), ..std::mem::take(&mut self.phase) })
    }

    /// Runs the final check of each connection.
    pub(super) fn check(&self) -> Result<()> {
        self.connections.iter().try_for_each(|connection| connection.protocol.check())
    }

    fn now(&self) -> f64 {
        self.start.elapsed().as_secs_f64()
    }

    fn send(&mut self, sent: f64) -> Result<()> {
        let client = self
            .idle
            .pop_front()
            .and_then(|index| self.connections.get_mut(index))
            .context("no idle client")?;
        if client.requests.is_empty() {
            client.requests.push_back(client.protocol.request()?);
            self.phase.built_late = self.phase.built_late.saturating_add(1);
        }
        client.sent = sent;
        client.send()
    }

    fn wait_for(&mut self, what: &str, done: impl Fn(&Self) -> bool) -> Result<()> {
        let start = Instant::now();
        while !done(self) {
            ensure!(start.elapsed() < TIMEOUT, "timed out waiting for {what}");
            self.receive(Duration::from_secs(1))?;
        }
        Ok(())
    }

    /// Like `receive`, whose timeout is rounded up to whole milliseconds and so too coarse for a
    /// schedule.
    fn sleep(&mut self, seconds: f64) -> Result<()> {
        let timeout = Duration::from_secs_f64(seconds).try_into()?;
        let mut all = [PollFd::new(self.poll.registry(), PollFlags::IN)];
        if rustix::io::retry_on_intr(|| rustix::event::poll(&mut all, Some(&timeout)))? > 0 {
            self.receive(Duration::ZERO)?;
        }
        Ok(())
    }

    /// Waits until bytes arrive, and handles them.
    fn receive(&mut self, timeout: Duration) -> Result<()> {
        match self.poll.poll(&mut self.readable, Some(timeout)) {
            Err(error) if error.kind() == ErrorKind::Interrupted => return Ok(()),
            other => other?,
        }
        let mut output = Output::default();
        for Token(index) in self.readable.iter().map(mio::event::Event::token) {
            let connection = self.connections.get_mut(index).context("no such connection")?;
            connection.receive(&mut self.buffer, &mut output)?;
            let now = self.start.elapsed().as_secs_f64();
            for event in output.events.drain(..) {
                match event {
                    Event::Ready => self.handshakes = self.handshakes.saturating_sub(1),
                    Event::Answer { number, version } => {
                        connection.requests.pop_front().context("an answer without a request")?;
                        connection.answers = connection.answers.saturating_add(1);
                        self.phase.calls.push(Call {
                            sent: connection.sent,
                            answered: now,
                            number,
                            version,
                        });
                        self.idle.push_back(index);
                    }
                    Event::Retry => {
                        self.phase.retries = self.phase.retries.saturating_add(1);
                        connection.send()?;
                    }
                    Event::Delivery { version } => {
                        ensure!(
                            version >= connection.version,
                            "a watcher has gone back to version {version}"
                        );
                        connection.version = version;
                        connection.deliveries.push((version, now));
                    }
                }
            }
        }
        Ok(())
    }
}
