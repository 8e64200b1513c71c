//! `smt-node config`: prints the settings that `smt-node run` would use, and where each value
//! comes from.

use crate::run::RunCommand;
use clap::Args;
use smt_base::config::ConfigError;
use smt_base::output;
use std::process::ExitCode;

/// Show the settings that `smt-node run` would use with the same flags, environment and file.
///
/// The output has the format of --config. Settings come from defaults, the file, environment
/// variables SMT_* and flags; later ones win. An unknown key in the file, a variable that looks
/// like a mistyped setting, or an invalid value is an error (exit code 2).
#[derive(Debug, Args)]
pub struct ConfigCommand {
    /// Add the source of each value
    #[arg(long)]
    origin: bool,
    #[command(flatten)]
    run: RunCommand,
}

impl ConfigCommand {
    /// Prints the settings. `log` is the value of the global flag --log.
    ///
    /// # Errors
    /// [`ConfigError`].
    pub fn run(&self, log: Option<&str>) -> Result<ExitCode, ConfigError> {
        let text = self.run.settings(log)?.print(self.origin);
        // Ignore a write error, because the reader may have closed the pipe.
        drop(output::print(&text));
        Ok(ExitCode::SUCCESS)
    }
}
