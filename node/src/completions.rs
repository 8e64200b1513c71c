//! `smt-node completions`: prints the script with which a shell completes commands and flags.

use clap::{Args, Command};
use clap_complete::Shell;
use std::io::{self, Write as _};

/// Print a script that completes commands and flags in your shell.
///
/// For bash, add `source <(smt-node completions bash)` to ~/.bashrc. The book's chapter on the
/// wallet covers other shells.
#[derive(Debug, Args)]
pub struct CompletionsCommand {
    /// Your shell
    shell: Shell,
}

impl CompletionsCommand {
    /// Prints the script. `program` is clap's definition of all commands and flags of `smt-node`.
    ///
    /// # Errors
    /// If standard output cannot be written.
    pub fn run(&self, mut program: Command) -> anyhow::Result<()> {
        // Generate into a buffer, because the generator would panic on a closed pipe.
        let (mut script, name) = (Vec::new(), program.get_name().to_owned());
        clap_complete::generate(self.shell, &mut program, name, &mut script);
        // For bash, the generator encodes the hyphen of `smt-node` in two different ways, which
        // breaks completion after a subcommand. Make them agree.
        let script = String::from_utf8(script)?.replace("smt__subcmd__node", "smt__node");
        match io::stdout().write_all(script.as_bytes()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            written => Ok(written?),
        }
    }
}
