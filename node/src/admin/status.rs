//! `smt-node status`: a running node's health, progress, peers and seats, as text or JSON.

use anyhow::Context as _;
use clap::Args;
use serde_json::json;
use smt_api::admin::Admin;
use smt_api::client::{Client, DEFAULTS};
use smt_api::methods::GetSeats;
use smt_api::methods::{GetCounters, GetGlobalCut, GetNodeInfo, GetPeers};
use smt_api::schema::Seats;
use smt_api::schema::{
    Counters, Empty, GlobalCut, GlobalCutQuery, NodeInfo, Peer, Peers, Readiness,
};
use smt_base::output::{duration, print};
use smt_base::table::columns;
use smt_client::EndpointUrl;
use smt_daemon::seat::shard::{Shard, signing};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

/// Exit code for a node that answers but is not ready.
const NOT_READY: u8 = 3;

/// Which node to ask, and the output format.
#[derive(Debug, Args)]
struct Asked {
    /// The node's state directory, which holds its address. Takes precedence over --rpc
    #[arg(long, value_name = "DIR")]
    state: Option<PathBuf>,
    /// URL of the node's endpoint [default: the node last started on this machine at port 9100 or
    /// 9401]
    #[arg(long, value_name = "URL", env = "SMT_RPC")]
    rpc: Option<EndpointUrl>,
    /// Print one line of JSON instead of text
    #[arg(long)]
    json: bool,
}

impl Asked {
    fn client(&self) -> anyhow::Result<Client> {
        Ok(match (&self.state, &self.rpc) {
            (Some(state), _) => Client::new(Admin::read(state)?.rpc.parse()?),
            (None, Some(url)) => Client::new(url.clone()),
            (None, None) => last_started()?,
        })
    }
}

/// Returns a client of the node that was started last at a default port of this machine. The
/// wallet's `local` chooses a network instead, and skips nodes that are not for development.
fn last_started() -> anyhow::Result<Client> {
    let with_uptime =
        |client: Client| Some((client.call::<GetNodeInfo>(&Empty {}).ok()?.uptime_ms, client));
    let running =
        DEFAULTS.into_iter().filter_map(|address| with_uptime(Client::new(address.into())));
    let [dev, run] = DEFAULTS;
    running.min_by_key(|(uptime, _)| *uptime).map(|(_, client)| client).with_context(|| {
        format!(
            "no node answers at http://{dev} or http://{run}; set the node's URL with --rpc or \
             SMT_RPC"
        )
    })
}

/// Show a node's health and progress, its peers, or its shard's seats.
///
/// The exit code is 0 if the node is ready, 3 if it answers but is not ready (the reasons are
/// printed), and 1 if it does not answer. With --peers or --seats, it is 0 whenever the node
/// answers.
#[derive(Debug, Args)]
pub struct StatusCommand {
    /// List the node's peers instead
    #[arg(long)]
    peers: bool,
    /// Show the shard's seats, rules and budgets instead, and who has approved which change
    #[arg(long, conflicts_with = "peers")]
    seats: bool,
    #[command(flatten)]
    asked: Asked,
}

impl StatusCommand {
    /// Asks the node and prints its answer.
    ///
    /// # Errors
    /// The node does not answer.
    pub fn run(&self) -> anyhow::Result<ExitCode> {
        let client = self.asked.client()?;
        if self.peers {
            print_peers(&client, self.asked.json)
        } else if self.seats {
            print_seats(&client, self.asked.json)
        } else {
            self.print_health(&client)
        }
    }

    fn print_health(&self, client: &Client) -> anyhow::Result<ExitCode> {
        let info = client.call::<GetNodeInfo>(&Empty {})?;
        let peers = client.call::<GetPeers>(&Empty {})?;
        // These calls need the core thread. If it is stuck, the rest of the status is still worth
        // printing.
        let counters = client.call::<GetCounters>(&Empty {}).ok();
        let cut = client.call::<GetGlobalCut>(&GlobalCutQuery::default()).ok();
        let seats = client.call::<GetSeats>(&Empty {}).ok();
        let text = if self.asked.json {
            let connected = connected(&peers);
            format!(
                "{}\n",
                json!({
                    "info": info,
                    "counters": counters,
                    "cut": cut,
                    "seats": seats.map(|all| all.seats),
                    "peers_connected": connected
                })
            )
        } else {
            describe(&info, &peers, seats.as_ref(), counters.as_ref(), cut.as_ref())
        };
        print(&text)?;
        let ready = info.readiness == Readiness::Ready;
        Ok(if ready { ExitCode::SUCCESS } else { ExitCode::from(NOT_READY) })
    }
}

fn connected(peers: &Peers) -> usize {
    peers.peers.iter().filter(|peer| peer.connected).count()
}

