//! Checks whether a change of a shard's keys, rules or budgets is possible, and describes the shard
//! to its operator.
//!
//! Once a quorum has approved a change, a cut announces it, and it can no longer be withdrawn. A
//! candidate is a node that runs with new keys and waits to take over a seat.

use anyhow::{Context as _, ensure};
use smt_api::client::Client;
use smt_api::methods::{GetNodeInfo, GetSeats};
use smt_api::schema::{Change, Empty, NodeInfo, OwnApproval, Seat, Seats};
use smt_api::wire::Hex32;
use smt_base::output::{duration, one_line};
use smt_base::table::columns;
use smt_replica::seat::approvals::Name;
use smt_replica::seat::{Fingerprint, Request};
use smt_types::address::Hrp;
use smt_types::{Budgets, PublicKey, Reconfiguration, Rules, SeatChange};
use std::time::Duration;

/// What a node reports about its shard's committee and the changes that are under way.
pub struct Shard {
    pub(crate) info: NodeInfo,
    /// The seats, with their approvals.
    pub seats: Seats,
}

fn fingerprint_of(key: Hex32) -> Fingerprint {
    Fingerprint::of(&key.0)
}

/// Returns the identifier of a change, or `None` if the change is of an unknown kind.
fn name_of(change: &Change) -> Option<Name> {
    let (rules, budgets) = (change.rules.map(Rules), change.budgets.map(Budgets::from));
    change
        .key
        .map(|key| Name::Seat(fingerprint_of(key)))
        .or(rules.map(Name::Rules))
        .or(budgets.map(Name::Budgets))
        .or(change.end.map(|plan| Name::End(fingerprint_of(plan))))
}

/// Describes whether a seat signs, or for how long it has been silent.
pub fn signing(seat: &Seat) -> String {
    match (seat.signs, seat.silent_ms) {
        (None, _) => "a follower does not see who signs".to_owned(),
        (Some(true), _) => "votes".to_owned(),
        (Some(false), Some(silent_ms)) => {
            format!("silent for {}", duration(Duration::from_millis(silent_ms.0)))
        }
        (Some(false), None) => "no signature seen".to_owned(),
    }
}

pub(crate) fn is_named(change: &Change, name: Name) -> bool {
    name_of(change) == Some(name)
}

impl Shard {
    /// Asks a node about its shard.
    pub fn ask(client: &Client) -> anyhow::Result<Shard> {
        Ok(Shard {
            info: client.call::<GetNodeInfo>(&Empty {})?,
            seats: client.call::<GetSeats>(&Empty {})?,
        })
    }

    /// Returns whether the shard belongs to a development network.
    pub fn is_development(&self) -> bool {
        self.info.address_prefix == Hrp::Dev.as_str()
    }

    fn seat(&self, replica: u8) -> Option<&Seat> {
        self.seats.seats.iter().find(|seat| seat.replica == replica)
    }

    /// Returns the node's own seat, or `None` if the node is a follower.
    pub fn own(&self) -> Option<&Seat> {
        self.seat(self.info.replica)
    }

    pub(crate) fn approval(&self, name: Name) -> Option<&OwnApproval> {
        self.seats.approvals.iter().find(|approval| is_named(&approval.change, name))
    }

    /// Returns whether the node has seen a seat sign within about this many epochs.
    pub fn has_signed_within(&self, replica: u8, epochs: u64) -> bool {
        let silent_ms = self.seat(replica).and_then(|seat| seat.silent_ms);
        silent_ms.is_some_and(|silent_ms| {
            silent_ms.0 <= epochs.saturating_mul(self.info.epoch_ms.into())
        })
    }

    /// Returns whether a change has been announced or has already taken effect.
    pub(crate) fn is_decided(&self, name: Name) -> bool {
        let is_made = match name {
            Name::Seat(key) => self.seats.seats.iter().any(|seat| fingerprint_of(seat.key) == key),
            Name::Rules(rules) => rules.0 <= self.seats.rules,
            Name::End(_) => self.seats.ended,
            Name::Budgets(new) => {
                // Budgets are numbered in sequence, so a lower number has been superseded.
                new == self.seats.budgets.into() || new.number < self.seats.budgets.number
            }
        };
        is_made || self.seats.announced.as_ref().is_some_and(|change| is_named(change, name))
    }

    /// Returns whether the approval of `replica` counts when the seat `replaced` gets new keys. In
    /// a committee of three, a seat has no say in its own replacement.
    fn approval_counts(&self, replica: u8, replaced: Option<u8>) -> bool {
        self.seats.seats.len() > 3 || replaced != Some(replica)
    }

