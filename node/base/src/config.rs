//! Loads a command's settings from four sources: defaults, a TOML file, `SMT_*` environment
//! variables and flags. A later source overrides an earlier one.
//!
//! Each value remembers its source, for error messages. An unknown key in a file is an error.
//!
//! A setting is identified by its key path, such as `epoch_ms`, or `rpc.batch_calls_max` for a key
//! in the TOML table `rpc`. Its environment variable is that path in upper case, with underscores
//! and the prefix `SMT_`: `SMT_EPOCH_MS`, `SMT_RPC_BATCH_CALLS_MAX`. In a variable, commas separate
//! the items of a list. An empty variable counts as unset.
//!
//! The environment is shared with other commands and programs. So an unknown variable is an error
//! only if it is probably a mistyped setting of this command. Other unknown variables are
//! [ignored](Layered::ignored).

use crate::durable::MOUNTED_SECRETS;
use crate::host::{is_host, is_origin, network};
use crate::version::{Format, FormatError};
use figment::providers::Serialized;
use figment::value::{Dict, Map, Value};
use figment::{Figment, Metadata, Profile, Provider};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::Write as _;
use std::path::Path;

const FORMAT: Format = Format::new("configuration file", 1);

const PREFIX: &str = "SMT_";

/// Variables that commands read for other purposes, and that must not be mistaken for settings.
const OTHER_VARIABLES: &[&str] = &["SMT_CONFIG", MOUNTED_SECRETS];

/// A command's settings: numbers, strings, booleans, lists of strings, and tables of such values.
pub trait Settings: Clone + Default + Serialize + DeserializeOwned {
    /// Checks rules that types do not express.
    ///
    /// # Errors
    /// The first violated rule.
    fn check(&self) -> Result<(), Broken>;
}

/// A value that violates a rule.
#[derive(Debug)]
pub struct Broken {
    /// The value's key path.
    pub key: String,
    /// The value.
    pub value: String,
    /// The rule.
    pub rule: String,
}

impl Broken {
    /// Records that the setting `key` has `value`, which violates `rule`.
    #[must_use]
    pub fn new(key: &str, value: impl ToString, rule: impl Into<String>) -> Broken {
        Broken { key: key.to_owned(), value: value.to_string(), rule: rule.into() }
    }
}

/// Why settings are invalid.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ConfigError {
    /// The file cannot be read, or is not TOML.
    #[error(transparent)]
    File(#[from] FormatError),
    /// An unknown key, probably a typo.
    #[error(
        "unknown key `{key}` in {origin}; known keys: {}{}",
        known.join(", "),
        meant.as_ref().map(|meant| format!(". Did you mean {meant}?")).unwrap_or_default()
    )]
    UnknownKey {
        /// The key.
        key: String,
        /// The source of the key.
        origin: String,
        /// All keys that are valid in that source.
        known: Vec<String>,
        /// The known key that the unknown one resembles, if any.
        meant: Option<String>,
    },
    /// A value of a wrong type or out of range.
    #[error("{key} is {value} in {origin}: {rule}")]
    Value {
        /// The key.
        key: String,
        /// The value.
        value: String,
        /// The source of the value.
        origin: String,
        /// The rule it violates.
        rule: String,
    },
}

struct Layer {
    origin: String,
    values: Dict,
}

impl Layer {
    fn one(origin: String, path: &str, value: Value) -> Layer {
        Layer { origin, values: nest(path, value) }
    }
}

impl Provider for Layer {
    fn metadata(&self) -> Metadata {
        Metadata::named(self.origin.clone())
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        Ok(Map::from([(Profile::Default, self.values.clone())]))
    }
}

fn nest(path: &str, value: Value) -> Dict {
    match path.split_once('.') {
        Some((table, rest)) => Dict::from([(table.to_owned(), nest(rest, value).into())]),
        None => Dict::from([(path.to_owned(), value)]),
    }
}

/// The settings from all sources, with the source of each.
#[derive(Clone, Debug)]
pub struct Layered<S> {
    settings: S,
    figment: Figment,
    ignored: Vec<String>,
}

