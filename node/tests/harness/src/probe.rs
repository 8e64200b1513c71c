//! Queries a running node. `rpc` is the URL of its endpoint. Each function fails if the node does
//! not answer.

use crate::eventually;
use anyhow::{Context, Result, anyhow, bail, ensure};
use smt_api::client::Client;
use smt_api::methods::{GetEvidence, GetNodeInfo, GetPeers};
use smt_api::schema::{Empty, Readiness};
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

/// Status and body of a GET.
pub fn get(rpc: &str, path: &str) -> Result<(u16, String)> {
    let host = rpc.trim_start_matches("http://");
    let mut stream = TcpStream::connect(host)?;
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    write!(stream, "GET {path} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n")?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    let parts = answer.split_once("\r\n\r\n");
    let parts = parts
        .and_then(|(head, body)| Some((head.split(' ').nth(1)?.parse().ok()?, body.to_owned())));
    parts.with_context(|| format!("{rpc} answers {answer:?}"))
}

/// The metrics that begin with `prefix`, by name with labels, in the node's order.
pub fn metrics(rpc: &str, prefix: &str) -> Result<Vec<(String, f64)>> {
    let (status, text) = get(rpc, "/metrics")?;
    ensure!(status == 200, "{rpc} answers {status}: {text}");
    let parse = |line: &str| {
        line.rsplit_once(' ').and_then(|(name, value)| Some((name.into(), value.parse().ok()?)))
    };
    let lines = text.lines().filter(|line| !line.starts_with('#') && line.starts_with(prefix));
    lines
        .map(|line| parse(line).with_context(|| format!("{rpc} has the metric {line:?}")))
        .collect()
}

/// Waits until the node has caught up with its shard. Fails at once if it will never vote again.
pub fn wait_ready(rpc: &str, limit: Duration) -> Result<()> {
    let client = Client::new(rpc.parse()?);
    eventually(&format!("{rpc} is ready"), limit, || {
        let info = client.call::<GetNodeInfo>(&Empty {})?;
        match info.readiness {
            Readiness::Ready => Ok(Ok(())),
            Readiness::Stopped | Readiness::Forked => Ok(Err(anyhow!(
                "{rpc} is {:?} for good: {:?}",
                info.readiness,
                info.readiness_reasons
            ))),
            other => bail!("{other:?} {:?}", info.readiness_reasons),
        }
    })?
}

/// Waits until the node is connected to `count` replicas or more.
pub fn wait_connected(rpc: &str, count: usize, limit: Duration) -> Result<()> {
    let client = Client::new(rpc.parse()?);
    eventually(&format!("{rpc} is connected to {count} replicas"), limit, || {
        let peers = client.call::<GetPeers>(&Empty {})?.peers;
        let replicas = peers.iter().filter(|peer| peer.connected && peer.replica.is_some()).count();
        ensure!(replicas >= count, "{replicas}");
        Ok(())
    })
}

/// The wire version of each of the node's connections.
pub fn wire_versions(rpc: &str) -> Result<Vec<Option<u16>>> {
    let peers = Client::new(rpc.parse()?).call::<GetPeers>(&Empty {})?.peers;
    Ok(peers.iter().filter(|peer| peer.connected).map(|peer| peer.wire_version).collect())
}

/// Fails if the node has received something that no honest replica sends, even after a crash. The
/// counters start anew with each process, so call this before a restart too.
pub fn check_blames_nobody(rpc: &str) -> Result<()> {
    let faults = metrics(rpc, "smt_peer_faults_total{")?;
    ensure!(
        !faults.is_empty() && faults.iter().all(|(_, count)| *count == 0.0),
        "{rpc} counts faults: {faults:?}"
    );
    let evidence = Client::new(rpc.parse()?).call::<GetEvidence>(&Empty {})?.records;
    ensure!(evidence.is_empty(), "{rpc} has evidence: {evidence:?}");
    Ok(())
}