    /// Returns the change that a request asks for, or an error if this node cannot approve it.
    pub fn check_request(&self, request: &Request) -> anyhow::Result<SeatChange> {
        let (node, own) = (request.node, &self.info);
        let (key, fingerprint) = (Hex32(*request.keys.ed25519.as_bytes()), request.fingerprint());
        let (wanted, genesis) = (Hex32::from(request.genesis_hash), own.genesis_hash);
        ensure!(
            wanted == genesis,
            "the request is for the network with genesis {wanted}, but your node has {genesis}"
        );
        ensure!(
            node.shard.to_string() == own.shard.0,
            "the request is for seat {node}, but your node belongs to shard {}: only a shard's \
             own operators approve",
            own.shard
        );
        let seat = self.seat(node.replica.0).with_context(|| format!("there is no seat {node}"))?;
        ensure!(
            seat.key != key,
            "key {fingerprint} has had seat {node} since epoch {}: nothing is left to approve",
            seat.since
        );
        ensure!(
            !self.seats.seats.iter().any(|other| other.key == key || other.former.contains(&key)),
            "key {fingerprint} has served in this shard before, and a key never returns; make a \
             new one with `smt-node seat request`"
        );
        ensure!(
            self.approval_counts(own.replica, Some(seat.replica)),
            "seat {node} is your own. In a shard of three it has no say in its replacement: both \
             others approve"
        );
        let old = PublicKey::from_bytes(seat.key.0).context("the node shows an invalid key")?;
        Ok(SeatChange { seat: node.replica, old, new: request.keys.clone() })
    }

    /// Fails unless the shard can change to the rules `new`.
    pub fn check_rules(&self, new: Rules) -> anyhow::Result<()> {
        let Seats { rules, rules_known, .. } = self.seats;
        ensure!(
            new.0 > rules,
            "shard {} already has rules {rules}, and their number only rises",
            self.info.shard
        );
        ensure!(
            new.0 <= rules_known,
            "your node runs release {}, which knows rules up to {rules_known}: upgrade it before \
             you approve rules {new}",
            one_line(&self.info.version)
        );
        Ok(())
    }

    /// Returns the current budgets with the given rates of fuel and bytes per second, and with the
    /// next sequence number. Returns `None` if the shard already has these rates.
    pub fn next_budgets(
        &self,
        fuel: Option<u64>,
        bytes: Option<u64>,
    ) -> anyhow::Result<Option<Budgets>> {
        let old = Budgets::from(self.seats.budgets);
        let (fuel_per_second, bytes_per_second) =
            (fuel.unwrap_or(old.fuel_per_second), bytes.unwrap_or(old.bytes_per_second));
        let new = Budgets { fuel_per_second, bytes_per_second, ..old };
        if new == old {
            return Ok(None);
        }
        new.check()?;
        Ok(Some(Budgets { number: old.number.saturating_add(1), ..new }))
    }

    /// Returns the text of a dry run, which describes the shard and what `change` would do.
    pub fn preview(&self, change: &Reconfiguration) -> String {
        let effect = match change {
            Reconfiguration::Seat(change) => {
                let (seat, old) = (self.seat_label(change.seat.0), Fingerprint::from(&change.old));
                let others = if self.approval_counts(change.seat.0, Some(change.seat.0)) {
                    ""
                } else {
                    "\nBoth other replicas must stay up meanwhile: payments wait for them."
                };
                format!(
                    "Payments will pause for a moment. Key {old} will lose seat {seat} and never \
                     vote again.{others}"
                )
            }
            Reconfiguration::Rules(rules) => {
                let what = match *rules {
                    // These rules exist only so that operators can practise a change.
                    Rules::DRILL => "be the same as rules 1",
                    Rules::ALL_CHANNELS => "make every header list all channels to other shards",
                    _ => "be as the release notes say",
                };
                format!(
                    "Rules {rules} will {what}. There is no way back.\nA replica or follower \
                     whose release does not know them will stop."
                )
            }
            Reconfiguration::End(_) => "The shard will never run again.".to_owned(),
            Reconfiguration::Budgets(_) => "Every replica and follower must keep up: 200 million \
                                            fuel a second can take a whole core.\nEach further \
                                            MiB a second can take 540 MiB more memory, and 85 GiB \
                                            more disk for each day of history."
                .to_owned(),
        };
        format!(
            "{}{}{effect}",
            self.table(),
            self.progress(Name::from(change), change.seat().map(|seat| seat.0))
        )
    }

