//! The router between network namespaces: `smt-bench route`, which `benches/shaper` starts with a
//! TUN device of each.
//!
//! [`Router`] decides what happens to a packet and when; [`run`] moves bytes. Every link (an
//! ordered pair of nodes) draws from a generator of its own, seeded by `--seed` and the pair: one
//! draw for loss and one for delay per packet, in order of arrival. So the n-th packet of a link
//! meets the same fate in every run; which packet is the n-th is up to the programs and the
//! machine. Packets of a link stay in order, since a link is a wire and not a network.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::io::Write as _;
use std::os::fd::{FromRawFd, OwnedFd, RawFd};
use std::str::FromStr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Args;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use serde::Serialize;

/// Last byte of the address outside all namespaces, 10.77.0.254.
const OUTSIDE: u8 = 254;
/// Packets taken from one device before the others get a turn.
const BURST: usize = 64;
/// Packets that come within this part of the delay between nodes are taken together: each waking of
/// the router is time that the nodes do not have, where they share its processors.
const TOGETHER: f64 = 1.0 / 40.0;
/// Longest packet of IPv4.
const PACKET_MAX: usize = 65_535;

/// Carries packets between devices until standard input ends; then prints counts.
#[derive(Clone, Debug, Args)]
pub struct Options {
    /// The last byte of each node's address, and the descriptor of its device, which this process
    /// has inherited.
    #[arg(long, value_name = "BYTE=FD,…", value_delimiter = ',', required = true)]
    devices: Vec<Device>,
    /// One way, between nodes, milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 0.0)]
    delay_ms: f64,
    /// Uniform, added to the delay, milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 0.0)]
    jitter_ms: f64,
    /// Share of packets lost between nodes.
    #[arg(long, value_name = "SHARE", default_value_t = 0.0)]
    loss: f64,
    /// One way, between the outside and a node, milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 0.0)]
    client_delay_ms: f64,
    /// From second FROM to second TO the NODES (0,2) hear only one another; may be given again.
    #[arg(long, value_name = "FROM:TO:NODES")]
    cut: Vec<Cut>,
    /// Of loss and jitter.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Bytes under way in all; more are dropped.
    #[arg(long, value_name = "N", default_value_t = 64)]
    queue_mib: usize,
}

/// A node's device.
#[derive(Clone, Copy, Debug)]
struct Device {
    node: u8,
    descriptor: RawFd,
}

impl FromStr for Device {
    type Err = String;

    fn from_str(text: &str) -> Result<Device, String> {
        let parts = text
            .split_once('=')
            .and_then(|(node, fd)| Some((node.parse().ok()?, fd.parse().ok()?)));
        let (node, descriptor) = parts.filter(|(_, fd)| *fd > 2).ok_or("a device is BYTE=FD")?;
        Ok(Device { node, descriptor })
    }
}

/// A partition for a while. Nodes are counted from 0, their addresses from 1.
#[derive(Clone, Debug, PartialEq)]
struct Cut {
    from_s: f64,
    to_s: f64,
    nodes: BTreeSet<u8>,
}

impl FromStr for Cut {
    type Err = String;

    fn from_str(text: &str) -> Result<Cut, String> {
        let mut parts = text.splitn(3, ':');
        let mut seconds = || parts.next()?.parse().ok();
        let (from_s, to_s) = (seconds(), seconds());
        let nodes =
            parts.next().and_then(|nodes| nodes.split(',').map(|node| node.parse().ok()).collect());
        match (from_s, to_s, nodes) {
            (Some(from_s), Some(to_s), Some(nodes)) => Ok(Cut { from_s, to_s, nodes }),
            _ => Err("a cut is FROM:TO:NODES, for example 10:15:0,2".to_owned()),
        }
    }
}

/// What became of all packets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Counts {
    delivered: u64,
    lost: u64,
    cut: u64,
    /// Dropped for want of room here.
    queue_full: u64,
    /// Dropped for want of room at the target.
    device_full: u64,
    /// Without a target here. The kernel sends some of these itself, in IPv6.
    foreign: u64,
}

fn count(counter: &mut u64) {
    *counter = counter.saturating_add(1);
}

/// One direction between two nodes.
#[derive(Debug)]
struct Link {
    random: ChaCha8Rng,
    loss: f64,
    delay_s: f64,
    jitter_s: f64,
    /// When the last packet arrives.
    last: Duration,
}

impl Link {
    /// When a packet that comes `now` arrives; `None` if it is lost.
    fn due(&mut self, now: Duration) -> Option<Duration> {
        // From 0 to below 1.
        let mut draw = || f64::from(self.random.next_u32()) / 4_294_967_296.0;
        let (lost, late) = (draw(), draw());
        if lost < self.loss {
            return None;
        }
        let delay =
            Duration::try_from_secs_f64(self.delay_s + self.jitter_s * late).unwrap_or_default();
        self.last = self.last.max(now.saturating_add(delay));
        Some(self.last)
    }
}

/// When a packet is due, its number in order of arrival, for whom it is, and its bytes.
type Parcel = (Reverse<(Duration, u64)>, u8, Box<[u8]>);

