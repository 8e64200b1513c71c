//! Chooses the addresses at which a node listens, and those that it announces to its peers.
//!
//! Each address comes from the settings of `smt-node run` if it is set there. Otherwise it comes
//! from the node's [`Place`] in the address book. Without either, the node is reachable only from
//! its own machine.

use super::settings::RunSettings;
use anyhow::{Context, ensure};
use smt_base::host::{multiaddr, socket_addr};
use smt_genesis::address_book::Place;
use smt_gossip::Multiaddr;
use smt_types::message::NodeId;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The address for peers if neither the settings nor the address book have one.
const LISTEN_DEFAULT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9400);
/// The address for clients if neither the settings nor the address book have one.
pub(crate) const RPC_DEFAULT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9401);

pub(crate) struct Addresses {
    pub(crate) listen: Multiaddr,
    /// The addresses to announce to peers. If this is empty, the node announces its listen address
    /// once the port is known.
    announce: Vec<Multiaddr>,
    pub(crate) rpc: SocketAddr,
}

impl Addresses {
    pub(crate) fn of(
        settings: &RunSettings,
        entry: Option<&Place>,
        node: NodeId,
    ) -> anyhow::Result<Addresses> {
        let listen = match (&settings.listen, entry) {
            (Some(text), _) => socket_addr(text).with_context(|| format!("listen is {text:?}"))?,
            // If the book lists a host name, or the address of a router in front of this machine,
            // the local address is unknown, so listen on all interfaces.
            (None, Some(entry)) => local_addr(&entry.addr)
                .or_else(|| all_interfaces(&entry.addr))
                .context("the address book")?,
            // Nobody connects to a follower, so any free port on loopback will do.
            (None, None) if node.is_follower() => {
                SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0)
            }
            (None, None) => LISTEN_DEFAULT,
        };
        let mut announce: Vec<Multiaddr> =
            settings.announce.iter().filter_map(|text| text.parse().ok()).collect();
        // Unless `announce` is set, announce the address book's entry. But an explicit `listen` can
        // contradict the entry. In that case use the entry only if the node listens on all
        // interfaces, and the entry can refer to this machine and port.
        let is_usable = |entry: &&Place| {
            settings.listen.is_none()
                || (listen.ip().is_unspecified() && may_lead_to(&entry.addr, listen))
        };
        if let Some(entry) = entry.filter(is_usable).filter(|_| announce.is_empty()) {
            if !may_lead_to(&entry.addr, listen) {
                tracing::warn!(
                    "announcing {} from the address book, which is no address of this machine. \
                     Set --announce if the replica has moved",
                    entry.addr
                );
            }
            announce.push(entry.addr.clone());
        }
        ensure!(
            node.is_follower() || !announce.is_empty() || !listen.ip().is_unspecified(),
            "listen is {}, which is no address that peers can reach: add --announce \
             /ip4/ADDRESS/tcp/PORT",
            multiaddr(listen)
        );
        let rpc = settings.rpc_addr.or(entry.map(|entry| entry.rpc)).unwrap_or(RPC_DEFAULT);
        Ok(Addresses { listen: multiaddr(listen), announce, rpc })
    }

    /// Returns the addresses that were chosen for announcing. They may contain host names, and the
    /// list may be empty.
    pub(crate) fn announced(&self) -> &[Multiaddr] {
        &self.announce
    }

    /// Returns the addresses at which peers reach the node when it listens at `listen`.
    pub(crate) fn reachable_at(&self, listen: &Multiaddr) -> Vec<Multiaddr> {
        if self.announce.is_empty() { vec![listen.clone()] } else { self.announce.clone() }
    }
}

/// Returns `entry` as a socket address if its IP address belongs to this machine, which is tested
/// by binding to it. Returns `None` for a host name.
fn local_addr(entry: &Multiaddr) -> Option<SocketAddr> {
    socket_addr(&entry.to_string())
        .filter(|addr| std::net::TcpListener::bind((addr.ip(), 0)).is_ok())
}

/// Returns whether an entry of the address book can refer to a replica that listens on this machine
/// at the port of `listen`. A host name counts, because it may resolve to any machine.
fn may_lead_to(entry: &Multiaddr, listen: SocketAddr) -> bool {
    let is_here = socket_addr(&entry.to_string()).is_none() || local_addr(entry).is_some();
    is_here && all_interfaces(entry).is_some_and(|any| any.port() == listen.port())
}

fn all_interfaces(entry: &Multiaddr) -> Option<SocketAddr> {
    let port = entry.to_string().rsplit('/').next()?.parse().ok()?;
    let any = if entry.to_string().starts_with("/ip6/") {
        IpAddr::from([0u16; 8])
    } else {
        Ipv4Addr::UNSPECIFIED.into()
    };
    Some(SocketAddr::new(any, port))
}