/// Formats the text output of `smt-node status`. An optional argument is `None` if the node did not
/// answer the corresponding call.
fn describe(
    info: &NodeInfo,
    peers: &Peers,
    seats: Option<&Seats>,
    counters: Option<&Counters>,
    cut: Option<&GlobalCut>,
) -> String {
    let name = match info.replica {
        // A follower has no seat, and reports this index instead.
        u8::MAX => format!("follower of shard {}", info.shard.0),
        replica => format!("replica {}/{replica}", info.shard.0),
    };
    let mut rows = vec![[name, info.readiness.word().to_owned()]];
    let mut row = |name: &str, text: String| rows.push([name.to_owned(), text]);
    for reason in &info.readiness_reasons {
        row("", reason.clone());
    }
    let global = cut.map_or("unknown".to_owned(), |cut| cut.epoch.to_string());
    let kept = if info.first_epoch.0 > 0 {
        format!(", payments kept from {} on", info.first_epoch)
    } else {
        String::new()
    };
    row("epoch", format!("{}, global cut {global}{kept}", info.epoch));
    let (met, known) = (connected(peers), peers.peers.len());
    row(
        "peers",
        format!(
            "{met} of {known} connected; the shard needs {} of its {} replicas",
            info.quorum, info.committee_size
        ),
    );
    // `signs` is `None` if the node is a follower, which does not see who signs.
    let judged: Vec<_> =
        seats.iter().flat_map(|all| &all.seats).filter(|seat| seat.signs.is_some()).collect();
    if !judged.is_empty() {
        let silent: Vec<_> = judged.iter().filter(|seat| seat.signs == Some(false)).collect();
        let names: String = silent
            .iter()
            .map(|seat| format!("; {}/{}: {}", info.shard, seat.replica, signing(seat)))
            .collect();
        row(
            "seats",
            format!(
                "{} of {} sign{names}",
                judged.len().saturating_sub(silent.len()),
                judged.len()
            ),
        );
    }
    let approving =
        seats.iter().flat_map(|all| &all.seats).filter(|seat| !seat.approves.is_empty()).count();
    if approving > 0 {
        let size = info.committee_size;
        row("changes", format!("approved by {approving} of {size} seats; --seats shows them"));
    }
    if let Some(counters) = counters {
        let refused: u64 = counters.payments_refused.iter().map(|refused| refused.count.0).sum();
        let (taken, waiting) = (counters.payments_received, counters.waiting);
        row("payments", format!("{taken} received, {refused} of them refused, {waiting} waiting"));
    }
    row(
        "budgets",
        format!(
            "{} fuel and {} bytes a second",
            info.limits.fuel_per_second, info.limits.bytes_per_second
        ),
    );
    row("network", format!("{}, genesis {}", info.network, info.genesis_hash));
    row(
        "up",
        format!("{}, version {}", duration(Duration::from_millis(info.uptime_ms.0)), info.version),
    );
    columns(&rows)
}

fn print_seats(client: &Client, as_json: bool) -> anyhow::Result<ExitCode> {
    let shard = Shard::ask(client)?;
    let text = if as_json { serde_json::to_string(&shard.seats)? } else { shard.status() };
    print(text.trim_end())?;
    Ok(ExitCode::SUCCESS)
}

fn print_peers(client: &Client, as_json: bool) -> anyhow::Result<ExitCode> {
    let Peers { mut peers, .. } = client.call::<GetPeers>(&Empty {})?;
    // List replicas first, in the order of their shards, and then the other peers.
    peers.sort_by_key(|peer| {
        (peer.shard.is_none(), peer.shard.clone().map(|shard| shard.0), peer.replica)
    });
    let text = if as_json {
        format!("{}\n", json!({ "peers": peers }))
    } else {
        columns(&peer_rows(&peers))
    };
    print(&text)?;
    Ok(ExitCode::SUCCESS)
}

fn peer_rows(peers: &[Peer]) -> Vec<[String; 6]> {
    let head = ["replica", "connected", "wire version", "round trip", "waiting", "peer"]
        .map(str::to_owned);
    let row = |peer: &Peer| {
        let name = match (&peer.shard, peer.replica) {
            (Some(shard), Some(replica)) => format!("{}/{replica}", shard.0),
            _ => "-".to_owned(),
        };
        let time = peer
            .round_trip_us
            .map_or("-".to_owned(), |us| format!("{}.{:03} ms", us.0 / 1000, us.0 % 1000));
        let id = match &peer.multiaddr {
            Some(at) => format!("{at}/p2p/{}", peer.peer_id),
            None => peer.peer_id.clone(),
        };
        let version = peer.wire_version.map_or("-".to_owned(), |version| version.to_string());
        [
            name,
            if peer.connected { "yes" } else { "no" }.to_owned(),
            version,
            time,
            peer.waiting.to_string(),
            id,
        ]
    };
    std::iter::once(head).chain(peers.iter().map(row)).collect()
}
