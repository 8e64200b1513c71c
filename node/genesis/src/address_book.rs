//! Reads and writes the address book `network.toml`, which lists the address and peer id of each
//! replica.
//!
//! The book has no secrets and need not be trusted, because each peer must prove that it holds a
//! committee's keys, and those keys come from the genesis.
//!
//! Except in a development network, an entry also names the replica's operator and key file, for
//! people to read. Operators' names are kept here instead of in the genesis, because a seat can
//! pass to another operator and the protocol does not depend on names.

use crate::Name;
use serde::{Deserialize, Serialize};
use smt_base::host::{is_host, is_place};
use smt_base::version::{Format, FormatError};
use smt_gossip::{Multiaddr, PeerAddr, PeerId};
use smt_types::message::NodeId;
use smt_types::{Digest, Genesis, ReplicaIndex, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::str::FromStr;

/// An entry takes about 200 bytes.
const FORMAT: Format = Format::new("address book", 1).up_to(256 << 20);

/// A replica's address for peers, in the human-readable form `MACHINE:PORT`. The replica serves
/// JSON-RPC on the next higher port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host {
    /// An IP address in its canonical form, or a host name in lowercase.
    machine: String,
    port: u16,
}

impl Host {
    /// Validates and normalises an IP address or host name, and combines it with the port for
    /// peers.
    ///
    /// # Errors
    /// The machine or the port is invalid. The error explains why.
    pub fn new(machine: &str, port: u16) -> Result<Host, &'static str> {
        if !(1..u16::MAX).contains(&port) {
            return Err("the port must be 1 to 65534, because a replica also takes the next one");
        }
        // A name whose last label is a number is a mistyped IP address.
        let is_name = is_host(machine)
            && machine.len() <= 253
            && !machine.rsplit('.').take(1).any(|last| last.parse::<u32>().is_ok());
        let machine = match machine.parse::<IpAddr>() {
            Ok(ip) => ip.to_canonical().to_string(),
            Err(_) if is_name => machine.to_ascii_lowercase(),
            Err(_) => return Err("this is neither an IP address nor a host name"),
        };
        Ok(Host { machine, port })
    }

    /// The IP address or host name.
    #[must_use]
    pub fn machine(&self) -> &str {
        &self.machine
    }

    /// Returns the IP address, or `None` if the machine is given by a host name.
    #[must_use]
    pub fn ip(&self) -> Option<IpAddr> {
        self.machine.parse().ok()
    }

    /// The port for peers.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The port for clients.
    #[must_use]
    pub fn rpc_port(&self) -> u16 {
        self.port.saturating_add(1)
    }

    /// Returns the address in libp2p's format, such as `/ip4/192.0.2.1/tcp/9400`.
    #[must_use]
    pub fn multiaddr(&self) -> Multiaddr {
        let family = self.ip().map_or("dns", |ip| if ip.is_ipv4() { "ip4" } else { "ip6" });
        // Parsing cannot fail, because `new` has validated the machine and the port.
        format!("/{family}/{}/tcp/{}", self.machine, self.port)
            .parse()
            .unwrap_or_else(|_| Multiaddr::empty())
    }
}

impl FromStr for Host {
    type Err = &'static str;

    /// Parses `HOST:PORT`. Rejects IP addresses that peers cannot dial: the unspecified address,
    /// and multicast and broadcast addresses.
    fn from_str(text: &str) -> Result<Host, Self::Err> {
        const FORM: &str = "an address is HOST:PORT, such as node.example.org:9400, \
                            192.0.2.1:9400 or [2001:db8::1]:9400";
        let host = match text.parse::<SocketAddr>() {
            Ok(addr) => Host::new(&addr.ip().to_string(), addr.port())?,
            Err(_) => {
                let (machine, port) = text.split_once(':').ok_or(FORM)?;
                Host::new(machine, port.parse().map_err(|_| FORM)?)?
            }
        };
        let is_broadcast = |ip| ip == IpAddr::from([255; 4]);
        if host.ip().is_some_and(|ip| ip.is_unspecified() || ip.is_multicast() || is_broadcast(ip))
        {
            return Err(
                "an address must be that of one machine, at which the other operators reach it",
            );
        }
        Ok(host)
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.ip() {
            Some(ip) => SocketAddr::new(ip, self.port).fmt(f),
            None => write!(f, "{}:{}", self.machine, self.port),
        }
    }
}

/// The operator who was assigned a seat when the network was founded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// The operator.
    pub operator: Name,
    /// The name of the key file on that operator's machine.
    pub keys: String,
}

/// A replica's entry in the address book.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// The replica's libp2p peer id.
    pub peer: PeerId,
    /// The address that peers dial, with an IP address or a host name.
    pub addr: Multiaddr,
    /// The address of the replica's JSON-RPC endpoint.
    pub rpc: SocketAddr,
}

impl Place {
    /// Returns the peer id and address in the form that `smt-gossip` needs to dial the replica.
    #[must_use]
    pub fn peer_addr(&self) -> PeerAddr {
        PeerAddr { peer: self.peer, addr: self.addr.clone() }
    }
}

