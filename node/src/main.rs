//! The entry point, which parses the command line, sets up logging and runs the command.

use clap::{CommandFactory, Parser, Subcommand};
use smt_base::config::{self, ConfigError, Layered, Settings};
use smt_base::logging;
use smt_base::output::say;
use smt_base::text::without_passwords;
use smt_daemon::dev::DevSettings;
use smt_daemon::run::RunSettings;
use smt_node::admin::{ConfigCommand, DbCommand, LogLevelCommand, SeatCommand, StatusCommand};
use smt_node::archive::ArchiveCommand;
use smt_node::completions::CompletionsCommand;
use smt_node::dev::DevCommand;
use smt_node::explorer::ExplorerCommand;
use smt_node::faucet::FaucetCommand;
use smt_node::genesis::{GenesisCommand, RestartCommand};
use smt_node::init::InitCommand;
use smt_node::join::JoinCommand;
use smt_node::light::LightCommand;
use smt_node::network::NetworkCommand;
use smt_node::object::{OBJECT_STEPS, ObjectCommand};
use smt_node::prove::ProveCommand;
use smt_node::reference::ReferenceCommand;
use smt_node::run::RunCommand;
use smt_node::verify::VerifyCommand;
use smt_node::wallet::WalletCommand;
use smt_node::zk::ZkCommand;
use std::process::ExitCode;

/// The process uses mimalloc, on Linux also for RocksDB. The system allocator does not release the
/// memory that requests have used, so the process would keep growing.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Lets the allocator keep unused memory for five seconds instead of one.
///
/// Each epoch needs the memory that the previous one has freed, and getting it back from the kernel
/// costs page faults. `MIMALLOC_PURGE_DELAY` takes precedence if it is set.
fn keep_unused_memory() {
    if std::env::var_os("MIMALLOC_PURGE_DELAY").is_none() {
        // SAFETY: the call only sets an integer option, and no other thread is running yet.
        #[allow(unsafe_code, reason = "a function of a C library")]
        unsafe {
            mimalloc::sys::mi_option_set(mimalloc::sys::mi_option_purge_delay, 5_000);
        }
    }
}

/// The version that `--version` prints. Only `scripts/release` includes the commit, because
/// otherwise every commit would make cargo recompile the program.
const VERSION: &str = match option_env!("SMT_RELEASE") {
    Some(release) => release,
    None => concat!(env!("CARGO_PKG_VERSION"), " (", env!("BUILD_PROFILE"), " build from source)"),
};

/// A sharded ledger for payments and shared objects: node, wallet and tools.
#[derive(Parser)]
#[command(version = VERSION, arg_required_else_help = true)]
#[command(
    after_help = "Start with `smt-node dev`. `smt-node COMMAND --help` explains a command, and \
                        `smt-bench tps` measures payments a second.\nThe book is in docs of a \
                        checkout, and in share/doc/smt-node/book of an installation."
)]
struct Cli {
    /// Log filter, such as `info` or `smt_node=debug,info`. Logs go to standard error [env:
    /// SMT_LOG] [default: smt_node=info,warn for `run`, and for `join` without a terminal;
    /// otherwise warn]
    #[arg(long, global = true, value_name = "FILTER")]
    log: Option<String>,
    #[command(subcommand)]
    command: Command,
}

// Each command's help text is the doc comment of its type. Do not document the variants, because
// that would replace the help text. `help::GROUPS` has a heading for each of these blocks.
#[derive(Subcommand)]
enum Command {
    Dev(DevCommand),
    Join(Box<JoinCommand>),
    Wallet(WalletCommand),
    Object(ObjectCommand),
    Network(NetworkCommand),

    Verify(VerifyCommand),
    Light(LightCommand),
    Archive(ArchiveCommand),

    Genesis(GenesisCommand),
    Restart(RestartCommand),
    Faucet(FaucetCommand),
    Zk(ZkCommand),

    Init(InitCommand),
    Run(RunCommand),
    Status(StatusCommand),
    Prove(ProveCommand),
    Seat(SeatCommand),
    Config(ConfigCommand),
    Db(DbCommand),
    LogLevel(LogLevelCommand),

    Explorer(ExplorerCommand),
    Completions(CompletionsCommand),
    #[command(hide = true)]
    Reference(ReferenceCommand),
}

