//! Progress on the terminal: one line that is rewritten, or plain lines if the output is a file.

use std::io::IsTerminal;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use indicatif::{ProgressBar, ProgressStyle};

use crate::result::Second;

/// Without a terminal every so many seconds get a line.
const EVERY: u8 = 5;

/// What the user sees of a run.
#[derive(Debug)]
pub struct Progress {
    bar: Option<ProgressBar>,
    step: String,
    /// When the step has begun, or has printed its last plain line.
    said: Instant,
    stop: Arc<AtomicBool>,
}

impl Progress {
    /// To standard error. `stop` is set when the user interrupts the run.
    pub fn new(stop: Arc<AtomicBool>) -> Progress {
        let bar = std::io::stderr().is_terminal().then(|| {
            let bar = ProgressBar::new_spinner();
            if let Ok(style) = ProgressStyle::with_template("{spinner} {msg}") {
                bar.set_style(style);
            }
            bar.enable_steady_tick(Duration::from_millis(250));
            bar
        });
        Progress { bar, step: String::new(), said: Instant::now(), stop }
    }

    /// Something that stays on the screen.
    pub fn say(&self, text: &str) {
        match &self.bar {
            Some(bar) => bar.println(text),
            None => eprintln!("{text}"),
        }
    }

    /// What is done now, shown with every second.
    pub fn begin(&mut self, step: &str) {
        (self.step, self.said) = (step.to_owned(), Instant::now());
        match &self.bar {
            Some(bar) => bar.set_message(self.step.clone()),
            None => eprintln!("{step}"),
        }
    }

    /// Shows how far some long work has come.
    ///
    /// # Errors
    /// The user has interrupted the run.
    pub fn advance(&mut self, work: &str, done: usize, all: usize) -> Result<()> {
        self.now_and_then(&format!("{work}: {done} of {all}"));
        ensure!(!self.stop.load(Ordering::Relaxed), "interrupted");
        Ok(())
    }

    /// Shows a line that the next one replaces.
    pub fn now_and_then(&mut self, line: &str) {
        if let Some(bar) = &self.bar {
            bar.set_message(line.to_owned());
        } else if self.said.elapsed().as_secs() >= EVERY.into() {
            self.said = Instant::now();
            eprintln!("  {line}");
        }
    }

    /// A second of load is over.
    pub fn second(&self, second: &Second) {
        let p99 = second.p99_ms.map_or(String::new(), |ms| format!(", p99 {ms:.0} ms"));
        let refused = if second.refused > 0 {
            format!(", refused {}", second.refused)
        } else {
            String::new()
        };
        let late = second
            .generator_late_s
            .map_or(String::new(), |s| format!("; the generator itself is {s} s late"));
        let line = format!(
            "{} s: offered {}/s, final {}/s{p99}, in flight {}{refused}{late}",
            second.at_s, second.offered, second.r#final, second.in_flight
        );
        match &self.bar {
            Some(bar) => bar.set_message(format!("{} · {line}", self.step)),
            None if second.at_s.checked_rem(EVERY.into()) == Some(0) => eprintln!("  {line}"),
            None => {}
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}
