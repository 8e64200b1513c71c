//! Decodes bodies from untrusted clients, for the fuzz targets (`node/fuzz`).

use super::dispatch::unknown_method;
use super::request::{self, Request};
use serde_json::value::RawValue;
use smt_api::check::decode;
use smt_api::config::RpcConfig;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::{for_each_method, schema};

macro_rules! readers {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?, $forwarding:ident, $needs:ident, $params:ty => $reply:ty,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        /// Decodes the parameters of a method as the dispatcher does.
        fn read_params(method: &str, params: &str) -> Result<(), RpcError> {
            match method {
                $($name => decode::<$params>(params).map(drop),)*
                "smt_subscribe" => decode::<schema::Subscribe>(params).map(drop),
                "smt_unsubscribe" => decode::<schema::Unsubscribe>(params).map(drop),
                "smt_setWill" => decode::<schema::Will>(params).map(drop),
                other => Err(unknown_method(other)),
            }
        }
    };
}
for_each_method!(readers);

/// Decodes a body with the parameters of its calls. Returns the number of valid calls.
///
/// # Errors
/// The first error.
pub fn body(body: &[u8]) -> Result<usize, RpcError> {
    let strange = |text: String| RpcError::new(ErrorKind::InvalidRequest, text);
    let calls = match request::parse(body, RpcConfig::default().batch_calls_max) {
        Ok(Request::One(call)) => vec![call],
        Ok(Request::Many { calls, .. }) => calls,
        Err(error) => return Err(strange(error.to_string())),
    };
    for call in &calls {
        let call = call.as_ref().ok_or_else(|| strange("no call".to_owned()))?;
        let method = request::string(call.method).ok_or_else(|| strange("no method".to_owned()))?;
        read_params(&method, call.params.map_or("{}", RawValue::get))?;
    }
    Ok(calls.len())
}
