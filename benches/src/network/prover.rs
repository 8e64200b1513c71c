//! A prover beside a network: `smt-node prove`, as `smt-node run --circuits` starts one, for
//! `tps --prove`.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use serde_json::Value;
use smt_client::EndpointUrl;
use smt_harness::Process;

/// How long it may take to read its circuit and to make the key, which takes minutes the first
/// time.
const OPENED: Duration = Duration::from_secs(900);

/// The process.
#[derive(Debug)]
pub struct Prover(Process);

impl Prover {
    /// Starts `node prove` for the network at `url`, with the circuits in `circuits`; answers once
    /// it begins to prove.
    ///
    /// # Errors
    /// A program that cannot be started; a network that this prover cannot prove.
    pub fn start(node: &Path, url: &EndpointUrl, circuits: &Path, dir: &Path) -> Result<Prover> {
        let mut command = Command::new(node);
        command.args(["prove", "--json", "--circuits"]).arg(circuits);
        // Other users can read the arguments of a process, but not its environment.
        command.env("SMT_RPC", url.expose_secret());
        let running = Process::spawn("the prover", command, Some(&dir.join("prover.log")))?;
        running.wait_for(OPENED, |line| field(line, "opened"))?;
        Ok(Prover(running))
    }

    /// Stops it; answers with the number of proofs that it has made.
    ///
    /// # Errors
    /// It ended by itself.
    pub fn stop(mut self) -> Result<u64> {
        self.0.check_running()?;
        let proofs = self.0.stop().iter().filter(|line| field(line, "triangle").is_some()).count();
        Ok(u64::try_from(proofs).unwrap_or(u64::MAX))
    }
}

/// A field of a line of JSON.
fn field(line: &str, name: &str) -> Option<Value> {
    serde_json::from_str::<Value>(line).ok()?.get(name).cloned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prover_that_cannot_work_is_told() {
        let dir = tempfile::tempdir().unwrap();
        let error = Prover::start(
            Path::new("/bin/false"),
            &"http://127.0.0.1:1".parse().unwrap(),
            dir.path(),
            dir.path(),
        )
        .unwrap_err();
        assert!(error.to_string().contains("the prover ended before it was ready"), "{error}");
        assert_eq!(field(r#"{"number":3}"#, "number"), Some(3.into()));
        assert_eq!(field("noise", "number"), None);
    }
}
