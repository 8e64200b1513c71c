//! Requests and replies of the `admin_*` methods, which are for operators.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Request of `admin_setLogLevel`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LogFilter {
    /// The new log filter, such as `info` or `smt_node=debug,info`.
    pub filter: String,
}

/// Reply of `admin_setLogLevel`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LogFilterSet {
    /// The previous filter.
    pub before: String,
}

/// The reply of `admin_copyStore`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoreCopied {
    /// The absolute path of the node's archive, if its operator has named one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archive: Option<String>,
}
