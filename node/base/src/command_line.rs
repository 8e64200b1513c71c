//! Parses the command line of a program without repeating a secret in its help or its errors.

use crate::text::unless_secret;
use clap::error::{ContextKind, ContextValue};
use clap::{Arg, Command, FromArgMatches};

/// Parses this process's arguments as `command` defines them. After a mistake or `--help`, it
/// prints and exits.
#[must_use]
pub fn parse<T: FromArgMatches>(command: Command) -> T {
    with_rules_for_variables(command)
        .try_get_matches()
        .and_then(|matches| T::from_arg_matches(&matches))
        .unwrap_or_else(|error| without_secrets(error).exit())
}

/// Removes anything that looks like a secret from a command-line error, in case the user has pasted
/// one in the wrong place.
fn without_secrets(mut error: clap::Error) -> clap::Error {
    for kind in [ContextKind::InvalidValue, ContextKind::InvalidArg, ContextKind::InvalidSubcommand]
    {
        if let Some(ContextValue::String(word)) = error.get(kind)
            && unless_secret(word) != word
        {
            error.insert(kind, ContextValue::String(unless_secret(word).to_owned()));
            // Clap's suggestion would repeat the secret.
            error.remove(ContextKind::Suggested);
        }
    }
    error
}

/// Treats empty environment variables as unset, and hides the values of the others in the help.
fn with_rules_for_variables(command: Command) -> Command {
    let adjust = |arg: Arg| match arg.get_env().and_then(std::env::var_os) {
        Some(value) if value.is_empty() => arg.env(None::<&str>),
        _ => arg.hide_env_values(true),
    };
    command.mut_args(adjust).mut_subcommands(with_rules_for_variables)
}
