//! Reports the progress of `smt-node join` on standard error, until the node has caught up with its
//! shard. A terminal gets one line that is updated in place, and a log gets occasional new lines.

use smt_api::schema::Readiness;
use smt_base::output::{duration, overwrite, say};
use smt_server::member::Member;
use std::io::{self, IsTerminal as _};
use std::time::{Duration, Instant};

const BAR_CELLS: usize = 20;

/// The maximum length of a line on a terminal, in characters. A longer line might wrap, and then
/// could not be overwritten.
const LINE_MAX: usize = 79;

/// Shortest interval between lines in a log.
const LOG_PAUSE: Duration = Duration::from_secs(2);

/// How long after the start the user gets advice if the node cannot reach a quorum of replicas.
const ADVICE_DELAY: Duration = Duration::from_secs(15);

pub(crate) struct Progress {
    started: Instant,
    is_terminal: bool,
    /// The last line, and when it was written.
    shown: Option<(String, Instant)>,
    /// Advice for the case that the node cannot connect. It is `None` once it has been printed.
    advice: Option<String>,
    /// Whether the node has become ready, which ends the reports.
    is_done: bool,
}

impl Progress {
    pub(crate) fn new(bootnodes: &[String]) -> Progress {
        let advice = format!(
            "smt-node: too few replicas answer; still trying. They may not have started yet, a \
             closed network may not admit this node, or a firewall may block outgoing \
             connections. Bootnodes: {}",
            if bootnodes.is_empty() { "none".to_owned() } else { bootnodes.join(", ") }
        );
        let is_terminal = io::stderr().is_terminal();
        Progress {
            started: Instant::now(),
            is_terminal,
            shown: None,
            advice: Some(advice),
            is_done: false,
        }
    }

    /// Prints the progress of the running node `member`. It prints a final line when the node
    /// becomes ready, and nothing afterwards.
    pub(crate) fn report(&mut self, member: &Member) {
        if self.is_done {
            return;
        }
        let (health, status) = (member.health(), member.replica().status());
        if health.readiness == Readiness::Ready {
            let (shard, took) = (member.replica().node().shard, duration(self.started.elapsed()));
            self.is_done = true;
            return self.print_permanent(&format!(
                "smt-node: joined in {took}: shard {shard} is verified up to epoch {}. Leave this \
                 running; Ctrl-C stops it",
                status.epoch
            ));
        }
        let is_alone =
            health.readiness == Readiness::NoQuorum && self.started.elapsed() >= ADVICE_DELAY;
        if let Some(advice) = self.advice.take_if(|_| is_alone) {
            self.print_permanent(&advice);
        }
        self.show(match status.syncing.zip(status.fetched_percent) {
            Some((text, percent)) => format!("{} {percent:3} % {text}", bar(percent)),
            None => health.reasons.into_iter().next().unwrap_or_default(),
        });
    }

    /// Prints a line that later progress reports do not overwrite.
    fn print_permanent(&self, line: &str) {
        if self.is_terminal {
            overwrite("");
        }
        say(line);
    }

    fn show(&mut self, line: String) {
        let is_due = |(shown, at): &(String, Instant)| {
            *shown != line && (self.is_terminal || at.elapsed() >= LOG_PAUSE)
        };
        if !self.shown.as_ref().is_none_or(is_due) {
            return;
        }
        if self.is_terminal {
            overwrite(&format!("{line:.LINE_MAX$}"));
        } else {
            say(&format!("smt-node: {line}"));
        }
        self.shown = Some((line, Instant::now()));
    }
}

fn bar(percent: u8) -> String {
    let full = "#".repeat(usize::from(percent.min(100)).saturating_mul(BAR_CELLS) / 100);
    format!("[{full:.<BAR_CELLS$}]")
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_bar_keeps_its_width() {
        let bars = ["[....................]", "[########............]", "[####################]"];
        assert_eq!([0, 44, 255].map(super::bar), bars);
    }
}
