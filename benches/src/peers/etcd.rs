//! Three members of etcd, and as much of gRPC over HTTP/2 (RFC 9113) as `Put`, `Range` and `Watch`
//! need.
//!
//! Field numbers are those of etcd's `rpc.proto` and `kv.proto`. The store's revision serves as a
//! write's number and version.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use smt_base::clock::Clock;
use smt_harness::{Process, eventually, output, ports, probe};

use super::system::{Cluster, Event, Output, Protocol, Role, TEXT, TIMEOUT};

pub(super) struct Etcd {
    /// Each with its port for clients.
    members: Vec<(Process, u16)>,
}

impl Etcd {
    pub(super) fn start(dir: &Path) -> Result<Etcd> {
        let url = |port: u16| format!("http://127.0.0.1:{port}");
        let peers = [ports::reserve(1)?, ports::reserve(1)?, ports::reserve(1)?];
        let all = peers.map(|peer| format!("{peer}={}", url(peer))).join(",");
        let start = |peer: u16| {
            let (port, mut command) = (ports::reserve(1)?, Command::new("etcd"));
            command.current_dir(dir).args(["--name", &peer.to_string(), "--initial-cluster", &all]);
            command.args([
                "--listen-peer-urls",
                &url(peer),
                "--initial-advertise-peer-urls",
                &url(peer),
            ]);
            command.args([
                "--listen-client-urls",
                &url(port),
                "--advertise-client-urls",
                &url(port),
            ]);
            Ok((Process::spawn("etcd", command, None)?, port))
        };
        let mut etcd = Etcd { members: peers.into_iter().map(start).collect::<Result<_>>()? };
        eventually("etcd has a leader", TIMEOUT, || {
            etcd.members.iter_mut().try_for_each(|(member, _)| member.check_running())?;
            etcd.ports()
        })?;
        Ok(etcd)
    }
}

impl Cluster for Etcd {
    fn describe(&self) -> Result<String> {
        Ok(output(Command::new("etcd").arg("--version"))?.lines().take(1).collect())
    }

    fn pids(&self) -> Result<Vec<u32>> {
        Ok(self.members.iter().map(|(member, _)| member.pid()).collect())
    }

    fn ports(&self) -> Result<Vec<u16>> {
        let mut ports: Vec<u16> = self.members.iter().map(|(_, port)| *port).collect();
        let mut leader = None;
        for (index, port) in ports.iter().enumerate() {
            let (_, chunked) = probe::get(&format!("127.0.0.1:{port}"), "/metrics")?;
            let metrics: String = chunked.split("\r\n").skip(1).step_by(2).collect();
            leader = leader.or(metrics.contains("\netcd_server_is_leader 1").then_some(index));
        }
        ports.rotate_left(leader.context("etcd has no leader")?);
        Ok(ports)
    }

    fn clients(&self, role: Role, count: u32) -> Result<Vec<Box<dyn Protocol>>> {
        let epoch = Clock::start().now();
        let client =
            |index| Grpc { role, epoch, index, stream: 1, data: Vec::new(), revision: None };
        Ok((0..count).map(|index| Box::new(client(index)) as _).collect())
    }
}

const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;

const ACK: u8 = 1;
const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;

struct Grpc {
    role: Role,
    /// With `index` and `stream`, it makes the keys of appended messages unique and ascending.
    epoch: u64,
    index: u32,
    /// The id of the next stream.
    stream: u32,
    /// The beginning of a message that continues in the next frame.
    data: Vec<u8>,
    /// The answer to the open call, until its trailers arrive.
    revision: Option<u64>,
}

impl Grpc {
    /// As with real clients, the first call adds its headers to the HPACK table and later ones
    /// refer to them.
    fn call(&mut self, method: &str, message: &[u8]) -> Result<Vec<u8>> {
        // POST, http
        let mut headers = vec![0x83, 0x86];
        if self.stream == 1 {
            // :path, :authority, content-type, te
            let path = format!("/etcdserverpb.{method}");
            let names: [&[u8]; 4] = [b"\x44", b"\x41", b"\x5f", b"\x40\x02te"];
            for (name, value) in
                names.into_iter().zip([&path, "localhost", "application/grpc", "trailers"])
            {
                headers.extend(prefixed(name, value.as_bytes())?);
            }
        } else {
            headers.extend([0xc1, 0xc0, 0xbf, 0xbe]);
        }
        let data = [&[0][..], &u32::try_from(message.len())?.to_be_bytes(), message].concat();
        let (stream, end) = (self.stream, if self.role.watches() { 0 } else { END_STREAM });
        self.stream = stream.saturating_add(2);
        Ok([frame(HEADERS, END_HEADERS, stream, &headers)?, frame(DATA, end, stream, &data)?]
            .concat())
    }

    fn take_message(&mut self) -> Option<Vec<u8>> {
        let (&[_compressed, length @ ..], rest) = self.data.split_first_chunk::<5>()?;
        let (message, rest) =
            rest.split_at_checked(usize::try_from(u32::from_be_bytes(length)).ok()?)?;
        let message = message.to_vec();
        self.data = rest.to_vec();
        Some(message)
    }

    fn handle(&mut self, message: &[u8], events: &mut Vec<Event>) -> Result<()> {
        // Field 3 is the revision both in a response's header and in a key-value pair.
        let revision =
            |message, field| varint(&mut fields(fields(message, field).next()?, 3).next()?);
        if self.role.watches() {
            events.extend(fields(message, 3).map(|_created| Event::Ready));
            for event in fields(message, 11) {
                events.push(Event::Delivery {
                    version: revision(event, 2).context("an event without a revision")?,
                });
            }
        } else {
            let field = if matches!(self.role, Role::Read | Role::ReadUnshared) { 2 } else { 1 };
            self.revision = Some(revision(message, field).unwrap_or(0));
        }
        Ok(())
    }
}