impl<S: Settings> Layered<S> {
    /// Loads the settings from `file` (if given), `variables` and `flags`. Only variables that
    /// begin with `SMT_` count. Each element of `flags` has the flag's name, the key path that it
    /// sets, and the value.
    ///
    /// # Errors
    /// [`ConfigError`] with the key and its source.
    pub fn load(
        file: Option<&Path>,
        variables: impl IntoIterator<Item = (OsString, OsString)>,
        flags: Vec<(&'static str, &'static str, Value)>,
    ) -> Result<Layered<S>, ConfigError> {
        let known = keys::<S>();
        let mut figment = Figment::new().merge(Serialized::defaults(S::default()));
        if let Some(file) = file {
            figment = figment.merge(read_file(file, &known)?);
        }
        let (layers, ignored) = read_variables(variables, &known)?;
        for layer in layers {
            figment = figment.merge(layer);
        }
        for (flag, path, value) in flags {
            figment = figment.merge(Layer::one(format!("flag {flag}"), path, value));
        }
        let settings = figment.extract::<S>().map_err(to_config_error)?;
        let layered = Layered { settings, figment, ignored };
        let broken = |Broken { key, value, rule }| ConfigError::Value {
            origin: layered.origin(&key),
            key,
            value,
            rule,
        };
        layered
            .settings
            .check()
            .and_then(|()| check_endpoint(&layered.settings))
            .map_err(broken)?;
        Ok(layered)
    }

    /// Returns the settings.
    #[must_use]
    pub fn settings(&self) -> &S {
        &self.settings
    }

    /// Returns the `SMT_*` variables that were ignored because they are not settings of this
    /// command. Variables that Kubernetes or Docker sets are left out.
    #[must_use]
    pub fn ignored(&self) -> &[String] {
        &self.ignored
    }

    /// Returns the name of the source that has set `key`, such as `environment SMT_EPOCH_MS` or
    /// `default`.
    #[must_use]
    pub fn origin(&self, key: &str) -> String {
        match self.figment.find_metadata(key) {
            // A `Layer` has a name but no `source` in its metadata. Anything else is a default.
            Some(metadata) if metadata.source.is_none() => metadata.name.to_string(),
            _ => "default".to_owned(),
        }
    }

    /// Formats all settings as a configuration file. If `with_origins` is set, a comment after each
    /// value names its source.
    #[must_use]
    pub fn print(&self, with_origins: bool) -> String {
        let (mut top, mut tables) = (String::new(), BTreeMap::<&str, String>::new());
        let values = flat(&self.settings);
        for (path, value) in &values {
            let (text, name) = match path.split_once('.') {
                Some((table, name)) => (tables.entry(table).or_default(), name),
                None => (&mut top, path.as_str()),
            };
            let line = match value {
                serde_json::Value::Null => format!("# {name} is not set"),
                value => format!("{name} = {value}"),
            };
            if with_origins {
                writeln!(text, "{line:<40} # {}", self.origin(path)).unwrap_or_default();
            } else {
                writeln!(text, "{line}").unwrap_or_default();
            }
        }
        for (table, lines) in tables {
            write!(top, "\n[{table}]\n{lines}").unwrap_or_default();
        }
        top
    }
}

type ItemValidator = fn(&str) -> bool;

/// The endpoint's list settings, each with a check for its items. Without the check, a mistyped
/// host or address would never match any request, and nobody would notice.
const ENDPOINT_LISTS: [(&str, ItemValidator, &str); 4] = [
    (
        "rpc.allowed_hosts",
        is_host,
        "expected host names without scheme or port, such as node.example.com; \
         every port is allowed",
    ),
    (
        "rpc.allowed_origins",
        |text| text == "*" || is_origin(text),
        "expected origins as browsers send them, without a path or a default port, such as \
         https://wallet.example.com, or * for all",
    ),
    (
        "rpc.proxies",
        |text| network(text).is_some(),
        "expected addresses or networks, such as 10.0.0.1 or 10.0.0.0/8",
    ),
    (
        "rpc.exempt",
        |text| network(text).is_some(),
        "expected addresses or networks, such as 10.0.0.1 or 10.0.0.0/8",
    ),
];

fn check_endpoint<S: Settings>(settings: &S) -> Result<(), Broken> {
    let may_be_zero = ["rpc.rate_per_s", "rpc.rate_burst_ms"];
    for (path, value) in flat(settings).into_iter().filter(|(path, _)| path.starts_with("rpc.")) {
        if value == 0 && !may_be_zero.contains(&path.as_str()) {
            return Err(Broken::new(&path, 0, "must be 1 or more"));
        }
        for (_, is_valid, rule) in ENDPOINT_LISTS.iter().filter(|(list, _, _)| *list == path) {
            let mut items =
                value.as_array().into_iter().flatten().filter_map(serde_json::Value::as_str);
            if let Some(item) = items.find(|item| !is_valid(item)) {
                return Err(Broken::new(&path, format!("{item:?}"), *rule));
            }
        }
    }
    Ok(())
}