    /// Formats the seats, rules and budgets, and who has approved which change.
    pub fn status(&self) -> String {
        let Seats { seats, approvals, candidates, announced, since, .. } = &self.seats;
        let approved = seats
            .iter()
            .flat_map(|seat| &seat.approves)
            .chain(approvals.iter().map(|own| &own.change));
        let approved = announced
            .iter()
            .chain(approved)
            .filter_map(|change| Some((name_of(change)?, change.replica)));
        let waiting = candidates
            .iter()
            .map(|candidate| (Name::Seat(fingerprint_of(candidate.key)), Some(candidate.replica)));
        let mut open: Vec<(Name, Option<u8>)> = Vec::new();
        for (name, replica) in approved.chain(waiting.filter(|(name, _)| !self.is_decided(*name))) {
            if !open.contains(&(name, replica)) {
                open.push((name, replica));
            }
        }
        // Find the seat whose new keys began the current committee. Skip this on a follower, which
        // does not see who signs.
        let newest =
            seats.iter().find(|seat| since.0 > 0 && seat.since == *since && self.own().is_some());
        let outcome = newest.map(|seat| {
            let (place, key) = (self.seat_label(seat.replica), fingerprint_of(seat.key));
            match seat.silent_ms {
                Some(_) => format!(
                    "done: seat {place} votes with key {key}. Destroy its old key and all \
                     copies.\n"
                ),
                None => format!(
                    "not done yet: seat {place} has key {key}, but has not signed with it.\n"
                ),
            }
        });
        let open = open.into_iter().map(|(name, replica)| self.progress(name, replica));
        std::iter::once(self.table()).chain(outcome).chain(open).collect()
    }

    fn seat_label(&self, replica: u8) -> String {
        format!("{}/{replica}", self.info.shard)
    }

    fn table(&self) -> String {
        let Seats { shard, epoch, since, rules, budgets, seats, .. } = &self.seats;
        let row = |seat: &Seat| {
            let own = (seat.replica == self.info.replica).then(|| "your node".to_owned());
            let evidence = (!seat.evidence.is_empty())
                .then(|| format!("evidence: {}", seat.evidence.join(", ")));
            let notes: Vec<String> =
                [Some(signing(seat)), own, evidence].into_iter().flatten().collect();
            [
                format!("seat {}", self.seat_label(seat.replica)),
                format!("key {}", fingerprint_of(seat.key)),
                notes.join("; "),
            ]
        };
        let rows = columns(&seats.iter().map(row).collect::<Vec<_>>());
        let budgets = Name::Budgets((*budgets).into());
        format!(
            "shard {shard}: epoch {epoch}, rules {rules}, committee since epoch \
             {since}\n{rows}objects have {budgets}\n"
        )
    }

    /// Describes the progress of a change: which approvals are missing, how far the candidate has
    /// caught up, and when this operator's approval expires. `replaced` is the seat that gets new
    /// keys, if any.
    pub(crate) fn progress(&self, name: Name, replaced: Option<u8>) -> String {
        let title = replaced.map_or(name.to_string(), |replica| {
            format!("{name} for seat {}", self.seat_label(replica))
        });
        if self.is_decided(name) {
            return format!("{title}: decided\n");
        }
        let voters =
            self.seats.seats.iter().filter(|seat| self.approval_counts(seat.replica, replaced));
        let (have, lack): (Vec<&Seat>, Vec<&Seat>) =
            voters.partition(|seat| seat.approves.iter().any(|change| is_named(change, name)));
        let lack: Vec<String> = lack.iter().map(|seat| self.seat_label(seat.replica)).collect();
        let missing =
            if lack.is_empty() { String::new() } else { format!("; missing: {}", lack.join(", ")) };
        let head =
            format!("{title}: approved by {} of {}{missing}\n", have.len(), self.info.quorum);
        let newcomer = replaced.map(|replica| {
            let mut heard =
                self.seats.candidates.iter().filter(|candidate| candidate.replica == replica);
            match heard.find(|candidate| Name::Seat(fingerprint_of(candidate.key)) == name) {
                Some(candidate) => format!("  its node follows at epoch {}\n", candidate.epoch),
                None => {
                    "  its node is not heard; approvals count only while it follows\n".to_owned()
                }
            }
        });
        let own = self.approval(name).map(|OwnApproval { lapses, waits, .. }| match waits {
            Some(why) => format!(
                "  your approval holds until epoch {lapses}, but waits: {}\n",
                one_line(why)
            ),
            None => format!("  your approval holds until epoch {lapses}\n"),
        });
        [Some(head), newcomer, own].into_iter().flatten().collect()
    }
}