impl Protocol for Grpc {
    fn greeting(&mut self) -> Result<Vec<u8>> {
        // Windows of 1 GiB for streams and connection, which no run exhausts.
        let settings = frame(SETTINGS, 0, 0, &[0, 4, 0x40, 0, 0, 0])?;
        let window = frame(WINDOW_UPDATE, 0, 0, &[0x40, 0, 0, 0])?;
        let watch = if self.role.watches() { self.request()? } else { Vec::new() };
        Ok([b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec(), settings, window, watch].concat())
    }

    fn request(&mut self) -> Result<Vec<u8>> {
        let first = |bytes: &[u8]| prefixed(&[(1 << 3) | 2], bytes);
        let pair = |a: &str, b: &str| {
            anyhow::Ok([first(a.as_bytes())?, prefixed(&[(2 << 3) | 2], b.as_bytes())?].concat())
        };
        let Grpc { epoch, index, stream, .. } = *self;
        let (method, message) = match self.role {
            Role::Append => (
                "KV/Put",
                pair(
                    &format!("m/{epoch:x}/{stream:06x}{index:03x}"),
                    &format!("{index:08x}{TEXT}{stream:08x}"),
                )?,
            ),
            Role::Increment | Role::IncrementUnshared => {
                ("KV/Put", pair("counter", &stream.to_string())?)
            }
            // Serializable: from the member's own state, like a live read of smt-node.
            Role::Read | Role::ReadUnshared => {
                ("KV/Range", [first(b"counter")?, vec![7 << 3, 1]].concat())
            }
            Role::WatchCounter => ("Watch/Watch", first(&first(b"counter")?)?),
            Role::WatchOther => ("Watch/Watch", first(&first(b"other")?)?),
            Role::WatchChat => ("Watch/Watch", first(&pair("m/", "m0")?)?),
            Role::Pay => bail!("etcd has no payments"),
        };
        self.call(method, &message)
    }

    fn receive<'a>(&mut self, input: &'a [u8], output: &mut Output) -> Result<Option<&'a [u8]>> {
        let Some((&[a, b, c, kind, flags, ..], rest)) = input.split_first_chunk::<9>() else {
            return Ok(None);
        };
        let length = usize::try_from(u32::from_be_bytes([0, a, b, c]))?;
        let Some((payload, rest)) = rest.split_at_checked(length) else { return Ok(None) };
        match kind {
            DATA => {
                self.data.extend_from_slice(payload);
                while let Some(message) = self.take_message() {
                    self.handle(&message, &mut output.events)?;
                }
            }
            HEADERS if flags & END_STREAM != 0 => {
                let revision = self.revision.take().context("etcd has refused a call")?;
                output.events.push(Event::Answer { number: revision, version: revision });
            }
            SETTINGS if flags & ACK == 0 => output.reply.extend(frame(SETTINGS, ACK, 0, &[])?),
            SETTINGS if !self.role.watches() => output.events.push(Event::Ready),
            PING if flags & ACK == 0 => output.reply.extend(frame(PING, ACK, 0, payload)?),
            // A stream that has ended may still be reset, with the code for "no error".
            RST_STREAM | GOAWAY if payload != [0; 4] => {
                bail!("etcd has ended a stream: {}", payload.escape_ascii())
            }
            _ => {}
        }
        Ok(Some(rest))
    }
}

fn frame(kind: u8, flags: u8, stream: u32, payload: &[u8]) -> Result<Vec<u8>> {
    let [high, low] = u16::try_from(payload.len())?.to_be_bytes();
    Ok([&[0, high, low, kind, flags][..], &stream.to_be_bytes(), payload].concat())
}

/// A short string after its length, which HPACK and protobuf encode alike.
fn prefixed(head: &[u8], bytes: &[u8]) -> Result<Vec<u8>> {
    ensure!(bytes.len() < 127, "a length of {} needs more than a byte", bytes.len());
    Ok([head, &[u8::try_from(bytes.len())?], bytes].concat())
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let digits = bytes.split_off(..=bytes.iter().position(|byte| *byte < 0x80)?)?;
    Some(digits.iter().rfold(0, |value, byte| (value << 7) | u64::from(byte & 0x7f)))
}

/// The values of one field of a protobuf message that has only varints and strings.
fn fields(mut message: &[u8], wanted: u64) -> impl Iterator<Item = &[u8]> {
    let all = std::iter::from_fn(move || {
        let (tag, start) = (varint(&mut message)?, message);
        let number = varint(&mut message)?;
        let value =
            if tag & 7 == 2 { message.split_off(..usize::try_from(number).ok()?)? } else { start };
        Some((tag >> 3, value))
    });
    all.filter_map(move |(field, value)| (field == wanted).then_some(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_events_in_a_message_that_spans_frames_are_two_deliveries() {
        let data = [0, 0, 0, 0, 13, 0x5a, 4, 0x12, 2, 0x18, 127, 0x5a, 5, 0x12, 3, 0x18, 0x80, 1];
        let mut grpc = Grpc {
            role: Role::WatchCounter,
            epoch: 0,
            index: 0,
            stream: 3,
            data: vec![],
            revision: None,
        };
        let mut output = Output::default();
        for part in data.chunks(4) {
            let frame = frame(DATA, 0, 1, part).unwrap();
            assert_eq!(grpc.receive(&frame[..10], &mut output).unwrap(), None);
            assert_eq!(grpc.receive(&frame, &mut output).unwrap(), Some(&[][..]));
        }
        assert_eq!(output.events, [127, 128].map(|version| Event::Delivery { version }));
    }
}