/// Packets under way. Time is since the start.
#[derive(Debug)]
struct Router {
    links: BTreeMap<(u8, u8), Link>,
    cuts: Vec<Cut>,
    under_way: BinaryHeap<Parcel>,
    number: u64,
    bytes: usize,
    bytes_max: usize,
    counts: Counts,
}

impl Router {
    fn new(options: &Options) -> Router {
        let nodes = || options.devices.iter().map(|device| device.node);
        let pairs = nodes()
            .flat_map(|from| nodes().filter(move |to| *to != from).map(move |to| (from, to)));
        let link = |(from, to): (u8, u8)| {
            let is_outside = from == OUTSIDE || to == OUTSIDE;
            let seed =
                options.seed.rotate_left(16) ^ u64::from(from).rotate_left(8) ^ u64::from(to);
            let between_nodes = |value: f64| if is_outside { 0.0 } else { value };
            let link = Link {
                random: ChaCha8Rng::seed_from_u64(seed),
                loss: between_nodes(options.loss),
                delay_s: if is_outside { options.client_delay_ms } else { options.delay_ms } / 1e3,
                jitter_s: between_nodes(options.jitter_ms) / 1e3,
                last: Duration::ZERO,
            };
            ((from, to), link)
        };
        Router {
            links: pairs.map(link).collect(),
            cuts: options.cut.clone(),
            under_way: BinaryHeap::new(),
            number: 0,
            bytes: 0,
            bytes_max: options.queue_mib.saturating_mul(1 << 20),
            counts: Counts::default(),
        }
    }

    /// Whether a partition separates two nodes. The outside reaches all of them.
    fn is_cut(&self, from: u8, to: u8, now: Duration) -> bool {
        let now = now.as_secs_f64();
        let of = |cut: &Cut, node: u8| cut.nodes.contains(&node.wrapping_sub(1));
        let parts = |cut: &Cut| cut.from_s <= now && now < cut.to_s && of(cut, from) != of(cut, to);
        from != OUTSIDE && to != OUTSIDE && self.cuts.iter().any(parts)
    }

    /// Takes what `from` has sent.
    fn take(&mut self, now: Duration, from: u8, packet: &[u8]) {
        let to = match packet {
            [version, rest @ ..] if version >> 4 == 4 => match rest.get(15..19) {
                Some(&[10, 77, 0, to]) => Some(to),
                _ => None,
            },
            _ => None,
        };
        let Some((to, link)) = to.and_then(|to| Some((to, self.links.get_mut(&(from, to))?)))
        else {
            return count(&mut self.counts.foreign);
        };
        let Some(due) = link.due(now) else { return count(&mut self.counts.lost) };
        if self.is_cut(from, to, now) {
            return count(&mut self.counts.cut);
        }
        let bytes = self.bytes.saturating_add(packet.len());
        if bytes > self.bytes_max {
            return count(&mut self.counts.queue_full);
        }
        self.bytes = bytes;
        self.number = self.number.saturating_add(1);
        self.under_way.push((Reverse((due, self.number)), to, packet.into()));
    }

    /// When the next packet is due.
    fn next(&self) -> Option<Duration> {
        self.under_way.peek().map(|(Reverse((due, _)), ..)| *due)
    }

    /// A packet that is due, and for whom.
    fn give(&mut self, now: Duration) -> Option<(u8, Box<[u8]>)> {
        if self.next()? > now {
            return None;
        }
        let (_, to, packet) = self.under_way.pop()?;
        self.bytes = self.bytes.saturating_sub(packet.len());
        Some((to, packet))
    }
}