fn main() -> ExitCode {
    keep_unused_memory();
    let cli: Cli = smt_base::command_line::parse(smt_node::help::with_groups(Cli::command()));
    let log = cli.log.as_deref();
    match cli.command {
        Command::Dev(dev) => with_settings(
            dev.settings(log),
            |settings| settings.log.clone(),
            |layered| dev.run(layered),
        ),
        Command::Genesis(genesis) => {
            with_logging(log, || exit_code(genesis.run().map(|()| ExitCode::SUCCESS)))
        }
        Command::Restart(restart) => {
            with_logging(log, || exit_code(restart.run().map(|()| ExitCode::SUCCESS)))
        }
        Command::Init(init) => {
            with_logging(log, || exit_code(init.run().map(|()| ExitCode::SUCCESS)))
        }
        Command::Run(run) => with_settings(
            run.settings(log),
            |settings| settings.log.clone(),
            |layered| run.run(layered),
        ),
        Command::Join(join) => with_settings(
            join.settings(log),
            |settings| settings.log.clone(),
            |layered| join.run(layered),
        ),
        Command::Faucet(faucet) => {
            with_logging(log, || exit_code(faucet.run().map(|()| ExitCode::SUCCESS)))
        }
        Command::Archive(archive) => {
            with_logging(log, || exit_code(archive.run().map(|()| ExitCode::SUCCESS)))
        }
        Command::Status(status) => with_logging(log, || exit_code(status.run())),
        Command::Seat(seat) => {
            with_logging(log, || exit_code(seat.run().map(|()| ExitCode::SUCCESS)))
        }
        // `config` only inspects the settings, of which `--log` is one, so it sets up no logging.
        Command::Config(config) => {
            config.run(log).unwrap_or_else(|error| usage_error(&chain(error)))
        }
        Command::Db(db) => with_logging(log, || exit_code(db.run())),
        Command::LogLevel(level) => with_logging(log, || exit_code(level.run())),
        Command::Prove(prove) => with_logging(log, || without_blocking_log(|| prove.run())),
        Command::Light(light) => with_logging(log, || light.run()),
        Command::Zk(zk) => with_logging(log, || zk.run()),
        Command::Object(object) => with_logging(log, || object.run()),
        // `wallet send` can call an object, but the `object` commands import the wallet's module.
        // Passing that function in avoids an import cycle.
        Command::Wallet(wallet) => with_logging(log, || wallet.run(OBJECT_STEPS)),
        Command::Verify(verify) => with_logging(log, || verify.run()),
        Command::Network(network) => with_logging(log, || network.run()),
        Command::Explorer(explorer) => exit_code(explorer.run().map(|()| ExitCode::SUCCESS)),
        Command::Completions(completions) => {
            exit_code(completions.run(Cli::command()).map(|()| ExitCode::SUCCESS))
        }
        Command::Reference(reference) => {
            exit_code(reference.run(Cli::command()).map(|()| ExitCode::SUCCESS))
        }
    }
}

/// Sets up logging and runs a command that starts nodes (`dev`, `run` or `join`). The caller loads
/// the settings before logging is set up, because they contain the log filter, which `filter`
/// extracts.
fn with_settings<S: Settings>(
    settings: Result<Layered<S>, ConfigError>,
    filter: impl FnOnce(&S) -> String,
    run: impl FnOnce(&Layered<S>) -> anyhow::Result<ExitCode>,
) -> ExitCode {
    let layered = match settings {
        Ok(layered) => layered,
        Err(error) => return usage_error(&chain(error)),
    };
    let filter = filter(layered.settings());
    match logging::set_up(&filter) {
        Ok(()) => {
            warn_of_unknown_variables(layered.ignored());
            without_blocking_log(|| run(&layered))
        }
        Err(error) => {
            usage_error(&format!("log is {filter:?} in {}: {error}", layered.origin("log")))
        }
    }
}

/// Runs a service while another thread writes to standard error, so that a full pipe cannot stall
/// the service.
fn without_blocking_log(run: impl FnOnce() -> anyhow::Result<ExitCode>) -> ExitCode {
    let code =
        exit_code(smt_base::stderr::detach().map_err(anyhow::Error::new).and_then(|()| run()));
    smt_base::stderr::flush();
    code
}

/// Warns about environment variables that are probably mistakes. `ignored` lists the `SMT_*`
/// variables that are not settings of the current command. Each gets a warning unless another
/// command reads it. `SMT_NODE` and `SMT_TEST_*` are exempt, because the project's tests use them.
fn warn_of_unknown_variables(ignored: &[String]) {
    fn reads(command: &clap::Command, name: &str) -> bool {
        command.get_arguments().any(|arg| arg.get_env().is_some_and(|variable| variable == name))
            || command.get_subcommands().any(|inner| reads(inner, name))
    }
    let settings =
        [config::variables::<DevSettings>(), config::variables::<RunSettings>()].concat();
    for name in ignored.iter().filter(|name| *name != "SMT_NODE" && !name.starts_with("SMT_TEST_"))
    {
        if !settings.contains(name) && !reads(&Cli::command(), name) {
            tracing::warn!("the variable {name} is no setting of this program and is ignored");
        }
    }
}

fn exit_code(result: anyhow::Result<ExitCode>) -> ExitCode {
    result.unwrap_or_else(|error| {
        say(&without_passwords(&format!("error: {error:#}")));
        ExitCode::FAILURE
    })
}

/// Sets up logging and runs a command. The log filter is `flag` (from `--log`), or else `SMT_LOG`,
/// or else `warn`.
fn with_logging(flag: Option<&str>, run: impl FnOnce() -> ExitCode) -> ExitCode {
    let variable = std::env::var("SMT_LOG").ok().filter(|value| !value.is_empty());
    let filter = flag.or(variable.as_deref()).unwrap_or("warn");
    match logging::set_up(filter) {
        Ok(()) => run(),
        Err(error) => usage_error(&format!("--log {filter}: {error}")),
    }
}

fn chain(error: ConfigError) -> String {
    format!("{:#}", anyhow::Error::new(error))
}

/// Reports a mistake in the command line, the environment or the configuration file, and returns
/// exit code 2.
fn usage_error(text: &str) -> ExitCode {
    say(&format!("error: {}", without_passwords(text)));
    ExitCode::from(2)
}
