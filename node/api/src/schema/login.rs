//! Requests and replies for [logins](smt_types::login) and [`Will`]s.

use crate::check::Check;
use crate::wire::HexBytes;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Maximum number of wills on one connection.
pub const WILLS_MAX: usize = 256;
/// Maximum length of a will's signed operation, in bytes.
pub const WILL_BYTES_MAX: usize = 1 << 10;
/// Maximum length of a will's name, in bytes.
const NAME_BYTES_MAX: usize = 64;

/// Reply of `smt_getChallenge`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LoginChallenge {
    /// The [bytes to sign](formats.md#login). They begin with the genesis hash.
    pub challenge: HexBytes,
    /// How long a login with this challenge is valid, in milliseconds from now.
    pub valid_ms: u32,
}

/// Request of `smt_setWill`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Will {
    /// A name of your choice, 1 to 64 bytes. The will replaces the connection's will of the same
    /// name.
    pub name: String,
    /// The canonical bytes of the signed operation, at most 1024. Leave this out to withdraw the
    /// will.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operation: Option<HexBytes>,
}

impl Check for Will {
    /// Checks the length of the will's name. The server calls this after decoding the request.
    fn check(&self) -> Result<(), String> {
        match self.name.len() {
            1..=NAME_BYTES_MAX => Ok(()),
            bytes => Err(format!("name has {bytes} bytes; 1 to {NAME_BYTES_MAX} are allowed")),
        }
    }
}

/// Reply of `smt_setWill`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WillCount {
    /// Number of wills that the connection has now.
    pub wills: u32,
}