/// Runs until standard input ends. Says `ready` first.
///
/// # Errors
/// Nonsense on the command line; a device that is none.
pub fn run(options: &Options) -> Result<Counts> {
    let times = [options.delay_ms, options.jitter_ms, options.client_delay_ms];
    ensure!(
        times.iter().all(|ms| (0.0..=60_000.0).contains(ms)) && (0.0..=1.0).contains(&options.loss),
        "delays are 0 to 60000 ms, a loss is 0 to 1"
    );
    let open = |device: &Device| {
        #[allow(
            unsafe_code,
            reason = "benches/shaper has opened them for this process, which uses each once"
        )]
        // SAFETY: numbers above 2 that nothing here has opened; should one be closed, every use of
        // it fails.
        let descriptor = unsafe { OwnedFd::from_raw_fd(device.descriptor) };
        (device.node, descriptor)
    };
    let devices: BTreeMap<u8, OwnedFd> = options.devices.iter().map(open).collect();
    let mut router = Router::new(options);
    println!("ready");
    std::io::stdout().flush()?;

    let (start, stdin) = (Instant::now(), std::io::stdin());
    let mut buffer = vec![0; PACKET_MAX];
    let pause = Duration::try_from_secs_f64(options.delay_ms / 1e3 * TOGETHER).unwrap_or_default();
    let mut looked = start;
    let mut waiting = vec![PollFd::new(&stdin, PollFlags::IN)];
    waiting.extend(devices.values().map(|device| PollFd::new(device, PollFlags::IN)));
    loop {
        std::thread::sleep(pause.saturating_sub(looked.elapsed()));
        let wait = router.next().map(|due| due.saturating_sub(start.elapsed()));
        let wait = wait.map(Timespec::try_from).transpose().context("a delay")?;
        match poll(&mut waiting, wait.as_ref()) {
            Ok(_) | Err(Errno::INTR) => {}
            Err(error) => return Err(error).context("waiting for packets"),
        }
        looked = Instant::now();
        let mut heard = waiting.iter().map(|one| !one.revents().is_empty());
        // Only its end can be read.
        if heard.next() == Some(true) {
            return Ok(router.counts);
        }
        for ((node, device), _) in devices.iter().zip(heard).filter(|(_, heard)| *heard) {
            for _ in 0..BURST {
                match rustix::io::read(device, &mut buffer) {
                    Ok(length) => router.take(
                        start.elapsed(),
                        *node,
                        buffer.get(..length).unwrap_or_default(),
                    ),
                    Err(Errno::AGAIN) => break,
                    Err(error) => {
                        return Err(error).with_context(|| format!("reading the device of {node}"));
                    }
                }
            }
        }
        while let Some((to, packet)) = router.give(start.elapsed()) {
            let written = devices.get(&to).map(|device| rustix::io::write(device, &packet));
            count(match written {
                Some(Ok(_)) => &mut router.counts.delivered,
                _ => &mut router.counts.device_full,
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        options: Options,
    }

    fn router(flags: &str) -> Router {
        let words = ["route", "--devices", "1=10,2=11,3=12,254=13"]
            .into_iter()
            .chain(flags.split_whitespace());
        Router::new(&Line::parse_from(words).options)
    }

    fn packet(to: u8, number: u8) -> Vec<u8> {
        let mut packet = vec![0; 21];
        packet[0] = 0x45;
        packet[16..20].copy_from_slice(&[10, 77, 0, to]);
        packet[20] = number;
        packet
    }

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[test]
    fn packets_come_late_and_in_order() {
        let mut router = router("--delay-ms 20 --jitter-ms 10");
        for number in 0..50 {
            router.take(ms(u64::from(number)), 1, &packet(2, number));
        }
        assert_eq!(router.give(ms(19)), None);
        let all: Vec<u8> = std::iter::from_fn(|| router.give(ms(100)))
            .map(|(to, packet)| packet[20] * to / 2)
            .collect();
        assert_eq!(all, (0..50).collect::<Vec<_>>());
        assert_eq!((router.bytes, router.next()), (0, None));
        router.take(ms(200), 254, &packet(3, 0));
        assert!(router.give(ms(200)).is_some(), "the outside is near");
    }

    #[test]
    fn losses_follow_from_the_seed_and_are_as_many_as_asked_for() {
        let fate = |flags: &str| {
            let mut router = router(flags);
            let arrives = |number: u32| {
                router.take(ms(u64::from(number)), 1, &packet(2, 0));
                router.give(ms(u64::from(number))).is_some()
            };
            (0..10_000).map(arrives).collect::<Vec<bool>>()
        };
        let fates = fate("--loss 0.1");
        let lost = fates.iter().filter(|arrives| !**arrives).count();
        assert!((900..1_100).contains(&lost), "{lost}");
        assert_eq!(fates, fate("--loss 0.1 --seed 1"));
        assert_ne!(fates, fate("--loss 0.1 --seed 2"));
    }

    #[test]
    fn a_partition_is_between_its_nodes_and_others_for_its_time() {
        let mut router = router("--cut 1:2:0,1");
        for (at, from, to, arrives) in [
            (999, 1, 3, true),
            (1_000, 1, 3, false),
            (1_000, 3, 2, false),
            (1_500, 1, 2, true),
            (1_500, 254, 1, true),
            (2_000, 1, 3, true),
        ] {
            router.take(ms(at), from, &packet(to, 0));
            assert_eq!(router.give(ms(at)).is_some(), arrives, "{from} to {to} at {at} ms");
        }
        assert_eq!(router.counts.cut, 2);
    }

    #[test]
    fn what_is_for_nobody_or_too_much_is_dropped() {
        let mut router = router("--delay-ms 1 --queue-mib 1");
        for stray in [packet(9, 0), packet(1, 0), vec![], vec![0x45; 19], vec![0x60; 40]] {
            router.take(ms(0), 1, &stray);
        }
        assert_eq!((router.counts.foreign, router.next()), (5, None));
        let mut long = packet(2, 0);
        long.resize(1 << 19, 0);
        (0..3).for_each(|_| router.take(ms(0), 1, &long));
        assert_eq!((router.counts.queue_full, router.under_way.len()), (1, 2));
    }

    #[test]
    fn flags_say_what_is_wrong() {
        assert!("10:15:0,2".parse::<Cut>().is_ok());
        for cut in ["", "1:2", "1:2:", "a:2:0", "1:2:0,x"] {
            assert!(cut.parse::<Cut>().is_err(), "{cut}");
        }
        for device in ["", "1", "1=", "1=2", "300=4", "1=x"] {
            assert!(device.parse::<Device>().is_err(), "{device}");
        }
    }
}