/// The address book of a network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddressBook {
    /// The network's genesis hash.
    pub genesis_hash: Digest,
    /// Whether it is a development network, with publicly known keys.
    pub development: bool,
    /// The entries, in shard and replica order.
    pub places: BTreeMap<NodeId, Place>,
    /// The operator of each seat; empty for a development network.
    pub assignments: BTreeMap<NodeId, Assignment>,
}

/// Why an address book cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BookError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FormatError),
    /// The book lacks a replica that is in the genesis.
    #[error("the address book has no replica {0}, which is in the genesis")]
    Missing(NodeId),
    /// The book lists a replica that is not in the genesis.
    #[error("the address book has replica {0}, which is not in the genesis")]
    Stranger(NodeId),
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    version: u32,
    genesis_hash: String,
    development: bool,
    replica: Vec<Entry>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    shard: String,
    replica: u8,
    operator: Option<Name>,
    keys: Option<String>,
    peer_id: String,
    multiaddr: String,
    rpc: String,
}

impl AddressBook {
    /// Serialises the book as the text of `network.toml`.
    #[must_use]
    pub fn to_toml(&self) -> String {
        let entry = |(node, listed): (&NodeId, &Place)| Entry {
            shard: node.shard.to_string(),
            replica: node.replica.0,
            operator: self.assignments.get(node).map(|assignment| assignment.operator.clone()),
            keys: self.assignments.get(node).map(|assignment| assignment.keys.clone()),
            peer_id: listed.peer.to_string(),
            multiaddr: listed.addr.to_string(),
            rpc: listed.rpc.to_string(),
        };
        let file = File {
            version: FORMAT.version,
            genesis_hash: self.genesis_hash.to_hex(),
            development: self.development,
            replica: self.places.iter().map(entry).collect(),
        };
        // Serialising numbers and strings as TOML cannot fail.
        toml::to_string(&file).unwrap_or_default()
    }

    /// Reads and validates the address book at `file`. Use `check` to compare it with a genesis.
    ///
    /// # Errors
    /// [`BookError`].
    pub fn read(file: &Path) -> Result<AddressBook, BookError> {
        Ok(AddressBook::parse(&FORMAT.toml(file)?).map_err(|why| FORMAT.invalid(file, why))?)
    }

    /// Validates the file's fields and converts them into an address book. No replica and no peer
    /// id may appear twice.
    fn parse(file: &File) -> Result<AddressBook, String> {
        let genesis_hash =
            Digest::from_hex(&file.genesis_hash).ok_or("genesis_hash is not 64 hex digits")?;
        let (mut places, mut assignments, mut peers) =
            (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
        for Entry { shard, replica, operator, keys, peer_id, multiaddr, rpc } in &file.replica {
            let shard: ShardAddress = shard.parse().map_err(|error| format!("{error}"))?;
            let node = NodeId { shard, replica: ReplicaIndex(*replica) };
            let wrong = |what: &str, text: &str, rule: &str| {
                format!("{what} of replica {node} is {text:?}: {rule}")
            };
            let peer: PeerId = peer_id
                .parse()
                .map_err(|_| wrong("peer_id", peer_id, "must be a libp2p peer id"))?;
            let addr =
                Some(multiaddr).filter(|text| is_place(text)).and_then(|text| text.parse().ok());
            let rule =
                "must be /ip4/ADDRESS/tcp/PORT, /ip6/ADDRESS/tcp/PORT or /dns4/NAME/tcp/PORT";
            let addr = addr.ok_or_else(|| wrong("multiaddr", multiaddr, rule))?;
            let rpc = rpc.parse().map_err(|_| wrong("rpc", rpc, "must be ADDRESS:PORT"))?;
            match (operator.clone(), keys.clone()) {
                // A key file's name is restricted to the same characters as a host name.
                (Some(operator), Some(keys)) if is_host(&keys) => {
                    drop(assignments.insert(node, Assignment { operator, keys }))
                }
                (None, None) => {}
                _ => {
                    return Err(format!(
                        "replica {node} needs both operator and keys, a file's name, or neither"
                    ));
                }
            }
            if !peers.insert(peer) {
                return Err(wrong("peer_id", peer_id, "another replica has the same peer id"));
            }
            if places.insert(node, Place { peer, addr, rpc }).is_some() {
                return Err(format!("replica {node} appears twice"));
            }
        }
        Ok(AddressBook { genesis_hash, development: file.development, places, assignments })
    }

    /// Checks that the book has exactly the replicas of `genesis`.
    ///
    /// # Errors
    /// [`BookError`] for a missing or unknown replica.
    pub fn check(&self, genesis: &Genesis) -> Result<(), BookError> {
        let mut strangers = self.places.clone();
        for (shard, committee) in ShardAddress::all(genesis.level).zip(genesis.committees.iter()) {
            let size = u8::try_from(committee.len()).unwrap_or(u8::MAX);
            for node in (0..size).map(|replica| NodeId { shard, replica: ReplicaIndex(replica) }) {
                strangers.remove(&node).ok_or(BookError::Missing(node))?;
            }
        }
        strangers.keys().next().map_or(Ok(()), |node| Err(BookError::Stranger(*node)))
    }

    /// Returns the ids of all replicas, in shard order.
    #[must_use]
    pub fn nodes(&self) -> Vec<NodeId> {
        self.places.keys().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::arithmetic_side_effects, reason = "tests")]
    use super::*;
    use crate::Shape;
    use crate::keys::ReplicaSecrets;
    use smt_base::host::{multiaddr, socket_addr};