/// Returns all settings as a flat list of key paths and values.
#[must_use]
pub fn flat<S: Serialize>(settings: &S) -> Vec<(String, serde_json::Value)> {
    let mut found = Vec::new();
    // Writing numbers, strings and lists as JSON cannot fail.
    if let serde_json::Value::Object(fields) = serde_json::to_value(settings).unwrap_or_default() {
        for (name, value) in fields {
            match value {
                serde_json::Value::Object(inner) => {
                    found.extend(
                        inner.into_iter().map(|(field, value)| (format!("{name}.{field}"), value)),
                    );
                }
                value => found.push((name, value)),
            }
        }
    }
    found
}

fn keys<S: Settings>() -> BTreeMap<String, serde_json::Value> {
    flat(&S::default()).into_iter().collect()
}

fn read_file(
    file: &Path,
    known: &BTreeMap<String, serde_json::Value>,
) -> Result<Layer, ConfigError> {
    let mut table: toml::Table = FORMAT.toml(file)?;
    // The file may state its version, which is no setting.
    table.retain(|name, value| name != "version" || !value.is_integer());
    let origin = format!("file {}", file.display());
    for (name, value) in &table {
        let paths: Vec<String> = match value {
            toml::Value::Table(inner) => {
                inner.keys().map(|field| format!("{name}.{field}")).collect()
            }
            _ => vec![name.clone()],
        };
        let is_table = |name: &str| {
            known.keys().any(|key| key.split_once('.').is_some_and(|(table, _)| table == name))
        };
        let unknown_key = match value {
            toml::Value::Table(_) if !is_table(name) => Some(name.clone()),
            toml::Value::Table(_) => paths.into_iter().find(|path| !known.contains_key(path)),
            _ => paths.into_iter().find(|path| !known.contains_key(path) && !is_table(path)),
        };
        if let Some(key) = unknown_key {
            let meant = suggest_name(&key, known.keys());
            return Err(ConfigError::UnknownKey {
                key,
                origin,
                known: known.keys().cloned().collect(),
                meant,
            });
        }
    }
    let values = Value::serialize(&table).map_err(|error| FORMAT.invalid(file, error))?;
    let mut values = values.into_dict().unwrap_or_default();
    parse_sizes(&mut values, &origin)?;
    Ok(Layer { origin, values })
}

/// Returns whether a setting is a number of bytes. Such a setting also accepts a size like `12GiB`,
/// from every source.
fn is_size(key: &str) -> bool {
    key.contains("bytes")
}

fn parse_sizes(table: &mut Dict, origin: &str) -> Result<(), ConfigError> {
    for (key, value) in table {
        match value {
            Value::Dict(_, inner) => parse_sizes(inner, origin)?,
            Value::String(_, text) if is_size(key) => {
                let (key, shown, origin) = (key.clone(), format!("{text:?}"), origin.to_owned());
                let refused = |rule: &str| ConfigError::Value {
                    key,
                    value: shown,
                    origin,
                    rule: rule.to_owned(),
                };
                *value = Value::from(crate::text::size(text).map_err(refused)?);
            }
            _ => {}
        }
    }
    Ok(())
}

/// Returns a layer for each variable that names a `known` setting, and the names of the ignored
/// variables.
fn read_variables(
    variables: impl IntoIterator<Item = (OsString, OsString)>,
    known: &BTreeMap<String, serde_json::Value>,
) -> Result<(Vec<Layer>, Vec<String>), ConfigError> {
    let names: BTreeMap<String, (&str, &serde_json::Value)> =
        known.iter().map(|(path, example)| (variable(path), (path.as_str(), example))).collect();
    let (mut layers, mut ignored) = (Vec::new(), Vec::new());
    for (name, text) in variables {
        let name = name.to_string_lossy().into_owned();
        let is_other = OTHER_VARIABLES.contains(&name.as_str());
        if !name.starts_with(PREFIX)
            || is_other
            || text.is_empty()
            || is_service(&name, &text.to_string_lossy())
        {
            continue;
        }
        let Some((path, example)) = names.get(&name) else {
            let others = OTHER_VARIABLES.iter().map(|other| (*other).to_owned());
            let known: Vec<String> = names.keys().cloned().chain(others).collect();
            let meant = suggest_name(&name, &known);
            if meant.is_some() {
                return Err(ConfigError::UnknownKey {
                    key: name,
                    origin: "the environment".to_owned(),
                    known,
                    meant,
                });
            }
            ignored.push(name);
            continue;
        };
        let refuse = |rule: &str| ConfigError::Value {
            key: (*path).to_owned(),
            value: format!("{:?}", text.to_string_lossy()),
            origin: format!("environment {name}"),
            rule: rule.to_owned(),
        };
        let text = text.to_str().ok_or_else(|| refuse("must be UTF-8"))?;
        let value = match example {
            serde_json::Value::Number(_) if is_size(path) => {
                Value::from(crate::text::size(text).map_err(refuse)?)
            }
            serde_json::Value::Number(_) => Value::from(
                text.parse::<u64>().map_err(|_| refuse("must be a whole number, 0 or more"))?,
            ),
            serde_json::Value::Bool(_) => {
                Value::from(text.parse::<bool>().map_err(|_| refuse("must be true or false"))?)
            }
            serde_json::Value::Array(_) => {
                let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
                Value::from(items.map(Value::from).collect::<Vec<Value>>())
            }
            _ => Value::from(text),
        };
        layers.push(Layer::one(format!("environment {name}"), path, value));
    }
    Ok((layers, ignored))
}

