//! A running program: its output, its log, signals and its end.

use crate::eventually;
use anyhow::{Context, Result, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

/// Longest wait for a program to end after SIGTERM.
const STOP: Duration = Duration::from_secs(6);

/// A running program. It ends when this value is dropped, and on Linux also when this process is
/// killed.
#[derive(Debug)]
pub struct Process {
    /// Its name in messages.
    pub name: String,
    /// When it was started.
    pub started: Instant,
    child: Child,
    /// The signal that ends it.
    end: Signal,
    /// Its standard error.
    log: File,
    /// Its standard output, line by line; closed when it ends.
    lines: Receiver<String>,
}

/// The line that `smt-node run` prints once it serves.
#[derive(Debug, Deserialize)]
pub struct Ready {
    /// The URL of its endpoint.
    pub rpc: String,
    /// Its address for `--bootnode`.
    pub peer: String,
}

/// Runs a command to its end and returns its standard output.
///
/// # Errors
/// It fails. The message has all that it printed.
pub fn output(command: &mut Command) -> Result<String> {
    let output = command.output().with_context(|| format!("starting {command:?}"))?;
    let [out, errors] =
        [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    ensure!(output.status.success(), "{command:?} failed: {errors}{out}");
    Ok(out.into_owned())
}

impl Process {
    /// Starts a command that SIGKILL will end. Its standard error is appended to `log`, or else to
    /// a temporary file.
    ///
    /// # Errors
    /// The program cannot be started, or the log cannot be written.
    pub fn spawn(name: &str, command: Command, log: Option<&Path>) -> Result<Process> {
        Process::spawn_ending_with(Signal::KILL, name, command, log)
    }

    /// The same with another signal, for a program that has to clean up.
    pub fn spawn_ending_with(
        end: Signal,
        name: &str,
        mut command: Command,
        log: Option<&Path>,
    ) -> Result<Process> {
        let open = |path| File::options().create(true).read(true).append(true).open(path);
        let log = log
            .map_or_else(tempfile::tempfile, open)
            .with_context(|| format!("making the log of {name}"))?;
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(log.try_clone()?);
        #[cfg(target_os = "linux")]
        #[expect(
            unsafe_code,
            reason = "the standard library has no safe way to set the parent's death signal"
        )]
        // SAFETY: the closure makes one system call, and neither allocates nor locks.
        unsafe {
            let set = move || Ok(rustix::process::set_parent_process_death_signal(Some(end))?);
            std::os::unix::process::CommandExt::pre_exec(&mut command, set);
        }
        let (started, (spawned, child), (sender, lines)) =
            (Instant::now(), mpsc::channel(), mpsc::channel());
        // The kernel sends that signal when the parent *thread* ends, so the parent is the one that
        // reads to the end.
        std::thread::spawn(move || {
            let mut child = command.spawn();
            let stdout = child.as_mut().ok().and_then(|child| child.stdout.take());
            spawned.send(child).ok();
            for line in stdout
                .into_iter()
                .flat_map(|out| BufReader::new(out).split(b'\n'))
                .map_while(Result::ok)
            {
                // The receiver may be gone; the pipe must still be emptied.
                sender.send(String::from_utf8_lossy(&line).into_owned()).ok();
            }
            drop(sender);
            // A program closes its output just before it ends, and the signal must not replace its
            // exit code.
            std::thread::sleep(STOP);
        });
        let child = child.recv()?.with_context(|| format!("starting {name}"))?;
        Ok(Process { name: name.to_owned(), started, child, end, log, lines })
    }

    /// Waits for the first line that `parse` accepts.
    ///
    /// # Errors
    /// The program ends first, or `limit` passes. The message has the end of its log.
    pub fn wait_for<T>(&self, limit: Duration, parse: impl Fn(&str) -> Option<T>) -> Result<T> {
        let begin = Instant::now();
        loop {
            let why = match self.lines.recv_timeout(limit.saturating_sub(begin.elapsed())) {
                Ok(line) => match parse(&line) {
                    Some(found) => return Ok(found),
                    None => continue,
                },
                Err(RecvTimeoutError::Timeout) => "was not ready in time",
                Err(RecvTimeoutError::Disconnected) => "ended before it was ready",
            };
            bail!(self.describe(why));
        }
    }

    /// Waits for the first line that is the JSON of a `T`, with or without `ready ` before it.
    pub fn ready<T: DeserializeOwned>(&self, limit: Duration) -> Result<T> {
        self.wait_for(limit, |line| {
            serde_json::from_str(line.strip_prefix("ready ").unwrap_or(line)).ok()
        })
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// What it has written to standard error.
    pub fn errors(&self) -> String {
        let length = self.log.metadata().ok().and_then(|file| usize::try_from(file.len()).ok());
        let mut bytes = vec![0; length.unwrap_or(0)];
        self.log.read_exact_at(&mut bytes, 0).ok();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Fails with the end of its log if it has ended.
    pub fn check_running(&mut self) -> Result<()> {
        let Some(status) = self.child.try_wait()? else { return Ok(()) };
        bail!(self.describe(&format!("ended ({status})")))
    }

    /// Sends a signal, unless it has ended and its id may belong to another process.
    pub fn signal(&mut self, signal: Signal) {
        if let Ok(None) = self.child.try_wait() {
            kill_process(Pid::from_child(&self.child), signal).ok();
        }
    }

    /// Ends it at once, as a crash would.
    pub fn kill(&mut self) {
        self.signal(Signal::KILL);
        self.child.wait().ok();
    }

    /// Waits for its end; fails if it still runs after `limit`.
    pub fn wait(&mut self, limit: Duration) -> Result<ExitStatus> {
        eventually(&format!("{} ends", self.name), limit, || {
            self.child.try_wait()?.context("it runs")
        })
    }

    /// Sends SIGTERM, and SIGKILL if that takes too long. Returns the output that has not been
    /// read.
    pub fn stop(mut self) -> Vec<String> {
        self.signal(Signal::TERM);
        self.wait(STOP).ok();
        self.kill();
        std::iter::from_fn(|| self.lines.recv_timeout(Duration::from_secs(1)).ok()).collect()
    }

    fn describe(&self, what: &str) -> String {
        let errors = self.errors();
        let tail: Vec<&str> =
            errors.lines().skip(errors.lines().count().saturating_sub(5)).collect();
        format!("{} {what}; its log ends with:\n{}", self.name, tail.join("\n"))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal(self.end);
        self.wait(STOP).ok();
        self.kill();
    }
}

#[cfg(test)]
mod tests;