    fn book() -> (AddressBook, Genesis) {
        let shape = Shape::new(3, 3, 1, 500);
        let mut port = 9000;
        let listed = |node: NodeId| {
            port += 2;
            let at = |port| SocketAddr::new([127, 0, 0, 1].into(), port);
            let peer = ReplicaSecrets::development(1, node).peer_id().unwrap();
            (node, Place { peer, addr: multiaddr(at(port)), rpc: at(port + 1) })
        };
        let places = shape.nodes().into_iter().map(listed).collect();
        (
            AddressBook {
                genesis_hash: Digest([7; 32]),
                development: true,
                places,
                assignments: BTreeMap::new(),
            },
            shape.genesis(),
        )
    }

    fn read(text: &str) -> Result<AddressBook, String> {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("network.toml");
        std::fs::write(&file, text).unwrap();
        AddressBook::read(&file).map_err(|error| error.to_string())
    }

    #[test]
    fn what_is_written_reads_back() {
        let (book, genesis) = book();
        assert_eq!(read(&book.to_toml()).unwrap(), book);
        book.check(&genesis).unwrap();
    }

    #[test]
    fn missing_and_unknown_replicas_are_named() {
        let (mut book, genesis) = book();
        let node = NodeId { shard: ShardAddress::new(1, 2).unwrap(), replica: ReplicaIndex(1) };
        let listed = book.places.remove(&node).unwrap();
        assert!(book.check(&genesis).unwrap_err().to_string().contains("no replica 2/1"));
        book.places.insert(node, listed.clone());
        book.places.insert(NodeId { replica: ReplicaIndex(3), ..node }, listed);
        assert!(book.check(&genesis).unwrap_err().to_string().contains("replica 2/3"));
    }

    #[test]
    fn faults_name_the_replica_and_the_rule() {
        let good = book().0.to_toml();
        for (from, to, word) in [
            ("version = 1", "version = 2", "version 2"),
            ("/ip4/127.0.0.1/tcp/9004", "/ip4/127.0.0.1/tcp/0", "replica 0/1"),
            ("/ip4/127.0.0.1/tcp/9004", "/dns4/example.org/udp/1", "/ip4/ADDRESS/tcp/PORT"),
            ("127.0.0.1:9005", "127.0.0.1", "ADDRESS:PORT"),
            ("shard = \"0\"", "shard = \"3\"", "shard word"),
            ("peer_id = \"12D3", "peer_id = \"12D", "peer id"),
            ("rpc", "rcp", "rcp"),
            ("genesis_hash = \"07", "genesis_hash = \"7", "64 hex"),
        ] {
            let error = read(&good.replacen(from, to, 1)).unwrap_err();
            assert!(error.contains(word), "{word:?} is not in: {error}");
        }
        let peers: Vec<&str> = good.lines().filter(|line| line.starts_with("peer_id")).collect();
        assert!(
            read(&good.replace(peers[1], peers[0]))
                .unwrap_err()
                .contains("another replica has the same")
        );
        assert!(
            read(&good.replacen("replica = 1", "replica = 0", 1))
                .unwrap_err()
                .contains("appears twice")
        );
    }

    #[test]
    fn a_host_is_one_machine_with_room_for_two_ports() {
        for (text, written, addr) in [
            ("Node.example:9400", "node.example:9400", "/dns/node.example/tcp/9400"),
            ("192.0.2.1:1", "192.0.2.1:1", "/ip4/192.0.2.1/tcp/1"),
            ("[2001:DB8:0::1]:65534", "[2001:db8::1]:65534", "/ip6/2001:db8::1/tcp/65534"),
        ] {
            let host: Host = text.parse().unwrap();
            assert_eq!(
                (host.to_string().as_str(), host.multiaddr().to_string().as_str()),
                (written, addr)
            );
        }
        for text in [
            "node",
            "node:0",
            "node:65535",
            ":1",
            "0.0.0.0:1",
            "[ff02::1]:1",
            "1.2.3.400:1",
            "::1:1",
            "a/b:1",
        ] {
            assert!(text.parse::<Host>().is_err(), "{text}");
        }
    }

    #[test]
    fn multiaddr_and_socket_address_are_each_other() {
        for text in ["/ip4/10.1.2.3/tcp/99", "/ip6/::1/tcp/7"] {
            assert_eq!(multiaddr(socket_addr(text).unwrap()).to_string(), text);
        }
        for text in [
            "",
            "/ip4/10.1.2.3/udp/99",
            "/ip6/10.1.2.3/tcp/9",
            "/ip4/1.2.3.4/tcp/9/p2p/x",
            "/ip4/1.2.3.4/tcp/70000",
        ] {
            assert_eq!(socket_addr(text), None, "{text}");
        }
    }
}