/// Returns the known key or variable that `name` is probably a typo for.
///
/// Ignoring case and separators, `name` matches if it differs by one letter, or by two in a long
/// name. It also matches if it lacks a suffix such as the unit (`SMT_EPOCH` for `SMT_EPOCH_MS`), or
/// has a command's name in front (`SMT_DEV_EPOCH_MS`).
fn suggest_name<'a>(name: &str, known: impl IntoIterator<Item = &'a String>) -> Option<String> {
    const LONG: usize = 8;
    let letters = |name: &str| {
        name.strip_prefix(PREFIX).unwrap_or(name).replace(['_', '.', '-'], "").to_uppercase()
    };
    let name = letters(name);
    let distance = |known: &String| {
        let known = letters(known);
        let lacks_unit =
            known.strip_prefix(&name).is_some_and(|rest| ["MS", "MIB", "MAX"].contains(&rest));
        let has_command = name
            .strip_suffix(&known)
            .is_some_and(|rest| ["DEV", "RUN", "JOIN", "NODE"].contains(&rest));
        let distance =
            if lacks_unit || has_command { 1 } else { strsim::osa_distance(&name, &known) };
        (distance <= if known.len() < LONG { 1 } else { 2 }).then_some(distance)
    };
    known
        .into_iter()
        .filter_map(|known| Some((distance(known)?, known)))
        .min()
        .map(|(_, known)| known.clone())
}

/// Returns the names of the environment variables for all settings of a command.
#[must_use]
pub fn variables<S: Settings>() -> Vec<String> {
    keys::<S>().keys().map(|path| variable(path)).collect()
}

/// Returns whether this is a variable that Kubernetes or Docker sets for a service. Such a variable
/// can begin with `SMT_`, but is not a setting.
fn is_service(name: &str, value: &str) -> bool {
    let is_link = ["tcp://", "udp://", "sctp://"].iter().any(|scheme| value.starts_with(scheme));
    let of_port = name.rsplit_once("_PORT_").is_some_and(|(_, rest)| {
        let mut parts = rest.split('_');
        let is_number = parts.next().is_some_and(|port| port.parse::<u16>().is_ok());
        is_number
            && parts.next().is_some_and(|protocol| ["TCP", "UDP", "SCTP"].contains(&protocol))
            && parts.next().is_none_or(|part| ["ADDR", "PORT", "PROTO"].contains(&part))
            && parts.next().is_none()
    });
    name.ends_with("_SERVICE_HOST")
        || name.ends_with("_SERVICE_PORT")
        || name.contains("_SERVICE_PORT_")
        || of_port
        || (name.ends_with("_PORT") && is_link)
}

/// Returns the name of the environment variable for a key path.
#[must_use]
pub fn variable(path: &str) -> String {
    format!("{PREFIX}{}", path.replace('.', "_").to_uppercase())
}

fn to_config_error(error: figment::Error) -> ConfigError {
    let origin = error
        .origins()
        .first()
        .map_or_else(|| "the settings".to_owned(), |origin| origin.metadata.name.to_string());
    let key = error.path.join(".");
    let (value, rule) = match &error.kind {
        figment::error::Kind::InvalidType(found, wanted)
        | figment::error::Kind::InvalidValue(found, wanted) => {
            (found.to_string(), format!("must be {wanted}"))
        }
        other => ("refused".to_owned(), other.to_string()),
    };
    ConfigError::Value { key, value, origin, rule }
}
